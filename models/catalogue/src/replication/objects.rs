//! The data types of replicated objects, and the translation between them and a workload.

use std::collections::BTreeSet;
use std::fmt::{self, Debug};

use quorate::replication::{Operation, Output, Request, Response, Ticket};

use super::workload::{Action, Update};
use super::{Key, Value};

/// A replicated data type.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Objects {
    /// Registers, which hold 0 before the first write.
    Registers,
    /// Registers that keep the first written value. A write returns that value.
    WriteOnceRegisters,
    /// Counters. Each update adds or subtracts a different power of two, so a read reveals which
    /// updates it includes.
    Counters,
    /// Sets of letters.
    Sets,
}

impl Objects {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Registers => "registers",
            Self::WriteOnceRegisters => "write-once registers",
            Self::Counters => "counters",
            Self::Sets => "sets",
        }
    }

    /// An update that these objects support.
    pub(crate) fn update(self) -> Action {
        match self {
            Self::Registers | Self::WriteOnceRegisters => Action::Write(1),
            Self::Counters => Action::Increase(1),
            Self::Sets => Action::Add('a'),
        }
    }

    pub(crate) fn supports(self, action: Action) -> bool {
        match action {
            Action::Read => true,
            Action::Write(_) => matches!(self, Self::Registers | Self::WriteOnceRegisters),
            Action::Increase(_) | Action::Decrease(_) => self == Self::Counters,
            Action::Add(_) | Action::Remove(_) => self == Self::Sets,
        }
    }
}

/// A response to a client.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Reply {
    /// An update has taken effect.
    Done,
    /// The value of a register or a counter.
    Number(i64),
    /// The value of a set.
    Elements(BTreeSet<char>),
    /// The process declines the request, which then counts as never answered.
    Refused,
}

impl Debug for Reply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Done => f.write_str("done"),
            Self::Number(number) => write!(f, "{number}"),
            Self::Elements(elements) => write!(f, "{{{}}}", String::from_iter(elements)),
            Self::Refused => f.write_str("refused"),
        }
    }
}

/// The request of a protocol.
pub trait ClientRequest {
    /// The protocol's objects must support `action`.
    fn new(ticket: Ticket, key: Key, action: Action) -> Self;
}

/// The output of a protocol.
pub trait ClientOutput {
    /// The request that this output answers, and the answer.
    fn reply(&self) -> Option<(Ticket, Reply)>;
}

impl<W: Update> ClientRequest for Request<Key, W> {
    fn new(ticket: Ticket, key: Key, action: Action) -> Self {
        Self {
            ticket,
            key,
            operation: W::of(action).map_or(Operation::Read, Operation::Write),
        }
    }
}

/// The value of an object.
pub trait Readable {
    /// The objects that have such values, unless they are write-once registers.
    const OBJECTS: Objects;

    /// The value as a client sees it.
    fn reply(&self) -> Reply;
}

impl Readable for Option<Value> {
    const OBJECTS: Objects = Objects::Registers;

    fn reply(&self) -> Reply {
        Reply::Number(self.unwrap_or(0).into())
    }
}

impl Readable for i128 {
    const OBJECTS: Objects = Objects::Counters;

    fn reply(&self) -> Reply {
        Reply::Number(i64::try_from(*self).expect("a workload has few updates"))
    }
}

impl Readable for BTreeSet<char> {
    const OBJECTS: Objects = Objects::Sets;

    fn reply(&self) -> Reply {
        Reply::Elements(self.clone())
    }
}

impl<V: Readable> ClientOutput for Output<V> {
    fn reply(&self) -> Option<(Ticket, Reply)> {
        let reply = match &self.response {
            Response::Written => Reply::Done,
            Response::Value(value) => value.reply(),
        };
        Some((self.ticket, reply))
    }
}
