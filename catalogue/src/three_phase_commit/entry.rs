//! Declares how the three-phase commit model is built, checked and presented.

use quorate::three_phase_commit::{Published, Rules, ThreePhaseCommit};
use quorate::two_phase_commit::{self, TwoPhaseCommit};
use quorate_checker::Settings;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{ActorMutant, Family};
use quorate_checker::explorer::About;
use quorate_checker::features::Features;
use quorate_checker::presentation::{FreePlay, Headline, Presentation};
use quorate_checker::report::{AddedTable, Report};
use quorate_system::cost;
use quorate_system::entry::{in_actor_system, in_system};
use quorate_system::framework::Framework;
use quorate_system::mutant::Mutated;
use serde_json::Value;

use super::mutants::{MUTANTS, TimeoutsAlone};
use super::parameters::{INSTANCES, OnFailure, Parameters};
use super::properties::{AGREEMENT_PARTED, NON_BLOCKING};
use super::{model, properties, protocol};
use crate::actor_mutants::{Exception, actor_mutants};
use crate::atomic_commit;
use crate::atomic_commit::AGREEMENT;
use crate::atomic_commit::comparison::{self, Comparison, compared};
use crate::atomic_commit::cost::{PARTICIPANTS, costs};
use crate::entry::{ACCURATE, features, find, instances_and_mutants};
use crate::presentation::{self, Bounds, Described, Group, Titles};

/// The protocol's rules without any injected bug. The type is `&dyn Rules`, as for the mutants, so
/// that the generic model code is compiled once for all of them.
const PUBLISHED: &dyn Rules = &Published;

/// The mutants that `--framework actor-model` cannot check in their usual instances.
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
    const FEATURES: Option<&'static dyn Features> = features!();

    instances_and_mutants!();

    fn actor_mutants() -> Vec<ActorMutant> {
        actor_mutants(Self::mutants(), IN_ACTOR_MODEL)
    }

    fn liveness_assumptions(_: &Parameters) -> Vec<String> {
        vec![ACCURATE.to_owned()]
    }

    fn tables(_: &[Report], options: &Settings<'_>) -> Vec<AddedTable> {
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

    fn presentation() -> Presentation {
        const SUSPECTED: &str = "A process that is wrongly suspected keeps running, so two coordinators can decide \
             differently.";
        static TITLES: Titles = Titles::with_reasons(
            &[atomic_commit::TITLES, properties::TITLES],
            &[(AGREEMENT, SUSPECTED)],
        );
        let flags = [
            (
                Group::Main,
                "participants transactions on-failure crashes partitions",
            ),
            (Group::Clients, "aborts requests"),
        ];
        let mut shown = presentation::new::<Self>(&TITLES, &flags, "default three partition");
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
        shown.actor_instance = Some("actor-crash");
        shown
    }
}

impl Described for ThreePhaseCommitEntry {
    fn bounds(parameters: &Value) -> Bounds {
        atomic_commit::bounds(parameters)
    }

    fn free_play(about: &About, parameters: &Value) -> FreePlay {
        let mut play = atomic_commit::play(parameters);
        if about.mutant.is_some() && parameters["timers"] == "accurate" {
            play.fixed += " --timers accurate --partitions 0";
            play.limits += " This mutant has accurate timeouts and no partitions, because otherwise \
                            even the correct protocol violates agreement.";
        }
        play.in_environment(parameters)
    }
}

/// Builds the model from valid parameters, with the bug `mutant` if one is given.
fn build(parameters: Parameters, mutant: Option<&str>) -> Box<dyn AnyModel> {
    let (mutant, framework) = (mutant.map(|name| find(name, MUTANTS)), parameters.framework);
    let build = move || {
        let protocol = match (mutant, parameters.on_failure) {
            (Some(mutant), _) => mutant.protocol(&parameters),
            (None, OnFailure::Terminate) => Mutated::of(protocol(&parameters, PUBLISHED)),
            (None, OnFailure::DecideAlone) => {
                Mutated::of(protocol(&parameters, &TimeoutsAlone as _))
            }
        };
        model(&parameters, protocol)
    };
    match framework {
        Framework::System => in_system(build),
        Framework::ActorModel => in_actor_system(build),
    }
}
