//! The assertions that Raft and Multi-Paxos share, on what a leader counts and queues.

use std::collections::VecDeque;
use std::num::NonZeroU16;

use quorate::protocol::{PerProcess, ProcessId, ProcessSet};
use quorate::replicated_log::{Limits, PendingReads, Progress, Sending, StateMachine};

/// The name of the assertion that calls [`CheckQuorum::keeps_leader`].
pub const KEEPS_LEADER: &str = "a leader steps down only after a whole period without a quorum";
/// The name of the assertion that calls [`is_within_limits`].
pub const WITHIN_LIMITS: &str = "a leader's queues stay within their limits";

/// What a leader has counted since a quorum last responded.
#[derive(Clone, Copy, Debug)]
pub struct Count {
    /// The servers that have responded.
    pub heard: ProcessSet,
    /// The number of heartbeats.
    pub unanswered: u16,
}

/// One step of a leader, as CheckQuorum sees it (Ongaro's thesis, §6.2).
#[derive(Clone, Copy, Debug)]
pub struct CheckQuorum {
    /// The leader's count before the step.
    pub before: Count,
    /// Its count after the step, unless it has stepped down.
    pub after: Option<Count>,
    /// Whether the input is the timeout for a heartbeat.
    pub is_heartbeat: bool,
    /// The sender of the input, if that is a response in the leader's term.
    pub responder: Option<ProcessId>,
}

impl CheckQuorum {
    /// Whether the leader steps down only if no quorum has responded for `period` heartbeats.
    /// `is_quorum` says whether the given followers and the leader are a quorum.
    ///
    /// No step may overcount the heartbeats or forget a response. By induction, the count can then
    /// be trusted when the leader steps down, so the model needs no history of responses.
    pub fn keeps_leader(self, period: NonZeroU16, is_quorum: impl Fn(ProcessSet) -> bool) -> bool {
        let responders = ProcessSet::from_iter(self.responder);
        let heard = self.before.heard.either(responders);
        let heartbeats = self.before.unanswered + u16::from(self.is_heartbeat);
        match self.after {
            Some(after) if self.is_heartbeat && is_quorum(heard) => after.unanswered == 0,
            Some(after) => after.unanswered <= heartbeats && heard.without(after.heard).is_empty(),
            None if self.is_heartbeat => heartbeats >= period.get() && !is_quorum(heard),
            // A later term has deposed the leader, or a membership change has removed it.
            None => true,
        }
    }
}

/// Whether a leader's unacknowledged messages and pending reads are within `limits`.
pub fn is_within_limits<M: StateMachine>(
    progress: &PerProcess<Progress<M>>,
    reads: &VecDeque<PendingReads<M>>,
    limits: &Limits,
) -> bool {
    let mut windows = progress.iter().map(|it| match &it.sending {
        Sending::Probe => 0,
        Sending::Pipeline { in_flight } => in_flight.len(),
        Sending::Snapshot(sent) => sent.in_flight.len(),
    });
    let pending: usize = reads.iter().map(|it| it.reads.len()).sum();
    windows.all(|used| used <= limits.in_flight_messages_max) && pending <= limits.reads_max
}
