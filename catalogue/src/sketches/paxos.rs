//! A simplified textbook version of Paxos. An acceptor stores one ballot, and handles `Prepare` and
//! `Accept` only for higher ballots. A `Promise` carries the accepted value without its ballot. The
//! proposer is free to propose either its own value or any value from a `Promise`.
//!
//! Acceptors send no rejections, because the textbook's proposer does not react to them.

use std::any::Any;
use std::collections::BTreeSet;
use std::fmt::{self, Debug};

use itertools::Itertools;
use quorate::paxos::Ballot;
use quorate::protocol::{Effects, ProcessId};
use quorate_checker::shown::Fact;
use quorate_checker::words::words;
use quorate_checker::{Claimed, Condition, Property};
use quorate_system::{Action, Application, NetworkKind, Process, System, SystemState};
use serde::{Deserialize, Serialize};

use super::parameters::{Compares, Parameters};
use super::{Sketch, Up, Volatile, claimed};
use crate::paxos::bounded_liveness::ALL_LEARN;
use crate::paxos::letters::Letter;
use crate::paxos::properties::{
    AGREEMENT, ANSWERS_ARE_DURABLE, CHOSEN, CHOSEN_ONCE, HIGHER_BALLOTS, ONE_VALUE_A_BALLOT,
    PROMISES_GROW, VALIDITY,
};
use crate::property;

/// A simplified textbook version of Paxos.
#[derive(Clone, Copy, Debug)]
pub struct Paxos {
    /// The number of proposers. Their ids start at 0.
    pub proposers: u16,
    /// The number of acceptors. Their ids follow the proposers' ids.
    pub acceptors: u16,
    /// An acceptor compares each incoming ballot with one stored ballot. This field selects which
    /// ballot is stored: the last accepted or the last promised.
    pub compares: Compares,
}

/// A value. Each proposer's own value is its index plus one.
pub type Value = u16;

/// The phase of a proposer.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub enum Proposer {
    /// The proposer has not sent Prepare yet.
    Idle,
    /// The proposer has sent Prepare.
    Preparing {
        /// The proposer's ballot.
        ballot: Ballot,
        /// The acceptors that have promised.
        promises: BTreeSet<ProcessId>,
        /// The values returned with the promises.
        returned: BTreeSet<Value>,
    },
    /// The proposer has sent Accept.
    Accepting {
        /// The proposer's ballot.
        ballot: Ballot,
        /// The proposed value.
        value: Value,
        /// The acceptors that have accepted.
        accepted: BTreeSet<ProcessId>,
    },
}

/// The state of an acceptor.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, PartialEq)]
pub struct Acceptor {
    /// The acceptor rejects any request whose ballot is not higher than this one.
    pub number: Option<Ballot>,
    /// The accepted value.
    pub accepted: Option<Value>,
}

/// The state of a process.
#[derive(Clone, Eq, Hash, PartialEq)]
pub enum State {
    /// The state of a proposer.
    Proposer(Proposer),
    /// The state of an acceptor.
    Acceptor(Acceptor),
}

impl Debug for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Proposer(proposer) => proposer.fmt(f),
            Self::Acceptor(Acceptor { number, accepted }) => {
                match number {
                    Some(number) => write!(f, "ballot {number:?}")?,
                    None => write!(f, "no ballot")?,
                }
                match accepted {
                    Some(value) => write!(f, ", accepted {value}"),
                    None => Ok(()),
                }
            }
        }
    }
}

/// A proposer's request or an acceptor's response.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Message {
    /// Requests a promise for this ballot.
    Prepare(Ballot),
    /// Promises this ballot, and carries the previously accepted value, if any.
    Promise(Ballot, Option<Value>),
    /// Requests that this value is accepted.
    Accept(Ballot, Value),
    /// The value is accepted.
    Accepted(Ballot, Value),
}

/// A client's request to a proposer.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Request {
    /// Starts phase 1. The ballot consists of this round number and the proposer's id.
    Prepare(u64),
    /// Starts phase 2 with this value. The proposer ignores the request unless the value is its own
    /// or came in a `Promise`.
    Propose(Value),
}

