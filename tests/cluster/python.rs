//! `examples/client.py`, a client that knows the wire by its documentation alone.

use std::path::Path;
use std::process::Command;

use crate::node::Bug;
use crate::steadiness::start;

const CLIENT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../examples/client.py");

/// Whether there is a Python that can run it.
pub fn is_installed() -> bool {
    let output = Command::new("python3")
        .args(["-c", "import tomllib"])
        .output();
    output.is_ok_and(|output| output.status.success())
}

/// Runs the current client, and the released one from its fixture.
pub async fn is_served() -> Result<(), String> {
    let directory = tempfile::tempdir().map_err(|error| error.to_string())?;
    let archive = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../tests/fixtures/9b648b5.tar.gz"
    );
    let mut tar = Command::new("tar");
    tar.args(["-xzf", archive, "./client.py"])
        .current_dir(&directory);
    assert!(tar.status().is_ok_and(|status| status.success()));
    serves(&directory.path().join("client.py")).await?;
    serves(Path::new(CLIENT)).await
}

/// The client writes and reads while one node after the other is restarted.
async fn serves(script: &Path) -> Result<(), String> {
    let mut processes = start(Bug::None, u64::MAX).await;
    let nodes: Vec<_> = processes
        .addresses
        .iter()
        .map(ToString::to_string)
        .collect();
    let directory = tempfile::tempdir().map_err(|error| error.to_string())?;
    let file = directory.path().join("cluster.toml");
    let text = format!("name = {:?}\nnodes = {nodes:?}\n", crate::place::CLUSTER);
    std::fs::write(&file, text).map_err(|error| error.to_string())?;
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
    match client(&["get", "nothing"]) {
        Err(told) if told.contains("no such key") => Ok(()),
        other => Err(format!("{other:?}")),
    }
}
