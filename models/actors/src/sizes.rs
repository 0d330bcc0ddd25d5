//! The sizes that `cargo actors` checks, as flags of `check MODEL`. They are chosen by the bugs that
//! they find per second. `tests/actors/` plants bugs in each. `protocols/*/checks.rs` has the default
//! run.

/// The default size takes much longer to show that the coordinator has lost its epoch.
pub const TWO_PARTICIPANTS: &str = "--participants=2 --lost-writes=lazy";
pub const THREE_TRANSACTIONS: &str = "--participants=1 --transactions=3 --restarts=0";
pub const THREE_PROPOSERS: &str = "--proposers=3";
/// Two quorums of phase 2 can be disjoint.
pub const FLEXIBLE_QUORUMS: &str = "--acceptors=4 --quorums=3,2";
pub const TWO_LEARNERS: &str = "--acceptors=2 --learners=2 --more-requests --early-timers";

// Both logs

pub const SOLE_VOTER: &str = "--deployed --servers=1 --lost-writes=lazy";
pub const TWO_DEPLOYED_SERVERS: &str = "--deployed --servers=2 --lost-writes=lazy";

/// A size with each single broken link among three servers.
macro_rules! with_each_link {
    ($size:literal) => {
        with_each_link!($size: "1-2", "1-3", "2-3", "1to2", "2to1", "1to3", "3to1", "2to3", "3to2")
    };
    ($size:literal: $($link:literal),+) => {
        [$(concat!($size, " --broken-links=", $link)),+]
    };
}

// Raft

pub const ONE_COMMAND: &str = "--commands=1";
/// A follower acknowledges two messages at once, and a server restarts with its commit index.
pub const TWO_COMMANDS: &str = "--servers=2 --terms=1 --commands=2 --stored-commits";
/// A heartbeat reaches a follower whose log is longer than the part that matches.
pub const STORED_COMMITS: &str = "--rounds --entries=2 --early-timers --stored-commits";
/// With three servers, one response gives a leader its quorum.
pub const QUORUM_OF_FOUR: &str = "--servers=4 --terms=1 --commands=0 --entries=1 --check-quorum \
                                  --early-timers --heartbeat-milliseconds=600";
/// A longer log with an older last term competes with a committed entry.
pub const THREE_TERMS: &str = "--rounds --terms=3";
pub const DEPLOYED: &str = "--deployed --commands=0";
pub const ONE_DEPLOYED_TERM: &str = "--deployed --terms=1";
pub const DEAF: &str = "--deployed --terms=1 --commands=0 --deaf=1";
pub const BROKEN_LINKS: [&str; 9] = with_each_link!("--deployed --terms=1 --commands=0");
pub const LOST_WRITES: &str = "--rounds --deployed --commands=0 --lost-writes=lazy";
pub const HEARTBEATS: &str = "--rounds --entries=2 --early-timers";
pub const FIVE_SERVERS: &str = "--rounds --servers=5 --commands=0 --entries=1";
/// The run of Figure 8 in Raft's paper needs four terms, and one entry in each message.
pub const FOUR_TERMS: &str = "--rounds --terms=4 --commands=1 --entries=2 --single-entries";

// Multi-Paxos

pub const DEAF_BALLOT: &str = "--deployed --ballots=1 --commands=0 --deaf=1";
pub const BROKEN_BALLOTS: [&str; 9] = with_each_link!("--deployed --ballots=2 --commands=0");
pub const TWO_SLOTS: &str = "--rounds --deployed";
pub const LOST_VOTES: &str = "--rounds --deployed --commands=3 --slots=1 --lost-writes=lazy";
/// A follower commits the votes that it shares with a new leader, and then crashes.
pub const LOST_COMMITS: &str = "--deployed --servers=2 --ballots=2 --commands=1 --lost-writes=lazy";
pub const FIVE_ACCEPTORS: &str = "--servers=5 --ballots=1 --commands=1";
/// With three servers, one response gives a leader its quorum.
pub const FOUR_ACCEPTORS: &str = "--servers=4 --ballots=1 --commands=0 --slots=1 --check-quorum \
                                  --early-timers --heartbeat-milliseconds=600";
pub const FIVE_BALLOTS: &str = "--rounds --ballots=5 --slots=1";
/// Server 1 campaigns again, with a vote for the first slot of another leader's batch.
pub const OVERLAPPING_BATCH: &str = "--rounds --ballots=4 --commands=3 --slots=2 --one-batch";

