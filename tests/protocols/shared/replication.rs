//! Small configurations of the replication protocols.

use std::num::NonZeroU16;

use quorate::replication::log_based::{self, LogBased};
use quorate::replication::operation_based::{self, OperationBased};
use quorate::replication::primary_backup::{self, PrimaryBackup, Reads, Replication};
use quorate::replication::quorum::{self, QuorumRegisters, Repair, Tags};
use quorate::replication::{Operation, Request, Ticket};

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
    PrimaryBackup::new(with_backups(4, 2, replication, reads)).unwrap()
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

/// A primary and `backups` backups among `processes` processes.
pub fn with_backups(
    processes: u16,
    backups: u16,
    replication: Replication,
    reads: Reads,
) -> primary_backup::Configuration {
    primary_backup::Configuration {
        processes,
        backups,
        replication,
        reads,
    }
}

/// A client's request for an operation on `key`.
pub fn request_for<K, W>(ticket: Ticket, key: K, operation: Operation<W>) -> Request<K, W> {
    Request {
        ticket,
        key,
        operation,
    }
}
