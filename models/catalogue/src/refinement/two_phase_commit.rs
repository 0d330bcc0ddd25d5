//! Maps the steps of two-phase commit to the actions of [`TWO_PHASE_COMMIT`]. The ledger shares
//! most of this mapping.

use quorate::protocol::ProcessId;
use quorate::two_phase_commit::{
    COORDINATOR, Decision, Durable, Message, Output, Rules, Status, TransactionId, Vote,
};
use quorate_actors::adapter::Code;
use quorate_actors::shown;
use quorate_actors::two_phase_commit::{self, Size, TwoPhaseCommit};
use quorate_checker::check::AnyModel;
use quorate_proofs::{Element, TWO_PHASE_COMMIT};

use super::check::{Variation, refining};
use super::history::{AbstractState, Abstraction, Mapping};
use super::{COMMITS, DROPS_WORK, FOLLOWS_ABORT};
use super::{evaluator, number};

pub fn check(size: Size, code: Code<TwoPhaseCommit, dyn Rules>) -> Box<dyn AnyModel> {
    let participants = size.participants.into();
    let mapping = CommitMapping {
        abstraction: abstraction(participants, "participant"),
        participants,
    };
    let original = two_phase_commit::check(size, code);
    refining(&original, mapping, Variation::default(), |_, state, _| {
        state.map_or_else(Vec::new, shown::two_phase_commit::facts)
    })
}

/// The abstract protocol. Reports call a participant a `noun`.
pub fn abstraction(participants: u16, noun: &'static str) -> Abstraction {
    let elements = (1..=participants).map(Element::from).collect();
    Abstraction {
        evaluator: evaluator(TWO_PHASE_COMMIT, &[("participant", elements)]),
        process_sort: "participant",
        name: Box::new(move |sort, element| match sort {
            "transaction" => transaction(element).to_string(),
            _ => format!("{noun} {element}"),
        }),
        witnesses: vec![COMMITS, FOLLOWS_ABORT],
    }
}

struct CommitMapping {
    abstraction: Abstraction,
    participants: u16,
}

impl Mapping for CommitMapping {
    type Protocol = TwoPhaseCommit;
    type Memory = ();

    fn abstraction(&self) -> &Abstraction {
        &self.abstraction
    }

    fn stored(
        &self,
        state: &mut AbstractState<'_>,
        process: ProcessId,
        before: &Durable,
        after: &Durable,
    ) {
        stored(state, process, before, after);
    }

    fn sent(
        &self,
        state: &mut AbstractState<'_>,
        from: ProcessId,
        to: ProcessId,
        message: &Message,
    ) {
        sent(state, from, to, message);
    }

    fn emitted(&self, state: &mut AbstractState<'_>, process: ProcessId, output: &Output) {
        match *output {
            // The model's client names every participant in each transaction.
            Output::Begun(of) => {
                for participant in 1..=self.participants {
                    enlist(state, ProcessId(participant), of);
                }
            }
            Output::Prepared(of) => vote_yes(state, process, of),
            Output::Decided(of, decision) => decide(state, process, of, decision),
            _ => {}
        }
    }

    fn disk_mismatch(
        &self,
        state: &AbstractState<'_>,
        process: ProcessId,
        disk: &Durable,
    ) -> Option<&'static str> {
        disk_mismatch(state, process, disk)
    }
}

pub fn stored(
    state: &mut AbstractState<'_>,
    process: ProcessId,
    before: &Durable,
    after: &Durable,
) {
    if after.epoch != before.epoch {
        // The coordinator has restarted, and has forgotten its undecided transactions.
        for [of, ..] in state.tuples("takes_part", &[]).to_vec() {
            if transaction(of).epoch < after.epoch {
                presume_abort(state, transaction(of));
            }
        }
    }
    for &of in after.committed.keys() {
        if !before.committed.contains_key(&of) {
            decide(state, process, of, Decision::Commit);
        }
    }
    for (&of, status) in &after.statuses {
        if before.statuses.get(&of) == Some(status) {
            continue;
        }
        match status {
            Status::Prepared { .. } => vote_yes(state, process, of),
            Status::Committed => decide(state, process, of, Decision::Commit),
            Status::Aborted => decide(state, process, of, Decision::Abort),
            Status::Working => {}
        }
    }
}

pub fn sent(state: &mut AbstractState<'_>, from: ProcessId, to: ProcessId, message: &Message) {
    let of = message.transaction();
    match message {
        Message::Prepare { .. } => state.perform("request_commit", &[element(of)]),
        Message::Vote {
            vote: Vote::Yes, ..
        } => vote_yes(state, from, of),
        Message::Decision {
            decision: Decision::Abort,
            ..
        } => {
            if from == COORDINATOR {
                presume_abort(state, of);
            }
            state.perform("send_abort", &[element(of), to.0.into()]);
        }
        Message::Decision { .. } | Message::Acknowledge { .. } => {
            decide(state, from, of, Decision::Commit);
        }
        // The specification needs no message for a No vote, because its coordinator may abort an
        // uncommitted transaction at any time.
        Message::Vote { .. } | Message::Inquire { .. } => {}
    }
}

pub fn vote_yes(state: &mut AbstractState<'_>, process: ProcessId, of: TransactionId) {
    state.perform("vote_yes", &[element(of), process.0.into()]);
}

/// A process has decided, or has sent a message that implies the decision.
pub fn decide(
    state: &mut AbstractState<'_>,
    process: ProcessId,
    of: TransactionId,
    decision: Decision,
) {
    let (of, own) = (element(of), [element(of), process.0.into()]);
    match decision {
        Decision::Commit if process == COORDINATOR => state.perform("decide_commit", &[of]),
        Decision::Abort if process == COORDINATOR => state.perform("decide_abort", &[of]),
        Decision::Commit => {
            state.perform("commit", &own);
            state.reach(COMMITS);
        }
        Decision::Abort if state.has("abort_sent", &own) => {
            state.perform("abort", &own);
            if state.has("voted_yes", &own) {
                state.reach(FOLLOWS_ABORT);
            }
        }
        Decision::Abort if state.has("abandoned", &[of]) => {
            state.perform("abort_abandoned", &own);
            state.reach(DROPS_WORK);
        }
        Decision::Abort => state.perform("refuse", &own),
    }
}

/// Packs a transaction id into one number. The low 8 bits suffice for `transaction.number`, because
/// a model has fewer than 256 transactions.
pub fn element(transaction: TransactionId) -> Element {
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

pub fn enlist(state: &mut AbstractState<'_>, process: ProcessId, transaction: TransactionId) {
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

/// Checks that `process` has its votes and commits on `disk`, as the specification's `state`
/// requires. If one is missing, returns a sentence that describes the requirement.
pub fn disk_mismatch(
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
    (!agrees).then_some("A participant's vote and commit stay on its disk until it retires them.")
}
