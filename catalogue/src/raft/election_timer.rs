//! Checks that a server restarts its election timer on exactly the messages that the Raft paper
//! specifies (Figure 2, "Rules for Servers").
//!
//! The models have no clock, so restarting a timer does not change the state. With
//! `--timers accurate`, a model simply assumes that a leader's heartbeats keep its followers from
//! campaigning. This module checks that the implementation justifies that assumption.

use quorate::protocol::Effect;
use quorate::raft::{Message, Register, Role, State, Timer};
use quorate_checker::Property;
use quorate_system::Envelope;
use quorate_system::scoped::{self, All};

use super::Model;
use super::parameters::Parameters;
use super::properties::AnyRaft;
use crate::mutant::sent_message;
use crate::presentation::properties;

properties! {
    pub(super) RESTARTS =
        "only the leader, a granted vote or a campaign restarts the election timer",
        title "The election timer restarts exactly when Figure 2 says so";
}

/// Returns the property `RESTARTS` if the model has heartbeats and discards obsolete messages. The
/// property tries out every message in flight, so it would be too slow in a model that keeps
/// obsolete messages.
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
        // The sender and the receiver are both asking for pre-votes. A separate property,
        // `ties::DEFERS`, covers that case.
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
            sent_message(effect),
            Some(
                Message::Vote { granted: true, .. }
                    | Message::RequestVote { .. }
                    | Message::RequestVoteInTransfer { .. }
            )
        )
    });
    let restarts =
        (effects.iter()).any(|effect| matches!(effect, Effect::SetTimer(Timer::Election)));
    // A leader has no election timer.
    matches!(receiver.role, Role::Leader(_)) || restarts == (is_from_leader || votes)
}
