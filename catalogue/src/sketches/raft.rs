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

use itertools::Itertools;
use quorate::protocol::{Effects, ProcessId};
use quorate_checker::{Claimed, Property};
use quorate_system::scoped::{self, All, without_network};
use quorate_system::{Application, Envelope, Process, System, SystemState};
use serde::{Deserialize, Serialize};

use super::parameters::{Parameters, Peers};
use super::{CallId, Sketch, Up, Volatile, claimed};
use crate::presentation::properties;
use crate::property;
use crate::raft::properties::{
    ANSWERS_ARE_DURABLE, COMMITS, ELECTION_SAFETY, LEADER_APPEND_ONLY, LEADS, LOG_MATCHING,
    LOG_TERMS_GROW, TERMS_GROW,
};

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

/// The model's clients. They may propose a command to any node, repeatedly, until some leader has
/// appended that command to its log.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clients {
    nodes: u16,
    commands: u8,
    /// The model's bound on terms. No node campaigns in a higher term.
    terms: Term,
}

/// Everything that the nodes have reported to the clients so far.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub(crate) struct View {
    /// The leaders of each term.
    pub leaders: BTreeSet<(Term, ProcessId)>,
    /// The commands that a leader has appended.
    pub appended: BTreeSet<u8>,
}

type Nodes = Volatile<Raft>;

impl Application<Nodes> for Clients {
    type View = View;

    fn initial(&self) -> View {
        View::default()
    }

    fn requests(&self, view: &View, requests: &mut Vec<(ProcessId, Propose)>) {
        let left = (1..=self.commands).filter(|command| !view.appended.contains(command));
        let asked = left.flat_map(|command| {
            let nodes = (0..self.nodes).map(ProcessId);
            nodes.map(move |node| (node, Propose(command)))
        });
        requests.extend(asked);
    }

    fn is_exhausted(&self, view: &View) -> bool {
        (1..=self.commands).all(|command| view.appended.contains(&command))
    }

    fn may_withhold(&self, _: ProcessId, _: &Up<State>, _: &Election) -> bool {
        false
    }

    fn submitted(&self, _: &View, _: ProcessId, _: &Propose) -> Option<View> {
        None
    }

    fn told(&self, view: &View, process: ProcessId, output: &Output) -> Option<View> {
        let mut next = view.clone();
        let is_new = match *output {
            Output::Leads(term) => next.leaders.insert((term, process)),
            Output::Appended(command) => next.appended.insert(command),
        };
        is_new.then_some(next)
    }

    fn permits(&self, _: ProcessId, state: &Up<State>, _: &Election) -> bool {
        state.knows.term < self.terms
    }
}

/// The whole system: the nodes, their clients and the network.
pub(crate) type Model = System<Nodes, Clients>;
type ModelState = SystemState<Nodes, Clients>;

properties! {
    /// If there is no leader, some server can still grant a vote. Full Raft ensures this by letting
    /// each server vote again in every term (§5.2).
    pub CAN_ELECT = "if no server leads, some server can still get a vote of another",
        title "If there is no leader, a candidate can still get a vote";
}

/// Builds a model that checks the textbook's simplified Raft against the properties of full Raft.
pub(crate) fn model(parameters: &Parameters, peers: Peers) -> Claimed<Model> {
    let sketch = Raft {
        nodes: parameters.members,
        peers,
    };
    let application = Clients {
        nodes: parameters.members,
        commands: parameters.values,
        terms: parameters.rounds,
    };
    let mut properties = vec![
        property::always(ELECTION_SAFETY, one_leader_a_term),
        property::every_process_step(TERMS_GROW, terms_grow),
        Property::holds(ANSWERS_ARE_DURABLE, scoped::messages(All, answers_nothing)),
        property::some_view(LEADS, |_: &Model, view| !view.leaders.is_empty()),
    ];
    if parameters.members > 1 {
        properties.push(property::always(CAN_ELECT, can_elect));
    }
    properties.extend([
        property::every_process_step(LEADER_APPEND_ONLY, leaders_append),
        property::always(LOG_MATCHING, logs_match),
    ]);
    // `rounds` is the bound on terms. With only one term, this property would hold trivially.
    if parameters.rounds > 1 {
        properties.push(property::always(LOG_TERMS_GROW, log_terms_grow));
    }
    if parameters.values > 0 {
        // The textbook's Raft never commits an entry, so no state satisfies this property.
        properties.push(property::sometimes(COMMITS, |_, _| false));
    }
    let properties = properties.into_iter().map(without_network).collect();
    claimed(parameters, sketch, application, properties)
}

fn one_leader_a_term(_: &Model, state: &ModelState) -> bool {
    state.view.leaders.iter().map(|(term, _)| term).all_unique()
}

/// False if the message grants a vote or acknowledges an append. Raft must write to disk before
/// sending such a response. The textbook's version has no disk, so every such response is unsafe.
fn answers_nothing(envelope: &Envelope<Message>, _: &Process<Nodes>, _: &Process<Nodes>) -> bool {
    !matches!(
        envelope.message,
        Message::Voted(_, true) | Message::Appended(_, true)
    )
}

/// True if the node's term does not decrease. The term is not stored on disk, so a crash counts as
/// resetting it to 0.
fn terms_grow(before: &Process<Nodes>, now: &Process<Nodes>) -> bool {
    let term = |process: &Process<Nodes>| process.state().map_or(0, |up| up.knows.term);
    term(before) <= term(now)
}

/// True if a leader exists or might still be elected.
///
/// In the textbook's Raft, a node votes only once, unless a crash erases its vote. No candidate can
/// therefore gain a vote once every node is up, has voted, and awaits no RPC response.
fn can_elect(_: &Model, state: &ModelState) -> bool {
    let mut processes = state.processes();
    processes.any(|(_, process)| {
        process.state().is_none_or(|Up { knows, .. }| {
            knows.role == Role::Leader || knows.call.is_some() || knows.voted_for.is_none()
        })
    })
}

fn leaders_append(before: &Process<Nodes>, now: &Process<Nodes>) -> bool {
    before.state().zip(now.state()).is_none_or(|(before, now)| {
        let (before, now) = (&before.knows, &now.knows);
        let leads = before.role == Role::Leader && now.role == Role::Leader;
        !leads || now.log.starts_with(&before.log)
    })
}

fn logs_match(_: &Model, state: &ModelState) -> bool {
    let logs = state.live().map(|(_, up)| &up.knows.log);
    let mut pairs = logs.collect_vec().into_iter().array_combinations();
    pairs.all(|[one, other]| {
        let both = one.iter().zip(other).collect_vec();
        let shared = both.iter().rposition(|(one, other)| one.term == other.term);
        shared.is_none_or(|shared| both[..=shared].iter().all(|(one, other)| one == other))
    })
}

fn log_terms_grow(_: &Model, state: &ModelState) -> bool {
    let mut logs = state.live().map(|(_, up)| &up.knows.log);
    logs.all(|log| log.iter().map(|entry| entry.term).is_sorted())
}
