//! Checks the invariants of Raft across all nodes, after each iteration of an event loop.

use std::collections::{BTreeMap, VecDeque};
use std::hash::BuildHasher;
use std::sync::{Arc, Mutex};

use foldhash::fast::FixedState;
use quorate::protocol::{ProcessId, Protocol};
use quorate::raft::{
    Applied, Chunk, Entry, Index, Members, Membership, Message, Output, Position, Role, Snapshot,
    Stage, State, StateMachine, Term,
};
use quorate::roster::Roster;
use quorate_node::key_value::{Command, Map, Query, Reply};
use quorate_node::transport::Peers;

use crate::events::Event;
use crate::history::{Action, Key, Value, name};
use crate::observer::Observer;
use crate::outcome::{Violation, count, history, violate};
use crate::world::pipe::lock;
use crate::world::triggers::{announce, count_on_crash};

/// The number of shared keys whose committed values enter the history.
const WATCHED: usize = 4;
/// The distance between the indices at which replicas are compared pair by pair.
const FULL_COMPARISON: Index = 64;

/// The latest observation of a node.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct View {
    pub(super) commit: Index,
    pub(super) last: Index,
    /// The last membership in the log, unless the node knows that it is committed.
    pub(super) proposed: Option<Membership>,
    /// The version of the roster by which the node dials its peers.
    pub(super) roster: u64,
    /// The highest index that the log has ever had.
    reached: Index,
}

#[derive(Default)]
pub(super) struct Monitor {
    pub(super) roster: Option<Arc<Roster>>,
    /// The newest roster that the latest process of each node has known.
    pub(super) rosters: BTreeMap<ProcessId, Arc<Roster>>,
    pub(super) views: BTreeMap<ProcessId, View>,
    /// The latest term that has had a leader, and that leader.
    pub(super) leader: (Term, u16),
    pub(super) committed: Position,
    /// The term of the node that first committed that position.
    pub(super) committed_in: Term,
    /// The term and the hashes of the map and the sessions at each applied index.
    applied: BTreeMap<Index, (Term, u64, u64)>,
    /// The hash of the whole replicated state at some indices. It does not trust the map's own hash.
    complete: BTreeMap<Index, u64>,
    /// The last index at which the map has had each hash of its pairs.
    pub(super) moments: BTreeMap<u64, Index>,
    /// The latest shared keys, with their last committed values.
    watched: VecDeque<(Key, Value)>,
    /// The size of the snapshot and the later entries of the node that was inspected last.
    pub(super) stored_bytes: u64,
    votes: BTreeMap<(Term, ProcessId), ProcessId>,
    /// The latest term in which each node has voted or acknowledged entries, and the last of them.
    acknowledged: BTreeMap<ProcessId, (Term, Index)>,
    /// The commit index when each learner first appeared in a log.
    added_after: BTreeMap<ProcessId, Index>,
}

pub(super) fn entry_bytes(entry: &Entry<Command>) -> usize {
    match entry {
        Entry::Command { command, .. } => size_of_val(entry) + Map::size(command),
        _ => size_of_val(entry),
    }
}

impl Monitor {
    /// A node in the term `by` has applied the entries up to a position.
    pub(super) fn check_applied(
        &mut self,
        node: u16,
        by: Term,
        last: Position,
        applied: &Applied<Map>,
    ) {
        let Position { term, index } = last;
        let (map, hasher) = (&applied.machine, FixedState::default());
        let of_map = hasher.hash_one((map.pairs_hash(), map.written(), map.len()));
        let own = (term, of_map, hasher.hash_one(&applied.sessions));
        let first = *self.applied.entry(index).or_insert(own);
        if own != first {
            violate(
                Violation::Divergence,
                format!(
                    "(term, map, sessions) at index {index} is {first:?}, but {own:?} at node {node}"
                ),
            );
        }
        let moment = self.moments.entry(map.pairs_hash()).or_default();
        *moment = index.max(*moment);
        if index.is_multiple_of(FULL_COMPARISON) {
            self.compare_all(node, index, applied);
        }
        if index > self.committed.index {
            (self.committed, self.committed_in) = (last, by);
            self.record_values(map);
        }
    }

    pub(super) fn compare_all(&mut self, node: u16, index: Index, applied: &Applied<Map>) {
        let own = FixedState::default().hash_one(applied);
        if *self.complete.entry(index).or_insert(own) != own {
            let evidence =
                format!("node {node} has other pairs, members or sessions at index {index}");
            violate(Violation::Divergence, evidence);
        }
    }

