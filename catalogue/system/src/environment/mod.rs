//! The assumptions of a model about its network, disks, timers and faults.
//!
//! Most limits disable the actions that would exceed them. For example, no process can crash once
//! `crashes` is used up. The limits `copies_max` and `link_max` can drop messages instead.

use clap::{ArgAction, Args, ValueEnum};
use serde::Serialize;

pub(crate) mod cuts;
pub mod framework;

use cuts::PROCESSES_MAX;

/// When disk writes become durable.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Disk {
    /// A record is durable in the step that writes it.
    Atomic,
    /// Records become durable later, in order. A crash loses pending records.
    Buffered,
}

/// When timers fire.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Timers {
    /// A running timer may fire at any time.
    Asynchronous,
    /// Timers never fire.
    Never,
    /// Election timers may fire at any time. All other timers are accurate.
    CampaignsAsynchronous,
    /// Timers fire only when the system is idle, suspect only crashed or partitioned processes,
    /// and start one election at a time.
    Accurate,
}

/// What happens when a step would put more than `link_max` messages on a FIFO link.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum FullLinks {
    /// The oldest messages on the link are lost.
    PushOut,
    /// The sending step is disabled, which bounds the model.
    HoldUp,
}

/// Which processes may start an election while timers behave as in `Timers::Accurate`.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Campaigns {
    /// Live processes campaign in turn, which models randomised timeouts.
    InTurn,
    /// Only the first live process campaigns, which models a stable leader.
    Leader,
}

/// The network, disks, timers and faults of a model.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Environment {
    /// Delivery guarantees of the network
    #[arg(long, value_enum)]
    pub network: NetworkKind,
    /// Maximum copies of a message in flight (bag, fifo); more are lost
    #[arg(long, value_name = "COUNT")]
    pub copies_max: u8,
    /// Maximum messages in flight on a FIFO link (0: no limit)
    #[arg(long, value_name = "COUNT")]
    pub link_max: u8,
    /// Effect of sending on a full FIFO link
    #[arg(long, value_enum)]
    pub full_links: FullLinks,
    /// Maximum number of messages that the network drops (255: no limit)
    #[arg(long, value_name = "COUNT")]
    pub drops: u8,
    /// Maximum number of crashes (255: no limit)
    #[arg(long, value_name = "COUNT")]
    pub crashes: u8,
    /// Maximum number of processes that are down at once (255: no limit)
    #[arg(long, value_name = "COUNT")]
    pub down_max: u8,
    /// Let crashed processes restart
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub recovery: bool,
    /// Maximum number of network partitions, each into two groups (255: no limit)
    #[arg(long, value_name = "COUNT")]
    pub partitions: u8,
    /// Make partitions asymmetric: block messages in one direction only
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub one_way: bool,
    /// Let partitions heal (false: a partition is permanent)
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub heals: bool,
    /// When records become durable
    #[arg(long, value_enum)]
    pub disk: Disk,
    /// Number of unflushed writes at which a process waits for its disk
    #[arg(long, value_name = "COUNT")]
    pub pending_max: u8,
    /// When timers fire
    #[arg(long, value_enum)]
    pub timers: Timers,
    /// Which processes start elections when timers are accurate
    ///
    /// In Stateright's ActorModel, if timers never become accurate, `leader` lets only the first
    /// process start elections.
    #[arg(long, value_enum)]
    pub campaigns: Campaigns,
    /// Partial synchrony: eventually faults stop and timers are accurate
    #[arg(long, value_name = "BOOL", action = ArgAction::Set, num_args = 0..=1, default_missing_value = "true")]
    pub stabilises: bool,
}

impl Default for Environment {
    fn default() -> Self {
        Self {
            network: NetworkKind::Set,
            copies_max: 1,
            link_max: 0,
            full_links: FullLinks::PushOut,
            drops: 0,
            crashes: 0,
            down_max: 1,
            recovery: true,
            partitions: 0,
            one_way: false,
            heals: true,
            disk: Disk::Atomic,
            pending_max: 2,
            timers: Timers::Asynchronous,
            campaigns: Campaigns::InTurn,
            stabilises: false,
        }
    }
}

impl Environment {
    /// The value of `drops`, `crashes`, `down_max` or `partitions` that sets no limit.
    pub const UNLIMITED: u8 = u8::MAX;

    /// Increments a fault counter. It saturates just below [`Self::UNLIMITED`], so an unlimited
    /// budget never runs out.
    #[inline]
    pub(crate) fn count(faults: &mut u8) {
        *faults += u8::from(*faults < Self::UNLIMITED - 1);
    }