/// A majority has accepted this value in the proposer's ballot.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Chosen(pub Value);

/// Formats a message, request, output or state, showing its values as letters. Returns `None` if
/// `part` needs no special formatting.
fn in_letters(part: &dyn Any) -> Option<String> {
    let letter = |value: &Value| Letter((*value).into());
    let letters =
        |values: &BTreeSet<Value>| format!("{{{:?}}}", values.iter().map(letter).format(", "));
    if let Some(message) = part.downcast_ref() {
        return Some(match message {
            Message::Prepare(_) => return None,
            Message::Promise(ballot, it) => {
                format!("Promise({ballot:?}, {:?})", it.as_ref().map(letter))
            }
            Message::Accept(ballot, it) => format!("Accept({ballot:?}, {:?})", letter(it)),
            Message::Accepted(ballot, it) => format!("Accepted({ballot:?}, {:?})", letter(it)),
        });
    }
    if let Some(Request::Propose(value)) = part.downcast_ref() {
        return Some(format!("Propose({:?})", letter(value)));
    }
    if let Some(Chosen(value)) = part.downcast_ref() {
        return Some(format!("Chosen({:?})", letter(value)));
    }
    part.downcast_ref().map(letters).or_else(|| {
        Some(match &part.downcast_ref::<Up<State>>()?.knows {
            State::Proposer(Proposer::Preparing {
                ballot,
                promises,
                returned,
            }) => format!(
                "preparing {ballot:?}, promises {promises:?}, returned {}",
                letters(returned)
            ),
            State::Proposer(Proposer::Accepting {
                ballot,
                value,
                accepted,
            }) => format!(
                "proposing {:?} in {ballot:?}, accepted by {accepted:?}",
                letter(value)
            ),
            State::Acceptor(Acceptor {
                number: Some(ballot),
                accepted: Some(value),
            }) => format!("ballot {ballot:?}, accepted {:?}", letter(value)),
            _ => return None,
        })
    })
}

type Outside<'a> = &'a mut dyn Effects<Volatile<Paxos>>;

impl Paxos {
    fn acceptors(&self) -> impl Iterator<Item = ProcessId> + use<> {
        (self.proposers..self.proposers + self.acceptors).map(ProcessId)
    }

    fn is_majority(&self, of: &BTreeSet<ProcessId>) -> bool {
        of.len() > usize::from(self.acceptors) / 2
    }
}

fn own(proposer: ProcessId) -> Value {
    proposer.0 + 1
}

impl Sketch for Paxos {
    type State = State;
    type Message = Message;
    type Timer = ();
    type Request = Request;
    type Output = Chosen;

    fn processes(&self) -> u16 {
        self.proposers + self.acceptors
    }

    fn name(&self, process: ProcessId) -> String {
        match process.0.checked_sub(self.proposers) {
            None => format!("proposer {}", process.0),
            Some(acceptor) => format!("acceptor {acceptor}"),
        }
    }

    fn initial(&self, me: ProcessId, _: u8) -> State {
        match me.0 < self.proposers {
            true => State::Proposer(Proposer::Idle),
            false => State::Acceptor(Acceptor::default()),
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
            (State::Acceptor(acceptor), Message::Prepare(ballot))
                if Some(ballot) > acceptor.number =>
            {
                if self.compares == Compares::Promised {
                    acceptor.number = Some(ballot);
                }
                effects.send(from, Message::Promise(ballot, acceptor.accepted));
            }
            (State::Acceptor(acceptor), Message::Accept(ballot, value))
                if Some(ballot) > acceptor.number =>
            {
                acceptor.number = Some(ballot);
                acceptor.accepted = Some(value);
                effects.send(from, Message::Accepted(ballot, value));
            }
            (
                State::Proposer(Proposer::Preparing {
                    ballot,
                    promises,
                    returned,
                }),
                Message::Promise(of, value),
            ) if of == *ballot => {
                promises.insert(from);
                returned.extend(value);
            }
            (
                State::Proposer(Proposer::Accepting {
                    ballot,
                    value,
                    accepted,
                }),
                Message::Accepted(of, _),
            ) if of == *ballot => {
                accepted.insert(from);
                if self.is_majority(accepted) {
                    effects.emit(Chosen(*value));
                }
            }
            _ => {}
        }
    }

