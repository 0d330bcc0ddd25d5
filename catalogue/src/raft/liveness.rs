//! Liveness of elections: a leader is guaranteed only if servers campaign one at a time.
//!
//! Terms are unbounded, and states that differ only by a renumbering of terms are equivalent
//! ([`super::terms`]). Once a leader is elected, the model disables campaigns and drops the
//! leader's messages. Neither restriction affects the properties of that first election.

use quorate_checker::quotient::Quotient;
use quorate_checker::{Condition, Fairness, Property};
use quorate_system::Timers;
use quorate_system::scoped::{self, on_classes, without_network};

use super::Model;
use super::application::somebody_has_led;
use super::parameters::Parameters;
use super::properties::{AnyRaft, LEADS, ModelState, RECOVERY_READS_BACK};
use crate::presentation::properties;
use crate::property;

/// A model with unbounded terms. States that differ only by a renumbering of terms are equivalent.
pub type Unbounded<P> = Quotient<Model<P>>;

properties! {
    /// Liveness under asynchrony. Votes can split forever (§5.2; FLP).
    pub SPLIT_VOTES = "a leader is elected, whatever delays are (split votes: none need be)",
        title "A leader is eventually elected (asynchrony)",
        reason "Without an assumption on timing, servers can time out together and split the vote \
                in every term (FLP).";
    /// Liveness if servers campaign one at a time.
    pub ELECTED = "once campaigns come one at a time, a leader is elected",
        title "A leader is eventually elected (partial synchrony)",
        reason "Too few servers stay up, or no server is connected to a majority that may vote \
                for it.";
}

/// The properties that apply under these parameters.
pub(crate) fn properties<P: AnyRaft>(parameters: &Parameters) -> Vec<Property<Unbounded<P>>> {
    let environment = &parameters.environment;
    let is_elected = Condition::leads_to(
        1,
        |model: &Model<P>, state: &ModelState<P>, _| {
            let may_wait = model.environment().stabilises;
            (!may_wait || state.stable) && !somebody_has_led(state)
        },
        |_: &Model<P>, state: &ModelState<P>, _| somebody_has_led(state),
    );
    let is_live = environment.stabilises || environment.timers == Timers::Accurate;
    let properties = [
        Property::holds(RECOVERY_READS_BACK, scoped::recovery_reads_back()),
        Property {
            expected: 2 * (parameters.servers - parameters.absent) > parameters.servers
                && parameters.has_voters(),
            ..property::sometimes(LEADS, |_: &Model<P>, state: &ModelState<P>| {
                somebody_has_led(state)
            })
        },
        match is_live {
            true => Property {
                expected: parameters.has_quorum() && parameters.has_voters(),
                ..Property::holds(ELECTED, is_elected)
            },
            false => Property {
                // A single server cannot split the vote.
                expected: parameters.servers == 1 && parameters.has_quorum(),
                ..Property::holds(SPLIT_VOTES, is_elected).bounded(is_withheld)
            },
        },
    ];
    properties.map(without_network).map(on_classes).into()
}

/// The fairness assumptions that this module's liveness properties need.
pub(crate) fn fairness<P: AnyRaft>(parameters: &Parameters) -> Vec<Fairness<Unbounded<P>>> {
    Model::<P>::fairness_of_classes(&parameters.environment, parameters.needs_recovery())
}

/// True if the model stops a server from campaigning because its term is too far ahead of a peer's.
fn is_withheld<P: AnyRaft>(model: &Model<P>, state: &ModelState<P>) -> bool {
    let (clients, environment) = (model.application(), model.environment());
    let mut live = state
        .live()
        .filter(|(server, _)| !clients.is_absent(*server));
    live.any(|(_, knows)| clients.is_far_ahead(environment, state, knows.term))
}
