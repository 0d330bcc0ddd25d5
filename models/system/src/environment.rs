//! What the environment may do to processes: every assumption, as a value.

use clap::{ArgAction, Args, ValueEnum};
use serde::Serialize;

use super::{NetworkKind, PROCESSES_MAX};

/// How records become durable.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Disk {
    /// In the step that writes them.
    Atomic,
    /// One by one, in order, in steps of their own; a crash drops what is still pending.
    Buffered,
}

/// When timers fire.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Timers {
    /// Whenever they are set: nothing is known about delays.
    Asynchronous,
    /// Never: nothing is ever late.
    Never,
    /// Campaigns begin whenever they are set to; all other timers are accurate.
    CampaignsAsynchronous,
    /// Only when everything else has come to rest; whoever is suspected is down or cut off, and campaigns come one
    /// at a time.
    Accurate,
}

/// The fate of a step that leaves more than `link_max` messages on a FIFO link.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum FullLinks {
    /// The oldest are lost.
    PushOut,
    /// The step does not happen: a bound of the model.
    HoldUp,
}

/// The processes that may campaign where timers are accurate.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Campaigns {
    /// Each live process in its turn: time-outs are of random length.
    InTurn,
    /// Only the first of the live processes: all follow one leader.
    Leader,
}

/// The environment that processes are placed in. All bounds are guards on actions: nothing is cut off
/// once it has happened.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Environment {
    /// The network's treatment of messages
    #[arg(long, value_enum)]
    pub network: NetworkKind,
    /// Copies of one message in flight on a bag or FIFO; a send beyond is lost
    #[arg(long, value_name = "COUNT")]
    pub copies_max: u8,
    /// Messages in flight on a FIFO link; 0 for any number
    #[arg(long, value_name = "COUNT")]
    pub link_max: u8,
    /// The effect of a send on a full FIFO link
    #[arg(long, value_enum)]
    pub full_links: FullLinks,
    /// Messages that the network may lose for good
    #[arg(long, value_name = "COUNT")]
    pub drops: u8,
    /// Crashes
    #[arg(long, value_name = "COUNT")]
    pub crashes: u8,
    /// Processes that may be down at once
    #[arg(long, value_name = "COUNT")]
    pub down_max: u8,
    /// Whether a crashed process may restart
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub recovery: bool,
    /// Partitions: the processes are cut in two groups between which no message is delivered
    #[arg(long, value_name = "COUNT")]
    pub partitions: u8,
    /// Whether partitions are one-way: a group hears nothing of the others, which hear it
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub one_way: bool,
    /// Whether a partition may heal; otherwise it is for good
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub heals: bool,
    /// When records become durable
    #[arg(long, value_enum)]
    pub disk: Disk,
    /// Pending records at which a process takes no input until a flush
    #[arg(long, value_name = "COUNT")]
    pub pending_max: u8,
    /// When timers fire
    #[arg(long, value_enum)]
    pub timers: Timers,
    /// The processes that campaign where timers are accurate
    #[arg(long, value_enum)]
    pub campaigns: Campaigns,
    /// Whether from some point on there are no faults and timers are accurate (partial synchrony)
    #[arg(long, value_name = "BOOL", action = ArgAction::Set, num_args = 0..=1, default_missing_value = "true")]
    pub stabilises: bool,
}

impl Default for Environment {
    /// A set network, no crash, no partition, an atomic disk, asynchronous timers.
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
    /// Why this environment makes no sense for so many processes, if it does not.
    ///
    /// # Errors
    ///
    /// A sentence that names the parameter and says what to do.
    pub fn validate(&self, processes: usize) -> Result<(), String> {
        if self.copies_max == 0 {
            return Err("copies-max 0 would lose every message: give at least 1".into());
        }
        if self.network == NetworkKind::Set && self.copies_max != 1 {
            return Err(
                "copies-max has no meaning on a set network, which holds one copy that can be \
                 delivered any number of times: leave it at 1, or choose --network bag or fifo"
                    .into(),
            );
        }
        if self.link_max != 0 && self.network != NetworkKind::Fifo {
            return Err(format!(
                "link-max {} has a meaning on FIFO only, where a link has an oldest message: leave it at 0, or choose \
                 --network fifo",
                self.link_max
            ));
        }
        if self.link_max == 0 && self.full_links != FullLinks::PushOut {
            return Err(
                "full-links hold-up has no meaning on links that take any number of messages: give link-max at least \
                 1, or leave it at push-out"
                    .into(),
            );
        }
        if self.pending_max == 0 {
            return Err(
                "pending-max 0 would never let a process take an input: give at least 1".into(),
            );
        }
        if self.stabilises && self.timers == Timers::Accurate {
            return Err(
                "stabilises has no meaning with timers that are accurate from the start: leave it off, \
                 or choose --timers asynchronous"
                    .into(),
            );
        }
        if self.stabilises && self.timers == Timers::Never {
            return Err(
                "stabilises lets timers fire, and timers never forbids it: choose --timers asynchronous, \
                 or leave stabilises off"
                    .into(),
            );
        }
        if usize::from(self.down_max) > processes {
            return Err(format!(
                "down-max {} is more than the {processes} processes there are",
                self.down_max
            ));
        }
        if self.crashes > 0 && self.down_max == 0 {
            return Err(format!(
                "crashes {} with down-max 0 can never happen: give down-max at least 1",
                self.crashes
            ));
        }
        if self.crashes > 0 && self.down_max > self.crashes {
            return Err(format!(
                "down-max {} is more than the {} crashes there may be: give both",
                self.down_max, self.crashes
            ));
        }
        if !self.recovery && self.crashes > self.down_max {
            return Err(format!(
                "without recovery only down-max {} of the crashes {} can happen: give down-max {}",
                self.down_max, self.crashes, self.crashes
            ));
        }
        if !self.recovery && usize::from(self.crashes) > processes {
            return Err(format!(
                "crashes {} without recovery is more than the {processes} processes there are",
                self.crashes
            ));
        }
        if self.partitions > 0 {
            self.validate_partitions(processes)?;
        } else if self.one_way {
            return Err(
                "one-way is about partitions: give partitions at least 1, or leave it off".into(),
            );
        }
        Ok(())
    }

    fn validate_partitions(&self, processes: usize) -> Result<(), String> {
        let partitions = self.partitions;
        if processes < 2 {
            return Err(format!(
                "partitions {partitions} needs at least 2 processes, one on each side: leave it at 0"
            ));
        }
        if processes > usize::from(PROCESSES_MAX) {
            return Err(format!(
                "partitions {partitions} of {processes} processes are more than a model can have: \
                 give at most {} processes, or leave it at 0",
                PROCESSES_MAX
            ));
        }
        if !self.heals && partitions > 1 {
            return Err(format!(
                "with heals false only one of the partitions {partitions} can happen: give \
                 partitions 1"
            ));
        }
        if !self.heals && self.stabilises {
            return Err(
                "a partition is a fault, and stabilising ends it, which heals false forbids: leave \
                 heals at true, or leave stabilises off"
                    .into(),
            );
        }
        Ok(())
    }
}
