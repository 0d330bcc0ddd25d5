//! Sampled runs with delays, and models that are timed from their start.

use std::num::NonZeroU16;
use std::time::Duration;

use quorate_checker::report::Outcome;
use quorate_checker::{
    Beginning, Condition, Liveness, ModelCheck, PartialSynchrony, Property, SampleReport, Sampling,
};
use quorate_test_support::Text;
use stateright::Expectation::Always;
use stateright::actor::Envelope;

use crate::durations::{GOAL, milliseconds};
use crate::property;
use crate::scripted::Do::*;
use crate::scripted::On::*;
use crate::scripted::{ANY, Scripted, Scripts, lossy, script};

pub type Check = ModelCheck<PartialSynchrony<Scripted, (), std::collections::BTreeSet<u8>>>;

pub fn timed(model: Scripts) -> Check {
    ModelCheck::new(model).partial_synchrony().with_durations()
}

pub fn settings([least, most]: [u32; 2], from: &[Beginning]) -> Sampling {
    let mut settings = Sampling::with_delays(milliseconds(least)..=milliseconds(most));
    (settings.from, settings.horizon) = (from.to_vec(), milliseconds(500));
    settings
}

pub fn from_start(check: &Check, delays: [u32; 2]) -> SampleReport {
    check
        .sample(&settings(delays, &[Beginning::Start]))
        .unwrap()
}

pub fn some_actor_finishes() -> Liveness<Scripted> {
    Liveness::eventually_always(GOAL, |all| all.iter().any(|it| *it.1 == 1))
}

/// A timeout of 10 ms sends the message that reaches the goal.
fn relay() -> Scripts {
    lossy([
        script(&[
            (0, Start, &[SetFor(0, 10, 10)]),
            (0, Timer(0), &[Send(1, 0)]),
        ]),
        script(&[(0, Message(0), &[Become(1)])]),
    ])
}

#[test]
fn a_uniform_delay_has_its_quantiles_on_any_number_of_threads() {
    let [one, three] = [1, 3].map(|threads| {
        let mut settings = settings([100, 200], &[Beginning::Start]);
        settings.threads = NonZeroU16::new(threads);
        timed(relay())
            .liveness(some_actor_finishes())
            .sample(&settings)
            .unwrap()
    });
    assert_eq!(one.plot(), three.plot());
    roxmltree::Document::parse(&one.plot()).unwrap();
    let it = &one.distributions[0];
    for (time, exact, error) in [
        (it.mean, 160, 3),
        (it.median, 160, 5),
        (it.p99, 209, 1),
        (it.max, 210, 1),
    ] {
        assert!(
            time.unwrap().abs_diff(milliseconds(exact)) < milliseconds(error),
            "{time:?}"
        );
    }
    it.slowest
        .as_ref()
        .unwrap()
        .actions()
        .concat()
        .assert_contains_all(&["at 10 ms, actor 0's timer", "at 209."]);
}

#[test]
fn a_quantile_is_met_missed_or_too_close_to_tell() {
    let outcome = |within| {
        from_start(
            &timed(relay()).liveness(some_actor_finishes().quantile(90.0, milliseconds(within))),
            [100, 200],
        )
        .outcome()
    };
    assert_eq!(
        [205, 200, 195].map(outcome),
        [
            Outcome::AsExpected,
            Outcome::NotExhausted,
            Outcome::NotAsExpected
        ]
    );
}

#[test]
fn stuck_runs_count_in_the_quantiles() {
    let report = from_start(&timed(relay()).liveness(some_actor_finishes()), [400, 500]);
    let it = &report.distributions[0];
    assert!(
        (70..130).contains(&it.stuck) && it.median.is_some(),
        "{}",
        it.stuck
    );
    assert_eq!(
        (it.runs, it.p99, it.mean, report.outcome()),
        (1000, None, None, Outcome::NotExhausted)
    );
}

#[test]
fn a_goal_that_keeps_being_left_and_a_flood_of_messages_are_stuck() {
    let beat = SetFor(0, 5, 5);
    let flapping = script(&[
        (0, Start, &[beat]),
        (0, Timer(0), &[Become(1), beat]),
        (1, Timer(0), &[Become(0), beat]),
    ]);
    let flooding = script(&[
        (0, Start, &[Become(1), Send(0, 0)]),
        (1, Message(0), &[Send(0, 0)]),
    ]);
    let mut settings = settings([0, 0], &[Beginning::Start]);
    settings.runs = 2;
    for actor in [flapping, flooding] {
        let report = timed(lossy([actor]))
            .liveness(some_actor_finishes())
            .sample(&settings)
            .unwrap();
        assert_eq!(report.distributions[0].stuck, 2);
    }
}

