//! Step properties of phase 2: what a leader sends, how it tracks its followers' progress, and when
//! it answers reads.

use itertools::Itertools;
use quorate::multi_paxos::{Leader, Message, Slot};
use quorate::protocol::{Input, ProcessId};
use quorate::replicated_log::{
    Output, PendingReads, Progress, Register, Request, Sending, StateMachine, Ticket, is_probe,
};

use super::{Step, current_from, has_value, in_ballot, indexed, is_quorum, leader, responses};

/// The highest slot and the highest heartbeat round that `server` has acknowledged to the leader,
/// up to and including `step`.
pub(super) fn reported(step: &Step<'_>, server: ProcessId) -> (Slot, u64) {
    let Some(leader) = in_ballot(step).and_then(leader) else {
        return (0, 0);
    };
    let Progress { matched, round, .. } = leader.progress[server];
    match (step.input, current_from(step, server)) {
        (Input::Durable(slot), _) if server == step.process => {
            (leader.durable.max(*slot), u64::MAX)
        }
        _ if server == step.process => (leader.durable, u64::MAX),
        (
            _,
            Some(Message::Accepted {
                through,
                round: echoed,
                ..
            }),
        ) => (matched.max(*through), round.max(*echoed)),
        (
            _,
            Some(Message::Missing { round: echoed, .. } | Message::Received { round: echoed, .. }),
        ) => (matched, round.max(*echoed)),
        _ => (matched, round),
    }
}

pub(super) fn sends_what_it_has(step: &Step<'_>) -> bool {
    let (state, log) = (step.after, &step.after.log);
    let is_round = |round: &u64| leader(state).is_some_and(|it| it.round == *round);
    step.sent().all(|(_, message)| match message {
        Message::Accept {
            after,
            entries,
            commit,
            round,
            ..
        } => {
            let is_own = |vote: (_, _, _)| vote.1 == state.promised && has_value(log, vote);
            is_round(round)
                && *commit <= state.commit
                && (*after <= log.last() || is_probe(*after))
                && indexed(*after, entries).all(is_own)
        }
        Message::Commit { commit, .. } => *commit <= state.commit,
        Message::Install { round, .. } => is_round(round),
        _ => true,
    })
}

pub(super) fn tracks_reports(step: &Step<'_>) -> bool {
    let Some(own) = leader(step.after) else {
        return true;
    };
    let earlier = in_ballot(step).and_then(leader);
    let was_heard = |server| {
        current_from(step, server).is_some() || earlier.is_some_and(|it| it.heard.contains(server))
    };
    let is_true = |(server, progress): (ProcessId, &Progress<Register>)| {
        let (matched, round) = reported(step, server);
        server == step.process
            || progress.matched <= matched
                && progress.round <= round
                && has_ordered_window(progress, step.after.log.last())
    };
    (0..).map(ProcessId).zip(&own.progress).all(is_true)
        && own.durable <= reported(step, step.process).0.max(step.after.commit)
        && own.heard.iter().all(was_heard)
}

/// True if the batches in flight to a follower end at increasing slots between `matched` and
/// `next`. Also, `next` must be at most one past `last`, the last slot of the leader's log.
fn has_ordered_window(progress: &Progress<Register>, last: Slot) -> bool {
    let in_flight = match &progress.sending {
        Sending::Pipeline { in_flight } => Some(in_flight),
        Sending::Probe | Sending::Snapshot(_) => None,
    };
    let ends = in_flight.into_iter().flatten().map(|(end, _)| *end);
    let all = [progress.matched]
        .into_iter()
        .chain(ends)
        .chain([progress.next]);
    progress.next <= last + 1 && all.tuple_windows().all(|(one, next)| one < next)
}

fn pending(
    leader: Option<&Leader<Register>>,
) -> impl Iterator<Item = (Ticket, &PendingReads<Register>)> {
    let all = leader.into_iter().flat_map(|it| &it.reads);
    all.flat_map(|it| it.reads.iter().map(move |(ticket, ())| (*ticket, it)))
}

pub(super) fn confirms_reads(step: &Step<'_>, servers: u16) -> bool {
    let (before, after) = (step.before, step.after);
    let (old, new) = (leader(before), leader(after));
    let submitted = match step.input {
        Input::Submit(Request::Read(reads)) => &reads[..],
        _ => &[],
    };
    // The heartbeat round and the commit index that a new read must wait for.
    let fresh = old.map_or((0, 0), |it| (it.round + 1, before.commit.max(it.recovered)));
    let waiting = pending(old).map(|(ticket, it)| (ticket, (it.round, it.index)));
    let mut all = waiting.chain(submitted.iter().map(|(ticket, ())| (*ticket, fresh)));
    let answer = |ticket| {
        responses(step).find_map(|output| match output {
            Output::Answered { ticket: own, reply } if *own == ticket => Some(*reply),
            _ => None,
        })
    };
    let is_refused = |ticket| {
        responses(step).any(|output| {
            matches!(output, Output::Refused { request: Request::Read(reads), .. }
                if reads.contains(&(ticket, ())))
        })
    };
    all.all(|(ticket, (round, slot))| match answer(ticket) {
        Some(reply) => {
            is_quorum(servers, |server| reported(step, server).1 >= round)
                && after.commit >= slot
                && reply == after.applied.machine.query(&())
        }
        None => {
            let mut kept = pending(new).filter(|_| in_ballot(step).is_some());
            kept.any(|(own, it)| own == ticket && it.round >= round && it.index >= slot)
                || is_refused(ticket)
        }
    })
}
