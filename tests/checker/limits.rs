//! Models that are just beyond a constant of the engine: long, wide and empty ones, and ones with
//! very unequal timers. No command may pass such a model if every run of it fails.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::process::ExitCode;

use quorate_checker::check::AnyModel;
use quorate_checker::report::Report;
use quorate_checker::{Liveness, ModelCheck, PartialSynchrony, Settings, Walks};
use quorate_test_support::{Text, output_of_test, with_captured_output};
use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, Id, LossyNetwork, Network, Out, model_timeout};

use crate::durations::milliseconds;
use crate::scripted::Do::{self, *};
use crate::scripted::On::*;
use crate::scripted::{ANY, Scripted, Scripts, script};

const PASSED: u8 = 0;
const FAILED: u8 = 1;
const UNDECIDED: u8 = 3;

type Check = ModelCheck<PartialSynchrony<Scripted, (), BTreeSet<u8>>>;

fn ordered<const N: usize>(actors: [Scripted; N]) -> Scripts {
    ActorModel::new((), BTreeSet::new())
        .actors(actors)
        .init_network(Network::new_ordered([]))
}

/// No actor may reach the state `bad`.
fn avoiding(model: Scripts, bad: u32) -> Check {
    quorate_checker::actors(model)
        .invariant("safe", |it| {
            it.each_actor(|own| *own, move |own, _| *own != bad)
        })
        .partial_synchrony()
}

fn timed(model: Scripts, goal: Liveness<Scripted>) -> Check {
    let check = quorate_checker::actors(model).partial_synchrony();
    check
        .with_durations()
        .timed_from_start()
        .assume_no_transient_faults()
        .liveness(goal)
}

fn last_actor(holds: fn(u32) -> bool) -> Liveness<Scripted> {
    Liveness::<Scripted>::eventually_always("goal", move |all| holds(*all[all.len() - 1].1))
}

/// Each item is a command with its exit status.
#[track_caller]
fn assert_statuses(check: impl Fn() -> Check, commands: &[(&str, u8)]) {
    for (command, status) in commands {
        let words = ["model"].into_iter().chain(command.split(' '));
        let found = check().main_with_args(words);
        assert_eq!(found, ExitCode::from(*status), "{command}");
    }
}

/// Actor 0 sends a heartbeat every 10 ms. Actor 1 enters state 1 after `timeout` ms regardless.
fn deposed_after(timeout: u16) -> Scripts {
    let beat = SetFor(0, 10, 10);
    ordered([
        script(&[(0, Start, &[beat]), (0, Timer(0), &[Send(1, 0), beat])]),
        script(&[
            (0, Start, &[SetFor(0, timeout, timeout)]),
            (0, Timer(0), &[Become(1)]),
        ]),
    ])
}

#[test]
fn a_walk_watches_a_goal_until_the_longest_timer_has_fired() {
    with_captured_output(|| {
        assert_statuses(
            || timed(deposed_after(200), last_actor(|own| own == 0)),
            &[
                ("check", FAILED),
                ("simulate --seeds 1 --steps 1", FAILED),
                ("sample --runs 4", UNDECIDED),
            ],
        );
    });
}

#[test]
fn a_timer_beyond_a_walks_patience_leaves_it_undecided_until_it_gets_more_steps() {
    with_captured_output(|| {
        assert_statuses(
            || timed(deposed_after(60_000), last_actor(|own| own == 0)),
            &[
                ("simulate --seeds 1 --steps 1", UNDECIDED),
                ("simulate --seeds 1 --steps 2000", FAILED),
            ],
        );
    });
}

#[test]
fn a_walk_that_gives_up_names_its_limit_and_its_seed() {
    let test =
        "limits::a_timer_beyond_a_walks_patience_leaves_it_undecided_until_it_gets_more_steps";
    let text = output_of_test(test).replace('\n', " ");
    text.assert_contains_all(&[
        "1 walk gave up after 10,000 steps",
        "--seed 0 --seeds 1",
        "UNDECIDED",
    ]);
}

/// A counter with a timer of 10 ms, which returns to 0 after `last` if that is given.
fn clock(last: Option<u8>) -> Scripts {
    let again = SetFor(0, 10, 10);
    let mut clock = script(&[(0, Start, &[again]), (ANY, Timer(0), &[Increment, again])]);
    clock
        .0
        .extend(last.map(|last| ((last, Timer(0)), vec![Become(0), again])));
    ordered([clock])
}

