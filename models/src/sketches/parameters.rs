//! The parameters of the textbook protocol sketches, including how to read their ambiguous parts.

use clap::{ArgAction, Args};
use serde::Serialize;

use crate::system::{Environment, PROCESSES_MAX};

/// Two ways to read the participants in the textbook's pseudocode for two-phase commit.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Participants {
    /// The methods have empty bodies, as in the textbook. `prepare` returns nothing, which counts
    /// as a No vote.
    Empty,
    /// Participants vote according to their state, as the sketch's comments describe.
    Voting,
}

/// Two interpretations of `peers` in the Raft sketch, where a majority of `peers` elects a leader.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Peers {
    /// All other nodes.
    Others,
    /// All nodes. A node rejects its own request for a vote, because the term is not newer.
    All,
}

/// In the textbook's pseudocode, an acceptor compares each incoming ballot with one stored number.
/// These are the two interpretations of that number.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Compares {
    /// The number is the last accepted ballot, so promises are not recorded.
    Accepted,
    /// The number is the last promised ballot. The acceptor requires a strictly higher ballot, so
    /// it rejects even the `Accept` for the ballot that it has promised.
    Promised,
}

/// A protocol from the textbook, with the chosen interpretation of its ambiguous pseudocode.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Which {
    /// Two-phase commit, with the given interpretation of participants.
    TwoPhaseCommit(Participants),
    /// Raft, with the given interpretation of peers.
    Raft(Peers),
    /// Paxos, with the given interpretation of the acceptor's comparison.
    Paxos(Compares),
}

/// The parameters of a model. The instance selects the sketch, and flags set the rest.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Parameters {
    /// The sketch.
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
    /// The environment's assumptions.
    #[command(flatten)]
    #[serde(flatten)]
    pub environment: Environment,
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
            environment: Environment::default(),
            breaks: Vec::new(),
        }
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
    pub fn validate(&self) -> Result<(), String> {
        if self.members == 0 {
            return Err("--members must be at least 1".into());
        }
        if self.rounds == 0 {
            return Err("--rounds must be at least 1".into());
        }
        let is_two_phase_commit = matches!(self.sketch, Which::TwoPhaseCommit(_));
        if is_two_phase_commit && self.values != 0 {
            return Err(
                "--values must be 0 for two-phase commit, which has one transaction".into(),
            );
        }
        if matches!(self.sketch, Which::Paxos(_)) && self.values == 0 {
            return Err("--values must be at least 1 for Paxos".into());
        }
        if self.gives_up && !is_two_phase_commit {
            return Err("--gives-up applies only to two-phase commit".into());
        }
        let (processes, most) = (self.processes(), PROCESSES_MAX);
        if processes > u32::from(most) {
            return Err(format!(
                "{processes} processes exceed the maximum of {most}: reduce --members or --values"
            ));
        }
        self.environment.validate(processes as usize)
    }
}
