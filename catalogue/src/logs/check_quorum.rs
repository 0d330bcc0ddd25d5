//! With CheckQuorum, a leader steps down if no quorum responds for a given number of heartbeats.
//! This module checks that the leader never steps down sooner.
//!
//! The leader keeps two fields. `unanswered` counts the heartbeats since a quorum last responded,
//! and `heard` holds the servers that have responded since then. The check verifies that no step
//! overcounts the heartbeats or forgets a server. By induction, both fields can be trusted when the
//! leader steps down, so the model needs no history variable.

use quorate::protocol::{Input, ProcessId, ProcessSet};
use quorate::replicated_log::Timer;
use quorate_system::promises::ProtocolStep;

use super::{AnyLog, LogState};
use crate::presentation::properties;

properties! {
    pub(crate) KEEPS_LEADER = "a leader steps down only after a whole period without a quorum";
}

/// Whether `step` obeys CheckQuorum: a leader may step down only if no quorum has responded for
/// `period` heartbeat intervals. While the leader counts those intervals, it must not forget any
/// server that has responded.
///
/// `responder` is the server whose response the leader receives in this step, if any. Only
/// responses in the leader's current term count.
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
