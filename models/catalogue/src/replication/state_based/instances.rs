//! The named instances of state-based CRDTs, and the sentences of the summary that they show.
//!
//! `../model.rs` says which faults every instance has.

use std::num::NonZeroU16;

use quorate_checker::Search;
use quorate_checker::instances::{Instance, Sentence};

use super::parameters::{Kind, Parameters};
use crate::replication::promise::Promise::{AtOnce, Convergent};
use crate::replication::promise::{
    CAUSAL_CONVERGENCE, CAUSAL_MEMORY, MONOTONIC_READS_IN_ONE_ORDER, READ_YOUR_WRITES_IN_ONE_ORDER,
    SEQUENTIAL, WRITES_FOLLOW_READS,
};
use crate::replication::scenario::{Scenario, workloads};

const CONVERGENCE: Sentence = Sentence::liveness(
    "the 2 replicas of each set become equal once the faults end. Until then, messages may be \
     lost, and processes may restart any number of times.",
);

const THREE: NonZeroU16 = NonZeroU16::new(3).expect("it is 3");

/// All instances.
pub fn all() -> Vec<Instance<Parameters>> {
    vec![
        Instance::new(
            "default",
            "OR-sets, where an add wins over a concurrent remove",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&[
                        "0:+xa,-xb,rx/1:+xb,-xa,+xc",
                        "0:+xa,+yb/1:ry,rx",
                        "0:+xa,+xa/1:rx,-xa,rx",
                    ]),
                    keeps: vec![AtOnce, Convergent],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption)
        .showing(CONVERGENCE),
        Instance::new(
            "counter",
            "PN-counters, which lose no concurrent update",
            Parameters {
                objects: Kind::Counter,
                scenario: Scenario {
                    clients: workloads(&["0:+x,rx/1:-x,rx", "0:+x,+y/1:ry,rx", "0:+x,ry/1:+y,rx"]),
                    keeps: vec![AtOnce, Convergent],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "one-counter",
            "a single PN-counter is causally consistent",
            Parameters {
                objects: Kind::Counter,
                scenario: Scenario {
                    clients: workloads(&["0:+x,rx/1:-x,-x,rx"]),
                    keeps: vec![CAUSAL_CONVERGENCE, CAUSAL_MEMORY, AtOnce, Convergent],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "register",
            "last-writer-wins registers",
            Parameters {
                objects: Kind::Register,
                scenario: Scenario {
                    clients: workloads(&[
                        "0:wx,ry/1:wy,rx",
                        "0:wx,wy/1:ry,rx",
                        "0:wx,rx,rx/1:wx,rx,rx",
                    ]),
                    keeps: vec![
                        READ_YOUR_WRITES_IN_ONE_ORDER,
                        WRITES_FOLLOW_READS,
                        MONOTONIC_READS_IN_ONE_ORDER,
                        AtOnce,
                        Convergent,
                    ],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "three-processes",
            "one process adds, one removes, and one reads",
            Parameters {
                processes: THREE,
                scenario: Scenario {
                    clients: workloads(&["0:+xa/1:rx,-xa/2:rx,rx"]),
                    keeps: vec![SEQUENTIAL, AtOnce, Convergent],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "one-element",
            "one client adds an element, and another removes it",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&["0:+xa,rx/1:-xa,rx"]),
                    keeps: vec![SEQUENTIAL, AtOnce, Convergent],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "concurrent-removal",
            "a remove does not affect unobserved adds",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&["0:+xa,rx/1:+xb,-xb"]),
                    keeps: vec![SEQUENTIAL, AtOnce, Convergent],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "overwritten",
            "a write is overwritten while a replica catches up",
            Parameters {
                objects: Kind::Register,
                scenario: Scenario {
                    clients: workloads(&["0:wx,wy,wx/1:ry,rx"]),
                    keeps: vec![
                        READ_YOUR_WRITES_IN_ONE_ORDER,
                        MONOTONIC_READS_IN_ONE_ORDER,
                        WRITES_FOLLOW_READS,
                        AtOnce,
                        Convergent,
                    ],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "gone-for-good",
            "a permanent crash; the survivors relay the crashed process's updates",
            Parameters {
                processes: THREE,
                scenario: Scenario {
                    clients: workloads(&["0:+xa/1:rx"]),
                    keeps: vec![SEQUENTIAL, AtOnce, Convergent],
                    gone_for_good: true,
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "cut",
            "the network partitions permanently",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&["0:+xa,rx/1:-xa,rx"]),
                    keeps: vec![SEQUENTIAL, AtOnce],
                    partition: vec![0],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
    ]
}
