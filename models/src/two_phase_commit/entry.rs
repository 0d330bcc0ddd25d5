//! Two-phase commit on the command line.

use std::sync::LazyLock;

use quorate::two_phase_commit::{Published, Rules, TwoPhaseCommit};
use quorate_checker::Options;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{ActorMutant, Family, MutantSummary, UsageError};
use quorate_checker::instances::{Instance, read_instances};
use quorate_checker::presentation::Presentation;
use quorate_checker::report::{AddedTable, CheckReport};

use super::abstraction::Mapping;
use super::mutants::{MUTANTS, unmutated};
use super::parameters::{Parameters, instances};
use super::properties::AnyTwoPhaseCommit;
use super::{Model, model};
use crate::actor_mutants::{Exception, actor_mutants};
use crate::atomic_commit::cost::{PARTICIPANTS, costs};
use crate::cost;
use crate::entry::{in_actor_system, in_system_or_orbits, mutant, summaries};
use crate::framework::Framework;
use crate::mutant::Mutated;
use crate::refinable::{HasAbstraction, Refinable, Refinement};
use crate::system::refinement::refine;

const IN_ACTOR_MODEL: &[Exception] = &[
    Exception::Buffered("commit-sent-before-logged"),
    Exception::Buffered("own-abort-not-forced"),
    Exception::Buffered("epoch-not-forced"),
    Exception::Buffered("promise-not-forced"),
    Exception::Buffered("commit-not-forced"),
];

/// The models of two-phase commit.
#[derive(Clone, Copy, Debug)]
pub struct TwoPhaseCommitEntry;

impl Family for TwoPhaseCommitEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "two-phase-commit";
    const SUMMARY: &'static str = "atomic commit with presumed abort";
    const FEATURES: &'static str = concat!(
        include_str!("../environment.txt"),
        include_str!("features.txt")
    );
    const COMBINATIONS: &'static str = include_str!("combinations.txt");
    const TOURS: &'static str = include_str!("tours.txt");

    fn presentation() -> Presentation {
        crate::presentation::two_phase_commit()
    }

    fn instances() -> Vec<Instance<Parameters>> {
        instances()
    }

    fn validate(parameters: &Parameters) -> Result<(), String> {
        parameters.validate()
    }

    fn model(parameters: &Parameters) -> Box<dyn AnyModel> {
        Self::refined_model(parameters.clone().into())
    }

    fn tables(_: &[CheckReport], _: &Options<'_>) -> Vec<AddedTable> {
        let participants = usize::from(PARTICIPANTS);
        let protocol = || {
            let published = TwoPhaseCommit::with_rules(participants, &Published as &dyn Rules);
            Mutated::of(published.expect("there are participants"))
        };
        vec![cost::table(&costs(Self::NAME, protocol))]
    }

    fn mutants() -> Vec<MutantSummary> {
        summaries(Self::NAME, MUTANTS)
    }

    fn actor_mutants() -> Vec<ActorMutant> {
        actor_mutants(<Self as Family>::mutants(), IN_ACTOR_MODEL)
    }

    fn mutant(parameters: &Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        Self::refined_mutant(parameters.clone().into(), name)
    }
}

impl HasAbstraction for TwoPhaseCommitEntry {
    type Added = Refinement;
    const REFINED_FEATURES: &'static str = concat!(
        include_str!("../environment.txt"),
        include_str!("features.txt"),
        include_str!("../refinable/features.txt"),
        include_str!("added.txt")
    );

    fn refined_instances() -> Vec<Instance<Refinable<Self>>> {
        static INSTANCES: LazyLock<Vec<Instance<Refinable<TwoPhaseCommitEntry>>>> =
            LazyLock::new(|| {
                read_instances(concat!(
                    include_str!("headlines.txt"),
                    include_str!("refinement.txt")
                ))
            });
        INSTANCES.clone()
    }

    fn validate_added(parameters: &Refinable<Self>) -> Result<(), String> {
        parameters
            .added
            .validate(parameters.framework, parameters.symmetry)
    }

    fn refined_assumptions(_: &Refinable<Self>) -> Vec<String> {
        let choices = ["--symmetry false", "--symmetry false --timers asynchronous"];
        choices.map(str::to_owned).into()
    }

    fn refined_model(parameters: Refinable<Self>) -> Box<dyn AnyModel> {
        of(parameters, unmutated)
    }

    fn refined_mutant(
        parameters: Refinable<Self>,
        name: &str,
    ) -> Result<Box<dyn AnyModel>, UsageError> {
        let mutant = mutant(name, MUTANTS, parameters.framework)?;
        Ok(of(parameters, |parameters| mutant.protocol(parameters)))
    }
}

/// The model of a protocol.
fn of<P: AnyTwoPhaseCommit + Send + Sync>(
    parameters: Refinable<TwoPhaseCommitEntry>,
    protocol: impl Fn(&Parameters) -> P + 'static,
) -> Box<dyn AnyModel>
where
    Model<P>: Send + Sync,
{
    if parameters.framework == Framework::ActorModel {
        return in_actor_system(move || model(&parameters, protocol(&parameters)));
    }
    let interchangeable = parameters.symmetry.then(|| parameters.interchangeable());
    in_system_or_orbits(interchangeable, move || {
        let mut checked = model(&parameters, protocol(&parameters));
        if parameters.added.refinement {
            let mapping = Mapping::new(parameters.participants, parameters.transactions);
            refine(&mut checked, Box::new(mapping));
        }
        checked
    })
}
