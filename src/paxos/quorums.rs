//! Who has to answer: quorums of acceptors, one system of them for each phase.
//!
//! What Paxos needs is that a quorum that promises and a quorum that accepts have an acceptor in common; two of one
//! phase need not (Howard, Malkhi, Spiegelman 2016).

use alloc::vec::Vec;
use core::fmt::{self, Debug, Display};

use thiserror::Error;

use crate::protocol::{ProcessId, ProcessSet};

/// A phase of a ballot. Each may have quorums of its own.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Phase {
    /// Promises.
    One,
    /// Acceptances.
    Two,
}

/// The quorums of a set of acceptors. Each quorum of the first phase has an acceptor in common with each of the second: the
/// constructors check that.
///
/// Acceptors are processes with successive ids: from 0, until the quorums are part of a [`Paxos`](super::Paxos), whose
/// acceptors come behind its proposers.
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

/// Quorums, or processes, that make no sense.
#[derive(Clone, Debug, Eq, PartialEq, Error)]
#[non_exhaustive]
pub enum ConfigurationError {
    /// There is nobody to propose anything.
    #[error("Paxos needs at least 1 proposer")]
    NoProposers,
    /// A set of acceptors holds ids below [`ProcessSet::PROCESSES_MAX`], and those of proposers come first.
    #[error(
        "too many proposers ({proposers}) for this number of acceptors: use at most {proposers_max}"
    )]
    TooManyProposers {
        /// The number of proposers.
        proposers: usize,
        /// The most that there can be beside these acceptors.
        proposers_max: usize,
    },
    /// Ids of processes are 16 bits.
    #[error("too many processes ({processes}): use at most 65,535")]
    TooManyProcesses {
        /// How many there would be.
        processes: usize,
    },
    /// There is nobody to accept anything.
    #[error("Paxos needs at least 1 acceptor")]
    NoAcceptors,
    /// That quorums intersect is checked on every set of acceptors.
    #[error(
        "too many acceptors ({acceptors}): use at most {}",
        Quorums::ACCEPTORS_MAX
    )]
    TooManyAcceptors {
        /// How many there would be.
        acceptors: usize,
    },
    /// All acceptors together are no quorum.
    #[error("even all acceptors do not form a phase {phase} quorum: use a smaller quorum")]
    NoQuorum {
        /// Of which phase.
        phase: Phase,
    },
    /// A grid whose rows are not full.
    #[error(
        "{acceptors} acceptors do not fill a grid of {columns} columns: use a number of columns \
         that divides the number of acceptors"
    )]
    NoGrid {
        /// How many acceptors.
        acceptors: usize,
        /// In how many columns.
        columns: usize,
    },
    /// Two quorums without a common acceptor: two values could be chosen.
    #[error(
        "the phase 1 quorum {one:?} and the phase 2 quorum {two:?} do not intersect, so two values \
         could be chosen: use larger quorums in either phase"
    )]
    Disjoint {
        /// One of the first phase.
        one: ProcessSet,
        /// One of the second.
        two: ProcessSet,
    },
}

impl Quorums {
    /// The most acceptors that are taken.
    pub const ACCEPTORS_MAX: usize = 16;

    /// Majorities, in both phases.
    ///
    /// # Errors
    ///
    /// If there are none, or too many.
    pub fn majorities(acceptors: usize) -> Result<Self, ConfigurationError> {
        let majority = acceptors / 2 + 1;
        Self::counts(acceptors, majority, majority)
    }

    /// Any so many in the first phase, any so many in the second.
    ///
    /// # Errors
    ///
    /// If they need not intersect, or can never be had.
    pub fn counts(acceptors: usize, one: usize, two: usize) -> Result<Self, ConfigurationError> {
        Self::checked(acceptors, Kind::Counts { one, two })
    }

    /// Those whose weights sum to at least so much in the first phase, and in the second.
    ///
    /// # Errors
    ///
    /// If they need not intersect, or can never be had.
    pub fn weights(weights: Vec<u64>, one: u64, two: u64) -> Result<Self, ConfigurationError> {
        Self::checked(weights.len(), Kind::Weights { weights, one, two })
    }

    /// In a grid, filled row by row: a full row in the first phase, a full column in the second.
    ///
    /// # Errors
    ///
    /// If a row would not be full.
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
        // More acceptors only help, so that there are two disjoint quorums if and only if some set and the rest
        // are.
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

    /// The same quorums of acceptors whose ids begin with `first`.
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

    /// Whether these acceptors are a quorum of this phase.
    pub fn is_quorum(&self, phase: Phase, set: ProcessSet) -> bool {
        match &self.kind {
            Kind::Counts { one, two } => set.len() >= *by_phase(phase, one, two),
            Kind::Weights { weights, one, two } => {
                let place = |acceptor: ProcessId| acceptor.0.checked_sub(self.first.0);
                let places = set.iter().filter_map(place);
                let sum = places.filter_map(|place| weights.get(usize::from(place)));
                // Sums of weights may exceed what one weight may be.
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
