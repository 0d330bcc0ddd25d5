//! The documentation's commands of `quorate`.

use std::path::Path;
use std::process::Command;

use quorate_test_support::documentation::{Example, QUORATE, in_directory, pages};
use quorate_test_support::{Running, current_program, free_ports};

/// Damages a node's data, if the example does so, and waits for the exit that its comment announces.
fn inject_fault(example: &Example, directory: &Path, cluster: &mut Running) {
    if let Some((_, node)) = example.command.split_once("quorate-data/node-")
        && example.is_fault()
    {
        let mut shell = Command::new("sh");
        shell.args(["-c", &example.command]).current_dir(directory);
        assert!(shell.status().unwrap().success(), "{example:?}");
        if example.comment.contains("exits") {
            cluster.says(&format!("node {} exited", &node[..1]));
        }
    }
}

/// Replaces the example's loopback ports from 4100 on by ten free ones.
fn with_ports(arguments: &str, first: u16) -> String {
    let address = |port| format!("127.0.0.1:{port}");
    (0..10).fold(arguments.to_owned(), |arguments, offset| {
        arguments.replace(&address(4100 + offset), &address(first + offset))
    })
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn the_documented_commands_of_quorate_work_in_their_order() {
    let mut count = 0;
    for (_, examples) in pages() {
        let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        let mut clusters: Vec<(&str, Running)> = Vec::new();
        let ports = free_ports(10);
        for example in &examples {
            if let Some((_, cluster)) = clusters.last_mut() {
                inject_fault(example, directory.path(), cluster);
            }
            let Some(arguments) = example.arguments_of(&QUORATE) else {
                continue;
            };
            count += 1;
            if example.comment.contains("stop the cluster first") {
                for (_, mut cluster) in clusters.drain(..) {
                    cluster.stop();
                }
            }
            if !example.is_server() || example.is_skipped() {
                example.assert_works(
                    current_program(),
                    &with_ports(arguments, ports),
                    directory.path(),
                );
                continue;
            }
            let mut words = arguments.split_whitespace();
            let data = words.find(|word| *word == "--directory").and(words.next());
            let data = data.unwrap_or_default();
            for (_, mut earlier) in clusters.extract_if(.., |(other, _)| *other == data) {
                earlier.stop();
            }
            let arguments = format!("{} --port 0", arguments.replace("--port 0", ""));
            let mut cluster = Running::start(in_directory(
                current_program(),
                &arguments,
                directory.path(),
            ));
            cluster.says("serve clients on ports");
            clusters.push((data, cluster));
        }
        for (_, mut cluster) in clusters {
            cluster.stop();
        }
    }
    assert!(count > 20, "only {count} commands were found");
}
