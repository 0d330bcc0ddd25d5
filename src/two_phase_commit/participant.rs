//! The participant, which executes a transaction, votes, and follows the coordinator's decision.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use super::records::forget_finished;
use super::{
    COORDINATOR, Decision, Durable, Message, Output, Record, Refusal, Request, Rules, Timer,
    TransactionId, TwoPhaseCommit, Vote,
};
use crate::protocol::{Input, Permute, ProcessId, Step};

pub(super) type ParticipantStep<'a, R> = Step<'a, TwoPhaseCommit<R>, &'a mut Participant>;

/// A participant's state: its transactions in progress, and the outcomes that it still remembers.
#[derive(Clone, Default, Eq, Hash, PartialEq, Permute)]
pub struct Participant {
    /// The status of each transaction.
    pub statuses: BTreeMap<TransactionId, Status>,
    /// Outcomes of transactions below this id are forgotten.
    pub watermark: TransactionId,
}

/// The status of a transaction that the participant remembers.
#[derive(Clone, Eq, Hash, PartialEq, Permute)]
pub enum Status {
    /// The application is still executing the transaction. This status is lost in a crash.
    Working,
    /// The participant has voted Yes, and is *in doubt*: it must wait to be told the outcome.
    Prepared {
        /// The other participants to ask for the outcome, in addition to the coordinator.
        peers: BTreeSet<ProcessId>,
    },
    /// Committed.
    Committed,
    /// Aborted.
    Aborted,
}

/// A transaction's state at a participant. Unlike [`Status`], it covers unknown transactions.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Standing {
    /// The participant never saw the transaction, or has abandoned it or lost it in a crash.
    Unknown,
    /// The transaction is unknown and below the watermark, so its outcome may have been forgotten.
    Retired,
    /// The application is still executing the transaction.
    Working,
    /// The participant has voted Yes, and does not know the outcome yet.
    Prepared,
    /// Committed.
    Committed,
    /// Aborted.
    Aborted,
}

impl Status {
    /// Whether the outcome is known.
    pub fn is_finished(&self) -> bool {
        matches!(self, Status::Committed | Status::Aborted)
    }
}

impl Participant {
    pub(super) fn timers(&self) -> Vec<Timer> {
        let transactions = self.statuses.keys();
        transactions
            .filter_map(|&transaction| self.timer_of(transaction))
            .collect()
    }

    /// The transaction's inquiry timer, which runs only while the participant is in doubt.
    pub(super) fn timer_of(&self, transaction: TransactionId) -> Option<Timer> {
        let status = self.statuses.get(&transaction)?;
        matches!(status, Status::Prepared { .. }).then_some(Timer::Inquire(transaction))
    }

    pub(super) fn durable(&self) -> Durable {
        let mut statuses = self.statuses.clone();
        statuses.retain(|_, status| *status != Status::Working);
        Durable {
            statuses,
            watermark: self.watermark,
            ..Durable::default()
        }
    }
}

