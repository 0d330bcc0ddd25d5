//! Every decision of Raft, each under its name and with its source.
//!
//! The default methods are the published protocol. Whoever overrides one has another protocol: the
//! model checker does so on purpose, to show that it would notice.

use super::{ClientId, Configuration, Index, Members, Membership, Position, Stage, Term};
use crate::protocol::{ProcessId, ProcessSet, RAISE_MAX};
use auto_impl::auto_impl;

/// A decision that needs a quorum.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Purpose {
    /// The election of a term's leader, by votes.
    Election,
    /// The commitment of entries, by the servers whose logs have them.
    Commitment,
    /// The confirmation that nobody leads a higher term yet, by answers to a leader that is about to read.
    Reading,
    /// The confirmation that a leader is heard, by answers to its heartbeats.
    Leading,
}

/// The decisions of Raft: pure functions that return what to do, so that any thread may ask. Sections are those of
/// Ongaro & Ousterhout 2014, and of Ongaro's thesis where that is said.
#[auto_impl(&)]
pub trait Rules: Send + Sync {
    /// The term of a server that has heard of another (§5.1): the higher, but at most [`RAISE_MAX`] above its own.
    fn term(&self, current: Term, heard: Term) -> Term {
        current.max(heard.min(current + RAISE_MAX))
    }

    /// The vote of a server that enters a new term, having voted for `voted_for` in the term that it leaves: none (§5.2: one vote
    /// in each term).
    fn vote_in_new_term(&self, voted_for: Option<ProcessId>) -> Option<ProcessId> {
        let _ = voted_for;
        None
    }

    /// The votes that a candidate begins with (§5.2): its own. Pre-votes are no votes (thesis §9.6).
    fn first_votes(&self, candidate: ProcessId, pre_votes: ProcessSet) -> ProcessSet {
        let _ = pre_votes;
        ProcessSet::from_iter([candidate])
    }

    /// Whether a server considers requests for votes and pre-votes (thesis §4.2.3, §9.6): unless it has a leader. Otherwise it rejects them, and
    /// does not adopt the candidate's term.
    fn hears_candidates(&self, hears_leader: bool) -> bool {
        !hears_leader
    }

    /// Whether a leader stays in office after `unanswered` heartbeats in a row without responses from a quorum (thesis §6.2): while these are
    /// fewer than `max`, the heartbeats of an election timeout.
    fn leads_on(&self, unanswered: u16, max: u16) -> bool {
        unanswered < max
    }

    /// Whether a leader whose log ends at `last` may transfer leadership to a server that has the log up to `matched` (thesis §3.10): only if it has
    /// the whole log, for otherwise it might not be elected.
    fn may_take_over(&self, matched: Index, last: Index) -> bool {
        matched == last
    }

    /// Whether a leader aborts a transfer after `heartbeats` (thesis §3.10): after `max`, the heartbeats of an election timeout.
    fn gives_up_transfer(&self, heartbeats: u16, max: u16) -> bool {
        heartbeats >= max
    }

    /// Whether a server in term `current` that has voted for `voted_for` there may vote for `candidate`, which asks
    /// in term `asked` (§5.2): in its own term, and for one candidate.
    fn may_vote(
        &self,
        current: Term,
        asked: Term,
        voted_for: Option<ProcessId>,
        candidate: ProcessId,
    ) -> bool {
        asked == current && voted_for.is_none_or(|other| other == candidate)
    }

    /// Whether a candidate's log, which ends at `candidate`, is at least as up to date as one that ends at `own`
    /// (§5.4.1): the later term wins, then the longer log.
    fn is_up_to_date(&self, candidate: Position, own: Position) -> bool {
        candidate >= own
    }

    /// Whether a candidate in term `current` counts an answer of term `answered` as a vote (§5.2): if it was granted, in its
    /// own term.
    fn counts_vote(&self, current: Term, answered: Term, granted: bool) -> bool {
        answered == current && granted
    }

