//! Data structures for subsumption. State A *subsumes* state B if they differ only in their
//! messages, and A has all of B's messages. The code calls a state without its messages a *tuple*.
//! * **Claim:** A can take every step that B can, so the search can skip B. For each reachable
//!   state, the search still visits a state that differs at most in its messages.
//! * **Condition:** no guard or invariant depends on the absence of a message.
//! * **Check:** the caller checks the condition, and falls back to the full search if it fails. See
//!   `docs/evidence/reductions.md`.
//!
//! This module is public for `quorate-system`, and may change in any release.

mod antichains;
mod parallel;
mod queue;
#[cfg(test)]
mod tests;

pub use antichains::{Antichains, Candidate, Key, MessageSets, NO_PARENT, Node, Number, Summary};
pub use parallel::map_chunks;
pub use queue::Queue;
