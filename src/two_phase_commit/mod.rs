//! Two-phase commit with presumed abort.
//!
//! *Sources.* C. Mohan, B. Lindsay, R. Obermarck: *Transaction Management in the R\* Distributed
//! Database Management System*, ACM TODS 11(4), 1986 (presumed abort: §3); P. Bernstein, V.
//! Hadzilacos, N. Goodman: *Concurrency Control and Recovery in Database Systems*, 1987, chapter 7
//! (two-phase commit and its timeouts: §7.4, cooperative termination: §7.4); J. Gray, L. Lamport:
//! *Consensus on Transaction Commit*, ACM TODS 31(1), 2006.
//!
//! # One transaction
//!
//! ```text
//! application        coordinator (0)                        participant (1 …)
//! Begin          →   assigns an id; Begun
//! Work           →                                          Working
//! Commit         →   Prepare to each participant        →   forces Prepared, votes Yes, is now in doubt
//!                    all Yes: forces Commit; Commit     →   forces Committed, acknowledges
//!                    all acknowledged: writes End lazily and forgets
//! ```
//!
//! The transaction aborts if a participant votes No or a vote times out. The coordinator notifies
//! the participants that may have voted Yes, and forgets the transaction without writing a record.
//! It answers any inquiry about an unknown transaction with Abort (*presumed abort*).
//!
//! To *force* a record is to make it durable before acting on it. A participant forces an Aborted
//! record if it aborts unilaterally, but writes the record lazily if another process decided. A
//! committed transaction with *n* participants costs 2n+1 forced writes.
//!
//! # Guarantees
//!
//! - **A participant votes Yes only for work that it still has.** Work is volatile until Prepared
//!   is durable. A participant votes No on a transaction that it does not know. It forces that
//!   abort, so that redoing the work cannot turn the vote into a Yes.
//! - **A finished transaction is never prepared again**, even if a Prepare arrives late. Each
//!   Prepare carries a transaction id called the *watermark*. With one record, the participant
//!   *retires* the transactions below the watermark: it forgets their outcomes, and refuses every
//!   unknown transaction in that range.
//!
//!   The watermark passes a transaction only after the coordinator has decided it. A commit must
//!   also have been acknowledged by the receiving participant or, under cooperative termination, by
//!   all participants ([`Rules::keeps_for_peers`]).
//! - **An id is never reused.** It consists of the coordinator's *epoch* and a sequence number. The
//!   coordinator forces a new epoch at each start, before it reveals any id from that epoch.
//!
//! Start reading at [`Rules`], which gives each rule with its source. [`Coordinator`] and
//! [`Participant`] are the two roles, and [`Durable`] is their state on disk.

use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use crate::atomic_commit;
use crate::protocol::{Effects, Input, Permute, ProcessId, Protocol, Step, with_timers};
use crate::timing::{CommitTimeouts, Durations, Timeouts};

pub mod coordinator;
mod display;
pub mod participant;
mod records;
mod rules;
mod timeouts;

pub use crate::atomic_commit::{
    COORDINATOR, ConfigurationError, Decision, Output, Refusal, Request, TransactionId, Vote,
};
pub use coordinator::{Coordinator, Phase, Progress};
pub use participant::{Participant, Standing, Status};
pub use records::{Durable, Record};
pub use rules::{Published, Rules};

/// A message between processes.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize)]
pub enum Message {
    /// The coordinator asks a participant to vote.
    Prepare {
        /// The transaction.
        transaction: TransactionId,
        /// The other participants, which the receiver may ask for the outcome. The set is empty
        /// unless cooperative termination is enabled.
        peers: BTreeSet<ProcessId>,
        /// The watermark: the participant may forget the outcomes of all transactions below this
        /// id.
        retired_below: TransactionId,
    },
    /// A participant votes.
    Vote {
        /// The transaction.
        transaction: TransactionId,
        /// The vote.
        vote: Vote,
    },
    /// The outcome, announced by the coordinator or sent in response to an inquiry.
    Decision {
        /// The transaction.
        transaction: TransactionId,
        /// The decision.
        decision: Decision,
    },
    /// A participant confirms that it has committed durably.
    Acknowledge {
        /// The transaction.
        transaction: TransactionId,
    },
    /// A participant in doubt asks for the outcome.
    Inquire {
        /// The transaction.
        transaction: TransactionId,
    },
}

impl Message {
    /// The transaction that the message is about.
    pub fn transaction(&self) -> TransactionId {
        match *self {
            Message::Prepare { transaction, .. }
            | Message::Vote { transaction, .. }
            | Message::Decision { transaction, .. }
            | Message::Acknowledge { transaction }
            | Message::Inquire { transaction } => transaction,
        }
    }
}

/// A timer of a process.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize)]
#[permute(no_ids)]
pub enum Timer {
    /// The coordinator's deadline for the application's commit request. When that request arrives,
    /// the coordinator restarts the timer as the deadline for the votes.
    Deadline(TransactionId),
    /// The coordinator resends Commit to the participants that have not acknowledged it.
    Resend(TransactionId),
    /// A participant in doubt asks for the outcome.
    Inquire(TransactionId),
}

/// The state of a process, which depends on its role.
#[derive(Clone, Eq, Hash, PartialEq, Permute)]
pub enum State {
    /// The state of the process with the id [`COORDINATOR`].
    Coordinator(Coordinator),
    /// The state of any other process.
    Participant(Participant),
}