    /// Whether a leader in term `current` learns from an answer of term `answered` what its follower has (thesis, appendix
    /// B: DropStaleResponse): of its own term only. What it sent as the leader of an earlier term may have been replaced
    /// since.
    fn counts_answer(&self, current: Term, answered: Term) -> bool {
        answered == current
    }

    /// Whether these servers are enough (§5.2, §5.3; thesis §6.4): a quorum of the configuration.
    fn is_quorum(
        &self,
        configuration: &Configuration,
        purpose: Purpose,
        servers: ProcessSet,
    ) -> bool {
        let _ = purpose;
        configuration.is_quorum(servers)
    }

    /// Whether a log whose entry at the index before the new ones is of term `here`, if it has one, takes them from
    /// a leader for whom that entry is of term `previous` (§5.3, the consistency check).
    fn matches(&self, here: Option<Term>, previous: Term) -> bool {
        here == Some(previous)
    }

    /// From which index on a log is replaced by new entries after `previous`, if it is: `conflict` is the first at
    /// which both have an entry, of different terms (§5.3): from there. An entry that does not conflict stays, and all
    /// that follow it: a late message must not shorten a log.
    fn replaces_from(&self, previous: Index, conflict: Option<Index>) -> Option<Index> {
        let _ = previous;
        conflict
    }

    /// How far a follower may commit whose leader has committed to `leader`, when its log is known to agree with the
    /// leader's to `last_new` (Figure 2, AppendEntries 5): no further than that.
    fn commits_to(&self, leader: Index, last_new: Index) -> Index {
        leader.min(last_new)
    }

    /// Whether a voter requires an up-to-date log of a candidate that campaigns because of a
    /// leadership transfer (thesis §3.10): it does, because `TimeoutNow` may have been delayed.
    fn compares_logs_in_transfer(&self) -> bool {
        true
    }

    /// The commit index that a server may persist, when its own is `own` and its leader's is
    /// `leader` (thesis §3.8): its own, because its later entries may conflict with the leader's.
    fn persists_commit(&self, own: Index, leader: Index) -> Index {
        let _ = leader;
        own
    }

    /// Whether a leader of term `current` commits an entry of term `entry` because a quorum has it (§5.4.2):
    /// only one of its own; the earlier ones go with it.
    fn commits(&self, entry: Term, current: Term) -> bool {
        entry == current
    }

    /// The index up to which a server marks its log as committed, when it has committed to `commit` and the log ends at `last`: no further than that.
    /// Persisting the commit index is an optimization (thesis §3.8): a restarted server would learn it from a leader.
    fn marks(&self, commit: Index, last: Index) -> Index {
        let _ = last;
        commit
    }

    /// The index that must be applied before a leader reads: it has committed to `commit`, and its first own entry is
    /// `first` (thesis §6.4): what any leader before it may have committed comes before that.
    fn read_index(&self, commit: Index, first: Index) -> Index {
        commit.max(first)
    }

    /// Whether a read of round `round` may be answered, when a quorum has answered a leader in round `confirmed`
    /// (thesis §6.4): if that was asked no earlier than the read.
    fn is_confirmed(&self, round: u64, confirmed: u64) -> bool {
        confirmed >= round
    }

    /// Whether an answer of term `answered` confirms, for a read, that a server leads in term `current` (thesis §6.4):
    /// only one to what it said in that term. Rounds are numbered anew in each term, and an earlier one of the same
    /// number says nothing of who leads now.
    fn confirms(&self, current: Term, answered: Term) -> bool {
        answered == current
    }

    /// Whether a snapshot that ends at `last` tells a server nothing that has committed to `commit` (§7).
    fn is_old_snapshot(&self, commit: Index, last: Index) -> bool {
        last <= commit
    }

    /// Whether a chunk of the snapshot that ends at `last` continues the chunks received so far,
    /// whose snapshot ends at `so_far` (Figure 13): only if both are the same snapshot.
    fn continues_snapshot(&self, so_far: Position, last: Position) -> bool {
        so_far == last
    }

