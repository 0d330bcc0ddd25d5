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
//! In this model, the client begins each transaction, gives each participant work, and requests the
//! commit. A participant votes No if its work never arrived, or was lost in a crash. By default,
//! there is one transaction. With more, participants also forget old outcomes, and the client
//! may ask any process to abort. All models in this crate share the same [assumptions](crate#assumptions).
//!
//! [`coordinator.rs`]: quorate::two_phase_commit::coordinator
//! [`participant.rs`]: quorate::two_phase_commit::participant

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::time::Duration;

use itertools::Itertools;
use quorate::two_phase_commit::{
    self, COORDINATOR, Decision, Output, Refusal, Request, Rules, State, Status, TransactionId,
    Vote,
};
use quorate_actors::Check;
use quorate_actors::adapter::{Code, Message, MessageOf, Node, envelopes};
use quorate_actors::assertions::Observations;
use quorate_actors::faults::LostWrites;
use quorate_checker::{Liveness, ModelCheck, Running};
use stateright::actor::{ActorModel, Envelope, Id, LossyNetwork, Network};

mod assertions;
mod explanations;
mod family;
mod features;
mod hints;
mod instances;
#[doc(hidden)]
pub mod mutants;
mod parameters;
#[doc(hidden)]
pub mod view;

pub use assertions::{assertions, message_assertions};
use explanations::with_explanations;
pub use family::TwoPhaseCommitFamily;
use hints::with_hints;
pub use parameters::Size;

/// The protocol that the nodes run.
pub type TwoPhaseCommit = quorate::two_phase_commit::TwoPhaseCommit<&'static dyn Rules>;

type Unphased = ModelCheck<ActorModel<Node<TwoPhaseCommit>, (), History>>;
type Phased = Check<TwoPhaseCommit, History>;

/// The coordinator's epoch until its first restart.
const FIRST_EPOCH: u64 = 1;

/// The property of cooperative termination.
const BLOCKS_WITH_ALL: &str = "a participant blocks only if all do";

/// Builds the actors, their network and their faults, without properties.
pub fn model(
    size: Size,
    code: Code<TwoPhaseCommit, dyn Rules>,
) -> ActorModel<Node<TwoPhaseCommit>, (), History> {
    let protocol = TwoPhaseCommit::with_rules(size.participants.into(), code.rules)
        .expect("there is a participant")
        .cooperative(size.cooperative);
    let mut requests = vec![(COORDINATOR, Request::Begin)];
    for transaction in transactions(size) {
        for participant in protocol.participants() {
            requests.push((participant, Request::Work(transaction)));
        }
        let commit = Request::Commit {
            transaction,
            participants: protocol.participants().collect(),
        };
        requests.push((COORDINATOR, commit));
        if size.transactions > 1 {
            let processes = protocol.participants().chain([COORDINATOR]);
            requests.extend(processes.map(|id| (id, Request::Abort(transaction))));
        }
    }
    let admits = match (size.transactions, size.later_transaction) {
        (1, false) => admits::<1, 0>,
        (2, false) => admits::<2, 0>,
        (_, false) => admits::<3, 0>,
        (1, true) => admits::<1, 1>,
        (2, true) => admits::<2, 1>,
        (_, true) => admits::<3, 1>,
    };
    let nodes = code.planted(Node::all(&protocol, admits, size.settings.timeouts()));
    let network = Network::new_unordered_duplicating(envelopes(&nodes, requests.into_iter()));
    ActorModel::new((), History::default())
        .actors(nodes)
        .init_network(network)
        .lossy_network(LossyNetwork::Yes)
        .max_crashes(1)
        .record_msg_out(record)
}

/// The model with its properties and bounds.
pub fn check(size: Size, code: Code<TwoPhaseCommit, dyn Rules>) -> Check<TwoPhaseCommit, History> {
    let assertions = code.select(assertions());
    let mut model = model(size, code);
    assertions.attach(&mut model.actors);

    let check = safety(with_explanations(model, size), size);
    let check = assertions.add_to(check, |history| &history.observations);
    let check = check.partial_synchrony().with_durations();
    let check = liveness(check, size);
    with_hints(bounds(check, size), size)
}

/// What no run may violate, and the witnesses that the bounds allow the interesting runs.
fn safety(mut check: Unphased, size: Size) -> Unphased {
    // If forced writes can be lost too, a crash may erase a vote that has not been sent yet.
    if size.transactions > 1 && size.lost_writes != Some(LostWrites::All) {
        check = check.every_change("a participant in doubt remembers", remembers_its_votes);
    }
    if size.transactions > 1 {
        check = check
            .invariant("only decided transactions are retired", |it| {
                it.history(|history| history.refused_early.is_empty())
            })
            .witness("a participant forgets an outcome", |it| {
                it.some_actor(has_forgotten, |has, _| *has)
            });
    }
    check
        .invariant("agreement", |it| it.history(agreement))
        .invariant("stability", |it| it.history(stability))
        .invariant("validity", |it| {
            it.history(move |history| validity(size, history))
        })
        .invariant("a No vote aborts", |it| {
            it.history(|history| history.voted_no_early.is_empty())
        })
        .witness("all commit", |it| {
            it.history(move |history| all_commit(size, history))
        })
        .witness("it aborts although all voted Yes", |it| {
            it.history(move |history| aborts_despite_votes(size, history))
        })
}

