//! Shrinks a linearizability violation by omitting operations. This works for any kind of object.
//!
//! The *kept* operations must violate linearizability even if any subset of the omitted operations
//! is added back. One search checks all these subsets at once. It treats each omitted operation as
//! *optional*: the operation takes effect between its invocation and its response, or not at all.
//! The search therefore tracks a set of possible object states.
//!
//! The kept operations alone can be hard to understand. For example, they may include a stale read
//! but not the write of its value. A few omitted operations are therefore added back as *context*.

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

/// An index into the table of object states seen so far.
type StateId = u32;

const INITIAL: StateId = 0;

/// A wildcard that stands for all states. The search substitutes it for a set of states that grows
/// too large. This approximation may hide a violation, but never creates one.
const ANY: StateId = StateId::MAX;

/// The search replaces a set of more than this many states with `ANY`.
const STATES_MAX: usize = 1 << 10;

/// `add_cheapest_run` prunes its candidate runs when it has more than this many.
const RUNS_MAX: usize = 1 << 8;

/// The limit on the total [size](Specification::size) of the states that one search stores.
const SIZE_MAX: usize = 1 << 17;

/// Caps each pass at this many steps per operation, so that a short history is minimised quickly.
const STEPS_EACH: u64 = 1 << 12;

/// Returns whether to keep each operation, either as part of the violation or as context.
pub(super) fn needed<S: Specification>(
    specification: &S,
    operations: &[Call<S>],
    budget: Budget,
) -> Vec<bool> {
    // Split the budget equally among the two passes below and the search for context.
    let share = Budget::new((budget.steps / 3).min(STEPS_EACH * operations.len() as u64));
    let searched = linearizability::seen(specification, &Vec::from_iter(operations));
    // Give identical operations the same index, so that the search can treat them as symmetric.
    let mut firsts = HashMap::new();
    let indices = operations.iter().enumerate();
    let indices = indices.map(|(at, it)| *firsts.entry((&it.request, &it.response)).or_insert(at));
    let indices: Vec<usize> = indices.collect();
    let suffices = |kept: &[bool], initial, budget: &mut Budget| {
        budget.spend_all(operations.len() / 8 + 1)?;
        // A search from `ANY` skips the operations that returned before the first kept operation
        // began. The skipped operations are optional, so the state would still be `ANY` after them.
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
    // Keep only completed operations, because those with an unknown outcome are already optional.
    let mut kept = Vec::from_iter(operations.iter().map(|call| call.returned.is_some()));
    // A write erases a register's earlier state, so registers get a quick first pass that starts
    // from `ANY` and skips the beginning of the history.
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

/// Adds omitted operations back to `kept`, to make the violation easier to understand. The added
/// operations have two purposes:
///
/// * They make every kept response legal, except for the last response.
/// * They show how the object could reach a state in which the last response is legal.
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
    // Pass 1 makes the kept operations legal. Pass 2 adds operations that would justify the last
    // response. Pass 3 makes those added operations legal too.
    for goal in [None, Some(operations.len()), None] {
        let table = Table::new(specification, &before);
        add_cheapest_run(&table, order, &mut kept, goal, &mut budget)?;
    }
    kept[last] = true;
    Some(kept)
}

/// The fallback if `with_context` fails. It keeps every operation except repetitions of idempotent
/// ones, so that the user can see what else happened.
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

/// Finds a *run* (a legal subsequence of `order`), and adds its operations to `kept`.
///
/// * If `goal` is `Some(i)`, operation `i` must be legal after the run.
/// * If `goal` is `None`, the run must contain every kept operation.
///
/// Prefers the run that adds the fewest operations. In a tie, later operations win. Returns `None`
/// if no run is found.
fn add_cheapest_run(
    transitions: &dyn Transitions,
    order: &[usize],
    kept: &mut [bool],
    goal: Option<usize>,
    budget: &mut Budget,
) -> Option<()> {
    // For each state, `runs` holds the cheapest run to that state, as (cost, last link). A run is a
    // linked list: each entry of `links` is (operation, index of the previous link).
    let mut runs: BTreeMap<StateId, (usize, Option<usize>)> = [(INITIAL, (0, None))].into();
    let mut links: Vec<(usize, Option<usize>)> = Vec::new();
    let is_goal = |state| goal.is_some_and(|goal| transitions.after(state, goal).is_some());
    // The state reached by executing `order` up to this point without skipping anything.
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

/// An object's transition function, type-erased so that the searches are compiled only once.
trait Transitions {
    /// Applies the operation with the given index. Returns `None` if the operation is illegal.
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

    /// The register's state after `call`, or `None` if it cannot be inferred from `call` alone.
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

/// A specification of the object in which operations may be optional.
struct Relaxed<'a> {
    transitions: &'a dyn Transitions,
    initial: StateId,
    /// How many more transitions the search may compute. `None` means that the search exceeded its
    /// limit. Every later step then fails, so the caller must discard the search's result.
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
    /// The possible states of the object, sorted by id.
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

    /// No operation counts as a read, because even a read can narrow the set of possible states.
    fn is_read(&self, _: &(usize, bool), _: Option<&()>) -> bool {
        false
    }

    fn as_register(&self) -> Option<&AsRegister<'_, Self>> {
        None
    }
}
