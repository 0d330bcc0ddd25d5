//! The search from tuples, compared with a naive search on random actor models.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::{Arc, Mutex};

use quorate_checker::check::AnyModel;
use quorate_checker::report::Report;
use quorate_checker::{Liveness, Search, Settings, actors};
use stateright::Model;
use stateright::actor::{
    ActorModelAction as Action, ActorModelState, Envelope, Id, LossyNetwork, Network,
};

use crate::property;
use crate::scripted::{Scripted, Scripts, random};

type State = ActorModelState<Scripted, BTreeSet<u8>>;
type Seen = BTreeSet<(Vec<u32>, BTreeSet<u8>)>;

const SEEDS: u64 = 64;
/// The naive search gives up beyond this many states.
const STATES_MAX: usize = 800;

/// Every state that `next` reaches from the roots, each with its successors. `key` identifies it.
fn graph<S>(
    roots: Vec<S>,
    key: impl Fn(&S) -> String,
    next: impl Fn(&S) -> Vec<S>,
) -> Option<(Vec<S>, Vec<Vec<usize>>)> {
    let (mut states, mut numbers, mut edges) = (Vec::new(), HashMap::new(), Vec::new());
    let mut number = |state: S, states: &mut Vec<S>| {
        *numbers.entry(key(&state)).or_insert_with(|| {
            states.push(state);
            states.len() - 1
        })
    };
    for root in roots {
        number(root, &mut states);
    }
    while edges.len() < states.len() {
        if states.len() > STATES_MAX {
            return None;
        }
        let successors = next(&states[edges.len()]);
        edges.push(
            successors
                .into_iter()
                .map(|it| number(it, &mut states))
                .collect(),
        );
    }
    Some((states, edges))
}

/// Stateright's `iter_all` miscounts the copies in a network without duplication.
fn in_flight(state: &State) -> Vec<Envelope<u8>> {
    match &state.network {
        Network::UnorderedNonDuplicating(bag) => bag
            .iter()
            .flat_map(|(it, copies)| vec![*it; *copies])
            .collect(),
        network => network.iter_all().map(|it| it.to_cloned_msg()).collect(),
    }
}

/// Stateright's hash sets have neither an order nor a faithful hash.
pub fn key(state: &State) -> String {
    let mut messages = in_flight(state);
    messages.sort();
    let timers: Vec<BTreeSet<_>> = state
        .timers_set
        .iter()
        .map(|it| it.iter().collect())
        .collect();
    let choices: Vec<usize> = state.random_choices.iter().map(|it| it.map.len()).collect();
    let State {
        actor_states,
        history,
        crashed,
        actor_storages,
        ..
    } = state;
    format!(
        "{:?}",
        (
            actor_states,
            history,
            crashed,
            actor_storages,
            messages,
            timers,
            choices
        )
    )
}

/// All states before stabilisation. The losses are left to the moment of stabilisation.
pub fn prefix(seed: u64) -> Option<Vec<State>> {
    let model = random(seed).lossy_network(LossyNetwork::No);
    Some(graph(model.init_states(), key, |state| model.next_states(state))?.0)
}

/// A state after stabilisation, with the timers that have fired in this round.
type Stable = (State, BTreeSet<(Id, u8)>);

fn is_quiescent(state: &State) -> bool {
    state.network.len() == 0 && state.random_choices.iter().all(|it| it.map.is_empty())
}

fn on_a_bag(state: &State, keeps: impl Fn(usize) -> bool) -> State {
    let mut all = in_flight(state);
    all.retain(|it| state.crashed.get(usize::from(it.dst)) == Some(&false));
    all.sort();
    let kept = all.into_iter().enumerate().filter(|(at, _)| keeps(*at));
    State {
        network: Network::new_unordered_nonduplicating(kept.map(|it| it.1)),
        history: BTreeSet::new(),
        ..state.clone()
    }
}

