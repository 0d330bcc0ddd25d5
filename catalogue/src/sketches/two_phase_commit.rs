//! A simplified textbook version of two-phase commit, without a log, timeouts or retries. The
//! coordinator calls `prepare` on each participant in turn. At the first No vote it calls
//! `rollback` on all of them, even those not yet asked. Otherwise it calls `commit` on each.

use std::fmt::{self, Debug};

use quorate::atomic_commit::{COORDINATOR, Decision, Output, TransactionId};
use quorate::protocol::{Effects, ProcessId};
use quorate_checker::{Claimed, Condition, Property};
use quorate_system::{Application, System, SystemState};
use serde::{Deserialize, Serialize};

use super::parameters::{Parameters, Participants};
use super::{Sketch, Volatile, claimed};
use crate::atomic_commit::application::{Told, View};
use crate::atomic_commit::{
    AGREEMENT, ALL_COMMIT, STABILITY, VALIDITY, agreement, commits, stability, validity,
};
use crate::presentation::properties;
use crate::property;
use crate::two_phase_commit::liveness::IN_DOUBT_DECIDES;
use crate::two_phase_commit::properties::{COMMITTED_NEVER_PREPARED, NO_ABORT_WITHOUT_CAUSE};

/// A simplified textbook version of two-phase commit.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TwoPhaseCommit {
    /// The number of participants.
    pub participants: u16,
    /// How the participants vote.
    pub reading: Participants,
}

/// The remote procedure calls that the coordinator makes to a participant.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub(crate) enum Method {
    /// Asks the participant to vote.
    Prepare,
    /// Commits the transaction.
    Commit,
    /// Aborts the transaction.
    Rollback,
}

/// The state of the coordinator.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub(crate) enum Coordinator {
    /// The coordinator is not handling a commit request from the client.
    Idle,
    /// The coordinator is waiting for a participant's response.
    Calling {
        /// Identifies the client's attempt to commit: 1 for the first attempt, and so on.
        number: u8,
        /// The method.
        method: Method,
        /// The participant that was called.
        of: ProcessId,
    },
}

/// The state of the transaction at a participant.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub(crate) enum Participant {
    /// The participant has no work for the transaction.
    Idle,
    /// The participant has work for the transaction, and will vote Yes when asked.
    Working,
    /// The participant has voted Yes.
    Prepared,
    /// The participant has committed, or rolled back.
    Ended,
}

/// The state of a process.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
pub(crate) enum State {
    /// Process 0.
    Coordinator(Coordinator),
    /// Every other process.
    Participant(Participant),
}

impl Debug for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Coordinator(Coordinator::Idle) => write!(f, "waiting for the application"),
            Self::Coordinator(Coordinator::Calling { number, method, of }) => {
                write!(
                    f,
                    "attempt {number}: calling {method:?} on participant {of:?}"
                )
            }
            Self::Participant(participant) => participant.fmt(f),
        }
    }
}

/// A call of a method, or its return.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub(crate) enum Message {
    /// The coordinator calls a method of a participant.
    Call {
        /// Identifies the client's attempt to commit: 1 for the first attempt, and so on.
        number: u8,
        /// The method.
        method: Method,
    },
    /// The return of a call, with its result.
    Return {
        /// Identifies the client's attempt to commit: 1 for the first attempt, and so on.
        number: u8,
        /// The method.
        method: Method,
        /// Whether the participant votes Yes. Always false for methods other than `prepare`.
        agrees: bool,
    },
}

/// A request from the client.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub(crate) enum Request {
    /// Asks a participant to work on the transaction.
    Work,
    /// Asks a participant to abort its work, unless it has voted.
    GiveUp,
    /// Calls the coordinator's `commit`. The field is the attempt number, counted from 1.
    Commit(u8),
}

/// The transaction.
pub(crate) const TRANSACTION: TransactionId = TransactionId {
    epoch: 1,
    number: 1,
};

type Outside<'a> = &'a mut dyn Effects<Volatile<TwoPhaseCommit>>;

impl TwoPhaseCommit {
    fn participants(&self) -> impl Iterator<Item = ProcessId> + use<> {
        (1..=self.participants).map(ProcessId)
    }

