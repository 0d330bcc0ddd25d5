//! `quorate()` in place of `checker()`, and the property that a goal stays reachable.

use std::collections::BTreeSet;
use std::hash::{Hash, Hasher};
use std::time::Duration;

use quorate_checker::{Condition, ModelCheck, Property, Quorate, QuorateBuilder, actors};
use quorate_reference::{Case, Transport};
use quorate_test_support::{Text, output_of_test, with_captured_output};
use stateright::Expectation::{self, Always, Eventually, Sometimes};
use stateright::report::WriteReporter;
use stateright::util::HashableHashSet;
use stateright::{Checker, HasDiscoveries, Model};

use crate::{panic_of, property};

/// Starts in 0. An action names its target, and states from 100 on are outside the boundary. The
/// property "p" is about the state 9: it is never, sometimes or eventually reached.
#[derive(Clone, Debug)]
struct Graph(Vec<(u8, u8)>, Expectation);

impl Model for Graph {
    type State = u8;
    type Action = u8;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, state: &u8, actions: &mut Vec<u8>) {
        actions.extend(self.0.iter().filter(|it| it.0 == *state).map(|it| it.1));
    }

    fn next_state(&self, _: &u8, to: u8) -> Option<u8> {
        assert_ne!(to, 66, "a bug of the model");
        Some(to)
    }

    fn within_boundary(&self, state: &u8) -> bool {
        *state < 100
    }

    fn properties(&self) -> Vec<stateright::Property<Self>> {
        let condition = |it: &Self, state: &u8| (*state == 9) != (it.1 == Always);
        let (expectation, name) = (self.1.clone(), "p");
        vec![stateright::Property {
            expectation,
            name,
            condition,
        }]
    }
}

fn on(steps: &[(u8, u8)], expectation: Expectation) -> QuorateBuilder<Graph> {
    Graph(steps.to_vec(), expectation).quorate()
}

fn failure(builder: QuorateBuilder<Graph>) -> String {
    panic_of(|| builder.spawn_bfs().join().assert_properties())
}

fn counts<M: Model>(checker: impl Checker<M>) -> [usize; 3] {
    let it = checker.join();
    [it.unique_state_count(), it.state_count(), it.max_depth()]
}

fn random_steps(seed: u64) -> Vec<(u8, u8)> {
    let mut rng = fastrand::Rng::with_seed(seed);
    Vec::from_iter((0..rng.u8(10..40)).map(|_| (rng.u8(..10), rng.u8(..10))))
}

const CHAIN: [(u8, u8); 3] = [(0, 1), (1, 2), (2, 9)];

#[test]
fn counts_and_depth_bounds_are_those_of_stateright() {
    for seed in 0..100 {
        let mut steps = random_steps(seed);
        steps
            .iter_mut()
            .filter(|it| it.1 == 9)
            .for_each(|it| it.1 = 100);
        let (model, depth) = (Graph(steps, Always), seed as usize % 5);
        let theirs = model.clone().checker().target_max_depth(depth).spawn_bfs();
        let ours = model.quorate().threads(2).target_max_depth(depth);
        assert_eq!(counts(ours.spawn_bfs()), counts(theirs), "{seed}");
    }
}

#[test]
fn a_discovery_is_a_shortest_path_and_any_valid_one_can_be_asserted() {
    let steps = [(0, 1), (1, 2), (2, 9), (1, 9)];
    for expectation in [Always, Sometimes] {
        let mut report = Vec::new();
        let found = on(&steps, expectation).spawn_bfs();
        let found = found.join().report(&mut WriteReporter::new(&mut report));
        String::from_utf8(report)
            .unwrap()
            .assert_contains("Discovered \"p\"");
        assert_eq!(found.discovery("p").unwrap().into_states(), [0, 1, 9]);
        found.assert_discovery("p", vec![1, 2, 9]);
        panic_of(|| found.assert_discovery("p", vec![1, 2])).assert_contains("Invalid");
    }
    failure(on(&steps, Always)).assert_contains("Last state: 9");
    failure(on(&[], Sometimes)).assert_contains("not found");
}

