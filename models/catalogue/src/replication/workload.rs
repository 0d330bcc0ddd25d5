//! Client workloads, and their one-line syntax in flags and reports.

use std::fmt::{self, Display};
use std::str::FromStr;

use itertools::Itertools;
use quorate::protocol::ProcessId;
use quorate::replication::SetWrite;
use serde::{Serialize, Serializer};

use super::{Key, Value};

/// The clients of one run: each does its operations one after the other.
///
/// In `0:wx,ry/1:wy,rx`, the client of process 0 writes register x and then reads y, and the client
/// of process 1 writes y and then reads x. Writes get the values 1, 2, … from left to right. `+x`
/// and `-x` increase and decrease counter x. `+xa` and `-xa` add and remove element a of set x.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Workload(pub Vec<Client>);

/// A client.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Client {
    /// The process that receives the client's requests.
    pub process: ProcessId,
    /// The operations, each with the key of its object.
    pub operations: Vec<(Key, Action)>,
}

/// A client's operation on an object.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Action {
    /// Reads the object.
    Read,
    /// Writes a value to a register.
    Write(Value),
    /// `Increase(n)` adds 2^(n - 1) to a counter, where `n` counts the workload's writes and
    /// counter updates from 1. The amounts are distinct powers of two so that a read reveals which
    /// updates it includes. They repeat after 62 updates.
    Increase(Value),
    /// Subtracts from a counter. The field determines the amount, as in `Increase`.
    Decrease(Value),
    /// Adds an element to a set.
    Add(char),
    /// Removes an element from a set.
    Remove(char),
}

impl Action {
    /// The operation on the object `key` as a predicate, such as "writes x = 1".
    pub(crate) fn words(self, key: Key) -> String {
        match (self, i64::of(self)) {
            (_, Some(addend)) => format!("adds {addend} to {key}"),
            (Self::Write(value), _) => format!("writes {key} = {value}"),
            (Self::Add(element), _) => format!("adds {element} to {key}"),
            (Self::Remove(element), _) => format!("removes {element} from {key}"),
            _ => format!("reads {key}"),
        }
    }
}

impl Workload {
    /// Such as "client 0 at process 0 writes x = 1 and then reads y; client 1 at process 1 reads x".
    pub(crate) fn words(&self) -> String {
        let mut clients = self.0.iter().enumerate().map(|(number, client)| {
            let operations = client.operations.iter();
            let operations = operations.map(|(key, action)| action.words(*key));
            let process = client.process.0;
            format!(
                "client {number} at process {process} {}",
                operations.format(" and then ")
            )
        });
        clients.join("; ")
    }
}

impl FromStr for Workload {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = |part: &str| {
            format!(
                "invalid client '{part}': expected PROCESS:OPERATIONS, as in 0:wx,ry/1:wy,rx \
                 (registers), 0:+x,-x,rx (counters) or 0:+xa,-xb,rx (sets)"
            )
        };
        let mut changes: Value = 0;
        let mut next = || {
            changes = changes.checked_add(1)?;
            Some(changes)
        };
        let mut clients = Vec::new();
        for part in text.split('/') {
            let (process, operations) = part.split_once(':').ok_or_else(|| wrong(part))?;
            let process = process.parse().map(ProcessId).map_err(|_| wrong(part))?;
            let operations = operations.split(',').map(|operation| {
                let mut next = || next().ok_or("a workload may have at most 255 writes");
                let operation: Vec<char> = operation.chars().collect();
                Ok(match operation[..] {
                    ['r', key] => (key, Action::Read),
                    ['w', key] => (key, Action::Write(next()?)),
                    ['+', key] => (key, Action::Increase(next()?)),
                    ['-', key] => (key, Action::Decrease(next()?)),
                    ['+', key, element] => (key, Action::Add(element)),
                    ['-', key, element] => (key, Action::Remove(element)),
                    _ => return Err(wrong(part)),
                })
            });
            let operations = operations.collect::<Result<_, String>>()?;
            clients.push(Client {
                process,
                operations,
            });
        }
        Ok(Self(clients))
    }
}

impl Display for Workload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let clients = self.0.iter().map(|client| {
            let operations = client.operations.iter().map(|(key, action)| match action {
                Action::Read => format!("r{key}"),
                Action::Write(_) => format!("w{key}"),
                Action::Increase(_) => format!("+{key}"),
                Action::Decrease(_) => format!("-{key}"),
                Action::Add(element) => format!("+{key}{element}"),
                Action::Remove(element) => format!("-{key}{element}"),
            });
            format!("{}:{}", client.process.0, operations.format(","))
        });
        write!(f, "{}", clients.format("/"))
    }
}

impl Serialize for Workload {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// The argument of an update.
pub trait Update {
    /// `None` unless the objects support `action`, and it is an update.
    fn of(action: Action) -> Option<Self>
    where
        Self: Sized;
}

impl Update for Value {
    fn of(action: Action) -> Option<Self> {
        match action {
            Action::Write(value) => Some(value),
            _ => None,
        }
    }
}

impl Update for i64 {
    fn of(action: Action) -> Option<Self> {
        /// The number of powers of two whose sum fits in a counter.
        const POWERS: Value = 62;
        let power = |number: Value| 1_i64 << ((number - 1) % POWERS);
        match action {
            Action::Increase(number) => Some(power(number)),
            Action::Decrease(number) => Some(-power(number)),
            _ => None,
        }
    }
}

impl Update for SetWrite<char> {
    fn of(action: Action) -> Option<Self> {
        match action {
            Action::Add(element) => Some(Self::Add(element)),
            Action::Remove(element) => Some(Self::Remove(element)),
            _ => None,
        }
    }
}
