//! A flawed one-page version of Raft from a textbook.
//!
//! A node that times out asks its peers for votes, one at a time. With enough votes, it becomes
//! leader and sends its whole log once.
//!
//! A node grants its vote if it has never voted and the candidate's term is newer than its own. The
//! voter does not adopt that term, and never resets its vote.
//!
//! A received log replaces the receiver's log unless the receiver's term is higher. This applies
//! even to a leader. No leader steps down, and no entry is committed.
//!
//! The textbook's version never appends a log entry, so the log properties would hold vacuously.
//! This model therefore lets clients propose commands. A leader appends each command to its log,
//! and then sends the log again.

use std::collections::BTreeSet;

use itertools::{Itertools, iproduct};
use quorate::protocol::{Effects, ProcessId};
use quorate_actors::adapter::{self, MessageOf};
use quorate_checker::check::AnyModel;
use serde::{Deserialize, Serialize};
use stateright::actor::{Envelope, Id};

use super::names::raft::{
    ANSWERS_ARE_DURABLE, COMMITS, ELECTION_SAFETY, LEADER_APPEND_ONLY, LEADS, LOG_MATCHING,
    LOG_TERMS_GROW, TERMS_GROW,
};
use super::parameters::{Parameters, Peers};
use super::{Actors, CallId, Sketch, Up, Volatile, expecting, has_few_restarts, model, named};
use crate::presentation::properties;

/// The textbook's version of Raft.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Raft {
    /// The number of nodes.
    pub nodes: u16,
    /// Whether a node's list of peers includes the node itself.
    pub peers: Peers,
}

/// A term.
pub(crate) type Term = u8;

/// A log entry. The nodes never read its term, which exists only for checking properties.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub(crate) struct Entry {
    /// The term in which a leader appended the entry.
    pub term: Term,
    /// The command.
    pub command: u8,
}

/// The role of a node.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub(crate) enum Role {
    /// The node has not campaigned yet.
    Follower,
    /// The node has campaigned.
    Candidate,
    /// The node has won an election, and leads permanently.
    Leader,
}

/// An RPC that awaits its response.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub(crate) enum Call {
    /// A call of `vote`.
    Vote {
        /// The index of the called node in the caller's list of peers.
        peer: u16,
        /// Votes so far, including the candidate's own.
        votes: u16,
    },
    /// A call of `append_entries`.
    Append {
        /// The index of the called node in the caller's list of peers.
        peer: u16,
    },
}

/// The state of a node.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub(crate) struct State {
    /// The node's role.
    pub role: Role,
    /// The term of the node's last campaign, or 0 before the first.
    pub term: Term,
    /// The candidate that the node has voted for last.
    pub voted_for: Option<ProcessId>,
    /// The node's log.
    pub log: Vec<Entry>,
    /// The RPC that awaits its response.
    pub call: Option<Call>,
    /// The id of the last RPC that the node sent.
    pub last: CallId,
}

/// An RPC request or response.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub(crate) enum Message {
    /// A call of `vote`.
    Vote(CallId, Term),
    /// The response to `vote`: whether the vote is granted.
    Voted(CallId, bool),
    /// A call of `append_entries`.
    Append(CallId, Term, Vec<Entry>),
    /// The response to `append_entries`: whether the log was replaced.
    Appended(CallId, bool),
}

/// The election timer.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub(crate) struct Election;

/// A client's command. A node accepts it only if the node is a leader and has no RPC pending.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub(crate) struct Propose(pub u8);

/// An event that a node reports to the clients.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub(crate) enum Output {
    /// The node leads this term.
    Leads(Term),
    /// The node has appended this command.
    Appended(u8),
}

type Outside<'a> = &'a mut dyn Effects<Volatile<Raft>>;

impl Raft {
    /// The node's peers, in the order in which it calls them.
    fn peers(&self, me: ProcessId) -> Vec<ProcessId> {
        let all = (0..self.nodes).map(ProcessId);
        all.filter(|peer| self.peers == Peers::All || *peer != me)
            .collect()
    }

    fn start_election(&self, me: ProcessId, state: &mut State, effects: Outside<'_>) {
        state.role = Role::Candidate;
        state.term += 1;
        state.voted_for = Some(me);
        self.ask_for_votes(me, state, 0, 1, effects);
    }