#[test]
fn a_cycle_that_stateright_misses_is_part_of_the_discovery() {
    let steps = [(0, 1), (1, 2), (2, 1), (2, 9), (2, 3), (3, 1)];
    let theirs = Graph(steps.to_vec(), Eventually).checker().spawn_bfs();
    theirs.join().assert_properties();
    let found = on(&steps, Eventually).spawn_bfs().join();
    assert_eq!(found.discovery("p").unwrap().into_actions(), [1, 2, 1]);
    found.assert_discovery("p", vec![1, 2, 3, 1]);
    panic_of(|| found.assert_discovery("p", vec![1, 2])).assert_contains("Invalid");
    failure(on(&steps, Eventually)).assert_contains("cycle begins with action 2");
    failure(on(&[(0, 100)], Eventually)).assert_contains("ends at a bound");
}

#[test]
fn a_limit_on_states_or_time_fails_the_assertion_and_a_panic_fails_the_join() {
    let limited = |states| on(&CHAIN, Eventually).target_state_count(states);
    failure(limited(2)).assert_contains_all(&["undecided", "limit on states"]);
    limited(5).spawn_bfs().join().assert_properties();
    failure(limited(0).timeout(Duration::ZERO)).assert_contains("time limit");
    failure(on(&[(0, 66)], Always)).assert_contains("Failed to join");
}

/// Counts to 5,000, which is the goal "p". The example "q" comes after one step. From the given
/// count, a step also leads to a state whose only successor is outside the boundary.
#[derive(Clone, Debug)]
struct Long(Option<i32>);

impl Model for Long {
    type State = i32;
    type Action = i32;

    fn init_states(&self) -> Vec<i32> {
        vec![0]
    }

    fn actions(&self, count: &i32, actions: &mut Vec<i32>) {
        match *count {
            -1 => actions.push(-2),
            5000 => {}
            _ => actions.push(count + 1),
        }
        if self.0 == Some(*count) {
            actions.push(-1);
        }
    }

    fn next_state(&self, _: &i32, next: i32) -> Option<i32> {
        Some(next)
    }

    fn within_boundary(&self, count: &i32) -> bool {
        *count != -2
    }

    fn properties(&self) -> Vec<stateright::Property<Self>> {
        vec![
            stateright::Property::eventually("p", |_, count| *count == 5000),
            stateright::Property::sometimes("q", |_, count| *count == 1),
        ]
    }
}

#[test]
fn finish_when_reports_a_run_that_ends_at_the_boundary_as_stateright_does() {
    for branch in [0, 20, 1400] {
        let model = Long(Some(branch));
        let theirs = model.clone().checker().finish_when(HasDiscoveries::Any);
        let ours = model.quorate().finish_when(HasDiscoveries::Any);
        let expected = theirs.spawn_bfs().join().discovery("p").unwrap();
        let found = ours.spawn_bfs().join().discovery("p").unwrap();
        assert_eq!(found.into_actions(), expected.into_actions());
    }
}

#[test]
fn requested_stops_and_goals_that_hold_initially_pass() {
    with_captured_output(|| {
        let passes = |it: QuorateBuilder<_>| it.spawn_bfs().join().assert_properties();
        let with = |it| on(&CHAIN, Eventually).property(Property::holds("q", it));
        passes(on(&CHAIN, Always).target_max_depth(3));
        passes(on(&[(0, 9), (0, 100)], Eventually).liveness_within_bounds());
        passes(with(Condition::eventually(|_, it| *it == 0)));
        let initial = Property::holds("r", Condition::eventually(|_, it| *it == 0));
        let check = ModelCheck::new(Graph(CHAIN.to_vec(), Eventually));
        check.property(initial).assert_properties();
    });
}

#[test]
fn each_pass_that_proves_less_than_it_seems_has_a_note() {
    let text =
        output_of_test("checker_interface::requested_stops_and_goals_that_hold_initially_pass");
    let notes = [
        "the check of \"p\" stopped at the depth bound of 2 steps",
        "\"q\" tests nothing",
        "\"r\" tests nothing",
        "`eventually_always` or `leads_to`",
    ];
    text.assert_contains_all(&notes);
    assert_eq!(text.matches("note: ").count(), 3, "{text}");
}