/// What must happen after stabilisation, and by when.
fn liveness(mut check: Phased, size: Size) -> Phased {
    check = check
        .liveness(
            Liveness::eventually_always("nobody stays in doubt", nobody_is_in_doubt)
                .within_without_delays(deadline(size)),
        )
        .liveness(
            Liveness::eventually_always("the coordinator forgets", coordinator_is_idle)
                .within_without_delays(deadline(size)),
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
    if size.cooperative {
        check = check.liveness(
            Liveness::eventually_always(BLOCKS_WITH_ALL, blocks_only_with_all)
                .tolerating(1, [COORDINATOR.index()])
                .within_without_delays(deadline(size)),
        );
    }
    check
}

/// Which runs the check covers.
fn bounds(mut check: Phased, size: Size) -> Phased {
    // Limit the coordinator's restarts by bounding its epoch, which each restart increments.
    check = check.bound(move |state| match state {
        State::Coordinator(it) => it.epoch <= FIRST_EPOCH + u64::from(size.restarts),
        State::Participant(_) => true,
    });
    if size.early_safety {
        check = check.safety_only_before_stabilisation();
    }
    if let Some(lost) = size.lost_writes {
        check = lost.add_to(check);
    }
    check
}

// The client and the history

/// What the processes have reported to the client. A crash does not erase it.
#[derive(Clone, Debug, Default, Hash, PartialEq)]
pub struct History {
    /// The Yes votes that participants have reported.
    pub voted_yes: BTreeSet<(TransactionId, Id)>,
    /// The decisions that processes have reported.
    pub decided: BTreeSet<(TransactionId, Id, Decision)>,
    /// The No votes of participants that had not aborted, and might therefore vote Yes later.
    voted_no_early: BTreeSet<(TransactionId, Id)>,
    /// The transactions that a process has refused as finished before any had decided them.
    refused_early: BTreeSet<(TransactionId, Id)>,
    /// Whether a restarted coordinator has begun a transaction. That retires those of its earlier
    /// run, which the restart has aborted without an output.
    has_new_epoch: bool,
    observations: Observations,
}

impl History {
    fn is_decided(&self, transaction: TransactionId) -> bool {
        self.decided.iter().any(|it| it.0 == transaction)
    }

    fn is_outdated(&self, transaction: TransactionId) -> bool {
        self.has_new_epoch && transaction.epoch == FIRST_EPOCH
    }

    fn has_aborted(&self, transaction: TransactionId, process: Id) -> bool {
        self.decided
            .contains(&(transaction, process, Decision::Abort))
    }

    /// The transactions that some process has decided in this way.
    fn transactions_with(&self, wanted: Decision) -> impl Iterator<Item = TransactionId> {
        let decided = self.decided.iter();
        decided.filter_map(move |&(transaction, _, decision)| {
            (decision == wanted).then_some(transaction)
        })
    }
}

/// The ids that the coordinator assigns.
fn transactions(size: Size) -> Vec<TransactionId> {
    let mut ids = Vec::new();
    for number in 1..=size.transactions.into() {
        let epoch = FIRST_EPOCH;
        ids.push(TransactionId { epoch, number });
    }
    if size.later_transaction {
        let epoch = FIRST_EPOCH + 1;
        ids.push(TransactionId { epoch, number: 1 });
    }
    ids
}

fn record(
    _: &(),
    history: &History,
    envelope: Envelope<&MessageOf<TwoPhaseCommit>>,
) -> Option<History> {
    // Most messages change nothing, so the history is copied only when one does.
    let mut next = Cow::Borrowed(history);
    match envelope.msg {
        Message::Output(Output::Prepared(transaction)) => {
            next.to_mut().voted_yes.insert((*transaction, envelope.src))
        }
        Message::Output(Output::Decided(transaction, decision)) => {
            next.to_mut()
                .decided
                .insert((*transaction, envelope.src, *decision))
        }
        Message::Output(Output::Refused(transaction, Refusal::Finished))
            if !history.is_decided(*transaction) && !history.is_outdated(*transaction) =>
        {
            next.to_mut()
                .refused_early
                .insert((*transaction, envelope.src))
        }
        Message::Peer(two_phase_commit::Message::Vote {
            transaction,
            vote: Vote::No,
        }) if !history.has_aborted(*transaction, envelope.src) => next
            .to_mut()
            .voted_no_early
            .insert((*transaction, envelope.src)),
        Message::Output(Output::Begun(transaction)) if transaction.epoch > FIRST_EPOCH => {
            next.to_mut().has_new_epoch = true;
            true
        }
        Message::Observation(observation) => next.to_mut().observations.insert(*observation),
        _ => return None,
    };
    Some(next.into_owned())
}

/// The coordinator begins at most `FIRST` transactions before its first restart, and `LATER` before
/// its second, however often the request arrives.
fn admits<const FIRST: u64, const LATER: u64>(state: &State, request: &Request) -> bool {
    match (state, request) {
        (State::Coordinator(it), Request::Begin) => {
            it.epoch == FIRST_EPOCH && it.begun < FIRST
                || it.epoch == FIRST_EPOCH + 1 && it.begun < LATER
        }
        _ => true,
    }
}

// Safety: the atomic commitment (AC) conditions of Bernstein, Hadzilacos and Goodman (1987, §7.3).
// AC4 (all commit if nothing fails) is a pair of assertions, in `assertions/transactions.rs`.

/// AC1: all processes that reach a decision reach the same one.
fn agreement(history: &History) -> bool {
    let mut pairs = history.decided.iter().array_combinations();
    pairs.all(
        |[(transaction, one, its), (other_transaction, other, theirs)]| {
            transaction != other_transaction || one == other || its == theirs
        },
    )
}

/// AC2: a process never reverses its decision, even after a crash.
fn stability(history: &History) -> bool {
    // The set is sorted, so a process's decisions on one transaction are adjacent.
    let decided = history.decided.iter();
    let deciders = decided.map(|(transaction, id, _)| (transaction, id));
    deciders.tuple_windows().all(|(one, next)| one != next)
}

/// AC3: the decision is commit only if all participants voted Yes.
fn validity(size: Size, history: &History) -> bool {
    let mut committed = history.transactions_with(Decision::Commit);
    committed.all(|transaction| all_voted_yes(size, history, transaction))
}

/// A later transaction makes a participant forget finished ones, but never one that is in doubt.
fn remembers_its_votes(before: &State, after: &State) -> bool {
    let (State::Participant(before), State::Participant(after)) = (before, after) else {
        return true;
    };
    let mut statuses = before.statuses.iter();
    statuses.all(|(transaction, status)| {
        !matches!(status, Status::Prepared { .. }) || after.statuses.contains_key(transaction)
    })
}

/// Whether a participant has raised its watermark, and keeps no outcome below it.
fn has_forgotten(state: &State) -> bool {
    let State::Participant(it) = state else {
        return false;
    };
    let mut older = it.statuses.range(..it.watermark);
    it.watermark != TransactionId::default() && !older.any(|(_, status)| status.is_finished())
}

fn all_commit(size: Size, history: &History) -> bool {
    let processes = 1 + usize::from(size.participants);
    let commits = history.transactions_with(Decision::Commit);
    commits.count() == processes * transactions(size).len()
}

fn aborts_despite_votes(size: Size, history: &History) -> bool {
    let mut aborted = history.transactions_with(Decision::Abort);
    aborted.any(|transaction| all_voted_yes(size, history, transaction))
}

fn all_voted_yes(size: Size, history: &History, transaction: TransactionId) -> bool {
    let votes = history.voted_yes.iter().filter(|it| it.0 == transaction);
    votes.count() == usize::from(size.participants)
}

// Liveness

/// The coordinator may wait one `timeouts.deadline` for the commit request and another for the
/// votes. If its decision is lost, resending takes another `timeouts.resend`.
fn deadline(size: Size) -> Duration {
    let timeouts = size.settings.timeouts();
    2 * timeouts.deadline + timeouts.resend
}

/// Part of AC5 (termination): no participant that voted Yes is still waiting for the decision.
fn nobody_is_in_doubt(running: &Running<'_, Node<TwoPhaseCommit>>) -> bool {
    running.iter().all(|(_, state)| match state {
        State::Participant(it) => {
            let mut statuses = it.statuses.values();
            !statuses.any(|status| matches!(status, Status::Prepared { .. }))
        }
        State::Coordinator(_) => true,
    })
}

/// Cooperative termination: a participant stays in doubt only if all its peers are in doubt too.
fn blocks_only_with_all(running: &Running<'_, Node<TwoPhaseCommit>>) -> bool {
    let mut in_doubt = running.iter().filter_map(|(_, state)| match state {
        State::Participant(it) => {
            let mut statuses = it.statuses.clone();
            statuses.retain(|_, status| matches!(status, Status::Prepared { .. }));
            Some(statuses.into_keys().collect_vec())
        }
        State::Coordinator(_) => None,
    });
    in_doubt.all_equal()
}

fn coordinator_is_idle(running: &Running<'_, Node<TwoPhaseCommit>>) -> bool {
    running.iter().all(|(_, state)| match state {
        State::Coordinator(it) => it.transactions.is_empty(),
        State::Participant(_) => true,
    })
}
