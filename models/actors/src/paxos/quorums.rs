//! Quorums of any two sizes, including those that `Quorums` refuses because they can be disjoint.

use std::str::FromStr;

use quorate::paxos::{Ballot, ConfigurationError, Phase, Quorums, Rules};
use quorate::protocol::{ProcessId, ProcessSet};
use serde::Serialize;

/// How many acceptors each phase needs. Paxos is safe if the sum exceeds the number of acceptors
/// (Howard, Malkhi and Spiegelman, *Flexible Paxos*, 2016). The text `3,2` has both sizes.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[non_exhaustive]
pub struct QuorumSizes {
    /// The number of promises that a proposer needs.
    pub phase_1: u8,
    /// The number of votes that choose a value.
    pub phase_2: u8,
}

impl QuorumSizes {
    /// Quorums of these sizes.
    pub fn new(phase_1: u8, phase_2: u8) -> Self {
        Self { phase_1, phase_2 }
    }

    /// The number of acceptors that must be running for a decision.
    pub(crate) fn largest(self) -> u8 {
        self.phase_1.max(self.phase_2)
    }

    /// Whether every quorum of phase 1 shares an acceptor with every quorum of phase 2.
    pub(crate) fn intersect(self, acceptors: u8) -> bool {
        self.phase_1.saturating_add(self.phase_2) > acceptors
    }

    /// The quorums and the rules with which Paxos uses these sizes.
    ///
    /// # Panics
    ///
    /// If a size is zero, or exceeds `acceptors`.
    pub(super) fn configure(
        self,
        acceptors: usize,
        rules: &'static dyn Rules,
    ) -> (Quorums, &'static dyn Rules) {
        let (one, two) = (self.phase_1.into(), self.phase_2.into());
        match Quorums::counts(acceptors, one, two) {
            Ok(quorums) => (quorums, rules),
            Err(ConfigurationError::Disjoint { .. }) => {
                let valid = |one, two| {
                    Quorums::counts(acceptors, one, two).expect("a quorum needs an acceptor")
                };
                let rules = Disjoint {
                    rules,
                    phase_1: valid(one, acceptors),
                    phase_2: valid(acceptors, two),
                };
                // The model borrows its rules for the rest of the program.
                (valid(acceptors, acceptors), Box::leak(Box::new(rules)))
            }
            Err(error) => panic!("{error}"),
        }
    }
}

impl FromStr for QuorumSizes {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        const EXPECTED: &str = "expected two sizes of at least 1, such as 3,2";
        let size = |text: &str| match text.trim().parse() {
            Ok(size @ 1..) => Ok(size),
            _ => Err(EXPECTED),
        };
        let (one, two) = text.split_once(',').ok_or(EXPECTED)?;
        Ok(Self::new(size(one)?, size(two)?))
    }
}

/// The given rules, except that each phase takes its quorums from a different valid `Quorums`.
struct Disjoint {
    rules: &'static dyn Rules,
    phase_1: Quorums,
    phase_2: Quorums,
}

// A default method here would silently replace the method of `rules`.
#[deny(clippy::missing_trait_methods)]
impl Rules for Disjoint {
    fn is_quorum(&self, _: &Quorums, phase: Phase, acceptors: ProcessSet) -> bool {
        let quorums = match phase {
            Phase::One => &self.phase_1,
            Phase::Two => &self.phase_2,
        };
        self.rules.is_quorum(quorums, phase, acceptors)
    }

    fn ballot(&self, last: Option<Ballot>, heard: Option<Ballot>, proposer: ProcessId) -> Ballot {
        self.rules.ballot(last, heard, proposer)
    }

    fn promises(&self, promised: Option<Ballot>, ballot: Ballot) -> bool {
        self.rules.promises(promised, ballot)
    }

    fn accepts(&self, promised: Option<Ballot>, accepted: Option<Ballot>, ballot: Ballot) -> bool {
        self.rules.accepts(promised, accepted, ballot)
    }

    fn promised(&self, phase: Phase, before: Option<Ballot>, ballot: Ballot) -> Option<Ballot> {
        self.rules.promised(phase, before, ballot)
    }

    fn reports(&self, accepted: Ballot) -> bool {
        self.rules.reports(accepted)
    }

    fn counts_promise(&self, current: Option<Ballot>, promised: Ballot) -> bool {
        self.rules.counts_promise(current, promised)
    }

    fn gives_up(&self, current: Option<Ballot>, rejected: Ballot) -> bool {
        self.rules.gives_up(current, rejected)
    }

    fn adopts(&self, held: Option<Ballot>, offered: Ballot, earlier: usize) -> bool {
        self.rules.adopts(held, offered, earlier)
    }

    fn counts(&self, vote: Ballot, ballot: Ballot) -> bool {
        self.rules.counts(vote, ballot)
    }
}
