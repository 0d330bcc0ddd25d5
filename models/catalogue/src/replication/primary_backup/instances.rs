//! The named instances of primary-backup replication, and what the summary says about them.
//!
//! `../model.rs` says which faults every instance has.

use quorate_checker::Search;
use quorate_checker::instances::{Instance, Sentence, Tier};

use super::parameters::{Acknowledgement, Parameters, ReadAt};
use crate::replication::promise::Promise::{Available, Convergent, SameAtEveryMoment};
use crate::replication::promise::{
    LINEARIZABLE, MONOTONIC_READS_IN_ONE_ORDER, REGULAR_STRONG, SEQUENTIAL, WRITES_FOLLOW_READS,
};
use crate::replication::scenario::{Scenario, workloads};

const SAFETY: Sentence = Sentence::safety(
    "the registers are linearizable if the primary answers all reads. This check has 3 processes, \
     of which 1 is a synchronous backup, and any number of restarts.",
);

/// All instances.
pub fn all() -> Vec<Instance<Parameters>> {
    vec![
        Instance::new(
            "default",
            "synchronous replication, reads at the primary",
            Parameters {
                scenario: Scenario {
                    keeps: vec![LINEARIZABLE, Available, Convergent],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption)
        .showing(SAFETY),
        Instance::new(
            "reads-anywhere",
            "synchronous replication, reads at any replica",
            Parameters {
                reads: ReadAt::Any,
                scenario: Scenario {
                    keeps: vec![SEQUENTIAL, REGULAR_STRONG, Available, Convergent],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "asynchronous",
            "asynchronous replication, reads at the primary",
            Parameters {
                replication: Acknowledgement::Asynchronous,
                scenario: Scenario {
                    keeps: vec![LINEARIZABLE, Available, Convergent],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "asynchronous-reads-anywhere",
            "asynchronous replication, reads at any replica",
            Parameters {
                replication: Acknowledgement::Asynchronous,
                reads: ReadAt::Any,
                scenario: Scenario {
                    keeps: vec![
                        MONOTONIC_READS_IN_ONE_ORDER,
                        WRITES_FOLLOW_READS,
                        Available,
                        Convergent,
                    ],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "one-copy",
            "a single copy, without backups",
            Parameters {
                backups: 0,
                scenario: Scenario {
                    keeps: vec![LINEARIZABLE, Available, SameAtEveryMoment],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "two-backups",
            "two synchronous backups that also serve reads",
            Parameters {
                backups: 2,
                reads: ReadAt::Any,
                scenario: Scenario {
                    clients: workloads(&["0:wx,ry/1:wy,rx", "0:wx,wy/1:ry,rx", "0:wx/1:rx/2:rx"]),
                    keeps: vec![SEQUENTIAL, REGULAR_STRONG, Available, Convergent],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "two-clients",
            "two clients write concurrently through one non-primary process",
            Parameters {
                processes: 2,
                scenario: Scenario {
                    clients: workloads(&["1:wx/1:wx"]),
                    keeps: vec![LINEARIZABLE, Available, Convergent],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "overwritten",
            "a write is overwritten while a backup catches up",
            Parameters {
                processes: 2,
                replication: Acknowledgement::Asynchronous,
                reads: ReadAt::Any,
                scenario: Scenario {
                    clients: workloads(&["0:wx,wy,wx/1:ry,rx"]),
                    keeps: vec![SEQUENTIAL, Available, Convergent],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "catching-up",
            "a backup catches up on missed writes, one of them overwritten",
            Parameters {
                reads: ReadAt::Any,
                scenario: Scenario {
                    clients: workloads(&["0:wx/0:rx,wy/0:wx/1:ry,rx"]),
                    keeps: vec![SEQUENTIAL, REGULAR_STRONG, Available, Convergent],
                    restarts: false,
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .in_tier(Tier::Deep)
        .searched_by(Search::Subsumption),
        Instance::new(
            "lossy",
            "forwarded writes are lost, resent and duplicated",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&["1:wx,rx/2:wx", "1:wx,wx/2:rx", "1:wx,wx,rx"]),
                    keeps: vec![LINEARIZABLE, Available, Convergent],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "gone-for-good",
            "a permanent crash of a replica blocks writes",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&["1:wx,rx/2:wx"]),
                    keeps: vec![LINEARIZABLE, Convergent],
                    gone_for_good: true,
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "cut",
            "a permanent partition isolates the primary",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&["0:wx/1:rx"]),
                    keeps: vec![LINEARIZABLE],
                    partition: vec![0],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
    ]
}
