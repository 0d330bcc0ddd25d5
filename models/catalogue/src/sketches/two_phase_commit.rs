//! A simplified textbook version of two-phase commit, without a log, timeouts or retries. The
//! coordinator calls `prepare` on each participant in turn. At the first No vote it calls
//! `rollback` on all of them, even those not yet asked. Otherwise it calls `commit` on each.

use std::fmt::{self, Debug};

use quorate::atomic_commit::{COORDINATOR, Decision, Output, TransactionId};
use quorate::protocol::{Effects, ProcessId};
use quorate_actors::adapter::names;
use quorate_checker::check::AnyModel;
use quorate_checker::{Condition, Guard, Property};
use serde::{Deserialize, Serialize};
use stateright::actor::Network;

use super::names::two_phase_commit::IN_DOUBT_DECIDES;
use super::names::two_phase_commit::{COMMITTED_NEVER_PREPARED, NO_ABORT_WITHOUT_CAUSE};
use super::parameters::{Parameters, Participants};
use super::{Actors, Sketch, Up, Volatile, expecting, model, named};
use crate::atomic_commit::actors::{History, record};
use crate::atomic_commit::{AGREEMENT, ALL_COMMIT, COMMITS, STABILITY, VALIDITY};
use crate::presentation::properties;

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
    /// It has called every participant, and has reported the outcome.
    Finished,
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
            Self::Coordinator(Coordinator::Finished) => write!(f, "finished"),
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
                *coordinator = Coordinator::Finished;
                effects.emit(Output::Decided(TRANSACTION, Decision::Commit));
            }
            Method::Rollback => {
                *coordinator = Coordinator::Finished;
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

    fn initial(&self, me: ProcessId, start: u8) -> State {
        match me {
            COORDINATOR => State::Coordinator(Coordinator::Idle),
            // The application has done its work before the run begins.
            _ if start == 1 => State::Participant(Participant::Working),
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

properties! {
    /// A Yes vote is binding and survives a crash (Bernstein, Hadzilacos, Goodman 1987, §7.4).
    pub CAN_STILL_COMMIT = "whoever has promised can still commit",
        title "A participant that has voted Yes can still commit";
}

/// Checks the sketch against the guarantees of the full two-phase commit protocol.
pub(crate) fn check(parameters: &Parameters, reading: Participants) -> Box<dyn AnyModel> {
    let participants = parameters.members;
    let sketch = TwoPhaseCommit {
        participants,
        reading,
    };
    let mut requests =
        Vec::from_iter((1..=parameters.rounds).map(|it| (COORDINATOR, Request::Commit(it))));
    for participant in sketch.participants() {
        if parameters.crashes > 0 {
            requests.push((participant, Request::Work));
        }
        if parameters.gives_up {
            requests.push((participant, Request::GiveUp));
        }
    }
    let model = model(parameters, sketch, requests, admits)
        .record_msg_out(|_, history, it| record::<Volatile<TwoPhaseCommit>>(&(), history, it));
    // This sketch fails without duplicates too, and then has far fewer states.
    let requests = model.init_network.iter_all().map(|it| it.to_cloned_msg());
    let network = Network::new_unordered_nonduplicating(requests);
    let model = model.init_network(network);
    let names = names(&model.actors);
    let mut check = named(model)
        .describe_history(move |history| {
            vec![format!(
                "In this run, {}.",
                history.phrases(&names).join(", and ")
            )]
        })
        .invariant(AGREEMENT, |it| it.history(History::agreement))
        .invariant(STABILITY, |it| it.history(History::stability))
        .invariant(VALIDITY, |it| {
            it.history(move |it| it.validity(participants))
        })
        .always(CAN_STILL_COMMIT, |all, history| {
            history
                .in_doubt()
                .all(|id| all[usize::from(id)].knows != State::Participant(Participant::Idle))
        })
        .property(Property::holds(
            COMMITTED_NEVER_PREPARED,
            Condition::always(|_, it| committed_never_prepared(it)),
        ))
        .witness(COMMITS, |it| {
            it.history(|it| it.with(Decision::Commit).count() > 0)
        });
    // With empty methods, no participant votes Yes.
    if reading == Participants::Voting {
        let is_in_doubt = |history: &History| history.in_doubt().count() > 0;
        check = check.leads_to(
            IN_DOUBT_DECIDES,
            move |_, it| is_in_doubt(&it.history),
            move |_, it| !is_in_doubt(&it.history),
        );
    }
    if parameters.crashes == 0 && !parameters.gives_up {
        check = check.invariant(NO_ABORT_WITHOUT_CAUSE, |it| {
            it.history(|it| it.with(Decision::Abort).count() == 0)
        });
    }
    if parameters.crashes == 0 && !parameters.gives_up && parameters.losses == 0 {
        check = check.leads_to(
            ALL_COMMIT,
            |_, it| it.actor_states[0].knows != State::Coordinator(Coordinator::Idle),
            move |_, it| it.history.with(Decision::Commit).count() == usize::from(participants) + 1,
        );
    }
    // The sketch has no timer. The guard only counts the faults.
    let guard = Guard::new(usize::from(participants) + 1)
        .crashes(parameters.crashes.into())
        .losses(parameters.losses.into());
    Box::new(expecting(check, parameters).guarded(guard))
}

/// The application makes one attempt to commit for each start of the coordinator.
fn admits(state: &Up<State>, request: &Request) -> bool {
    !matches!(request, Request::Commit(attempt) if *attempt != state.starts)
}

/// A participant that has committed never works on the transaction again.
fn committed_never_prepared(actors: &Actors<TwoPhaseCommit, History>) -> bool {
    let committed = actors.history.with(Decision::Commit);
    let mut running = committed
        .map(|(_, id)| usize::from(id))
        .filter(|id| !actors.crashed[*id]);
    running.all(|id| {
        let state = actors.actor_states[id].knows;
        !matches!(
            state,
            State::Participant(Participant::Working | Participant::Prepared)
        )
    })
}
