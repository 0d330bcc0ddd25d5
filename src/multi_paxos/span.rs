//! Spans identify votes by ballot and slot, to avoid sending values that the receiver already has.
//!
//! A ballot proposes one value for each slot, so two votes with the same slot and ballot have the
//! same value. After a failover or a restart, most servers hold the same uncommitted votes. The
//! protocol takes advantage of this in three ways:
//!
//! * A candidate sends the span of its votes. An acceptor omits matching votes from its promise.
//! * Votes that a quorum shares are chosen (§2.3), so the new leader does not propose them again.
//! * The leader sends the span of its latest chosen votes. A follower commits its matching votes.
//!
//! A snapshot can [stand in](Rules::vouches_for) for the votes that it has replaced.

use serde::{Deserialize, Serialize};

use super::{Ballot, Candidate, Log, Message, Phase, Record, Role, Rules, ServerStep, Slot};
use crate::protocol::ProcessId;
use crate::replicated_log::{StateMachine, reached_by_quorum};

/// A range of consecutive slots whose votes have the same ballot. The values are omitted.
#[derive(Clone, Copy, Default, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Span {
    /// The ballot of the votes.
    pub ballot: Ballot,
    /// The slot before the first vote.
    pub after: Slot,
    /// The slot of the last vote. In an empty span, it equals the `after` field.
    pub through: Slot,
}

impl<C> Log<C> {
    /// Scans the log from slot `after + 1` while the ballots satisfy `is_same`. Returns the last
    /// matching slot, or `after` if the first slot does not match.
    pub(super) fn end_of_run(&self, after: Slot, is_same: impl Fn(Ballot) -> bool) -> Slot {
        let mut runs = self.runs().range(after + 1, self.last());
        let other = runs.find(|(_, ballot, _)| !is_same(*ballot));
        other.map_or(self.last(), |(first, ..)| first - 1)
    }
}

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// The longest span of this server's votes that starts at its first uncommitted slot.
    pub(super) fn held(&self) -> Span {
        let (log, after) = (&self.state.log, self.state.commit);
        let ballot = log.ballot(after + 1).unwrap_or(0);
        Span {
            ballot,
            after,
            through: log.end_of_run(after, |own| own == ballot),
        }
    }

    /// The slot up to which this server's votes match `span`. The comparison starts at slot
    /// `after + 1`. Returns `after` if that slot does not match.
    pub(super) fn shared(&self, span: Span, after: Slot) -> Slot {
        let (log, rules) = (&self.state.log, &self.protocol.rules);
        let skips_snapshot = span.through >= log.before() && self.vouches_for(span.ballot);
        if after < span.after || after < log.before() && !skips_snapshot {
            return after;
        }
        let end = log.end_of_run(after.max(log.before()), |own| {
            rules.is_same_vote(own, span.ballot)
        });
        end.min(span.through).max(after)
    }

    /// The slot up to which a quorum has the same votes as this candidate. Those votes are chosen.
    pub(super) fn chosen_earlier(&self, candidate: &Candidate<M>) -> Slot {
        let (protocol, held) = (self.protocol, self.held());
        let shared = |server| match server == self.me {
            true => held.through,
            false => candidate.shared[server],
        };
        let is_quorum = |servers| protocol.is_quorum(Phase::Two, servers);
        reached_by_quorum(protocol.servers, held.after, shared, is_quorum).unwrap_or(held.after)
    }

    /// Whether this server's snapshot stands in for the votes of `ballot`.
    fn vouches_for(&self, ballot: Ballot) -> bool {
        let (rules, snapshot) = (&self.protocol.rules, self.state.snapshot.as_ref());
        self.protocol.extensions.snapshot_spans
            && snapshot.is_some_and(|it| rules.vouches_for(it.last.term, ballot))
    }

    /// The longest span that ends at the commit index, or `None` if that span is empty.
    pub(super) fn last_chosen(&self) -> Option<Span> {
        let (log, through) = (&self.state.log, self.state.commit);
        let (ballot, mut after) = match log.ballot(through) {
            Some(ballot) => (ballot, log.runs().first_of_run(through)? - 1),
            None => (self.state.snapshot.as_ref()?.last.term, through),
        };
        if after <= log.before() && self.vouches_for(ballot) {
            after = 0;
        }
        (after < through).then_some(Span {
            ballot,
            after,
            through,
        })
    }

    /// Sends the leader's `inherited` span in a `Learn`. The message may be lost, so the leader
    /// repeats it before each Accept until the follower has acknowledged the whole span.
    #[inline(always)]
    pub(super) fn send_inherited(&mut self, to: ProcessId) {
        if let Role::Leader(leader) = &self.state.role
            && let Some(chosen) = leader.inherited
            && leader.progress[to].matched < chosen.through
        {
            let ballot = self.state.promised;
            self.send(to, Message::Learn { ballot, chosen });
        }
    }

    /// Commits this server's votes that match the span `chosen`, and forces the commit index to
    /// disk. The server will acknowledge these slots without voting in `ballot`, so it must still
    /// know after a restart that they are chosen.
    pub(super) fn on_learn(&mut self, from: ProcessId, ballot: Ballot, chosen: Span) {
        if !self.follow(from, ballot) {
            return;
        }
        let acknowledged = self.acknowledged(ballot);
        let through = self.shared(chosen, acknowledged);
        if through > acknowledged {
            self.state.log.mark_committed(through);
            self.persist(Record::Committed(through));
            self.commit_through(through);
        }
    }
}
