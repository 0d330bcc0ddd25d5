//! Detects whether a step exercises a replicated-log feature, such as compaction or pre-vote. The
//! feature names come from the models' `features.txt` files.

use itertools::Itertools;
use quorate::replicated_log::{Entry, Sending, StateMachine};

use super::LogState;
use super::situations::{campaigns_after_pre_votes, installs, waits_for_window};

/// Whether a server's step from `before` to `state` exercises `feature`, such as compaction.
/// Returns `false` for features that depend on the concrete type of `M`. The caller must detect
/// those.
pub(crate) fn is_exercised<M: StateMachine, S: LogState<M>>(
    feature: &str,
    before: &S,
    state: &S,
) -> bool {
    let (before, now) = (&before.replica(), &state.replica());
    let mut sessions = now.applied.sessions.iter().map(|(_, session)| session);
    match feature {
        "retries" => !(state.entries().iter().filter(|it| ***it != Entry::NoOp)).all_unique(),
        "sequence" => sessions.any(|session| session.sequence > 1),
        "two-reads" => now.leading.as_ref().is_some_and(|it| it.reads.len() > 1),
        "marks" => now.marked > before.marked,
        "compaction" => now.snapshot.is_some() && now.compacted > before.compacted,
        "two-snapshots" => {
            (now.progress()).any(|it| matches!(it.sending, Sending::Snapshot(_)))
                && before.snapshot.is_some()
                && before.snapshot != now.snapshot
        }
        "install" => installs(before, now),
        "late-compaction" => (before.taken.iter()).any(|it| it.last.index == now.compacted),
        "tail" => now.begin < now.compacted,
        "pre-vote" => campaigns_after_pre_votes(before, now),
        "check-quorum" => {
            before.leading.iter().any(|it| !it.heard.is_empty())
                && now.leading.iter().all(|it| it.heard.is_empty())
        }
        "flow-control" => waits_for_window(now),
        _ => false,
    }
}