/// The configuration of two-phase commit. Production uses the [`Published`] rules.
#[derive(Clone, Copy, Debug)]
pub struct TwoPhaseCommit<R = Published> {
    participants: u16,
    cooperative: bool,
    rules: R,
}

impl TwoPhaseCommit {
    /// Configures one coordinator and the given number of participants, with the published rules
    /// and without cooperative termination.
    ///
    /// # Errors
    ///
    /// If `participants` is zero, or exceeds the available process ids.
    pub fn new(participants: usize) -> Result<Self, ConfigurationError> {
        Self::with_rules(participants, Published)
    }
}

impl<R: Rules> TwoPhaseCommit<R> {
    /// Like [`Self::new`], but with custom rules.
    ///
    /// # Errors
    ///
    /// See [`TwoPhaseCommit::new`].
    pub fn with_rules(participants: usize, rules: R) -> Result<Self, ConfigurationError> {
        Ok(Self {
            participants: atomic_commit::participants(participants)?,
            cooperative: false,
            rules,
        })
    }

    /// Sets whether a participant in doubt also asks the other participants for the outcome
    /// (cooperative termination; Bernstein, Hadzilacos, Goodman 1987, §7.4).
    ///
    /// All processes must have the same setting. Turn the setting off only while no participant is
    /// in doubt, because participants then stop [keeping outcomes](Rules::keeps_for_peers) for each
    /// other.
    #[must_use]
    pub fn cooperative(self, cooperative: bool) -> Self {
        Self {
            cooperative,
            ..self
        }
    }

    /// The ids of all participants.
    pub fn participants(&self) -> impl Iterator<Item = ProcessId> + use<R> {
        (1..=self.participants).map(ProcessId)
    }

    fn is_participant(&self, process: ProcessId) -> bool {
        (1..=self.participants).contains(&process.0)
    }
}

impl<R: Rules, S> Step<'_, TwoPhaseCommit<R>, S> {
    /// Forces the record or writes it lazily, as [`Rules::forces`] says.
    fn write(&mut self, record: Record) {
        if self.protocol.rules.forces(&record) {
            self.persist(record);
        } else {
            self.append(record);
        }
    }
}

impl State {
    /// The transaction whose timer the input may change. `None` if the input may affect several
    /// transactions, or affects none.
    fn transaction<R: Rules>(&self, input: &Input<TwoPhaseCommit<R>>) -> Option<TransactionId> {
        match (input, self) {
            (Input::Receive { message, .. }, _) => Some(message.transaction()),
            (
                Input::Timeout(
                    Timer::Deadline(transaction)
                    | Timer::Resend(transaction)
                    | Timer::Inquire(transaction),
                )
                | Input::Submit(
                    Request::Work(transaction)
                    | Request::Commit { transaction, .. }
                    | Request::Abort(transaction)
                    | Request::Abandon(transaction),
                ),
                _,
            ) => Some(*transaction),
            (Input::Submit(Request::Begin), State::Coordinator(coordinator)) => {
                Some(coordinator.next())
            }
            (Input::Submit(Request::Begin) | Input::Start(_) | Input::Durable(_), _) => None,
        }
    }

    /// The timer of a transaction, if one is set.
    fn timer_of(&self, transaction: TransactionId) -> Option<Timer> {
        match self {
            State::Coordinator(coordinator) => coordinator.timer_of(transaction),
            State::Participant(participant) => participant.timer_of(transaction),
        }
    }
}

impl<R: Rules> Protocol for TwoPhaseCommit<R> {
    type State = State;
    type Message = Message;
    type Timer = Timer;
    type Durable = Durable;
    type Request = Request;
    type Output = Output;

    fn processes(&self) -> usize {
        1 + usize::from(self.participants)
    }

    fn name(&self, process: ProcessId) -> String {
        atomic_commit::name(process)
    }

    fn initial(&self, me: ProcessId) -> State {
        match me {
            COORDINATOR => State::Coordinator(Coordinator::default()),
            _ => State::Participant(Participant::default()),
        }
    }

    fn step(
        &self,
        me: ProcessId,
        state: &mut State,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        // Ignore senders outside the cluster.
        if let Input::Receive { from, .. } = input
            && from.index() >= self.processes()
        {
            return;
        }
        // Recompute only the affected transaction's timer. Starting affects all transactions.
        let transaction = state.transaction(&input);
        let is_start = matches!(input, Input::Start(_));
        let timers = |state: &State| -> SmallVec<Timer, 1> {
            match transaction {
                Some(transaction) => SmallVec::from_iter(state.timer_of(transaction)),
                None if is_start => self.timers(state).into(),
                None => SmallVec::new(),
            }
        };
        with_timers(
            state,
            timers,
            input,
            effects,
            |state, input, effects| match state {
                State::Coordinator(coordinator) => {
                    Step::new(self, me, coordinator, effects).on_input(input);
                }
                State::Participant(participant) => {
                    Step::new(self, me, participant, effects).on_input(input);
                }
            },
        );
    }

    fn timers(&self, state: &State) -> Vec<Timer> {
        match state {
            State::Coordinator(coordinator) => coordinator.timers(),
            State::Participant(participant) => participant.timers(),
        }
    }

    fn default_timeout(&self, state: &State, timer: &Timer) -> Option<Durations> {
        Some(CommitTimeouts::default().range(state, timer))
    }

    fn durable(&self, state: &State) -> Durable {
        match state {
            State::Coordinator(coordinator) => coordinator.durable(),
            State::Participant(participant) => participant.durable(),
        }
    }
}
