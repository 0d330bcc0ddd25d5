//! Identifies states. A search compares them with `==` at first, and may later trust `Hash` alone.

use std::any::type_name;
use std::borrow::Cow;
use std::hash::Hash;
use std::io::{Write, stderr};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Once, OnceLock};

use stateright::Model;

use super::distinct::{Distinct, Identity};
use super::fingerprint::{Fingerprint, fingerprint};
use super::memory_limit::MemoryLimit;
use super::recomputed::{Key, Origin, Recomputed, key_of};
use super::{FingerprintBits, Settings};

/// [`Comparison::WhileMemoryLasts`] may use `1 / MEMORY_DIVISOR` of the memory limit. A note says
/// when the search then begins to trust hashes.
const MEMORY_DIVISOR: usize = 4;
/// If more states than this share one hash, `Hash` probably omits a field. This only prints a note.
const SHARING_MAX: usize = 256;
/// A state without heap memory is copied if it has at most this many bytes, because the means to
/// recompute it would be no smaller. This affects only speed and memory.
const COPIED_BYTES_MAX: usize = 64;

/// Selects how long the search compares states with `==` before it trusts their hashes alone.
///
/// If the search finds a hash collision, or if the model is an `ActorModel`, then
/// `WhileMemoryLasts` never stops comparing.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Comparison {
    Never,
    WhileMemoryLasts,
    Always,
}

/// A state that the search has identified.
pub enum Held<S> {
    Own(S),
    /// A state that `Recomputed` has too.
    Shared(Arc<S>, Key),
}

impl<S> Held<S> {
    pub(crate) fn state(&self) -> &S {
        match self {
            Self::Own(state) => state,
            Self::Shared(state, _) => state,
        }
    }
}

/// Assigns fingerprints to states. A fingerprint is normally the state's hash. If `==` shows that
/// two states with the same hash differ, they get different fingerprints.
pub struct Identities<'a, M: Model> {
    /// Small states.
    copies: Distinct<M::State>,
    /// All other states.
    recomputed: Recomputed<'a, M>,
    bits: FingerprintBits,
    count: AtomicUsize,
    memory: MemoryLimit,
    /// `true` if hashes alone identify states, and `false` if every state is compared with `==`.
    /// Unset while the search is still testing the hash for collisions.
    trusts_hash: OnceLock<bool>,
    warning: Once,
}

impl<'a, M: Model<State: Clone + Hash + PartialEq, Action: Clone>> Identities<'a, M> {
    const IS_SMALL: bool =
        !std::mem::needs_drop::<M::State>() && size_of::<M::State>() <= COPIED_BYTES_MAX;
    /// The least memory that comparing needs for each state, in bytes.
    const STATE_BYTES: usize = match Self::IS_SMALL {
        true => size_of::<M::State>(),
        false => Recomputed::<M>::RECORD_BYTES,
    };

    pub(crate) fn new(model: &'a M, settings: &Settings<'a>) -> Self {
        let bits = settings.fingerprint_bits;
        Self {
            copies: Distinct::new(bits),
            recomputed: Recomputed::new(model, bits),
            bits,
            count: AtomicUsize::new(0),
            memory: MemoryLimit::starting_now(MemoryLimit::share(
                settings.memory_max,
                MEMORY_DIVISOR,
            )),
            trusts_hash: match settings.comparison {
                Comparison::Never => true.into(),
                Comparison::Always => false.into(),
                _ if type_name::<M::State>().contains("::ActorModelState<") => false.into(),
                _ => OnceLock::new(),
            },
            warning: Once::new(),
        }
    }

    pub(crate) fn of(&self, state: &M::State) -> Fingerprint {
        let hash = fingerprint(state, self.bits);
        if self.is_shared() {
            let found = self.recomputed.identify(Cow::Borrowed(state), hash, None);
            return self.compared(&found.identity, hash, found.has_grown);
        }
        match self.trusts_hash.get() {
            Some(true) => hash,
            _ => {
                let identity = self.copies.identify(state, hash);
                self.compared(&identity, hash, identity.is_new)
            }
        }
    }

    /// Like [`Self::of`], for a state that may join the frontier. `step` has its parent and action.
    #[inline]
    pub(crate) fn hold(
        &self,
        state: M::State,
        step: Option<(&Held<M::State>, &M::Action)>,
    ) -> (Fingerprint, Held<M::State>) {
        if !self.is_shared() {
            return (self.of(&state), Held::Own(state));
        }
        let origin = match step {
            Some((&Held::Shared(_, parent), action)) => Some(Origin { parent, action }),
            _ => None,
        };
        let hash = fingerprint(&state, self.bits);
        let found = self.recomputed.identify(Cow::Owned(state), hash, origin);
        let held = Held::Shared(found.state, key_of(found.identity.fingerprint));
        (self.compared(&found.identity, hash, found.has_grown), held)
    }

    /// Lets go of a state that the search has expanded.
    pub(crate) fn release(&self, state: &Held<M::State>) {
        if let Held::Shared(_, key) = state {
            self.recomputed.forget(*key);
        }
    }

    fn is_shared(&self) -> bool {
        !Self::IS_SMALL && self.trusts_hash.get() != Some(&true)
    }

    fn compared(&self, identity: &Identity, hash: Fingerprint, has_grown: bool) -> Fingerprint {
        if self.trusts_hash.get() != Some(&false) {
            return self.on_trial(identity, hash, has_grown);
        }
        if identity.rank == SHARING_MAX {
            self.warning.call_once(|| {
                // Write to stderr directly, because a test harness captures `eprintln!` until the
                // test ends.
                let _ = writeln!(
                    stderr(),
                    "note: more than {SHARING_MAX} unequal states have the same hash. The search \
                     tells them apart with `==`, which is slow and may never end. If `Hash` omits \
                     a field on purpose, call `trust_hash` or give --trust-hash true."
                );
            });
        }
        identity.fingerprint
    }

    fn on_trial(&self, identity: &Identity, hash: Fingerprint, has_grown: bool) -> Fingerprint {
        if identity.fingerprint != hash && !self.trusts_hash.get_or_init(|| false) {
            return identity.fingerprint;
        }
        if has_grown {
            let new = usize::from(identity.is_new);
            let count = self.count.fetch_add(new, Ordering::Relaxed);
            let is_over = self.memory.is_exceeded(count * Self::STATE_BYTES);
            if is_over && self.trusts_hash.set(true).is_ok() {
                self.copies.clear();
                self.recomputed.clear();
                // Write to stderr directly, because a test harness discards the output of
                // `eprintln!` if the test passes.
                let _ = writeln!(
                    stderr(),
                    "note: the first {count} states have distinct hashes. Later states are \
                     compared only by `Hash`; a higher memory limit compares more with `==`."
                );
            }
        }
        hash
    }
}
