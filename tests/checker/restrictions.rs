//! Reports say which runs a verdict covers, and what each restriction has removed.

use std::collections::BTreeSet;

use quorate_checker::report::{Outcome, Report};
use quorate_checker::{Liveness, ModelCheck, PartialSynchrony, Search, actors};
use quorate_test_support::Text;
use stateright::Expectation::Always;
use stateright::actor::{Envelope, Id, LossyNetwork};

use crate::durations::{GOAL, milliseconds};
use crate::reports::report_of;
use crate::scripted::Do::*;
use crate::scripted::On::*;
use crate::scripted::{ANY, Scripted, Scripts, lossy, script};
use crate::{panic_of, property};

type Check = ModelCheck<PartialSynchrony<Scripted, (), BTreeSet<u8>>>;

const SEARCHES: [Search; 2] = [Search::Automatic, Search::Full];

/// Counts to 5 with timer 0. Timer 1 starts the count again.
fn counter(restarts: bool) -> Scripts {
    let start: &[_] = match restarts {
        true => &[SetFor(0, 2, 2), SetFor(1, 3, 3)],
        false => &[SetFor(0, 2, 2)],
    };
    lossy([script(&[
        (0, Start, start),
        (4, Timer(0), &[Increment]),
        (ANY, Timer(0), &[Increment, SetFor(0, 2, 2)]),
        (
            ANY,
            Timer(1),
            &[Become(0), SetFor(0, 2, 2), SetFor(1, 3, 3)],
        ),
    ])])
}

fn reaches_5() -> Liveness<Scripted> {
    Liveness::eventually_always(GOAL, |running| *running[0].1 == 5)
}

fn below_3() -> Check {
    actors(counter(false))
        .always("below 3", |all, _| *all[0] < 3)
        .every_change("stays below 3", |_, after| *after < 3)
        .stop_early(false)
        .partial_synchrony()
}

fn timed(model: Scripts) -> Check {
    let check = actors(model).stop_early(false);
    check.partial_synchrony().with_durations()
}

/// The report of the default search, which must agree with the full one.
#[track_caller]
fn checked(check: &Check) -> Report {
    let [reduced, full] = SEARCHES.map(|it| report_of(check, it));
    assert_eq!(reduced.restrictions, full.restrictions);
    for it in full.properties.iter().filter(|it| it.kind != "reduction") {
        let own = property(&reduced, it.name);
        assert_eq!((own.holds, own.vacuous), (it.holds, it.vacuous), "{it:?}");
    }
    reduced
}

#[test]
fn an_invariant_says_that_it_covers_only_the_runs_before_stabilisation() {
    let early = below_3().safety_only_before_stabilisation();
    let report = checked(&early.bound(|count| *count < 3).liveness(reaches_5()));
    assert_eq!(report.outcome(), Outcome::AsExpected);
    for name in ["below 3", "stays below 3"] {
        assert_eq!(property(&report, name).reason, ["before stabilisation"]);
    }
}

#[test]
fn safety_after_stabilisation_finds_violations_beyond_the_bound_and_of_postponed_timers() {
    let restrictions: [fn(Check) -> Check; 2] = [
        |it| it.bound(|count| *count < 3),
        |it| it.postpone("ticks", |_| true),
    ];
    let timers: [fn(Check) -> Check; 2] = [|it| it, Check::with_durations];
    let liveness: [fn(Check) -> Check; 2] = [|it| it, |it| it.liveness(reaches_5())];
    for (restrict, time, live) in itertools::iproduct!(restrictions, timers, liveness) {
        let check = live(time(restrict(below_3().safety_after_stabilisation())));
        let report = checked(&check);
        for name in ["below 3", "stays below 3"] {
            assert_eq!(property(&report, name).holds, Some(false), "{name}");
        }
    }
}

#[test]
fn safety_after_stabilisation_sees_the_history_the_client_and_an_actor_that_is_down() {
    let server = script(&[(0, Message(0), &[Become(1), Send(9, 3)])]);
    let (src, dst) = (Id::from(9), Id::from(0));
    let served = Liveness::<Scripted>::eventually_always(GOAL, |all| *all[0].1 == 1);
    let served = served.with_client(milliseconds(5), [Envelope { src, dst, msg: 0 }]);
    let model = lossy([server, script(&[(0, Start, &[Become(7)])])])
        .max_crashes(1)
        .record_msg_out(|_, history, it| Some(history | &[*it.msg].into()))
        .property(Always, "no lone work", |_, it| {
            !it.crashed[1] || *it.actor_states[0] == 0
        });
    let check = actors(model)
        .ignore_network()
        .always("quiet", |_, sent| sent.is_empty())
        .always("it keeps its state", |all, _| *all[1] == 7)
        .stop_early(false)
        .partial_synchrony()
        .with_durations()
        .safety_after_stabilisation();
    let report = checked(&check.liveness(served.tolerating(1, [1])));
    assert!(report.tuples.is_some());
    for name in ["quiet", "no lone work"] {
        assert_eq!(property(&report, name).holds, Some(false), "{name}");
    }
    let reason = &property(&report, "it keeps its state").reason;
    assert_eq!(reason, &["before and after stabilisation"]);
}

