//! The named instances of quorum registers, and the sentences of the summary that they show.
//!
//! `../model.rs` says which faults every instance has.
//!
//! Known limit: without hinted handoff, nothing resends a version to the replicas outside its write
//! quorum. The replicas therefore converge only if no message is lost, as in `reliable`.

use quorate_checker::Search;
use quorate_checker::instances::{Instance, Sentence, Tier};

use super::parameters::{Parameters, ReadRepair, TagsFrom};
use crate::replication::promise::Promise::{AtOnce, Available, Convergent};
use crate::replication::promise::{
    LINEARIZABLE, MONOTONIC_READS_IN_ONE_ORDER, READ_YOUR_WRITES_IN_ONE_ORDER, REGULAR_STRONG,
    SEQUENTIAL, WRITES_FOLLOW_READS,
};
use crate::replication::scenario::{Scenario, Timers, workloads};

const SAFETY: Sentence = Sentence::safety(
    "the registers of ABD are linearizable, even if messages are lost. This check has 3 replicas, \
     and none of them crashes.",
);

/// The default workloads, and two with a client at process 3, which holds no replica.
const WITH_COORDINATOR: &[&str] = &[
    "0:wx/1:wx/2:rx,rx",
    "0:wx,ry/1:wy,rx",
    "0:wx,wy/1:ry,rx",
    "0:wx/1:rx,wy/2:ry,rx",
    "0:wx,rx,rx/1:wx,rx,rx",
    "0:wx/3:rx,rx",
    "3:wx,rx",
];

/// Workloads in which only one client writes. Process 3 holds no replica.
const ONE_WRITER: &[&str] = &[
    "0:wx,wx/1:rx,rx",
    "0:wx,wy,wx/2:rx,ry",
    "3:wx,wx/1:rx,rx",
    "0:wx,wx/3:rx,rx",
    "3:wx,rx",
];

