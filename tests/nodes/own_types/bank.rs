//! A machine whose types can be edited while a test runs, because each machine compiles the nodes
//! again. A test that edits one needs a process of its own.

use std::sync::Mutex;

use quorate_node::state_machine::{Cluster, StateMachine};
use quorate_test_support::{PATIENCE, free_addresses};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::samples::Sample;
use crate::own_machine::served::Served;

pub const COMMAND: usize = 0;
pub const QUERY: usize = 1;
pub const REPLY: usize = 2;
pub const CHUNK: usize = 3;
pub const RECORD: usize = 4;
pub const MESSAGE: usize = 5;
pub const REQUEST: usize = 6;
pub const OUTPUT: usize = 7;
pub const ROLES: [&str; 8] = [
    "command", "query", "reply", "chunk", "record", "message", "request", "output",
];

#[derive(Clone, Copy)]
pub enum Edition {
    First,
    Inserted,
    Appended,
    /// `Withdraw` has a new name, and the appended variant has its old one.
    NameReused,
    /// Each amount is in a newtype of its own.
    Wrapped,
    /// Those newtypes have changed places, which version 1 of the layouts does not show.
    Rewrapped,
    /// The operation follows a [`Guard`] in a tuple.
    Guarded,
}

static EDITIONS: Mutex<[Edition; 8]> = Mutex::new([Edition::First; 8]);

/// Edits the type of one role, and restores the others.
pub fn edit(role: usize, edition: Edition) {
    let mut editions = [Edition::First; 8];
    editions[role] = edition;
    *EDITIONS.lock().unwrap() = editions;
}

pub fn undo_edits() {
    edit(COMMAND, Edition::First);
}

#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Operation {
    Deposit(u32),
    Withdraw(u32),
    Refund(u32),
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Operation", rename = "Operation")]
enum First {
    Deposit(u32),
    Withdraw(u32),
    #[serde(skip)]
    Refund(u32),
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Operation", rename = "Operation")]
enum Inserted {
    Deposit(u32),
    Refund(u32),
    Withdraw(u32),
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Operation", rename = "Operation")]
enum Appended {
    Deposit(u32),
    Withdraw(u32),
    Refund(u32),
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Operation", rename = "Operation")]
enum NameReused {
    Deposit(u32),
    #[serde(rename = "WithdrawV1")]
    Withdraw(u32),
    #[serde(rename = "Withdraw")]
    Refund(u32),
}

#[derive(Deserialize)]
struct Credit(u32);

#[derive(Deserialize)]
struct Debit(u32);

#[derive(Deserialize)]
#[serde(rename = "Operation")]
enum Wrapped<D, W> {
    Deposit(D),
    Withdraw(W),
}

/// Decodes only from [`GUARD`].
#[derive(Serialize, Deserialize)]
#[serde(try_from = "u8")]
pub struct Guard(u8);

pub const GUARD: Guard = Guard(42);

impl TryFrom<u8> for Guard {
    type Error = &'static str;

    fn try_from(number: u8) -> Result<Self, Self::Error> {
        if number != GUARD.0 {
            return Err("wrong guard");
        }
        Ok(GUARD)
    }
}

#[derive(Serialize, Deserialize)]
struct Guarded(Guard, #[serde(with = "First")] Operation);

/// An operation in the current edition of its role's type.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Edited<const ROLE: usize>(pub Operation);

fn edition_of(role: usize) -> Edition {
    EDITIONS.lock().unwrap()[role]
}

impl<const ROLE: usize> Serialize for Edited<ROLE> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match edition_of(ROLE) {
            Edition::First | Edition::Wrapped | Edition::Rewrapped => {
                First::serialize(&self.0, serializer)
            }
            Edition::Guarded => Guarded(GUARD, self.0).serialize(serializer),
            Edition::Inserted => Inserted::serialize(&self.0, serializer),
            Edition::Appended => Appended::serialize(&self.0, serializer),
            Edition::NameReused => NameReused::serialize(&self.0, serializer),
        }
    }
}

impl<'de, const ROLE: usize> Deserialize<'de> for Edited<ROLE> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let operation = match edition_of(ROLE) {
            Edition::First => First::deserialize(deserializer),
            Edition::Inserted => Inserted::deserialize(deserializer),
            Edition::Appended => Appended::deserialize(deserializer),
            Edition::NameReused => NameReused::deserialize(deserializer),
            Edition::Wrapped => Ok(match Wrapped::deserialize(deserializer)? {
                Wrapped::Deposit(Credit(amount)) => Operation::Deposit(amount),
                Wrapped::Withdraw(Debit(amount)) => Operation::Withdraw(amount),
            }),
            Edition::Rewrapped => Ok(match Wrapped::deserialize(deserializer)? {
                Wrapped::Deposit(Debit(amount)) => Operation::Deposit(amount),
                Wrapped::Withdraw(Credit(amount)) => Operation::Withdraw(amount),
            }),
            Edition::Guarded => Guarded::deserialize(deserializer).map(|it| it.1),
        };
        operation.map(Self)
    }
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Call<const ROLE: usize> {
    /// A command records the operation. The reply has all operations so far.
    Operate(Edited<ROLE>),
    /// The reply is the sample with this seed.
    Sample(u64),
}

pub const fn withdraw<const ROLE: usize>() -> Call<ROLE> {
    Call::Operate(Edited(Operation::Withdraw(5)))
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Reply {
    History(Vec<Edited<REPLY>>),
    Sample(Sample),
}

pub fn withdrawals(count: usize) -> Reply {
    Reply::History(vec![Edited(Operation::Withdraw(5)); count])
}

#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Bank(Vec<Operation>);

impl Bank {
    fn reply<const ROLE: usize>(&self, call: &Call<ROLE>) -> Reply {
        match call {
            Call::Operate(_) => Reply::History(self.0.iter().copied().map(Edited).collect()),
            Call::Sample(seed) => Reply::Sample(Sample::of(*seed)),
        }
    }
}

impl StateMachine for Bank {
    type Command = Call<COMMAND>;
    type Query = Call<QUERY>;
    type Reply = Reply;
    type Chunk = Edited<CHUNK>;

    fn apply(&mut self, call: &Self::Command) -> Reply {
        if let Call::Operate(Edited(operation)) = call {
            self.0.push(*operation);
        }
        self.reply(call)
    }

    fn query(&self, call: &Self::Query) -> Reply {
        self.reply(call)
    }

    fn snapshot(&self) -> Vec<Self::Chunk> {
        self.0.iter().copied().map(Edited).collect()
    }

    fn restore(chunks: &[Self::Chunk]) -> Option<Self> {
        Some(Self(chunks.iter().map(|chunk| chunk.0).collect()))
    }
}

/// Describes a cluster with the current editions of the types.
pub fn describe(addresses: &[String]) -> Cluster<Bank> {
    Cluster::raft("bank", addresses).unwrap().timeout(PATIENCE)
}

pub fn serve_alone() -> Served<Bank> {
    Served::new(describe(&free_addresses(1)), 1)
}
