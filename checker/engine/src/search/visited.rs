//! The visited table, which maps each state's fingerprint to a sequential number.
//!
//! States are numbered by breadth-first level, and then by fingerprint, so thread scheduling has no
//! effect. New states have provisional numbers until their level is complete.

use std::ops::Range;
use std::sync::atomic::{AtomicU32, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, RwLock, RwLockReadGuard};

use prefetch_index::prefetch_index;

use super::FingerprintBits;
use super::fingerprint::Fingerprint;

/// A fingerprint truncated to the width that a table stores.
trait StoredFingerprint: Copy + Eq + Ord + Send + Sync {
    /// The atomic integers that hold the fingerprint in an `Entry`.
    type Words: Default + Send + Sync;

    fn of(fingerprint: Fingerprint) -> Self;
    /// The upper 64 bits of the fingerprint.
    fn upper(self) -> u64;
    fn read(words: &Self::Words) -> Self;
    fn write(self, words: &Self::Words);
}

impl StoredFingerprint for u64 {
    type Words = AtomicU64;

    fn of(fingerprint: Fingerprint) -> Self {
        (fingerprint >> 64) as u64
    }
    fn upper(self) -> u64 {
        self
    }
    fn read(words: &AtomicU64) -> Self {
        words.load(Ordering::Relaxed)
    }
    fn write(self, words: &AtomicU64) {
        words.store(self, Ordering::Relaxed);
    }
}

impl StoredFingerprint for u128 {
    type Words = [AtomicU64; 2];

    fn of(fingerprint: Fingerprint) -> Self {
        fingerprint
    }
    fn upper(self) -> u64 {
        (self >> 64) as u64
    }
    fn read([low, high]: &Self::Words) -> Self {
        Self::from(u64::read(high)) << 64 | Self::from(u64::read(low))
    }
    fn write(self, [low, high]: &Self::Words) {
        (self as u64).write(low);
        self.upper().write(high);
    }
}

/// The sequential number of a state. A new state first gets a temporary number. It gets its final
/// number once the breadth-first search has found all states at the same depth.
pub type Number = u32;

/// The maximum number of states in a search. A search that reaches it says that it has run out of
/// memory.
pub const NUMBERS_MAX: usize = (1 << 31) - 1;
const PROVISIONAL: Number = 1 << 31;
const VACANT: Number = Number::MAX;
const SHARD_BITS: u32 = 7;
const SHARDS: usize = 1 << SHARD_BITS;

/// The load factor at which a shard grows. This affects only speed.
const LOAD_MAX: f64 = 0.85;
/// The growth factor. It is small, because empty slots count against the memory limit. This affects
/// only speed.
const GROWTH: f64 = 1.2;
/// A shard is nearly full if at most `1 / FREE_PART` of its capacity is free. When one shard fills
/// up, all nearly full shards grow with it, because each pause for growth blocks all threads. This
/// affects only speed.
const FREE_PART: usize = 32;
const CAPACITY_MIN: usize = 8;

/// A table slot. Readers take no lock, so a writer sets `number` last. The other fields are invalid
/// while `number` is `VACANT`.
struct Entry<F: StoredFingerprint> {
    fingerprint: F::Words,
    number: AtomicU32,
    /// The state's lowest-numbered parent. Used only until the breadth-first search has found all
    /// states at this state's depth.
    parent: AtomicU32,
}

impl<F: StoredFingerprint> Entry<F> {
    fn vacant() -> Self {
        Self {
            fingerprint: F::Words::default(),
            number: AtomicU32::new(VACANT),
            parent: AtomicU32::new(0),
        }
    }

    fn has(&self, fingerprint: F) -> bool {
        F::read(&self.fingerprint) == fingerprint
    }

    fn fill(&self, fingerprint: F, number: Number, parent: Number) {
        fingerprint.write(&self.fingerprint);
        self.parent.store(parent, Ordering::Relaxed);
        self.number.store(number, Ordering::Release);
    }
}

