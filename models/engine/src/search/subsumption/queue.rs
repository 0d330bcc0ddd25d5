//! Decides the order in which a search with subsumption expands its states.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use super::antichains::{Antichains, Number};

/// The search expands states in batches. The batch size is the number of states expanded so far,
/// divided by this constant. A larger batch would waste work on states that are about to be
/// subsumed. This affects only speed.
const BATCH_DIVISOR: usize = 256;
const BATCH_MAX: usize = 4096;

/// The queue normally pops the state in which the protocol has advanced least. A buggy protocol can
/// have infinitely many states in which it barely advances, so that order alone might never reach a
/// violation. Once in this many pops, the queue therefore takes the shallowest state instead. The
/// number affects only speed.
const BY_DEPTH_EVERY: usize = 32;
/// A state deeper than this suggests that the search is following an infinite run. The queue then
/// switches to breadth-first order, so that this run cannot starve the other states. This affects
/// only speed.
const DEPTH_MAX: u32 = 256;

/// A priority queue of unexpanded states.
#[derive(Debug, Default)]
pub struct Queue {
    /// Pops the state in which the protocol has advanced least (`Candidate::progress`). Ties go to
    /// the state with the most messages, and then to the state that was stored first.
    by_progress: BinaryHeap<(Reverse<u32>, u32, Reverse<Number>)>,
    by_depth: BinaryHeap<Reverse<(u32, Number)>>,
    is_taken: Vec<bool>,
    taken: usize,
    is_too_deep: bool,
}

impl Queue {
    /// An upper bound on the number of states that remain to be expanded. The heap may still hold
    /// states that have already been expanded or subsumed.
    pub fn waiting(&self) -> usize {
        self.by_progress.len()
    }

    /// Enqueues the state with the id `number`, which must be the newest state in `kept`.
    /// `messages` counts the messages in that state.
    pub fn push(&mut self, number: Number, progress: u32, messages: u32, kept: &Antichains) {
        (self.by_progress).push((Reverse(progress), messages, Reverse(number)));
        self.by_depth.push(Reverse((kept.depth(number), number)));
        self.is_taken.push(false);
        self.is_too_deep |= kept.depth(number) > DEPTH_MAX;
    }

    /// Removes and returns the next states to expand, and skips any that have been subsumed. The
    /// batch is empty when the search is complete.
    pub fn batch(&mut self, kept: &Antichains) -> Vec<Number> {
        let size = (self.taken / BATCH_DIVISOR).clamp(1, BATCH_MAX);
        let mut batch = Vec::with_capacity(size);
        while batch.len() < size {
            // Each waiting state is in both heaps, so the queue is empty once either heap is.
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
