//! The coordinator, which collects votes, decides, and resends a commit until it is acknowledged.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use super::{
    Decision, Durable, Message, Output, Record, Refusal, Request, Rules, Timer, TransactionId,
    TwoPhaseCommit, Vote,
};
use crate::protocol::{Input, Permute, ProcessId, Step};

pub(super) type CoordinatorStep<'a, R> = Step<'a, TwoPhaseCommit<R>, &'a mut Coordinator>;

/// The coordinator's state. It forgets an aborted transaction immediately, and a committed one when
/// all participants have acknowledged the commit.
#[derive(Clone, Default, Eq, Hash, PartialEq, Permute)]
pub struct Coordinator {
    /// The epoch of new transaction ids: the number of times that the coordinator has started.
    pub epoch: u64,
    /// The number of transactions begun in this epoch.
    pub begun: u64,
    /// The progress of each transaction.
    pub transactions: BTreeMap<TransactionId, Progress>,
}

/// A transaction's progress at the coordinator.
#[derive(Clone, Eq, Hash, PartialEq, Permute)]
pub enum Progress {
    /// The application is still executing the transaction at the participants.
    Working,
    /// The first phase: the coordinator is collecting votes.
    Voting {
        /// The participants.
        participants: BTreeSet<ProcessId>,
        /// The participants that have voted Yes.
        yes: BTreeSet<ProcessId>,
    },
    /// The second phase: the decision is commit, and the coordinator is collecting
    /// acknowledgements.
    Committed {
        /// The participants.
        participants: BTreeSet<ProcessId>,
        /// The participants that have not acknowledged the commit yet.
        unacknowledged: BTreeSet<ProcessId>,
    },
}

/// A transaction's phase at the coordinator: [`Progress`] without the participants.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Phase {
    /// The application is still executing the transaction at the participants.
    Working,
    /// The first phase: the coordinator is collecting votes.
    Voting,
    /// The second phase: the coordinator is collecting acknowledgements.
    Committed,
}

impl Progress {
    /// Returns the transaction's current phase.
    pub fn phase(&self) -> Phase {
        match self {
            Progress::Working => Phase::Working,
            Progress::Voting { .. } => Phase::Voting,
            Progress::Committed { .. } => Phase::Committed,
        }
    }
}

impl Coordinator {
    pub(super) fn timers(&self) -> Vec<Timer> {
        let transactions = self.transactions.keys();
        transactions
            .filter_map(|&transaction| self.timer_of(transaction))
            .collect()
    }

    pub(super) fn timer_of(&self, transaction: TransactionId) -> Option<Timer> {
        Some(match self.phase(transaction)? {
            Phase::Working | Phase::Voting => Timer::Deadline(transaction),
            Phase::Committed => Timer::Resend(transaction),
        })
    }

    pub(super) fn durable(&self) -> Durable {
        let committed = |(&transaction, progress): (&TransactionId, &Progress)| match progress {
            Progress::Committed { participants, .. } => Some((transaction, participants.clone())),
            Progress::Working | Progress::Voting { .. } => None,
        };
        Durable {
            epoch: self.epoch,
            committed: self.transactions.iter().filter_map(committed).collect(),
            ..Durable::default()
        }
    }

    /// The id of the next transaction.
    pub(super) fn next(&self) -> TransactionId {
        TransactionId {
            epoch: self.epoch,
            number: self.begun + 1,
        }
    }

    /// Returns the id below which `participant` may forget all outcomes. The result stays valid,
    /// because new transactions always get higher ids.
    fn watermark(&self, participant: ProcessId, keeps_for_peers: bool) -> TransactionId {
        let oldest = self
            .transactions
            .iter()
            .find(|(_, progress)| match progress {
                Progress::Working | Progress::Voting { .. } => true,
                Progress::Committed { unacknowledged, .. } => {
                    keeps_for_peers || unacknowledged.contains(&participant)
                }
            });
        oldest.map_or(self.next(), |(&transaction, _)| transaction)
    }

    fn phase(&self, transaction: TransactionId) -> Option<Phase> {
        self.transactions.get(&transaction).map(Progress::phase)
    }
}

