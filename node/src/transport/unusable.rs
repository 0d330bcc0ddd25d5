//! Makes a follower turn away from a leader whose messages it cannot use.
//!
//! An upgraded leader may accept a command that its followers cannot decode. They close each
//! connection that carries the command, but would still answer heartbeats in between, so the leader
//! would stay in office and commit nothing. A snapshot that a follower cannot restore would be sent
//! again without end.
//!
//! Only the follower knows the cause, so the follower acts. For a while, it ignores what that peer
//! sends as a leader or a candidate. A majority of such followers elects another leader. A minority
//! disturbs nobody, thanks to Pre-Vote. To the protocol, this is only a loss of messages.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use quorate::protocol::{LogEvent, ProcessId};

use super::lock;
use crate::alert::alert;
use crate::environment::{elapsed, now};

/// How long a peer is ignored, in election timeouts. This allows for several elections, because
/// another upgraded node that has the command may be elected first.
const IGNORED_ELECTIONS: u32 = 8;

const UNDECODABLE: &str = "this node cannot decode its messages. Use a new variant only after all \
                           nodes are upgraded";
const REJECTED: &str = "`StateMachine::restore` rejects its snapshot";

/// The peers that have recently sent something unusable.
#[derive(Debug, Default)]
pub(crate) struct Unusable(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// How long a peer is ignored. Zero if the protocol has no elections.
    period: Duration,
    failures: BTreeMap<ProcessId, Failures>,
    /// The latest peer that has spoken as a leader or a candidate.
    leader: Option<ProcessId>,
}

/// A peer's unusable messages since this node last committed an entry.
#[derive(Clone, Copy, Debug)]
struct Failures {
    /// When the first one arrived or, if there are two, the second.
    since: Instant,
    are_two: bool,
    /// What was wrong with the latest one, with advice.
    cause: &'static str,
    is_reported: bool,
}

impl Unusable {
    pub(crate) fn set_election_timeout(&self, election: Duration) {
        lock(&self.0).period = election.saturating_mul(IGNORED_ELECTIONS);
    }

    pub(super) fn on_undecodable_frame(&self, from: ProcessId) {
        lock(&self.0).on_failure(from, UNDECODABLE);
    }

    pub(crate) fn on_event(&self, event: LogEvent) {
        let mut state = lock(&self.0);
        match (event, state.leader) {
            (LogEvent::Committed, _) => state.failures.clear(),
            (LogEvent::RejectedSnapshot, Some(leader)) => state.on_failure(leader, REJECTED),
            _ => {}
        }
    }

    /// Whether to deliver a message that `from` has sent as a leader or a candidate.
    pub(crate) fn admits(&self, from: ProcessId) -> bool {
        let mut state = lock(&self.0);
        state.forget_old_failures();
        let period = state.period;
        let Some(failures) = state.failures.get_mut(&from).filter(|it| it.are_two) else {
            state.leader = Some(from);
            return true;
        };
        let is_reported = std::mem::replace(&mut failures.is_reported, true);
        let cause = failures.cause;
        drop(state);
        if !is_reported {
            alert(format_args!(
                "node {} is ignored as a leader or a candidate for up to {period:.1?}, because {cause}",
                from.0
            ));
        }
        false
    }
}

impl State {
    fn forget_old_failures(&mut self) {
        let period = self.period;
        self.failures.retain(|_, it| elapsed(it.since) < period);
    }

    fn on_failure(&mut self, from: ProcessId, cause: &'static str) {
        self.forget_old_failures();
        let earlier = self.failures.get(&from);
        if earlier.is_some_and(|it| it.are_two) {
            return;
        }
        let failures = Failures {
            since: now(),
            are_two: earlier.is_some(),
            cause,
            is_reported: false,
        };
        self.failures.insert(from, failures);
    }
}
