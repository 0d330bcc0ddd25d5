//! Displays Paxos values as letters, because numbers look like process ids.

use std::any::Any;
use std::fmt::{self, Debug, Write};

use quorate::paxos::{
    Acceptor, Durable, Learner, Message, Output, Progress, Proposer, Record, Request, State, Vote,
};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::register::Value;

/// The value 1 is A, 2 is B, and so on.
#[derive(Clone, Copy, Deserialize)]
pub(crate) struct Letter(pub u32);

impl Debug for Letter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            value @ 1..=26 => f.write_char(char::from(b'@' + value as u8)),
            value => write!(f, "{value}"),
        }
    }
}

/// Takes a piece of Paxos data, such as a state or a message, and returns a copy that prints
/// proposed values as letters. Returns `None` for a type that this function does not know.
pub(super) fn shown(value: &dyn Any) -> Option<Box<dyn Debug>> {
    if let Some(own) = value.downcast_ref() {
        return Some(Box::new(state(own)));
    }
    if let Some(disk) = value.downcast_ref::<Durable<Value>>() {
        return Some(Box::new(Durable {
            campaign: disk.campaign.map(vote),
            promised: disk.promised,
            accepted: disk.accepted.map(vote),
        }));
    }
    (converted::<Message<Value>, Message<Letter>>(value))
        .or_else(|| converted::<Record<Value>, Record<Letter>>(value))
        .or_else(|| converted::<Request<Value>, Request<Letter>>(value))
        .or_else(|| converted::<Output<Value>, Output<Letter>>(value))
}

/// If `value` is a `T`, converts it to a `U` through JSON. `U` must be `T` with `Letter` in place
/// of `Value`. The conversion works because a `Letter` deserialises from a plain number.
fn converted<T: Any + Serialize, U: Any + Debug + DeserializeOwned>(
    value: &dyn Any,
) -> Option<Box<dyn Debug>> {
    let data = serde_json::to_value(value.downcast_ref::<T>()?).ok()?;
    Some(Box::new(serde_json::from_value::<U>(data).ok()?))
}

fn vote((ballot, value): Vote<Value>) -> Vote<Letter> {
    (ballot, Letter(value.into()))
}

pub(super) fn state(state: &State<Value>) -> State<Letter> {
    let letter = |value: Value| Letter(value.into());
    match state {
        State::Proposer(proposer) => State::Proposer(Proposer {
            campaign: proposer.campaign.map(vote),
            progress: match proposer.progress {
                Progress::Idle => Progress::Idle,
                Progress::Preparing { promises, adopted } => Progress::Preparing {
                    promises,
                    adopted: adopted.map(vote),
                },
                Progress::Accepting { value } => Progress::Accepting {
                    value: letter(value),
                },
                Progress::Waiting { heard } => Progress::Waiting { heard },
                Progress::Decided { value } => Progress::Decided {
                    value: letter(value),
                },
            },
        }),
        State::Acceptor(acceptor) => State::Acceptor(Acceptor {
            promised: acceptor.promised,
            accepted: acceptor.accepted.map(vote),
        }),
        State::Learner(Learner::Counting(votes)) => {
            let votes = votes.iter().map(|(acceptor, own)| (*acceptor, vote(*own)));
            State::Learner(Learner::Counting(votes.collect()))
        }
        State::Learner(Learner::Learned(value)) => State::Learner(Learner::Learned(letter(*value))),
    }
}