/// The sizes of one model that `--deep` adds.
pub struct Deep {
    /// `.ci/run` checks these on every change.
    pub in_ci: &'static [&'static str],
    /// An empty size is the model's default, whose safety is also checked after stabilisation.
    pub nightly: &'static [&'static str],
}

pub const DEEP_RAFT: Deep = Deep {
    in_ci: &[
        DEPLOYED,
        "--any-terms --servers=5 --commands=0 --entries=1",
        "--any-terms --entries=2 --single-entries",
    ],
    nightly: &[
        "",
        "--rounds --deployed --terms=1 --commands=0 --early-timers",
        "--rounds --deployed",
        "--deployed --terms=1 --commands=0 --entries=1 --lost-writes=all",
        "--servers=5 --terms=1 --commands=0",
        "--rounds --servers=5 --commands=0",
        "--rounds --early-timers",
        STORED_COMMITS,
        QUORUM_OF_FOUR,
        THREE_TERMS,
        "--rounds --terms=4 --commands=0 --single-entries",
        "--any-terms --entries=2 --early-timers",
        "--any-terms --entries=2 --deployed",
        "--any-terms --entries=3",
        "--scenario=eviction --servers=2 --lost-writes=lazy --live",
    ],
};

pub const DEEP_MULTI_PAXOS: Deep = Deep {
    in_ci: &[
        "--rounds --ballots=4 --commands=3 --slots=1 --lost-writes=lazy",
        "--any-ballots --slots=1",
    ],
    nightly: &[
        "",
        "--deployed --ballots=2 --commands=1",
        "--rounds --deployed --ballots=4 --commands=3 --slots=1 --lost-writes=lazy",
        "--rounds --deployed --ballots=2 --slots=1 --early-timers",
        "--ballots=2 --slots=1 --lost-writes=all",
        "--rounds --ballots=5",
        FOUR_ACCEPTORS,
    ],
};

/// The sizes at which `--deep` checks both logs with their default terms or ballots.
pub const DEEP_BROKEN_LINKS: [&str; 9] = with_each_link!("--deployed --commands=0");

/// The size of Raft at which `--deep` runs Stateright's checker.
pub const TWO_TERMS: &str = "--terms=2 --commands=0";

/// The smallest sizes at which a server of a log may stay down.
pub const EMPTY_TERM: &str = "--terms=1 --commands=0";
pub const EMPTY_BALLOT: &str = "--ballots=1 --commands=0";

/// The models and sizes at which `--deep` lets Stateright's checker confirm liveness, each with a
/// word of the property's name.
pub const DEEP_LIVENESS: [(&str, &str, &str); 5] = [
    ("2pc", "--participants=5", "doubt"),
    ("paxos", "--proposers=2", "decision"),
    ("raft", "--deployed --terms=1 --commands=0", "commit"),
    ("raft", EMPTY_TERM, "apply"),
    ("multi-paxos", EMPTY_BALLOT, "apply"),
];

/// The sizes of the scenarios with clients. Both logs run each, except that only Raft has
/// `membership`.
pub mod scenarios {
    /// The sizes that `--deep` adds.
    pub const DEEP: &[&str] = &[
        "--scenario=reads --clients=w,r",
        RETURNING_LEADER,
        "--scenario=reads --clients=wr --owners=1,2,3",
        "--scenario=reads --clients=wr --early-timers --heartbeat-milliseconds=600",
        "--scenario=reads --clients=w --live",
        "--scenario=reads --clients=wr --live",
        "--scenario=retries --owners=1,2,1",
        "--scenario=retries --live",
        "--scenario=eviction --clients=w,oo --owners=1,2",
        "--scenario=eviction --clients=w,o --live",
        "--scenario=snapshots --clients=wwr",
        RIVAL_SNAPSHOTS,
        "--scenario=snapshots --clients=w --live",
        "--scenario=snapshots --owners=1 --live",
        "--scenario=transfer --servers=4 --absent=4",
        "--scenario=transfer --owners=1,2,1",
        "--scenario=transfer --live",
        "--scenario=transfer --owners=1 --early-timers --heartbeat-milliseconds=600",
        "--scenario=membership --clients=wr --next-voters=2,3 --compacting=0 --absent=0",
        "--scenario=membership --compacting=0 --owners=1 --live",
        "--scenario=membership --compacting=0 --absent=0",
        "--scenario=membership --compacting=0 --clients=wr",
        "--scenario=membership --compacting=0 --owners=1,2,4",
        "--scenario=membership --compacting=0 --live",
        "--scenario=membership --compacting=0 --absent=0 --next-voters=1,2,4 --owners=1 --live",
    ];

