//! Random walks through Raft in clusters too large to exhaust: up to seven servers, any number of terms, crashes and
//! snapshots, over any network and any disk; and what remains when all is calm.
//!
//! What is claimed on the way is what the models claim, of every state and of every step.

use std::collections::BTreeMap;

use proptest::prelude::*;
use quorate::raft::Role;
use quorate_checker::quotient::SAME_STEPS;
use quorate_checker::{Claimed, Condition, Property};
use quorate_models::catalogue;
use quorate_models::raft::application::Clients;
use quorate_models::raft::mutants::{MUTANTS, Mutant, unmutated};
use quorate_models::raft::parameters::Parameters;
use quorate_models::raft::properties::AnyRaft;
use quorate_models::raft::{Model, model};
use quorate_system::reduction::SPENT;
use quorate_system::{Action, SystemState};
use stateright::Model as _;

use crate::setters::EnvironmentSetters;
use crate::walker::{Schedule, check, environments, sample, schedules, step};

type ModelState<P> = SystemState<P, Clients>;

/// More terms than a walk can use.
const TERMS: u64 = 1_000;

/// In how many steps all is calm, once faults have come to an end.
const CALM_STEPS_MAX: usize = 20_000;

/// What is violated where it is not.
const NEVER_CALM: &str = "once faults end, all that are up have what their leader has";

/// A walk: where, and which way at each crossing.
#[derive(Clone, Debug)]
struct Walk {
    parameters: Parameters,
    schedule: Schedule,
}

/// Which of the claims that something happens have come true in how many walks.
type Sights = BTreeMap<&'static str, usize>;

fn clusters() -> impl Strategy<Value = Parameters> {
    let application = (1_u8..=6, 0_u8..=2, 0_u8..=3, 0_u8..=6);
    let messages = (0_u8..=2, 1_u8..=3);
    let cluster = (1_u16..=7, application, messages, environments(Just(1)));
    cluster.prop_map(
        |(servers, (commands, proposals, reads, snapshots), messages, environment)| Parameters {
            servers,
            terms: TERMS,
            terms_left: TERMS,
            commands,
            proposals,
            reads: if proposals > 0 { reads } else { 0 },
            snapshots,
            takes_first: snapshots == 5,
            keeps_tail: snapshots > 3,
            heartbeats: true,
            entries_max: messages.0,
            in_flight_max: messages.1,
            environment: environment.with_stabilises(true),
            ..Parameters::default()
        },
    )
}

fn walks() -> impl Strategy<Value = Walk> {
    (clusters(), schedules()).prop_map(|(parameters, schedule)| Walk {
        parameters,
        schedule,
    })
}

impl Walk {
    /// Goes the way, and then lets everything calm down. Returns what came true.
    ///
    /// # Errors
    ///
    /// What was violated on the way.
    fn go<P: AnyRaft>(&self, protocol: P) -> Result<Vec<&'static str>, &'static str> {
        if let Err(why) = self.parameters.validate() {
            panic!("{why}: {self:?}");
        }
        let Claimed {
            model, properties, ..
        } = model(&self.parameters, protocol);
        let mut state = model.init_states().remove(0);
        let mut seen = Vec::new();
        for &choice in &self.schedule.choices {
            let Some((action, next)) = self.schedule.next(&model, &state, choice, |_| false) else {
                continue;
            };
            for property in &properties {
                look(property, &model, (&state, &action, &next), &mut seen)?;
            }
            state = next;
        }
        calm_down(&model, &properties, state)?;
        Ok(seen)
    }
}

/// Looks at a step, and where it leads.
fn look<P: AnyRaft>(
    property: &Property<Model<P>>,
    model: &Model<P>,
    (state, action, next): (&ModelState<P>, &Action<P>, &ModelState<P>),
    seen: &mut Vec<&'static str>,
) -> Result<(), &'static str> {
    let (must, is_true) = match &property.condition {
        Condition::Always(holds) => (true, holds(model, next)),
        Condition::EveryStep(holds) => (true, holds(model, state, action, next)),
        Condition::Sometimes(holds) => (false, holds(model, next)),
        Condition::SomeStep(holds) => (false, holds(model, state, action, next)),
        // Of fair runs: see how all calms down.
        _ => return Ok(()),
    };
    match (must, is_true) {
        (true, false) => Err(property.name),
        (false, true) if !seen.contains(&property.name) => {
            seen.push(property.name);
            Ok(())
        }
        _ => Ok(()),
    }
}

