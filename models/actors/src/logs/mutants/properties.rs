//! The names of the properties that the mutants of both logs violate.

pub const SETTLES: &str = "all running servers commit one leader's log";
pub const LINEARIZABLE: &str = "linearizable";
pub const AGREE: &str = "replicas agree";
pub const QUORUM: &str = "only quorums decide";
pub const ADVANCES: &str = "terms and snapshots only advance";
pub const RESPONDS: &str = "every operation gets its response";
pub const CATCHES_UP: &str = "every running member catches up";
pub const APPLIES: &str = "all running servers apply a new command";
pub const KEEPS_OFFICE: &str = "a leader keeps its office";
pub const REACHED_APPLY: &str = "the servers that a leader reaches apply a new command";
pub const ONCE: &str = "applied at most once";
pub const SESSIONS: &str = "no session is lost";
pub const PANICS: &str = "no server panics";
pub const COUNTS_RESPONSES: &str = "CheckQuorum counts every response";
