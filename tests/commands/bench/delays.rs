//! `tests/catalogue/instances/expectations.rs` checks this table against the models.

/// Each protocol and operation, with the message delays between nodes that its client waits for.
pub const MESSAGE_DELAYS: [(&str, &str, usize); 8] = [
    ("raft", "put", 2),
    ("raft", "get", 2),
    ("paxos", "write", 4),
    ("paxos", "read", 0),
    ("two-phase-commit", "transfer", 4),
    ("two-phase-commit", "balance", 0),
    ("three-phase-commit", "transfer", 6),
    ("three-phase-commit", "balance", 0),
];
