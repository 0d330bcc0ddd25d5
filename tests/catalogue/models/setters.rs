//! Chainable setters for the fields that many tests vary.

use std::time::Duration;

use quorate_checker::entry::MutantSummary;
use quorate_checker::{FingerprintBits, Settings};
use quorate_models::{paxos, raft, two_phase_commit};
use quorate_system::{Disk, Environment, NetworkKind, Timers};

/// Defines a trait whose methods each replace one field, and implements it for a struct.
macro_rules! setters {
    ($name:ident for $type:ty { $($setter:ident($field:ident: $value:ty),)+ }) => {
        pub trait $name {
            $(fn $setter(self, $field: $value) -> Self;)+
        }

        impl $name for $type {
            $(fn $setter(self, $field: $value) -> Self {
                Self { $field, ..self }
            })+
        }
    };
}

setters!(EnvironmentSetters for Environment {
    with_network(network: NetworkKind),
    with_drops(drops: u8),
    with_crashes(crashes: u8),
    with_partitions(partitions: u8),
    with_heals(heals: bool),
    with_disk(disk: Disk),
    with_pending_max(pending_max: u8),
    with_timers(timers: Timers),
    with_stabilises(stabilises: bool),
});

setters!(MutantSummarySetters for MutantSummary {
    with_breaks(breaks: &'static str),
    with_instance(instance: &'static str),
});

setters!(OptionsSetters for Settings<'_> {
    with_threads(threads: usize),
    with_memory_max(memory_max: usize),
    with_time_max(time_max: Option<Duration>),
    with_fingerprint_bits(fingerprint_bits: FingerprintBits),
});

setters!(PaxosSetters for paxos::parameters::Parameters {
    with_acceptors(acceptors: u16),
});

setters!(RaftSetters for raft::parameters::Parameters {
    with_servers(servers: u16),
    with_absent(absent: u16),
    with_terms(terms: u64),
    with_commands(commands: u8),
    with_proposals(proposals: u8),
    with_reads(reads: u8),
    with_replicates(replicates: bool),
    with_environment(environment: Environment),
});

setters!(TwoPhaseCommitSetters for two_phase_commit::parameters::Parameters {
    with_participants(participants: u16),
    with_environment(environment: Environment),
});
