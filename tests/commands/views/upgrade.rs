//! Ranges and backups while a cluster of d6c4e122 is upgraded.

use std::path::Path;
use std::process::Output;

use quorate_node::key_value::Backup;
use quorate_test_support::{Running, command_of, current_program, serve_with};

use super::{fill, keys};
use crate::upgrade::{created_by, old_program};

#[test]
#[ignore = "builds the released program from git history: .ci/nightly runs it"]
fn during_an_upgrade_backups_and_ranges_work_with_either_release_on_either_side() {
    let (old, new) = (&*old_program("d6c4e122"), current_program());
    for protocol in ["raft", "multi-paxos"] {
        let (cluster, mut made) = created_by(old, protocol);
        fill(&cluster);
        made.stop();
        let _nodes = [(0, old), (1, new), (2, new)].map(|(node, program)| {
            let serve = serve_with(program, &cluster.file(), node, &cluster.node(node));
            Running::start_until(serve, "serving")
        });
        let run = |program: &Path, line: &str| {
            let mut command = command_of(program, line.split(' '));
            command.args(["--timeout", "30", "--config"]);
            command.arg(cluster.file()).output().unwrap()
        };
        for leader in [0, 1] {
            cluster.elect(leader);
            for client in [old, new] {
                // These are more backups than views.
                for _ in 0..5 {
                    let file = stdout(run(client, "backup --to -"));
                    assert_eq!(Backup::read(&mut &file[..]).unwrap().summary.keys, 5);
                }
                assert_eq!(keys(&stdout(run(client, "range c e"))), ["c", "d"]);
                assert_eq!(keys(&stdout(run(client, "range --limit 2"))), ["b", "c"]);
                let long = stdout(run(client, "range"));
                assert_eq!(keys(&long), ["b", "c", "d", "e", "z"]);
            }
        }
    }
}

#[track_caller]
fn stdout(output: Output) -> Vec<u8> {
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{error}");
    output.stdout
}
