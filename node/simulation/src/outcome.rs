//! The result of a run, and the functions that record it.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use twox_hash::XxHash3_64;

use crate::events::Event;
use crate::history::History;

/// A check that has failed.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
#[non_exhaustive]
pub enum Violation {
    /// An acknowledged write or a committed entry is missing.
    LostWrite,
    /// The clients' history violates the service's consistency model.
    InconsistentHistory,
    /// The balances are not the sums of the committed transfers.
    WrongBalance,
    /// Two replicas have different data at the same position.
    Divergence,
    /// A server has voted for two candidates in one term.
    DoubleVote,
    /// A server lacks a term or an entry that it has acknowledged to a peer.
    ForgottenAcknowledgement,
    /// A learner became a voter without the entries that preceded its addition.
    EarlyPromotion,
    /// A task has panicked.
    Panic,
    /// Tasks run forever while no time passes.
    Livelock,
    /// A node has exited with an error that no fault explains.
    NodeFailure,
    /// The healed nodes do not serve in time.
    Unavailable,
    /// A healed member does not catch up.
    LaggingFollower,
    /// The term changed when a follower returned.
    DeposedLeader,
    /// A leader that receives no messages is not replaced.
    DeafLeaderStays,
    /// The history checker has exceeded its budget.
    Undecided,
    /// A snapshot, a checkpoint or a deletion has taken most of a disk's reserve.
    ReserveUsedUp,
    /// An overloaded service has less than half of its peak throughput.
    Collapse,
    /// A healthy shard remembers ever more transactions while another is down.
    Growth,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::LostWrite => "lost write",
            Self::InconsistentHistory => "inconsistent history",
            Self::WrongBalance => "wrong balance",
            Self::Divergence => "divergence",
            Self::DoubleVote => "double vote",
            Self::ForgottenAcknowledgement => "forgotten acknowledgement",
            Self::EarlyPromotion => "early promotion",
            Self::Panic => "panic",
            Self::Livelock => "livelock",
            Self::NodeFailure => "node failure",
            Self::Unavailable => "unavailable",
            Self::LaggingFollower => "lagging follower",
            Self::DeposedLeader => "deposed leader",
            Self::DeafLeaderStays => "deaf leader stays",
            Self::Undecided => "undecided",
            Self::ReserveUsedUp => "reserve used up",
            Self::Collapse => "collapse",
            Self::Growth => "growth",
        })
    }
}

/// The result of a run.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Outcome {
    /// The first evidence of each violation. Violations of safety come first.
    pub violations: BTreeMap<Violation, String>,
    /// How often each event has occurred.
    pub events: BTreeMap<Event, u64>,
    /// The operations of the clients.
    pub history: History,
    /// The simulated time.
    pub duration: Duration,
    /// A hash of the trace: the time and task of each step, and all bytes sent or written.
    pub digest: u64,
}

thread_local! {
    pub(crate) static OUTCOME: RefCell<Outcome> = RefCell::default();
}

/// Records a violation. The run continues, so that clients can observe its consequences.
pub(crate) fn violate(violation: Violation, evidence: String) {
    if OUTCOME.with_borrow(|outcome| !outcome.violations.contains_key(&violation)) {
        tracing::error!("{violation}: {evidence}");
        OUTCOME.with_borrow_mut(|outcome| outcome.violations.insert(violation, evidence));
    }
}

pub(crate) fn count(event: Event) {
    OUTCOME.with_borrow_mut(|outcome| *outcome.events.entry(event).or_default() += 1);
}

pub(crate) fn trace(bytes: &[u8]) {
    let hash = XxHash3_64::oneshot(bytes).to_le_bytes();
    OUTCOME.with_borrow_mut(|it| it.digest = XxHash3_64::oneshot_with_seed(it.digest, &hash));
}

pub(crate) fn history<T>(access: impl FnOnce(&mut History) -> T) -> T {
    OUTCOME.with_borrow_mut(|outcome| access(&mut outcome.history))
}
