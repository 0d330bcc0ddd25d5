//! Partial synchrony: what it assumes, and a model that breaks each condition of the search from
//! tuples.

use std::collections::BTreeSet;

use quorate_checker::check::AnyModel;
use quorate_checker::report::{Outcome, Report};
use quorate_checker::{Liveness, ModelCheck, PartialSynchrony, Search, Settings, actors};
use quorate_test_support::Text;
use stateright::Expectation::{Always, Eventually, Sometimes};
use stateright::actor::{LossyNetwork, Network};
use stateright::{Checker, Model};

use crate::scripted::Do::*;
use crate::scripted::On::*;
use crate::scripted::{ANY, Scripted, Scripts, lossy, script};
use crate::{panic_of, property};

type Check = ModelCheck<PartialSynchrony<Scripted, (), BTreeSet<u8>>>;

const GOAL: &str = "goal";

/// The first actor eventually stays in this state.
fn reaches(model: Scripts, goal: u32) -> Check {
    let liveness = Liveness::eventually_always(GOAL, move |running| *running[0].1 == goal);
    actors(model).partial_synchrony().liveness(liveness)
}

fn in_full(check: &impl AnyModel) -> Report {
    let settings = Settings {
        search: Search::Full,
        ..Settings::default()
    };
    check.check_instance(("model", String::new(), ().into()), &settings)
}

#[track_caller]
fn assert_verdict(report: &Report, holds: Option<bool>, reasons: &[&str]) {
    let verdict = property(report, GOAL);
    assert_eq!(verdict.holds, holds, "{verdict:?}");
    verdict.reason.join("\n").assert_contains_all(reasons);
}

/// It needs two timeouts in a row, and a crash loses its progress.
fn job() -> Scripts {
    let job = script(&[
        (0, Start, &[Set(0)]),
        (0, Timer(0), &[Become(1), Set(0)]),
        (1, Timer(0), &[Become(2)]),
    ]);
    lossy([job]).max_crashes(1)
}

/// The first actor repeats its request until the second responds.
fn retries() -> Scripts {
    let client = script(&[
        (0, Start, &[Set(0)]),
        (0, Timer(0), &[Send(1, 0), Set(0)]),
        (0, Message(1), &[Become(1), Cancel(0)]),
    ]);
    lossy([client, script(&[(0, Message(0), &[Send(0, 1)])])])
}

#[test]
fn a_job_of_two_timeouts_finishes_once_crashes_end_and_the_advice_says_so() {
    let model = || job().property(Eventually, GOAL, |_, state| *state.actor_states[0] == 2);
    let unfinished = actors(model()).with_strong_fairness().check();
    assert_verdict(
        &unfinished,
        Some(false),
        &["`ModelCheck::partial_synchrony`"],
    );
    property(&unfinished, GOAL)
        .reason
        .concat()
        .assert_lacks("with_strong_fairness");
    let finished = actors(model()).partial_synchrony().assert_properties();
    assert_eq!(property(&finished, GOAL).kind, "eventually");
    assert_verdict(
        &reaches(job(), 2).check(),
        Some(true),
        &["within 2 timeouts"],
    );
}

#[test]
fn a_goal_that_the_prefix_has_met_counts_and_one_that_nothing_meets_is_violated() {
    let once = job().property(Eventually, GOAL, |_, state| *state.actor_states[0] == 1);
    assert_verdict(&actors(once).partial_synchrony().check(), Some(true), &[]);
    let never = job().property(Eventually, GOAL, |_, state| *state.actor_states[0] == 3);
    assert_verdict(&actors(never).partial_synchrony().check(), Some(false), &[]);
}

