//! A backtracking search for a linearization.
//!
//! The search places operations one at a time. Each must follow its real-time predecessors, and its
//! response must match the specification (Wing, Gong: *Testing and Verifying Concurrent Objects*,
//! JPDC 17, 1993). A memo table records each visited configuration: the set of placed operations
//! and the resulting state (Lowe: *Testing for Linearizability*, CPE 29(4), 2017).
//!
//! The table stores 128-bit fingerprints: the XOR of the state's hash and a pseudo-random value for
//! each placed operation. A fingerprint collision is improbable, but could hide a linearization.

use alloc::vec;
use alloc::vec::Vec;
use core::hash::{BuildHasher, Hash};

use hashbrown::{DefaultHashBuilder, HashMap, HashSet};

use super::history::Moment;
use super::specification::{Call, Specification};

/// A limit on the work that a check may do, in steps. A step is roughly the work of appending one
/// operation to a candidate order, and retains at most about 40 bytes of memory.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Budget {
    /// The steps that are left.
    pub steps: u64,
}

impl Budget {
    /// Creates a budget with the given number of steps.
    pub fn new(steps: u64) -> Self {
        Self { steps }
    }

    pub(super) fn spend(&mut self) -> Result<(), Exhausted> {
        self.spend_all(1)
    }

    pub(super) fn spend_all(&mut self, steps: usize) -> Result<(), Exhausted> {
        self.steps = self.steps.checked_sub(steps as u64).ok_or(Exhausted)?;
        Ok(())
    }

    /// Calls `run` with `1 / parts` of the remaining budget, and deducts the steps that it uses.
    /// Returns `None` if `run` fails.
    pub(super) fn attempt<T, E>(
        &mut self,
        parts: u64,
        run: impl FnOnce(&mut Self) -> Result<T, E>,
    ) -> Option<T> {
        let part = self.steps / parts;
        let mut left = Self::new(part);
        let result = run(&mut left);
        self.steps -= part - left.steps;
        result.ok()
    }
}

/// The search has used up its budget.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) struct Exhausted;

/// The result of a search.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum Found {
    /// A linearization, as indices into the input. It may omit operations with an unknown outcome.
    Order(Vec<usize>),
    /// No linearization exists. The index identifies the operation whose response blocked the
    /// search's furthest attempt.
    Stuck(usize),
}

/// Searches for a linearization of one object's operations. A linearization must include every
/// completed operation, and may include operations with an unknown outcome.
pub(super) fn search<S: Specification>(
    specification: &S,
    operations: &[&Call<S>],
    budget: &mut Budget,
) -> Result<Found, Exhausted> {
    let mut search = Search::new(specification, operations);
    loop {
        if search.missing == 0 {
            let order = search.steps.iter().map(|step| step.operation);
            return Ok(Found::Order(order.collect()));
        }
        // The position at which the scan for candidates resumes.
        let mut at = search.next[HEAD];
        if let Some(read) = search.read_that_is_due(at) {
            // A read changes no state, so placing it now rules out no linearization. The search
            // need not try alternatives.
            budget.spend()?;
            let state = search.state.clone();
            search.take(read, state, false, budget)?;
            continue;
        }
        loop {
            match search.take_next(at, budget)? {
                Taken::Operation => break,
                Taken::Nothing => match search.take_back() {
                    Some(next) => at = next,
                    None => return Ok(Found::Stuck(search.furthest)),
                },
            }
        }
    }
}

/// A position in the linked list of events: the sentinel [`HEAD`], or an event's index plus one.
type Place = usize;

const HEAD: Place = 0;

/// The invocation or the return of the operation with the given index.
#[derive(Clone, Copy)]
enum Event {
    Invocation(usize),
    Return(usize),
}

/// An entry of the backtracking stack.
struct Step<T> {
    operation: usize,
    /// The previous state, if it was saved. Small states are always saved, and large ones every
    /// [`KEPT_EACH`] steps. The others are recomputed when the search backtracks.
    before: Option<T>,
    /// Whether backtracking must try alternatives to this step.
    is_choice: bool,
}

/// States up to this [size](Specification::size) are saved at every step.
const SMALL: usize = 8;
/// The interval, in steps, at which large states are saved.
const KEPT_EACH: usize = 32;

/// Computes 128-bit hashes of states.
#[derive(Default)]
struct Fingerprints([DefaultHashBuilder; 2]);

impl Fingerprints {
    fn of(&self, state: &impl Hash) -> u128 {
        let [high, low] = &self.0;
        u128::from(high.hash_one(state)) << 64 | u128::from(low.hash_one(state))
    }
}

enum Taken {
    Operation,
    Nothing,
}