    fn ask_for_votes(
        &self,
        me: ProcessId,
        state: &mut State,
        peer: u16,
        votes: u16,
        effects: Outside<'_>,
    ) {
        let peers = self.peers(me);
        match peers.get(usize::from(peer)) {
            Some(asked) if *asked == me => {
                let granted = u16::from(vote(state, state.term, me));
                self.ask_for_votes(me, state, peer + 1, votes + granted, effects);
            }
            Some(asked) => {
                state.call = Some(Call::Vote { peer, votes });
                state.last.number += 1;
                effects.send(*asked, Message::Vote(state.last, state.term));
            }
            None => {
                state.call = None;
                if usize::from(votes) > peers.len() / 2 {
                    self.become_leader(me, state, effects);
                }
            }
        }
    }

    fn become_leader(&self, me: ProcessId, state: &mut State, effects: Outside<'_>) {
        state.role = Role::Leader;
        effects.emit(Output::Leads(state.term));
        self.send_append_entries(me, state, 0, effects);
    }

    fn send_append_entries(
        &self,
        me: ProcessId,
        state: &mut State,
        peer: u16,
        effects: Outside<'_>,
    ) {
        match self.peers(me).get(usize::from(peer)) {
            // Skip the call to the node itself, which would leave its log unchanged.
            Some(sent) if *sent == me => self.send_append_entries(me, state, peer + 1, effects),
            Some(sent) => {
                state.call = Some(Call::Append { peer });
                state.last.number += 1;
                let append = Message::Append(state.last, state.term, state.log.clone());
                effects.send(*sent, append);
            }
            None => state.call = None,
        }
    }
}

/// Handles a vote request, and returns whether the vote is granted.
fn vote(state: &mut State, term: Term, candidate: ProcessId) -> bool {
    let grants = term > state.term && state.voted_for.is_none();
    if grants {
        state.voted_for = Some(candidate);
    }
    grants
}

/// Handles a received log, and returns whether it replaced the node's own log.
fn append_entries(state: &mut State, term: Term, log: Vec<Entry>) -> bool {
    let takes = term >= state.term;
    if takes {
        state.log = log;
    }
    takes
}

impl Sketch for Raft {
    type State = State;
    type Message = Message;
    type Timer = Election;
    type Request = Propose;
    type Output = Output;

    fn processes(&self) -> u16 {
        self.nodes
    }

    fn name(&self, process: ProcessId) -> String {
        format!("node {}", process.0)
    }

    fn initial(&self, _: ProcessId, start: u8) -> State {
        State {
            role: Role::Follower,
            term: 0,
            voted_for: None,
            log: Vec::new(),
            call: None,
            last: CallId { start, number: 0 },
        }
    }

    fn receive(
        &self,
        me: ProcessId,
        state: &mut State,
        from: ProcessId,
        message: Message,
        effects: Outside<'_>,
    ) {
        match message {
            Message::Vote(call, term) => {
                let granted = vote(state, term, from);
                effects.send(from, Message::Voted(call, granted));
            }
            Message::Append(call, term, log) => {
                let replaced = append_entries(state, term, log);
                effects.send(from, Message::Appended(call, replaced));
            }
            Message::Voted(call, granted) => {
                if let Some(Call::Vote { peer, votes }) = state.call
                    && call == state.last
                {
                    let votes = votes + u16::from(granted);
                    self.ask_for_votes(me, state, peer + 1, votes, effects);
                }
            }
            Message::Appended(call, _) => {
                if let Some(Call::Append { peer }) = state.call
                    && call == state.last
                {
                    self.send_append_entries(me, state, peer + 1, effects);
                }
            }
        }
    }

    fn submit(
        &self,
        me: ProcessId,
        state: &mut State,
        Propose(command): Propose,
        effects: Outside<'_>,
    ) {
        if state.role == Role::Leader && state.call.is_none() {
            let term = state.term;
            state.log.push(Entry { term, command });
            effects.emit(Output::Appended(command));
            self.send_append_entries(me, state, 0, effects);
        }
    }

    fn timeout(&self, me: ProcessId, state: &mut State, _: Election, effects: Outside<'_>) {
        self.start_election(me, state, effects);
    }

    fn timers(&self, state: &State) -> Vec<Election> {
        match state.role {
            Role::Follower | Role::Candidate => vec![Election],
            Role::Leader => Vec::new(),
        }
    }
}

