//! The state of a process, and the timers that are derived from it.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::{COORDINATOR, Durable, Remembered, Timer, TransactionId};
use crate::protocol::ProcessId;

/// A process's state.
#[derive(Clone, Default, Eq, Hash, PartialEq)]
pub struct State {
    /// The epoch of new transaction ids: the number of times that the coordinator has started. It
    /// is always 0 at a participant.
    pub epoch: u64,
    /// The number of transactions that the coordinator has begun in this epoch.
    pub begun: u64,
    /// The progress of each transaction.
    pub transactions: BTreeMap<TransactionId, Progress>,
}

/// The progress of a transaction that a process remembers.
#[derive(Clone, Eq, Hash, PartialEq)]
pub enum Progress {
    /// The application is still executing the transaction. This state is lost in a crash.
    Working,
    /// The process is running the commit protocol, and does not know the outcome.
    Undecided(Undecided),
    /// The process crashed while undecided, and is asking for the outcome.
    Recovering {
        /// The transaction's participants, excluding the coordinator.
        participants: BTreeSet<ProcessId>,
    },
    /// Committed.
    Committed,
    /// Aborted.
    Aborted,
}

/// A process's state in a transaction while it runs the commit protocol.
#[derive(Clone, Eq, Hash, PartialEq)]
pub struct Undecided {
    /// The transaction's participants, excluding the coordinator.
    pub participants: BTreeSet<ProcessId>,
    /// Whether the process knows that all participants have voted Yes. If so, it is *committable*,
    /// and otherwise *uncertain*.
    pub is_committable: bool,
    /// The current coordinator according to this process, which may be the process itself.
    pub coordinator: ProcessId,
    /// The processes that are considered failed, including all with a lower id than `coordinator`.
    pub failed: BTreeSet<ProcessId>,
    /// The responses collected so far, or `None` if this process is not the coordinator.
    pub round: Option<Round>,
}

/// The responses that a coordinator collects.
#[derive(Clone, Eq, Hash, PartialEq)]
pub enum Round {
    /// First phase: votes.
    Votes {
        /// The participants that have voted Yes.
        yes: BTreeSet<ProcessId>,
    },
    /// Termination protocol: a state report from each operational process.
    Reports {
        /// The reports received so far, and the coordinator's own.
        reports: BTreeMap<ProcessId, Standing>,
    },
    /// Second phase: acknowledgements.
    Acknowledgements {
        /// The processes known to be committable, including the coordinator.
        from: BTreeSet<ProcessId>,
    },
}

/// A transaction's state at a process. Unlike [`Progress`], it covers unknown transactions.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Standing {
    /// The process has never seen the transaction, or has abandoned it or lost it in a crash.
    Unknown,
    /// The application is still executing the transaction.
    Working,
    /// The process has voted Yes, or asked for votes, and does not know whether all have voted Yes.
    Uncertain,
    /// The process knows that all participants have voted Yes, but has not committed yet.
    Committable,
    /// The process crashed while undecided, and does not know the outcome.
    Recovering,
    /// Committed.
    Committed,
    /// Aborted.
    Aborted,
}

impl State {
    /// Returns the state of `transaction` at this process.
    pub fn standing(&self, transaction: TransactionId) -> Standing {
        standing(self.transactions.get(&transaction))
    }

    pub(super) fn timers(&self) -> Vec<Timer> {
        let transactions = self.transactions.keys();
        transactions
            .flat_map(|&transaction| self.timers_of(transaction))
            .collect()
    }

    pub(super) fn timers_of(&self, transaction: TransactionId) -> Vec<Timer> {
        match self.transactions.get(&transaction) {
            Some(Progress::Undecided(Undecided {
                round: Some(Round::Votes { .. }),
                ..
            })) => vec![Timer::Deadline { transaction }],
            Some(Progress::Undecided(undecided)) => {
                let suspect = |process| Timer::Suspect {
                    transaction,
                    process,
                };
                let suspects = undecided.awaited().map(suspect);
                core::iter::once(Timer::Resend { transaction })
                    .chain(suspects)
                    .collect()
            }
            Some(Progress::Recovering { .. }) => vec![Timer::Inquire { transaction }],
            None | Some(Progress::Working | Progress::Committed | Progress::Aborted) => Vec::new(),
        }
    }

