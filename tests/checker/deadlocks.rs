//! A step that cannot happen, or that can never change anything, does not prevent a deadlock.

use quorate_checker::check::AnyModel;
use quorate_checker::{Engine, Liveness, ModelCheck, Settings, actors};

use crate::durations::GOAL;
use crate::ignored_messages::{booting, is_served, lossless};
use crate::property;
use crate::scripted::Do::*;
use crate::scripted::On::*;
use crate::scripted::{Scripts, script};

const NO_DEADLOCK: &str = "no deadlock";

/// A server waits for the request that the client sends when its timer fires.
fn waiting() -> Scripts {
    let server = script(&[(0, Message(0), &[Become(9)])]);
    let client = script(&[(0, Start, &[Set(0)]), (0, Timer(0), &[Send(0, 0)])]);
    lossless([server, client], false)
}

#[test]
fn waiting_for_an_actor_that_stays_down_after_stabilisation_is_a_deadlock() {
    for (tolerated, holds) in [(0, true), (1, false)] {
        let model = waiting().max_crashes(1);
        let check = actors(model.within_boundary(|_, it| !it.crashed[0] && it.network.len() < 3))
            .deadlock_free(is_served)
            .partial_synchrony()
            .liveness(Liveness::eventually_always(GOAL, |_| true).tolerating(tolerated, [1]));
        assert_eq!(property(&check.check(), NO_DEADLOCK).holds, Some(holds));
    }
}

#[test]
fn waiting_for_a_timer_that_is_never_due_is_a_deadlock() {
    for is_due in [true, false] {
        let check = actors(waiting())
            .deadlock_free(is_served)
            .partial_synchrony()
            .due(move |_, _, _| is_due)
            .safety_after_stabilisation();
        assert_eq!(property(&check.check(), NO_DEADLOCK).holds, Some(is_due));
    }
}

#[test]
fn repeating_an_ignored_message_is_a_deadlock_even_if_a_duplicate_would_end_it() {
    let server = script(&[(0, Message(0), &[Become(1)]), (1, Message(0), &[Become(9)])]);
    let client = script(&[
        (0, Start, &[Send(0, 0), Set(0)]),
        (0, Timer(0), &[Send(0, 1), Set(0)]),
    ]);
    let check = actors(lossless([server, client], true)).deadlock_free(is_served);
    assert_eq!(property(&check.check(), NO_DEADLOCK).holds, Some(false));
}

#[test]
fn stateright_s_engines_find_the_deadlock_after_an_ignored_message() {
    for engine in [Engine::StaterightBfs, Engine::StaterightDfs] {
        for is_patient in [false, true] {
            let check = actors(booting(false, 1, is_patient)).deadlock_free(is_served);
            let settings = Settings {
                engine,
                ..Settings::default()
            };
            let report = check.check_instance(("model", String::new(), ().into()), &settings);
            assert_eq!(property(&report, NO_DEADLOCK).holds, Some(is_patient));
        }
    }
}

#[test]
fn a_delivery_that_only_repeats_a_message_in_flight_is_no_progress_without_the_types() {
    let client = script(&[(0, Start, &[Send(1, 0), Send(1, 1)])]);
    let server = script(&[
        (0, Message(0), &[Send(0, 6)]),
        (0, Message(1), &[Send(0, 6)]),
    ]);
    let check = ModelCheck::new(lossless([client, server], true))
        .deadlock_free(is_served)
        .assume_redelivery();
    for report in [check.clone().check(), check.partial_synchrony().check()] {
        assert_eq!(property(&report, NO_DEADLOCK).holds, Some(false));
    }
}
