//! Three-phase commit on the command line.

use quorate::three_phase_commit::{Published, Rules, ThreePhaseCommit};
use quorate::two_phase_commit::{self, TwoPhaseCommit};
use quorate_checker::Options;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{ActorMutant, Family, MutantSummary, UsageError};
use quorate_checker::instances::Instance;
use quorate_checker::presentation::Presentation;
use quorate_checker::report::{AddedTable, CheckReport};

use super::mutants::{MUTANTS, TimeoutsAlone};
use super::parameters::{OnFailure, Parameters, instances};
use super::properties::AnyThreePhaseCommit;
use super::{model, protocol};
use crate::actor_mutants::{Exception, actor_mutants};
use crate::atomic_commit::comparison::{self, Comparison, compared};
use crate::atomic_commit::cost::{PARTICIPANTS, costs};
use crate::cost;
use crate::entry::{ACCURATE, in_actor_system, in_system, mutant, summaries};
use crate::framework::Framework;
use crate::mutant::Mutated;

/// The published rules, of the type that mutants have: what is generic over the protocol is compiled once for both.
const PUBLISHED: &dyn Rules = &Published;

const IN_ACTOR_MODEL: &[Exception] = &[
    Exception::Buffered("promise-not-forced"),
    Exception::Buffered("own-abort-not-forced"),
    Exception::Buffered("epoch-not-forced"),
];

/// The models of three-phase commit.
#[derive(Clone, Copy, Debug)]
pub struct ThreePhaseCommitEntry;

impl Family for ThreePhaseCommitEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "three-phase-commit";
    const SUMMARY: &'static str = "non-blocking atomic commit, given accurate timeouts";
    const FEATURES: &'static str = concat!(
        include_str!("../environment.txt"),
        include_str!("features.txt")
    );
    const COMBINATIONS: &'static str = include_str!("combinations.txt");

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
        let rules = match parameters.on_failure {
            OnFailure::Terminate => PUBLISHED,
            OnFailure::DecideAlone => &TimeoutsAlone,
        };
        of(parameters.clone(), move |parameters| {
            Mutated::of(protocol(parameters, rules))
        })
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

    fn liveness_assumptions(_: &Parameters) -> Vec<String> {
        vec![ACCURATE.to_owned()]
    }

    fn mutants() -> Vec<MutantSummary> {
        summaries(Self::NAME, MUTANTS)
    }

    fn actor_mutants() -> Vec<ActorMutant> {
        actor_mutants(<Self as Family>::mutants(), IN_ACTOR_MODEL)
    }

    fn mutant(parameters: &Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        let mutant = mutant(name, MUTANTS, parameters.framework)?;
        Ok(of(parameters.clone(), |parameters| {
            mutant.protocol(parameters)
        }))
    }
}

/// The model of a protocol in the framework that the parameters name.
fn of<P: AnyThreePhaseCommit + Send + Sync>(
    parameters: Parameters,
    protocol: impl Fn(&Parameters) -> P + 'static,
) -> Box<dyn AnyModel> {
    let framework = parameters.framework;
    let build = move || model(&parameters, protocol(&parameters));
    match framework {
        Framework::System => in_system(build),
        Framework::ActorModel => in_actor_system(build),
    }
}
