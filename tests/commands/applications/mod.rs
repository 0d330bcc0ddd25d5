//! The stores and clusters of users' own applications survive an upgrade of our libraries.

use std::process::Command;

use quorate_test_support::succeeds;
use tempfile::TempDir;

mod deployment;
mod service;
mod tickets;
mod trees;

fn directory() -> TempDir {
    tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap()
}

/// Each fixture has the directories `raft` and `multi-paxos`.
pub fn unpack(fixture: &str) -> TempDir {
    let fixtures = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/fixtures");
    let (archive, directory) = (format!("{fixtures}/{fixture}.tar.gz"), directory());
    succeeds(
        Command::new("tar")
            .args(["-xzf", &archive])
            .current_dir(&directory),
    );
    directory
}
