//! A member's address comes from the replicated log, and changes online or with `member relocate`.

use std::net::{TcpListener, TcpStream};
use std::process::Command;
use std::{fs, thread};

use quorate::protocol::ProcessId;
use quorate_node::key_value::{Change, Client};
use quorate_node::storage::{FILE_NAME, LOG_FILE_NAME};
use quorate_test_support::{
    Cluster, PATIENCE, Running, eventually, fails, free_address, free_addresses, quorate, serve,
};

use crate::data_loss::refusal;
use crate::members::block_on;

/// The members' addresses in the order of their ids, as the leader lists them.
fn member_addresses(cluster: &Cluster) -> Vec<String> {
    let rows = cluster.rows("member list");
    let addresses = rows.iter().map(|row| row["address"].as_str().unwrap());
    addresses.map(str::to_owned).collect()
}

/// Replaces the first entries of `nodes` in the cluster file.
fn edit_nodes(cluster: &Cluster, addresses: &[String]) {
    for (old, new) in cluster.addresses().iter().zip(addresses) {
        cluster.edit(&old.to_string(), new);
    }
}

/// Repeats `set-address` until the leader has heard from enough members to accept it.
fn set_address(cluster: &Cluster, node: usize, address: &str) {
    let line = format!("member set-address {node} {address}");
    eventually(|| cluster.ask(line.split(' ')).status.success());
}

fn relocate(cluster: &Cluster, node: usize, added: &str) -> Command {
    let mut command = quorate(["member", "relocate", "--config"]);
    command
        .arg(cluster.file())
        .args(["--node", &node.to_string()]);
    command
        .arg("--directory")
        .arg(cluster.node(node))
        .arg(added);
    command
}

/// Starts a node without the roster file, and checks that it listens on this address.
fn start_without_roster(cluster: &Cluster, node: usize, address: &str) -> Running {
    let command = serve(&cluster.file_without_roster(), node, &cluster.node(node));
    let mut running = Running::start(command);
    running.says("serving");
    TcpStream::connect(address).unwrap();
    running
}

/// A running cluster of three founders and the added node 3.
fn with_added_member() -> (Cluster, Vec<Running>) {
    let cluster = Cluster::made(&[]);
    let mut nodes = cluster.serve_all();
    cluster.rows("put key value");
    nodes.push(cluster.enlist(&format!("member add {}", free_address()), 3));
    cluster.converges();
    (cluster, nodes)
}

fn stop_all(nodes: Vec<Running>) {
    for mut node in nodes {
        node.stop();
    }
}

/// Checks that `moves`, which moves the leader 0 and the follower 1 to the two busy addresses,
/// leaves a cluster that serves after a restart and can correct the wrong address.
fn survives_moves(moves: impl FnOnce(&Cluster, &[String; 2])) {
    let cluster = Cluster::made(&[]);
    let nodes = cluster.serve_all();
    cluster.elect(0);
    cluster.converges();
    let listeners = [0, 1].map(|_| TcpListener::bind("127.0.0.1:0").unwrap());
    let busy = listeners.each_ref();
    let busy = busy.map(|listener| listener.local_addr().unwrap().to_string());
    moves(&cluster, &busy);
    drop(nodes);
    // A node that was moved may fail to start.
    let start = |node| Running::start(cluster.serve(node));
    let mut nodes = Vec::from_iter((0..3).map(start));
    cluster.rows("put key value");
    let addresses = member_addresses(&cluster);
    if let Some(moved) = addresses.iter().position(|it| busy.contains(it)) {
        drop(nodes.remove(moved));
        set_address(&cluster, moved, &free_address());
        nodes.push(cluster.start(moved));
    }
    cluster.converges();
}

#[test]
fn concurrent_moves_to_busy_ports_leave_a_majority_that_can_correct_them() {
    survives_moves(|cluster, busy| {
        let outputs = thread::scope(|scope| {
            let moves = [0, 1].map(|node| {
                let line = format!("member set-address {node} {}", busy[node]);
                scope.spawn(move || cluster.ask(line.split(' ')))
            });
            moves.map(|it| it.join().unwrap())
        });
        let successes = outputs.iter().filter(|output| output.status.success());
        assert!(successes.count() <= 1, "{outputs:?}");
    });
}

