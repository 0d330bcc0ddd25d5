//! The events that a run counts, to show that it has reached rare paths.

use std::fmt;

macro_rules! events {
    ($($event:ident: $text:literal,)*) => {
        /// An event that a run counts.
        #[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
        #[non_exhaustive]
        pub enum Event {
            $(#[doc = $text] $event,)*
        }

        impl Event {
            /// All events.
            pub const ALL: &[Self] = &[$(Self::$event),*];
        }

        impl fmt::Display for Event {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.pad(match self {
                    $(Self::$event => $text,)*
                })
            }
        }
    };
}

events! {
    Operation: "operation on a key completed",
    UnknownOutcome: "write with an unknown outcome",
    Crash: "crash",
    CrashInWrite: "crash during a write",
    CrashInStart: "crash during a start",
    CleanStop: "clean stop",
    DiskError: "node stopped by a disk error",
    DamageAtStart: "damage found at a start",
    DamageInRead: "damage found by a running node",
    WipedNodeRefused: "wiped node refused",
    ConnectionTimeout: "connection timed out",
    BacklogFull: "messages ignored for a slow disk",
    FileShrunk: "file shrunk",
    BatchSplit: "batch split across recycled segments",
    Converted: "store converted",
    CrashInConversion: "crash during a conversion",
    CheckpointBegun: "checkpoint begun",
    CrashInCheckpoint: "crash during a checkpoint",
    LogReplaced: "log replaced",
    Vote: "vote received",
    SnapshotTaken: "snapshot taken",
    CrashInSnapshot: "crash while a snapshot is written",
    SnapshotChunk: "snapshot chunk received",
    InterruptedSnapshot: "snapshot transfer interrupted",
    EvictedSession: "command of an evicted session",
    Forwarded: "request forwarded",
    JointConfiguration: "joint configuration entered",
    CrashInJoint: "crash in a joint configuration",
    Added: "addition accepted",
    Replaced: "replacement accepted",
    Moved: "move accepted",
    Stranded: "moved node given a roster file",
    Cancelled: "cancellation accepted",
    Removed: "removed node stopped",
    Transferred: "leadership transferred",
    Backup: "backup checked",
    LongRange: "range of several pages checked",
    Unhealed: "node left out of the majority",
    DeafLeader: "deaf leader checked",
    AbsentFollower: "absent follower checked",
    SlowFollower: "slow follower checked",
    ContendedRegister: "register taken by another write",
    Prepared: "transaction prepared",
    CrashInDoubt: "crash of a shard in doubt",
    FailedSync: "sync failed",
    FailedRead: "read failed",
    CutAfterRestart: "power cut soon after a restart",
    BlobPostponed: "snapshot or checkpoint postponed",
    ConnectionReset: "connection reset before a response",
    Burst: "burst of requests",
    Overloaded: "request refused under overload",
    ThroughputChecked: "throughput under overload checked",
    LaterChunk: "fourth or later snapshot chunk received",
    Forgetting: "memory of shards checked",
    SnapshotInPromise: "snapshot chunk received by a candidate",
    Started: "node started",
    Paused: "node paused",
    Partitioned: "network partitioned",
    SlowLink: "link slowed",
    SlowDisk: "disk slowed",
    LowDisk: "disk filled",
    FaultEnded: "fault ended",
    Crowd: "overload during faults",
    CopyRecovered: "copy of a disk recovered",
    AtRest: "state at rest checked",
    Failover: "failover timed",
    LongOutage: "outage of hours checked",
    DistantBurst: "burst on distant links checked",
    RisingLatency: "rising latency checked",
    Duel: "rival writers on distant links checked",
    LargestTransfer: "largest transfer on slow links checked",
    ExhaustedNode: "node with an exhausted disk checked",
    LargestValue: "largest value on a slow link checked",
    FullDisks: "service on nearly full disks checked",
    SlowInstallation: "slow installation of a snapshot checked",
    SlowCatchUp: "traffic of a catch-up checked",
    SlowRestart: "traffic of a restart checked",
    LaggingCandidate: "lagging candidate checked",
    BusyConnection: "connection of a busy client checked",
    HighLatency: "elections with high latency checked",
    MovedLeader: "client of a moved leader checked",
    Eviction: "eviction of connections checked",
    StalledConnections: "stalled connections checked",
    VanishedClients: "vanished clients checked",
}

impl Event {
    /// The events whose pairs a run counts.
    pub const RARE: &[Self] = &[
        Self::Crash,
        Self::Started,
        Self::Paused,
        Self::Partitioned,
        Self::SlowLink,
        Self::SlowDisk,
        Self::LowDisk,
        Self::DiskError,
        Self::Overloaded,
        Self::BacklogFull,
        Self::Vote,
        Self::SnapshotTaken,
        Self::SnapshotChunk,
        Self::CheckpointBegun,
        Self::JointConfiguration,
        Self::Forwarded,
    ];
}
