//! Safety properties of two-phase commit, stated over the outputs of its processes.
//!
//! AC1–AC4 are the conditions of Bernstein, Hadzilacos, Goodman: *Concurrency Control and Recovery
//! in Database Systems*, 1987, §7.3.

use quorate::protocol::ProcessId;
use quorate::two_phase_commit::{
    COORDINATOR, Decision, Message, Phase, Progress, State, Status, TransactionId, TwoPhaseCommit,
};
use quorate_checker::{Condition, Property};
use quorate_system::framework::RequestOrder;
use quorate_system::mutant::Like;
use quorate_system::scoped::{self, All, Any, without_network};
use quorate_system::{Action, Envelope, Process, System, SystemState, Timers};

use super::parameters::Parameters;
use crate::atomic_commit::application::Clients;
use crate::atomic_commit::{
    ABORTS, AGREEMENT, COMMITS, NAMES_ARE_UNIQUE, PROMISE_NEEDS_WORK, RECOVERY_READS_BACK,
    STABILITY, VALIDITY, aborts, agreement, commits, stability, validity,
};
use crate::presentation::properties;
use crate::property;

/// Two-phase commit, or one of its mutants.
pub trait AnyTwoPhaseCommit: Like<TwoPhaseCommit> + 'static {}
impl<P: Like<TwoPhaseCommit> + 'static> AnyTwoPhaseCommit for P {}

pub(super) type Model<P> = System<P, Clients>;
pub(super) type ModelState<P> = SystemState<P, Clients>;

properties! {
    /// Only a failure, a timeout or the application causes an abort. This is the safety part of the
    /// atomic commitment condition AC4 of Bernstein, Hadzilacos and Goodman.
    pub NO_ABORT_WITHOUT_CAUSE = "no abort without cause (AC4)",
        title "No transaction aborts without a cause (AC4)";
    /// The coordinator does not go back on a decision while it is up.
    pub DECISION_NEVER_UNDONE = "a coordinator's decision is never undone",
        title "A running coordinator never reverses a decision";
    /// A participant that has output a commit never prepares that transaction again.
    pub COMMITTED_NEVER_PREPARED = "a committed transaction is never prepared again";
    IN_DOUBT = "a participant in doubt",
        title "A participant is in doubt";
    RECOVERS_DECISION = "a recovery that finds a decision",
        title "A recovering process finds a decision on its disk";
    PRESUMES_ABORT = "a presumed abort",
        title "The coordinator presumes an abort";
    LEARNS_FROM_PEER = "a decision learnt from a peer",
        title "A participant learns the decision from a peer";
    // The assertions of the actor model.
    PREPARES = "a Prepare retires only finished transactions",
        title "A Prepare goes to a participant, and retires only finished transactions";
    COMMITS_UNANIMOUSLY = "a coordinator commits only when all have voted yes",
        title "The coordinator commits only after every participant has voted yes";
    FORGETS = "a coordinator forgets a commit only when all have acknowledged it",
        title "The coordinator forgets a commit only after every acknowledgement";
    STATES = "a vote, decision, acknowledgement or inquiry states its sender's status",
        title "Each vote, decision, acknowledgement and inquiry is true of its sender";
    OBEYS = "a prepared participant finishes only as it is told",
        title "A prepared participant finishes only on receiving that decision";
    FORCES = "a new promise or commit is forced before it is sent",
        title "A new promise or commit is forced to disk before it is sent";
}

