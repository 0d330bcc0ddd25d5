//! Declares how the two-phase commit model is built, checked and presented.

use quorate::two_phase_commit::{Published, Rules, TwoPhaseCommit};
use quorate_checker::Settings;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{ActorMutant, Family, FixedInstance};
use quorate_checker::explorer::About;
use quorate_checker::features::Features;
use quorate_checker::presentation::{FreePlay, Headline, Presentation};
use quorate_checker::report::{AddedTable, Report};
use quorate_system::entry::{in_actor_system, in_system_or_orbits};
use quorate_system::framework::Framework;
use quorate_system::mutant::Mutated;
use serde_json::Value;

use super::liveness::{BLOCKS, DOUBT_ENDS, NON_BLOCKING};
use super::mutants::{MUTANTS, unmutated};
use super::parameters::{INSTANCES, Parameters};
use super::{liveness, model, properties};
use crate::actor_mutants::{Exception, actor_mutants};
use crate::atomic_commit::cost::{PARTICIPANTS, costs};
use crate::atomic_commit::{AGREEMENT, STABILITY, VALIDITY};
use crate::cost;
use crate::entry::{features, find, instances_and_mutants};
use crate::presentation::{self, Bounds, Described, Group, Titles};
use crate::refinable::settles::SETTLES;
use crate::refinement;
use crate::{actors, atomic_commit};

/// The mutants that `--framework actor-model` cannot check in their usual instances.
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
    const FEATURES: Option<&'static dyn Features> = features!();
    const TOURS: &'static str = include_str!("tours.txt");

    instances_and_mutants!();

    fn fixed_instances() -> Vec<FixedInstance> {
        actors::instances(Self::NAME)
    }

    fn actor_mutants() -> Vec<ActorMutant> {
        actor_mutants(Self::mutants(), IN_ACTOR_MODEL)
    }

    fn liveness_assumptions(_: &Parameters) -> Vec<String> {
        let choices = [
            SETTLES,
            "--symmetry false",
            "--symmetry false --timers asynchronous",
        ];
        choices.map(str::to_owned).into()
    }

    fn tables(_: &[Report], _: &Settings<'_>) -> Vec<AddedTable> {
        let participants = usize::from(PARTICIPANTS);
        let protocol = || {
            let published = TwoPhaseCommit::with_rules(participants, &Published as &dyn Rules);
            Mutated::of(published.expect("there are participants"))
        };
        vec![cost::table(&costs(Self::NAME, protocol))]
    }

    fn presentation() -> Presentation {
        static TITLES: Titles = Titles::with_reasons(
            &[
                refinement::TITLES,
                atomic_commit::TITLES,
                properties::TITLES,
                liveness::TITLES,
            ],
            &[("nobody blocks if the coordinator stays down", BLOCKS)],
        );
        let flags = [
            (
                Group::Main,
                "participants transactions cooperative crashes network",
            ),
            (Group::Clients, "aborts requests"),
        ];
        let first = "default five buffered-disk gone-for-good actors";
        let mut shown = presentation::new::<Self>(&TITLES, &flags, first);
        (shown.heading, shown.alias) = (Some("Two-phase commit"), Some("2pc"));
        shown.headlines = vec![
            Headline::holds(AGREEMENT, "agreement").with_bounds_of("five"),
            Headline::holds(VALIDITY, "validity").with_bounds_of("five"),
            Headline::holds(STABILITY, "stability").with_bounds_of("five"),
            Headline::holds(DOUBT_ENDS, "nobody stays in doubt").with_bounds_of("five"),
            Headline::violated_in(
                NON_BLOCKING,
                "gone-for-good",
                "blocks if the coordinator never recovers",
            ),
            actors::headline("agreement"),
            actors::headline("nobody stays in doubt"),
        ];
        shown.shared = Some(refinement::headline());
        shown.actor_instance = Some("actor-three");
        shown
    }
}

impl Described for TwoPhaseCommitEntry {
    fn bounds(parameters: &Value) -> Bounds {
        if let Some(bounds) = actors::bounds(parameters) {
            return bounds;
        }
        atomic_commit::bounds(parameters)
    }

    fn free_play(_: &About, parameters: &Value) -> FreePlay {
        atomic_commit::play(parameters).in_environment(parameters)
    }
}

/// Builds the model from valid parameters, with the bug `mutant` if one is given.
fn build(parameters: Parameters, mutant: Option<&str>) -> Box<dyn AnyModel> {
    let mutant = mutant.map(|name| find(name, &MUTANTS));
    let protocol = move |parameters: &Parameters| match mutant {
        Some(mutant) => mutant.protocol(parameters),
        None => unmutated(parameters),
    };
    if parameters.framework == Framework::ActorModel {
        return in_actor_system(move || model(&parameters, protocol(&parameters)));
    }
    let interchangeable = parameters.symmetry.then(|| parameters.interchangeable());
    in_system_or_orbits(interchangeable, move || {
        let mut checked = model(&parameters, protocol(&parameters));
        parameters
            .settles
            .apply(&mut checked, || liveness::goals(&parameters));
        checked
    })
}
