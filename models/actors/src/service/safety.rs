//! The invariants of the service. `log_invariants.rs` adds those of each log.

use std::cmp::Reverse;

use itertools::Itertools;
use quorate::replicated_log::{Alarm, Applied, Chunk, ClientId, Entry, Index};
use quorate_actors::alarms::{self, NO_ALARM};
use quorate_checker::panics::with_place;
use quorate_checker::{ModelCheck, Running};
use stateright::actor::Id;

use super::Model;
use super::history::Record;
use super::logs::Log;
use super::machine::{Machine, Replicated};
use super::participant::Participant;
use super::quorums::{Changes, Seat, missing_quorum};
use super::scenario::Scenario;
use super::state::State;
use super::view::View;

const REPLICAS_AGREE: &str = "replicas agree";
const QUORUMS_DECIDE: &str = "only quorums decide";
const AT_MOST_ONCE: &str = "applied at most once";
const KEEPS_SESSIONS: &str = "no session is lost";
const NO_PANICS: &str = "no server panics";

/// `prefix` is the index at which all logs end initially.
pub fn add_invariants<L: Log, H: Record<L>>(
    check: ModelCheck<Model<L, H>>,
    scenario: &Scenario,
    prefix: Index,
) -> ModelCheck<Model<L, H>> {
    let changes = Changes::of(scenario);
    let mut check = check
        .invariant("linearizable", |it| it.history(H::is_linearizable))
        .describe_violation(AT_MOST_ONCE, says("A server has applied one request's command twice."))
        .invariant(AT_MOST_ONCE, |it| {
            it.each_actor(applies_at_most_once, |holds, _| *holds)
        })
        .invariant(REPLICAS_AGREE, |it| {
            it.each_pair(replica, |one, other| difference(one, other).is_none())
        })
        .describe_violation(REPLICAS_AGREE, describe_difference)
        .describe_violation(KEEPS_SESSIONS, says("A session has ended or lost its last reply, although the limit on sessions did not require that."))
        .invariant(KEEPS_SESSIONS, |it| {
            it.jointly(newest_session, move |all, history| {
                ends_only_beyond_the_limit(all, history.newest_ended(), prefix)
            })
            .each_actor(keeps_sessions, |holds, _| *holds)
        })
        .invariant(QUORUMS_DECIDE, |it| {
            it.jointly(
                move |state| Seat::of(state, changes),
                move |all, _| missing_quorum(all, changes).is_none(),
            )
        })
        .describe_violation(QUORUMS_DECIDE, move |all| {
            let seats = all.iter().map(|(_, it)| Seat::of(it, changes)).collect_vec();
            let missing = missing_quorum(&seats.iter().collect_vec(), changes);
            missing.iter().map(|it| it.in_words::<L>()).collect()
        });
    // A crash may otherwise lose a term or a snapshot that is not synced yet.
    if scenario.lost_writes.is_none() {
        check = check.every_change("terms and snapshots only advance", only_advances);
    }
    check
        .invariant(NO_ALARM, |it| {
            it.each_actor(alarm, |alarm, _| alarm.is_none())
        })
        .describe_violation(NO_ALARM, |all| alarms::describe(all, alarm))
}

pub fn forbid_panics<L: Log, H: Record<L>>(
    check: ModelCheck<Model<L, H>>,
) -> ModelCheck<Model<L, H>> {
    check
        .describe_violation(NO_PANICS, describe_panics)
        .invariant(NO_PANICS, |it| {
            it.each_actor(
                |state| !matches!(state, State::Panicked(_)),
                |holds, _| *holds,
            )
        })
}

/// A description of a violation that is the same in every run.
pub fn says<S>(sentence: &'static str) -> impl Fn(&[(Id, &S)]) -> Vec<String> {
    move |_| vec![sentence.to_owned()]
}

fn describe_panics<L: Log>(all: &Running<'_, Participant<L>>) -> Vec<String> {
    let mut lines = Vec::new();
    for (id, state) in all {
        if let State::Panicked(message) = state {
            let number = usize::from(*id) + 1;
            lines.push(format!("Server {number} panicked: {}", with_place(message)));
        }
    }
    lines
}

fn alarm<L: Log>(state: &State<L>) -> Option<Alarm> {
    L::alarm(state.protocol()?)
}

fn applies_at_most_once<L: Log>(state: &State<L>) -> bool {
    state
        .server()
        .is_none_or(|it| !it.audited().tickets.has_repeated)
}

/// This holds across restarts too.
fn only_advances<L: Log>(before: &State<L>, after: &State<L>) -> bool {
    let (Some(before), Some(after)) = (before.server(), after.server()) else {
        return true;
    };
    before.term <= after.term && before.compacted() <= after.compacted()
}

// Replicas

#[derive(Debug, Hash, PartialEq)]
struct Replica<M: Machine> {
    commit: Index,
    applied: Applied<Replicated<M>>,
}

fn replica<L: Log>(state: &State<L>) -> Option<Replica<L::Machine>> {
    let server = state.server()?;
    Some(Replica {
        commit: server.commit,
        applied: server.applied.clone(),
    })
}

