//! Leader election: terms, votes, campaigns (§5.1, §5.2, §5.4.1), and the
//! [extensions](super::Extensions) that keep a leader in office.

use alloc::collections::VecDeque;
use alloc::vec;

use super::roles::{LeaderStep, ServerStep};
use super::{
    Applied, Durable, Entry, Follower, Leader, Lease, Message, Output, Position, Progress, Purpose,
    Record, Refusal, Request, Role, Rules, StateMachine, Term, Timer,
};
use crate::protocol::{PerProcess, ProcessId, ProcessSet};

fn request_vote<M: StateMachine>(term: Term, last: Position) -> Message<M> {
    Message::RequestVote { term, last }
}

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// Starts the server as a follower. It restores the snapshot, and applies the entries up to the
    /// persisted commit index. It learns of later commits from a leader.
    pub(super) fn start(&mut self, durable: Durable<M>) {
        let Durable {
            term,
            voted_for,
            log,
            snapshot,
        } = durable;
        let state = &mut *self.state;
        if let Some(snapshot) = &snapshot {
            let applied = Applied::restore(&snapshot.chunks);
            state.applied =
                applied.expect("`StateMachine::restore` must accept the stored snapshot");
            state.commit = snapshot.last.index;
        }
        state.term = term;
        state.voted_for = voted_for;
        state.log = log;
        state.snapshot = snapshot;
        let committed = state.log.committed();
        if let Some(mut follower) = self.as_follower() {
            follower.commit_through(committed, committed, false);
        }
        self.promise_at_start();
    }

    /// *If a request or response contains a higher term: adopt it, and convert to follower* (§5.1).
    /// Returns whether the term changed. The new term is not persisted yet, because a vote that the
    /// server grants in the same step belongs in the same record.
    pub(super) fn adopt_term(&mut self, heard: Term) -> bool {
        let rules = &self.protocol.rules;
        let term = rules.term(self.state.term, heard);
        if term == self.state.term {
            return false;
        }
        self.state.term = term;
        self.state.voted_for = rules.vote_in_new_term(self.state.voted_for);
        self.state.installing = None;
        self.become_follower(None);
        true
    }

    /// Persists the current term and this server's vote.
    pub(super) fn persist_term(&mut self) {
        self.persist(Record::Term {
            term: self.state.term,
            voted_for: self.state.voted_for,
        });
    }

    /// Becomes a follower, even if no leader is known. A deposed leader rejects its pending reads.
    pub(super) fn become_follower(&mut self, leader: Option<ProcessId>) {
        if let Role::Follower(follower) = &mut self.state.role {
            follower.leader = leader;
            return;
        }
        let follower = Role::Follower(Follower { leader });
        if let Role::Leader(deposed) = core::mem::replace(&mut self.state.role, follower) {
            for pending in deposed.reads {
                self.reject(Request::Read(pending.reads), Refusal::NotLeader { leader });
            }
        }
    }

    /// Starts an election, preceded by a pre-vote if that is enabled. A non-member forgets its
    /// leader instead of campaigning, because a server that has a leader may refuse to vote.
    pub(super) fn campaign(&mut self) {
        if !self.may_campaign() {
            return self.become_follower(None);
        }
        if self.promise_forbids_campaign() {
            return;
        }
        if let Role::PreCandidate {
            votes,
            defers: true,
        } = self.state.role
        {
            let has_quorum = self.is_quorum(Purpose::Election, votes);
            if self.protocol.rules.campaigns_after_deferring(has_quorum) {
                return self.become_candidate(votes, request_vote);
            }
        }
        match self.protocol.extensions.pre_vote {
            true => self.become_pre_candidate(),
            false => self.become_candidate(ProcessSet::default(), request_vote),
        }
    }

    pub(super) fn may_campaign(&self) -> bool {
        self.protocol.rules.may_campaign(self.me, &self.members())
    }

    /// Requests pre-votes for the next term (thesis §9.6).
    fn become_pre_candidate(&mut self) {
        let votes = ProcessSet::from_iter([self.me]);
        self.state.role = Role::PreCandidate {
            votes,
            defers: false,
        };
        let request = Message::RequestPreVote {
            term: self.state.term,
            last: self.state.log.last(),
        };
        self.send_all(self.other_voters().iter(), &request);
        if self.is_quorum(Purpose::Election, votes) {
            self.become_candidate(votes, request_vote);
        }
    }

    /// Handles a pre-vote request. A granted pre-vote is not binding, so it is not recorded.
    pub(super) fn on_request_pre_vote(&mut self, from: ProcessId, term: Term, last: Position) {
        let granted = term == self.state.term
            && (self.protocol.rules).is_up_to_date(last, self.state.log.last());
        let term = self.state.term;
        self.send(from, Message::PreVote { term, granted });
        if granted && self.protocol.extensions.breaks_ties {
            self.defer_to(from, last);
        }
    }

    /// Gives a better rival one election timeout to win. The pre-candidate defers at most once in
    /// each attempt.
    fn defer_to(&mut self, rival: ProcessId, last: Position) {
        let own = (self.state.log.last(), self.me);
        if let Role::PreCandidate { defers, .. } = &mut self.state.role
            && !*defers
            && self.protocol.rules.defers_to((last, rival), own)
        {
            *defers = true;
            self.set_timer(Timer::Election);
        }
    }

    /// Handles a pre-vote response. A delayed response from an earlier attempt in the same term
    /// also counts. That is safe: at worst, the server campaigns as it would without pre-vote.
    pub(super) fn on_pre_vote(&mut self, voter: ProcessId, term: Term, granted: bool) {
        let rules = &self.protocol.rules;
        if let Role::PreCandidate { votes, defers } = &mut self.state.role
            && rules.counts_vote(self.state.term, term, granted)
        {
            votes.insert(voter);
            let votes = *votes;
            if !*defers && self.is_quorum(Purpose::Election, votes) {
                // Restart the timer, so that the real election gets a full timeout of its own.
                self.set_timer(Timer::Election);
                self.become_candidate(votes, request_vote);
            }
        }
    }

    /// Whether the server rejects a request because it has a leader (thesis §4.2.3, §9.6). A server
    /// that has a leader rejects:
    ///
    /// * every `RequestPreVote`;
    /// * every `RequestVote`, if `ignores_candidates` is set;
    /// * a `RequestVote` from a non-voter, which may have been removed from the cluster.
    #[inline]
    pub(super) fn ignores(&self, from: ProcessId, message: &Message<M>) -> bool {
        let may_ignore = match message {
            Message::RequestPreVote { .. } => true,
            Message::RequestVote { .. } => {
                self.protocol.extensions.ignores_candidates || !self.other_voters().contains(from)
            }
            _ => false,
        };
        may_ignore && !(self.protocol.rules).hears_candidates(self.state.leader(self.me).is_some())
    }

    /// Rejects a request for a vote or pre-vote. The response carries this server's term, so that a
    /// stale candidate can update its own term.
    pub(super) fn refuse_vote(&mut self, from: ProcessId, request: &Message<M>) {
        let (term, granted) = (self.state.term, false);
        let refusal = match request {
            Message::RequestPreVote { .. } => Message::PreVote { term, granted },
            _ => Message::Vote { term, granted },
        };
        self.send(from, refusal);
    }

    /// Starts an election in the next term (§5.2). `request` builds the vote request.
    pub(super) fn become_candidate(
        &mut self,
        pre_votes: ProcessSet,
        request: fn(Term, Position) -> Message<M>,
    ) {
        let votes = self.protocol.rules.first_votes(self.me, pre_votes);
        self.state.term += 1;
        self.state.voted_for = Some(self.me);
        self.state.installing = None;
        // Only the target of a transfer can still have a promise, and its leader has released it.
        self.state.has_promised = false;
        self.state.role = Role::Candidate { votes };
        self.persist_term();
        let request = request(self.state.term, self.state.log.last());
        self.send_all(self.other_voters().iter(), &request);
        self.check_votes(votes);
    }

    /// Handles a vote request (Figure 2, RequestVote). The term and the vote are persisted in one
    /// record before the response is sent. `is_new_term` means that the server has just adopted its
    /// term, and has not persisted it yet.
    pub(super) fn on_request_vote(
        &mut self,
        candidate: ProcessId,
        term: Term,
        last: Position,
        is_new_term: bool,
        is_transfer: bool,
    ) {
        let (rules, state) = (&self.protocol.rules, &mut *self.state);
        let compares_logs = !is_transfer || rules.compares_logs_in_transfer();
        let granted = rules.may_vote(state.term, term, state.voted_for, candidate)
            && (!compares_logs || rules.is_up_to_date(last, state.log.last()));
        let is_new_vote = granted && state.voted_for != Some(candidate);
        if granted {
            state.voted_for = Some(candidate);
        }
        if is_new_term || is_new_vote {
            self.persist_term();
        }
        if granted {
            self.set_timer(Timer::Election);
        }
        let term = self.state.term;
        self.send(candidate, Message::Vote { term, granted });
    }

    pub(super) fn on_vote(&mut self, voter: ProcessId, term: Term, granted: bool) {
        let rules = &self.protocol.rules;
        if let Role::Candidate { votes } = &mut self.state.role
            && rules.counts_vote(self.state.term, term, granted)
        {
            votes.insert(voter);
            let votes = *votes;
            self.check_votes(votes);
        }
    }

    /// Becomes leader if `votes` form a quorum.
    fn check_votes(&mut self, votes: ProcessSet) {
        if self.is_quorum(Purpose::Election, votes) {
            self.become_leader();
        }
    }

    /// The leader begins its term with a no-op, which it replicates at once (§8).
    fn become_leader(&mut self) {
        let first = self.state.log.last().index + 1;
        self.state.role = Role::Leader(Leader {
            first,
            durable: 0,
            progress: PerProcess::new(self.protocol.servers, Progress::unknown(first)),
            reads: VecDeque::new(),
            round: 0,
            heard: ProcessSet::default(),
            unanswered: 0,
            transfer: None,
            lease: Lease::Absent,
        });
        let term = self.state.term;
        self.emit(Output::Leads { term });
        if let Some(mut leader) = self.as_leader() {
            leader.append_to_own_log(vec![Entry::NoOp]);
            for follower in leader.peers() {
                leader.send_entries(follower);
            }
        }
    }

    /// Sends heartbeats. With check quorum, the leader steps down instead if no quorum has responded
    /// for too long (thesis §6.2).
    pub(super) fn on_heartbeat(&mut self) {
        let Some(mut leader) = self.as_leader() else {
            return;
        };
        match leader.leads_on() {
            true => {
                leader.check_transfer();
                leader.send_heartbeats();
                leader.probe_stalled_snapshots();
            }
            false => self.become_follower(None),
        }
    }
}

impl<M: StateMachine, R: Rules> LeaderStep<'_, M, R> {
    /// Notes that a server has responded in this leader's term.
    pub(super) fn on_heard(&mut self, from: ProcessId) {
        if self.protocol.extensions.check_quorum.is_some() {
            self.state.role.heard.insert(from);
        }
    }

    /// Counts consecutive heartbeats that no quorum has answered. Returns whether the leader stays
    /// in office (check quorum, thesis §6.2).
    fn leads_on(&mut self) -> bool {
        let Some(max) = self.protocol.extensions.check_quorum else {
            return true;
        };
        let mut heard = self.state.role.heard;
        heard.insert(self.me);
        let is_heard = self.is_quorum(Purpose::Leading, heard);
        if self.protocol.rules.forgets_responses(is_heard) {
            self.state.role.heard = ProcessSet::default();
        }
        let unanswered = &mut self.state.role.unanswered;
        *unanswered = match is_heard {
            true => 0,
            false => (*unanswered + 1).min(max.get()),
        };
        (self.protocol.rules).leads_on(*unanswered, max.get())
    }
}
