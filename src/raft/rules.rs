//! The rules of Raft. Each is a named function that cites its source in the paper or the thesis.
//!
//! The default methods implement the published protocol. Mutation tests override them to plant bugs
//! that the model checker must detect.

use super::{ClientId, Configuration, Index, Lease, Members, Membership, Position, Stage, Term};
use crate::protocol::{ProcessId, ProcessSet, RAISE_MAX};
use auto_impl::auto_impl;

/// A decision that needs a quorum.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Purpose {
    /// Electing a leader.
    Election,
    /// Committing entries.
    Commitment,
    /// Confirming leadership before a read (thesis §6.4).
    Reading,
    /// Confirming that the leader still reaches a quorum (check quorum, thesis §6.2).
    Leading,
}

/// The rules of Raft, as pure functions. Section numbers refer to Ongaro and Ousterhout (2014), or
/// to Ongaro's thesis if they are marked "thesis".
#[auto_impl(&)]
pub trait Rules: Send + Sync {
    /// A server's term after it receives a message whose term is `heard` (§5.1). The server adopts
    /// a higher term, but advances by at most [`RAISE_MAX`] per message.
    fn term(&self, current: Term, heard: Term) -> Term {
        current.max(heard.min(current + RAISE_MAX))
    }

    /// A server's vote when it enters a new term. The previous vote is cleared, because a server
    /// has one vote per term (§5.2).
    fn vote_in_new_term(&self, voted_for: Option<ProcessId>) -> Option<ProcessId> {
        let _ = voted_for;
        None
    }

    /// A candidate starts with only its own vote (§5.2). Pre-votes do not count (thesis §9.6).
    fn first_votes(&self, candidate: ProcessId, pre_votes: ProcessSet) -> ProcessSet {
        let _ = pre_votes;
        ProcessSet::from_iter([candidate])
    }

    /// A server considers vote and pre-vote requests only if it has no leader (thesis §4.2.3,
    /// §9.6). Otherwise it rejects them without adopting the candidate's term.
    fn hears_candidates(&self, hears_leader: bool) -> bool {
        !hears_leader
    }

    /// With [tie-breaking](super::Extensions::breaks_ties), a pre-candidate defers to a rival that
    /// has a more up-to-date log, or an equal log and a lower id. This extends thesis §9.6.
    fn defers_to(&self, rival: (Position, ProcessId), own: (Position, ProcessId)) -> bool {
        rival.0 > own.0 || rival.0 == own.0 && rival.1 < own.1
    }

    /// A pre-candidate that has deferred for a whole timeout campaigns if it has a quorum of
    /// pre-votes. Otherwise a rival that can send but not receive could prevent every election.
    fn campaigns_after_deferring(&self, has_quorum: bool) -> bool {
        has_quorum
    }

    /// Whether a heartbeat begins a new CheckQuorum period, in which earlier responses do not count
    /// (thesis §6.2). A period ends only once a quorum has responded, because followers with slow
    /// disks seldom respond within the same heartbeat interval.
    fn forgets_responses(&self, is_quorum: bool) -> bool {
        is_quorum
    }

    /// Whether a leader stays in office. It steps down after `max` consecutive heartbeats without
    /// responses from a quorum (thesis §6.2).
    fn leads_on(&self, unanswered: u16, max: u16) -> bool {
        unanswered < max
    }

    /// The target of a leadership transfer may take over once it has the leader's whole log, which
    /// ends at `last` (thesis §3.10). With a shorter log, it might lose the election.
    fn may_take_over(&self, matched: Index, last: Index) -> bool {
        matched == last
    }

    /// A leader aborts a transfer after `max` heartbeats, which span at least an election timeout
    /// (thesis §3.10).
    fn gives_up_transfer(&self, heartbeats: u16, max: u16) -> bool {
        heartbeats >= max
    }

    /// A server votes only in its current term, and for at most one candidate (§5.2). `asked` is
    /// the term of the request.
    fn may_vote(
        &self,
        current: Term,
        asked: Term,
        voted_for: Option<ProcessId>,
        candidate: ProcessId,
    ) -> bool {
        asked == current && (voted_for.is_none() || voted_for == Some(candidate))
    }

    /// Whether the candidate's log is at least as up to date as the voter's, given their last
    /// positions (§5.4.1). The later term wins. If the terms are equal, the longer log wins.
    fn is_up_to_date(&self, candidate: Position, own: Position) -> bool {
        candidate >= own
    }

    /// A candidate counts only votes that were granted in its current term (§5.2).
    fn counts_vote(&self, current: Term, answered: Term, granted: bool) -> bool {
        answered == current && granted
    }

    /// A leader updates a follower's progress only from responses of the current term (thesis,
    /// appendix B: DropStaleResponse). An older response may acknowledge entries that have since
    /// been overwritten.
    fn counts_answer(&self, current: Term, answered: Term) -> bool {
        answered == current
    }

