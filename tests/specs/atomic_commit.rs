//! What the specs of atomic commit have in common: transactions, requests and outputs.

use std::collections::{BTreeMap, BTreeSet};

use quorate::atomic_commit::{Decision, Output, Refusal, Request, TransactionId};
use quorate::protocol::ProcessId;
use stateright::actor::Id;

use super::instance::Instance;
use super::translator::process;
use super::value::{Fields, Value, process_id};

/// All participants of an instance.
pub fn participants(instance: &Instance) -> BTreeSet<ProcessId> {
    let participants = 1..=instance.count("Participants");
    participants.map(ProcessId).collect()
}

/// A function of `transactions`, and of any other that is known. The spec has no such other one.
pub fn each<T>(
    transactions: &[TransactionId],
    known: &BTreeMap<TransactionId, T>,
    unknown: Value,
    value: impl Fn(&T) -> Value,
) -> Value {
    let mut values = BTreeMap::new();
    values.extend(transactions.iter().map(|&t| (name(t), unknown.clone())));
    values.extend(known.iter().map(|(&t, known)| (name(t), value(known))));
    Value::Function(values)
}

/// A set of processes.
pub fn process_ids(processes: &BTreeSet<ProcessId>) -> Value {
    Value::set(processes.iter().map(|&process| process_id(process)))
}

/// A transaction.
pub fn name(transaction: TransactionId) -> Value {
    Value::sequence([transaction.epoch.into(), transaction.number.into()])
}

/// The type and the fields of a request.
pub fn request(instance: &Instance, request: &Request) -> (&'static str, Fields) {
    let (kind, transaction) = match request {
        Request::Begin => return ("Begin", Fields::new()),
        Request::Work(transaction) => ("Work", transaction),
        Request::Abort(transaction) => ("Abort", transaction),
        Request::Commit {
            transaction,
            participants: named,
        } => {
            assert_eq!(*named, participants(instance), "all take part");
            ("Commit", transaction)
        }
        Request::Abandon(_) => panic!("the spec has no request {request:?}"),
    };
    (kind, vec![("transaction", name(*transaction))])
}

/// What a process tells the client.
pub fn output(of: ProcessId, output: &Output) -> Value {
    let (transaction, fact) = match *output {
        Output::Begun(transaction) => (transaction, "begun"),
        Output::Working(transaction) => (transaction, "working"),
        Output::Prepared(transaction) => (transaction, "prepared"),
        Output::Decided(transaction, Decision::Commit) => (transaction, "committed"),
        Output::Decided(transaction, Decision::Abort) => (transaction, "aborted"),
        Output::Refused(transaction, Refusal::Unknown) => (transaction, "refused as unknown"),
        Output::Refused(transaction, Refusal::Prepared) => (transaction, "refused as prepared"),
        Output::Refused(transaction, Refusal::Finished) => (transaction, "refused as finished"),
        Output::Refused(_, Refusal::Participants | Refusal::Role) => {
            panic!("the spec has no output {output:?}")
        }
    };
    Value::record([
        ("type", "Output".into()),
        ("from", process_id(of)),
        ("transaction", name(transaction)),
        ("fact", fact.into()),
    ])
}

/// Who has told the client which fact of each transaction.
pub fn told(
    transactions: &[TransactionId],
    voted_yes: &BTreeSet<(TransactionId, Id)>,
    decided: &BTreeSet<(TransactionId, Id, Decision)>,
) -> Value {
    Value::function(transactions.iter().map(|&transaction| {
        let prepared = voted_yes.iter().filter(|(of, _)| *of == transaction);
        let prepared = prepared.map(|(_, id)| process_id(process(*id)));
        let deciders = |wanted| {
            let decided = decided.iter();
            let own = decided.filter(|(of, _, decision)| (*of, *decision) == (transaction, wanted));
            Value::set(own.map(|(_, id, _)| process_id(process(*id))))
        };
        let facts = Value::record([
            ("prepared", Value::set(prepared)),
            ("committed", deciders(Decision::Commit)),
            ("aborted", deciders(Decision::Abort)),
        ]);
        (name(transaction), facts)
    }))
}
