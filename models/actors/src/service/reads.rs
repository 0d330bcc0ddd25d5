//! A leader answers a read as soon as it may (thesis §6.4).
//!
//! A new leader's read can be confirmed before the inherited entries are committed, so that commit
//! must answer it. The goals of liveness rarely notice if it does not, because the client's retry
//! begins another round, which answers both reads.

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::replicated_log::Membership;
use quorate_checker::ModelCheck;

use super::Model;
use super::history::Record;
use super::logs::Log;
use super::quorums::is_quorum;
use super::scenario::Scenario;
use super::state::State;

pub fn add_invariant<L: Log, H: Record<L>>(
    check: ModelCheck<Model<L, H>>,
    scenario: &Scenario,
) -> ModelCheck<Model<L, H>> {
    if scenario.count('r') == 0 {
        return check;
    }
    let voters = scenario.first_voters();
    check.every_change("a commit answers confirmed reads", move |before, after| {
        !commits_without_answering(before, after, voters)
    })
}

/// Whether a step advances a leader's commit index, and leaves a read pending that a quorum has
/// confirmed and whose index is committed.
fn commits_without_answering<L: Log>(
    before: &State<L>,
    after: &State<L>,
    first_voters: ProcessSet,
) -> bool {
    let (Some(before), Some(after)) = (before.server(), after.server()) else {
        return false;
    };
    let Some(leader) = after.leader else {
        return false;
    };
    let Some(oldest) = leader.pending_reads.front() else {
        return false;
    };
    if after.commit <= before.commit || after.commit < oldest.index {
        return false;
    }

    let mut confirming = ProcessSet::default();
    for (id, progress) in (0..).map(ProcessId).zip(leader.progress.iter()) {
        if id == after.id || progress.round >= oldest.round {
            confirming.insert(id);
        }
    }
    // The step may also append a membership. The leader may wait for a quorum of either.
    [&before, &after].into_iter().all(|server| {
        let logged = server.membership_at(server.last);
        is_quorum(confirming, logged.unwrap_or(Membership::new(first_voters)))
    })
}
