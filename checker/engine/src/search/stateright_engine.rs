//! Checks a model with Stateright's own checkers, for comparison with this crate's search.

use std::collections::HashMap;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use stateright::{Checker, Model};

use super::as_stateright::AsStateright;
use super::monitor::Monitor;
use super::panics::{self, panic_message};
use super::{Engine, Settings};
use crate::properties::{
    Condition, End, Exploration, Memory, Panic, Progress, Property, Run, Verdict,
    refuse_shared_names,
};

/// How often to check for an interrupt, and for an exceeded time or memory limit.
const LOOK_EVERY: Duration = Duration::from_millis(5);

/// Visits every reachable state within the model's boundary, with Stateright's depth-first
/// search if that is `settings.engine`, and otherwise with its breadth-first search.
///
/// Only `Always` and `Sometimes` properties get a verdict. A witness (example or counterexample)
/// need not be a shortest one. If the boundary excludes a state, the search ends with
/// [`End::Boundary`], and a property without a witness is undecided.
///
/// A search that is interrupted or reaches a limit is not exhaustive. If the model panics, no
/// property is decided. The panic is reported without a run, because Stateright records none.
///
/// # Panics
///
/// If the number of `Always` and `Sometimes` properties exceeds
/// `PROPERTIES_MAX`, or if two properties have the same name.
pub fn check_with_stateright<M>(
    model: M,
    properties: &[Property<M>],
    settings: &Settings<'_>,
) -> Exploration<M>
where
    M: Model + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
    M::Action: Clone + Debug + PartialEq + Send + Sync,
{
    refuse_shared_names(properties);
    let start = Instant::now();
    let model = AsStateright::new(model, properties);
    panics::watch();
    let builder = model.checker().threads(settings.threads);
    if settings.engine == Engine::StaterightDfs {
        report(builder.spawn_dfs(), properties, settings, start)
    } else {
        report(builder.spawn_bfs(), properties, settings, start)
    }
}

fn report<M>(
    mut checker: impl Checker<AsStateright<M>>,
    properties: &[Property<M>],
    settings: &Settings<'_>,
    start: Instant,
) -> Exploration<M>
where
    M: Model,
    M::State: Clone + Debug + Hash + PartialEq,
    M::Action: Clone + Debug + PartialEq,
{
    // This thread must poll the resource limits, so it cannot block in `join`. A helper thread
    // joins the workers instead, and wakes this thread as soon as they finish.
    let workers = checker.handles();
    let (over, is_over) = mpsc::channel();
    let join = move || {
        let joined: Result<Vec<()>, _> = workers.into_iter().map(JoinHandle::join).collect();
        // Sending fails if the search has already stopped at a limit.
        let _ = over.send(joined.err());
    };
    std::thread::spawn(join);
    let settings = settings.auxiliary();
    let monitor = Monitor::start(&settings);
    let mut end = End::Exhausted;
    let mut panic = None;
    loop {
        match is_over.recv_timeout(LOOK_EVERY) {
            Ok(Some(caught)) => {
                end = End::Panicked;
                panic = Some(Panic {
                    message: panic_message(&*caught),
                    run: None,
                    action: None,
                });
                break;
            }
            Ok(None) | Err(RecvTimeoutError::Disconnected) => break,
            Err(RecvTimeoutError::Timeout) => {
                if let Some(limit) = monitor.limit(0, 0) {
                    end = limit;
                    break;
                }
            }
        }
    }
    if let (End::Exhausted, excluded @ 1..) =
        (end, checker.model().excluded.load(Ordering::Relaxed))
    {
        end = End::Boundary(excluded);
    }
    let progress = Progress {
        unique: checker.unique_state_count(),
        generated: checker.state_count(),
        depth: checker.max_depth(),
        frontier: 0,
        elapsed: start.elapsed(),
    };
    // Do not call `discoveries()` after a panic. It reruns the model to rebuild the examples and
    // counterexamples, so it could panic again.
    let mut discoveries = match end {
        End::Panicked => HashMap::new(),
        _ => checker.discoveries(),
    };
    // Setting `is_stopped` disables all actions, which stops the workers. This must come after
    // `discoveries()`, which replays actions.
    (checker.model().is_stopped).store(true, Ordering::Relaxed);
    if let Some(panic) = &panic {
        panics::raise_if_own(&panic.message);
    }
    let over_states = properties.iter().filter(|it| it.condition.is_of_states());
    let is_exhausted = end == End::Exhausted;
    let verdicts = over_states.map(|property| {
        let witness = discoveries.remove(property.name);
        Verdict {
            is_vacuous: is_exhausted
                && progress.unique == 0
                && matches!(property.condition, Condition::Always(_)),
            ..Verdict::new(property.clone(), witness.map(to_run), is_exhausted)
        }
    });
    Exploration {
        progress,
        end,
        verdicts: verdicts.collect(),
        steps: 0,
        classes: 0,
        memory: Memory::default(),
        fingerprint_bits: 64,
        panic,
    }
}

fn to_run<M: Model>(path: stateright::Path<M::State, M::Action>) -> Run<M>
where
    M::State: PartialEq,
{
    let mut actions = Vec::new();
    let mut states = Vec::new();
    for (state, action) in path.into_vec() {
        states.push(state);
        actions.extend(action);
    }
    let mut states = states.into_iter();
    Run {
        initial: states.next().expect("a path has a state"),
        steps: actions.into_iter().zip(states).collect(),
        cycle: None,
    }
}