#[test]
fn retries_succeed_on_lossy_networks_that_count_copies() {
    for network in [
        Network::new_ordered([]),
        Network::new_unordered_nonduplicating([]),
    ] {
        let bounded = |model: Scripts| {
            (model
                .init_network(network.clone())
                .within_boundary(|_, state| state.network.len() <= 2))
            .property(Eventually, GOAL, |_, state| *state.actor_states[0] == 1)
        };
        assert_verdict(
            &actors(bounded(retries())).check(),
            None,
            &["`ModelCheck::partial_synchrony`"],
        );
        actors(bounded(retries()))
            .partial_synchrony()
            .assert_properties();

        let mut once = retries();
        once.actors[0].0.insert((0, Timer(0)), vec![Send(1, 0)]);
        let report = actors(bounded(once)).partial_synchrony().check();
        assert_verdict(&report, Some(false), &[]);
    }
}

#[test]
fn a_violation_is_a_run_with_its_faults_its_stabilisation_and_its_cycle() {
    let liveness =
        Liveness::eventually_always(GOAL, |running| *running[0].1 == 1).tolerating(1, [1]);
    let report = actors(retries().max_crashes(1))
        .partial_synchrony()
        .liveness(liveness)
        .check();
    let run = property(&report, GOAL).counterexample.as_ref().unwrap();
    run.actions().join("\n").assert_contains_all(&[
        "1. actor 1 crashes",
        "2. the system stabilises; actor 1 stays down",
        "repeat forever",
    ]);
}

#[test]
fn timers_take_turns_unless_one_is_not_due() {
    let both = script(&[
        (0, Start, &[Set(0), Set(1)]),
        (0, Timer(0), &[Send(5, 0), Set(0)]),
        (0, Timer(1), &[Become(1)]),
    ]);
    assert_verdict(
        &reaches(lossy([both.clone()]), 1).check(),
        Some(true),
        &["within 2 timeouts"],
    );
    let starved = reaches(lossy([both]), 1).due(|_, _, timer| *timer == 0);
    assert_verdict(&starved.check(), Some(false), &[]);
}

#[test]
fn a_timer_that_is_postponed_fires_only_after_stabilisation_and_the_report_says_so() {
    let check = actors(job())
        .always("idle", |states, _| *states[0] == 0)
        .partial_synchrony();
    let check = check
        .postpone("ticks", |_| true)
        .safety_only_before_stabilisation()
        .liveness(Liveness::eventually_always(GOAL, |it| *it[0].1 == 2));
    let report = check.check();
    assert_verdict(&report, Some(true), &[]);
    let idle = property(&report, "idle");
    assert_eq!((idle.holds, idle.vacuous), (Some(true), true));
    assert_eq!(report.parameters["postponed_timers"], "ticks");
}

#[test]
fn bounds_are_lifted_after_stabilisation() {
    assert_verdict(
        &reaches(job(), 2).bound(|state| *state == 0).check(),
        Some(true),
        &[],
    );
}

#[test]
fn a_bound_that_disables_a_delivery_is_refused() {
    // Only a message that is in flight at stabilisation leads to the trap.
    let trap = script(&[
        (0, Start, &[Set(0)]),
        (0, Timer(0), &[Become(1)]),
        (ANY, Message(0), &[Become(2)]),
    ]);
    let check =
        reaches(lossy([trap, script(&[(0, Start, &[Send(0, 0)])])]), 1).bound(|state| *state < 2);
    assert_verdict(&in_full(&check), Some(false), &[]);
    assert_verdict(
        &check.check(),
        None,
        &["A bound disables Id(1) → 0 → Id(0)"],
    );
}

#[test]
fn an_endless_exchange_that_begins_before_stabilisation_is_refused() {
    let ping = script(&[
        (0, Start, &[Send(1, 0), Set(0)]),
        (ANY, Message(0), &[Send(1, 0)]),
        (0, Timer(0), &[Become(1)]),
    ]);
    let check = reaches(lossy([ping, script(&[(0, Message(0), &[Send(0, 0)])])]), 1);
    assert_verdict(&in_full(&check), Some(false), &[]);
    assert_verdict(&check.check(), None, &["Deliveries may never end"]);
}