/// Counts to 6,000. From the given count on, a token can move between two sets that hash alike.
struct Late(u16);

impl Model for Late {
    type State = (u16, [HashableHashSet<u8>; 2]);
    type Action = bool;

    fn init_states(&self) -> Vec<Self::State> {
        vec![(0, [[1].into_iter().collect(), HashableHashSet::new()])]
    }

    fn actions(&self, _: &Self::State, actions: &mut Vec<bool>) {
        actions.extend([false, true]);
    }

    fn next_state(&self, state: &Self::State, moves: bool) -> Option<Self::State> {
        let (count, [left, right]) = state.clone();
        match moves {
            true => (count >= self.0).then_some((count, [right, left])),
            false => (count < 6000).then_some((count + 1, [left, right])),
        }
    }

    fn properties(&self) -> Vec<stateright::Property<Self>> {
        vec![stateright::Property::always("anything", |_, _| true)]
    }
}

#[test]
fn even_one_late_collision_does_not_merge_two_states() {
    with_captured_output(|| {
        let states = |it: QuorateBuilder<Late>| counts(it.spawn_bfs())[0];
        assert_eq!(counts(Late(5001).checker().spawn_bfs())[0], 6001);
        assert_eq!(states(Late(5001).quorate().trust_hash()), 6001);
        assert_eq!(states(Late(5001).quorate()), 7001);
        assert_eq!(states(Late(6000).quorate()), 6002);
        assert_eq!(
            states(Late(6000).quorate().trust_hash().compare_all()),
            6002
        );
    });
}

#[test]
fn a_goal_is_lost_exactly_where_a_naive_search_says() {
    let mut lengths = BTreeSet::new();
    for seed in 0..300 {
        let steps = random_steps(seed);
        let within = |from: u8, length: usize| {
            (0..length).fold(BTreeSet::from([from]), |set, _| {
                let next = steps.iter().filter(|it| set.contains(&it.0));
                next.map(|it| it.1).chain(set.clone()).collect()
            })
        };
        let is_lost = |state: &u8| !within(*state, 10).contains(&5);
        let shortest = (0..10).find(|length| within(0, *length).iter().any(is_lost));
        let check = on(&steps, Eventually).stays_reachable("goal", |_, it| *it == 5);
        let found = check.spawn_bfs().join().discovery("goal");
        assert!(found.iter().all(|it| is_lost(it.last_state())), "{seed}");
        assert_eq!(found.map(|it| it.into_actions().len()), shortest, "{seed}");
        lengths.insert(shortest);
    }
    assert!(lengths.len() > 4 && lengths.contains(&None), "{lengths:?}");
}

#[test]
fn a_run_to_a_bound_does_not_make_an_assertion_pass() {
    let bounded = Property::fails("q", Condition::eventually(|_, it| *it == 2));
    let check = on(&CHAIN, Eventually).property(bounded.bounded(|_, it| *it == 1));
    failure(check).assert_contains("\"q\" not found");
}

#[test]
fn a_goal_that_may_lie_beyond_a_bound_is_undecided() {
    let check = on(&[(0, 9), (9, 100)], Eventually).stays_reachable("goal", |_, it| *it == 0);
    failure(check).assert_contains("\"goal\" is undecided");
    let check = ModelCheck::new(Graph(CHAIN.to_vec(), Eventually));
    let check = check.stays_reachable("goal", |_, it| *it == 1);
    assert_eq!(
        property(&check.clone().depth(2).check(), "goal").holds,
        None
    );
    panic_of(|| check.assert_properties()).assert_contains("No run from the last state");
}

#[test]
fn the_searches_of_actors_agree_on_lost_goals_and_partial_synchrony_refuses_them() {
    let random = |seed| {
        let mut case = Case::random(&mut fastrand::Rng::with_seed(seed));
        case.transport = Transport::Duplicating;
        case.model()
    };
    let mut verdicts = BTreeSet::new();
    let builders = [ModelCheck::new, actors, |it| actors(it).ignore_network()];
    for seed in 0..20 {
        let [plain, typed, reduced] = builders.map(|new| {
            let check =
                new(random(seed)).stays_reachable("goal", |_, it| it.actor_states[0].level == 1);
            let report = check.depth(4).check();
            let it = property(&report, "goal");
            (
                it.holds,
                it.counterexample.as_ref().map(|run| run.steps.len()),
            )
        });
        assert_eq!([plain, plain], [typed, reduced], "{seed}");
        verdicts.insert(plain.0);
    }
    assert!(verdicts.len() > 1, "{verdicts:?}");
    let check = actors(random(0)).stays_reachable("goal", |_, _| true);
    panic_of(|| check.partial_synchrony()).assert_contains("cannot check that \"goal\"");
}

