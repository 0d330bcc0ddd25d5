//! A shard, which stores accounts, locks them for transactions, and applies committed changes.

use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;

use super::{
    Amount, AtomicCommit, Change, Durable, Ledger, Message, Obstacle, Output, Record, Request,
    Ticket, Timer, is_well_formed, roles::InRole,
};
use crate::atomic_commit::{self, COORDINATOR, Decision, TransactionId};
use crate::protocol::{Input, ProcessId, Step};

/// A shard's accounts, and the transactions in progress on them.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Shard {
    /// The balance of each account that was ever changed.
    pub balances: BTreeMap<String, Amount>,
    /// This shard's part of each transaction whose outcome it does not know yet.
    pub work: BTreeMap<TransactionId, Work>,
    /// Maps each locked account to the transaction that holds the lock.
    locks: BTreeMap<String, TransactionId>,
}

/// A shard's part of a transaction.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct Work {
    /// The changes to the shard's accounts.
    pub changes: Vec<Change>,
    /// Whether the shard has voted Yes. If so, it is in doubt until it learns the outcome.
    pub is_prepared: bool,
}

impl Shard {
    /// The transactions in doubt, whose accounts stay locked until the shard learns the outcome.
    pub fn in_doubt(&self) -> impl Iterator<Item = (TransactionId, &[Change])> {
        let prepared = self.work.iter().filter(|(_, work)| work.is_prepared);
        prepared.map(|(&transaction, work)| (transaction, work.changes.as_slice()))
    }

    pub(super) fn at_work(&self) -> impl Iterator<Item = TransactionId> {
        let at_work = self.work.iter().filter(|(_, work)| !work.is_prepared);
        at_work.map(|(&transaction, _)| transaction)
    }

    fn lock(&mut self, transaction: TransactionId, changes: Vec<Change>) {
        let accounts = changes.iter().map(|change| change.account.clone());
        self.locks
            .extend(accounts.map(|account| (account, transaction)));
        let work = Work {
            changes,
            is_prepared: false,
        };
        self.work.insert(transaction, work);
    }

    fn unlock(&mut self, transaction: TransactionId) -> Option<Work> {
        let work = self.work.remove(&transaction)?;
        for change in &work.changes {
            self.locks.remove(&change.account);
        }
        Some(work)
    }

    /// Returns the reason why `change` cannot be made, or `None` if it can.
    fn obstacle(&self, change: &Change) -> Option<Obstacle> {
        let account = change.account.clone();
        if let Some(&by) = self.locks.get(&account) {
            return Some(Obstacle::Locked { account, by });
        }
        let balance = self.balances.get(&account).copied().unwrap_or(0);
        match balance.checked_add(change.by) {
            Some(0..) => None,
            Some(_) | None => Some(Obstacle::Insufficient { account }),
        }
    }
}

pub(super) fn change(balances: &mut BTreeMap<String, Amount>, changes: &[Change]) {
    for change in changes {
        let balance = balances.entry(change.account.clone()).or_default();
        // This never saturates, because the shard checked for overflow when it locked the account.
        *balance = balance.saturating_add(change.by);
    }
}

type ShardStep<'a, P> = Step<'a, Ledger<P>, InRole<'a, P, Shard>>;

