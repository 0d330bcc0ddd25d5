//! A `Deployment` of either log, with the glue that its users write.

use std::collections::BTreeMap;
use std::time::Duration;

use quorate::multi_paxos::MultiPaxos;
use quorate::protocol::{ProcessId, Protocol};
use quorate::raft::Raft;
use quorate::replicated_log::{ClientId, Limits, Origin, Output, Proposal, Request, Timer};
use quorate::timing::LogTimeouts;
use quorate_node::deployment::{Client, Deployment, Error, Server};
use quorate_test_support::{eventually, free_addresses};
use tempfile::TempDir;

use super::jobs::{Command, Jobs};

pub trait Log:
    Protocol<Request = Request<Jobs>, Output: Into<Output<Jobs>>, Timer = Timer>
    + Clone
    + Send
    + 'static
{
    fn of(servers: usize) -> Self;
    /// Enables the options of Quorate's nodes.
    fn with_options(self) -> Self;
}

impl Log for Raft<Jobs> {
    fn of(servers: usize) -> Self {
        Self::new(servers, Limits::default()).unwrap()
    }

    fn with_options(self) -> Self {
        self.deployed(&LogTimeouts::default())
    }
}

impl Log for MultiPaxos<Jobs> {
    fn of(servers: usize) -> Self {
        Self::new(servers, Limits::default()).unwrap()
    }

    fn with_options(self) -> Self {
        self.deployed(&LogTimeouts::default())
    }
}

/// Turns each function that is generic over a [`Log`] into two tests.
macro_rules! on_both_logs {
    ($($(#[$attribute:meta])* $name:ident,)+) => {$(
        mod $name {
            use crate::own_machine::jobs::Jobs;

            #[test]
            $(#[$attribute])*
            fn on_raft() {
                super::$name::<quorate::raft::Raft<Jobs>>();
            }

            #[test]
            $(#[$attribute])*
            fn on_multi_paxos() {
                super::$name::<quorate::multi_paxos::MultiPaxos<Jobs>>();
            }
        }
    )+};
}
pub(crate) use on_both_logs;

fn answers<P: Log>(request: &Request<Jobs>, output: &P::Output) -> bool {
    let output: &Output<Jobs> = &output.clone().into();
    match (request, output) {
        (
            _,
            Output::Refused {
                request: refused, ..
            },
        ) => request == refused,
        (Request::Compact, Output::Compacted { .. })
        | (Request::Read(_), Output::Answered { .. }) => true,
        (Request::Propose(proposals), _) => match (proposals.last(), output) {
            (Some(Proposal::OpenSession { ticket, .. }), Output::Opened { ticket: opened, .. }) => {
                ticket == opened
            }
            (
                Some(Proposal::Command { origin, .. }),
                Output::Replied {
                    origin: replied, ..
                },
            ) => *origin == Some(*replied),
            (Some(Proposal::Command { origin: None, .. }), Output::Committed { .. }) => true,
            _ => false,
        },
        _ => false,
    }
}

pub fn describe<P: Log>(nodes: u16) -> Deployment<P> {
    describe_at(&free_addresses(nodes))
}

pub fn describe_at<P: Log>(addresses: &[String]) -> Deployment<P> {
    Deployment::new("jobs", P::of(addresses.len()), addresses, answers::<P>).unwrap()
}

pub fn describe_with_pre_vote<P: Log>(nodes: u16) -> Deployment<P> {
    let protocol = P::of(nodes.into()).with_options();
    Deployment::new("jobs", protocol, free_addresses(nodes), answers::<P>).unwrap()
}

/// Timers with this minimum election timeout.
pub fn timers(milliseconds: u64) -> impl Fn(&Timer) -> Duration {
    move |timer| match timer {
        Timer::Heartbeat => Duration::from_millis(50),
        Timer::Election => Duration::from_millis(fastrand::u64(milliseconds..2 * milliseconds)),
        _ => Duration::from_millis(milliseconds),
    }
}

pub fn propose(origin: Option<Origin>, command: Command) -> Request<Jobs> {
    Request::Propose(vec![Proposal::Command { origin, command }])
}

pub struct Deployed<P: Log> {
    pub deployment: Deployment<P>,
    pub client: Client<P>,
    pub servers: BTreeMap<u16, Server>,
    pub directory: TempDir,
}

impl<P: Log> Deployed<P> {
    /// Creates all stores, and starts the first `running` nodes.
    pub fn new(deployment: Deployment<P>, running: u16) -> Self {
        let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        deployment.create(&directory).unwrap();
        let client = deployment.client().unwrap();
        let mut cluster = Self {
            deployment,
            client,
            servers: BTreeMap::new(),
            directory,
        };
        for node in 0..running {
            cluster.start(node).unwrap();
        }
        cluster
    }

    pub fn alone() -> Self {
        Self::new(describe(1).timers(timers(100)), 1)
    }

    /// Nodes 0 and 1 of three.
    pub fn majority() -> Self {
        Self::new(describe(3).timers(timers(1000)), 2)
    }

    /// Like [`Self::majority`], but elects a leader sooner.
    pub fn hasty_majority() -> Self {
        Self::new(describe(3).timers(timers(200)), 2)
    }

    /// Starts or restarts a node.
    pub fn start(&mut self, node: u16) -> Result<(), Error> {
        self.servers.remove(&node);
        let server = self.deployment.start(ProcessId(node), &self.directory)?;
        self.servers.insert(node, server);
        Ok(())
    }

    pub fn submit(&self, node: u16, request: &Request<Jobs>) -> Result<Output<Jobs>, Error> {
        self.client.submit(ProcessId(node), request).map(Into::into)
    }

    /// Repeats a request until a leader serves it.
    pub fn at_leader(&self, request: &Request<Jobs>) -> Output<Jobs> {
        let mut served = None;
        eventually(|| {
            let mut outputs = self
                .servers
                .keys()
                .flat_map(|node| self.submit(*node, request));
            served = outputs.find(|output| !matches!(output, Output::Refused { .. }));
            served.is_some()
        });
        served.unwrap()
    }

    /// Opens a session, and returns the origin of its first command.
    pub fn open(&self) -> Origin {
        let (client, ticket) = (ClientId([1; 16]), fastrand::u64(..));
        match self.at_leader(&Request::Propose(vec![Proposal::OpenSession {
            client,
            ticket,
        }])) {
            Output::Opened { session, .. } => Origin {
                client,
                session,
                sequence: 1,
            },
            other => panic!("{other:?}"),
        }
    }

    /// Executes a command in a new session, and returns the number of jobs.
    pub fn execute(&self, command: Command) -> u64 {
        match self.at_leader(&propose(Some(self.open()), command)) {
            Output::Replied { reply, .. } => reply.count,
            other => panic!("{other:?}"),
        }
    }

    /// Starts node 2 and stops node 0, so that nothing commits until node 2 has caught up.
    pub fn rely_on_the_absent_node(&mut self) {
        self.servers.remove(&0);
        self.start(2).unwrap();
    }
}

#[test]
fn a_name_that_is_too_long_for_a_handshake_is_refused() {
    type Cluster = quorate_node::state_machine::Cluster<Jobs>;
    let (name, addresses) = ("n".repeat(2049), free_addresses(1));
    let deployment = Deployment::new(&name, Raft::of(1), &addresses, answers::<Raft<Jobs>>);
    for error in [
        deployment.err(),
        Cluster::raft(&name, &addresses).err(),
        Cluster::multi_paxos(&name, &addresses).err(),
    ] {
        let error = error.expect("the name is refused").to_string();
        assert!(error.contains("name has 2049 bytes"), "{error}");
    }
}
