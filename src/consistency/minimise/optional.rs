//! Omits operations from a violation of linearizability, for any object.
//!
//! An omitted operation stays in the search as an *optional* one: it takes effect within its
//! interval, or not at all. If the search still finds no linearization, no selection of the omitted
//! operations can repair the kept ones. The search follows all selections at once, because its
//! state is the set of states in which the object may be.
//!
//! The operations that remain can be hard to read: a stale read lacks the write of its value. So
//! some *context* is added again, which cannot repair the violation either.

use alloc::collections::BTreeMap;
use alloc::vec;
use alloc::vec::Vec;
use core::cell::{Cell, RefCell};
use core::convert::Infallible;

use hashbrown::{HashMap, HashSet};

use super::super::history::Operation;
use super::super::linearizability;
use super::super::search::{Budget, Exhausted, Found, search};
use super::super::specification::{Access, AsRegister, Call, Specification, access};
use super::super::verdict::Finding;
use super::{ATTEMPTS, omit};

/// The number of a state of the object.
type StateId = u32;

const INITIAL: StateId = 0;

/// Stands for every state. It replaces a set that is too large, which can only hide a violation.
const ANY: StateId = StateId::MAX;

/// The size of the largest set of states that the search tracks.
const STATES_MAX: usize = 1 << 10;

/// The largest number of runs among which a context is chosen.
const RUNS_MAX: usize = 1 << 8;

/// The limit on the total [size](Specification::size) of the states that one search numbers.
const SIZE_MAX: usize = 1 << 17;

/// A pass takes at most this many steps for each operation, so that a short violation is quick.
const STEPS_EACH: u64 = 1 << 12;

/// Marks the operations that the violation needs, and their context.
pub(super) fn needed<S: Specification>(
    specification: &S,
    operations: &[Call<S>],
    budget: Budget,
) -> Vec<bool> {
    // The two passes and the context have equal shares.
    let share = Budget::new((budget.steps / 3).min(STEPS_EACH * operations.len() as u64));
    let searched = linearizability::seen(specification, &Vec::from_iter(operations));
    // The search exploits equal requests, so equal operations share the index of the first.
    let mut firsts = HashMap::new();
    let indices = operations.iter().enumerate();
    let indices = indices.map(|(at, it)| *firsts.entry((&it.request, &it.response)).or_insert(at));
    let indices: Vec<usize> = indices.collect();
    let suffices = |kept: &[bool], initial, budget: &mut Budget| {
        budget.spend_all(operations.len() / 8 + 1)?;
        // From any state, the operations that precede all kept ones make no difference.
        let starts = (0..kept.len()).filter(|at| kept[*at] && initial == ANY);
        let start = starts.map(|at| operations[at].invoked).min().unwrap_or(0);
        let is_late = |at: &&usize| operations[**at].returned.is_none_or(|it| it >= start);
        let relaxed = searched.iter().filter(is_late).map(|at| Operation {
            session: operations[*at].session,
            object: operations[*at].object,
            invoked: operations[*at].invoked,
            returned: operations[*at].returned,
            request: (indices[*at], kept[*at]),
            response: operations[*at].returned.map(drop),
        });
        let table = Table::new(specification, operations);
        Ok(is_violated(
            &table,
            initial,
            &Vec::from_iter(relaxed),
            budget,
        ))
    };
    // An operation with an unknown outcome is optional anyway.
    let mut kept = Vec::from_iter(operations.iter().map(|call| call.returned.is_some()));
    // A write makes a register's past irrelevant, so a first pass need not search all of it.
    let quick = specification.as_register().map(|_| ANY);
    for initial in quick.into_iter().chain([INITIAL]) {
        let (candidates, mut budget) = ((0..kept.len()).filter(|at| kept[*at]).collect(), share);
        omit(&mut kept, candidates, &mut |kept| {
            suffices(kept, initial, &mut budget)
        })
        .ok();
    }
    with_context(specification, operations, kept.clone(), share)
        .unwrap_or_else(|| with_all_candidates(specification, operations, kept))
}