    pub const READS: &str = "--scenario=reads";
    pub const RETURNING_LEADER: &str = "--scenario=reads --clients=wr --owners=1,2,1";
    /// A leader gets a response to a round of its earlier term.
    pub const LEADS_AGAIN: &str = "--scenario=reads --servers=2 --clients=r --owners=1,1";
    pub const TWO_READS: &str = "--scenario=reads --clients=rwr";
    pub const RETRIES: &str = "--scenario=retries";
    pub const LATE_RETRIES: &str = "--scenario=retries --clients=ww --absent=3";
    pub const STRANGER: &str = "--scenario=retries --servers=2 --owners=1 --copies=1 --stranger";
    pub const EVICTION: &str = "--scenario=eviction";
    pub const EVICTED_RETRY: &str =
        "--scenario=eviction --clients=w,oo --copies=2 --compacting=2 --absent=3";
    pub const NEW_SESSION: &str = "--scenario=eviction --clients=ow --owners=1,2";
    pub const SNAPSHOTS: &str = "--scenario=snapshots";
    pub const TWO_SNAPSHOTS: &str = "--scenario=snapshots --owners=1 --compacting=1,3";
    pub const RIVAL_SNAPSHOTS: &str =
        "--scenario=snapshots --clients=w --owners=1,2,2 --compacting=1,2";
    pub const LIVE_SNAPSHOTS: &str = "--scenario=snapshots --clients=w --owners=1 --live";
    /// A leader asks whether a chunk was lost.
    pub const PROBED_SNAPSHOT: &str = "--scenario=snapshots --clients=w --owners=1 \
                                       --early-timers --heartbeat-milliseconds=600";
    /// A follower of Raft installs a snapshot, and then crashes.
    pub const LOST_SNAPSHOT: &str =
        "--scenario=snapshots --clients=w --owners=1 --live --lost-writes=lazy";
    /// The same for Multi-Paxos, whose leader needs a read's heartbeats to notice that the follower
    /// lags.
    pub const LOST_SNAPSHOT_AFTER_READ: &str =
        "--scenario=snapshots --clients=wr --owners=1 --live --lost-writes=lazy";
    /// A candidate gets a keep-alive for a promise that has a chosen value.
    pub const SLOW_LINKS: &str = "--scenario=reads --clients=w --keep-alives";
    pub const TRANSFER: &str = "--scenario=transfer";
    pub const LIVE_TRANSFER: &str = "--scenario=transfer --owners=1 --absent=2 --live";
    pub const TWO_WRITERS: &str = "--scenario=reads --clients=w,wr --owners=1";
    pub const UNSYNCED_SNAPSHOTS: &str = "--scenario=snapshots --absent=3 --lost-writes=all";
    /// A candidate of Multi-Paxos fetches an acceptor's snapshot, and the acceptor crashes.
    pub const FETCHED_SNAPSHOT: &str = "--scenario=snapshots --clients=w --lost-writes=lazy";
    pub const MEMBERSHIP: &str = "--scenario=membership";
    pub const REMOVAL: &str = "--scenario=membership --next-voters=1,2 --compacting=0 --absent=0";
    /// A sole voter is replaced by a learner that lags, and may campaign after its removal.
    pub const CARELESS: &str = "--scenario=membership --servers=1 --owners=1,1 --compacting=0 \
                                --lag=1 --invalid-changes";
    pub const REPLACED_SOLE_VOTER: &str =
        "--scenario=membership --servers=1 --clients=wr --compacting=0";
    /// A sole voter adds a server that never starts.
    pub const ABSENT_LEARNER: &str = "--scenario=membership --servers=1 --next-voters=1,2 \
                                      --clients=w --owners=1 --compacting=0 --absent=2 --live";
    pub const LATE_MESSAGES: &str = "--scenario=snapshots --owners=1 --late-messages";
}
