//! Defines flags for the nodes' settings, with the same names and defaults as on a real node. These
//! flags also accept values that a real node refuses.

use std::time::Duration;

use clap::Args;
use quorate::multi_paxos::{self, MultiPaxos};
use quorate::raft::{self, Extensions, Raft};
use quorate::replicated_log::{StateMachine, Timer};
use quorate::timing::{CommitTimeouts, Durations, LogTimeouts, PaxosTimeouts, Timeouts};
use serde::Serialize;

/// The interval at which a client retries a command once the network is stable.
pub const CLIENT_RETRY: Duration = Duration::from_millis(200);

/// The size limit of a message. Flow control counts a log entry as 8 bytes, so a message holds up
/// to 256 entries. `cargo actors spawn` sends each message as JSON in one UDP datagram, and 256
/// entries still fit.
pub const MESSAGE_BYTES_MAX: usize = 2048;

fn in_milliseconds(duration: Duration) -> u32 {
    u32::try_from(duration.as_millis()).expect("the defaults are short")
}

fn milliseconds(count: u32) -> Duration {
    Duration::from_millis(count.into())
}

/// The settings of Raft and Multi-Paxos.
#[derive(Args, Clone, Copy, Debug, Serialize)]
#[non_exhaustive]
pub struct LogSettings {
    /// Use the options of real nodes, such as Pre-Vote, CheckQuorum and back-off
    #[arg(long)]
    pub deployed: bool,
    /// Use Pre-Vote: a server asks whether it could win before it starts an election
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub pre_vote: bool,
    /// Use CheckQuorum: a leader steps down if no majority responds to it
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub check_quorum: bool,
    /// The time between a leader's heartbeats
    #[arg(long, value_name = "MS", default_value_t = in_milliseconds(LogTimeouts::default().heartbeat))]
    pub heartbeat_milliseconds: u32,
    /// The minimum election timeout
    #[arg(long, value_name = "MS", default_value_t = in_milliseconds(LogTimeouts::default().election))]
    pub election_milliseconds: u32,
    /// The longest election timeout; real nodes use 1.5 times the minimum
    #[arg(long, value_name = "MS")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub election_max_milliseconds: Option<u32>,
}

impl LogSettings {
    /// Converts the settings to the type that real nodes use.
    pub fn timeouts(self) -> LogTimeouts {
        let mut timeouts = LogTimeouts::default();
        timeouts.heartbeat = milliseconds(self.heartbeat_milliseconds);
        timeouts.election = milliseconds(self.election_milliseconds);
        match self.deployed {
            true => timeouts.deployed(),
            false => timeouts,
        }
    }

    /// Enables the selected options of Raft.
    pub fn apply_to_raft<M: StateMachine, R: raft::Rules>(self, raft: Raft<M, R>) -> Raft<M, R> {
        if self.deployed {
            return raft.deployed(&self.timeouts());
        }
        raft.with_extensions(self.raft_extensions())
    }

    /// The options of Raft that these settings select, which its assertions expect of each server.
    pub fn raft_extensions(self) -> Extensions {
        let (deployed, timeouts) = (self.deployed, self.timeouts());
        Extensions {
            pre_vote: deployed || self.pre_vote,
            ignores_candidates: deployed,
            check_quorum: (deployed || self.check_quorum).then(|| timeouts.check_quorum()),
            transfer: deployed.then(|| timeouts.heartbeats()),
            minimum_timeout: deployed,
            breaks_ties: deployed,
            rollback_checks: deployed,
            leases: false,
        }
    }

    /// Enables the selected options of Multi-Paxos.
    pub fn apply_to_multi_paxos<M: StateMachine, R: multi_paxos::Rules>(
        self,
        paxos: MultiPaxos<M, R>,
    ) -> MultiPaxos<M, R> {
        if self.deployed {
            return paxos.deployed(&self.timeouts());
        }
        paxos.with_extensions(self.multi_paxos_extensions())
    }

