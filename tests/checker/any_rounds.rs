//! The search for any number of rounds, compared with bounded searches.

use std::borrow::Cow;
use std::collections::BTreeSet;

use itertools::iproduct;
use quorate_checker::{AnyRounds, ModelCheck, PartialSynchrony, PerRound};
use quorate_test_support::Text;
use stateright::Expectation::Always;
use stateright::actor::{Actor, ActorModel, Id, Network, Out, model_timeout};

use crate::reports::assert_blames;
use crate::scripted::{Do, On, lossy, script};
use crate::{panic_of, property, steps_to_violate};

const TRUE: &str = "there are two phases";

/// A state or a message: a round, an earlier round that it remembers, and a phase or a kind.
type Value = (u64, u64, u8);
/// The lowest round in which a message of kind 2 was sent, and the senders of kind 1 in each round.
type History = (Option<u64>, PerRound<Id>);
type Model = ActorModel<Random, (), History>;
type Check = ModelCheck<PartialSynchrony<Random, (), History>>;

/// An actor whose reaction is a random function of its phase, the message's kind and the order of
/// their rounds. An old message may therefore matter in only one order.
#[derive(Clone)]
struct Random {
    seed: u64,
    period: u64,
    /// The highest kind of message.
    kinds: u8,
    /// Breaks a condition after a timeout.
    quirk: fn(&mut Value),
}

impl Actor for Random {
    type Msg = Value;
    type State = Value;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> Value {
        out.set_timer((), model_timeout());
        (0, 0, 0)
    }

    fn on_timeout(&self, id: Id, own: &mut Cow<Value>, (): &(), out: &mut Out<Self>) {
        let (me, own) = (usize::from(id), own.to_mut());
        own.0 += 1 + (me as u64 + own.0) % self.period;
        (self.quirk)(own);
        out.send(Id::from(1 - me), (own.0, own.1, 0));
        out.set_timer((), model_timeout());
    }

    fn on_msg(
        &self,
        _: Id,
        own: &mut Cow<Value>,
        src: Id,
        (round, old, kind): Value,
        out: &mut Out<Self>,
    ) {
        let orders =
            [round.cmp(&own.0), round.cmp(&own.1), old.cmp(&own.1)].map(|it| (it as i8 + 1) as u8);
        let case = orders
            .into_iter()
            .chain([kind, own.2])
            .fold(self.seed, |all, it| 3 * all + u64::from(it));
        let (mut random, own) = (fastrand::Rng::with_seed(case), own.to_mut());
        own.0 = own.0.max(round);
        match random.u8(..if round < own.0 { 16 } else { 6 }) {
            0 => own.2 ^= 1,
            1 => own.1 = own.0,
            2 | 3 => out.send(src, (own.0, own.1, random.u8(1..=self.kinds))),
            4 if round == own.0 => own.1 = old,
            _ => {}
        }
    }
}

fn model(seed: u64, quirk: fn(&mut Value)) -> Model {
    let actor = Random {
        seed: seed << 16,
        period: 1 + seed % 2,
        kinds: 1 + u8::from(seed % 3 == 2),
        quirk,
    };
    let model = Model::new((), History::default()).actors([actor.clone(), actor]);
    let model = model.init_network(Network::new_unordered_duplicating([]));
    model.record_msg_out(|_, history, it| {
        let mut next = history.clone();
        match it.msg.2 {
            1 => next.1.insert(it.msg.0, it.src),
            2 => next.0 = next.0.into_iter().chain([it.msg.0]).min(),
            _ => return None,
        }
        Some(next)
    })
}

fn check(model: Model) -> ModelCheck<Model> {
    let mut check = ModelCheck::erased(model)
        .invariant(TRUE, |it| it.each_actor(|own| own.2, |phase, _| *phase < 2))
        .invariant("one sender", |it| {
            it.each_round(|all| &all.1, |it| it.len() < 2)
        })
        .invariant("none", |it| {
            it.each_actor(|own| own.1, |old, all| Some(*old) != all.0)
        });
    for case @ (one, other, is_less) in iproduct!(0..2, 0..2, [false, true]) {
        let holds =
            move |a: &(u64, u8), b: &(u64, u8)| (a.1, b.1, a.0 < b.0) != (one, other, is_less);
        check = check.invariant(format!("{case:?}").leak(), |it| {
            it.each_pair(|own| (own.1, own.2), holds)
        });
    }
    check
}