impl<P: AtomicCommit> ShardStep<'_, P> {
    pub(super) fn on_input(&mut self, input: Input<Ledger<P>>) {
        match input {
            Input::Start(durable) => self.start(durable),
            Input::Receive { from, message } => self.on_message(from, message),
            Input::Timeout(Timer::Commitment(timer)) => self.commit(Input::Timeout(timer)),
            Input::Timeout(Timer::Work(transaction)) => self.abort_unprepared(transaction),
            Input::Submit(Request::Balance { ticket, account }) => self.on_balance(ticket, account),
            Input::Submit(Request::Transfer { ticket, .. }) => self.emit(Output::Finished {
                ticket,
                transaction: None,
                decision: Decision::Abort,
                obstacle: Some(Obstacle::Role),
            }),
            Input::Durable(position) => self.commit(Input::Durable(position)),
            // Only the coordinator sets this timer.
            Input::Timeout(Timer::Resend(_)) => {}
        }
    }

    fn on_message(&mut self, from: ProcessId, message: Message<P::Message>) {
        match message {
            Message::Commitment(message) => self.commit(Input::Receive { from, message }),
            Message::Work {
                transaction,
                changes,
            } if from == COORDINATOR => {
                let response = match self.work(transaction, changes) {
                    Ok(()) => Message::Worked { transaction },
                    Err(obstacle) => Message::Declined {
                        transaction,
                        obstacle,
                    },
                };
                self.send(COORDINATOR, response);
            }
            Message::Abandon { transaction } if from == COORDINATOR => {
                let abandon = atomic_commit::Request::Abandon(transaction);
                self.commit(Input::Submit(abandon));
            }
            // No correct process sends these messages: the sender or the receiver has the wrong
            // role.
            Message::Work { .. }
            | Message::Abandon { .. }
            | Message::Worked { .. }
            | Message::Declined { .. } => {}
        }
    }

    /// Steps the atomic commit protocol, and applies its outputs to the accounts.
    fn commit(&mut self, input: Input<P>) {
        for output in self.commitment(input) {
            match output {
                atomic_commit::Output::Prepared(transaction) => self.on_prepared(transaction),
                atomic_commit::Output::Decided(transaction, decision) => {
                    self.on_decided(transaction, decision);
                }
                // These outputs respond to the shard's own requests, and change no account.
                atomic_commit::Output::Working(_)
                | atomic_commit::Output::Begun(_)
                | atomic_commit::Output::Refused(..) => {}
            }
        }
    }

    /// Restores the balances and the pending work, and starts the atomic commit protocol. The
    /// protocol reports which transactions were prepared or decided before the crash. The shard
    /// drops the work of all other transactions.
    fn start(&mut self, durable: Durable<P::Durable>) {
        self.state.role.balances = durable.balances;
        for (transaction, changes) in durable.work {
            self.state.role.lock(transaction, changes);
        }
        self.commit(Input::Start(durable.commitment));
        let unprepared: Vec<_> = self.state.role.at_work().collect();
        for transaction in unprepared {
            self.state.role.unlock(transaction);
            self.append(Record::Dropped { transaction });
        }
    }

    /// Locks the accounts and logs the changes, or declines if any change is impossible. `changes`
    /// is the shard's whole part of the transaction, so one record suffices to redo it after a
    /// crash.
    fn work(&mut self, transaction: TransactionId, changes: Vec<Change>) -> Result<(), Obstacle> {
        let shard = &*self.state.role;
        if shard.work.contains_key(&transaction) {
            return Ok(());
        }
        if !is_well_formed(&changes) {
            return Err(Obstacle::Malformed);
        }
        let is_own = |change: &Change| self.protocol.shard(&change.account) == self.me;
        if !changes.iter().all(is_own) {
            return Err(Obstacle::Role);
        }
        if let Some(obstacle) = changes.iter().find_map(|change| shard.obstacle(change)) {
            return Err(obstacle);
        }
        let work = Input::Submit(atomic_commit::Request::Work(transaction));
        let working = atomic_commit::Output::Working(transaction);
        if !self.commitment(work).contains(&working) {
            // The message is late: this shard has already finished the transaction.
            return Err(Obstacle::Late);
        }
        self.append(Record::Work {
            transaction,
            changes: changes.clone(),
        });
        self.set_timer(Timer::Work(transaction));
        self.state.role.lock(transaction, changes);
        Ok(())
    }

    /// Aborts unilaterally if the coordinator has not requested the shard's vote in time.
    fn abort_unprepared(&mut self, transaction: TransactionId) {
        let work = self.state.role.work.get(&transaction);
        if work.is_some_and(|work| !work.is_prepared) {
            let abort = atomic_commit::Request::Abort(transaction);
            self.commit(Input::Submit(abort));
        }
    }

    /// Marks the transaction as in doubt, now that the shard has voted Yes.
    fn on_prepared(&mut self, transaction: TransactionId) {
        if let Some(work) = self.state.role.work.get_mut(&transaction)
            && !work.is_prepared
        {
            work.is_prepared = true;
            self.effects.cancel_timer(Timer::Work(transaction));
        }
        self.emit(Output::Prepared(transaction));
    }

    /// Applies or drops the changes, and unlocks the accounts.
    fn on_decided(&mut self, transaction: TransactionId, decision: Decision) {
        if let Some(work) = self.state.role.unlock(transaction) {
            if !work.is_prepared {
                self.effects.cancel_timer(Timer::Work(transaction));
            }
            match decision {
                Decision::Commit => {
                    change(&mut self.state.role.balances, &work.changes);
                    self.append(Record::Applied { transaction });
                }
                Decision::Abort => self.append(Record::Dropped { transaction }),
            }
        }
        self.emit(Output::Decided(transaction, decision));
    }

    /// Reads a balance. Refuses if a transaction in doubt may have changed it.
    fn on_balance(&mut self, ticket: Ticket, account: String) {
        let shard = &*self.state.role;
        let by = shard.locks.get(&account).copied();
        let in_doubt = by.filter(|by| shard.work[by].is_prepared);
        let balance = match in_doubt {
            _ if self.protocol.shard(&account) != self.me => Err(Obstacle::Role),
            Some(by) => Err(Obstacle::Locked { account, by }),
            None => Ok(shard.balances.get(&account).copied().unwrap_or(0)),
        };
        self.emit(Output::Balance { ticket, balance });
    }
}
