//! The parameters of a model of registers.

use clap::{ArgAction, Args};
use quorate::consistency::Consistency;
use quorate::protocol::ProcessId;
use quorate::registers::Registers;
use quorate_actors::faults::{Disks, LostWrites, parse_disks};
use serde::Serialize;

use crate::presentation::Bounds;
use crate::register::Value;
use crate::replication::Key;
use crate::replication::promise::Promise;
use crate::replication::scenario::Scenario;
use crate::replication::workload::{Action, Client, Workload};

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
    /// Let the first write also be requested at a second node, as by a retry
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub asks_again: bool,
    /// Maximum number of ballots per proposer
    #[arg(long, value_name = "COUNT")]
    pub rounds: u64,
    /// Let nodes send each other decisions, instead of learning only from acceptances
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub decisions: bool,
    /// Let nodes crash and restart any number of times
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub restarts: bool,
    /// Let a crash lose the writes that are not synced yet
    #[arg(long, value_name = "WHICH", value_parser = parse_disks())]
    #[serde(serialize_with = "crate::disks::serialize_disks")]
    pub lost_writes: Disks,
}

impl Default for Parameters {
    /// 3 nodes, 2 writers and one ballot per proposer, with restarts.
    fn default() -> Self {
        Self {
            nodes: 3,
            writers: 2,
            readers: 0,
            asks_again: false,
            rounds: 1,
            decisions: false,
            restarts: true,
            lost_writes: Some(LostWrites::Lazy),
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
        Ok(())
    }

    /// The bounds in words, for reports.
    pub(super) fn bounds(&self) -> String {
        Bounds::default()
            .count(self.nodes, "node")
            .count(self.writers, "writer")
            .count(self.readers, "reader")
            .count(self.rounds, "round")
            .when(self.restarts, "any restarts")
            .when(!self.restarts, "no crash")
            .when(!self.decisions, "every Decision message is lost")
            .text()
    }

    /// Client `i` contacts node `i`, and the writers have the lowest numbers.
    pub(super) fn scenario(&self) -> Scenario {
        let mut actions = Vec::from_iter((1..=self.writers).map(Action::Write));
        actions.extend(vec![Action::Read; self.readers.into()]);
        if self.asks_again {
            actions.push(Action::Write(1));
        }
        let clients = (0..).zip(actions).map(|(node, action)| Client {
            process: ProcessId(node),
            operations: vec![('x', action)],
        });
        Scenario {
            clients: vec![Workload(clients.collect())],
            keeps: vec![Promise::Consistency(Consistency::Linearizable)],
            terms: self.rounds,
            restarts: self.restarts,
            lost_writes: self.lost_writes,
            ..Scenario::default()
        }
    }
}
