//! An application's state machine in the simulation, with commands and replies of megabytes.
//!
//! The tests check linearizability, at-most-once application and recovery on both logs, but neither
//! replace members nor damage disks. Some runs have bursts of one fault, and crowds of requests whose
//! replies overflow a client's queue. Their links and disks are fast, so a response must come within
//! five election timeouts whenever no fault is in effect. That counts the back-off that a node has
//! reached, and adds about 2 s to reconnect.

use std::collections::BTreeSet;
use std::ops::Range;

use quorate_simulation::{Event, Protocol, Violation};

use scenario::{Bug, run};

mod bursts;
mod history;
pub mod journal;
mod scenario;

const LOGS: [Protocol; 2] = [Protocol::Raft, Protocol::MultiPaxos];

/// Every run crashes and isolates each node, and transfers a snapshot. Only some have these faults.
const DRAWN: [Event; 4] = [
    Event::CrashInWrite,
    Event::CleanStop,
    Event::DiskError,
    Event::Partitioned,
];

fn check(protocol: Protocol, seeds: Range<u64>, required: &[Event]) {
    let mut events = BTreeSet::new();
    for seed in seeds {
        let outcome = run(seed, protocol, None);
        println!("{protocol:?}, seed {seed}: {:?}", outcome.events);
        assert_eq!(outcome.violations, [].into(), "{protocol:?}, seed {seed}");
        events.extend(outcome.events.into_keys());
    }
    for event in required {
        assert!(events.contains(event), "{protocol:?} lacks: {event}");
    }
}

fn assert_is_found(bug: Bug, evidence: &str) {
    for protocol in LOGS {
        let seed = (0..50).find(|seed| {
            let violations = run(*seed, protocol, Some(bug)).violations;
            violations
                .get(&Violation::Panic)
                .is_some_and(|text| text.contains(evidence))
        });
        let seed = seed.unwrap_or_else(|| panic!("no seed of {protocol:?} finds {bug:?}"));
        println!("seed {seed} of {protocol:?} finds {bug:?}");
        assert_eq!(run(seed, protocol, None).violations, [].into());
    }
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn a_machine_with_large_values_is_linearizable_and_serves_after_faults() {
    for protocol in LOGS {
        check(protocol, 0..2, &[]);
    }
}

fn check_bursts(seeds: Range<u64>) {
    let mut failures = Vec::new();
    for protocol in LOGS {
        for seed in seeds.clone() {
            for why in bursts::run(seed, protocol).violations.into_values() {
                failures.push(format!("{protocol:?}, seed {seed}: {why}"));
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn service_returns_within_a_few_election_timeouts_after_bursts_and_in_crowds() {
    check_bursts(0..4);
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn many_seeds_of_bursts_and_crowds_pass() {
    check_bursts(4..40);
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn many_seeds_of_a_machine_on_raft_pass() {
    check(Protocol::Raft, 2..50, &DRAWN);
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn many_seeds_of_a_machine_on_multi_paxos_pass() {
    check(Protocol::MultiPaxos, 2..50, &DRAWN);
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_seed_determines_the_trace_of_a_machine() {
    for protocol in LOGS {
        assert_eq!(run(0, protocol, None).digest, run(0, protocol, None).digest);
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_retry_under_a_new_number_is_found_as_a_command_that_is_applied_twice() {
    assert_is_found(Bug::RenumbersRetries, "applied twice");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn disks_that_never_sync_are_found_as_a_history_that_is_not_linearizable() {
    assert_is_found(Bug::NeverSyncs, "not linearizable");
}
