//! Declares how the model of Raft's membership changes is built, checked and presented.

use itertools::Itertools;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::Family;
use quorate_checker::explorer::About;
use quorate_checker::features::Features;
use quorate_checker::presentation::{FreePlay, Headline, Presentation};
use quorate_system::entry::in_system;
use serde_json::Value;

use super::mutants::MUTANTS;
use super::parameters::{INSTANCES, Parameters};
use super::{liveness, model, properties};
use crate::entry::{features, find, instances_and_mutants, liveness_choices};
use crate::presentation::{self, Bounds, Described, Group, Sizes, Titles};
use crate::raft;
use crate::refinable::settles::SETTLES;

/// Declares the model of Raft's membership changes.
#[derive(Clone, Copy, Debug)]
pub struct MembershipEntry;

impl Family for MembershipEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "membership";
    const SUMMARY: &'static str = "Raft's membership changes: joint consensus with learners";
    const FEATURES: Option<&'static dyn Features> = features!(swarm: include_str!("swarm.txt"));
    const TOURS: &'static str = include_str!("tours.txt");

    instances_and_mutants!();

    fn liveness_assumptions(parameters: &Parameters) -> Vec<String> {
        let own = "--terms-left 5 --heartbeats true";
        let full = liveness_choices(&parameters.environment, false, own);
        [vec![SETTLES.to_owned()], full].concat()
    }

    fn presentation() -> Presentation {
        static TITLES: Titles = Titles::of(&[
            raft::properties::TITLES,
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
        let mut shown = presentation::new::<Self>(&TITLES, &flags, first);
        let headline = Headline::holds(raft::properties::LEADER_COMPLETENESS, "commits survive");
        shown.headlines = vec![headline.with_bounds_of("replace")];
        shown.free_play_instance = Some("replace");
        shown
    }
}

impl Described for MembershipEntry {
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

/// Builds the model from valid parameters, with the bug `mutant` if one is given.
fn build(parameters: Parameters, mutant: Option<&str>) -> Box<dyn AnyModel> {
    let bug = mutant.map(|name| find(name, &MUTANTS).bug);
    in_system(move || {
        let mut checked = model(&parameters, bug);
        parameters
            .settles
            .apply(&mut checked, || liveness::goals(&parameters));
        checked
    })
}