/// A hash table with linear probing, for one range of fingerprints. Splitting the visited states
/// into shards reduces both lock contention and the extra memory needed during growth.
struct Shard<F: StoredFingerprint> {
    entries: Vec<Entry<F>>,
    /// The maximum number of entries before the shard must grow.
    room: usize,
    /// Held while an entry is added.
    filling: CachePadded<Mutex<Filling<F>>>,
    /// The sorted fingerprints and their state numbers. Empty until `pack` is called.
    packed: (Vec<F>, Vec<Number>),
}

struct Filling<F> {
    len: usize,
    /// The states first found at the search's current depth, in insertion order.
    fresh: Vec<F>,
}

/// Aligns a value to its own cache lines, to prevent false sharing.
#[repr(align(128))]
struct CachePadded<T>(T);

struct ShardFull;

impl<F: StoredFingerprint> Shard<F> {
    fn new() -> Self {
        Self {
            entries: Vec::new(),
            room: 0,
            filling: CachePadded(Mutex::new(Filling {
                len: 0,
                fresh: Vec::new(),
            })),
            packed: (Vec::new(), Vec::new()),
        }
    }

    /// The slot at which probing for a fingerprint starts.
    fn place(&self, fingerprint: F) -> usize {
        let place = u128::from(fingerprint.upper() << SHARD_BITS) * self.entries.len() as u128;
        (place >> 64) as usize
    }

    /// Probes from slot `at` until it finds `fingerprint` or a vacant slot. Returns that slot's
    /// index and its `number` field, or `None` if the shard has no slots.
    fn find(&self, fingerprint: F, mut at: usize) -> Option<(usize, Number)> {
        loop {
            let entry = self.entries.get(at)?;
            let number = entry.number.load(Ordering::Acquire);
            if number == VACANT || entry.has(fingerprint) {
                return Some((at, number));
            }
            at += 1;
            if at == self.entries.len() {
                at = 0;
            }
        }
    }

    fn visit(&self, fingerprint: F, parent: Number, index: usize) -> Result<Visit, ShardFull> {
        let found = self.find(fingerprint, self.place(fingerprint));
        let (mut at, mut number) = found.ok_or(ShardFull)?;
        if number == VACANT {
            let mut filling = self.filling();
            // Another thread may have filled the slot before this thread took the lock.
            (at, number) = self.find(fingerprint, at).ok_or(ShardFull)?;
            if number == VACANT {
                if filling.len == self.room {
                    return Err(ShardFull);
                }
                number = PROVISIONAL | (filling.fresh.len() * SHARDS + index) as Number;
                self.entries[at].fill(fingerprint, number, parent);
                filling.fresh.push(fingerprint);
                filling.len += 1;
                return Ok(Visit {
                    number,
                    is_new: true,
                });
            }
        }
        if number & PROVISIONAL != 0 {
            let smallest = &self.entries[at].parent;
            if parent < smallest.load(Ordering::Relaxed) {
                smallest.fetch_min(parent, Ordering::Relaxed);
            }
        }
        Ok(Visit {
            number,
            is_new: false,
        })
    }

    fn free(&self) -> usize {
        self.room - self.filling().len
    }

    /// Grows the shard. Returns the bytes added, and the extra bytes used temporarily.
    fn grow(&mut self) -> (usize, usize) {
        let old = self.entries.len();
        let new = ((old as f64 * GROWTH) as usize).max(old + CAPACITY_MIN);
        let mut vacant = Vec::new();
        vacant.resize_with(new, Entry::vacant);
        let entries = std::mem::replace(&mut self.entries, vacant);
        self.room = (new as f64 * LOAD_MAX) as usize;
        // The old entries are almost sorted by `place`, the slot at which their probing starts.
        // Consecutive insertions would therefore probe the same occupied slots again and again. To
        // avoid that, `run` remembers a range of occupied slots, and probing skips the range.
        let mut run = 0..0;
        for entry in entries {
            if entry.number.load(Ordering::Relaxed) == VACANT {
                continue;
            }
            let place = self.place(F::read(&entry.fingerprint));
            if !run.contains(&place) {
                run = place..place;
            }
            let mut at = run.end;
            while at == new || *self.entries[at].number.get_mut() != VACANT {
                at = if at == new { 0 } else { at + 1 };
            }
            run = if at >= run.start {
                run.start..at + 1
            } else {
                0..0
            };
            self.entries[at] = entry;
        }
        let bytes = size_of::<Entry<F>>();
        ((new - old) * bytes, old * bytes)
    }

