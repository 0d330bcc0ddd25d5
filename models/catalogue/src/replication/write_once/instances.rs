//! The named instances of write-once registers, and the sentences of the summary that they show.
//!
//! `../model.rs` says which faults every instance has.
//!
//! Known limit: a node learns a value only from a message that may be lost, or once a client asks
//! for it. The replicas therefore converge only if no message is lost, as in `timely`.

use quorate_checker::Search;
use quorate_checker::instances::{Instance, Sentence, Tier};

use super::parameters::Parameters;
use crate::replication::promise::LINEARIZABLE;
use crate::replication::promise::Promise::{Available, Convergent};
use crate::replication::scenario::{Scenario, Timers, workloads};

const SAFETY: Sentence = Sentence::safety(
    "the registers are linearizable, even if messages are lost. This check has 3 nodes and 1 \
     round of Paxos, and no node crashes.",
);

/// All instances.
pub fn all() -> Vec<Instance<Parameters>> {
    vec![
        Instance::new(
            "default",
            "the first value written is permanent",
            Parameters {
                scenario: Scenario {
                    keeps: vec![LINEARIZABLE, Available],
                    restarts: false,
                    ..Scenario::of_consensus(1)
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption)
        .showing(SAFETY),
        Instance::new(
            "timely",
            "accurate timeouts, and no message is lost",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&["0:wx"]),
                    keeps: vec![LINEARIZABLE, Available, Convergent],
                    timers: Timers::Accurate,
                    restarts: false,
                    ..Scenario::of_consensus(1)
                },
                ..Parameters::default()
            },
        ),
        Instance::new(
            "crash",
            "nodes restart; 2 nodes, each of which has a client",
            Parameters {
                nodes: 2,
                scenario: Scenario {
                    keeps: vec![LINEARIZABLE, Available, Convergent],
                    ..Scenario::of_consensus(2)
                },
            },
        )
        .in_tier(Tier::Deep)
        .searched_by(Search::Subsumption),
        Instance::new(
            "cut",
            "a permanent partition blocks the minority",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&["0:wx/1:wx"]),
                    keeps: vec![LINEARIZABLE],
                    restarts: false,
                    partition: vec![0],
                    ..Scenario::of_consensus(1)
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
    ]
}
