//! A client for liveness checks. Once the network is stable, the client runs one new transaction
//! that involves all running participants.

use quorate::atomic_commit::{Decision, Output, Request};
use quorate::protocol::ProcessId;
use quorate::two_phase_commit::{COORDINATOR, Coordinator, Phase, State, TransactionId};
use quorate_system::{NewWork, Process};

use super::properties::AnyTwoPhaseCommit;

type Requests = Vec<(ProcessId, Request)>;

/// The model includes the client below only if there are at most this many participants. With more,
/// the interleavings of the client's transaction would dominate the search.
pub(super) const PARTICIPANTS_MAX: u16 = 4;

/// A client that runs one transaction, which must commit. The client makes each request before the
/// next timer fires, so no timeout can abort the transaction.
pub(super) fn transaction<P: AnyTwoPhaseCommit>(property: &'static str) -> NewWork<P> {
    NewWork::new(property, |_, it| matches!(it, Output::Working(_)))
        .then(begin, |_, it| matches!(it, Output::Begun(_)))
        .then(work_or_commit, |by, it| {
            by == COORDINATOR && matches!(it, Output::Decided(_, Decision::Commit))
        })
}

fn coordinator<'a, P: AnyTwoPhaseCommit>(running: &[&'a Process<P>]) -> Option<&'a Coordinator> {
    running.iter().find_map(|it| match it.state()? {
        State::Coordinator(coordinator) => Some(coordinator),
        State::Participant(_) => None,
    })
}

/// Requests a new transaction, but only once no earlier transaction is collecting votes. Otherwise
/// an earlier transaction could commit, and the requesting client would take that commit for its
/// own.
fn begin<P: AnyTwoPhaseCommit>(running: &[&Process<P>]) -> Requests {
    let is_idle =
        |it: &Coordinator| (it.transactions.values()).all(|it| it.phase() != Phase::Voting);
    let may_begin = coordinator(running).is_some_and(is_idle);
    Vec::from_iter(may_begin.then_some((COORDINATOR, Request::Begin)))
}

fn work_or_commit<P: AnyTwoPhaseCommit>(running: &[&Process<P>]) -> Requests {
    let Some(&Coordinator { epoch, begun, .. }) = coordinator(running) else {
        return Vec::new();
    };
    let transaction = TransactionId {
        epoch,
        number: begun,
    };
    let all = running.iter().filter_map(|it| match it.state()? {
        State::Participant(own) => Some((it.id, own.statuses.contains_key(&transaction))),
        State::Coordinator(_) => None,
    });
    let idle = all.clone().filter(|(_, is_working)| !is_working);
    let mut requests: Requests = idle
        .map(|(id, _)| (id, Request::Work(transaction)))
        .collect();
    if requests.is_empty() {
        let participants = all.map(|(id, _)| id).collect();
        requests.push((
            COORDINATOR,
            Request::Commit {
                transaction,
                participants,
            },
        ));
    }
    requests
}
