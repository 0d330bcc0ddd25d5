//! `examples/client.py`, a client that knows the wire by its documentation alone.

use std::path::Path;
use std::process::Command;

use quorate_test_support::quorate;

use crate::faults::NODES;
use crate::node::Bug;
use crate::processes::Processes;
use crate::steadiness::nodes;

const CLIENT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../examples/client.py");

/// Whether there is a Python that can run it.
pub fn is_installed() -> bool {
    let output = Command::new("python3")
        .args(["-c", "import tomllib"])
        .output();
    output.is_ok_and(|output| output.status.success())
}

/// Runs the current client with and without TLS, and the released ones from their fixtures.
pub async fn is_served() -> Result<(), String> {
    let fixtures = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/fixtures");
    for (release, has_tls) in [
        ("9b648b5", false),
        ("20210d0", true),
        ("d242f2b", true),
        ("eb2cc6d9", true),
        ("ce0721a3", true),
        ("e88237df", true),
        ("753c2fcc", true),
        ("a4e64bba", true),
        ("de798319", true),
        ("5142b860", true),
        ("8390e480", true),
        ("d6c4e122", true),
    ] {
        let directory = tempfile::tempdir().map_err(|error| error.to_string())?;
        let archive = format!("{fixtures}/{release}.tar.gz");
        let mut tar = Command::new("tar");
        tar.args(["-xzf", &archive, "./client.py"])
            .current_dir(&directory);
        assert!(tar.status().is_ok_and(|status| status.success()));
        serves(&directory.path().join("client.py"), has_tls).await?;
    }
    serves(Path::new(CLIENT), false).await?;
    serves(Path::new(CLIENT), true).await
}

/// The client writes and reads while one node after the other is restarted.
async fn serves(script: &Path, has_tls: bool) -> Result<(), String> {
    let processes = Processes::local(NODES, nodes(Bug::None, u64::MAX)).await;
    let (mut processes, table) = match has_tls {
        true => (processes.with_tls().started(), "[tls]"),
        false => (processes.started(), ""),
    };
    processes.serves().await;
    let file = processes.cluster_file(table);
    let client = |arguments: &[&str]| {
        let mut command = Command::new("python3");
        command
            .arg(script)
            .args(arguments)
            .env("QUORATE_CONFIG", &file);
        let output = command.output().map_err(|error| error.to_string())?;
        match output.status.success() {
            true => Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
            false => Err(String::from_utf8_lossy(&output.stderr).into_owned()),
        }
    };
    for node in processes.all() {
        let value = format!("value {node}");
        client(&["put", "key", &value])?;
        processes.kill(node);
        let read = client(&["get", "key"])?;
        if read.trim_end() != value {
            return Err(format!("{value:?} was written, and {read:?} read"));
        }
        processes.restart(node);
    }
    if has_tls {
        let mut issue = quorate("certificate client reader --role read --config".split(' '));
        assert!(issue.arg(&file).output().unwrap().status.success());
        for (table, cause) in [
            ("[tls]\nidentity = 'reader'", "lacks the role write"),
            ("[tls]\nidentity = 'nobody'", "client-nobody.pem"),
            ("", "requires TLS"),
        ] {
            processes.cluster_file(table);
            match client(&["put", "nothing", "value"]) {
                Err(error) if error.contains(cause) => {}
                other => return Err(format!("{table}: {other:?}")),
            }
        }
        processes.cluster_file(table);
    }
    match client(&["get", "nothing"]) {
        Err(told) if told.contains("no such key") => Ok(()),
        other => Err(format!("{other:?}")),
    }
}
