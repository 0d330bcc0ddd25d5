//! The four protocols on one workload: three replicas make one decision at a time.
//!
//! A log commits and applies a command of 8 bytes under an elected leader. Paxos chooses 8 bytes with
//! both phases. Two-phase commit decides a transaction of three participants, which has no payload.

use criterion::{Bencher, Criterion, Throughput};

use crate::replicas::{REPLICAS, Replicas, Rounds, Servers};
use crate::{paxos, two_phase_commit};

type Command = [u8; 8];

fn one_command(bencher: &mut Bencher<'_>, servers: impl Replicas<Command>) {
    let mut rounds = Rounds::new(servers);
    bencher.iter(|| rounds.pass::<Command>(1));
    rounds.check::<Command>();
}

pub fn decisions(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("decisions without disk or network");
    group.throughput(Throughput::Elements(1));
    // The profile `models` does not optimise Criterion, whose default analysis would take a minute.
    group.nresamples(5000);
    group.bench_function("two-phase commit", |bencher| {
        let mut transactions = two_phase_commit::Transactions::new(REPLICAS);
        bencher.iter(|| transactions.commit(1));
    });
    group.bench_function("Paxos", paxos::one_decree);
    group.bench_function("Raft", |bencher| {
        one_command(bencher, Servers::<Command, _>::of_raft());
    });
    group.bench_function("Multi-Paxos", |bencher| {
        one_command(bencher, Servers::<Command, _>::of_multi_paxos());
    });
    group.finish();
}