    /// Whether only the first process may start elections. [`ActorSystem`](crate::ActorSystem)
    /// enforces that restriction, but a plain `System` ignores it.
    pub fn has_one_campaigner(&self) -> bool {
        self.campaigns == Campaigns::Leader && self.timers != Timers::Accurate && !self.stabilises
    }

    /// Checks that the parameters are consistent with each other and with the number of processes.
    ///
    /// # Errors
    ///
    /// Returns a message that names the offending parameter and suggests a fix.
    pub fn validate(&self, processes: usize) -> Result<(), String> {
        if self.copies_max == 0 {
            return Err("--copies-max 0 would lose every message: use at least 1".into());
        }
        if self.network == NetworkKind::Set && self.copies_max != 1 {
            return Err(
                "--copies-max has no meaning on a set network, which can deliver a message any \
                 number of times: use --copies-max 1, or --network bag or fifo"
                    .into(),
            );
        }
        if self.link_max != 0 && self.network != NetworkKind::Fifo {
            return Err(format!(
                "--link-max {} needs FIFO links: use --network fifo, or --link-max 0",
                self.link_max
            ));
        }
        if self.link_max == 0 && self.full_links != FullLinks::PushOut {
            return Err(
                "--full-links hold-up needs bounded links: set --link-max to at least 1, or use \
                 --full-links push-out"
                    .into(),
            );
        }
        if self.pending_max == 0 {
            return Err(
                "--pending-max 0 would never let a process take an input: use at least 1".into(),
            );
        }
        if self.stabilises && self.timers == Timers::Accurate {
            return Err(
                "--stabilises has no effect when timers are accurate from the start: omit it, or \
                 use --timers asynchronous"
                    .into(),
            );
        }
        if self.stabilises && self.timers == Timers::Never {
            return Err(
                "--stabilises conflicts with --timers never: use --timers asynchronous, or omit \
                 --stabilises"
                    .into(),
            );
        }
        if usize::from(self.down_max) > processes && self.down_max != Self::UNLIMITED {
            return Err(format!(
                "--down-max {} is more than the {processes} processes of this instance",
                self.down_max
            ));
        }
        if self.crashes > 0 && self.down_max == 0 {
            return Err(format!(
                "--crashes {} can never happen with --down-max 0: set --down-max to at least 1",
                self.crashes
            ));
        }
        if self.crashes > 0 && self.down_max > self.crashes {
            return Err(format!(
                "--down-max {} is more than --crashes {}: lower --down-max, or raise --crashes",
                self.down_max, self.crashes
            ));
        }
        if !self.recovery && self.crashes > self.down_max {
            return Err(format!(
                "without recovery, --down-max {} allows fewer than --crashes {}: use --down-max {}",
                self.down_max, self.crashes, self.crashes
            ));
        }
        if !self.recovery && usize::from(self.crashes) > processes {
            return Err(format!(
                "without recovery, --crashes {} is more than the {processes} processes allow",
                self.crashes
            ));
        }
        if self.partitions > 0 {
            self.validate_partitions(processes)?;
        } else if self.one_way {
            return Err(
                "--one-way needs a partition: set --partitions to at least 1, or omit --one-way"
                    .into(),
            );
        }
        Ok(())
    }

    fn validate_partitions(&self, processes: usize) -> Result<(), String> {
        let partitions = self.partitions;
        if processes < 2 && partitions != Self::UNLIMITED {
            return Err(format!(
                "--partitions {partitions} needs at least 2 processes: use --partitions 0"
            ));
        }
        if processes > usize::from(PROCESSES_MAX) {
            return Err(format!(
                "--partitions {partitions} supports at most {} processes, but this instance has \
                 {processes}: use fewer processes, or --partitions 0",
                PROCESSES_MAX
            ));
        }
        if !self.heals && partitions > 1 {
            return Err(format!(
                "--heals false allows only one partition, not {partitions}: use --partitions 1"
            ));
        }
        if !self.heals && self.stabilises {
            return Err(
                "--stabilises conflicts with --heals false, because stabilising ends a partition: \
                 omit one of them"
                    .into(),
            );
        }
        Ok(())
    }
}

/// The guarantees of a network: whether it may duplicate or reorder messages.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum NetworkKind {
    /// Messages may be lost, duplicated and reordered.
    Set,
    /// Messages may be reordered, but are not duplicated.
    Bag,
    /// Each link delivers messages in order, without duplicates.
    Fifo,
}
