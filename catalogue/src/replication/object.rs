//! The kinds of replicated objects, with their operations and sequential specifications.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::hash::Hash;

use quorate::consistency::{
    Counter, CounterRequest, CounterResponse, Register, RegisterRequest, RegisterResponse, Set,
    SetRequest, SetResponse, Specification,
};
use quorate::protocol::Data;
use quorate::replication::{Operation, Response, SetWrite};

use super::workload::Action;
use super::{Key, Value};
use crate::register;

/// A replicated data type, such as a register, a counter or a set.
pub trait Object: Clone + Copy + Debug + Eq + Hash + Send + Sync + 'static {
    /// The argument of a write operation.
    type Write: Data + Send + Sync;
    /// The value that a read returns. `Value::default()` is the value before any write.
    type Value: Data + Default + Send + Sync;
    /// The type of a request in the operation history that is checked for consistency.
    type Asked: Clone + Debug + Eq + Hash + Send + Sync;
    /// The type of a response in the operation history that is checked for consistency.
    type Told: Clone + Debug + Eq + Hash + Send + Sync;
    /// The object's sequential behaviour.
    type Specification: Specification<Request = Self::Asked, Response = Self::Told>;

    /// The plural display name.
    const NAME: &'static str;

    /// The object's sequential behaviour.
    fn specification() -> Self::Specification;

    /// Returns an example of an update that this kind of object supports.
    fn change() -> Action {
        let changes = [Action::Write(1), Action::Increase(1), Action::Add('a')];
        let mut its = changes
            .into_iter()
            .filter(|action| Self::operation(*action).is_some());
        its.next().expect("objects that can be changed")
    }

    /// Converts `action` to an operation on this data type. Returns `None` if the data type does
    /// not support the action, such as `Increase` on a register.
    fn operation(action: Action) -> Option<Operation<Self::Write>>;

    /// Converts an operation to its form in a history.
    fn asked(operation: &Operation<Self::Write>) -> Self::Asked;

    /// Converts a response to its form in a history.
    fn told(response: &Response<Self::Value>) -> Self::Told;

    /// Formats an operation and its response, if any.
    fn describe(key: Key, asked: &Self::Asked, told: Option<&Self::Told>) -> String;
}

/// Registers, which hold 0 before the first write.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub struct Registers;

/// The value of a register before the first write.
const INITIAL: Value = 0;

impl Object for Registers {
    type Write = Value;
    type Value = Option<Value>;
    type Asked = RegisterRequest<Value>;
    type Told = RegisterResponse<Value>;
    type Specification = Register<Value>;
    const NAME: &'static str = "registers";

    fn specification() -> Register<Value> {
        Register { initial: INITIAL }
    }

    fn operation(action: Action) -> Option<Operation<Value>> {
        match action {
            Action::Read => Some(Operation::Read),
            Action::Write(value) => Some(Operation::Write(value)),
            _ => None,
        }
    }

    fn asked(operation: &Operation<Value>) -> RegisterRequest<Value> {
        match operation {
            Operation::Write(value) => RegisterRequest::Write(*value),
            Operation::Read => RegisterRequest::Read,
        }
    }

    fn told(response: &Response<Option<Value>>) -> RegisterResponse<Value> {
        match response {
            Response::Written => RegisterResponse::Written,
            Response::Value(value) => RegisterResponse::Value(value.unwrap_or(INITIAL)),
        }
    }

    fn describe(
        key: Key,
        asked: &RegisterRequest<Value>,
        told: Option<&RegisterResponse<Value>>,
    ) -> String {
        match (asked, told) {
            (RegisterRequest::Write(value), _) => format!("writes {key} = {value}"),
            (_, Some(RegisterResponse::Value(value))) => format!("reads {key} = {value}"),
            _ => format!("reads {key}"),
        }
    }
}

/// Write-once registers, which keep the first written value. An unwritten register holds `None`,
/// which a history records as 0.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub(crate) struct WriteOnceRegisters;

impl Object for WriteOnceRegisters {
    type Write = Value;
    type Value = Option<Value>;
    type Asked = register::Operation;
    type Told = Value;
    type Specification = register::Register;
    const NAME: &'static str = "write-once registers";

    fn specification() -> register::Register {
        register::Register {
            holds: INITIAL,
            once: true,
        }
    }

    fn operation(action: Action) -> Option<Operation<Value>> {
        Registers::operation(action)
    }