#[test]
fn an_endless_exchange_through_a_random_choice_is_a_violation() {
    let chooser = script(&[
        (0, Start, &[Send(1, 0), Set(0)]),
        (ANY, Message(0), &[Choose(0, 1)]),
        (ANY, Random(0), &[Send(1, 0)]),
        (0, Timer(0), &[Become(1)]),
    ]);
    let report = reaches(
        lossy([chooser, script(&[(0, Message(0), &[Send(0, 0)])])]),
        1,
    )
    .check();
    let run = property(&report, GOAL).counterexample.as_ref().unwrap();
    let cycle = &run.steps[run.cycle.unwrap()..];
    assert!(
        cycle.iter().any(|step| step.action.contains("chooses 0")),
        "{run:?}"
    );
}

#[test]
fn an_endless_exchange_after_stabilisation_is_a_violation_even_if_the_goal_holds() {
    let ping = script(&[
        (0, Start, &[Set(0)]),
        (0, Timer(0), &[Become(1), Send(1, 0)]),
        (1, Message(0), &[Send(1, 0)]),
    ]);
    let check = reaches(lossy([ping, script(&[(0, Message(0), &[Send(0, 0)])])]), 1)
        .postpone("all", |_| true);
    for report in [in_full(&check), check.check()] {
        let endless = report
            .properties
            .iter()
            .find(|it| it.name.contains("deliveries end"));
        assert_eq!(
            (endless.unwrap().holds, report.outcome()),
            (Some(false), Outcome::NotAsExpected)
        );
    }
}

#[test]
fn a_goal_that_is_left_again_and_again_violates_eventually_always_but_not_leads_to() {
    let blinks = || {
        lossy([script(&[
            (0, Start, &[Set(0)]),
            (0, Timer(0), &[Become(1), Set(0)]),
            (1, Timer(0), &[Become(0), Set(0)]),
        ])])
    };
    assert_verdict(&reaches(blinks(), 1).check(), Some(false), &[]);
    let recurs = Liveness::leads_to(GOAL, |_| true, |running| *running[0].1 == 1);
    let report = actors(blinks())
        .partial_synchrony()
        .liveness(recurs)
        .check();
    assert_verdict(
        &report,
        Some(true),
        &["within 1 timeout after stabilisation or a later trigger"],
    );
}

#[test]
fn a_goal_that_is_left_only_while_messages_are_in_flight_is_violated() {
    let flickers = script(&[
        (0, Start, &[Set(0)]),
        (0, Timer(0), &[Become(1), Send(0, 0), Set(0)]),
        (1, Message(0), &[Become(0)]),
    ]);
    assert_verdict(
        &reaches(lossy([flickers]), 0)
            .postpone("all", |_| true)
            .check(),
        Some(false),
        &[],
    );
}

#[test]
fn an_obligation_that_a_crash_drops_is_refused() {
    let forgets = script(&[
        (0, Message(0), &[Become(1), Set(0)]),
        (1, Timer(0), &[Become(2)]),
    ]);
    let check = |crashes| {
        let model =
            lossy([forgets.clone(), script(&[(0, Start, &[Send(0, 0)])])]).max_crashes(crashes);
        let liveness = Liveness::leads_to(GOAL, |it| *it[0].1 == 1, |it| *it[0].1 == 2);
        actors(model).partial_synchrony().liveness(liveness)
    };
    assert_verdict(&check(0).check(), Some(true), &[]);
    assert_verdict(&in_full(&check(1)), Some(false), &[]);
    assert_verdict(&check(1).check(), None, &["makes the trigger false"]);
}

#[test]
fn a_violation_that_needs_a_loss_is_not_reported_on_a_network_without_losses() {
    let model = || {
        lossy([
            script(&[(0, Message(0), &[Become(1)])]),
            script(&[(0, Start, &[Send(0, 0)])]),
        ])
    };
    assert_verdict(&reaches(model(), 1).check(), Some(false), &[]);
    let reliable = reaches(model().lossy_network(LossyNetwork::No), 1);
    assert_verdict(&in_full(&reliable), Some(true), &[]);
    assert_verdict(&reliable.check(), Some(true), &[]);
}