/// Faults end: all that are up come to follow one leader, and to have committed what it has.
fn calm_down<P: AnyRaft>(
    model: &Model<P>,
    properties: &[Property<Model<P>>],
    state: ModelState<P>,
) -> Result<(), &'static str> {
    let mut state = model
        .next_state(&state, Action::Stabilise)
        .expect("it was not stable");
    for turn in 0..CALM_STEPS_MAX {
        if is_calm(&state) {
            return Ok(());
        }
        // Clients ask no more.
        let is_allowed = |action: &Action<P>| !matches!(action, Action::Submit(..));
        let (action, next) = step(model, &state, turn, is_allowed).ok_or(NEVER_CALM)?;
        for property in properties {
            look(property, model, (&state, &action, &next), &mut Vec::new())?;
        }
        state = next;
    }
    Err(NEVER_CALM)
}

fn is_calm<P: AnyRaft>(state: &ModelState<P>) -> bool {
    let mut live = state.live();
    let leader = live.find(|(_, knows)| matches!(knows.role, Role::Leader(_)));
    leader.is_some_and(|(_, leader)| {
        state.live().count() == state.processes.len()
            && state.live().all(|(_, knows)| {
                knows.term == leader.term && knows.commit == leader.log.last().index
            })
    })
}

const CASES: u32 = 500;

#[test]
fn every_walk_is_safe_and_calms_down() {
    check(walks(), CASES, |walk| walk.go(unmutated(&walk.parameters)))
        .unwrap_or_else(|error| panic!("{error}"));
}

#[test]
fn the_walks_go_somewhere() {
    let mut sights = Sights::new();
    for walk in sample(walks(), 300) {
        let seen = walk.go(unmutated(&walk.parameters));
        for sight in seen.expect("a right one") {
            *sights.entry(sight).or_insert(0) += 1;
        }
    }
    let expected = [
        "a leader is elected",
        "a vote is split",
        "two lead at once, in different terms",
        "a client is answered",
        "a command is in the log twice",
        "a read is answered",
        "a read has to wait",
        "a command is committed",
        "an entry is overwritten",
    ];
    for sight in expected {
        let times = sights.get(sight).copied().unwrap_or(0);
        assert!(times >= 5, "{sight}: in {times} walks; {sights:#?}");
    }
}

/// What a read needs to go wrong, an old leader and an answered command and a client that asks the wrong one, in this order,
/// is too rare for a walk; and walks forget answers of earlier terms, which one of these bugs believes. The models find them.
const TOO_RARE: [&str; 3] = [
    "reads-without-quorum",
    "reads-before-own-entry",
    "counts-earlier-rounds",
];

/// As many walks as it takes to find the rarest bug, and some.
const WALKS_FOR_A_BUG: u32 = 2_000;

/// Whether a bug is of something that walks have not: an extension of the thesis, a stranger, or logs that are marked as committed. The models
/// find it.
fn is_of_an_extension(bug: &Mutant) -> bool {
    if crate::combinations::is_generated(bug.instance) {
        return true;
    }
    let mut named = catalogue::model("raft").unwrap().instances().into_iter();
    let named = named.find(|named| named.instance == bug.instance);
    let parameters = named.expect("a named instance").parameters;
    parameters["pre_vote"] != false
        || parameters["check_quorum"] != 0
        || parameters["stranger"] != false
        || parameters["unmarked_max"] != 0
}

/// What walks find that have a bug.
fn found(bug: &Mutant) -> Option<&'static str> {
    sample(walks(), WALKS_FOR_A_BUG).find_map(|walk| {
        let violated = walk.go(bug.protocol(&walk.parameters)).err()?;
        let without_bug = walk.go(unmutated(&walk.parameters)).err();
        assert_eq!(
            without_bug, None,
            "the walk also fails without {}",
            bug.name
        );
        Some(violated)
    })
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn walks_find_every_bug_but_those_that_only_a_read_in_a_rare_place_shows() {
    // Bugs that only a reduction shows are found where there is one, by the models.
    let is_common = |bug: &&Mutant| {
        ![SPENT, SAME_STEPS].contains(&bug.breaks)
            && !TOO_RARE.contains(&bug.name)
            && !is_of_an_extension(bug)
    };
    let bugs = Vec::from_iter(MUTANTS.iter().filter(is_common));
    assert!(bugs.len() >= 25, "only {} bugs", bugs.len());
    let missed = bugs.into_iter().filter(|bug| found(bug).is_none());
    assert_eq!(Vec::from_iter(missed.map(|bug| bug.name)), [""; 0]);
}
