//! The times within which a healthy cluster must act. They follow from the settings of a run.
//!
//! Outside the drill for lasting latencies, the limits of elections allow repeated split votes, for at
//! most one false alarm in a million.

use std::time::Duration;

use quorate::timing::{PROMISE, PaxosTimeouts, STRETCH_MAX};

use crate::cluster::RESTART_DELAY;
use crate::protocol::Protocol;
use crate::settings::Settings;
use crate::world::pipe::RETRANSMISSION;

/// The longest pause of a client after a refusal, and after one for overload.
const CLIENT_PAUSE: Duration = Duration::from_millis(30);
const OVERLOAD_PAUSE: Duration = Duration::from_secs(3);
/// The time after which a client of the key-value store, or of the registers, tries another node.
const LOG_TURN: Duration = Duration::from_millis(500);
const REGISTER_TURN: Duration = Duration::from_secs(2);
/// The time after which a node gives up a forwarded request.
const FORWARDING: Duration = Duration::from_secs(10);
/// The largest factor by which Multi-Paxos lengthens its election timeout.
const BACK_OFF_MAX: u32 = 16;
/// The same for Raft.
const RAFT_BACK_OFF_MAX: u32 = 4;
/// The election timeouts that a recovery may take on fast links, where votes seldom split.
const FEW_ELECTIONS: u32 = 5;
/// The accepted probability that split votes exceed a bound.
const BAD_LUCK: f64 = 1e-6;

pub(crate) struct Bounds<'a> {
    pub(crate) protocol: Protocol,
    pub(crate) settings: &'a Settings,
    /// The operations and the bytes of values so far. A node may lack all of them.
    pub(crate) backlog: (u64, u64),
}

impl Bounds<'_> {
    /// The longest round trip with a sync, which may have to wait for an earlier one.
    pub(crate) fn round(&self) -> Duration {
        let it = self.settings;
        (it.network_latency + it.disk_latency) * 2 * 18 / 10
            + it.time_of_byte * 500
            + it.round_trip
            + 2 * it.sync_time
    }

    /// A write by a connected client. Two-phase commit takes the most rounds. The first write of a
    /// session takes two requests.
    pub(crate) fn request(&self) -> Duration {
        6 * self.round() + self.settings.node.lazy_max / 2
    }

    /// The time for a client to try each node once.
    pub(crate) fn discovery(&self) -> Duration {
        (3 * self.round() + CLIENT_PAUSE) * (u32::from(self.settings.nodes) + 2)
    }

    /// The time from the end of an outage until all nodes are connected.
    pub(crate) fn reconnection(&self) -> Duration {
        let transport = &self.settings.node.transport;
        RESTART_DELAY + RETRANSMISSION.max(transport.redial_max) + 8 * self.round()
    }

    /// The time until there is a leader. The timeouts start at this `factor`.
    fn election(&self, factor: u32) -> Duration {
        let timeout = self.settings.raft.election;
        // Votes split if two timers fire within half a round. Their range is half a timeout.
        let split = (self.round().as_secs_f64() / timeout.as_secs_f64()).min(0.5);
        let attempts = 1 + BAD_LUCK.log(split).ceil() as u32;
        let factor_max = match self.protocol {
            Protocol::MultiPaxos => BACK_OFF_MAX,
            Protocol::Raft => RAFT_BACK_OFF_MAX,
            Protocol::Paxos | Protocol::TwoPhaseCommit => 0,
        };
        let factors =
            (0..attempts).map(|it| (factor << it.saturating_sub(1).min(4)).min(factor_max));
        let campaigns = timeout * 3 / 2 * factors.sum();
        if self.settings.leases {
            // A timeout that fires during a promise is lost.
            PROMISE + timeout * 3 / 2 + campaigns
        } else {
            campaigns
        }
    }

    /// The time for which a client may wait at a silent node, if the others serve after `outage`.
    fn detour(&self, outage: Duration) -> Duration {
        match self.protocol {
            // Each wait at the old leader is twice as long as the last.
            Protocol::Raft | Protocol::MultiPaxos => outage + LOG_TURN,
            Protocol::Paxos => REGISTER_TURN,
            Protocol::TwoPhaseCommit => Duration::ZERO,
        }
    }

    /// The time until a write succeeds after the loss of one node. A silent node refuses nothing.
    pub(crate) fn failover(&self, is_silent: bool) -> Duration {
        // A deaf leader notices only after four timeouts.
        let outage = self.election(1) + 4 * self.settings.raft.election * is_silent.into();
        outage + self.detour(outage) * is_silent.into() + self.discovery() + self.request()
    }

    /// The same after a clean stop, in which a leader transfers its leadership.
    pub(crate) fn handover(&self) -> Duration {
        self.settings.raft.heartbeat + self.discovery() + 2 * self.request()
    }

    /// The time to write a snapshot, which may wait for an earlier one and for a deletion.
    pub(crate) fn installation(&self) -> Duration {
        6 * self.settings.blob_latency
    }

    /// The time to send a node all data twice. Lowered limits may allow only one piece in a round.
    fn catching_up(&self) -> Duration {
        let (operations, bytes) = self.backlog;
        let rounds = match self.settings.percent_lowered {
            0 => 10 + bytes / (256 << 10),
            _ => 10 + 2 * operations,
        };
        let bytes = 2 * (bytes + 100 * operations);
        self.round() * rounds as u32
            + self.settings.time_of_byte * bytes as u32
            + self.installation()
    }

    /// The time until rival proposers have reached the longest back-off, if each ballot takes so long.
    pub(crate) fn duel(&self, ballot: Duration) -> Duration {
        let doublings = PaxosTimeouts::DOUBLINGS_MAX;
        self.settings.registers.campaign * (4 << doublings) + ballot * doublings
    }

    /// The repeats of a lost message until the transport sends one. It drops more of long messages.
    fn repeats(&self) -> u32 {
        match self.settings.percent_lowered {
            0 => 2,
            _ => 10,
        }
    }

    /// The time until a cluster serves after any faults.
    pub(crate) fn recovery(&self) -> Duration {
        let it = self.settings;
        let protocol = match self.protocol {
            Protocol::Raft | Protocol::MultiPaxos => self.election(BACK_OFF_MAX),
            Protocol::Paxos => {
                // On slow links, a duel about a long value delays all other messages.
                let duel = self.duel(3 * it.time_of_byte * it.long_value as u32);
                it.registers.resend * STRETCH_MAX * self.repeats()
                    + duel * (!it.time_of_byte.is_zero()).into()
            }
            Protocol::TwoPhaseCommit => 2 * it.ledger.deadline + it.ledger.resend * self.repeats(),
        };
        let outage = 2 * self.reconnection() + protocol + self.catching_up();
        outage + self.detour(outage.min(LOG_TURN * 8)) * 2 + OVERLOAD_PAUSE + self.discovery()
    }

    /// The time until a cluster with fast links and disks serves after any faults. `election` is the
    /// longest election timeout that a node's back-off has reached.
    pub(crate) fn prompt_recovery(&self, election: Duration) -> Duration {
        self.reconnection()
            + election * FEW_ELECTIONS
            + LOG_TURN
            + self.discovery()
            + self.request()
    }

    /// The time until the nodes have finished all work of clients that have gone.
    pub(crate) fn rest(&self) -> Duration {
        self.reconnection()
            + self.catching_up()
            + FORWARDING
            + self.settings.registers.resend * STRETCH_MAX * self.repeats()
    }
}
