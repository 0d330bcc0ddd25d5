//! Stores a set of messages as a bit vector of `u32`s. The last `u32` is never zero.

/// The position of a message's bit.
pub type Slot = u32;

#[inline]
pub fn insert(set: &mut Vec<u32>, slot: Slot) {
    let index = slot as usize / 32;
    if set.len() <= index {
        set.resize(index + 1, 0);
    }
    set[index] |= 1 << (slot % 32);
}

#[inline]
pub fn insert_all(set: &mut Vec<u32>, added: &[u32]) {
    set.resize(set.len().max(added.len()), 0);
    set.iter_mut()
        .zip(added)
        .for_each(|(own, other)| *own |= other);
}

#[inline]
pub fn remove_all(set: &mut Vec<u32>, removed: &[u32]) {
    set.iter_mut()
        .zip(removed)
        .for_each(|(own, other)| *own &= !other);
    while set.pop_if(|last| *last == 0).is_some() {}
}

#[inline]
pub fn count(set: &[u32]) -> u32 {
    set.iter().map(|word| word.count_ones()).sum()
}

#[inline]
pub fn members(set: &[u32]) -> impl Iterator<Item = Slot> {
    let of_word = |(index, word): (Slot, &u32)| {
        crate::search::component_search::each((*word).into())
            .map(move |bit| index * 32 + bit as Slot)
    };
    (0..).zip(set).flat_map(of_word)
}

#[inline]
pub fn is_subset(one: &[u32], other: &[u32]) -> bool {
    let extra = one.iter().zip(other).map(|(own, other)| own & !other);
    one.len() <= other.len() && extra.fold(0, |all, word| all | word) == 0
}

/// The bitwise OR of all 128-bit blocks of a set. It rules out subsets quickly: A can be a subset
/// of B only if A's summary is a subset of B's summary.
pub type Summary = [u32; 4];

#[inline]
pub fn summary(set: &[u32]) -> Summary {
    let mut summary = Summary::default();
    (set.iter().enumerate()).for_each(|(index, word)| summary[index % 4] |= word);
    summary
}
