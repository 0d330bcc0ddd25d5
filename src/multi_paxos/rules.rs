//! The rules of Multi-Paxos, as named functions with their sources.
//!
//! The default methods implement the published protocol. Mutation tests override them to plant bugs
//! that the model checker must detect.

use auto_impl::auto_impl;

use super::{Ballot, Phase, Slot};
use crate::protocol::ProcessId;
use crate::replicated_log::{ClientId, Position};

/// The rules of Multi-Paxos, as pure functions. Section numbers refer to Lamport's *Paxos Made
/// Simple*, or to Ongaro's thesis if they are marked "thesis".
#[auto_impl(&)]
pub trait Rules: Send + Sync {
    /// The lowest ballot above `promised` that `server` owns. Proposers choose from disjoint sets
    /// of ballots, and never reuse one (§2.5).
    fn ballot(&self, promised: Ballot, server: ProcessId, servers: u64) -> Ballot {
        promised + 1 + (u64::from(server.0) + servers - promised % servers) % servers
    }

    /// An acceptor answers Prepare with a promise unless it has promised a higher ballot (§2.2,
    /// phase 1b). An equal ballot is allowed, because a candidate fetches a large promise in parts,
    /// with one Prepare for each.
    fn promises(&self, promised: Ballot, ballot: Ballot) -> bool {
        promised <= ballot
    }

    /// An acceptor accepts a proposal unless it has promised a higher ballot (§2.2, P1a). It need
    /// not have received the proposal's Prepare.
    fn accepts(&self, promised: Ballot, ballot: Ballot) -> bool {
        promised <= ballot
    }

    /// An acceptor's promise after it handles `ballot`. `before` is its previous promise. Accepting
    /// a proposal also counts as a promise, as in the action `Phase2b` of Lamport's `Paxos.tla`.
    /// §2.2 does not state this rule. One promise covers all slots (§3).
    fn promised(&self, phase: Phase, before: Ballot, ballot: Ballot) -> Ballot {
        let _ = phase;
        before.max(ballot)
    }

    /// A candidate counts only promises for its current ballot (§2.2, phase 2a). A promise for an
    /// earlier ballot would omit any votes that the acceptor has cast in the meantime.
    fn counts_promise(&self, current: Ballot, ballot: Ballot) -> bool {
        ballot == current
    }

    /// A promise is complete once the candidate has received all the acceptor's votes (§3). The
    /// acceptor's log ends at `last`.
    fn is_complete(&self, received: Slot, last: Slot) -> bool {
        received >= last
    }

    /// A candidate adopts the vote with the highest ballot (§2.2, P2c). It compares each slot
    /// separately, because a later slot in a log may have a lower ballot.
    fn adopts(&self, held: Ballot, offered: Ballot) -> bool {
        held < offered
    }

    /// Two votes in one slot are known to have the same value only if their ballots are equal. A
    /// ballot proposes one value per slot (§2.2, phase 2a).
    fn is_same_vote(&self, own: Ballot, other: Ballot) -> bool {
        own == other
    }

    /// Whether a snapshot shows that the votes of `ballot` have the chosen values, in all slots that
    /// it covers. `last` is the ballot of the snapshot's last vote.
    ///
    /// A vote is committed only if its slot and all earlier ones were chosen in its ballot or a
    /// lower one. That ballot has therefore proposed only the chosen values there (§2.2, P2b).
    fn vouches_for(&self, last: Ballot, ballot: Ballot) -> bool {
        last == ballot
    }

    /// The last slot whose vote a server discards when it compacts its log. The snapshot replaces
    /// the votes up to `covered`. Later votes must stay, because their values may have been chosen.
    fn discards_through(&self, covered: Slot, _last: Slot) -> Slot {
        covered
    }

    /// Whether a server forces its own snapshot to disk. An acceptor that lost a snapshot in a crash
    /// could take another of the same slots, and a candidate could mix the chunks of both.
    ///
    /// A ballot that has a leader has no candidate, and the next promise is forced anyway. A lazy
    /// write then keeps a slow disk from holding back heartbeats and their responses.
    fn forces_snapshot(&self, knows_leader: bool) -> bool {
        !knows_leader
    }

    /// A new leader records an adopted value under the new ballot, not the value's old ballot. The
    /// leader counts itself towards the new ballot's quorum, so it must vote in that ballot (§2.2,
    /// phase 2b).
    fn ballot_of_vote(&self, own: Ballot, adopted: Ballot) -> Ballot {
        let _ = adopted;
        own
    }

    /// Both phases require a majority of the servers (§2.2).
    fn is_quorum(&self, phase: Phase, count: usize, servers: usize) -> bool {
        let _ = phase;
        count > servers / 2
    }

    /// An acceptor acknowledges an uncommitted slot in `ballot` only if it accepted the slot's
    /// value in that same ballot (§2.3).
    fn acknowledges(&self, accepted: Ballot, ballot: Ballot) -> bool {
        accepted == ballot
    }

