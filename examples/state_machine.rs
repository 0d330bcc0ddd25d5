//! Drives Raft step by step, without I/O: three servers in memory hand out numbered tickets.
//!
//! For durable nodes, with sessions and retries built in, see `docs/your-own/state-machine.md`.
//!
//! `cargo run -p quorate-protocol-examples --example state-machine`

use std::error::Error;

use quorate::cluster::Cluster;
use quorate::protocol::ProcessId;
use quorate::raft::{
    ClientId, Limits, Origin, Output, Proposal, Raft, Request, StateMachine, Timer,
};

/// The holders of the tickets, in the order of their numbers.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
struct Tickets(Vec<String>);

impl StateMachine for Tickets {
    /// Gives the next ticket to this holder.
    type Command = String;
    /// Asks how many tickets there are.
    type Query = ();
    /// The number of a ticket, or of all.
    type Reply = usize;
    type Chunk = String;

    fn apply(&mut self, holder: &String) -> usize {
        self.0.push(holder.clone());
        self.0.len()
    }

    fn query(&self, (): &()) -> usize {
        self.0.len()
    }

    fn snapshot(&self) -> Vec<String> {
        self.0.clone()
    }

    fn restore(holders: &[String]) -> Option<Self> {
        Some(Self(holders.to_vec()))
    }
}

/// Submits a request to a server, delivers all messages, and returns what the server tells the application.
fn submit(
    cluster: &mut Cluster<Raft<Tickets>>,
    server: ProcessId,
    request: Request<Tickets>,
) -> Vec<Output<Tickets>> {
    cluster.submit(server, request);
    cluster.settle();
    let outputs = cluster.outputs.drain(..);
    let own = outputs.filter(|(from, _)| *from == server);
    own.map(|(_, output)| output).collect()
}

fn main() -> Result<(), Box<dyn Error>> {
    let mut cluster = Cluster::new(Raft::new(3, Limits::default())?, 0);
    let (first, second) = (ProcessId(0), ProcessId(1));
    cluster.expire(first, Timer::Election);
    cluster.settle();

    // A client opens a session, so that each of its commands is applied once, however often it is sent.
    // It draws its id by chance, so that nobody else uses its sessions.
    let client = ClientId([7; 16]);
    let open = Request::Propose(vec![Proposal::OpenSession { client, ticket: 1 }]);
    let opened = submit(&mut cluster, first, open);
    let session = opened.iter().find_map(|output| match output {
        Output::Opened { session, .. } => Some(*session),
        _ => None,
    });
    let origin = Origin {
        client,
        session: session.ok_or("the leader did not open a session")?,
        sequence: 1,
    };
    let command = Request::Propose(vec![Proposal::Command {
        origin: Some(origin),
        command: "Ada".to_owned(),
    }]);
    let replied = Output::Replied { origin, reply: 1 };
    assert!(submit(&mut cluster, first, command.clone()).contains(&replied));

    // The leader crashes, and another server is elected. The client resends its command, and gets the same ticket.
    cluster.crash(first);
    cluster.expire(second, Timer::Election);
    cluster.settle();
    assert!(submit(&mut cluster, second, command).contains(&replied));

    let count = submit(&mut cluster, second, Request::Read(vec![(2, ())]));
    assert_eq!(
        count,
        [Output::Answered {
            ticket: 2,
            reply: 1
        }]
    );
    println!("Ada has ticket 1: the retried command was applied only once");
    Ok(())
}

#[test]
fn a_command_that_is_resent_to_another_leader_is_applied_once() {
    main().expect("the cluster answers");
}
