//! Paxos with any number of ballots: that states may be taken for one by the order of their ballots, and what fair
//! runs rely on.

use std::collections::{HashSet, VecDeque};

use quorate::paxos::State;
use quorate_checker::entry::UsageError;
use quorate_checker::quotient::Quotient;
use quorate_checker::report::{Outcome, Report};
use quorate_checker::{Answer, Claimed, Settings};
use quorate_models::catalogue::model;
use quorate_models::paxos::application::{Clients, Value};
use quorate_models::paxos::ballots::canonical_with_gaps;
use quorate_models::paxos::liveness::{LIVELOCK, PROGRESS, PROGRESS_OF_LEADER, Unbounded};
use quorate_models::paxos::mutants::{MutatedPaxos, unmutated};
use quorate_models::paxos::parameters::{INSTANCES, Parameters};
use quorate_models::paxos::unbounded_model;
use quorate_system::{Event, SystemState, explore};
use stateright::Model;

use crate::named;
use crate::quotients::{assert_commutes, assert_commutes_everywhere, turns, walks};
use crate::setters::MutantSummarySetters;

type Protocol = MutatedPaxos;
type ModelState = SystemState<Protocol, Clients>;

fn claimed(parameters: &Parameters) -> Claimed<Unbounded<Protocol>> {
    unbounded_model(parameters, unmutated(parameters))
}

/// Nothing is accepted yet, and the system has not stabilised: ballots grow.
fn is_open(state: &ModelState) -> bool {
    !state.stable && !state.live().any(|(_, knows)| has_accepted(knows))
}

fn has_accepted(knows: &State<Value>) -> bool {
    matches!(knows, State::Acceptor(acceptor) if acceptor.accepted.is_some())
}

fn highest_round(state: &ModelState) -> u64 {
    let rounds = state.live().filter_map(|(_, knows)| match knows {
        State::Proposer(proposer) => proposer.ballot(),
        State::Acceptor(_) | State::Learner(_) => None,
    });
    rounds.map(|ballot| ballot.round).max().unwrap_or(0)
}

