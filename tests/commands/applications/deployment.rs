//! `Deployment`s of 753c2fcc. That release's `tickets LOG ADDRESSES fill LOG` wrote the fixture.

use std::any::Any;

use quorate::multi_paxos::MultiPaxos;
use quorate::protocol::ProcessId;
use quorate::raft::Raft;
use quorate_test_support::{Running, command_of, free_addresses, succeeds};

use super::tickets::{Caller, FILLED, Log, NODES, Tickets, describe};
use super::{directory, unpack};
use crate::upgrade::build_old;

fn without(absent: ProcessId) -> Vec<ProcessId> {
    NODES.into_iter().filter(|node| *node != absent).collect()
}

fn open_fixture<P: Log>() {
    for absent in NODES {
        let fixture = unpack("deployment-753c2fcc");
        let deployment = describe::<P>(&free_addresses(3).join(","));
        let start = |node| {
            deployment
                .start(node, fixture.path().join(P::NAME))
                .unwrap()
        };
        let _servers = Vec::from_iter(without(absent).into_iter().map(start));
        let caller = Caller::new(&deployment, &without(absent));
        caller.take(FILLED);
        caller.check(FILLED + 1);
    }
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn each_majority_of_a_released_raft_deployment_has_all_commands_and_sessions() {
    open_fixture::<Raft<Tickets>>();
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn each_majority_of_a_released_multi_paxos_deployment_has_all_commands_and_sessions() {
    open_fixture::<MultiPaxos<Tickets>>();
}

/// Each node misses a snapshot while it is down, and the next step's majority needs that node.
fn upgrade_and_downgrade<P: Log>(commit: &str) {
    let program = build_old(&[commit, "tests/commands/applications/tickets.rs"]);
    let (directory, addresses) = (directory(), free_addresses(3).join(","));
    let old = |arguments: &[&str]| {
        let mut command = command_of(&program, [P::NAME, &addresses]);
        command.args(arguments).current_dir(&directory);
        command
    };
    let deployment = describe::<P>(&addresses);
    let start = |node: ProcessId, is_upgraded: bool| -> Box<dyn Any> {
        if is_upgraded {
            Box::new(deployment.start(node, &directory).unwrap())
        } else {
            Box::new(Running::start_until(
                old(&["serve", ".", &node.0.to_string()]),
                "serving",
            ))
        }
    };
    succeeds(&mut old(&["fill", "."]));
    let mut servers = NODES.map(|node| Some(start(node, false)));
    let mut count = FILLED;
    for is_upgraded in [true, false] {
        for node in NODES {
            drop(servers[node.index()].take());
            let caller = Caller::new(&deployment, &without(node));
            caller.take(count);
            count += 1;
            caller.compact();
            caller.check(count);
            servers[node.index()].replace(start(node, is_upgraded));
            succeeds(&mut old(&["check", &count.to_string()]));
        }
    }
    // This needs the last node to catch up too.
    Caller::new(&deployment, &NODES).compact();
}

#[test]
#[ignore = "builds the released program from git history: .ci/nightly runs it"]
fn a_deployment_of_d6c4e122_is_upgraded_and_downgraded_one_node_at_a_time() {
    upgrade_and_downgrade::<Raft<Tickets>>("d6c4e122");
    upgrade_and_downgrade::<MultiPaxos<Tickets>>("d6c4e122");
}
