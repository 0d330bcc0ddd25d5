//! Sets of messages with one bit for each. A set has no trailing zero words.

use crate::search::subsumption::{MessageSets, Summary};

/// The position of a message's bit.
pub type Slot = u32;

#[inline]
pub fn word(set: &[u32], index: usize) -> u32 {
    set.get(index).copied().unwrap_or(0)
}

#[inline]
pub fn contains(set: &[u32], slot: Slot) -> bool {
    word(set, slot as usize / 32) >> (slot % 32) & 1 == 1
}

/// Returns whether the message is new.
#[inline]
pub fn insert(set: &mut Vec<u32>, slot: Slot) -> bool {
    let (index, is_new) = (slot as usize / 32, !contains(set, slot));
    if set.len() <= index {
        set.resize(index + 1, 0);
    }
    set[index] |= 1 << (slot % 32);
    is_new
}

#[inline]
pub fn remove_all(set: &mut Vec<u32>, removed: &[u32]) {
    set.iter_mut()
        .zip(removed)
        .for_each(|(own, other)| *own &= !other);
    while set.pop_if(|last| *last == 0).is_some() {}
}

/// The messages in the word with this index.
#[inline]
pub fn slots(index: usize, mut word: u32) -> impl Iterator<Item = Slot> {
    std::iter::from_fn(move || {
        let bit = (word != 0).then(|| word.trailing_zeros())?;
        word &= word - 1;
        Some(index as Slot * 32 + bit)
    })
}

#[inline]
pub fn count(set: &[u32]) -> u32 {
    set.iter().map(|word| word.count_ones()).sum()
}

pub fn members(set: &[u32]) -> impl Iterator<Item = Slot> {
    set.iter()
        .enumerate()
        .flat_map(|(index, word)| slots(index, *word))
}

#[inline]
pub fn summary(set: &[u32]) -> Summary {
    let mut summary = Summary::default();
    for (index, word) in set.iter().enumerate() {
        summary.bits[index / 2 % 2] |= u64::from(*word) << (index % 2 * 32);
    }
    summary
}

pub struct BitSets;

impl MessageSets for BitSets {
    fn select(&mut self, _: &[u32]) {}

    #[inline]
    fn is_subset(&self, selected: &[u32], other: &[u32]) -> bool {
        let extra = selected.iter().zip(other).map(|(own, other)| own & !other);
        selected.len() <= other.len() && extra.fold(0, |all, word| all | word) == 0
    }

    #[inline]
    fn is_superset(&self, selected: &[u32], other: &[u32]) -> bool {
        self.is_subset(other, selected)
    }
}