fn stable_steps(model: &Scripts, (state, fired): &Stable) -> Vec<Stable> {
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    let (mut steps, mut timeouts) = (Vec::new(), BTreeMap::new());
    for action in actions {
        let next = model.next_state(state, action.clone());
        match action {
            Action::Deliver { src, dst, msg } => {
                steps.extend(
                    next.or_else(|| {
                        model.next_state(state, Action::Drop(Envelope { src, dst, msg }))
                    }),
                );
            }
            Action::SelectRandom { .. } => steps.extend(next),
            Action::Timeout(id, timer) if is_quiescent(state) => {
                timeouts.extend(next.map(|it| ((id, timer), it)))
            }
            _ => {}
        }
    }
    let round = match timeouts.keys().all(|it| fired.contains(it)) {
        true => BTreeSet::new(),
        false => fired.clone(),
    };
    timeouts.retain(|timer, _| !round.contains(timer));
    let timeouts = timeouts
        .into_iter()
        .map(|(timer, next)| (next, &round | &[timer].into()));
    let all = steps
        .into_iter()
        .map(|next| (next, fired.clone()))
        .chain(timeouts);
    all.map(|(next, fired)| (on_a_bag(&next, |_| true), fired))
        .collect()
}

/// Whether a run can stay among the states `inside` forever, and meet `start` again and again.
fn recurs(edges: &[Vec<usize>], start: usize, inside: impl Fn(usize) -> bool) -> bool {
    let (mut seen, mut open) = (BTreeSet::new(), edges[start].clone());
    while let Some(state) = open.pop() {
        if inside(state) && seen.insert(state) {
            open.extend(&edges[state]);
        }
    }
    edges[start].is_empty() || seen.contains(&start)
}

/// Whether the first actor eventually stays in a state above 0, whether it leaves state 1 whenever it
/// is in it, and whether deliveries end. Any subset of the messages is in flight at stabilisation,
/// and the second actor may stay down.
fn naive_liveness(seed: u64, prefix: &[State]) -> Option<[bool; 3]> {
    let starts = prefix.iter().filter(|it| !it.crashed[0]).flat_map(|state| {
        let subsets = 0..1_u32 << state.network.len();
        subsets.map(|subset| (on_a_bag(state, |at| subset >> at & 1 == 1), BTreeSet::new()))
    });
    let model = random(seed);
    let name = |(state, fired): &Stable| format!("{}{fired:?}", key(state));
    let (states, edges) = graph(starts.collect(), name, |state| stable_steps(&model, state))?;
    let first = |at: usize| *states[at].0.actor_states[0];
    let is_busy = |at: usize| !is_quiescent(&states[at].0);
    let mut all = 0..states.len();
    Some([
        !all.clone()
            .any(|at| first(at) == 0 && recurs(&edges, at, |_| true)),
        !all.clone()
            .any(|at| first(at) == 1 && recurs(&edges, at, |it| first(it) == 1)),
        !all.any(|at| is_busy(at) && recurs(&edges, at, is_busy)),
    ])
}

fn check(seed: u64, search: Search) -> (Report, Seen) {
    let seen = Arc::new(Mutex::new(Seen::new()));
    let (noted, crashes) = (Arc::clone(&seen), (seed % 2) as usize);
    let check = actors(random(seed))
        .always("noted", move |states, history| {
            noted
                .lock()
                .unwrap()
                .insert((states.iter().map(|it| **it).collect(), history.clone()));
            true
        })
        .always("safe", |states, history| {
            (*states[0], *states[1], history.len()) != (1, 2, 1)
        })
        .every_change("never falls by two", |before, after| {
            (*before, *after) != (2, 0)
        })
        .partial_synchrony()
        .safety_only_before_stabilisation()
        .liveness(
            Liveness::eventually_always("settles", |it| *it[0].1 > 0).tolerating(crashes, [1]),
        )
        .liveness(
            Liveness::leads_to("leaves", |it| *it[0].1 == 1, |it| *it[0].1 != 1)
                .tolerating(crashes, [1]),
        );
    let settings = Settings {
        search,
        threads: 1,
        ..Settings::default()
    };
    let report = check.check_instance(("random", seed.to_string(), ().into()), &settings);
    let seen = seen.lock().unwrap().clone();
    (report, seen)
}

