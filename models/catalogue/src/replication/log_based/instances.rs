//! The named instances of registers on a log, and the sentences of the summary that they show.
//!
//! `../model.rs` says which faults every instance has.

use quorate_checker::Search;
use quorate_checker::instances::{Instance, Sentence, Tier};

use super::parameters::{Parameters, ReadOf};
use crate::replication::promise::Promise::{Available, Convergent};
use crate::replication::promise::{LINEARIZABLE, SEQUENTIAL};
use crate::replication::scenario::{Scenario, Timers, workloads};

const SAFETY: Sentence = Sentence::safety(
    "the registers are linearizable, even if messages are lost. This check has 3 processes and 1 \
     term, and no process crashes.",
);

/// All instances.
pub fn all() -> Vec<Instance<Parameters>> {
    vec![
        Instance::new(
            "default",
            "reads return the latest value (ReadIndex)",
            Parameters {
                scenario: Scenario {
                    keeps: vec![LINEARIZABLE, Available, Convergent],
                    restarts: false,
                    ..Scenario::of_consensus(1)
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption)
        .showing(SAFETY),
        Instance::new(
            "local-reads",
            "reads return the local replica's value immediately",
            Parameters {
                reads: ReadOf::Local,
                scenario: Scenario {
                    clients: workloads(&["0:wx/1:rx,rx", "0:wx,ry/1:wy,rx"]),
                    keeps: vec![SEQUENTIAL, Available, Convergent],
                    restarts: false,
                    ..Scenario::of_consensus(1)
                },
                ..Parameters::default()
            },
        )
        .in_tier(Tier::Deep)
        .searched_by(Search::Subsumption),
        Instance::new(
            "lossy",
            "forwarded requests are lost, resent and duplicated; 2 processes",
            Parameters {
                processes: 2,
                scenario: Scenario {
                    clients: workloads(&["1:wx/0:wx,rx", "0:wx/1:rx"]),
                    keeps: vec![LINEARIZABLE, Available, Convergent],
                    restarts: false,
                    ..Scenario::of_consensus(1)
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "overwritten",
            "a write is overwritten while a follower catches up",
            Parameters {
                reads: ReadOf::Local,
                scenario: Scenario {
                    clients: workloads(&["0:wx,wx/1:rx"]),
                    keeps: vec![SEQUENTIAL, Available, Convergent],
                    restarts: false,
                    ..Scenario::of_consensus(1)
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "crash",
            "processes restart; 2 processes",
            Parameters {
                processes: 2,
                scenario: Scenario {
                    clients: workloads(&["0:wx,rx"]),
                    keeps: vec![LINEARIZABLE, Available, Convergent],
                    ..Scenario::of_consensus(2)
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "local-reads-crash",
            "local reads, with restarts; 2 processes",
            Parameters {
                processes: 2,
                reads: ReadOf::Local,
                scenario: Scenario {
                    clients: workloads(&["0:wx/1:rx,rx"]),
                    keeps: vec![SEQUENTIAL, Available, Convergent],
                    ..Scenario::of_consensus(1)
                },
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "large-crash",
            "3 processes restart",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&["0:wx/1:rx"]),
                    keeps: vec![LINEARIZABLE, Available, Convergent],
                    ..Scenario::of_consensus(1)
                },
                ..Parameters::default()
            },
        )
        .in_tier(Tier::Deep)
        .searched_by(Search::Subsumption),
        Instance::new(
            "cut",
            "a permanent partition blocks the minority",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&["0:wx/1:rx", "0:rx/1:wx"]),
                    keeps: vec![LINEARIZABLE],
                    timers: Timers::Accurate,
                    restarts: false,
                    partition: vec![0],
                    ..Scenario::of_consensus(1)
                },
                ..Parameters::default()
            },
        ),
    ]
}
