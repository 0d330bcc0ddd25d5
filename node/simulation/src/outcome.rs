//! The result of a run, and the functions that record it.

use std::cell::{Cell, RefCell};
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
    /// A disk lacks a record that its node has reported as durable, or would after a power cut.
    LostRecord,
    /// A node at rest still holds a resource, or is still busy.
    Leak,
    /// A request, a failover, a reconnection or a stop has exceeded its bound.
    Late,
    /// A link carries far more than its receiver lacks.
    ExcessTraffic,
    /// A node that is not overloaded has refused a request as if it were.
    NeedlessRefusal,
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
            Self::LostRecord => "lost record",
            Self::Leak => "leak",
            Self::Late => "late",
            Self::ExcessTraffic => "excess traffic",
            Self::NeedlessRefusal => "needless refusal",
        })
    }
}

/// The result of a run.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Outcome {
    /// The first evidence of each violation. Those that clients can see come first.
    pub violations: BTreeMap<Violation, String>,
    /// How often each event has occurred.
    pub events: BTreeMap<Event, u64>,
    /// How often the second of two [rare events](Event::RARE) has occurred during or just after the first.
    pub pairs: BTreeMap<(Event, Event), u64>,
    /// The operations of the clients.
    pub history: History,
    /// The simulated time.
    pub duration: Duration,
    /// A hash of the trace: the time and task of each step, and all bytes sent or written.
    pub digest: u64,
}

thread_local! {
    static OUTCOME: RefCell<Outcome> = RefCell::default();
    static DIGEST: Cell<u64> = const { Cell::new(0) };
}

/// Removes the result of the run that has ended.
pub(crate) fn take(duration: Duration) -> Outcome {
    Outcome {
        duration,
        digest: DIGEST.take(),
        ..OUTCOME.take()
    }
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

pub(crate) fn count_pair(first: Event, second: Event) {
    OUTCOME.with_borrow_mut(|outcome| *outcome.pairs.entry((first, second)).or_default() += 1);
}

pub(crate) fn counted(event: Event) -> u64 {
    OUTCOME.with_borrow(|outcome| outcome.events.get(&event).copied().unwrap_or(0))
}

pub(crate) fn trace(bytes: &[u8]) {
    mix(XxHash3_64::oneshot(bytes));
}

pub(crate) fn trace_step(time: Duration, task: u64) {
    mix(time.as_nanos() as u64);
    mix(task);
}

/// For each word, this is a bijection of the digest, so a difference cannot vanish by itself.
fn mix(word: u64) {
    DIGEST.set((DIGEST.get().rotate_left(29) ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15));
}

pub(crate) fn history<T>(access: impl FnOnce(&mut History) -> T) -> T {
    OUTCOME.with_borrow_mut(|outcome| access(&mut outcome.history))
}
