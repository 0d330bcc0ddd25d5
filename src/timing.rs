//! How long each protocol's timers run.
//!
//! Each timer has a range of possible durations, which depends only on the settings and on the
//! process's state after it sets the timer. A node picks a duration uniformly at random from the
//! range, and a model can check the protocol with the same range.
//!
//! ```
//! use core::time::Duration;
//! use quorate::protocol::{ProcessId, Protocol};
//! use quorate::raft::{Limits, Raft, Register, Timer};
//! use quorate::timing::{LogTimeouts, Timeouts};
//!
//! let follower = Raft::<Register>::new(3, Limits::default())?.initial(ProcessId(0));
//! let range = LogTimeouts::default().range(&follower, &Timer::Election);
//! assert_eq!(range, Duration::from_millis(300)..=Duration::from_millis(450));
//! # Ok::<(), quorate::raft::ConfigurationError>(())
//! ```

use core::num::NonZeroU16;
use core::ops::RangeInclusive;
use core::time::Duration;

use crate::protocol::Protocol;
use crate::replicated_log;

/// The throughput of the slowest supported network link, in bytes per second. This is 2 Mbit/s,
/// minus 20% for headers and other traffic.
pub const RATE_MIN: u32 = 200_000;

/// The longest round trip that the default timeouts support.
pub const ROUND_TRIP_MAX: Duration = Duration::from_millis(200);

/// The longest time for a round trip and a sync together that the default timeouts support.
pub const LATENCY_MAX: Duration = Duration::from_millis(500);

/// The largest factor by which a node may stretch a resend timeout under load. Other timeouts are
/// never stretched.
pub const STRETCH_MAX: u32 = 10;

/// The duration of a timer for which the protocol has no
/// [default](crate::protocol::Protocol::default_timeout), and the user has chosen none.
pub const FALLBACK_TIMEOUT: Duration = Duration::from_millis(100);

/// The duration of a Raft leader's [lease](crate::raft::Extensions::leases). It is no setting,
/// because all servers must agree on it.
pub const LEASE: Duration = Duration::from_millis(270);

/// The duration of a follower's promise to grant no vote.
pub const PROMISE: Duration = Duration::from_millis(300);

/// The fraction by which clocks may drift. A slow leader's [`LEASE`] then still ends before a fast
/// follower's [`PROMISE`].
pub const LEASE_DRIFT: f64 = 0.05;

/// The shortest and the longest duration of a timer.
pub type Durations = RangeInclusive<Duration>;

/// Settings that determine how long timers run. `S` is the process state, and `T` the timer type.
pub trait Timeouts<S, T> {
    /// The possible durations of `timer`. `state` is the state after the step that set the timer.
    fn range(&self, state: &S, timer: &T) -> Durations;
}

/// The time that it takes to send the given number of bytes over the slowest supported link.
pub fn transmission(bytes: usize) -> Duration {
    Duration::from_secs(bytes as u64) / RATE_MIN
}

/// The durations of a timer in the protocol's model: its default, or else [`FALLBACK_TIMEOUT`].
pub fn checked_durations<P: Protocol>(
    protocol: &P,
    state: &P::State,
    timer: &P::Timer,
) -> Durations {
    let own = protocol.default_timeout(state, timer);
    own.unwrap_or(exactly(FALLBACK_TIMEOUT))
}

pub(crate) fn exactly(duration: Duration) -> Durations {
    duration..=duration
}

/// The timeouts of Raft and Multi-Paxos. With [back-off], the Multi-Paxos timeouts double after
/// each ballot that elects no leader, up to a factor of 16.
///
/// [back-off]: crate::multi_paxos::Extensions::back_off
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub struct LogTimeouts {
    /// The time between a leader's heartbeats.
    pub heartbeat: Duration,
    /// The minimum election timeout. The maximum is 1.5 times as long.
    pub election: Duration,
    /// An extra delay that is added to a new node's election timeout. If the cluster already
    /// exists, the delay gives the members time to reject the new node before that node campaigns.
    pub probation: Duration,
    /// The most times that Raft's election timeout [doubles](LogTimeouts::raft_doublings). The
    /// default is 0.
    pub raft_doublings_max: u8,
}

impl Default for LogTimeouts {
    fn default() -> Self {
        Self {
            heartbeat: Duration::from_millis(50),
            election: Duration::from_millis(300),
            probation: Duration::ZERO,
            raft_doublings_max: 0,
        }
    }
}