impl<R: Rules> ParticipantStep<'_, R> {
    pub(super) fn on_input(&mut self, input: Input<TwoPhaseCommit<R>>) {
        match input {
            Input::Start(durable) => self.start(durable),
            Input::Submit(request) => self.on_request(request),
            Input::Receive { from, message } => self.on_message(from, message),
            Input::Timeout(Timer::Inquire(transaction)) => self.inquire(transaction),
            // A participant never sets these timers, and never asks for `Input::Durable`.
            Input::Timeout(Timer::Deadline(_) | Timer::Resend(_)) | Input::Durable(_) => {}
        }
    }

    fn on_request(&mut self, request: Request) {
        let (transaction, refusal) = match request {
            Request::Work(transaction) => return self.work(transaction),
            Request::Abort(transaction) => match self.standing(transaction) {
                Standing::Working => return self.abort_alone(transaction),
                standing => (transaction, refusal(standing)),
            },
            Request::Abandon(transaction) => match self.standing(transaction) {
                Standing::Working => return self.abandon(transaction),
                standing => (transaction, refusal(standing)),
            },
            Request::Begin => (TransactionId::default(), Refusal::Role),
            Request::Commit { transaction, .. } => (transaction, Refusal::Role),
        };
        self.emit(Output::Refused(transaction, refusal));
    }

    fn on_message(&mut self, from: ProcessId, message: Message) {
        match message {
            Message::Prepare {
                transaction,
                peers,
                retired_below,
            } if from == COORDINATOR => {
                // This transaction is still in progress, so a valid watermark cannot exceed its id.
                self.retire(retired_below.min(transaction));
                self.on_prepare(transaction, peers);
            }
            Message::Decision {
                transaction,
                decision,
            } => self.on_decision(transaction, decision),
            Message::Inquire { transaction } if self.protocol.is_participant(from) => {
                self.on_peer_inquire(from, transaction);
            }
            // No correct process sends these messages: the sender or the receiver has the wrong
            // role.
            Message::Prepare { .. }
            | Message::Inquire { .. }
            | Message::Vote { .. }
            | Message::Acknowledge { .. } => {}
        }
    }

    fn standing(&self, transaction: TransactionId) -> Standing {
        let Participant {
            statuses,
            watermark,
        } = &*self.state;
        match statuses.get(&transaction) {
            Some(Status::Working) => Standing::Working,
            Some(Status::Prepared { .. }) => Standing::Prepared,
            Some(Status::Committed) => Standing::Committed,
            Some(Status::Aborted) => Standing::Aborted,
            None if self.protocol.rules.retired(transaction, *watermark) => Standing::Retired,
            None => Standing::Unknown,
        }
    }

    /// Recovers the prepared and finished transactions from disk, and reports them to the
    /// application. Transactions that were not yet prepared are lost.
    fn start(&mut self, durable: Durable) {
        self.state.watermark = durable.watermark;
        self.state.statuses = durable.statuses;
        for (&transaction, status) in &self.state.statuses {
            self.effects.emit(match status {
                Status::Prepared { .. } => Output::Prepared(transaction),
                Status::Committed => Output::Decided(transaction, Decision::Commit),
                Status::Aborted => Output::Decided(transaction, Decision::Abort),
                // This status is never written to disk.
                Status::Working => continue,
            });
        }
    }

    /// The application begins to work on a transaction.
    fn work(&mut self, transaction: TransactionId) {
        let output = match self.standing(transaction) {
            Standing::Unknown | Standing::Working => {
                let statuses = &mut self.state.statuses;
                statuses.insert(transaction, Status::Working);
                Output::Working(transaction)
            }
            standing => Output::Refused(transaction, refusal(standing)),
        };
        self.emit(output);
    }

    /// Votes on the transaction, after forcing a Prepared record for Yes or an Aborted one for No.
    fn on_prepare(&mut self, transaction: TransactionId, peers: BTreeSet<ProcessId>) {
        let standing = self.standing(transaction);
        let Some(vote) = self.protocol.rules.vote(standing) else {
            return;
        };
        match vote {
            Vote::Yes if standing != Standing::Prepared => {
                self.write(Record::Prepared {
                    transaction,
                    peers: peers.clone(),
                });
                self.emit(Output::Prepared(transaction));
                let statuses = &mut self.state.statuses;
                statuses.insert(transaction, Status::Prepared { peers });
            }
            Vote::No if standing != Standing::Aborted => self.abort_alone(transaction),
            // The record for this vote has already been written.
            Vote::Yes | Vote::No => {}
        }
        self.send(COORDINATOR, Message::Vote { transaction, vote });
    }

    /// Applies the outcome that the coordinator or a peer reports.
    fn on_decision(&mut self, transaction: TransactionId, decision: Decision) {
        match (decision, self.standing(transaction)) {
            (Decision::Commit, Standing::Prepared) => {
                self.write(Record::Committed { transaction });
                self.send(COORDINATOR, Message::Acknowledge { transaction });
                self.finish(transaction, decision);
            }
            // Acknowledge a duplicate Commit, because the first acknowledgement may have been lost.
            (Decision::Commit, Standing::Committed | Standing::Retired) => {
                self.send(COORDINATOR, Message::Acknowledge { transaction });
            }
            // The record need not be forced, because losing it is harmless. After a crash, a
            // prepared participant asks for the outcome again, and an unprepared participant
            // forgets the transaction.
            (Decision::Abort, Standing::Prepared | Standing::Working) => {
                self.write(Record::Aborted { transaction });
                self.finish(transaction, decision);
            }
            // Ignore an Abort if there is nothing to abort. Ignore a Commit if this participant has
            // not voted Yes, because a correct coordinator cannot commit without that vote.
            (
                Decision::Abort,
                Standing::Unknown | Standing::Retired | Standing::Committed | Standing::Aborted,
            )
            | (Decision::Commit, Standing::Unknown | Standing::Working | Standing::Aborted) => {}
        }
    }

    /// Asks the coordinator and any peers for the outcome of a transaction in doubt.
    fn inquire(&mut self, transaction: TransactionId) {
        let Some(Status::Prepared { peers }) = self.state.statuses.get(&transaction) else {
            return;
        };
        if let Some(decision) = self.protocol.rules.in_doubt(peers.len()) {
            return self.on_decision(transaction, decision);
        }
        let asked = core::iter::once(COORDINATOR).chain(peers.iter().copied());
        self.effects
            .send_all(asked, &Message::Inquire { transaction });
    }

    /// Responds to a peer that asks for the outcome (cooperative termination). If this participant
    /// has not voted yet, it first aborts and forces the abort to disk.
    fn on_peer_inquire(&mut self, peer: ProcessId, transaction: TransactionId) {
        let standing = self.standing(transaction);
        // Without cooperative termination, do not report a forgotten transaction as aborted: it may
        // have committed. The peer may have prepared before the setting was turned off.
        if standing == Standing::Retired && !self.protocol.cooperative {
            return;
        }
        let Some(decision) = self.protocol.rules.answer_peer(standing) else {
            return;
        };
        if matches!(standing, Standing::Unknown | Standing::Working) {
            self.abort_alone(transaction);
        }
        let outcome = Message::Decision {
            transaction,
            decision,
        };
        self.send(peer, outcome);
    }

    /// Aborts unilaterally.
    fn abort_alone(&mut self, transaction: TransactionId) {
        let record = Record::Aborted { transaction };
        if self.protocol.rules.forces_own_abort() {
            self.persist(record);
        } else {
            self.append(record);
        }
        self.finish(transaction, Decision::Abort);
    }

    /// Discards the transaction without a record, because the application will never prepare it.
    fn abandon(&mut self, transaction: TransactionId) {
        self.state.statuses.remove(&transaction);
        self.emit(Output::Decided(transaction, Decision::Abort));
    }

    fn finish(&mut self, transaction: TransactionId, decision: Decision) {
        self.emit(Output::Decided(transaction, decision));
        let status = match decision {
            Decision::Commit => Status::Committed,
            Decision::Abort => Status::Aborted,
        };
        self.state.statuses.insert(transaction, status);
    }

    /// Forgets the outcomes of transactions with ids less than `below`, and raises the watermark to
    /// that id. If there is nothing to forget, the watermark stays unchanged, which saves a write.
    fn retire(&mut self, below: TransactionId) {
        let below = below.max(self.state.watermark);
        let mut older = self.state.statuses.range(..below);
        if older.any(|(_, status)| status.is_finished()) {
            self.write(Record::Retired { below });
            forget_finished(&mut self.state.statuses, below);
            self.state.watermark = below;
        }
    }
}

fn refusal(standing: Standing) -> Refusal {
    match standing {
        Standing::Unknown | Standing::Working => Refusal::Unknown,
        Standing::Prepared => Refusal::Prepared,
        Standing::Retired | Standing::Committed | Standing::Aborted => Refusal::Finished,
    }
}
