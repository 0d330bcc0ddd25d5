//! Faulty models fail under default settings, and their corrected versions pass.

use std::process::ExitCode;

use quorate_checker::report::{Outcome, Report};
use quorate_checker::{
    AnyRounds, Beginning, Fairness, Liveness, ModelCheck, PartialSynchrony, Quorate, Running,
    actors,
};
use quorate_test_support::{Text, checking_output, output_of_test, with_captured_output};
use stateright::actor::{ActorModelAction, ActorModelState, Network};
use stateright::{Checker, Expectation, HasDiscoveries, Model, Property};

use crate::durations::GOAL;
use crate::sampling::settings;
use crate::scripted::Do::*;
use crate::scripted::On::*;
use crate::scripted::{ANY, Scripted, Scripts, addressed, lossy, script};
use crate::{panic_of, property};

type History = std::collections::BTreeSet<u8>;
type State = ActorModelState<Scripted, History>;
pub type Phased = ModelCheck<PartialSynchrony<Scripted, (), History>>;

fn holds(report: &Report, name: &str) -> Option<bool> {
    property(report, name).holds
}

fn first_reaches(value: u32) -> Liveness<Scripted> {
    Liveness::eventually_always(GOAL, move |it: &Running<'_, Scripted>| *it[0].1 >= value)
}

/// Counts to three, although its bound ends at one. `most` is what the invariant allows.
pub fn counter(most: u32, is_timed: bool, may_read_network: bool) -> Phased {
    let set = if is_timed { SetFor(0, 10, 20) } else { Set(0) };
    let counter = script(&[
        (0, Start, &[set]),
        (ANY, Timer(0), &[Increment, set]),
        (3, Timer(0), &[]),
    ]);
    let check = actors(lossy([counter]));
    let check = if may_read_network {
        let is_small = move |_: &Scripts, it: &State| *it.actor_states[0] <= most;
        let condition = quorate_checker::Condition::always(is_small);
        check.property(quorate_checker::Property::holds("small", condition))
    } else {
        check.always("small", move |it, _| *it[0] <= most)
    };
    let check = check.partial_synchrony().bound(|it| *it <= 1);
    check.liveness(first_reaches(3))
}

#[test]
fn an_invariant_is_checked_in_the_states_that_the_search_of_liveness_visits() {
    for (is_timed, may_read_network) in itertools::iproduct!([false, true], [false, true]) {
        let faulty = counter(2, is_timed, may_read_network).check();
        assert_eq!(holds(&faulty, "small"), Some(false), "{faulty:?}");
        counter(3, is_timed, may_read_network).assert_properties();
    }
}

/// A client that retries after each loss. It counts the losses, up to a boundary.
pub struct Retries {
    pub losses_max: u8,
}

impl Model for Retries {
    /// The losses, and whether the request is served.
    type State = (u8, bool);
    type Action = &'static str;

    fn init_states(&self) -> Vec<(u8, bool)> {
        vec![(0, false)]
    }

    fn actions(&self, &(losses, is_served): &(u8, bool), actions: &mut Vec<&'static str>) {
        if !is_served {
            actions.push("serve");
        }
        if !is_served && losses < self.losses_max {
            actions.push("lose");
        }
    }

    fn next_state(&self, &(losses, _): &(u8, bool), action: &'static str) -> Option<(u8, bool)> {
        Some((losses + u8::from(action == "lose"), action == "serve"))
    }

    fn within_boundary(&self, state: &(u8, bool)) -> bool {
        state.0 <= 5
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::eventually("served", |_, state: &(u8, bool)| {
            state.1
        })]
    }
}

#[test]
fn a_livelock_that_leaves_the_boundary_or_the_depth_bound_does_not_pass() {
    let check = |losses_max, depth| {
        let builder = Retries { losses_max }.quorate().target_max_depth(depth);
        builder.spawn_bfs().join().assert_properties();
    };
    for depth in [0, 4] {
        panic_of(|| check(u8::MAX, depth))
            .assert_contains_all(&["undecided", "liveness_within_bounds"]);
        check(1, depth);
    }
}

