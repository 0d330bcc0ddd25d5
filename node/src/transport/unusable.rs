//! Makes a follower ignore messages that it cannot use. To the protocol, this is only a loss of
//! messages. Only the follower knows the cause, so the follower acts.
//!
//! **Frames that do not decode.** An upgraded leader may accept a command that its followers cannot
//! decode. They close each connection that carries the command, but would still answer heartbeats in
//! between, so the leader would stay in office and commit nothing. For a while, a follower therefore
//! ignores what that peer sends as a leader or a candidate. A majority of such followers elects
//! another leader. A minority disturbs nobody, thanks to Pre-Vote.
//!
//! **Snapshots that do not restore** would be sent again without a pause. The follower ignores only
//! their chunks, because a majority may need its vote, and the next attempt may work.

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

/// The first pause after a rejected snapshot is this fraction of an election timeout, which is the
/// default interval of heartbeats.
const HEARTBEATS_PER_ELECTION: u32 = 6;

/// What a node has recently failed to use.
#[derive(Debug, Default)]
pub(crate) struct Unusable(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// The election timeout. Zero if the protocol has no elections.
    election: Duration,
    failures: BTreeMap<ProcessId, Failures>,
    /// The pause after the latest rejected snapshot since this node last committed an entry.
    snapshot_pause: Option<Pause>,
}

/// A peer's undecodable frames since this node last committed an entry.
#[derive(Clone, Copy, Debug)]
struct Failures {
    /// When the first one arrived or, if there are two, the second.
    since: Instant,
    are_two: bool,
}

#[derive(Clone, Copy, Debug)]
struct Pause {
    since: Instant,
    length: Duration,
}

impl Unusable {
    pub(crate) fn set_election_timeout(&self, election: Duration) {
        lock(&self.0).election = election;
    }

    pub(super) fn on_undecodable_frame(&self, from: ProcessId) {
        let mut state = lock(&self.0);
        state.forget_old_failures();
        let earlier = state.failures.get(&from);
        if earlier.is_some_and(|it| it.are_two) {
            return;
        }
        let failures = Failures {
            since: now(),
            are_two: earlier.is_some(),
        };
        state.failures.insert(from, failures);
        let period = state.period();
        drop(state);
        // Report this now, because the peer may begin every later connection with such a frame.
        if failures.are_two {
            alert(format_args!(
                "node {} is ignored as a leader or a candidate for up to {period:.1?}, because this \
                 node cannot decode its messages. Use a new variant only after all nodes are upgraded",
                from.0
            ));
        }
    }

    pub(crate) fn on_event(&self, event: LogEvent) {
        let mut state = lock(&self.0);
        match event {
            LogEvent::Committed => {
                state.failures.clear();
                state.snapshot_pause = None;
            }
            LogEvent::RejectedSnapshot => {
                let length = state.pause_snapshots();
                drop(state);
                alert(format_args!(
                    "`StateMachine::restore` rejects a peer's snapshot, so this node takes the next \
                     one after {length:.1?}"
                ));
            }
            _ => {}
        }
    }

    /// Whether to deliver a chunk of a snapshot.
    pub(crate) fn admits_snapshots(&self) -> bool {
        let pause = lock(&self.0).snapshot_pause;
        pause.is_none_or(|it| elapsed(it.since) >= it.length)
    }

    /// Whether to deliver a message that `from` has sent as a leader or a candidate.
    pub(crate) fn admits(&self, from: ProcessId) -> bool {
        let mut state = lock(&self.0);
        state.forget_old_failures();
        !state.failures.get(&from).is_some_and(|it| it.are_two)
    }
}

impl State {
    /// How long a peer is ignored, and the longest pause between snapshots.
    fn period(&self) -> Duration {
        self.election.saturating_mul(IGNORED_ELECTIONS)
    }

    fn forget_old_failures(&mut self) {
        let period = self.period();
        self.failures.retain(|_, it| elapsed(it.since) < period);
    }

    /// Begins a pause that is twice as long as the previous one, and returns its length.
    fn pause_snapshots(&mut self) -> Duration {
        let length = match self.snapshot_pause {
            Some(previous) => previous.length.saturating_mul(2).min(self.period()),
            None => self.election / HEARTBEATS_PER_ELECTION,
        };
        let since = now();
        self.snapshot_pause = Some(Pause { since, length });
        length
    }
}
