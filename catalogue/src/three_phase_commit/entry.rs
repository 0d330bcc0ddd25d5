//! Declares how the three-phase commit model is built, checked and presented.

use quorate::mutant::Mutated;
use quorate::three_phase_commit::{self, Published, Rules};
use quorate::two_phase_commit::{self, TwoPhaseCommit};
use quorate_checker::Settings;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::Family;
use quorate_checker::presentation::{Headline, Presentation};
use quorate_checker::report::{AddedTable, Report};
use serde_json::Value;

use super::mutants::{MUTANTS, TimeoutsAlone};
use super::names::{self, AGREEMENT_PARTED, NON_BLOCKING};
use super::parameters::{INSTANCES, OnFailure, Parameters};
use super::{ThreePhaseCommit, check};
use crate::atomic_commit::comparison::{Comparison, compared};
use crate::atomic_commit::cost::{PARTICIPANTS, costs};
use crate::atomic_commit::{self, AGREEMENT};
use crate::cost;
use crate::entry::{ACCURATE, instances_and_mutants, right_or_wrong};
use crate::presentation::{self, Bounds, Group, HasBounds, Sizes, Titles};

/// The models of three-phase commit.
#[derive(Clone, Copy, Debug)]
pub struct ThreePhaseCommitEntry;

impl Family for ThreePhaseCommitEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "three-phase-commit";
    const SUMMARY: &'static str = "non-blocking atomic commit, given accurate timeouts";

    instances_and_mutants!();

    fn liveness_assumptions(_: &Parameters) -> Vec<String> {
        vec![ACCURATE.to_owned()]
    }

    fn tables(_: &[Report], settings: &Settings<'_>) -> Vec<AddedTable> {
        let two = |participants| {
            let rules: &dyn two_phase_commit::Rules = &two_phase_commit::Published;
            TwoPhaseCommit::with_rules(participants, rules).expect("there is a participant")
        };
        let three = |participants| Mutated::of(protocol(participants, &Published));
        let comparison = Comparison::of(vec![
            compared("two-phase-commit (presumed abort)", two, settings),
            compared("three-phase-commit", three, settings),
        ]);
        let costs = costs(Self::NAME, || three(PARTICIPANTS.into()));
        vec![cost::table(&costs), comparison.table()]
    }

    fn presentation() -> Presentation {
        static TITLES: Titles = Titles::of(&[atomic_commit::TITLES, names::TITLES]);
        let flags = [
            (
                Group::Main,
                "participants transactions on-failure crashes partition",
            ),
            (Group::Clients, "aborts successive"),
            (Group::Faults, "recovery lost-writes losses duplicates"),
            (Group::Timing, "timers"),
        ];
        let mut shown = presentation::of_actors::<Self>(&TITLES, &flags, "default three partition");
        (shown.heading, shown.alias) = (Some("Three-phase commit"), Some("3pc"));
        shown.headlines = vec![
            Headline::holds(AGREEMENT, "agreement").with_bounds_of("three"),
            Headline::holds(NON_BLOCKING, "non-blocking").with_bounds_of("three"),
            Headline::violated_in(
                AGREEMENT_PARTED,
                "partition",
                "a network partition breaks agreement",
            ),
        ];
        shown
    }
}

impl HasBounds for ThreePhaseCommitEntry {
    fn bounds(parameters: &Value) -> Bounds {
        Sizes::of(parameters)
            .main("participants", "participant")
            .other("transactions", "transaction")
            .main("crashes", "crash")
            .main("losses", "loss")
            .main_when("partition", true, "a partition")
            .main_when("timers", "accurate", "synchrony")
            .when("timers", "asynchronous", "inaccurate timeouts")
            .when("duplicates", true, "duplicated messages")
            .only()
    }
}

fn protocol(
    participants: usize,
    rules: &'static dyn Rules,
) -> three_phase_commit::ThreePhaseCommit<&'static dyn Rules> {
    let protocol = three_phase_commit::ThreePhaseCommit::with_rules(participants, rules);
    protocol.expect("there is a participant")
}

/// Builds the model from valid parameters, with the bug `mutant` if one is given.
fn build(parameters: Parameters, mutant: Option<&str>) -> Box<dyn AnyModel> {
    let right: &dyn Rules = match parameters.on_failure {
        OnFailure::Terminate => &Published,
        OnFailure::DecideAlone => &TimeoutsAlone,
    };
    let participants = parameters.participants.into();
    let protocol: ThreePhaseCommit = right_or_wrong(mutant, MUTANTS, move |wrong| {
        protocol(participants, wrong.unwrap_or(right))
    })();
    check(&parameters, &protocol)
}
