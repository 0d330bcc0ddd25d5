//! Checks the invariants of Raft across all nodes, after each iteration of an event loop.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use quorate::protocol::{ProcessId, Protocol};
use quorate::raft::{
    Applied, Index, Members, Membership, Message, Output, Position, Role, Stage, State, Term,
};
use quorate::roster::Roster;
use quorate_node::key_value::Map;
use quorate_node::transport::Peers;

use crate::events::Event;
use crate::observer::Observer;
use crate::outcome::{Violation, count, violate};
use crate::world::pipe::lock;
use crate::world::triggers::{announce, count_on_crash};

/// The latest observation of a node.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct View {
    pub(super) commit: Index,
    pub(super) last: Index,
    /// The last membership in the log, unless the node knows that it is committed.
    pub(super) proposed: Option<Membership>,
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
    /// The term, the hash of the map and the number of sessions at each applied index.
    applied: BTreeMap<Index, (Term, u64, usize)>,
    votes: BTreeMap<(Term, ProcessId), ProcessId>,
    /// The latest term in which each node has voted or acknowledged entries, and the last of them.
    acknowledged: BTreeMap<ProcessId, (Term, Index)>,
    /// The commit index when each learner first appeared in a log.
    added_after: BTreeMap<ProcessId, Index>,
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
        let own = (
            term,
            applied.machine.pairs_hash(),
            applied.sessions.iter().count(),
        );
        let first = *self.applied.entry(index).or_insert(own);
        if own != first {
            violate(
                Violation::Divergence,
                format!(
                    "(term, hash, sessions) at index {index} is {first:?}, but {own:?} at node {node}"
                ),
            );
        }
        if index > self.committed.index {
            (self.committed, self.committed_in) = (last, by);
        }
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
            monitor.rosters.insert(self.me, roster);
        }
        let (view, last) = (
            monitor.views.entry(self.me).or_default(),
            state.log.last().index,
        );
        *view = View {
            commit: state.commit,
            last,
            proposed: (!members.is_committed).then_some(members.latest),
            reached: view.reached.max(last),
        };
        monitor.check_acknowledged(self.me, (state.term, last));
        monitor.check_promotion(&members);
        let (index, term) = (
            state.commit,
            state.log.term(state.commit).unwrap_or_default(),
        );
        monitor.check_applied(
            self.me.0,
            state.term,
            Position { term, index },
            &state.applied,
        );
        if let Role::Leader(_) = state.role {
            monitor.check_leader(self.me.0, state);
        }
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