    fn asked(operation: &Operation<Value>) -> register::Operation {
        match operation {
            Operation::Write(value) => register::Operation::Write(*value),
            Operation::Read => register::Operation::Read,
        }
    }

    fn told(response: &Response<Option<Value>>) -> Value {
        response.clone().value().flatten().unwrap_or(INITIAL)
    }

    fn describe(key: Key, asked: &register::Operation, told: Option<&Value>) -> String {
        match (asked, told) {
            (register::Operation::Write(value), None) => format!("writes {key} = {value}"),
            (register::Operation::Write(value), Some(told)) => {
                format!("writes {key} = {value} and gets {told}")
            }
            (register::Operation::Read, None) => format!("reads {key}"),
            (register::Operation::Read, Some(told)) => format!("reads {key} = {told}"),
        }
    }
}

/// Counters. Each update adds or subtracts a different power of two, so a read reveals which
/// updates it includes.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub(crate) struct Counters;

/// The number of powers of two that fit in a counter.
const POWERS: Value = 62;

impl Object for Counters {
    type Write = i64;
    type Value = i128;
    type Asked = CounterRequest;
    type Told = CounterResponse;
    type Specification = Counter;
    const NAME: &'static str = "counters";

    fn specification() -> Counter {
        Counter { initial: 0 }
    }

    fn operation(action: Action) -> Option<Operation<i64>> {
        let power = |number: Value| 1_i64 << ((number - 1) % POWERS);
        match action {
            Action::Read => Some(Operation::Read),
            Action::Increase(number) => Some(Operation::Write(power(number))),
            Action::Decrease(number) => Some(Operation::Write(-power(number))),
            _ => None,
        }
    }

    fn asked(operation: &Operation<i64>) -> CounterRequest {
        match operation {
            Operation::Write(addend) => CounterRequest::Add(*addend),
            Operation::Read => CounterRequest::Read,
        }
    }

    fn told(response: &Response<i128>) -> CounterResponse {
        match response {
            Response::Written => CounterResponse::Added,
            Response::Value(value) => {
                let value = i64::try_from(*value);
                CounterResponse::Value(value.expect("a workload has few changes"))
            }
        }
    }

    fn describe(key: Key, asked: &CounterRequest, told: Option<&CounterResponse>) -> String {
        match (asked, told) {
            (CounterRequest::Add(addend), _) => format!("adds {addend} to {key}"),
            (_, Some(CounterResponse::Value(value))) => format!("reads {key} = {value}"),
            _ => format!("reads {key}"),
        }
    }
}

/// Sets of letters.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub(crate) struct Sets;

impl Object for Sets {
    type Write = SetWrite<char>;
    type Value = BTreeSet<char>;
    type Asked = SetRequest<char>;
    type Told = SetResponse<char>;
    type Specification = Set<char>;
    const NAME: &'static str = "sets";

    fn specification() -> Set<char> {
        Set::default()
    }

    fn operation(action: Action) -> Option<Operation<SetWrite<char>>> {
        match action {
            Action::Read => Some(Operation::Read),
            Action::Add(element) => Some(Operation::Write(SetWrite::Add(element))),
            Action::Remove(element) => Some(Operation::Write(SetWrite::Remove(element))),
            _ => None,
        }
    }

    fn asked(operation: &Operation<SetWrite<char>>) -> SetRequest<char> {
        match operation {
            Operation::Write(SetWrite::Add(element)) => SetRequest::Add(*element),
            Operation::Write(SetWrite::Remove(element)) => SetRequest::Remove(*element),
            Operation::Read => SetRequest::Read,
        }
    }

    fn told(response: &Response<BTreeSet<char>>) -> SetResponse<char> {
        match response {
            Response::Written => SetResponse::Done,
            Response::Value(elements) => SetResponse::Elements(elements.clone()),
        }
    }

    fn describe(key: Key, asked: &SetRequest<char>, told: Option<&SetResponse<char>>) -> String {
        match (asked, told) {
            (SetRequest::Add(element), _) => format!("adds {element} to {key}"),
            (SetRequest::Remove(element), _) => format!("removes {element} from {key}"),
            (_, Some(SetResponse::Elements(elements))) => {
                let elements: String = elements.iter().collect();
                format!("reads {key} = {{{elements}}}")
            }
            _ => format!("reads {key}"),
        }
    }
}
