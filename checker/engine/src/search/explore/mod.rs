//! Searches breadth-first, and expands each level in parallel.
//!
//! `Search` refers to states only by fingerprint and index. It is therefore not generic, and is
//! compiled once. Only `Expander` and `Replay` are compiled for each model type.

use std::cell::RefCell;
use std::hash::Hash;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicUsize, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, OnceLock};

use stateright::Model;

use super::graph::{Classes, Expansion, Graph, STEPS_MAX};
use super::growth::Growth;
use super::monitor::{Monitor, REPORT_EVERY};
use super::segmented::{BitSet, Segmented};
use super::stepper::{Fingerprint, Plane, Stepper, Successors};
use super::visited::{Level, NUMBERS_MAX, Number, Visited};
use super::{Settings, panics};
use crate::properties::{
    Condition, End, Exploration, Fairness, Progress, Property, SYMMETRIC, Strength,
};

mod decisions;
mod expander;
mod verdicts;

use decisions::Searched;
use expander::Expander;
use verdicts::Replay;

/// How many states a worker takes from the frontier at a time. This affects only speed.
const CHUNK: usize = 512;
/// Stateright expands this many states before it first tests `finish_when`. A search that ended
/// earlier would miss discoveries that Stateright reports.
const STATERIGHT_BLOCK: usize = 1500;

/// Like [`explore`](crate::explore()), but with a custom successor generator. The `Stepper` must
/// agree with `model` on steps and properties, because each reported run is replayed on `model`.
#[doc(hidden)]
pub fn explore_with<M, S: Stepper<M>>(
    model: &M,
    properties: &[Property<M>],
    fairness: &[Fairness<M>],
    settings: &Settings<'_>,
    stepper: &dyn Fn() -> S,
) -> Exploration<M>
where
    M: Model<State: Clone + Hash + PartialEq, Action: Clone> + Sync,
{
    let metadata = properties
        .iter()
        .map(|it| PropertyMetadata::of(it, settings))
        .collect();
    let strengths = fairness.iter().map(|assumed| assumed.strength).collect();
    panics::watch();
    let search = Search::new(metadata, strengths, settings);
    let searched = search.run(&Expander::new(&search, model, stepper));
    if let Some(caught) = &*search.caught() {
        panics::raise_if_own(&caught.message);
    }
    let (stepper, bits) = (RefCell::new(stepper()), settings.fingerprint_bits);
    let successors = |state: &M::State| {
        let (stepper, mut words) = (&mut *stepper.borrow_mut(), Vec::new());
        let (candidate, mut found) = (stepper.propose(state.clone()), Successors::new(bits, None));
        stepper.keep(candidate, None, &mut words, &mut Vec::new());
        stepper.expand(&words, &mut found);
        found.list.iter().map(|it| it.fingerprint).collect()
    };
    let replay = Replay {
        successors: settings.names_nondeterminism.then_some(&successors),
        fingerprint: &|state| stepper.borrow_mut().fingerprint(state, bits),
        search: &search,
        model,
        properties,
        fairness,
        decides_within_boundary: settings.decides_within_boundary,
    };
    replay.exploration(searched)
}

/// A guard that stops the progress thread when dropped, even if the search panics.
struct ProgressGuard<'a>(&'a (Mutex<bool>, Condvar));

impl Drop for ProgressGuard<'_> {
    fn drop(&mut self) {
        if let Ok(mut ended) = self.0.0.lock() {
            *ended = true;
        }
        self.0.1.notify_all();
    }
}

/// The last state or step of an example or a counterexample.
///
/// The workers may find several witnesses for one property at the same depth. The search keeps the
/// smallest by `Ord`, so that the choice does not depend on thread timing.
#[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
enum Witness {
    State(Fingerprint),
    Step(Number, Fingerprint),
}

/// A property's metadata, which does not depend on the model's type.
struct PropertyMetadata {
    name: &'static str,
    /// The kind of liveness property, or `None` for a state or step property.
    liveness: Option<LivenessKind>,
    cases: usize,
    has_bound: bool,
    /// Whether the search stops at this property's first example or counterexample.
    ends_search: bool,
    /// Whether the user expects the property to hold. This is `None` for a reachability property,
    /// where the search looks for an example instead of a counterexample.
    refutes: Option<bool>,
}

/// The liveness variants of [`Condition`].
#[derive(Clone, Copy, Eq, PartialEq)]
enum LivenessKind {
    Eventually,
    LeadsTo,
    InfinitelyOften,
    EventuallyAlways,
    StaysReachable,
}

