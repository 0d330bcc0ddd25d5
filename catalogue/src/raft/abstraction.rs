//! Maps the steps of the Raft implementation to the actions of its abstract specification,
//! [`RAFT`].
//!
//! A vote or a log entry enters the abstract state as soon as the server either makes it durable or
//! reveals it in a message. A server that sends its vote before the vote is durable has a bug. The
//! refinement check detects that bug, because the abstract state then has a vote that the disk
//! lacks.

use itertools::Itertools;
use quorate::protocol::ProcessId;
use quorate::raft::{
    Durable, Entries, Entry, Index, Log, Message, Output, Position, Record, Register, Role, State,
    Term,
};
use quorate_proofs::{Element, Evaluator, RAFT};
use quorate_system::refinement::{AbstractState, Abstraction};
use quorate_system::{Envelope, Event, Process};

use super::parameters::Parameters;
use super::predicates::entries;
use super::properties::AnyRaft;
use crate::refinable::{evaluator, number, quorums};

pub(super) struct Mapping(Evaluator);

impl Mapping {
    pub fn new(parameters: &Parameters) -> Self {
        let servers = (0..parameters.servers).map(Element::from).collect_vec();
        let majorities = quorums(&servers, servers.len() / 2 + 1);
        Self(evaluator(
            RAFT,
            &[("server", servers), ("quorum", majorities)],
        ))
    }
}

/// The meaning of a server's event in the abstract protocol.
enum Meaning<'a> {
    /// The server has this term on its disk, with this vote.
    Term(Term, Option<ProcessId>),
    RequestsVotes(Term, Position),
    Leads(Term),
    /// A leader sends log entries. The fields are the leader's term, the log index just before the
    /// entries, and the entries.
    Sends(Term, Index, &'a Entries<u8>),
    /// The server has written log entries to disk. `Index` is the log index just before them.
    Stores(Index, &'a Entries<u8>),
    Installs(Position),
    Acknowledges(Term, Index),
    /// The server applies consecutive entries from one term. The fields are the server's current
    /// term, the first entry's index, and the last entry's index and term.
    Applies(Term, Index, Position),
}

fn meaning<P: AnyRaft>(event: &Event<P>) -> Option<(ProcessId, Meaning<'_>)> {
    Some(match *event {
        Event::Durable(server, ref record) => (server, of_record(record)?),
        Event::Sent(ref envelope, _) => (envelope.from, of_message(envelope)?),
        Event::Told(server, Output::Leads { term }) => (server, Meaning::Leads(term)),
        Event::Told(
            server,
            Output::Committed {
                by,
                term,
                first,
                last: index,
            },
        ) => (
            server,
            Meaning::Applies(by, first, Position { term, index }),
        ),
        _ => return None,
    })
}

fn of_record(record: &Record<Register>) -> Option<Meaning<'_>> {
    match record {
        Record::Term { term, voted_for } => Some(Meaning::Term(*term, *voted_for)),
        Record::Append { after, entries } => Some(Meaning::Stores(*after, entries)),
        // If the server keeps the log entries after the snapshot, it is merely compacting its log.
        // The abstract protocol has no action for that.
        Record::Snapshot {
            snapshot,
            keeps_suffix,
        } => (!keeps_suffix).then_some(Meaning::Installs(snapshot.last)),
        Record::Committed { .. } => None,
    }
}

fn of_message(envelope: &Envelope<Message<Register>>) -> Option<Meaning<'_>> {
    Some(match envelope.message {
        Message::RequestVote { term, last } | Message::RequestVoteInTransfer { term, last } => {
            Meaning::RequestsVotes(term, last)
        }
        Message::Vote {
            term,
            granted: true,
        } => Meaning::Term(term, Some(envelope.to)),
        Message::AppendEntries {
            term,
            previous,
            ref entries,
            ..
        } if !entries.is_empty() => Meaning::Sends(term, previous.index, entries),
        Message::Appended { term, matched, .. } if matched > 0 => {
            Meaning::Acknowledges(term, matched)
        }
        _ => return None,
    })
}

/// Encodes a log entry as a number. Different entries of a model get different numbers. A command
/// without a client session is encoded as its own `u8` value.
pub(crate) fn value_of(entry: &Entry<u8>) -> Element {
    number(match *entry {
        Entry::NoOp => 0,
        Entry::Command { origin, command } => {
            let origin = origin.map_or(0, |origin| origin.sequence << 12 | origin.session);
            origin << 8 | u64::from(command)
        }
        Entry::OpenSession { ticket, .. } => 1 << 31 | ticket,
    })
}

