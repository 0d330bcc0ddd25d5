//! Optional extensions from Ongaro's thesis, such as pre-vote and leadership transfer.

use core::num::NonZeroU16;

/// The extensions that a server uses.
///
/// * Without pre-vote, a server that was paused or partitioned deposes the leader when it rejoins.
/// * Without check quorum, a leader stays in office even if it cannot receive messages. Its
///   heartbeats may then keep the followers from electing a new leader.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Extensions {
    /// Pre-vote (thesis §9.6): a server campaigns only once a quorum would vote for it. Servers
    /// that have a leader reject pre-votes.
    pub pre_vote: bool,
    /// If set, a server rejects vote requests while it has a leader. The server does not adopt the
    /// rejected candidate's term (thesis §4.2.3).
    pub ignores_candidates: bool,
    /// Check quorum (thesis §6.2): a leader steps down after this many heartbeats in a row without
    /// responses from a quorum. These heartbeats should span at least an election timeout.
    pub check_quorum: Option<NonZeroU16>,
    /// Leadership transfer (thesis §3.10): a leader aborts a transfer that has not succeeded after
    /// this many heartbeats. `None` disables transfers.
    pub transfer: Option<NonZeroU16>,
    /// Shortens failover: a follower stops ignoring candidates when [`Timer::Silence`] fires, after
    /// the *minimum* election timeout (thesis §4.2.3). Otherwise each follower waits for its own
    /// randomised timeout, so no candidate can win until a majority has timed out.
    ///
    /// [`Timer::Silence`]: super::Timer::Silence
    pub minimum_timeout: bool,
    /// Avoids split votes on long links, where several servers request pre-votes at once. A
    /// pre-candidate [defers to a better rival](super::Rules::defers_to) for one election timeout.
    ///
    /// This needs `pre_vote`. Ids break ties, so the servers are not interchangeable.
    pub breaks_ties: bool,
    /// Stops a server that has proof of a [rolled-back disk](super::Alarm). After a rejection, a
    /// leader sends a [reminder](super::Message::Reminder), or resends one entry for comparison.
    pub rollback_checks: bool,
    /// Leader leases (thesis §6.4.1): for a while after a quorum has confirmed a read, the leader
    /// answers further reads without any message.
    ///
    /// **Reads can then be stale** if a clock drifts by more than
    /// [`LEASE_DRIFT`](crate::timing::LEASE_DRIFT) or stops, if one server lacks this extension, or
    /// if a driver breaks rule 6 of [its contract](crate#the-driver-contract).
    pub leases: bool,
}

impl Extensions {
    /// Enables the extensions for availability, except the two that only shorten elections.
    /// `heartbeats` is the election timeout, in heartbeat intervals.
    pub fn standard(heartbeats: NonZeroU16) -> Self {
        Self {
            pre_vote: true,
            ignores_candidates: true,
            check_quorum: Some(heartbeats),
            transfer: Some(heartbeats),
            ..Self::default()
        }
    }
}