#[test]
fn a_failover_stops_the_actor_that_matters_and_counts_from_then() {
    let (beat, patience) = (SetFor(0, 10, 10), SetFor(0, 40, 40));
    let primary = script(&[
        (0, Start, &[Become(1), beat]),
        (1, Timer(0), &[Send(1, 0), beat]),
    ]);
    let backup = script(&[(0, Message(0), &[patience]), (0, Timer(0), &[Become(1)])]);
    let check = |down| {
        timed(lossy([primary.clone(), backup.clone()]).max_crashes(1))
            .liveness(some_actor_finishes().tolerating(1, down))
    };
    let mut settings = settings([3, 3], &[Beginning::Failover]);
    let means = [false, true].map(|at_timeout| {
        settings.at_timeout = at_timeout;
        let it = &check(0..2).sample(&settings).unwrap().distributions[0];
        (it.runs, (it.mean.unwrap().as_secs_f64() * 1e3).round())
    });
    assert_eq!(means, [(1000, 38.0), (1000, 43.0)]);
    assert_eq!(
        check(1..2).sample(&settings).unwrap().outcome(),
        Outcome::NotExhausted
    );
}

#[test]
fn only_ordered_links_keep_their_order_and_an_invariant_sees_the_network() {
    let actor = script(&[
        (0, Start, &[Send(0, 0), Send(0, 1)]),
        (0, Message(0), &[Become(1)]),
    ]);
    let check = timed(lossy([actor]).property(Always, "in order", |_, it| {
        it.network.len() == 2 || *it.actor_states[0] == 1
    }));
    for delays in [[0, 0], [1, 9]] {
        assert_eq!(
            from_start(&check.clone().ordered_links(), delays).outcome(),
            Outcome::AsExpected
        );
        assert_eq!(
            from_start(&check, delays).observations[0]
                .counterexample
                .as_ref()
                .unwrap()
                .steps
                .len(),
            1
        );
    }
}

#[test]
fn an_unusable_duration_is_refused_and_a_panic_has_its_seed() {
    let check = timed(lossy([script(&[(ANY, Start, &[Set(0)])])]));
    check
        .sample(&settings([1, 1], &[]))
        .unwrap_err()
        .0
        .assert_contains("no positive least duration");
    let check = timed(relay()).with_liveness(|it| it.eventually_always(GOAL, |all| *all[9].1 == 1));
    from_start(&check, [1, 1])
        .panic
        .unwrap()
        .assert_contains_all(&["out of bounds", "seed 0"]);
}

#[test]
fn a_model_that_is_timed_from_its_start_has_fresh_timers() {
    let timer = |least, most| {
        script(&[
            (0, Start, &[SetFor(0, least, most)]),
            (0, Timer(0), &[Become(1)]),
        ])
    };
    let verdicts = |second: u16| {
        let model = lossy([timer(10, 20), timer(second, 30)]).property(Always, "own", |_, _| true);
        let check = ModelCheck::new(model)
            .always("order", |all, _| all[0] >= all[1])
            .sometimes("overtakes", |all, _| all[0] < all[1]);
        let report = check
            .partial_synchrony()
            .timed_from_start()
            .assume_no_transient_faults()
            .check();
        ["order", "overtakes", "own"].map(|it| property(&report, it).holds)
    };
    assert_eq!(
        [21, 20].map(verdicts),
        [
            [Some(true), Some(false), None],
            [Some(false), Some(true), None]
        ]
    );
}

#[test]
fn a_goal_that_is_lost_after_a_long_calm_counts_in_every_run() {
    let beat = SetFor(0, 10, 10);
    let check = timed(lossy([script(&[
        (0, Start, &[beat]),
        (ANY, Timer(0), &[Increment, beat]),
    ])]));
    let check =
        check.with_liveness(|it| it.eventually_always(GOAL, |all| ![0, 30].contains(all[0].1)));
    assert_eq!(
        from_start(&check, [0, 0]).distributions[0].mean,
        Some(milliseconds(310))
    );
}

/// Reaches the goal after 10 ms. One run in 64 loses it permanently after 300 ms, and then keeps a
/// timer running or not.
fn rarely_relapses(keeps_running: bool) -> Scripts {
    let (toss, beat) = (Choose(0, 1), SetFor(2, 99, 99));
    lossy([
        script(&[
            (0, Start, &[SetFor(0, 10, 10)]),
            (0, Timer(0), &[Become(1)]),
            (1, Message(0), &[Become(2)]),
        ]),
        script(&[
            (0, Start, &[Become(2), SetFor(0, 300, 300)]),
            (2, Timer(0), &[toss]),
            (ANY, Random(1), &[Increment, toss]),
            (
                7,
                Random(1),
                &[Send(0, 0), if keeps_running { beat } else { Cancel(2) }],
            ),
            (7, Timer(2), &[beat]),
        ]),
    ])
}

#[test]
fn a_false_quantile_passes_in_at_most_one_sample_of_twenty() {
    let check = timed(rarely_relapses(true))
        .liveness(some_actor_finishes().quantile(99.0, milliseconds(100)));
    let passes = (0..40).filter(|index| {
        let mut settings = settings([0, 0], &[Beginning::Start]);
        (settings.seed, settings.runs) = (index * 300, 300);
        check.sample(&settings).unwrap().outcome() == Outcome::AsExpected
    });
    assert!(passes.count() <= 2);
}