    fn submit(&self, me: ProcessId, state: &mut State, request: Request, effects: Outside<'_>) {
        let State::Proposer(proposer) = state else {
            return;
        };
        match (request, &*proposer) {
            (Request::Prepare(round), before) => {
                let ballot = Ballot {
                    round,
                    proposer: me,
                };
                let is_higher = match before {
                    Proposer::Idle => true,
                    Proposer::Preparing { ballot: own, .. }
                    | Proposer::Accepting { ballot: own, .. } => ballot > *own,
                };
                if is_higher {
                    *proposer = Proposer::Preparing {
                        ballot,
                        promises: BTreeSet::new(),
                        returned: BTreeSet::new(),
                    };
                    effects.send_all(self.acceptors(), &Message::Prepare(ballot));
                }
            }
            (
                Request::Propose(value),
                Proposer::Preparing {
                    ballot,
                    promises,
                    returned,
                },
            ) if self.is_majority(promises) && (value == own(me) || returned.contains(&value)) => {
                let ballot = *ballot;
                *proposer = Proposer::Accepting {
                    ballot,
                    value,
                    accepted: BTreeSet::new(),
                };
                effects.send_all(self.acceptors(), &Message::Accept(ballot, value));
            }
            _ => {}
        }
    }

    fn timeout(&self, _: ProcessId, _: &mut State, (): (), _: Outside<'_>) {}

    fn timers(&self, _: &State) -> Vec<()> {
        Vec::new()
    }
}

/// The clients of the proposers. They tell each proposer when to start a round and what to propose.
#[derive(Clone, Copy, Debug)]
pub struct Clients {
    proposers: u16,
    rounds: u64,
}

/// The values that proposers have learned.
pub type View = BTreeSet<Value>;

type Processes = Volatile<Paxos>;

impl Application<Processes> for Clients {
    type View = View;

    fn facts(
        &self,
        _: &Volatile<Paxos>,
        _: &Process<Volatile<Paxos>>,
        up: &Up<State>,
    ) -> Vec<Fact> {
        vec![Fact::new("", in_letters(up).unwrap_or_else(|| words(up)))]
    }

    fn shown(value: &dyn Any) -> Option<Box<dyn Debug>> {
        let text = in_letters(value)?;
        Some(Box::new(fmt::from_fn(move |f| f.write_str(&text))))
    }

    fn initial(&self) -> View {
        View::new()
    }

    fn requests(&self, _: &View, requests: &mut Vec<(ProcessId, Request)>) {
        for proposer in (0..self.proposers).map(ProcessId) {
            let prepares = (1..=self.rounds).map(Request::Prepare);
            let proposes = (1..=self.proposers).map(Request::Propose);
            let asked = prepares.chain(proposes);
            requests.extend(asked.map(|request| (proposer, request)));
        }
    }

    fn submitted(&self, _: &View, _: ProcessId, _: &Request) -> Option<View> {
        None
    }

