//! Linearizability of sets.
//!
//! A grow-only set needs no search, because its reads determine the order of the operations:
//!
//! * When the reads are sorted by size, each read must return a subset of the next read's elements.
//! * A read that lacks an element precedes every add of that element.
//! * A read that contains an element follows at least one add of that element.
//!
//! The history is linearizable if and only if these constraints agree with the real-time order.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::hash::Hash;

use hashbrown::{HashMap, HashSet};

use super::history::{Moment, Operation};
use super::objects::{Set, SetRequest, SetResponse};

/// Operation indices: `Ok` holds a linearization, and `Err` a subhistory that is not linearizable.
type Linearized = Result<Vec<usize>, Vec<usize>>;

/// Procedures for a set with states `T`, requests `Q` and responses `A`.
pub trait SetProcedures<T, Q, A> {
    /// Decides linearizability without a search, for a history that has no removes.
    ///
    /// If the history has removes, the check covers only the elements that are never removed. It
    /// then returns a violation if it finds one, and `None` otherwise.
    fn linearize(&self, operations: &[&Operation<Q, A>]) -> Option<Linearized>;

    /// Finds the smallest element on which `state` and a read's `response` disagree, and returns
    /// the add or remove request that makes them agree on it.
    ///
    /// An operation with an unknown outcome can be delayed until just before the read that observes
    /// it, and operations on different elements commute. A search therefore needs to try only this
    /// request, instead of every subset of the unknown operations.
    fn next_change(&self, state: &T, response: &A) -> Option<Q>;

    /// Hides omitted elements from the reads in the subhistory `part`. An element is *omitted* if
    /// the full history `all` adds or removes the element, but `part` does neither.
    ///
    /// Hiding cannot create a violation: a correct history is correct for any subset of its
    /// elements.
    fn project(&self, all: &[Operation<Q, A>], part: &mut [Operation<Q, A>]);
}

type SetCall<V> = Operation<SetRequest<V>, SetResponse<V>>;

impl<V: Clone + Hash + Ord> SetProcedures<BTreeSet<V>, SetRequest<V>, SetResponse<V>> for Set<V> {
    fn linearize(&self, operations: &[&SetCall<V>]) -> Option<Linearized> {
        let removed = operations.iter().filter_map(|call| match &call.request {
            SetRequest::Remove(element) => Some(element),
            _ => None,
        });
        let removed: HashSet<&V> = removed.collect();
        let mut adds: HashMap<&V, Vec<usize>> = HashMap::new();
        let mut reads = Vec::new();
        for (at, call) in operations.iter().enumerate() {
            match (&call.request, &call.response) {
                (SetRequest::Read, _) if call.returned.is_none() => {}
                (SetRequest::Read, Some(SetResponse::Elements(elements))) => {
                    let kept = elements.iter().filter(|element| !removed.contains(element));
                    reads.push((at, kept.collect::<Vec<&V>>()));
                }
                (SetRequest::Add(element), Some(SetResponse::Done) | None) => {
                    if !removed.contains(element) {
                        adds.entry(element).or_default().push(at);
                    }
                }
                (SetRequest::Remove(_), Some(SetResponse::Done) | None) => {}
                _ => return None,
            }
        }
        reads.sort_by_key(|(_, elements)| elements.len());
        let chain = Chain {
            operations,
            adds,
            points: Vec::new(),
        };
        match chain.order(&reads) {
            Ok(order) => removed.is_empty().then_some(Ok(order)),
            Err(mut witness) => {
                witness.sort_unstable();
                witness.dedup();
                Some(Err(witness))
            }
        }
    }

    fn next_change(&self, state: &BTreeSet<V>, response: &SetResponse<V>) -> Option<SetRequest<V>> {
        let SetResponse::Elements(elements) = response else {
            return None;
        };
        let element = state.symmetric_difference(elements).next()?.clone();
        Some(match state.contains(&element) {
            true => SetRequest::Remove(element),
            false => SetRequest::Add(element),
        })
    }

    fn project(&self, all: &[SetCall<V>], part: &mut [SetCall<V>]) {
        let mut omitted: HashSet<&V> = all.iter().filter_map(element).collect();
        for kept in part.iter().filter_map(element) {
            omitted.remove(kept);
        }
        for call in part {
            if let Some(SetResponse::Elements(elements)) = &mut call.response {
                elements.retain(|element| !omitted.contains(element));
            }
        }
    }
}

pub(super) fn element<V>(call: &SetCall<V>) -> Option<&V> {
    match &call.request {
        SetRequest::Add(element) | SetRequest::Remove(element) => Some(element),
        SetRequest::Read => None,
    }
}

/// Gives each operation of a grow-only set its earliest possible linearization point.
struct Chain<'a, V> {
    operations: &'a [&'a SetCall<V>],
    adds: HashMap<&'a V, Vec<usize>>,
    /// Each placed operation's linearization point and index. The order of this list breaks ties.
    points: Vec<(Moment, usize)>,
}