    /// Renumbers the states that the current breadth-first level added to this shard. They are
    /// numbered in fingerprint order, starting at `first`. Returns two lists:
    ///
    /// 1. Each state's new number, in the order in which the states were inserted.
    /// 2. Each state's parent, in the order of the new numbers.
    fn settle(&self, first: usize) -> (Vec<Number>, Vec<Number>) {
        let fresh = std::mem::take(&mut self.filling().fresh);
        let mut order: Vec<(F, u32)> = fresh.into_iter().zip(0..).collect();
        order.sort_unstable();
        let mut numbers = vec![0; order.len()];
        let mut parents = Vec::with_capacity(order.len());
        for (number, (fingerprint, came)) in (first as Number..).zip(order) {
            let found = self.find(fingerprint, self.place(fingerprint));
            let (at, _) = found.expect("a new state has an entry");
            self.entries[at].number.store(number, Ordering::Relaxed);
            parents.push(self.entries[at].parent.load(Ordering::Relaxed));
            numbers[came as usize] = number;
        }
        (numbers, parents)
    }

    /// Frees the vacant slots. Returns the bytes still allocated.
    fn pack(&mut self) -> usize {
        let entries = std::mem::take(&mut self.entries).into_iter();
        let entries = entries.map(|e| (F::read(&e.fingerprint), e.number.into_inner()));
        let mut packed: Vec<_> = entries.filter(|(_, number)| *number != VACANT).collect();
        packed.sort_unstable();
        self.room = 0;
        self.packed = packed.iter().copied().unzip();
        self.packed.0.shrink_to_fit();
        self.packed.1.shrink_to_fit();
        packed.len() * (size_of::<F>() + size_of::<Number>())
    }

    fn number(&self, fingerprint: F) -> Option<Number> {
        let (fingerprints, numbers) = &self.packed;
        if let Ok(at) = fingerprints.binary_search(&fingerprint) {
            return Some(numbers[at]);
        }
        let (_, number) = self.find(fingerprint, self.place(fingerprint))?;
        (number != VACANT).then_some(number)
    }

    fn filling(&self) -> MutexGuard<'_, Filling<F>> {
        let filling = self.filling.0.lock();
        filling.expect("no worker panics while it fills an entry")
    }
}

/// The result of inserting a state with `Visitor::visit`.
#[derive(Clone, Copy, Debug)]
pub struct Visit {
    /// The state's number. The number is temporary until the breadth-first search has found all
    /// states at the same depth.
    pub number: Number,
    /// Whether the state was never visited before.
    pub is_new: bool,
}

/// The result of `Visited::settle`, which renumbers the new states of one breadth-first level.
pub struct Level {
    numbers: Vec<Vec<Number>>,
    /// The parent of each new state, in one list per shard of the table. Concatenating the lists
    /// gives the parents in the order of the new states' numbers.
    pub parents: Vec<Vec<Number>>,
}

impl Level {
    /// Translates a state number that `Visitor::visit` returned during this level into the state's
    /// final number. States from earlier levels keep their numbers.
    #[inline]
    pub fn number(&self, number: Number) -> Number {
        if number & PROVISIONAL == 0 {
            return number;
        }
        let at = (number & !PROVISIONAL) as usize;
        self.numbers[at % SHARDS][at / SHARDS]
    }
}

/// The set of visited states, with 64-bit or 128-bit fingerprints.
pub struct Visited(Bits<Table<u64>, Table<u128>>);

/// A handle for inserting states. It holds a read lock, which keeps other threads from growing the
/// table.
pub struct Visitor<'a>(Bits<TableVisitor<'a, u64>, TableVisitor<'a, u128>>);

