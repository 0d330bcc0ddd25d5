//! Declares how the Paxos model is built, checked and presented.

use quorate_checker::Settings;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{ActorMutant, Family, FixedInstance};
use quorate_checker::explorer::About;
use quorate_checker::features::Features;
use quorate_checker::presentation::{FreePlay, Headline, Presentation};
use quorate_checker::report::{AddedTable, Report};
use quorate_system::entry::{in_actor_system, in_quotient, in_system_or_orbits};
use quorate_system::framework::Framework;
use quorate_system::renumbering::bound_unstable_campaigns;
use serde_json::Value;

use super::ballots::ballots;
use super::bounded_liveness::{ALL_LEARN, reserve_ballots};
use super::cost::{ACCEPTORS, costs};
use super::liveness::LIVELOCK;
use super::mutants::{MUTANTS, unmutated};
use super::parameters::{INSTANCES, Parameters};
use super::properties::{AGREEMENT, CHOSEN_ONCE, PROMISES_GROW, VALIDITY};
use super::{bounded_liveness, liveness, model, properties, settling, unbounded_model};
use crate::actor_mutants::{Exception, actor_mutants, moved};
use crate::actors;
use crate::cost;
use crate::entry::{features, find, instances_and_mutants, liveness_choices};
use crate::presentation::{self, Bounds, Described, Group, Play, Sizes, TERMS, Titles, count};
use crate::refinable::settles::symmetric_choices;
use crate::refinement;

/// The mutants that `--framework actor-model` cannot check in their usual instances.
const IN_ACTOR_MODEL: &[Exception] = &[
    Exception::Buffered("promise-not-forced"),
    Exception::Buffered("acceptance-not-forced"),
    moved("never-resends", "actor-progress-ordered", ALL_LEARN),
    moved("never-campaigns-again", "actor-progress-ordered", ALL_LEARN),
    moved("never-inquires", "actor-progress-ordered", ALL_LEARN),
    moved("counts-old-promises", "two", CHOSEN_ONCE)
        .with_flags("--crashes 0 --forgets-spent false"),
    moved("accepting-is-no-promise", "default", PROMISES_GROW),
];

/// The models of Paxos.
#[derive(Clone, Copy, Debug)]
pub struct PaxosEntry;

impl Family for PaxosEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "paxos";
    const SUMMARY: &'static str = "single-decree consensus";
    const FEATURES: Option<&'static dyn Features> = features!();
    const TOURS: &'static str = include_str!("tours.txt");

    instances_and_mutants!();

    fn fixed_instances() -> Vec<FixedInstance> {
        actors::instances(Self::NAME)
    }

    fn actor_mutants() -> Vec<ActorMutant> {
        actor_mutants(Self::mutants(), IN_ACTOR_MODEL)
    }

    fn liveness_assumptions(parameters: &Parameters) -> Vec<String> {
        let environment = &parameters.environment;
        let has_faults = [
            environment.crashes,
            environment.drops,
            environment.partitions,
        ] != [0; 3];
        let inquiries = if has_faults { "--inquiries true" } else { "" };
        let choices = |own: &str| {
            liveness_choices(
                environment,
                parameters.symmetry,
                &format!("{own} {inquiries}"),
            )
        };
        // Try unbounded ballots (`--ballots 0`) first. That model tracks only the relative order of
        // ballots, so it has fewer states than a model with bounded ballots. However, it requires
        // `--link-max 1` and few proposers.
        let mut all = [symmetric_choices(), choices("--ballots 0 --live-ballots 3")].concat();
        let proposers = u64::from(parameters.proposers);
        // Fall back to bounded ballots. After faults stop, a proposer may need several attempts to
        // exceed the highest ballot used so far, so allow four more ballots per proposer.
        let (ballots, left) = (parameters.ballots.max(proposers), 4 * proposers);
        let mut bounded = format!("--ballots {ballots} --ballots-left {left}");
        // Add learners so that at least one is always up. Otherwise the proposers might never learn
        // the decision, and would retry until they run out of ballots.
        let down = u16::from(environment.crashes.min(environment.down_max));
        if down >= parameters.learners {
            bounded += &format!(" --learners {}", down + 1);
        }
        all.extend(choices(&bounded));
        all
    }

    fn tables(_: &[Report], _: &Settings<'_>) -> Vec<AddedTable> {
        vec![cost::table(&costs(Self::NAME, ACCEPTORS))]
    }

    fn presentation() -> Presentation {
        static TITLES: Titles = Titles::of(&[
            refinement::TITLES,
            properties::TITLES,
            liveness::TITLES,
            bounded_liveness::TITLES,
            settling::TITLES,
        ]);
        let flags = [
            (Group::Main, "proposers acceptors ballots crashes network"),
            (Group::Processes, "learners"),
            (Group::Clients, "reads requests"),
            (Group::Protocol, "phase-1 phase-2 inquiries"),
            (Group::Timing, "live-ballots ballots-left"),
        ];
        let first = "default three-ballots-crash early-inquiries duel actors";
        let mut shown = presentation::new::<Self>(&TITLES, &flags, first);
        shown.heading = Some("Paxos");
        shown.headlines = vec![
            Headline::holds(AGREEMENT, "agreement").with_bounds_of("three-ballots-crash"),
            Headline::holds(VALIDITY, "validity").with_bounds_of("three-ballots-crash"),
            Headline::holds(settling::LEARNS, "all learn").with_bounds_of("three-ballots-crash"),
            Headline::violated_in(
                LIVELOCK,
                "duel",
                "proposers may duel forever under asynchrony",
            ),
            actors::headline("agreement"),
            actors::headline("a proposed value leads to a decision"),
        ];
        shown.shared = Some(refinement::headline());
        shown.actor_instance = Some("actor-three");
        shown
    }
}

