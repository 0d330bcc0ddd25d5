//! Liveness with the timers' durations: its times, and a model that breaks each of its conditions.

use std::collections::BTreeSet;
use std::time::Duration;

use quorate_checker::check::AnyModel;
use quorate_checker::report::{Outcome, Report};
use quorate_checker::{Liveness, ModelCheck, PartialSynchrony, Search, Settings, actors};
use quorate_test_support::Text;
use stateright::Expectation::Eventually;
use stateright::actor::{LossyNetwork, Network};

use self::Answer::{Unbounded, Violated, Within};
use crate::reports::report_of;
use crate::scripted::Do::*;
use crate::scripted::On::*;
use crate::scripted::{ANY, Scripted, Scripts, addressed, lossy, script};
use crate::{panic_of, property};

type Check = ModelCheck<PartialSynchrony<Scripted, (), BTreeSet<u8>>>;

pub const GOAL: &str = "goal";

pub fn milliseconds(count: u32) -> Duration {
    Duration::from_millis(count.into())
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Answer {
    NeverDue,
    Within(u32),
    Unbounded,
    Violated,
}

/// The verdict with its worst case, or the reason why it is undecided.
pub fn answer_of(report: &Report, name: &str) -> Result<Answer, String> {
    let verdict = property(report, name);
    let worst = report.worst_cases.iter().find(|it| it.property == name);
    match verdict.holds {
        None => Err(verdict.reason.join("\n")),
        Some(false) => Ok(Violated),
        Some(true) if verdict.vacuous => Ok(Answer::NeverDue),
        Some(true) => {
            Ok((worst.unwrap().time).map_or(Unbounded, |it| Within(it.as_millis() as u32)))
        }
    }
}

/// The answer of both searches.
#[track_caller]
fn answer(check: &Check) -> Result<Answer, String> {
    let [reduced, full] =
        [Search::Automatic, Search::Full].map(|it| answer_of(&report_of(check, it), GOAL));
    assert_eq!(
        reduced.as_ref().ok(),
        full.as_ref().ok(),
        "{reduced:?} and {full:?}"
    );
    reduced
}

/// The first actor eventually stays in this state.
fn stays_in(state: u32) -> Liveness<Scripted> {
    Liveness::eventually_always(GOAL, move |running| *running[0].1 == state)
}

fn timed(model: Scripts) -> Check {
    actors(model).partial_synchrony().with_durations()
}

/// Nothing happens before stabilisation.
fn calm(actors: impl IntoIterator<Item = Scripted>) -> Check {
    timed(lossy(actors)).postpone("timers", |_| true)
}

fn counterexample(check: &Check) -> String {
    let report = report_of(check, Search::Automatic);
    let verdict = property(&report, GOAL);
    assert!(
        check
            .exhibit(None)
            .confirms(GOAL, verdict.address.as_ref().unwrap())
    );
    let run = verdict.counterexample.as_ref().unwrap();
    [run.narrated(), verdict.reason.clone()].concat().join("\n")
}

/// It needs a timeout of 100 to 150 ms, and then one of 20 to 30 ms.
fn job() -> Scripted {
    script(&[
        (0, Start, &[SetFor(0, 100, 150)]),
        (0, Timer(0), &[Become(1), SetFor(0, 20, 30)]),
        (1, Timer(0), &[Become(2)]),
    ])
}

/// The second actor renews the first one's lease every 10 ms. A renewal in time changes only a deadline.
fn lease(length: u16) -> Check {
    let holder = script(&[
        (0, Start, &[SetFor(0, length, length)]),
        (0, Message(0), &[SetFor(0, length, length)]),
        (0, Timer(0), &[Become(1)]),
        (1, Message(0), &[Become(0), SetFor(0, length, length)]),
    ]);
    let granter = script(&[
        (0, Start, &[SetFor(0, 10, 10)]),
        (0, Timer(0), &[Send(0, 0), SetFor(0, 10, 10)]),
    ]);
    timed(lossy([holder, granter])).liveness(stays_in(0))
}

#[test]
fn a_lease_of_a_second_never_expires_after_its_first_renewal_and_one_of_five_milliseconds_does() {
    assert_eq!(answer(&lease(1000)), Ok(Within(10)));
    assert_eq!(answer(&lease(11)), Ok(Within(10)));
    // Timers that expire at the same instant fire in any order.
    assert_eq!(answer(&lease(10)), Ok(Violated));
    assert_eq!(answer(&lease(5)), Ok(Violated));
    counterexample(&lease(5))
        .assert_contains_all(&["repeat forever", " ms, actor 0's timer 0 fires"]);
}

#[test]
fn the_worst_case_is_exact_and_a_shorter_deadline_has_a_finite_counterexample_with_its_times() {
    let within =
        |deadline| timed(lossy([job()])).liveness(stays_in(2).within(milliseconds(deadline)));
    assert_eq!(answer(&within(180)), Ok(Within(180)));
    assert_eq!(answer(&within(179)), Ok(Violated));
    let text = counterexample(&within(179));
    text.assert_contains_all(&[
        "2. at 150 ms, actor 0's timer 0 fires",
        "sets the timer 0 to expire from 170 ms to 180 ms",
        "3. at 180 ms, actor 0's timer 0 fires",
        "The goal is false 180 ms after stabilisation, and the deadline is 179 ms.",
    ]);
    assert!(!text.contains("forever"), "{text}");
}

#[test]
fn a_property_that_holds_has_its_worst_run_in_the_report_and_in_the_explorer() {
    let check = timed(lossy([job()])).liveness(stays_in(2).within(milliseconds(200)));
    let report = report_of(&check, Search::Automatic);
    assert_eq!(
        serde_json::json!(report.worst_cases),
        serde_json::json!([{"property": GOAL, "milliseconds": 180.0, "deadline_milliseconds": 200.0}])
    );
    let last = "at 180 ms, actor 0's timer 0 fires";
    assert_eq!(
        report.worst_cases[0].run.as_ref().unwrap().steps[2].action,
        last
    );
    let exhibit = check.exhibit(None);
    let verdict = exhibit
        .search(None, &Settings::default())
        .verdicts
        .remove(0)
        .unwrap();
    let run = exhibit.run(&verdict.run.unwrap().parse().unwrap()).unwrap();
    assert!(verdict.holds);
    assert_eq!(run.states[3].action.as_ref().unwrap().words, last);
}

#[test]
fn a_timeout_that_only_sets_itself_again_lets_time_pass() {
    let ticker = script(&[
        (0, Start, &[SetFor(0, 40, 40)]),
        (0, Timer(0), &[SetFor(0, 40, 40)]),
    ]);
    let check = calm([job(), ticker.clone()]).liveness(stays_in(2));
    assert_eq!(answer(&check), Ok(Within(180)));
    let run = report_of(&check, Search::Automatic)
        .worst_cases
        .remove(0)
        .run
        .unwrap();
    run.actions()
        .join("\n")
        .assert_contains("at 120 ms, actor 1's timer 0 fires");
    counterexample(&calm([ticker]).liveness(stays_in(2))).assert_contains("repeat forever");
}

#[test]
fn a_timer_keeps_the_range_with_which_it_was_set_before_stabilisation() {
    // Timer 1 fires only before stabilisation, and changes only the range of timer 0.
    let slow = script(&[
        (0, Start, &[SetFor(0, 5, 5), SetFor(1, 500, 500)]),
        (0, Timer(1), &[SetFor(0, 70, 90)]),
        (0, Timer(0), &[Become(1), Cancel(1)]),
    ]);
    let check = timed(lossy([slow])).due(|_, _, timer| *timer == 0);
    assert_eq!(answer(&check.liveness(stays_in(1))), Ok(Within(90)));
}

#[test]
fn an_unusable_duration_is_refused_by_name_and_early_safety_is_still_decided() {
    let with = |set| {
        let model = lossy([script(&[
            (0, Start, &[SetFor(0, 5, 5)]),
            (0, Timer(0), &[Become(1), set]),
        ])]);
        let check = actors(model)
            .always("safe", |_, _| true)
            .partial_synchrony();
        check
            .postpone("timers", |_| true)
            .with_durations()
            .liveness(stays_in(1))
    };
    for set in [Set(7), SetFor(7, 0, 9)] {
        answer(&with(set))
            .unwrap_err()
            .assert_contains("The timer 7 has no positive least duration");
        let early = with(set).safety_only_before_stabilisation();
        assert_eq!(property(&early.check(), "safe").holds, Some(true));
    }
    let coarse = with(SetFor(7, 5, 7)).resolution(milliseconds(5));
    answer(&coarse)
        .unwrap_err()
        .assert_contains_all(&["The timer 7 lasts 7ms", "resolution of 5ms"]);
    assert_eq!(
        answer(&coarse.resolution(Duration::from_micros(1))),
        Ok(Within(5))
    );
}

/// Its goal is false only between two deliveries, once in each period.
fn flicker() -> Scripted {
    script(&[
        (0, Start, &[SetFor(0, 5, 5)]),
        (0, Timer(0), &[Send(0, 0), SetFor(0, 5, 5)]),
        (0, Message(0), &[Become(1), Send(0, 1)]),
        (1, Message(1), &[Become(0)]),
    ])
}

#[test]
fn a_goal_that_is_false_only_within_exchanges_is_violated() {
    assert_eq!(
        answer(&calm([flicker()]).liveness(stays_in(0))),
        Ok(Violated)
    );
}

#[test]
fn a_goal_that_is_true_only_within_an_exchange_meets_an_obligation() {
    let liveness = Liveness::leads_to(GOAL, |_| true, |running| *running[0].1 == 1);
    assert_eq!(answer(&calm([flicker()]).liveness(liveness)), Ok(Within(5)));
}

#[test]
fn the_time_of_a_leads_to_counts_from_its_trigger() {
    let liveness = Liveness::leads_to(GOAL, |it| *it[0].1 == 1, |it| *it[0].1 == 2);
    assert_eq!(
        answer(&calm([job()]).liveness(liveness.clone())),
        Ok(Within(30))
    );
    let late = calm([job()]).liveness(liveness.within(milliseconds(29)));
    counterexample(&late).assert_contains("false 30 ms after stabilisation or a later trigger");
}

#[test]
fn an_early_trigger_waits_longest_for_a_timer_that_is_already_running() {
    let after = |time| {
        script(&[
            (0, Start, &[SetFor(0, time, time)]),
            (0, Timer(0), &[Become(1)]),
        ])
    };
    let liveness = Liveness::leads_to(GOAL, |it| *it[0].1 == 1, |it| *it[1].1 == 1);
    assert_eq!(
        answer(&calm([after(150), after(200)]).liveness(liveness)),
        Ok(Within(200))
    );
}

/// It may pass through state 1 after any number of timeouts.
fn wanderer() -> Scripted {
    script(&[
        (0, Start, &[SetFor(0, 5, 5)]),
        (0, Timer(0), &[Choose(0, 1)]),
        (0, Random(0), &[SetFor(0, 5, 5)]),
        (0, Random(1), &[Become(1), SetFor(0, 5, 5)]),
        (1, Timer(0), &[Become(2)]),
    ])
}

#[test]
fn a_run_that_can_leave_the_goal_at_any_time_has_no_worst_case_and_misses_every_deadline() {
    let liveness = Liveness::eventually_always(GOAL, |running| *running[0].1 != 1);
    assert_eq!(
        answer(&calm([wanderer()]).liveness(liveness.clone())),
        Ok(Unbounded)
    );
    assert_eq!(
        answer(&calm([wanderer()]).liveness(liveness.within(milliseconds(1000)))),
        Ok(Violated)
    );
}

#[test]
fn a_deadline_decides_a_run_that_grows_outside_the_goal_but_never_cuts_one_inside_it() {
    let counter = script(&[
        (0, Start, &[SetFor(0, 5, 5)]),
        (ANY, Timer(0), &[Increment, SetFor(0, 5, 5)]),
    ]);
    let outcome = |liveness| {
        answer_of(
            &report_of(
                &calm([counter.clone()]).liveness(liveness),
                Search::Automatic,
            ),
            GOAL,
        )
    };
    let never = Liveness::eventually_always(GOAL, |_| false);
    outcome(never.clone())
        .unwrap_err()
        .assert_contains_all(&["keeps reaching new states", "at 10 ms"]);
    assert_eq!(outcome(never.within(milliseconds(50))), Ok(Violated));
    let relapses = Liveness::eventually_always(GOAL, |running| *running[0].1 != 100);
    assert_eq!(outcome(relapses.within(milliseconds(50))), Ok(Violated));
}

#[test]
fn a_deadline_is_compared_with_the_longest_path_and_not_with_the_first() {
    for (quick, slow) in [(0, 1), (1, 0)] {
        let fork = script(&[
            (0, Start, &[SetFor(0, 1, 1)]),
            (0, Timer(0), &[Choose(0, 1)]),
            (0, Random(quick), &[Become(2), SetFor(0, 10, 10)]),
            (0, Random(slow), &[Become(1), SetFor(0, 10, 10)]),
            (1, Timer(0), &[Become(2), SetFor(0, 10, 10)]),
            (2, Timer(0), &[Become(3)]),
        ]);
        assert_eq!(
            answer(&calm([fork]).liveness(stays_in(3).within(milliseconds(20)))),
            Ok(Violated)
        );
    }
}

#[test]
fn endless_deliveries_are_a_violation_and_leave_the_times_undecided() {
    let echo = script(&[
        (0, Start, &[SetFor(0, 5, 5)]),
        (0, Timer(0), &[Send(0, 0)]),
        (0, Message(0), &[Send(0, 1)]),
        (0, Message(1), &[Send(0, 0)]),
    ]);
    let check = calm([echo]).liveness(stays_in(0));
    answer(&check)
        .unwrap_err()
        .assert_contains("deliveries never end");
    assert_eq!(check.check().outcome(), Outcome::NotAsExpected);
}

#[test]
fn the_full_search_has_the_times_of_a_model_whose_bound_disables_a_delivery() {
    let trap = script(&[
        (0, Start, &[SetFor(0, 5, 5)]),
        (ANY, Timer(0), &[Become(1)]),
        (0, Message(0), &[Become(2), SetFor(0, 40, 40)]),
    ]);
    let model = lossy([trap, script(&[(0, Start, &[Send(0, 0)])])]);
    let check = timed(model).bound(|state| *state < 2).liveness(stays_in(1));
    let [reduced, full] =
        [Search::Automatic, Search::Full].map(|it| answer_of(&report_of(&check, it), GOAL));
    reduced
        .unwrap_err()
        .assert_contains_all(&["A bound disables", "--search full"]);
    assert_eq!(full, Ok(Within(40)));
}

/// The first actor fails if message 1 overtakes message 0, which may pass through the third actor.
fn race(way: usize) -> Check {
    let receiver = script(&[(0, Message(0), &[Become(1)]), (0, Message(1), &[Become(2)])]);
    let sender = script(&[
        (0, Start, &[SetFor(0, 5, 5)]),
        (0, Timer(0), &[Send(0, 0), Send(way, 1)]),
    ]);
    calm([receiver, sender, script(&[(0, Message(1), &[Send(0, 1)])])]).liveness(stays_in(1))
}

#[test]
fn ordered_links_exclude_overtaking_on_one_link_but_not_by_a_second_sender() {
    assert_eq!(answer(&race(0)), Ok(Violated));
    assert_eq!(answer(&race(0).ordered_links()), Ok(Within(5)));
    assert_eq!(answer(&race(2)), Ok(Violated));
    assert_eq!(answer(&race(2).ordered_links()), Ok(Violated));
    let report = report_of(&race(0).ordered_links(), Search::Automatic);
    property(&report, GOAL).reason[0].assert_contains("on ordered links");
    assert_eq!(report.parameters["ordered_links"], true);
}

#[test]
fn the_reduction_skips_no_state_outside_the_goal() {
    // Both receivers leave state 0 for a moment. The goal is false only if they do so together.
    let receiver = script(&[(0, Message(0), &[Become(1)]), (1, Message(1), &[Become(0)])]);
    let sender = script(&[
        (0, Start, &[SetFor(0, 5, 5)]),
        (
            0,
            Timer(0),
            &[
                Send(0, 0),
                Send(0, 1),
                Send(1, 0),
                Send(1, 1),
                SetFor(0, 5, 5),
            ],
        ),
    ]);
    let apart = Liveness::eventually_always(GOAL, |running| running[0].1 + running[1].1 < 2);
    let check = calm([receiver.clone(), receiver, sender]).ordered_links();
    assert_eq!(answer(&check.liveness(apart)), Ok(Violated));
}

#[test]
fn a_client_asks_for_new_work_only_in_the_runs_of_its_property() {
    let mut server = job();
    server.0.insert((2, Message(0)), vec![Become(3)]);
    let request = addressed(1, 0, 0);
    let check = calm([server])
        .liveness(stays_in(3).with_client(milliseconds(70), [request]))
        .liveness(Liveness::eventually_always("undisturbed", |it| {
            *it[0].1 == 2
        }));
    assert_eq!(answer(&check), Ok(Within(250)));
    assert_eq!(
        answer_of(&report_of(&check, Search::Automatic), "undisturbed"),
        Ok(Within(180))
    );
}

#[test]
fn every_kind_of_network_has_the_same_times() {
    let client = script(&[
        (0, Start, &[SetFor(0, 20, 30)]),
        (0, Timer(0), &[Send(1, 0), SetFor(0, 20, 30)]),
        (0, Message(1), &[Become(1), Cancel(0)]),
    ]);
    let model = lossy([client, script(&[(0, Message(0), &[Send(0, 1)])])]);
    for network in [
        Network::new_ordered([]),
        Network::new_unordered_nonduplicating([]),
    ] {
        let model = model.clone().init_network(network);
        let model = model.within_boundary(|_, state| state.network.len() <= 2);
        assert_eq!(answer(&timed(model).liveness(stays_in(1))), Ok(Within(30)));
    }
}

#[test]
fn a_network_without_losses_does_not_inherit_the_runs_that_need_one() {
    let waiter = script(&[
        (0, Message(0), &[Become(1), SetFor(0, 7, 7)]),
        (1, Timer(0), &[Become(2)]),
    ]);
    let model = lossy([waiter, script(&[(0, Start, &[Send(0, 0)])])]);
    assert_eq!(
        answer(&timed(model.clone()).liveness(stays_in(2))),
        Ok(Violated)
    );
    let reliable = timed(model.lossy_network(LossyNetwork::No));
    assert_eq!(answer(&reliable.liveness(stays_in(2))), Ok(Within(7)));
}

#[test]
fn the_models_own_eventually_sees_the_durations() {
    let racer = |second| {
        let racer = script(&[
            (0, Start, &[SetFor(2, 1, 1)]),
            (0, Timer(2), &[SetFor(0, 2, 3), SetFor(1, second, 5)]),
            (0, Timer(0), &[Become(1)]),
            (0, Timer(1), &[Become(2)]),
        ]);
        let model = lossy([racer]).property(Eventually, GOAL, |_, it| *it.actor_states[0] == 1);
        property(&timed(model).postpone("timers", |_| true).check(), GOAL).holds
    };
    assert_eq!([racer(4), racer(3)], [Some(true), Some(false)]);
}

#[test]
fn a_timer_that_is_not_due_starts_again() {
    let check = calm([job(), job()]).liveness(stays_in(2));
    let second_first = check.due(|running, id, _| usize::from(id) == 1 || *running[1].1 == 2);
    assert_eq!(answer(&second_first), Ok(Within(360)));
}

#[test]
fn a_depth_bound_leaves_the_times_undecided() {
    let report = timed(lossy([job()])).liveness(stays_in(2)).depth(1).check();
    assert_eq!(property(&report, GOAL).holds, None);
}

#[test]
fn turns_on_timers_with_durations_get_a_tip_and_refuse_a_deadline() {
    let turns = |actor| {
        actors(lossy([actor]))
            .partial_synchrony()
            .timers_take_turns()
    };
    let reason = |actor| {
        property(&turns(actor).liveness(stays_in(2)).check(), GOAL)
            .reason
            .join("\n")
    };
    reason(job()).assert_contains_all(&["within 2 timeouts", "without `timers_take_turns`"]);
    reason(script(&[
        (0, Start, &[Set(0)]),
        (0, Timer(0), &[Become(2)]),
    ]))
    .assert_lacks("`timers_take_turns`");
    let message = panic_of(|| {
        turns(job())
            .liveness(stays_in(2).within(milliseconds(1)))
            .check()
    });
    message.assert_contains("with_durations");
}

#[test]
fn a_timer_that_can_never_fire_first_affects_no_verdict() {
    let overtaken = script(&[
        (0, Start, &[SetFor(0, 5, 5)]),
        (0, Timer(0), &[Become(1), SetFor(0, 1, 1), SetFor(1, 9, 9)]),
        (1, Timer(0), &[Become(2), Cancel(1)]),
        (1, Timer(1), &[Become(7), Set(2)]),
    ]);
    let avoids = Liveness::eventually_always(GOAL, |running| *running[0].1 != 7);
    assert_eq!(
        answer(&calm([overtaken.clone()]).liveness(avoids)),
        Ok(Answer::NeverDue)
    );
    assert_eq!(
        answer(&calm([overtaken]).liveness(stays_in(2))),
        Ok(Within(6))
    );
}

#[test]
fn an_expected_violation_does_not_hide_endless_deliveries_in_a_later_start() {
    let echo = script(&[
        (0, Start, &[SetFor(0, 1, 1), Send(0, 1)]),
        (0, Timer(0), &[Become(1)]),
        (1, Message(1), &[Become(2), SetFor(1, 5, 5)]),
        (2, Timer(1), &[Become(3), Send(0, 0)]),
        (3, Message(0), &[Send(0, 0)]),
    ]);
    let check = timed(lossy([echo])).postpone("timer 1", |it| *it == 1);
    let check = check
        .liveness(stays_in(9).expected_to_fail())
        .stop_early(false);
    for search in [Search::Automatic, Search::Full] {
        assert_eq!(report_of(&check, search).outcome(), Outcome::NotAsExpected);
    }
}

#[test]
fn a_deadline_that_only_an_enormous_run_misses_is_undecided() {
    let patient =
        Liveness::eventually_always(GOAL, |running| *running[0].1 != 1).within(Duration::MAX);
    let report = report_of(&calm([wanderer()]).liveness(patient), Search::Automatic);
    answer_of(&report, GOAL)
        .unwrap_err()
        .assert_contains("too many timeouts");
}

#[test]
fn a_network_without_losses_does_not_inherit_an_unbounded_time() {
    let mut told = wanderer();
    told.0.insert((0, Message(0)), vec![Become(2), Cancel(0)]);
    let model = lossy([told, script(&[(0, Start, &[Send(0, 0)])])]).lossy_network(LossyNetwork::No);
    let avoids = Liveness::eventually_always(GOAL, |running| *running[0].1 != 1);
    assert_eq!(
        answer(&timed(model).postpone("timers", |_| true).liveness(avoids)),
        Ok(Answer::NeverDue)
    );
}
