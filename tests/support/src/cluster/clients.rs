//! The commands of a cluster's clients and operators.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Output};

use itertools::Itertools;
use serde_json::Value;

use super::Cluster;
use crate::commands::{json_rows, succeeds};
use crate::process::Running;
use crate::program::quorate;
use crate::waiting::eventually;

impl Cluster {
    /// Runs a command with the cluster file.
    pub fn ask<'a>(&self, arguments: impl IntoIterator<Item = &'a str>) -> Output {
        let mut command = quorate(arguments);
        command.arg("--config").arg(self.file()).output().unwrap()
    }

    /// Runs a command that must exit with this status, and returns its standard output.
    #[track_caller]
    pub fn prints<'a>(&self, status: i32, arguments: impl IntoIterator<Item = &'a str>) -> String {
        let output = self.ask(arguments);
        assert_eq!(output.status.code(), Some(status), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// Runs a command that must succeed, and returns its standard output.
    #[track_caller]
    pub fn does(&self, line: &str) -> String {
        self.prints(0, line.split(' '))
    }

    /// A command with the cluster file and a long timeout.
    pub fn client(&self, line: &str) -> Command {
        let mut command = quorate(line.split(' '));
        command.args(["--timeout", "100", "--config"]);
        command.arg(self.file());
        command
    }

    /// Runs a command that must succeed, and returns the rows that it prints.
    #[track_caller]
    pub fn rows(&self, line: &str) -> Vec<Value> {
        json_rows(succeeds(self.client(line).args(["--format", "json"])))
    }

    /// Asserts that the cluster refuses a command for this reason.
    #[track_caller]
    pub fn refuses(&self, line: &str, reason: &str) {
        let output = self.client(line).output().unwrap();
        let error = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(4), "{line}: {error}");
        assert!(error.contains(reason), "{line}: {error}");
    }

    /// The ids of the members.
    pub fn members(&self) -> Vec<u64> {
        let rows = self.rows("member list");
        Vec::from_iter(rows.iter().map(|row| row["node"].as_u64().unwrap()))
    }

    /// A command that starts an added member.
    pub fn join(&self, node: usize) -> Command {
        let mut command = self.serve(node);
        command.arg("--join");
        command
    }

    /// Runs `member add` or `member replace`, and starts the new node as it instructs.
    pub fn enlist(&self, line: &str, node: usize) -> Running {
        let mut change = Running::start(self.client(line));
        change.says(&format!("quorate serve --join --node {node}"));
        let running = Running::start(self.join(node));
        let (status, error) = change.ends();
        assert!(status.success(), "{line}: {error}");
        running
    }

    /// The file in which nodes record the members' addresses.
    pub fn roster_file(&self) -> PathBuf {
        self.data().join("cluster.members.json")
    }

    /// Copies the cluster file to a directory that has no roster file. Returns the copy's path.
    pub fn file_without_roster(&self) -> PathBuf {
        // A new directory each time, because a node writes its roster file beside the copy.
        let directory = tempfile::tempdir_in(self.data().parent().unwrap());
        let copy = directory.unwrap().keep().join("cluster.toml");
        fs::copy(self.file(), &copy).unwrap();
        copy
    }

    /// Makes this node the leader.
    pub fn elect(&self, node: usize) {
        let node = node.to_string();
        eventually(|| (self.ask(["transfer-leadership", "--to", &node]).status).success());
    }

    /// Waits until all members are up and have the same data.
    pub fn converges(&self) {
        eventually(|| {
            let status = json_rows(self.ask(["status", "--format", "json"]).stdout);
            let mut commits = status.iter().map(|row| row["committed"].as_u64());
            commits.all_equal_value().is_ok_and(|it| it > Some(0))
        });
        self.rows("check");
    }
}
