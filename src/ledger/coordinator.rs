//! The ledger's coordinator, which sends each shard its part of a transfer (its *work*), and then
//! runs the atomic commit protocol.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use super::{
    AtomicCommit, Change, Ledger, Message, Obstacle, Output, Request, Ticket, Timer,
    is_well_formed, roles::InRole,
};
use crate::atomic_commit::{self, Decision, TransactionId};
use crate::protocol::{Input, ProcessId, Step};

/// The coordinator's state. A crash loses all pending transfers, and their clients get no response.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Coordinator {
    /// The transfers in progress, keyed by transaction id.
    pub transfers: BTreeMap<TransactionId, Transfer>,
}

/// A transfer that a client has requested.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct Transfer {
    /// The id of the client's request.
    pub ticket: Ticket,
    /// The balance changes, grouped by the shard that stores the account.
    pub parts: BTreeMap<ProcessId, Vec<Change>>,
    /// The shards that have not yet acknowledged their work. Voting starts when none are left.
    pub working: BTreeSet<ProcessId>,
    /// The reason why a shard declined, if one did.
    pub obstacle: Option<Obstacle>,
}

impl Coordinator {
    pub(super) fn at_work(&self) -> impl Iterator<Item = TransactionId> {
        let at_work = self.transfers.iter();
        let at_work = at_work.filter(|(_, transfer)| !transfer.working.is_empty());
        at_work.map(|(&transaction, _)| transaction)
    }
}

type CoordinatorStep<'a, P> = Step<'a, Ledger<P>, InRole<'a, P, Coordinator>>;

impl<P: AtomicCommit> CoordinatorStep<'_, P> {
    pub(super) fn on_input(&mut self, input: Input<Ledger<P>>) {
        match input {
            Input::Start(durable) => self.commit(Input::Start(durable.commitment)),
            Input::Receive { from, message } => self.on_message(from, message),
            Input::Timeout(Timer::Commitment(timer)) => self.commit(Input::Timeout(timer)),
            Input::Timeout(Timer::Work(transaction)) => {
                let transfer = self.state.role.transfers.get(&transaction);
                if transfer.is_some_and(|transfer| !transfer.working.is_empty()) {
                    self.abandon(transaction);
                }
            }
            Input::Timeout(Timer::Resend(transaction)) => self.send_work(transaction),
            Input::Submit(Request::Transfer { ticket, changes }) => {
                self.on_transfer(ticket, changes);
            }
            Input::Submit(Request::Balance { ticket, .. }) => {
                let balance = Err(Obstacle::Role);
                self.emit(Output::Balance { ticket, balance });
            }
            Input::Durable(position) => self.commit(Input::Durable(position)),
        }
    }

    fn on_message(&mut self, from: ProcessId, message: Message<P::Message>) {
        match message {
            Message::Commitment(message) => self.commit(Input::Receive { from, message }),
            Message::Worked { transaction } => self.on_worked(from, transaction),
            Message::Declined {
                transaction,
                obstacle,
            } => self.on_declined(from, transaction, obstacle),
            // Correct processes send these messages only to shards.
            Message::Work { .. } | Message::Abandon { .. } => {}
        }
    }

    /// Steps the atomic commit protocol, and responds to the clients of the decided transactions.
    fn commit(&mut self, input: Input<P>) {
        for output in self.commitment(input) {
            if let atomic_commit::Output::Decided(transaction, decision) = output {
                self.on_decided(transaction, decision);
            }
        }
    }

    /// Aborts because a shard declined or timed out. No votes were requested, so no process needs
    /// to remember the transaction.
    fn abandon(&mut self, transaction: TransactionId) {
        let abandon = atomic_commit::Request::Abandon(transaction);
        self.commit(Input::Submit(abandon));
    }

    /// Begins a transaction, and sends each shard its work.
    fn on_transfer(&mut self, ticket: Ticket, changes: Vec<Change>) {
        if !is_well_formed(&changes) {
            return self.refuse(ticket, Obstacle::Malformed);
        }
        let begin = Input::Submit(atomic_commit::Request::Begin);
        let begun = self.commitment(begin).into_iter();
        let mut begun = begun.filter_map(|output| match output {
            atomic_commit::Output::Begun(transaction) => Some(transaction),
            _ => None,
        });
        let Some(transaction) = begun.next() else {
            return self.refuse(ticket, Obstacle::Role);
        };
        let mut parts: BTreeMap<ProcessId, Vec<Change>> = BTreeMap::new();
        for change in changes {
            let shard = self.protocol.shard(&change.account);
            parts.entry(shard).or_default().push(change);
        }
        let transfer = Transfer {
            ticket,
            working: parts.keys().copied().collect(),
            parts,
            obstacle: None,
        };
        self.state.role.transfers.insert(transaction, transfer);
        self.send_work(transaction);
        self.set_timer(Timer::Work(transaction));
    }

    /// Sends or resends the work to the shards that have not acknowledged it.
    fn send_work(&mut self, transaction: TransactionId) {
        let transfer = self.state.role.transfers.get(&transaction);
        let Some(transfer) = transfer.filter(|transfer| !transfer.working.is_empty()) else {
            return;
        };
        for shard in &transfer.working {
            let changes = transfer.parts[shard].clone();
            let work = Message::Work {
                transaction,
                changes,
            };
            self.effects.send(*shard, work);
        }
        self.set_timer(Timer::Resend(transaction));
    }

    /// Records that a shard has locked its accounts. Starts atomic commit once all shards have.
    fn on_worked(&mut self, shard: ProcessId, transaction: TransactionId) {
        let Some(transfer) = self.state.role.transfers.get_mut(&transaction) else {
            return;
        };
        if !transfer.working.remove(&shard) || !transfer.working.is_empty() {
            return;
        }
        let participants = transfer.parts.keys().copied().collect();
        self.cancel_timers(transaction);
        let commit = atomic_commit::Request::Commit {
            transaction,
            participants,
        };
        self.commit(Input::Submit(commit));
    }

    fn on_declined(&mut self, shard: ProcessId, transaction: TransactionId, obstacle: Obstacle) {
        let Some(transfer) = self.state.role.transfers.get_mut(&transaction) else {
            return;
        };
        // Ignore a late refusal from a shard that has already acknowledged its work.
        if transfer.working.contains(&shard) {
            transfer.obstacle = Some(obstacle);
            self.abandon(transaction);
        }
    }

    /// Reports the decision to the transaction's client.
    fn on_decided(&mut self, transaction: TransactionId, decision: Decision) {
        let Some(transfer) = self.state.role.transfers.remove(&transaction) else {
            // The transaction began before the last crash, so no client is waiting for it.
            return;
        };
        let mut obstacle = transfer.obstacle;
        if !transfer.working.is_empty() {
            self.cancel_timers(transaction);
            let shards = transfer.parts.into_keys();
            self.send_all(shards, &Message::Abandon { transaction });
            obstacle = obstacle.or(Some(Obstacle::Late));
        }
        self.emit(Output::Finished {
            ticket: transfer.ticket,
            transaction: Some(transaction),
            decision,
            obstacle,
        });
    }

    fn cancel_timers(&mut self, transaction: TransactionId) {
        self.effects.cancel_timer(Timer::Work(transaction));
        self.effects.cancel_timer(Timer::Resend(transaction));
    }

    fn refuse(&mut self, ticket: Ticket, obstacle: Obstacle) {
        self.emit(Output::Finished {
            ticket,
            transaction: None,
            decision: Decision::Abort,
            obstacle: Some(obstacle),
        });
    }
}
