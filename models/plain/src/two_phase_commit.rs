//! Two-phase commit with presumed abort (Mohan, Lindsay and Obermarck, 1986). The protocol's code
//! is in `src/two_phase_commit/`.
//!
//! The coordinator asks every participant to prepare. A participant that votes Yes is *in doubt*
//! until it hears the decision. The coordinator commits if all vote Yes, and aborts after a No or a
//! timeout. It answers an inquiry about a transaction that it does not remember with Abort.
//!
//! This model has one transaction, and messages arrive in any order. The model leaves out further
//! transactions, cooperative termination, resent commits, duplicated messages, lost writes, and
//! liveness after a fault. `cargo actors` adds them.

use std::collections::BTreeSet;
use std::fmt::{self, Display};
use std::sync::Arc;

use quorate::two_phase_commit::{
    COORDINATOR, Coordinator, Message, Progress, Request, Rules, State, Status, Timer,
    TransactionId, TwoPhaseCommit, Vote,
};
use stateright::Expectation;
use stateright::actor::{ActorModel, ActorModelState, Envelope, Id, Network};

use crate::adapter::{Msg, Process, request};

/// The sizes that `cargo plain` checks. The Explorer shows the first.
pub const SIZES: [Size; 2] = [
    Size {
        participants: 4,
        restarts: false,
    },
    Size {
        participants: 3,
        restarts: true,
    },
];

/// How often the coordinator may restart. It counts its starts, so the search needs this bound.
const COORDINATOR_RESTARTS: u64 = 1;

/// The id that the coordinator gives to its first transaction.
const TRANSACTION: TransactionId = TransactionId {
    epoch: 1,
    number: 1,
};

/// The size of a model.
#[derive(Clone, Copy, Debug)]
pub struct Size {
    /// The number of participants.
    pub participants: usize,
    /// Whether processes crash and restart, one at a time. Participants in doubt then also ask the
    /// coordinator for the decision, because a crash can erase it.
    pub restarts: bool,
}

impl Display for Size {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Two-phase commit, {} participants", self.participants)?;
        if self.restarts {
            write!(
                f,
                ", with restarts ({COORDINATOR_RESTARTS} of the coordinator)"
            )?;
        }
        Ok(())
    }
}

/// The bug that `--bug` plants: the coordinator commits once a majority has voted Yes.
#[derive(Debug)]
pub struct Bug;

impl Rules for Bug {
    fn commits(&self, yes: usize, participants: usize) -> bool {
        2 * yes > participants
    }
}

/// The history: the participants that have ever voted Yes.
pub type YesVoters = BTreeSet<Id>;

type CommitActor = Process<TwoPhaseCommit<&'static dyn Rules>>;
type CommitModel = ActorModel<CommitActor, Size, YesVoters>;
type CommitState = ActorModelState<CommitActor, YesVoters>;

/// Builds the model. The nodes use the rules [`quorate::two_phase_commit::Published`].
pub fn model(size: Size, rules: &'static dyn Rules) -> CommitModel {
    let protocol = TwoPhaseCommit::with_rules(size.participants, rules).expect("the size is valid");
    let process = |first_request| Process {
        protocol,
        first_request: Some(first_request),
        may_fire: Arc::new(move |_, timer| match timer {
            Timer::Deadline(_) => true,
            Timer::Inquire(_) => size.restarts,
            Timer::Resend(_) => false,
        }),
    };

    // The application has begun the transaction, and has done its work at every participant. At
    // any time, it may ask the coordinator to commit, and any participant to abort.
    let commit = Request::Commit {
        transaction: TRANSACTION,
        participants: protocol.participants().collect(),
    };
    let mut processes = vec![process(Request::Begin)];
    let mut requests = vec![request(COORDINATOR, commit)];
    for participant in protocol.participants() {
        processes.push(process(Request::Work(TRANSACTION)));
        requests.push(request(participant, Request::Abort(TRANSACTION)));
    }

    let model = ActorModel::new(size, YesVoters::new())
        .actors(processes)
        .init_network(Network::new_unordered_nonduplicating(requests))
        .record_msg_out(record_yes)
        .property(
            Expectation::Always,
            "no process commits while a participant aborts",
            |_, state| !(is_committed(state) && count(state, &Status::Aborted) > 0),
        )
        .property(
            Expectation::Always,
            "a commit needs every Yes",
            |model, state| !is_committed(state) || state.history.len() == model.cfg.participants,
        )
        .property(
            Expectation::Sometimes,
            "all participants commit",
            |model, state| count(state, &Status::Committed) == model.cfg.participants,
        );

    if size.restarts {
        // Stateright judges `eventually` where a run ends, and a run with restarts never ends.
        model.max_crashes(1).within_boundary(is_within_boundary)
    } else {
        model.property(
            Expectation::Eventually,
            "the transaction ends with nobody in doubt",
            has_ended,
        )
    }
}

fn record_yes(
    _: &Size,
    voters: &YesVoters,
    envelope: Envelope<&Msg<Message, Request>>,
) -> Option<YesVoters> {
    let Msg::Peer(Message::Vote {
        vote: Vote::Yes, ..
    }) = envelope.msg
    else {
        return None;
    };
    let mut voters = voters.clone();
    voters.insert(envelope.src);
    Some(voters)
}

/// Bounds the coordinator's restarts. A participant can inquire forever, so this also excludes the
/// states with two copies of a message in flight.
fn is_within_boundary(_: &Size, state: &CommitState) -> bool {
    let distinct_messages = state.network.iter_deliverable().count();
    coordinator(state).epoch <= 1 + COORDINATOR_RESTARTS && state.network.len() == distinct_messages
}

/// Whether the coordinator or a participant has committed.
fn is_committed(state: &CommitState) -> bool {
    let progress = coordinator(state).transactions.get(&TRANSACTION);
    matches!(progress, Some(Progress::Committed { .. })) || count(state, &Status::Committed) > 0
}

/// Whether the coordinator has finished the transaction, and every participant has an outcome.
fn has_ended(model: &CommitModel, state: &CommitState) -> bool {
    let decided = count(state, &Status::Committed) + count(state, &Status::Aborted);
    coordinator(state).transactions.is_empty() && decided == model.cfg.participants
}

fn coordinator(state: &CommitState) -> &Coordinator {
    match &state.actor_states[COORDINATOR.index()].memory {
        State::Coordinator(coordinator) => coordinator,
        State::Participant(_) => unreachable!("a process never changes its role"),
    }
}

/// The number of participants at which the transaction has this status.
fn count(state: &CommitState, status: &Status) -> usize {
    let mut participants = 0;
    for process in &state.actor_states {
        if let State::Participant(participant) = &process.memory
            && participant.statuses.get(&TRANSACTION) == Some(status)
        {
            participants += 1;
        }
    }
    participants
}
