//! The named instances of the ledger, and the sentences of the summary that they show.

use quorate_actors::faults::LostWrites;
use quorate_checker::Search;
use quorate_checker::instances::{Instance, Sentence, Tier};

use super::parameters::{Commitment, Parameters};
use crate::replication::scenario::Timers;

const SAFETY: Sentence = Sentence::safety(
    "a transfer changes both accounts or neither. This check has 1 transfer on two-phase commit, \
     2 shards that restart any number of times, and 1 restart of the coordinator.",
);

/// All instances.
pub fn all() -> Vec<Instance<Parameters>> {
    vec![
        Instance::new(
            "default",
            "a transfer changes both accounts or neither, and every lock is released",
            Parameters::default(),
        )
        .searched_by(Search::Subsumption)
        .showing(SAFETY),
        Instance::new(
            "read",
            "a balance includes every acknowledged transfer",
            Parameters {
                reads: true,
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "two-transfers",
            "two concurrent transfers on the same accounts",
            Parameters {
                transfers: 2,
                restarts: false,
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "successive",
            "a second transfer after the coordinator's restart",
            Parameters {
                transfers: 2,
                successive: true,
                subsets: true,
                ..Parameters::default()
            },
        )
        .in_tier(Tier::Deep)
        .searched_by(Search::Subsumption),
        Instance::new(
            "synchronous",
            "three-phase commit with accurate timeouts is atomic",
            Parameters {
                commitment: Commitment::ThreePhaseCommit,
                timers: Timers::Accurate,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "asynchronous",
            "three-phase commit with false suspicion is not atomic",
            Parameters {
                commitment: Commitment::ThreePhaseCommit,
                restarts: false,
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "refinement",
            "refinement with Abandon, restarts and lost writes",
            Parameters {
                refinement: true,
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "refinement-subsets",
            "refinement with two transfers, one on a subset of the shards",
            Parameters {
                transfers: 2,
                restarts: false,
                refinement: true,
                subsets: true,
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "refinement-walks",
            "refinement with two transfers, a read and every fault, for random walks",
            Parameters {
                transfers: 2,
                reads: true,
                lost_writes: Some(LostWrites::All),
                refinement: true,
                ..Parameters::default()
            },
        )
        .in_tier(Tier::OnRequest),
    ]
}
