//! The data structures of a search by subsumption, which skips a state if another has the same
//! *tuple* and all of its messages. The tuple is the state without its messages.
//!
//! This module is public for `quorate-system`, and may change in any release.

mod antichains;
mod parallel;
mod queue;

pub use antichains::{Antichains, Candidate, Key, MessageSets, NO_PARENT, Node, Number, Summary};
pub use parallel::map_chunks;
pub use queue::Queue;