const UNBOUNDED: [&str; 8] = [
    "two-duellists",
    "back-off",
    "leader",
    "back-off-asynchronous",
    "leader-asynchronous",
    "back-off-recovering",
    "leader-recovering",
    "minority-fails",
];

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn canonical_form_commutes_with_every_step_of_long_walks() {
    for instance in UNBOUNDED {
        let Claimed {
            model, fairness, ..
        } = claimed(&INSTANCES.parameters(instance));
        let states = walks(&model.model, 2_000, 300, is_open);
        assert_commutes(&model, &fairness, &states);
        let highest = states.iter().map(highest_round).max();
        assert!(
            instance == "minority-fails" || highest > Some(5),
            "{instance}: ballots up to {highest:?} show little"
        );
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn canonical_form_commutes_with_every_step_of_each_representative() {
    for instance in ["leader-asynchronous", "back-off-recovering"] {
        let Claimed {
            model, fairness, ..
        } = claimed(&INSTANCES.parameters(instance));
        assert!(assert_commutes_everywhere(&model, &fairness) > 10_000);
    }
}

/// A proposer that comes up again campaigns anew, in ballot 2; the other takes its first, which is below. With its
/// ballot called 1 it would be above.
#[test]
fn without_gaps_canonical_form_does_not_commute() {
    let parameters = INSTANCES.parameters("back-off-recovering");
    let commutes = |canonical| {
        let classes = Quotient::new(claimed(&parameters).model.model, canonical);
        let mut seen: HashSet<_> = classes.init_states().into_iter().collect();
        let mut frontier: VecDeque<_> = seen.iter().cloned().collect();
        while let Some(state) = frontier.pop_front() {
            if !classes.commutes(&state, &[], &[]) {
                return false;
            }
            for (_, next) in classes.next_steps(&state) {
                if seen.insert(next.clone()) {
                    frontier.push_back(next);
                }
            }
        }
        true
    };
    assert!(!commutes(|model, state| canonical_with_gaps(
        model, state, 0
    )));
}

#[test]
fn more_proposers_than_two_with_any_number_of_ballots_are_refused() {
    let three = Parameters {
        proposers: 3,
        ..INSTANCES.parameters("two-duellists")
    };
    let refused = three.validate().expect_err("three proposers");
    assert!(refused.contains("at most 2 proposers"), "{refused}");
    let mut endless = INSTANCES.parameters("two-duellists");
    endless.environment.link_max = 0;
    let refused = endless.validate().expect_err("messages without end");
    assert!(refused.contains("--link-max 1"), "{refused}");
}

/// Nothing fails and nothing is lost, and yet two proposers reject each other for ever.
#[test]
fn the_livelock_of_duelling_proposers_goes_on_for_three_turns_of_the_model_itself() {
    const TURNS: usize = 3;
    let checked = claimed(&INSTANCES.parameters("two-duellists"));
    let (model, properties, fairness) = checked.parts();
    let found = explore(model, properties, fairness, &Settings::default());
    assert!(found.exhausted());
    let verdict = found.verdict(LIVELOCK).expect("it is claimed");
    let lasso = verdict.counterexample().expect("it fails");
    let (unrolled, ends) = turns(model, lasso, TURNS);
    let mut at = unrolled.initial.clone();
    for (number, (action, next)) in (1..).zip(&unrolled.steps) {
        let (after, events) = model.model.explain(&at, action).expect("a step");
        assert!(after == *next, "step {number} is one of the model");
        let is_lost = |event: &Event<_>| {
            matches!(
                event,
                Event::PushedOut(_) | Event::Sent(_, false) | Event::Lost(..)
            )
        };
        assert!(
            !events.iter().any(is_lost),
            "nothing is lost in step {number}"
        );
        at = after;
    }
    let rounds: Vec<u64> = ends.iter().map(highest_round).collect();
    assert!(rounds.windows(2).all(|two| two[0] < two[1]), "{rounds:?}");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn each_assumption_of_fairness_is_needed() {
    let mut needed = HashSet::new();
    for (instance, claim) in [
        ("back-off-recovering", PROGRESS),
        ("leader-recovering", PROGRESS_OF_LEADER),
    ] {
        let Claimed {
            model,
            properties,
            fairness,
        } = claimed(&INSTANCES.parameters(instance));
        for without in 0..fairness.len() {
            let mut left = fairness.clone();
            let dropped = left.remove(without);
            let found = explore(&model, &properties, &left, &Settings::default());
            let verdict = found.verdict(claim).expect("it is claimed");
            assert_eq!(
                verdict.answer,
                Answer::Fails,
                "{instance} without fairness of {}",
                dropped.name
            );
            needed.insert(dropped.name);
        }
    }
    assert_eq!(needed.len(), 4);
}

fn with_live_ballots(flags: &str) -> Result<Report, UsageError> {
    named::check("paxos", "back-off-three", flags, &Settings::default())
}

#[test]
fn more_live_ballots_add_states_until_the_bound_excludes_none() {
    let states = [2, 3, 30].map(|limit| {
        let report = with_live_ballots(&format!("--acceptors 2 --live-ballots {limit}")).unwrap();
        assert_eq!(report.outcome(), Outcome::AsExpected, "{limit}");
        report.states.unique
    });
    assert!(states.is_sorted_by(|a, b| a < b), "{states:?}");
    assert_eq!(states[2], 327_512, "the count without the bound");
}

#[test]
fn three_acceptors_with_few_live_ballots_expose_proposers_that_stop_retrying() {
    let entry = model("paxos").unwrap();
    for name in ["never-resends", "never-campaigns-again"] {
        let moved = named::mutant(entry, name)
            .with_instance("back-off-three")
            .with_breaks(PROGRESS);
        let flags = "--live-ballots 2 --drops 1";
        let report = entry.check_mutant_in(&moved, flags, &Settings::default());
        let run = report.unwrap().counterexample.expect(name);
        assert!(run.cycle.is_some(), "{name}");
    }
}

#[test]
fn live_ballots_are_refused_without_a_time_before_stabilisation() {
    for flags in ["--stabilises false", "--ballots 3"] {
        let refused = with_live_ballots(flags).unwrap_err();
        assert!(refused.0.contains("--live-ballots"), "{refused}");
    }
}
