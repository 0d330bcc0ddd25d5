//! Liveness from every tuple: each condition of the method on a protocol that fails it, and on a twin
//! that does not.

use quorate::protocol::ProcessId;
use quorate_checker::report::{Outcome, PropertyReport, Report, RunReport, Stop};
use quorate_checker::{Condition, Search, Settings};
use quorate_system::scoped::{All, pairs, processes, running_eventually_always};
use quorate_system::{
    Disk, Environment, FullLinks, NetworkKind, ProtocolCheck, ProtocolState, Settling,
};
use quorate_test_support::Text;

use crate::tabled::Do::{Become, Emit, Increment, Reply, Save, SaveAndReport, Send};
use crate::tabled::On::{Durable, Message, Request};
use crate::tabled::{
    ANY, CAMPAIGN, Case, DELIVERIES_END, Do, Model, RETRIED, Rule, SUSPICION, State, TICK, TOCK,
    Table, settings, value,
};
use crate::{panic_of, property};

const GOAL: &str = "goal";
const FIRST: ProcessId = ProcessId(0);
const CAUSES_ITSELF: &str = "Deliveries may never end, because this step can cause itself";
const DROPPED: &str = "A step makes the trigger false before the goal is reached";

fn has(state: &State, process: usize, wanted: u16) -> bool {
    value(&state.processes[process]) == Some(wanted)
}

/// A process eventually keeps a value.
fn keeps(process: usize, wanted: u16) -> Condition<Model> {
    Condition::eventually_always(move |_, state| has(state, process, wanted))
}

/// The first running process eventually keeps a value. The search forgets the view for this goal.
fn first_keeps(wanted: u16) -> Condition<Model> {
    running_eventually_always(move |running| value(running[0]) == Some(wanted))
}

/// Each running process eventually stays at or above a value.
fn all_reach(least: u16) -> Condition<Model> {
    running_eventually_always(move |running| running.iter().all(|it| value(it) >= Some(least)))
}

/// Value 1 of a process leads to its value 2.
fn proceeds(process: usize) -> Condition<Model> {
    Condition::leads_to(
        1,
        move |_, state, _| has(state, process, 1),
        move |_, state, _| has(state, process, 2),
    )
}

