//! Every decision of Multi-Paxos, each under its name and with its source.
//!
//! The default methods are the published protocol. The model checker overrides each of them, to show
//! that it would notice.

use auto_impl::auto_impl;

use super::{Ballot, Phase, Slot};
use crate::protocol::ProcessId;
use crate::replicated_log::{ClientId, Position};

/// The decisions of Multi-Paxos, as pure functions. Sections are those of Lamport's *Paxos Made
/// Simple*, or of Ongaro's thesis where that is said.
#[auto_impl(&)]
pub trait Rules: Send + Sync {
    /// The next ballot of `server`: the lowest of its own above the one that it has promised (§2.5:
    /// proposers choose from disjoint sets of numbers, and never use one again).
    fn ballot(&self, promised: Ballot, server: ProcessId, servers: u64) -> Ballot {
        promised + 1 + (u64::from(server.0) + servers - promised % servers) % servers
    }

    /// Whether an acceptor answers Prepare (§2.2, phase 1b): unless it has promised a higher ballot.
    /// A proposer sends Prepare again in the same ballot for each further chunk.
    fn promises(&self, promised: Ballot, ballot: Ballot) -> bool {
        promised <= ballot
    }

    /// Whether an acceptor accepts in a ballot (§2.2, P1a): unless it has promised a higher one. It
    /// need not have received that ballot's Prepare.
    fn accepts(&self, promised: Ballot, ballot: Ballot) -> bool {
        promised <= ballot
    }

    /// An acceptor's promise after it has heard of a ballot in this phase. To accept is to promise
    /// too (§2.2), and one promise covers all slots (§3).
    fn promised(&self, phase: Phase, before: Ballot, ballot: Ballot) -> Ballot {
        let _ = phase;
        before.max(ballot)
    }

    /// Whether a candidate counts a promise (§2.2, phase 2a): only one of its current ballot. An
    /// earlier promise does not report what was accepted since.
    fn counts_promise(&self, current: Ballot, ballot: Ballot) -> bool {
        ballot == current
    }

    /// Whether a promise is complete, when the votes up to `received` have arrived from an acceptor
    /// whose log ends at `last` (§3): it must report all slots.
    fn is_complete(&self, received: Slot, last: Slot) -> bool {
        received >= last
    }

    /// Whether a candidate replaces a slot's vote of ballot `held` by one of ballot `offered` (§2.2,
    /// P2c): the highest wins. This is decided for each slot, because ballots need not ascend along a log.
    fn adopts(&self, held: Ballot, offered: Ballot) -> bool {
        held < offered
    }

    /// Whether two servers' votes in one slot, of these ballots, are known to have the same value
    /// (§2.2, phase 2a): only if the ballots are equal, because a ballot has one value for each slot.
    fn is_same_vote(&self, own: Ballot, other: Ballot) -> bool {
        own == other
    }

    /// The ballot with which a new leader records a value that it has adopted from a vote of ballot
    /// `adopted` (§2.2, phase 2b): its own, because it counts itself among this ballot's acceptors.
    fn ballot_of_vote(&self, own: Ballot, adopted: Ballot) -> Ballot {
        let _ = adopted;
        own
    }

    /// Whether `count` of the servers suffice in a phase (§2.2): a majority.
    fn is_quorum(&self, phase: Phase, count: usize, servers: usize) -> bool {
        let _ = phase;
        count > servers / 2
    }

    /// Whether an acceptor's acknowledgement in `ballot` covers a slot that it accepted in `accepted`,
    /// and does not know to be chosen (§2.3): only if that is the same ballot.
    fn acknowledges(&self, accepted: Ballot, ballot: Ballot) -> bool {
        accepted == ballot
    }

    /// Whether a leader counts a response, for a commit or for a read (§2.3): only one of its ballot.
    fn counts_response(&self, current: Ballot, ballot: Ballot) -> bool {
        ballot == current
    }

