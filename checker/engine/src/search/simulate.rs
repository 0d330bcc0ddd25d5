//! Takes random walks through a model that is too large for an exhaustive search. Actor models
//! have walks of their own, in `actors/walks/`.
//!
//! A walk starts in an initial state, and takes random steps to states that it has not visited. At
//! a dead end, it branches from one of its earlier states. Restarting instead would spend most
//! steps on the same few likely runs.
//!
//! Each branch draws new weights for the kinds of actions (their enum variants), so some branches
//! have many crashes and others have none (A. Groce, C. Zhang, E. Eide, Y. Chen, J. Regehr: Swarm
//! Testing, ISSTA 2012). The probability of a kind does not depend on how many actions of that kind
//! are enabled.
//!
//! A counterexample is shrunk by delta debugging (A. Zeller, R. Hildebrandt: Simplifying and
//! Isolating Failure-Inducing Input, IEEE TSE 28(2), 2002).

use std::cell::Cell;
use std::hash::{BuildHasher, Hash, Hasher};
use std::mem::discriminant;
use std::ops::Deref;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Instant;

use derive_where::derive_where;
use fastrand::Rng;
use foldhash::quality::FixedState;
use hashbrown::HashTable;
use stateright::Model;

use super::cardinality::HyperLogLog;
use super::distinct::lock;
use super::monitor::{Monitor, REPORT_EVERY};
use super::panics::{self, panic_message};
use super::{Settings, Walks};
use crate::properties::validate::validate;
use crate::properties::{
    Answer, End, Exploration, Memory, Panic, Progress, Property, Run, Verdict, refuse_shared_names,
};

/// Each kind of action gets a random weight between 1 and `2^PREFERENCE`. No weight is zero, so
/// this affects only how soon a walk finds a bug.
const PREFERENCE: u64 = 6;
/// The number of steps between two checks of the memory limit. This affects only speed.
const LIMITS_EVERY: usize = 1 << 12;
/// Shrinking ends once its attempts have taken this many steps. This affects only the length of a
/// counterexample.
pub(crate) const SHRINKING_STEPS_MAX: usize = 500_000;

/// Takes random walks, and checks each state and step. If `settings.stop_at` names a property, stops
/// at its first example or counterexample. Otherwise stops at the first unexpected violation.
/// Unless a resource limit is hit, the verdicts and runs do not depend on the number of threads.
pub fn simulate<M>(
    model: &M,
    properties: &[Property<M>],
    walks: Walks,
    settings: &Settings<'_>,
) -> Exploration<M>
where
    M: Model + Sync,
    M::State: Clone + Hash + PartialEq + Send + Sync,
    M::Action: Clone + PartialEq + Send,
{
    refuse_shared_names(properties);
    take_walks(model, properties, walks, variant, settings).0
}

/// Returns the result of the walks, and how many were taken. `kind` returns an action's
/// [`variant`].
pub fn take_walks<M>(
    model: &M,
    properties: &[Property<M>],
    walks: Walks,
    kind: fn(&M::Action) -> isize,
    settings: &Settings<'_>,
) -> (Exploration<M>, u64)
where
    M: Model + Sync,
    M::State: Clone + Hash + PartialEq + Send + Sync,
    M::Action: Clone + PartialEq + Send,
{
    let simulation = Simulation {
        kind,
        first_seed: settings.first_seed,
        trusts_hash: settings.trusts_hash,
        model,
        properties,
        walks,
        settings,
        shown: properties.iter().map(|_| Mutex::default()).collect(),
        caught: Mutex::default(),
        next: AtomicU64::new(0),
        end: AtomicU64::new(walks.count),
        steps: AtomicUsize::new(0),
        longest: AtomicUsize::new(0),
        states: HyperLogLog::new(),
        monitor: Monitor::start(settings),
    };
    let stopped = on_all_threads(settings, &|is_first| {
        simulation.work(settings.progress.filter(|_| is_first))
    });
    let begun = simulation.next.load(Ordering::Relaxed);
    let taken = begun.min(simulation.end.load(Ordering::Relaxed));
    (simulation.result(stopped), taken)
}

