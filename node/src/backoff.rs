//! Timeouts and back-off for a client's retries.

use std::time::Duration;

use quorate::protocol::ProcessId;
use tokio::time::Instant;

use crate::cause::Cause;
use crate::environment::{deadline_in, now, sleep};

/// The pause before a retry when a node is down or there is no leader.
const PAUSE: Duration = Duration::from_millis(20);
/// The longest pause, before jitter, that exponential back-off reaches while nodes are overloaded.
const PAUSE_MAX: Duration = Duration::from_secs(2);
/// The minimum time for an attempt. A write with less time would probably end with an unknown
/// outcome.
const ATTEMPT_MIN: Duration = Duration::from_millis(40);

/// Whether enough time remains for another attempt.
pub(crate) fn has_time(deadline: Instant) -> bool {
    deadline_in(ATTEMPT_MIN) < deadline
}

/// The ways in which an attempt can fail, ordered from least to most informative.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum Clue {
    /// The node is down. This is seldom why the request failed, because a cluster tolerates node
    /// failures.
    Unreachable,
    /// The node is up, but has not answered or is not the leader.
    Unanswered,
    /// The node has said why it cannot serve the request.
    Reason,
    /// The node or the client has refused the other's credentials.
    Denied,
}

/// The latest failure at each node, from which the client picks the most informative one to report.
/// The last attempt alone can mislead: it may just have gone to a node that is down.
#[derive(Debug, Default)]
pub(crate) struct Failures(Vec<(ProcessId, Clue, Cause)>);

impl Failures {
    pub(crate) fn record(&mut self, node: ProcessId, clue: Clue, why: Cause) {
        self.0.retain(|(other, ..)| *other != node);
        self.0.push((node, clue, why));
    }

    /// Whether the latest attempt to use `node` failed because access was denied.
    pub(crate) fn has_denied(&self, node: ProcessId) -> bool {
        (self.0.iter()).any(|(other, clue, _)| *other == node && *clue == Clue::Denied)
    }

    /// Whether `node` has said why it could not serve the latest attempt.
    pub(crate) fn has_given_reason(&self, node: ProcessId) -> bool {
        (self.0.iter()).any(|(other, clue, _)| *other == node && *clue == Clue::Reason)
    }

    /// Whether at least one node is reachable, and every reachable node has denied the request. A
    /// denial by only some nodes is inconclusive, because their own certificates may have expired.
    pub(crate) fn is_denied_by_all(&self, nodes: usize) -> bool {
        let count = |clue| self.0.iter().filter(|(_, its, _)| *its == clue).count();
        let denied = count(Clue::Denied);
        denied > 0 && denied + count(Clue::Unreachable) >= nodes
    }

    /// Describes the most informative failure, or the latest of several equally informative ones.
    pub(crate) fn cause(self) -> Cause {
        let Some((node, clue, why)) = self.0.into_iter().max_by_key(|(_, clue, _)| *clue) else {
            return Cause::default();
        };
        let text = match clue {
            Clue::Reason => format!("node {}: {why}", node.0),
            Clue::Denied => format!("{why} (at node {})", node.0),
            Clue::Unreachable | Clue::Unanswered => return why,
        };
        Cause { text, ..why }
    }
}

/// How long a client waits for one response.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wait {
    /// When the attempt times out. The client waits longer if the request is large, or if a large
    /// response is still arriving.
    pub(crate) until: Instant,
    /// The hard deadline, which is never extended.
    pub(crate) deadline: Instant,
}

impl Wait {
    /// The end of the attempt if it gets more time, within the deadline.
    pub(crate) fn extended(self, more: Duration) -> Instant {
        self.until + more.min(self.deadline.saturating_duration_since(self.until))
    }
}

impl From<Instant> for Wait {
    fn from(deadline: Instant) -> Self {
        let until = deadline;
        Self { until, deadline }
    }
}

/// The retry state of one request.
#[derive(Debug)]
pub(crate) struct Backoff {
    pause: Duration,
    deadline: Instant,
    /// The nodes that have timed out, with one entry per timeout.
    silent: Vec<ProcessId>,
}

impl Backoff {
    pub(crate) fn until(deadline: Instant) -> Self {
        Self {
            pause: PAUSE,
            deadline,
            silent: Vec::new(),
        }
    }

    /// Runs one attempt against `node`. The timeout starts at `turn`, and doubles each time this
    /// node times out, because the node may be slow rather than down.
    pub(crate) async fn attempt<T, E, F: Future<Output = Result<T, E>>>(
        &mut self,
        node: ProcessId,
        turn: Duration,
        ask: impl FnOnce(Wait) -> F,
    ) -> Result<T, E> {
        let silent = self.silent.iter().filter(|silent| **silent == node);
        let turn = silent.fold(turn, |turn, _| 2 * turn);
        let (deadline, until) = (self.deadline, self.deadline.min(deadline_in(turn)));
        let answer = ask(Wait { until, deadline }).await;
        if answer.is_err() && until <= now().into() {
            self.silent.push(node);
        }
        answer
    }

    /// Sleeps for a randomised back-off period, shortened if needed to leave time for a retry.
    pub(crate) async fn pause(&mut self, is_overload: bool) {
        let pause = if is_overload { self.pause } else { PAUSE };
        self.pause = (2 * pause).min(PAUSE_MAX);
        let left = self
            .deadline
            .saturating_duration_since(deadline_in(ATTEMPT_MIN));
        sleep(pause.mul_f64(0.5 + fastrand::f64()).min(left)).await;
    }
}
