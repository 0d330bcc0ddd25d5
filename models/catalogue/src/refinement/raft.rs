//! Maps the steps of Raft to the actions of [`RAFT`].

use itertools::Itertools;
use quorate::protocol::ProcessId;
use quorate::raft::{
    Durable, Entry, Index, Log, Message, Output, Position, Register, Role, Rules, State, Term,
};
use quorate_actors::adapter::Code;
use quorate_actors::raft::{self, Raft, Size};
use quorate_actors::shown;
use quorate_checker::check::AnyModel;
use quorate_proofs::{Element, RAFT};

use super::check::refining;
use super::history::{AbstractState, Abstraction, Mapping};
use super::operator::{COMPACTS, INSTALLS, Operator, TRANSFERS};
use super::{APPLIES, evaluator, number, quorums};

pub fn check(size: Size, operator: Operator, code: Code<Raft, dyn Rules>) -> Box<dyn AnyModel> {
    let servers = (0..size.servers).map(Element::from).collect_vec();
    let majorities = quorums(&servers, servers.len() / 2 + 1);
    let mapping = RaftMapping(Abstraction {
        evaluator: evaluator(RAFT, &[("server", servers), ("quorum", majorities)]),
        process_sort: "server",
        name: Box::new(|sort, element| match sort {
            "server" => format!("server {}", element + 1),
            _ => format!("{sort} {element}"),
        }),
        witnesses: [vec![APPLIES], operator.witnesses(size.servers)].concat(),
    });
    let (original, variation) = (raft::check(size, code), operator.variation(size.servers));
    refining(&original, mapping, variation, shown::raft::of_actor)
}

struct RaftMapping(Abstraction);

#[derive(Debug, Default, Hash, PartialEq)]
struct Memory {
    term: Term,
    log: Log<u8>,
    commit: Index,
    leads: bool,
}

/// Encodes a log entry as a number. Different entries of a model get different numbers, because the
/// models have no sessions.
pub fn value_of(entry: &Entry<u8>) -> Element {
    match *entry {
        Entry::NoOp => 0,
        Entry::Command { command, .. } => command.into(),
        Entry::OpenSession { .. } => unreachable!("no client opens a session"),
    }
}

/// The entries that a log has not compacted, each with its index and its term.
fn entries(log: &Log<u8>) -> impl Iterator<Item = (Index, Term, &Entry<u8>)> {
    let indexed = (log.before().index + 1..).zip(log.entries());
    indexed.map(|(index, (term, entry))| (index, term, entry))
}

fn position(position: Position) -> [Element; 2] {
    [number(position.index), number(position.term)]
}

fn current_term(state: &AbstractState<'_>, server: Element) -> Element {
    number(state.tuples("left", &[server]).len() as u64)
}

/// Performs the specification's actions on behalf of one server. The methods take a log position as
/// `[index, term]`.
struct Server<'a, 'b> {
    state: &'a mut AbstractState<'b>,
    id: Element,
}

impl<'a, 'b> Server<'a, 'b> {
    fn of(state: &'a mut AbstractState<'b>, process: ProcessId) -> Self {
        let id = process.0.into();
        Self { state, id }
    }

    /// The end of the server's abstract log.
    fn last(&self) -> [Element; 2] {
        let last = self.state.tuples("log", &[self.id]).last();
        last.map_or([0, 0], |last| [last[1], last[2]])
    }

    fn campaign(&mut self, term: Element, [index, of]: [Element; 2]) {
        let request = [self.id, term, index, of];
        if !self.state.has("request", &request) {
            self.state.perform("campaign", &request);
        }
    }

    /// Performs the abstract `action`. Its arguments are `first`, followed by the last log index
    /// and term from a vote request. `request` identifies that vote request as `[candidate, term]`.
    fn with_request(&mut self, action: &str, first: &[Element], request: [Element; 2]) {
        let request = self.state.tuples("request", &request).first();
        let arguments = [first, request.map_or(&[], |request| &request[2..])].concat();
        self.state.perform(action, &arguments);
    }

    fn vote(&mut self, term: Element, candidate: Element) {
        if candidate == self.id && !self.state.has("candidate", &[candidate, term]) {
            self.campaign(term, self.last());
        }
        let vote = [self.id, term, candidate];
        self.with_request("grant_vote", &vote, [candidate, term]);
    }

    /// Performs `append` for an entry that the server has created in `term`, unless the abstract
    /// state has that entry already.
    fn create(&mut self, term: Element, (index, of, entry): (Index, Term, &Entry<u8>)) {
        let (index, value) = (number(index), value_of(entry));
        if number(of) == term && !self.state.has("entry", &[index, term, value]) {
            self.state.perform("append", &[self.id, term, index, value]);
        }
    }