    pub(super) fn watch(&mut self, key: Key) {
        if self.watched.iter().all(|(other, _)| *other != key) {
            self.watched.truncate(WATCHED - 1);
            self.watched.push_front((key, None));
        }
    }

    /// Records each new committed value as a read that takes no time. A client's read that begins
    /// later must then be as fresh, even if the write is never acknowledged.
    fn record_values(&mut self, map: &Map) {
        for (key, known) in &mut self.watched {
            let Reply::Value(bytes) = map.query(&Query::Get { key: name(*key) }) else {
                unreachable!("a get returns a value")
            };
            let value = bytes.and_then(|it| it.first_chunk().copied().map(u64::from_le_bytes));
            if std::mem::replace(known, value) != value {
                history(|it| {
                    let invoked = it.tick();
                    it.complete(invoked, *key, Action::Read(value));
                });
            }
        }
    }

    /// `entries` is the size of the committed entries after the snapshot, by [`entry_bytes`].
    pub(super) fn measure(&mut self, snapshot: Option<&Snapshot<Map>>, entries: usize) {
        let chunks = snapshot
            .iter()
            .flat_map(|it| &it.chunks)
            .map(|chunk| match chunk {
                Chunk::Machine(chunk) => Map::chunk_size(chunk),
                Chunk::Sessions(sessions) => 32 * sessions.iter().count(),
            });
        self.stored_bytes = (chunks.sum::<usize>() + entries) as u64;
    }

    /// Leader Completeness (Raft, Figure 3).
    fn check_leader(&mut self, node: u16, state: &State<Map>) {
        self.leader = self.leader.max((state.term, node));
        let Position { term, index } = self.committed;
        let has_entry = index < state.log.before().index || state.log.term(index) == Some(term);
        if state.term >= self.committed_in && !has_entry {
            violate(
                Violation::LostWrite,
                format!(
                    "node {node} leads term {} without committed entry {index}",
                    state.term
                ),
            );
        }
    }

    pub(super) fn on_acknowledgement(&mut self, node: ProcessId, term: Term, index: Index) {
        let latest = self.acknowledged.entry(node).or_default();
        *latest = (term, index).max(*latest);
    }

    /// Clients seldom notice a loss at one node, because the others still have the data.
    pub(super) fn check_acknowledged(&self, node: ProcessId, own: (Term, Index)) {
        if let Some(earlier) = self.acknowledged.get(&node).filter(|it| **it > own) {
            violate(
                Violation::ForgottenAcknowledgement,
                format!(
                    "node {} has acknowledged (term, index) {earlier:?}, but has only {own:?}",
                    node.0
                ),
            );
        }
    }

    fn check_promotion(&mut self, members: &Members) {
        let Membership {
            stage,
            voters,
            next,
            ..
        } = members.latest;
        for learner in next.without(voters).iter() {
            let needed = *self
                .added_after
                .entry(learner)
                .or_insert(self.committed.index);
            let reached = self.views.get(&learner).map_or(0, |view| view.reached);
            if stage == Stage::Joint && reached < needed {
                violate(
                    Violation::EarlyPromotion,
                    format!(
                        "node {} votes with {reached} of {needed} earlier entries",
                        learner.0
                    ),
                );
            }
        }
    }

    pub(super) fn candidates_after(&self, term: Term) -> impl Iterator<Item = ProcessId> {
        self.votes
            .range((term + 1, ProcessId(0))..)
            .map(|(_, candidate)| *candidate)
    }

    pub(super) fn check_vote(&mut self, term: Term, voter: ProcessId, candidate: ProcessId) {
        announce(voter.0, Event::Vote);
        self.on_acknowledgement(voter, term, 0);
        let first = *self.votes.entry((term, voter)).or_insert(candidate);
        if first != candidate {
            violate(
                Violation::DoubleVote,
                format!(
                    "node {} voted for {} and {} in term {term}",
                    voter.0, first.0, candidate.0
                ),
            );
        }
    }
}

/// The monitor's view into one process.
pub(super) struct Probe {
    pub(super) me: ProcessId,
    pub(super) monitor: Arc<Mutex<Monitor>>,
    pub(super) peers: Peers,
    /// The snapshot of which the node has some chunks.
    pub(super) installing: Option<Position>,
    /// The index at which the replica was last compared with the others.
    pub(super) compared: Option<Index>,
}

