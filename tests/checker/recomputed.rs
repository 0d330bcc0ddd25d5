//! The search forgets each expanded state, and computes it again if it must compare it.

use std::collections::{BTreeSet, HashSet};
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use quorate_checker::{Condition, ModelCheck, Settings, explore};
use quorate_test_support::{Text, with_captured_output};
use stateright::{Model, Property};

/// A graph whose states own memory. Node 0 is the initial state.
#[derive(Default)]
struct Graph {
    /// The successors of each node.
    edges: Vec<Vec<usize>>,
    /// Nodes have the same hash if they are equal modulo this number.
    hashes: usize,
    /// Whether every step gives another hash to its target, which is not deterministic.
    is_erratic: bool,
    /// Each state has a reference to these.
    counts: Arc<Counts>,
}

#[derive(Debug, Default)]
struct Counts {
    steps: AtomicUsize,
    states_alive_max: AtomicUsize,
}

#[derive(Clone, Debug)]
struct Node {
    number: usize,
    hash: usize,
    counts: Arc<Counts>,
}

impl PartialEq for Node {
    fn eq(&self, other: &Self) -> bool {
        (self.number, self.hash) == (other.number, other.hash)
    }
}

impl Hash for Node {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.hash.hash(hasher);
    }
}

impl Graph {
    fn new(edges: Vec<Vec<usize>>) -> Self {
        Self {
            hashes: edges.len(),
            edges,
            ..Self::default()
        }
    }

    fn node(&self, number: usize) -> Node {
        Node {
            number,
            hash: number % self.hashes,
            counts: Arc::clone(&self.counts),
        }
    }

    fn reachable(&self) -> usize {
        let (mut seen, mut open) = (BTreeSet::new(), vec![0]);
        while let Some(node) = open.pop() {
            if seen.insert(node) {
                open.extend(&self.edges[node]);
            }
        }
        seen.len()
    }

    fn states_searched(self, threads: usize) -> usize {
        let check = ModelCheck::new(self).thread_limit(threads);
        check.assert_properties().states.unique
    }
}

impl Model for Graph {
    type State = Node;
    type Action = usize;

    fn init_states(&self) -> Vec<Node> {
        vec![self.node(0)]
    }

    fn actions(&self, node: &Node, actions: &mut Vec<usize>) {
        actions.extend(0..self.edges[node.number].len());
    }

    fn next_state(&self, node: &Node, edge: usize) -> Option<Node> {
        let steps = node.counts.steps.fetch_add(1, Ordering::Relaxed);
        let alive = Arc::strong_count(&node.counts);
        (node.counts.states_alive_max).fetch_max(alive, Ordering::Relaxed);
        let mut next = self.node(self.edges[node.number][edge]);
        if self.is_erratic {
            next.hash += self.hashes * usize::from(steps.is_multiple_of(3));
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("anything", |_, _| true)]
    }
}

/// Each node leads to the next. The last one leads to the nodes in `back`.
fn chain(nodes: usize, back: impl IntoIterator<Item = usize>) -> Graph {
    let mut edges = Vec::from_iter((1..nodes).map(|next| vec![next]));
    edges.push(back.into_iter().collect());
    Graph::new(edges)
}

#[test]
fn a_search_that_never_returns_to_a_state_keeps_only_its_frontier() {
    let graph = chain(1000, []);
    let counts = Arc::clone(&graph.counts);
    assert_eq!(graph.states_searched(1), 1000);
    let alive = counts.states_alive_max.load(Ordering::Relaxed);
    assert!(alive < 10, "{alive} states were alive at once");
}

#[test]
fn one_step_back_at_the_end_of_a_long_run_revives_few_states() {
    let graph = chain(1000, [998]);
    let counts = Arc::clone(&graph.counts);
    assert_eq!(graph.states_searched(1), 1000);
    let alive = counts.states_alive_max.load(Ordering::Relaxed);
    assert!(alive < 20, "{alive} states were alive at once");
}

