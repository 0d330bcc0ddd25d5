//! The tests of real clusters expect what the models compute.

use quorate::consistency::Consistency;
use quorate::three_phase_commit::ThreePhaseCommit;
use quorate::two_phase_commit::TwoPhaseCommit;
use quorate_models::atomic_commit;
use quorate_models::main_protocols::paxos_cost;
use quorate_models::replication::atlas::ROWS;
use quorate_models::replication::family::{ModelParameters, Replication};
use quorate_models::replication::promise::Promise;
use quorate_models::replication::protocols::{
    OperationBased, PrimaryBackup, QuorumRegisters, StateBased, TConnected,
};

#[path = "../../commands/bench/delays.rs"]
mod delays;
#[path = "../../../node/command/src/bench/partition/promises.rs"]
mod promises;

/// The message delays that the models count, adjusted to the view of a client.
fn delays_of_models() -> [(&'static str, &'static str, usize); 8] {
    // The models count until the participants decide. The client gets its response one delay
    // earlier, and the ledger first needs a round trip to execute the transaction.
    let transfer = |commit: usize| 2 + commit - 1;
    let two = atomic_commit::cost::costs("2pc", || TwoPhaseCommit::new(2).unwrap());
    let three = atomic_commit::cost::costs("3pc", || ThreePhaseCommit::new(2).unwrap());
    // The atlas has a client at a follower, which needs a round trip to the leader.
    let log = ROWS
        .iter()
        .find(|row| row.name == "a log by consensus (Raft)");
    let at_follower = log.unwrap().delays();
    [
        ("raft", "put", at_follower.write - 2),
        ("raft", "get", at_follower.read - 2),
        (
            "paxos",
            "write",
            paxos_cost::costs("paxos", 3)[0].cost.delays,
        ),
        ("paxos", "read", 0),
        ("two-phase-commit", "transfer", transfer(two[0].cost.delays)),
        ("two-phase-commit", "balance", 0),
        (
            "three-phase-commit",
            "transfer",
            transfer(three[0].cost.delays),
        ),
        ("three-phase-commit", "balance", 0),
    ]
}

#[test]
fn the_benchmark_expects_the_message_delays_that_the_models_count() {
    assert_eq!(delays::MESSAGE_DELAYS, delays_of_models());
}

fn kept<R: Replication>(name: &str) -> Vec<Consistency> {
    let mut instances = R::instances().into_iter();
    let named = instances.find(|instance| instance.name == name);
    let parameters = named.expect("an instance of this name").parameters;
    let promises = parameters.scenario().keeps.iter();
    let models = promises.filter_map(|promise| match promise {
        Promise::Consistency(model) => Some(*model),
        _ => None,
    });
    models.collect()
}

#[test]
fn real_clusters_are_held_to_the_consistency_models_of_the_atlas() {
    assert_eq!(
        kept::<PrimaryBackup>("default"),
        promises::SYNCHRONOUS_BACKUPS
    );
    assert_eq!(
        kept::<PrimaryBackup>("asynchronous"),
        promises::ASYNCHRONOUS_BACKUPS
    );
    assert_eq!(
        kept::<PrimaryBackup>("reads-anywhere"),
        promises::READS_AT_BACKUPS
    );
    assert_eq!(kept::<TConnected>("default"), promises::T_CONNECTED);
    assert_eq!(kept::<QuorumRegisters>("default"), promises::ABD);
    assert_eq!(
        kept::<QuorumRegisters>("last-writer-wins"),
        promises::LAST_WRITER_WINS
    );
    assert_eq!(
        kept::<QuorumRegisters>("own-replica"),
        promises::ANY_REPLICA
    );
    assert_eq!(kept::<OperationBased>("memory"), promises::CAUSAL_MEMORY);
    assert_eq!(kept::<StateBased>("register"), promises::MERGED_REGISTERS);
}
