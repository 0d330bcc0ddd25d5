//! The properties in Figure 3 of the Raft paper, and supporting invariants, for any state machine.

use std::collections::BTreeMap;

use quorate::protocol::{ProcessId, ProcessSet, Protocol};
use quorate::raft::{
    Durable, Entries, Entry, Index, Leader, Log, Message, Output, Position, Role, State,
    StateMachine, Term,
};
use quorate_system::{Envelope, Process};

/// A correct or mutated Raft that replicates the state machine `M`.
pub(crate) trait RaftOf<M: StateMachine>:
    Protocol<State = State<M>, Durable = Durable<M>>
{
}
impl<M: StateMachine, P: Protocol<State = State<M>, Durable = Durable<M>>> RaftOf<M> for P {}

/// `committed[index][entry_term]` is the earliest term in which a server committed the log entry
/// with that index and term. In a correct run, each index has just one `entry_term`.
pub(crate) type Committed = BTreeMap<Index, BTreeMap<Term, Term>>;

pub(crate) fn record<M: StateMachine>(
    leaders: &mut BTreeMap<Term, ProcessSet>,
    committed: &mut Committed,
    server: ProcessId,
    output: &Output<M>,
) {
    match *output {
        Output::Leads { term } => leaders.entry(term).or_default().insert(server),
        Output::Committed {
            by,
            term,
            first,
            last,
        } => {
            for index in first..=last {
                let lowest = committed
                    .entry(index)
                    .or_default()
                    .entry(term)
                    .or_insert(by);
                *lowest = by.min(*lowest);
            }
        }
        _ => {}
    }
}

pub(crate) fn entries<C>(log: &Log<C>) -> impl Iterator<Item = (Index, Term, &Entry<C>)> {
    (log.before().index + 1..)
        .zip(log.entries())
        .map(|(index, (term, entry))| (index, term, entry))
}

/// Pairs each entry with its index and term. The first entry directly follows `previous`.
pub(crate) fn indexed<C>(
    previous: Position,
    entries: &Entries<C>,
) -> impl Iterator<Item = (Index, Term, &Entry<C>)> {
    let batches = entries.batches();
    let all = batches.flat_map(|batch| batch.iter().map(|entry| (batch.term(), entry)));
    (previous.index + 1..)
        .zip(all)
        .map(|(index, (term, entry))| (index, term, entry))
}

/// Whether `log` contains every entry of `other`, ignoring compacted entries.
fn extends<C: Eq>(log: &Log<C>, other: &Log<C>) -> bool {
    let mut known = entries(log);
    let mut wanted = entries(other).filter(|(index, ..)| *index > log.before().index);
    wanted.all(|wanted| known.any(|known| known == wanted))
}

/// The states of two processes, if both are up.
pub(crate) fn both<'a, M: StateMachine, P: RaftOf<M>>(
    one: &'a Process<P>,
    other: &'a Process<P>,
) -> Option<(&'a State<M>, &'a State<M>)> {
    one.state().zip(other.state())
}

/// The state of a server, if it is up and leads.
pub(crate) fn leading<M: StateMachine, P: RaftOf<M>>(
    process: &Process<P>,
) -> Option<(&State<M>, &Leader<M>)> {
    let knows = process.state()?;
    match &knows.role {
        Role::Leader(leader) => Some((knows, leader)),
        Role::Follower(_) | Role::PreCandidate { .. } | Role::Candidate { .. } => None,
    }
}

pub(crate) fn leaders_append<M: StateMachine, P: RaftOf<M>>(
    before: &Process<P>,
    now: &Process<P>,
) -> bool {
    let both_lead = leading(before).zip(leading(now));
    both_lead.is_none_or(|((before, _), (now, _))| {
        before.term != now.term || extends(&now.log, &before.log)
    })
}

/// The log of a server: in its memory, or on its disk if it is down.
pub(crate) fn log<M: StateMachine, P: RaftOf<M>>(process: &Process<P>) -> &Log<M::Command> {
    process
        .state()
        .map_or(&process.durable.log, |knows| &knows.log)
}

