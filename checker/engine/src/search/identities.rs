//! Identifies states. A search compares them with `==`, unless the user trusts `Hash` alone.

use std::borrow::Cow;
use std::hash::Hash;
use std::io::{Write, stderr};
use std::sync::{Arc, Once};

use stateright::Model;

use super::distinct::{Distinct, Identity};
use super::fingerprint::{Fingerprint, fingerprint};
use super::recomputed::{Key, Origin, Recomputed, key_of};
use super::{FingerprintBits, Settings};

/// If more states than this share one hash, `Hash` probably omits a field. This only prints a note.
const SHARING_MAX: usize = 256;
/// A state without heap memory is copied if it has at most this many bytes, because the means to
/// recompute it would be no smaller. This affects only speed and memory.
const COPIED_BYTES_MAX: usize = 64;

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
    /// Whether hashes alone identify states.
    trusts_hash: bool,
    warning: Once,
}

impl<'a, M: Model<State: Clone + Hash + PartialEq, Action: Clone>> Identities<'a, M> {
    const IS_SMALL: bool =
        !std::mem::needs_drop::<M::State>() && size_of::<M::State>() <= COPIED_BYTES_MAX;

    pub(crate) fn new(model: &'a M, settings: &Settings<'a>) -> Self {
        let bits = settings.fingerprint_bits;
        Self {
            copies: Distinct::new(bits),
            recomputed: Recomputed::new(model, bits),
            bits,
            trusts_hash: settings.trusts_hash,
            warning: Once::new(),
        }
    }

    pub(crate) fn of(&self, state: &M::State) -> Fingerprint {
        let hash = fingerprint(state, self.bits);
        if self.trusts_hash {
            hash
        } else if Self::IS_SMALL {
            self.compared(&self.copies.identify(state, hash))
        } else {
            let found = self.recomputed.identify(Cow::Borrowed(state), hash, None);
            self.compared(&found.identity)
        }
    }

    /// Like [`Self::of`], for a state that may join the frontier. `step` has its parent and action.
    #[inline]
    pub(crate) fn hold(
        &self,
        state: M::State,
        step: Option<(&Held<M::State>, &M::Action)>,
    ) -> (Fingerprint, Held<M::State>) {
        if Self::IS_SMALL || self.trusts_hash {
            return (self.of(&state), Held::Own(state));
        }
        let origin = match step {
            Some((&Held::Shared(_, parent), action)) => Some(Origin { parent, action }),
            _ => None,
        };
        let hash = fingerprint(&state, self.bits);
        let found = self.recomputed.identify(Cow::Owned(state), hash, origin);
        let held = Held::Shared(found.state, key_of(found.identity.fingerprint));
        (self.compared(&found.identity), held)
    }

    /// Lets go of a state that the search has expanded.
    pub(crate) fn release(&self, state: &Held<M::State>) {
        if let Held::Shared(_, key) = state {
            self.recomputed.forget(*key);
        }
    }

    fn compared(&self, identity: &Identity) -> Fingerprint {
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
}
