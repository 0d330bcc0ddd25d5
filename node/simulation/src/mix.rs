//! The kinds of faults of one run. A run has only some kinds, because one kind can hide the effects
//! of another (Groce et al.: *Swarm Testing*, ISSTA 2012).
//!
//! A run either loses a node's data, or lets the operator reduce the number of usable members. Both
//! together could leave no majority.

use fastrand::Rng;

use crate::events::Event::{
    self, CheckpointBegun, Forwarded, JointConfiguration, LogReplaced, Overloaded, Prepared,
    SnapshotChunk, SnapshotTaken, Started, Vote,
};
use crate::faults::Command::{
    AbandonReplacement, Add, Backup, Cancel, Move, MoveWrongly, Remove, Replace, ReplaceLost,
    Transfer,
};
use crate::faults::Kind::{self, *};
use crate::protocol::Protocol;
use crate::settings::{Climate, pick};

/// The faults of machines and links, which apply to every protocol.
const COMMON: [Kind; 26] = [
    Stop,
    Kill,
    PowerCut,
    Blackout,
    InterruptStart,
    Isolate,
    Split,
    Deafen,
    Mute,
    CutLink,
    Clog,
    Pause,
    Drift,
    SlowDisk,
    NearlyFullDisk,
    FullDisk,
    FailingDisk,
    Wipe,
    KillBeforeSync,
    FailedSync,
    TightDisk,
    LaggingThread,
    Reset,
    Burst,
    Throttle,
    Overload,
];

/// The faults that restart no node.
const WITHOUT_RESTART: [Kind; 15] = [
    Isolate,
    Split,
    Deafen,
    Mute,
    CutLink,
    Clog,
    Pause,
    Drift,
    SlowDisk,
    NearlyFullDisk,
    LaggingThread,
    Reset,
    Burst,
    Throttle,
    Overload,
];

const RAFT_SIZES: &[u16] = &[1, 2, 3, 3, 3, 3, 4, 5];

/// A follower gets the leader's snapshot while it still writes its own.
const OVERTAKEN: &[Kind] = &[LaggingThread, SlowDisk, Isolate, Deafen, Burst, Stop];

/// Faults of Raft that are dangerous together, with their trigger and the sizes of the cluster.
const THEMES: [(&[Kind], Event, &[u16]); 9] = [
    (OVERTAKEN, SnapshotTaken, &[3, 3, 5]),
    (
        &[Blackout, Kill, Isolate, CutLink, Clog, Operator(Transfer)],
        Vote,
        &[3, 3, 5],
    ),
    (
        &[
            PowerCut,
            SlowDisk,
            FailingDisk,
            DamageDisk,
            Operator(ReplaceLost),
        ],
        SnapshotChunk,
        RAFT_SIZES,
    ),
    (&[Wipe, Isolate, Pause, Operator(Add)], Vote, &[1, 3]),
    (
        &[Kill, Isolate, Operator(Move), Operator(MoveWrongly)],
        Vote,
        &[3, 3, 4, 5],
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
        JointConfiguration,
        RAFT_SIZES,
    ),
    (
        &[LaggingThread, Kill, PowerCut, FailedSync, TightDisk, Burst],
        SnapshotTaken,
        RAFT_SIZES,
    ),
    (&[TightDisk, Burst, Kill, Stop], SnapshotChunk, &[1, 3]),
    (
        &[
            Reset,
            Burst,
            Operator(Move),
            Operator(Replace),
            Operator(Transfer),
        ],
        Forwarded,
        RAFT_SIZES,
    ),
];

/// The same for Multi-Paxos, whose promises count as votes.
const MULTI_PAXOS_THEMES: [(&[Kind], Event); 6] = [
    (OVERTAKEN, SnapshotTaken),
    (
        &[Blackout, Kill, Isolate, CutLink, Clog, Operator(Transfer)],
        Vote,
    ),
    (
        &[Stop, PowerCut, SlowDisk, FailingDisk, Isolate],
        SnapshotChunk,
    ),
    (&[Wipe, Isolate, Pause], Vote),
    (
        &[LaggingThread, Kill, PowerCut, FailedSync, TightDisk, Burst],
        SnapshotTaken,
    ),
    (&[Isolate, Mute, Deafen, Split, Pause], Vote),
];

pub(crate) struct Mix {
    pub(crate) kinds: Vec<Kind>,
    /// The events after which a fault is most likely to expose a bug.
    pub(crate) triggers: Vec<Event>,
    pub(crate) nodes: u16,
}

impl Mix {
    pub(crate) fn draw(rng: &mut Rng, protocol: Protocol, climate: Climate) -> Self {
        let mut mix = Self::draw_usual(rng, protocol);
        match (climate, protocol) {
            (Climate::SlowLinks | Climate::HighLatency, Protocol::Raft | Protocol::MultiPaxos) => {
                mix.nodes = pick(rng, &[3, 5]);
            }
            (Climate::LongUptime, _) => {
                mix.kinds
                    .retain(|it| matches!(it, Operator(Add | Move | Transfer | Backup)));
                let others = WITHOUT_RESTART.into_iter().filter(|_| rng.bool());
                mix.kinds.extend(others.chain([Isolate]));
            }
            _ => {}
        }
        mix
    }

    fn draw_usual(rng: &mut Rng, protocol: Protocol) -> Self {
        let mut kinds = COMMON.to_vec();
        let mut triggers = vec![CheckpointBegun, LogReplaced, Started, Overloaded];
        let sizes: &[u16] = match protocol {
            Protocol::Raft if rng.bool() => {
                let (kinds, trigger, sizes) = pick(rng, &THEMES);
                return Self {
                    kinds: kinds.to_vec(),
                    triggers: vec![trigger],
                    nodes: pick(rng, sizes),
                };
            }
            Protocol::Raft => {
                kinds.extend(
                    [Add, Replace, AbandonReplacement, Move, Transfer, Backup].map(Operator),
                );
                match rng.bool() {
                    true => kinds.extend([DamageDisk, Operator(ReplaceLost)]),
                    false => kinds.extend([Remove, Cancel, MoveWrongly].map(Operator)),
                }
                triggers.extend([Vote, SnapshotTaken, SnapshotChunk, JointConfiguration]);
                RAFT_SIZES
            }
            Protocol::MultiPaxos if rng.bool() => {
                let (kinds, trigger) = pick(rng, &MULTI_PAXOS_THEMES);
                return Self {
                    kinds: kinds.to_vec(),
                    triggers: vec![trigger],
                    nodes: pick(rng, &[3, 3, 3, 4, 5]),
                };
            }
            Protocol::MultiPaxos => {
                kinds.extend([DamageDisk, Operator(Backup), Operator(Transfer)]);
                triggers.extend([Vote, SnapshotTaken, SnapshotChunk]);
                RAFT_SIZES
            }
            // Registers are never deleted, so their checkpoints outgrow a disk.
            Protocol::Paxos if rng.u8(..8) == 0 => {
                kinds = vec![TightDisk, Kill, LaggingThread];
                &[3]
            }
            Protocol::Paxos => {
                kinds.push(DamageDisk);
                &[3, 3, 4, 5]
            }
            // The ledger has only one copy of its data, so its disks are not damaged.
            Protocol::TwoPhaseCommit => {
                triggers.push(Prepared);
                &[3, 4, 4]
            }
        };
        rng.shuffle(&mut kinds);
        kinds.truncate(pick(rng, &[3, 6, 12, usize::MAX]));
        Self {
            kinds,
            triggers,
            nodes: pick(rng, sizes),
        }
    }
}