struct Search<'a, S: Specification> {
    specification: &'a S,
    operations: &'a [&'a Call<S>],
    events: Vec<Event>,
    /// A doubly linked list of the events of unplaced operations, in time order.
    next: Vec<Place>,
    previous: Vec<Place>,
    /// The list positions of each operation's invocation and return. An operation with an unknown
    /// outcome never returned, so its entry in `returns` is [`HEAD`].
    invocations: Vec<Place>,
    returns: Vec<Place>,
    /// For each operation, its twin: see [`twins`]. Operations with equal requests and unknown
    /// outcomes are interchangeable, so the search tries them only in invocation order.
    twins: Vec<Option<usize>>,
    is_taken: Vec<bool>,
    /// The number of completed operations that are not yet placed.
    missing: usize,
    steps: Vec<Step<S::State>>,
    set: u128,
    state: S::State,
    fingerprints: Fingerprints,
    tried: HashSet<u128>,
    furthest: usize,
    furthest_return: Place,
}

impl<'a, S: Specification> Search<'a, S> {
    fn new(specification: &'a S, operations: &'a [&'a Call<S>]) -> Self {
        let mut events: Vec<(Moment, bool, Event)> = Vec::with_capacity(2 * operations.len());
        for (index, operation) in operations.iter().enumerate() {
            events.push((operation.invoked, false, Event::Invocation(index)));
            if let Some(returned) = operation.returned {
                events.push((returned, true, Event::Return(index)));
            }
        }
        // At equal times, invocations sort before returns, so that the operations count as
        // overlapping.
        events.sort_by_key(|(moment, is_return, _)| (*moment, *is_return));
        let places = events.len() + 1;
        let mut search = Self {
            specification,
            operations,
            events: events.into_iter().map(|(_, _, event)| event).collect(),
            next: (1..=places).map(|place| place % places).collect(),
            previous: (0..places)
                .map(|place| (place + places - 1) % places)
                .collect(),
            invocations: vec![HEAD; operations.len()],
            returns: vec![HEAD; operations.len()],
            twins: twins::<S>(operations),
            is_taken: vec![false; operations.len()],
            missing: operations.iter().filter(|o| o.returned.is_some()).count(),
            steps: Vec::new(),
            set: 0,
            state: specification.initial(),
            fingerprints: Fingerprints::default(),
            tried: HashSet::new(),
            furthest: 0,
            furthest_return: HEAD,
        };
        for (number, event) in search.events.iter().enumerate() {
            match *event {
                Event::Invocation(operation) => search.invocations[operation] = number + 1,
                Event::Return(operation) => search.returns[operation] = number + 1,
            }
        }
        search
    }

    fn event(&self, place: Place) -> Option<Event> {
        place.checked_sub(1).map(|number| self.events[number])
    }

    /// The operations that may be placed next: those invoked before the first return in the list.
    fn candidates(&self, from: Place) -> impl Iterator<Item = usize> {
        let mut place = from;
        core::iter::from_fn(move || match self.event(place)? {
            Event::Return(_) => None,
            Event::Invocation(operation) => {
                place = self.next[place];
                Some(operation)
            }
        })
    }

    /// The state that results from applying `operation` now, or `None` if that would be illegal.
    fn after(&self, operation: usize) -> Option<S::State> {
        self.step_from(&self.state, operation)
    }

    fn step_from(&self, state: &S::State, operation: usize) -> Option<S::State> {
        let call = self.operations[operation];
        self.specification
            .step(state, &call.request, call.response.as_ref())
    }

    /// Finds a completed read that is legal now. The search places such a read without trying
    /// alternatives. This shortcut would be wrong for a write of the current value, because that
    /// write may be needed later to restore the value.
    fn read_that_is_due(&self, from: Place) -> Option<usize> {
        self.candidates(from).find(|operation| {
            let call = self.operations[*operation];
            call.returned.is_some()
                && self
                    .specification
                    .is_read(&call.request, call.response.as_ref())
                && self.after(*operation).is_some()
        })
    }

    /// Places the next legal candidate that leads to an unvisited configuration.
    fn take_next(&mut self, from: Place, budget: &mut Budget) -> Result<Taken, Exhausted> {
        let needed = self.needed_changes();
        let mut place = from;
        while let Some(Event::Invocation(operation)) = self.event(place) {
            place = self.next[place];
            if let Some(needed) = &needed
                && self.operations[operation].returned.is_none()
                && !needed.contains(&self.operations[operation].request)
            {
                continue;
            }
            if self.twins[operation].is_some_and(|twin| !self.is_taken[twin]) {
                continue;
            }
            let Some(after) = self.after(operation) else {
                continue;
            };
            // Skip an operation with an unknown outcome if it would not change the state.
            if after == self.state && self.operations[operation].returned.is_none() {
                continue;
            }
            budget.spend()?;
            let is_choice = !self.is_only_candidate(operation);
            if !is_choice || self.tried.insert(self.entry(operation, &after)) {
                self.take(operation, after, is_choice, budget)?;
                return Ok(Taken::Operation);
            }
        }
        if let Some(Event::Return(operation)) = self.event(place)
            && place > self.furthest_return
        {
            self.furthest = operation;
            self.furthest_return = place;
        }
        Ok(Taken::Nothing)
    }

    /// If the object is a set, returns the adds and removes that the candidate reads need next. The
    /// search tries an operation with an unknown outcome only if its request is in this list.
    /// `SetProcedures::next_change` explains why.
    fn needed_changes(&self) -> Option<Vec<S::Request>> {
        let set = self.specification.as_set()?;
        let candidates = self.candidates(self.next[HEAD]);
        let responses = candidates.filter_map(|at| self.operations[at].response.as_ref());
        let changes = responses.filter_map(|response| set.next_change(&self.state, response));
        Some(changes.collect())
    }

    /// Whether only `operation` can be placed next. Such a forced step is not memoised.
    fn is_only_candidate(&self, operation: usize) -> bool {
        let place = self.invocations[operation];
        self.next[HEAD] == place
            && !matches!(self.event(self.next[place]), Some(Event::Invocation(_)))
    }

    /// The key in the memo table once `operation` is placed and the object's state is `after`.
    fn entry(&self, operation: usize, after: &S::State) -> u128 {
        self.set ^ mark(operation) ^ self.fingerprints.of(after)
    }

    fn take(
        &mut self,
        operation: usize,
        after: S::State,
        is_choice: bool,
        budget: &mut Budget,
    ) -> Result<(), Exhausted> {
        let before = core::mem::replace(&mut self.state, after);
        let size = self.specification.size(&before);
        let is_kept = size <= SMALL || self.steps.len().is_multiple_of(KEPT_EACH);
        if is_kept && size > SMALL {
            budget.spend_all(size)?;
        }
        self.steps.push(Step {
            operation,
            before: is_kept.then_some(before),
            is_choice,
        });
        self.set ^= mark(operation);
        self.is_taken[operation] = true;
        self.unlink(self.invocations[operation]);
        if self.returns[operation] != HEAD {
            self.unlink(self.returns[operation]);
            self.missing -= 1;
        }
        Ok(())
    }

    /// Backtracks to just before the most recent choice. Returns the position at which to resume
    /// the scan, or `None` if no choice is left.
    fn take_back(&mut self) -> Option<Place> {
        while let Some(step) = self.steps.pop() {
            let operation = step.operation;
            self.set ^= mark(operation);
            self.is_taken[operation] = false;
            // Relink in the reverse order of unlinking, so that the stored neighbours are valid.
            if self.returns[operation] != HEAD {
                self.link(self.returns[operation]);
                self.missing += 1;
            }
            self.link(self.invocations[operation]);
            if step.is_choice {
                self.state = step.before.unwrap_or_else(|| self.state_after_steps());
                return Some(self.next[self.invocations[operation]]);
            }
        }
        None
    }

    /// Recomputes the current state by replaying the steps since the last saved state.
    fn state_after_steps(&self) -> S::State {
        let kept = self.steps.iter().rposition(|step| step.before.is_some());
        let state = kept.and_then(|kept| self.steps[kept].before.clone());
        let mut state = state.unwrap_or_else(|| self.specification.initial());
        for step in &self.steps[kept.unwrap_or(0)..] {
            let after = self.step_from(&state, step.operation);
            state = after.expect("the step was taken from this state");
        }
        state
    }

    fn unlink(&mut self, place: Place) {
        let (previous, next) = (self.previous[place], self.next[place]);
        self.next[previous] = next;
        self.previous[next] = previous;
    }

    fn link(&mut self, place: Place) {
        let (previous, next) = (self.previous[place], self.next[place]);
        self.next[previous] = place;
        self.previous[next] = place;
    }
}

/// Maps each operation with an unknown outcome to its *twin*: the latest earlier operation that has
/// an equal request and also has an unknown outcome.
fn twins<S: Specification>(operations: &[&Call<S>]) -> Vec<Option<usize>> {
    let mut last: HashMap<&S::Request, usize> = HashMap::new();
    let mut twins = vec![None; operations.len()];
    let mut unknown: Vec<usize> = (0..operations.len()).collect();
    unknown.retain(|index| operations[*index].returned.is_none());
    unknown.sort_by_key(|index| operations[*index].invoked);
    for index in unknown {
        twins[index] = last.insert(&operations[index].request, index);
    }
    twins
}

/// Hashes an operation's index to 128 bits (SplitMix64: Steele, Lea, Flood: *Fast Splittable
/// Pseudorandom Number Generators*, OOPSLA 2014).
pub(super) fn mark(operation: usize) -> u128 {
    let half = |seed: u64| {
        let mut bits = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        bits ^ (bits >> 31)
    };
    let seed = 2 * operation as u64 + 1;
    u128::from(half(seed)) << 64 | u128::from(half(seed + 1))
}