enum Bits<T64, T128> {
    Bits64(T64),
    Bits128(T128),
}

/// Evaluates the same expression for either variant of `Bits`.
macro_rules! of_either {
    ($bits:expr, $fingerprint:ident: $known:expr, |$table:ident| $does:expr) => {
        match $bits {
            Bits::Bits64($table) => {
                let $fingerprint = u64::of($known);
                $does
            }
            Bits::Bits128($table) => {
                let $fingerprint = u128::of($known);
                $does
            }
        }
    };
    ($bits:expr, |$table:ident| $does:expr) => {
        match $bits {
            Bits::Bits64($table) => $does,
            Bits::Bits128($table) => $does,
        }
    };
}

impl Visited {
    /// Creates an empty set with the given fingerprint width.
    pub fn new(bits: FingerprintBits) -> Self {
        Self(match bits {
            FingerprintBits::Bits64 => Bits::Bits64(Table::new()),
            FingerprintBits::Bits128 => Bits::Bits128(Table::new()),
        })
    }

    /// Returns a handle for inserting states.
    pub fn visitor(&self) -> Visitor<'_> {
        Visitor(match &self.0 {
            Bits::Bits64(table) => Bits::Bits64(table.visitor()),
            Bits::Bits128(table) => Bits::Bits128(table.visitor()),
        })
    }

    /// Returns the number of a visited state. `settle` assigns the final numbers, so it must have
    /// been called since the state was inserted.
    pub fn number(&self, fingerprint: Fingerprint) -> Option<Number> {
        of_either!(&self.0, stored: fingerprint, |table| table.number(stored))
    }

    /// Frees the vacant slots. Call it after the last `visit`. Returns the bytes still allocated.
    pub fn pack(&self) -> usize {
        of_either!(&self.0, |table| table.pack())
    }

    /// Ends a breadth-first level. Until now, the level's new states had provisional numbers that
    /// depend on thread scheduling. This renumbers them in fingerprint order, starting at `first`.
    pub fn settle(&self, first: usize, threads: usize) -> Level {
        of_either!(&self.0, |table| table.settle(first, threads))
    }

    /// The peak size of the table in bytes.
    pub fn bytes_peak(&self) -> usize {
        of_either!(&self.0, |table| table.bytes_peak())
    }
}

impl Visitor<'_> {
    /// Prefetches the slot of `fingerprint` into the CPU cache.
    #[inline]
    pub fn prefetch(&self, fingerprint: Fingerprint) {
        of_either!(&self.0, stored: fingerprint, |visitor| visitor.prefetch(stored));
    }

    pub fn contains(&mut self, fingerprint: Fingerprint) -> bool {
        of_either!(&mut self.0, stored: fingerprint, |visitor| visitor.contains(stored))
    }

    /// Records that the state with `fingerprint` is a successor of `parent`. If several states of
    /// the previous breadth-first level lead to it, the table keeps the lowest-numbered parent.
    #[inline]
    pub fn visit(&mut self, fingerprint: Fingerprint, parent: Number) -> Visit {
        of_either!(&mut self.0, stored: fingerprint, |visitor| visitor.visit(stored, parent))
    }
}

/// A concurrent hash table of visited states, keyed by fingerprints of type `F`.
struct Table<F: StoredFingerprint> {
    /// Locked for writing only to grow a shard, or to free the vacant slots after the search.
    shards: RwLock<Vec<Shard<F>>>,
    bytes: AtomicUsize,
    bytes_peak: AtomicUsize,
}

struct TableVisitor<'a, F: StoredFingerprint> {
    table: &'a Table<F>,
    shards: Option<RwLockReadGuard<'a, Vec<Shard<F>>>>,
}

const NOT_POISONED: &str = "no worker panics while a table grows";

impl<F: StoredFingerprint> Table<F> {
    fn new() -> Self {
        Self {
            shards: RwLock::new((0..SHARDS).map(|_| Shard::new()).collect()),
            bytes: AtomicUsize::new(0),
            bytes_peak: AtomicUsize::new(0),
        }
    }

