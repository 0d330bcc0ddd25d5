//! A protocol with every fault of a user's records and messages.

use std::collections::BTreeMap;

use quorate::protocol::{DiskState, Effects, Input, ProcessId, Protocol};
use quorate_node::deployment::{Deployment, Error, Server};
use quorate_node::storage::{Identity, Store};
use quorate_test_support::{PATIENCE, free_addresses};
use serde::{Deserialize, Deserializer, Serialize};
use tempfile::TempDir;

use super::bank::{Edited, MESSAGE, OUTPUT, Operation, RECORD, REQUEST};
use super::samples::Sample;
use crate::own_machine::jobs::Tree;

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Vote {
    term: u64,
    #[serde(skip)]
    candidate: u8,
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Record {
    Operation(Edited<RECORD>),
    Vote(Vote),
    Padding(String),
    /// Sets a part of the disk that its checkpoint omits.
    Mark,
    SumUp,
}

#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Disk {
    operations: Vec<Operation>,
    vote: Option<Vote>,
    is_marked: bool,
}

impl DiskState for Disk {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Operation(Edited(operation)) => self.operations.push(*operation),
            Record::Vote(vote) => self.vote = Some(vote.clone()),
            Record::Mark => self.is_marked = true,
            Record::Padding(_) | Record::SumUp => {}
        }
    }

    fn records(&self) -> Vec<Record> {
        let operations = self
            .operations
            .iter()
            .map(|it| Record::Operation(Edited(*it)));
        operations
            .chain(self.vote.clone().map(Record::Vote))
            .collect()
    }

    fn sums_up(record: &Record) -> bool {
        *record == Record::SumUp
    }
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Message {
    /// The receiver responds with `Pong`.
    Ping(Edited<MESSAGE>),
    Pong,
    Vote(Vote),
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Request {
    Store(Edited<REQUEST>),
    StoreVote {
        candidate: u8,
    },
    Pad(usize),
    Mark,
    SumUp,
    Read,
    /// Pings the other process.
    Ping,
    SendVote {
        to: ProcessId,
        candidate: u8,
    },
    /// The output has the sample with this seed.
    Generate(u64),
    /// The output describes the sample as it has arrived.
    Describe(Sample),
    /// The output is a tree with this many branches.
    Nest(usize),
    Lift(Heavy),
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Output {
    Done,
    Disk {
        operations: Vec<Edited<OUTPUT>>,
        is_marked: bool,
    },
    Sample(Sample),
    Described(String),
    Tree(Tree),
}

/// Decoding each level needs 32 KiB of stack.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Heavy(#[serde(deserialize_with = "with_large_frame")] pub Option<Box<Heavy>>);

fn with_large_frame<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Box<Heavy>>, D::Error> {
    let frame = [0u8; 32 << 10];
    let decoded = Deserialize::deserialize(from);
    std::hint::black_box(&frame);
    decoded
}

#[derive(Clone, Debug)]
pub struct Relay;

impl Protocol for Relay {
    type State = Disk;
    type Message = Message;
    type Timer = ();
    type Durable = Disk;
    type Request = Request;
    type Output = Output;

    fn step(&self, me: ProcessId, disk: &mut Disk, input: Input<Self>, fx: &mut dyn Effects<Self>) {
        match input {
            Input::Start(recovered) => *disk = recovered,
            Input::Submit(request) => on_request(me, disk, request, fx),
            Input::Receive { from, message } => match message {
                Message::Ping(_) => fx.send(from, Message::Pong),
                Message::Pong | Message::Vote(_) => fx.emit(Output::Done),
            },
            Input::Timeout(()) | Input::Durable(_) => {}
        }
    }

    fn processes(&self) -> usize {
        2
    }

    fn name(&self, process: ProcessId) -> String {
        format!("node {process:?}")
    }

    fn initial(&self, _: ProcessId) -> Disk {
        Disk::default()
    }

    fn timers(&self, _: &Disk) -> Vec<()> {
        Vec::new()
    }

    fn durable(&self, disk: &Disk) -> Disk {
        disk.clone()
    }
}

fn on_request(me: ProcessId, disk: &mut Disk, request: Request, fx: &mut dyn Effects<Relay>) {
    let vote = |candidate| Vote { term: 1, candidate };
    let record = match request {
        Request::Store(Edited(operation)) => Record::Operation(Edited(operation)),
        Request::StoreVote { candidate } => Record::Vote(vote(candidate)),
        Request::Pad(bytes) => Record::Padding("x".repeat(bytes)),
        Request::Mark => Record::Mark,
        Request::SumUp => Record::SumUp,
        Request::Read => {
            return fx.emit(Output::Disk {
                operations: disk.operations.iter().copied().map(Edited).collect(),
                is_marked: disk.is_marked,
            });
        }
        Request::Ping => {
            let ping = Message::Ping(Edited(Operation::Deposit(1)));
            return fx.send(ProcessId(1 - me.0), ping);
        }
        Request::SendVote { to, candidate } => return fx.send(to, Message::Vote(vote(candidate))),
        Request::Generate(seed) => return fx.emit(Output::Sample(Sample::of(seed))),
        Request::Describe(sample) => return fx.emit(Output::Described(format!("{sample:?}"))),
        Request::Lift(_) => return fx.emit(Output::Done),
        Request::Nest(branches) => {
            let tree = (0..branches).fold(Tree::Leaf, |tree, _| Tree::Branch(Box::new(tree)));
            return fx.emit(Output::Tree(tree));
        }
    };
    disk.apply(&record);
    fx.persist(record);
    fx.emit(Output::Done);
}

/// The stores of both processes, and the nodes that run.
pub struct Relays {
    pub addresses: Vec<String>,
    pub servers: BTreeMap<u16, Server>,
    pub directory: TempDir,
}

/// Describes a deployment with the current editions of the types.
pub fn describe(addresses: &[String]) -> Deployment<Relay> {
    let deployment = Deployment::new("relay", Relay, addresses, |_, _| true);
    deployment.unwrap().timeout(PATIENCE)
}

impl Relays {
    /// Starts node 0.
    pub fn new() -> Self {
        let mut relays = Self {
            addresses: free_addresses(2),
            servers: BTreeMap::new(),
            directory: tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap(),
        };
        relays.describe().create(&relays.directory).unwrap();
        relays.start(0).unwrap();
        relays
    }

    pub fn describe(&self) -> Deployment<Relay> {
        describe(&self.addresses)
    }

    /// Starts or restarts a node.
    pub fn start(&mut self, node: u16) -> Result<(), Error> {
        self.start_as(&self.describe(), node)
    }

    pub fn start_as(&mut self, deployment: &Deployment<Relay>, node: u16) -> Result<(), Error> {
        self.servers.remove(&node);
        let server = deployment.start(ProcessId(node), &self.directory)?;
        self.servers.insert(node, server);
        Ok(())
    }

    /// The number of records in the store of node 0, which must not run.
    pub fn stored_records(&self) -> usize {
        let identity = Identity {
            cluster: "relay".to_owned(),
            node: 0,
            protocol: "custom protocol".to_owned(),
        };
        let (store, _) = Store::open(&self.directory.path().join("node-0"), &identity).unwrap();
        store.read::<Relay>(ProcessId(0)).unwrap().len()
    }

    /// Sends a request to node 0, with a new client.
    pub fn submit(&self, request: Request) -> Result<Output, Error> {
        self.describe().client()?.submit(ProcessId(0), &request)
    }
}
