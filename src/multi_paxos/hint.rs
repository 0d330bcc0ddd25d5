//! A *hint* is a hash that a leader sends in place of a large value, which would delay each failover
//! on a slow link. Equal values need not have equal encodings, so a hint proves nothing. A follower
//! whose own value has another hash only requests the leader's.

use core::convert::Infallible;
use core::hash::Hasher;

use fnv::FnvHasher;
use postcard::ser_flavors::{BufferFull, Flavor};
use serde::Serialize;

/// A hint covers this many bytes of an entry's encoding. The limit keeps heartbeats cheap.
const HASHED_BYTES: usize = 1 << 10;

/// The FNV-1a hash of the beginning of a value's encoding, which is the same in all releases.
pub(super) fn hint_of(value: &impl Serialize) -> u64 {
    let mut hasher = FnvHasher::default();
    let prefix = HashedPrefix {
        hasher: &mut hasher,
        room: HASHED_BYTES,
    };
    // The error only ends the encoding once the prefix is complete.
    let _ = postcard::serialize_with_flavor(value, prefix);
    hasher.finish()
}

/// Passes the first bytes of an encoding to a hasher.
struct HashedPrefix<'a> {
    hasher: &'a mut FnvHasher,
    /// The number of bytes that may follow.
    room: usize,
}

impl Flavor for HashedPrefix<'_> {
    type Output = ();
    type PushError = BufferFull;
    type FinalizeError = Infallible;

    fn try_push(&mut self, byte: u8) -> Result<(), BufferFull> {
        if self.room == 0 {
            return Err(BufferFull);
        }
        self.room -= 1;
        self.hasher.write_u8(byte);
        Ok(())
    }

    fn finalize(self) -> Result<(), Infallible> {
        Ok(())
    }
}