impl PropertyMetadata {
    fn of<M: Model>(property: &Property<M>, settings: &Settings<'_>) -> Self {
        let is_unexpected = property.expected != property.condition.witness_is_example();
        Self {
            name: property.name,
            liveness: match &property.condition {
                Condition::Always(_)
                | Condition::Sometimes(_)
                | Condition::EveryStep(_)
                | Condition::SomeStep(_) => None,
                Condition::Eventually(_) => Some(LivenessKind::Eventually),
                Condition::StaysReachable(_) => Some(LivenessKind::StaysReachable),
                Condition::LeadsTo { .. } => Some(LivenessKind::LeadsTo),
                Condition::InfinitelyOften(_) => Some(LivenessKind::InfinitelyOften),
                Condition::EventuallyAlways(_) => Some(LivenessKind::EventuallyAlways),
            },
            cases: property.condition.cases(),
            has_bound: property.bound.is_some(),
            ends_search: settings.stop_at == Some(property.name)
                || Growth::ends_search(settings, property.name)
                || settings.fails_fast && is_unexpected,
            refutes: (!property.condition.witness_is_example()).then_some(property.expected),
        }
    }
}

/// Lists the state predicates that the search must record to decide liveness.
fn planes(properties: &[PropertyMetadata], stop_at: Option<&str>) -> Vec<Plane> {
    let mut planes = Vec::new();
    for (index, property) in properties.iter().enumerate() {
        if property.liveness.is_none() || stop_at.is_some_and(|name| name != property.name) {
            continue;
        }
        for case in 0..property.cases {
            planes.push(Plane::Goal(index, case));
            if property.liveness == Some(LivenessKind::LeadsTo) {
                planes.push(Plane::Trigger(index, case));
            }
        }
        planes.extend(property.has_bound.then_some(Plane::Bound(index)));
    }
    planes
}

/// A panic in the model's actions, steps or properties.
struct CaughtPanic {
    place: PanicSite,
    message: String,
}

#[derive(Clone, Copy)]
enum PanicSite {
    /// In `init_states` (`None`), or while checking initial state `i` (`Some(i)`).
    Initial(Option<usize>),
    /// While expanding a state. The fields are the state's id, and how many of the state's actions
    /// the search had started before the panic.
    Expanding(Number, usize),
}

trait Expands: Sync {
    /// Generates the initial states.
    fn begin(&self);

    /// Makes the newly generated states the frontier, and returns how many there are.
    fn advance(&self) -> usize;

    /// Expands states of the frontier on one worker, until none is left.
    fn expand(&self, worker: usize, level: &Level) -> Part;
}

/// The search state, which all workers share.
struct Search<'a> {
    properties: Vec<PropertyMetadata>,
    strengths: Vec<Strength>,
    settings: &'a Settings<'a>,
    planes: Vec<Plane>,
    visited: Visited,
    classes: Classes,
    witnesses: Vec<Mutex<Option<Witness>>>,
    /// For each property, true if an earlier breadth-first level had an example or a
    /// counterexample. Such a property is not checked again, because only a shortest run is wanted.
    found: Vec<AtomicBool>,
    unique: AtomicUsize,
    generated: AtomicUsize,
    cut: AtomicUsize,
    depth: AtomicUsize,
    expanded: AtomicUsize,
    stopped: OnceLock<End>,
    /// The panic to report, if the model has panicked. See `caught_in`.
    caught: Mutex<Option<CaughtPanic>>,
    /// The id of the state in which `caught` occurred, or `Number::MAX` if there was no panic.
    caught_at: AtomicU32,
    monitor: Monitor<'a>,
}

/// The channels to a worker thread. The search reuses the thread for every breadth-first level,
/// because a new thread would start with an empty allocator cache.
struct Helper {
    task: Sender<Arc<Level>>,
    reports: Receiver<std::thread::Result<Part>>,
}

/// The liveness data that one worker collects from one breadth-first level.
#[derive(Default)]
struct Part {
    /// The outgoing edges of the states that the worker has expanded.
    expansion: Expansion,
    /// The liveness check needs to know which states satisfy certain predicates, listed in
    /// `Search::planes`. A pair `(i, state)` says that `state` satisfies predicate `i`.
    marks: Vec<(u32, Number)>,
}

#[derive(Default)]
struct Explored {
    /// How many initial states were generated.
    initial: usize,
    /// The index of the first state of each breadth-first level.
    levels: Vec<usize>,
    parents: Segmented<Number>,
    graph: Graph,
    planes: Vec<BitSet>,
    /// Whether the search stopped because the state space looks infinite. See [`Growth`].
    grows: bool,
}