impl<R: Rules> CoordinatorStep<'_, R> {
    pub(super) fn on_input(&mut self, input: Input<TwoPhaseCommit<R>>) {
        match input {
            Input::Start(durable) => self.start(durable),
            Input::Submit(request) => self.on_request(request),
            Input::Receive { from, message } => self.on_message(from, message),
            Input::Timeout(Timer::Deadline(transaction)) => self.on_deadline(transaction),
            Input::Timeout(Timer::Resend(transaction)) => self.resend_commit(transaction),
            // The coordinator never sets this timer, and never asks for `Input::Durable`.
            Input::Timeout(Timer::Inquire(_)) | Input::Durable(_) => {}
        }
    }

    fn on_request(&mut self, request: Request) {
        match request {
            Request::Begin => self.begin(),
            Request::Commit {
                transaction,
                participants,
            } => self.on_commit_request(transaction, participants),
            // These requests are equivalent here, because the coordinator never logs an abort.
            Request::Abort(transaction) | Request::Abandon(transaction) => {
                match self.state.phase(transaction) {
                    Some(Phase::Working | Phase::Voting) => self.abort(transaction, None),
                    Some(Phase::Committed) => self.refuse(transaction, Refusal::Finished),
                    None => self.refuse(transaction, Refusal::Unknown),
                }
            }
            Request::Work(transaction) => self.refuse(transaction, Refusal::Role),
        }
    }

    fn on_message(&mut self, from: ProcessId, message: Message) {
        match message {
            Message::Vote { transaction, vote } => self.on_vote(from, transaction, vote),
            Message::Acknowledge { transaction } => self.on_acknowledge(from, transaction),
            Message::Inquire { transaction } => self.on_inquire(from, transaction),
            // Correct processes send these messages only to participants.
            Message::Prepare { .. } | Message::Decision { .. } => {}
        }
    }

    /// Begins a new epoch, and resumes the second phase of each unfinished commit in the log. Every
    /// other transaction is forgotten, which aborts it (presumed abort).
    fn start(&mut self, durable: Durable) {
        let epoch = self.protocol.rules.epoch(durable.epoch);
        self.state.epoch = epoch;
        self.write(Record::Started { epoch });
        for (transaction, participants) in durable.committed {
            self.emit(Output::Decided(transaction, Decision::Commit));
            self.await_acknowledgements(transaction, participants);
        }
    }

    fn begin(&mut self) {
        let transaction = self.state.next();
        self.state.begun += 1;
        let transactions = &mut self.state.transactions;
        transactions.insert(transaction, Progress::Working);
        self.emit(Output::Begun(transaction));
    }

    /// Begins the first phase. If the transaction is already committed, outputs the decision again.
    fn on_commit_request(&mut self, transaction: TransactionId, participants: BTreeSet<ProcessId>) {
        match self.state.phase(transaction) {
            Some(Phase::Working) => {}
            Some(Phase::Voting) => return,
            Some(Phase::Committed) => {
                return self.emit(Output::Decided(transaction, Decision::Commit));
            }
            None => return self.refuse(transaction, Refusal::Unknown),
        }
        let protocol = self.protocol;
        if participants.is_empty() || !participants.iter().all(|&p| protocol.is_participant(p)) {
            return self.refuse(transaction, Refusal::Participants);
        }
        let keeps_for_peers = protocol.rules.keeps_for_peers(protocol.cooperative);
        for &participant in &participants {
            let mut peers = BTreeSet::new();
            if protocol.cooperative {
                peers.clone_from(&participants);
                peers.remove(&participant);
            }
            let prepare = Message::Prepare {
                transaction,
                peers,
                retired_below: self.state.watermark(participant, keeps_for_peers),
            };
            self.send(participant, prepare);
        }
        // Restart the deadline, which now applies to the votes instead of the work.
        self.set_timer(Timer::Deadline(transaction));
        let yes = BTreeSet::new();
        let progress = Progress::Voting { participants, yes };
        self.state.transactions.insert(transaction, progress);
    }

    fn on_vote(&mut self, from: ProcessId, transaction: TransactionId, vote: Vote) {
        // Ignore late votes, and votes from processes outside the transaction.
        let Some(Progress::Voting { participants, yes }) =
            self.state.transactions.get_mut(&transaction)
        else {
            return;
        };
        if !participants.contains(&from) {
            return;
        }
        match vote {
            Vote::Yes => {
                yes.insert(from);
                if self.protocol.rules.commits(yes.len(), participants.len()) {
                    let participants = core::mem::take(participants);
                    self.commit(transaction, participants);
                }
            }
            Vote::No => self.abort(transaction, Some(from)),
        }
    }

    /// Handles a timeout while waiting for the application's commit request or for the votes.
    fn on_deadline(&mut self, transaction: TransactionId) {
        match self.state.transactions.get_mut(&transaction) {
            Some(Progress::Voting { participants, yes })
                if self.protocol.rules.deadline(yes.len(), participants.len())
                    == Decision::Commit =>
            {
                let participants = core::mem::take(participants);
                self.commit(transaction, participants);
            }
            Some(Progress::Working | Progress::Voting { .. }) => self.abort(transaction, None),
            Some(Progress::Committed { .. }) | None => {}
        }
    }

    /// Records an acknowledgement, and forgets the transaction once all have arrived.
    fn on_acknowledge(&mut self, from: ProcessId, transaction: TransactionId) {
        let Some(Progress::Committed { unacknowledged, .. }) =
            self.state.transactions.get_mut(&transaction)
        else {
            return;
        };
        unacknowledged.remove(&from);
        if self.protocol.rules.forgets(unacknowledged.len()) {
            self.state.transactions.remove(&transaction);
            self.write(Record::End { transaction });
        }
    }

    /// Answers a participant's inquiry with the outcome, unless the transaction is still undecided.
    fn on_inquire(&mut self, from: ProcessId, transaction: TransactionId) {
        let phase = self.state.phase(transaction);
        if let Some(decision) = self.protocol.rules.answer(phase) {
            self.send(from, decided(transaction, decision));
        }
    }

    /// Aborts and forgets the transaction without writing a record (presumed abort). Participants
    /// that may be in doubt are notified, so that they need not inquire.
    fn abort(&mut self, transaction: TransactionId, voted_no: Option<ProcessId>) {
        let progress = self.state.transactions.remove(&transaction);
        if let Some(Progress::Voting { participants, .. }) = progress {
            let informed = participants.into_iter().filter(|&p| Some(p) != voted_no);
            self.send_all(informed, &decided(transaction, Decision::Abort));
        }
        self.emit(Output::Decided(transaction, Decision::Abort));
    }

    /// Commits by forcing a Commit record. No process learns the decision before it is durable.
    fn commit(&mut self, transaction: TransactionId, participants: BTreeSet<ProcessId>) {
        self.write(Record::Commit {
            transaction,
            participants: participants.clone(),
        });
        let message = decided(transaction, Decision::Commit);
        self.send_all(participants.iter().copied(), &message);
        self.emit(Output::Decided(transaction, Decision::Commit));
        self.await_acknowledgements(transaction, participants);
    }

    fn await_acknowledgements(
        &mut self,
        transaction: TransactionId,
        participants: BTreeSet<ProcessId>,
    ) {
        let unacknowledged = participants.clone();
        let progress = Progress::Committed {
            participants,
            unacknowledged,
        };
        self.state.transactions.insert(transaction, progress);
    }

    /// Resends Commit to the participants that have not acknowledged it yet.
    fn resend_commit(&mut self, transaction: TransactionId) {
        if let Some(Progress::Committed { unacknowledged, .. }) =
            self.state.transactions.get(&transaction)
        {
            let message = decided(transaction, Decision::Commit);
            self.effects
                .send_all(unacknowledged.iter().copied(), &message);
        }
    }

    fn refuse(&mut self, transaction: TransactionId, refusal: Refusal) {
        self.emit(Output::Refused(transaction, refusal));
    }
}

fn decided(transaction: TransactionId, decision: Decision) -> Message {
    Message::Decision {
        transaction,
        decision,
    }
}