    /// Whether a response that acknowledges the log up to `acknowledged` frees the window's room
    /// of a message that ends at `last` (thesis §10.2.2): it frees those of all earlier messages too,
    /// because their own responses may be lost.
    fn frees_window(&self, last: Slot, acknowledged: Slot) -> bool {
        last <= acknowledged
    }

    /// The slot up to which a follower commits, when its leader has committed up to `leader` (§2.3):
    /// no further than it acknowledges. Its later slots may have values that were not chosen.
    fn commits_to(&self, leader: Slot, acknowledged: Slot) -> Slot {
        leader.min(acknowledged)
    }

    /// The slot that must be applied before a leader reads (§3): every slot that phase 1 has
    /// recovered, because an earlier leader may have acknowledged it to a client.
    fn read_slot(&self, commit: Slot, recovered: Slot) -> Slot {
        commit.max(recovered)
    }

    /// Whether a read of round `round` may be answered, when a quorum has confirmed the ballot in
    /// round `confirmed` (thesis §6.4): if that round began no earlier than the read.
    fn is_confirmed(&self, round: u64, confirmed: u64) -> bool {
        confirmed >= round
    }

    /// Whether a server grants a pre-vote (thesis §9.6): unless it is, or has lately heard, a leader or
    /// a candidate. Candidates count because phase 1 may take long, and must not be preempted forever.
    fn grants_pre_vote(&self, is_engaged: bool) -> bool {
        !is_engaged
    }

    /// Whether a server without a leader supports a pre-candidate that would need a long download from
    /// it: only once its own campaign has failed. It is the better candidate, but may reach no quorum.
    fn supports(&self, is_long_download: bool, has_failed: bool) -> bool {
        !is_long_download || has_failed
    }

    /// Whether the target of a transfer, which has acknowledged the slots up to `acknowledged`, is
    /// told to take over (thesis §3.10): once it has the leader's whole log, which ends at `last`.
    fn may_take_over(&self, acknowledged: Slot, last: Slot) -> bool {
        acknowledged >= last
    }

    /// Whether a server obeys the `TimeoutNow` of a ballot (thesis §3.10): only if that is the one
    /// that it has promised. A late one would depose a later leader.
    fn takes_over(&self, promised: Ballot, ballot: Ballot) -> bool {
        ballot == promised
    }

    /// Whether a leader aborts a transfer that has lasted for `heartbeats` (thesis §3.10): at `max`.
    fn gives_up_transfer(&self, heartbeats: u16, max: u16) -> bool {
        heartbeats >= max
    }

    /// Whether a leader stays after `unanswered` heartbeats in a row without responses from a quorum
    /// (thesis §6.2): while these are fewer than `max`.
    fn leads_on(&self, unanswered: u16, max: u16) -> bool {
        unanswered < max
    }

    /// Whether a snapshot that ends at `last` is useless to a server that has committed up to `commit`.
    fn is_old_snapshot(&self, commit: Slot, last: Slot) -> bool {
        last <= commit
    }

    /// Whether a chunk of the snapshot that ends at `last` continues the chunks received so far,
    /// whose snapshot ends at `so_far`: only if both are the same snapshot.
    fn continues_snapshot(&self, so_far: Position, last: Position) -> bool {
        so_far == last
    }

    /// Whether the session of the client `owner` takes a command of `client`: only of the same.
    fn may_use(&self, owner: ClientId, client: ClientId) -> bool {
        owner == client
    }

    /// Whether a session skips the command `sequence`, when `applied` was its last (thesis §6.3). This
    /// includes earlier numbers, because an old proposal can be chosen after a newer one.
    fn is_repeated(&self, applied: u64, sequence: u64) -> bool {
        sequence <= applied
    }
}

/// The published rules: the default of each.
#[derive(Clone, Copy, Debug, Default)]
pub struct Published;

impl Rules for Published {}
