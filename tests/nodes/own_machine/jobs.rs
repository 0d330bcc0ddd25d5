//! One machine with every fault of a user's code, because each machine compiles the nodes again.

use std::sync::Mutex;
use std::time::Duration;

use quorate::replicated_log::StateMachine;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Jobs {
    count: u64,
    flaw: Option<Flaw>,
}

/// A fault of the machine's snapshots.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Flaw {
    Undecodable,
    Rejected,
    Panics,
    OmitsCount,
    RejectedOnceRetired(Feature),
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Command {
    /// Only this command changes the count.
    Add(String),
    /// Has a reply of this many bytes.
    Fetch(usize),
    SetFlaw(Option<Flaw>),
    Work(Duration),
    Use(Supported),
    Undecodable(Note),
    Lossy {
        #[serde(skip)]
        priority: u8,
    },
    Panic,
}

pub fn add(bytes: usize) -> Command {
    Command::Add("x".repeat(bytes))
}

/// Postcard cannot decode the default.
#[derive(Clone, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Note {
    #[serde(skip_serializing_if = "Option::is_none")]
    text: Option<String>,
}

/// Something that a later release of the application no longer reads.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Feature(u64);

static RETIRED: Mutex<Vec<Feature>> = Mutex::new(Vec::new());

impl Feature {
    pub fn unique() -> Self {
        Self(fastrand::u64(..))
    }

    pub fn retire(self) {
        RETIRED.lock().unwrap().push(self);
    }

    pub fn revive(self) {
        RETIRED.lock().unwrap().retain(|it| *it != self);
    }

    fn is_retired(self) -> bool {
        RETIRED.lock().unwrap().contains(&self)
    }
}

/// Decodes until its feature is retired.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[serde(try_from = "Feature")]
pub struct Supported(pub Feature);

impl TryFrom<Feature> for Supported {
    type Error = &'static str;

    fn try_from(feature: Feature) -> Result<Self, Self::Error> {
        if feature.is_retired() {
            return Err("retired");
        }
        Ok(Self(feature))
    }
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Reply {
    pub count: u64,
    pub padding: String,
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Chunk {
    count: u64,
    flaw: Option<Flaw>,
    note: Option<Note>,
}

impl StateMachine for Jobs {
    type Command = Command;
    /// The size of the reply's padding, in bytes.
    type Query = usize;
    type Reply = Reply;
    type Chunk = Chunk;

    fn apply(&mut self, command: &Command) -> Reply {
        match command {
            Command::Add(_) => self.count += 1,
            Command::Fetch(bytes) => return self.query(bytes),
            Command::SetFlaw(flaw) => self.flaw = *flaw,
            Command::Work(time) => std::thread::sleep(*time),
            Command::Panic => panic!("a job has failed"),
            Command::Use(_) | Command::Undecodable(_) | Command::Lossy { .. } => {}
        }
        self.query(&0)
    }

    fn query(&self, bytes: &usize) -> Reply {
        Reply {
            count: self.count,
            padding: "x".repeat(*bytes),
        }
    }

    fn snapshot(&self) -> Vec<Chunk> {
        let Self { count, flaw } = *self;
        let note = (flaw == Some(Flaw::Undecodable)).then(Note::default);
        vec![Chunk { count, flaw, note }]
    }

    fn restore(chunks: &[Chunk]) -> Option<Self> {
        let Chunk { count, flaw, .. } = *chunks.first()?;
        match flaw {
            Some(Flaw::Rejected) => None,
            Some(Flaw::RejectedOnceRetired(feature)) if feature.is_retired() => None,
            Some(Flaw::Panics) => panic!("a chunk is unexpected"),
            Some(Flaw::OmitsCount) => Some(Self { count: 0, flaw }),
            _ => Some(Self { count, flaw }),
        }
    }
}

#[track_caller]
pub fn assert_fails<T>(result: Result<T, impl ToString>, cause: &str) {
    let Err(error) = result else {
        panic!("expected a failure with `{cause}`");
    };
    let text = error.to_string();
    assert!(text.contains(cause), "expected `{cause}` in: {text}");
}
