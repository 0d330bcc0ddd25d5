//! The default fairness of an `ActorModel`. `tests/specs/actor_fairness.rs` compares it with TLC.

use std::borrow::Cow;

use quorate_checker::report::{Outcome, Report};
use quorate_checker::{ModelCheck, Strength};
use quorate_test_support::Text;
use stateright::Expectation::Eventually;
use stateright::actor::{Actor, ActorModel, Id, LossyNetwork, Out, model_timeout};
use stateright::util::HashableHashSet;
use stateright::{Checker, Model};

use crate::actors::*;
use crate::property;

const GOAL: &str = "goal";

fn holds(report: &Report) -> Option<bool> {
    property(report, GOAL).holds
}

/// The steps of the counterexample that repeat forever.
fn cycle(report: &Report) -> Vec<&str> {
    let run = property(report, GOAL).counterexample.as_ref().unwrap();
    let steps = run.steps[run.cycle.unwrap()..].iter();
    steps.map(|step| &*step.action).collect()
}

fn acknowledged(network: &str) -> ActorModel<Peer> {
    upload(network, true).property(Eventually, GOAL, |_, state| is_acked(state))
}

/// Actor 0 sends a new, equal set at every timeout. Both actors have a timer that always runs.
#[derive(Clone)]
struct Gossip;

impl Actor for Gossip {
    type Msg = HashableHashSet<u8>;
    /// A bit that each timeout flips, and whether a message has arrived.
    type State = (bool, bool);
    type Timer = ();
    type Storage = ();
    type Random = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> (bool, bool) {
        out.set_timer((), model_timeout());
        if id == Id::from(0) {
            out.send(Id::from(1), (0..12).collect());
        }
        (false, false)
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<(bool, bool)>, (): &(), out: &mut Out<Self>) {
        self.on_start(id, &None, out);
        state.to_mut().0 ^= true;
    }

    fn on_msg(&self, _: Id, state: &mut Cow<(bool, bool)>, _: Id, _: Self::Msg, _: &mut Out<Self>) {
        state.to_mut().1 = true;
    }
}

fn gossip() -> ActorModel<Gossip> {
    ActorModel::new((), ())
        .actors([Gossip, Gossip])
        .lossy_network(LossyNetwork::Yes)
}

#[test]
fn a_livelock_that_stateright_misses_is_found() {
    // Actor 0 never receives a message, but timers keep every run going.
    let model = gossip().property(Eventually, GOAL, |_, state| state.actor_states[0].1);
    model
        .clone()
        .checker()
        .spawn_bfs()
        .join()
        .assert_no_discovery(GOAL);
    model
        .clone()
        .checker()
        .spawn_dfs()
        .join()
        .assert_no_discovery(GOAL);
    let report = ModelCheck::new(model).check();
    assert_eq!(holds(&report), Some(false));
    cycle(&report)
        .join("\n")
        .assert_contains_all(&["actor 0's timer", "actor 1's timer"]);
}

#[test]
fn equal_messages_share_their_fairness_even_if_their_sets_print_in_different_orders() {
    let model = gossip().property(Eventually, GOAL, |_, state| state.actor_states[1].1);
    assert_eq!(holds(&ModelCheck::new(model).check()), Some(true));
}

#[test]
fn a_lossy_network_eventually_delivers_a_message_that_is_sent_again_and_again() {
    for (loss, strength) in [
        (LossyNetwork::No, Strength::Weak),
        (LossyNetwork::Yes, Strength::Strong),
    ] {
        let model = acknowledged(DUPLICATING).lossy_network(loss);
        let report = ModelCheck::new(model).assert_properties();
        assert_eq!(report.fairness[0].strength, strength);
    }
}

#[test]
fn a_lossy_network_may_lose_a_message_that_is_sent_once() {
    for network in NETWORKS {
        let model =
            greeting(network, &[(1, Raw("hello"))])
                .property(Eventually, GOAL, |_, state| *state.actor_states[1] != IDLE);
        assert_eq!(holds(&ModelCheck::new(model.clone()).check()), Some(true));
        let report = ModelCheck::new(model.lossy_network(LossyNetwork::Yes)).check();
        assert_eq!((holds(&report), cycle(&report)), (Some(false), vec![]));
    }
}

#[test]
fn drops_and_crashes_are_never_forced() {
    for network in NETWORKS {
        // No actor has this id, so only a drop removes the message.
        let model = greeting(network, &[(9, Raw("hello"))]);
        let drops =
            (model.lossy_network(LossyNetwork::Yes))
                .property(Eventually, GOAL, |_, state| state.network.len() == 0);
        let crashes =
            (greeting(network, &[]).max_crashes(1))
                .property(Eventually, GOAL, |_, state| state.crashed.contains(&true));
        for model in [drops, crashes] {
            let report = ModelCheck::new(model).with_strong_fairness().check();
            assert_eq!((holds(&report), cycle(&report)), (Some(false), vec![]));
        }
    }
}

#[test]
fn only_strong_fairness_serves_an_actor_that_crashes_again_and_again() {
    let check = ModelCheck::new(acknowledged(DUPLICATING).max_crashes(1));
    let report = check.clone().check();
    cycle(&report)
        .join("\n")
        .assert_contains_all(&["crashes", "recovers"]);
    assert_eq!(holds(&check.with_strong_fairness().check()), Some(true));
}

#[test]
fn a_random_choice_is_eventually_made_but_no_option_is_forced() {
    let verdict = |goal| {
        let model = dice(UNORDERED).property(Eventually, GOAL, goal);
        holds(&ModelCheck::new(model).check())
    };
    assert_eq!(verdict(|_, s| s.actor_states[0][0] > 0), Some(true));
    assert_eq!(verdict(|_, s| s.actor_states[0][0] == 3), Some(false));
}

#[test]
fn liveness_is_undecided_if_retries_can_leave_the_boundary() {
    for network in [ORDERED, UNORDERED] {
        let report = ModelCheck::new(acknowledged(network)).check();
        assert_eq!(property(&report, "durable").holds, Some(true));
        assert_eq!(
            (holds(&report), report.outcome()),
            (None, Outcome::NotExhausted)
        );
    }
}