/// What the nodes have reported and sent so far.
#[derive(Clone, Debug, Default, Hash, PartialEq)]
struct History {
    /// The leaders of each term.
    leaders: BTreeSet<(Term, Id)>,
    /// The commands that a leader has appended.
    appended: BTreeSet<u8>,
    appended_twice: bool,
    /// Whether a node has granted a vote or acknowledged an append.
    has_agreed: bool,
}

fn record(
    _: &Parameters,
    history: &History,
    sent: Envelope<&MessageOf<Volatile<Raft>>>,
) -> Option<History> {
    let mut next = history.clone();
    match *sent.msg {
        adapter::Message::Output(Output::Leads(term)) => _ = next.leaders.insert((term, sent.src)),
        adapter::Message::Output(Output::Appended(it)) => {
            next.appended_twice |= !next.appended.insert(it)
        }
        adapter::Message::Peer(Message::Voted(_, true) | Message::Appended(_, true)) => {
            next.has_agreed = true
        }
        _ => return None,
    }
    Some(next)
}

/// Bounds the terms and the restarts, and lets each command be appended once.
fn is_within(parameters: &Parameters, actors: &Actors<Raft, History>) -> bool {
    let mut nodes = actors.actor_states.iter();
    nodes.all(|it| it.knows.term <= parameters.rounds)
        && !actors.history.appended_twice
        && has_few_restarts(parameters, actors)
}

properties! {
    /// If there is no leader, some server can still grant a vote. Full Raft ensures this by letting
    /// each server vote again in every term (§5.2).
    pub CAN_ELECT = "if no server leads, some server can still get a vote of another",
        title "If there is no leader, a candidate can still get a vote";
}

/// Checks the sketch against the properties of full Raft.
pub(crate) fn check(parameters: &Parameters, peers: Peers) -> Box<dyn AnyModel> {
    let nodes = parameters.members;
    let requests =
        iproduct!(0..nodes, 1..=parameters.values).map(|(node, it)| (ProcessId(node), Propose(it)));
    let model = model(
        parameters,
        Raft { nodes, peers },
        requests.collect(),
        |_, _| true,
    );
    let mut check = named(model.record_msg_out(record).within_boundary(is_within))
        .describe_history(leaders)
        .invariant(ELECTION_SAFETY, |it| {
            it.history(|it| it.leaders.iter().map(|(term, _)| term).all_unique())
        })
        .every_change(TERMS_GROW, |old, new| old.knows.term <= new.knows.term)
        // Raft must write to disk before it agrees, but the sketch has no disk.
        .invariant(ANSWERS_ARE_DURABLE, |it| it.history(|it| !it.has_agreed))
        .witness(LEADS, |it| it.history(|it| !it.leaders.is_empty()))
        .every_change(LEADER_APPEND_ONLY, leaders_append)
        .invariant(LOG_MATCHING, |it| {
            it.each_pair(
                |up| up.knows.log.clone(),
                |one, other| logs_match(one, other),
            )
        });
    if nodes > 1 {
        check = check.always(CAN_ELECT, |all, _| {
            all.iter().any(|up| may_elect(&up.knows))
        });
    }
    // With only one term, this property would hold trivially.
    if parameters.rounds > 1 {
        check = check.always(LOG_TERMS_GROW, |all, _| {
            all.iter()
                .all(|up| up.knows.log.is_sorted_by_key(|it| it.term))
        });
    }
    if parameters.values > 0 {
        // The sketch has no rule that commits an entry.
        check = check.sometimes(COMMITS, |_, _| false);
    }
    Box::new(expecting(check, parameters))
}

fn leaders(history: &History) -> Vec<String> {
    let sentence =
        |(term, node): &(Term, Id)| format!("Node {} leads in term {term}.", usize::from(*node));
    history.leaders.iter().map(sentence).collect()
}

/// Whether a node leads, or might still help to elect a leader. A node of the sketch votes only once,
/// unless a crash erases its vote.
fn may_elect(node: &State) -> bool {
    node.role == Role::Leader || node.call.is_some() || node.voted_for.is_none()
}

fn leaders_append(old: &Up<State>, new: &Up<State>) -> bool {
    let (old, new) = (&old.knows, &new.knows);
    let leads = old.role == Role::Leader && new.role == Role::Leader;
    !leads || new.log.starts_with(&old.log)
}

fn logs_match(one: &[Entry], other: &[Entry]) -> bool {
    let both = one.iter().zip(other).collect_vec();
    let shared = both.iter().rposition(|(one, other)| one.term == other.term);
    shared.is_none_or(|shared| both[..=shared].iter().all(|(one, other)| one == other))
}