/// Performs the specification's actions on behalf of one server. The methods take a log position as
/// `[index, term]`.
struct Server<'a, 'b> {
    state: &'a mut AbstractState<'b>,
    id: Element,
}

fn position(position: Position) -> [Element; 2] {
    [number(position.index), number(position.term)]
}

fn current_term(state: &AbstractState<'_>, server: Element) -> Element {
    number(state.tuples("left", &[server]).len() as u64)
}

impl Server<'_, '_> {
    fn campaign(&mut self, term: Element, [index, of]: [Element; 2]) {
        let request = [self.id, term, index, of];
        if !self.state.has("request", &request) {
            self.state.perform("campaign", &request);
        }
    }

    /// Performs the abstract `action`. Its arguments are `first`, followed by the last log index
    /// and term from a vote request. `request` identifies that vote request as `[candidate, term]`.
    fn with_request(&mut self, action: &'static str, first: &[Element], request: [Element; 2]) {
        let request = self.state.tuples("request", &request).first();
        let arguments = [first, request.map_or(&[], |request| &request[2..])].concat();
        self.state.perform(action, &arguments);
    }

    fn vote(&mut self, term: Element, candidate: Element) {
        if candidate == self.id && !self.state.has("candidate", &[candidate, term]) {
            let last = self.state.tuples("log", &[self.id]).last();
            self.campaign(term, last.map_or([0, 0], |last| [last[1], last[2]]));
        }
        let vote = [self.id, term, candidate];
        self.with_request("grant_vote", &vote, [candidate, term]);
    }

    /// Performs the specification's `append` action for each log entry that was created in `term`
    /// and is not yet in the abstract state. `after` is the log index just before `entries`.
    fn create(&mut self, term: Element, after: Index, entries: &Entries<u8>) {
        let entries = (entries.batches()).flat_map(|it| it.iter().map(|entry| (it.term(), entry)));
        for (index, (of, entry)) in (number(after) + 1..).zip(entries) {
            if number(of) == term && !self.state.has("entry", &[index, term, value_of(entry)]) {
                (self.state).perform("append", &[self.id, term, index, value_of(entry)]);
            }
        }
    }

    fn store(&mut self, [index, of]: [Element; 2]) {
        let arguments = [self.id, current_term(self.state, self.id), index, of];
        self.state.perform("store", &arguments);
        self.state.perform("acknowledge", &arguments);
    }

    /// The specification lets a server apply only committed log entries. If this server is the
    /// leader and the entry at `index` is not committed yet, performs the `commit` action for that
    /// entry.
    fn commit(&mut self, term: Element, [index, of]: [Element; 2]) {
        let is_leader = self.state.has("leader", &[self.id, term]);
        if is_leader && !self.state.allows("apply", &[term, index, of]) {
            self.state.perform("commit", &[term, index, of]);
        }
    }

    fn perform(&mut self, meaning: Meaning<'_>) {
        match meaning {
            Meaning::Term(term, vote) => {
                self.state.perform("advance_term", &[self.id, number(term)]);
                if let Some(candidate) = vote {
                    self.vote(number(term), candidate.0.into());
                }
            }
            Meaning::RequestsVotes(term, last) => {
                self.campaign(number(term), position(last));
                self.vote(number(term), self.id);
            }
            Meaning::Leads(term) => {
                let candidate = [self.id, number(term)];
                self.with_request("become_leader", &candidate, candidate);
            }
            Meaning::Sends(term, after, entries) => self.create(number(term), after, entries),
            Meaning::Stores(after, entries) => {
                self.create(current_term(self.state, self.id), after, entries);
                if let Some(term) = entries.last_term() {
                    self.store([number(after + entries.len() as u64), number(term)]);
                }
            }
            Meaning::Installs(last) => self.store(position(last)),
            Meaning::Acknowledges(term, index) => {
                (self.state).perform("acknowledge", &[self.id, number(term), number(index)]);
            }
            Meaning::Applies(term, first, last) => {
                for index in first..=last.index {
                    (self.state).perform("apply", &[term, index, last.term].map(number));
                }
            }
        }
    }
}

impl<P: AnyRaft> Abstraction<P> for Mapping {
    fn evaluator(&self) -> &Evaluator {
        &self.0
    }