pub(crate) fn logs_match<M: StateMachine, P: RaftOf<M>>(
    one: &Process<P>,
    other: &Process<P>,
) -> bool {
    match_up(log(one), log(other))
}

pub(crate) fn log_terms_grow<M: StateMachine, P: RaftOf<M>>(process: &Process<P>) -> bool {
    let log = log(process);
    let terms = log.entries().map(|(term, _)| term);
    std::iter::once(log.before().term).chain(terms).is_sorted()
}

/// Checks Log Matching: if two logs have the same term at an index, they are identical up to that
/// index. So once the logs have diverged, their terms must differ at every index. Compacted entries
/// are ignored.
fn match_up<C: Eq>(one: &Log<C>, other: &Log<C>) -> bool {
    let compacted = one.before().index.max(other.before().index);
    let behind = |log| entries(log).skip_while(move |(index, ..)| *index <= compacted);
    let common = behind(one).zip(behind(other));
    let mut diverged = common.skip_while(|(one, other)| one == other);
    diverged.all(|((_, one, _), (_, other, _))| one != other)
}

pub(crate) fn leaders_are_complete<M: StateMachine, P: RaftOf<M>>(
    process: &Process<P>,
    committed: &Committed,
) -> bool {
    leading(process).is_none_or(|(leader, _)| {
        committed.iter().all(|(index, terms)| {
            let mut earlier = terms.iter().filter(|(_, by)| **by < leader.term);
            earlier.all(|(term, _)| {
                *index < leader.log.before().index || leader.log.term(*index) == Some(*term)
            })
        })
    })
}

pub(crate) fn replicas_agree<M: StateMachine, P: RaftOf<M>>(
    one: &Process<P>,
    other: &Process<P>,
) -> bool {
    both(one, other)
        .is_none_or(|(one, other)| one.commit != other.commit || one.applied == other.applied)
}

pub(crate) fn terms_grow<M: StateMachine, P: RaftOf<M>>(
    before: &Process<P>,
    now: &Process<P>,
) -> bool {
    now.durable.term >= before.durable.term
        && both(before, now).is_none_or(|(before, now)| now.term >= before.term)
}

pub(crate) fn commits_grow<M: StateMachine, P: RaftOf<M>>(
    before: &Process<P>,
    now: &Process<P>,
) -> bool {
    both(before, now).is_none_or(|(before, now)| now.commit >= before.commit)
}

pub(crate) fn answers_are_durable<M: StateMachine, P: RaftOf<M>>(
    envelope: &Envelope<Message<M>>,
    sender: &Process<P>,
    _: &Process<P>,
) -> bool {
    let durable = &sender.durable;
    match &envelope.message {
        Message::Vote {
            term,
            granted: true,
        } => {
            durable.term > *term || durable.term == *term && durable.voted_for == Some(envelope.to)
        }
        // Check the log only if the sender is still in `term`, because a later leader may have
        // replaced the acknowledged entries.
        Message::Appended { term, matched, .. } => {
            durable.term > *term || durable.term == *term && durable.log.last().index >= *matched
        }
        message => durable.term >= message.term(),
    }
}

pub(crate) fn is_vote_split<M: StateMachine, P: RaftOf<M>>(
    one: &Process<P>,
    other: &Process<P>,
) -> bool {
    let campaigns = |knows: &State<M>| matches!(knows.role, Role::Candidate { .. });
    both(one, other)
        .is_some_and(|(one, other)| campaigns(one) && campaigns(other) && one.term == other.term)
}

pub(crate) fn two_lead<M: StateMachine, P: RaftOf<M>>(
    one: &Process<P>,
    other: &Process<P>,
) -> bool {
    leading(one).is_some() && leading(other).is_some()
}

pub(crate) fn an_entry_is_overwritten<M: StateMachine, P: RaftOf<M>>(
    before: &Process<P>,
    now: &Process<P>,
) -> bool {
    both(before, now).is_some_and(|(before, now)| {
        let common = before.log.last().index.min(now.log.last().index);
        (before.log.before().index.max(now.log.before().index) + 1..=common)
            .any(|index| before.log.term(index) != now.log.term(index))
    })
}
