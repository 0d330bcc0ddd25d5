//! The search that merges states.

use std::sync::atomic::{AtomicBool, Ordering};

use quorate_checker::check::AnyModel;
use quorate_checker::{Liveness, ModelCheck, Search, Settings};

use crate::property;
use crate::reports::report_of;
use crate::scripted::Do::*;
use crate::scripted::On::*;
use crate::scripted::{ANY, Scripts, lossy, script};

/// The first actor sends one of two messages, and forgets which. The second needs both for state 5.
fn either_message() -> Scripts {
    lossy([
        script(&[
            (0, Start, &[Set(0), Set(1)]),
            (0, Timer(0), &[Become(1), Send(1, 0)]),
            (0, Timer(1), &[Become(1), Send(1, 1)]),
        ]),
        script(&[(0, Message(0), &[Become(4)]), (4, Message(1), &[Become(5)])]),
    ])
}

#[test]
fn a_state_that_only_merging_reaches_is_neither_a_violation_nor_an_example() {
    let safe = ModelCheck::new(either_message())
        .invariant("it", |it| it.each_actor(|own| *own, |own, _| *own != 5));
    let unreachable = ModelCheck::new(either_message())
        .witness("it", |it| it.some_actor(|own| *own, |own, _| *own == 5));
    for (check, holds) in [(safe, true), (unreachable, false)] {
        let report = report_of(&check.partial_synchrony().merging(), Search::Automatic);
        assert_eq!(property(&report, "it").holds, Some(holds));
        assert!(!report.is_merged);
    }
}

#[test]
fn merging_leaves_liveness_to_the_exact_search() {
    let check = ModelCheck::new(either_message())
        .partial_synchrony()
        .liveness(Liveness::eventually_always("it", |all| *all[1].1 == 4))
        .merging();
    let report = report_of(&check, Search::Automatic);
    assert_eq!(property(&report, "it").holds, Some(false));
    assert!(!report.is_merged);
}

#[test]
fn a_confirmed_violation_survives_a_restart_whose_search_meets_a_limit() {
    static INTERRUPT: AtomicBool = AtomicBool::new(false);
    // Only merging lets the second actor count, so the state 200 is a false suspect. It comes long
    // after the real violation, and its discovery stands for the moment when a limit is reached.
    let mut model = either_message();
    model.actors[1] = script(&[
        (0, Message(0), &[Become(4)]),
        (4, Message(1), &[Become(5), Set(0)]),
        (ANY, Timer(0), &[Increment, Set(0)]),
    ]);
    let check = ModelCheck::new(model)
        .invariant("real", |it| it.each_actor(|own| *own, |own, _| *own != 4))
        .invariant("suspect", |it| {
            let holds = |own: &u32, _: &_| {
                INTERRUPT.fetch_or(*own == 200, Ordering::Relaxed);
                *own != 200
            };
            it.each_actor(|own| *own, holds)
        })
        .partial_synchrony()
        .merging();
    let settings = Settings {
        interrupt: Some(&INTERRUPT),
        ..Settings::default()
    };
    let named = ("model", String::new(), serde_json::json!({}));
    let report = check.check_instance(named, &settings);
    assert!(!report.is_merged && !report.exhausted);
    assert_eq!(property(&report, "suspect").holds, None);
    assert!(property(&report, "real").counterexample.is_some());
}
