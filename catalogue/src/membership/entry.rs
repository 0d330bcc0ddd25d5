//! Declares how the model of Raft's membership changes is built, checked and presented.

use itertools::Itertools;
use quorate_checker::entry::MutantSummary;
use quorate_checker::explorer::About;
use quorate_checker::presentation::{FreePlay, Headline, Presentation};
use serde_json::Value;

use super::mutants::MUTANTS;
use super::parameters::{INSTANCES, Parameters};
use super::{liveness, model, properties};
use crate::declaration::{All, Built, Declaration, features};
use crate::entry::{find, in_system, liveness_choices, summaries};
use crate::framework::Framework;
use crate::instances::Instances;
use crate::presentation::{self, Bounds, Group, Sizes, Titles};
use crate::raft;
use crate::refinable::settles::SETTLES;
use crate::refinable::{Refinement, Settles};

/// Declares the model of Raft's membership changes.
#[derive(Clone, Copy, Debug)]
pub struct MembershipEntry;

impl Declaration for MembershipEntry {
    type Parameters = Parameters;
    type Added = Settles;
    const NAME: &'static str = "membership";
    const SUMMARY: &'static str = "Raft's membership changes: joint consensus with learners";
    const INSTANCES: &'static Instances<Parameters, Settles> = &INSTANCES;
    const FEATURES: &'static str = features!();
    const COMBINATIONS: &'static str = include_str!("combinations.txt");
    const TOURS: &'static str = include_str!("tours.txt");
    const SWARM: &'static str = concat!(
        include_str!("swarm.txt"),
        "# Walks check no liveness.\nnever: --settles\n"
    );
    const RELEASED_SWARM: &'static str = include_str!("swarm.txt");

    fn validate(parameters: &All<Self>) -> Result<(), String> {
        parameters.released.validate()?;
        let needs = [
            (
                !parameters.pre_vote,
                "--pre-vote true, or a removed server campaigns forever",
            ),
            (
                parameters.transfers > 0 || parameters.names_successor,
                "--transfers 0 and --names-successor false, because the bound on terms loses TimeoutNow",
            ),
        ];
        let environment = (Framework::System, &parameters.environment);
        (parameters.added).validate(environment, &Refinement::default(), &needs)
    }

    fn model(parameters: All<Self>, mutant: Option<&str>) -> Built {
        let bug = mutant.map(|name| find(name, MUTANTS).bug);
        Ok(in_system(move || {
            let mut checked = model(&parameters, bug);
            (parameters.added).apply(&mut checked, || liveness::goals(&parameters));
            checked
        }))
    }

    fn mutants() -> Vec<MutantSummary> {
        summaries(Self::NAME, MUTANTS)
    }

    fn liveness_assumptions(parameters: &All<Self>) -> Vec<String> {
        let own = "--terms-left 5 --heartbeats true";
        let full = liveness_choices(&parameters.environment, false, own);
        [vec![SETTLES.to_owned()], full].concat()
    }

    fn presentation() -> Presentation {
        static TITLES: Titles = Titles::of(&[
            raft::properties::TITLES,
            raft::promises::TITLES,
            raft::local_rules::TITLES,
            properties::TITLES,
            liveness::TITLES,
        ]);
        let flags = [
            (Group::Main, "voters goals terms commands crashes"),
            (Group::Processes, "start early"),
            (Group::Clients, "proposals reads"),
            (
                Group::Protocol,
                "heartbeats pre-vote ignores-candidates minimum-timeout check-quorum transfers \
                 names-successor snapshots unmarked-max lag-max",
            ),
            (Group::Timing, "terms-left"),
        ];
        let first = "one-to-two replace leader-removed competing-changes";
        let mut shown = presentation::new(&TITLES, &flags, first);
        let headline = Headline::holds(raft::properties::LEADER_COMPLETENESS, "commits survive");
        shown.headlines = vec![headline.with_bounds_of("replace")];
        shown.free_play_instance = Some("replace");
        shown
    }

    fn bounds(parameters: &Value) -> Bounds {
        let [voters, goals, early] =
            ["voters", "goals", "early"].map(|name| parameters[name].as_str().unwrap_or_default());
        let each = goals
            .split('/')
            .map(|goal| format!("{{{goal}}}"))
            .join(" or ");
        let change = Sizes::of(parameters)
            .briefly(Some(format!("{{{voters}}} to {{{goals}}}")))
            .note(Some(format!("voters {{{voters}}} change to {each}")));
        raft::entry::with_workload(change)
            .left("terms_left", "term")
            .when("start", "elected", "from the first election on")
            .when("start", "joint", "from the joint entry on")
            .note((early != "all").then(|| format!("early timeouts only at {{{early}}}")))
            .bounds()
    }

    fn free_play(_: &About, parameters: &Value) -> FreePlay {
        let mut play = raft::entry::play(parameters);
        play.defaults += "--early all";
        play.limits += " The operator asks for each of the --goals once.";
        play.in_environment(parameters)
    }
}
