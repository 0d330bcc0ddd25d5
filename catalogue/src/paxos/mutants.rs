//! Paxos mutants. Each names the property that it violates and an instance that exposes its bug.

use std::sync::LazyLock;

use quorate::paxos::{Paxos, Published, Rules};
use quorate_system::mutant::Mutated;
use quorate_system::reduction::SPENT;

use super::application::Value;
use super::liveness::{PROGRESS, PROGRESS_OF_LEADER};
use super::parameters::Parameters;
use super::properties::{
    ADOPTS, AGREEMENT, ANSWERS_ARE_DURABLE, CHOSEN, CHOSEN_ONCE, LEARNED_IS_CHOSEN,
    ONE_VALUE_A_BALLOT, VALIDITY,
};
use super::protocol;
use crate::mutant;

/// The protocol type that all mutants share. A mutant either overrides a method of `Rules`, or
/// injects its bug through the `Mutated` wrapper.
pub type MutatedPaxos = Mutated<Paxos<Value, &'static dyn Rules>>;

/// The correct protocol. It has the same type as its mutants, so generic code is compiled once.
pub fn unmutated(parameters: &Parameters) -> MutatedPaxos {
    Mutated::of(protocol(parameters, &Published as &dyn Rules))
}

/// A mutant of Paxos.
pub(crate) type Mutant = mutant::Mutant<&'static dyn Rules, Paxos<Value, &'static dyn Rules>>;
/// The bug that a mutant injects.
pub type Bug = mutant::Bug<&'static dyn Rules, Paxos<Value, &'static dyn Rules>>;

impl Mutant {
    /// Builds the protocol with this mutant's bug.
    pub(crate) fn protocol(&self, parameters: &Parameters) -> MutatedPaxos {
        self.bug
            .put_into(|wrong| protocol(parameters, wrong.unwrap_or(&Published)))
    }
}

/// Each mutant of the actor model, with the property that it violates here, and its instance.
#[rustfmt::skip]
const ROWS: &[(&str, &str, &str)] = &[
    ("rejects-its-promise", CHOSEN, "two-ballots"),
    ("compares-with-accepted", CHOSEN_ONCE, "two-ballots"),
    ("accepts-anything", CHOSEN_ONCE, "two-ballots"),
    ("keeps-its-first-promise", ADOPTS, "two-ballots"),
    ("promise-not-recorded", CHOSEN_ONCE, "two-ballots"),
    ("accepting-is-no-promise", CHOSEN_ONCE, "default"),
    ("promise-omits-accepted", CHOSEN_ONCE, "two-ballots"),
    ("counts-old-promises", SPENT, "two"),
    ("gives-up-for-earlier-ballots", SPENT, "two"),
    ("adopts-first", CHOSEN_ONCE, "default"),
    ("adopts-the-lowest-vote", CHOSEN_ONCE, "default"),
    ("adopts-if-all-accepted", CHOSEN_ONCE, "three-two-ballots"),
    ("skips-phase-1", CHOSEN_ONCE, "two-ballots"),
    ("two-values-in-one-ballot", ONE_VALUE_A_BALLOT, "two-ballots"),
    ("half-is-a-quorum", AGREEMENT, "two-learners"),
    ("one-is-a-quorum", AGREEMENT, "two-learners"),
    ("quorums-need-not-intersect", CHOSEN_ONCE, "flexible"),
    ("restart-loses-promise", CHOSEN_ONCE, "crash"),
    ("restart-loses-accepted", CHOSEN_ONCE, "crash"),
    ("restart-loses-both", CHOSEN_ONCE, "crash"),
    ("restart-reuses-ballot", ONE_VALUE_A_BALLOT, "crash-any"),
    ("promise-not-forced", ANSWERS_ARE_DURABLE, "buffered"),
    ("acceptance-not-forced", ANSWERS_ARE_DURABLE, "buffered"),
    ("counts-across-ballots", LEARNED_IS_CHOSEN, "three-two-ballots"),
    ("proposes-empty-value", VALIDITY, "two-ballots"),
    ("never-resends", PROGRESS, "back-off-asynchronous"),
    ("never-campaigns-again", PROGRESS, "back-off-asynchronous"),
    ("never-inquires", PROGRESS_OF_LEADER, "leader-recovering"),
];

/// All mutants.
pub static MUTANTS: LazyLock<Vec<Mutant>> =
    LazyLock::new(|| mutant::shared(&quorate_actors::mutants::paxos_on(), ROWS));
