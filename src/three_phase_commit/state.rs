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
    /// The epoch of new transaction ids. It counts the coordinator's starts from 1, and is 0 at a
    /// participant.
    pub epoch: u64,
    /// How many ids of this epoch the coordinator has assigned.
    pub begun: u64,
    /// The progress of each transaction.
    pub transactions: BTreeMap<TransactionId, Progress>,
}

/// The progress of a transaction that a process remembers.
#[derive(Clone, Eq, Hash, PartialEq)]
pub enum Progress {
    /// The application is working. Volatile.
    Working,
    /// The process is running the commit protocol, and does not know the outcome.
    Undecided(Undecided),
    /// The process crashed while undecided, and is asking for the outcome.
    Recovering {
        /// The participants, without the coordinator.
        participants: BTreeSet<ProcessId>,
    },
    /// Committed.
    Committed,
    /// Aborted.
    Aborted,
}

/// A transaction that is undecided at an operational process.
#[derive(Clone, Eq, Hash, PartialEq)]
pub struct Undecided {
    /// The participants, without the coordinator.
    pub participants: BTreeSet<ProcessId>,
    /// Whether the process is committable: it knows that all have voted Yes. Otherwise it is
    /// uncertain.
    pub is_committable: bool,
    /// The coordinator that the process follows; itself, if it coordinates.
    pub coordinator: ProcessId,
    /// The processes that are considered failed, including all with a lower id than `coordinator`.
    pub failed: BTreeSet<ProcessId>,
    /// The round of messages that the process collects responses to, if it coordinates.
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
    /// Termination protocol: the standing of each operational process.
    Reports {
        /// The reports received so far, and the coordinator's own.
        reports: BTreeMap<ProcessId, Standing>,
    },
    /// Second phase: acknowledgements.
    Acknowledgements {
        /// The processes that are committable, the coordinator included.
        from: BTreeSet<ProcessId>,
    },
}

/// A transaction's state at a process. Unlike [`Progress`], it covers unknown transactions.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Standing {
    /// The process does not remember it: no work was begun, or a crash has lost the work.
    Unknown,
    /// The application is working.
    Working,
    /// The process has voted Yes, or asked for votes, and does not know whether all have voted Yes.
    Uncertain,
    /// All have voted Yes.
    Committable,
    /// The process crashed while undecided, and does not know the outcome.
    Recovering,
    /// Committed.
    Committed,
    /// Aborted.
    Aborted,
}

impl State {
    /// The standing of a transaction.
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

/// A view of one transaction's state. Most steps need nothing else.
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
    /// The process follows the original coordinator, and is uncertain.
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

    /// The processes that take part and are not known to have failed.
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

/// The coordinator and these participants.
pub(super) fn everybody(
    participants: &BTreeSet<ProcessId>,
) -> impl Iterator<Item = ProcessId> + use<'_> {
    core::iter::once(COORDINATOR).chain(participants.iter().copied())
}