impl<'a> Search<'a> {
    fn new(
        properties: Vec<PropertyMetadata>,
        strengths: Vec<Strength>,
        settings: &'a Settings<'a>,
    ) -> Self {
        if let Some(name) = settings.stop_at {
            let known = properties.iter().any(|property| property.name == name);
            assert!(known, "there is no property {name:?} to stop at");
        }
        Self {
            settings,
            planes: planes(&properties, settings.stop_at),
            visited: Visited::new(settings.fingerprint_bits),
            classes: Classes::default(),
            witnesses: properties.iter().map(|_| Mutex::default()).collect(),
            found: properties.iter().map(|_| AtomicBool::new(false)).collect(),
            unique: AtomicUsize::new(0),
            generated: AtomicUsize::new(0),
            cut: AtomicUsize::new(0),
            depth: AtomicUsize::new(0),
            expanded: AtomicUsize::new(0),
            stopped: OnceLock::new(),
            caught: Mutex::default(),
            caught_at: AtomicU32::new(Number::MAX),
            monitor: Monitor::start(settings),
            properties,
            strengths,
        }
    }

    fn run(&self, model: &dyn Expands) -> Searched {
        let over = (Mutex::new(false), Condvar::new());
        std::thread::scope(|scope| {
            if let Some(report) = self.settings.progress {
                let over = &over;
                scope.spawn(move || {
                    let mut ended = over.0.lock().expect("nobody panics holding it");
                    while !*ended {
                        let (guard, wait) = over
                            .1
                            .wait_timeout(ended, REPORT_EVERY)
                            .expect("nobody panics holding it");
                        ended = guard;
                        if wait.timed_out() {
                            report(&self.progress());
                        }
                    }
                    report(&self.progress());
                });
            }
            let _guard = ProgressGuard(&over);
            let mut explored = Explored::default();
            let end = self.explore(model, &mut explored);
            self.decide(explored, end)
        })
    }

    fn explore(&self, model: &dyn Expands, explored: &mut Explored) -> End {
        let threads = self.settings.threads.max(1);
        std::thread::scope(|scope| {
            let helpers = (1..threads).map(|own| {
                let (task, tasks) = channel::<Arc<Level>>();
                let (report, reports) = channel();
                scope.spawn(move || {
                    for level in tasks {
                        let expand = AssertUnwindSafe(|| model.expand(own, &level));
                        // Sending fails only if the parent thread has panicked.
                        let _ = report.send(catch_unwind(expand));
                    }
                });
                Helper { task, reports }
            });
            self.explore_levels(explored, model, helpers.collect())
        })
    }

    fn explore_levels(
        &self,
        explored: &mut Explored,
        model: &dyn Expands,
        helpers: Vec<Helper>,
    ) -> End {
        explored.planes = self.planes.iter().map(|_| BitSet::new(0)).collect();
        model.begin();
        explored.initial = self.generated.load(Ordering::Relaxed);
        let mut level = self.settle(explored, Vec::new());
        let mut growth = Growth::new(self.settings);
        loop {
            let states = model.advance();
            if states > 0 {
                self.depth.fetch_add(1, Ordering::Relaxed);
            }
            let is_over = self.settle_witnesses();
            if self.caught().is_some() {
                return End::Panicked;
            }
            if is_over {
                return End::Found;
            }
            if let Some(&end) = self.stopped.get() {
                return end;
            }
            if states == 0 {
                return match self.cut.load(Ordering::Relaxed) {
                    0 => End::Exhausted,
                    cut => End::Boundary(cut),
                };
            }
            if self.settings.stops_when_decided && self.is_decided() || self.finishes() {
                return End::Found;
            }
            if self.depth.load(Ordering::Relaxed) > self.settings.depth_max {
                return End::Boundary(states);
            }
            if growth.is_suspected(&self.progress()) {
                explored.grows = true;
                return End::Interrupted;
            }
            // A small level is not worth waking the other workers.
            let helpers = if states <= CHUNK { &[] } else { &helpers[..] };
            let parts = Self::expand_level(model, helpers, level);
            level = self.settle(explored, parts);
        }
    }

    /// Ends a breadth-first level. The newly discovered states have provisional ids, which depend
    /// on thread timing, so this function gives them deterministic ids. In a liveness check, it
    /// also adds the edges that the workers collected (`parts`) to the graph.
    fn settle(&self, explored: &mut Explored, parts: Vec<Part>) -> Level {
        let first = explored.parents.len();
        explored.levels.push(first);
        let level = self.visited.settle(first, self.settings.threads);
        for parents in &level.parents {
            explored.parents.extend(parents.iter().copied());
        }
        if !self.planes.is_empty() {
            let states = explored.parents.len();
            explored.graph.resize(states);
            explored
                .planes
                .iter_mut()
                .for_each(|plane| plane.grow(states));
            for part in parts {
                explored.graph.extend(part.expansion, &level);
                for (plane, state) in part.marks {
                    explored.planes[plane as usize].insert(state);
                }
            }
            if explored.graph.steps() > STEPS_MAX / 2 {
                self.stop(End::Memory);
            }
        }
        level
    }

