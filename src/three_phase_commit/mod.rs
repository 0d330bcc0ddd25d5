//! Three-phase commit: non-blocking atomic commit, assuming perfect failure detection.
//!
//! *Sources.* D. Skeen: *Nonblocking Commit Protocols*, SIGMOD 1981; P. Bernstein, V. Hadzilacos,
//! N. Goodman: *Concurrency Control and Recovery in Database Systems*, 1987, §7.5. This module
//! follows the book, including its termination rules (TR1–TR4), its election in order of ids, and
//! its recovery.
//!
//! # One transaction
//!
//! ```text
//! application        coordinator (0)                        participant (1 …)
//! Begin          →   assigns an id; Begun
//! Work           →                                          Working
//! Commit         →   forces Prepared; Prepare to each   →   forces Prepared, votes Yes, is now uncertain
//!                    all Yes: PreCommit to each         →   is now committable, acknowledges
//!                    all acknowledged:
//!                    forces Committed; Commit           →   forces Committed
//! ```
//!
//! To *force* a record is to make it durable before acting on it. The transaction aborts if a
//! participant votes No, or fails before it votes.
//!
//! # Why it does not block, and at what cost
//!
//! *No process commits while an operational process is uncertain.* If the coordinator fails, the
//! operational participants can therefore decide without it. The one with the smallest id becomes
//! the new coordinator and collects their states. If all are uncertain, no process can have
//! committed, so the new coordinator aborts (TR3). If any is committable, the new coordinator makes
//! the others committable too, and then commits (TR4).
//!
//! This costs an extra round of messages, and is safe only if every suspected process *has* failed.
//! After a false suspicion or a partition, processes may reach different decisions.
//!
//! A process that crashes while undecided does not know what the others have done since. After
//! restarting, it keeps asking them for the outcome. Its inquiry also tells them that it crashed,
//! so they exclude it from the termination protocol. If every process crashes while undecided, all
//! block forever. The book recovers from such a total failure by identifying the last process to
//! fail, but that is not implemented here.
//!
//! As in the book, accurate failure detection is *assumed*, not enforced. The timeout must exceed
//! the longest time that an operational process can take to respond, even if that process is itself
//! waiting for a timeout. A transaction has no timeout until it is prepared, so the application
//! must finish every transaction that it begins.
//!
//! Outcomes are kept forever, because a recovering process may ask for any of them.
//!
//! Start reading at [`Rules`], which gives each rule with its source, and then at [`Message`] and
//! [`State`]. The module `phases` covers runs without failures, and `termination` handles failures.
//! [`Durable`] is the state on disk.

use alloc::string::String;
use alloc::vec::Vec;

use crate::atomic_commit;
use crate::protocol::{Effects, Input, ProcessId, Protocol, Step, TimerKind, with_timers};
use crate::timing::{CommitTimeouts, Durations, Timeouts};
use phases::TransactionStep;
use state::InTransaction;

mod display;
mod messages;
mod phases;
mod records;
mod rules;
mod state;
mod termination;
mod timeouts;

pub use crate::atomic_commit::{
    COORDINATOR, ConfigurationError, Decision, Output, Refusal, Request, TransactionId, Vote,
};
pub use messages::{Message, Timer};
pub use records::{Durable, Record, Remembered};
pub use rules::{Published, Rules, Termination};
pub use state::{Progress, Round, Standing, State, Undecided};

/// The configuration of three-phase commit. Production uses the [`Published`] rules.
#[derive(Clone, Copy, Debug)]
pub struct ThreePhaseCommit<R = Published> {
    participants: u16,
    rules: R,
}

impl ThreePhaseCommit {
    /// Configures one coordinator and the given number of participants, with the published rules.
    ///
    /// # Errors
    ///
    /// If `participants` is zero, or exceeds the available process ids.
    pub fn new(participants: usize) -> Result<Self, ConfigurationError> {
        Self::with_rules(participants, Published)
    }
}

impl<R: Rules> ThreePhaseCommit<R> {
    /// Like [`Self::new`], but with custom rules.
    ///
    /// # Errors
    ///
    /// See [`ThreePhaseCommit::new`].
    pub fn with_rules(participants: usize, rules: R) -> Result<Self, ConfigurationError> {
        Ok(Self {
            participants: atomic_commit::participants(participants)?,
            rules,
        })
    }

    fn is_participant(&self, process: ProcessId) -> bool {
        (1..=self.participants).contains(&process.0)
    }
}

