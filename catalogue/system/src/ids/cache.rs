//! Bounded caches for one thread.

const SLOTS_MIN: usize = 1 << 8;
const SLOTS_MAX: usize = 1 << 18;

/// The slots of a direct-mapped cache. The array is allocated only after some misses and grows
/// while misses continue, so a short-lived cache costs little.
#[derive(Default)]
pub struct Slots<T> {
    slots: Vec<T>,
    misses: usize,
}

impl<T: Copy + Default> Slots<T> {
    #[inline]
    pub fn get(&self, hash: usize) -> Option<T> {
        self.slots
            .get(hash & self.slots.len().wrapping_sub(1))
            .copied()
    }

    pub fn set(&mut self, hash: usize, value: T) {
        self.misses += 1;
        if self.misses > SLOTS_MIN.max(self.slots.len()) && self.slots.len() < SLOTS_MAX {
            self.slots = vec![T::default(); SLOTS_MIN.max(self.slots.len() * 4)];
            self.misses = 0;
        }
        let mask = self.slots.len().wrapping_sub(1);
        if let Some(slot) = self.slots.get_mut(hash & mask) {
            *slot = value;
        }
    }
}

/// A hash of a number, for [`Slots`].
#[inline]
pub fn spread(number: u64) -> usize {
    ((number ^ number >> 29).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 40) as usize
}

/// A key of a [`Cache`]. `key[1]` must not be zero, because an empty slot has a zero key.
pub type Key = [u64; 2];

#[inline]
pub fn key(first: u32, second: u32, third: u32) -> Key {
    [
        u64::from(first) << 32 | u64::from(second),
        u64::from(third) + 1,
    ]
}

/// A bounded map in which an insertion may evict another entry.
#[derive(Default)]
pub struct Cache<V>(Slots<(Key, V)>);

impl<V: Copy + Default> Cache<V> {
    #[inline]
    fn hash([low, high]: Key) -> usize {
        spread(low ^ high.rotate_left(47))
    }

    #[inline]
    pub fn get(&self, key: Key) -> Option<V> {
        let (known, value) = self.0.get(Self::hash(key))?;
        (known == key).then_some(value)
    }

    #[inline]
    pub fn recall(&mut self, key: Key, compute: impl FnOnce() -> V) -> V {
        self.get(key).unwrap_or_else(|| {
            let value = compute();
            self.insert(key, value);
            value
        })
    }

    pub fn insert(&mut self, key: Key, value: V) {
        self.0.set(Self::hash(key), (key, value));
    }
}
