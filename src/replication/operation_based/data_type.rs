//! Data types whose operations are delivered once each, in causal order.

use alloc::collections::{BTreeMap, BTreeSet};
use core::marker::PhantomData;

use serde::{Deserialize, Serialize};

use crate::protocol::Data;
use crate::replication::{SetWrite, Tag, Tagged};

/// An operation-based data type (Shapiro, Preguiça, Baquero, Zawirski 2011). Its replicas converge
/// if the effects of concurrent writes commute.
pub trait DataType: 'static {
    /// A client's write request.
    type Write: Data;
    /// The change that a write makes, in the form that every replica applies.
    type Effect: Data;
    /// The state of a replica. The default is the initial state.
    type State: Data + Default;
    /// The value that a read returns.
    type Value: Data;

    /// Computes a write's effect, at the process that received the request.
    fn prepare(state: &Self::State, write: Self::Write, tag: Tag) -> Self::Effect;

    /// Applies an effect to a replica's state.
    fn apply(state: &mut Self::State, effect: &Self::Effect);

    /// Returns the value that a read of `state` observes.
    fn value(state: &Self::State) -> Self::Value;

    /// Returns the tag of the write that produced `effect`, or `None` if the effect omits that tag.
    /// For example, a set removal holds the tags of the cancelled additions, but not its own tag.
    fn tag(effect: &Self::Effect) -> Option<Tag>;
}

/// A register that holds the last value delivered to it. This implements causal memory (Ahamad et
/// al. 1995). Replicas may diverge permanently.
#[derive(Clone, Copy, Debug)]
pub struct Register<V>(PhantomData<V>);

impl<V: Data + 'static> DataType for Register<V> {
    type Write = V;
    type Effect = V;
    type State = Option<V>;
    type Value = Option<V>;

    fn prepare(_: &Option<V>, write: V, _: Tag) -> V {
        write
    }

    fn apply(state: &mut Option<V>, effect: &V) {
        *state = Some(effect.clone());
    }

    fn value(state: &Option<V>) -> Option<V> {
        state.clone()
    }

    fn tag(_: &V) -> Option<Tag> {
        None
    }
}

/// A register that holds the value with the highest tag: the last writer wins.
#[derive(Clone, Copy, Debug)]
pub struct LastWriterWins<V>(PhantomData<V>);

impl<V: Data + 'static> DataType for LastWriterWins<V> {
    type Write = V;
    type Effect = Tagged<V>;
    type State = Option<Tagged<V>>;
    type Value = Option<V>;

    fn prepare(_: &Option<Tagged<V>>, value: V, tag: Tag) -> Tagged<V> {
        Tagged { tag, value }
    }

    fn apply(state: &mut Option<Tagged<V>>, effect: &Tagged<V>) {
        if state.as_ref().is_none_or(|held| effect.tag > held.tag) {
            *state = Some(effect.clone());
        }
    }

    fn value(state: &Option<Tagged<V>>) -> Option<V> {
        state.as_ref().map(|held| held.value.clone())
    }

    fn tag(effect: &Tagged<V>) -> Option<Tag> {
        Some(effect.tag)
    }
}

/// An observed-remove set, or OR-set (Shapiro et al. 2011). A removal cancels only the additions
/// that it has observed, so a concurrent addition wins.
#[derive(Clone, Copy, Debug)]
pub struct ObservedRemoveSet<E>(PhantomData<E>);

/// The change that a write makes to each replica of an [`ObservedRemoveSet`].
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum SetEffect<E> {
    /// Adds an element. The tag identifies this addition.
    Add(E, Tag),
    /// Removes an element by cancelling the additions that have these tags.
    Remove(E, BTreeSet<Tag>),
}

impl<E: Data + 'static> DataType for ObservedRemoveSet<E> {
    type Write = SetWrite<E>;
    type Effect = SetEffect<E>;
    /// Maps each element to the tags of the writes that added it.
    type State = BTreeMap<E, BTreeSet<Tag>>;
    type Value = BTreeSet<E>;

    fn prepare(state: &Self::State, write: SetWrite<E>, tag: Tag) -> SetEffect<E> {
        match write {
            SetWrite::Add(element) => SetEffect::Add(element, tag),
            SetWrite::Remove(element) => {
                let observed = state.get(&element).cloned().unwrap_or_default();
                SetEffect::Remove(element, observed)
            }
        }
    }

    fn apply(state: &mut Self::State, effect: &SetEffect<E>) {
        match effect {
            SetEffect::Add(element, tag) => {
                state.entry(element.clone()).or_default().insert(*tag);
            }
            SetEffect::Remove(element, observed) => {
                let Some(tags) = state.get_mut(element) else {
                    return;
                };
                tags.retain(|tag| !observed.contains(tag));
                if tags.is_empty() {
                    state.remove(element);
                }
            }
        }
    }

    fn value(state: &Self::State) -> BTreeSet<E> {
        state.keys().cloned().collect()
    }

    fn tag(effect: &SetEffect<E>) -> Option<Tag> {
        match effect {
            SetEffect::Add(_, tag) => Some(*tag),
            SetEffect::Remove(..) => None,
        }
    }
}