    /// The coordinator calls `method` on the participants one by one, and `of` is the next in line.
    /// Once `of` is past the last participant, the coordinator starts the next phase or decides.
    fn call(
        &self,
        coordinator: &mut Coordinator,
        number: u8,
        method: Method,
        of: ProcessId,
        effects: Outside<'_>,
    ) {
        if of.0 <= self.participants {
            *coordinator = Coordinator::Calling { number, method, of };
            effects.send(of, Message::Call { number, method });
            return;
        }
        match method {
            Method::Prepare => {
                self.call(coordinator, number, Method::Commit, FIRST, effects);
            }
            Method::Commit => {
                *coordinator = Coordinator::Idle;
                effects.emit(Output::Decided(TRANSACTION, Decision::Commit));
            }
            Method::Rollback => {
                *coordinator = Coordinator::Idle;
                effects.emit(Output::Decided(TRANSACTION, Decision::Abort));
            }
        }
    }

    fn run(&self, participant: &mut Participant, method: Method, effects: Outside<'_>) -> bool {
        let is_empty = self.reading == Participants::Empty;
        match method {
            Method::Prepare => {
                let can = matches!(participant, Participant::Working | Participant::Prepared);
                let agrees = can && !is_empty;
                if agrees {
                    *participant = Participant::Prepared;
                    effects.emit(Output::Prepared(TRANSACTION));
                }
                agrees
            }
            Method::Commit | Method::Rollback => {
                if *participant != Participant::Ended {
                    *participant = Participant::Ended;
                    let decision = match method {
                        Method::Commit => Decision::Commit,
                        _ => Decision::Abort,
                    };
                    effects.emit(Output::Decided(TRANSACTION, decision));
                }
                false
            }
        }
    }
}

const FIRST: ProcessId = ProcessId(1);

impl Sketch for TwoPhaseCommit {
    type State = State;
    type Message = Message;
    type Timer = ();
    type Request = Request;
    type Output = Output;

    fn processes(&self) -> u16 {
        self.participants + 1
    }

    fn name(&self, process: ProcessId) -> String {
        match process {
            COORDINATOR => "coordinator".into(),
            ProcessId(number) => format!("participant {number}"),
        }
    }

    fn initial(&self, me: ProcessId, _: u8) -> State {
        match me {
            COORDINATOR => State::Coordinator(Coordinator::Idle),
            _ => State::Participant(Participant::Idle),
        }
    }

    fn receive(
        &self,
        _: ProcessId,
        state: &mut State,
        from: ProcessId,
        message: Message,
        effects: Outside<'_>,
    ) {
        match (state, message) {
            (State::Participant(participant), Message::Call { number, method }) => {
                let agrees = self.run(participant, method, effects);
                let returned = Message::Return {
                    number,
                    method,
                    agrees,
                };
                effects.send(from, returned);
            }
            (
                State::Coordinator(coordinator),
                Message::Return {
                    number,
                    method,
                    agrees,
                },
            ) => {
                let of = from;
                if *coordinator != (Coordinator::Calling { number, method, of }) {
                    return;
                }
                match method {
                    Method::Prepare if !agrees => {
                        self.call(coordinator, number, Method::Rollback, FIRST, effects);
                    }
                    _ => self.call(coordinator, number, method, ProcessId(of.0 + 1), effects),
                }
            }
            _ => {}
        }
    }

    fn submit(&self, _: ProcessId, state: &mut State, request: Request, effects: Outside<'_>) {
        match (state, request) {
            (State::Participant(participant @ Participant::Idle), Request::Work) => {
                *participant = Participant::Working;
                effects.emit(Output::Working(TRANSACTION));
            }
            (State::Participant(participant @ Participant::Working), Request::GiveUp) => {
                *participant = Participant::Idle;
            }
            (State::Coordinator(coordinator @ Coordinator::Idle), Request::Commit(number)) => {
                self.call(coordinator, number, Method::Prepare, FIRST, effects);
            }
            _ => {}
        }
    }

    fn timeout(&self, _: ProcessId, _: &mut State, (): (), _: Outside<'_>) {}

    fn timers(&self, _: &State) -> Vec<()> {
        Vec::new()
    }
}

/// The client. It gives every participant work, and then asks the coordinator to commit.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Caller {
    sketch: TwoPhaseCommit,
    /// The maximum number of commit requests. The client stops retrying once the coordinator
    /// reports a decision.
    calls: u8,
    /// Whether the client may ask a participant to abort its work.
    gives_up: bool,
}

type Processes = Volatile<TwoPhaseCommit>;

impl Application<Processes> for Caller {
    type View = View;

    fn initial(&self) -> View {
        View::default()
    }