/// A lower bound on the linearization point of an operation X. Of the operations that must precede
/// X, the one invoked last sets the bound. The pair holds that operation's invocation time and
/// index.
type Bound = Option<(Moment, usize)>;

impl<'a, V: Hash + Ord> Chain<'a, V> {
    /// Linearizes the history. `reads` must be sorted by size, and each read's elements sorted too.
    fn order(mut self, reads: &[(usize, Vec<&'a V>)]) -> Linearized {
        let mut bound: Bound = None;
        let mut previous: Option<&(usize, Vec<&V>)> = None;
        // Reads that returned the same set may come in any order, so they share this lower bound.
        let mut after_adds: Bound = None;
        for read in reads {
            let (at, elements) = read;
            let before = previous.map_or(&[][..], |(_, elements)| elements);
            let previous_at = previous.map(|(at, _)| *at);
            let new = difference(elements, before);
            if let Some(lost) = difference(before, elements).pop() {
                let elements = [Some(lost), new.first().copied()];
                return Err(self.witness(*at, previous_at, elements));
            }
            let after_reads = bound;
            for element in &new {
                let Some(first) = self.first_add(element) else {
                    return Err(alloc::vec![*at]);
                };
                self.place_adds(element, first, after_reads)
                    .map_err(|cause| self.witness(cause, previous_at, [Some(element), None]))?;
                bound = bound.max(Some((self.operations[first].invoked, first)));
                after_adds = bound;
            }
            if let Err(cause) = self.place(*at, after_adds) {
                // If `cause` is a read of a smaller set, the counterexample must show why `cause`
                // comes first. Include an element that the current read has and `cause` lacks.
                let lacked = reads.iter().find(|(at, _)| *at == cause);
                let lacked = lacked.and_then(|(_, smaller)| difference(elements, smaller).pop());
                return Err(self.witness(cause, Some(*at), [lacked, None]));
            }
            bound = bound.max(Some((self.operations[*at].invoked, *at)));
            previous = Some(read);
        }
        let (last, read) = previous.map_or((None, &[][..]), |(at, read)| (Some(*at), read));
        for (at, call) in self.operations.iter().enumerate() {
            if let Some(element) = element(call)
                && call.returned.is_some()
                && self.adds.contains_key(element)
                && read.binary_search(&element).is_err()
            {
                self.place(at, bound)
                    .map_err(|cause| self.witness(cause, last, [Some(element), None]))?;
            }
        }
        self.points.sort_by_key(|(point, _)| *point);
        Ok(self.points.into_iter().map(|(_, at)| at).collect())
    }

    fn first_add(&self, element: &V) -> Option<usize> {
        let adds = self.adds.get(element)?.iter().copied();
        adds.min_by_key(|at| self.operations[*at].invoked)
    }

    /// Places `first`, which is the earliest add of `element`, and every other completed add of it.
    fn place_adds(&mut self, element: &V, first: usize, bound: Bound) -> Result<(), usize> {
        for index in 0..self.adds[element].len() {
            let at = self.adds[element][index];
            if at == first || self.operations[at].returned.is_some() {
                self.place(at, bound)?;
            }
        }
        Ok(())
    }

    /// Gives operation `at` the earliest linearization point that `bound` allows. Fails if the
    /// operation returned before the bound. The error is the index stored in `bound`.
    fn place(&mut self, at: usize, bound: Bound) -> Result<(), usize> {
        let call = self.operations[at];
        let (earliest, cause) = bound.unwrap_or((0, at));
        if call.returned.is_some_and(|returned| returned < earliest) {
            return Err(cause);
        }
        self.points.push((earliest.max(call.invoked), at));
        Ok(())
    }

    /// Builds a counterexample that consists of:
    ///
    /// * the conflicting operations `cause` and `read`
    /// * every add of the given `elements`
    /// * if `cause` is an add, every other add of the same element
    fn witness(&self, cause: usize, read: Option<usize>, elements: [Option<&V>; 2]) -> Vec<usize> {
        let of_cause = element(self.operations[cause]);
        let elements = elements.into_iter().chain([of_cause]).flatten();
        let adds = elements.filter_map(|element| self.adds.get(element));
        read.into_iter()
            .chain([cause])
            .chain(adds.flatten().copied())
            .collect()
    }
}

/// The elements of `all` that are not in `others`. Both are sorted.
fn difference<'a, V: Ord>(all: &[&'a V], others: &[&V]) -> Vec<&'a V> {
    let mut others = others.iter().peekable();
    let is_missing = |element: &&V| {
        while others.next_if(|other| **other < *element).is_some() {}
        others.peek().is_none_or(|other| **other != *element)
    };
    all.iter().copied().filter(is_missing).collect()
}
