//! The parameters of a three-phase-commit model.

use clap::{ArgAction, Args, ValueEnum};
use quorate_actors::faults::{Disks, LostWrites, parse_disks};
use serde::Serialize;

use super::{AGREEMENT_ALONE, AGREEMENT_ERRING, AGREEMENT_PARTED};
use crate::atomic_commit::AGREEMENT;
use crate::atomic_commit::actors::{Client, Transactions};
use crate::presentation::Bounds;
use crate::refusal::refuse;
pub use crate::replication::scenario::Timers;

/// More participants have more states than any machine can store.
const PARTICIPANTS_MAX: u16 = 15;

/// How an undecided participant proceeds after its coordinator has failed.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum OnFailure {
    /// Run the termination protocol.
    Terminate,
    /// Decide alone, as in many textbooks: commit if committable, otherwise abort.
    DecideAlone,
}

/// The parameters of a model, each a flag on the command line.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Parameters {
    /// Number of participants
    #[arg(long, value_name = "COUNT")]
    pub participants: u16,
    /// Number of transactions: 1 or 2
    #[arg(long, value_name = "COUNT")]
    pub transactions: u8,
    /// Begin the second transaction after a restart of the coordinator
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub successive: bool,
    /// What an undecided participant does when its coordinator fails
    #[arg(long, value_enum)]
    pub on_failure: OnFailure,
    /// Allow the application to abort transactions
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub aborts: bool,
    /// Maximum number of crashes; with asynchronous timers, only the coordinator's are counted
    #[arg(long, value_name = "COUNT")]
    pub crashes: u8,
    /// Let crashed processes restart
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub recovery: bool,
    /// Let a crash lose the writes that are not synced yet
    #[arg(long, value_name = "WHICH", value_parser = parse_disks())]
    #[serde(serialize_with = "crate::disks::serialize_disks")]
    pub lost_writes: Disks,
    /// Maximum number of lost messages, besides those of a crashed sender
    #[arg(long, value_name = "COUNT")]
    pub losses: u8,
    /// Let the network duplicate messages
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub duplicates: bool,
    /// Let the network split into any two groups permanently
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub partition: bool,
    /// When timers fire
    #[arg(long, value_enum)]
    pub timers: Timers,
    /// Count equal messages as one even without restarts, as the TLA+ specification does
    #[arg(skip)]
    #[serde(skip)]
    pub merges_equal_messages: bool,
}

impl Default for Parameters {
    /// 2 participants and one transaction, with accurate timeouts and without faults.
    fn default() -> Self {
        Self {
            participants: 2,
            transactions: 1,
            successive: false,
            on_failure: OnFailure::Terminate,
            aborts: false,
            crashes: 0,
            recovery: true,
            lost_writes: Some(LostWrites::Lazy),
            losses: 0,
            duplicates: false,
            partition: false,
            timers: Timers::Accurate,
            merges_equal_messages: false,
        }
    }
}

impl Parameters {
    /// Validates the parameters.
    ///
    /// # Errors
    ///
    /// Returns a message that names the invalid parameter and says how to fix it.
    pub fn validate(&self) -> Result<(), String> {
        let (participants, transactions) = (self.participants, self.transactions);
        if !(1..=PARTICIPANTS_MAX).contains(&participants) {
            refuse!("--participants {participants} is out of range: use 1 to {PARTICIPANTS_MAX}");
        }
        if !(1..=2).contains(&transactions) {
            refuse!("--transactions {transactions} is out of range: use 1 or 2");
        }
        if self.successive && (transactions < 2 || !self.restarts()) {
            refuse!("--successive needs --transactions 2, a crash and --recovery true");
        }
        if self.timers == Timers::Asynchronous && (self.losses > 0 || self.partition) {
            refuse!(
                "with --timers asynchronous, the network already loses any number of messages: \
                 use --losses 0 and --partition false"
            );
        }
        if self.timers == Timers::Asynchronous && self.crashes > 0 && !self.recovery {
            refuse!(
                "with --timers asynchronous, a process that stays down is just a slow one: use \
                 --crashes 0, or --recovery true"
            );
        }
        Ok(())
    }

    /// The bounds in words, for reports.
    pub(super) fn bounds(&self) -> String {
        Bounds::default()
            .count(self.participants, "participant")
            .count(self.transactions, "transaction")
            .count(self.crashes, "crash")
            .count(self.losses, "loss")
            .when(self.partition, "a partition")
            .note(match self.timers {
                Timers::Accurate => "synchrony",
                Timers::Asynchronous => "inaccurate timeouts",
            })
            .when(self.duplicates, "duplicated messages")
            .text()
    }

    pub(super) fn client(&self) -> Client {
        Client {
            transactions: Transactions::of(self.transactions, self.successive),
            aborts: self.aborts,
        }
    }

    pub(super) fn restarts(&self) -> bool {
        self.crashes > 0 && self.recovery
    }

    /// Whether a process can suspect one that is running.
    pub(super) fn suspects_wrongly(&self) -> bool {
        self.timers == Timers::Asynchronous || self.partition
    }

    /// Whether the model claims that every operational process decides.
    pub(super) fn is_non_blocking(&self) -> bool {
        !self.suspects_wrongly() && self.on_failure == OnFailure::Terminate
    }

    /// Whether the model checks that a recovered process learns the outcome.
    pub(super) fn has_recovery_goal(&self) -> bool {
        !self.suspects_wrongly() && self.restarts()
    }

    /// The name of the agreement property. If a violation is expected, the name states its cause.
    pub fn agreement(&self) -> &'static str {
        // Deciding alone is wrong once only some participants have received `PreCommit`.
        let splits = self.crashes > 0 && self.participants > 1 || self.suspects_wrongly();
        match (self.on_failure, self.timers) {
            (OnFailure::DecideAlone, _) if splits => AGREEMENT_ALONE,
            (_, Timers::Asynchronous) => AGREEMENT_ERRING,
            _ if self.partition => AGREEMENT_PARTED,
            _ => AGREEMENT,
        }
    }
}
