//! Runs the scenario of a plan's protocol.

use crate::outcome::Outcome;
use crate::plan::Plan;
use crate::protocol::Protocol;
use crate::world::{Defects, simulate};
use crate::{ledger, paxos, raft};

/// Runs a plan on the calling thread, which must not be within a tokio runtime.
pub fn run(plan: &Plan) -> Outcome {
    run_with(plan.clone(), Defects::default())
}

/// Like [`run`], with planted bugs.
pub fn run_with(plan: Plan, mut defects: Defects) -> Outcome {
    defects.ignores_syncs |= plan.ignores_syncs;
    simulate(plan.seed, defects, async move {
        match plan.protocol {
            Protocol::Raft => raft::scenario(plan, raft::serve).await,
            Protocol::MultiPaxos => raft::scenario(plan, raft::serve_multi_paxos).await,
            Protocol::Paxos => paxos::scenario(plan).await,
            Protocol::TwoPhaseCommit => ledger::scenario(plan).await,
        }
    })
}
