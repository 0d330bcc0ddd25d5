//! The sizes that `cargo actors` checks, as flags of `check MODEL`. They are chosen by the bugs that
//! they find per second. `tests/actors/summary.rs` plants bugs in each.

/// The sizes of the default run, and those that `--deep` adds. An empty size is the model's default,
/// whose safety is also checked after stabilisation.
pub type Sizes = [&'static [&'static str]; 2];

pub const TWO_PHASE_COMMIT: Sizes = [&[""], &[]];

pub const PAXOS: Sizes = [&["", THREE_PROPOSERS], &[]];
pub const THREE_PROPOSERS: &str = "--proposers=3";

pub const RAFT: Sizes = [
    &[
        DEPLOYED,
        DEAF,
        LOST_WRITES,
        "--rounds --deployed --terms=1 --commands=0 --early-timers",
        "--commands=1",
        HEARTBEATS,
        "--any-terms --servers=5 --commands=0 --entries=1",
        "--any-terms --entries=2 --single-entries",
    ],
    &[
        "",
        FIVE_SERVERS,
        FOUR_TERMS,
        "--rounds --deployed",
        "--deployed --terms=1 --commands=0 --entries=1 --lost-writes=all",
        "--servers=5 --terms=1 --commands=0",
        "--rounds --servers=5 --commands=0",
        "--rounds --early-timers",
        "--rounds --terms=3",
        "--rounds --terms=4 --commands=0 --single-entries",
        "--any-terms --entries=2 --early-timers",
        "--any-terms --entries=2 --deployed",
        "--any-terms --entries=3",
    ],
];
pub const DEPLOYED: &str = "--deployed --commands=0";
pub const DEAF: &str = "--deployed --terms=1 --commands=0 --deaf=1";
pub const LOST_WRITES: &str = "--rounds --deployed --commands=0 --lost-writes=lazy";
pub const HEARTBEATS: &str = "--rounds --entries=2 --early-timers";
pub const FIVE_SERVERS: &str = "--rounds --servers=5 --commands=0 --entries=1";
pub const FOUR_TERMS: &str = "--rounds --terms=4 --commands=0 --entries=2 --single-entries";

pub const MULTI_PAXOS: Sizes = [
    &[
        DEPLOYED,
        "--deployed --ballots=2 --commands=1",
        DEAF_BALLOT,
        TWO_SLOTS,
        LOST_VOTES,
        "--rounds --deployed --ballots=2 --slots=1 --early-timers",
        FIVE_ACCEPTORS,
        "--any-ballots --slots=1",
    ],
    &[
        "",
        FIVE_BALLOTS,
        "--ballots=2 --slots=1 --lost-writes=all",
        "--rounds --ballots=5",
    ],
];
pub const DEAF_BALLOT: &str = "--deployed --ballots=1 --commands=0 --deaf=1";
pub const TWO_SLOTS: &str = "--rounds --deployed";
pub const LOST_VOTES: &str = "--rounds --deployed --commands=3 --slots=1 --lost-writes=lazy";
pub const FIVE_ACCEPTORS: &str = "--servers=5 --ballots=1 --commands=1";
pub const FIVE_BALLOTS: &str = "--rounds --ballots=5 --slots=1";
