//! Lays out a state as a slice of `u32`s. The id of the application's state comes first. Then come
//! two `u32`s that encode [`Counters`], one id per process, and one id per outbox. An outbox holds
//! the messages in flight from one process.

use std::hash::{Hash, Hasher};

use quorate::protocol::{ProcessId, ProcessSet};
use smallvec::SmallVec;

use super::tables::Tables;
use super::{Id, IdSystem};

/// The index at which a state stores the id of its `Application::View`.
pub const VIEW: usize = 0;
/// The index at which the ids of the interned process states begin.
const PARTS: usize = 3;

/// An owned state.
pub type State = SmallVec<Id, 16>;

/// The number of `u32`s that encode one state of a system with this many processes.
pub fn width(processes: usize) -> usize {
    PARTS + 2 * processes
}

/// The processes and the outboxes of a state.
#[inline]
pub fn parts(state: &[Id]) -> (&[Id], &[Id]) {
    state[PARTS..].split_at((state.len() - PARTS) / 2)
}

/// See [`parts`].
#[inline]
pub fn parts_mut(state: &mut [Id]) -> (&mut [Id], &mut [Id]) {
    let processes = (state.len() - PARTS) / 2;
    state[PARTS..].split_at_mut(processes)
}

/// Builds the fixed prefix of a state. The caller appends the processes and the outboxes.
pub fn without_parts(view: Id, counters: Counters) -> State {
    let mut state = State::from(&[view, 0, 0]);
    counters.write(&mut state);
    state
}

/// The environment's part of a [`crate::SystemState`], such as fault counts and the partition.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq)]
pub struct Counters {
    pub crashes: u8,
    pub drops: u8,
    pub partitions: u8,
    pub stable: bool,
    /// The processes on one side of the partition, one bit each. The width of this mask limits a
    /// system with partitions to 16 processes.
    pub cut: u16,
    pub campaigned: Option<ProcessId>,
}

impl Counters {
    #[inline]
    pub fn read(state: &[Id]) -> Self {
        let [crashes, drops, partitions, stable] = state[1].to_le_bytes();
        Self {
            crashes,
            drops,
            partitions,
            stable: stable != 0,
            cut: state[2] as u16,
            campaigned: ((state[2] >> 16) as u16).checked_sub(1).map(ProcessId),
        }
    }

    #[inline]
    pub(crate) fn write(self, state: &mut [Id]) {
        let bytes = [
            self.crashes,
            self.drops,
            self.partitions,
            self.stable.into(),
        ];
        let campaigned = self.campaigned.map_or(0, |id| u32::from(id.0) + 1);
        state[1] = u32::from_le_bytes(bytes);
        state[2] = campaigned << 16 | u32::from(self.cut);
    }

    #[inline]
    pub(crate) fn update(state: &mut [Id], change: impl FnOnce(&mut Self)) {
        let mut counters = Self::read(state);
        change(&mut counters);
        counters.write(state);
    }

    /// Whether the partition blocks messages from one process to another.
    #[inline]
    pub(crate) fn is_cut(self, one_way: bool, from: ProcessId, to: ProcessId) -> bool {
        let is_beyond = |id: ProcessId| id.0 < 16 && self.cut >> id.0 & 1 == 1;
        self.cut != 0
            && match one_way {
                false => is_beyond(from) != is_beyond(to),
                true => !is_beyond(from) && is_beyond(to),
            }
    }
}

/// Encodes `cut`, the processes on one side of a partition, as a bit mask.
pub fn cut_bits(cut: ProcessSet) -> u16 {
    let bit = |id: ProcessId| 1_u16.checked_shl(id.0.into());
    let bits = cut.iter().map(bit).sum::<Option<u16>>();
    bits.expect("only systems of at most 16 processes have partitions")
}

/// The inverse of `cut_bits`.
pub fn cut_set(bits: u16) -> ProcessSet {
    let members = (0..16 - bits.leading_zeros() as u16).filter(|id| bits >> id & 1 == 1);
    members.map(ProcessId).collect()
}

pub fn part_hashes(tables: &Tables, state: &[Id]) -> impl Iterator<Item = u128> {
    let (processes, outboxes) = parts(state);
    let processes = processes.iter().map(|id| tables.process(*id).hash);
    let outboxes = outboxes.iter().map(|id| tables.outbox(*id).hash);
    (processes.chain(outboxes)).chain([tables.view(state[VIEW]).hash])
}

/// Feeds `hasher` exactly as the derived `Hash` of [`crate::SystemState`] does. A state must get
/// the same fingerprint whether it is stored as a `SystemState` or encoded as a `[Id]`.
#[inline]
pub fn hash_parts<H: Hasher>(
    hasher: &mut H,
    processes: impl ExactSizeIterator<Item = u128>,
    outboxes: impl ExactSizeIterator<Item = u128>,
    view: u128,
    counters: Counters,
) {
    hasher.write_usize(processes.len());
    processes.for_each(|hash| hasher.write_u128(hash));
    hasher.write_usize(outboxes.len());
    outboxes.for_each(|hash| hasher.write_u128(hash));
    hasher.write_u128(view);
    (counters.crashes, counters.drops, counters.partitions).hash(hasher);
    hasher.write_u64(counters.cut.into());
    (counters.stable, counters.campaigned).hash(hasher);
}

/// Wraps a state so that its hash depends on the interned values, not on their ids.
pub struct Contents<'a>(pub &'a IdSystem<'a>, pub &'a [Id]);

impl Hash for Contents<'_> {
    #[inline]
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let Self(system, state) = *self;
        let (processes, outboxes) = parts(state);
        hash_parts(
            hasher,
            processes.iter().map(|id| system.process_hash(*id)),
            outboxes.iter().map(|id| system.outbox_hash(*id)),
            system.view_hash(state[VIEW]),
            Counters::read(state),
        );
    }
}