#[test]
fn a_goal_that_is_false_again_and_again_is_never_reached() {
    with_captured_output(|| {
        assert_statuses(
            || timed(clock(Some(1)), last_actor(|own| own == 0)),
            &[("check", FAILED), ("simulate --seeds 1 --steps 1", FAILED)],
        );
        // Only a walk that goes on after the goal has settled sees that it is lost.
        assert_statuses(
            || timed(clock(Some(99)), last_actor(|own| own != 99)),
            &[("check", FAILED), ("simulate --seeds 20", FAILED)],
        );
        // The states never repeat, so no walk can show a violation.
        assert_statuses(
            || timed(clock(None), last_actor(|own| own % 2 == 0)),
            &[("simulate --seeds 1 --steps 1", UNDECIDED)],
        );
    });
}

#[test]
fn a_goal_that_is_awaited_again_and_again_is_reached_each_time() {
    with_captured_output(|| {
        let goal = || Liveness::leads_to("goal", |all| *all[0].1 == 1, |all| *all[0].1 == 9);
        assert_statuses(
            || timed(clock(Some(9)), goal()),
            &[("check", PASSED), ("simulate --seeds 20", PASSED)],
        );
    });
}

#[test]
fn a_walk_waits_for_a_deadline_however_many_steps_that_takes() {
    with_captured_output(|| {
        let goal = |deadline| last_actor(|own| own > 12_000).within(milliseconds(deadline));
        let walk = "simulate --seeds 1 --steps 1";
        assert_statuses(|| timed(clock(None), goal(120_000)), &[(walk, FAILED)]);
        assert_statuses(|| timed(clock(None), goal(120_010)), &[(walk, PASSED)]);
    });
}

/// Actor 0 sends `count` equal messages, and then one that puts actor 1 into the state `count + 1`
/// if it has counted all others.
fn burst(count: usize, counts: bool) -> Scripts {
    let mut sends: Vec<Do> = vec![Send(1, 0); count];
    sends.push(Send(1, 1));
    let on_early: &[Do] = if counts { &[Increment] } else { &[] };
    ordered([
        script(&[(0, Start, &sends)]),
        script(&[(ANY, Message(0), on_early), (ANY, Message(1), &[Increment])]),
    ])
}

#[test]
fn a_walk_delivers_every_message_of_a_wide_burst() {
    with_captured_output(|| {
        let unordered = |mut model: Scripts| {
            model.init_network = Network::new_unordered_nonduplicating([]);
            model
        };
        let commands = [("check", FAILED), ("simulate --seeds 1", FAILED)];
        assert_statuses(|| avoiding(burst(40, true), 41), &commands);
        assert_statuses(|| avoiding(unordered(burst(40, true)), 41), &commands);
        // Ignored messages change no state, which must not end the walk.
        assert_statuses(|| avoiding(burst(400, false), 1), &commands);
        let lossy = || avoiding(burst(40, true).lossy_network(LossyNetwork::Yes), 41);
        assert_statuses(lossy, &[("simulate --seeds 50", FAILED)]);
    });
}

fn ping_pong() -> Scripts {
    ordered([
        script(&[
            (0, Start, &[Send(1, 0)]),
            (ANY, Message(0), &[Increment, Send(1, 0)]),
        ]),
        script(&[(ANY, Message(0), &[Increment, Send(0, 0)])]),
    ])
}

#[test]
fn a_long_exchange_without_a_timeout_is_followed_to_its_violation() {
    with_captured_output(|| {
        let check = |bad| {
            avoiding(ping_pong(), bad)
                .with_durations()
                .timed_from_start()
                .assume_no_transient_faults()
        };
        let commands = [
            ("check", FAILED),
            ("simulate --seeds 1", FAILED),
            ("sample --runs 1 --delay-ms 0", FAILED),
        ];
        assert_statuses(|| check(50), &commands);
        assert_statuses(
            || check(6000),
            &[("sample --runs 1 --delay-ms 0", UNDECIDED)],
        );
    });
}

#[test]
fn a_sample_names_the_limit_that_has_cut_a_run_short() {
    let test = "limits::a_long_exchange_without_a_timeout_is_followed_to_its_violation";
    let text = output_of_test(test).replace('\n', " ");
    text.assert_contains("10,000 steps at one instant");
}

