//! Two-phase commit whose participants do not force their commit records: checks the variant, and
//! measures it beside the original.

use std::process::ExitCode;

use quorate::protocol::ProcessId;
use quorate::two_phase_commit::{
    COORDINATOR, Decision, Output, Published, Record, Request, Rules, TransactionId, TwoPhaseCommit,
};
use quorate_actors::Variant;
use quorate_node::deployment::{Bench, Deployment, Error};

/// A participant writes its commit record lazily, so the coordinator must remember the commit.
struct LazyCommit;

impl Rules for LazyCommit {
    fn forces(&self, record: &Record) -> bool {
        match record {
            Record::Committed { .. } => false,
            other => Published.forces(other),
        }
    }

    fn forgets(&self, _unacknowledged: usize) -> bool {
        false
    }
}

/// All properties but "the coordinator forgets", which this variant gives up.
const CHECKS: [&str; 3] = [
    "--participants 3 --safety",
    "--participants 3 --property doubt",
    "--participants 2 --transactions 2 --safety --early-safety",
];

const PARTICIPANTS: [ProcessId; 2] = [ProcessId(1), ProcessId(2)];

/// The application begins a transaction, works at both participants, and commits.
const REQUESTS_PER_TRANSACTION: u64 = 4;

/// While the nodes start, a request may get no answer. These first requests therefore only begin
/// transactions, so that no later one names a transaction that has not begun.
const FIRST_REQUESTS: u64 = 8;

fn request(ticket: u64) -> (ProcessId, Request) {
    let Some(count) = ticket.checked_sub(FIRST_REQUESTS) else {
        return (COORDINATOR, Request::Begin);
    };
    let transaction = TransactionId {
        epoch: 1,
        number: 1 + count / REQUESTS_PER_TRANSACTION,
    };
    let commit = Request::Commit {
        transaction,
        participants: PARTICIPANTS.into(),
    };
    match count % REQUESTS_PER_TRANSACTION {
        0 => (COORDINATOR, Request::Begin),
        1 => (PARTICIPANTS[0], Request::Work(transaction)),
        2 => (PARTICIPANTS[1], Request::Work(transaction)),
        _ => (COORDINATOR, commit),
    }
}

fn answers(sent: &Request, output: &Output) -> bool {
    match sent {
        Request::Begin => matches!(output, Output::Begun(_)),
        Request::Work(transaction) => *output == Output::Working(*transaction),
        Request::Commit { transaction, .. } => {
            *output == Output::Decided(*transaction, Decision::Commit)
        }
        Request::Abort(_) | Request::Abandon(_) => false,
    }
}

fn syncs_per_transaction(rules: &'static dyn Rules) -> Result<f64, Error> {
    let protocol = TwoPhaseCommit::with_rules(PARTICIPANTS.len(), rules).expect("2 is valid");
    let addresses = (7001..=7003).map(|port| format!("127.0.0.1:{port}"));
    let cluster = Deployment::new("variant", protocol, addresses, answers)?;
    let measurement = cluster.bench(&Bench::default(), request)?;
    Ok(measurement.syncs_per_request * REQUESTS_PER_TRANSACTION as f64)
}

fn main() -> Result<ExitCode, Error> {
    let status = Variant::two_phase_commit(&LazyCommit).checks(CHECKS).main();
    if status == ExitCode::SUCCESS && std::env::args_os().len() == 1 {
        let published = syncs_per_transaction(&Published)?;
        let lazy = syncs_per_transaction(&LazyCommit)?;
        println!("published:   {published:.1} syncs for each transaction");
        println!("lazy commit: {lazy:.1} syncs for each transaction");
    }
    Ok(status)
}
