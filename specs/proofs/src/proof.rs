//! The obligations of a safety proof, and the checks that the proof is not vacuous.

use itertools::Itertools;

use crate::parallel::run_all;
use crate::query::{Query, Start};
use crate::smt::{OLD, Script};
use crate::specification::{Action, Formula, Kind, Statement};
use crate::{
    Failure, Proof, Solver, SolverError, Specification, Warning, counterexample, reachability,
};

/// Proves the properties for domains of every size. Runs up to `threads` solvers at a time.
///
/// The invariant must hold initially, be preserved by every action, and imply the properties.
///
/// A vacuous proof is rejected. A proof is vacuous if there is no initial state, if no action can
/// leave an initial state, or if some action is provably unreachable.
///
/// # Errors
///
/// The first failure, in the order above. It does not depend on the number of threads.
pub fn prove(
    specification: &Specification,
    solver: &Solver,
    threads: usize,
) -> Result<(Proof, Vec<Warning>), Failure> {
    let obligations = obligations(specification);
    run_all(&obligations, threads, |query| refute(query, solver))?;
    let mut warnings = check_initial_states(specification, solver)?;
    let unreached = reachability::check(specification, solver, threads)?;
    let actions = &specification.actions;
    let guards = (actions.iter().filter(|action| !action.updates.is_empty()))
        .flat_map(|action| (0..action.guards.len()).map(move |guard| (action, guard)))
        .collect_vec();
    let doubts = run_all(&guards, threads, |&(action, guard)| {
        Ok(check_guard(specification, action, guard, solver))
    })?;
    let proof = Proof {
        actions: actions.len(),
        reached: actions.len() - unreached.len(),
        conjuncts: specification.invariant.len(),
        obligations: obligations.len(),
        guards: doubts.iter().filter(|doubt| doubt.is_none()).count(),
    };
    warnings.extend(unreached.into_iter().chain(doubts.into_iter().flatten()));
    Ok((proof, warnings))
}

/// The proof obligations. Each query asks for a counterexample, so it must be unsatisfiable.
fn obligations(specification: &Specification) -> Vec<Query<'_>> {
    let query = |start, violated| Query {
        specification,
        start,
        violated: Some(violated),
    };
    let initiation = (specification.invariant.iter()).map(|it| query(Start::Initial, it));
    let steps = (specification.actions.iter()).flat_map(|it| preservation(specification, it));
    let safety = (specification.properties.iter()).map(|it| query(Start::Invariant, it));
    initiation.chain(steps).chain(safety).collect()
}

/// Builds the queries that check that `action` preserves each conjunct of the invariant. A conjunct
/// needs no query if `action` updates none of its relations.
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

fn refute(query: &Query<'_>, solver: &Solver) -> Result<(), Failure> {
    let undecided = |error| Failure::undecided(&question(query), error);
    if !(solver.is_satisfiable(&query.script(None))).map_err(undecided)? {
        return Ok(());
    }
    let found = counterexample::smallest(query, solver, question(query));
    Err(found.map_or_else(undecided, Failure::Refuted))
}

/// Describes what is wrong with the specification if `query` is satisfiable.
fn question(query: &Query<'_>) -> String {
    let sentence = &query.violated.expect("an obligation has a goal").sentence;
    match query.start {
        Start::Initial => format!("The initial state violates: {sentence}"),
        Start::Invariant => format!("The invariant does not imply: {sentence}"),
        Start::Before(action) => format!("The action {} breaks: {sentence}", action.name),
    }
}

/// Fails if there is no initial state. Warns if the axioms and initial conditions force a sort to
/// have a single element, because the proof then says nothing about larger domains.
fn check_initial_states(
    specification: &Specification,
    solver: &Solver,
) -> Result<Vec<Warning>, Failure> {
    let is_satisfiable = |script: String| {
        let undecided = |error| Failure::undecided("There is an initial state.", error);
        solver.is_satisfiable(&script).map_err(undecided)
    };
    let initial = Query {
        specification,
        start: Start::Initial,
        violated: None,
    };
    if is_satisfiable(initial.script_of_size(2))? {
        return Ok(Vec::new());
    }
    if !is_satisfiable(Script::new(specification, None).text())? {
        return Err(Failure::Contradiction);
    }
    if !is_satisfiable(initial.script(None))? {
        return Err(Failure::NoInitialState);
    }
    let mut warnings = Vec::new();
    let sorts = specification.sorts.iter().enumerate();
    for (number, sort) in sorts.filter(|(_, sort)| !matches!(sort.kind, Kind::SetOf(_))) {
        let mut script = Script::new(specification, None);
        script.initial_state(OLD);
        script.assert_two_elements(number);
        if !is_satisfiable(script.text())? {
            let sort = sort.name.clone();
            warnings.push(Warning::SingleElement { sort });
        }
    }
    Ok(warnings)
}

/// Checks that guard `index` is necessary: without it, `action` must break the invariant. Returns a
/// warning if the guard is unnecessary, or if the solver cannot decide.
fn check_guard(
    specification: &Specification,
    action: &Action,
    index: usize,
    solver: &Solver,
) -> Option<Warning> {
    let mut weakened = action.clone();
    let guard = weakened.guards.remove(index).sentence;
    let conjuncts = specification.invariant.iter().map(|it| it.formula.clone());
    let invariant = Statement {
        sentence: String::new(),
        formula: Formula::And(conjuncts.filter(|it| action.affects(it)).collect()),
    };
    let query = Query {
        specification,
        start: Start::Before(&weakened),
        violated: Some(&invariant),
    };
    let action = action.name.clone();
    match expects_model(&query, solver) {
        Ok(true) => None,
        Ok(false) => Some(Warning::NeedlessGuard { action, guard }),
        Err(error) => Some(Warning::UndecidedGuard {
            action,
            guard,
            error,
        }),
    }
}

/// Whether `query` is satisfiable. Tries small domains first, because they are faster to solve.
fn expects_model(query: &Query<'_>, solver: &Solver) -> Result<bool, SolverError> {
    for size in 2..=4 {
        if solver.is_satisfiable(&query.script_of_size(size))? {
            return Ok(true);
        }
    }
    solver.is_satisfiable(&query.script(None))
}
