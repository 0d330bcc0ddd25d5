//! The named instances of t-connected registers, and the sentences of the summary that they show.
//!
//! `../model.rs` says which faults every instance has.

use std::num::NonZeroU16;

use quorate_checker::Search;
use quorate_checker::instances::{Instance, Sentence};

use super::parameters::Parameters;
use crate::replication::promise::Promise::{Available, Convergent};
use crate::replication::promise::{
    LINEARIZABLE, MONOTONIC_READS_IN_ONE_ORDER, READ_YOUR_WRITES_IN_ONE_ORDER, SEQUENTIAL,
    WRITES_FOLLOW_READS,
};
use crate::replication::scenario::{Scenario, Timers, workloads};

const SAFETY: Sentence = Sentence::safety(
    "the registers are linearizable if timeouts are accurate and no message is lost. This check \
     has 3 processes, and none of them crashes.",
);

/// All instances.
pub fn all() -> Vec<Instance<Parameters>> {
    vec![
        Instance::new(
            "default",
            "requests may time out at any moment and are then answered locally",
            Parameters {
                scenario: Scenario {
                    keeps: vec![
                        READ_YOUR_WRITES_IN_ONE_ORDER,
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
            "one-register",
            "one register, with inaccurate timeouts",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&["0:wx/1:wx/2:rx,rx", "0:wx,rx,rx/1:wx,rx,rx"]),
                    keeps: vec![SEQUENTIAL, Available, Convergent],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        // Known limit: while the central node is down, the others answer from their own copies.
        Instance::new(
            "timely",
            "the central node always responds in time",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&["0:wx/1:rx,rx", "1:wx/2:rx", "0:wx,ry/1:wy,rx"]),
                    keeps: vec![LINEARIZABLE, Available, Convergent],
                    timers: Timers::Accurate,
                    restarts: false,
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .showing(SAFETY),
        Instance::new(
            "overwritten",
            "a write is overwritten while a copy catches up",
            Parameters {
                processes: NonZeroU16::new(2).expect("it is 2"),
                scenario: Scenario {
                    clients: workloads(&["0:wx,wy,wx/1:ry,rx", "1:wx,wy,wx/0:ry,rx"]),
                    keeps: vec![
                        READ_YOUR_WRITES_IN_ONE_ORDER,
                        MONOTONIC_READS_IN_ONE_ORDER,
                        WRITES_FOLLOW_READS,
                        Available,
                        Convergent,
                    ],
                    ..Scenario::default()
                },
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "cut",
            "a permanent partition; all processes stay available",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&["1:wx,rx/2:rx", "0:wx/1:wx/2:rx"]),
                    keeps: vec![SEQUENTIAL, Available],
                    partition: vec![0],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
    ]
}