    fn element(&self, sort: &str, element: Element) -> String {
        format!("{sort} {}", element + Element::from(sort == "server"))
    }

    fn observes(&self, event: &Event<P>) -> bool {
        meaning(event).is_some()
    }

    fn happened(&self, state: &mut AbstractState<'_>, event: &Event<P>, later: &[Event<P>]) {
        let (ProcessId(id), own) = meaning(event).expect("the event is observed");
        let id = id.into();
        let mut server = Server { state, id };
        let next = later.first().and_then(meaning).map(|(_, next)| next);
        if let (Meaning::Term(term, _), Some(Meaning::RequestsVotes(same, _))) = (&own, next)
            && *term == same
        {
            // The server has stored its new term, and the next event is its vote request. Skip this
            // event and handle both there, because the specification's `campaign` action needs the
            // log position from the request.
            return;
        }
        if let Meaning::Applies(term, _, last) = own {
            // When a server commits log entries of several terms at once, it emits one
            // `Output::Committed` per term. Look ahead to the last one, which has the new commit
            // index.
            let outputs = later.iter().map_while(|event| match meaning(event)?.1 {
                Meaning::Applies(same, _, last) if same == term => Some(last),
                _ => None,
            });
            server.commit(number(term), position(outputs.last().unwrap_or(last)));
        }
        server.perform(own);
    }

    fn mismatch(&self, state: &AbstractState<'_>, process: &Process<P>) -> Option<&'static str> {
        let server = process.id.0.into();
        disk_mismatch(state, server, &process.durable)
            .or_else(|| memory_mismatch(state, server, process.state()?))
    }
}

/// Whether `log` matches a log in the abstract state, up to the index `through`. The second
/// argument selects the abstract log: pass `("log", server)` for a server's log, or
/// `("leader_log", term)` for the log of that term's leader.
fn agrees(
    state: &AbstractState<'_>,
    (relation, of): (&str, Element),
    log: &Log<u8>,
    through: Index,
) -> bool {
    let has = |index, term| state.has(relation, &[of, number(index), number(term)]);
    let mut entries = entries(log).take_while(|(index, ..)| *index <= through);
    (log.before().index == 0 || has(log.before().index, log.before().term))
        && entries.all(|(index, term, entry)| {
            has(index, term) && state.has("entry", &[number(index), number(term), value_of(entry)])
        })
}

/// Whether the entries of `log` up to `through` were committed in `term` or earlier.
fn is_committed(state: &AbstractState<'_>, term: Term, log: &Log<u8>, through: Index) -> bool {
    through == 0
        || log.term(through).is_some_and(|of| {
            state.allows("apply", &[term, through, of].map(number))
                && agrees(state, ("leader_log", number(of)), log, through)
        })
}

fn disk_mismatch(
    state: &AbstractState<'_>,
    server: Element,
    disk: &Durable<Register>,
) -> Option<&'static str> {
    let (term, last) = (current_term(state, server), disk.log.last().index);
    let vote = state
        .tuples("vote", &[server, term])
        .first()
        .map(|it| it[2]);
    if (term, vote) != (number(disk.term), disk.voted_for.map(|it| it.0.into())) {
        return Some("A server's disk has its current term and its vote.");
    }
    let length = state.tuples("log", &[server]).len() as Index;
    if length != last || !agrees(state, ("log", server), &disk.log, last) {
        return Some("A server's disk has exactly the entries that it stored.");
    }
    (!is_committed(state, disk.term, &disk.log, disk.log.committed()))
        .then_some("A server's disk marks only committed entries as committed.")
}

fn memory_mismatch(
    state: &AbstractState<'_>,
    server: Element,
    memory: &State<Register>,
) -> Option<&'static str> {
    let State {
        term, log, commit, ..
    } = memory;
    if !is_committed(state, *term, log, *commit) {
        return Some("A server's log has only committed entries up to its commit index.");
    }
    let leads =
        matches!(memory.role, Role::Leader(_)) && state.has("leader", &[server, number(*term)]);
    let lacks = |&[_, index, of, _]: &[Element; 4]| {
        Index::from(index) >= log.before().index && log.term(index.into()) != Some(of.into())
    };
    (leads
        && state
            .tuples("leader_log", &[number(*term)])
            .iter()
            .any(lacks))
    .then_some("A leader's memory has all entries of its abstract log.")
}
