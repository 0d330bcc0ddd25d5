//! The bugs of Multi-Paxos that change a step's input, state or effects, or what a restart recovers.

use quorate::multi_paxos::{Durable, Log, Message, Output, Record, Role, State};
use quorate::protocol::{DiskState, Effect, Input, ProcessId};
use quorate::replicated_log::{
    self, Batch, Entries, Entry, Request, Sending, StateMachine, Timer, is_probe,
};

use crate::mutants::MultiPaxos;

type Effects<M> = Vec<Effect<MultiPaxos<M>>>;

/// An acceptor that has compacted the requested slots reports that it has no votes.
pub fn reports_nothing_compacted<M: StateMachine>(
    _: &State<M>,
    _: &State<M>,
    all: Effects<M>,
) -> Effects<M> {
    instead(all, |message| match *message {
        Message::Compacted { ballot, .. } => Some(Message::Promise {
            ballot,
            after: 0,
            votes: Entries::default(),
            last: 0,
        }),
        _ => None,
    })
}

/// A `Promise` carries the log's first votes instead of the votes for the requested slots.
pub fn reports_from_the_start<M: StateMachine>(
    _: &State<M>,
    now: &State<M>,
    mut all: Effects<M>,
) -> Effects<M> {
    for effect in &mut all {
        if let Effect::Send { message, .. } = effect
            && let Message::Promise { votes, .. } = message
        {
            let first = now.log.votes().take(votes.len());
            *votes = (first.map(|(_, ballot, it)| Batch::new(ballot, vec![it.clone()]))).collect();
        }
    }
    all
}

pub fn acknowledges_gaps<M: StateMachine>(
    _: &State<M>,
    _: &State<M>,
    all: Effects<M>,
) -> Effects<M> {
    instead(all, |message| match *message {
        Message::Missing {
            ballot,
            after,
            round,
            ..
        } => Some(Message::Accepted {
            ballot,
            through: after,
            round,
        }),
        _ => None,
    })
}

pub fn sends_no_ops<M: StateMachine>(
    _: &State<M>,
    _: &State<M>,
    mut all: Effects<M>,
) -> Effects<M> {
    for effect in &mut all {
        if let Effect::Send { message, .. } = effect
            && let Message::Accept {
                ballot, entries, ..
            } = message
            && !entries.is_empty()
        {
            *entries = Batch::new(*ballot, vec![Entry::NoOp; entries.len()]).into();
        }
    }
    all
}

fn is_a_probe<M: StateMachine>(message: &Message<M>) -> bool {
    matches!(message, Message::Accept { after, entries, .. } if is_probe(*after) && entries.is_empty())
}

pub fn never_probes<M: StateMachine>(
    _: &State<M>,
    _: &State<M>,
    mut all: Effects<M>,
) -> Effects<M> {
    all.retain(|it| !matches!(it, Effect::Send { message, .. } if is_a_probe(message)));
    all
}

pub fn resends_without_asking<M: StateMachine>(
    _: &State<M>,
    now: &State<M>,
    mut all: Effects<M>,
) -> Effects<M> {
    for effect in &mut all {
        if let (Effect::Send { to, message }, Role::Leader(leader)) = (effect, &now.role)
            && let (true, Sending::Snapshot(sent)) =
                (is_a_probe(message), &leader.progress[*to].sending)
            && let Some(part) = sent.snapshot.part(sent.received)
        {
            let (ballot, round) = (now.promised, leader.round);
            *message = Message::Install {
                ballot,
                part,
                round,
            };
        }
    }
    all
}

/// A restarting server drops the votes at the end of its log if their ballots are lower than
/// an earlier slot's ballot. This imitates Raft, where terms never decrease along the log.
pub fn truncates<M: StateMachine>(_: ProcessId, disk: &mut Durable<M>) {
    let highest = disk.log.votes().map(|(_, ballot, _)| ballot).max();
    let records = std::mem::take(disk).records();
    for mut record in records {
        if let Record::Accepted { entries, .. } = &mut record {
            let mut batches: Vec<_> = entries.batches().cloned().collect();
            while batches.pop_if(|it| Some(it.term()) < highest).is_some() {}
            *entries = batches.into_iter().collect();
        }
        disk.apply(&record);
    }
}