/// This is the order of two concurrent moves in which the leader still hears from both followers.
#[test]
fn a_leader_that_has_just_moved_to_a_busy_port_does_not_let_a_follower_move() {
    survives_moves(|cluster, busy| {
        block_on(async {
            // Each of these clients reaches the leader once at its old address. One is not enough,
            // because the leader refuses any move while it reconnects to its followers.
            let clients =
                [(); 3].map(|()| Client::new(&cluster.name(), cluster.addresses(), PATIENCE));
            for client in &clients {
                client.overview().await.unwrap();
            }
            set_address(cluster, 0, &busy[0]);
            for client in &clients {
                let (node, address) = (ProcessId(1), busy[1].parse().unwrap());
                let moved = client.change(Change::SetAddress { node, address }).await;
                assert!(moved.is_err(), "both nodes have moved");
            }
        });
    });
}

#[test]
fn a_moved_node_takes_its_address_from_its_store() {
    let cluster = Cluster::made(&[]);
    let mut nodes = cluster.serve_all();
    let address = free_address();
    set_address(&cluster, 1, &address);
    nodes[1].says("listening on the new address");
    cluster.converges();
    stop_all(nodes);
    let _busy = TcpListener::bind(cluster.addresses()[1]).unwrap();
    let _moved = start_without_roster(&cluster, 1, &address);
    let _peer = cluster.start(0);
    cluster.rows("put key value");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_node_that_was_moved_while_it_was_down_learns_its_address_from_its_peers() {
    let cluster = Cluster::made(&[]);
    let mut nodes = cluster.serve_all();
    let address = free_address();
    drop(nodes.pop());
    set_address(&cluster, 2, &address);
    let _busy = TcpListener::bind(cluster.addresses()[2]).unwrap();
    let _moved = start_without_roster(&cluster, 2, &address);
    drop(nodes.pop());
    cluster.rows("put key value");
}

#[test]
fn a_node_that_was_moved_while_it_was_down_starts_although_its_peers_have_no_leader() {
    let cluster = Cluster::made(&[]);
    let mut nodes = cluster.serve_all();
    let address = free_address();
    drop(nodes.pop());
    set_address(&cluster, 2, &address);
    // After these commits, node 0 has stored the new address.
    cluster.rows("put key old");
    cluster.rows("put key older");
    stop_all(nodes);
    let _busy = TcpListener::bind(cluster.addresses()[2]).unwrap();
    let error = refusal(&cluster, &cluster.file_without_roster(), 2);
    assert!(error.contains("If the node was moved, copy"), "{error}");
    let _peer = start_without_roster(&cluster, 0, &cluster.addresses()[0].to_string());
    let _moved = start_without_roster(&cluster, 2, &address);
    cluster.rows("put key value");
}

#[test]
fn a_node_whose_roster_file_has_moved_it_tells_peers_that_have_missed_the_move() {
    let cluster = Cluster::made(&[]);
    // This copy stands for a follower that has not learned of the commit.
    let unaware = cluster.data().with_file_name("unaware");
    fs::create_dir(&unaware).unwrap();
    for name in [FILE_NAME, LOG_FILE_NAME] {
        fs::copy(cluster.node(1).join(name), unaware.join(name)).unwrap();
    }
    let (nodes, address) = (vec![cluster.start(0), cluster.start(1)], free_address());
    set_address(&cluster, 2, &address);
    stop_all(nodes);
    let mut peer = Running::start(serve(&cluster.file_without_roster(), 1, &unaware));
    let _moved = cluster.start(2);
    peer.says(&format!("connected to peer peer=2 address={address}"));
}

#[test]
fn clients_and_new_nodes_with_outdated_files_find_members_that_have_exchanged_their_addresses() {
    let cluster = Cluster::made(&[]);
    let mut nodes = cluster.serve_all();
    let listed = cluster.addresses();
    let mut move_to = |node: usize, address: &str| {
        set_address(&cluster, node, address);
        nodes[node].says("listening on the new address");
        cluster.converges();
    };
    move_to(2, &free_address());
    let outdated = cluster.file_without_roster();
    let roster = outdated.with_extension("members.json");
    fs::copy(cluster.roster_file(), roster).unwrap();
    move_to(0, &free_address());
    move_to(1, &listed[0].to_string());
    move_to(0, &listed[1].to_string());
    move_to(2, &free_address());
    for file in [cluster.file_without_roster(), outdated] {
        for line in ["put key value", "status"] {
            let mut command = quorate(line.split(' '));
            command.args(["--timeout", "30", "--config"]).arg(&file);
            let output = command.output().unwrap();
            assert!(output.status.success(), "{line}: {output:?}");
        }
    }
    cluster.rows(&format!("member add {} --no-wait", free_address()));
    let mut join = serve(&cluster.file_without_roster(), 3, &cluster.node(3));
    join.arg("--join");
    Running::start(join).says("serving");
}

#[test]
fn a_client_refuses_addresses_that_were_edited_after_a_change() {
    let (cluster, _nodes) = with_added_member();
    edit_nodes(&cluster, &free_addresses(3));
    let get = cluster.ask(["get", "key"]);
    let error = String::from_utf8_lossy(&get.stderr);
    assert!(!get.status.success(), "{get:?}");
    assert!(error.contains("member relocate"), "{error}");
}

#[test]
fn a_node_refuses_addresses_that_were_edited_after_a_change() {
    let (cluster, nodes) = with_added_member();
    edit_nodes(&cluster, &free_addresses(3));
    stop_all(nodes);
    for file in [cluster.file(), cluster.file_without_roster()] {
        for node in [0, 3] {
            let error = refusal(&cluster, &file, node);
            assert!(error.contains("member relocate"), "{error}");
        }
    }
}

#[test]
fn an_entry_of_nodes_may_be_edited_to_the_current_address_of_its_member() {
    let cluster = Cluster::made(&[]);
    let nodes = cluster.serve_all();
    let address = free_address();
    set_address(&cluster, 0, &address);
    cluster.converges();
    edit_nodes(&cluster, &[address]);
    cluster.rows("put key value");
    stop_all(nodes);
    fs::remove_file(cluster.roster_file()).unwrap();
    let _nodes = cluster.serve_all();
    assert_eq!(cluster.prints(0, ["get", "key"]), "value\n");
}

#[test]
fn relocate_moves_all_members_of_a_stopped_cluster_and_does_not_undo_a_later_move() {
    let (cluster, nodes) = with_added_member();
    let mut addresses = free_addresses(4);
    stop_all(nodes);
    edit_nodes(&cluster, &addresses);
    for node in 0..4 {
        let mut relocate = relocate(&cluster, node, &format!("3={}", addresses[3]));
        let output = relocate.output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
    let start_all = || Vec::from_iter((0..4).map(|node| cluster.start(node)));
    let nodes = start_all();
    assert_eq!(cluster.prints(0, ["get", "key"]), "value\n");
    eventually(|| member_addresses(&cluster) == addresses);

    addresses[1] = cluster.addresses()[1].to_string();
    set_address(&cluster, 1, &addresses[1]);
    cluster.converges();
    stop_all(nodes);
    let _nodes = start_all();
    cluster.rows("put key later");
    cluster.converges();
    assert_eq!(member_addresses(&cluster,), addresses);
    TcpStream::connect(&addresses[1]).unwrap();
}

#[test]
fn relocate_refuses_a_running_node_an_unknown_id_and_an_unusable_address() {
    let (cluster, nodes) = with_added_member();
    let address = free_address();
    fails(relocate(&cluster, 0, &format!("3={address}")), "running");
    stop_all(nodes);
    fails(
        relocate(&cluster, 0, &format!("9={address}")),
        "not a member",
    );
    let taken = format!("3={}", cluster.addresses()[1]);
    fails(relocate(&cluster, 0, &taken), "is the address of node 1");
    fails(relocate(&cluster, 0, "3=127.0.0.1:0"), "has port 0");
    assert!(!cluster.node(0).join("relocation.json").exists());
}

#[test]
fn version_1_of_the_relocation_file_moves_a_node_and_version_2_of_the_roster_file_is_read() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let (old, new) = (cluster.addresses()[0].to_string(), free_address());
    let fill = |text: &str| {
        let text = text.replace("OLD", &old).replace("NEW", &new);
        text.replace("NAME", &cluster.name())
    };
    let relocation = fill(include_str!("../fixtures/relocation-1.json"));
    fs::write(cluster.node(0).join("relocation.json"), relocation).unwrap();
    let mut node = start_without_roster(&cluster, 0, &new);
    node.says("the new addresses are committed");
    let roster = fill(include_str!("../fixtures/members-2.json"));
    fs::write(cluster.roster_file(), roster).unwrap();
    cluster.rows("put key value");
    edit_nodes(&cluster, &[free_address()]);
    let get = cluster.ask(["get", "key"]);
    assert!(String::from_utf8_lossy(&get.stderr).contains("member relocate"));
}
