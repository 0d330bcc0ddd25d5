//! A small lock-free map. Each interned value, such as a process state, caches its transitions in
//! such a map.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering};

const VACANT: u32 = 0;
/// The key of a slot whose value is being written.
const BUSY: u32 = u32::MAX;
/// The number of slots probed for a key in one table. If all are taken, probing continues in the
/// next overflow table.
const WINDOW: usize = 4;
/// Each overflow table is this many times as large as the previous table.
const GROWTH: usize = 4;

/// An insert-only map from `u32` to `[u32; WORDS]`. A key must not be 0 or `u32::MAX`. The map
/// stores `INLINE` slots inline, and overflows to the heap. `INLINE` must be a power of two.
///
/// If two threads insert the same key at once, it may be stored twice. This is harmless, because a
/// key always maps to the same value.
pub struct AtomicMap<const WORDS: usize, const INLINE: usize> {
    slots: [Slot<WORDS>; INLINE],
    overflow: OnceLock<OverflowTable<WORDS>>,
}

struct OverflowTable<const WORDS: usize> {
    slots: Box<[Slot<WORDS>]>,
    overflow: Box<OnceLock<Self>>,
}

struct Slot<const WORDS: usize> {
    key: AtomicU32,
    value: [AtomicU32; WORDS],
}

impl<const WORDS: usize> Slot<WORDS> {
    fn vacant() -> Self {
        Self {
            key: AtomicU32::new(VACANT),
            value: [const { AtomicU32::new(0) }; WORDS],
        }
    }

    #[inline]
    fn value(&self) -> [u32; WORDS] {
        std::array::from_fn(|word| self.value[word].load(Ordering::Relaxed))
    }

    /// Stores `key` and `value` if the slot is vacant. Returns whether the slot now holds `key`.
    fn take(&self, key: u32, value: [u32; WORDS]) -> bool {
        let relaxed = Ordering::Relaxed;
        if let Err(other) = self.key.compare_exchange(VACANT, BUSY, relaxed, relaxed) {
            return other == key;
        }
        for (word, number) in self.value.iter().zip(value) {
            word.store(number, relaxed);
        }
        self.key.store(key, Ordering::Release);
        true
    }
}

/// The slots to probe for `key`, in order.
#[inline]
fn window<T>(slots: &[T], key: u32) -> impl Iterator<Item = &T> {
    let first = (u64::from(key).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 34) as usize;
    (first..first + WINDOW).map(|at| &slots[at & (slots.len() - 1)])
}

impl<const WORDS: usize, const INLINE: usize> Default for AtomicMap<WORDS, INLINE> {
    fn default() -> Self {
        Self {
            slots: std::array::from_fn(|_| Slot::vacant()),
            overflow: OnceLock::new(),
        }
    }
}

impl<const WORDS: usize, const INLINE: usize> AtomicMap<WORDS, INLINE> {
    /// Returns the stored value of `key`. On a miss, calls `compute` and stores the result.
    #[inline]
    pub fn recall(&self, key: u32, compute: impl FnOnce() -> [u32; WORDS]) -> [u32; WORDS] {
        match self.get(key) {
            Some(value) => value,
            None => self.learn(key, compute),
        }
    }

    #[inline]
    fn get(&self, key: u32) -> Option<[u32; WORDS]> {
        let (mut slots, mut overflow) = (&self.slots[..], &self.overflow);
        loop {
            for slot in window(slots, key) {
                match slot.key.load(Ordering::Acquire) {
                    known if known == key => return Some(slot.value()),
                    VACANT => return None,
                    _ => {}
                }
            }
            let table = overflow.get()?;
            (slots, overflow) = (&table.slots, &table.overflow);
        }
    }

    #[cold]
    #[inline(never)]
    fn learn(&self, key: u32, compute: impl FnOnce() -> [u32; WORDS]) -> [u32; WORDS] {
        let value = compute();
        self.insert(key, value);
        value
    }

    fn insert(&self, key: u32, value: [u32; WORDS]) {
        let (mut slots, mut overflow) = (&self.slots[..], &self.overflow);
        while !window(slots, key).any(|slot| slot.take(key, value)) {
            let table = overflow.get_or_init(|| OverflowTable {
                slots: (0..slots.len() * GROWTH).map(|_| Slot::vacant()).collect(),
                overflow: Box::default(),
            });
            (slots, overflow) = (&table.slots, &table.overflow);
        }
    }

    /// All pairs, in no particular order.
    pub fn pairs(&self) -> impl Iterator<Item = (u32, [u32; WORDS])> {
        let tables = std::iter::successors(self.overflow.get(), |table| table.overflow.get());
        let slots = (self.slots.iter()).chain(tables.flat_map(|table| &table.slots));
        slots.filter_map(|slot| match slot.key.load(Ordering::Acquire) {
            VACANT | BUSY => None,
            key => Some((key, slot.value())),
        })
    }
}
