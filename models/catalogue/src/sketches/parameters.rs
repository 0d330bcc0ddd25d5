//! The parameters for models of *sketches*: the simplified pseudocode that textbooks give for
//! protocols. Where the pseudocode is ambiguous, a parameter selects the interpretation.

use clap::{ArgAction, Args};
use serde::Serialize;

use crate::presentation::Bounds;
use crate::refusal::refuse;

/// Each proposer needs a letter as its value.
const PROCESSES_MAX: u16 = 26;

/// How participants vote in two-phase commit. The textbook pseudocode allows two interpretations.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Participants {
    /// A participant's methods are empty, exactly as printed in the textbook. Its `prepare` method
    /// therefore returns nothing, which the coordinator counts as a No vote.
    Empty,
    /// Participants vote according to their state, as the comments in the pseudocode describe.
    Voting,
}

/// In the textbook's pseudocode for Raft, a candidate needs votes from a majority of `peers`. The
/// pseudocode does not say whether `peers` includes the candidate itself.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Peers {
    /// All other nodes.
    Others,
    /// All nodes, including the candidate. The candidate still does not get its own vote, because a
    /// node votes only if the term in the request is higher than its current term.
    All,
}

/// In the textbook's pseudocode, an acceptor compares each incoming ballot with one stored number.
/// These are the two interpretations of that number.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Compares {
    /// The acceptor stores the last ballot that it accepted. It does not record its promises.
    Accepted,
    /// The acceptor stores the last ballot that it promised. An incoming ballot must be strictly
    /// higher, so the acceptor rejects even the `Accept` for the promised ballot.
    Promised,
}

/// A protocol from the textbook, with the chosen interpretation of its ambiguous pseudocode.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Which {
    /// Two-phase commit. The field says how participants vote.
    TwoPhaseCommit(Participants),
    /// Raft. The field says whether a candidate counts itself among its peers.
    Raft(Peers),
    /// Paxos. The field says which ballot an acceptor stores.
    Paxos(Compares),
}

/// The parameters for a model of a textbook protocol.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Parameters {
    /// The textbook protocol to check.
    #[arg(skip = Which::Raft(Peers::All))]
    pub sketch: Which,
    /// Number of participants (2PC), nodes (Raft) or acceptors (Paxos)
    #[arg(long, value_name = "COUNT")]
    pub members: u16,
    /// Number of commit attempts (2PC), terms (Raft) or ballot rounds (Paxos)
    #[arg(long, value_name = "COUNT")]
    pub rounds: u8,
    /// Number of commands (Raft) or proposers (Paxos)
    #[arg(long, value_name = "COUNT")]
    pub values: u8,
    /// Allow participants to vote No (2PC)
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub gives_up: bool,
    /// Maximum number of lost messages (2PC); no safety property needs a loss
    #[arg(long, value_name = "COUNT")]
    pub losses: u8,
    /// Maximum number of crashes, each with a restart
    #[arg(long, value_name = "COUNT")]
    pub crashes: u8,
    /// The names of the properties that these parameters are expected to violate.
    #[arg(skip)]
    #[serde(skip)]
    pub breaks: Vec<&'static str>,
}

impl Parameters {
    pub(super) fn of(sketch: Which, members: u16) -> Self {
        Self {
            sketch,
            members,
            rounds: 1,
            values: 0,
            gives_up: false,
            losses: 0,
            crashes: 0,
            breaks: Vec::new(),
        }
    }

    /// The bounds in words, for reports.
    pub(super) fn bounds(&self) -> String {
        let (member, round, value) = match self.sketch {
            Which::TwoPhaseCommit(_) => ("participant", "attempt", "value"),
            Which::Raft(_) => ("server", "term", "command"),
            Which::Paxos(_) => ("acceptor", "round", "proposer"),
        };
        Bounds::default()
            .count(self.members, member)
            .count(self.rounds, round)
            .count(self.values, value)
            .count(self.crashes, "crash")
            .count(self.losses, "loss")
            .text()
    }

    fn processes(&self) -> u32 {
        let others = match self.sketch {
            Which::TwoPhaseCommit(_) => 1,
            Which::Raft(_) => 0,
            Which::Paxos(_) => self.values.into(),
        };
        u32::from(self.members) + others
    }

    /// Validates the parameters.
    ///
    /// # Errors
    ///
    /// Returns a message that names the invalid parameter and says how to fix it.
    pub(crate) fn validate(&self) -> Result<(), String> {
        if self.members == 0 {
            refuse!("--members must be at least 1");
        }
        if self.rounds == 0 {
            refuse!("--rounds must be at least 1");
        }
        let is_two_phase_commit = matches!(self.sketch, Which::TwoPhaseCommit(_));
        if is_two_phase_commit && self.values != 0 {
            refuse!("--values must be 0 for two-phase commit, which has one transaction");
        }
        if matches!(self.sketch, Which::Paxos(_)) && self.values == 0 {
            refuse!("--values must be at least 1 for Paxos");
        }
        if self.gives_up && !is_two_phase_commit {
            refuse!("--gives-up applies only to two-phase commit");
        }
        if self.losses > 0 && !is_two_phase_commit {
            refuse!("--losses applies only to two-phase commit");
        }
        let (processes, most) = (self.processes(), PROCESSES_MAX);
        if processes > u32::from(most) {
            refuse!(
                "{processes} processes exceed the maximum of {most}: reduce --members or --values"
            );
        }
        Ok(())
    }
}
