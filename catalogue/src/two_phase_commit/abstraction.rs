//! Maps the steps of two-phase commit to the actions of [`TWO_PHASE_COMMIT`].

use itertools::iproduct;
use quorate::protocol::ProcessId;
use quorate::two_phase_commit::{
    COORDINATOR, Decision, Durable, Message, Output, Record, Status, TransactionId, Vote,
};
use quorate_proofs::{Element, Evaluator, TWO_PHASE_COMMIT};
use quorate_system::refinement::{AbstractState, Abstraction};
use quorate_system::{Envelope, Event, Process};

use super::properties::AnyTwoPhaseCommit;
use crate::refinable::{evaluator, number};

/// The refinement mapping from the two-phase commit code to its specification. The model of the
/// sharded ledger uses this mapping too, because the ledger runs two-phase commit.
pub(crate) struct Mapping {
    evaluator: Evaluator,
    participants: u16,
    /// The maximum number of transactions that the coordinator begins between two restarts.
    transactions: u8,
}

/// What an event in the implementation, such as a disk write, means in the specification.
pub(crate) enum Meaning {
    /// A client begins a transaction in which every participant takes part.
    EnlistsAll(TransactionId),
    Enlists(ProcessId, TransactionId),
    RequestsCommit(TransactionId),
    Abandons(TransactionId),
    /// The process has decided, or has sent a message that implies the decision.
    Decides(ProcessId, TransactionId, Decision),
    VotesYes(ProcessId, TransactionId),
    SendsAbort(Envelope<TransactionId>),
    /// The coordinator boots. The field is its epoch: the number of times that it has booted.
    Starts(u64),
}

impl Meaning {
    /// The abstract event that occurs when `record` becomes durable.
    pub fn of_record(process: ProcessId, record: &Record) -> Option<Self> {
        Some(match *record {
            Record::Started { epoch } => Self::Starts(epoch),
            Record::Prepared { transaction, .. } => Self::VotesYes(process, transaction),
            Record::Commit { transaction, .. } | Record::Committed { transaction } => {
                Self::Decides(process, transaction, Decision::Commit)
            }
            Record::Aborted { transaction } => Self::Decides(process, transaction, Decision::Abort),
            Record::End { .. } | Record::Retired { .. } => return None,
        })
    }

    /// The abstract event that occurs when `message` is sent.
    pub fn of_message(from: ProcessId, to: ProcessId, message: &Message) -> Option<Self> {
        let transaction = message.transaction();
        Some(match message {
            Message::Prepare { .. } => Self::RequestsCommit(transaction),
            Message::Vote {
                vote: Vote::Yes, ..
            } => Self::VotesYes(from, transaction),
            Message::Decision {
                decision: Decision::Abort,
                ..
            } => {
                let message = transaction;
                Self::SendsAbort(Envelope { from, to, message })
            }
            Message::Decision { .. } | Message::Acknowledge { .. } => {
                Self::Decides(from, transaction, Decision::Commit)
            }
            // Sending a No vote maps to no action. The specification needs no such message, because
            // its coordinator may abort an uncommitted transaction at any time.
            Message::Vote { .. } | Message::Inquire { .. } => return None,
        })
    }
}

fn meaning<P: AnyTwoPhaseCommit>(event: &Event<P>) -> Option<Meaning> {
    match *event {
        Event::Durable(process, ref record) => Meaning::of_record(process, record),
        Event::Sent(ref sent, _) => Meaning::of_message(sent.from, sent.to, &sent.message),
        Event::Told(_, Output::Begun(of)) => Some(Meaning::EnlistsAll(of)),
        Event::Told(process, Output::Prepared(of)) => Some(Meaning::VotesYes(process, of)),
        Event::Told(process, Output::Decided(of, decision)) => {
            Some(Meaning::Decides(process, of, decision))
        }
        _ => None,
    }
}

/// Packs a transaction id into one number. The low 8 bits suffice for `transaction.number`, because
/// a model has fewer than 256 transactions.
fn element(transaction: TransactionId) -> Element {
    number(transaction.epoch << 8 | transaction.number)
}

fn transaction(element: Element) -> TransactionId {
    let (epoch, number) = ((element >> 8).into(), (element & 0xff).into());
    TransactionId { epoch, number }
}

/// Aborts a transaction that the coordinator has forgotten, unless it was committed.
fn presume_abort(state: &mut AbstractState<'_>, transaction: TransactionId) {
    if !state.has("coordinator_committed", &[element(transaction)]) {
        state.perform("decide_abort", &[element(transaction)]);
    }
}

