//! Entries are shared, not copied: how often memory is allocated does not depend on how many there are in a round.

#[path = "../../benches/protocol/replicas.rs"]
mod replicas;

use std::hint::black_box;

use allocation_counter::measure;
use bytes::Bytes;
use replicas::{Command, Replicas, Rounds, Servers};

/// The most allocations of a round of so many commands, once queues have their size, and between two compactions. Those
/// that make the commands are not counted.
fn allocations<C: Command>(servers: impl Replicas<C>, commands: u64) -> u64 {
    let mut rounds = Rounds::new(servers);
    (0..100).for_each(|_| rounds.pass(commands));
    let clients = measure(|| (0..commands).map(C::new).for_each(drop));
    let passes = (0..20).map(|_| measure(|| rounds.pass(commands)).count_total);
    let most = passes.max().expect("there are rounds");
    rounds.check();
    most - clients.count_total
}

fn few_and_many<C: Command, R: Replicas<C>>(servers: fn() -> R) -> [u64; 2] {
    [10, 1024].map(|commands| allocations(servers(), commands))
}

#[test]
fn a_round_of_a_thousand_commands_allocates_as_often_as_a_round_of_ten() {
    for [few, many] in [
        few_and_many(Servers::<[u8; 8], _>::of_raft),
        few_and_many(Servers::<Bytes, _>::of_raft),
        few_and_many(Servers::<Bytes, _>::of_multi_paxos),
    ] {
        assert_eq!(few, many);
        // The list of what is proposed, and that by which all share it.
        assert!(many <= 2, "{many} allocations");
    }
}

#[test]
fn allocations_are_counted() {
    let counted = measure(|| {
        (0..7).for_each(|number| drop(black_box(Box::new(number))));
    });
    assert_eq!(counted.count_total, 7);
}
