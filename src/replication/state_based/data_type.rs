//! The state-based CRDTs: a counter, a register and a set.

use alloc::collections::{BTreeMap, BTreeSet};
use core::marker::PhantomData;

use serde::{Deserialize, Serialize};

use super::Rules;
use crate::protocol::{Data, ProcessId};
use crate::replication::{SetWrite, Tag, Tagged, VectorClock};

/// A state-based data type (Shapiro, Preguiça, Baquero, Zawirski 2011). Its states form a
/// join-semilattice. A write moves a state upwards, and a merge computes the least upper bound.
pub trait DataType: 'static {
    /// A client's write request.
    type Write: Data;
    /// The state of a replica. The default is the initial state.
    type State: Data + Default;
    /// The value that a read returns.
    type Value: Data;

    /// Applies `write` to `state`, the local replica of the process `writer`.
    fn write(state: &mut Self::State, write: Self::Write, writer: ProcessId);

    /// Replaces `state` with the least upper bound of `state` and `other`.
    fn merge(state: &mut Self::State, other: &Self::State, rules: &impl Rules);

    /// Returns the value that a client reads from `state`.
    fn value(state: &Self::State) -> Self::Value;

    /// The highest sequence number of any write in `state`, used to reject implausibly large
    /// numbers from peers. Returns `None` for a forged state that no sequence of writes can
    /// produce.
    fn highest(state: &Self::State) -> Option<u64>;
}

/// A PN-counter, which supports increments and decrements. Concurrent updates are never lost.
#[derive(Clone, Copy, Debug)]
pub struct Counter;

/// One process's contribution to a [`Counter`]. The sums have 128 bits, so 64-bit additions cannot
/// overflow them in practice.
#[derive(
    Clone, Copy, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize,
)]
pub struct Sums {
    /// The sum of the increments.
    pub up: i128,
    /// The sum of the decrements, as an absolute value.
    pub down: i128,
}

impl DataType for Counter {
    type Write = i64;
    type State = BTreeMap<ProcessId, Sums>;
    type Value = i128;

    fn write(state: &mut Self::State, addend: i64, writer: ProcessId) {
        let Sums { up, down } = state.entry(writer).or_default();
        let sum = if addend < 0 { down } else { up };
        *sum = sum.saturating_add(i128::from(addend).abs());
    }

    fn merge(state: &mut Self::State, other: &Self::State, rules: &impl Rules) {
        for (&process, other) in other {
            let own = state.entry(process).or_default();
            own.up = rules.sum(own.up, other.up);
            own.down = rules.sum(own.down, other.down);
        }
    }

    fn value(state: &Self::State) -> i128 {
        let sums = state.values();
        sums.fold(0, |value, Sums { up, down }| {
            value.saturating_add(up.saturating_sub(*down))
        })
    }

    /// A counter does not number its writes, so this returns a lower bound on their count: the
    /// largest sum divided by 2^63, the most that one write can add.
    fn highest(state: &Self::State) -> Option<u64> {
        let sums = state.values().flat_map(|Sums { up, down }| [*up, *down]);
        let mut writes = sums.map(|sum| u64::try_from(sum >> 63).ok());
        writes.try_fold(0, |highest, writes| Some(writes?.max(highest)))
    }
}

/// A last-writer-wins (LWW) register, which holds the value with the highest tag. One of two
/// concurrent writes is lost.
#[derive(Clone, Copy, Debug)]
pub struct LastWriterWins<V>(PhantomData<V>);

impl<V: Data + 'static> DataType for LastWriterWins<V> {
    type Write = V;
    type State = Option<Tagged<V>>;
    type Value = Option<V>;

    fn write(state: &mut Self::State, value: V, writer: ProcessId) {
        let held = state.as_ref().map_or(0, |held| held.tag.number);
        let number = held + 1;
        let tag = Tag { number, writer };
        *state = Some(Tagged { tag, value });
    }

    fn merge(state: &mut Self::State, other: &Self::State, rules: &impl Rules) {
        let is_later = |offered: &Tagged<V>| {
            let held = state.as_ref();
            held.is_none_or(|held| rules.is_later(offered.tag, held.tag))
        };
        if let Some(later) = other.as_ref().filter(|offered| is_later(offered)) {
            *state = Some(later.clone());
        }
    }

    fn value(state: &Self::State) -> Option<V> {
        state.as_ref().map(|held| held.value.clone())
    }

    fn highest(state: &Self::State) -> Option<u64> {
        Some(state.as_ref().map_or(0, |held| held.tag.number))
    }
}

/// An observed-remove set (OR-set). A removal cancels only the additions that it has observed, so a
/// concurrent addition wins.
#[derive(Clone, Copy, Debug)]
pub struct ObservedRemoveSet<E>(PhantomData<E>);

/// One replica's state of an [`ObservedRemoveSet`].
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[serde(bound(deserialize = "E: Deserialize<'de> + Ord"))]
pub struct Additions<E> {
    /// All additions that the replica has observed, including removed ones. Each process numbers
    /// its additions from 1.
    pub known: VectorClock,
    /// Maps each element to the tags of those additions that no removal has cancelled.
    pub elements: BTreeMap<E, BTreeSet<Tag>>,
}

impl<E> Default for Additions<E> {
    fn default() -> Self {
        Self {
            known: VectorClock::default(),
            elements: BTreeMap::new(),
        }
    }
}

impl<E: Data + 'static> DataType for ObservedRemoveSet<E> {
    type Write = SetWrite<E>;
    type State = Additions<E>;
    type Value = BTreeSet<E>;

    fn write(state: &mut Additions<E>, write: SetWrite<E>, writer: ProcessId) {
        match write {
            SetWrite::Add(element) => {
                let number = state.known.number(writer) + 1;
                state.known.advance(writer, number);
                // Keep only the new tag, because it supersedes the element's existing tags.
                let tag = Tag { number, writer };
                state.elements.insert(element, [tag].into());
            }
            SetWrite::Remove(element) => {
                state.elements.remove(&element);
            }
        }
    }

    fn merge(state: &mut Additions<E>, other: &Additions<E>, rules: &impl Rules) {
        let none = BTreeSet::new();
        for (element, own) in &mut state.elements {
            let others = other.elements.get(element).unwrap_or(&none);
            own.retain(|tag| others.contains(tag) || rules.keeps(has_known(&other.known, *tag)));
        }
        for (element, others) in &other.elements {
            let new = others.iter().copied();
            let new = new.filter(|tag| rules.keeps(has_known(&state.known, *tag)));
            let own = state.elements.entry(element.clone()).or_default();
            own.extend(new);
        }
        state.elements.retain(|_, tags| !tags.is_empty());
        state.known.merge(&other.known);
    }

    fn value(state: &Additions<E>) -> BTreeSet<E> {
        state.elements.keys().cloned().collect()
    }

    fn highest(state: &Additions<E>) -> Option<u64> {
        let mut tags = state.elements.values().flatten();
        let are_known = tags.all(|tag| has_known(&state.known, *tag));
        are_known.then(|| state.known.highest())
    }
}

/// Whether a replica has observed the addition with this tag.
fn has_known(known: &VectorClock, Tag { number, writer }: Tag) -> bool {
    known.number(writer) >= number
}
