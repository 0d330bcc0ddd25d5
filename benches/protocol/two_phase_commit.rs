//! Transactions per second through two-phase commit, in one thread and without a disk.

use std::collections::BTreeSet;

use criterion::{Criterion, Throughput};
use quorate::atomic_commit::{COORDINATOR, Decision, Output, Request};
use quorate::cluster::Cluster;
use quorate::protocol::ProcessId;
use quorate::two_phase_commit::TwoPhaseCommit;

/// A coordinator and its participants.
pub struct Transactions {
    cluster: Cluster<TwoPhaseCommit>,
    participants: BTreeSet<ProcessId>,
}

impl Transactions {
    pub fn new(participants: usize) -> Self {
        let protocol = TwoPhaseCommit::new(participants).expect("there are participants");
        Self {
            participants: protocol.participants().collect(),
            cluster: Cluster::without_disks(protocol, 0),
        }
    }

    /// Runs this number of concurrent transactions, and checks that every process commits each.
    // `tools/count-instructions` finds it by its name.
    #[inline(never)]
    pub fn commit(&mut self, count: usize) {
        let cluster = &mut self.cluster;
        for _ in 0..count {
            cluster.submit(COORDINATOR, Request::Begin);
            let Some((_, Output::Begun(transaction))) = cluster.outputs.pop() else {
                panic!("the coordinator has not begun a transaction");
            };
            for &participant in &self.participants {
                cluster.submit(participant, Request::Work(transaction));
            }
            let participants = self.participants.clone();
            cluster.submit(
                COORDINATOR,
                Request::Commit {
                    transaction,
                    participants,
                },
            );
        }
        cluster.settle();
        let outputs = cluster.outputs.drain(..);
        let commits = outputs.filter(|(_, it)| matches!(it, Output::Decided(_, Decision::Commit)));
        assert_eq!(commits.count(), count * (1 + self.participants.len()));
    }
}

/// Single and concurrent transactions, with two sizes of the cluster.
pub fn transactions(criterion: &mut Criterion) {
    for participants in [2, 4] {
        let name = format!("two-phase commit with {participants} participants");
        let mut group = criterion.benchmark_group(name);
        for count in [1, 64] {
            group.throughput(Throughput::Elements(count as u64));
            let mut transactions = Transactions::new(participants);
            group.bench_function(format!("{count} per round"), |bencher| {
                bencher.iter(|| transactions.commit(count));
            });
        }
        group.finish();
    }
}