    /// The options of Multi-Paxos that these settings select, which its assertions expect of each
    /// server.
    pub fn multi_paxos_extensions(self) -> multi_paxos::Extensions {
        let (deployed, timeouts) = (self.deployed, self.timeouts());
        multi_paxos::Extensions {
            pre_vote: deployed || self.pre_vote,
            check_quorum: (deployed || self.check_quorum).then(|| timeouts.check_quorum()),
            transfer: deployed.then(|| timeouts.heartbeats()),
            back_off: deployed,
            snapshot_spans: deployed,
            rollback_checks: deployed,
        }
    }

    /// How long a leader stays in office without responses, or zero if it never steps down.
    pub fn stepping_down(self) -> Duration {
        if self.deployed || self.check_quorum {
            4 * self.timeouts().election
        } else {
            Duration::ZERO
        }
    }

    /// The checker's unit of time, which must divide every timeout. It is normally 1 ms.
    ///
    /// By default, the longest election timeout is 1.5 times `election_milliseconds`. If
    /// `election_milliseconds` is odd, the unit must therefore be 0.5 ms.
    pub fn resolution(self) -> Duration {
        milliseconds(1) / (1 + self.election_milliseconds % 2)
    }

    /// The longest election timeout without back-off.
    pub fn election_max(self) -> Duration {
        let of_nodes = *self.timeouts().of_server(&Timer::Election).end();
        self.election_max_milliseconds
            .map_or(of_nodes, milliseconds)
    }
}

impl<S> Timeouts<S, Timer> for LogSettings
where
    LogTimeouts: Timeouts<S, Timer>,
{
    fn range(&self, state: &S, timer: &Timer) -> Durations {
        let range = self.timeouts().range(state, timer);
        let Some(most) = self
            .election_max_milliseconds
            .filter(|_| *timer == Timer::Election)
        else {
            return range;
        };
        let back_off = range.start().as_millis() / u128::from(self.election_milliseconds.max(1));
        *range.start()..=milliseconds(most) * back_off as u32
    }
}

/// The settings of Paxos.
#[derive(Args, Clone, Copy, Debug, Serialize)]
#[non_exhaustive]
pub struct PaxosSettings {
    /// The minimum back-off of a rejected proposer; the maximum is twice that, and both double with
    /// each round
    #[arg(long, value_name = "MS", default_value_t = in_milliseconds(PaxosTimeouts::default().campaign))]
    pub campaign_milliseconds: u32,
    /// The time after which a process repeats a message
    #[arg(long, value_name = "MS", default_value_t = in_milliseconds(PaxosTimeouts::default().resend))]
    pub resend_milliseconds: u32,
}

impl PaxosSettings {
    /// Converts the settings to the type that real nodes use.
    pub fn timeouts(self) -> PaxosTimeouts {
        let mut timeouts = PaxosTimeouts::default();
        timeouts.campaign = milliseconds(self.campaign_milliseconds);
        timeouts.resend = milliseconds(self.resend_milliseconds);
        timeouts
    }
}

/// The settings of two-phase commit.
#[derive(Args, Clone, Copy, Debug, Serialize)]
#[non_exhaustive]
pub struct CommitSettings {
    /// The time limit for executing a transaction; voting has the same limit
    #[arg(long, value_name = "MS", default_value_t = in_milliseconds(CommitTimeouts::default().deadline))]
    pub deadline_milliseconds: u32,
    /// The time after which a process repeats a message
    #[arg(long, value_name = "MS", default_value_t = in_milliseconds(CommitTimeouts::default().resend))]
    pub resend_milliseconds: u32,
}

impl CommitSettings {
    /// Converts the settings to the type that real nodes use.
    pub fn timeouts(self) -> CommitTimeouts {
        let mut timeouts = CommitTimeouts::default();
        timeouts.deadline = milliseconds(self.deadline_milliseconds);
        timeouts.resend = milliseconds(self.resend_milliseconds);
        timeouts
    }
}