    /// Whether `servers` form a quorum. Every purpose requires a majority of the voters (§5.2,
    /// §5.3; thesis §6.4).
    fn is_quorum(
        &self,
        configuration: &Configuration,
        purpose: Purpose,
        servers: ProcessSet,
    ) -> bool {
        let _ = purpose;
        configuration.is_quorum(servers)
    }

    /// The consistency check of AppendEntries (§5.3). `here` is the term of the follower's entry at
    /// prevLogIndex, if it has one. That term must equal `previous`, which is prevLogTerm.
    fn matches(&self, here: Option<Term>, previous: Term) -> bool {
        here == Some(previous)
    }

    /// The index from which a follower deletes its entries. This is the first index that conflicts
    /// with the new entries (§5.3). Without a conflict the follower deletes nothing, because a
    /// delayed message must not shorten the log. `previous` is prevLogIndex.
    fn replaces_from(&self, previous: Index, conflict: Option<Index>) -> Option<Index> {
        let _ = previous;
        conflict
    }

    /// An entry is final once the server has committed it: every later leader has it too (§5.4,
    /// Leader Completeness). A leader that contradicts it raises an [alarm](super::Alarm).
    fn is_final(&self, index: Index, commit: Index) -> bool {
        index <= commit
    }

    /// Whether a server's own sessions show the opening or the use of a session at `index`. They do
    /// if it has applied that entry. A later snapshot that disagrees with them about such an entry
    /// raises an [alarm](super::Alarm).
    fn knows_session_at(&self, index: Index, commit: Index) -> bool {
        index <= commit
    }

    /// Whether a server has lost data, given that it acknowledged an entry in the term `then`. Its
    /// log is durable before it responds (Figure 2), and only the leader of a later term can
    /// replace the entry.
    fn has_lost(&self, current: Term, then: Term, has_entry: bool) -> bool {
        current <= then && !has_entry
    }

    /// A follower commits up to the leader's commit index, but not beyond `last_new`, the last
    /// index at which the logs are known to match (Figure 2, AppendEntries 5).
    fn commits_to(&self, leader: Index, last_new: Index) -> Index {
        leader.min(last_new)
    }

    /// A voter requires an up-to-date log even from the target of a leadership transfer
    /// (thesis §3.10). `TimeoutNow` may be delayed, and the target may fall behind in the meantime.
    fn compares_logs_in_transfer(&self) -> bool {
        true
    }

    /// A follower persists its own commit index, not the leader's (thesis §3.8). Beyond its own
    /// commit index, the follower may hold entries that conflict with the leader's log.
    fn persists_commit(&self, own: Index, leader: Index) -> Index {
        let _ = leader;
        own
    }

    /// A leader commits an entry by counting replicas only if the entry is from its current term
    /// (§5.4.2). Earlier entries are committed indirectly, along with such an entry.
    fn commits(&self, entry: Term, current: Term) -> bool {
        entry == current
    }

    /// A server marks its log as committed on disk only up to `commit`, not up to `last`. The mark
    /// is an optimisation: a restarted server could also learn the commit index from a leader
    /// (thesis §3.8).
    fn marks(&self, commit: Index, last: Index) -> Index {
        let _ = last;
        commit
    }

    /// The index that a leader must apply before it answers a read (thesis §6.4). `first` is the
    /// index of the first entry in the leader's term. Waiting for that entry ensures that the read
    /// sees everything that earlier leaders committed.
    fn read_index(&self, commit: Index, first: Index) -> Index {
        commit.max(first)
    }

    /// A read may be answered once a quorum has confirmed leadership in the read's round or a later
    /// one (thesis §6.4).
    fn is_confirmed(&self, round: u64, confirmed: u64) -> bool {
        confirmed >= round
    }

    /// Only a response of the current term confirms leadership (thesis §6.4). Round numbers restart
    /// in each term, so a round of an earlier term proves nothing.
    fn confirms(&self, current: Term, answered: Term) -> bool {
        answered == current
    }

    /// A leader's lease after a read has begun `round` (thesis §6.4.1). A running lease keeps its
    /// round, because its timer began with that round.
    fn lease_with_round(&self, lease: Lease, round: u64) -> Lease {
        match lease {
            Lease::Absent => Lease::Running { round },
            Lease::Running { .. } | Lease::Renounced => lease,
        }
    }

    /// A running lease is valid once a quorum has echoed its round, and the leader has committed
    /// `first`, the first entry of its term (thesis §6.4, §6.4.1).
    fn reads_by_lease(&self, is_echoed: bool, commit: Index, first: Index) -> bool {
        is_echoed && commit >= first
    }

    /// A leader whose lease has expired learns of that before it handles a read, even after a pause.
    fn handles_overdue_lease_first(&self) -> bool {
        true
    }

    /// A leader's lease once it sends `TimeoutNow` (thesis §6.4.1). That message may be delayed for
    /// any time, so the leader takes no further lease in its term.
    fn lease_in_transfer(&self, lease: Lease) -> Lease {
        let _ = lease;
        Lease::Renounced
    }

