//! Phase 1: a candidate collects promises, and adopts the highest vote in each slot (§2.2, §3).
//!
//! A promise can report a long log, so the candidate fetches it in chunks, with one Prepare for each.
//! The acceptor's votes cannot change meanwhile, unless it promises a higher ballot.

use super::messages::NO_VOTES;
use super::{Ballot, Candidate, Message, Phase, Role, Rules, ServerStep, Slot};
use crate::protocol::{PerProcess, ProcessId, ProcessSet};
use crate::replicated_log::{Entries, StateMachine};

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// The election timeout has elapsed: the server begins phase 1, after a pre-vote if that is on.
    pub(super) fn campaign(&mut self) {
        if !self.protocol.has_pre_vote {
            return self.prepare();
        }
        let ballot = self.state.promised;
        self.state.role = Role::PreCandidate(ProcessSet::default());
        self.send_all(self.peers(), &Message::RequestPreVote { ballot });
        self.on_pre_vote(self.me, ballot);
    }

    /// A pre-vote changes no state, and does not depend on the logs.
    pub(super) fn on_request_pre_vote(&mut self, from: ProcessId, ballot: Ballot) {
        let is_idle = matches!(
            self.state.role,
            Role::Follower(None) | Role::PreCandidate(_)
        );
        if ballot < self.state.promised {
            self.reject(from);
        } else if self.protocol.rules.grants_pre_vote(!is_idle) {
            self.send(from, Message::PreVote { ballot });
        }
    }

    pub(super) fn on_pre_vote(&mut self, from: ProcessId, ballot: Ballot) {
        if let Role::PreCandidate(votes) = &mut self.state.role
            && ballot == self.state.promised
        {
            votes.insert(from);
            if self.protocol.is_quorum(Phase::One, *votes) {
                // A server that is a quorum alone leads in this step, and needs no election timer.
                if from != self.me {
                    self.postpone_campaign();
                }
                self.prepare();
            }
        }
    }

    /// Phase 1a. The candidate promises first, so that it never uses the ballot again.
    fn prepare(&mut self) {
        let servers = self.protocol.servers.len();
        let ballot = (self.protocol.rules).ballot(self.state.promised, self.me, servers as u64);
        self.persist_promise(ballot);
        self.state.role = Role::Candidate(Candidate {
            promises: ProcessSet::default(),
            received: PerProcess::new(servers, 0),
            adopted: self.state.log.behind(self.state.commit),
        });
        self.peers().for_each(|peer| self.request_votes(peer, 0));
        self.count_promise(self.me);
    }

    /// Requests the next part of a server's promise. `chunk` matters only if that is a snapshot.
    pub(super) fn request_votes(&mut self, from: ProcessId, chunk: u64) {
        if let Role::Candidate(candidate) = &self.state.role {
            let after = candidate.received[from].max(self.state.commit);
            self.send_prepare(from, after, chunk);
        }
    }

    /// Requests more from one server. The others would campaign while this phase 1 makes progress, so
    /// they get a Prepare too.
    pub(super) fn continue_with(&mut self, from: ProcessId, chunk: u64) {
        self.postpone_campaign();
        self.request_votes(from, chunk);
        for peer in self.peers().filter(|peer| *peer != from) {
            self.send_prepare(peer, NO_VOTES, 0);
        }
    }

    fn send_prepare(&mut self, to: ProcessId, after: Slot, chunk: u64) {
        let ballot = self.state.promised;
        self.send(
            to,
            Message::Prepare {
                ballot,
                after,
                chunk,
            },
        );
    }

    /// Whether the server is a candidate that waits for the promise of `from` in this ballot.
    pub(super) fn awaits_promise(&self, from: ProcessId, ballot: Ballot) -> bool {
        matches!(&self.state.role, Role::Candidate(it) if !it.promises.contains(from))
            && (self.protocol.rules).counts_promise(self.state.promised, ballot)
    }

    /// An acceptor reports its votes behind `after`. Those of an incomplete promise are adopted too,
    /// which is safe: the highest vote among more than a quorum satisfies P2c as well.
    pub(super) fn on_promise(
        &mut self,
        from: ProcessId,
        ballot: Ballot,
        after: Slot,
        votes: Entries<M::Command>,
        last: Slot,
    ) {
        let (is_awaited, rules) = (self.awaits_promise(from, ballot), &self.protocol.rules);
        let Role::Candidate(candidate) = &mut self.state.role else {
            return;
        };
        let known = candidate.received[from].max(self.state.commit);
        if !is_awaited || after > known {
            return;
        }
        let votes = votes.skip((known - after) as usize);
        let received = known + votes.len() as Slot;
        (candidate.adopted).merge(known, votes, |held, offered| rules.adopts(held, offered));
        if rules.is_complete(received, last) {
            self.count_promise(from);
        } else if received > known {
            candidate.received[from] = received;
            self.continue_with(from, 0);
        }
    }

    /// A candidate leads once it has the complete promises of a quorum.
    fn count_promise(&mut self, from: ProcessId) {
        if let Role::Candidate(candidate) = &mut self.state.role {
            candidate.promises.insert(from);
            if self.protocol.is_quorum(Phase::One, candidate.promises) {
                let adopted = core::mem::take(&mut candidate.adopted);
                self.become_leader(&adopted);
            }
        }
    }
}
