//! The summaries of the bugs that each log implements in its own way.

pub const STAYS: &str = "CheckQuorum: a leader that hears from no quorum stays in office";
pub const STICKS: &str = "stickiness: a follower takes a pre-vote request for a sign of its leader";
pub const SKIPS_SYNC: &str =
    "a sole voter commits its unsynced entries when the next command arrives";
pub const ROLLS_BACK: &str = "a server restarts on the oldest copy of its disk";
pub const IGNORES_CHUNKS: &str = "CheckQuorum ignores the responses to a snapshot's chunks";
pub const SUSPECTS: &str =
    "a follower raises an alarm at every reminder, without looking at its log";
pub const IGNORES_REMINDERS: &str = "a follower raises no alarm at the reminder of a lost entry";
pub const NEVER_REMINDS: &str = "a leader never reminds a follower of its acknowledgement";
pub const FORGETS_COMMITS: &str =
    "a server forgets its commit index when a later leader sends entries";
pub const NEW_SESSIONS: &str =
    "a follower raises an alarm at a snapshot with sessions that it has not applied yet";

pub const RESTARTS_LOG: &str =
    "a follower with a snapshot discards its log if the leader's very first entries arrive again";

/// After openraft#1828.
pub const IDLES: &str =
    "an idle leader with a fully compacted log sends a lagging follower no snapshot";
