//! The acceptor. It makes each promise and vote durable before it responds (§2.2).

use super::{Ballot, Message, Phase, Record, Role, Rules, ServerStep, Slot, State};
use crate::protocol::{ProcessId, RAISE_MAX};
use crate::replicated_log::{Entries, Refusal, Request, StateMachine, Timer, size};

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// Phase 1b: promises to accept nothing in a lower ballot, and reports this server's votes from
    /// slot `after + 1` onwards.
    pub(super) fn on_prepare(&mut self, from: ProcessId, ballot: Ballot, after: Slot, chunk: u64) {
        if !self.protocol.rules.promises(self.state.promised, ballot) {
            return self.reject(from);
        }
        if !self.promise(Phase::One, ballot) {
            return;
        }
        self.postpone_campaign();
        if self.protocol.extensions.pre_vote
            && let Role::Follower(None) | Role::Voter | Role::PreCandidate(_) = self.state.role
        {
            self.state.role = Role::Voter;
            self.set_timer(Timer::Silence);
        }
        let log = &self.state.log;
        if after < log.before() {
            return self.report_snapshot(from, ballot, chunk);
        }
        let bytes_max = self.protocol.limits.message_bytes_max;
        let promise = Message::Promise {
            ballot,
            after,
            votes: log.runs().slice(after + 1, bytes_max, size::<M>).0,
            last: log.last(),
        };
        self.send(from, promise);
    }

    /// Phase 2b: accepts entries from slot `after + 1` onwards, unless that would leave a gap.
    pub(super) fn on_accept(
        &mut self,
        from: ProcessId,
        ballot: Ballot,
        (after, entries): (Slot, Entries<M::Command>),
        commit: Slot,
        round: u64,
    ) {
        if !self.follow(from, ballot) {
            return;
        }
        let through = self.acknowledged(ballot);
        if after > through {
            let missing = Message::Missing {
                ballot,
                after,
                through,
                round,
            };
            return self.send(from, missing);
        }
        let entries = entries.skip((through - after) as usize).with_term(ballot);
        let (after, through) = (through, through + entries.len() as Slot);
        if through > after {
            self.state.log.write(after, entries.clone());
            self.persist(Record::Accepted { after, entries });
        }
        self.commit_through(self.protocol.rules.commits_to(commit, through));
        let accepted = Message::Accepted {
            ballot,
            through,
            round,
        };
        self.send(from, accepted);
    }

    /// The last slot of the log prefix that is known to match the leader's log. A slot matches if
    /// this server knows that the slot is chosen, or accepted it in the leader's `ballot`.
    pub(super) fn acknowledged(&self, ballot: Ballot) -> Slot {
        let acknowledges = |accepted| self.protocol.rules.acknowledges(accepted, ballot);
        self.state.log.end_of_run(self.state.commit, acknowledges)
    }

    /// Becomes a follower of `leader`, or rejects its ballot if that is stale. Returns whether this
    /// server now follows `leader`.
    #[inline(always)]
    pub(super) fn follow(&mut self, leader: ProcessId, ballot: Ballot) -> bool {
        if !self.protocol.rules.accepts(self.state.promised, ballot) {
            self.reject(leader);
            return false;
        }
        if ballot != self.state.promised && !self.promise(Phase::Two, ballot) {
            return false;
        }
        self.become_follower(Some(leader));
        self.state.on_leader_known();
        self.set_timer(Timer::Election);
        if self.protocol.extensions.pre_vote {
            self.set_timer(Timer::Silence);
        }
        true
    }

    /// Raises the promised ballot towards `ballot`, by at most [`RAISE_MAX`] per message, and stops
    /// leading or campaigning (§2.2). Returns `false` if `ballot` is too far ahead to reach.
    pub(super) fn promise(&mut self, phase: Phase, ballot: Ballot) -> bool {
        let before = self.state.promised;
        let reached = ballot.min(before + RAISE_MAX);
        let promised = self.protocol.rules.promised(phase, before, reached);
        if promised != before {
            self.persist_promise(promised);
            self.become_follower(None);
        }
        reached == ballot
    }

    pub(super) fn persist_promise(&mut self, ballot: Ballot) {
        let commit = self.state.commit;
        self.state.promised = ballot;
        if self.protocol.extensions.back_off {
            self.state.leaderless = (self.state.leaderless + 1).min(State::<M>::LEADERLESS_MAX);
        }
        self.state.installing = None;
        self.state.log.mark_committed(commit);
        self.persist(Record::Promised { ballot, commit });
    }

    /// Becomes a follower, with or without a known leader. A deposed leader refuses pending reads.
    pub(super) fn become_follower(&mut self, leader: Option<ProcessId>) {
        if let Role::Leader(deposed) = &mut self.state.role {
            for pending in core::mem::take(&mut deposed.reads) {
                self.refuse(Request::Read(pending.reads), Refusal::NotLeader { leader });
            }
        }
        self.state.role = Role::Follower(leader);
    }

    /// Restarts the election timer, so that the current candidate has time to finish phase 1.
    pub(super) fn postpone_campaign(&mut self) {
        if !matches!(self.state.role, Role::Leader(_)) {
            self.set_timer(Timer::Election);
        }
    }

    pub(super) fn reject(&mut self, to: ProcessId) {
        let ballot = self.state.promised;
        self.send(to, Message::Rejected { ballot });
    }
}
