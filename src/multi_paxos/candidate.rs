//! Phase 1: a candidate collects promises, and adopts the highest vote in each slot (§2.2, §3).
//!
//! A promise can report a long log, so the candidate fetches it in chunks, with one Prepare for
//! each. The acceptor's votes cannot change meanwhile, unless it promises a higher ballot.

use super::messages::NO_VOTES;
use super::{Ballot, Candidate, Message, Phase, Role, Rules, ServerStep, Slot, Span};
use crate::protocol::{PerProcess, ProcessId, ProcessSet};
use crate::replicated_log::{Entries, StateMachine, size};

/// A promise counts as slow to download if it exceeds `message_bytes_max / LONG_DOWNLOAD` bytes.
/// With the default limits, that takes about an election timeout on the slowest supported link.
const LONG_DOWNLOAD: usize = 16;

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// Handles an election timeout. Starts a pre-vote, or starts phase 1 if PreVote is disabled.
    pub(super) fn campaign(&mut self) {
        if !self.protocol.extensions.pre_vote {
            return self.prepare();
        }
        let (ballot, held) = (self.state.promised, self.held());
        let state = &mut *self.state;
        state.has_failed |= matches!(state.role, Role::PreCandidate(_) | Role::Candidate(_));
        state.role = Role::PreCandidate(ProcessSet::default());
        self.send_all(
            self.peers(),
            &Message::RequestPreVoteHolding { ballot, held },
        );
        self.on_pre_vote(self.me, ballot);
    }

    /// Handles a pre-vote request without changing any state. `held` identifies the votes in the
    /// sender's log. It is `None` if the request does not report those votes.
    pub(super) fn on_request_pre_vote(&mut self, from: ProcessId, ballot: Ballot, held: Span) {
        let is_idle = matches!(
            self.state.role,
            Role::Follower(None) | Role::PreCandidate(_)
        );
        let (rules, has_failed) = (&self.protocol.rules, self.state.has_failed);
        if ballot < self.state.promised {
            self.reject(from);
        } else if rules.grants_pre_vote(!is_idle)
            && rules.supports(self.is_long_download(held), has_failed)
        {
            self.send(from, Message::PreVote { ballot });
        }
    }

    /// Whether a candidate would be slow to download this server's promise, because it would need a
    /// snapshot or many votes. `held` identifies the votes that the candidate already has.
    fn is_long_download(&self, held: Span) -> bool {
        let (log, after) = (&self.state.log, self.shared(held, held.after));
        let bytes_max = self.protocol.limits.message_bytes_max / LONG_DOWNLOAD;
        after < log.before() || log.bytes(after, log.last(), size::<M>) > bytes_max
    }

    pub(super) fn on_pre_vote(&mut self, from: ProcessId, ballot: Ballot) {
        if let Role::PreCandidate(votes) = &mut self.state.role
            && ballot == self.state.promised
        {
            votes.insert(from);
            if self.protocol.is_quorum(Phase::One, *votes) {
                // If the server's own vote is a quorum, it becomes leader immediately, and needs no
                // election timer.
                if from != self.me {
                    self.postpone_campaign();
                }
                self.prepare();
            }
        }
    }

    /// Phase 1a. The candidate persists its own promise before sending Prepare, so that it cannot
    /// reuse the ballot after a crash.
    pub(super) fn prepare(&mut self) {
        let servers = self.protocol.servers.len();
        let ballot = (self.protocol.rules).ballot(self.state.promised, self.me, servers as u64);
        self.persist_promise(ballot);
        self.state.role = Role::Candidate(Candidate {
            promises: ProcessSet::default(),
            received: PerProcess::new(servers, 0),
            shared: PerProcess::new(servers, 0),
            adopted: self.state.log.behind(self.state.commit),
        });
        self.peers().for_each(|peer| self.request_votes(peer, 0));
        self.count_promise(self.me);
    }

    /// Requests the next part of a server's promise. If the server responds with a snapshot,
    /// `chunk` is the index of the first chunk to send.
    pub(super) fn request_votes(&mut self, from: ProcessId, chunk: u64) {
        if let Role::Candidate(candidate) = &self.state.role {
            let after = candidate.received[from].max(self.state.commit);
            let (ballot, held) = (self.state.promised, self.held());
            match (after, chunk) == (held.after, 0) && held.through > after {
                true => self.send(from, Message::PrepareHolding { ballot, held }),
                false => self.send_prepare(from, after, chunk),
            }
        }
    }

    /// Requests the next part of one server's promise. The other servers get a keep-alive Prepare,
    /// so that they do not campaign while phase 1 is making progress.
    pub(super) fn continue_with(&mut self, from: ProcessId, chunk: u64) {
        self.postpone_campaign();
        self.request_votes(from, chunk);
        for peer in self.peers().filter(|peer| *peer != from) {
            self.send_prepare(peer, NO_VOTES, 0);
        }
    }

    /// Handles a keep-alive from an acceptor whose large promise is still in transit. If this
    /// server awaits the promise, it makes all servers restart their election timers. If this
    /// server already leads, it counts the acceptor as alive.
    pub(super) fn on_promising(&mut self, from: ProcessId, ballot: Ballot) {
        if self.awaits_promise(from, ballot) {
            self.postpone_campaign();
            (self.peers()).for_each(|peer| self.send_prepare(peer, NO_VOTES, 0));
        } else if ballot == self.state.promised {
            self.on_heard(from);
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

    /// Whether this server is a candidate in `ballot`, and still awaits the given server's promise.
    pub(super) fn awaits_promise(&self, from: ProcessId, ballot: Ballot) -> bool {
        matches!(&self.state.role, Role::Candidate(it) if !it.promises.contains(from))
            && (self.protocol.rules).counts_promise(self.state.promised, ballot)
    }

    /// Merges the votes that an acceptor reports. Merging is safe even if the rest of the promise
    /// never arrives. The candidate then adopts the highest vote from a superset of a quorum, which
    /// still satisfies Lamport's invariant P2c.
    pub(super) fn on_promise(
        &mut self,
        from: ProcessId,
        ballot: Ballot,
        after: Slot,
        votes: Entries<M::Command>,
        last: Slot,
    ) {
        let (is_awaited, rules) = (self.awaits_promise(from, ballot), &self.protocol.rules);
        let held = self.held();
        let Role::Candidate(candidate) = &mut self.state.role else {
            return;
        };
        let before = candidate.received[from].max(self.state.commit);
        if !is_awaited || after > before.max(held.through) {
            return;
        }
        if after > before {
            candidate.shared[from] = after;
        }
        let known = before.max(after);
        let votes = votes.skip((known - after) as usize);
        let received = known + votes.len() as Slot;
        (candidate.adopted).merge(known, votes, |held, offered| rules.adopts(held, offered));
        if rules.is_complete(received, last) {
            self.count_promise(from);
        } else if received > before {
            candidate.received[from] = received;
            self.continue_with(from, 0);
        }
    }

    /// Counts a fully received promise, and becomes leader once a quorum has promised.
    fn count_promise(&mut self, from: ProcessId) {
        if let Role::Candidate(candidate) = &mut self.state.role {
            candidate.promises.insert(from);
        }
        if let Role::Candidate(candidate) = &self.state.role
            && self.protocol.is_quorum(Phase::One, candidate.promises)
        {
            let chosen = self.chosen_earlier(candidate);
            let adopted = candidate.adopted.votes_after(chosen);
            self.commit_through(chosen);
            self.become_leader(adopted);
        }
    }
}