/// Runs `work(true)` on the calling thread, and `work(false)` on each additional thread. Returns
/// the resource limit that a thread has hit, if any.
pub(crate) fn on_all_threads(
    settings: &Settings<'_>,
    work: &(dyn Fn(bool) -> Option<End> + Sync),
) -> Option<End> {
    std::thread::scope(|scope| {
        let workers = (1..settings.threads.max(1)).map(|_| scope.spawn(|| work(false)));
        let workers: Vec<_> = workers.collect();
        let mut stopped = work(true);
        for worker in workers {
            stopped = stopped.or(worker.join().expect("panics of the model are caught"));
        }
        stopped
    })
}

/// A walk, stored as the actions that lead to its current state.
#[derive_where(Clone; M::State, M::Action)]
struct Walk<M: Model> {
    seed: u64,
    initial: M::State,
    actions: Vec<M::Action>,
    /// Whether the last action is still being executed. If so, a panic is attributed to it.
    is_trying: bool,
    /// True if this walk found an example or a counterexample that stops the simulation.
    is_last: bool,
}

/// A state from which a walk may branch off.
struct Fork<M: Model> {
    state: M::State,
    untried: Vec<M::Action>,
    /// The index in [`Branches::steps`] of the step that led to this state.
    step: Option<usize>,
}

/// The tree of steps that one walk has taken. At a dead end, the walk starts a new branch from an
/// earlier state.
struct Branches<M: Model> {
    random: Rng,
    /// The seed that determines the weight of each kind of action on the current branch.
    preferences: u64,
    /// The states by their hashes, which unequal states may share.
    visited: HashTable<(u64, M::State)>,
    /// Each step, with the index of its predecessor.
    steps: Vec<(Option<usize>, M::Action)>,
    forks: Vec<Fork<M>>,
}

impl<M: Model<Action: Clone>> Branches<M> {
    /// Rewinds `walk` to a random earlier state, and draws new action weights. Returns `None` if no
    /// state is left to branch from.
    fn branch_off(&mut self, walk: &mut Walk<M>) -> Option<Fork<M>> {
        let fork = pick(&mut self.random, 0..self.forks.len())?;
        let fork = self.forks.swap_remove(fork);
        self.preferences = self.random.u64(..);
        let back = std::iter::successors(fork.step, |step| self.steps[*step].0);
        walk.actions = back.map(|step| self.steps[step].1.clone()).collect();
        walk.actions.reverse();
        Some(fork)
    }
}

fn fingerprint(state: &impl Hash) -> u64 {
    FixedState::default().hash_one(state)
}

type WitnessSlot<M> = Mutex<Option<Walk<M>>>;

/// A walk that ended with a panic, and the panic message.
type CaughtPanic<M> = (Option<Walk<M>>, String);

struct Simulation<'a, M: Model> {
    model: &'a M,
    properties: &'a [Property<M>],
    walks: Walks,
    kind: fn(&M::Action) -> isize,
    /// The seed of the first walk. The other fields store seeds as offsets from this one.
    first_seed: u64,
    trusts_hash: bool,
    settings: &'a Settings<'a>,
    /// For each property, the walk that found an example or a counterexample. If several walks
    /// found one, the walk with the lowest seed is kept.
    shown: Vec<WitnessSlot<M>>,
    /// Of the walks that panicked, the one with the lowest seed.
    caught: Mutex<Option<(u64, CaughtPanic<M>)>>,
    /// The seed of the next walk.
    next: AtomicU64,
    /// Threads stop starting walks when `next` reaches this seed. Lowering `end` stops the
    /// simulation early, for example after a violation.
    end: AtomicU64,
    steps: AtomicUsize,
    longest: AtomicUsize,
    states: HyperLogLog,
    monitor: Monitor<'a>,
}

