//! The search by rounds, compared with the search by subsumption.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};

use itertools::iproduct;
use quorate_checker::check::AnyModel;
use quorate_checker::report::Report;
use quorate_checker::{ModelCheck, PartialSynchrony, Search, Settings};
use quorate_test_support::Text;

use crate::reports::{Seen, compared_with_rounds, noting, report_of};
use crate::scripted::Do::*;
use crate::scripted::On::{self, *};
use crate::scripted::{ANY, Scripted, Scripts, lossy, script};
use crate::{property, steps_to_violate};

const SAFE: &str = "safe";

/// Three actors, whose states 0 to 5 seldom leave their pair downwards.
pub fn random_model(random: &mut fastrand::Rng) -> Scripts {
    let restarts = random.bool();
    let actor = |me: usize| {
        let mut rules = BTreeMap::from([((0, Start), vec![Set(0)])]);
        for (state, on) in iproduct!(0..6, (0..4).map(On::Message).chain([Timer(0)])) {
            let least = if random.u8(..) == 0 { 0 } else { state & !1 };
            let next = random.u8(least..6.min(state + 3));
            let possible = [
                (30, vec![Become(next), Save]),
                (
                    35,
                    vec![Send((me + random.usize(1..3)) % 3, random.u8(..4))],
                ),
                (10, vec![Set(0)]),
            ];
            let factor = 1 + u8::from(on == Timer(0));
            rules.insert(
                (state, on),
                possible
                    .into_iter()
                    .filter(|it| random.u8(..100) < factor * it.0)
                    .flat_map(|it| it.1)
                    .collect(),
            );
        }
        Scripted(rules)
    };
    let model = lossy((0..3).map(actor)).max_crashes(restarts.into());
    match random.u8(..5) {
        0 => model.record_msg_out(|_, _, it| (*it.msg > 1).then(|| [*it.msg].into())),
        // These records do nothing at some histories.
        1 => model.record_msg_in(|_, all, it| {
            (all.len() == usize::from(*it.msg)).then(|| all | &[*it.msg].into())
        }),
        2 => model.record_msg_out(|_, all, it| all.is_empty().then(|| [*it.msg].into())),
        _ => model.record_msg_in(|_, all, it| (*it.msg > 1).then(|| all | &[*it.msg].into())),
    }
}

fn compare_random(seeds: std::ops::Range<u64>) {
    let mut cases = BTreeSet::new();
    for seed in seeds {
        let report = compared_with_rounds(&format!("seed {seed}"), |seen| {
            let random = &mut fastrand::Rng::with_seed(seed);
            let model = random_model(random);
            let [one, two, keys] = [(); 3].map(|()| random.u32(1..6));
            let mut rounds = [(); 3].map(|()| random.u64(..9));
            rounds[usize::from(random.u8(..8) == 0)..].sort_unstable();
            noting(model, seen)
                .invariant(SAFE, |it| {
                    it.each_pair(|own| *own, move |a, b| (*a, *b) != (one, two))
                })
                .witness("all", |it| it.all_actors(move |own| *own >= one))
                .every_change("step", move |before, after| (*before, *after) != (one, two))
                .partial_synchrony()
                .rounds(move |own| rounds[*own as usize / 2], move |own| own % keys)
                .history_key(move |all| all.len() % one as usize)
        });
        match report.rounds.as_ref().unwrap() {
            note if note.contains("lowers the round") => _ = cases.insert(("lowers", None)),
            note if note.contains("order of") => _ = cases.insert(("order", None)),
            _ => cases.extend([SAFE, "all", "step"].map(|it| (it, property(&report, it).holds))),
        }
    }
    let decided = iproduct!([SAFE, "all", "step"], [Some(false), Some(true)]);
    for case in decided.chain([("lowers", None), ("order", None), (SAFE, None)]) {
        assert!(cases.contains(&case), "{case:?} is not in {cases:?}");
    }
}

