//! Identifies states. A search compares them with `==` at first, and may later trust `Hash` alone.

use std::any::type_name;
use std::hash::Hash;
use std::io::{Write, stderr};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Once, OnceLock};

use super::distinct::Distinct;
use super::fingerprint::{Fingerprint, fingerprint};
use super::memory_limit::MemoryLimit;
use super::{FingerprintBits, Settings};

/// How many states [`Comparison::FirstStates`] compares with `==`. Like Stateright, the search then
/// trusts `Hash`. Only `explore` does so, because `ModelCheck` compares while its memory lasts.
const FIRST_STATES: usize = 1 << 14;
/// [`Comparison::Sampled`] compares this many first states.
const SAMPLED_FIRST: usize = 1 << 12;
/// It then compares the states that have one hash in this many. Like Stateright, the switch
/// otherwise trusts `Hash`, as its documentation says.
const SAMPLED_ONE_IN: u64 = 32;
/// [`Comparison::WhileMemoryLasts`] may use `1 / MEMORY_DIVISOR` of the memory limit. A note says
/// when the search then begins to trust hashes.
const MEMORY_DIVISOR: usize = 4;
/// If more states than this share one hash, `Hash` probably omits a field. This only prints a note.
const SHARING_MAX: usize = 256;

/// Selects how long the search compares states with `==` before it trusts their hashes alone.
///
/// If the search finds a hash collision, or if the model is an `ActorModel`, then `FirstStates` and
/// `WhileMemoryLasts` never stop comparing.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Comparison {
    Never,
    FirstStates,
    WhileMemoryLasts,
    Always,
    /// Identifies states by their hashes, and tests a sample of them for collisions. Colliding
    /// states have one hash, so the sample has either all of them or none. A collision sets
    /// `Settings::doubts_hash`.
    Sampled,
}

fn is_in_sample(hash: Fingerprint) -> bool {
    ((hash >> 64) as u64).is_multiple_of(SAMPLED_ONE_IN)
}

/// Assigns fingerprints to states. A fingerprint is normally the state's hash. If `==` shows that
/// two states with the same hash differ, they get different fingerprints.
pub struct Identities<'a, S> {
    /// Copies of the states. Sharing them with the frontier costs more than it saves.
    states: Distinct<S>,
    doubts_hash: Option<&'a AtomicBool>,
    bits: FingerprintBits,
    comparison: Comparison,
    count: AtomicUsize,
    memory: MemoryLimit,
    /// `true` if hashes alone identify states, and `false` if every state is compared with `==`.
    /// Unset while the search is still testing the hash for collisions.
    trusts_hash: OnceLock<bool>,
    warning: Once,
}

impl<'a, S: Clone + Hash + PartialEq> Identities<'a, S> {
    pub(crate) fn new(settings: &Settings<'a>) -> Self {
        let bits = settings.fingerprint_bits;
        Self {
            states: Distinct::new(bits),
            doubts_hash: settings.doubts_hash,
            bits,
            comparison: settings.comparison,
            count: AtomicUsize::new(0),
            memory: MemoryLimit::starting_now(MemoryLimit::share(
                settings.memory_max,
                MEMORY_DIVISOR,
            )),
            trusts_hash: match settings.comparison {
                Comparison::Never | Comparison::Sampled => true.into(),
                Comparison::Always => false.into(),
                _ if type_name::<S>().contains("::ActorModelState<") => false.into(),
                _ => OnceLock::new(),
            },
            warning: Once::new(),
        }
    }

    #[inline]
    pub(crate) fn of(&self, state: &S) -> Fingerprint {
        let hash = fingerprint(state, self.bits);
        match self.trusts_hash.get() {
            Some(true) if matches!(self.comparison, Comparison::Sampled) => {
                self.sampled(state, hash)
            }
            Some(true) => hash,
            Some(false) => self.compared(state, hash),
            None => self.on_trial(state, hash),
        }
    }

    fn sampled(&self, state: &S, hash: Fingerprint) -> Fingerprint {
        let is_early = self.count.load(Ordering::Relaxed) < SAMPLED_FIRST;
        if is_early || is_in_sample(hash) {
            let identity = self.states.identify(state, hash);
            if is_early
                && identity.is_new
                && self.count.fetch_add(1, Ordering::Relaxed) + 1 == SAMPLED_FIRST
            {
                self.states.retain(is_in_sample);
            }
            if let Some(flag) = self.doubts_hash.filter(|_| identity.rank > 0) {
                flag.store(true, Ordering::Relaxed);
            }
        }
        hash
    }

    fn compared(&self, state: &S, hash: Fingerprint) -> Fingerprint {
        let identity = self.states.identify(state, hash);
        if identity.rank == SHARING_MAX {
            self.warning.call_once(|| {
                // Write to stderr directly, because a test harness captures `eprintln!` until the
                // test ends.
                let _ = writeln!(
                    stderr(),
                    "note: more than {SHARING_MAX} unequal states have the same hash. The search \
                     tells them apart with `==`, which is slow and may never end. If `Hash` omits \
                     a field on purpose, call `ModelCheck::trust_hash` or give --trust-hash true."
                );
            });
        }
        identity.fingerprint
    }

    fn on_trial(&self, state: &S, hash: Fingerprint) -> Fingerprint {
        let identity = self.states.identify(state, hash);
        if identity.fingerprint != hash && !self.trusts_hash.get_or_init(|| false) {
            return identity.fingerprint;
        }
        if identity.is_new {
            let count = self.count.fetch_add(1, Ordering::Relaxed);
            let is_over = match self.comparison {
                Comparison::WhileMemoryLasts => self.memory.is_exceeded(count * size_of::<S>()),
                _ => count >= FIRST_STATES,
            };
            if is_over && self.trusts_hash.set(true).is_ok() {
                self.states.clear();
                if self.comparison == Comparison::WhileMemoryLasts {
                    // Write to stderr directly, because a test harness discards the output of
                    // `eprintln!` if the test passes.
                    let _ = writeln!(
                        stderr(),
                        "note: the first {count} states have distinct hashes. Later states are \
                         compared only by `Hash`; a higher memory limit compares more with `==`."
                    );
                }
            }
        }
        hash
    }
}
