//! Three-phase commit: atomic commit that does not block, where failures can be told from slowness.
//!
//! *Sources.* D. Skeen: *Nonblocking Commit Protocols*, SIGMOD 1981; P. Bernstein, V. Hadzilacos,
//! N. Goodman: *Concurrency Control and Recovery in Database Systems*, 1987, §7.5, the variant that is followed
//! here: with its termination protocol (TR1–TR4), its election in the order of ids, and its recovery.
//!
//! # One transaction
//!
//! ```text
//! application        coordinator (0)                        participant (1 …)
//! Begin          →   names it, Begun
//! Work           →                                          Working
//! Commit         →   forces Prepared; Prepare to each   →   forces Prepared, votes Yes, is now uncertain
//!                    all Yes: PreCommit to each         →   is now committable, acknowledges
//!                    all acknowledged:
//!                    forces Committed; Commit           →   forces Committed
//! ```
//!
//! A vote No, or a participant that fails before it votes, aborts.
//!
//! # Why it does not block, and what for
//!
//! *No process is committed while another that is operational is uncertain.* So when the coordinator fails, the
//! operational participants can decide among themselves: they elect the one with the smallest id, which asks
//! where all stand; if nobody is committable nobody has committed, and it aborts (TR3), else it makes all
//! committable, and commits (TR4). It costs one more round of messages. And it holds only where a process that
//! is suspected *has* failed: if a timer errs, or the network parts, those who suspect each other decide each
//! on its own, and differently.
//!
//! A process that has failed while it was undecided does not know what the others have done since. When it comes
//! up it asks everybody for the outcome until somebody knows it; to all others its question says that it has
//! failed. Until then it neither coordinates nor is counted. If every process has failed while it was
//! undecided, all ask and nobody knows, and they wait for ever: the book's way out of total failure (who failed last
//! is remembered on disk, and may terminate) is left out.
//!
//! That a suspicion is right is *assumed*, as in the book, and not made sure of here: a time-out must be longer than
//! whatever an operational process may still be waiting for, other processes' time-outs included. Nor is there a
//! time-out for work that is never prepared: as in two-phase commit the application ends what it has begun.
//!
//! Outcomes are kept: a process that comes up may ask for any of them.
//!
//! The modules, in the order in which to read them: [`Rules`] names every decision with its source, [`Message`] and [`State`] are
//! the vocabulary, `phases` is the protocol when no process fails, `termination` when some do, [`Durable`] the contents of disks.

use alloc::string::String;
use alloc::vec::Vec;

use crate::atomic_commit;
use crate::protocol::{Effects, Input, ProcessId, Protocol, Step, TimerKind, with_timers};
use phases::TransactionStep;
use state::InTransaction;

mod display;
mod messages;
mod phases;
mod records;
mod rules;
mod state;
mod termination;

pub use crate::atomic_commit::{
    COORDINATOR, ConfigurationError, Decision, Output, Refusal, Request, TransactionId, Vote,
};
pub use messages::{Message, Timer};
pub use records::{Durable, Record, Remembered};
pub use rules::{Published, Rules, Termination};
pub use state::{Progress, Round, Standing, State, Undecided};

/// Three-phase commit: who takes part, and the rules. Production uses the [`Published`] rules.
#[derive(Clone, Copy, Debug)]
pub struct ThreePhaseCommit<R = Published> {
    participants: u16,
    rules: R,
}

impl ThreePhaseCommit {
    /// A coordinator and `participants` participants, by the published rules.
    ///
    /// # Errors
    ///
    /// If there would be no participant, or more than ids.
    pub fn new(participants: usize) -> Result<Self, ConfigurationError> {
        Self::with_rules(participants, Published)
    }
}

impl<R: Rules> ThreePhaseCommit<R> {
    /// The same by other rules.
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

    /// Restores what the disk holds. A process that was undecided asks all others for the outcome. Work that was not prepared is
    /// lost.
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

    /// The application begins a transaction.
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
            // These concern no transaction.
            Input::Start(_) | Input::Durable(_) => {}
        }
    }
}

/// The transaction of an input, if it concerns a single one.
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
        // It has no timers yet.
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
        // Nobody but whoever comes up changes the timers of more than one transaction.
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
                // Strangers have no say, and get no response.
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
