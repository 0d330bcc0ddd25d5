//! The sequential specification of a register, for checking linearizability.

use core::convert::Infallible;

use quorate::consistency::{AsRegister, Specification};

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