#[test]
fn an_invariant_that_finish_when_leaves_unchecked_does_not_pass() {
    let rules = script(&[(0, Start, &[Set(0)]), (ANY, Timer(0), &[Increment, Set(0)])]);
    let model = lossy([rules])
        .within_boundary(|_, it| *it.actor_states[0] <= 3000)
        .property(Expectation::Sometimes, "begins", |_, _| true)
        .property(Expectation::Always, "small", |_, it| {
            *it.actor_states[0] < 3000
        });
    let builder = model.quorate().finish_when(HasDiscoveries::Any);
    panic_of(|| builder.spawn_bfs().join().assert_properties()).assert_contains("finish_when");
}

/// A follower gives up (state 1) unless the leader's next heartbeat comes within `patience`.
pub fn heartbeats(patience: u16) -> Scripts {
    let wait = SetFor(0, patience, patience);
    let follower = script(&[
        (0, Start, &[wait]),
        (ANY, Message(0), &[Become(0), wait]),
        (ANY, Timer(0), &[Become(1)]),
    ]);
    let beat = SetFor(0, 100, 100);
    let leader = script(&[(0, Start, &[beat]), (0, Timer(0), &[Send(0, 0), beat])]);
    lossy([follower, leader])
}

/// The follower's timer is not restarted by a heartbeat, so it counts timeouts between two.
pub fn impatient(patience: u16) -> Phased {
    let wait = SetFor(0, patience, patience);
    let mut model = heartbeats(patience);
    model.actors[0] = script(&[
        (0, Start, &[wait]),
        (ANY, Message(0), &[Become(0)]),
        (ANY, Timer(0), &[Increment, wait]),
        (3, Timer(0), &[wait]),
    ]);
    let trusts = Liveness::eventually_always(GOAL, |it: &Running<'_, Scripted>| *it[0].1 < 3);
    actors(model).partial_synchrony().liveness(trusts)
}

#[test]
fn timers_obey_their_durations_without_being_asked() {
    assert_eq!(holds(&impatient(10).check(), GOAL), Some(false));
    let report = impatient(70).assert_properties();
    assert_eq!(report.worst_cases.len(), 1);
}

#[test]
fn one_timer_without_a_duration_does_not_turn_off_the_durations_of_the_others() {
    let tick = SetFor(0, 1, 1);
    for (count, unusable) in [(0, SetFor(1, 0, 5)), (0, Set(1)), (250, Set(1))] {
        let rules = script(&[
            (0, Start, &[tick]),
            (ANY, Timer(0), &[Increment, tick]),
            (count, Timer(0), &[unusable]),
            (count, Timer(1), &[Increment]),
        ]);
        let check = actors(lossy([rules])).partial_synchrony();
        let check = check.liveness(first_reaches(u32::from(count) + 1));
        let report = check.clone().check();
        assert_eq!(holds(&report, GOAL), None);
        let reason = property(&report, GOAL).reason.concat();
        reason.assert_contains_all(&["The timer 1 has no", "`ModelCheck::timers_take_turns`"]);
        check.timers_take_turns().assert_properties();
    }
}

#[test]
fn a_search_by_ticks_does_not_grow_with_the_unit_of_time() {
    let states = |unit: u16| {
        let mut model = heartbeats(3 * unit);
        let beat = SetFor(0, 2 * unit, 2 * unit);
        model.actors[1] = script(&[(0, Start, &[beat]), (0, Timer(0), &[Send(0, 0), beat])]);
        let check = actors(model).leads_to(
            GOAL,
            |_, it| *it.actor_states[0] == 1,
            |_, it| *it.actor_states[0] == 0,
        );
        let report = check
            .partial_synchrony()
            .with_durations()
            .assert_properties();
        report.states.unique
    };
    assert_eq!(states(7), states(1));
}

#[test]
fn the_command_line_is_undecided_if_a_search_omits_the_demand_for_all_rounds() {
    with_captured_output(|| {
        let check = actors(lossy([script(&[])]))
            .invariant("true", |it| it.history(|_| true))
            .partial_synchrony()
            .rounds(|_| 0, |own| *own)
            .any_rounds(AnyRounds::with_period(1), |it| it);
        let full = ["model", "check", "--search", "full"];
        assert_eq!(check.clone().main_with_args(full), ExitCode::from(3));
        assert_eq!(check.main_with_args(["model", "check"]), ExitCode::SUCCESS);
    });
}

#[test]
fn a_confirmation_of_liveness_decides_the_models_own_eventually_too() {
    let confirm = |goal: fn(&Scripts, &State) -> bool| {
        let rules = script(&[
            (0, Start, &[SetFor(0, 10, 20)]),
            (0, Timer(0), &[Become(1)]),
        ]);
        actors(lossy([rules]).property(Expectation::Eventually, "own", goal))
            .always("true", |_, _| true)
            .partial_synchrony()
            .with_durations()
            .liveness(first_reaches(1))
            .assert_liveness_with_stateright()
    };
    panic_of(|| confirm(|_, it| *it.actor_states[0] == 2)).assert_contains("own: violated");
    let report = confirm(|_, it| *it.actor_states[0] == 1);
    (property(&report, "own").reason.concat()).assert_contains("Only Quorate's engine");
}

/// Each actor of `beacons` keeps telling the others to be ready.
pub fn announced(beacons: &[usize]) -> Phased {
    let actor = |me: usize| {
        let mut rules = script(&[(0, Message(0), &[Become(1)])]);
        if beacons.contains(&me) {
            let beat = SetFor(0, 10, 10);
            let tell = vec![Become(1), Send(0, 0), Send(1, 0), Send(2, 0), beat];
            rules
                .0
                .extend([((0, Start), vec![beat]), ((ANY, Timer(0)), tell)]);
        }
        rules
    };
    let are_ready = |all: &Running<'_, Scripted>| all.iter().all(|it| *it.1 == 1);
    actors(lossy([0, 1, 2].map(actor)).max_crashes(1))
        .partial_synchrony()
        .with_durations()
        .liveness(Liveness::eventually_always(GOAL, are_ready).tolerating(1, 0..3))
}

#[test]
fn a_broken_link_does_not_use_up_a_tolerated_crash() {
    assert_eq!(holds(&announced(&[0]).check(), GOAL), Some(false));
    let with_link = announced(&[0]).broken_link(1, 2).check();
    assert_eq!(holds(&with_link, GOAL), Some(false));
    announced(&[0, 1, 2]).broken_link(1, 2).assert_properties();
}

#[test]
fn a_deaf_actor_receives_its_own_messages() {
    let relay = script(&[
        (0, Start, &[SetFor(0, 10, 10)]),
        (0, Timer(0), &[Send(1, 0), SetFor(0, 10, 10)]),
        (0, Message(0), &[Send(0, 1)]),
    ]);
    let listener = script(&[(0, Message(1), &[Become(1)])]);
    let check = actors(lossy([listener, relay])).partial_synchrony();
    check.liveness(first_reaches(1)).deaf(1).assert_properties();
}

/// Spins between 0 and 1, or finishes in 2.
struct Spinner;

impl Model for Spinner {
    type State = u8;
    type Action = &'static str;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, state: &u8, actions: &mut Vec<&'static str>) {
        if *state < 2 {
            actions.extend(["spin", "finish"]);
        }
    }

    fn next_state(&self, state: &u8, action: &'static str) -> Option<u8> {
        Some(if action == "spin" { 1 - state } else { 2 })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::eventually(GOAL, |_, state| *state == 2)]
    }
}

