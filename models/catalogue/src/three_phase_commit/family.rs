//! Declares how the three-phase commit model is built, checked and presented.

use quorate::mutant::Mutated;
use quorate::three_phase_commit::{self, Published, Rules};
use quorate::two_phase_commit::{self, TwoPhaseCommit};
use quorate_actors::mutants::{Code, code, summaries};
use quorate_checker::Settings;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Family, Label, MutantSummary, Purpose, UsageError};
use quorate_checker::instances::Instance;
use quorate_checker::presentation::Presentation;
use quorate_checker::report::{AddedTable, Report};

use super::mutants::{self, TimeoutsAlone};
use super::parameters::{OnFailure, Parameters};
use super::{check, instances};
use crate::atomic_commit::comparison::{Comparison, compared};
use crate::atomic_commit::cost::{PARTICIPANTS, costs};
use crate::presentation::{self, Group, Titles};
use crate::{atomic_commit, cost};

type Protocol = three_phase_commit::ThreePhaseCommit<&'static dyn Rules>;

/// The models of three-phase commit.
#[derive(Clone, Copy, Debug)]
pub struct ThreePhaseCommitFamily;

impl Family for ThreePhaseCommitFamily {
    type Parameters = Parameters;
    const NAME: &'static str = "three-phase-commit";
    const SUMMARY: &'static str = "non-blocking atomic commit, given accurate timeouts";

    fn instances() -> Vec<Instance<Parameters>> {
        instances::all()
    }

    fn validate(parameters: &Parameters) -> Result<(), String> {
        parameters.validate()
    }

    fn model(parameters: &Parameters) -> Box<dyn AnyModel> {
        build(parameters, &Code::default())
    }

    fn mutants() -> Vec<MutantSummary> {
        summaries(Self::NAME, &mutants::all())
    }

    fn mutant(parameters: &Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        Ok(build(parameters, &code(mutants::all(), Some(name))?))
    }

    fn liveness_assumptions(_: &Parameters) -> Vec<String> {
        vec!["--timers accurate".to_owned()]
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

    fn describe(parameters: &Parameters, _: Purpose, label: &mut Label) {
        label.bounds = parameters.bounds();
    }

    fn presentation() -> Presentation {
        static TITLES: Titles = Titles::of(&[atomic_commit::TITLES, super::TITLES]);
        let flags = [
            (
                Group::Main,
                "participants transactions on-failure crashes partition",
            ),
            (Group::Clients, "aborts successive"),
            (Group::Faults, "recovery lost-writes losses duplicates"),
            (Group::Timing, "timers"),
        ];
        let mut shown = presentation::new(&TITLES, &flags, "default three partition");
        (shown.heading, shown.alias) = (Some("Three-phase commit"), Some("3pc"));
        shown
    }
}

fn protocol(participants: usize, rules: &'static dyn Rules) -> Protocol {
    let protocol = three_phase_commit::ThreePhaseCommit::with_rules(participants, rules);
    protocol.expect("there is a participant")
}

/// Builds the model from valid parameters. A mutant's wrong rule replaces `--on-failure`.
fn build(parameters: &Parameters, code: &Code<Protocol, dyn Rules>) -> Box<dyn AnyModel> {
    let rules = match parameters.on_failure {
        OnFailure::DecideAlone if code.overridden().is_empty() => &TimeoutsAlone,
        _ => code.rules,
    };
    check(
        parameters,
        &code.injected(protocol(parameters.participants.into(), rules)),
    )
}
