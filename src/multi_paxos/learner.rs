//! The learner: it commits the slots that are chosen, and applies them in order (§2.3, §3).
//!
//! The leader is the distinguished learner. It counts the votes, and informs the other servers.

use super::{Ballot, Durable, Message, Output, Phase, Record, Role, Rules, ServerStep, Slot};
use crate::protocol::ProcessId;
use crate::replicated_log::{
    Applied, ClientId, Sending, SessionRules, StateMachine, reached_by_quorum, size,
};

/// A server persists its commit index whenever it commits at least this many bytes at once.
/// Otherwise the server could forget, in a restart, that the slots are chosen. If the leader had
/// compacted those slots, the server would then need a whole snapshot.
const MARKED_BYTES: usize = 1 << 12;

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// The server starts as a follower, and applies the slots that its disk marks as chosen.
    pub(super) fn start(&mut self, durable: Durable<M>) {
        let state = &mut *self.state;
        if let Some(snapshot) = &durable.snapshot {
            let applied = Applied::restore(&snapshot.chunks);
            state.applied =
                applied.expect("`StateMachine::restore` must accept the stored snapshot");
            state.commit = snapshot.last.index;
        }
        (state.promised, state.log, state.snapshot) =
            (durable.promised, durable.log, durable.snapshot);
        self.commit_through(self.state.log.committed());
    }

    /// Commits the slots that a quorum has acknowledged, and returns whether the commit index
    /// advanced. `through` is the last slot covered by the acknowledgement that has just arrived.
    pub(super) fn learn(&mut self, through: Slot) -> bool {
        let (true, Role::Leader(leader)) = (through > self.state.commit, &self.state.role) else {
            return false;
        };
        let acknowledged = |server| match server == self.me {
            true => leader.durable,
            false => leader.progress[server].matched,
        };
        let is_quorum = |servers| self.protocol.is_quorum(Phase::Two, servers);
        let (servers, commit) = (self.protocol.servers, self.state.commit);
        let Some(chosen) = reached_by_quorum(servers, commit, acknowledged, is_quorum) else {
            return false;
        };
        self.commit_through(chosen);
        self.peers().for_each(|peer| self.send_commit(peer));
        self.answer_reads();
        true
    }

    /// Sends the new commit index to a follower: in an Accept if there are unsent entries, and
    /// otherwise in a Commit.
    pub(super) fn send_commit(&mut self, to: ProcessId) {
        if let Role::Leader(leader) = &self.state.role
            && let Sending::Pipeline { .. } = leader.progress[to].sending
        {
            let (ballot, commit) = (self.state.promised, self.state.commit);
            match leader.progress[to].next <= self.state.log.last() {
                true => self.send_ahead(to),
                false => self.send(to, Message::Commit { ballot, commit }),
            }
        }
    }

    pub(super) fn on_commit(&mut self, from: ProcessId, ballot: Ballot, commit: Slot) {
        if self.follow(from, ballot) {
            let acknowledged = self.acknowledged(ballot);
            self.commit_through(self.protocol.rules.commits_to(commit, acknowledged));
        }
    }

    /// Commits and applies all slots up to and including slot `through`. Only a leader responds to
    /// clients.
    pub(super) fn commit_through(&mut self, through: Slot) {
        let (state, rules) = (&mut *self.state, &self.protocol.rules);
        let through = through.min(state.log.last());
        if through <= state.commit {
            return;
        }
        let mut bytes = 0;
        let responds = matches!(state.role, Role::Leader(_));
        for (first, batch) in state.log.runs().parts(state.commit + 1, through) {
            let entries = batch.clone().into();
            self.effects.emit(Output::Chosen { first, entries });
            for (slot, entry) in (first..).zip(batch.iter()) {
                bytes += size::<M>(entry);
                let response = state.applied.apply(ForSessions(rules), slot, entry);
                if let Some(response) = response.filter(|_| responds) {
                    self.effects.emit(Output::Common(response));
                }
            }
        }
        state.commit = through;
        let unmarked = through.saturating_sub(state.log.committed());
        if unmarked >= self.protocol.limits.unmarked_max || unmarked > 0 && bytes >= MARKED_BYTES {
            state.log.mark_committed(through);
            self.append(Record::Committed(through));
        }
    }
}

/// Adapts `Rules` to `SessionRules`.
struct ForSessions<'a, R>(&'a R);

impl<R: Rules> SessionRules for ForSessions<'_, R> {
    fn may_use(&self, owner: ClientId, client: ClientId) -> bool {
        self.0.may_use(owner, client)
    }

    fn is_repeated(&self, applied: u64, sequence: u64) -> bool {
        self.0.is_repeated(applied, sequence)
    }
}