/// A restarting server drops its whole log if it has a snapshot. This imitates Raft, which
/// discards a log that conflicts with a snapshot.
pub fn drops_later_votes<M: StateMachine>(_: ProcessId, disk: &mut Durable<M>) {
    let has_snapshot = disk.snapshot.is_some();
    for record in std::mem::take(disk).records() {
        if !(has_snapshot && matches!(record, Record::Accepted { .. })) {
            disk.apply(&record);
        }
    }
}

pub fn names_one_vote_more<M: StateMachine>(
    _: &State<M>,
    _: &State<M>,
    all: Effects<M>,
) -> Effects<M> {
    instead(all, |message| match *message {
        Message::PrepareHolding { ballot, mut held } => {
            held.through += 1;
            Some(Message::PrepareHolding { ballot, held })
        }
        _ => None,
    })
}

pub fn rejection_restarts_timer<M: StateMachine>(
    _: &State<M>,
    now: &State<M>,
    mut all: Effects<M>,
) -> Effects<M> {
    let is_rejection = |it: &_| {
        matches!(
            it,
            Effect::Send {
                message: Message::Rejected { .. },
                ..
            }
        )
    };
    if all.iter().any(is_rejection) && !matches!(now.role, Role::Leader(_)) {
        all.push(Effect::SetTimer(Timer::Election));
    }
    all
}

/// The snapshot's record replaces all others, including the promise.
pub fn forgets_promise<M: StateMachine>(_: ProcessId, disk: &mut Durable<M>) {
    if disk.snapshot.is_some() {
        disk.promised = 0;
    }
}

pub fn erases_votes<M: StateMachine>(server: &mut State<M>, input: &mut Input<MultiPaxos<M>>) {
    if let Input::Receive { message, .. } = input
        && let Message::Prepare { .. } | Message::PrepareHolding { .. } = message
        && message.ballot() > server.promised
        && server.commit == server.log.before()
    {
        let mut disk = Durable::<M>::default();
        if let Some(snapshot) = &server.snapshot {
            disk.apply(&Record::Snapshot(snapshot.clone()));
        }
        server.log = disk.log;
    }
}

pub fn forgets_own_votes<M: StateMachine>(server: &mut State<M>, _: &mut Input<MultiPaxos<M>>) {
    if let Role::Candidate(candidate) = &mut server.role
        && server.commit == 0
    {
        candidate.adopted = Log::default();
    }
}

pub fn keep_alive_is_a_promise<M: StateMachine>(
    server: &mut State<M>,
    input: &mut Input<MultiPaxos<M>>,
) {
    if let Input::Receive { message, .. } = input
        && let Message::Promising { ballot } = *message
    {
        *message = Message::Promise {
            ballot,
            after: server.commit,
            votes: Entries::default(),
            last: server.commit,
        };
    }
}

pub fn counts_messages_twice<M: StateMachine>(server: &mut State<M>, _: &mut Input<MultiPaxos<M>>) {
    let Role::Leader(leader) = &mut server.role else {
        return;
    };
    for follower in (0..).map(ProcessId).take(leader.progress.iter().len()) {
        if let Sending::Pipeline { in_flight } = &mut leader.progress[follower].sending {
            in_flight.extend(in_flight.clone());
        }
    }
}

pub fn drops_reads<M: StateMachine>(_: &State<M>, _: &State<M>, mut all: Effects<M>) -> Effects<M> {
    all.retain(|effect| {
        !matches!(
            effect,
            Effect::Emit(Output::Common(replicated_log::Output::Refused {
                request: Request::Read(_),
                ..
            }))
        )
    });
    all
}

pub fn skips_a_chunk<M: StateMachine>(
    _: &State<M>,
    _: &State<M>,
    mut all: Effects<M>,
) -> Effects<M> {
    for effect in &mut all {
        if let Effect::Send { message, .. } = effect
            && let Message::Received { next, .. } = message
        {
            *next += 1;
        }
    }
    all
}

/// Replaces each message for which `other` returns one.
fn instead<M: StateMachine>(
    mut all: Effects<M>,
    other: impl Fn(&Message<M>) -> Option<Message<M>>,
) -> Effects<M> {
    for effect in &mut all {
        if let Effect::Send { message, .. } = effect
            && let Some(other) = other(message)
        {
            *message = other;
        }
    }
    all
}