    /// Sets `self.found` for each property that has an example or a counterexample. Returns true if
    /// the search should stop because of one of those properties.
    fn settle_witnesses(&self) -> bool {
        let mut is_over = false;
        for (index, property) in self.properties.iter().enumerate() {
            let witness = self.witnesses[index].lock();
            if witness.expect("no worker panics holding it").is_some() {
                self.found[index].store(true, Ordering::Relaxed);
                is_over |= property.ends_search;
            }
        }
        is_over
    }

    fn finishes(&self) -> bool {
        let Progress {
            unique, frontier, ..
        } = self.progress();
        if unique - frontier < STATERIGHT_BLOCK {
            return false;
        }
        let all = self.properties.iter().zip(&self.found);
        let found = all.filter_map(|(it, found)| found.load(Ordering::Relaxed).then_some(it.name));
        (self.settings.finishes).is_some_and(|it| it(&found.collect()))
    }

    /// True if every property has an example or a counterexample.
    ///
    /// The search need not continue just for the built-in property `SYMMETRIC`, which tests the
    /// symmetry that the user declared. Even if that declaration is wrong, the examples and
    /// counterexamples already found are real.
    fn is_decided(&self) -> bool {
        let mut found = self.properties.iter().zip(&self.found);
        found.all(|(property, found)| property.name == SYMMETRIC || found.load(Ordering::Relaxed))
    }

    fn open_properties(&self) -> Vec<usize> {
        let is_open = |index: &usize| {
            self.properties[*index].liveness.is_none()
                && !self.found[*index].load(Ordering::Relaxed)
        };
        (0..self.properties.len()).filter(is_open).collect()
    }

    fn caught(&self) -> MutexGuard<'_, Option<CaughtPanic>> {
        self.caught.lock().expect("nobody panics holding it")
    }

    /// Records a panic in the model's code. If several workers panic, the search keeps the panic
    /// with the lowest state id and action index, so that thread timing does not decide which one
    /// is reported.
    fn caught_in(&self, place: PanicSite, message: String) {
        let rank = |place| match place {
            PanicSite::Initial(_) => (0, 0),
            PanicSite::Expanding(number, begun) => (number, begun),
        };
        let mut caught = self.caught();
        if (caught.as_ref()).is_none_or(|first| rank(place) < rank(first.place)) {
            self.caught_at.store(rank(place).0, Ordering::Relaxed);
            *caught = Some(CaughtPanic { place, message });
        }
    }

    fn expand_level(model: &dyn Expands, helpers: &[Helper], level: Level) -> Vec<Part> {
        let level = Arc::new(level);
        for helper in helpers {
            let sent = helper.task.send(Arc::clone(&level));
            sent.expect("a worker ends after its last task");
        }
        let mut parts = vec![model.expand(0, &level)];
        for helper in helpers {
            let report = helper.reports.recv();
            let report = report.expect("a worker reports on each task");
            parts.push(report.unwrap_or_else(|panic| resume_unwind(panic)));
        }
        parts
    }

    /// Whether the search has stopped or must stop now.
    fn is_stopped(&self) -> bool {
        let states = self.unique.load(Ordering::Relaxed);
        let limit = self.monitor.limit(states, self.visited.bytes_peak());
        let is_full = states > NUMBERS_MAX / 2
            || self.generated.load(Ordering::Relaxed) >= self.settings.generated_max;
        if let Some(end) = limit.or(is_full.then_some(End::Memory)) {
            self.stop(end);
        }
        self.stopped.get().is_some()
    }

    fn stop(&self, end: End) {
        self.stopped.get_or_init(|| end);
    }

    fn witness(&self, index: usize, witness: Witness) {
        let mut best = self.witnesses[index]
            .lock()
            .expect("no worker panics holding it");
        let property = &self.properties[index];
        if let (None, Some(expected)) = (*best, property.refutes) {
            self.settings.announce(property.name, expected);
        }
        if best.is_none_or(|best| witness < best) {
            *best = Some(witness);
        }
    }

    fn progress(&self) -> Progress {
        let unique = self.unique.load(Ordering::Relaxed);
        Progress {
            unique,
            generated: self.generated.load(Ordering::Relaxed),
            depth: self.depth.load(Ordering::Relaxed),
            frontier: unique.saturating_sub(self.expanded.load(Ordering::Relaxed)),
            elapsed: self.monitor.elapsed(),
        }
    }
}