#[test]
fn overlapping_fairness_assumptions_mean_what_they_mean_in_tla() {
    let weak = |names: &'static [&'static str]| {
        Fairness::weak("some", |_: &Spinner, it| names.contains(it).then_some(0))
    };
    let verdict = |first, second| {
        let check = ModelCheck::new(Spinner).fairness(weak(first));
        holds(&check.fairness(weak(second)).check(), GOAL)
    };
    assert_eq!(verdict(&["spin"], &["spin", "finish"]), Some(false));
    assert_eq!(verdict(&["spin", "finish"], &["spin"]), Some(false));
    assert_eq!(verdict(&["spin", "finish"], &["finish"]), Some(true));
}

#[test]
fn fairness_of_one_random_option_does_not_make_the_default_demand_the_other() {
    let coin = script(&[
        (0, Start, &[Choose(0, 1)]),
        (0, Random(0), &[Become(1), Choose(0, 1)]),
        (1, Random(0), &[Become(0), Choose(0, 1)]),
        (ANY, Random(1), &[Become(2)]),
    ]);
    let verdict = |option: u8| {
        let model = lossy([coin.clone()]).property(Expectation::Eventually, GOAL, |_, it| {
            *it.actor_states[0] == 2
        });
        let own = Fairness::weak("one option", move |_, action| {
            matches!(action, ActorModelAction::SelectRandom { random, .. } if *random == option)
                .then_some(0)
        });
        holds(&actors(model).fairness(own).check(), GOAL)
    };
    assert_eq!([verdict(0), verdict(1)], [Some(false), Some(true)]);
}