/// Adds operations so that the violation is legal up to its last response, and shows a state in
/// which that response would have been legal.
fn with_context<S: Specification>(
    specification: &S,
    operations: &[Call<S>],
    mut kept: Vec<bool>,
    mut budget: Budget,
) -> Option<Vec<bool>> {
    let core = (0..kept.len()).filter(|at| kept[*at]);
    let last = core.max_by_key(|at| operations[*at].returned)?;
    let mut before = operations.to_vec();
    (before[last].returned, before[last].response) = (None, None);
    let found = linearizability::find(specification, &Vec::from_iter(&before), &mut budget);
    let Ok(Finding::Holds(explanation)) = found else {
        return None;
    };
    let order = explanation.orders.first()?;
    before.push(operations[last].clone());

    kept[last] = false;
    // The run to the last response may itself need context.
    for goal in [None, Some(operations.len()), None] {
        let table = Table::new(specification, &before);
        add_cheapest_run(&table, order, &mut kept, goal, &mut budget)?;
    }
    kept[last] = true;
    Some(kept)
}

/// The fallback context, used if no run to the last response is found. It keeps every operation
/// except repetitions of idempotent ones, so that the reader can see what else happened.
fn with_all_candidates<S: Specification>(
    specification: &S,
    operations: &[Call<S>],
    mut kept: Vec<bool>,
) -> Vec<bool> {
    let mut requests = HashSet::new();
    for (call, is_kept) in operations.iter().zip(&mut kept).rev() {
        let step = |state: &S::State| specification.step(state, &call.request, None);
        let once = step(&specification.initial());
        let is_idempotent = once.as_ref().is_some_and(|once| {
            *once != specification.initial() && step(once).as_ref() == Some(once)
        });
        *is_kept |= requests.insert(&call.request) || !is_idempotent;
    }
    kept
}

/// Marks a legal subsequence of `order` that has few unmarked operations, and prefers late
/// ones. With a `goal`, it ends in a state in which that operation is legal. Without one, it has
/// every marked operation. Returns `None` if no subsequence is found.
fn add_cheapest_run(
    transitions: &dyn Transitions,
    order: &[usize],
    kept: &mut [bool],
    goal: Option<usize>,
    budget: &mut Budget,
) -> Option<()> {
    // For each state, the cost of the cheapest run to it, and that run's last link. A link has an
    // operation and the previous link.
    let mut runs: BTreeMap<StateId, (usize, Option<usize>)> = [(INITIAL, (0, None))].into();
    let mut links: Vec<(usize, Option<usize>)> = Vec::new();
    let is_goal = |state| goal.is_some_and(|goal| transitions.after(state, goal).is_some());
    // The state after all operations so far.
    let mut actual = Some(INITIAL);
    for &operation in order {
        if runs.len() > RUNS_MAX {
            runs.retain(|it, _| *it == INITIAL || Some(*it) == actual || is_goal(*it));
        }
        actual = actual.and_then(|state| transitions.after(state, operation));
        budget.spend_all(runs.len()).ok()?;
        let before = runs.clone();
        if kept[operation] && goal.is_none() {
            runs.clear();
        }
        for (state, (cost, link)) in before {
            let cost = cost + usize::from(!kept[operation]);
            let is_better = |next: &StateId| match runs.get(next) {
                Some((other, _)) => cost <= *other,
                None => *next != ANY,
            };
            if let Some(next) = transitions.after(state, operation).filter(is_better) {
                runs.insert(next, (cost, Some(links.len())));
                links.push((operation, link));
            }
        }
    }
    runs.retain(|state, _| goal.is_none() || is_goal(*state));
    let (_, mut link) = runs.into_values().min()?;
    while let Some((operation, previous)) = link.map(|link| links[link]) {
        (kept[operation], link) = (true, previous);
    }
    Some(())
}

/// An object and its operations without their types, so that the searches are compiled once.
trait Transitions {
    /// The state after the operation with this index, if that is legal.
    fn after(&self, state: StateId, operation: usize) -> Option<StateId>;
}

struct Table<'a, S: Specification> {
    specification: &'a S,
    operations: &'a [Call<S>],
    states: RefCell<States<S::State>>,
}

struct States<T> {
    all: Vec<T>,
    ids: HashMap<T, StateId>,
    size: usize,
}

