//! Computes the fingerprints of states.

use std::hash::{BuildHasher, Hash};

use foldhash::quality::FixedState;

use super::FingerprintBits;

/// The hash that identifies a state. With `FingerprintBits::Bits64`, the low 64 bits are zero.
pub type Fingerprint = u128;

/// Hashes a state with a fixed seed, so the result is reproducible.
#[inline]
pub fn fingerprint(state: &impl Hash, bits: FingerprintBits) -> Fingerprint {
    const SEED: u64 = 0x5155_4f52_4154_4521;
    let hash = |seed| Fingerprint::from(FixedState::with_seed(seed).hash_one(state));
    let upper = hash(SEED) << 64;
    match bits {
        FingerprintBits::Bits64 => upper,
        FingerprintBits::Bits128 => upper | hash(!SEED),
    }
}
