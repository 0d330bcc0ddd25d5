//! Registers that clients write and read, and the history of what they did: for claims of linearizability.

use core::convert::Infallible;
use std::fmt::{self, Debug};

use itertools::Itertools;
use quorate::consistency::{
    self, AsRegister, Budget, Consistency, Session, Specification, satisfies,
};
use quorate::protocol::Permute;

/// A value that is written. A register holds 0 before any is.
pub type Value = u8;

/// A request of a client.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Operation {
    /// It writes.
    Write(Value),
    /// It reads.
    Read,
}

/// A register, which takes what is written; or the first that is written, and that for good. An operation returns
/// what it then holds.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct Register {
    /// The value that it holds at first.
    pub holds: Value,
    /// Whether it can be written once only.
    pub once: bool,
}

impl Specification for Register {
    type State = Value;
    type Request = Operation;
    type Response = Value;
    type Value = Infallible;

    fn initial(&self) -> Value {
        self.holds
    }

    fn step(&self, holds: &Value, operation: &Operation, answer: Option<&Value>) -> Option<Value> {
        let after = match operation {
            Operation::Write(value) if !self.once || *holds == 0 => *value,
            Operation::Write(_) | Operation::Read => *holds,
        };
        answer
            .is_none_or(|answer| *answer == after)
            .then_some(after)
    }

    fn is_read(&self, operation: &Operation, _: Option<&Value>) -> bool {
        *operation == Operation::Read
    }

    fn as_register(&self) -> Option<&AsRegister<'_, Self>> {
        None
    }
}

/// The history of a register: the operations of its clients, each of which has a number. A client does one thing after the other.
#[derive(Clone, Eq, Hash, PartialEq, Permute)]
#[permute(no_ids)]
pub struct History {
    register: Register,
    operations: consistency::History<Operation, Value>,
}

/// More steps than the histories of a model that can be searched may need.
const BUDGET: Budget = Budget { steps: 1 << 32 };

impl History {
    /// A history of no operations.
    pub fn new(register: Register) -> Self {
        Self {
            register,
            operations: consistency::History::new(),
        }
    }

    /// How many operations a client has invoked.
    pub fn invoked(&self, client: u16) -> u8 {
        let operations = self.operations.operations().iter();
        let its = operations.filter(|operation| operation.session == Session::from(client));
        u8::try_from(its.count()).expect("a history of a model is small")
    }

    /// Whether a client is waiting for an answer.
    pub fn waits(&self, client: u16) -> bool {
        self.operations.is_pending(client.into())
    }

    /// A client begins; one that waits only asks again.
    pub fn invoke(&mut self, client: u16, operation: Operation) {
        if !self.waits(client) {
            let invoked = self.operations.invoke(client.into(), 0, operation);
            invoked.expect("one thing after the other");
        }
    }

    /// A client is answered. If it waits for nothing, it has had the answer before.
    pub fn answer(&mut self, client: u16, holds: Value) {
        if self.waits(client) {
            let returned = self.operations.respond(client.into(), holds);
            returned.expect("it was invoked");
        }
    }

    /// Whether each operation seems to have happened at one moment while its client waited: [`Consistency::Linearizable`].
    pub fn is_linearizable(&self) -> bool {
        self.allows(self.operations.operations())
    }

    fn allows(&self, operations: &[consistency::Operation<Operation, Value>]) -> bool {
        let linearizable = Consistency::Linearizable;
        let holds = satisfies(linearizable, &self.register, operations, BUDGET);
        let holds = holds.expect("of all objects");
        holds.expect("a history of a model is small")
    }

    /// The position of the latest response without which a wrong history would be linearizable.
    fn culprit(&self) -> Option<usize> {
        let all = self.operations.operations();
        let latest = (0..all.len()).sorted_by_key(|at| all[*at].returned).rev();
        latest.filter(|_| !self.is_linearizable()).find(|at| {
            let mut others = all.to_vec();
            (others[*at].returned, others[*at].response) = (None, None);
            self.allows(&others)
        })
    }

    /// The invocations and the responses, in the order of time. Clients are numbered from 1.
    fn events<V: Debug>(&self, shown: fn(Value) -> V) -> String {
        let (culprit, mut events) = (self.culprit(), Vec::new());
        for (at, it) in self.operations.operations().iter().enumerate() {
            let client = format!("client {}", it.session + 1);
            let (invocation, verb, fault) = match it.request {
                Operation::Write(value) => {
                    let invocation = format!("{client} writes {:?}", shown(value));
                    (invocation, "'s write returns", "not linearizable")
                }
                Operation::Read => (format!("{client} reads"), "'s read returns", "a stale read"),
            };
            events.push((it.invoked, false, invocation));
            if let Some((moment, value)) = it.returned.zip(it.response) {
                let mark = culprit
                    .filter(|it| *it == at)
                    .map(|_| format!(" ({fault})"));
                let (value, mark) = (shown(value), mark.unwrap_or_default());
                events.push((moment, true, format!("{client}{verb} {value:?}{mark}")));
            }
        }
        events.into_iter().sorted().map(|it| it.2).join(", then ")
    }
}

impl Debug for History {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.operations.operations() {
            [] => f.write_str("no operations"),
            _ => f.write_str(&self.events(|value| value)),
        }
    }
}

/// Continues the text of a view with its history, if that has an operation.
pub(crate) fn append<V: Debug>(
    f: &mut fmt::Formatter<'_>,
    history: Option<&History>,
    shown: fn(Value) -> V,
) -> fmt::Result {
    let history = history.filter(|it| !it.operations.operations().is_empty());
    history.map_or(Ok(()), |it| write!(f, "; history: {}", it.events(shown)))
}