    /// Makes the abstract log equal to `log`. A log that is only compacted needs no action.
    fn store(&mut self, log: &Log<u8>) {
        let term = current_term(self.state, self.id);
        for entry in entries(log) {
            self.create(term, entry);
        }
        let [index, of] = position(log.last());
        if self.last() != [index, of] {
            self.state.perform("store", &[self.id, term, index, of]);
            (self.state).perform("acknowledge", &[self.id, term, index, of]);
        }
    }

    /// A server applies only committed entries, so a leader first performs `commit`.
    fn apply(&mut self, term: Element, first: Index, last: Position) {
        let [index, of] = position(last);
        let is_leader = self.state.has("leader", &[self.id, term]);
        if is_leader && !self.state.allows("apply", &[term, index, of]) {
            // A leader commits the entries of earlier terms together with the first of its own, but
            // reports them separately.
            let mut entries = self.state.tuples("leader_log", &[term]).iter();
            let own = entries.find(|it| it[1] >= index && it[2] == term);
            let own = own.map(|it| [term, it[1], term]);
            let committed = own.filter(|it| self.state.allows("commit", it));
            (self.state).perform("commit", &committed.unwrap_or([term, index, of]));
        }
        for index in first..=last.index {
            self.state.perform("apply", &[term, number(index), of]);
        }
        self.state.reach(APPLIES);
    }
}

impl Mapping for RaftMapping {
    type Protocol = Raft;
    type Memory = Memory;

    fn abstraction(&self) -> &Abstraction {
        &self.0
    }

    fn stored(
        &self,
        state: &mut AbstractState<'_>,
        process: ProcessId,
        before: &Durable<Register>,
        after: &Durable<Register>,
    ) {
        let mut server = Server::of(state, process);
        if (before.term, before.voted_for) != (after.term, after.voted_for) {
            let term = number(after.term);
            server.state.perform("advance_term", &[server.id, term]);
            if let Some(candidate) = after.voted_for {
                server.vote(term, candidate.0.into());
            }
        }
        server.store(&after.log);
        if after.snapshot.is_some() {
            state.reach(COMPACTS);
        }
        if after.log.before().index > before.log.last().index {
            state.reach(INSTALLS);
        }
    }

    fn sent(
        &self,
        state: &mut AbstractState<'_>,
        from: ProcessId,
        to: ProcessId,
        message: &Message<Register>,
    ) {
        let mut server = Server::of(state, from);
        match *message {
            Message::RequestVote { term, last } | Message::RequestVoteInTransfer { term, last } => {
                server.campaign(number(term), position(last));
                server.vote(number(term), server.id);
            }
            Message::Vote {
                term,
                granted: true,
            } => server.vote(number(term), to.0.into()),
            Message::AppendEntries {
                term,
                previous,
                ref entries,
                ..
            } => {
                let batches = entries.batches();
                let entries = batches.flat_map(|it| it.iter().map(|entry| (it.term(), entry)));
                for (index, (of, entry)) in (previous.index + 1..).zip(entries) {
                    server.create(number(term), (index, of, entry));
                }
            }
            Message::Appended { term, matched, .. } if matched > 0 => {
                let arguments = [server.id, number(term), number(matched)];
                state.perform("acknowledge", &arguments);
            }
            Message::TimeoutNow { .. } => state.reach(TRANSFERS),
            _ => {}
        }
    }

    fn emitted(
        &self,
        state: &mut AbstractState<'_>,
        process: ProcessId,
        output: &Output<Register>,
    ) {
        let mut server = Server::of(state, process);
        match *output {
            Output::Leads { term } => {
                let candidate = [server.id, number(term)];
                server.with_request("become_leader", &candidate, candidate);
            }
            Output::Committed {
                by,
                term,
                first,
                last: index,
            } => server.apply(number(by), first, Position { term, index }),
            _ => {}
        }
    }

    fn disk_mismatch(
        &self,
        state: &AbstractState<'_>,
        process: ProcessId,
        disk: &Durable<Register>,
    ) -> Option<&'static str> {
        let server = process.0.into();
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

    fn memory(state: &State<Register>) -> Memory {
        Memory {
            term: state.term,
            log: state.log.clone(),
            commit: state.commit,
            leads: matches!(state.role, Role::Leader(_)),
        }
    }

    fn memory_mismatch(&self, state: &AbstractState<'_>, memory: &Memory) -> Option<&'static str> {
        let Memory { term, log, .. } = memory;
        if !is_committed(state, *term, log, memory.commit) {
            return Some("A server's log has only committed entries up to its commit index.");
        }
        let lacks = |&[_, index, of, _]: &[Element; 4]| {
            Index::from(index) >= log.before().index && log.term(index.into()) != Some(of.into())
        };
        let abstract_log = state.tuples("leader_log", &[number(*term)]);
        (memory.leads && abstract_log.iter().any(lacks))
            .then_some("A leader's memory has all entries of its abstract log.")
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
