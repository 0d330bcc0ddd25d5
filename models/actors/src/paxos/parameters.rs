//! The parameters of the model of Paxos. Each is a flag of the command line.

use std::sync::LazyLock;

use clap::Parser;
use quorate::paxos::Rules;
use quorate_actors::family::ModelSize;
use quorate_actors::family::words::{counted, disks};
use quorate_actors::faults::{Disks, parse_disks};
use quorate_actors::settings::PaxosSettings;
use serde::Serialize;

use super::QuorumSizes;

/// The size of the model.
#[derive(Clone, Copy, Debug, Parser, Serialize)]
#[non_exhaustive]
pub struct Size {
    /// Competing proposers
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u8).range(1..=26))]
    pub proposers: u8,
    /// Acceptors
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=9))]
    pub acceptors: u8,
    /// Learners
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=9))]
    #[serde(skip_serializing_if = "is_one")]
    pub learners: u8,
    /// The sizes of the quorums of phase 1 and phase 2, such as 3,2 [default: majorities]
    #[arg(long, value_name = "ONE,TWO")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quorums: Option<QuorumSizes>,
    /// Maximum number of ballots per proposer before stabilisation
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..))]
    pub ballots: u8,
    /// Let the client also read at each learner, and send each proposer a second value
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub more_requests: bool,
    /// Let the learners ask for the chosen value even before stabilisation
    #[arg(long)]
    pub early_timers: bool,
    /// Let a crash lose the writes that are not synced yet [default: lazy; if that is too slow,
    /// `check` uses none, and then lazy at a smaller size]
    #[arg(long, value_name = "WHICH", num_args = 0..=1, default_missing_value = "all")]
    #[arg(default_value = "none", value_parser = parse_disks(), hide_default_value = true)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lost_writes: Disks,
    /// Skip the safety checks after stabilisation
    #[arg(skip)]
    pub early_safety: bool,
    /// The nodes' settings
    #[command(flatten)]
    #[serde(flatten)]
    pub settings: PaxosSettings,
}

fn is_one(number: &u8) -> bool {
    *number == 1
}

impl Default for Size {
    fn default() -> Self {
        static WITHOUT_FLAGS: LazyLock<Size> = LazyLock::new(|| Size::parse_from(["model"]));
        *WITHOUT_FLAGS
    }
}

impl Size {
    pub(super) fn validate(&self) -> Result<(), String> {
        if self.quorums.is_some_and(|it| it.largest() > self.acceptors) {
            return Err("--quorums exceeds --acceptors".to_owned());
        }
        Ok(())
    }
}

impl ModelSize for Size {
    type Rules = dyn Rules;

    fn in_words(&self) -> String {
        let proposers = counted(self.proposers, "proposer");
        let ballots = counted(self.ballots, "ballot");
        let mut words = format!("{proposers} with {ballots} each, {}", self.processes());
        if self.learners > 1 {
            words += &format!(", {} learners", self.learners);
        }
        if self.more_requests {
            words += ", reads and second proposals";
        }
        words + disks(self.lost_writes)
    }

    fn processes(&self) -> String {
        let mut words = counted(self.acceptors, "acceptor");
        if let Some(sizes) = self.quorums {
            words += &format!(
                ", quorums of {} in phase 1 and {} in phase 2",
                sizes.phase_1, sizes.phase_2
            );
        }
        words
    }

    fn disks(&self) -> Disks {
        self.lost_writes
    }

    fn set_disks(&mut self, disks: Disks) {
        self.lost_writes = disks;
    }

    fn set_early_safety(&mut self, early_safety: bool) {
        self.early_safety = early_safety;
    }

    /// One ballot, and two ballots with fewer acceptors.
    fn smaller(&self, is_variant: bool) -> Vec<Self> {
        let with_at_most = |acceptors_max: u8, ballots: u8| {
            let acceptors_max = if is_variant { u8::MAX } else { acceptors_max };
            Self {
                proposers: self.proposers.min(2),
                acceptors: self.acceptors.min(acceptors_max),
                ballots,
                ..*self
            }
        };
        let needed = self.quorums.map_or(0, |it| it.largest());
        let mut sizes = vec![with_at_most(needed.max(3), 1)];
        if self.ballots > 1 && self.quorums.is_none() {
            sizes.push(with_at_most(2, 2));
        }
        sizes
    }
}
