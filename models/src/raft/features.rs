//! The steps that exercise each feature of `features.txt`.

use itertools::Itertools;
use quorate::raft::{Entry, Leader, Role, Sending, State, StateMachine};

/// Whether a step of a server, between these states, exercises the feature with this name. The
/// applications recognise the features that depend on the state machine.
pub(crate) fn is_exercised_with_any_machine<M: StateMachine>(
    feature: &str,
    before: &State<M>,
    now: &State<M>,
) -> bool {
    let (led, leads) = (leader(before), leader(now));
    let sending = || {
        leads
            .into_iter()
            .flat_map(|l| &l.progress)
            .map(|p| &p.sending)
    };
    let mut sessions = now.applied.sessions.iter().map(|(_, session)| session);
    let entries = now.log.entries().map(|(_, entry)| entry);
    match feature {
        "retries" => !entries.filter(|entry| **entry != Entry::NoOp).all_unique(),
        "sequence" => sessions.any(|session| session.sequence > 1),
        "two-reads" => leads.is_some_and(|leader| leader.reads.len() > 1),
        "marks" => now.log.committed() > before.log.committed(),
        "compaction" => now.snapshot.is_some() && now.log.before() > before.log.before(),
        "two-snapshots" => sending().any(|sending| {
            matches!(sending, Sending::Snapshot(_)) && before.snapshot.is_some()
                && before.snapshot != now.snapshot
        }),
        "install" => now.log.before().index > before.commit,
        "late-compaction" => {
            (before.taken.as_ref()).is_some_and(|taken| taken.last == now.log.before())
        }
        "tail" => now.log.begin() < now.log.before(),
        "pre-vote" => {
            matches!(before.role, Role::PreCandidate { .. }) && now.term > before.term
        }
        "check-quorum" => led.is_some_and(|leader| !leader.heard.is_empty())
            && leads.is_none_or(|leader| leader.heard.is_empty()),
        // An entry waits behind a message that is not yet acknowledged.
        "flow-control" => leads.is_some_and(|leader| {
            leader.progress.iter().any(|progress| {
                matches!(&progress.sending, Sending::Pipeline { in_flight } if !in_flight.is_empty())
                    && progress.next <= now.log.last().index
            })
        }),
        _ => false,
    }
}

fn leader<M: StateMachine>(state: &State<M>) -> Option<&Leader<M>> {
    match &state.role {
        Role::Leader(leader) => Some(leader),
        Role::Follower(_) | Role::PreCandidate { .. } | Role::Candidate { .. } => None,
    }
}
