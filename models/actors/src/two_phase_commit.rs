//! Two-phase commit with presumed abort (Mohan, Lindsay and Obermarck, 1986).
//!
//! A transaction must commit at all participants or at none. The coordinator asks each to prepare.
//! A participant that can commit logs its vote durably, and sends Yes. It is then *in doubt*, and
//! must not decide alone. If all vote Yes, the coordinator logs the commit durably, and resends it
//! until all have acknowledged it. The coordinator aborts if it receives a No or times out.
//!
//! An abort needs no log record. A participant in doubt asks the coordinator for the decision. If
//! the coordinator does not know the transaction, it answers "abort". While the coordinator is
//! down, a participant in doubt is blocked.
//!
//! ```text
//! coordinator ── Prepare ───────────────────────▶ participant
//!             ◀─ a vote, Yes or No ──────────────
//!             ── the decision ──────────────────▶
//!             ◀─ an acknowledgement of a commit ─
//!             ◀─ Inquire, while in doubt ────────
//! ```
//!
//! The handlers are in `src/two_phase_commit/`: [`coordinator.rs`] and [`participant.rs`]. The
//! conditions that they test are methods of [`Rules`].
//!
//! In this model, the client begins one transaction, gives each participant work, and requests the
//! commit. A participant votes No if its work never arrived, or was lost in a crash. All models in
//! this crate share the same [assumptions](crate#assumptions).
//!
//! [`coordinator.rs`]: quorate::two_phase_commit::coordinator
//! [`participant.rs`]: quorate::two_phase_commit::participant

use std::collections::BTreeSet;

use itertools::Itertools;
use quorate::two_phase_commit::{
    COORDINATOR, Decision, Output, Request, Rules, State, Status, TransactionId,
};
use quorate_actors::Check;
use quorate_actors::adapter::{Code, Message, MessageOf, Node, envelopes, names};
use quorate_checker::{Liveness, ModelCheck, Running};
use stateright::actor::{ActorModel, Envelope, Id, LossyNetwork, Network};

mod flags;
mod hints;

pub use flags::Size;
use hints::with_hints;

/// The protocol that the nodes run.
pub type TwoPhaseCommit = quorate::two_phase_commit::TwoPhaseCommit<&'static dyn Rules>;

/// The first transaction id that the coordinator assigns.
const TRANSACTION: TransactionId = TransactionId {
    epoch: 1,
    number: 1,
};

/// Builds the actors, their network and their faults, without properties.
pub fn model(
    size: Size,
    code: Code<TwoPhaseCommit, dyn Rules>,
) -> ActorModel<Node<TwoPhaseCommit>, (), History> {
    let protocol = TwoPhaseCommit::with_rules(size.participants.into(), code.rules)
        .expect("there is a participant");
    let commit = Request::Commit {
        transaction: TRANSACTION,
        participants: protocol.participants().collect(),
    };
    let work = protocol
        .participants()
        .map(|id| (id, Request::Work(TRANSACTION)));
    let requests = work.chain([(COORDINATOR, Request::Begin), (COORDINATOR, commit)]);
    let nodes = code.planted(Node::all(&protocol, admits, size.settings.timeouts()));
    let network = Network::new_unordered_duplicating(envelopes(&nodes, requests));
    ActorModel::new((), History::default())
        .actors(nodes)
        .init_network(network)
        .lossy_network(LossyNetwork::Yes)
        .max_crashes(1)
        .record_msg_out(record)
}

