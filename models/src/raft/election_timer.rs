//! Checks which deliveries restart the election timer (Figure 2, "Rules for Servers").
//!
//! The models have no clock, so a restart changes no state. Accurate timers simply assume that a
//! leader's heartbeats keep its followers from campaigning. This property checks that the code
//! agrees.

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

/// The timer property, if the instance has heartbeats. The property tries every message in flight,
/// which is too slow if obsolete messages stay in the network.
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
        // `ties::DEFERS` checks this case.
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
