//! Caches the results of delivering all messages in flight.
//!
//! After each timeout, the search delivers messages until the network is empty. Different delivery
//! orders often pass through the same intermediate state. The cache maps each intermediate state to
//! the final states that it can reach. The cache is bounded, and an evicted state is searched
//! again.

use crate::search::fingerprint::Fingerprint;

/// A bucket takes 64 bytes, so this limits the cache to 64 MiB. The cache grows further only if the
/// search from a single state needs more room. This affects only speed.
const BUCKETS_MAX: usize = 1 << 20;
const WAYS: usize = 4;

/// One CPU cache line, with the most recently used entry first. The top 96 bits of an entry come
/// from a state's fingerprint. The low 32 bits are that state's cached result. An empty entry is 0.
#[derive(Clone, Copy, Default)]
#[repr(align(64))]
struct Bucket([Fingerprint; WAYS]);

pub struct Memo {
    buckets: Vec<Bucket>,
    inserted: usize,
    /// The number of insertions since the caller began to search from its current start state.
    pub recent: usize,
}

impl Default for Memo {
    fn default() -> Self {
        Self {
            buckets: vec![Bucket::default(); 16],
            inserted: 0,
            recent: 0,
        }
    }
}

impl Memo {
    #[inline]
    fn bucket(&mut self, key: Fingerprint) -> &mut [Fingerprint; WAYS] {
        let index = (key >> 64) as usize & (self.buckets.len() - 1);
        &mut self.buckets[index].0
    }

    #[inline]
    pub fn get(&mut self, key: Fingerprint) -> Option<u32> {
        let bucket = self.bucket(key);
        let at = bucket.iter().position(|it| (it ^ key) >> u32::BITS == 0)?;
        bucket.swap(0, at);
        Some(bucket[0] as u32)
    }

    #[inline]
    fn push(&mut self, entry: Fingerprint) {
        let bucket = self.bucket(entry);
        *bucket = [entry, bucket[0], bucket[1], bucket[2]];
    }

    #[inline]
    pub fn insert(&mut self, key: Fingerprint, value: u32) {
        self.push(key >> u32::BITS << u32::BITS | Fingerprint::from(value));
        (self.inserted, self.recent) = (self.inserted + 1, self.recent + 1);
        let size = self.buckets.len();
        if self.recent > 2 * size || size < BUCKETS_MAX && self.inserted > 3 * size {
            let old = std::mem::replace(&mut self.buckets, vec![Bucket::default(); 2 * size]);
            let entries = old.iter().flat_map(|it| it.0.into_iter().rev());
            entries.filter(|it| *it != 0).for_each(|it| self.push(it));
        }
    }
}