impl<R: Rules> Step<'_, ThreePhaseCommit<R>, &mut State> {
    fn in_transaction(&mut self, transaction: TransactionId) -> TransactionStep<'_, R> {
        let state = InTransaction::new(self.state, transaction);
        Step::new(self.protocol, self.me, state, self.effects)
    }

    /// Recovers the durable state, and asks the other processes for the outcome of each undecided
    /// transaction. Transactions that were not yet prepared are lost.
    fn start(&mut self, durable: Durable) {
        if self.me == COORDINATOR {
            let epoch = self.protocol.rules.epoch(durable.epoch);
            self.state.epoch = epoch;
            self.persist(Record::Started { epoch });
        }
        for (transaction, remembered) in durable.transactions {
            let (progress, output) = match remembered {
                Remembered::Committed => (
                    Progress::Committed,
                    Some(Output::Decided(transaction, Decision::Commit)),
                ),
                Remembered::Aborted => (
                    Progress::Aborted,
                    Some(Output::Decided(transaction, Decision::Abort)),
                ),
                Remembered::Prepared { participants } => (
                    Progress::Recovering { participants },
                    (self.me != COORDINATOR).then_some(Output::Prepared(transaction)),
                ),
            };
            self.state.transactions.insert(transaction, progress);
            output.into_iter().for_each(|output| self.emit(output));
            self.in_transaction(transaction).ask_for_outcome();
        }
    }

    fn begin(&mut self) {
        if self.me != COORDINATOR {
            return self.emit(Output::Refused(TransactionId::default(), Refusal::Role));
        }
        self.state.begun += 1;
        let transaction = TransactionId {
            epoch: self.state.epoch,
            number: self.state.begun,
        };
        let transactions = &mut self.state.transactions;
        transactions.insert(transaction, Progress::Working);
        self.emit(Output::Begun(transaction));
    }
}

impl<R: Rules> TransactionStep<'_, R> {
    fn on_input(&mut self, input: Input<ThreePhaseCommit<R>>) {
        match input {
            Input::Submit(request) => self.on_request(request),
            Input::Receive { from, message } => self.on_message(from, message),
            Input::Timeout(timer) => self.on_timeout(timer),
            // These inputs never get here, because they do not belong to a transaction.
            Input::Start(_) | Input::Durable(_) => {}
        }
    }
}

/// The existing transaction that `input` refers to, if any.
fn transaction<R: Rules>(input: &Input<ThreePhaseCommit<R>>) -> Option<TransactionId> {
    match input {
        Input::Receive { message, .. } => Some(message.transaction()),
        Input::Timeout(
            Timer::Deadline { transaction }
            | Timer::Resend { transaction }
            | Timer::Suspect { transaction, .. }
            | Timer::Inquire { transaction },
        )
        | Input::Submit(
            Request::Work(transaction)
            | Request::Commit { transaction, .. }
            | Request::Abort(transaction)
            | Request::Abandon(transaction),
        ) => Some(*transaction),
        // `Begin` creates a transaction, but that transaction has no timers to update yet.
        Input::Submit(Request::Begin) | Input::Start(_) | Input::Durable(_) => None,
    }
}

impl<R: Rules> Protocol for ThreePhaseCommit<R> {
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

    fn initial(&self, _me: ProcessId) -> State {
        State::default()
    }

    fn step(
        &self,
        me: ProcessId,
        state: &mut State,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        // Recompute only the affected transaction's timers. Starting affects all transactions.
        let transaction = transaction(&input);
        let is_start = matches!(input, Input::Start(_));
        let timers = |state: &State| match transaction {
            Some(transaction) => state.timers_of(transaction),
            None if is_start => state.timers(),
            None => Vec::new(),
        };
        with_timers(state, timers, input, effects, |state, input, effects| {
            let mut step = Step::new(self, me, state, effects);
            match input {
                Input::Start(durable) => step.start(durable),
                Input::Submit(Request::Begin) => step.begin(),
                // Ignore messages that do not come from another member of the cluster.
                Input::Receive { from, .. } if from.index() >= self.processes() || from == me => {}
                input => {
                    if let Some(transaction) = transaction {
                        step.in_transaction(transaction).on_input(input);
                    }
                }
            }
        });
    }

    fn timers(&self, state: &State) -> Vec<Timer> {
        state.timers()
    }

    fn default_timeout(&self, state: &State, timer: &Timer) -> Option<Durations> {
        Some(CommitTimeouts::default().range(state, timer))
    }

    fn timer_kind(&self, _: &State, timer: &Timer) -> TimerKind {
        match timer {
            Timer::Suspect { process, .. } => TimerKind::Suspects(*process),
            Timer::Deadline { .. } | Timer::Resend { .. } | Timer::Inquire { .. } => {
                TimerKind::Plain
            }
        }
    }

    fn durable(&self, state: &State) -> Durable {
        state.durable()
    }
}