#[test]
fn deliveries_that_never_end_do_not_pass_because_the_goal_holds() {
    with_captured_output(|| {
        assert_statuses(
            || timed(ping_pong(), last_actor(|own| own > 0)),
            &[("simulate --seeds 1 --steps 1", UNDECIDED)],
        );
    });
}

#[test]
fn a_search_with_more_messages_in_flight_than_it_follows_does_not_pass() {
    with_captured_output(|| {
        let goal = || last_actor(|own| own == 0);
        assert_statuses(|| timed(burst(250, true), goal()), &[("check", FAILED)]);
        assert_statuses(
            || timed(burst(300, true), goal()),
            &[("check", UNDECIDED), ("simulate --seeds 1", FAILED)],
        );
    });
}

#[test]
fn every_command_agrees_on_an_actor_that_does_nothing() {
    with_captured_output(|| {
        let idle = || ordered([script(&[])]);
        let commands = ["check", "simulate --seeds 2", "sample --runs 2"];
        let failing = commands.map(|command| (command, FAILED));
        assert_statuses(|| timed(idle(), last_actor(|own| own == 1)), &failing);
        assert_statuses(|| avoiding(idle(), 0).with_durations(), &failing);
    });
}

#[test]
fn a_trigger_that_comes_after_the_goal_has_settled_is_still_awaited() {
    with_captured_output(|| {
        let goal = || Liveness::leads_to("goal", |all| *all[0].1 >= 5, |all| *all[0].1 == 0);
        assert_statuses(
            || timed(clock(None), goal()),
            &[("simulate --seeds 4 --steps 1000", UNDECIDED)],
        );
    });
}

#[test]
fn deliveries_that_become_endless_after_the_goal_has_settled_do_not_pass() {
    with_captured_output(|| {
        let mut model = clock(None);
        let rules = &mut model.actors[0].0;
        rules.insert((5, Timer(0)), vec![Send(0, 0)]);
        rules.insert((5, Message(0)), vec![Send(0, 0)]);
        assert_statuses(
            || timed(model.clone(), last_actor(|own| own < 100)),
            &[
                ("check", FAILED),
                ("simulate --seeds 4 --steps 1000", UNDECIDED),
            ],
        );
    });
}

#[test]
fn a_sample_does_not_count_a_goal_that_is_lost_again_and_again() {
    with_captured_output(|| {
        let (long, short) = (SetFor(0, 1000, 1000), SetFor(0, 10, 10));
        let model = ordered([script(&[
            (0, Start, &[short]),
            (ANY, Timer(0), &[Increment, long]),
            (4, Timer(0), &[Become(0), short]),
        ])]);
        assert_statuses(
            || timed(model.clone(), last_actor(|own| own > 0)),
            &[("check", FAILED), ("sample --runs 2", UNDECIDED)],
        );
    });
}

#[test]
fn walks_pass_if_a_timer_is_out_of_reach_or_a_goal_is_never_false() {
    with_captured_output(|| {
        let check = || {
            avoiding(deposed_after(60_000), 1)
                .with_durations()
                .timed_from_start()
                .assume_no_transient_faults()
        };
        assert_statuses(check, &[("simulate --seeds 2 --steps 100", PASSED)]);
        let check = || timed(clock(Some(1)), last_actor(|_| true));
        assert_statuses(check, &[("simulate --seeds 2 --steps 100", PASSED)]);
    });
}

#[test]
fn each_such_pass_says_what_it_has_not_tested() {
    let test = "limits::walks_pass_if_a_timer_is_out_of_reach_or_a_goal_is_never_false";
    let text = output_of_test(test).replace('\n', " ");
    text.assert_contains_all(&["In 2 of 2 walks, the steps ran out", "but never awaited"]);
}

fn one_walk(check: &Check) -> Report {
    let settings = Settings {
        walks: Some(Walks {
            count: 1,
            steps: 5000,
        }),
        ..Settings::default()
    };
    let named = ("model", String::new(), serde_json::json!({}));
    check.check_instance(named, &settings)
}

#[test]
fn the_run_to_a_panic_is_shrunk_to_the_steps_that_it_needs() {
    with_captured_output(|| {
        let mut model = clock(None);
        model.actors = vec![model.actors[0].clone(); 4];
        let check = quorate_checker::actors(model).invariant("it", |it| {
            let view = |own: &u32| assert!(*own < 30, "the counter is at {own}");
            it.each_actor(view, |(), _| true)
        });
        let report = one_walk(&check.partial_synchrony());
        let panic = report.panic.as_ref().unwrap();
        assert_eq!(panic.message, "the counter is at 30");
        assert_eq!(panic.run.as_ref().unwrap().steps.len(), 30);
    });
}

