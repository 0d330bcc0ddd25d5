//! How fast commands are replicated by Raft and by Multi-Paxos: commands a second through three servers.

use bytes::Bytes;
use criterion::{Criterion, Throughput};

use crate::replicas::{Command, Replicas, Rounds, Servers};

fn replicate<C: Command, R: Replicas<C>>(
    criterion: &mut Criterion,
    (protocol, servers): (&str, fn() -> R),
    kind: &str,
) {
    let name = format!("commands through 3 {protocol} servers, {kind}");
    let mut group = criterion.benchmark_group(name);
    for commands in [1, 64, 1024] {
        group.throughput(Throughput::Elements(commands));
        let mut rounds = Rounds::new(servers());
        group.bench_function(format!("{commands} per round"), |bencher| {
            bencher.iter(|| rounds.pass(commands));
        });
        rounds.check();
    }
    group.finish();
}

fn compare<C: Command>(criterion: &mut Criterion, kind: &str) {
    replicate(criterion, ("Raft", Servers::<C, _>::of_raft), kind);
    replicate(
        criterion,
        ("Multi-Paxos", Servers::<C, _>::of_multi_paxos),
        kind,
    );
}

/// Commands, of both kinds.
pub fn commands(criterion: &mut Criterion) {
    compare::<[u8; 8]>(criterion, "8 bytes, inline");
    compare::<Bytes>(criterion, "64 bytes, shared");
}
