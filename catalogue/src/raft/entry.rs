//! Declares how the Raft model is built, checked and presented.

use quorate::raft::{Message, Register};
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{ActorMutant, Family, FixedInstance};
use quorate_checker::explorer::About;
use quorate_checker::features::Features;
use quorate_checker::presentation::{FreePlay, Headline, Presentation};
use quorate_system::entry::{in_actor_system, in_quotient, in_system_or_orbits};
use quorate_system::framework::Framework;
use serde_json::Value;

use super::bounded_liveness::{CATCHES_UP, LEADS_FOR_GOOD};
use super::events::LEADERSHIP_PASSES;
use super::liveness::SPLIT_VOTES;
use super::mutants::{MUTANTS, unmutated};
use super::parameters::{INSTANCES, Parameters};
use super::properties::{
    ELECTION_SAFETY, LEADER_COMPLETENESS, LOG_TERMS_GROW, STATE_MACHINE_SAFETY,
};
use super::sole_candidate::ELECTED;
use super::transfers::SUCCEEDS;
use super::{add_assertions, batches, model, settling, unbounded_model};
use crate::actor_mutants::{Exception, actor_mutants, moved};
use crate::entry::{features, find, instances_and_mutants, liveness_choices};
use crate::keep_alives::announce;
use crate::logs::goals::SETTLES;
use crate::presentation::{
    self, Bounds, Described, Group, OPERATIONS, Play, REQUESTS, Sizes, TERMS, Titles,
};
use crate::refinable::settles::symmetric_choices;
use crate::refinement;
use crate::{actors, logs};

/// Returns the keep-alive that the model sends ahead of a large `message`, or `None` if `message`
/// is small. The keep-alive stops the receiver from timing out during the slow transfer.
fn keep_alive(message: &Message<Register>) -> Option<Message<Register>> {
    match message {
        Message::AppendEntries { entries, .. } if entries.is_empty() => None,
        _ => message.keep_alive(),
    }
}

/// The mutants that `--framework actor-model` cannot check in their usual instances.
const IN_ACTOR_MODEL: &[Exception] = &[
    Exception::Buffered("vote-not-forced"),
    Exception::Buffered("entries-not-forced"),
    Exception::Buffered("counts-unsynced-entries"),
    Exception::Buffered("pre-vote-term-not-forced"),
    moved("transfer-compares-length", "transfer", SUCCEEDS)
        .with_flags("--servers 2 --commands 0 --snapshots 1 --drops 0"),
    moved("does-not-count-itself", "actor-progress-ordered", ELECTED),
    moved("wants-a-longer-log", "actor-progress-ordered", ELECTED),
    moved("votes-in-odd-terms", "actor-progress-ordered", ELECTED),
    moved("keeps-its-vote", "actor-crash", LEADERSHIP_PASSES),
    moved("pre-candidates-refuse", "catches-up", LEADS_FOR_GOOD)
        .with_flags("--pre-vote --commands 0 --drops 0 --terms 1 --terms-left 2"),
    moved("never-refuses", "catches-up", CATCHES_UP).with_flags("--terms 1 --terms-left 2"),
    moved("heartbeat-without-commit", "catches-up", CATCHES_UP)
        .with_flags("--terms 1 --terms-left 2"),
    moved(
        "never-sends-snapshots",
        "catches-up-by-snapshot",
        CATCHES_UP,
    )
    .with_flags("--terms 1 --terms-left 2"),
    moved("jams-window", "catches-up", CATCHES_UP)
        .with_flags("--terms 1 --terms-left 2 --commands 2 --in-flight-max 2"),
    moved("never-probes", "catches-up-by-snapshot", CATCHES_UP)
        .with_flags("--terms 1 --terms-left 2 --drops 1 --in-flight-max 1"),
    moved("counts-old-votes", "election", ELECTION_SAFETY)
        .with_flags("--terms 2 --forgets-spent false"),
    moved("counts-refusals", "election", ELECTION_SAFETY)
        .with_flags("--terms 2 --forgets-spent false"),
    moved("conflict-stays-behind-snapshot", "snapshot", LOG_TERMS_GROW).with_flags("--drops 0"),
];

/// The models of Raft.
#[derive(Clone, Copy, Debug)]
pub struct RaftEntry;