impl<'a, S: Specification> Table<'a, S> {
    fn new(specification: &'a S, operations: &'a [Call<S>]) -> Self {
        let states = States {
            all: vec![specification.initial()],
            ids: HashMap::from_iter([(specification.initial(), INITIAL)]),
            size: 0,
        };
        Self {
            specification,
            operations,
            states: RefCell::new(states),
        }
    }

    /// The state of a register after an operation that determines it, whatever it was before.
    fn determined_by(&self, call: &Call<S>) -> Option<S::State> {
        let specification = self.specification;
        let value = match access(specification, call)? {
            Access::Write(value) | Access::Read(value) => value,
            Access::Swap { new, .. } if call.response.is_some() => new,
            Access::Swap { .. } | Access::FailedSwap { .. } | Access::Unread => return None,
        };
        let (request, response) = specification.as_register()?.write(value);
        specification.step(&specification.initial(), &request, Some(&response))
    }
}

impl<S: Specification> Transitions for Table<'_, S> {
    fn after(&self, state: StateId, operation: usize) -> Option<StateId> {
        let (call, states) = (&self.operations[operation], &mut *self.states.borrow_mut());
        let next = match states.all.get(state as usize) {
            Some(state) => {
                (self.specification).step(state, &call.request, call.response.as_ref())?
            }
            None => match self.determined_by(call) {
                Some(next) => next,
                None => return Some(ANY),
            },
        };
        if let Some(id) = states.ids.get(&next) {
            return Some(*id);
        }
        if states.size > SIZE_MAX {
            return Some(ANY);
        }
        let id = states.all.len() as StateId;
        states.size += self.specification.size(&next).max(1);
        states.all.push(next.clone());
        states.ids.insert(next, id);
        Some(id)
    }
}

/// The object with optional operations.
struct Relaxed<'a> {
    transitions: &'a dyn Transitions,
    initial: StateId,
    /// The number of transitions that may still be computed. `None` once they have run out, after
    /// which every step fails and the result of the search means nothing.
    work: Cell<Option<u64>>,
}

fn is_violated(
    transitions: &dyn Transitions,
    initial: StateId,
    operations: &[Call<Relaxed<'_>>],
    budget: &mut Budget,
) -> bool {
    let found = budget.attempt(ATTEMPTS, |budget| {
        let work = Cell::new(Some(budget.steps));
        let relaxed = Relaxed {
            transitions,
            initial,
            work,
        };
        let found = search(&relaxed, &Vec::from_iter(operations), budget);
        let work = relaxed.work.get();
        budget.steps = budget.steps.min(work.unwrap_or(0));
        work.ok_or(Exhausted).and(found)
    });
    matches!(found, Some(Found::Stuck(_)))
}

impl Specification for Relaxed<'_> {
    /// The states in which the object may be, sorted.
    type State = Vec<StateId>;
    /// The index of an operation, and whether it must take effect.
    type Request = (usize, bool);
    type Response = ();
    type Value = Infallible;

    fn initial(&self) -> Vec<StateId> {
        vec![self.initial]
    }

    fn step(
        &self,
        states: &Vec<StateId>,
        &(operation, is_kept): &(usize, bool),
        response: Option<&()>,
    ) -> Option<Vec<StateId>> {
        self.work
            .set(self.work.get()?.checked_sub(states.len() as u64));
        let after = (states.iter()).filter_map(|it| self.transitions.after(*it, operation));
        let mut next: Vec<StateId> = after.collect();
        if !is_kept {
            next.extend(states);
        }
        next.sort_unstable();
        next.dedup();
        if next.len() > STATES_MAX || next.last() == Some(&ANY) {
            next = vec![ANY];
        }
        // The search can skip an operation if its outcome is unknown and it leaves the set of
        // possible states unchanged.
        let is_useless = response.is_none() && next == *states;
        (!next.is_empty() && !is_useless).then_some(next)
    }

    /// Even a read changes this state, because it narrows the set of possible states.
    fn is_read(&self, _: &(usize, bool), _: Option<&()>) -> bool {
        false
    }

    fn as_register(&self) -> Option<&AsRegister<'_, Self>> {
        None
    }
}
