//! Readers' views. The tests in this file run ranges and backups whose output is not read.

use std::fs;
use std::io::Read;
use std::process::{Command, ExitStatus};

use quorate::protocol::ProcessId;
use quorate_node::key_value::{Answer, Backup, Operation, PROTOCOL, Refusal, ViewId};
use quorate_node::transport::Calls;
use quorate_test_support::{Cluster, PATIENCE, Running, Text};
use tokio::time::Instant;

mod crowds;
mod simulated;
mod upgrade;

/// Writes three pages. The last key is `z`.
fn fill(cluster: &Cluster) {
    let value = cluster.path("value");
    fs::write(&value, vec![b'x'; 600_000]).unwrap();
    for key in ["b", "c", "d", "e", "z"] {
        cluster.prints(0, ["put", key, "--from", value.to_str().unwrap()]);
    }
}

fn keys(range: &[u8]) -> Vec<&str> {
    let lines = str::from_utf8(range).unwrap().lines();
    lines.map(|line| line.split('\t').next().unwrap()).collect()
}

/// A command that has fetched its first page, and waits for room in its standard output.
struct Stalled {
    running: Running,
    output: Vec<u8>,
}

impl Stalled {
    fn start(command: Command) -> Self {
        let (mut running, mut output) = (Running::start_piped(command), vec![0; 1000]);
        let pipe = running.child.stdout.as_mut().unwrap();
        pipe.read_exact(&mut output).unwrap();
        Self { running, output }
    }

    /// Returns the exit status, standard output and standard error.
    fn resume(mut self) -> (ExitStatus, Vec<u8>, String) {
        let pipe = self.running.child.stdout.as_mut().unwrap();
        pipe.read_to_end(&mut self.output).unwrap();
        let (status, error) = self.running.ends();
        (status, self.output, error)
    }
}

#[test]
fn all_pages_of_a_range_show_one_moment() {
    for protocol in ["raft", "multi-paxos"] {
        let (cluster, _running) = Cluster::running(&["--protocol", protocol]);
        fill(&cluster);
        let range = Stalled::start(cluster.client("range"));
        cluster.does("put a new");
        cluster.does("delete z");
        let (status, output, error) = range.resume();
        assert!(status.success(), "{error}");
        assert_eq!(keys(&output), ["b", "c", "d", "e", "z"], "{protocol}");
    }
}

#[test]
fn a_range_fails_if_its_moment_is_lost_with_its_leader() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let mut node = cluster.start(0);
    fill(&cluster);
    let range = Stalled::start(cluster.client("range"));
    node.kill();
    let _node = cluster.start(0);
    let (status, output, error) = range.resume();
    assert_eq!((status.code(), keys(&output)), (Some(4), vec!["b", "c"]));
    error.assert_contains("the range is incomplete");
    error.assert_contains("has restarted");
}

#[test]
fn a_second_backup_does_not_evict_a_stalled_one() {
    let (cluster, _running) = Cluster::running(&["--nodes", "1"]);
    fill(&cluster);
    let first = Stalled::start(cluster.client("backup --to -"));
    cluster.does("delete z");
    let second = Stalled::start(cluster.client("backup --to -"));
    for (backup, keys) in [(second, 4), (first, 5)] {
        let (status, file, error) = backup.resume();
        assert!(status.success(), "{error}");
        assert_eq!(Backup::read(&mut &file[..]).unwrap().summary.keys, keys);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_command_releases_its_view_at_its_limit_and_after_an_error() {
    let (cluster, _running) = Cluster::running(&["--nodes", "1"]);
    fill(&cluster);
    let calls =
        Calls::<Result<Answer, Refusal>>::new(&cluster.name(), PROTOCOL, cluster.addresses());
    let begin = async |backup| {
        let begin = Operation::BeginBackup { backup };
        let begun = calls.ask(ProcessId(0), begin, Instant::now() + PATIENCE);
        begun.await.unwrap().map(drop)
    };
    let release = async |backup| {
        let release = Operation::ReleaseView(ViewId::Backup(backup));
        let released = calls.ask(ProcessId(0), release, Instant::now() + PATIENCE);
        assert_eq!(released.await.unwrap(), Ok(Answer::Released));
    };
    // Leave one view for the commands.
    for backup in 0..3 {
        begin(backup).await.unwrap();
    }
    for line in ["range", "backup --to -"] {
        let mut command = Stalled::start(cluster.client(line));
        assert_eq!(begin(3).await, Err(Refusal::Full), "{line}");
        drop(command.running.child.stdout.take());
        let (_, error) = command.running.ends();
        error.assert_contains("cannot write to standard output");
        assert_eq!(begin(3).await, Ok(()), "{line}");
        release(3).await;
    }
    let limited = cluster.does("range --limit 3");
    assert_eq!(keys(limited.as_bytes()), ["b", "c", "d"]);
    assert_eq!(begin(3).await, Ok(()));
}