    fn visitor(&self) -> TableVisitor<'_, F> {
        TableVisitor {
            table: self,
            shards: Some(self.shards()),
        }
    }

    fn number(&self, fingerprint: F) -> Option<Number> {
        self.shards()[shard_of(fingerprint)].number(fingerprint)
    }

    fn pack(&self) -> usize {
        let mut shards = self.shards.write().expect(NOT_POISONED);
        shards.iter_mut().map(Shard::pack).sum()
    }

    fn settle(&self, first: usize, threads: usize) -> Level {
        let shards = &*self.shards();
        let mut next = first;
        let firsts = shards.iter().map(|shard| {
            let first = next;
            next += shard.filling().fresh.len();
            first
        });
        let firsts: Vec<usize> = firsts.collect();
        let settle = &|indices: Range<usize>| -> Vec<(Vec<Number>, Vec<Number>)> {
            let settled = indices.map(|index| shards[index].settle(firsts[index]));
            settled.collect()
        };
        // Add one thread per 4,096 new states. Fewer states are not worth a thread's start-up cost.
        let threads = threads.clamp(1, 1 + (next - first) / 4096).min(SHARDS);
        let part = SHARDS.div_ceil(threads);
        let part = &|thread: usize| thread * part..SHARDS.min((thread + 1) * part);
        let parts = std::thread::scope(|scope| {
            let spawn = |thread| scope.spawn(move || settle(part(thread)));
            let others: Vec<_> = (1..threads).map(spawn).collect();
            let mut parts = settle(part(0));
            for other in others {
                parts.extend(other.join().expect("numbering does not panic"));
            }
            parts
        });
        let (numbers, parents) = parts.into_iter().unzip();
        Level { numbers, parents }
    }

    fn bytes_peak(&self) -> usize {
        self.bytes_peak.load(Ordering::Relaxed) + size_of::<Shard<F>>() * SHARDS
    }

    fn shards(&self) -> RwLockReadGuard<'_, Vec<Shard<F>>> {
        self.shards.read().expect(NOT_POISONED)
    }

    #[cold]
    #[inline(never)]
    fn grow(&self, index: usize) {
        let mut shards = self.shards.write().expect(NOT_POISONED);
        if shards[index].free() > 0 {
            return;
        }
        // Fingerprints are uniform, so when one shard is full, most others are nearly full.
        for shard in &mut *shards {
            if shard.free() > shard.room / FREE_PART {
                continue;
            }
            let (more, meanwhile) = shard.grow();
            let bytes = self.bytes.fetch_add(more, Ordering::Relaxed) + more;
            self.bytes_peak
                .fetch_max(bytes + meanwhile, Ordering::Relaxed);
        }
    }
}

impl<F: StoredFingerprint> TableVisitor<'_, F> {
    #[inline]
    fn prefetch(&self, fingerprint: F) {
        if let Some(shards) = &self.shards {
            let shard = &shards[shard_of(fingerprint)];
            let place = shard.place(fingerprint);
            // In a nearly full shard, a probe sequence often spans three cache lines.
            for line in 0..3 {
                prefetch_index(&shard.entries, place + line * 64 / size_of::<Entry<F>>());
            }
        }
    }

    fn contains(&mut self, fingerprint: F) -> bool {
        let shards = self.shards.get_or_insert_with(|| self.table.shards());
        shards[shard_of(fingerprint)].number(fingerprint).is_some()
    }

    fn visit(&mut self, fingerprint: F, parent: Number) -> Visit {
        let index = shard_of(fingerprint);
        loop {
            let table = self.table;
            let shards = self.shards.get_or_insert_with(|| table.shards());
            match shards[index].visit(fingerprint, parent, index) {
                Ok(visit) => return visit,
                Err(ShardFull) => {
                    self.shards = None;
                    table.grow(index);
                }
            }
        }
    }
}

fn shard_of<F: StoredFingerprint>(fingerprint: F) -> usize {
    (fingerprint.upper() >> (64 - SHARD_BITS)) as usize
}
