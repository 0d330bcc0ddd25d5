//! Causal consistency for objects other than registers, by searching for a causal order.
//!
//! The search places the operations one at a time, and chooses each operation's causal past from
//! those already placed. Registers do not need this search, because their reads-from relation
//! determines the causal order.

use alloc::collections::BTreeMap;
use alloc::vec;
use alloc::vec::Vec;

use hashbrown::HashSet;

use super::history::Object;
use super::search::{Budget, Exhausted};
use super::specification::{Call, Specification};
use super::verdict::{Explanation, Finding, WrongPart};

/// The variant of causal consistency to check. An order of an operation's causal past *explains* a
/// response if executing the operations in that order produces the response.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Explained {
    /// Causal consistency: some order explains the operation's response.
    Alone,
    /// Causal memory: some order explains the operation's response and all earlier responses of its
    /// session.
    WithSession,
    /// Causal convergence: a single order, shared by all operations, explains the response.
    InOneOrder,
}

/// A bit set of operation indices.
type Places = u64;

struct Search<'a, S: Specification> {
    specification: &'a S,
    operations: &'a [&'a Call<S>],
    explained: Explained,
    /// For each operation, the index of the object that it accesses.
    objects: Vec<usize>,
    writes: Places,
    returned: Places,
    /// Each operation's predecessors in session order.
    earlier: Vec<Places>,
    /// The causal past of each placed operation.
    pasts: Vec<Places>,
    /// The operations placed so far.
    order: Vec<usize>,
}

/// Checks a history of at most 64 operations. A longer history yields [`Exhausted`].
pub(super) fn find<S: Specification>(
    specification: &S,
    operations: &[&Call<S>],
    explained: Explained,
    budget: &mut Budget,
) -> Result<Finding, Exhausted> {
    if operations.len() > Places::BITS as usize {
        return Err(Exhausted);
    }
    let mut search = Search::new(specification, operations, explained);
    if !search.take_all(0, budget)? {
        return Ok(Finding::Wrong(WrongPart::Everything));
    }
    let orders = match explained {
        Explained::Alone | Explained::InOneOrder => vec![search.order],
        Explained::WithSession => {
            // The last operation of each session.
            let mut last = BTreeMap::new();
            for place in bits(search.returned) {
                let known = last.entry(operations[place].session).or_insert(place);
                if search.earlier[place] >> *known & 1 == 1 {
                    *known = place;
                }
            }
            let orders = last.into_values();
            let orders = orders.map(|place| search.explanation(place, search.pasts[place], budget));
            orders
                .filter_map(Result::transpose)
                .collect::<Result<_, _>>()?
        }
    };
    Ok(Finding::Holds(Explanation {
        orders,
        reads_from: Vec::new(),
    }))
}

fn bits(places: Places) -> impl Iterator<Item = usize> {
    (0..Places::BITS as usize).filter(move |place| places >> place & 1 == 1)
}

fn set(places: impl Iterator<Item = usize>) -> Places {
    places.fold(0, |set, place| set | 1 << place)
}