#[test]
fn random_models_have_the_tuples_and_the_verdicts_of_a_naive_search() {
    compare_with_naive_search(0..SEEDS);
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn many_random_models_have_the_tuples_and_the_verdicts_of_a_naive_search() {
    compare_with_naive_search(SEEDS..2000);
}

fn compare_with_naive_search(seeds: std::ops::Range<u64>) {
    let mut cases: BTreeMap<_, usize> = BTreeMap::new();
    for seed in seeds {
        let Some(states) = prefix(seed) else { continue };
        let (report, seen) = check(seed, Search::Subsumption);
        assert!(report.tuples.is_some() && report.exhausted, "seed {seed}");
        let tuples = states.iter().map(|it| {
            (
                it.actor_states.iter().map(|it| **it).collect(),
                it.history.clone(),
            )
        });
        assert_eq!(seen, tuples.collect(), "seed {seed}");
        let is_safe = seen
            .iter()
            .all(|(states, history)| (states[0], states[1], history.len()) != (1, 2, 1));
        assert_eq!(
            property(&report, "safe").holds,
            Some(is_safe),
            "seed {seed}"
        );
        let model = random(seed);
        let falls = |state: &State| {
            let mut actors = model
                .next_states(state)
                .into_iter()
                .flat_map(|it| it.actor_states.into_iter().enumerate());
            actors.any(|(actor, after)| (*state.actor_states[actor], *after) == (2, 0))
        };
        assert_eq!(
            property(&report, "never falls by two").holds,
            Some(!states.iter().any(falls)),
            "seed {seed}"
        );

        let Some([settles, leaves, deliveries_end]) = naive_liveness(seed, &states) else {
            continue;
        };
        let verdicts = ["settles", "leaves"].map(|name| (name, property(&report, name).holds));
        if !deliveries_end {
            let is_reported = report
                .properties
                .iter()
                .any(|it| it.name.contains("deliveries end"));
            assert!(
                is_reported || verdicts.iter().all(|it| it.1 != Some(true)),
                "seed {seed}"
            );
            *cases.entry(("endless", None)).or_default() += 1;
            continue;
        }
        for ((name, holds), naive) in verdicts.into_iter().zip([settles, leaves]) {
            assert!(holds.is_none_or(|it| it == naive), "seed {seed}: {name}");
            *cases.entry((name, holds)).or_default() += 1;
        }
    }
    for case in [
        ("settles", Some(true)),
        ("settles", Some(false)),
        ("leaves", Some(true)),
        ("leaves", Some(false)),
        ("endless", None),
    ] {
        assert!(cases.get(&case) >= Some(&1), "{cases:?}");
    }
}

#[test]
fn random_models_have_the_verdicts_of_the_full_search() {
    let is_small = |seed: &u64| prefix(*seed).is_some_and(|states| states.len() < 40);
    let mut compared = 0;
    for seed in (0..SEEDS).filter(is_small) {
        let reduced = check(seed, Search::Subsumption).0;
        // The full search need not end if deliveries multiply messages.
        if reduced
            .properties
            .iter()
            .all(|it| it.holds.is_some() && !it.name.contains("deliveries end"))
        {
            let full = check(seed, Search::Full).0;
            for name in ["safe", "never falls by two", "settles", "leaves"] {
                let [reduced, full] = [&reduced, &full].map(|it| property(it, name));
                assert_eq!(
                    (reduced.holds, reduced.vacuous),
                    (full.holds, full.vacuous),
                    "seed {seed}: {name}"
                );
            }
            compared += 1;
        }
    }
    assert!(compared >= 10, "{compared}");
}
