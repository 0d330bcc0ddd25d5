//! Commits entries once a quorum has stored them, and applies them in order (§5.3, §5.4.2).

use super::roles::{InRole, LeaderStep};
use super::{
    ClientId, Index, Origin, Outcome, Output, Purpose, Raft, Record, Rules, Sessions, StateMachine,
};
use crate::protocol::{ProcessId, Step};
use crate::replicated_log::{SessionRules, reached_by_quorum};

impl<M: StateMachine, R: Rules> LeaderStep<'_, M, R> {
    /// Commits the latest entry of the current term that a majority has stored (Figure 2, rules for
    /// leaders). Returns whether the commit index has advanced. The caller has just learned that
    /// one server has stored the log up to `replicated`.
    #[inline]
    pub(super) fn advance_commit_index(&mut self, replicated: Index) -> bool {
        replicated > *self.state.commit && self.commit_by_quorum()
    }

    fn commit_by_quorum(&mut self) -> bool {
        let InRole {
            term,
            log,
            commit,
            role,
            ..
        } = &self.state;
        let has_up_to = |server: ProcessId| match server == self.me {
            true => role.durable,
            false => role.progress[server].matched,
        };
        let is_committed = |index: &Index| {
            let entry = log.term(*index);
            entry.is_some_and(|entry| self.protocol.rules.commits(entry, *term))
        };
        let reached = self.reached_by_quorum(Purpose::Commitment, **commit, has_up_to);
        let Some(index) = reached.filter(is_committed) else {
            return false;
        };
        // Committing may remove a follower. List the followers first, so that it is notified too.
        let followers = self.peers();
        self.commit_through(index, index, true);
        for follower in followers {
            self.send_commit_index(follower);
        }
        self.answer_reads();
        true
    }

    /// The highest log index or read round that a quorum has reached. Returns `None` unless the
    /// result exceeds `above`. `reached(server)` is the index or round of one server.
    pub(super) fn reached_by_quorum(
        &self,
        purpose: Purpose,
        above: u64,
        reached: impl Fn(ProcessId) -> u64,
    ) -> Option<u64> {
        let (rules, membership) = (&self.protocol.rules, self.membership());
        let servers = membership.servers().both(self.protocol.ids);
        let is_quorum = |ahead| rules.has_quorum(membership, purpose, ahead);
        reached_by_quorum(servers, above, reached, is_quorum)
    }
}

impl<M: StateMachine, R: Rules, T> Step<'_, Raft<M, R>, InRole<'_, M, T>> {
    /// Commits and applies the entries up to `index`, but not beyond the end of the log.
    ///
    /// * `leader` is the leader's commit index.
    /// * `responds` says whether to respond to clients. Only the leader responds.
    pub(super) fn commit_through(&mut self, index: Index, leader: Index, responds: bool) {
        let InRole {
            term: by,
            log,
            commit,
            applied,
            ..
        } = &mut self.state;
        let through = index.min(log.last().index);
        if through <= **commit {
            return;
        }
        for (first, term, entries) in log.range(**commit + 1, through) {
            self.effects.emit(Output::Committed {
                by: *by,
                term,
                first,
                last: first + entries.len() as Index - 1,
            });
            for (index, entry) in (first..).zip(entries) {
                let response = applied.apply(ForSessions(&self.protocol.rules), index, entry);
                if let Some(response) = response.filter(|_| responds) {
                    self.effects.emit(response);
                }
            }
        }
        **commit = through;
        let unmarked = through.saturating_sub(log.committed());
        if unmarked >= self.protocol.limits.unmarked_max {
            let (rules, last) = (&self.protocol.rules, log.last().index);
            let index = rules.marks(rules.persists_commit(through, leader).min(last), last);
            log.mark_committed(index);
            self.append(Record::Committed { index });
        }
    }
}

/// Adapts `Rules` to `SessionRules`.
struct ForSessions<'a, R: ?Sized>(&'a R);

impl<R: Rules + ?Sized> SessionRules for ForSessions<'_, R> {
    fn may_use(&self, owner: ClientId, client: ClientId) -> bool {
        self.0.may_use(owner, client)
    }

    fn is_repeated(&self, applied: u64, sequence: u64) -> bool {
        self.0.is_repeated(applied, sequence)
    }
}

impl<Reply: Clone> Sessions<Reply> {
    /// Applies the command at `index`, unless it is a duplicate or its session is invalid.
    pub fn apply<R: Rules + ?Sized>(
        &mut self,
        rules: &R,
        index: Index,
        origin: Origin,
        apply: impl FnOnce() -> Reply,
    ) -> Outcome<Reply> {
        self.apply_by(ForSessions(rules), index, origin, apply)
    }
}
