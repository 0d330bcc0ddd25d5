//! An application on `Deployment`. It is a module of these tests, and `tools/build-old-program` also builds
//! it as a program with the libraries of a release. It therefore uses only released items.
//!
//! Usage: `tickets raft|multi-paxos ADDRESS,ADDRESS,ADDRESS COMMAND`, with one of the commands
//! `fill DIRECTORY`, `serve DIRECTORY NODE` and `check COUNT`.

use std::path::Path;
use std::time::{Duration, Instant};

use quorate::multi_paxos::MultiPaxos;
use quorate::protocol::{ProcessId, Protocol};
use quorate::raft::{
    ClientId, Limits, Origin, Output, Proposal, Raft, Request, StateMachine, Timer,
};
use quorate_node::deployment::{Client, Deployment};

pub(crate) const NODES: [ProcessId; 3] = [ProcessId(0), ProcessId(1), ProcessId(2)];
/// The number of tickets that [`fill`] takes.
pub(crate) const FILLED: u8 = 6;

/// Each ticket names the session that has taken it, so that a later program can retry its command.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub(crate) struct Tickets(Vec<Origin>);

impl StateMachine for Tickets {
    type Command = Origin;
    type Query = ();
    type Reply = Vec<Origin>;
    type Chunk = Origin;

    fn apply(&mut self, holder: &Origin) -> Vec<Origin> {
        self.0.push(*holder);
        self.0.clone()
    }

    fn query(&self, (): &()) -> Vec<Origin> {
        self.0.clone()
    }

    fn snapshot(&self) -> Vec<Origin> {
        self.0.clone()
    }

    fn restore(holders: &[Origin]) -> Option<Self> {
        Some(Self(holders.to_vec()))
    }
}

pub(crate) trait Log:
    Protocol<Request = Request<Tickets>, Output: Into<Output<Tickets>>, Timer = Timer>
    + Clone
    + Send
    + 'static
{
    #[cfg_attr(not(test), expect(dead_code, reason = "only the tests use it"))]
    const NAME: &str;

    fn with(limits: Limits) -> Self;
}

impl Log for Raft<Tickets> {
    const NAME: &str = "raft";

    fn with(limits: Limits) -> Self {
        Self::new(NODES.len(), limits).unwrap()
    }
}

impl Log for MultiPaxos<Tickets> {
    const NAME: &str = "multi-paxos";

    fn with(limits: Limits) -> Self {
        Self::new(NODES.len(), limits).unwrap()
    }
}

fn answers<P: Log>(request: &Request<Tickets>, output: &P::Output) -> bool {
    match (request, output.clone().into()) {
        (
            _,
            Output::Refused {
                request: refused, ..
            },
        ) => *request == refused,
        (Request::Propose(proposals), Output::Opened { ticket: opened, .. }) => {
            matches!(proposals[0], Proposal::OpenSession { ticket, .. } if ticket == opened)
        }
        (_, Output::Replied { origin, .. } | Output::Ended { origin }) => {
            *request == command(origin)
        }
        (Request::Read(_), Output::Answered { .. })
        | (Request::Compact, Output::Compacted { .. }) => true,
        _ => false,
    }
}

fn command(origin: Origin) -> Request<Tickets> {
    Request::Propose(vec![Proposal::Command {
        origin: Some(origin),
        command: origin,
    }])
}

pub(crate) fn describe<P: Log>(addresses: &str) -> Deployment<P> {
    // Without a tail, a node that has missed a compaction needs the snapshot.
    let log = P::with(Limits {
        tail_bytes_max: 0,
        ..Limits::default()
    });
    let deployment = Deployment::new("tickets", log, addresses.split(','), answers::<P>).unwrap();
    deployment
        .timeout(Duration::from_millis(500))
        .timers(|timer| match timer {
            Timer::Election => Duration::from_millis(fastrand::u64(300..600)),
            _ => Duration::from_millis(30),
        })
}

fn retry<T>(mut attempt: impl FnMut() -> Result<T, String>) -> T {
    let began = Instant::now();
    loop {
        match attempt() {
            Ok(result) => return result,
            Err(why) => assert!(began.elapsed().as_secs() < 60, "timed out: {why}"),
        }
    }
}

