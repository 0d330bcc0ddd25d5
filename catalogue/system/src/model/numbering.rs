//! The interface through which a [`System`] finds the ballots or terms in a state, and renames them
//! to canonical values. The search treats two states as one if they are equal after renaming.

use std::collections::BTreeSet;

use quorate::protocol::Protocol;

use super::{Application, System};
use crate::ids::Id;
use crate::ids::interned::{Interned, Memo};
use crate::ids::renumbering::{Number, Renaming};
use crate::processes::Process;

/// Finds the ballots or terms (*numbers*) in a protocol's data, and renames them to canonical
/// values. Use only one `Numbering` with each system.
///
/// The search caches renamings, so a renaming may depend only on the set of numbers in the state
/// and on [`Faults`].
///
/// A `Number` is a pair `(value, tag)`, and the model chooses what the tags mean. If a renaming
/// needs more data about a process, let `in_process` return that data as an extra `Number`, with a
/// tag that no ballot or term uses.
pub trait Numbering<P: Protocol + 'static, A: Application<P> + 'static>: Sync {
    /// The ballots or terms in `process`.
    fn in_process(&self, system: &System<P, A>, process: &Process<P>) -> BTreeSet<Number>;

    /// The ballots or terms in `message`.
    fn in_message(&self, message: &P::Message) -> BTreeSet<Number>;

    /// Applies a renaming to a process.
    fn renamed_process(&self, process: &Process<P>, renaming: &Renaming) -> Process<P>;

    /// Applies a renaming to a message.
    fn renamed_message(&self, message: &P::Message, renaming: &Renaming) -> P::Message;

    /// Maps a state's ballots or terms to their canonical values. `numbers` lists those ballots or
    /// terms in ascending order.
    fn canonical(&self, numbers: &[Number], faults: Faults) -> Renaming;

    /// Maps the ballots or terms of a canonical state to other values that give an equivalent
    /// state. [`same_steps`](crate::renumbering::same_steps) uses this to check that the two states
    /// have matching transitions.
    fn raised(&self, numbers: &[Number]) -> Renaming;
}

/// The faults that may still happen in a state.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Faults {
    /// The number of crashes that may still happen.
    pub crashes: u8,
}

/// The distinct ballots or terms in a process or a message, sorted.
pub type Numbers = Interned<Vec<Number>>;

/// The caches of [`System::renumbered`] and its helpers.
#[derive(Default)]
pub(crate) struct Renumbered {
    pub numbers_in_processes: Memo<Id, Numbers>,
    pub numbers_in_messages: Memo<Id, Numbers>,
    pub processes: Memo<(Id, u128), Id>,
    pub outboxes: Memo<(Id, u128), Id>,
}
