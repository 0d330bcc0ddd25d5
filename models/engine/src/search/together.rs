//! Searches for one run that exercises all of the given protocol features and faults.
//!
//! This search pairs each state with the set of features and faults exercised so far. The model's
//! own states omit that set, to keep the exhaustive search small.
//!
//! The search follows seeded random paths, and prefers to extend the paths with the largest sets.
//!
//! The order of events can matter. For example, an early crash may use up all the elections that
//! the model allows, so that a feature can no longer be exercised. Each path therefore picks some
//! features and faults at random, and postpones them for as long as it can.

use std::collections::{BTreeMap, HashSet};
use std::hash::Hash;

use fastrand::Rng;
use stateright::Model;

use super::FingerprintBits;
use super::fingerprint::fingerprint;

/// A test that detects whether a step uses a certain feature or injects a certain fault.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
#[non_exhaustive]
pub enum Sign {
    /// The description of the step contains this text.
    Text(&'static str),
    /// The model reports that the step uses the feature or fault with this name.
    Named(&'static str),
    /// The step satisfies the model's predicate with this name, such as `crash`.
    Predicate(&'static str),
}

impl Sign {
    /// Returns a mask in which bit `i` is set if `is_shown` accepts `signs[i]`.
    pub fn bits(signs: &[Self], mut is_shown: impl FnMut(Self) -> bool) -> u64 {
        let signs = signs.iter().rev();
        signs.fold(0, |bits, sign| bits << 1 | u64::from(is_shown(*sign)))
    }
}

/// Takes a step as `(state, action, successor)`, and returns a bit mask of the features and faults
/// that the step exercises. If the result is `None`, the search does not take the step.
type Shown<'a, S, A> = dyn FnMut(&S, &A, &S) -> Option<u64> + 'a;

/// Whether some run exercises all `count` features and faults. `shown` maps a step to a bit mask of
/// the ones that it exercises. Returns `None` if the search gives up after `states_max` states.
pub fn occur_together<M: Model<State: Hash, Action: Clone>>(
    model: &M,
    count: usize,
    states_max: usize,
    shown: &mut Shown<'_, M::State, M::Action>,
) -> Option<bool> {
    assert!(count <= 64, "a combination has at most 64 signs");
    let mut random = Rng::with_seed(0);
    let (mut sets, mut put_off) = (random.fork(), 0);
    // Draw a `u32`, because a `usize` would give different numbers on 32-bit machines.
    let mut below = move |count: usize| random.u32(..count as u32) as usize;
    // The unexpanded states, keyed by `(mask.count_ones(), mask)`. The mask has a bit for each
    // feature or fault that was exercised on the way to the state.
    let mut open = BTreeMap::from([((0, 0), model.init_states())]);
    let (mut visited, mut actions) = (HashSet::new(), Vec::new());
    let mut path: Option<(u64, M::State)> = None;
    while visited.len() < states_max {
        let (seen, state) = match path.take() {
            Some(last) => last,
            None => {
                put_off = sets.u64(..);
                open.retain(|_, states| !states.is_empty());
                let skipped = match open.len() {
                    0 => return Some(false),
                    all => below(all).min(below(all)).min(below(all)),
                };
                let (&(_, seen), states) = open.iter_mut().nth_back(skipped)?;
                (seen, states.swap_remove(below(states.len())))
            }
        };
        if seen.count_ones() as usize == count {
            return Some(true);
        }
        model.actions(&state, &mut actions);
        let mut successors = Vec::new();
        for action in actions.drain(..) {
            if let Some(next) = model.next_state(&state, action.clone())
                && let Some(signs) = shown(&state, &action, &next)
            {
                let seen = seen | signs;
                if visited.insert(fingerprint(&(seen, &next), FingerprintBits::Bits64)) {
                    successors.push((seen, next));
                }
            }
        }
        let is_late = |(next, _): &(u64, _)| next & !seen & put_off != 0;
        successors.sort_by_key(is_late);
        let choices = match successors.partition_point(|successor| !is_late(successor)) {
            0 => successors.len(),
            early => early,
        };
        if choices > 0 {
            path = Some(successors.swap_remove(below(choices)));
        }
        for (seen, next) in successors {
            if seen.count_ones() as usize == count {
                return Some(true);
            }
            open.entry((seen.count_ones(), seen))
                .or_default()
                .push(next);
        }
    }
    None
}