impl<M> Simulation<'_, M>
where
    M: Model + Sync,
    M::State: Clone + Hash + PartialEq + Send + Sync,
    M::Action: Clone + PartialEq + Send,
{
    fn work(&self, progress: Option<&(dyn Fn(&Progress) + Sync)>) -> Option<End> {
        panics::watch();
        let mut reported = Instant::now();
        loop {
            let seed = self.next.fetch_add(1, Ordering::Relaxed);
            if seed >= self.end.load(Ordering::Relaxed) {
                return None;
            }
            if let Some(end) = self.monitor.limit(0, 0) {
                return Some(end);
            }
            let mut walk = None;
            let taken = catch_unwind(AssertUnwindSafe(|| self.walk(seed, &mut walk)));
            if let Ok(Some(end)) = taken {
                return Some(end);
            }
            if let Err(panic) = taken {
                let mut caught = lock(&self.caught);
                if caught.as_ref().is_none_or(|(first, _)| seed < *first) {
                    *caught = Some((seed, (walk, panic_message(&*panic))));
                }
                self.end.fetch_min(seed + 1, Ordering::Relaxed);
            }
            if let Some(report) = progress
                && reported.elapsed() > REPORT_EVERY
            {
                report(&self.progress());
                reported = Instant::now();
            }
        }
    }

    /// Takes one random walk, and records it in `walk`. Returns the resource limit it hit, if any.
    fn walk(&self, seed: u64, walk: &mut Option<Walk<M>>) -> Option<End> {
        let absolute_seed = self.first_seed.wrapping_add(seed);
        let mut random = Rng::with_seed(absolute_seed);
        let mut initial = self.model.init_states();
        initial.retain(|state| self.model.within_boundary(state));
        let state = pick(&mut random, initial)?;
        let walk = walk.insert(Walk {
            seed,
            initial: state.clone(),
            actions: Vec::new(),
            is_trying: false,
            is_last: false,
        });
        self.judge(walk, |property| {
            property.condition.is_shown_by(self.model, &state)
        });
        self.states.add(fingerprint(&state));
        let mut branches = Branches {
            random,
            preferences: absolute_seed,
            visited: HashTable::new(),
            steps: Vec::new(),
            forks: Vec::new(),
        };
        self.is_new(&mut branches, fingerprint(&state), &state);
        let mut current = Some(self.fork(state, None));
        let (mut longest, mut limit) = (0, None);
        while branches.steps.len() < self.walks.steps
            && limit.is_none()
            && !self.monitor.is_cancelled()
            && let Some(mut fork) = current
        {
            let Some(next) = self.step(&mut fork, &mut branches, walk) else {
                // At a dead end, branch from an earlier state, unless the simulation is ending.
                current = branches.branch_off(walk).filter(|_| !walk.is_last);
                continue;
            };
            branches.forks.push(fork);
            current = Some(self.fork(next, Some(branches.steps.len() - 1)));
            longest = longest.max(walk.actions.len());
            if branches.steps.len().is_multiple_of(LIMITS_EVERY) {
                limit = self.monitor.limit(0, 0);
            }
        }
        self.steps
            .fetch_add(branches.steps.len(), Ordering::Relaxed);
        self.longest.fetch_max(longest, Ordering::Relaxed);
        limit.or(self.monitor.cancellation())
    }

    /// Adds `state` to the walk's visited states, unless it is among them.
    fn is_new(&self, branches: &mut Branches<M>, hash: u64, state: &M::State) -> bool {
        let is_same = |it: &(u64, M::State)| it.0 == hash && (self.trusts_hash || it.1 == *state);
        let (visited, mut is_new) = (&mut branches.visited, false);
        visited.entry(hash, is_same, |it| it.0).or_insert_with(|| {
            is_new = true;
            (hash, state.clone())
        });
        is_new
    }

    fn fork(&self, state: M::State, step: Option<usize>) -> Fork<M> {
        let mut untried = Vec::new();
        self.model.actions(&state, &mut untried);
        Fork {
            state,
            untried,
            step,
        }
    }

    /// Takes an action that leads to an unvisited state, if there is one, and returns that state.
    fn step(
        &self,
        Fork {
            state,
            untried,
            step,
        }: &mut Fork<M>,
        branches: &mut Branches<M>,
        walk: &mut Walk<M>,
    ) -> Option<M::State> {
        while !untried.is_empty() && !self.monitor.is_cancelled() {
            let chosen = choose(
                untried,
                self.kind,
                branches.preferences,
                &mut branches.random,
            );
            let action = untried.swap_remove(chosen);
            walk.actions.push(action.clone());
            walk.is_trying = true;
            let next = self.model.next_state(state, action.clone());
            if let Some(next) = next.filter(|next| self.model.within_boundary(next)) {
                let fingerprint = fingerprint(&next);
                let is_new = self.is_new(branches, fingerprint, &next);
                self.judge(walk, |property| {
                    let condition = &property.condition;
                    condition.is_shown_by_step(self.model, state, &action, &next)
                        || is_new && condition.is_shown_by(self.model, &next)
                });
                if is_new {
                    self.states.add(fingerprint);
                    branches.steps.push((*step, action));
                    walk.is_trying = false;
                    return Some(next);
                }
            }
            walk.actions.pop();
            walk.is_trying = false;
        }
        None
    }

    /// Records `walk` as the example or counterexample of each property for which `is_shown`
    /// returns true. If several walks qualify for a property, the walk with the lowest seed wins.
    fn judge(&self, walk: &mut Walk<M>, is_shown: impl Fn(&Property<M>) -> bool) {
        for (property, shown) in self.properties.iter().zip(&self.shown) {
            let is_known = |shown: &Option<Walk<M>>| {
                shown.as_ref().is_some_and(|shown| shown.seed <= walk.seed)
            };
            if is_known(&lock(shown)) || !is_shown(property) {
                continue;
            }
            let mut shown = lock(shown);
            if !is_known(&shown) {
                *shown = Some(walk.clone());
            }
            let is_last = match self.settings.stop_at {
                Some(name) => name == property.name,
                None => property.expected && !property.condition.witness_is_example(),
            };
            if is_last {
                walk.is_last = true;
                self.end.fetch_min(walk.seed + 1, Ordering::Relaxed);
            }
        }
    }

    fn progress(&self) -> Progress {
        Progress {
            unique: self.states.count(),
            generated: self.steps.load(Ordering::Relaxed),
            depth: self.longest.load(Ordering::Relaxed) + 1,
            frontier: 0,
            elapsed: self.monitor.elapsed(),
        }
    }

    fn result(self, stopped: Option<End>) -> Exploration<M> {
        let progress = self.progress();
        let end = self.end.load(Ordering::Relaxed);
        let verdicts = self.properties.iter().zip(&self.shown);
        let verdicts = verdicts.map(|(property, shown)| {
            // Other threads may have taken walks with seeds beyond `end`. Ignore those walks, so
            // that the result does not depend on the number of threads.
            let shown = lock(shown).take().filter(|walk| walk.seed < end);
            if shown.is_some()
                && self.monitor.is_cancelled()
                && let Some(verdict) = reached_without_run(property)
            {
                return verdict;
            }
            let run = shown.map(|walk| self.run(property, walk));
            Verdict::new(property.clone(), run, false)
        });
        let verdicts: Vec<_> = verdicts.collect();
        let found = |name| {
            verdicts
                .iter()
                .any(|v| v.property.name == name && v.answer != Answer::Undecided)
        };
        let caught = lock(&self.caught).take().filter(|(seed, _)| *seed < end);
        if let Some((_, (_, message))) = &caught {
            panics::raise_if_own(message);
        }
        let panic = caught.map(|(_, (walk, message))| self.panic(walk, message));
        Exploration {
            progress,
            end: match () {
                () if panic.is_some() => End::Panicked,
                () if self.settings.stop_at.is_some_and(found) => End::Found,
                () => stopped.unwrap_or(End::Walks(end)),
            },
            verdicts,
            steps: 0,
            classes: 0,
            memory: Memory::default(),
            fingerprint_bits: u64::BITS,
            panic,
        }
    }

    fn panic(&self, walk: Option<Walk<M>>, message: String) -> Panic<M> {
        let mut action = None;
        let run = walk.map(|mut walk| {
            action = walk.actions.pop_if(|_| walk.is_trying);
            self.replay(&walk.initial, walk.actions.iter(), |_, _, _, _| false)
                .0
        });
        Panic {
            message,
            run,
            action,
        }
    }

    fn run(&self, property: &Property<M>, mut walk: Walk<M>) -> Run<M> {
        if !property.condition.witness_is_example() {
            self.settings.announce(property.name, property.expected);
            self.make_smaller(property, &mut walk);
        }
        let run = self.shows(property, &walk.initial, walk.actions.iter());
        let run = run.expect("it has shown it before: otherwise the model is not deterministic");
        let valid = catch_unwind(AssertUnwindSafe(|| {
            validate(self.model, property, &[], &run)
        }));
        if let Ok(Err(error)) = valid {
            panic!("the model is not deterministic, because a walk cannot be replayed: {error}");
        }
        run
    }

    /// Shrinks `walk`, a counterexample to `property`, by removing unnecessary actions. Returns
    /// early at a limit.
    fn make_smaller(&self, property: &Property<M>, walk: &mut Walk<M>) {
        let effort = Cell::new(0);
        let is_stopped = || effort.get() > SHRINKING_STEPS_MAX || self.monitor.is_cancelled();
        let mut part = walk.actions.len().div_ceil(2);
        while part > 0 {
            let (mut at, mut is_smaller) = (0, false);
            while at < walk.actions.len() {
                if is_stopped() {
                    return;
                }
                let rest = (at + part).min(walk.actions.len());
                let fewer = walk.actions[..at]
                    .iter()
                    .chain(&walk.actions[rest..])
                    .take_while(|_| !self.monitor.is_cancelled())
                    .inspect(|_| effort.update(|steps| steps + 1));
                // Reject the shorter run if it reaches a state in which the model panics.
                let shows = AssertUnwindSafe(|| self.shows(property, &walk.initial, fewer));
                match catch_unwind(shows).unwrap_or(None) {
                    Some(run) => {
                        walk.actions = run.steps.into_iter().map(|(action, _)| action).collect();
                        is_smaller = true;
                    }
                    None => at += part,
                }
            }
            part = match is_smaller {
                true => part.min(walk.actions.len()),
                false => part / 2,
            };
        }
    }

    /// Replays `actions` from `initial`, and stops as soon as the run is an example or a
    /// counterexample of `property`. Returns `None` if that never happens.
    fn shows(
        &self,
        property: &Property<M>,
        initial: &M::State,
        actions: impl Iterator<Item: Deref<Target = M::Action>>,
    ) -> Option<Run<M>> {
        let condition = &property.condition;
        if condition.is_shown_by(self.model, initial) {
            return Some(Run::of(initial.clone()));
        }
        let (run, is_shown) = self.replay(initial, actions, |model, from, action, to| {
            condition.is_shown_by_step(model, from, action, to) || condition.is_shown_by(model, to)
        });
        is_shown.then_some(run)
    }

    /// Replays `actions`, skipping disabled ones, until a step satisfies `is_last`. Returns the
    /// run, and whether some step satisfied `is_last`.
    fn replay(
        &self,
        initial: &M::State,
        actions: impl Iterator<Item: Deref<Target = M::Action>>,
        is_last: impl Fn(&M, &M::State, &M::Action, &M::State) -> bool,
    ) -> (Run<M>, bool) {
        let mut run = Run::<M>::of(initial.clone());
        let mut possible = Vec::new();
        for action in actions {
            let action = &*action;
            possible.clear();
            self.model.actions(run.last(), &mut possible);
            if !possible.contains(action) {
                continue;
            }
            let next = self.model.next_state(run.last(), action.clone());
            let Some(next) = next.filter(|next| self.model.within_boundary(next)) else {
                continue;
            };
            let ends = is_last(self.model, run.last(), action, &next);
            if ends || next != *run.last() {
                run.steps.push((action.clone(), next));
            }
            if ends {
                return (run, true);
            }
        }
        (run, false)
    }
}