/// The model with its properties and bounds.
pub fn check(size: Size, code: Code<TwoPhaseCommit, dyn Rules>) -> Check<TwoPhaseCommit, History> {
    let model = model(size, code);
    let (names, timeouts) = (names(&model.actors), size.settings.timeouts());
    // The time limit for the liveness properties below. The coordinator may wait one
    // `timeouts.deadline` for the commit request and another for the votes. If its decision is
    // lost, resending takes another `timeouts.resend`.
    let deadline = 2 * timeouts.deadline + timeouts.resend;
    let mut check = ModelCheck::erased(model)
        .stop_early(true)
        .actor_names(names)
        .invariant("agreement", |it| it.history(agreement))
        .invariant("stability", |it| it.history(stability))
        .invariant("validity", |it| {
            it.history(move |history| validity(size, history))
        })
        // These reachability checks show that the bounds allow the interesting runs.
        .witness("all commit", |it| {
            it.history(move |history| {
                let processes = 1 + usize::from(size.participants);
                history.decided.len() == processes && !history.has(Decision::Abort)
            })
        })
        .witness("it aborts although all voted Yes", |it| {
            it.history(move |history| all_voted_yes(size, history) && history.has(Decision::Abort))
        })
        .partial_synchrony()
        .with_durations()
        // Limit the coordinator's restarts by bounding its epoch, which each restart increments.
        .bound(move |state| match state {
            State::Coordinator(it) => it.epoch <= TRANSACTION.epoch + u64::from(size.restarts),
            State::Participant(_) => true,
        })
        .liveness(
            Liveness::eventually_always("nobody stays in doubt", nobody_is_in_doubt)
                .within_without_delays(deadline),
        )
        .liveness(
            Liveness::eventually_always("the coordinator forgets", coordinator_is_idle)
                .within_without_delays(deadline),
        )
        // This is the protocol's known limit: a participant in doubt can only wait.
        .liveness(
            Liveness::eventually_always(
                "nobody blocks if the coordinator stays down",
                nobody_is_in_doubt,
            )
            .tolerating(1, [COORDINATOR.index()])
            .expected_to_fail(),
        );
    if !size.early_safety {
        check = check.safety_after_stabilisation();
    }
    with_hints(check, size)
}

// The client and the history

/// What the processes have reported to the client. A crash does not erase it.
#[derive(Clone, Debug, Default, Hash, PartialEq)]
pub struct History {
    voted_yes: BTreeSet<Id>,
    decided: BTreeSet<(Id, Decision)>,
}

impl History {
    fn has(&self, decision: Decision) -> bool {
        self.decided.iter().any(|(_, other)| *other == decision)
    }
}

fn record(
    _: &(),
    history: &History,
    envelope: Envelope<&MessageOf<TwoPhaseCommit>>,
) -> Option<History> {
    let mut next = history.clone();
    match envelope.msg {
        Message::Output(Output::Prepared(_)) => next.voted_yes.insert(envelope.src),
        Message::Output(Output::Decided(_, decision)) => {
            next.decided.insert((envelope.src, *decision))
        }
        _ => return None,
    };
    Some(next)
}

/// The coordinator begins only one transaction, however often the request arrives.
fn admits(state: &State, request: &Request) -> bool {
    match (state, request) {
        (State::Coordinator(it), Request::Begin) => (it.epoch, it.begun) == (TRANSACTION.epoch, 0),
        _ => true,
    }
}

// Safety: the atomic commitment (AC) conditions of Bernstein, Hadzilacos and Goodman (1987, §7.3).
// AC4 (all commit if nothing fails) is omitted, because timers in this model may fire prematurely.
// The model in `catalogue/src/two_phase_commit/` checks AC4.

/// AC1: all processes that reach a decision reach the same one.
fn agreement(history: &History) -> bool {
    let mut pairs = history.decided.iter().array_combinations();
    pairs.all(|[(one, its), (other, theirs)]| one == other || its == theirs)
}

/// AC2: a process never reverses its decision, even after a crash.
fn stability(history: &History) -> bool {
    history.decided.iter().map(|(id, _)| id).all_unique()
}

/// AC3: the decision is commit only if all participants voted Yes.
fn validity(size: Size, history: &History) -> bool {
    !history.has(Decision::Commit) || all_voted_yes(size, history)
}

fn all_voted_yes(size: Size, history: &History) -> bool {
    history.voted_yes.len() == usize::from(size.participants)
}

// Liveness

/// Part of AC5 (termination): no participant that voted Yes is still waiting for the decision.
fn nobody_is_in_doubt(running: &Running<'_, Node<TwoPhaseCommit>>) -> bool {
    running.iter().all(|(_, state)| match state {
        State::Participant(it) => {
            !matches!(it.statuses.get(&TRANSACTION), Some(Status::Prepared { .. }))
        }
        State::Coordinator(_) => true,
    })
}

fn coordinator_is_idle(running: &Running<'_, Node<TwoPhaseCommit>>) -> bool {
    running.iter().all(|(_, state)| match state {
        State::Coordinator(it) => it.transactions.is_empty(),
        State::Participant(_) => true,
    })
}
