//! The three phases, when no process fails (Bernstein, Hadzilacos, Goodman 1987, §7.5).
//!
//! ```text
//!                 votes Yes                PreCommit                 Commit
//! participant     working ─────▶ uncertain ─────────▶ committable ─────────▶ committed
//!                    │               │
//!                    └── votes No ───┴── Abort ──▶ aborted
//!
//! phase              1: votes        2: acknowledgements     3: the decision
//! ```
//!
//! The coordinator is one phase ahead of the participants. The second phase ensures that no process
//! commits while an operational process is uncertain. [`termination`](super::termination) relies on
//! this invariant.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use super::state::{InTransaction, everybody};
use super::{
    COORDINATOR, Decision, Message, Output, Progress, Record, Refusal, Request, Round, Rules,
    Standing, ThreePhaseCommit, Timer, TransactionId, Undecided, Vote,
};
use crate::protocol::{ProcessId, Step};

/// The context in which a process handles one input for a single transaction.
pub(super) type TransactionStep<'a, R> = Step<'a, ThreePhaseCommit<R>, InTransaction<'a>>;

impl<R: Rules> TransactionStep<'_, R> {
    pub(super) fn on_request(&mut self, request: Request) {
        let is_coordinator = self.me == COORDINATOR;
        match request {
            Request::Commit { participants, .. } if is_coordinator => {
                self.on_commit_request(participants);
            }
            Request::Work(_) if !is_coordinator => match self.state.standing() {
                Standing::Unknown | Standing::Working => {
                    self.state.set(Progress::Working);
                    self.emit(Output::Working(self.state.id));
                }
                _ => self.refuse(),
            },
            Request::Abort(_) => match self.state.progress() {
                Some(Progress::Working) => self.settle(Decision::Abort),
                Some(Progress::Undecided(Undecided {
                    round: Some(Round::Votes { .. }),
                    ..
                })) => self.decide(Decision::Abort),
                _ => self.refuse(),
            },
            Request::Abandon(transaction) => match self.state.progress() {
                Some(Progress::Working) => {
                    self.state.forget();
                    self.emit(Output::Decided(transaction, Decision::Abort));
                }
                _ => self.refuse(),
            },
            Request::Begin | Request::Commit { .. } | Request::Work(_) => {
                self.emit(Output::Refused(self.state.id, Refusal::Role));
            }
        }
    }

    pub(super) fn on_message(&mut self, from: ProcessId, message: Message) {
        // Ignore senders that do not take part in this transaction.
        if let Some(
            Progress::Undecided(Undecided { participants, .. })
            | Progress::Recovering { participants },
        ) = self.state.progress()
            && !everybody(participants).any(|process| process == from)
        {
            return;
        }
        match message {
            Message::Prepare { participants, .. } => self.on_prepare(from, participants),
            Message::Vote { vote, .. } => self.on_vote(from, vote),
            Message::PreCommit { .. } => self.on_pre_commit(from),
            Message::Acknowledge { .. } => self.on_acknowledge(from),
            Message::Decision { decision, .. } => self.on_decision(decision),
            Message::Elected { .. } => self.on_elected(from),
            Message::StateRequest { .. } => self.on_state_request(from),
            Message::StateReport { standing, .. } => self.on_state_report(from, standing),
            Message::Inquire { .. } => self.on_inquire(from),
        }
    }

    pub(super) fn on_timeout(&mut self, timer: Timer) {
        match timer {
            Timer::Deadline { .. } => self.on_deadline(),
            Timer::Resend { .. } => self.resend(),
            Timer::Suspect { process, .. } => self.on_failure(process),
            Timer::Inquire { .. } => self.inquire(),
        }
    }

    /// Begins the first phase. If the transaction is already decided, outputs the decision again.
    fn on_commit_request(&mut self, participants: BTreeSet<ProcessId>) {
        let transaction = self.state.id;
        match self.state.standing() {
            Standing::Working => {}
            Standing::Unknown => return self.refuse(),
            Standing::Uncertain | Standing::Committable | Standing::Recovering => return,
            Standing::Committed => {
                return self.emit(Output::Decided(transaction, Decision::Commit));
            }
            Standing::Aborted => {
                return self.emit(Output::Decided(transaction, Decision::Abort));
            }
        }
        if participants.is_empty() || !self.are_participants(&participants) {
            return self.emit(Output::Refused(transaction, Refusal::Participants));
        }
        self.persist(Record::Prepared {
            transaction,
            participants: participants.clone(),
        });
        let prepare = Message::Prepare {
            transaction,
            participants: participants.clone(),
        };
        self.send_all(participants.iter().copied(), &prepare);
        let yes = BTreeSet::new();
        let undecided = Undecided::new(participants, Some(Round::Votes { yes }));
        self.state.set(Progress::Undecided(undecided));
    }

    /// Votes on the transaction, after forcing a Prepared record for Yes or an Aborted one for No.
    fn on_prepare(&mut self, from: ProcessId, participants: BTreeSet<ProcessId>) {
        let is_asked = from == COORDINATOR && participants.contains(&self.me);
        if !is_asked || !self.are_participants(&participants) {
            return;
        }
        let transaction = self.state.id;
        let Some(vote) = self.protocol.rules.vote(self.state.standing()) else {
            return;
        };
        match (vote, self.state.progress()) {
            // The participant repeats its Yes, unless it now follows another coordinator.
            (Vote::Yes, Some(Progress::Undecided(undecided))) => {
                if undecided.coordinator != COORDINATOR {
                    return;
                }
            }
            (Vote::Yes, _) => {
                self.persist(Record::Prepared {
                    transaction,
                    participants: participants.clone(),
                });
                self.emit(Output::Prepared(transaction));
                let undecided = Undecided::new(participants, None);
                self.state.set(Progress::Undecided(undecided));
            }
            (Vote::No, Some(Progress::Aborted)) => {}
            (Vote::No, _) => self.settle(Decision::Abort),
        }
        self.send(COORDINATOR, Message::Vote { transaction, vote });
    }

    fn on_vote(&mut self, from: ProcessId, vote: Vote) {
        let Some(Undecided {
            round: Some(Round::Votes { yes }),
            participants,
            failed,
            ..
        }) = self.state.undecided()
        else {
            return;
        };
        if !participants.contains(&from) {
            return;
        }
        match vote {
            Vote::Yes => {
                yes.insert(from);
                let (yes, participants) = (yes.len(), participants.len());
                if self.protocol.rules.pre_commits(yes, participants) {
                    self.pre_commit();
                }
            }
            Vote::No => {
                // The sender has already aborted. Mark it as failed so that `decide` skips it.
                failed.insert(from);
                self.decide(Decision::Abort);
            }
        }
    }

    /// Stops waiting for votes. Aborting is safe, because no process is committable yet.
    pub(super) fn on_deadline(&mut self) {
        if let Some(undecided) = self.state.undecided()
            && let Some(Round::Votes { yes }) = &undecided.round
        {
            let (yes, participants) = (yes.len(), undecided.participants.len());
            self.decide(self.protocol.rules.deadline(yes, participants));
        }
    }

    /// Begins the second phase, in a normal run or during termination. The coordinator becomes
    /// committable, and sends PreCommit to the uncertain processes.
    pub(super) fn pre_commit(&mut self) {
        let transaction = self.state.id;
        let Some(undecided) = self.state.undecided() else {
            return;
        };
        let mut from = BTreeSet::from([self.me]);
        if let Some(Round::Reports { reports }) = &undecided.round {
            let committable = reports.iter().filter(|(_, s)| **s == Standing::Committable);
            from.extend(committable.map(|(&process, _)| process));
        }
        undecided.is_committable = true;
        undecided.round = Some(Round::Acknowledgements { from });
        let pre_commit = Message::PreCommit { transaction };
        self.effects.send_all(undecided.awaited(), &pre_commit);
        self.check_acknowledgements();
    }

    /// Becomes committable and acknowledges, unless the sender is considered to have failed.
    fn on_pre_commit(&mut self, from: ProcessId) {
        let transaction = self.state.id;
        let Some(undecided) = self.state.undecided() else {
            let standing = self.state.standing();
            if matches!(standing, Standing::Committed | Standing::Aborted) {
                self.send_outcome(from);
            }
            return;
        };
        if self.protocol.rules.follows(!undecided.is_operational(from)) {
            undecided.follow(from);
            undecided.is_committable = true;
            self.send(from, Message::Acknowledge { transaction });
        }
    }

    fn on_acknowledge(&mut self, from: ProcessId) {
        if let Some(undecided) = self.state.undecided()
            && undecided.is_operational(from)
            && let Some(Round::Acknowledgements { from: all }) = &mut undecided.round
        {
            all.insert(from);
            self.check_acknowledgements();
        }
    }

    /// Commits if all other operational processes have acknowledged PreCommit.
    pub(super) fn check_acknowledgements(&mut self) {
        let me = self.me;
        let Some(undecided) = self.state.undecided() else {
            return;
        };
        let Some(Round::Acknowledgements { from }) = &undecided.round else {
            return;
        };
        let others = || undecided.operational().filter(|&process| process != me);
        let acknowledged = others().filter(|process| from.contains(process)).count();
        if self.protocol.rules.commits(acknowledged, others().count()) {
            self.decide(Decision::Commit);
        }
    }

    /// Forces the coordinator's decision to disk, and sends it to the other operational processes.
    pub(super) fn decide(&mut self, decision: Decision) {
        let (me, transaction) = (self.me, self.state.id);
        let Some(undecided) = self.state.undecided() else {
            return;
        };
        let informed: Vec<ProcessId> = undecided.operational().filter(|p| *p != me).collect();
        self.settle(decision);
        self.send_all(informed, &decided(transaction, decision));
    }

    /// Forces the decision to disk and outputs it, without sending messages.
    ///
    /// Even an abort is forced. If a crash erased the abort, the participant might redo the work
    /// and vote Yes on a delayed Prepare.
    pub(super) fn settle(&mut self, decision: Decision) {
        self.persist(record(self.state.id, decision));
        self.finish(decision);
    }

    /// Adopts the outcome that another process reports.
    ///
    /// An abort need not be forced to disk. After a crash, a prepared process asks for the outcome
    /// again, and an unprepared process forgets the transaction.
    fn on_decision(&mut self, decision: Decision) {
        let standing = self.state.standing();
        // Ignore the message: no other process can decide before the coordinator requests votes.
        if self.me == COORDINATOR && standing == Standing::Working {
            return;
        }
        match (decision, standing) {
            (
                Decision::Commit,
                Standing::Uncertain | Standing::Committable | Standing::Recovering,
            ) => self.settle(decision),
            (
                Decision::Abort,
                Standing::Working
                | Standing::Uncertain
                | Standing::Committable
                | Standing::Recovering,
            ) => {
                self.append(record(self.state.id, decision));
                self.finish(decision);
            }
            // Ignore decisions on finished or unknown transactions. Also ignore a Commit if this
            // process has not voted Yes, because no correct process commits without that vote.
            _ => {}
        }
    }

    fn finish(&mut self, decision: Decision) {
        self.emit(Output::Decided(self.state.id, decision));
        self.state.set(match decision {
            Decision::Commit => Progress::Committed,
            Decision::Abort => Progress::Aborted,
        });
    }

    fn are_participants(&self, processes: &BTreeSet<ProcessId>) -> bool {
        let mut processes = processes.iter();
        processes.all(|&process| self.protocol.is_participant(process))
    }

    fn refuse(&mut self) {
        let refusal = match self.state.standing() {
            Standing::Unknown | Standing::Working => Refusal::Unknown,
            Standing::Uncertain | Standing::Committable | Standing::Recovering => Refusal::Prepared,
            Standing::Committed | Standing::Aborted => Refusal::Finished,
        };
        self.emit(Output::Refused(self.state.id, refusal));
    }
}

fn record(transaction: TransactionId, decision: Decision) -> Record {
    match decision {
        Decision::Commit => Record::Committed { transaction },
        Decision::Abort => Record::Aborted { transaction },
    }
}

pub(super) fn decided(transaction: TransactionId, decision: Decision) -> Message {
    Message::Decision {
        transaction,
        decision,
    }
}
