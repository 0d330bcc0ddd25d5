//! A network that duplicates messages and loses none may deliver a message again, but need not.

use std::collections::BTreeSet;

use quorate_checker::check::AnyModel;
use quorate_checker::report::{Outcome, Report};
use quorate_checker::{
    Beginning, Liveness, ModelCheck, PartialSynchrony, Quorate, Running, Search, Settings, Walks,
    actors,
};
use quorate_test_support::Text;
use stateright::actor::{ActorModelState, LossyNetwork, Network};
use stateright::{Checker, Expectation, Model};

use crate::durations::GOAL;
use crate::reports::report_of;
use crate::sampling::settings;
use crate::scripted::Do::*;
use crate::scripted::On::*;
use crate::scripted::{ANY, Scripted, Scripts, addressed, lossy, script};
use crate::{property, steps_to_violate};

fn lossless(actors: impl IntoIterator<Item = Scripted>) -> Scripts {
    lossy(actors).lossy_network(LossyNetwork::No)
}

pub fn simulate(check: &impl AnyModel) -> Report {
    let settings = Settings {
        walks: Some(Walks {
            count: 1000,
            steps: 200,
        }),
        ..Settings::default()
    };
    let named = ("model", String::new(), ().into());
    check.check_instance(named, &settings)
}

/// A value is sent once. Its receiver forgets it in a restart, unless it saves it.
fn announcement(saves: bool) -> ModelCheck<PartialSynchrony<Scripted, (), BTreeSet<u8>>> {
    let receiver = if saves {
        script(&[(0, Message(7), &[Become(1), Save])])
    } else {
        script(&[(0, Message(7), &[Become(1)])])
    };
    let network = Network::new_unordered_duplicating([addressed(1, 0, 7)]);
    let model = lossless([receiver]).init_network(network).max_crashes(1);
    let has_value = |running: &Running<'_, Scripted>| *running[0].1 == 1;
    actors(model)
        .partial_synchrony()
        .liveness(Liveness::eventually_always(GOAL, has_value))
}

#[test]
fn stabilisation_need_not_deliver_a_message_again() {
    for (saves, holds) in [(false, false), (true, true)] {
        let (untimed, timed) = (announcement(saves), announcement(saves).with_durations());
        for check in [&untimed, &timed] {
            for search in [Search::Automatic, Search::Full] {
                assert_eq!(property(&report_of(check, search), GOAL).holds, Some(holds));
            }
            let walked = simulate(check);
            assert_eq!(property(&walked, GOAL).holds == Some(false), !holds);
        }
        let sampled = timed.sample(&settings([1, 1], &[Beginning::Faults]));
        assert_eq!(sampled.unwrap().outcome() == Outcome::NotAsExpected, !holds);
    }
    let report = announcement(false).check();
    let run = property(&report, GOAL).counterexample.as_ref().unwrap();
    run.actions()
        .concat()
        .assert_contains("no message arrives again");
}

type State = ActorModelState<Scripted, BTreeSet<u8>>;

/// The server turns requests down until its timer has fired.
fn booting(retries: bool) -> Scripts {
    let server = script(&[
        (0, Start, &[Set(0)]),
        (0, Timer(0), &[Become(1)]),
        (0, Message(0), &[Send(1, 9)]),
        (1, Message(0), &[Send(1, 1)]),
    ]);
    let mut client = script(&[(0, Start, &[Send(0, 0)]), (0, Message(1), &[Become(1)])]);
    if retries {
        client.0.insert((0, Message(9)), vec![Send(0, 0)]);
    }
    let is_served = |_: &Scripts, state: &State| *state.actor_states[1] == 1;
    lossless([server, client]).property(Expectation::Eventually, GOAL, is_served)
}

#[test]
fn a_plain_eventually_needs_a_retry_instead_of_a_duplicate() {
    for retries in [false, true] {
        let model = || booting(retries);
        for check in [
            ModelCheck::new(model()),
            actors(model()),
            ModelCheck::erased(model()),
        ] {
            assert_eq!(property(&check.check(), GOAL).holds, Some(retries));
        }
        let ours = model().quorate().spawn_bfs().join();
        assert_eq!(ours.discovery(GOAL).is_none(), retries);
        let all = model().property(Expectation::Always, "true", |_, _| true);
        let theirs = all.checker().spawn_bfs().join();
        assert_eq!(ours.unique_state_count(), theirs.unique_state_count());
    }
}

#[test]
fn the_explorer_accepts_a_counterexample_in_which_no_duplicate_arrives() {
    let check = actors(booting(false));
    let report = check.clone().check();
    let address = property(&report, GOAL).address.as_ref().unwrap();
    assert!(check.exhibit(None).confirms(GOAL, address));
}

/// Forwards only what a `Model` must have.
struct Opaque(Scripts);

impl Model for Opaque {
    type State = State;
    type Action = <Scripts as Model>::Action;

    fn init_states(&self) -> Vec<State> {
        self.0.init_states()
    }

    fn actions(&self, state: &State, actions: &mut Vec<Self::Action>) {
        self.0.actions(state, actions);
    }

    fn next_state(&self, state: &State, action: Self::Action) -> Option<State> {
        self.0.next_state(state, action)
    }

    fn properties(&self) -> Vec<stateright::Property<Self>> {
        let is_served = |_: &Self, state: &State| *state.actor_states[1] == 1;
        vec![stateright::Property::eventually(GOAL, is_served)]
    }
}

#[test]
fn a_wrapper_that_hides_its_retries_is_undecided_and_learns_the_remedy() {
    let report = ModelCheck::new(Opaque(booting(true))).check();
    let verdict = property(&report, GOAL);
    assert_eq!(verdict.holds, None);
    verdict.reason.concat().assert_contains("format_step");
}

#[test]
fn some_walk_delivers_twelve_copies_of_a_message() {
    for lossy_network in [LossyNetwork::No, LossyNetwork::Yes] {
        let counter = script(&[(ANY, Message(7), &[Increment])]);
        let network = Network::new_unordered_duplicating([addressed(1, 0, 7)]);
        let model = lossy([counter]).lossy_network(lossy_network);
        let check = actors(model.init_network(network)).always("below 12", |it, _| *it[0] < 12);
        assert_eq!(
            steps_to_violate(property(&simulate(&check), "below 12")),
            12
        );
    }
}

#[test]
fn a_sample_reports_a_violation_that_lies_between_a_crash_and_its_restart() {
    let actor = script(&[
        (ANY, Start, &[SetFor(0, 1, 2)]),
        (ANY, Timer(0), &[Become(1)]),
    ]);
    let model = lossless([actor]).max_crashes(1);
    let check = actors(model.property(Expectation::Always, "up", |_, it| !it.crashed[0]))
        .partial_synchrony()
        .liveness(Liveness::eventually_always(GOAL, |_| true).tolerating(1, [0]));
    for seed in 0..20 {
        let mut settings = settings([1, 1], &[Beginning::Faults]);
        (settings.seed, settings.runs) = (seed * 100, 50);
        let report = check.sample(&settings).unwrap();
        assert_eq!(
            (report.outcome(), report.panic),
            (Outcome::NotAsExpected, None)
        );
    }
}
