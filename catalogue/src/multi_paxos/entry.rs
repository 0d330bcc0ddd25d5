//! Declares how the Multi-Paxos model is built, checked and presented.

use quorate::multi_paxos::{Message, Published};
use quorate::replicated_log::Register;
use quorate_actors::multi_paxos::assertions::service_assertions;
use quorate_checker::Claimed;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Family, FixedInstance};
use quorate_checker::explorer::About;
use quorate_checker::features::Features;
use quorate_checker::presentation::{FreePlay, Headline, Presentation};
use quorate_system::System;
use quorate_system::entry::in_system;
use serde_json::Value;

use super::application::Clients;
use super::mutants::MUTANTS;
use super::parameters::{INSTANCES, Parameters};
use super::properties::{self, AGREEMENT};
use super::{extensions, protocol, situations};
use crate::entry::{features, instances_and_mutants, right_or_wrong};
use crate::keep_alives::announce;
use crate::logs::goals::SETTLES;
use crate::presentation::{self, Bounds, Described, Group, Play, Sizes, Titles};
use crate::refinable::settles;
use crate::refinement;
use crate::{actors, logs};

/// Returns a small keep-alive message that stands in for `message`, or `None` if `message` has no
/// payload that could be large. A large message may take a long time to arrive, and the keep-alive
/// stops the receiver from timing out in the meantime.
fn keep_alive(message: &Message<Register>) -> Option<Message<Register>> {
    match message {
        Message::Accept { entries: none, .. } | Message::Promise { votes: none, .. }
            if none.is_empty() =>
        {
            None
        }
        _ => message.keep_alive(),
    }
}

pub(crate) struct MultiPaxosEntry;

impl Family for MultiPaxosEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "multi-paxos";
    const SUMMARY: &'static str = "a replicated log on Paxos, with snapshots, reads and sessions";
    const FEATURES: Option<&'static dyn Features> = features!(swarm: include_str!("swarm.txt"));

    instances_and_mutants!();

    fn fixed_instances() -> Vec<FixedInstance> {
        actors::instances(Self::NAME)
    }

    fn liveness_assumptions(_: &Parameters) -> Vec<String> {
        vec![settles::SETTLES.to_owned()]
    }

    fn presentation() -> Presentation {
        static TITLES: Titles = Titles::of(&[
            refinement::TITLES,
            properties::TITLES,
            situations::TITLES,
            logs::goals::TITLES,
            logs::situations::TITLES,
        ]);
        let flags = [
            (Group::Main, "servers ballots commands crashes network"),
            (Group::Processes, "star first-unheard"),
            (
                Group::Clients,
                "proposals persistent stranger reads reads-last batches",
            ),
            (
                Group::Protocol,
                "heartbeats pre-vote check-quorum transfers snapshots takes-first keeps-tail \
                 snapshot-spans unmarked-max entries-max in-flight-max keep-alives",
            ),
            (Group::Checking, "slot"),
        ];
        let first = "default two-commands three-ballots as-deployed star actors";
        let mut shown = presentation::new::<Self>(&TITLES, &flags, first);
        shown.heading = Some("Multi-Paxos");
        shown.headlines = vec![
            Headline::holds(AGREEMENT, "all commit one log").with_bounds_of("two-commands"),
            Headline::holds(SETTLES, "all commit one log").with_bounds_of("two-commands"),
            actors::headline("one value in each slot"),
            actors::headline("all running servers commit one leader's log"),
        ];
        shown
    }
}

impl Described for MultiPaxosEntry {
    fn bounds(parameters: &Value) -> Bounds {
        if let Some(bounds) = actors::bounds(parameters) {
            return bounds;
        }
        Sizes::of(parameters)
            .main("servers", "server")
            .main("ballots", "ballot")
            .main("commands", "command")
            .other("reads", "read")
            .other("snapshots", "snapshot")
            .other("transfers", "transfer")
            .when("batches", true, "batches")
            .when("star", true, "star topology")
            .when("first_unheard", true, "no acknowledgement reaches server 1")
            .bounds()
    }

    fn free_play(_: &About, parameters: &Value) -> FreePlay {
        let mut play = crate::raft::entry::play(parameters);
        play.fixed = play.fixed.replace("--terms", "--ballots");
        play.processes = Play::sum(parameters, &["servers"]);
        play.fixed += " --star false --first-unheard false";
        play.in_environment(parameters)
    }
}

/// Builds the model from valid parameters, with the bug `mutant` if one is given.
fn build(parameters: Parameters, mutant: Option<&str>) -> Box<dyn AnyModel> {
    let own = parameters.clone();
    let paxos = right_or_wrong(mutant, &MUTANTS, move |wrong| {
        protocol(&own, wrong.unwrap_or(&Published))
    });
    in_system(move || {
        let environment = parameters.environment.clone();
        let mut paxos = paxos();
        // `paxos.effects` holds at most one function that rewrites a step's effects. If a
        // mutant already injects its bug that way, the model runs without keep-alives.
        if parameters.keep_alives && paxos.effects.is_none() {
            paxos.effects = Some(|_, _, effects| announce(effects, keep_alive));
        }
        let mut checked = Claimed {
            model: System::new(paxos, Clients::new(&parameters), environment),
            properties: properties::safety(&parameters),
            fairness: Vec::new(),
        };
        (checked.properties).extend(situations::witnesses(&parameters));
        let servers = u8::try_from(parameters.servers).expect("valid parameters");
        let limits = crate::raft::limits(&parameters.of_raft());
        let all = service_assertions(servers, extensions(&parameters), limits);
        crate::assertions::add(&mut checked, &all);
        parameters.restarts.apply(&mut checked.model);
        (parameters.settles).apply(&mut checked, || properties::goals(&parameters));
        checked
    })
}
