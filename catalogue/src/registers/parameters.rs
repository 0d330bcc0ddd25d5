//! The parameters of a model of registers, and its named instances.

use clap::{ArgAction, Args};
use quorate::registers::Registers;
use quorate_system::{Environment, PROCESSES_MAX};
use serde::Serialize;

use crate::instances::Instances;
use crate::register::Value;
use crate::replication::Key;

/// The parameters of a model, each a flag on the command line.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Parameters {
    /// Number of nodes
    #[arg(long, value_name = "COUNT")]
    pub nodes: u16,
    /// Number of clients that write, each with its own value and node
    #[arg(long, value_name = "COUNT")]
    pub writers: u8,
    /// Number of clients that read, each at its own node
    #[arg(long, value_name = "COUNT")]
    pub readers: u8,
    /// Let a writer retry at a second node while it has no response
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub asks_again: bool,
    /// Maximum number of ballots per proposer
    #[arg(long, value_name = "COUNT")]
    pub rounds: u64,
    /// Let nodes send each other decisions, instead of learning only from acceptances
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub decisions: bool,
    /// Let a read that times out propose the value that it has found
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub reads_again: bool,
    /// Remove obsolete messages, which cannot change any state
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub forgets_spent: bool,
    #[serde(flatten)]
    /// The assumptions about the network, crashes, disks and timers.
    #[command(flatten)]
    pub environment: Environment,
}

impl Default for Parameters {
    /// 3 nodes, 2 writers and one ballot per proposer, in an asynchronous network without crashes.
    fn default() -> Self {
        Self {
            nodes: 3,
            writers: 2,
            readers: 0,
            asks_again: false,
            rounds: 1,
            decisions: false,
            reads_again: true,
            forgets_spent: true,
            environment: Environment::default(),
        }
    }
}

impl Parameters {
    /// Validates the parameters.
    ///
    /// # Errors
    ///
    /// Returns a message that names the invalid parameter and says how to fix it.
    pub(crate) fn validate(&self) -> Result<(), String> {
        if self.nodes == 0 {
            return Err("--nodes must be at least 1".into());
        }
        if self.nodes > PROCESSES_MAX {
            return Err(format!(
                "--nodes {} is too large: give at most {}",
                self.nodes, PROCESSES_MAX
            ));
        }
        Registers::<Key, Value>::new(self.nodes.into()).map_err(|error| error.to_string())?;
        let clients = u32::from(self.writers) + u32::from(self.readers);
        let asked = clients + u32::from(self.asks_again);
        if self.writers == 0 {
            return Err("--writers must be at least 1".into());
        }
        if asked > self.nodes.into() {
            return Err(format!(
                "the clients need {asked} different nodes, but --nodes is {}: give more nodes, or \
                 fewer writers and readers",
                self.nodes
            ));
        }
        if self.rounds == 0 {
            return Err("--rounds must be at least 1".into());
        }
        self.environment.validate(self.nodes.into())
    }
}

/// The named instances.
pub static INSTANCES: Instances<Parameters> = Instances::of(include_str!("instances.txt"));
