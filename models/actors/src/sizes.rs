//! `cargo actors` checks models with these flags as well as with their defaults. Each set of flags
//! exposes an injected bug that a check with the defaults misses.

pub const THREE_PROPOSERS: &str = "--proposers=3";

pub const FIVE_SERVERS: &str = "--servers=5 --terms=1 --commands=0";
pub const FIVE_SERVERS_TWO_TERMS: &str = "--rounds --servers=5 --commands=0";
pub const HEARTBEATS: &str = "--rounds --early-timers";
pub const THREE_TERMS: &str = "--rounds --terms=3";
pub const FOUR_TERMS: &str = "--rounds --terms=4 --commands=0 --single-entries";

pub const FIVE_BALLOTS: &str = "--rounds --ballots=5";
