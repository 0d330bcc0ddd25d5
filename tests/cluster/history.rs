//! Records the clients' operations in a file, as `quorate bench --history` does, and checks that
//! they are linearizable.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use quorate::consistency::{RegisterRequest, RegisterResponse, Session};
use quorate_command::history::{self, End, Recorder};

use crate::failure::{Failure, Violation};
use crate::recorded::judged;

/// The value of a key, if it has one.
pub type Value = Option<Bytes>;

/// What is done to a key: a register.
pub type Operation = RegisterRequest<Value>;

/// What it answers.
pub type Answer = RegisterResponse<Value>;

/// What all clients have seen.
#[derive(Debug)]
pub struct History {
    path: PathBuf,
    recorder: Recorder,
    seen: Mutex<Seen>,
}

#[derive(Debug, Default)]
struct Seen {
    pending: BTreeMap<Session, (Bytes, Operation)>,
    keys: BTreeSet<Bytes>,
    answered: usize,
}

/// How much there was.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Totals {
    pub keys: usize,
    pub answered: usize,
    pub unknown: usize,
}

fn recorded(operation: &Operation) -> history::Operation<'_> {
    match operation {
        Operation::Read => history::Operation::Read,
        Operation::Write(value) => history::Operation::Write(value.as_deref()),
        Operation::Swap { expected, new } => history::Operation::Swap {
            expected: expected.as_deref(),
            new: new.as_deref(),
        },
    }
}

impl History {
    /// A history in this file.
    pub fn create(path: &Path) -> Self {
        Self {
            path: path.to_owned(),
            recorder: Recorder::create(path).expect("a history can be written"),
            seen: Mutex::default(),
        }
    }

    fn seen(&self) -> MutexGuard<'_, Seen> {
        self.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A client asks something of a key.
    pub fn asked(&self, client: Session, key: &Bytes, operation: Operation) {
        let told = self
            .recorder
            .invoked(client.into(), key, recorded(&operation));
        told.expect("a history can be written");
        let mut seen = self.seen();
        seen.keys.insert(key.clone());
        seen.pending.insert(client, (key.clone(), operation));
    }

    fn ended(&self, client: Session, end: End<'_>) {
        let (key, operation) = self.seen().pending.remove(&client).expect("it has asked");
        let told = self
            .recorder
            .ended(client.into(), &key, recorded(&operation), end);
        told.expect("a history can be written");
    }

    /// It was answered.
    pub fn answered(&self, client: Session, answer: Answer) {
        let end = match &answer {
            Answer::Value(value) => End::Read(value.as_deref()),
            Answer::Written => End::Written,
            Answer::Swapped(is_swapped) => End::Swapped(*is_swapped),
        };
        self.ended(client, end);
        self.seen().answered += 1;
    }

    /// It knows that it is not done.
    pub fn refused(&self, client: Session) {
        self.ended(client, End::NotDone);
    }

    /// All keys.
    pub fn keys(&self) -> Vec<Bytes> {
        self.seen().keys.iter().cloned().collect()
    }

    /// How much there was, or the part of a key's history that is not linearizable.
    pub fn check(&self) -> Result<Totals, Failure> {
        self.recorder.flush().expect("a history can be written");
        let judgement = judged(&fs::read_to_string(&self.path).expect("it was written"));
        if let Some((key, operations)) = judgement.violated.first_key_value() {
            return Err(Violation::InconsistentHistory.shown_by(format!(
                "{key} is not linearizable:\n{operations}see cargo catalogue history {}",
                self.path.display()
            )));
        }
        Ok(Totals {
            keys: judgement.keys,
            answered: self.seen().answered,
            unknown: judgement.unknown,
        })
    }
}
