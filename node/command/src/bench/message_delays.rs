//! Counts the message delays of an operation, by running the protocol that the models check.
//!
//! As in the models, each round delivers all messages that are in flight, and nothing fails. The
//! count ends with the response to the client, and excludes the client's own two messages.

use std::mem;

use bytes::Bytes;
use quorate::atomic_commit::COORDINATOR;
use quorate::cluster::Cluster;
use quorate::ledger::{self, AtomicCommit, Change, Ledger};
use quorate::multi_paxos::MultiPaxos;
use quorate::protocol::{ProcessId, Protocol};
use quorate::raft::{self, Limits, Proposal, Raft, Register};
use quorate::registers::Registers;
use quorate::replication::{self, Operation};
use quorate::three_phase_commit::ThreePhaseCommit;
use quorate::two_phase_commit::TwoPhaseCommit;

use crate::config;

/// The node that the client contacts, unless it reads from a shard.
const FIRST: ProcessId = ProcessId(0);

/// The message delays of the operation with this name. `None` for a mix and for replicated objects.
pub(super) fn count(cluster: &config::Cluster, work: &str) -> Option<usize> {
    let nodes = cluster.voters().len();
    match cluster.protocol {
        config::Protocol::Raft => {
            let raft = Raft::new(nodes, Limits::default()).ok()?;
            of_log(raft.with_leases(cluster.has_leases()), work)
        }
        config::Protocol::MultiPaxos => {
            of_log(MultiPaxos::new(nodes, Limits::default()).ok()?, work)
        }
        config::Protocol::Paxos => of_paxos(nodes, work),
        config::Protocol::TwoPhaseCommit => of_ledger(TwoPhaseCommit::new(nodes - 1).ok()?, work),
        config::Protocol::ThreePhaseCommit => {
            of_ledger(ThreePhaseCommit::new(nodes - 1).ok()?, work)
        }
        _ => None,
    }
}

/// Submits a request to an idle cluster, and counts the rounds until the node responds.
fn rounds<P: Protocol>(
    cluster: &mut Cluster<P>,
    node: ProcessId,
    request: P::Request,
    is_response: fn(&P::Output) -> bool,
) -> Option<usize> {
    cluster.settle();
    cluster.outputs.clear();
    cluster.submit(node, request);
    let mut rounds = 0;
    while !(cluster.outputs.iter()).any(|(from, output)| *from == node && is_response(output)) {
        if cluster.in_flight.is_empty() {
            return None;
        }
        for envelope in mem::take(&mut cluster.in_flight) {
            cluster.deliver(envelope);
        }
        rounds += 1;
    }
    Some(rounds)
}

fn of_log<P>(protocol: P, work: &str) -> Option<usize>
where
    P: Protocol<Timer = raft::Timer, Request = raft::Request<Register>>,
    P::Output: Into<raft::Output<Register>>,
{
    let mut cluster = Cluster::without_disks(protocol, 0);
    for node in cluster.ids() {
        if cluster.timers(node).contains(&raft::Timer::Promise) {
            cluster.expire(node, raft::Timer::Promise);
        }
    }
    if cluster.timers(FIRST).contains(&raft::Timer::Election) {
        cluster.expire(FIRST, raft::Timer::Election);
    }
    // An earlier read begins the lease, if the protocol has one.
    cluster.settle();
    cluster.submit(FIRST, raft::Request::Read(vec![(0, ())]));
    let (origin, command) = (None, 1);
    let request = match work {
        "put" => raft::Request::Propose(vec![Proposal::Command { origin, command }]),
        "get" => raft::Request::Read(vec![(0, ())]),
        _ => return None,
    };
    rounds(&mut cluster, FIRST, request, |output| {
        matches!(
            output.clone().into(),
            raft::Output::Committed { .. } | raft::Output::Answered { .. }
        )
    })
}

fn of_paxos(nodes: usize, work: &str) -> Option<usize> {
    let mut cluster = Cluster::without_disks(Registers::<String, Bytes>::new(nodes).ok()?, 0);
    let mut run = |ticket, operation| {
        let key = String::new();
        let request = replication::Request {
            ticket,
            key,
            operation,
        };
        rounds(&mut cluster, FIRST, request, |_| true)
    };
    let write = run(0, Operation::Write(Bytes::new()));
    match work {
        "write" => write,
        "read" => run(1, Operation::Read),
        _ => None,
    }
}

fn of_ledger<P: AtomicCommit>(commitment: P, work: &str) -> Option<usize> {
    let mut cluster = Cluster::without_disks(Ledger::new(commitment), 0);
    let (ticket, account) = (0, "account".to_owned());
    let shard = cluster.protocol().shard(&account);
    let transfer = |by| {
        let changes = vec![Change {
            account: account.clone(),
            by,
        }];
        ledger::Request::Transfer { ticket, changes }
    };
    let (node, request) = match work {
        "transfer" => (COORDINATOR, transfer(1)),
        "overdraw" => (COORDINATOR, transfer(-1)),
        "balance" => (shard, ledger::Request::Balance { ticket, account }),
        _ => return None,
    };
    rounds(&mut cluster, node, request, |output| {
        matches!(
            output,
            ledger::Output::Finished { .. } | ledger::Output::Balance { .. }
        )
    })
}