#[test]
fn a_run_that_keeps_growing_after_stabilisation_is_shown() {
    let counts = script(&[(0, Start, &[Set(0)]), (ANY, Timer(0), &[Increment, Set(0)])]);
    let multiplies = script(&[
        (0, Start, &[Set(0)]),
        (0, Timer(0), &[Send(0, 0)]),
        (0, Message(0), &[Send(0, 0), Send(0, 0)]),
    ]);
    for actor in [counts, multiplies] {
        let report = reaches(lossy([actor]), 0).postpone("all", |_| true).check();
        assert_verdict(
            &report,
            None,
            &["keeps reaching new states", "timer 0 fires"],
        );
    }
}

#[test]
fn a_wrong_declaration_of_spent_messages_is_not_used() {
    // The message has an effect only after two timeouts.
    let late = script(&[
        (0, Start, &[Send(0, 0), Set(0)]),
        (0, Timer(0), &[Become(1), Set(0)]),
        (1, Timer(0), &[Become(2)]),
        (2, Message(0), &[Become(3)]),
    ]);
    let check = |is_spent: fn(&u32, &u8) -> bool| {
        let check = actors(lossy([late.clone()])).always(GOAL, |states, _| *states[0] != 3);
        check.partial_synchrony().spent(is_spent).check()
    };
    for wrong in [|state: &u32, _: &u8| *state == 0, |_: &u32, _: &u8| true] {
        let report = check(wrong);
        assert_eq!(
            (property(&report, GOAL).holds, report.tuples),
            (Some(false), Some(4))
        );
    }
    assert!(check(|state, _| *state == 3).tuples.is_some());
}

#[test]
fn opaque_properties_get_subsumption_only_if_they_are_declared_and_the_report_says_so() {
    let model = || retries().property(Always, GOAL, |_, state| *state.actor_states[1] == 0);
    assert_eq!(
        actors(model()).always("typed", |_, _| true).check().tuples,
        None
    );
    let declared = actors(model()).ignore_network().assert_properties();
    assert!(
        declared.tuples.is_some()
            && declared
                .properties
                .iter()
                .any(|it| it.name.contains("declared"))
    );
}

#[test]
fn a_wrong_declaration_about_the_network_or_the_crashes_gets_the_full_search() {
    for model in [
        retries().property(Sometimes, GOAL, |_, state| state.network.len() == 2),
        retries()
            .max_crashes(1)
            .property(Sometimes, GOAL, |_, state| state.crashed[1]),
        (retries().property(Sometimes, GOAL, |_, state| *state.actor_states[0] == 1))
            .within_boundary(|_, state| state.network.len() < 2),
    ] {
        let report = actors(model).ignore_network().check();
        assert_eq!(report.tuples, None, "{report:?}");
    }
}

#[test]
fn a_boundary_that_excludes_a_state_needs_the_declaration() {
    let model = || job().within_boundary(|_, state| *state.actor_states[0] < 2);
    let check = |model| actors(model).always(GOAL, |states, _| *states[0] < 2);
    assert_eq!(check(model()).assert_properties().tuples, None);
    assert_eq!(
        check(model()).ignore_network().assert_properties().tuples,
        Some(2)
    );
}

#[test]
fn a_property_that_tolerates_more_than_the_model_allows_is_refused() {
    let tolerating = |model: Scripts, id: usize| {
        let liveness = Liveness::eventually_always(GOAL, |_| true).tolerating(1, [id]);
        panic_of(|| actors(model).partial_synchrony().liveness(liveness))
    };
    tolerating(retries(), 1).assert_contains("needs max_crashes(1)");
    tolerating(job(), 1).assert_contains("only 1 actors");
}