#[test]
fn a_long_run_is_printed_without_its_repetitions() {
    let report = one_walk(&timed(deposed_after(2000), last_actor(|own| own == 0)));
    let run = crate::property(&report, "goal")
        .counterexample
        .as_ref()
        .unwrap();
    let lines = run.narrated();
    assert!(run.steps.len() > 400 && lines.len() < 40, "{lines:#?}");
    lines.join("\n").assert_contains_all(&[
        "steps that repeat earlier ones",
        "actor 1's state becomes 1",
        "repeat forever",
    ]);
}

#[test]
fn a_cycle_whose_history_repeats_only_after_many_laps_does_not_pass() {
    with_captured_output(|| {
        let check = |laps: u8| {
            let again = SetFor(0, 10, 10);
            let sender = script(&[(0, Start, &[again]), (0, Timer(0), &[Send(0, 0), again])]);
            let mut model = ordered([sender]).record_msg_out(|_, history, _| {
                let [count, laps] = [history.first()?, history.last()?];
                Some(BTreeSet::from([(count + 1) % laps, *laps]))
            });
            model.init_history = BTreeSet::from([0, laps]);
            let check = quorate_checker::actors(model)
                .invariant("counts", |it| it.history(|history| history.len() == 2));
            let check = check.partial_synchrony().with_durations();
            let goal = last_actor(|own| own == 1);
            check
                .timed_from_start()
                .assume_no_transient_faults()
                .liveness(goal)
        };
        assert_statuses(|| check(34), &[("check", FAILED)]);
    });
}

#[test]
fn that_cycle_is_found_by_another_search_which_says_why() {
    let test = "limits::a_cycle_whose_history_repeats_only_after_many_laps_does_not_pass";
    let text = output_of_test(test).replace('\n', " ");
    text.assert_contains("because the run for 'goal' cannot be replayed");
}

#[test]
fn a_cycle_whose_timers_drift_for_many_laps_does_not_pass() {
    with_captured_output(|| {
        // The second timer can fall behind the first by one millisecond in each lap.
        let check = |period: u16| {
            let (exact, drifting) = (SetFor(0, period, period), SetFor(0, period, period + 1));
            let model = ordered(
                [exact, drifting]
                    .map(|again| script(&[(0, Start, &[again]), (0, Timer(0), &[again])])),
            );
            timed(model, last_actor(|own| own == 1))
        };
        assert_statuses(|| check(5000), &[("check", FAILED)]);
    });
}

#[test]
fn a_lossy_network_that_is_first_used_beyond_the_probe_fails_a_goal() {
    with_captured_output(|| {
        let check = |silent_ticks| {
            let model = ActorModel::new((), ())
                .actor(LateSender(silent_ticks))
                .init_network(Network::new_unordered_duplicating([]))
                .lossy_network(LossyNetwork::Yes)
                .property(Expectation::Eventually, "goal", |_, state| {
                    state.actor_states[0].1
                });
            crate::property(&ModelCheck::new(model).check(), "goal").holds
        };
        assert_eq!(check(9_000), Some(true));
        assert_eq!(check(10_001), Some(false));
    });
}

#[test]
fn that_failure_says_which_fairness_is_assumed() {
    let test = "limits::a_lossy_network_that_is_first_used_beyond_the_probe_fails_a_goal";
    let text = output_of_test(test).replace('\n', " ");
    text.assert_contains("no message is in flight in the first 10,000 states");
}

/// Sends itself a message at every timeout, after this many silent ones.
#[derive(Clone)]
struct LateSender(u32);

impl Actor for LateSender {
    type Msg = ();
    type Timer = ();
    /// The silent timeouts so far, and whether a message has arrived.
    type State = (u32, bool);
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> Self::State {
        out.set_timer((), model_timeout());
        (0, false)
    }

    fn on_msg(&self, _: Id, state: &mut Cow<Self::State>, _: Id, (): (), _: &mut Out<Self>) {
        state.to_mut().1 = true;
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<Self::State>, (): &(), out: &mut Out<Self>) {
        if state.0 < self.0 {
            state.to_mut().0 += 1;
        } else {
            out.send(id, ());
        }
        out.set_timer((), model_timeout());
    }
}
