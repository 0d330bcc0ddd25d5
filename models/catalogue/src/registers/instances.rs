//! The named instances of write-once registers, and the sentences of the summary that they show.

use quorate_checker::Search;
use quorate_checker::instances::{Instance, Sentence, Tier};

use super::parameters::Parameters;

const SAFETY: Sentence = Sentence::safety(
    "a write and a read are linearizable, however often the 3 nodes restart. In this check, each \
     proposer tries only one ballot.",
);

/// All instances.
pub fn all() -> Vec<Instance<Parameters>> {
    vec![
        Instance::new(
            "default",
            "two clients write, and only one value is kept",
            Parameters::default(),
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "two-rounds",
            "each writer may begin a second ballot",
            Parameters {
                rounds: 2,
                restarts: false,
                ..Parameters::default()
            },
        )
        .in_tier(Tier::Deep)
        .searched_by(Search::Subsumption),
        Instance::new(
            "read",
            "a read concurrent with two writes",
            Parameters {
                readers: 1,
                restarts: false,
                ..Parameters::default()
            },
        )
        .in_tier(Tier::Deep)
        .searched_by(Search::Subsumption),
        Instance::new(
            "read-crash",
            "a read completes an interrupted write",
            Parameters {
                writers: 1,
                readers: 1,
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption)
        .showing(SAFETY),
        Instance::new(
            "asks-again",
            "a client retries its write at a second node",
            Parameters {
                writers: 1,
                asks_again: true,
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "decisions",
            "nodes inform each other of decisions",
            Parameters {
                writers: 1,
                decisions: true,
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
    ]
}
