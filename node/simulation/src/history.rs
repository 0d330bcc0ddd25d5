//! The operations of clients, their check for linearizability, and their file.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};

use bytes::Bytes;
use quorate::consistency::{
    self, Budget, Consistency, Counter, CounterRequest, CounterResponse, Moment, Register,
    RegisterRequest, RegisterResponse, Specification, Verdict, judge,
};
use serde_json::json;

/// Far more steps than the operations of one key need.
const BUDGET: Budget = Budget { steps: 50_000_000 };

pub(crate) type Key = u32;
/// The number in a register, or `None` if it has no value.
pub(crate) type Value = Option<u64>;

/// The name of a key in the key-value store.
pub(crate) fn name(key: Key) -> Bytes {
    key.to_string().into()
}

/// An operation, with its result if it has returned.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Action {
    Read(Value),
    Write(Value),
    Swap(Value, Value),
    FailedSwap(Value, Value),
    Add(i64),
    Balance(i64),
}

#[derive(Clone, Copy, Debug)]
struct Operation {
    action: Action,
    returned: Option<Moment>,
}

/// The operations that have or may have taken effect.
#[derive(Debug, Default)]
pub struct History {
    /// By the moment of the invocation, which the parts of a transfer or a backup share.
    operations: BTreeMap<(Moment, Key), Operation>,
    /// The keys of operations without an effect. The audit reads them too.
    refused: BTreeSet<Key>,
    moment: Moment,
}

/// A key whose history is not known to be linearizable.
pub(crate) enum Objection {
    Violated(Key, usize),
    Undecided(Key),
}

impl History {
    /// A moment that is later than all earlier ones.
    pub(crate) fn tick(&mut self) -> Moment {
        self.moment += 1;
        self.moment
    }

    pub(crate) fn invoke(&mut self, invoked: Moment, key: Key, action: Action) {
        let returned = None;
        self.operations
            .insert((invoked, key), Operation { action, returned });
    }

    /// Records a result. A read needs no earlier [`History::invoke`].
    pub(crate) fn complete(&mut self, invoked: Moment, key: Key, action: Action) {
        let returned = Some(self.tick());
        self.operations
            .insert((invoked, key), Operation { action, returned });
    }

    /// Removes an operation that has no effect.
    pub(crate) fn forget(&mut self, invoked: Moment, key: Key) {
        if self.operations.remove(&(invoked, key)).is_some() {
            self.refused.insert(key);
        }
    }

    pub(crate) fn keys(&self) -> BTreeSet<Key> {
        let used = self.operations.keys().map(|(_, key)| key);
        used.chain(&self.refused).copied().collect()
    }

    pub(crate) fn objections(&self) -> Vec<Objection> {
        use RegisterRequest::{Read, Swap, Write};
        use RegisterResponse::{Swapped, Value, Written};
        let mut objections = self.judge(&Register { initial: None }, |action| match action {
            Action::Read(value) => Some((Read, Value(value))),
            Action::Write(value) => Some((Write(value), Written)),
            Action::Swap(expected, new) => Some((Swap { expected, new }, Swapped(true))),
            Action::FailedSwap(expected, new) => Some((Swap { expected, new }, Swapped(false))),
            Action::Add(_) | Action::Balance(_) => None,
        });
        objections.extend(self.judge(&Counter { initial: 0 }, |action| match action {
            Action::Add(amount) => Some((CounterRequest::Add(amount), CounterResponse::Added)),
            Action::Balance(sum) => Some((CounterRequest::Read, CounterResponse::Value(sum))),
            _ => None,
        }));
        objections
    }

    fn judge<S: Specification>(
        &self,
        object: &S,
        convert: impl Fn(Action) -> Option<(S::Request, S::Response)>,
    ) -> Vec<Objection> {
        let calls =
            (0..)
                .zip(&self.operations)
                .filter_map(|(session, (&(invoked, object), it))| {
                    let (request, response) = convert(it.action)?;
                    Some(consistency::Operation {
                        session,
                        object,
                        invoked,
                        returned: it.returned,
                        request,
                        response: it.returned.and(Some(response)),
                    })
                });
        let verdicts = judge(
            Consistency::Linearizable,
            object,
            &Vec::from_iter(calls),
            BUDGET,
        );
        let verdicts = verdicts.expect("linearizability applies to every object");
        let objections = verdicts.into_iter().filter_map(|(key, verdict)| {
            let key = key.unwrap_or_default();
            match verdict {
                Verdict::Holds(_) => None,
                Verdict::Violated(part) => Some(Objection::Violated(key, part.operations.len())),
                Verdict::Undecided => Some(Objection::Undecided(key)),
            }
        });
        objections.collect()
    }

    /// Writes the lines of JSON that `cargo catalogue history` reads. Each operation has the lowest
    /// process number that is free when it is invoked.
    ///
    /// # Errors
    ///
    /// If the file cannot be written.
    pub fn write(&self, mut file: impl Write) -> io::Result<()> {
        let (mut lines, mut busy_until) = (BTreeMap::new(), Vec::new());
        for (&(invoked, key), operation) in &self.operations {
            let free = busy_until.iter().position(|until| *until < invoked);
            let process = free.unwrap_or(busy_until.len());
            busy_until.resize(busy_until.len().max(process + 1), 0);
            busy_until[process] = operation.returned.unwrap_or(Moment::MAX);
            let (f, argument, result) = match operation.action {
                Action::Read(value) => ("read", json!(null), json!(value)),
                Action::Write(value) => ("write", json!(value), json!(value)),
                Action::Swap(old, new) => ("cas", json!([old, new]), json!([old, new])),
                Action::FailedSwap(old, new) => ("cas", json!([old, new]), json!(false)),
                Action::Add(amount) => ("add", json!(amount), json!(amount)),
                Action::Balance(sum) => ("read", json!(null), json!(sum)),
            };
            for (at, kind, value) in [
                (Some(invoked), "invoke", argument),
                (operation.returned, "ok", result),
            ] {
                let line =
                    json!({"process": process, "type": kind, "f": f, "key": key, "value": value});
                lines.extend(at.map(|at| ((at, key), line)));
            }
        }
        lines
            .values()
            .try_for_each(|line| writeln!(file, "{line}"))?;
        file.flush()
    }
}