    fn told(&self, view: &View, _: ProcessId, Chosen(value): &Chosen) -> Option<View> {
        let mut next = view.clone();
        next.insert(*value).then_some(next)
    }
}

/// The model of the simplified Paxos and its clients.
pub type Model = System<Processes, Clients>;
type ModelState = SystemState<Processes, Clients>;

/// Builds the model of the simplified Paxos, with the properties that real Paxos guarantees.
pub fn model(parameters: &Parameters, compares: Compares) -> Claimed<Model> {
    let sketch = Paxos {
        proposers: parameters.values.into(),
        acceptors: parameters.members,
        compares,
    };
    let application = Clients {
        proposers: sketch.proposers,
        rounds: parameters.rounds.into(),
    };
    let mut properties = vec![
        property::always(AGREEMENT, |_: &Model, state: &ModelState| {
            state.view.len() <= 1
        }),
        property::always(VALIDITY, |model: &Model, state: &ModelState| {
            let proposers = model.application().proposers;
            let mut chosen = state.view.iter();
            chosen.all(|value| (1..=proposers).contains(value))
        }),
    ];
    let environment = &parameters.environment;
    // These properties need every message that was ever sent. The network keeps them all only under
    // `NetworkKind::Set` without drops.
    if environment.network == NetworkKind::Set && environment.drops == 0 {
        properties.extend([
            property::always(CHOSEN_ONCE, |model: &Model, state: &ModelState| {
                let chosen = chosen(model, state);
                chosen.iter().map(|(_, value)| value).all_equal()
            }),
            property::always(HIGHER_BALLOTS, higher_ballots_propose_it),
            property::always(ONE_VALUE_A_BALLOT, one_value_a_ballot),
            Property::holds(PROMISES_GROW, Condition::every_step(promises_grow)),
            property::always(ANSWERS_ARE_DURABLE, answers_nothing),
            property::sometimes(CHOSEN, |model: &Model, state: &ModelState| {
                !chosen(model, state).is_empty()
            }),
        ]);
    }
    if parameters.values == 1 && parameters.rounds == 1 && environment.drops == 0 {
        let decides = Condition::leads_to(
            1,
            |_, state: &ModelState, _| !proposed(state).is_empty(),
            |_, state: &ModelState, _| !state.view.is_empty(),
        );
        properties.push(Property::holds(ALL_LEARN, decides));
    }
    claimed(parameters, sketch, application, properties)
}

/// The proposals in the network's `Accept` messages. Under `NetworkKind::Set` these are all
/// proposals ever made, because delivery does not remove a message.
fn proposed(state: &ModelState) -> BTreeSet<(Ballot, Value)> {
    let sent = state.network.in_flight();
    let accepts = sent.filter_map(|envelope| match envelope.message {
        Message::Accept(ballot, value) => Some((ballot, value)),
        _ => None,
    });
    accepts.collect()
}

/// The proposals that a majority has accepted. The network must keep every message ever sent,
/// because this function counts the `Accepted` messages there.
fn chosen(model: &Model, state: &ModelState) -> Vec<(Ballot, Value)> {
    let sketch = model.protocol().0;
    let has_majority = |(ballot, value): &(Ballot, Value)| {
        let sent = state.network.in_flight();
        let accepted = sent.filter(|sent| sent.message == Message::Accepted(*ballot, *value));
        sketch.is_majority(&accepted.map(|sent| sent.from).collect())
    };
    proposed(state).into_iter().filter(has_majority).collect()
}

fn higher_ballots_propose_it(model: &Model, state: &ModelState) -> bool {
    let proposed = proposed(state);
    let chosen = chosen(model, state);
    chosen.iter().all(|(ballot, value)| {
        let mut higher = proposed.iter().filter(|(other, _)| other > ballot);
        higher.all(|(_, other)| other == value)
    })
}

fn one_value_a_ballot(_: &Model, state: &ModelState) -> bool {
    proposed(state)
        .iter()
        .map(|(ballot, _)| ballot)
        .all_unique()
}

/// No acceptor promises a ballot after it has promised a higher ballot.
fn promises_grow(_: &Model, state: &ModelState, _: &Action<Processes>, next: &ModelState) -> bool {
    let promises = |state: &ModelState| {
        let sent = state.network.in_flight();
        let promises = sent.filter_map(|envelope| match envelope.message {
            Message::Promise(ballot, _) => Some((envelope.from, ballot)),
            _ => None,
        });
        promises.collect::<BTreeSet<_>>()
    };
    let (earlier, all) = (promises(state), promises(next));
    all.difference(&earlier).all(|(acceptor, ballot)| {
        let mut others = earlier.iter().filter(|(other, _)| other == acceptor);
        others.all(|(_, other)| other <= ballot)
    })
}

/// True if no `Promise` or `Accepted` is in flight. An acceptor must persist its state before it
/// responds, but this version of Paxos persists nothing, so any response is a violation.
fn answers_nothing(_: &Model, state: &ModelState) -> bool {
    state.network.in_flight().all(|envelope| {
        !matches!(
            envelope.message,
            Message::Promise(..) | Message::Accepted(..)
        )
    })
}