    fn requests(&self, view: &View, requests: &mut Vec<(ProcessId, Request)>) {
        let told = told(view);
        for participant in self.sketch.participants() {
            requests.push((participant, Request::Work));
            if self.gives_up {
                requests.push((participant, Request::GiveUp));
            }
        }
        let has_answer = told.has_decided(COORDINATOR);
        if told.working.len() == usize::from(self.sketch.participants)
            && view.begins < self.calls
            && !has_answer
        {
            requests.push((COORDINATOR, Request::Commit(view.begins + 1)));
        }
    }

    fn submitted(&self, view: &View, _: ProcessId, request: &Request) -> Option<View> {
        let Request::Commit(number) = *request else {
            return None;
        };
        Some(View {
            begins: number,
            ..view.clone()
        })
    }

    fn told(&self, view: &View, process: ProcessId, output: &Output) -> Option<View> {
        let mut next = view.clone();
        next.told(process, output);
        (next != *view).then_some(next)
    }
}

/// What the processes have reported to the client about the transaction.
fn told(view: &View) -> Told {
    let told = view.transactions.get(&TRANSACTION);
    told.copied().unwrap_or_default()
}

/// The model of the simplified two-phase commit and its client.
pub(crate) type Model = System<Processes, Caller>;
type ModelState = SystemState<Processes, Caller>;

properties! {
    /// A Yes vote is binding and survives a crash (Bernstein, Hadzilacos, Goodman 1987, §7.4).
    pub CAN_STILL_COMMIT = "whoever has promised can still commit",
        title "A participant that has voted Yes can still commit";
}

/// Converts a participant's zero-based index to its process id. Process 0 is the coordinator.
fn participant(case: usize) -> ProcessId {
    ProcessId(case as u16 + 1)
}

/// Builds the model of the simplified protocol. The properties to check are the guarantees of the
/// full two-phase commit protocol.
pub(crate) fn model(parameters: &Parameters, reading: Participants) -> Claimed<Model> {
    let sketch = TwoPhaseCommit {
        participants: parameters.members,
        reading,
    };
    let application = Caller {
        sketch,
        calls: parameters.rounds,
        gives_up: parameters.gives_up,
    };
    let mut properties = vec![
        property::always(AGREEMENT, |_: &Model, state: &ModelState| {
            agreement(&state.view)
        }),
        property::always(STABILITY, |_, state: &ModelState| stability(&state.view)),
        property::always(VALIDITY, |model: &Model, state: &ModelState| {
            validity(&state.view, model.application().sketch.participants)
        }),
        property::always(CAN_STILL_COMMIT, can_still_commit),
        property::always(COMMITTED_NEVER_PREPARED, committed_never_prepared),
        property::sometimes(crate::atomic_commit::COMMITS, |_, state: &ModelState| {
            commits(&state.view)
        }),
    ];
    // This property would be vacuous under `Participants::Empty`, where no participant votes Yes.
    if reading == Participants::Voting {
        let decides = Condition::leads_to(
            usize::from(parameters.members),
            |_, state: &ModelState, case| told(&state.view).prepared.contains(participant(case)),
            |_, state: &ModelState, case| told(&state.view).has_decided(participant(case)),
        );
        properties.push(Property::holds(IN_DOUBT_DECIDES, decides));
    }
    let environment = &parameters.environment;
    if environment.crashes == 0 && !parameters.gives_up {
        properties.push(property::always(
            NO_ABORT_WITHOUT_CAUSE,
            |_, state: &ModelState| !crate::atomic_commit::aborts(&state.view),
        ));
        if environment.drops == 0 {
            let everybody = Condition::leads_to(
                1,
                |_, state: &ModelState, _| state.view.begins > 0,
                |model: &Model, state: &ModelState, _| {
                    let committed = told(&state.view).committed.len();
                    committed == usize::from(model.application().sketch.participants) + 1
                },
            );
            properties.push(Property::holds(ALL_COMMIT, everybody));
        }
    }
    claimed(parameters, sketch, application, properties)
}

/// A participant that has committed never works on the transaction again.
fn committed_never_prepared(_: &Model, state: &ModelState) -> bool {
    let told = told(&state.view);
    state.live().all(|(id, knows)| match knows.knows {
        State::Participant(Participant::Working | Participant::Prepared) => {
            !told.committed.contains(id)
        }
        State::Participant(_) | State::Coordinator(_) => true,
    })
}

/// No running participant forgets the transaction between its Yes vote and its decision.
fn can_still_commit(_: &Model, state: &ModelState) -> bool {
    let told = told(&state.view);
    state.live().all(|(id, knows)| {
        let has_promised = told.prepared.contains(id) && !told.has_decided(id);
        !has_promised || knows.knows != State::Participant(Participant::Idle)
    })
}