    /// A leader counts only responses in its current ballot, both for commits and for reads (§2.3).
    fn counts_response(&self, current: Ballot, ballot: Ballot) -> bool {
        ballot == current
    }

    /// Whether an acknowledgement removes a message from the flow control window (thesis §10.2.2).
    /// `last` is the message's last slot. Acknowledgements are cumulative, because some may be
    /// lost.
    fn frees_window(&self, last: Slot, acknowledged: Slot) -> bool {
        last <= acknowledged
    }

    /// A follower commits up to the leader's commit index, but not beyond the slots that it
    /// acknowledges (§2.3). Its later slots may hold values that were not chosen.
    fn commits_to(&self, leader: Slot, acknowledged: Slot) -> Slot {
        leader.min(acknowledged)
    }

    /// Whether the leader of `ballot` must propose the values that a server knows to be chosen
    /// (§2.2, P2b). They were chosen in ballots up to `promised`, so a different proposal from a
    /// lower ballot proves nothing. One from any other raises an
    /// [alarm](crate::replicated_log::Alarm).
    fn is_bound(&self, promised: Ballot, ballot: Ballot) -> bool {
        promised <= ballot
    }

    /// Whether a server's own sessions show the opening or the use of a session in `slot`. They do
    /// if it has applied that slot. A later snapshot that disagrees with them about such a slot
    /// raises an [alarm](crate::replicated_log::Alarm).
    fn knows_session_at(&self, slot: Slot, commit: Slot) -> bool {
        slot <= commit
    }

    /// Whether a server has lost data, given that it acknowledged a slot in the ballot `then`. Its
    /// votes are durable before it responds (§2.5), and only a higher ballot can replace them.
    fn has_lost(&self, promised: Ballot, then: Ballot, has_slot: bool) -> bool {
        promised <= then && !has_slot
    }

    /// The slot that a leader must apply before it answers a read (§3). The read waits for all
    /// slots recovered in phase 1, because they may hold writes that an earlier leader has
    /// acknowledged.
    fn read_slot(&self, commit: Slot, recovered: Slot) -> Slot {
        commit.max(recovered)
    }

    /// A read may be answered once a quorum has confirmed the ballot in the read's round or a later
    /// one (thesis §6.4).
    fn is_confirmed(&self, round: u64, confirmed: u64) -> bool {
        confirmed >= round
    }

    /// A server grants a pre-vote unless it is *engaged* (thesis §9.6). A server is engaged if it
    /// is a leader or candidate, or has recently heard from one. If only leaders counted, new
    /// candidates could preempt a slow phase 1 every time.
    fn grants_pre_vote(&self, is_engaged: bool) -> bool {
        !is_engaged
    }

    /// A server refuses a pre-vote if the pre-candidate would need a long download to catch up,
    /// because the server itself is then the better candidate.
    ///
    /// A voter whose own campaign has failed grants the pre-vote anyway, because that voter may be
    /// unable to reach a quorum.
    fn supports(&self, is_long_download: bool, has_failed: bool) -> bool {
        !is_long_download || has_failed
    }

    /// The target of a leadership transfer may take over once it has acknowledged the leader's
    /// whole log, which ends at `last` (thesis §3.10).
    fn may_take_over(&self, acknowledged: Slot, last: Slot) -> bool {
        acknowledged >= last
    }

    /// A server obeys `TimeoutNow` only if the message's ballot equals the server's promise
    /// (thesis §3.10). Otherwise a delayed `TimeoutNow` would depose a later leader.
    fn takes_over(&self, promised: Ballot, ballot: Ballot) -> bool {
        ballot == promised
    }

    /// A leader aborts a transfer after `max` heartbeats (thesis §3.10).
    fn gives_up_transfer(&self, heartbeats: u16, max: u16) -> bool {
        heartbeats >= max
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

    /// Whether a snapshot is obsolete, because the receiver has already committed its last slot.
    fn is_old_snapshot(&self, commit: Slot, last: Slot) -> bool {
        last <= commit
    }

    /// A chunk is added to a partly received snapshot only if it belongs to that snapshot. A
    /// snapshot is identified by the position of the last entry that it covers.
    fn continues_snapshot(&self, so_far: Position, last: Position) -> bool {
        so_far == last
    }

    /// Only the client that opened a session may use it.
    fn may_use(&self, owner: ClientId, client: ClientId) -> bool {
        owner == client
    }

    /// A command is a duplicate if `sequence` is at most `applied`, the last sequence number
    /// applied in its session (thesis §6.3). Testing for equality is not enough, because an old
    /// proposal can be chosen after a newer one.
    fn is_repeated(&self, applied: u64, sequence: u64) -> bool {
        sequence <= applied
    }
}

/// The published protocol, which overrides no rule.
#[derive(Clone, Copy, Debug, Default)]
pub struct Published;

impl Rules for Published {}