#[test]
fn steps_back_to_every_state_of_a_long_run_take_no_quadratic_time() {
    let mut back = Vec::from_iter((0..999).rev());
    for _ in 0..2 {
        let graph = chain(1000, back.clone());
        let counts = Arc::clone(&graph.counts);
        assert_eq!(graph.states_searched(1), 1000);
        let (edges, steps) = (2 * 999, counts.steps.load(Ordering::Relaxed));
        assert!(steps <= edges + 1000 * 10, "{steps} steps");
        fastrand::Rng::with_seed(0).shuffle(&mut back);
    }
}

#[test]
fn the_function_explore_tells_apart_late_states_with_equal_hashes() {
    let mut graph = chain(20_002, []);
    graph.hashes = 20_000;
    let found = explore(&graph, &[], &[], &Settings::default());
    assert_eq!(found.progress.unique, 20_002);
}

#[test]
fn a_search_that_fills_its_memory_never_begins_to_trust_hashes() {
    with_captured_output(|| {
        let mut undecided = 0;
        for megabytes in [1, 4, 16, 32, 1024] {
            // The last states have the hashes of the first ones.
            let mut graph = chain(100_002, []);
            graph.hashes = 100_000;
            let anything = Condition::always(|_, _| true);
            let check =
                ModelCheck::new(graph).property(quorate_checker::Property::holds("it", anything));
            let report = check.thread_limit(1).memory_limit(megabytes << 20).check();
            if report.exhausted {
                assert_eq!(report.states.unique, 100_002, "{megabytes} MiB");
            } else {
                crate::property(&report, "it")
                    .reason
                    .concat()
                    .assert_contains("`trust_hash`");
                undecided += 1;
            }
        }
        assert!((1..5).contains(&undecided), "{undecided}");
    });
}

/// An action toggles the number at a position of a `HashSet`, whose order differs in equal states.
struct Toggles;

#[derive(Clone, Debug, PartialEq)]
struct Switches(HashSet<(u8, bool)>);

impl Hash for Switches {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        BTreeSet::from_iter(&self.0).hash(hasher);
    }
}

impl Model for Toggles {
    type State = Switches;
    type Action = usize;

    fn init_states(&self) -> Vec<Switches> {
        vec![Switches((0..8).map(|number| (number, false)).collect())]
    }

    fn actions(&self, _: &Switches, actions: &mut Vec<usize>) {
        actions.extend(0..8);
    }

    fn next_state(&self, Switches(all): &Switches, position: usize) -> Option<Switches> {
        let toggled = (0..).zip(all);
        let toggled = toggled.map(|(at, &(number, is_on))| (number, is_on != (at == position)));
        Some(Switches(toggled.collect()))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("anything", |_, _| true),
            Property::sometimes("all are on", |_, it: &Switches| it.0.iter().all(|it| it.1)),
        ]
    }
}

#[test]
fn a_state_is_recomputed_although_its_action_depends_on_the_order_of_a_hash_set() {
    let report = ModelCheck::new(Toggles).assert_properties();
    assert_eq!(report.states.unique, 256);
}

#[test]
fn a_state_that_hashes_like_a_forgotten_one_is_searched() {
    // Only the last node collides. It has the hash of node 500, and leads back to it.
    let mut graph = chain(1501, [500]);
    graph.edges[999] = vec![1500];
    graph.hashes = 1000;
    assert_eq!(graph.states_searched(1), 1001);
}

#[test]
fn random_graphs_have_all_their_states_whatever_the_hash_and_the_threads() {
    const NODES: usize = 5000;
    for (seed, hashes) in (0..).zip([NODES, NODES - 1, NODES / 2, NODES / 20]) {
        for threads in [1, 3] {
            let mut random = fastrand::Rng::with_seed(seed);
            let edges = (0..NODES).map(|_| Vec::from_iter((0..3).map(|_| random.usize(..NODES))));
            let mut graph = Graph::new(edges.collect());
            graph.hashes = hashes;
            let expected = graph.reachable();
            assert_eq!(graph.states_searched(threads), expected, "seed {seed}");
        }
    }
}

#[test]
fn the_search_of_a_cyclic_model_ends_although_its_steps_cannot_be_repeated() {
    let mut graph = chain(100, 0..99);
    graph.is_erratic = true;
    // Each node is two states, and each state may get a second copy.
    let report = ModelCheck::new(graph).state_limit(10_000).check();
    assert!(report.states.unique <= 400, "{:?}", report.states);
}
