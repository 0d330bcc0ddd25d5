//! Lengthens the timeouts while elections fail.
//!
//! On a slow link, one part of a promise can take longer than an election timeout. Every ballot would then
//! be abandoned before its phase 1 ends.

use quorate::replicated_log::Term;

use super::Replica;

/// The timeouts grow to at most 2 to the power of this.
const DOUBLINGS_MAX: u32 = 4;

#[derive(Debug, Default)]
pub(super) struct Patience {
    epoch: Option<Term>,
    /// The number of epochs that have begun since the node last knew a leader.
    epochs: u32,
}

impl Patience {
    /// The factor for a timeout that is set now. It doubles with each epoch that has had no leader.
    pub(super) fn factor(&mut self, state: &Replica<'_>) -> u32 {
        let is_new = self
            .epoch
            .replace(state.epoch)
            .is_some_and(|it| it != state.epoch);
        self.epochs = match state.leader {
            Some(_) => 0,
            None => self.epochs.saturating_add(is_new.into()),
        };
        1 << self.epochs.saturating_sub(1).min(DOUBLINGS_MAX)
    }
}