#[test]
fn a_pass_is_vacuous_if_the_boundary_removes_every_step() {
    let model = counter(false).within_boundary(|_, it| *it.actor_states[0] == 0);
    let check = actors(model)
        .ignore_network()
        .always("below 3", |all, _| *all[0] < 3);
    let report = checked(&check.partial_synchrony());
    assert!(property(&report, "below 3").vacuous);
    assert_eq!(
        report.restrictions[0],
        "steps that would leave the model's boundary are left out: firing the timer 0"
    );
}

#[test]
fn a_pass_is_not_vacuous_if_only_the_history_changes() {
    let sender = script(&[(0, Start, &[Set(0), Set(1)]), (0, Timer(0), &[Send(9, 3)])]);
    let model = lossy([sender]).record_msg_out(|_, history, it| Some(history | &[*it.msg].into()));
    let check = actors(model)
        .always("few", |_, sent| sent.len() < 2)
        .partial_synchrony();
    let report = checked(&check.postpone("others", |timer| *timer == 1));
    assert_eq!(report.outcome(), Outcome::AsExpected);
}

#[test]
fn a_pass_is_vacuous_if_the_restrictions_remove_every_step() {
    let bounded = checked(&below_3().bound(|count| *count == 0));
    let postponed = checked(&below_3().postpone("ticks", |_| true));
    bounded.restrictions[0].assert_contains("size are left out: firing the timer 0");
    postponed.restrictions[0].assert_contains("ticks start at stabilisation");
    for report in [bounded, postponed] {
        assert!(property(&report, "below 3").vacuous);
        assert_ne!(report.outcome(), Outcome::AsExpected);
        assert!(report.restrictions.contains(&"never fired: 0".to_owned()));
    }
}

#[test]
fn a_restriction_without_effect_is_reported() {
    let check = timed(counter(false))
        .bound(|count| *count < 9)
        .postpone("heartbeats", |timer| *timer == 7)
        .due(|_, _, _| true);
    let expected = [
        "no step would exceed the model's size",
        "postponing heartbeats delays no timer",
        "`due` holds back no timer",
    ];
    assert_eq!(checked(&check.liveness(reaches_5())).restrictions, expected);
}

#[test]
fn a_timer_that_is_never_due_is_named() {
    let check = || timed(counter(true)).liveness(reaches_5());
    assert_eq!(property(&checked(&check()), GOAL).holds, Some(false));
    let hidden = checked(&check().due(|_, _, timer| *timer != 1));
    assert_eq!(property(&hidden, GOAL).holds, Some(true));
    let expected = [
        "`due` holds back the timer 1",
        "never fired after stabilisation: 1",
    ];
    assert_eq!(hidden.restrictions, expected);
}

#[test]
fn a_second_call_adds_to_the_first() {
    let holds = |check: Check, name| property(&checked(&check), name).holds.unwrap();
    let bounded = below_3().bound(|count| *count < 3).bound(|_| true);
    assert!(holds(bounded, "below 3"));
    let postponed = below_3().postpone("ticks", |_| true);
    assert!(holds(postponed.postpone("none", |_| false), "below 3"));
    let due = timed(counter(true)).due(|_, _, timer| *timer != 1);
    assert!(holds(due.due(|_, _, _| true).liveness(reaches_5()), GOAL));
    let hasty = reaches_5().within(milliseconds(9)).within(milliseconds(99));
    assert!(!holds(timed(counter(false)).liveness(hasty), GOAL));
    let (src, dst) = (Id::from(9), Id::from(0));
    let asked = |it: Liveness<_>| it.with_client(milliseconds(1), [Envelope { src, dst, msg: 0 }]);
    let refusal = panic_of(|| asked(asked(reaches_5())));
    refusal.assert_contains("already has a client");
}

#[test]
fn tolerating_an_empty_list_is_vacuous() {
    for liveness in [
        reaches_5().tolerating(1, 0..0),
        reaches_5().tolerating_together(0..0),
    ] {
        let report = checked(&timed(counter(false).max_crashes(1)).liveness(liveness));
        let verdict = property(&report, GOAL);
        assert!(verdict.vacuous && report.outcome() != Outcome::AsExpected);
        verdict
            .reason
            .join("\n")
            .assert_contains("may stay down is empty");
    }
}

#[test]
fn one_message_arrives_on_staterights_default_network() {
    let model = |lossy_network| {
        let sender = script(&[(0, Start, &[Send(1, 0)])]);
        let receiver = script(&[(0, Message(0), &[Become(1)])]);
        actors(lossy([sender, receiver]).lossy_network(lossy_network))
            .partial_synchrony()
            .with_liveness(|it| it.eventually_always(GOAL, |all| all[1].1.is_power_of_two()))
    };
    model(LossyNetwork::No).assert_properties();
    let lost = model(LossyNetwork::Yes).check();
    assert_eq!(property(&lost, GOAL).holds, Some(false));
}
