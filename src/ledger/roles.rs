//! The state of a process, which combines its atomic commit state with its role in the ledger.

use alloc::boxed::Box;
use alloc::vec::Vec;

use super::{AtomicCommit, Coordinator, Ledger, Message, Record, Shard, Timer};
use crate::atomic_commit::{self, TransactionId};
use crate::protocol::{Effect, EffectList, Input, Protocol, Step};

/// A process's state; `S` is its state in the atomic commit protocol.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct State<S> {
    /// The state in the atomic commit protocol.
    pub commitment: S,
    /// The process's role in the ledger, with the state for that role.
    pub role: Role,
}

/// A process's role in the ledger, with the state for that role.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub enum Role {
    /// Process [`COORDINATOR`](crate::atomic_commit::COORDINATOR).
    Coordinator(Coordinator),
    /// Every other process.
    Shard(Shard),
}

impl Role {
    /// The transactions that are not yet prepared, which the process may abort unilaterally.
    pub(super) fn at_work(&self) -> Box<dyn Iterator<Item = TransactionId> + '_> {
        match self {
            Self::Coordinator(coordinator) => Box::new(coordinator.at_work()),
            Self::Shard(shard) => Box::new(shard.at_work()),
        }
    }
}

/// A mutable view of a process's state, where `T` is either `Coordinator` or `Shard`.
pub(super) struct InRole<'a, P: Protocol, T> {
    pub commitment: &'a mut P::State,
    pub role: &'a mut T,
}

impl<P: AtomicCommit, T> Step<'_, Ledger<P>, InRole<'_, P, T>> {
    /// Passes an input to the atomic commit protocol, and returns that protocol's outputs.
    ///
    /// The caller may act on the outputs at once, although this step's records are not yet durable.
    /// That is safe because the caller's effects are queued behind the records.
    #[must_use]
    pub(super) fn commitment(&mut self, input: Input<P>) -> Vec<atomic_commit::Output> {
        let mut own = EffectList::new();
        let protocol = &self.protocol.commitment;
        protocol.step(self.me, self.state.commitment, input, &mut own);
        let mut outputs = Vec::new();
        for effect in own.drain() {
            match effect {
                Effect::Persist(record) => self.persist(Record::Commitment(record)),
                Effect::Append(record) => self.append(Record::Commitment(record)),
                Effect::ReportDurable(position) => self.effects.report_durable(position),
                Effect::Send { to, message } => self.send(to, Message::Commitment(message)),
                Effect::SetTimer(timer) => self.set_timer(Timer::Commitment(timer)),
                Effect::CancelTimer(timer) => {
                    self.effects.cancel_timer(Timer::Commitment(timer));
                }
                Effect::Emit(output) => outputs.push(output),
            }
        }
        outputs
    }
}
