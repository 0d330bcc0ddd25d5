//! Finds the first state to which a stabilised walk returns while a goal is false.
//!
//! The cycle must have a timeout. Timers fire only while no message or choice is pending, so such a
//! cycle is fair, and a run that repeats it forever violates the goal.

use foldhash::HashMap;

use crate::search::FingerprintBits::Bits64;
use crate::search::actors::erased::State;
use crate::search::fingerprint::{Fingerprint, fingerprint};

/// A walk forgets its states once it has this many, to save memory. A longer cycle may then go
/// unnoticed, in which case the walk misses a deadline or says that it has given up.
const STATES_MAX: usize = 1 << 15;

/// The states in which one goal was false, each with the number of timeouts before it.
#[derive(Default)]
pub struct Cycles(HashMap<Fingerprint, (State, usize)>);

impl Cycles {
    /// Returns whether the walk has been in `state` before its latest timeout.
    pub fn closes(&mut self, state: &State, timeouts: usize) -> bool {
        if self.0.len() == STATES_MAX {
            self.0.clear();
        }
        let first = self.0.entry(fingerprint(state, Bits64));
        let (known, timeouts_before) = first.or_insert_with(|| (state.clone(), timeouts));
        *timeouts_before < timeouts && known == state
    }

    pub fn forget(&mut self) {
        self.0.clear();
    }
}