#[test]
fn a_discovery_survives_a_panic_in_another_action_of_its_last_step() {
    let mut checker = on(&[(0, 9), (0, 66)], Always).spawn_bfs();
    assert!(checker.handles().remove(0).join().is_err());
    assert_eq!(checker.discovery("p").unwrap().into_states(), [0, 9]);
}

#[test]
fn any_path_into_a_large_trap_can_be_asserted() {
    let check = Late(u16::MAX).quorate();
    let check = check.stays_reachable("goal", |_, it| it.0 == 300);
    let found = check.spawn_bfs().join();
    found.assert_discovery("goal", vec![false; 302]);
    panic_of(|| found.assert_discovery("goal", vec![false])).assert_contains("Invalid");
}

#[test]
fn a_path_that_leaves_the_boundary_is_no_discovery_of_a_trap() {
    let check = on(&[(0, 1), (0, 100), (100, 1)], Always).stays_reachable("goal", |_, it| *it == 0);
    let found = check.spawn_bfs().join();
    panic_of(|| found.assert_discovery("goal", vec![100, 1])).assert_contains("Invalid");
}

/// A graph whose states also count the steps so far. `Hash` omits that count.
struct Counting(Graph);

#[derive(Clone, Debug, PartialEq)]
struct Counted {
    node: u8,
    steps: u32,
}

impl Hash for Counted {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.node.hash(hasher);
    }
}

impl Model for Counting {
    type State = Counted;
    type Action = u8;

    fn init_states(&self) -> Vec<Counted> {
        vec![Counted { node: 0, steps: 0 }]
    }

    fn actions(&self, state: &Counted, actions: &mut Vec<u8>) {
        self.0.actions(&state.node, actions);
    }

    fn next_state(&self, state: &Counted, node: u8) -> Option<Counted> {
        let steps = state.steps + 1;
        Some(Counted { node, steps })
    }

    fn properties(&self) -> Vec<stateright::Property<Self>> {
        vec![stateright::Property::eventually("p", |_, it: &Counted| {
            it.node == 9
        })]
    }
}

#[test]
fn a_trusted_hash_that_omits_a_counter_closes_cycles_and_traps() {
    let model = || Counting(Graph(vec![(0, 1), (1, 2), (2, 1), (0, 9)], Eventually));
    let check = model().quorate().trust_hash();
    let found = check
        .stays_reachable("goal", |_, it| it.node == 9)
        .spawn_bfs()
        .join();
    assert_eq!(found.discovery("p").unwrap().into_actions(), [1, 2, 1]);
    found.assert_discovery("p", vec![1, 2, 1, 2]);
    found.assert_discovery("goal", vec![1, 2]);
    panic_of(|| found.assert_discovery("p", vec![1, 2])).assert_contains("Invalid");
    let report = ModelCheck::new(model()).trust_hash().check();
    assert_eq!(property(&report, "p").holds, Some(false));
}

#[test]
fn a_trusted_hash_gives_the_verdict_of_the_model_with_its_counter() {
    for seed in 0..200 {
        let steps = random_steps(seed);
        // A self-loop changes the counter, so it is no stuttering step. A detour stands for it.
        let mut detours = Vec::new();
        for &(from, to) in &steps {
            detours.extend([(from, 20 + to), (20 + to, to)]);
        }
        let expected = on(&detours, Eventually).spawn_bfs().join().discovery("p");
        let check = Counting(Graph(steps, Eventually)).quorate().trust_hash();
        let found = check.spawn_bfs().join().discovery("p");
        assert_eq!(found.is_some(), expected.is_some(), "{seed}");
    }
}