/// The properties that apply under these parameters.
pub(crate) fn properties<P: AnyTwoPhaseCommit>(parameters: &Parameters) -> Vec<Property<Model<P>>> {
    let environment = &parameters.environment;
    let crashes = environment.crashes > 0;
    let mut properties: Vec<Property<Model<P>>> = vec![
        property::every_view(AGREEMENT, |_: &Model<P>, view| agreement(view)),
        property::every_view(STABILITY, |_: &Model<P>, view| stability(view)),
        property::every_view(VALIDITY, |model: &Model<P>, view| {
            validity(view, model.application().participants)
        }),
        Property::holds(RECOVERY_READS_BACK, scoped::recovery_reads_back()),
        property::every_view(NAMES_ARE_UNIQUE, |_: &Model<P>, view| !view.name_reused),
        property::every_process_step(DECISION_NEVER_UNDONE, decision_never_undone),
        property::always(COMMITTED_NEVER_PREPARED, committed_never_prepared),
        property::every_process_step(PROMISE_NEEDS_WORK, promise_needs_work),
        property::some_view(COMMITS, |_: &Model<P>, view| commits(view)),
        property::sometimes(IN_DOUBT, in_doubt),
    ];
    // A transaction can abort for four reasons:
    //
    // * A timer fires. Even an accurate timer can fire, because a client may be arbitrarily slow.
    // * A client requests the abort.
    // * A participant crashes and loses the work that it did for the transaction.
    // * A client requests the commit before a participant has done its work.
    let cause = environment.timers != Timers::Never
        || parameters.aborts
        || (crashes && environment.recovery)
        || parameters.requests == RequestOrder::Any;
    properties.push(if cause {
        let condition = scoped::views(Any, |_: &Model<P>, view| aborts(view));
        Property::holds(ABORTS, condition)
    } else {
        let condition = scoped::views(All, |_: &Model<P>, view| !aborts(view));
        Property::holds(NO_ABORT_WITHOUT_CAUSE, condition)
    });
    if crashes && environment.recovery {
        properties.push(Property::holds(
            RECOVERS_DECISION,
            Condition::some_step(recovery_finds_decision),
        ));
    }
    // The next two reachability properties need a timeout. Check them only if timers can fire at
    // any time. Otherwise the timeout requires a lost message, which the instance might not allow.
    let timeouts = environment.timers == Timers::Asynchronous;
    // `presumed_abort` looks for a step in which the coordinator answers an inquiry with an abort
    // message that is not already in flight. Such a step needs message loss or a recovery.
    // Otherwise, the answer only duplicates the coordinator's original abort message.
    if timeouts && (environment.drops > 0 || (crashes && environment.recovery)) {
        properties.push(Property::holds(
            PRESUMES_ABORT,
            Condition::some_step(presumed_abort),
        ));
    }
    if timeouts && parameters.cooperative && parameters.participants > 1 {
        properties.push(Property::holds(
            LEARNS_FROM_PEER,
            Condition::some_step(learnt_from_peer),
        ));
    }
    properties.into_iter().map(without_network).collect()
}

/// A participant that has reported a commit never prepares or works on that transaction again.
fn committed_never_prepared<P: AnyTwoPhaseCommit>(_: &Model<P>, state: &ModelState<P>) -> bool {
    state.live().all(|(id, knows)| match knows {
        State::Coordinator(_) => true,
        State::Participant(participant) => {
            participant.statuses.iter().all(|(transaction, status)| {
                let told = state.view.transactions.get(transaction);
                status.is_finished() || told.is_none_or(|told| !told.committed.contains(id))
            })
        }
    })
}

/// Checks that a running coordinator never reverses a decision. A committed transaction must stay
/// committed until the coordinator forgets it, and a forgotten transaction must not reappear.
fn decision_never_undone<P: AnyTwoPhaseCommit>(before: &Process<P>, after: &Process<P>) -> bool {
    let (Some(State::Coordinator(before)), Some(State::Coordinator(after))) =
        (before.state(), after.state())
    else {
        return true;
    };
    let stays_committed = |(transaction, progress): (&TransactionId, &Progress)| {
        let later = after.transactions.get(transaction).map(Progress::phase);
        progress.phase() != Phase::Committed || matches!(later, None | Some(Phase::Committed))
    };
    let stays_forgotten = |transaction: &TransactionId| {
        before.transactions.contains_key(transaction)
            || (transaction.epoch, transaction.number) > (before.epoch, before.begun)
    };
    before.transactions.iter().all(stays_committed)
        && after.transactions.keys().all(stays_forgotten)
}

