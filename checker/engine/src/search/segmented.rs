//! A list that grows without moving its items, so it never needs memory for a second copy.

const SEGMENT_BITS: usize = 14;
const SEGMENT: usize = 1 << SEGMENT_BITS;

/// A list that is stored in chunks of `SEGMENT` items. It grows by allocating another chunk.
#[derive(Clone, Debug)]
pub struct Segmented<T> {
    segments: Vec<Vec<T>>,
    len: usize,
}

impl<T> Default for Segmented<T> {
    fn default() -> Self {
        Self {
            segments: Vec::new(),
            len: 0,
        }
    }
}

impl<T: Copy> Segmented<T> {
    /// Creates a list of `len` copies of `item`.
    pub fn of(item: T, len: usize) -> Self {
        let mut list = Self::default();
        list.resize(len, item);
        list
    }

    pub fn len(&self) -> usize {
        self.len
    }

    pub fn get(&self, at: usize) -> T {
        self.segments[at >> SEGMENT_BITS][at & (SEGMENT - 1)]
    }

    pub fn prefetch(&self, at: usize) {
        prefetch_index::prefetch_index(&self.segments[at >> SEGMENT_BITS], at & (SEGMENT - 1));
    }

    pub fn set(&mut self, at: usize, item: T) {
        self.segments[at >> SEGMENT_BITS][at & (SEGMENT - 1)] = item;
    }

    pub fn push(&mut self, item: T) {
        let segment = self.len >> SEGMENT_BITS;
        if segment == self.segments.len() {
            // The first segment grows on demand, to save memory for small models.
            let capacity = if segment == 0 { 0 } else { SEGMENT };
            self.segments.push(Vec::with_capacity(capacity));
        }
        self.segments[segment].push(item);
        self.len += 1;
    }

    /// Removes the last item, and keeps the capacity.
    pub fn pop(&mut self) -> Option<T> {
        self.len = self.len.checked_sub(1)?;
        self.segments[self.len >> SEGMENT_BITS].pop()
    }

    pub fn last(&self) -> Option<T> {
        Some(self.get(self.len.checked_sub(1)?))
    }

    pub fn extend(&mut self, items: impl IntoIterator<Item = T>) {
        items.into_iter().for_each(|item| self.push(item));
    }

    /// Appends copies of `item` until the list has at least `len` items.
    pub fn resize(&mut self, len: usize, item: T) {
        while self.len < len {
            self.push(item);
        }
    }

    /// The allocated size in bytes.
    pub fn bytes(&self) -> usize {
        let items: usize = self.segments.iter().map(Vec::capacity).sum();
        items * size_of::<T>() + self.segments.capacity() * size_of::<Vec<T>>()
    }
}

/// A set of numbers below a limit.
#[derive(Clone, Debug)]
pub struct BitSet(Segmented<u64>);

impl BitSet {
    /// Creates an empty set that can hold the numbers in `0..limit`.
    pub fn new(limit: usize) -> Self {
        Self(Segmented::of(0, limit.div_ceil(64)))
    }

    pub fn contains(&self, number: u32) -> bool {
        self.0.get(number as usize / 64) >> (number % 64) & 1 == 1
    }

    /// Inserts a number, and returns whether it is new.
    pub fn insert(&mut self, number: u32) -> bool {
        let at = number as usize / 64;
        let word = self.0.get(at);
        self.0.set(at, word | 1 << (number % 64));
        word >> (number % 64) & 1 == 0
    }

    pub fn remove(&mut self, number: u32) {
        let at = number as usize / 64;
        self.0.set(at, self.0.get(at) & !(1 << (number % 64)));
    }

    /// Makes room for numbers below `limit`.
    pub fn grow(&mut self, limit: usize) {
        self.0.resize(limit.div_ceil(64), 0);
    }

    /// The members in ascending order.
    pub fn iter(&self) -> impl Iterator<Item = u32> {
        (0..self.0.len()).flat_map(|at| {
            let mut word = self.0.get(at);
            std::iter::from_fn(move || {
                let bit = word.trailing_zeros();
                word &= word.checked_sub(1)?;
                Some(at as u32 * 64 + bit)
            })
        })
    }

    /// The allocated size in bytes.
    pub fn bytes(&self) -> usize {
        self.0.bytes()
    }
}
