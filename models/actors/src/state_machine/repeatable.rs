//! Makes a machine's snapshots repeatable, as every step of a model must be.

use std::any::{Any, TypeId};
use std::collections::{BTreeMap, HashMap};
use std::fmt::{self, Debug};
use std::sync::{Mutex, PoisonError};

use quorate::replicated_log::StateMachine;

use crate::service::Machine;

/// The machine `M`, except that equal states have equal snapshots. A correct machine need not have
/// them: it may list its chunks in the order of a `HashMap`.
#[derive(Clone, Default, Eq, Hash, PartialEq)]
pub(super) struct Repeatable<M>(M);

/// The first snapshot of each state. The scenarios reach only a few states of the machine.
type Snapshots<M> = HashMap<M, Vec<<M as StateMachine>::Chunk>>;

/// The [`Snapshots`] of each type of machine. This is global because the protocols create their
/// machines with `Default`, which takes no argument.
static SNAPSHOTS: Mutex<BTreeMap<TypeId, Box<dyn Any + Send>>> = Mutex::new(BTreeMap::new());

impl<M: Machine> StateMachine for Repeatable<M> {
    type Command = M::Command;
    type Query = M::Query;
    type Reply = M::Reply;
    type Chunk = M::Chunk;

    fn apply(&mut self, command: &M::Command) -> M::Reply {
        self.0.apply(command)
    }

    fn query(&self, query: &M::Query) -> M::Reply {
        self.0.query(query)
    }

    fn snapshot(&self) -> Vec<M::Chunk> {
        let mut by_type = SNAPSHOTS.lock().unwrap_or_else(PoisonError::into_inner);
        let snapshots = by_type
            .entry(TypeId::of::<M>())
            .or_insert_with(|| Box::new(Snapshots::<M>::new()))
            .downcast_mut::<Snapshots<M>>()
            .expect("the key is the type of the machine");
        let first = snapshots.entry(self.0.clone());
        first.or_insert_with(|| self.0.snapshot()).clone()
    }

    fn restore(chunks: &[M::Chunk]) -> Option<Self> {
        M::restore(chunks).map(Self)
    }

    fn size(command: &M::Command) -> usize {
        M::size(command)
    }

    fn chunk_size(chunk: &M::Chunk) -> usize {
        M::chunk_size(chunk)
    }
}

impl<M: Debug> Debug for Repeatable<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
