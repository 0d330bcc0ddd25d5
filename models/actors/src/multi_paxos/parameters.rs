//! The parameters of the model of Multi-Paxos. Each is a flag of the command line.

use std::sync::LazyLock;

use clap::Parser;
use quorate::multi_paxos::Rules;
use quorate_actors::family::words::counted;
use quorate_actors::faults::Faults;
use quorate_actors::logs::{Bounds, LogSize};
use quorate_actors::settings::LogSettings;
use serde::Serialize;

use super::split::SecondBatch;

/// The size of the model.
#[derive(Clone, Copy, Debug, Parser, Serialize)]
#[non_exhaustive]
pub struct Size {
    /// Servers
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=9))]
    pub servers: u8,
    /// Highest ballot before stabilisation; ballots are assigned round-robin
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..))]
    pub ballots: u8,
    /// Number of distinct client commands
    #[arg(long, default_value_t = 2)]
    pub commands: u8,
    /// Send all commands but the first to server 2 in one request
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub one_batch: bool,
    /// Begin after servers 1 and 2 have each proposed a batch, which server 3 then sends in parts
    #[arg(long, value_name = "SECOND")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub split_batch: Option<SecondBatch>,
    /// Maximum length of a log; only safety is checked
    #[arg(long, value_parser = clap::value_parser!(u8).range(1..))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub slots: Option<u8>,
    /// Check safety for any number of ballots
    #[arg(long, requires = "slots", conflicts_with = "ballots")]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub any_ballots: bool,
    /// Let leaders also send heartbeats before stabilisation
    #[arg(long)]
    pub early_timers: bool,
    /// Check only safety, one ballot at a time, which scales to far larger models
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub rounds: bool,
    /// Check safety only before stabilisation
    #[arg(skip)]
    pub early_safety: bool,
    /// The nodes' settings
    #[command(flatten)]
    #[serde(flatten)]
    pub settings: LogSettings,
    /// Further faults
    #[command(flatten)]
    #[serde(flatten)]
    pub faults: Faults,
}

impl Default for Size {
    fn default() -> Self {
        static WITHOUT_FLAGS: LazyLock<Size> = LazyLock::new(|| Size::parse_from(["model"]));
        *WITHOUT_FLAGS
    }
}

impl LogSize for Size {
    type Rules = dyn Rules;

    fn bounds(&self) -> Bounds {
        Bounds {
            servers: self.servers,
            round: "ballot",
            rounds: self.ballots,
            is_any: self.any_ballots,
            by_rounds: self.rounds,
            commands: self.commands,
            is_one_slot: self.slots == Some(1),
            early_timers: self.early_timers,
            early_safety: self.early_safety,
            settings: self.settings,
            faults: self.faults,
        }
    }

    fn set_bounds(&mut self, bounds: Bounds) {
        self.servers = bounds.servers;
        self.ballots = bounds.rounds;
        self.any_ballots = bounds.is_any;
        self.rounds = bounds.by_rounds;
        self.commands = bounds.commands;
        if bounds.is_one_slot {
            self.slots = Some(1);
        }
        self.early_timers = bounds.early_timers;
        self.early_safety = bounds.early_safety;
        self.settings = bounds.settings;
        self.faults = bounds.faults;
    }

    fn in_words(&self) -> String {
        let bounds = self.bounds();
        let mut words = bounds.servers_and_rounds();
        if let Some(slots) = self.slots {
            words += &format!(", {}", counted(slots, "slot"));
        }
        words += &match self.split_batch {
            Some(_) => ", 2 batches that a later leader splits".to_owned(),
            None => format!(", {}", counted(self.commands, "command")),
        };
        if self.one_batch {
            words += ", all but the first in one request";
        }
        if self.early_timers {
            words += ", heartbeats during faults";
        }
        words + &bounds.options() + &bounds.faults()
    }

    fn validate(&self) -> Result<(), String> {
        let has_usual_commands = self.commands == Self::default().commands && !self.one_batch;
        let has_room = self.ballots >= 3 && self.slots != Some(1) && !self.any_ballots;
        if self.split_batch.is_some() && !(self.servers == 3 && has_usual_commands && has_room) {
            return Err(
                "--split-batch has its own commands, and needs 3 servers, at least 2 \
                        slots, and --ballots of at least 3"
                    .to_owned(),
            );
        }
        Ok(())
    }

    fn can_shrink(&self) -> bool {
        self.split_batch.is_none()
    }

    fn assumptions(&self) -> Vec<String> {
        if let Some(second) = self.split_batch {
            return vec![second.assumption()];
        }
        let batch = "server 2 gets all commands but the first in one request";
        Vec::from_iter(self.one_batch.then(|| batch.to_owned()))
    }

    fn shorten_logs(&self, smaller: &mut Bounds) {
        smaller.commands = self.commands.min(3);
        smaller.is_one_slot = true;
    }
}