#[test]
fn random_hints_on_random_models_lose_no_state_and_give_no_wrong_verdict() {
    compare_random(0..150);
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn many_random_hints_on_random_models_lose_no_state_and_give_no_wrong_verdict() {
    compare_random(150..4000);
}

/// Each state is its own round and key. No actor may reach state 1.
fn checked(model: Scripts) -> Report {
    compared_with_rounds("", |seen| {
        let check = noting(model.clone(), seen)
            .invariant(SAFE, |it| it.each_actor(|own| *own, |own, _| *own != 1));
        check
            .partial_synchrony()
            .rounds(|own| (*own).into(), |own| *own)
    })
}

/// At its timeout, it enters this state, and sends it to the first actor.
fn announcing(state: u8) -> Scripted {
    script(&[
        (0, Start, &[Set(0)]),
        (0, Timer(0), &[Become(state), Send(0, state)]),
    ])
}

#[test]
fn a_message_of_a_later_round_reaches_an_earlier_round() {
    let report = checked(lossy([
        script(&[(0, Message(5), &[Become(1)])]),
        announcing(5),
    ]));
    assert_eq!(steps_to_violate(property(&report, SAFE)), 2);
    report.rounds.unwrap().assert_contains("finished");
}

#[test]
fn the_full_search_reports_that_it_has_not_used_rounds() {
    let check = ModelCheck::new(lossy([announcing(2), announcing(3)]))
        .always(SAFE, |_, _| true)
        .partial_synchrony()
        .rounds(|own| (*own).into(), |_| ())
        .by_rounds();
    let report = report_of(&check, Search::Full);
    report.rounds.unwrap().assert_contains("not used");
}

#[test]
fn a_model_that_breaks_a_condition_is_searched_without_rounds() {
    let pair = || lossy([announcing(2), announcing(3)]);
    for (model, why) in [
        (pair().max_crashes(1), "lowers the round from 2 to 0"),
        (
            pair().record_msg_out(|_, all, it| all.is_empty().then(|| [*it.msg].into())),
            "depends on the order",
        ),
        // In a sorted run, message 2 never changes the history.
        (
            pair().record_msg_out(|_, all, it| {
                (*it.msg == 3 || !all.is_empty()).then(|| all | &[*it.msg].into())
            }),
            "depends on the order",
        ),
    ] {
        checked(model)
            .rounds
            .unwrap()
            .assert_contains_all(&["not used", why]);
    }
    let model = pair().within_boundary(|_, it| it.actor_states[0] <= it.actor_states[1]);
    let report = compared_with_rounds("boundary", |seen| {
        noting(model.clone(), seen)
            .ignore_network()
            .partial_synchrony()
            .rounds(|own| (*own).into(), |_| ())
    });
    report
        .rounds
        .unwrap()
        .assert_contains_all(&["not used", "boundary"]);
}

#[test]
fn an_undecided_verdict_names_the_coarse_key_or_the_missing_scope() {
    let chooser = script(&[
        (0, Start, &[Choose(0, 1)]),
        (0, Random(0), &[Become(1)]),
        (0, Random(1), &[Become(2), Send(1, 0)]),
    ]);
    let follower = script(&[
        (0, Message(0), &[Become(3), Set(0)]),
        (3, Timer(0), &[Become(10)]),
    ]);
    let check = ModelCheck::new(lossy([chooser, follower]))
        .invariant(SAFE, |it| {
            it.each_pair(|own| *own, |one, other| (*one, *other) != (1, 10))
        })
        .always("whole", |_, _| true)
        .partial_synchrony();
    let [exact, coarse] = [1, 99].map(|width| {
        check
            .clone()
            .rounds(|own| (own / 10).into(), move |own| own / width)
            .by_rounds()
            .check()
    });
    assert_eq!(
        [&exact, &coarse].map(|it| property(it, SAFE).holds),
        [Some(true), None]
    );
    property(&coarse, SAFE)
        .reason
        .concat()
        .assert_contains_all(&["no real run", "key"]);
    property(&exact, "whole")
        .reason
        .concat()
        .assert_contains("ModelCheck::invariant");
}

#[test]
fn a_search_that_a_limit_stops_says_what_holds_for_the_finished_rounds() {
    let counter = script(&[(0, Start, &[Set(0)]), (ANY, Timer(0), &[Increment, Set(0)])]);
    let check = noting(lossy([counter]), &Seen::default()).partial_synchrony();
    let report = check
        .rounds(|own| (*own).into(), |_| ())
        .by_rounds()
        .state_limit(10)
        .check();
    let verdict = property(&report, "noted");
    assert_eq!(
        (verdict.holds, &verdict.reason[0][..]),
        (
            None,
            "No run violates it while all actors are in round 4 or below."
        )
    );
}

/// Sends message 0 in round 0, and then message 1 in each of 50 steps of round 1.
fn counting() -> Scripts {
    lossy([script(&[
        (0, Start, &[Set(0)]),
        (0, Timer(0), &[Become(1), Send(1, 0), Set(0)]),
        (ANY, Timer(0), &[Increment, Send(1, 1), Set(0)]),
        (51, Timer(0), &[]),
    ])])
}

fn in_two_rounds(model: Scripts) -> ModelCheck<PartialSynchrony<Scripted, (), BTreeSet<u8>>> {
    let check = noting(model, &Seen::default()).partial_synchrony();
    check
        .rounds(|own| (*own > 1).into(), |own| *own)
        .by_rounds()
}

#[test]
fn a_stopped_search_does_not_check_the_histories_of_its_unfinished_round() {
    static LONGEST: AtomicUsize = AtomicUsize::new(0);
    let model = counting().record_msg_out(|_, all, it| {
        if *it.msg == 0 {
            LONGEST.fetch_max(all.len(), SeqCst);
        }
        Some(all | &[all.len() as u8].into())
    });
    let report = in_two_rounds(model).state_limit(20).check();
    assert!(property(&report, "noted").reason[0].ends_with("in round 0 or below."));
    assert_eq!(LONGEST.load(SeqCst), 1);
}

#[test]
fn an_interrupt_stops_the_check_of_the_histories_and_nothing_passes() {
    static INTERRUPT: AtomicBool = AtomicBool::new(false);
    // Only the final check records message 0 in a long history.
    let model = counting().record_msg_out(|_, all, it| {
        INTERRUPT.fetch_or(*it.msg == 0 && all.len() > 40, SeqCst);
        Some(all | &[all.len() as u8].into())
    });
    let settings = Settings {
        interrupt: Some(&INTERRUPT),
        ..Settings::default()
    };
    let about = ("", String::new(), ().into());
    let report = in_two_rounds(model).check_instance(about, &settings);
    assert_eq!(property(&report, "noted").holds, None);
}

#[test]
fn a_pool_that_keeps_growing_ends_the_search_by_rounds() {
    // Each actor answers only its first message, but the pool offers it every later one too.
    let actor = |other: usize, state: u8| {
        let answers =
            (0..250).map(|it| ((0, Message(it)), vec![Become(state), Send(other, it + 1)]));
        Scripted(
            answers
                .chain([((0, Start), vec![Send(other, 0)])])
                .collect(),
        )
    };
    checked(lossy([actor(1, 2), actor(0, 3)]))
        .rounds
        .unwrap()
        .assert_contains_all(&["not used", "keep sending"]);
}
