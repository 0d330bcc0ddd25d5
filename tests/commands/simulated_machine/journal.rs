//! A state machine whose replies reveal the order of all commands.
//!
//! `tests/fixtures/state-machine-*.tar.gz` store its values, so their encoding must not change.

use std::cell::RefCell;
use std::collections::BTreeSet;

use quorate::replicated_log::StateMachine;
use quorate_simulation::harness::current_machine;
use serde::{Deserialize, Serialize};

pub type Id = usize;

thread_local! {
    /// Each node with the commands that it has applied itself, and not received in a snapshot.
    pub static APPLIED: RefCell<BTreeSet<(u16, Id)>> = RefCell::default();
}

#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Journal(Vec<Id>);

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Append {
    pub id: Id,
    pub text: String,
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Reply {
    pub journal: Vec<Id>,
    /// The text of the command or query. If that is a number, the echo has that many bytes instead.
    pub echo: String,
}

impl StateMachine for Journal {
    type Command = Append;
    type Query = String;
    type Reply = Reply;
    type Chunk = Vec<Id>;

    fn apply(&mut self, command: &Append) -> Reply {
        APPLIED.with_borrow_mut(|applied| applied.insert((current_machine(), command.id)));
        self.0.push(command.id);
        self.query(&command.text)
    }

    fn query(&self, text: &String) -> Reply {
        let echo = match text.parse() {
            Ok(bytes) => "x".repeat(bytes),
            Err(_) => text.clone(),
        };
        Reply {
            journal: self.0.clone(),
            echo,
        }
    }

    fn snapshot(&self) -> Vec<Vec<Id>> {
        self.0.chunks(16).map(<[Id]>::to_vec).collect()
    }

    fn restore(chunks: &[Vec<Id>]) -> Option<Self> {
        Some(Self(chunks.concat()))
    }
}