#[test]
fn an_obligation_that_an_old_message_drops_while_an_actor_stays_down_is_refused() {
    let waits = script(&[
        (0, Start, &[Set(0)]),
        (0, Timer(0), &[Become(2)]),
        (0, Message(0), &[Become(1)]),
    ]);
    let model = lossy([waits, script(&[(0, Start, &[Send(0, 0)])])]).max_crashes(1);
    let liveness = Liveness::leads_to(
        GOAL,
        |it| it.len() == 1 && *it[0].1 == 0,
        |it| *it[0].1 == 2,
    );
    let check = actors(model)
        .partial_synchrony()
        .liveness(liveness.tolerating(1, [1]));
    assert_verdict(&in_full(&check), Some(false), &[]);
    assert_verdict(&check.check(), None, &["makes the trigger false"]);
}

#[test]
fn two_endless_exchanges_at_once_never_pass() {
    let ping = script(&[
        (0, Start, &[Set(0)]),
        (0, Timer(0), &[Become(1), Send(1, 0), Send(1, 1)]),
        (1, Message(0), &[Send(1, 0)]),
        (1, Message(1), &[Send(1, 1)]),
    ]);
    let pong = script(&[
        (0, Message(0), &[Send(0, 0)]),
        (0, Message(1), &[Send(0, 1)]),
    ]);
    let check = reaches(lossy([ping, pong]), 1).postpone("all", |_| true);
    assert_eq!(in_full(&check).outcome(), Outcome::NotAsExpected);
    assert_eq!(check.check().outcome(), Outcome::NotExhausted);
}

#[test]
fn a_violation_that_needs_a_drop_to_stay_within_the_boundary_is_found() {
    let sends = script(&[
        (0, Start, &[Send(1, 0), Set(0)]),
        (0, Timer(0), &[Become(1), Send(1, 1)]),
    ]);
    let model = lossy([sends]).within_boundary(|_, state| state.network.len() <= 1);
    let check = actors(model)
        .always(GOAL, |states, _| *states[0] != 1)
        .partial_synchrony();
    assert!(
        check
            .for_stateright()
            .checker()
            .spawn_bfs()
            .join()
            .discovery(GOAL)
            .is_some()
    );
    assert_verdict(&check.check(), Some(false), &[]);
}

#[test]
fn a_boundary_on_the_network_that_keeps_a_model_finite_gets_the_full_search() {
    let counts = script(&[
        (0, Start, &[Set(0)]),
        (0, Timer(0), &[Increment, Send(0, 0), Set(0)]),
        (ANY, Timer(0), &[Increment, Send(0, 1), Set(0)]),
    ]);
    let model = lossy([counts])
        .lossy_network(LossyNetwork::No)
        .within_boundary(|_, state| state.network.len() <= 1);
    let report = actors(model).always(GOAL, |_, _| true).assert_properties();
    assert_eq!((report.tuples, report.states.unique), (None, 2));
}

#[test]
fn a_spent_message_that_keeps_changing_its_receiver_gets_the_full_search() {
    let counts = script(&[(0, Start, &[Send(0, 0)]), (ANY, Message(0), &[Increment])]);
    let check = actors(lossy([counts])).always(GOAL, |states, _| *states[0] < 3);
    assert_verdict(
        &check.partial_synchrony().spent(|_, _| true).check(),
        Some(false),
        &[],
    );
}

#[test]
fn a_property_that_is_added_after_partial_synchrony_is_refused() {
    let late = || {
        actors(job())
            .partial_synchrony()
            .leads_to(GOAL, |_, _| true, |_, _| true)
    };
    panic_of(late).assert_contains("before the call of `partial_synchrony`");
}

#[test]
fn a_step_that_only_sends_still_extends_the_history() {
    let sends = script(&[(0, Start, &[Set(0)]), (0, Timer(0), &[Send(1, 0), Set(0)])]);
    let model = lossy([sends, script(&[(0, Message(0), &[Become(1)])])])
        .record_msg_out(|_, _, it| Some([*it.msg].into()));
    let check = actors(model).always(GOAL, |states, sent| *states[1] == 0 || !sent.is_empty());
    assert_eq!(check.assert_properties().tuples, Some(3));
}