#[test]
fn the_switch_tells_apart_late_states_that_differ_only_in_whose_timer_is_set() {
    // The two states have the same hash. They come after the first 4,096, which are all compared.
    for last in 5000..5004 {
        assert!(late_collision::is_found(last), "{last}");
    }
}

mod late_collision {
    use std::borrow::Cow;

    use quorate_checker::Quorate;
    use stateright::actor::{Actor, ActorModel, Id, Network, Out, model_timeout};
    use stateright::{Checker, Expectation};

    /// Actor 0 counts, and then lets either actor 1 or actor 2 set a timer.
    struct Counter(u32);

    impl Actor for Counter {
        type Msg = ();
        type Timer = ();
        type State = u32;
        type Storage = ();
        type Random = usize;

        fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> u32 {
            if id == Id::from(0) {
                out.choose_random("next", vec![0]);
            }
            0
        }

        fn on_random(&self, _: Id, count: &mut Cow<u32>, to: &usize, out: &mut Out<Self>) {
            if *to > 0 {
                return out.send(Id::from(*to), ());
            }
            *count.to_mut() += 1;
            out.choose_random(
                "next",
                if **count < self.0 {
                    vec![0]
                } else {
                    vec![1, 2]
                },
            );
        }

        fn on_msg(&self, _: Id, _: &mut Cow<u32>, _: Id, (): (), out: &mut Out<Self>) {
            out.set_timer((), model_timeout());
        }

        fn on_timeout(&self, id: Id, state: &mut Cow<u32>, (): &(), _: &mut Out<Self>) {
            *state.to_mut() = usize::from(id) as u32;
        }
    }

    pub fn is_found(last: u32) -> bool {
        let model = ActorModel::new((), ())
            .actors([0; 3].map(|_| Counter(last)))
            .init_network(Network::new_unordered_nonduplicating([]))
            .property(Expectation::Always, "2 is idle", |_, it| {
                *it.actor_states[2] == 0
            });
        let checker = model.quorate().spawn_bfs().join();
        checker.discovery("2 is idle").is_some()
    }
}

#[test]
fn a_sample_describes_a_goal_that_is_never_reached() {
    let check = actors(lossy([script(&[(0, Start, &[SetFor(0, 10, 10)])])]))
        .describe_violation(GOAL, |it| vec![format!("It stays at {}.", it[0].1)])
        .partial_synchrony()
        .with_durations()
        .liveness(first_reaches(1));
    let report = check
        .sample(&settings([1, 1], &[Beginning::Start]))
        .unwrap();
    assert_eq!(report.outcome(), Outcome::NotAsExpected);
    (serde_json::to_string(&report).unwrap()).assert_contains("It stays at 0.");
}

