//! Registers and their operation histories, for checking linearizability.

use core::convert::Infallible;
use std::fmt::{self, Debug};

use itertools::Itertools;
use quorate::consistency::{
    self, AsRegister, Budget, Consistency, Session, Specification, satisfies,
};
use quorate::protocol::Permute;

/// A register's value, which is 0 before the first write.
pub type Value = u8;

/// A request of a client.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Operation {
    /// Writes the value.
    Write(Value),
    /// Reads the current value.
    Read,
}

/// A read/write or write-once register. Each operation returns the register's resulting value.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct Register {
    /// The initial value.
    pub holds: Value,
    /// Whether only the first write takes effect.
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

/// The operations of a register's clients. Each client has at most one pending operation.
#[derive(Clone, Eq, Hash, PartialEq, Permute)]
#[permute(no_ids)]
pub struct History {
    register: Register,
    operations: consistency::History<Operation, Value>,
}

/// The step limit for the linearizability check. Histories in models are too short to reach it.
const BUDGET: Budget = Budget { steps: 1 << 32 };

impl History {
    /// An empty history.
    pub fn new(register: Register) -> Self {
        Self {
            register,
            operations: consistency::History::new(),
        }
    }

    /// How many operations a client has invoked.
    pub(crate) fn invoked(&self, client: u16) -> u8 {
        let operations = self.operations.operations().iter();
        let its = operations.filter(|operation| operation.session == Session::from(client));
        u8::try_from(its.count()).expect("a history of a model is small")
    }

    /// Whether a client is waiting for an answer.
    pub(crate) fn waits(&self, client: u16) -> bool {
        self.operations.is_pending(client.into())
    }

    /// Records an invocation. If the client already has a pending operation, the invocation is a
    /// retry and is ignored.
    pub fn invoke(&mut self, client: u16, operation: Operation) {
        if !self.waits(client) {
            let invoked = self.operations.invoke(client.into(), 0, operation);
            invoked.expect("one thing after the other");
        }
    }

    /// Records a response with the value `holds`. If the client has no pending operation, the
    /// response is a duplicate and is ignored.
    pub fn answer(&mut self, client: u16, holds: Value) {
        if self.waits(client) {
            let returned = self.operations.respond(client.into(), holds);
            returned.expect("it was invoked");
        }
    }

    /// Whether the history satisfies [`Consistency::Linearizable`].
    pub fn is_linearizable(&self) -> bool {
        self.allows(self.operations.operations())
    }

    fn allows(&self, operations: &[consistency::Operation<Operation, Value>]) -> bool {
        let linearizable = Consistency::Linearizable;
        let holds = satisfies(linearizable, &self.register, operations, BUDGET);
        let holds = holds.expect("of all objects");
        holds.expect("a history of a model is small")
    }

    /// Finds an operation whose response can be removed to make the history linearizable. Prefers
    /// the operation that completed last. Returns `None` if the history is already linearizable.
    fn culprit(&self) -> Option<usize> {
        let all = self.operations.operations();
        let latest = (0..all.len()).sorted_by_key(|at| all[*at].returned).rev();
        latest.filter(|_| !self.is_linearizable()).find(|at| {
            let mut others = all.to_vec();
            (others[*at].returned, others[*at].response) = (None, None);
            self.allows(&others)
        })
    }

    /// Formats the invocations and responses in chronological order. Clients are numbered from 1.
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

pub(crate) fn append<V: Debug>(
    f: &mut fmt::Formatter<'_>,
    history: Option<&History>,
    shown: fn(Value) -> V,
) -> fmt::Result {
    let history = history.filter(|it| !it.operations.operations().is_empty());
    history.map_or(Ok(()), |it| write!(f, "; history: {}", it.events(shown)))
}
