//! When a server responds to a client (§8; thesis §6.4).

use quorate::protocol::{Input, ProcessSet};
use quorate::raft::{Entry, Output, Proposal, Request, State, StateMachine, Ticket};

use super::lease::reads_by_lease;
use super::replication::{entries_after, reported};
use super::{Step, is_quorum, leader};

/// A response to a round that began before a read may predate that read, so it confirms nothing.
pub fn confirms_reads<M: StateMachine>(step: &Step<'_, M>, first_voters: ProcessSet) -> bool {
    let Some(before) = leader(step.before) else {
        return answered(step).next().is_none();
    };
    if reads_by_lease(step, first_voters) {
        return true;
    }
    let pending = leader(step.after).into_iter().flat_map(|it| &it.reads);
    let mut new = pending.filter(|it| !before.reads.contains(it));
    let waits = new.all(|it| it.round > before.round);

    waits
        && answered(step).all(|ticket| {
            let mut pending = before.reads.iter();
            let pending = pending.find(|it| it.reads.iter().any(|(own, _)| *own == ticket));
            let round = pending.map_or(before.round + 1, |it| it.round);
            let confirms = |server| server == step.process || reported(step, server).round >= round;
            step.after.commit >= before.first && is_quorum(step, first_voters, confirms)
        })
}

fn answered<'a, M: StateMachine>(step: &Step<'a, M>) -> impl Iterator<Item = Ticket> + use<'a, M> {
    step.outputs().filter_map(|output| match output {
        Output::Answered { ticket, .. } => Some(*ticket),
        _ => None,
    })
}

pub fn replies_on_commit<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let committed = || {
        let entries = entries_after(&step.after.log, step.before.commit);
        entries.take_while(|(position, _)| position.index <= step.after.commit)
    };
    step.outputs().all(|output| match output {
        Output::Opened { ticket, session } => committed().any(|(position, entry)| {
            position.index == *session
                && matches!(entry, Entry::OpenSession { ticket: own, .. } if own == ticket)
        }),
        Output::Replied { origin, .. } | Output::Ended { origin } => committed().any(
            |(_, entry)| matches!(entry, Entry::Command { origin: Some(own), .. } if own == origin),
        ),
        _ => true,
    })
}

/// The models' clients retry, which would hide a dropped request from the goals of liveness.
pub fn drops_no_request<M: StateMachine>(step: &Step<'_, M>) -> bool {
    if step.before.alarm.is_some() {
        return true;
    }
    let (mut open_reads, mut open_proposals) = (pending_reads(step.before), 0);
    if let Input::Submit(request) = step.input {
        open_reads += reads_in(request);
        open_proposals += proposals_in(request);
    }
    let mut settled_reads = pending_reads(step.after) + answered(step).count();
    let (old, new) = (step.before.log.last(), step.after.log.last());
    let mut settled_proposals = new.index.saturating_sub(old.index) as usize;
    for output in step.outputs() {
        if let Output::Refused { request, .. } = output {
            settled_reads += reads_in(request);
            settled_proposals += proposals_in(request);
        }
    }
    settled_reads == open_reads && settled_proposals >= open_proposals
}

fn pending_reads<M: StateMachine>(state: &State<M>) -> usize {
    let rounds = leader(state).into_iter().flat_map(|it| &it.reads);
    rounds.map(|it| it.reads.len()).sum()
}

fn reads_in<M: StateMachine>(request: &Request<M>) -> usize {
    match request {
        Request::Read(reads) => reads.len(),
        _ => 0,
    }
}

/// A membership change does not count, because a leader ignores one that is already in effect.
fn proposals_in<M: StateMachine>(request: &Request<M>) -> usize {
    let Request::Propose(proposals) = request else {
        return 0;
    };
    let is_change = |proposal: &Proposal<M::Command>| match proposal {
        Proposal::Command { command, .. } => M::membership_in(command).is_some(),
        Proposal::OpenSession { .. } => false,
    };
    proposals.iter().filter(|it| !is_change(it)).count()
}
