//! The ledger's clients, and what they observe.

use std::collections::{BTreeMap, BTreeSet};

use quorate::atomic_commit::{Decision, TransactionId};
use quorate::ledger::{Amount, Change, Output, Ticket};
use stateright::actor::Id;

/// The account whose balance a client reads. No transfer debits it.
pub(super) const READ_ACCOUNT: &str = "b";

/// The changes of each transfer, in the order of their tickets. The first transfer credits two
/// accounts on different shards, and the second moves money from one to the other. With `subsets`,
/// the second only credits.
pub(super) fn transfers(count: u8, subsets: bool) -> Vec<Vec<Change>> {
    let change = |account: &str, by| Change {
        account: account.to_owned(),
        by,
    };
    let mut transfers = vec![
        vec![change("a", 2), change(READ_ACCOUNT, 1)],
        vec![change("a", -1), change(READ_ACCOUNT, 1)],
    ];
    if subsets {
        transfers[1].remove(0);
    }
    transfers.truncate(count.into());
    transfers
}

/// The clients' responses and the shards' outputs. A crash does not erase them.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub(crate) struct History {
    /// The outcomes that clients have received.
    pub finished: BTreeMap<Ticket, Decision>,
    /// The decisions that shards have reported.
    pub decided: BTreeSet<(TransactionId, Id, Decision)>,
    /// Whether a transaction has been in doubt at some shard.
    pub has_doubt: bool,
    /// The transfers whose commits were acknowledged before the first read began. `None` until then.
    pub before_read: Option<BTreeSet<Ticket>>,
    /// The least balance that a read has returned.
    pub least_balance: Option<Amount>,
}

impl History {
    /// The transfers that clients know to be committed.
    pub fn committed(&self) -> BTreeSet<Ticket> {
        let finished = self.finished.iter();
        let committed = finished.filter(|(_, decision)| **decision == Decision::Commit);
        committed.map(|(&ticket, _)| ticket).collect()
    }

    pub fn with_read(&self) -> Self {
        let mut next = self.clone();
        next.before_read.get_or_insert_with(|| self.committed());
        next
    }

    pub fn with_output(&self, process: Id, output: &Output) -> Self {
        let mut next = self.clone();
        match output {
            Output::Finished {
                ticket, decision, ..
            } => _ = next.finished.insert(*ticket, *decision),
            Output::Balance {
                balance: Ok(balance),
                ..
            } => {
                next.least_balance = self.least_balance.into_iter().chain([*balance]).min();
            }
            Output::Balance { .. } => {}
            Output::Prepared(_) => next.has_doubt = true,
            Output::Decided(transaction, decision) => {
                next.decided.insert((*transaction, process, *decision));
            }
        }
        next
    }

    /// AC1: no transaction is committed at one shard and aborted at another.
    pub fn agreement(&self) -> bool {
        self.decided.iter().all(|(transaction, _, decision)| {
            let mut same = self.decided.iter().filter(|it| it.0 == *transaction);
            same.all(|it| it.2 == *decision)
        })
    }

    /// The clients' operations and the shards' decisions, as phrases.
    pub fn phrases(&self, names: &[String]) -> Vec<String> {
        let verb = |decision: &Decision| match decision {
            Decision::Commit => "commits",
            Decision::Abort => "aborts",
        };
        let mut phrases = Vec::new();
        for (transaction, shard, decision) in &self.decided {
            let name = &names[usize::from(*shard)];
            phrases.push(format!("{name} {} {transaction}", verb(decision)));
        }
        for (ticket, decision) in &self.finished {
            phrases.push(format!(
                "the client learns that transfer {ticket} {}",
                verb(decision)
            ));
        }
        if let Some(before) = &self.before_read {
            phrases.push(format!(
                "a read begins after {} committed transfers",
                before.len()
            ));
        }
        phrases.extend(self.least_balance.map(|it| format!("a read returns {it}")));
        phrases
    }
}
