//! The guarantees (promises) of replicated objects: consistency, availability and convergence.

use std::fmt::{self, Display};
use std::str::FromStr;

use quorate::consistency::{Agreement, Arbitration, Consistency, Guarantee};
use quorate_checker::entry::UsageError;
use serde::{Serialize, Serializer};

use super::objects::Objects;
use crate::presentation::Title;

/// A guarantee that a replicated object may provide.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Promise {
    /// Every client history satisfies this consistency model.
    Consistency(Consistency),
    /// If a process stays up, it eventually responds to each request.
    Available,
    /// A process answers each request by itself. It may wait only for its own disk.
    AtOnce,
    /// All replicas eventually become equal and stay equal.
    Convergent,
    /// All replicas are equal at every moment.
    SameAtEveryMoment,
}

// The consistency models that some instance keeps, under their names on the command line.
pub(super) const LINEARIZABLE: Promise = Promise::Consistency(Consistency::Linearizable);
pub(super) const SEQUENTIAL: Promise = Promise::Consistency(Consistency::Sequential);
pub(super) const CAUSAL_CONVERGENCE: Promise = Promise::Consistency(Consistency::CausalConvergence);
pub(super) const CAUSAL_MEMORY: Promise = Promise::Consistency(Consistency::CausalMemory);
pub(super) const REGULAR_STRONG: Promise =
    Promise::Consistency(Consistency::Regular(Agreement::OnWrites));
pub(super) const WRITES_FOLLOW_READS: Promise = Promise::Consistency(Consistency::Guarantee(
    Guarantee::WritesFollowReads,
    Arbitration::OfEach,
));
pub(super) const READ_YOUR_WRITES_IN_ONE_ORDER: Promise = Promise::Consistency(
    Consistency::Guarantee(Guarantee::ReadYourWrites, Arbitration::OfAll),
);
pub(super) const MONOTONIC_READS_IN_ONE_ORDER: Promise = Promise::Consistency(
    Consistency::Guarantee(Guarantee::MonotonicReads, Arbitration::OfAll),
);

/// The display title of each guarantee, keyed by its [name](Promise::name).
#[rustfmt::skip]
pub(super) const TITLES: &[Title] = &[
    Title::of("linearizable").title("Linearizability"),
    Title::of("sequential").title("Sequential consistency"),
    Title::of("causal").title("Causal consistency"),
    Title::of("causal-convergence").title("Causal convergence"),
    Title::of("causal-memory").title("Causal memory"),
    Title::of("pram").title("PRAM consistency"),
    Title::of("read-your-writes").title("Read your writes"),
    Title::of("monotonic-reads").title("Monotonic reads"),
    Title::of("monotonic-writes").title("Monotonic writes"),
    Title::of("writes-follow-reads").title("Writes follow reads"),
    Title::of("read-your-writes-in-one-order").title("Read your writes (one write order for all sessions)"),
    Title::of("monotonic-reads-in-one-order").title("Monotonic reads (one write order for all sessions)"),
    Title::of("regular-weak").title("Weak regularity"),
    Title::of("regular-strong").title("Strong regularity"),
    Title::of("safe-weak").title("Weakly safe register semantics"),
    Title::of("safe-strong").title("Strongly safe register semantics"),
    Title::of("available").title("Every request to a live process is eventually answered").reason(
        "A request needs a process that is down or unreachable, and the protocol waits for it \
         instead of answering (CAP).",
    ),
    Title::of("at-once").title("Requests are answered without waiting for another process").reason(
        "The process needs a message before it can respond.",
    ),
    Title::of("convergent").title("Replicas eventually converge").reason(
        "The updates stop, but the replicas keep different values forever.",
    ),
    Title::of("same-at-every-moment").title("Replicas are always equal").reason(
        "An update reaches the replicas by messages, so one replica has it before another.",
    ),
];

impl Promise {
    /// All guarantees except [`Consistency::ConsistentPrefix`]. That guarantee holds trivially when
    /// each read covers only one register.
    pub fn all() -> impl Iterator<Item = Self> {
        let models = Consistency::ALL.into_iter();
        let models = models.filter(|model| *model != Consistency::ConsistentPrefix);
        let others = [
            Self::Available,
            Self::AtOnce,
            Self::Convergent,
            Self::SameAtEveryMoment,
        ];
        models.map(Self::Consistency).chain(others)
    }

    /// Whether this guarantee is defined for `objects`. Some consistency models are defined only for
    /// read/write registers.
    pub(crate) fn is_about(self, objects: Objects) -> bool {
        match self {
            Self::Consistency(model) => !model.is_of_registers() || objects == Objects::Registers,
            Self::Available | Self::AtOnce | Self::Convergent | Self::SameAtEveryMoment => true,
        }
    }

    /// The guarantee's name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Consistency(model) => model.name(),
            Self::Available => "available",
            Self::AtOnce => "at-once",
            Self::Convergent => "convergent",
            Self::SameAtEveryMoment => "same-at-every-moment",
        }
    }

    /// Whether this guarantee implies `other`.
    pub fn implies(self, other: Self) -> bool {
        match (self, other) {
            (Self::Consistency(model), Self::Consistency(other)) => model.implies(other),
            (Self::AtOnce, Self::Available) | (Self::SameAtEveryMoment, Self::Convergent) => true,
            _ => self == other,
        }
    }
}

impl FromStr for Promise {
    type Err = UsageError;

    fn from_str(name: &str) -> Result<Self, UsageError> {
        let named = Self::all().find(|promise| promise.name() == name);
        named.ok_or_else(|| UsageError::unknown("guarantee", name, Self::all().map(Self::name)))
    }
}

impl Display for Promise {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl Serialize for Promise {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}
