//! Compares states with `==` without keeping all of them.
//!
//! In a breadth-first search, most steps to a known state lead to one that is still in the
//! frontier. The table therefore shares each state with the frontier, and forgets it after its
//! expansion. Only its parent and its action remain. If a later state has the same hash, the model
//! computes the forgotten state again, and the table then keeps it.

use std::borrow::Cow;
use std::hash::Hash;
use std::sync::{Arc, Mutex, MutexGuard};

use derive_where::derive_where;
use foldhash::HashMap;
use stateright::Model;

use super::FingerprintBits;
use super::distinct::{Identity, SHARD_BITS, is_same, lock, rehash};
use super::fingerprint::{Fingerprint, fingerprint};

/// New states are kept permanently while more than one state in this many has been recomputed. In a
/// model that often returns to old states, forgetting them saves little. This affects only speed
/// and memory.
const RECOMPUTED_ONE_IN: usize = 4;

/// The upper half of a fingerprint. That suffices, because `==` resolves each collision.
pub type Key = u64;

pub fn key_of(fingerprint: Fingerprint) -> Key {
    (fingerprint >> 64) as Key
}

/// The step by which the search first reached a state.
#[derive(Clone)]
pub struct Origin<A> {
    pub parent: Key,
    pub action: A,
}

/// The result of [`Recomputed::identify`].
pub struct Found<S> {
    pub identity: Identity,
    /// The table's own state, which equals the given one.
    pub state: Arc<S>,
}

/// The maps are separate, so that the one which every step reads stays small enough for CPU caches.
#[derive_where(Default)]
struct Shard<M: Model> {
    states: HashMap<Key, Arc<M::State>>,
    /// A state without an origin is never forgotten.
    origins: HashMap<Key, Origin<M::Action>>,
    inserted: usize,
    recomputed: usize,
}

/// Gives each state a fingerprint that no unequal state has, like `Distinct`.
pub struct Recomputed<'a, M: Model> {
    model: &'a M,
    shards: Vec<Mutex<Shard<M>>>,
    bits: FingerprintBits,
}

impl<'a, M: Model<State: Clone + Hash + PartialEq, Action: Clone>> Recomputed<'a, M> {
    pub(crate) fn new(model: &'a M, bits: FingerprintBits) -> Self {
        Self {
            model,
            shards: (0..1 << SHARD_BITS).map(|_| Mutex::default()).collect(),
            bits,
        }
    }

    fn shard(&self, key: Key) -> MutexGuard<'_, Shard<M>> {
        lock(&self.shards[(key >> (Key::BITS - SHARD_BITS)) as usize])
    }

    /// Returns a fingerprint that is unique to `state`.
    pub(crate) fn identify(
        &self,
        state: Cow<'_, M::State>,
        hash: Fingerprint,
        origin: Option<Origin<&M::Action>>,
    ) -> Found<M::State> {
        let (mut fingerprint, mut rank) = (hash, 0);
        let (is_new, shared) = loop {
            let key = key_of(fingerprint);
            let mut shard = self.shard(key);
            let known = shard.states.get(&key).cloned();
            if known.is_none() && !shard.origins.contains_key(&key) {
                // A nondeterministic model may fail to recompute a state, which looks like a
                // collision. Never forget the second copy, or there could be ever more copies.
                if let Some(Origin { parent, action }) = origin
                    && rank == 0
                    && shard.recomputed * RECOMPUTED_ONE_IN <= shard.inserted
                {
                    let action = action.clone();
                    shard.origins.insert(key, Origin { parent, action });
                }
                let shared = Arc::new(state.into_owned());
                shard.states.insert(key, Arc::clone(&shared));
                shard.inserted += 1;
                break (true, shared);
            }
            drop(shard);
            if let Some(known) = known.or_else(|| self.recompute(key))
                && is_same(&*known, &*state)
            {
                break (false, known);
            }
            (fingerprint, rank) = (rehash(fingerprint, self.bits), rank + 1);
        };
        let identity = Identity {
            fingerprint,
            is_new,
            rank,
        };
        Found {
            identity,
            state: shared,
        }
    }

    /// Repeats the steps from the nearest ancestor that is not forgotten. Returns `None` if the
    /// model is not deterministic.
    ///
    /// The table keeps the result, and the ancestors that are 1, 2, 4, … steps before it. All
    /// ancestors could exceed the memory limit at once, and none would make the time quadratic.
    fn recompute(&self, mut key: Key) -> Option<Arc<M::State>> {
        let mut steps = Vec::new();
        let mut state = loop {
            let shard = self.shard(key);
            if let Some(state) = shard.states.get(&key) {
                break Arc::clone(state);
            }
            let Origin { parent, action } = shard.origins.get(&key)?.clone();
            steps.push((key, action));
            key = parent;
        };
        for (distance, (key, action)) in steps.into_iter().enumerate().rev() {
            state = Arc::new(self.repeat(&state, action, key)?);
            let mut shard = self.shard(key);
            shard.recomputed += 1;
            if distance == 0 || distance.is_power_of_two() {
                state = Arc::clone(shard.states.entry(key).or_insert(state));
            }
        }
        Some(state)
    }

    /// Returns the successor of `parent` that has `key`. That is normally the result of `action`,
    /// but an action may mean something else in an equal state, as a position in a `HashSet` does.
    fn repeat(&self, parent: &M::State, action: M::Action, key: Key) -> Option<M::State> {
        let has_key = |state: &M::State| key_of(fingerprint(state, self.bits)) == key;
        let usual = self.model.next_state(parent, action).filter(has_key);
        usual.or_else(|| self.model.next_states(parent).into_iter().find(has_key))
    }

    pub(crate) fn forget(&self, key: Key) {
        let mut shard = self.shard(key);
        if shard.origins.contains_key(&key) {
            shard.states.remove(&key);
        }
    }
}
