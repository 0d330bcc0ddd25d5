//! Decides the order in which kept states are expanded.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use super::antichains::{Antichains, Number};

/// The batch size is the number of expanded states divided by this. A larger batch would expand
/// states that are about to be subsumed.
const BATCH_DIVISOR: usize = 256;
const BATCH_MAX: usize = 4096;

/// One state in this many is chosen by depth. A buggy protocol can have infinitely many states with
/// little progress, and they must not keep the search from finding a violation.
const BY_DEPTH_EVERY: usize = 32;
/// Beyond this depth, the space is probably infinite, so every state is chosen by depth.
const DEPTH_MAX: u32 = 256;

/// The states that wait for their expansion.
#[derive(Debug, Default)]
pub struct Queue {
    /// The least progress comes first, then the most messages, and then the oldest state.
    by_progress: BinaryHeap<(Reverse<u32>, u32, Reverse<Number>)>,
    by_depth: BinaryHeap<Reverse<(u32, Number)>>,
    /// Whether each state was expanded.
    is_taken: Vec<bool>,
    taken: usize,
    is_too_deep: bool,
}

impl Queue {
    /// An upper bound on the number of waiting states.
    pub fn waiting(&self) -> usize {
        self.by_progress.len()
    }

    /// Adds the newest state. `messages` is the size of its message set.
    pub fn push(&mut self, number: Number, progress: u32, messages: u32, kept: &Antichains) {
        (self.by_progress).push((Reverse(progress), messages, Reverse(number)));
        self.by_depth.push(Reverse((kept.depth(number), number)));
        self.is_taken.push(false);
        self.is_too_deep |= kept.depth(number) > DEPTH_MAX;
    }

    /// The next maximal states to expand; none if the search is complete.
    pub fn batch(&mut self, kept: &Antichains) -> Vec<Number> {
        let size = (self.taken / BATCH_DIVISOR).clamp(1, BATCH_MAX);
        let mut batch = Vec::with_capacity(size);
        while batch.len() < size {
            // Each waiting state is in both heaps.
            let next = match self.is_too_deep || self.taken.is_multiple_of(BY_DEPTH_EVERY) {
                true => self.by_depth.pop().map(|Reverse((_, number))| number),
                false => self.by_progress.pop().map(|(.., Reverse(number))| number),
            };
            let Some(number) = next else {
                break;
            };
            if kept.is_maximal(number) && !self.is_taken[number as usize] {
                self.is_taken[number as usize] = true;
                self.taken += 1;
                batch.push(number);
            }
        }
        batch
    }
}
