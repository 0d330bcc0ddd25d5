//! Explains the abbreviations in a model's counterexamples.

use crate::selection::Model;

const IN_FLIGHT: &str = "a message stays in flight after its delivery, because it may arrive again";

const TWO_PHASE_COMMIT: &str = "t1.2 is the second transaction since the coordinator's first start";

const PAXOS: &str = "b2.0 is the ballot of proposer 0 in round 2";

const RAFT: &str =
    "2.3 is the entry of term 2 at index 3, and [2:1] is a log with command 1 from term 2";

const MULTI_PAXOS: &str = "[2:1] is a log with a vote for command 1 in ballot 2";

const SERVICE: [&str; 3] = [
    "a log begins with “..” and the end of its snapshot",
    "2#1 is the first command of session 2, and 5 (v1) is the value 5 at version 1",
    "the timers Silence and LateSilence fire if a follower has not heard from its leader",
];

/// `is_verbose` says whether the counterexample shows the messages in flight.
pub fn of(model: &Model, is_verbose: bool) -> Vec<&'static str> {
    let has_clients = model.scenario().is_some();
    let mut lines = match model {
        Model::TwoPhaseCommit(_) => vec![TWO_PHASE_COMMIT],
        Model::Paxos(_) => vec![PAXOS],
        Model::Raft(_) => vec![RAFT],
        Model::MultiPaxos(_) => vec![MULTI_PAXOS],
    };
    if has_clients {
        lines.extend(SERVICE);
    }
    if is_verbose {
        lines.push(IN_FLIGHT);
    }
    lines
}