impl<'a, S: Specification> Search<'a, S> {
    fn new(specification: &'a S, operations: &'a [&'a Call<S>], explained: Explained) -> Self {
        let mut numbers: BTreeMap<Object, usize> = BTreeMap::new();
        let objects = operations.iter().map(|call| {
            let fresh = numbers.len();
            *numbers.entry(call.object).or_insert(fresh)
        });
        let objects = objects.collect();
        let all = 0..operations.len();
        let is_write = |place: &usize| {
            let call = operations[*place];
            !specification.is_read(&call.request, call.response.as_ref())
        };
        let earlier = operations.iter().map(|call| {
            let is_earlier = |other: &usize| {
                let other = operations[*other];
                other.session == call.session && other.precedes(call)
            };
            set(all.clone().filter(is_earlier))
        });
        Self {
            specification,
            operations,
            explained,
            objects,
            writes: set(all.clone().filter(is_write)),
            returned: set(all
                .clone()
                .filter(|place| operations[*place].returned.is_some())),
            earlier: earlier.collect(),
            pasts: vec![0; operations.len()],
            order: Vec::new(),
        }
    }

    /// Tries to place all remaining completed operations after the already placed set `taken`, and
    /// returns whether it succeeded. Operations with an unknown outcome may be left out.
    fn take_all(&mut self, taken: Places, budget: &mut Budget) -> Result<bool, Exhausted> {
        if self.returned & !taken == 0 {
            return Ok(true);
        }
        for place in 0..self.operations.len() {
            let earlier = self.earlier[place];
            if taken >> place & 1 == 1 || earlier & !taken != 0 {
                continue;
            }
            let least = bits(earlier).fold(earlier, |past, other| past | self.pasts[other]);
            // Try adding each subset of the placed writes to the causal past. Another session's
            // read enters the past only as a predecessor of such a write.
            let others = taken & self.writes & !least;
            let mut added: Places = 0;
            loop {
                let past = bits(added).fold(least | added, |past, other| past | self.pasts[other]);
                // Skip this past if another subset produces it too. Also skip it if the search
                // reaches the same causal order by placing the operations in another sequence.
                let is_new = past & others == added && !self.is_taken_late(place, past);
                budget.spend()?;
                if is_new && self.explanation(place, past, budget)?.is_some() {
                    self.pasts[place] = past;
                    self.order.push(place);
                    if self.take_all(taken | 1 << place, budget)? {
                        return Ok(true);
                    }
                    self.order.pop();
                }
                // Advance `added` to the next subset of `others`.
                added = added.wrapping_sub(others) & others;
                if added == 0 {
                    break;
                }
            }
        }
        Ok(false)
    }

    /// Whether placing operation `place` now would put two independent operations in descending
    /// index order. The search skips that order, because the ascending order is equivalent. Always
    /// `false` for causal convergence, where the order matters.
    fn is_taken_late(&self, place: usize, past: Places) -> bool {
        let last = self.order.last();
        self.explained != Explained::InOneOrder
            && last.is_some_and(|last| place < *last && past >> last & 1 == 0)
    }

    /// Orders the operations in `past` and appends the operation at `place`, so that the sequence
    /// produces the responses that [`Explained`] requires. Returns `None` if that is impossible.
    fn explanation(
        &self,
        place: usize,
        past: Places,
        budget: &mut Budget,
    ) -> Result<Option<Vec<usize>>, Exhausted> {
        let asked = match self.explained {
            Explained::Alone | Explained::InOneOrder => 1 << place,
            Explained::WithSession => 1 << place | self.earlier[place],
        };
        let objects = self.objects.iter().max().map_or(0, |last| last + 1);
        let mut linearization = Linearization {
            search: self,
            last: place,
            past,
            asked,
            states: vec![self.specification.initial(); objects],
            tried: HashSet::new(),
            order: Vec::new(),
        };
        let left = past & (self.writes | asked);
        let is_found = linearization.put_in_order(left, budget)?;
        Ok(is_found.then_some(linearization.order))
    }
}

/// A search for an order of the causal past of one operation.
struct Linearization<'a, 'b, S: Specification> {
    search: &'a Search<'b, S>,
    last: usize,
    past: Places,
    /// The operations whose responses the order must reproduce.
    asked: Places,
    /// The state of each object.
    states: Vec<S::State>,
    /// The visited configurations: the remaining operations and the states of all objects.
    tried: HashSet<(Places, Vec<S::State>)>,
    order: Vec<usize>,
}

impl<S: Specification> Linearization<'_, '_, S> {
    /// Tries to append the operations in `left` in some legal order, followed by `self.last`.
    fn put_in_order(&mut self, left: Places, budget: &mut Budget) -> Result<bool, Exhausted> {
        let search = self.search;
        if left == 0 {
            return Ok(self.put(self.last, budget)?.is_some());
        }
        if !self.tried.insert((left, self.states.clone())) {
            return Ok(false);
        }
        let is_next = |place: &usize| match search.explained {
            Explained::Alone | Explained::WithSession => search.pasts[*place] & left == 0,
            Explained::InOneOrder => {
                let mut order = search.order.iter();
                order.find(|other| left >> **other & 1 == 1) == Some(place)
            }
        };
        for place in bits(left & self.past).filter(is_next) {
            let Some(before) = self.put(place, budget)? else {
                continue;
            };
            if self.put_in_order(left & !(1 << place), budget)? {
                return Ok(true);
            }
            self.order.pop();
            self.states[search.objects[place]] = before;
        }
        Ok(false)
    }

    /// Appends the operation if it is legal, and returns its object's previous state.
    fn put(&mut self, place: usize, budget: &mut Budget) -> Result<Option<S::State>, Exhausted> {
        let search = self.search;
        let call = search.operations[place];
        let response = call.response.as_ref();
        let response = response.filter(|_| self.asked >> place & 1 == 1);
        let state = &mut self.states[search.objects[place]];
        budget.spend_all(search.specification.size(state))?;
        let after = search.specification.step(state, &call.request, response);
        Ok(after.map(|after| {
            self.order.push(place);
            core::mem::replace(state, after)
        }))
    }
}