impl Family for RaftEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "raft";
    const SUMMARY: &'static str = "a replicated log, with snapshots, reads and sessions";
    const FEATURES: Option<&'static dyn Features> = features!(swarm: include_str!("swarm.txt"));
    const TOURS: &'static str = include_str!("tours.txt");

    instances_and_mutants!();

    fn fixed_instances() -> Vec<FixedInstance> {
        actors::instances(Self::NAME)
    }

    fn actor_mutants() -> Vec<ActorMutant> {
        actor_mutants(Self::mutants(), IN_ACTOR_MODEL)
    }

    fn liveness_assumptions(parameters: &Parameters) -> Vec<String> {
        // The model bounds the number of terms. After stabilisation, allow enough extra terms for
        // each server to lose one election, and one more term for a successful election.
        let own = format!(
            "--terms-left {} --heartbeats true",
            parameters.servers.saturating_add(1)
        );
        let full = liveness_choices(&parameters.environment, parameters.symmetry, &own);
        [symmetric_choices(), full].concat()
    }

    fn presentation() -> Presentation {
        static TITLES: Titles = Titles::of(&[
            refinement::TITLES,
            super::properties::TITLES,
            super::local_rules::TITLES,
            super::events::TITLES,
            super::liveness::TITLES,
            super::bounded_liveness::TITLES,
            super::settling::TITLES,
            super::sole_candidate::TITLES,
            super::steadiness::TITLES,
            super::transfers::TITLES,
            logs::goals::TITLES,
            logs::situations::TITLES,
        ]);
        let flags = [
            (Group::Main, "servers terms commands crashes network"),
            (Group::Processes, "absent hub first-lags"),
            (
                Group::Clients,
                "proposals persistent stranger reads reads-last reads-at batches requests",
            ),
            (
                Group::Protocol,
                "heartbeats replicates pre-vote breaks-ties ignores-candidates check-quorum transfers \
                 snapshots takes-first keeps-tail unmarked-max entries-max in-flight-max keep-alives",
            ),
            (Group::Timing, "terms-left ahead-max"),
        ];
        let first =
            "replication two-commands three-terms four-terms as-deployed split-votes actors";
        let mut shown = presentation::new::<Self>(&TITLES, &flags, first);
        shown.heading = Some("Raft");
        shown.headlines = vec![
            Headline::holds(ELECTION_SAFETY, "Election Safety").with_bounds_of("four-terms"),
            Headline::holds(LEADER_COMPLETENESS, "Leader Completeness")
                .with_bounds_of("three-terms"),
            Headline::holds(STATE_MACHINE_SAFETY, "State Machine Safety")
                .with_bounds_of("two-commands"),
            Headline::holds(SETTLES, "one leader commits").with_bounds_of("two-commands"),
            Headline::violated_in(
                SPLIT_VOTES,
                "split-votes",
                "votes may split forever under asynchrony",
            ),
            actors::headline("State Machine Safety"),
            actors::headline("all running servers commit one leader's log"),
        ];
        shown.shared = Some(refinement::headline());
        shown.actor_instance = Some("actor-three");
        shown
    }
}

impl Described for RaftEntry {
    fn bounds(parameters: &Value) -> Bounds {
        if let Some(bounds) = actors::bounds(parameters) {
            return bounds;
        }
        let mut sizes = with_workload(Sizes::of(parameters).main("servers", "server"))
            .briefly((parameters["commands"] == 0).then(|| "no commands".to_owned()))
            .phrase("absent", "server", |it| it + " always down")
            .left("terms_left", "term")
            .when("terms", 0, "any number of terms");
        if parameters["terms"] == 0 {
            sizes = sizes.phrase("ahead_max", "term", |it| format!("a lead of at most {it}"));
        }
        sizes
            .when("batches", true, "batches")
            .when("replicates", false, "elections only")
            .when("hub", true, "star topology")
            .bounds()
    }

    fn free_play(_: &About, parameters: &Value) -> FreePlay {
        let mut play = play(parameters);
        play.processes = Play::sum(parameters, &["servers"]);
        play.fixed += " --absent 0 --hub false --first-lags false --ahead-max 0 --replicates true";
        play.in_environment(parameters)
    }
}

/// Builds the model from valid parameters, with the bug `mutant` if one is given.
fn build(parameters: Parameters, mutant: Option<&str>) -> Box<dyn AnyModel> {
    let mutant = mutant.map(|name| find(name, &MUTANTS));
    let keep_alives = parameters.keep_alives;
    let protocol = move |parameters: &Parameters| {
        let mut raft = mutant.map_or_else(|| unmutated(parameters), |it| it.protocol(parameters));
        // The model adds keep-alive messages through `raft.effects`, a function that rewrites
        // each step's effects. If a mutant has already set that function, omit the keep-alives.
        if keep_alives && raft.effects.is_none() {
            raft.effects = Some(|_, _, effects| announce(effects, keep_alive));
        }
        raft
    };
    let bounded_model = move |parameters: &Parameters| {
        let mut checked = model(parameters, protocol(parameters));
        add_assertions(&mut checked, parameters);
        checked
    };
    if parameters.is_unbounded() {
        return in_quotient(move || unbounded_model(&parameters, protocol(&parameters)));
    }
    if parameters.framework == Framework::ActorModel {
        return in_actor_system(move || bounded_model(&parameters));
    }
    let interchangeable = parameters.symmetry.then(|| parameters.interchangeable());
    in_system_or_orbits(interchangeable, move || {
        let mut checked = bounded_model(&parameters);
        parameters.restarts.apply(&mut checked.model);
        if parameters.batches {
            batches::allow(&mut checked.model);
        }
        parameters
            .settles
            .apply(&mut checked, || settling::goals(&parameters));
        checked
    })
}

/// Extends the description of an instance with the bounds that all Raft models share.
pub(crate) fn with_workload(sizes: Sizes<'_>) -> Sizes<'_> {
    sizes
        .main("terms", "term")
        .main("commands", "command")
        .other("reads", "read")
        .other("snapshots", "snapshot")
        .other("transfers", "transfer")
}

/// The settings that all Raft models share for free play (the Explorer with relaxed bounds).
pub(crate) fn play(parameters: &Value) -> Play {
    let commands = match parameters["proposals"] == 0 {
        true => REQUESTS.into(),
        false => OPERATIONS,
    };
    Play {
        fixed: format!("--terms {TERMS} --heartbeats true --commands {commands}"),
        limits: format!(
            "The clients write {commands} commands. The parameters set the numbers of reads, \
             snapshots and transfers."
        ),
        ..Play::default()
    }
}
