//! A simplified textbook version of Paxos. An acceptor stores one ballot, and handles `Prepare` and
//! `Accept` only for higher ballots. A `Promise` carries the accepted value without its ballot. The
//! proposer is free to propose either its own value or any value from a `Promise`.
//!
//! Acceptors send no rejections, because the textbook's proposer does not react to them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Debug};

use itertools::Itertools;
use quorate::paxos::Ballot;
use quorate::protocol::{Effects, ProcessId};
use quorate_actors::adapter::{self, MessageOf};
use quorate_checker::check::AnyModel;
use serde::{Deserialize, Serialize};
use stateright::actor::{Envelope, Id};

use super::names::paxos::ALL_LEARN;
use super::names::paxos::{
    AGREEMENT, ANSWERS_ARE_DURABLE, CHOSEN, CHOSEN_ONCE, HIGHER_BALLOTS, ONE_VALUE_A_BALLOT,
    PROMISES_GROW, VALIDITY,
};
use super::parameters::{Compares, Parameters};
use super::{Sketch, Volatile, expecting, model, named};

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
pub type Value = char;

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
    char::from(b'A' + proposer.0 as u8)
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

/// What the processes have sent so far.
#[derive(Clone, Debug, Default, Hash, PartialEq)]
struct History {
    proposed: BTreeSet<(Ballot, Value)>,
    accepted: BTreeSet<(Ballot, Value, Id)>,
    /// The ballots that each acceptor has promised.
    promised: BTreeMap<Id, BTreeSet<Ballot>>,
    /// Whether an acceptor has first promised a ballot after it promised a higher one.
    promised_lower: bool,
    /// The values that proposers have learned.
    learned: BTreeSet<Value>,
}

fn record(
    _: &Parameters,
    history: &History,
    sent: Envelope<&MessageOf<Volatile<Paxos>>>,
) -> Option<History> {
    use adapter::Message::{Output, Peer};
    let mut next = history.clone();
    match *sent.msg {
        Peer(Message::Accept(ballot, value)) => _ = next.proposed.insert((ballot, value)),
        Peer(Message::Accepted(ballot, value)) => {
            _ = next.accepted.insert((ballot, value, sent.src))
        }
        Peer(Message::Promise(ballot, _)) => {
            let promised = next.promised.entry(sent.src).or_default();
            next.promised_lower |= promised.insert(ballot) && promised.last() > Some(&ballot);
        }
        Output(Chosen(value)) => _ = next.learned.insert(value),
        _ => return None,
    }
    Some(next)
}

impl History {
    /// The proposals that a majority of the acceptors has accepted.
    fn chosen(&self, acceptors: u16) -> impl Iterator<Item = (Ballot, Value)> {
        self.proposed.iter().copied().filter(move |proposal| {
            let votes = self.accepted.iter().filter(|it| (it.0, it.1) == *proposal);
            votes.count() > usize::from(acceptors) / 2
        })
    }

    /// Every ballot above a chosen one proposes the chosen value (P2b).
    fn higher_ballots_propose_it(&self, acceptors: u16) -> bool {
        self.chosen(acceptors).all(|(ballot, value)| {
            let mut higher = self.proposed.iter().filter(|(other, _)| *other > ballot);
            higher.all(|(_, other)| *other == value)
        })
    }

    fn describe(&self, acceptors: u16) -> Vec<String> {
        let chosen = self.chosen(acceptors);
        chosen
            .map(|(ballot, value)| format!("A majority has accepted {value} in ballot {ballot:?}."))
            .collect()
    }
}

/// Checks the sketch against the properties that real Paxos guarantees.
pub fn check(parameters: &Parameters, compares: Compares) -> Box<dyn AnyModel> {
    let (proposers, acceptors) = (parameters.values.into(), parameters.members);
    let sketch = Paxos {
        proposers,
        acceptors,
        compares,
    };
    let values = BTreeSet::from_iter((0..proposers).map(ProcessId).map(own));
    let mut requests = Vec::new();
    for proposer in (0..proposers).map(ProcessId) {
        let prepares = (1..=parameters.rounds.into()).map(Request::Prepare);
        let proposals = values.iter().copied().map(Request::Propose);
        requests.extend(prepares.chain(proposals).map(|request| (proposer, request)));
    }
    let mut check = named(model(parameters, sketch, requests, |_, _| true).record_msg_out(record))
        .describe_history(move |history| history.describe(acceptors))
        .invariant(AGREEMENT, |it| it.history(|it| it.learned.len() <= 1))
        .invariant(VALIDITY, |it| {
            it.history(move |it| it.learned.is_subset(&values))
        })
        .invariant(CHOSEN_ONCE, |it| {
            it.history(move |it| it.chosen(acceptors).map(|(_, value)| value).all_equal())
        })
        .invariant(HIGHER_BALLOTS, |it| {
            it.history(move |it| it.higher_ballots_propose_it(acceptors))
        })
        .invariant(ONE_VALUE_A_BALLOT, |it| {
            it.history(|it| it.proposed.iter().map(|(ballot, _)| ballot).all_unique())
        })
        .invariant(PROMISES_GROW, |it| it.history(|it| !it.promised_lower))
        // An acceptor must store its state before it responds, but the sketch stores nothing.
        .invariant(ANSWERS_ARE_DURABLE, |it| {
            it.history(|it| it.promised.is_empty())
        })
        .witness(CHOSEN, |it| {
            it.history(move |it| it.chosen(acceptors).count() > 0)
        });
    if proposers == 1 && parameters.rounds == 1 {
        check = check.leads_to(
            ALL_LEARN,
            |_, it| !it.history.proposed.is_empty(),
            |_, it| !it.history.learned.is_empty(),
        );
    }
    Box::new(expecting(check, parameters))
}
