//! Three-phase commit on the command line.

use quorate::three_phase_commit::{Published, Rules, ThreePhaseCommit};
use quorate::two_phase_commit::{self, TwoPhaseCommit};
use quorate_checker::Options;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Family, MutantSummary, UsageError};
use quorate_checker::instances::Instance;
use quorate_checker::presentation::Presentation;
use quorate_checker::report::{AddedTable, CheckReport};

use super::mutants::{MUTANTS, TimeoutsAlone};
use super::parameters::{OnFailure, Parameters, instances};
use super::{clients, model, protocol};
use crate::atomic_commit::actor_model::actor_model;
use crate::atomic_commit::comparison::{self, Comparison, compared};
use crate::atomic_commit::cost::{PARTICIPANTS, costs};
use crate::cost;
use crate::entry::{in_actor_model, in_system, mutant, summaries};
use crate::framework::Framework;
use crate::mutant::Mutated;

/// The published rules, of the type that mutants have: what is generic over the protocol is compiled once for both.
const PUBLISHED: &dyn Rules = &Published;

/// The models of three-phase commit.
#[derive(Clone, Copy, Debug)]
pub struct ThreePhaseCommitEntry;

impl Family for ThreePhaseCommitEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "three-phase-commit";
    const SUMMARY: &'static str = "non-blocking atomic commit, given accurate timeouts";

    fn presentation() -> Presentation {
        crate::presentation::three_phase_commit()
    }

    fn instances() -> Vec<Instance<Parameters>> {
        instances()
    }

    fn validate(parameters: &Parameters) -> Result<(), String> {
        parameters.validate()
    }

    fn model(parameters: &Parameters) -> Box<dyn AnyModel> {
        let parameters = parameters.clone();
        match parameters.framework {
            Framework::System => {
                let rules = match parameters.on_failure {
                    OnFailure::Terminate => PUBLISHED,
                    OnFailure::DecideAlone => &TimeoutsAlone,
                };
                in_system(move || model(&parameters, Mutated::of(protocol(&parameters, rules))))
            }
            // Timers err there, so that the protocol is not atomic.
            Framework::ActorModel => in_actor_model(move || {
                let protocol = protocol(&parameters, Published);
                actor_model(&protocol, &clients(&parameters), false)
            }),
        }
    }

    fn tables(_: &[CheckReport], options: &Options<'_>) -> Vec<AddedTable> {
        let participants = usize::from(PARTICIPANTS);
        let two = || {
            let rules: &dyn two_phase_commit::Rules = &two_phase_commit::Published;
            let published = TwoPhaseCommit::with_rules(participants, rules);
            Mutated::of(published.expect("there are participants"))
        };
        let three = || {
            let published = ThreePhaseCommit::with_rules(participants, PUBLISHED);
            Mutated::of(published.expect("there are participants"))
        };
        let environments = comparison::environments().into_iter();
        let comparison = Comparison {
            participants: PARTICIPANTS,
            environments: environments.map(|(what, _)| what).collect(),
            protocols: vec![
                compared("two-phase-commit (presumed abort)", two, options),
                compared("three-phase-commit", three, options),
            ],
        };
        vec![cost::table(&costs(Self::NAME, three)), comparison.table()]
    }

    fn mutants() -> Vec<MutantSummary> {
        summaries(Self::NAME, MUTANTS)
    }

    fn mutant(parameters: &Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        let mutant = mutant(name, MUTANTS, parameters.framework)?;
        let parameters = parameters.clone();
        Ok(in_system(move || {
            model(&parameters, mutant.protocol(&parameters))
        }))
    }
}