fn for_any_rounds(model: Model, compared_rounds: u64) -> Check {
    let mut settings = AnyRounds::with_period(model.actors[0].period);
    settings.compared_rounds = compared_rounds;
    renumbering(check(model), settings)
}

fn renumbering(check: ModelCheck<Model>, settings: AnyRounds) -> Check {
    let check = check
        .partial_synchrony()
        .rounds(|own| own.0, |own| (own.1, own.2));
    let value = |it: &Value, to: &quorate_checker::RoundMap| (to.of(it.0), to.of(it.1), it.2);
    let check = check.any_rounds(settings, |it| {
        (it.state(value).message(value))
            .history(|it, to| (it.0.map(|it| to.of(it)), it.1.renumbered(to)))
    });
    check.thread_limit(1)
}

/// Leaves out the invariants that hold in a few rounds, because refuting a false alarm is slow. The
/// limit on states also shortens the comparison of starts.
fn compare_random(seeds: std::ops::Range<u64>) {
    let mut counts = BTreeSet::new();
    for seed in seeds {
        let bounded = check(model(seed, |_| ()))
            .partial_synchrony()
            .bound(|own| own.0 <= 3)
            .check();
        let holding = bounded
            .properties
            .iter()
            .filter(|it| it.kind == "always" && it.holds == Some(true));
        let skipped = holding.map(|it| it.name).filter(|it| *it != TRUE);
        let any = for_any_rounds(model(seed, |_| ()), 6)
            .skip(skipped)
            .state_limit(20_000)
            .check();
        for it in any.properties.iter().filter(|it| it.kind == "always") {
            assert_eq!(
                it.holds == Some(true),
                it.name == TRUE && any.stopped.is_none(),
                "seed {seed}: {it:?}"
            );
        }
        counts.insert(
            any.properties
                .iter()
                .filter(|it| it.holds == Some(false))
                .count(),
        );
    }
    assert!(counts.len() > 2, "{counts:?}");
}

