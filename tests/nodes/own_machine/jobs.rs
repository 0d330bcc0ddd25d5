//! One machine with every fault of a user's code, because each machine compiles the nodes again.

use std::hash::{Hash, Hasher};
use std::path::PathBuf;
use std::sync::Mutex;
use std::time::Duration;

use quorate::replicated_log::StateMachine;
use serde::{Deserialize, Serialize};

use super::own_process::counted;

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Jobs {
    count: u64,
    flaw: Option<Flaw>,
}

/// Omits the count, as a handwritten hash may.
impl Hash for Jobs {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.flaw.hash(state);
    }
}

/// The query that panics.
pub const OUT_OF_RANGE: usize = usize::MAX;
/// The query whose reply has [`Verdict::Granted`].
pub const GRANT: usize = usize::MAX - 1;
/// The query that takes 20 ms, and is counted in `slow_queries`.
pub const SLOW: usize = usize::MAX - 2;
/// The queries whose replies have a [`Sparse`] and a [`SparseTuple`].
pub const OMITTING: [usize; 2] = [usize::MAX - 3, usize::MAX - 4];
/// The query whose reply has a [`SparseTuple`] with all its fields.
pub const WHOLE_TUPLE: usize = usize::MAX - 5;

/// A fault of the machine's snapshots.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Flaw {
    Undecodable,
    Rejected,
    Panics,
    SnapshotPanics,
    OmitsCount,
    RejectedOnceRetired(Feature),
    /// This node rejects them, and counts that in `rejected_snapshots`.
    RejectedAt(u16),
    /// The same, but only until it has counted this many.
    RejectedAtFirst(u16, u64),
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
    Nest(Tree),
    Unfold(Folded),
    New(NewVariant),
    Fragile(Fragile),
    Open(PathBuf),
    Sparse(Sparse),
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Sparse {
    #[serde(skip_serializing_if = "Option::is_none")]
    limit: Option<u8>,
    count: u8,
    items: Vec<u8>,
}

/// Postcard decodes this as `{Some(3), 7, [9]}`.
pub fn sparse() -> Sparse {
    Sparse {
        limit: None,
        count: 1,
        items: vec![7, 1, 9],
    }
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
struct SparseTuple(
    #[serde(skip_serializing_if = "Option::is_none")] Option<u8>,
    u8,
    Vec<u8>,
);

/// A part of a reply that the codec changes.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
enum Oddity {
    Verdict(Verdict),
    Sparse(Sparse),
    SparseTuple(SparseTuple),
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Tree {
    Leaf,
    Branch(Box<Tree>),
}

/// A command with this many levels, one of which is the command itself.
pub fn nested(levels: usize) -> Command {
    Command::Nest((2..levels).fold(Tree::Leaf, |tree, _| Tree::Branch(Box::new(tree))))
}

/// Is flat, so a node admits it. Once its feature is retired, decoding it also decodes a tree of
/// this many levels, like a command that an earlier release has committed without a limit.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[serde(from = "(Feature, usize)")]
pub struct Folded(pub Feature, pub usize);

impl From<(Feature, usize)> for Folded {
    fn from((feature, levels): (Feature, usize)) -> Self {
        if feature.is_retired() {
            let mut bytes = vec![1; levels];
            bytes.push(0);
            quorate::codec::decode::<Tree>(&bytes).unwrap();
        }
        Self(feature, levels)
    }
}

/// Of all nodes, only the one with this id has been upgraded, and can decode it.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[serde(try_from = "u16")]
pub struct NewVariant(pub u16);

fn node_of_thread() -> Option<u16> {
    let thread = std::thread::current();
    thread.name()?.strip_prefix("node-")?.parse().ok()
}

impl TryFrom<u16> for NewVariant {
    type Error = &'static str;

    fn try_from(upgraded: u16) -> Result<Self, Self::Error> {
        match node_of_thread() {
            Some(node) if node != upgraded => Err("unknown variant"),
            _ => Ok(Self(upgraded)),
        }
    }
}

/// Decoding it panics on a node.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[serde(from = "()")]
pub struct Fragile;

impl From<()> for Fragile {
    fn from((): ()) -> Self {
        assert!(node_of_thread().is_none(), "a value is unexpected");
        Self
    }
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
    oddity: Option<Oddity>,
    /// A skipped field is lost, as its author intends.
    #[serde(skip)]
    is_local: bool,
}

/// Serde counts the skipped variant when it encodes, but not when it decodes.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
enum Verdict {
    #[serde(skip)]
    #[expect(dead_code)]
    Internal,
    Granted,
    Denied,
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
            _ => {}
        }
        self.query(&0)
    }

    fn query(&self, bytes: &usize) -> Reply {
        let mut reply = Reply {
            count: self.count,
            padding: String::new(),
            oddity: None,
            is_local: false,
        };
        match *bytes {
            OUT_OF_RANGE => panic!("the index is out of range"),
            GRANT => reply.oddity = Some(Oddity::Verdict(Verdict::Granted)),
            query if query == OMITTING[0] => reply.oddity = Some(Oddity::Sparse(sparse())),
            query if query == OMITTING[1] => {
                reply.oddity = Some(Oddity::SparseTuple(SparseTuple(None, 1, vec![7, 1, 9])));
            }
            WHOLE_TUPLE => {
                reply.oddity = Some(Oddity::SparseTuple(SparseTuple(Some(3), 7, vec![9])));
            }
            SLOW => {
                metrics::counter!("slow_queries").increment(1);
                std::thread::sleep(Duration::from_millis(20));
                reply.is_local = true;
            }
            bytes => reply.padding = "x".repeat(bytes),
        }
        reply
    }

    fn snapshot(&self) -> Vec<Chunk> {
        let Self { count, flaw } = *self;
        assert_ne!(flaw, Some(Flaw::SnapshotPanics), "a job is missing");
        let note = (flaw == Some(Flaw::Undecodable)).then(Note::default);
        vec![Chunk { count, flaw, note }]
    }

    fn restore(chunks: &[Chunk]) -> Option<Self> {
        let Chunk { count, flaw, .. } = *chunks.first()?;
        match flaw {
            Some(Flaw::Rejected) => None,
            Some(Flaw::RejectedOnceRetired(feature)) if feature.is_retired() => None,
            Some(Flaw::RejectedAt(node)) if node_of_thread() == Some(node) => {
                metrics::counter!("rejected_snapshots").increment(1);
                None
            }
            Some(Flaw::RejectedAtFirst(node, times))
                if node_of_thread() == Some(node) && counted("rejected_snapshots") < times =>
            {
                metrics::counter!("rejected_snapshots").increment(1);
                None
            }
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