/// The verdict on a property that a walk has shown, if no report prints the run. A cancelled
/// simulation does not replay such a run, because that takes as long as the walk.
pub(crate) fn reached_without_run<M: Model>(property: &Property<M>) -> Option<Verdict<M>> {
    (property.expected && property.condition.witness_is_example()).then(|| Verdict {
        answer: Answer::Holds,
        ..Verdict::new(property.clone(), None, false)
    })
}

/// Like `Rng::choice`, whose result depends on the width of `usize`.
pub(crate) fn pick<T>(
    random: &mut Rng,
    all: impl IntoIterator<Item = T, IntoIter: ExactSizeIterator>,
) -> Option<T> {
    let mut all = all.into_iter();
    all.nth(random.u64(..=all.len().checked_sub(1)? as u64) as usize)
}

/// The number of an enum's variant, or 0 for any other type.
pub fn variant<T>(value: &T) -> isize {
    struct Number(isize);
    impl Hasher for Number {
        fn write_isize(&mut self, number: isize) {
            self.0 = number;
        }

        /// Receives the discriminant of an enum with a `repr`. The sum ignores the byte order.
        fn write(&mut self, bytes: &[u8]) {
            self.0 = bytes.iter().copied().map(isize::from).sum();
        }

        fn finish(&self) -> u64 {
            self.0 as u64
        }
    }
    let mut number = Number(0);
    discriminant(value).hash(&mut number);
    number.0
}

