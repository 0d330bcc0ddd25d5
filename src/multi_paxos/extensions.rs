//! Optional extensions of Multi-Paxos. Most are adapted from Ongaro's thesis on Raft.

use core::num::NonZeroU16;

/// The extensions that a server uses.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Extensions {
    /// Pre-Vote (thesis §9.6), which keeps a rejoining server from deposing a working leader. A server
    /// begins phase 1 only after a quorum has granted it pre-votes. A server that is far behind
    /// becomes leader only if more up-to-date candidates fail.
    ///
    /// A server that has heard from a leader or a candidate refuses pre-votes until
    /// [`Timer::Silence`](crate::replicated_log::Timer::Silence) fires.
    pub pre_vote: bool,
    /// Makes a leader step down if no quorum responds to this many heartbeats in a row (thesis §6.2).
    /// These heartbeats should span at least an election timeout.
    pub check_quorum: Option<NonZeroU16>,
    /// Lets a leader transfer leadership (thesis §3.10). It aborts a transfer that has not succeeded
    /// after this many heartbeats.
    pub transfer: Option<NonZeroU16>,
    /// Exponential back-off: the [timeouts](crate::timing::LogTimeouts) double after each [ballot that
    /// elects no leader](super::State::leaderless). This lets phase 1 finish even if its two disk
    /// syncs and its round trip take longer than the initial election timeout.
    pub back_off: bool,
    /// Lets a [`Span`](super::Span) cover [compacted slots](super::Rules::vouches_for). A server that
    /// has the values of a peer's snapshot, but does not know that they are chosen, then does not
    /// download them.
    pub snapshot_spans: bool,
    /// Stops a server that has proof of a [rolled-back disk](crate::replicated_log::Alarm). A leader
    /// then sends [reminders](super::Message::Reminder), and
    /// [resends values](super::Message::resent_value) for comparison.
    pub rollback_checks: bool,
}