impl LogTimeouts {
    /// Enables the back-off of Quorate's nodes. An election takes two syncs and a round trip, so
    /// [`LATENCY_MAX`] needs four times the default timeout. More would slow down recovery.
    #[must_use]
    pub fn deployed(mut self) -> Self {
        self.raft_doublings_max = 2;
        self
    }

    /// Raft's back-off: the election timeout of a server without a leader doubles for each failed
    /// election. `terms` is the number of terms since the server's last entry. Every leader appends
    /// an entry, so all of these terms but the current one count as failed.
    pub fn raft_doublings(&self, terms: u64) -> u32 {
        terms.saturating_sub(1).min(self.raft_doublings_max.into()) as u32
    }

    /// Twice the minimum election timeout, expressed in heartbeat intervals and rounded up.
    ///
    /// A leader aborts a leadership transfer that takes this long.
    pub fn heartbeats(&self) -> NonZeroU16 {
        let heartbeats = (2 * self.election.as_nanos()).div_ceil(self.heartbeat.as_nanos().max(1));
        let heartbeats = u16::try_from(heartbeats).ok().and_then(NonZeroU16::new);
        heartbeats.unwrap_or(NonZeroU16::MAX)
    }

    /// CheckQuorum's period on Quorate's nodes, in heartbeats: four minimum election timeouts.
    ///
    /// A follower's responses wait for the sync of its entries, which may wait for an earlier sync.
    /// The default period therefore covers twice [`LATENCY_MAX`].
    pub fn check_quorum(&self) -> NonZeroU16 {
        self.heartbeats().saturating_add(self.heartbeats().get())
    }

    /// The possible durations of a server's timer, without back-off.
    pub fn of_server(&self, timer: &replicated_log::Timer) -> Durations {
        match timer {
            replicated_log::Timer::Heartbeat => exactly(self.heartbeat),
            replicated_log::Timer::Silence => exactly(self.election),
            replicated_log::Timer::Lease => exactly(LEASE),
            replicated_log::Timer::Promise => exactly(PROMISE),
            replicated_log::Timer::Election => {
                let least = self.probation.saturating_add(self.election);
                least..=least.saturating_add(self.election / 2)
            }
        }
    }
}

/// The timeouts of single-decree Paxos and of the write-once registers built on it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub struct PaxosTimeouts {
    /// The minimum back-off of a rejected proposer. The maximum is twice as long.
    ///
    /// The back-off doubles with each round after the first, up to [`PaxosTimeouts::DOUBLINGS_MAX`]
    /// times. A proposer therefore eventually waits long enough for a rival to finish even a slow
    /// ballot.
    pub campaign: Duration,
    /// The time after which a process repeats a message that may have been lost.
    pub resend: Duration,
}

impl Default for PaxosTimeouts {
    fn default() -> Self {
        Self {
            campaign: Duration::from_millis(50),
            resend: Duration::from_millis(200),
        }
    }
}

impl PaxosTimeouts {
    /// The maximum number of times that the back-off doubles. With the default settings, the
    /// longest back-off lets a rival finish a ballot for a 1 MiB value, even if links are as slow
    /// as [`RATE_MIN`].
    pub const DOUBLINGS_MAX: u32 = 7;
}

/// The timeouts of two-phase commit, three-phase commit and the ledger.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub struct CommitTimeouts {
    /// The time limit for executing a transaction. Collecting the votes has a separate limit of the
    /// same length. The two-phase commit coordinator doubles both limits.
    pub deadline: Duration,
    /// The time after which a process repeats a message that may have been lost.
    pub resend: Duration,
    /// The time after which three-phase commit suspects that a silent process has failed.
    pub suspect: Duration,
}

impl Default for CommitTimeouts {
    fn default() -> Self {
        Self {
            deadline: Duration::from_secs(2),
            resend: Duration::from_millis(200),
            suspect: Duration::from_secs(5),
        }
    }
}

/// The timeout of the protocols in [`replication`](crate::replication).
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub struct ReplicationTimeouts {
    /// The time after which a process repeats a message that may have been lost. In the t-connected
    /// protocol, a process also waits at most this long for the central node, and then answers its
    /// client from the local copy.
    pub resend: Duration,
}

impl Default for ReplicationTimeouts {
    fn default() -> Self {
        Self {
            resend: Duration::from_millis(100),
        }
    }
}

impl<S, T> Timeouts<S, T> for ReplicationTimeouts {
    fn range(&self, _: &S, _: &T) -> Durations {
        exactly(self.resend)
    }
}