/// Counts the events of a node's snapshots. `before` is the one of which it had some chunks.
pub(super) fn count_snapshots(
    me: ProcessId,
    (commit, has_taken): (Index, bool),
    installing: Option<Position>,
    before: &mut Option<Position>,
) {
    if count_on_crash(Event::CrashInSnapshot, has_taken) && has_taken {
        announce(me.0, Event::SnapshotTaken);
    }
    count_on_crash(Event::InterruptedSnapshot, installing.is_some());
    let before = std::mem::replace(before, installing);
    if before != installing && before.is_some_and(|last| commit < last.index) {
        count(Event::InterruptedSnapshot);
    }
}

/// Counts the arrival of a snapshot's chunk.
pub(super) fn count_chunk(me: ProcessId, number: u64) {
    announce(me.0, Event::SnapshotChunk);
    // The sessions and the members have a chunk each, so the map has several.
    if number >= 3 {
        count(Event::LaterChunk);
    }
}

impl Probe {
    fn count_events(&mut self, state: &State<Map>, members: &Members) {
        let is_joint = members.latest.stage == Stage::Joint;
        if count_on_crash(Event::CrashInJoint, is_joint) && is_joint {
            announce(self.me.0, Event::JointConfiguration);
        }
        let installing = state.installing.as_ref().map(|it| it.last);
        let own = (state.commit, state.taken.is_some());
        count_snapshots(self.me, own, installing, &mut self.installing);
    }
}

impl<P> Observer<P> for Probe
where
    P: Protocol<State = State<Map>, Message = Message<Map>, Output = Output<Map>>,
{
    fn on_state(&mut self, state: &State<Map>) {
        let roster = self.peers.roster();
        let members = state.members(roster.first);
        self.count_events(state, &members);
        let mut monitor = lock(&self.monitor);
        if monitor
            .roster
            .as_ref()
            .is_none_or(|it| it.version < roster.version)
        {
            monitor.roster = Some(Arc::clone(&roster));
        }
        if monitor
            .rosters
            .get(&self.me)
            .is_none_or(|it| it.version < roster.version)
        {
            monitor.rosters.insert(self.me, Arc::clone(&roster));
        }
        let (view, last) = (
            monitor.views.entry(self.me).or_default(),
            state.log.last().index,
        );
        *view = View {
            commit: state.commit,
            last,
            proposed: (!members.is_committed).then_some(members.latest),
            roster: roster.version,
            reached: view.reached.max(last),
        };
        monitor.check_acknowledged(self.me, (state.term, last));
        monitor.check_promotion(&members);
        let (index, term) = (
            state.commit,
            state.log.term(state.commit).unwrap_or_default(),
        );
        if self.compared.replace(index) != Some(index) {
            let last = Position { term, index };
            monitor.check_applied(self.me.0, state.term, last, &state.applied);
        }
        if let Role::Leader(_) = state.role {
            monitor.check_leader(self.me.0, state);
        }
    }

    fn on_inspection(&mut self, state: &State<Map>) {
        let mut monitor = lock(&self.monitor);
        monitor.compare_all(self.me.0, state.commit, &state.applied);
        let snapshot = state.snapshot.as_deref();
        let compacted = snapshot.map_or(0, |it| it.last.index);
        monitor.measure(
            snapshot,
            state.log.bytes(compacted, state.commit, entry_bytes),
        );
    }

    fn on_message(&mut self, from: ProcessId, message: &Message<Map>) {
        tracing::trace!("from node {}: {:.300}", from.0, format!("{message:?}"));
        match *message {
            Message::Vote {
                term,
                granted: true,
            } => lock(&self.monitor).check_vote(term, from, self.me),
            Message::RequestVote { term, .. } | Message::RequestVoteInTransfer { term, .. } => {
                lock(&self.monitor).check_vote(term, from, from)
            }
            Message::Appended { term, matched, .. } => {
                lock(&self.monitor).on_acknowledgement(from, term, matched)
            }
            Message::InstallSnapshot { number, .. } => count_chunk(self.me, number),
            _ => {}
        }
    }

    fn on_output(&mut self, output: &Output<Map>) {
        if let Output::Ended { .. } = output {
            count(Event::EvictedSession);
        }
    }
}
