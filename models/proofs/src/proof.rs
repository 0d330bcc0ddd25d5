//! The obligations of a safety proof, and the checks that the proof is not vacuous.

use std::sync::atomic::{AtomicUsize, Ordering};

use thiserror::Error;

use crate::smt::{Query, Start};
use crate::specification::{Action, Formula, Statement};
use crate::{Counterexample, Solver, SolverError, Specification, counterexample};

/// The size of a successful proof.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Proof {
    /// The number of actions. Each is enabled in some state that satisfies the invariant.
    pub actions: usize,
    /// The number of conjuncts of the invariant.
    pub conjuncts: usize,
    /// The number of queries that the solver refuted.
    pub obligations: usize,
    /// The number of guards that were removed in turn. Each removal broke the proof.
    pub guards: usize,
}

/// Why a specification is not proved.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum Failure {
    /// An obligation is false.
    #[error("{0}")]
    Refuted(Counterexample),
    /// The solver gave no verdict on the query that the text describes.
    #[error("{0}\n{1}")]
    Undecided(String, SolverError),
    /// The axioms have no model.
    #[error("The axioms contradict each other.")]
    Contradiction,
    /// The guards of the action with this name contradict the invariant.
    #[error("The action {0} is never enabled.")]
    NeverEnabled(String),
    /// The proof also succeeds without the guard with this sentence.
    #[error("The properties hold, but their proof does not need this guard: {0}")]
    NeedlessGuard(String),
}

enum Task<'a> {
    /// The query must have no model.
    Refute(Query<'a>),
    /// The query must have a model.
    Satisfy(Query<'a>),
    /// Without the guard at this index, the action must break the invariant.
    RemoveGuard(&'a Action, usize),
}

/// Proves the properties for all sizes of all sorts, with up to `threads` solvers at a time.
///
/// The invariant must hold initially, be preserved by every action, and imply the properties. The
/// proof must also be able to fail: the axioms have a model, every action can be enabled, and every
/// guard of an action with updates is needed.
///
/// # Errors
///
/// The first failure, in the order above. It does not depend on the number of threads.
pub fn prove(
    specification: &Specification,
    solver: &Solver,
    threads: usize,
) -> Result<Proof, Failure> {
    let (invariant, actions) = (&specification.invariant, &specification.actions);
    let query = |start, violated| Query {
        specification,
        start,
        violated,
    };
    let mut tasks = Vec::new();
    tasks.extend((invariant.iter()).map(|it| Task::Refute(query(Start::Initial, Some(it)))));
    for action in actions {
        tasks.extend(preservation(specification, action).map(Task::Refute));
    }
    let properties = specification.properties.iter();
    tasks.extend(properties.map(|it| Task::Refute(query(Start::Invariant, Some(it)))));
    let obligations = tasks.len();
    tasks.push(Task::Satisfy(query(Start::Initial, None)));
    tasks.extend((actions.iter()).map(|it| Task::Satisfy(query(Start::Before(it), None))));
    let others = tasks.len();
    for action in actions.iter().filter(|action| !action.updates.is_empty()) {
        tasks.extend((0..action.guards.len()).map(|guard| Task::RemoveGuard(action, guard)));
    }
    run_all(&tasks, threads, |task| task.run(specification, solver))?;
    Ok(Proof {
        actions: actions.len(),
        conjuncts: invariant.len(),
        obligations,
        guards: tasks.len() - others,
    })
}

/// An action trivially preserves the conjuncts whose relations it does not update.
fn preservation<'a>(
    specification: &'a Specification,
    action: &'a Action,
) -> impl Iterator<Item = Query<'a>> {
    let affected = (specification.invariant.iter()).filter(|it| action.affects(&it.formula));
    affected.map(move |conjunct| Query {
        specification,
        start: Start::Before(action),
        violated: Some(conjunct),
    })
}

impl Task<'_> {
    fn run(&self, specification: &Specification, solver: &Solver) -> Result<(), Failure> {
        match self {
            Task::Refute(query) if has_model(query, solver)? => {
                let found = counterexample::smallest(query, solver, question(query));
                Err(found.map_or_else(|error| undecided(query, error), Failure::Refuted))
            }
            Task::Satisfy(query) if !expects_model(query, solver)? => Err(match query.action() {
                Some(action) => Failure::NeverEnabled(action.name.clone()),
                None => Failure::Contradiction,
            }),
            Task::Refute(_) | Task::Satisfy(_) => Ok(()),
            Task::RemoveGuard(action, guard) => {
                let mut weakened = Action::clone(action);
                let removed = weakened.guards.remove(*guard).sentence;
                let conjuncts = specification.invariant.iter().map(|it| it.formula.clone());
                let invariant = Statement {
                    sentence: format!("the invariant, without the guard: {removed}"),
                    formula: Formula::And(conjuncts.filter(|it| action.affects(it)).collect()),
                };
                let query = Query {
                    specification,
                    start: Start::Before(&weakened),
                    violated: Some(&invariant),
                };
                match expects_model(&query, solver)? {
                    true => Ok(()),
                    false => Err(Failure::NeedlessGuard(removed)),
                }
            }
        }
    }
}

fn has_model(query: &Query<'_>, solver: &Solver) -> Result<bool, Failure> {
    (solver.is_satisfiable(&query.script(None))).map_err(|error| undecided(query, error))
}

/// Like [`has_model`], but tries small sizes first, because solvers find such models much faster.
fn expects_model(query: &Query<'_>, solver: &Solver) -> Result<bool, Failure> {
    for size in 2..=4 {
        let script = query.script_of_size(size);
        if (solver.is_satisfiable(&script)).map_err(|error| undecided(query, error))? {
            return Ok(true);
        }
    }
    has_model(query, solver)
}

/// The statement that a model of the query would demonstrate.
fn question(query: &Query<'_>) -> String {
    let Some(Statement { sentence, .. }) = query.violated else {
        return match query.action() {
            Some(action) => format!("The action {} can be enabled.", action.name),
            None => "The axioms have a model.".to_owned(),
        };
    };
    match query.start {
        Start::Initial => format!("The initial state violates: {sentence}"),
        Start::Invariant => format!("The invariant does not imply: {sentence}"),
        Start::Before(action) => format!("The action {} breaks: {sentence}", action.name),
    }
}

fn undecided(query: &Query<'_>, error: SolverError) -> Failure {
    Failure::Undecided(
        format!("Neither shown nor refuted: {}", question(query)),
        error,
    )
}

/// Runs tasks in parallel until one fails, and returns the failure of the earliest.
fn run_all<T: Sync>(
    tasks: &[T],
    threads: usize,
    run: impl Fn(&T) -> Result<(), Failure> + Sync,
) -> Result<(), Failure> {
    let next = AtomicUsize::new(0);
    let work = || {
        loop {
            let index = next.fetch_add(1, Ordering::Relaxed);
            if let Err(failure) = run(tasks.get(index)?) {
                next.store(tasks.len(), Ordering::Relaxed);
                return Some((index, failure));
            }
        }
    };
    let earliest = std::thread::scope(|scope| {
        let workers: Vec<_> = (0..threads.max(1)).map(|_| scope.spawn(work)).collect();
        let failures = workers.into_iter().filter_map(|worker| {
            (worker.join()).unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        });
        failures.min_by_key(|(index, _)| *index)
    });
    earliest.map_or(Ok(()), |(_, failure)| Err(failure))
}
