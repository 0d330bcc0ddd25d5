//! Quorum systems for the two phases of Paxos.
//!
//! Every phase 1 quorum must intersect every phase 2 quorum. Two quorums of the same phase need not
//! intersect (Howard, Malkhi, Spiegelman 2016).

use alloc::vec::Vec;
use core::fmt::{self, Debug, Display};

use thiserror::Error;

use crate::protocol::{ProcessId, ProcessSet};

/// One of the two phases of a ballot. The phases may use different quorums.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Phase {
    /// Prepare and Promise.
    One,
    /// Accept and Accepted.
    Two,
}

/// The quorums of a set of acceptors. The constructors check that every phase 1 quorum intersects
/// every phase 2 quorum.
///
/// Acceptors have consecutive ids, starting at 0. [`Paxos`](super::Paxos) shifts these ids so that
/// they come after the proposers' ids.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Quorums {
    first: ProcessId,
    acceptors: usize,
    kind: Kind,
}

#[derive(Clone, Debug, Eq, PartialEq)]
enum Kind {
    Counts {
        one: usize,
        two: usize,
    },
    Weights {
        weights: Vec<u64>,
        one: u64,
        two: u64,
    },
    Grid {
        columns: usize,
    },
}

/// An invalid quorum system or number of processes.
#[derive(Clone, Debug, Eq, PartialEq, Error)]
#[non_exhaustive]
pub enum ConfigurationError {
    /// The number of proposers is zero.
    #[error("Paxos needs at least 1 proposer")]
    NoProposers,
    /// The proposers and acceptors together exceed [`ProcessSet::PROCESSES_MAX`].
    #[error(
        "too many proposers ({proposers}) for this number of acceptors: use at most {proposers_max}"
    )]
    TooManyProposers {
        /// The number of proposers.
        proposers: usize,
        /// The maximum number of proposers for this number of acceptors.
        proposers_max: usize,
    },
    /// The number of processes does not fit in a 16-bit process id.
    #[error("too many processes ({processes}): use at most 65,535")]
    TooManyProcesses {
        /// The requested number of processes.
        processes: usize,
    },
    /// The number of acceptors is zero.
    #[error("Paxos needs at least 1 acceptor")]
    NoAcceptors,
    /// The number of acceptors exceeds [`Quorums::ACCEPTORS_MAX`].
    #[error(
        "too many acceptors ({acceptors}): use at most {}",
        Quorums::ACCEPTORS_MAX
    )]
    TooManyAcceptors {
        /// The requested number of acceptors.
        acceptors: usize,
    },
    /// Even the set of all acceptors is not a quorum.
    #[error("even all acceptors do not form a phase {phase} quorum: use a smaller quorum")]
    NoQuorum {
        /// The phase that has no quorum.
        phase: Phase,
    },
    /// The acceptors cannot be arranged in full rows with this number of columns.
    #[error(
        "{acceptors} acceptors do not fill a grid of {columns} columns: use a number of columns \
         that divides the number of acceptors"
    )]
    NoGrid {
        /// The number of acceptors.
        acceptors: usize,
        /// The number of columns.
        columns: usize,
    },
    /// A phase 1 quorum and a phase 2 quorum do not intersect, so two values could be chosen.
    #[error(
        "the phase 1 quorum {one:?} and the phase 2 quorum {two:?} do not intersect, so two values \
         could be chosen: use larger quorums in either phase"
    )]
    Disjoint {
        /// The phase 1 quorum.
        one: ProcessSet,
        /// The phase 2 quorum.
        two: ProcessSet,
    },
}

impl Quorums {
    /// The maximum number of acceptors. It is small because the intersection check enumerates all
    /// subsets.
    pub const ACCEPTORS_MAX: usize = 16;

    /// Majority quorums for both phases.
    ///
    /// # Errors
    ///
    /// If `acceptors` is zero or exceeds [`Self::ACCEPTORS_MAX`].
    pub fn majorities(acceptors: usize) -> Result<Self, ConfigurationError> {
        let majority = acceptors / 2 + 1;
        Self::counts(acceptors, majority, majority)
    }

    /// Quorums defined by size. `one` is the size for phase 1, and `two` the size for phase 2.
    ///
    /// # Errors
    ///
    /// If quorums of the two phases can be disjoint, a phase has no quorum, or the number of
    /// acceptors is out of range.
    pub fn counts(acceptors: usize, one: usize, two: usize) -> Result<Self, ConfigurationError> {
        Self::checked(acceptors, Kind::Counts { one, two })
    }