/// A part of the replicated state.
enum Part {
    Commands,
    Machine,
    Members,
    Sessions,
}

/// Equal commit indexes imply equal machines, sessions and members. A server that is behind has
/// applied a prefix of the other's commands. Returns the first part for which that is false.
fn difference<M: Machine>(one: &Option<Replica<M>>, other: &Option<Replica<M>>) -> Option<Part> {
    let (one, other) = (one.as_ref()?, other.as_ref()?);
    let (own, others) = (&one.applied.machine, &other.applied.machine);
    if one.commit != other.commit {
        let is_prefix = own.machine.tickets.is_prefix_of(&others.machine.tickets);
        return (one.commit < other.commit && !is_prefix).then_some(Part::Commands);
    }
    if own.machine.tickets != others.machine.tickets {
        Some(Part::Commands)
    } else if own.machine != others.machine {
        Some(Part::Machine)
    } else if own != others {
        Some(Part::Members)
    } else if one.applied != other.applied {
        Some(Part::Sessions)
    } else {
        None
    }
}

fn describe_difference<L: Log>(all: &Running<'_, Participant<L>>) -> Vec<String> {
    let replicas = all
        .iter()
        .map(|(id, it)| (usize::from(*id) + 1, replica(it)))
        .collect_vec();
    for (one, other) in replicas.iter().cartesian_product(&replicas) {
        let Some(part) = difference(&one.1, &other.1) else {
            continue;
        };
        let line = |(number, replica): &(usize, Option<Replica<L::Machine>>)| {
            let Replica { commit, applied } = replica.as_ref()?;
            let value = match part {
                Part::Commands => format!(
                    "the commands of the requests {:?}",
                    applied.machine.machine.tickets
                ),
                Part::Machine => format!("the machine {:?}", applied.machine.machine.machine),
                Part::Members => match applied.machine.membership {
                    Some(membership) => format!("the membership {membership:?}"),
                    None => "the first membership".to_owned(),
                },
                Part::Sessions => {
                    format!("the sessions {:?}", Vec::from_iter(applied.sessions.iter()))
                }
            };
            Some(format!(
                "At {} {commit}, server {number} has {value}.",
                L::POSITION
            ))
        };
        return [one, other].into_iter().filter_map(line).collect();
    }
    Vec::new()
}

// Sessions

/// An unknown outcome is always linearizable, so a lost session needs a condition of its own. The
/// first sessions just fit the limit, so only a newer session from after the prefix can end one.
fn ends_only_beyond_the_limit(newest: &[&Index], ended: Option<Index>, prefix: Index) -> bool {
    ended.is_none_or(|session| newest.iter().any(|it| **it > session.max(prefix)))
}

/// The highest session id that a server has applied or logged.
fn newest_session<L: Log>(state: &State<L>) -> Index {
    let Some(server) = state.server() else {
        return 0;
    };
    let mut newest = server
        .applied
        .sessions
        .iter()
        .last()
        .map_or(0, |(id, _)| id);
    for (position, entry) in &server.entries {
        if let Entry::OpenSession { .. } = entry {
            newest = position.index;
        }
    }
    newest
}

/// A session stays open, with its last reply, until it is evicted.
fn keeps_sessions<L: Log>(state: &State<L>) -> bool {
    let Some(server) = state.server() else {
        return true;
    };
    let mut sessions = server.applied.sessions.iter();
    if sessions.any(|(_, it)| it.sequence > 0 && it.reply.is_none()) {
        return false;
    }
    let open: Vec<Index> = server.applied.sessions.iter().map(|(id, _)| id).collect();
    expected_sessions(&server)
        .iter()
        .all(|it| open.contains(&it.id))
}

struct Session {
    id: Index,
    client: ClientId,
    used: Index,
}

/// The sessions that must be open, according to the snapshot and the committed entries.
fn expected_sessions<M: Machine>(server: &View<'_, M>) -> Vec<Session> {
    let mut open = Vec::new();
    if let Some(Chunk::Sessions(sessions)) = server.chunks().first() {
        open.extend(sessions.iter().map(|(id, session)| Session {
            id,
            client: session.client,
            used: session.used,
        }));
    }
    for (position, entry) in server.committed() {
        match *entry {
            Entry::OpenSession {
                client,
                sessions_max,
                ..
            } => {
                open.push(Session {
                    id: position.index,
                    client,
                    used: position.index,
                });
                while open.len() as u64 > sessions_max {
                    open.remove(next_evicted(&open));
                }
            }
            Entry::Command {
                origin: Some(origin),
                ..
            } => {
                let mut all = open.iter_mut();
                if let Some(session) =
                    all.find(|it| (it.id, it.client) == (origin.session, origin.client))
                {
                    session.used = position.index;
                }
            }
            _ => {}
        }
    }
    open
}

/// The least recently used session of the clients that have the most. This is the policy for limits
/// below eight, which evict no more sessions than they must.
fn next_evicted(open: &[Session]) -> usize {
    let held = |client: ClientId| open.iter().filter(|it| it.client == client).count();
    open.iter()
        .position_max_by_key(|it| (held(it.client), Reverse(it.used)))
        .expect("the limit is exceeded")
}