/// Returns the index of a random action. It first picks an enum variant, with weights derived from
/// `seed`, and then picks uniformly among the actions of that variant.
fn choose<A>(actions: &[A], kind: fn(&A) -> isize, seed: u64, random: &mut Rng) -> usize {
    let mut kinds: Vec<(isize, u64)> = Vec::new();
    for action in actions {
        let kind = kind(action);
        if kinds.iter().all(|(known, _)| *known != kind) {
            let drawn =
                Rng::with_seed(Rng::with_seed(kind as u64).u64(..) ^ seed).u64(..=PREFERENCE);
            kinds.push((kind, 1 << drawn));
        }
    }
    let mut at = random.u64(..kinds.iter().map(|(_, weight)| weight).sum::<u64>());
    let chosen = kinds.iter().find(|(_, weight)| {
        let is_here = at < *weight;
        at = at.saturating_sub(*weight);
        is_here
    });
    let (chosen, _) = chosen.expect("it is less than their sum");
    let its = || (0..actions.len()).filter(|at| kind(&actions[*at]) == *chosen);
    let number = random.u64(..its().count() as u64) as usize;
    its().nth(number).expect("there are as many")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::properties::Condition;

    /// A model that doubles or increases a number, and panics once it reaches `panics_from`.
    struct Numbers {
        panics_from: u32,
    }

    #[derive(Clone, Debug, PartialEq)]
    enum Change {
        Double,
        Increase(u32),
    }

    impl Model for Numbers {
        type State = u32;
        type Action = Change;

        fn init_states(&self) -> Vec<u32> {
            vec![0]
        }

        fn actions(&self, _: &u32, actions: &mut Vec<Change>) {
            actions.extend([Change::Double, Change::Increase(1), Change::Increase(5)]);
        }

        fn next_state(&self, number: &u32, change: Change) -> Option<u32> {
            assert!(*number < self.panics_from, "too many");
            Some(match change {
                Change::Double => number * 2 % 1009,
                Change::Increase(by) => (number + by) % 1009,
            })
        }
    }

    fn walked(panics_from: u32, threads: usize) -> Exploration<Numbers> {
        let properties = [
            Property::holds(
                "small",
                Condition::always(|_: &Numbers, number| *number < 100),
            ),
            Property::holds(
                "odd",
                Condition::sometimes(|_: &Numbers, number| number % 2 == 1),
            ),
            Property::holds("free", Condition::eventually(|_: &Numbers, _| true)),
        ];
        let walks = Walks {
            count: 50,
            steps: 200,
        };
        let settings = Settings {
            threads,
            ..Settings::default()
        };
        simulate(&Numbers { panics_from }, &properties, walks, &settings)
    }

    #[test]
    fn walks_find_the_same_small_counterexample_on_any_number_of_threads() {
        let one = walked(u32::MAX, 1);
        let run = one.verdicts[0].counterexample().expect("some walk grows");
        assert!((5..=12).contains(&run.steps.len()), "{run:?}");
        assert!(one.verdicts[1].holds());
        assert_eq!(one.verdicts[2].answer, crate::properties::Answer::Undecided);
        for threads in 2..6 {
            let more = walked(u32::MAX, threads);
            let other = more.verdicts[0].counterexample().expect("the same");
            assert_eq!((other.last(), &other.steps), (run.last(), &run.steps));
        }
    }

    #[test]
    fn one_walk_with_enough_steps_comes_to_each_state_once_and_ends() {
        let model = Numbers {
            panics_from: u32::MAX,
        };
        let comes_to = |goal| {
            let condition = Condition::sometimes(move |_: &Numbers, number| *number == goal);
            Property::holds(format!("reached {goal}").leak(), condition)
        };
        let properties: Vec<_> = (0..1009).step_by(10).map(comes_to).collect();
        let walks = Walks {
            count: 1,
            steps: usize::MAX,
        };
        let walked = simulate(&model, &properties, walks, &Settings::default());
        assert_eq!(walked.progress.generated, 1008);
        // `simulate` replays the recorded path to each goal. This test therefore also fails if the
        // walk records a wrong path after it backtracks from a dead end.
        assert!(walked.verdicts.iter().all(Verdict::holds));
    }

    #[test]
    fn a_walk_follows_a_job_between_two_sets_with_the_same_hash() {
        struct Job;
        impl Model for Job {
            type State = [stateright::util::HashableHashSet<u8>; 2];
            type Action = ();

            fn init_states(&self) -> Vec<Self::State> {
                vec![[1..2, 0..0].map(Iterator::collect)]
            }

            fn actions(&self, _: &Self::State, actions: &mut Vec<()>) {
                actions.push(());
            }

            fn next_state(&self, [queued, done]: &Self::State, (): ()) -> Option<Self::State> {
                Some([done.clone(), queued.clone()])
            }
        }
        let stays = Property::holds("stays", Condition::always(|_: &Job, it| it[1].is_empty()));
        let walked = simulate(
            &Job,
            &[stays],
            Walks { count: 1, steps: 9 },
            &Settings::default(),
        );
        assert!(walked.verdicts[0].counterexample().is_some());
    }

    #[test]
    fn a_panic_of_the_model_is_reported_with_the_walk_to_it() {
        let walked = walked(50, 2);
        let panic = walked.panic.expect("each walk comes so far");
        assert_eq!(
            (walked.end, &panic.message[..]),
            (End::Panicked, "too many")
        );
        assert!(*panic.run.expect("it is known").last() >= 50);
        assert!(panic.action.is_some());
    }

    #[test]
    fn a_rare_kind_of_action_is_chosen_as_often_as_a_frequent_one() {
        let mut actions = vec![Some(0_u8); 99];
        actions.push(None);
        let chosen = (0..10_000).filter(|seed| {
            let mut random = Rng::with_seed(*seed);
            actions[choose(&actions, variant, *seed, &mut random)].is_none()
        });
        let share = chosen.count();
        assert!((4_000..6_000).contains(&share), "{share} of 10,000");
    }
}