    /// Weighted quorums. A set of acceptors is a quorum if its total weight reaches a threshold.
    /// `one` is the threshold for phase 1, and `two` the threshold for phase 2.
    ///
    /// # Errors
    ///
    /// See [`Self::counts`].
    pub fn weights(weights: Vec<u64>, one: u64, two: u64) -> Result<Self, ConfigurationError> {
        Self::checked(weights.len(), Kind::Weights { weights, one, two })
    }

    /// Grid quorums: a full row in phase 1, and a full column in phase 2. The acceptors fill the
    /// grid row by row.
    ///
    /// # Errors
    ///
    /// If `columns` does not divide `acceptors`, or the number of acceptors is out of range.
    pub fn grid(acceptors: usize, columns: usize) -> Result<Self, ConfigurationError> {
        if columns == 0 || !acceptors.is_multiple_of(columns) {
            return Err(ConfigurationError::NoGrid { acceptors, columns });
        }
        Self::checked(acceptors, Kind::Grid { columns })
    }

    fn checked(acceptors: usize, kind: Kind) -> Result<Self, ConfigurationError> {
        if acceptors == 0 {
            return Err(ConfigurationError::NoAcceptors);
        }
        if acceptors > Self::ACCEPTORS_MAX {
            return Err(ConfigurationError::TooManyAcceptors { acceptors });
        }
        let first = ProcessId(0);
        let quorums = Self {
            first,
            acceptors,
            kind,
        };
        let all = || (0..).map(ProcessId).take(acceptors);
        for phase in [Phase::One, Phase::Two] {
            if !quorums.is_quorum(phase, all().collect()) {
                return Err(ConfigurationError::NoQuorum { phase });
            }
        }
        // Look for disjoint quorums. It suffices to test the complement of each phase 1 quorum: if
        // the complement contains a phase 2 quorum, the complement is itself a phase 2 quorum.
        for set in 0..1_u32 << acceptors {
            let is_in_set = |acceptor: &ProcessId| set >> acceptor.0 & 1 == 1;
            let one: ProcessSet = all().filter(is_in_set).collect();
            let two: ProcessSet = all().filter(|acceptor| !is_in_set(acceptor)).collect();
            if quorums.is_quorum(Phase::One, one) && quorums.is_quorum(Phase::Two, two) {
                return Err(ConfigurationError::Disjoint { one, two });
            }
        }
        Ok(quorums)
    }

    /// Renumbers the acceptors so that their ids start at `first`.
    pub(super) fn from(self, first: ProcessId) -> Self {
        Self { first, ..self }
    }

    /// The number of acceptors.
    pub fn acceptors(&self) -> usize {
        self.acceptors
    }

    /// Whether this process is one of the acceptors.
    pub fn contains(&self, process: ProcessId) -> bool {
        let place = process.0.checked_sub(self.first.0);
        place.is_some_and(|place| usize::from(place) < self.acceptors)
    }

    /// Whether the acceptors in `set` form a quorum for `phase`.
    pub fn is_quorum(&self, phase: Phase, set: ProcessSet) -> bool {
        match &self.kind {
            Kind::Counts { one, two } => set.len() >= *by_phase(phase, one, two),
            Kind::Weights { weights, one, two } => {
                let place = |acceptor: ProcessId| acceptor.0.checked_sub(self.first.0);
                let places = set.iter().filter_map(place);
                let sum = places.filter_map(|place| weights.get(usize::from(place)));
                // Sum in `u128`, because the total weight may overflow `u64`.
                let sum: u128 = sum.map(|&weight| u128::from(weight)).sum();
                sum >= u128::from(*by_phase(phase, one, two))
            }
            Kind::Grid { columns } => {
                let rows = self.acceptors / columns;
                let has = |row, column| {
                    let place = (row * columns + column) as u16;
                    set.contains(ProcessId(self.first.0 + place))
                };
                match phase {
                    Phase::One => (0..rows).any(|row| (0..*columns).all(|column| has(row, column))),
                    Phase::Two => (0..*columns).any(|column| (0..rows).all(|row| has(row, column))),
                }
            }
        }
    }
}

fn by_phase<T>(phase: Phase, one: T, two: T) -> T {
    match phase {
        Phase::One => one,
        Phase::Two => two,
    }
}

impl Display for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(by_phase(*self, "1", "2"))
    }
}
