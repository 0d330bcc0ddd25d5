//! Draws the settings and the faults of a run from its seed.

use std::collections::BTreeMap;
use std::fmt::{self, Display};
use std::time::Duration;

use fastrand::Rng;

use crate::events::Event;
use crate::faults::{Command, Fault, Kind, Target};
use crate::outcome::Outcome;
use crate::settings::{Settings, pick};

/// The faults of machines and links, which apply to every protocol.
const COMMON: [Kind; 18] = [
    Kind::Stop,
    Kind::Kill,
    Kind::PowerCut,
    Kind::Blackout,
    Kind::InterruptStart,
    Kind::Isolate,
    Kind::Split,
    Kind::Deafen,
    Kind::Mute,
    Kind::CutLink,
    Kind::Clog,
    Kind::Pause,
    Kind::Drift,
    Kind::SlowDisk,
    Kind::NearlyFullDisk,
    Kind::FullDisk,
    Kind::FailingDisk,
    Kind::Wipe,
];

/// Kinds of faults that are dangerous together, and the event at which some of them strike.
const THEMES: [(&[Kind], Event); 5] = {
    use Command::{
        AbandonReplacement, Add, Cancel, Move, MoveWrongly, Remove, Replace, ReplaceLost, Transfer,
    };
    use Kind::{
        Blackout, Clog, CutLink, DamageDisk, FailingDisk, Isolate, Kill, Operator, Pause, PowerCut,
        SlowDisk, Wipe,
    };
    [
        (
            &[Blackout, Kill, Isolate, CutLink, Clog, Operator(Transfer)],
            Event::Vote,
        ),
        (
            &[
                PowerCut,
                SlowDisk,
                FailingDisk,
                DamageDisk,
                Operator(ReplaceLost),
            ],
            Event::SnapshotChunk,
        ),
        (&[Wipe, Isolate, Pause, Operator(Add)], Event::Vote),
        (
            &[Kill, Isolate, Operator(Move), Operator(MoveWrongly)],
            Event::Vote,
        ),
        (
            &[
                PowerCut,
                Isolate,
                Operator(Add),
                Operator(Remove),
                Operator(Replace),
                Operator(AbandonReplacement),
                Operator(Cancel),
            ],
            Event::JointConfiguration,
        ),
    ]
};

/// The protocol of the simulated nodes.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
#[non_exhaustive]
pub enum Protocol {
    /// The key-value store, with membership changes.
    Raft,
    /// Write-once registers.
    Paxos,
    /// The ledger.
    TwoPhaseCommit,
}

impl Protocol {
    /// All protocols.
    pub const ALL: &[Self] = &[Self::Raft, Self::Paxos, Self::TwoPhaseCommit];

    /// The protocol of a seed, unless the user chooses one. Raft has three seeds in five.
    pub fn of_seed(seed: u64) -> Self {
        // Not a remainder, which would give some shards only one protocol.
        match Rng::with_seed(seed).u8(..5) {
            3 => Self::Paxos,
            4 => Self::TwoPhaseCommit,
            _ => Self::Raft,
        }
    }

    /// The name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::Raft => "raft",
            Self::Paxos => "paxos",
            Self::TwoPhaseCommit => "2pc",
        }
    }

    fn sizes(self) -> &'static [u16] {
        match self {
            Self::Raft => &[1, 2, 3, 3, 3, 3, 4, 5],
            Self::Paxos => &[3, 3, 4, 5],
            Self::TwoPhaseCommit => &[3, 4, 4],
        }
    }

    /// The events after which a fault is most likely to expose a bug.
    fn triggers(self) -> &'static [Event] {
        match self {
            Self::Raft => &[
                Event::Vote,
                Event::SnapshotTaken,
                Event::SnapshotChunk,
                Event::JointConfiguration,
                Event::CheckpointBegun,
                Event::LogReplaced,
            ],
            Self::Paxos => &[Event::CheckpointBegun, Event::LogReplaced],
            Self::TwoPhaseCommit => &[Event::CheckpointBegun, Event::LogReplaced, Event::Prepared],
        }
    }

    /// A run either loses a node's data, or lets the operator reduce the number of usable members.
    /// Both together could leave no majority. The ledger has only one copy of its data.
    fn kinds(self, loses_data: bool) -> Vec<Kind> {
        use Command::{
            AbandonReplacement, Add, Backup, Cancel, Move, MoveWrongly, Remove, Replace,
            ReplaceLost, Transfer,
        };
        let mut kinds = COMMON.to_vec();
        if self != Self::TwoPhaseCommit && loses_data {
            kinds.push(Kind::DamageDisk);
        }

        if self == Self::Raft {
            kinds.extend(
                [Add, Replace, AbandonReplacement, Move, Transfer, Backup].map(Kind::Operator),
            );
            match loses_data {
                true => kinds.push(Kind::Operator(ReplaceLost)),
                false => kinds.extend([Remove, Cancel, MoveWrongly].map(Kind::Operator)),
            }
        }
        kinds
    }
}

