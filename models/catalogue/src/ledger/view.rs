//! Describes a ledger process for the Explorer: its state in the commit protocol, its transfers,
//! its account balances, and the pending changes to those balances.

use itertools::Itertools;
use quorate::ledger::{Change, Role, State};
use quorate::protocol::Protocol;
use quorate_checker::shown::Fact;

use crate::atomic_commit::Shown;

pub fn facts<S: Shown>(protocol: &impl Protocol, state: &State<S>) -> Vec<Fact> {
    let mut facts = state.commitment.facts();
    match &state.role {
        Role::Coordinator(coordinator) => {
            facts.extend(coordinator.transfers.iter().map(|(transaction, transfer)| {
                let parts = transfer.parts.iter();
                let parts = parts.map(|(shard, part)| {
                    let has_worked = !transfer.working.contains(shard);
                    let worked = if has_worked { ", locked" } else { "" };
                    format!("{}: {}{worked}", protocol.name(*shard), changes(part))
                });
                Fact::new(format!("transfer {transaction}"), Vec::from_iter(parts)).meaning(
                    "The changes at each shard. The coordinator commits the transaction when all shards have locked their \
                     accounts.",
                )
            }));
        }
        Role::Shard(shard) => {
            facts.extend(shard.balances.iter().map(|(account, balance)| {
                Fact::new(format!("balance of {account}"), balance.to_string())
                    .meaning("The sum of all committed changes to the account.")
            }));
            facts.extend(shard.work.iter().map(|(transaction, work)| {
                Fact::new(format!("changes of {transaction}"), changes(&work.changes))
                    .meaning("The accounts are locked until the transaction has an outcome.")
            }));
        }
    }
    if facts.is_empty() {
        facts.push(Fact::new("", "idle"));
    }
    facts
}

fn changes(changes: &[Change]) -> String {
    let changes = changes.iter();
    changes
        .map(|Change { account, by }| format!("{account} {by:+}"))
        .join(", ")
}