    pub(super) fn durable(&self) -> Durable {
        let remembered = |(&transaction, progress): (&TransactionId, &Progress)| {
            let remembered = match progress {
                Progress::Working => return None,
                Progress::Undecided(Undecided { participants, .. })
                | Progress::Recovering { participants } => Remembered::Prepared {
                    participants: participants.clone(),
                },
                Progress::Committed => Remembered::Committed,
                Progress::Aborted => Remembered::Aborted,
            };
            Some((transaction, remembered))
        };
        Durable {
            epoch: self.epoch,
            transactions: self.transactions.iter().filter_map(remembered).collect(),
        }
    }
}

fn standing(progress: Option<&Progress>) -> Standing {
    match progress {
        None => Standing::Unknown,
        Some(Progress::Working) => Standing::Working,
        Some(Progress::Undecided(undecided)) => undecided.standing(),
        Some(Progress::Recovering { .. }) => Standing::Recovering,
        Some(Progress::Committed) => Standing::Committed,
        Some(Progress::Aborted) => Standing::Aborted,
    }
}

/// A view of a process's state that is restricted to one transaction.
pub(super) struct InTransaction<'a> {
    pub id: TransactionId,
    all: &'a mut BTreeMap<TransactionId, Progress>,
}

impl<'a> InTransaction<'a> {
    pub(super) fn new(state: &'a mut State, id: TransactionId) -> Self {
        Self {
            id,
            all: &mut state.transactions,
        }
    }

    pub(super) fn progress(&self) -> Option<&Progress> {
        self.all.get(&self.id)
    }

    pub(super) fn standing(&self) -> Standing {
        standing(self.progress())
    }

    pub(super) fn undecided(&mut self) -> Option<&mut Undecided> {
        match self.all.get_mut(&self.id)? {
            Progress::Undecided(undecided) => Some(undecided),
            _ => None,
        }
    }

    pub(super) fn set(&mut self, progress: Progress) {
        self.all.insert(self.id, progress);
    }

    pub(super) fn forget(&mut self) {
        self.all.remove(&self.id);
    }
}

impl Undecided {
    /// Creates the state of an uncertain process that follows the original coordinator.
    pub(super) fn new(participants: BTreeSet<ProcessId>, round: Option<Round>) -> Self {
        Self {
            participants,
            is_committable: false,
            coordinator: COORDINATOR,
            failed: BTreeSet::new(),
            round,
        }
    }

    pub(super) fn standing(&self) -> Standing {
        match self.is_committable {
            true => Standing::Committable,
            false => Standing::Uncertain,
        }
    }

    /// The transaction's processes, except those considered to have failed.
    pub(super) fn operational(&self) -> impl Iterator<Item = ProcessId> + use<'_> {
        everybody(&self.participants).filter(|process| !self.failed.contains(process))
    }

    pub(super) fn is_operational(&self, process: ProcessId) -> bool {
        self.operational().any(|operational| operational == process)
    }

    /// The operational processes that this process waits for. A participant waits for its
    /// coordinator, and a coordinator waits for the processes that have not responded.
    pub(super) fn awaited(&self) -> impl Iterator<Item = ProcessId> + use<'_> {
        self.operational().filter(|process| match &self.round {
            None => *process == self.coordinator,
            Some(Round::Votes { yes }) => *process != COORDINATOR && !yes.contains(process),
            Some(Round::Reports { reports }) => !reports.contains_key(process),
            Some(Round::Acknowledgements { from }) => !from.contains(process),
        })
    }

    /// Follows `coordinator`, and treats all processes with lower ids as failed.
    pub(super) fn follow(&mut self, coordinator: ProcessId) {
        let before = everybody(&self.participants).filter(|&process| process < coordinator);
        self.failed.extend(before);
        self.coordinator = coordinator;
        self.round = None;
    }
}

/// Iterates over the original coordinator, followed by `participants`.
pub(super) fn everybody(
    participants: &BTreeSet<ProcessId>,
) -> impl Iterator<Item = ProcessId> + use<'_> {
    core::iter::once(COORDINATOR).chain(participants.iter().copied())
}