/// Everything that determines a run.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The seed of the workload, the latencies and the order of tasks.
    pub seed: u64,
    /// The protocol.
    pub protocol: Protocol,
    /// The faults, numbered in the order in which they begin. Any of them may be removed.
    pub faults: BTreeMap<usize, Fault>,
    /// The time after which all faults end.
    pub(crate) period: Duration,
    pub(crate) settings: Settings,
}

impl Plan {
    /// Draws a plan. It uses only some kinds of faults, because one kind can hide the effects of
    /// another (Groce et al.: *Swarm Testing*, ISSTA 2012).
    pub fn new(seed: u64, protocol: Protocol) -> Self {
        let rng = &mut Rng::with_seed(seed).fork();
        let settings = Settings::draw(rng, protocol.sizes());
        let period = Duration::from_secs(pick(rng, &[8, 15, 30]));
        let mut kinds = protocol.kinds(rng.bool());
        rng.shuffle(&mut kinds);
        let mut triggers = protocol.triggers().to_vec();
        if protocol == Protocol::Raft && rng.bool() {
            let (theme, trigger) = pick(rng, &THEMES);
            kinds.retain(|kind| theme.contains(kind));
            triggers = vec![trigger];
        } else {
            kinds.truncate(pick(rng, &[3, 6, 12, 30]));
        }
        let leader = if protocol == Protocol::Raft {
            Target::Leader
        } else {
            Target::Any
        };
        let longest = pick(rng, &[1000, 3000, 8000]);
        let mut faults = Vec::new();
        let mut at = Duration::ZERO;
        for _ in 0..rng.u64(1..=2 * period.as_secs()) {
            // Some faults come in bursts.
            at = match rng.u8(..3) {
                0 if !faults.is_empty() => at + Duration::from_millis(pick(rng, &[0, 5, 50, 300])),
                _ => period * rng.u32(..1000) / 1000,
            };
            let (trigger, limit) = (
                pick(rng, &triggers),
                pick(rng, &[30, 500, longest, longest]),
            );
            faults.push(Fault {
                at,
                duration: Duration::from_millis(rng.u64(1..limit)),
                kind: pick(rng, &kinds),
                target: pick(rng, &[Target::Any, leader, Target::After(trigger)]),
                seed: rng.u64(..),
            });
        }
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
            period,
            settings,
        }
    }

    /// The faults and the violations of a run in words, and the command that repeats it.
    pub fn report(&self, outcome: &Outcome) -> String {
        let mut lines = vec![format!("{self}, trace {:016x}", outcome.digest)];
        lines.push(format!(
            "Planned faults, which end at {} s at the latest:",
            self.period.as_secs()
        ));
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
            lines.push(format!(
                "Repeat: quorate simulate --protocol {} --seed {} --log --faults {faults}",
                self.protocol.name(),
                self.seed
            ));
        }
        lines.join("\n")
    }
}

impl Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Settings { nodes, clients, .. } = self.settings;
        write!(
            f,
            "seed {} ({}, nodes: {nodes}, clients: {clients})",
            self.seed,
            self.protocol.name()
        )
    }
}
