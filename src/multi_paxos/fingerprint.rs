//! Fingerprints let a leader name an entry without sending it. A large entry would otherwise delay
//! each failover on a slow link.

use core::convert::Infallible;
use core::hash::Hasher;

use fnv::FnvHasher;
use postcard::ser_flavors::{BufferFull, Flavor};
use serde::Serialize;

/// A fingerprint covers this many bytes of an entry's encoding. The limit keeps heartbeats cheap.
const FINGERPRINTED_BYTES: usize = 1 << 10;

/// The FNV-1a hash of the beginning of a value's encoding, which is the same in all releases.
pub(super) fn fingerprint_of(value: &impl Serialize) -> u64 {
    let mut hasher = FnvHasher::default();
    let prefix = HashedPrefix {
        hasher: &mut hasher,
        room: FINGERPRINTED_BYTES,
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