    /// Whether a server keeps the entries behind a snapshot's last, whose term in its own log is `here`, if it has it,
    /// and in the snapshot `last` (§7): if they are the same entry.
    fn keeps_suffix(&self, here: Option<Term>, last: Term) -> bool {
        here == Some(last)
    }

    /// Whether the session of the client `owner` takes a command of this client: only of the same.
    fn may_use(&self, owner: ClientId, client: ClientId) -> bool {
        owner == client
    }

    /// Whether a session's command `sequence` was applied before, when `applied` was the last (§8; thesis §6.3).
    fn is_repeated(&self, applied: u64, sequence: u64) -> bool {
        sequence <= applied
    }

    /// The membership that a server uses (§6): the last one in its log, committed or not.
    fn in_effect(&self, members: &Members) -> Membership {
        members.latest
    }

    /// Whether `servers` are a quorum of a membership (§6). Joint consensus needs quorums of both
    /// the old and the new voters. Learners do not count (thesis §4.2.1).
    #[inline]
    fn has_quorum(&self, membership: Membership, purpose: Purpose, servers: ProcessSet) -> bool {
        let is_quorum_of = |voters| self.is_quorum(&Configuration { voters }, purpose, servers);
        is_quorum_of(membership.voters)
            && (membership.stage != Stage::Joint || is_quorum_of(membership.next))
    }

    /// Whether a leader accepts a proposed change (thesis §4.1): only if its latest membership is
    /// committed, and [`Membership::change_to`] derives the proposal from it.
    fn may_change(&self, members: &Members, proposed: Membership) -> bool {
        members.is_committed && members.latest.change_to(proposed.next) == Ok(proposed)
    }

    /// Whether a learner whose log matches up to `matched` may become a voter (thesis §4.2.1): once
    /// it has responded, and lacks at most `lag_max` committed entries. A voter that is far behind
    /// could stall commitment.
    fn is_caught_up(&self, matched: Index, commit: Index, lag_max: u64) -> bool {
        matched > 0 && commit.saturating_sub(matched) <= lag_max
    }

    /// Whether a learner may be promoted although it lacks committed entries of this total size:
    /// if they fit into one message, and none of them concerns the members. The learner has then
    /// stored everything that was committed before it was added.
    fn may_lag(&self, bytes: usize, message_bytes_max: usize, concern_members: bool) -> bool {
        bytes <= message_bytes_max && !concern_members
    }

    /// Whether a response that acknowledges the log up to `acknowledged` frees the window's slot
    /// of a message that ends at `last` (thesis §10.2.2): it frees those of all earlier messages too,
    /// because their own responses may be lost.
    fn frees_window(&self, last: Index, acknowledged: Index) -> bool {
        last <= acknowledged
    }

    /// The membership that follows once no learner has to catch up (§6): the joint one. A direct
    /// switch would let the old and the new voters form disjoint majorities.
    fn after_catch_up(&self, membership: Membership) -> Membership {
        let stage = Stage::Joint;
        Membership {
            stage,
            ..membership
        }
    }

    /// Whether a leader may begin the next stage of a change (§6): once the current stage is
    /// committed. That includes a new leader, which has appended only its no-op.
    fn continues_change(&self, members: &Members, is_new_leader: bool) -> bool {
        let _ = is_new_leader;
        members.is_committed
    }

    /// Whether a server may campaign (thesis §4.2.2): if it is a member, or its removal is not
    /// known to be committed. Until then it may have the only log that can win an election.
    ///
    /// The same is true of a learner. A candidate that has the joint membership can need the vote
    /// of a server that is a learner by its own, later log.
    fn may_campaign(&self, server: ProcessId, members: &Members) -> bool {
        members.replicas().contains(server)
    }

    /// Whether a leader resigns (thesis §4.2.2): once its removal is committed. Until then it
    /// replicates, but does not count itself.
    fn resigns(&self, leader: ProcessId, members: &Members) -> bool {
        members.is_committed && !members.latest.servers().contains(leader)
    }
}

/// The published rules: the default of each.
#[derive(Clone, Copy, Debug, Default)]
pub struct Published;

impl Rules for Published {}
