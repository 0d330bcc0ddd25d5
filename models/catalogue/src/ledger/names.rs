//! The names and titles of the ledger's properties.

use crate::presentation::properties;

properties! {
    /// Atomicity, judged when no transaction is in progress.
    pub ATOMIC = "when all is at rest each transfer is done on all accounts or on none",
        title "Each transfer is applied to all accounts or to none";
    /// Atomicity. A ledger on three-phase commit violates it after a false suspicion.
    pub ATOMIC_ERRING = "each transfer is done on all accounts or on none, though suspicions err",
        title "Transfers are atomic despite false suspicion",
        reason "Three-phase commit is atomic only if timeouts are accurate.";
    /// All shards report the same outcome for a transaction. This is condition AC1 in Bernstein,
    /// Hadzilacos, Goodman 1987, §7.3.
    pub AGREEMENT = "no transaction is committed at one shard and aborted at another (AC1)",
        title "Shards agree on the outcome of each transaction (AC1)";
    /// Agreement. A ledger on three-phase commit violates it after a false suspicion.
    pub AGREEMENT_ERRING = "shards agree on each transaction, though suspicions err",
        title "Shards agree on each outcome despite false suspicion",
        reason "Three-phase commit is atomic only if timeouts are accurate.";
    /// Overdrafts are declined.
    pub NO_DEBT = "no account has less than nothing",
        title "No balance is negative";
    /// Reads are not stale.
    pub UP_TO_DATE = "a balance has what was done before it was asked for",
        title "A read includes every transfer acknowledged before it";
    /// The adapter asserts after each step that the records rebuild the durable state.
    pub HAS_WORK = "assertion: a record is missing",
        title "Recovery restores exactly the durable state";
    pub UNLOCKS = "every running shard releases all locks",
        title "Every running shard eventually releases all locks";
    pub ALL_DONE = "all is done, and at rest",
        title "All transfers are committed and applied";
    pub IN_DOUBT = "something is in doubt",
        title "A transaction is in doubt";
    pub ABORTS = "something is not done",
        title "A transfer aborts";
}