/// All instances.
pub fn all() -> Vec<Instance<Parameters>> {
    vec![
        Instance::new(
            "default",
            "ABD with two-phase reads and writes (Attiya et al.; Lynch, Shvartsman)",
            Parameters {
                scenario: Scenario {
                    keeps: vec![LINEARIZABLE, Available],
                    restarts: false,
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption)
        .showing(SAFETY),
        Instance::new(
            "one-writer",
            "a single writer needs no query phase",
            Parameters {
                coordinators: 1,
                tags: TagsFrom::Clock,
                scenario: Scenario {
                    clients: workloads(ONE_WRITER),
                    keeps: vec![LINEARIZABLE, Available],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "no-write-back",
            "reads skip write-back, so a later read may return an older value",
            Parameters {
                coordinators: 1,
                read_repair: ReadRepair::Background,
                scenario: Scenario {
                    clients: workloads(WITH_COORDINATOR),
                    keeps: vec![REGULAR_STRONG, Available],
                    restarts: false,
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .in_tier(Tier::Deep)
        .searched_by(Search::Subsumption),
        // A reader stores at its own replica what it has read. So two of the three have it, and
        // every quorum has one of them. Known limit: the reader responds before that write is
        // synced, so a crash must not lose it.
        Instance::new(
            "no-write-back-own-replica",
            "a local replica hides the missing write-back (three replicas)",
            Parameters {
                read_repair: ReadRepair::Background,
                scenario: Scenario {
                    clients: workloads(&[
                        "0:wx/1:wx/2:rx,rx",
                        "0:wx,ry/1:wy,rx",
                        "0:wx/1:rx,wy/2:ry,rx",
                    ]),
                    keeps: vec![LINEARIZABLE, Available],
                    lost_writes: None,
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .in_tier(Tier::Deep)
        .searched_by(Search::Subsumption),
        Instance::new(
            "last-writer-wins",
            "last writer wins, with majority quorums and tags from local clocks",
            Parameters {
                coordinators: 1,
                tags: TagsFrom::Clock,
                read_repair: ReadRepair::Background,
                scenario: Scenario {
                    clients: workloads(WITH_COORDINATOR),
                    keeps: vec![
                        READ_YOUR_WRITES_IN_ONE_ORDER,
                        WRITES_FOLLOW_READS,
                        Available,
                    ],
                    restarts: false,
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .in_tier(Tier::Deep)
        .searched_by(Search::Subsumption),
        Instance::new(
            "last-writer-wins-one-writer",
            "last writer wins, with a single writer",
            Parameters {
                coordinators: 1,
                tags: TagsFrom::Clock,
                read_repair: ReadRepair::Background,
                scenario: Scenario {
                    clients: workloads(ONE_WRITER),
                    keeps: vec![REGULAR_STRONG, Available],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "any-replica",
            "each operation waits for any one replica; last writer wins",
            Parameters {
                coordinators: 1,
                read_quorum: 1,
                write_quorum: 1,
                tags: TagsFrom::Clock,
                read_repair: ReadRepair::Background,
                scenario: Scenario {
                    clients: workloads(WITH_COORDINATOR),
                    keeps: vec![WRITES_FOLLOW_READS, Available],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "own-replica",
            "each client uses only its local replica; last writer wins",
            Parameters {
                read_quorum: 1,
                write_quorum: 1,
                tags: TagsFrom::Clock,
                read_repair: ReadRepair::Background,
                scenario: Scenario {
                    keeps: vec![
                        READ_YOUR_WRITES_IN_ONE_ORDER,
                        WRITES_FOLLOW_READS,
                        MONOTONIC_READS_IN_ONE_ORDER,
                        AtOnce,
                    ],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "two-clients",
            "two clients of one process write concurrently",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&["0:wx/0:wx/1:rx,rx", "0:wx,rx/0:rx,wx"]),
                    keeps: vec![LINEARIZABLE, Available],
                    restarts: false,
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "crash",
            "two clients write while replicas restart",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&["0:wx/1:wx/2:rx,rx"]),
                    keeps: vec![LINEARIZABLE, Available],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "large-crash",
            "replicas restart, and the writers also read",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&["0:wx,rx/1:wx,rx/2:rx"]),
                    keeps: vec![LINEARIZABLE, Available],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .in_tier(Tier::Deep)
        .searched_by(Search::Subsumption),
        Instance::new(
            "lossy",
            "a lost message leaves a replica outdated forever",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&["0:wx/2:rx,rx"]),
                    keeps: vec![LINEARIZABLE, Available],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "reliable",
            "the replicas converge if no message is lost",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&["0:wx/1:wx"]),
                    keeps: vec![LINEARIZABLE, Available, Convergent],
                    timers: Timers::Accurate,
                    restarts: false,
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        ),
        // Known limit: a coordinator sends a version before it has synced it, and hands off only
        // the versions on its disk.
        Instance::new(
            "handed-off",
            "hinted handoff repairs lost messages (quorums of one)",
            Parameters {
                read_quorum: 1,
                write_quorum: 1,
                tags: TagsFrom::Clock,
                read_repair: ReadRepair::Background,
                hinted_handoff: true,
                scenario: Scenario {
                    clients: workloads(&["0:wx/2:rx,rx", "0:wx,wx/2:rx"]),
                    keeps: vec![SEQUENTIAL, AtOnce, Convergent],
                    lost_writes: None,
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "overwritten",
            "a write is overwritten while a replica catches up",
            Parameters {
                read_quorum: 1,
                write_quorum: 1,
                tags: TagsFrom::Clock,
                read_repair: ReadRepair::Background,
                hinted_handoff: true,
                scenario: Scenario {
                    clients: workloads(&["0:wx,wy,wx/1:ry,rx"]),
                    keeps: vec![
                        READ_YOUR_WRITES_IN_ONE_ORDER,
                        MONOTONIC_READS_IN_ONE_ORDER,
                        WRITES_FOLLOW_READS,
                        AtOnce,
                        Convergent,
                    ],
                    lost_writes: None,
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        )
        .searched_by(Search::Subsumption),
        Instance::new(
            "cut",
            "a permanent partition blocks the minority",
            Parameters {
                scenario: Scenario {
                    clients: workloads(&["0:wx/1:wx,rx"]),
                    keeps: vec![LINEARIZABLE],
                    timers: Timers::Accurate,
                    restarts: false,
                    partition: vec![0],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        ),
        Instance::new(
            "own-replica-cut",
            "quorums of one stay available in a permanent partition",
            Parameters {
                read_quorum: 1,
                write_quorum: 1,
                tags: TagsFrom::Clock,
                read_repair: ReadRepair::Background,
                scenario: Scenario {
                    clients: workloads(&["0:wx/1:rx"]),
                    keeps: vec![SEQUENTIAL, AtOnce],
                    timers: Timers::Accurate,
                    restarts: false,
                    partition: vec![0],
                    ..Scenario::default()
                },
                ..Parameters::default()
            },
        ),
    ]
}