/// A client of the running `nodes`.
pub(crate) struct Caller<P: Log> {
    client: Client<P>,
    nodes: Vec<ProcessId>,
}

impl<P: Log> Caller<P> {
    pub fn new(deployment: &Deployment<P>, nodes: &[ProcessId]) -> Self {
        Self {
            client: deployment.client().unwrap(),
            nodes: nodes.to_vec(),
        }
    }

    fn call_leader(&self, request: &Request<Tickets>) -> Output<Tickets> {
        let mut nodes = self.nodes.iter().cycle();
        retry(|| {
            match self
                .client
                .submit(*nodes.next().unwrap(), request)
                .map(Into::into)
            {
                failure @ (Err(_) | Ok(Output::Refused { .. })) => Err(format!("{failure:?}")),
                Ok(output) => Ok(output),
            }
        })
    }

    fn open_session(&self, number: u8) -> Origin {
        let (client, ticket) = (ClientId([number; 16]), number.into());
        match self.call_leader(&Request::Propose(vec![Proposal::OpenSession {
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

    /// Takes the ticket with this number, in a new session.
    pub fn take(&self, number: u8) {
        self.call_leader(&command(self.open_session(number)));
    }

    /// Makes each node replace all commands so far by a snapshot.
    pub fn compact(&self) {
        let index = self.open_session(u8::MAX).session;
        for node in &self.nodes {
            retry(|| {
                // A node responds only if it has new entries to compact.
                self.open_session(u8::MAX);
                match self.client.submit(*node, &Request::Compact).map(Into::into) {
                    Ok(Output::Compacted { last }) if last.index >= index => Ok(()),
                    other => Err(format!("{other:?}")),
                }
            });
        }
    }

    /// Checks that there are `count` tickets, and that each session still has its reply.
    pub fn check(&self, count: u8) {
        let holders = match self.call_leader(&Request::Read(vec![(0, ())])) {
            Output::Answered { reply, .. } => reply,
            other => panic!("{other:?}"),
        };
        let numbers = Vec::from_iter(holders.iter().map(|holder| holder.client.0[0]));
        assert_eq!(numbers, Vec::from_iter(0..count));
        for (number, &origin) in holders.iter().enumerate() {
            let reply = holders[..=number].to_vec();
            assert_eq!(
                self.call_leader(&command(origin)),
                Output::Replied { origin, reply }
            );
        }
    }
}

/// Creates stores with half of the tickets and sessions in a snapshot, and half in the log.
fn fill<P: Log>(deployment: &Deployment<P>, directory: &Path) {
    deployment.create(directory).unwrap();
    let _servers = NODES.map(|node| deployment.start(node, directory).unwrap());
    let caller = Caller::new(deployment, &NODES);
    for number in 0..FILLED {
        if number == FILLED / 2 {
            caller.compact();
        }
        caller.take(number);
    }
    caller.check(FILLED);
}

fn run<P: Log>(addresses: &str, command: &[&str]) {
    let deployment = describe::<P>(addresses);
    match command {
        ["fill", directory] => fill(&deployment, Path::new(directory)),
        ["serve", directory, node] => {
            let server = deployment
                .start(ProcessId(node.parse().unwrap()), directory)
                .unwrap();
            eprintln!("serving");
            server.wait().unwrap();
        }
        ["check", count] => Caller::new(&deployment, &NODES).check(count.parse().unwrap()),
        _ => panic!("unknown command: {command:?}"),
    }
}

#[cfg_attr(test, expect(dead_code, reason = "only the released program calls it"))]
fn main() {
    let arguments = Vec::from_iter(std::env::args().skip(1));
    match &Vec::from_iter(arguments.iter().map(String::as_str))[..] {
        ["raft", addresses, command @ ..] => run::<Raft<Tickets>>(addresses, command),
        ["multi-paxos", addresses, command @ ..] => run::<MultiPaxos<Tickets>>(addresses, command),
        _ => panic!("unknown log: {arguments:?}"),
    }
}
