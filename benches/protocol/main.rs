//! How fast the protocols are by themselves: messages by function call, one thread, no disk.

use std::time::Duration;

use criterion::{criterion_group, criterion_main};

mod compared;
mod paxos;
#[path = "../profile.rs"]
mod profile;
mod raft;
mod replicas;
mod two_phase_commit;

criterion_group! {
    name = benches;
    // An iteration takes microseconds, so these times suffice. Flags override them.
    config = profile::criterion()
        .warm_up_time(Duration::from_secs(1))
        .measurement_time(Duration::from_secs(2));
    targets = compared::decisions, paxos::decrees, raft::commands, two_phase_commit::transactions
}
criterion_main!(benches);
