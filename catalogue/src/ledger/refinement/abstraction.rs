//! The refinement mapping from the ledger's steps to the actions of the abstract two-phase commit.
//!
//! The refinement also checks that the ledger uses two-phase commit correctly. For example, the
//! mapping treats every shard that was sent `Work` as a participant. If the ledger commits without
//! the vote of such a shard, the refinement check fails.

use quorate::atomic_commit::Decision;
use quorate::ledger::{Ledger, Message, Output, Record};
use quorate::mutant::Mutated;
use quorate::two_phase_commit::TwoPhaseCommit;
use quorate_proofs::{Element, Evaluator};
use quorate_system::refinement::{AbstractState, Abstraction};
use quorate_system::{Event, Process};

use crate::ledger::parameters::{Parameters, SHARDS};
use crate::two_phase_commit::abstraction::{Mapping, Meaning};

type Checked = Mutated<Ledger<TwoPhaseCommit>>;

pub(super) struct LedgerMapping(Mapping);

impl LedgerMapping {
    pub fn new(parameters: &Parameters) -> Self {
        Self(Mapping::new(SHARDS as u16, parameters.transfers))
    }
}

fn meaning(event: &Event<Checked>) -> Option<Meaning> {
    match *event {
        Event::Durable(process, Record::Commitment(ref record)) => {
            Meaning::of_record(process, record)
        }
        Event::Durable(shard, Record::Applied { transaction }) => {
            Some(Meaning::Decides(shard, transaction, Decision::Commit))
        }
        Event::Sent(ref sent, _) => match sent.message {
            Message::Commitment(ref message) => Meaning::of_message(sent.from, sent.to, message),
            Message::Work { transaction, .. } => Some(Meaning::Enlists(sent.to, transaction)),
            Message::Abandon { transaction } => Some(Meaning::Abandons(transaction)),
            Message::Worked { .. } | Message::Declined { .. } => None,
        },
        Event::Told(process, ref output) => match *output {
            Output::Finished {
                transaction,
                decision,
                ..
            } => Some(Meaning::Decides(process, transaction?, decision)),
            Output::Decided(of, decision) => Some(Meaning::Decides(process, of, decision)),
            Output::Prepared(of) => Some(Meaning::VotesYes(process, of)),
            Output::Balance { .. } => None,
        },
        _ => None,
    }
}

impl Abstraction<Checked> for LedgerMapping {
    fn evaluator(&self) -> &Evaluator {
        self.0.evaluator()
    }

    fn element(&self, sort: &str, element: Element) -> String {
        match sort {
            "participant" => format!("shard {element}"),
            _ => Mapping::name(sort, element),
        }
    }

    fn observes(&self, event: &Event<Checked>) -> bool {
        meaning(event).is_some()
    }

    fn happened(
        &self,
        state: &mut AbstractState<'_>,
        event: &Event<Checked>,
        _: &[Event<Checked>],
    ) {
        (self.0).perform(state, meaning(event).expect("the event is observed"));
    }

    fn mismatch(
        &self,
        state: &AbstractState<'_>,
        process: &Process<Checked>,
    ) -> Option<&'static str> {
        Mapping::missing_on_disk(state, process.id, &process.durable.commitment)
    }
}
