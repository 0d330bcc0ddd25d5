//! Three processes of the tutorial's node program.

use std::process::Command;

use quorate_test_support::{Process, free_addresses, succeeds};
use tempfile::TempDir;

struct Cluster {
    directory: TempDir,
    addresses: String,
}

impl Cluster {
    fn command(&self, arguments: &str) -> Command {
        let mut node = Command::new(env!("CARGO_BIN_EXE_tutorial-node"));
        node.args(arguments.split(' '));
        node.current_dir(&self.directory);
        node.env("NODES", &self.addresses);
        node
    }

    fn run(&self, arguments: &str) -> String {
        succeeds(&mut self.command(arguments)).trim().to_owned()
    }

    fn serve(&self) -> [Process; 3] {
        [0, 1, 2].map(|id| Process::start(&mut self.command(&format!("serve {id}"))))
    }
}

#[test]
fn acknowledged_numbers_survive_killing_all_nodes_and_the_benchmark_counts_its_requests() {
    let cluster = Cluster {
        directory: tempfile::tempdir().unwrap(),
        addresses: free_addresses(3).join(","),
    };
    cluster.run("create");
    let [first, second, third] = cluster.serve();
    assert_eq!(cluster.run("submit 0 7"), "7");
    drop(first);
    assert_eq!(cluster.run("submit 1 9"), "9");
    drop((second, third));

    let nodes = cluster.serve();
    assert_eq!(cluster.run("submit 0 0"), "9");

    let printed = cluster.run("bench 8 1");
    let requests: u64 = printed.split(' ').next().unwrap().parse().unwrap();
    assert!(requests >= 8, "{printed}");
    // A restart discards late replies to earlier requests, which carry lower marks.
    drop(nodes);
    let _nodes = cluster.serve();
    assert_eq!(cluster.run("submit 0 0"), (9 + requests).to_string());
}
