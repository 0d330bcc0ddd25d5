//! Maps the steps of two-phase commit to the actions of [`TWO_PHASE_COMMIT`].

use itertools::iproduct;
use quorate::protocol::ProcessId;
use quorate::two_phase_commit::{
    COORDINATOR, Decision, Durable, Message, Output, Record, Status, TransactionId, Vote,
};
use quorate_proofs::{Element, Evaluator, TWO_PHASE_COMMIT};

use super::parameters::Parameters;
use super::properties::AnyTwoPhaseCommit;
use crate::refinable::{evaluator, number};
use crate::system::refinement::{AbstractState, Abstraction};
use crate::system::{Envelope, Event, Process};

pub(super) struct Mapping {
    evaluator: Evaluator,
    participants: u16,
    transactions: u8,
}

/// The meaning of an event.
enum Meaning {
    /// The process has decided, or acts as if it had.
    Decides(ProcessId, TransactionId, Decision),
    VotesYes(ProcessId, TransactionId),
    SendsAbort(Envelope<TransactionId>),
    /// The coordinator begins this epoch.
    Starts(u64),
}

fn meaning<P: AnyTwoPhaseCommit>(event: &Event<P>) -> Option<Meaning> {
    use Decision::{Abort, Commit};
    Some(match *event {
        Event::Durable(process, ref record) => match *record {
            Record::Started { epoch } => Meaning::Starts(epoch),
            Record::Prepared { transaction, .. } => Meaning::VotesYes(process, transaction),
            Record::Commit { transaction, .. } | Record::Committed { transaction } => {
                Meaning::Decides(process, transaction, Commit)
            }
            Record::Aborted { transaction } => Meaning::Decides(process, transaction, Abort),
            Record::End { .. } | Record::Retired { .. } => return None,
        },
        Event::Sent(
            Envelope {
                from,
                to,
                ref message,
            },
            _,
        ) => {
            let transaction = message.transaction();
            match message {
                Message::Vote {
                    vote: Vote::Yes, ..
                } => Meaning::VotesYes(from, transaction),
                Message::Decision {
                    decision: Abort, ..
                } => {
                    let message = transaction;
                    Meaning::SendsAbort(Envelope { from, to, message })
                }
                Message::Decision { .. } | Message::Acknowledge { .. } => {
                    Meaning::Decides(from, transaction, Commit)
                }
                // The abstract coordinator may abort without a reason, so it needs no No vote.
                Message::Vote { .. } | Message::Prepare { .. } | Message::Inquire { .. } => {
                    return None;
                }
            }
        }
        Event::Told(process, Output::Prepared(of)) => Meaning::VotesYes(process, of),
        Event::Told(process, Output::Decided(of, decision)) => {
            Meaning::Decides(process, of, decision)
        }
        _ => return None,
    })
}

/// A model has fewer than 256 transactions.
fn element(transaction: TransactionId) -> Element {
    number(transaction.epoch << 8 | transaction.number)
}

fn transaction(element: Element) -> TransactionId {
    let (epoch, number) = ((element >> 8).into(), (element & 0xff).into());
    TransactionId { epoch, number }
}

/// The coordinator has forgotten a transaction, which aborts it unless it was committed.
fn presume_abort(state: &mut AbstractState<'_>, transaction: TransactionId) {
    if !state.has("coordinator_committed", &[element(transaction)]) {
        state.perform("decide_abort", &[element(transaction)]);
    }
}

impl Mapping {
    pub fn new(parameters: &Parameters) -> Self {
        let participants = (1..=parameters.participants).map(Element::from).collect();
        Self {
            evaluator: evaluator(TWO_PHASE_COMMIT, &[("participant", participants)]),
            participants: parameters.participants,
            transactions: parameters.transactions,
        }
    }

    fn remembers_commits(&self, state: &AbstractState<'_>, disk: &Durable) -> bool {
        (state.tuples("coordinator_committed", &[]).iter()).all(|&[of, ..]| {
            disk.committed.contains_key(&transaction(of))
                || state.tuples("committed", &[of]).len() == usize::from(self.participants)
        })
    }
}

impl<P: AnyTwoPhaseCommit> Abstraction<P> for Mapping {
    fn evaluator(&self) -> &Evaluator {
        &self.evaluator
    }

    fn element(&self, sort: &str, element: Element) -> String {
        match sort {
            "transaction" => transaction(element).to_string(),
            _ => format!("{sort} {element}"),
        }
    }

    fn observes(&self, event: &Event<P>) -> bool {
        meaning(event).is_some()
    }

    fn happened(&self, state: &mut AbstractState<'_>, event: &Event<P>, _: &[Event<P>]) {
        match meaning(event).expect("the event is observed") {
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
                    Decision::Abort => "refuse",
                };
                state.perform(action, &arguments);
            }
        }
    }

    fn mismatch(&self, state: &AbstractState<'_>, process: &Process<P>) -> Option<&'static str> {
        let disk = &process.durable;
        if process.id == COORDINATOR {
            let rule = "A commit stays on the coordinator's disk until every participant commits.";
            return (!self.remembers_commits(state, disk)).then_some(rule);
        }
        let is_on_disk = |relation, agrees: fn(&Status) -> bool| {
            let tuples = state.tuples(relation, &[]).iter();
            let own = tuples.filter(|tuple| tuple[1] == Element::from(process.id.0));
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
