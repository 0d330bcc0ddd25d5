//! A node of a user's machine stops on an older copy of its directory, and on no other.

use std::fs;

use quorate::multi_paxos::MultiPaxos;
use quorate::protocol::ProcessId;
use quorate::replicated_log::{Limits, Output, Proposal, Request, StateMachine};
use quorate_node::deployment::Deployment;
use quorate_node::state_machine::Error;
use quorate_node::storage::Contradiction;
use quorate_test_support::{Text, eventually, free_addresses};
use stateright::util::HashableHashSet;

use super::jobs::Command;
use super::served::{Log, Served, on_both_logs};

on_both_logs! {
    a_follower_on_an_older_copy_stops_with_advice_that_fits_its_log,
}

fn a_follower_on_an_older_copy_stops_with_advice_that_fits_its_log(log: Log) {
    let mut served = Served::new(log.of(3), 0);
    let directory = served.directory.path().join("node-2");
    let copy = directory.with_extension("copy");
    fs::create_dir(&copy).unwrap();
    for file in fs::read_dir(&directory).unwrap() {
        let file = file.unwrap();
        fs::copy(file.path(), copy.join(file.file_name())).unwrap();
    }
    for node in 0..3 {
        served.start(node).unwrap();
    }
    served.elect(0);
    served.execute(Command::Add("job".into()));
    eventually(|| served.status(0).matched.iter().all(|(_, index)| *index > 0));
    served.stop(2);
    fs::remove_dir_all(&directory).unwrap();
    fs::rename(&copy, &directory).unwrap();

    let stopped = served.start(2).and_then(|()| {
        let node = served.nodes.remove(&2).unwrap();
        served.run(node.wait())
    });
    for error in [stopped.unwrap_err(), served.start(2).unwrap_err()] {
        let text = error.to_string();
        let Error::Contradicted { cause, .. } = error else {
            panic!("{text}");
        };
        assert!(matches!(cause, Contradiction::OlderCopy(_)), "{text}");
        assert_eq!(text.contains("Client::replace"), matches!(log, Log::Raft));
        text.assert_lacks("backup");
    }
    assert_eq!(served.execute(Command::Add("job".into())), 2);
}

#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
struct Sets;

impl StateMachine for Sets {
    type Command = HashableHashSet<u32>;
    type Query = ();
    type Reply = ();
    type Chunk = ();

    fn apply(&mut self, _: &Self::Command) {}

    fn query(&self, (): &()) {}

    fn snapshot(&self) -> Vec<()> {
        Vec::new()
    }

    fn restore(_: &[()]) -> Option<Self> {
        Some(Self)
    }
}

#[test]
fn a_command_with_a_hash_set_stops_no_node_of_multi_paxos() {
    let protocol = MultiPaxos::<Sets>::new(3, Limits::default()).unwrap();
    let protocol = protocol.deployed(&Default::default());
    let answers = |request: &Request<Sets>, output: &quorate::multi_paxos::Output<Sets>| {
        matches!(
            (request, output.clone().into()),
            (_, Output::Refused { .. })
                | (Request::Propose(_), Output::Committed { .. })
                | (Request::Read(_), Output::Answered { .. })
        )
    };
    let deployment = Deployment::new("sets", protocol, free_addresses(3), answers).unwrap();
    let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    deployment.create(&directory).unwrap();
    let start = |node| deployment.start(ProcessId(node), &directory).unwrap();
    let (mut servers, client) = (
        [0, 1, 2].map(|it| Some(start(it))),
        deployment.client().unwrap(),
    );
    let serve = |request: Request<Sets>| {
        let mut nodes = (0..3).cycle().map(ProcessId);
        let mut node = ProcessId(0);
        eventually(|| {
            node = nodes.next().unwrap();
            let output = client.submit(node, &request).map(Output::from);
            output.is_ok_and(|it| !matches!(it, Output::Refused { .. }))
        });
        node
    };
    let (origin, command) = (None, (0..40).collect());
    serve(Request::Propose(vec![Proposal::Command {
        origin,
        command,
    }]));
    // A new leader lets its followers compare the last value, before it confirms a read.
    let leader = serve(Request::Read(vec![(0, ())]));
    servers[leader.index()] = None;
    serve(Request::Read(vec![(1, ())]));
    for node in 0..3 {
        let node = directory.path().join(format!("node-{node}"));
        assert!(node.is_dir() && Contradiction::recorded_in(&node).is_none());
    }
}