#[test]
fn a_printed_run_shows_a_timer_that_is_set_again_as_it_expires() {
    for (set, words) in [
        (Set(0), "sets the timer 0"),
        (SetFor(0, 10, 20), "sets the timer 0 to expire"),
    ] {
        let rules = script(&[(0, Start, &[set]), (ANY, Timer(0), &[Increment, set])]);
        let report = actors(lossy([rules]))
            .always("small", |it, _| *it[0] < 1)
            .partial_synchrony()
            .postpone("all", |_| true)
            .safety_after_stabilisation();
        let report = if matches!(set, Set(_)) {
            report.check()
        } else {
            report.with_durations().check()
        };
        let run = property(&report, "small").counterexample.as_ref().unwrap();
        run.narrated().concat().assert_contains(words);
    }
}

#[test]
fn symmetric_actors_may_list_their_random_options_in_different_orders() {
    let actor = |one, other| {
        script(&[
            (0, Start, &[Choose(one, other)]),
            (0, Random(0), &[Become(1), Choose(one, other)]),
            (ANY, Random(1), &[Become(2)]),
        ])
    };
    let check = actors(lossy([actor(0, 1), actor(1, 0), actor(0, 1)]))
        .invariant("small", |it| it.each_actor(|own| *own, |own, _| *own <= 2))
        .partial_synchrony()
        .interchangeable_by(0..3, |it| it);
    for report in [
        check.clone().assert_properties(),
        check.assert_with_stateright(),
    ] {
        let symmetry = report.symmetry.unwrap();
        assert!(!symmetry.contains("not used"), "{symmetry}");
    }
}

#[test]
fn a_vacuous_goal_without_a_trigger_is_not_blamed_on_its_trigger() {
    checking_output(
        || {
            let check = counter(3, true, false);
            let check = check.liveness(Liveness::eventually_always("idle", |_| true));
            assert_ne!(check.main_with_args(["counter"]), ExitCode::SUCCESS);
        },
        |text| {
            text.assert_contains_all(&["idle (vacuous)", "no run waits for its goal"]);
            text.assert_lacks("never occurs");
        },
    );
}

/// Runs each command line in turn. [`the_command_line_says_what_it_has_done`] reads the output.
#[test]
fn each_of_these_command_lines_has_its_exit_status() {
    with_captured_output(|| {
        let run = |check: Phased, status: u8, line: &str| {
            println!("$ {line}");
            let words = std::iter::once("model").chain(line.split(' '));
            assert_eq!(
                check.main_with_args(words),
                ExitCode::from(status),
                "{line}"
            );
        };
        let saver = script(&[
            (0, Start, &[Save]),
            (0, Message(0), &[Become(1), Save]),
            (1, Start, &[Become(2)]),
        ]);
        let crashes = || {
            let model = lossy([saver.clone()]).max_crashes(1);
            model.init_network(Network::new_unordered_duplicating([addressed(1, 0, 0)]))
        };
        let without_crashes = crashes().within_boundary(|_, it| !it.crashed[0]);
        let check = actors(without_crashes).always("no restart", |it, _| *it[0] < 2);
        run(check.ignore_network().partial_synchrony(), 0, "check");
        let linked = || announced(&[0, 1, 2]).broken_link(1, 2);
        run(linked(), 0, "simulate --seeds 3");
        run(linked(), 0, "check --engine stateright --confirm-liveness");
        run(linked(), 3, "simulate --seeds 1000000000 --time 1");
        let deadlock = actors(crashes()).deadlock_free(|_, _| true);
        run(deadlock.partial_synchrony(), 3, "--engine stateright");
    });
}

#[test]
fn the_command_line_says_what_it_has_done() {
    let output = output_of_test("wrong_passes::each_of_these_command_lines_has_its_exit_status");
    let output = itertools::Itertools::join(&mut output.split_whitespace(), " ");
    let [_, crashes, simulated, confirmed, limited, deadlock] =
        Vec::from_iter(output.split("$ "))[..]
    else {
        panic!("{output}");
    };
    assert!(!output.contains("violated: no restart"), "{crashes}");
    simulated.assert_contains("actor 1 and actor 2 cannot reach each other");
    assert!(!output.contains("does not use broken links"), "{confirmed}");
    limited.assert_contains("a limit has stopped the simulation");
    deadlock.assert_contains("check it with the default engine");
}
