//! Checks that every action *takes effect* in some run. An action with updates takes effect when it
//! changes the state. An action without updates only needs to be enabled.
//!
//! Reachability is undecidable, so this module combines two incomplete methods. A bounded search
//! can show that an action takes effect. An over-approximation of the reachable states can show
//! that an action never takes effect, however many elements each sort has. The approximation is
//! exact if only the initial states are reachable.

use std::time::Duration;

use itertools::Itertools;

use crate::parallel::run_all;
use crate::query::{Query, Start};
use crate::smt::{OLD, Script};
use crate::specification::Action;
use crate::{Element, Failure, Solver, SolverError, Specification, Warning};

#[derive(Clone, Copy)]
struct Bounds {
    /// The maximum number of elements of each sort.
    size: Element,
    /// The number of rounds. In a round, each action may run once, in declaration order.
    rounds: usize,
}

/// The bounds of the first search. With `rounds: 1`, each action may run once, in declaration
/// order. That usually suffices if each action is declared after the actions that enable it.
const FIRST: Bounds = Bounds { size: 2, rounds: 1 };
const LARGER: [Bounds; 2] = [Bounds { size: 3, rounds: 4 }, Bounds { size: 4, rounds: 9 }];

/// The time limit for each search with `LARGER` bounds. A timeout causes only a warning.
const PATIENCE: Duration = Duration::from_secs(10);

/// The name of the initial state in SMT scripts.
const INITIAL: &str = "initial";

pub(crate) fn check(
    specification: &Specification,
    solver: &Solver,
    threads: usize,
) -> Result<Vec<Warning>, Failure> {
    let runs = Runs {
        specification,
        solver,
    };
    let actions = specification.actions.iter().collect_vec();
    let searched = run_all(&actions, threads, |&action| {
        let is_reached = runs.reach(action, FIRST).map_err(undecided(action))?;
        Ok((action, is_reached))
    })?;
    let (mut live, mut dead) = (Vec::new(), Vec::new());
    for (action, is_reached) in searched {
        if is_reached { &mut live } else { &mut dead }.push(action);
    }
    let reached = live.len();
    while let Some(index) = runs.first_possible(&dead, &live)? {
        live.push(dead.remove(index));
    }
    if live.iter().all(|action| action.updates.is_empty()) {
        return Err(Failure::Stuck);
    }
    let mut warnings = run_all(&dead, threads, |action| runs.explain(action, &live))?;
    let doubts = run_all(&live[reached..], threads, |it| Ok(runs.search_further(it)))?;
    warnings.extend(doubts.into_iter().flatten());
    Ok(warnings)
}

fn undecided(action: &Action) -> impl Fn(SolverError) -> Failure {
    |error| Failure::undecided(&format!("The action {} can run.", action.name), error)
}

fn take_effect(script: &mut Script<'_>, action: &Action, from: &str) {
    script.last_step(action, from);
    if !action.updates.is_empty() {
        script.assert_change(action, from);
    }
}

struct Runs<'a> {
    specification: &'a Specification,
    solver: &'a Solver,
}

impl Runs<'_> {
    fn reach(&self, action: &Action, bounds: Bounds) -> Result<bool, SolverError> {
        let sizes = vec![bounds.size; self.specification.sorts.len()];
        let mut script = Script::new(self.specification, Some(&sizes));
        let mut state = INITIAL.to_owned();
        script.initial_state(&state);
        let steps = (0..bounds.rounds).flat_map(|_| &self.specification.actions);
        for (number, step) in steps.enumerate() {
            let next = format!("step{number}");
            script.optional_step(step, &state, &next);
            state = next;
        }
        take_effect(&mut script, action, &state);
        self.solver.is_satisfiable(&script.text())
    }

    /// Searches again, with the `LARGER` bounds, for a run in which `action` takes effect. If no
    /// run is found, returns a warning that gives the largest bounds that were fully searched.
    fn search_further(&self, action: &Action) -> Option<Warning> {
        let solver = &self.solver.within(PATIENCE);
        let (runs, mut exhausted) = (Runs { solver, ..*self }, FIRST);
        for bounds in LARGER {
            match runs.reach(action, bounds) {
                Ok(true) => return None,
                Ok(false) => exhausted = bounds,
                Err(_) => break,
            }
        }
        Some(Warning::NotReached {
            action: action.name.clone(),
            steps: exhausted.rounds + 1,
            size: exhausted.size as usize,
        })
    }

    /// Returns an SMT script that over-approximates the states reachable by the actions in `live`.
    ///
    /// The script declares an initial state, and a later state `OLD` that satisfies the invariant.
    /// Between these two states, a relation may grow only if an action in `live` adds to it.
    /// Likewise, a relation may shrink only if an action in `live` removes from it.
    fn approximation(&self, live: &[&Action]) -> Script<'_> {
        let mut script = Script::new(self.specification, None);
        script.initial_state(INITIAL);
        script.invariant_state(OLD);
        for relation in 0..self.specification.relations.len() {
            for (adds, states) in [(true, [OLD, INITIAL]), (false, [INITIAL, OLD])] {
                let mut updates = live.iter().flat_map(|action| &action.updates);
                if !updates.any(|it| (it.relation, it.adds) == (relation, adds)) {
                    script.assert_subset(relation, states);
                }
            }
        }
        script
    }

    /// Returns the index of the first action in `candidates` that might change the state after some
    /// sequence of the actions in `live`. For a read-only action, being enabled is enough.
    fn first_possible(
        &self,
        candidates: &[&Action],
        live: &[&Action],
    ) -> Result<Option<usize>, Failure> {
        for (index, action) in candidates.iter().enumerate() {
            let mut script = self.approximation(live);
            take_effect(&mut script, action, OLD);
            if (self.solver.is_satisfiable(&script.text())).map_err(undecided(action))? {
                return Ok(Some(index));
            }
        }
        Ok(None)
    }

    /// Diagnoses the action `dead`, which is known never to change the state. Returns a `Failure`
    /// if the action is never enabled, and a `Warning` if it might run but would change nothing.
    fn explain(&self, dead: &Action, live: &[&Action]) -> Result<Warning, Failure> {
        let is_satisfiable =
            |script: String| (self.solver.is_satisfiable(&script)).map_err(undecided(dead));
        let action = dead.name.clone();
        let admitted = Query {
            specification: self.specification,
            start: Start::Before(dead),
            violated: None,
        };
        if !is_satisfiable(admitted.script(None))? {
            return Err(Failure::NeverEnabled(action));
        }
        for (index, guard) in dead.guards.iter().enumerate() {
            let (mut script, mut weakened) = (self.approximation(live), dead.clone());
            weakened.guards.truncate(index + 1);
            script.last_step(&weakened, OLD);
            if !is_satisfiable(script.text())? {
                let guard = guard.sentence.clone();
                return Err(Failure::Unreachable { action, guard });
            }
        }
        Ok(Warning::NoEffect { action })
    }
}
