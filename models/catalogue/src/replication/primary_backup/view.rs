//! Describes the state of a primary or a backup for display in the Explorer.

use quorate::protocol::Protocol;
use quorate::replication::Operation;
use quorate::replication::primary_backup::{Copies, State};
use quorate_checker::shown::Fact;
use quorate_checker::words::words;

use crate::replication::{Key, Value};

/// The labelled values that the Explorer shows for a running process.
pub fn facts(protocol: &impl Protocol, state: &State<Key, Value>) -> Vec<Fact> {
    match state {
        State::Primary(primary) => {
            let backups = primary.backups.iter();
            let backups =
                backups.map(|(backup, number)| format!("{}: {number}", protocol.name(*backup)));
            let waiting = primary.waiting.iter();
            let waiting = waiting.map(|(number, (process, ticket))| {
                format!(
                    "write {number}, request {ticket} of {}",
                    protocol.name(*process)
                )
            });
            let mut facts = copies(&primary.copies);
            facts.extend([
                Fact::new("backup progress", Vec::from_iter(backups)).meaning(
                    "The last write up to which each backup has stored all writes durably. A \
                     backup that has not responded is not listed.",
                ),
                Fact::new("awaiting backups", Vec::from_iter(waiting)).meaning(
                    "With synchronous replication, the primary acknowledges a write after all \
                     backups have stored it durably.",
                ),
            ]);
            facts
        }
        State::Member(member) => {
            let mut facts = copies(&member.copies);
            facts.extend(member.pending.iter().map(|(ticket, request)| {
                let key = request.key;
                let operation = match request.operation {
                    Operation::Write(value) => format!("write {key} = {value}"),
                    Operation::Read => format!("read {key}"),
                };
                Fact::new(format!("request {ticket}"), operation).meaning(
                    "The request was forwarded to the primary, which has not responded yet.",
                )
            }));
            facts.extend(member.reads.iter().map(|(ticket, key)| {
                Fact::new(format!("request {ticket}"), format!("read {key}"))
                    .meaning("The backup serves this read after it has caught up with the primary.")
            }));
            facts
        }
    }
}

fn copies(copies: &Copies<Key, Value>) -> Vec<Fact> {
    let last = match copies.number < copies.newest {
        true => format!("{}, catching up with {}", copies.number, copies.newest),
        false => copies.number.to_string(),
    };
    let last = Fact::new("last write", last).meaning(
        "The sequence number of the last write applied here. The primary numbers the writes to \
         all registers in one sequence.",
    );
    let registers = copies.registers.iter().map(|(key, written)| {
        Fact::new(key.to_string(), words(written))
            .meaning("The register's value, and the sequence number of the write that set it.")
    });
    std::iter::once(last).chain(registers).collect()
}