impl Described for PaxosEntry {
    fn bounds(parameters: &Value) -> Bounds {
        if let Some(bounds) = actors::bounds(parameters) {
            return bounds;
        }
        Sizes::of(parameters)
            .main("acceptors", "acceptor")
            .main("proposers", "proposer")
            .main("ballots", "ballot")
            .briefly(count(parameters, "live_ballots", "live ballot"))
            .phrase("live_ballots", "live ballot", |it| {
                it + " before stabilisation"
            })
            .other("learners", "learner")
            .other("reads", "read")
            .left("ballots_left", "ballot")
            .when("ballots", 0, "any number of ballots")
            .bounds()
    }

    fn free_play(about: &About, parameters: &Value) -> FreePlay {
        let mut play = Play {
            processes: Play::sum(parameters, &["proposers", "acceptors", "learners"]),
            fixed: format!("--ballots {TERMS} --live-ballots 0 --ballots-left 0 --inquiries true"),
            defaults: String::new(),
            limits: "Single-decree Paxos chooses one value, and each proposer has one to propose."
                .into(),
        };
        if about.mutant.is_some() && parameters["network"] == "set" {
            play.fixed += " --network set --drops 0 --forgets-spent true";
            play.limits += " This mutant’s network keeps its messages, because the properties refer \
                            to all that were sent. To lose one, do not deliver it.";
        }
        play.in_environment(parameters)
    }
}

/// Builds the model from valid parameters, with the bug `mutant` if one is given.
fn build(parameters: Parameters, mutant: Option<&str>) -> Box<dyn AnyModel> {
    let mutant = mutant.map(|name| find(name, &MUTANTS));
    let protocol = move |parameters: &Parameters| match mutant {
        Some(mutant) => mutant.protocol(parameters),
        None => unmutated(parameters),
    };
    if parameters.is_unbounded() {
        return in_quotient(move || {
            let mut checked = unbounded_model(&parameters, protocol(&parameters));
            if let limit @ 1.. = usize::from(parameters.live_ballots) {
                bound_unstable_campaigns(&mut checked.model, move |it| ballots(it).count() < limit);
            }
            checked
        });
    }
    if parameters.framework == Framework::ActorModel {
        return in_actor_system(move || model(&parameters, protocol(&parameters)));
    }
    let interchangeable = parameters.symmetry.then(|| parameters.interchangeable());
    in_system_or_orbits(interchangeable, move || {
        let mut all = parameters.clone();
        all.ballots = all.ballots.saturating_add(parameters.ballots_left.into());
        let mut checked = model(&all, protocol(&all));
        if parameters.ballots_left > 0 {
            reserve_ballots(&mut checked, &parameters);
        }
        parameters.restarts.apply(&mut checked.model);
        parameters
            .settles
            .apply(&mut checked, || settling::goals(&parameters));
        checked
    })
}