/// Two different processes. The first gets request 0, if a rule takes it.
fn pair(rules: &[Rule<'_>], goal: Condition<Model>) -> Case {
    let mut case = Case::new(&[0, 1], rules).with(GOAL, goal);
    let takes_request = rules.iter().any(|rule| rule.2 == Request(0));
    (case.client.requests).extend(takes_request.then_some((FIRST, 0)));
    case
}

#[track_caller]
fn from_tuples(case: &Case) -> Report {
    let report = case.check(Search::Subsumption);
    assert!(report.tuples.is_some(), "{:?}", report);
    report
}

/// Returns the most timeouts, and the most campaigns.
#[track_caller]
fn assert_holds(case: &Case) -> (u16, u16) {
    let report = from_tuples(case);
    let outcome = report.outcome();
    assert_eq!(outcome, Outcome::AsExpected, "{:?}", report);
    (report.settled[0].timeouts, report.settled[0].campaigns)
}

/// The actions after stabilisation: before the cycle, and on it.
#[track_caller]
fn tail(verdict: &PropertyReport) -> [Vec<String>; 2] {
    assert_eq!(verdict.holds, Some(false), "{verdict:?}");
    let RunReport { steps, cycle, .. } = verdict.counterexample.as_ref().unwrap();
    let stabilises = steps.iter().position(|it| it.action.contains("stabilis"));
    let (stable, cycle) = (stabilises.unwrap() + 1, cycle.unwrap());
    [&steps[stable..cycle], &steps[cycle..]]
        .map(|steps| steps.iter().map(|it| it.action.clone()).collect())
}

/// Returns the actions of the cycle. A dead end has none.
#[track_caller]
fn assert_violated(case: &Case) -> Vec<String> {
    let [_, cycle] = tail(property(&from_tuples(case), GOAL));
    cycle
}

#[track_caller]
fn assert_undecided(case: &Case, reason: &[&str]) -> Report {
    let report = from_tuples(case);
    let verdict = property(&report, GOAL);
    assert_eq!(verdict.holds, None, "{verdict:?}");
    verdict.reason.join("\n").assert_contains_all(reason);
    report
}

/// Returns the actions of the cycle.
#[track_caller]
fn assert_endless(case: &Case) -> Vec<String> {
    let report = assert_undecided(case, &["deliveries go on forever"]);
    let [_, cycle] = tail(property(&report, DELIVERIES_END));
    cycle
}

/// A timeout reaches the goal and sends message 0. These are the reactions to it and to its answer.
fn exchange(first: &[Do], second: &[Do]) -> Case {
    let rules: [Rule<'_>; 3] = [
        (0, 0, TICK, &[Become(1), Send(1, 0)]),
        (1, ANY, Message(0), first),
        (0, ANY, Message(1), second),
    ];
    pair(&rules, first_keeps(1))
}

#[test]
fn an_endless_exchange_after_stabilisation_is_a_violation_of_its_own() {
    assert_eq!(assert_endless(&exchange(&[Reply(1)], &[Reply(0)])).len(), 2);
    assert_holds(&exchange(&[Reply(1)], &[Reply(2)]));
}

#[test]
fn an_endless_exchange_is_shown_although_it_changes_a_view_that_the_search_forgets() {
    let case = exchange(&[Reply(1)], &[Emit, Reply(0)]);
    assert_eq!(assert_endless(&case).len(), 2);
}

#[test]
fn an_exchange_that_is_endless_only_while_a_message_is_delayed_is_no_violation() {
    let with = |on_stop: &[Do]| {
        let rules: [Rule<'_>; 4] = [
            (0, 0, TICK, &[Become(1), Send(1, 0), Send(1, 2)]),
            (1, 0, Message(0), &[Reply(1)]),
            (0, 1, Message(1), &[Reply(0)]),
            (1, 0, Message(2), on_stop),
        ];
        pair(&rules, keeps(0, 1))
    };
    let report = assert_undecided(&with(&[Become(1)]), &["while another message is delayed"]);
    let mut names = report.properties.iter().map(|it| it.name);
    assert!(!names.any(|name| name == DELIVERIES_END));
    assert_eq!(assert_endless(&with(&[])).len(), 2);
}

#[test]
fn deliveries_that_multiply_leave_the_goal_undecided() {
    let case = exchange(&[Reply(1), Reply(1)], &[Reply(0), Reply(0)]);
    assert_undecided(&case, &["without a timeout or a repeated state"]);
}

#[test]
fn messages_from_before_stabilisation_that_cause_themselves_leave_the_goal_undecided() {
    let answering = |answer| {
        let rules: [Rule<'_>; 4] = [
            (0, ANY, Request(0), &[Send(1, 0)]),
            (1, ANY, Message(0), &[Reply(1)]),
            (0, ANY, Message(1), &[Reply(answer)]),
            (0, 0, TICK, &[Become(1)]),
        ];
        pair(&rules, keeps(0, 1))
    };
    assert_undecided(&answering(0), &[CAUSES_ITSELF, "receives"]);
    assert_holds(&answering(2));
}

/// A request begins something on buffered disks, and a timer of the second process reaches the goal.
fn buffered(rules: &[Rule<'_>]) -> Case {
    let timer: Rule<'_> = (1, 0, TICK, &[Become(1)]);
    let mut case = pair(&[rules, &[timer]].concat(), keeps(1, 1));
    (case.environment.disk, case.environment.pending_max) = (Disk::Buffered, 1);
    case
}

#[test]
fn messages_that_cause_themselves_through_a_flush_leave_the_goal_undecided() {
    let answering = |answer| {
        buffered(&[
            (0, ANY, Request(0), &[Send(1, 0)]),
            (1, ANY, Message(0), &[Reply(1)]),
            (0, ANY, Message(1), &[Save, Reply(answer)]),
        ])
    };
    assert_undecided(&answering(0), &[CAUSES_ITSELF]);
    assert_holds(&answering(2));
}

#[test]
fn a_flush_that_causes_itself_leaves_the_goal_undecided() {
    let writing = |again: &[Do]| {
        buffered(&[
            (0, ANY, Request(0), &[SaveAndReport]),
            (0, ANY, Durable, again),
        ])
    };
    assert_undecided(&writing(&[SaveAndReport]), &[CAUSES_ITSELF]);
    assert_undecided(&writing(&[Send(1, 0), SaveAndReport]), &[CAUSES_ITSELF]);
    assert_holds(&writing(&[Save]));
}

#[test]
fn an_environment_that_cannot_settle_is_refused() {
    let changed = |change: fn(&mut Environment)| {
        let mut case = pair(&[(0, 0, TICK, &[Become(1), Save])], keeps(0, 1));
        change(&mut case.environment);
        case
    };
    let holds_up = changed(|it| {
        (it.network, it.link_max, it.full_links) = (NetworkKind::Fifo, 1, FullLinks::HoldUp);
    });
    for (case, needed) in [
        (holds_up, "--network set"),
        (changed(|it| it.drops = 1), "--drops 0"),
        (
            changed(|it| (it.crashes, it.recovery) = (1, false)),
            "--recovery true",
        ),
        (
            changed(|it| (it.partitions, it.heals) = (1, false)),
            "--heals true",
        ),
    ] {
        let message = panic_of(|| case.check(Search::Subsumption));
        message.assert_contains_all(&["--settles needs", needed]);
    }
    assert_holds(&changed(|it| (it.crashes, it.partitions) = (1, 1)));
}

#[test]
fn a_bound_on_timers_ends_at_stabilisation_and_safety_is_judged_within_it() {
    let up_to = |last: u16| {
        let rules = (0..last).map(|value| (0, value, TICK, &[Increment][..]));
        let is_within = Condition::always(|_, state| !has(state, 0, 2));
        let mut case = pair(&rules.collect::<Vec<_>>(), keeps(0, 3)).with("within", is_within);
        case.client.bound = Some(1);
        case
    };
    assert_eq!(assert_holds(&up_to(3)), (3, 0));
    assert!(assert_violated(&up_to(4)).is_empty());
}

const INVARIANT: &str = "invariant";

fn below(limit: u16) -> Condition<Model> {
    processes(All, move |it| value(it) < Some(limit))
}

/// Timers count to 5, but only to 2 before stabilisation.
fn counting(roles: &[u8], invariant: Condition<Model>) -> Case {
    let rules: Vec<_> = (0..5).map(|it| (0, it, TICK, &[Increment][..])).collect();
    let mut case = Case::new(roles, &rules).with(INVARIANT, invariant);
    case.client.bound = Some(2);
    case.with(GOAL, all_reach(5))
}

/// The number of steps after stabilisation in the counterexample of the invariant.
#[track_caller]
fn steps_to_violation(report: &Report) -> usize {
    let verdict = property(report, INVARIANT);
    assert_eq!(verdict.holds, Some(false), "{verdict:?}");
    let steps = &verdict.counterexample.as_ref().unwrap().steps;
    let stabilises = (steps.iter().rev()).position(|it| it.action.contains("stabilis"));
    stabilises.unwrap()
}

#[test]
fn an_invariant_of_processes_is_violated_beyond_the_bound_after_stabilisation() {
    let are_close = pairs(All, |one, other| {
        (value(one).zip(value(other))).is_none_or(|(one, other)| one.abs_diff(other) < 3)
    });
    for invariant in [below(3), are_close] {
        let case = counting(&[0, 0], invariant);
        for (case, search) in [
            (case.clone(), Search::Subsumption),
            (case.clone(), Search::Merging),
            (case.clone(), Search::Full),
            (case.symmetric(), Search::Subsumption),
        ] {
            let report = case.check(search);
            assert!(steps_to_violation(&report) > 0);
            assert_eq!(property(&report, GOAL).holds, Some(true));
        }
    }
}

#[test]
fn an_invariant_of_processes_is_evaluated_while_messages_are_in_flight() {
    let answered: &[Rule<'_>] = &[
        (0, 0, TICK, &[Become(2)]),
        (0, 2, TICK, &[Become(9), Send(1, 0)]),
        (1, 0, Message(0), &[Reply(1)]),
        (0, 9, Message(1), &[Become(1)]),
    ];
    let repeated: &[Rule<'_>] = &[
        (0, 0, TICK, &[Become(2)]),
        (0, 2, TICK, &[Become(1), Send(1, 0), Send(1, 0)]),
        (1, 0, Message(0), &[Become(9)]),
        (1, 9, Message(0), &[Become(1)]),
    ];
    for (rules, steps) in [(answered, 2), (repeated, 3)] {
        for goal in [first_keeps(1), keeps(0, 1)] {
            let mut case = pair(rules, goal).with(INVARIANT, below(9));
            case.client.bound = Some(1);
            assert_eq!(steps_to_violation(&from_tuples(&case)), steps);
        }
    }
}

#[test]
fn an_invariant_is_not_evaluated_on_a_process_that_stays_down() {
    let mut case = counting(&[0, 0], processes(All, |it| it.is_up()));
    case.settling = case.settling.tolerating(1, [FIRST]);
    for search in [Search::Subsumption, Search::Full] {
        assert_eq!(case.check(search).outcome(), Outcome::AsExpected);
    }
}

#[test]
fn a_verdict_says_if_it_leaves_out_states_after_stabilisation() {
    let reason = |case: Case| {
        let report = from_tuples(&case);
        let verdict = property(&report, INVARIANT);
        assert_eq!(verdict.holds, Some(true));
        verdict.reason.concat()
    };
    assert_eq!(reason(counting(&[0], below(6))), "");
    let of_pairs = reason(counting(&[0, 0], pairs(All, |_, _| true)));
    of_pairs.assert_contains("whenever no message is in flight");
    let opaque = counting(&[0], Condition::always(|_, state| !has(state, 0, 3)));
    let mut without_goal = counting(&[0], below(3));
    without_goal.properties.pop();
    for case in [opaque, without_goal] {
        assert_eq!(reason(case), "Checked only before stabilisation.");
    }
}

#[test]
fn a_message_that_is_spent_only_within_the_bound_arrives_after_stabilisation() {
    let reacting = |reaction: &[Do]| {
        let rules: [Rule<'_>; 4] = [
            (0, 0, TICK, &[Become(1), Save]),
            (1, ANY, TICK, &[Send(0, 0)]),
            (0, 1, TICK, &[Become(2)]),
            (0, 2, Message(0), reaction),
        ];
        let mut case = pair(&rules, keeps(0, 3));
        (case.client.bound, case.client.spent) = (Some(1), Some((0, 1)));
        case
    };
    assert_holds(&reacting(&[Become(3)]));
    assert!(!assert_violated(&reacting(&[])).is_empty());
}

#[test]
fn a_goal_that_is_reached_and_then_left_is_violated() {
    let rules: [Rule<'_>; 2] = [(0, 0, TICK, &[Become(1)]), (0, 1, TICK, &[Become(2)])];
    assert!(assert_violated(&pair(&rules, keeps(0, 1))).is_empty());
    assert_eq!(assert_holds(&pair(&rules[..1], keeps(0, 1))), (1, 0));
}

#[test]
fn a_goal_that_is_left_only_while_messages_are_in_flight_recurs_but_does_not_last() {
    let rules: [Rule<'_>; 4] = [
        (0, 0, TICK, &[Become(1), Send(1, 0)]),
        (0, 1, TICK, &[Send(1, 0)]),
        (1, 0, Message(0), &[Reply(1)]),
        (0, 1, Message(1), &[Become(0)]),
    ];
    for lasts in [keeps(0, 0), first_keeps(0)] {
        assert_eq!(assert_violated(&pair(&rules, lasts)).len(), 3);
    }
    for wanted in [0, 1] {
        let recurs = Condition::infinitely_often(move |_, state| has(state, 0, wanted));
        assert_holds(&pair(&rules, recurs));
    }
}

#[test]
fn an_eventual_goal_that_is_left_again_is_undecided() {
    let rules: [Rule<'_>; 2] = [(0, 0, TICK, &[Become(1)]), (0, 1, TICK, &[Become(2)])];
    let reaching = |wanted| {
        pair(
            &rules,
            Condition::eventually(move |_, it| has(it, 0, wanted)),
        )
    };
    assert_undecided(&reaching(1), &["may have reached it before"]);
    assert_holds(&reaching(2));
    assert_violated(&reaching(3));
}

#[test]
fn a_trigger_that_a_step_drops_leaves_the_goal_undecided() {
    let rules: [Rule<'_>; 3] = [
        (0, 0, TICK, &[Become(1)]),
        (0, 1, TICK, &[Become(2)]),
        (0, 1, Request(0), &[Become(3)]),
    ];
    assert_undecided(&pair(&rules, proceeds(0)), &[DROPPED]);
    assert_holds(&pair(&rules[..2], proceeds(0)));
}

#[test]
fn a_trigger_that_is_dropped_only_beyond_the_bound_leaves_the_goal_undecided() {
    let ending_at = |last| {
        let rules: [Rule<'_>; 3] = [
            (1, 0, TICK, &[Become(1)]),
            (0, 0, TICK, &[Become(1)]),
            (0, 1, TICK, &[Become(last)]),
        ];
        let mut case = pair(&rules, proceeds(0));
        case.client.bound = Some(1);
        case
    };
    assert_undecided(&ending_at(3), &[DROPPED]);
    assert_holds(&ending_at(2));
}

#[test]
fn a_trigger_that_a_crash_drops_leaves_the_goal_undecided() {
    let rules: [Rule<'_>; 2] = [
        (0, 0, Request(0), &[Become(1), Save]),
        (0, 1, TICK, &[Become(2)]),
    ];
    let is_saved = |state: &State| state.processes[0].durable == Some(1);
    let durable = Condition::leads_to(1, move |_, it, _| is_saved(it), |_, it, _| has(it, 0, 2));
    let [volatile, durable] = [proceeds(0), durable].map(|goal| {
        let mut case = pair(&rules, goal);
        case.environment.crashes = 1;
        case
    });
    assert_undecided(&volatile, &[DROPPED]);
    assert_holds(&durable);
}

#[test]
fn a_trigger_that_implies_its_goal_is_vacuous() {
    let rules: [Rule<'_>; 2] = [(0, 0, TICK, &[Become(1)]), (0, 1, TICK, &[Become(2)])];
    let implied = Condition::leads_to(1, |_, it, _| has(it, 0, 1), |_, it, _| !has(it, 0, 0));
    for (goal, is_vacuous) in [(implied, true), (proceeds(0), false)] {
        let report = from_tuples(&pair(&rules, goal));
        assert_eq!(property(&report, GOAL).vacuous, is_vacuous);
    }
}

#[test]
fn a_counter_that_grows_forever_leaves_the_goal_undecided_with_a_run() {
    let counting = |values| {
        let is_positive = Condition::eventually_always(|_, state| !has(state, 0, 0));
        let mut case = pair(&[(0, values, TICK, &[Increment])], is_positive);
        case.client.bound = Some(1);
        case
    };
    assert_undecided(&counting(ANY), &["a counter may grow forever", "stabilis"]);
    assert_holds(&counting(0));
}

#[test]
fn fail_fast_does_not_stop_at_an_undecided_goal() {
    let is_positive = Condition::eventually_always(|_, state| !has(state, 0, 0));
    let mut case = pair(&[(0, ANY, TICK, &[Increment])], is_positive);
    case.client.bound = Some(5);
    let case = case.with(
        "second",
        processes(All, |it| it.id == FIRST || value(it) == Some(0)),
    );
    let mut settings = settings(Search::Subsumption);
    settings.fails_fast = true;
    let report = case.check_with(&settings);
    assert_eq!(report.stopped, None);
    let verdicts = [GOAL, "second"].map(|name| property(&report, name).holds);
    assert_eq!(verdicts, [None, Some(true)]);
}

#[test]
fn a_queue_beyond_its_limit_ends_each_search_of_an_infinite_model_with_a_run() {
    let name = quorate_checker::Growth::WITHIN_LIMITS;
    let case = Case::new(&[0, 1], &[(0, ANY, TICK, &[Increment])])
        .with("any", processes(All, |_| true))
        .with(name, processes(All, |it| value(it) < Some(3)));
    for search in [Search::Full, Search::Subsumption, Search::Merging] {
        let report = case.check(search);
        let run = property(&report, name).counterexample.as_ref();
        assert_eq!(run.unwrap().steps.len(), 3);
    }
}

#[test]
fn each_search_shows_the_step_and_the_process_that_grow_without_bound() {
    // The values of the other processes make the search large enough to be watched.
    let mut case = Case::new(&[0, 1, 1, 1], &[(0, ANY, TICK, &[Increment])]);
    (case.table.rules).extend((0..6).map(|value| ((1, value, TICK), vec![Increment])));
    let case = case.with("any", processes(All, |_| true));
    for search in [Search::Full, Search::Subsumption, Search::Merging] {
        let report = case.check_with(&Settings {
            stops_at_growth: true,
            ..settings(search)
        });
        assert_eq!(report.stopped, Some(Stop::Growth));
        let parts = report.growth.join("\n");
        let (run, growing) = parts.split_once("keeps changing").expect(&parts);
        run.assert_contains_all(&["process 0", " times)"]);
        growing.assert_contains("process 0");
        growing.assert_lacks("process 1");
    }
}

#[test]
fn a_violation_that_only_merged_states_reach_is_not_reported() {
    let sending = |second: &[Do]| {
        let rules: [Rule<'_>; 4] = [
            (0, 0, TICK, &[Become(1), Send(1, 0)]),
            (0, 0, TOCK, second),
            (1, 0, Message(0), &[Become(1)]),
            (1, 1, Message(1), &[Become(2)]),
        ];
        let avoids = Condition::eventually_always(|_, state| !has(state, 1, 2));
        pair(&rules, avoids)
    };
    let either = sending(&[Become(1), Send(1, 1)]);
    let merged = either.check(Search::Merging);
    assert!(merged.tuples > from_tuples(&either).tuples);
    assert_eq!(property(&merged, GOAL).holds, Some(true));
    assert_eq!(merged.settled.len(), 1);
    let both = sending(&[Become(1), Send(1, 0), Send(1, 1)]);
    tail(property(&both.check(Search::Merging), GOAL));
}

#[test]
fn only_a_fair_cycle_is_a_violation() {
    let with = |on_tock: &[Do]| {
        let rules: [Rule<'_>; 3] = [
            (0, 0, TICK, &[Become(1)]),
            (0, 1, TICK, &[Become(0)]),
            (0, 1, TOCK, on_tock),
        ];
        pair(&rules, keeps(0, 2))
    };
    assert_holds(&with(&[Become(2)]));
    let mut cycle = assert_violated(&with(&[Become(0)]));
    cycle.sort();
    cycle.dedup();
    assert_eq!(cycle.len(), 2, "both timers fire");
}

/// A request gives a process of role 0 the value 1, and message 1 gives it the value 2. Timers wait
/// for stabilisation. The goal is that all processes have the value 2.
fn with_token(roles: &[u8], rules: &[Rule<'_>]) -> Case {
    let common: [Rule<'_>; 3] = [
        (0, 0, Request(0), &[Become(1)]),
        (0, 0, Message(0), &[Become(1)]),
        (0, ANY, Message(1), &[Become(2)]),
    ];
    let mut case = Case::new(roles, &[&common, rules].concat()).with(GOAL, all_reach(2));
    case.client.requests = case.table.with_role(0).map(|id| (id, 0)).collect();
    case.client.bound = Some(0);
    case.symmetric()
}

#[test]
fn a_cycle_that_is_fair_because_interchangeable_processes_alternate_is_a_violation() {
    let ending_by = |timer| {
        let rules: [Rule<'_>; 2] = [
            (0, 1, TICK, &[Become(0), Send(0, 0)]),
            (0, 0, timer, &[Become(2), Send(0, 1)]),
        ];
        with_token(&[0, 0], &rules)
    };
    assert_eq!(assert_violated(&ending_by(TICK)).len(), 4);
    assert_holds(&ending_by(TOCK));
}

#[test]
fn a_process_that_cannot_campaign_whenever_it_has_its_turn_is_passed_over_forever() {
    let rules: [Rule<'_>; 4] = [
        (0, 1, CAMPAIGN, &[Become(0), Send(0, 0), Send(1, 0)]),
        (1, 0, CAMPAIGN, &[Become(2), Send(0, 1)]),
        (1, 0, Message(0), &[Become(1)]),
        (1, 1, Message(0), &[Become(0)]),
    ];
    assert_eq!(assert_violated(&with_token(&[0, 1, 0], &rules)).len(), 6);
    assert_holds(&with_token(&[0, 1, 0], &rules[..2]));
}

#[test]
fn a_timer_that_only_changes_a_forgotten_view_does_not_hide_a_dead_end() {
    let rules: [Rule<'_>; 2] = [(0, 0, TICK, &[Become(1)]), (0, 1, TICK, &[Emit])];
    assert!(assert_violated(&pair(&rules, first_keeps(2))).is_empty());
    assert_holds(&pair(&rules, first_keeps(1)));
}

#[test]
fn the_counts_are_those_of_the_longest_run() {
    let rules: [Rule<'_>; 3] = [
        (0, 0, CAMPAIGN, &[Become(1)]),
        (0, 1, TICK, &[Become(2)]),
        (0, 0, TOCK, &[Become(2)]),
    ];
    let case = Case::new(&[0, 0, 0], &rules).with(GOAL, all_reach(2));
    assert_eq!(assert_holds(&case), (6, 3));
    assert_eq!(assert_holds(&case.symmetric()), (6, 3));
}

#[test]
fn a_process_that_is_outside_an_exchange_gets_its_messages_in_every_order() {
    let ending_at = |last| {
        let rules: [Rule<'_>; 6] = [
            (1, 0, TICK, &[Become(1)]),
            (1, 1, TICK, &[Become(2), Send(0, 0), Send(0, 1)]),
            (0, 0, Message(0), &[Become(1)]),
            (0, 1, Message(1), &[Become(3)]),
            (0, 0, Message(1), &[Become(2)]),
            (0, 2, Message(0), &[Become(last)]),
        ];
        let mut case = pair(&rules, first_keeps(3));
        case.client.bound = Some(1);
        case
    };
    assert_violated(&ending_at(4));
    assert_holds(&ending_at(3));
}

/// Three interchangeable processes, of which any one gets request 0.
fn three(rules: &[Rule<'_>], goal: Condition<Model>) -> Case {
    let mut case = Case::new(&[0, 0, 0], rules).with(GOAL, goal).symmetric();
    case.client.requests = (0..3).map(|id| (ProcessId(id), 0)).collect();
    case
}

#[test]
fn a_goal_that_names_an_interchangeable_process_is_judged_for_that_process() {
    // The representative of an orbit depends on hashes, so several values are tried.
    for (named, marked) in (0..3).flat_map(|named| (1..5).map(move |marked| (named, marked))) {
        let avoids = || Condition::eventually_always(move |_, it| !has(it, named, marked));
        let rules: [Rule<'_>; 2] = [
            (0, 0, Request(0), &[Become(marked)]),
            (0, marked, TICK, &[Become(0)]),
        ];
        assert_violated(&three(&rules[..1], avoids()));
        assert_holds(&three(&rules, avoids()));
    }
}

#[test]
fn a_goal_that_names_a_process_is_judged_while_messages_are_in_flight() {
    for named in 0..3 {
        let rules: [Rule<'_>; 3] = [
            (0, 0, Request(0), &[Become(1)]),
            (0, 1, TICK, &[Become(2), Reply(0)]),
            (0, 2, Message(0), &[Become(1)]),
        ];
        let avoids = Condition::eventually_always(move |_, it| !has(it, named, 2));
        let mut case = three(&rules, avoids);
        case.client.bound = Some(0);
        assert_eq!(assert_violated(&case).len(), 2);
    }
}

#[test]
fn a_trigger_that_names_an_interchangeable_process_is_followed_for_that_process() {
    for named in 0..3 {
        let ending_at = |last| {
            let rules: [Rule<'_>; 2] = [
                (0, 0, Request(0), &[Become(1), SaveAndReport]),
                (0, 1, Durable, &[Become(last)]),
            ];
            let mut case = three(&rules, proceeds(named));
            case.environment.disk = Disk::Buffered;
            case
        };
        assert_undecided(&ending_at(3), &[DROPPED]);
        assert_holds(&ending_at(2));
    }
}

#[test]
fn a_violation_may_need_a_process_that_stays_down() {
    let rules: [Rule<'_>; 3] = [
        (0, ANY, TICK, &[Send(1, 0)]),
        (1, 0, Message(0), &[Become(1)]),
        (1, 0, SUSPICION, &[Become(1)]),
    ];
    let tolerating = |count, rules| {
        let is_told = running_eventually_always(|all| value(all[all.len() - 1]) == Some(1));
        let mut case = pair(rules, is_told);
        case.settling = case.settling.tolerating(count, [FIRST]);
        case
    };
    assert_holds(&tolerating(0, &rules[..2]));
    let report = from_tuples(&tolerating(1, &rules[..2]));
    let run = property(&report, GOAL).counterexample.as_ref();
    run.unwrap().steps[0]
        .action
        .assert_contains_all(&["process 0", "crash"]);
    assert_holds(&tolerating(1, &rules));
}

#[test]
fn only_a_retried_request_is_sure_to_be_made() {
    let mut case = pair(&[(0, 0, Request(RETRIED), &[Become(1)])], first_keeps(1));
    case.client.requests = vec![(FIRST, RETRIED)];
    assert_violated(&case);
    case.settling = case.settling.retrying(|request| *request == RETRIED);
    assert_holds(&case);
}

#[test]
fn the_tuples_include_those_after_a_request_or_a_flush_that_only_sends() {
    let by_request: &[Rule<'_>] = &[(0, 0, Request(RETRIED), &[Send(1, 0)])];
    let by_flush: &[Rule<'_>] = &[
        (0, 0, Request(RETRIED), &[SaveAndReport]),
        (0, 0, Durable, &[Send(1, 0), SaveAndReport]),
    ];
    for rules in [by_request, by_flush] {
        let others: [Rule<'_>; 2] = [(1, 0, Message(0), &[Become(1)]), (1, 0, TICK, &[Become(2)])];
        let is_unmoved = Condition::always(|_, state| !has(state, 1, 1));
        let mut case = pair(&[rules, &others].concat(), is_unmoved);
        case.client.requests = vec![(FIRST, RETRIED)];
        (case.environment.disk, case.environment.pending_max) = (Disk::Buffered, 1);
        assert_eq!(property(&from_tuples(&case), GOAL).holds, Some(false));
    }
}

#[test]
fn a_goal_that_reads_the_network_gets_the_full_search() {
    let sending_at = |value| {
        let is_silent = |state: &State| state.network.in_flight().next().is_none();
        let rules: [Rule<'_>; 1] = [(0, value, TICK, &[Become(1), Send(1, 0)])];
        pair(
            &rules,
            Condition::eventually_always(move |_, it| is_silent(it)),
        )
    };
    for (case, holds) in [(sending_at(0), true), (sending_at(ANY), false)] {
        let report = case.check(Search::Subsumption);
        assert_eq!(report.tuples, None);
        assert_eq!(property(&report, GOAL).holds, Some(holds));
    }
}

#[test]
fn a_goal_that_reads_the_network_is_undecided_with_symmetry() {
    let is_silent = |state: &State| state.network.in_flight().next().is_none();
    let goal = Condition::eventually_always(move |_, state| is_silent(state));
    let rules: [Rule<'_>; 1] = [(0, ANY, TICK, &[Become(1), Send(0, 0)])];
    let case = Case::new(&[0, 0], &rules).with(GOAL, goal).symmetric();
    let report = case.check(Search::Subsumption);
    let verdict = property(&report, GOAL);
    assert_eq!(verdict.holds, None);
    verdict.reason[0].assert_contains_all(&["reads the network", "without symmetry"]);
}

#[test]
fn a_panic_beyond_the_bound_fails_the_check_with_or_without_symmetry() {
    let rules: [Rule<'_>; 2] = [(0, 0, TICK, &[Become(1)]), (0, 1, TICK, &[Become(2)])];
    let goal = Condition::eventually_always(|_, state| {
        // Unlike a panic, this prints nothing.
        !has(state, 0, 2) || std::panic::resume_unwind(Box::new("too far"))
    });
    let mut case = Case::new(&[0, 0], &rules).with(GOAL, goal);
    case.client.bound = Some(1);
    assert!(case.check(Search::Subsumption).panic.is_some());
    let report = case.symmetric().check(Search::Subsumption);
    assert_ne!(report.outcome(), Outcome::AsExpected);
    property(&report, GOAL).reason[0].assert_contains("panicked: too far");
}

#[test]
fn a_protocol_check_that_settles_finds_a_missing_retransmission() {
    let rules: [Rule<'_>; 4] = [
        (0, 0, Request(0), &[Become(1), Save, Send(1, 0)]),
        (1, ANY, Message(0), &[Reply(1)]),
        (0, 1, Message(1), &[Become(2), Save]),
        (0, 1, TICK, &[Send(1, 0)]),
    ];
    let check = |rules| {
        let saved = |value| move |it: &ProtocolState<Table>| it.processes[0].durable == Some(value);
        ProtocolCheck::new(Table::new(&[0, 1], rules))
            .environment(Environment {
                crashes: 1,
                ..Environment::default()
            })
            .request(FIRST, 0)
            .leads_to(GOAL, saved(1), saved(2))
            .settles(Settling::default())
    };
    assert!(check(&rules).assert_properties().tuples.is_some());
    let [stem, cycle] = tail(property(&check(&rules[..3]).check(), GOAL));
    assert!(stem.is_empty() && cycle.is_empty());
}

#[test]
fn a_report_does_not_depend_on_the_number_of_threads() {
    let counts = (0..9).map(|value| (0, value, TICK, &[Increment][..]));
    let others: [Rule<'_>; 2] = [
        (0, 9, CAMPAIGN, &[Send(0, 0)]),
        (0, 8, Message(0), &[Become(10)]),
    ];
    let rules: Vec<_> = counts.chain(others).collect();
    let mut case = Case::new(&[0, 0, 0], &rules).with(GOAL, all_reach(9));
    case.settling = case.settling.tolerating(1, (0..3).map(ProcessId));
    let violated = case.clone().with("violated", all_reach(10));
    for case in [case.symmetric(), violated.clone().symmetric(), violated] {
        let [one, three] = [1, 3].map(|threads| {
            let mut settings = settings(Search::Subsumption);
            settings.threads = threads;
            let report = case.check_with(&settings);
            // Smaller graphs are left to one thread.
            assert!(report.settled[0].states > 250, "{:?}", report.settled);
            format!("{:?}", (report.properties, report.settled))
        });
        assert_eq!(one, three);
    }
}

#[test]
fn a_counter_that_ends_after_205_timeouts_reaches_its_goal() {
    let mut case = Case::new(&[0], &[(0, 205, TICK, &[]), (0, ANY, TICK, &[Increment])]);
    case.client.bound = Some(1);
    let goal =
        Condition::eventually_always(|_, state: &State| value(&state.processes[0]) == Some(205));
    let report = case.with("ends", goal).check(Search::Subsumption);
    assert_eq!(property(&report, "ends").holds, Some(true), "{report:?}");
}

#[test]
fn a_merged_search_that_a_limit_stops_names_the_invariants_that_it_suspects() {
    use std::sync::atomic::{AtomicBool, Ordering};
    static STOPS: AtomicBool = AtomicBool::new(false);
    let below = |most| {
        Condition::always(move |_, state: &State| {
            STOPS.fetch_or(has(state, 0, 20), Ordering::Relaxed);
            value(&state.processes[0]) < Some(most)
        })
    };
    let case = Case::new(&[0], &[(0, ANY, TICK, &[Increment])])
        .with("low", below(2))
        .with("high", below(60_000));
    let mut settings = settings(Search::Merging);
    settings.interrupt = Some(&STOPS);
    let report = case.check_with(&settings);
    let is_suspected = |name| {
        property(&report, name)
            .reason
            .concat()
            .contains("A merged state violates it")
    };
    assert_eq!(
        ["low", "high"].map(is_suspected),
        [true, false],
        "{report:?}"
    );
}

#[test]
fn a_step_property_says_that_it_is_checked_only_before_stabilisation() {
    let case = pair(&[(0, 0, TICK, &[Become(1)])], keeps(0, 1));
    let report = from_tuples(&case.with(
        "steps",
        quorate_system::scoped::process_steps(All, |_, _| true),
    ));
    assert_eq!(
        property(&report, "steps").reason,
        ["Checked only before stabilisation."]
    );
}

#[test]
fn an_invariant_that_prefers_one_of_24_arrangements_does_not_pass() {
    let mut case = Case::new(&[0; 4], &[(0, ANY, TICK, &[Increment])]).symmetric();
    case.client.bound = Some(3);
    for values in [[1, 3, 0, 2], [2, 1, 0, 3]] {
        let differs =
            Condition::always(move |_, state| !(0..4).all(|it| has(state, it, values[it])));
        for search in [Search::Subsumption, Search::Full] {
            let report = case.clone().with("other", differs.clone()).check(search);
            assert_eq!(report.outcome(), Outcome::NotAsExpected, "{search:?}");
        }
    }
}
