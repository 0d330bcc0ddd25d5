//! Checks that CheckQuorum deposes a leader only if no quorum has responded for a whole period.
//!
//! The check is inductive, so it needs no history variable. A leader counts its heartbeats without
//! a quorum in `unanswered`. The invariant is that `heard` contains every server that has responded
//! since that count began.

use quorate::protocol::{Input, ProcessId, ProcessSet};
use quorate::replicated_log::Timer;

use super::{AnyLog, LogState};
use crate::presentation::properties;
use crate::system::promises::ProtocolStep;

properties! {
    pub(crate) KEEPS_LEADER = "a leader steps down only after a whole period without a quorum";
}

/// Whether `step` obeys CheckQuorum: a leader must remember which servers have responded, and may
/// step down only after `period` heartbeats without a quorum.
///
/// If the step receives a response in the leader's term, `responder` is its sender.
pub(crate) fn keeps_leader<P: AnyLog<Timer = Timer>>(
    step: &ProtocolStep<'_, P>,
    responder: Option<ProcessId>,
    servers: u16,
    period: u8,
) -> bool {
    let Some(before) = step.before.replica().leading else {
        return true;
    };
    let heard = before.heard.either(ProcessSet::from_iter(responder));
    let is_heartbeat = matches!(step.input, Input::Timeout(Timer::Heartbeat));
    let intervals = before.unanswered + u16::from(is_heartbeat);
    match step.after.replica().leading {
        Some(after) if is_heartbeat && after.unanswered == 0 => true,
        Some(after) => after.unanswered <= intervals && heard.without(after.heard).is_empty(),
        None if is_heartbeat => {
            intervals >= u16::from(period) && 2 * (heard.len() + 1) <= servers.into()
        }
        // A later term has deposed the leader.
        None => true,
    }
}