fn enlist(state: &mut AbstractState<'_>, process: ProcessId, transaction: TransactionId) {
    let arguments = [element(transaction), process.0.into()];
    if !state.has("takes_part", &arguments) {
        state.perform("enlist", &arguments);
    }
}

fn remembers_commits(state: &AbstractState<'_>, disk: &Durable) -> bool {
    (state.tuples("coordinator_committed", &[]).iter()).all(|&[of, ..]| {
        disk.committed.contains_key(&transaction(of))
            || state.tuples("committed", &[of]) == state.tuples("takes_part", &[of])
    })
}

impl Mapping {
    pub fn new(participants: u16, transactions: u8) -> Self {
        let elements = (1..=participants).map(Element::from).collect();
        Self {
            evaluator: evaluator(TWO_PHASE_COMMIT, &[("participant", elements)]),
            participants,
            transactions,
        }
    }

    pub fn evaluator(&self) -> &Evaluator {
        &self.evaluator
    }

    pub fn name(sort: &str, element: Element) -> String {
        match sort {
            "transaction" => transaction(element).to_string(),
            _ => format!("{sort} {element}"),
        }
    }

    pub fn perform(&self, state: &mut AbstractState<'_>, meaning: Meaning) {
        match meaning {
            Meaning::EnlistsAll(of) => {
                (1..=self.participants).for_each(|it| enlist(state, ProcessId(it), of));
            }
            Meaning::Enlists(process, of) => enlist(state, process, of),
            Meaning::RequestsCommit(of) => state.perform("request_commit", &[element(of)]),
            Meaning::Abandons(of) => state.perform("abandon", &[element(of)]),
            Meaning::Starts(epoch) => {
                for (epoch, number) in iproduct!(1..epoch, 1..=u64::from(self.transactions)) {
                    presume_abort(state, TransactionId { epoch, number });
                }
            }
            Meaning::VotesYes(process, of) => {
                state.perform("vote_yes", &[element(of), process.0.into()]);
            }
            Meaning::SendsAbort(Envelope { from, to, message }) => {
                if from == COORDINATOR {
                    presume_abort(state, message);
                }
                state.perform("send_abort", &[element(message), to.0.into()]);
            }
            Meaning::Decides(COORDINATOR, of, decision) => match decision {
                Decision::Commit => state.perform("decide_commit", &[element(of)]),
                Decision::Abort => state.perform("decide_abort", &[element(of)]),
            },
            Meaning::Decides(process, of, decision) => {
                let arguments = [element(of), process.0.into()];
                let action = match decision {
                    Decision::Commit => "commit",
                    Decision::Abort if state.has("abort_sent", &arguments) => "abort",
                    Decision::Abort if state.has("abandoned", &[element(of)]) => "abort_abandoned",
                    Decision::Abort => "refuse",
                };
                state.perform(action, &arguments);
            }
        }
    }

    /// Checks that `process` has its votes and commits on `disk`, as the specification's `state`
    /// requires. If one is missing, returns a sentence that describes the requirement.
    pub fn missing_on_disk(
        state: &AbstractState<'_>,
        process: ProcessId,
        disk: &Durable,
    ) -> Option<&'static str> {
        if process == COORDINATOR {
            let rule = "A commit stays on the coordinator's disk until every participant commits.";
            return (!remembers_commits(state, disk)).then_some(rule);
        }
        let is_on_disk = |relation, agrees: fn(&Status) -> bool| {
            let tuples = state.tuples(relation, &[]).iter();
            let own = tuples.filter(|tuple| tuple[1] == Element::from(process.0));
            own.map(|tuple| transaction(tuple[0]))
                .all(|of| (disk.statuses.get(&of)).map_or(of < disk.watermark, agrees))
        };
        let agrees = is_on_disk("voted_yes", |_| true)
            && is_on_disk("refused", |status| *status == Status::Aborted)
            && is_on_disk("committed", |status| *status == Status::Committed);
        (!agrees)
            .then_some("A participant's vote and commit stay on its disk until it retires them.")
    }
}

impl<P: AnyTwoPhaseCommit> Abstraction<P> for Mapping {
    fn evaluator(&self) -> &Evaluator {
        &self.evaluator
    }

    fn element(&self, sort: &str, element: Element) -> String {
        Self::name(sort, element)
    }

    fn observes(&self, event: &Event<P>) -> bool {
        meaning(event).is_some()
    }

    fn happened(&self, state: &mut AbstractState<'_>, event: &Event<P>, _: &[Event<P>]) {
        self.perform(state, meaning(event).expect("the event is observed"));
    }

    fn mismatch(&self, state: &AbstractState<'_>, process: &Process<P>) -> Option<&'static str> {
        Self::missing_on_disk(state, process.id, &process.durable)
    }
}