    /// A server that starts makes a promise, because it has forgotten its earlier ones.
    fn promises_at_start(&self) -> bool {
        true
    }

    /// A promise binds a follower until its timer fires. The follower may forget its leader much
    /// earlier, for example because of a message with a higher term.
    fn is_bound_by_promise(&self, has_promised: bool, has_leader: bool) -> bool {
        let _ = has_leader;
        has_promised
    }

    /// Only the target of a transfer gets a vote during a promise, because the leader has renounced
    /// its lease (thesis §6.4.1).
    fn overrides_promise(&self, is_transfer: bool) -> bool {
        is_transfer
    }

    /// A server does not campaign during its promise, because it would vote for itself.
    fn campaigns_during_promise(&self) -> bool {
        false
    }

    /// A snapshot that ends at `last` is obsolete if the server has already committed that index
    /// (§7).
    fn is_old_snapshot(&self, commit: Index, last: Index) -> bool {
        last <= commit
    }

    /// A server adds a chunk to a partly received snapshot only if the chunk belongs to that
    /// snapshot (Figure 13). Snapshots are identified by their last positions.
    fn continues_snapshot(&self, so_far: Position, last: Position) -> bool {
        so_far == last
    }

    /// A server keeps the entries after an installed snapshot only if its log contains the
    /// snapshot's last entry (§7). `last` is the term of that entry, and `here` is the term at the
    /// same index in the server's log.
    fn keeps_suffix(&self, here: Option<Term>, last: Term) -> bool {
        here == Some(last)
    }

    /// Only the client that opened a session may use it.
    fn may_use(&self, owner: ClientId, client: ClientId) -> bool {
        owner == client
    }

    /// A command is a duplicate unless its sequence number exceeds `applied`, the highest sequence
    /// number already applied in its session (§8; thesis §6.3).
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

    /// A leader accepts a change only if the latest membership is committed, and the proposal is a
    /// valid successor to it according to [`Membership::change_to`] (thesis §4.1).
    fn may_change(&self, members: &Members, proposed: Membership) -> bool {
        members.is_committed && members.latest.change_to(proposed.next) == Ok(proposed)
    }

    /// A learner may become a voter if it has responded and is within `lag_max` entries of the
    /// commit index (thesis §4.2.1). A voter that is far behind could stall commitment.
    fn is_caught_up(&self, matched: Index, commit: Index, lag_max: u64) -> bool {
        matched > 0 && commit.saturating_sub(matched) <= lag_max
    }

    /// Whether a learner may be promoted although it lacks some committed entries. The missing
    /// entries must meet two conditions:
    ///
    /// * They fit in one message.
    /// * They change neither the membership nor the members' metadata. The learner has therefore
    ///   stored the log up to and including its own addition.
    fn may_lag(&self, bytes: usize, message_bytes_max: usize, concern_members: bool) -> bool {
        bytes <= message_bytes_max && !concern_members
    }

    /// Whether an acknowledgement frees a message's slot in the flow control window
    /// (thesis §10.2.2). `last` is the index of the message's last entry. Acknowledgements are
    /// cumulative, because earlier ones may be lost.
    fn frees_window(&self, last: Index, acknowledged: Index) -> bool {
        last <= acknowledged
    }

    /// The cluster enters joint consensus once all learners have caught up (§6). Without the joint
    /// stage, the old and the new voters could form disjoint majorities.
    fn after_catch_up(&self, membership: Membership) -> Membership {
        let stage = Stage::Joint;
        Membership {
            stage,
            ..membership
        }
    }

    /// A leader begins the next stage of a change once the current stage is committed (§6). A new
    /// leader continues its predecessor's change in the same way. `is_new_leader` means that the
    /// leader has appended only its no-op.
    fn continues_change(&self, members: &Members, is_new_leader: bool) -> bool {
        let _ = is_new_leader;
        members.is_committed
    }

    /// A member may campaign until it knows that its removal is committed (thesis §4.2.2), because
    /// it may have the only log that can win an election.
    ///
    /// A learner may campaign for the same reason. Suppose that candidate C is in joint consensus
    /// and needs the vote of server L, but L's log still lists L as a learner. If L's log is more
    /// up to date than C's, L refuses the vote. C cannot win, so L must be able to campaign.
    fn may_campaign(&self, server: ProcessId, members: &Members) -> bool {
        members.replicas().contains(server)
    }

    /// A leader steps down once its removal is committed (thesis §4.2.2). Until then it replicates
    /// entries, but does not count itself in quorums.
    fn resigns(&self, leader: ProcessId, members: &Members) -> bool {
        members.is_committed && !members.latest.servers().contains(leader)
    }
}

/// The published protocol, which overrides no rule.
#[derive(Clone, Copy, Debug, Default)]
pub struct Published;

impl Rules for Published {}
