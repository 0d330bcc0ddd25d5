//! Checks which deliveries restart the election timer (Figure 2, "Rules for Servers").
//!
//! The models have no clock, so restarting a timer does not change the state. A model with accurate
//! timers simply assumes that a leader's heartbeats keep its followers from campaigning. This
//! property checks that the implementation restarts the timer as assumed.

use quorate::protocol::Effect;
use quorate::raft::{Message, Register, Role, State, Timer};
use quorate_checker::Property;

use super::Model;
use super::parameters::Parameters;
use super::properties::AnyRaft;
use crate::presentation::properties;
use crate::system::Envelope;
use crate::system::scoped::{self, All};

properties! {
    pub(super) RESTARTS =
        "only the leader, a granted vote or a campaign restarts the election timer",
        title "The election timer restarts exactly when Figure 2 says so";
}

/// Returns the property if heartbeats are on and obsolete messages are discarded. Keeping those
/// messages would make the check too slow, because it tries to deliver every message in flight.
pub(super) fn safety<P: AnyRaft>(parameters: &Parameters) -> Option<Property<Model<P>>> {
    let condition = || scoped::deliveries(All, restarts_correctly);
    (parameters.heartbeats && parameters.forgets_spent)
        .then(|| Property::holds(RESTARTS, condition()))
}

fn restarts_correctly<P: AnyRaft>(
    envelope: &Envelope<Message<Register>>,
    receiver: &State<Register>,
    effects: &[Effect<P>],
) -> bool {
    if let (Message::RequestPreVote { .. }, Role::PreCandidate { .. }) =
        (&envelope.message, &receiver.role)
    {
        // Skip competing pre-candidates, because the property `ties::DEFERS` checks them.
        return true;
    }
    let is_from_leader = match envelope.message {
        Message::AppendEntries { term, .. }
        | Message::Commit { term, .. }
        | Message::InstallSnapshot { term, .. } => term >= receiver.term,
        _ => false,
    };
    let votes = effects.iter().any(|effect| {
        matches!(
            effect,
            Effect::Send {
                message: Message::Vote { granted: true, .. }
                    | Message::RequestVote { .. }
                    | Message::RequestVoteInTransfer { .. },
                ..
            }
        )
    });
    let restarts =
        (effects.iter()).any(|effect| matches!(effect, Effect::SetTimer(Timer::Election)));
    // A leader has no election timer.
    matches!(receiver.role, Role::Leader(_)) || restarts == (is_from_leader || votes)
}
