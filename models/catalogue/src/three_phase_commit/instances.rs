//! The named instances of three-phase commit, and the sentences of the summary that they show.

use quorate_checker::Search;
use quorate_checker::instances::{Instance, Sentence, Tier};

use super::parameters::{OnFailure, Parameters};
use crate::replication::scenario::Timers;

const SAFETY: Sentence = Sentence::safety(
    "all processes decide alike. This check has 3 participants, up to 2 permanent crashes, and \
     accurate timeouts.",
);
const LIVENESS: Sentence = Sentence::liveness(
    "with accurate timeouts, every running participant that voted Yes decides, even if 2 of the 4 \
     processes crash permanently.",
);
const PARTITION: Sentence =
    Sentence::limit("Known limit: the two sides of a network partition may decide differently.");

/// All instances.
pub fn all() -> Vec<Instance<Parameters>> {
    vec![
        Instance::new(
            "failure-free",
            "all commit if nothing fails or times out",
            Parameters::default(),
        ),
        Instance::new(
            "default",
            "atomic and non-blocking when 2 of 3 processes crash permanently",
            Parameters {
                aborts: true,
                crashes: 2,
                recovery: false,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "recovering",
            "a recovered process learns the outcome",
            Parameters {
                crashes: 1,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "recovering-twice",
            "2 crashes, each with a recovery",
            Parameters {
                crashes: 2,
                lost_writes: None,
                ..Parameters::default()
            },
        )
        .in_tier(Tier::Deep),
        Instance::new(
            "three",
            "the termination protocol with 3 participants; 2 permanent crashes",
            Parameters {
                participants: 3,
                crashes: 2,
                recovery: false,
                ..Parameters::default()
            },
        )
        .showing(SAFETY)
        .showing(LIVENESS),
        Instance::new(
            "total-failure",
            "the protocol can block after all processes crash; 1 participant",
            Parameters {
                participants: 1,
                crashes: 2,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "lossy",
            "a lost message is resent; a permanent crash",
            Parameters {
                crashes: 1,
                recovery: false,
                losses: 1,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "successive",
            "a second transaction after the coordinator's restart; 1 participant",
            Parameters {
                participants: 1,
                transactions: 2,
                successive: true,
                crashes: 1,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "duplicating",
            "duplicated messages, aborts and a restart; 1 participant",
            Parameters {
                participants: 1,
                aborts: true,
                crashes: 1,
                duplicates: true,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "partition",
            "a permanent partition violates atomicity",
            Parameters {
                partition: true,
                ..Parameters::default()
            },
        )
        .showing(PARTITION),
        Instance::new(
            "asynchronous",
            "false suspicion of a slow process violates atomicity",
            Parameters {
                timers: Timers::Asynchronous,
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "timeouts-alone",
            "not atomic without the termination protocol; accurate timeouts",
            Parameters {
                on_failure: OnFailure::DecideAlone,
                crashes: 1,
                recovery: false,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "timeouts-alone-asynchronous",
            "not atomic without the termination protocol; inaccurate timeouts",
            Parameters {
                on_failure: OnFailure::DecideAlone,
                timers: Timers::Asynchronous,
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "large",
            "3 of 4 processes crash permanently",
            Parameters {
                participants: 3,
                crashes: 3,
                recovery: false,
                ..Parameters::default()
            },
        )
        .in_tier(Tier::Deep),
    ]
}
