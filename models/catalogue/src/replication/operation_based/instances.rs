//! The named instances of operation-based CRDTs, and the sentences of the summary that they show.
//!
//! `../model.rs` says which faults every instance has.

use std::num::NonZeroU16;

use quorate_checker::Search;
use quorate_checker::instances::{Instance, Sentence, Tier};

use super::parameters::{Kind, Parameters};
use crate::replication::promise::Promise::{AtOnce, Convergent};
use crate::replication::promise::{CAUSAL_CONVERGENCE, CAUSAL_MEMORY, SEQUENTIAL};
use crate::replication::scenario::{Scenario, workloads};

const CONVERGENCE: Sentence = Sentence::liveness(
    "the 2 replicas of each set become equal once the faults end. Until then, messages may be \
     lost, and processes may restart any number of times.",
);

const THREE: NonZeroU16 = NonZeroU16::new(3).expect("it is 3");

/// All instances.
pub fn all() -> Vec<Instance<Parameters>> {
    vec![
        // Neither order of the removals explains a set that has both elements: it is no set of one
        // memory.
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
            "memory",
            "causal memory, where the last write delivered wins",
            Parameters {
                processes: THREE,
                objects: Kind::Memory,
                scenario: Scenario {
                    clients: workloads(&[
                        "0:wx,ry/1:wy,rx",
                        "0:wx,wy/1:ry,rx",
                        "0:wx/1:rx,wy/2:ry,rx",
                        "0:wx,rx,rx/1:wx,rx,rx",
                    ]),
                    keeps: vec![CAUSAL_MEMORY, AtOnce],
                    ..Scenario::default()
                },
            },
        )
        .searched_by(Search::Subsumption),
        // In the last workload a process may read its own value after it has read one that another
        // process has written behind a later one.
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
                        "1:wz,wx,ry,ry,rx/0:wy,wx,wy",
                    ]),
                    keeps: vec![CAUSAL_CONVERGENCE, AtOnce, Convergent],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .in_tier(Tier::Deep)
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
            "overwritten",
            "a write is overwritten while a replica catches up",
            Parameters {
                objects: Kind::Register,
                scenario: Scenario {
                    clients: workloads(&["0:wx,wy,wx/1:ry,rx"]),
                    keeps: vec![SEQUENTIAL, AtOnce, Convergent],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "gone-for-good",
            "a permanent crash prevents convergence, as updates are not relayed",
            Parameters {
                processes: THREE,
                scenario: Scenario {
                    clients: workloads(&["0:+xa/1:rx"]),
                    keeps: vec![SEQUENTIAL, AtOnce],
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