#[test]
fn a_dead_end_refutes_liveness_whatever_the_quantile_and_its_seed_repeats_it() {
    let check = timed(rarely_relapses(false))
        .liveness(some_actor_finishes().quantile(50.0, milliseconds(100)));
    let it = &from_start(&check, [1, 9]).distributions[0];
    assert_eq!(
        (it.is_met, it.outcome()),
        (Some(true), Outcome::NotAsExpected)
    );
    let mut settings = settings([1, 9], &[Beginning::Start]);
    (settings.seed, settings.runs) = (it.slowest_seed.unwrap(), 1);
    assert_eq!(
        check.sample(&settings).unwrap().distributions[0].slowest,
        it.slowest
    );
}

#[test]
fn a_seed_has_the_same_walk_and_the_same_times_on_every_platform() {
    let check = timed(relay().max_crashes(1)).liveness(some_actor_finishes());
    let it = &check
        .sample(&settings([1, 9], &[Beginning::Faults]))
        .unwrap()
        .distributions[0];
    assert_eq!((it.runs, it.slowest_seed, it.stuck), (294, Some(0), 155));
}

#[test]
fn a_violation_before_a_panic_is_reported_and_both_have_their_runs() {
    let check = ModelCheck::new(relay())
        .invariant("equal", |it| {
            it.history(|_| true)
                .each_pair(|own| *own, |one, other| one <= other)
        })
        .always("panics", |all, _| [true][*all[1] as usize]);
    let report = from_start(&check.partial_synchrony().with_durations(), [1, 1]);
    let it = &report.observations[0];
    assert_eq!(
        it.reason,
        ["Condition 2 of the property is false for actor 1 and actor 0."]
    );
    assert!(it.counterexample.is_some() && it.counterexample == report.panic_run);
}

#[test]
fn safety_is_sampled_without_the_client_too() {
    let actor = script(&[
        (0, Start, &[SetFor(0, 50, 50)]),
        (0, Message(0), &[Become(1)]),
        (0, Timer(0), &[Become(2)]),
    ]);
    let (src, dst, msg) = (1.into(), 0.into(), 0);
    let served = some_actor_finishes().with_client(milliseconds(10), [Envelope { src, dst, msg }]);
    let check = ModelCheck::new(lossy([actor])).always("below 2", |all, _| *all[0] < 2);
    let check = check
        .partial_synchrony()
        .timed_from_start()
        .assume_no_transient_faults()
        .liveness(served);
    assert!(from_start(&check, [1, 1]).observations[0].seed.is_some());
    from_start(&check.skip([GOAL]), [1, 1])
        .unchecked
        .concat()
        .assert_contains("safety with the clients");
}

#[test]
fn a_deadline_also_applies_before_a_failover() {
    let goal = some_actor_finishes().tolerating(1, [0]);
    let check = timed(relay().max_crashes(1)).liveness(goal.within(milliseconds(10)));
    let report = check.sample(&settings([1, 1], &[Beginning::Failover]));
    assert_eq!(report.unwrap().distributions[0].late, 1000);
}

#[test]
fn an_invariant_sees_that_a_message_to_a_crashed_actor_is_lost() {
    let model = relay().max_crashes(1).property(Always, "busy", |_, it| {
        it.network.len() + it.timers_set[0].iter().count() > 0
    });
    let check = timed(model).liveness(some_actor_finishes().tolerating(1, [1]));
    assert!(
        from_start(&check, [1, 1]).observations[0]
            .counterexample
            .is_some()
    );
}

#[test]
fn a_sample_names_the_expectations_and_quantiles_that_it_does_not_test() {
    let fails = Property::fails("true", Condition::always(|_, _| true));
    let check = ModelCheck::new(relay().max_crashes(1))
        .property(fails)
        .partial_synchrony()
        .timed_from_start();
    let goal = some_actor_finishes().quantile(99.5, milliseconds(20));
    let mut settings = settings([1, 600], &[]).with_percent(99.0);
    settings.property = vec![GOAL.to_owned()];
    let sample = |goal| check.clone().liveness(goal).sample(&settings);
    sample(goal.expected_to_fail())
        .unwrap()
        .unchecked
        .concat()
        .assert_contains_all(&[
            "“true” fails",
            &format!("“{GOAL}” fails"),
            "--percent replaces",
            "beyond the horizon",
            "restarts, which timed runs lack",
        ]);
    let error = sample(some_actor_finishes().tolerating(1, 0..0)).unwrap_err();
    error.0.assert_contains("names no actor");
}

#[test]
fn a_plot_of_times_below_a_millisecond_has_ticks_between_them() {
    let actor = script(&[(0, Start, &[Send(0, 0)]), (0, Message(0), &[Become(1)])]);
    let mut settings = settings([0, 0], &[Beginning::Start]);
    settings.delays = Duration::from_micros(100)..=Duration::from_micros(300);
    let check = timed(lossy([actor])).liveness(some_actor_finishes());
    check
        .sample(&settings)
        .unwrap()
        .plot()
        .assert_contains(">0.2 ms<");
}
