//! Draws the settings and the faults of a run from its seed.
//!
//! Each fault has its own seed, so minimising a failed run can remove one fault without changing
//! the others.

use std::collections::BTreeMap;
use std::fmt::{self, Display};
use std::time::Duration;

use fastrand::Rng;

use crate::events::Event;
use crate::faults::{Fault, Kind, Target};
use crate::mix::Mix;
use crate::outcome::Outcome;
use crate::protocol::Protocol;
use crate::settings::{Climate, Settings, pick};

/// Everything that determines a run.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The seed of the workload, the latencies and the order of tasks.
    pub seed: u64,
    /// The protocol.
    pub protocol: Protocol,
    /// The faults, numbered in the order in which they begin. Any of them may be removed.
    pub faults: BTreeMap<usize, Fault>,
    /// Whether syncs stop taking effect after the first second. No protocol tolerates this, so no
    /// seed draws it.
    pub ignores_syncs: bool,
    /// The time after which all faults end.
    pub(crate) period: Duration,
    pub(crate) settings: Settings,
}

impl Plan {
    /// Draws a plan.
    pub fn new(seed: u64, protocol: Protocol) -> Self {
        let rng = &mut Rng::with_seed(seed).fork();
        let (climate, seconds) = match rng.u8(..16) {
            0 | 1 => (Climate::SlowLinks, 8),
            2 => (Climate::LongUptime, 70),
            4 => (Climate::HighLatency, 15),
            _ => (Climate::Usual, pick(rng, &[5, 8, 15])),
        };
        let (mix, period) = (
            Mix::draw(rng, protocol, climate),
            Duration::from_secs(seconds),
        );
        let mut settings = Settings::draw(rng, mix.nodes, climate, period);
        if protocol == Protocol::Raft && Rng::with_seed(!seed).u8(..4) == 0 {
            settings.leases = true;
            // Such a store cannot be converted.
            settings.conversions = 0;
        }
        let mut faults = draw_faults(rng, protocol, &mix, period);
        // A store is created only once, so random times would seldom hit its creation.
        for _ in 0..pick(rng, &[0, 0, settings.nodes]) {
            faults.push(Fault {
                at: Duration::ZERO,
                duration: Duration::ZERO,
                kind: Kind::InterruptStart,
                target: Target::Any,
                seed: rng.u64(..),
            });
        }
        faults.sort_by_key(|fault| fault.at);
        Self {
            seed,
            protocol,
            faults: (1..).zip(faults).collect(),
            ignores_syncs: false,
            period,
            settings,
        }
    }

    /// The faults and the violations of a run in words, and the command that repeats it.
    pub fn report(&self, outcome: &Outcome) -> String {
        let mut lines = vec![format!("{self}, trace {:016x}", outcome.digest)];
        lines.push(match self.faults.len() {
            0 => "No planned faults. Every run ends with a power cut of all nodes.".to_owned(),
            _ => format!(
                "Planned faults, which end at {} s at the latest:",
                self.period.as_secs()
            ),
        });
        lines.extend(
            self.faults
                .iter()
                .map(|(number, it)| format!("{number:4} {it}")),
        );
        lines.extend(
            outcome
                .violations
                .iter()
                .map(|(it, why)| format!("{it}: {why}")),
        );
        if !outcome.violations.is_empty() {
            let faults = Vec::from_iter(self.faults.keys().map(usize::to_string)).join(",");
            let syncs = if self.ignores_syncs {
                " --ignore-syncs"
            } else {
                ""
            };
            let command = format!(
                "quorate simulate --protocol {} --seed {}{syncs} --log --faults {faults}",
                self.protocol.name(),
                self.seed
            );
            lines.push(format!("Repeat: {}", command.trim_end()));
        }
        lines.join("\n")
    }
}

/// A plan for a directed test. Its network and disks do not depend on how seeds draw their settings.
pub fn directed_plan() -> Plan {
    let mut plan = Plan::new(0, Protocol::Paxos);
    plan.settings = Settings {
        network_latency: Duration::from_millis(5),
        disk_latency: Duration::from_millis(2),
        blob_latency: Duration::ZERO,
        room: 0,
        conversions: 0,
        reserve: 1 << 17,
        percent_lowered: 0,
        ..plan.settings
    };
    plan
}

/// The plan of a seed, but with fast links and disks.
pub fn fast_plan(seed: u64, protocol: Protocol) -> Plan {
    let mut plan = Plan::new(seed, protocol);
    plan.settings.time_of_byte = Duration::ZERO;
    plan.settings.round_trip = Duration::ZERO;
    plan.settings.sync_time = Duration::ZERO;
    plan
}

fn draw_faults(rng: &mut Rng, protocol: Protocol, mix: &Mix, period: Duration) -> Vec<Fault> {
    let has_leader = matches!(protocol, Protocol::Raft | Protocol::MultiPaxos);
    let leader = if has_leader {
        Target::Leader
    } else {
        Target::Any
    };
    let after = |rng: &mut Rng, event: Event| match rng.u8(..5) {
        0 if has_leader => Target::LeaderAfter(event),
        0 | 1 => Target::Beside(event),
        _ => Target::After(event),
    };
    let (longest, mut faults) = (pick(rng, &[1000, 3000, 8000]), Vec::<Fault>::new());
    for _ in 0..rng.u64(1..=(3 * period.as_secs()).min(60)) {
        let trigger = pick(rng, &mix.triggers);
        let trigger = after(rng, trigger);
        let limit = pick(rng, &[30, 500, longest, longest]);
        let mut fault = Fault {
            at: period * rng.u32(..1000) / 1000,
            duration: Duration::from_millis(rng.u64(1..limit)),
            kind: pick(rng, &mix.kinds),
            target: pick(rng, &[Target::Any, leader, trigger]),
            seed: rng.u64(..),
        };
        match (faults.last(), rng.u8(..8)) {
            // Some faults come in bursts, and often repeat at another node.
            (Some(last), 0 | 1) => {
                fault.at = last.at + Duration::from_millis(pick(rng, &[0, 5, 50, 300]));
                if rng.bool() {
                    (fault.kind, fault.target) = (last.kind, Target::Any);
                }
            }
            // Others wait for the last one, and then overlap it or interrupt the recovery from it.
            (Some(last), 2 | 3) => {
                fault.at = last.at.saturating_sub(Duration::from_millis(1));
                let event = last.kind.event().filter(|_| rng.bool());
                fault.target = after(rng, event.unwrap_or(Event::FaultEnded));
                if event.is_none() && rng.bool() {
                    fault.kind = last.kind;
                }
            }
            // Twins strike the same node at the same moment.
            (Some(last), 4) => {
                (fault.at, fault.target, fault.seed) = (last.at, last.target, last.seed)
            }
            _ => {}
        }
        faults.push(fault);
    }
    faults
}

impl Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Settings { nodes, clients, .. } = self.settings;
        let leases = if self.settings.leases {
            " with leases"
        } else {
            ""
        };
        write!(
            f,
            "seed {} ({}{leases}, nodes: {nodes}, clients: {clients})",
            self.seed,
            self.protocol.name()
        )
    }
}
