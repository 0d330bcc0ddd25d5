//! Accurate timeouts for a [`Protocol`] whose safety depends on a failure detector.

use quorate::protocol::{Protocol, TimerKind};
use quorate_checker::Guard;
use stateright::actor::Id;

use crate::adapter::Node;

/// A guard with a perfect failure detector, for `ModelCheck::guarded`.
///
/// It reads [`Protocol::timer_kind`]. A timer that `Suspects` a process fires only if that process
/// is down or cut off. A timer that `Campaigns` does not fire while its owner reaches a leader.
///
/// ```
/// use quorate::protocol::ProcessId;
/// use quorate::three_phase_commit::{Output, Request, ThreePhaseCommit, TransactionId};
/// use quorate_actors::{ProtocolModel, guard};
///
/// let protocol = ThreePhaseCommit::new(1).unwrap();
/// let transaction = TransactionId { epoch: 1, number: 1 };
/// let participants = [ProcessId(1)].into();
/// ProtocolModel::new(protocol)
///     .request(ProcessId(0), Request::Begin)
///     .request(ProcessId(1), Request::Work(transaction))
///     .request(ProcessId(0), Request::Commit { transaction, participants })
///     .admitting(|state, request| *request != Request::Begin || state.begun == 0)
///     .check()
///     .always("agreement", |_, outputs| {
///         let decided = outputs.iter().filter(|(_, it)| matches!(it, Output::Decided(..)));
///         decided.clone().all(|(_, one)| decided.clone().all(|(_, other)| one == other))
///     })
///     .guarded(guard::failure_detector(&protocol).crashes(1).losses(0))
///     .assert_properties();
/// ```
pub fn failure_detector<P>(protocol: &P) -> Guard<Node<P>>
where
    P: Protocol + Clone + Send + Sync + 'static,
{
    let own = protocol.clone();
    Guard::new(protocol.processes())
        .due(move |reachable, owner, timer| is_accurate(&own, reachable, owner, timer))
}

/// Whether the [failure detector](failure_detector) lets a timer of `owner` fire. `reachable` has
/// the running processes that `owner` reaches, and `owner` itself.
#[doc(hidden)]
pub fn is_accurate<P: Protocol>(
    protocol: &P,
    reachable: &[(Id, &P::State)],
    owner: Id,
    timer: &P::Timer,
) -> bool {
    let own = reachable.iter().find(|(id, _)| *id == owner);
    let (_, own) = own.expect("a process that is down has no timer");
    let mut others = reachable.iter().filter(|(id, _)| *id != owner);
    match protocol.timer_kind(own, timer) {
        TimerKind::Suspects(suspect) => others.all(|(id, _)| usize::from(*id) != suspect.index()),
        TimerKind::Campaigns { epoch } => !others.any(|(_, state)| leads(protocol, state, epoch)),
        TimerKind::Plain | TimerKind::Heartbeat { .. } => true,
    }
}

/// Whether a process sends heartbeats that a follower in the epoch `least` accepts.
fn leads<P: Protocol>(protocol: &P, state: &P::State, least: u64) -> bool {
    protocol.timers(state).iter().any(|timer| {
        matches!(protocol.timer_kind(state, timer), TimerKind::Heartbeat { epoch } if epoch >= least)
    })
}
