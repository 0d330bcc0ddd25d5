//! Declares how the two-phase commit model is built, checked and presented.

use quorate::two_phase_commit::{Published, Rules, TwoPhaseCommit};
use quorate_checker::Options;
use quorate_checker::entry::MutantSummary;
use quorate_checker::explorer::About;
use quorate_checker::presentation::{FreePlay, Headline, Presentation};
use quorate_checker::report::AddedTable;
use serde_json::Value;

use super::abstraction::Mapping;
use super::liveness::{BLOCKS, DOUBT_ENDS, NON_BLOCKING};
use super::mutants::{MUTANTS, unmutated};
use super::parameters::{Added, INSTANCES, Parameters};
use super::{liveness, model, promises, properties};
use crate::actor_mutants::Exception;
use crate::atomic_commit::cost::{PARTICIPANTS, costs};
use crate::atomic_commit::{AGREEMENT, STABILITY, VALIDITY};
use crate::declaration::{All, Built, Declaration, features};
use crate::entry::{find, in_actor_system, in_system_or_orbits, summaries};
use crate::framework::Framework;
use crate::instances::Instances;
use crate::mutant::Mutated;
use crate::presentation::{self, Bounds, Group, Titles};
use crate::refinable::settles::SETTLES;
use crate::system::refinement::refine;
use crate::{actors, atomic_commit, cost};

/// The models of two-phase commit.
#[derive(Clone, Copy, Debug)]
pub struct TwoPhaseCommitEntry;

impl Declaration for TwoPhaseCommitEntry {
    type Parameters = Parameters;
    type Added = Added;
    const NAME: &'static str = "two-phase-commit";
    const SUMMARY: &'static str = "atomic commit with presumed abort";
    const INSTANCES: &'static Instances<Parameters, Added> = &INSTANCES;
    const FEATURES: &'static str = features!();
    const COMBINATIONS: &'static str = include_str!("combinations.txt");
    const TOURS: &'static str = include_str!("tours.txt");
    const IN_ACTOR_MODEL: Option<&'static [Exception]> = Some(&[
        Exception::Buffered("commit-sent-before-logged"),
        Exception::Buffered("own-abort-not-forced"),
        Exception::Buffered("epoch-not-forced"),
        Exception::Buffered("promise-not-forced"),
        Exception::Buffered("commit-not-forced"),
    ]);

    fn validate(parameters: &All<Self>) -> Result<(), String> {
        parameters.released.validate()?;
        let Added {
            refinement,
            settles,
        } = &parameters.added;
        settles.validate(
            (parameters.framework, &parameters.environment),
            refinement,
            &[],
        )?;
        refinement.validate(parameters.framework, parameters.symmetry)
    }

    fn model(parameters: All<Self>, mutant: Option<&str>) -> Built {
        let mutant = mutant.map(|name| find(name, MUTANTS));
        let protocol = move |parameters: &Parameters| match mutant {
            Some(mutant) => mutant.protocol(parameters),
            None => unmutated(parameters),
        };
        if parameters.framework == Framework::ActorModel {
            return Ok(in_actor_system(move || {
                model(&parameters, protocol(&parameters))
            }));
        }
        let interchangeable = parameters.symmetry.then(|| parameters.interchangeable());
        Ok(in_system_or_orbits(interchangeable, move || {
            let mut checked = model(&parameters, protocol(&parameters));
            if parameters.added.refinement.refinement {
                let mapping = Mapping::new(parameters.participants, parameters.transactions);
                refine(&mut checked, Box::new(mapping));
            }
            (parameters.added.settles).apply(&mut checked, || liveness::goals(&parameters));
            checked
        }))
    }

    fn mutants() -> Vec<MutantSummary> {
        summaries(Self::NAME, MUTANTS)
    }

    fn liveness_assumptions(_: &All<Self>) -> Vec<String> {
        let choices = [
            SETTLES,
            "--symmetry false",
            "--symmetry false --timers asynchronous",
        ];
        choices.map(str::to_owned).into()
    }

    fn tables(_: &Options<'_>) -> Vec<AddedTable> {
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
                atomic_commit::TITLES,
                properties::TITLES,
                promises::TITLES,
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
        let mut shown = presentation::new(&TITLES, &flags, first);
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
        shown.shared = Some(presentation::refinement().with_bounds_of("refinement"));
        shown.actor_instance = Some("actor-three");
        shown
    }

    fn bounds(parameters: &Value) -> Bounds {
        atomic_commit::bounds(parameters)
    }

    fn free_play(_: &About, parameters: &Value) -> FreePlay {
        atomic_commit::play(parameters).in_environment(parameters)
    }
}