#[test]
fn random_models_lose_no_start_and_get_no_wrong_verdict() {
    compare_random(0..10);
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn many_random_models_lose_no_start_and_get_no_wrong_verdict() {
    compare_random(10..300);
}

#[test]
fn a_value_that_breaks_a_condition_is_blamed() {
    let plain = || model(0, |_| ());
    let cases = [
        (
            model(0, |own| own.1 = own.0 + 1),
            "not its highest renumbered round",
        ),
        (model(0, |own| own.0 = own.1 + 1), "can go back"),
        (
            plain().record_msg_out(|_, all, it| Some((Some(it.msg.0), all.1.clone()))),
            "in the other order",
        ),
        (
            plain().record_msg_out(|_, all, it| {
                Some((all.0.or((it.msg.0 % 2 == 1).then_some(0)), all.1.clone()))
            }),
            "recorded differently",
        ),
    ];
    cases
        .into_iter()
        .for_each(|(model, blame)| assert_blames(&for_any_rounds(model, 0).check(), blame));
    let reading = plain().record_msg_out(|_, all, it| {
        let mut next = ((all.1 != PerRound::default()).then_some(0), all.1.clone());
        next.1.insert(it.msg.0, it.src);
        Some(next)
    });
    assert_blames(&for_any_rounds(reading, 0).check(), "that a record reads");
    let early = plain().record_msg_out(|_, all, it| {
        let mut next = all.clone();
        next.1.insert(it.msg.1, it.src);
        Some(next)
    });
    assert_blames(
        &for_any_rounds(early, 0).check(),
        "a fact about another round",
    );
}

#[test]
fn a_rule_for_three_consecutive_rounds_does_not_pass() {
    let is_chain = |own: &(u64, u64), all: &History| {
        own.1 > 0 && own.0 == own.1 + 1 && all.0 == Some(own.0 + 1)
    };
    let holds = move |own: &_, all: &_| !is_chain(own, all);
    let check = ModelCheck::erased(model(2, |_| ()))
        .invariant("no chain", |it| it.each_actor(|own| (own.0, own.1), holds));
    assert_blames(
        &renumbering(check, AnyRounds::with_period(1)).check(),
        "is judged differently",
    );
}

/// Checks that no actor reaches phase 2, which only a quirk can cause.
fn only_phases(model: Model) -> Check {
    let check = ModelCheck::erased(model)
        .invariant(TRUE, |it| it.each_actor(|own| own.2, |phase, _| *phase < 2));
    renumbering(check, AnyRounds::with_period(1))
}

/// A bug of an actor's second timeout.
fn second_timeout(own: &mut Value) {
    if own.1 > 0 {
        own.2 = 2;
    }
    own.1 = own.0;
}

#[test]
fn facts_that_depend_on_the_order_of_rounds_do_not_pass() {
    let model = model(0, |_| ()).record_msg_out(|_, all, it| {
        let mut next = (all.0.max(Some(it.msg.0)), all.1.clone());
        if Some(it.msg.0) < all.0 {
            next.1.insert(it.msg.0, it.src);
        }
        Some(next)
    });
    let check = ModelCheck::erased(model)
        .invariant("in order", |it| it.each_round(|all| &all.1, |_| false));
    let bounded = check.clone().partial_synchrony().bound(|own| own.0 <= 2);
    assert_eq!(steps_to_violate(&bounded.check().properties[0]), 3);
    let any = renumbering(check, AnyRounds::with_period(1));
    assert_blames(&any.check(), "in the other order");
}

#[test]
fn no_other_search_replaces_the_one_for_all_rounds() {
    let true_assertion = |own: &mut Value| assert!(own.0 < 50, "too high");
    let ordered = || model(0, second_timeout).init_network(Network::new_ordered([]));
    let with_property = || model(0, second_timeout).property(Always, "theirs", |_, _| true);
    let one_round = |it: Model| {
        it.within_boundary(|_, all| {
            all.network.len() < 3 && all.actor_states.iter().all(|own| own.0 <= 1)
        })
    };
    let cases = [
        (only_phases(one_round(ordered())), "duplicating network"),
        (
            only_phases(one_round(with_property())),
            "'theirs' may read the network",
        ),
        (only_phases(model(0, true_assertion)), "panicked: too high"),
        (
            only_phases(one_round(model(0, second_timeout))),
            "the boundary excludes",
        ),
        (
            only_phases(model(0, second_timeout)).depth(1),
            "a depth bound",
        ),
        (only_phases(ordered()), "duplicating network"),
        (
            only_phases(with_property()),
            "'theirs' may read the network",
        ),
    ];
    for (check, cause) in cases {
        let report = check.clone().check();
        assert_blames(&report, cause);
        assert!(
            !report.exhausted && report.states.unique < 100,
            "{report:?}"
        );
        report
            .stopped
            .unwrap()
            .to_string()
            .assert_contains("cannot decide all rounds");
        panic_of(|| check.assert_properties()).assert_contains("undecided for all rounds");
    }
}

#[test]
fn an_assertion_fails_if_the_builder_selects_another_search() {
    let check = ModelCheck::erased(lossy([script(&[(0, On::Start, &[Do::SetFor(0, 5, 5)])])]))
        .invariant("true", |it| it.history(|_| true))
        .partial_synchrony()
        .with_durations()
        .timed_from_start()
        .assume_no_transient_faults()
        .rounds(|_| 0, |own| *own);
    check.clone().assert_properties();
    let any = check.any_rounds(AnyRounds::with_period(1), |it| it);
    panic_of(|| any.assert_properties()).assert_contains("all rounds");
}

#[test]
fn a_bug_in_every_tenth_round_does_not_pass() {
    fn in_rounds<const RESIDUE: u64>(own: &mut Value) {
        if own.0 % 10 == RESIDUE && own.1 > 0 {
            own.2 = 2;
        }
        own.1 = own.0;
    }
    let report = only_phases(model(0, in_rounds::<3>)).check();
    assert_eq!(property(&report, TRUE).holds, Some(false), "{report:?}");
    assert_blames(
        &only_phases(model(0, in_rounds::<5>)).check(),
        "reacts differently",
    );
}

#[test]
fn a_suspect_is_confirmed_in_rounds_far_apart_and_a_stopped_search_for_its_run_says_so() {
    let far_apart = |own: &mut Value| {
        own.0 += 20;
        second_timeout(own);
    };
    let report = only_phases(model(0, far_apart)).check();
    assert_eq!(property(&report, TRUE).holds, Some(false), "{report:?}");

    let check = || only_phases(model(0, second_timeout));
    let mut reasons = String::new();
    for limit in 1..check().check().states.unique {
        let report = check().state_limit(limit).check();
        reasons.extend(property(&report, TRUE).reason.clone());
    }
    reasons.assert_contains("the search for a run was stopped");
    assert!(!reasons.contains("found no run"), "{reasons}");
}