fn coordinator<P: AnyTwoPhaseCommit>(
    state: &ModelState<P>,
) -> Option<&quorate::two_phase_commit::Coordinator> {
    match state.processes[COORDINATOR.index()].state()? {
        State::Coordinator(coordinator) => Some(coordinator),
        State::Participant(_) => None,
    }
}

fn status<P: AnyTwoPhaseCommit>(
    state: &ModelState<P>,
    process: ProcessId,
    transaction: TransactionId,
) -> Option<&Status> {
    match state.processes[process.index()].state()? {
        State::Coordinator(_) => None,
        State::Participant(participant) => participant.statuses.get(&transaction),
    }
}

/// Checks that a participant votes Yes (becomes `Prepared`) only from the status `Working`.
fn promise_needs_work<P: AnyTwoPhaseCommit>(before: &Process<P>, now: &Process<P>) -> bool {
    // Skip crashes and recoveries. A recovery only restores earlier Yes votes.
    let (Some(State::Participant(before)), Some(State::Participant(now))) =
        (before.state(), now.state())
    else {
        return true;
    };
    now.statuses.iter().all(|(transaction, now)| {
        let before = before.statuses.get(transaction);
        before == Some(now)
            || !matches!(now, Status::Prepared { .. })
            || before == Some(&Status::Working)
    })
}

/// Whether some participant has voted Yes and does not know the outcome.
fn in_doubt<P: AnyTwoPhaseCommit>(_: &Model<P>, state: &ModelState<P>) -> bool {
    state.view.transactions.iter().any(|(&transaction, told)| {
        told.prepared.iter().any(|participant| {
            matches!(
                status(state, participant, transaction),
                Some(Status::Prepared { .. })
            )
        })
    })
}

/// Whether a recovering process finds an outcome on its disk.
fn recovery_finds_decision<P: AnyTwoPhaseCommit>(
    _: &Model<P>,
    _: &ModelState<P>,
    action: &Action<P>,
    next: &ModelState<P>,
) -> bool {
    let Action::Recover(process) = action else {
        return false;
    };
    match next.processes[process.index()].state() {
        Some(State::Coordinator(coordinator)) => !coordinator.transactions.is_empty(),
        Some(State::Participant(participant)) => {
            participant.statuses.values().any(Status::is_finished)
        }
        None => false,
    }
}

/// Whether the coordinator answers an inquiry about an unknown transaction with an abort.
fn presumed_abort<P: AnyTwoPhaseCommit>(
    _: &Model<P>,
    state: &ModelState<P>,
    action: &Action<P>,
    next: &ModelState<P>,
) -> bool {
    let Action::Deliver(envelope) = action else {
        return false;
    };
    let Message::Inquire { transaction } = envelope.message else {
        return false;
    };
    let is_in_doubt = matches!(
        status(state, envelope.from, transaction),
        Some(Status::Prepared { .. })
    );
    let decision = Decision::Abort;
    let answer = Envelope {
        from: COORDINATOR,
        to: envelope.from,
        message: Message::Decision {
            transaction,
            decision,
        },
    };
    let has_answer = |state: &ModelState<P>| state.network.in_flight().any(|e| *e == answer);
    envelope.to == COORDINATOR
        && is_in_doubt
        && coordinator(state).is_some_and(|c| !c.transactions.contains_key(&transaction))
        && !has_answer(state)
        && has_answer(next)
}

/// Whether a participant first learns an outcome from another participant.
fn learnt_from_peer<P: AnyTwoPhaseCommit>(
    _: &Model<P>,
    state: &ModelState<P>,
    action: &Action<P>,
    next: &ModelState<P>,
) -> bool {
    let Action::Deliver(envelope) = action else {
        return false;
    };
    let Message::Decision {
        transaction,
        decision,
    } = envelope.message
    else {
        return false;
    };
    let learnt = match decision {
        Decision::Commit => Status::Committed,
        Decision::Abort => Status::Aborted,
    };
    envelope.from != COORDINATOR
        && status(state, envelope.to, transaction) != Some(&learnt)
        && status(next, envelope.to, transaction) == Some(&learnt)
}
