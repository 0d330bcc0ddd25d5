//! Small configurations of the replication protocols.

use std::num::NonZeroU16;

use quorate::replication::log_based::{self, LogBased};
use quorate::replication::operation_based::{self, OperationBased};
use quorate::replication::primary_backup::{self, PrimaryBackup, Reads, Replication};
use quorate::replication::quorum::{self, QuorumRegisters, Repair, Tags};

/// Majority quorums, and two coordinators without a replica.
pub fn quorums(replicas: u16, tags: Tags, repair: Repair) -> QuorumRegisters<char, u64> {
    let configuration = quorum::Configuration {
        coordinators: 2,
        tags,
        repair,
        hands_off: tags == Tags::Clock,
        ..quorum::Configuration::linearizable(replicas)
    };
    QuorumRegisters::new(configuration).unwrap()
}

/// A primary, two backups, and a process without a copy.
pub fn primary(replication: Replication, reads: Reads) -> PrimaryBackup<char, u64> {
    let configuration = primary_backup::Configuration {
        processes: 4,
        backups: 2,
        replication,
        reads,
    };
    PrimaryBackup::new(configuration).unwrap()
}

/// Three processes that compact their logs often.
pub fn on_log(reads: log_based::Reads) -> LogBased<char, u64> {
    let configuration = log_based::Configuration {
        processes: 3,
        reads,
        entries_max: 5,
    };
    LogBased::new(configuration).unwrap()
}

/// A number of processes.
pub const THREE: NonZeroU16 = NonZeroU16::new(3).unwrap();

/// Operation-based replicas. Panics if `processes` is 0.
pub fn by_operation<T: operation_based::DataType>(processes: u16) -> OperationBased<char, T> {
    OperationBased::new(NonZeroU16::new(processes).unwrap())
}
