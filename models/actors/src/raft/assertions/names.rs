//! The names of the assertions.

#![allow(missing_docs, reason = "each value describes its assertion")]

pub const TERMS: &str = "a message carries its sender's term";
pub const TERMS_GROW: &str = "a term never decreases, and its vote never changes";
pub const CAMPAIGNS: &str = "a request for votes states the candidate's log";
pub const VOTES: &str = "a vote is the only one of its term, for a log that is up to date";
pub const REFUSES: &str = "a server refuses a vote only for a reason";
pub const ELECTED: &str = "a server leads only with the votes of a quorum";
pub const RESTARTS_TIMER: &str =
    "only the leader, a granted vote or a campaign restarts the election timer";

pub const STAYS: &str = "a server keeps its leader until a timeout or a later term";
pub const PRE_VOTES: &str = "a server campaigns only with the pre-votes of a quorum";
pub const DEFERS: &str = "a pre-candidate defers to a better rival once, if ties are broken";
pub const RESUMES: &str = "a pre-candidate that defers campaigns at its timeout, with a quorum";
pub const HANDS_OVER: &str = "a leader pursues a transfer for a whole period";
pub const TAKES_OVER: &str = "the target of a transfer campaigns at once, and says why";

pub const REPLICATES: &str = "a leader sends only what it has";
pub const ASKS: &str = "a timeout makes a leader resend no chunk";
pub const ACKNOWLEDGES: &str = "a response states how far the logs agree";
pub const KEEPS_LOG: &str = "a log loses only conflicting entries, and gains only its leader's";
pub const SNAPSHOTS: &str = "an installed snapshot is whole, and keeps only a log that matches it";
pub const TRACKS: &str = "a leader records only what a follower has reported";
pub const COMMITS: &str = "a commit index advances only over replicated entries";

pub const FORCES: &str = "a changed term, vote or log is forced before the response";
pub const MARKS_COMMITTED: &str = "a server marks only committed entries as committed";

pub const READS: &str = "a read is answered only after a quorum of voters has confirmed its round";
pub const REPLIES: &str = "a client is answered only when its entry is committed";
pub const REQUESTS: &str = "a server accepts or rejects each request, and drops none";

pub const PROMISES: &str = "a start or a leader's message begins a promise, and its timer ends it";
pub const KEEPS_PROMISE: &str = "during its promise, a server votes only in a transfer";
pub const TIMES_LEASE: &str = "a lease begins with its round, and ends at its timer or a transfer";
pub const USES_LEASE: &str = "a leader with a valid lease answers a read without a message";
