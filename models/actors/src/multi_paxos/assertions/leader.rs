//! Assertions about phase 2: what a leader sends, how it tracks its followers' progress, and when
//! it answers reads.

use itertools::Itertools;
use quorate::multi_paxos::{Leader, Message, Slot};
use quorate::protocol::{Input, ProcessId};
use quorate::replicated_log::{Output, Progress, Request, Sending, StateMachine, Ticket, is_probe};

use super::{Step, current_from, has_value, in_ballot, indexed, is_quorum, leader, responses};

/// The highest slot and the highest heartbeat round that `server` has acknowledged to the leader,
/// up to and including `step`.
pub(super) fn reported<M: StateMachine>(step: &Step<'_, M>, server: ProcessId) -> (Slot, u64) {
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

pub(super) fn sends_what_it_has<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let (state, log) = (step.after, &step.after.log);
    let is_round = |round: &u64| leader(state).is_some_and(|it| it.round == *round);
    let is_truthful = |message: &Message<M>| match message {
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
    };
    // A node delivers a keep-alive in the leader's name while a long message is arriving.
    step.sent().all(|(_, message)| {
        if let Some((slot, value)) = message.resent_value() {
            return has_value(log, (slot, state.promised, value));
        }
        let keep_alive = message.keep_alive();
        is_truthful(message)
            && keep_alive.is_none_or(|it| it.ballot() == message.ballot() && is_truthful(&it))
    })
}

pub(super) fn tracks_reports<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let Some(own) = leader(step.after) else {
        return true;
    };
    let earlier = in_ballot(step).and_then(leader);
    let was_heard = |server| {
        current_from(step, server).is_some() || earlier.is_some_and(|it| it.heard.contains(server))
    };
    let is_true = |(server, progress): (ProcessId, &Progress<M>)| {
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
fn has_ordered_window<M: StateMachine>(progress: &Progress<M>, last: Slot) -> bool {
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

/// A read, with the heartbeat round and the commit index that it must wait for.
struct Read {
    ticket: Ticket,
    round: u64,
    slot: Slot,
}

fn pending<M: StateMachine>(leader: Option<&Leader<M>>) -> Vec<Read> {
    let mut all = Vec::new();
    for request in leader.into_iter().flat_map(|it| &it.reads) {
        all.extend(request.reads.iter().map(|(ticket, _)| Read {
            ticket: *ticket,
            round: request.round,
            slot: request.index,
        }));
    }
    all
}

/// Checks that each answer has a confirmed read, and that no read is dropped or waits for less.
///
/// A retry has the ticket of the original read, so one ticket can wait for several rounds. The
/// earliest of them justifies an answer.
pub(super) fn confirms_reads<M: StateMachine>(step: &Step<'_, M>, servers: u16) -> bool {
    let mut reads = pending(leader(step.before));
    if let Input::Submit(Request::Read(submitted)) = step.input {
        let (round, recovered) = leader(step.before).map_or((0, 0), |it| (it.round, it.recovered));
        reads.extend(submitted.iter().map(|(ticket, _)| Read {
            ticket: *ticket,
            round: round + 1,
            slot: step.before.commit.max(recovered),
        }));
    }
    let is_ready = |read: &Read| {
        step.after.commit >= read.slot
            && is_quorum(servers, |server| reported(step, server).1 >= read.round)
    };
    let mut ended = Vec::new();
    for output in responses(step) {
        match output {
            Output::Answered { ticket, .. } => {
                if !reads.iter().any(|it| it.ticket == *ticket && is_ready(it)) {
                    return false;
                }
                ended.push(*ticket);
            }
            Output::Refused {
                request: Request::Read(refused),
                ..
            } => ended.extend(refused.iter().map(|(ticket, _)| *ticket)),
            _ => {}
        }
    }
    let kept = pending(in_ballot(step).and(leader(step.after)));
    reads.iter().all(|read| {
        let is_same =
            |it: &Read| it.ticket == read.ticket && it.round >= read.round && it.slot >= read.slot;
        ended.contains(&read.ticket) || kept.iter().any(is_same)
    })
}
