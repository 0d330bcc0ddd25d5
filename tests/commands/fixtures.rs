//! The data of every release opens. `tests/fixtures` holds data that each release has written.
//!
//! `UPDATE_GOLDEN=1 cargo test --test commands fixtures -- --ignored` writes missing archives.

use std::collections::HashSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::time::Duration;

use quorate::protocol::ProcessId;
use quorate::raft::StateMachine;
use quorate_node::key_value::{self, Map, PROTOCOL, Survivor};
use quorate_node::links::{Condition, Link};
use quorate_node::storage::{self, Identity, LOG_FILE_NAME, Store};
use quorate_node::transport::Roster;
use quorate_test_support::{
    Running, Text, command_of, current_program, eventually, free_address, free_ports, serve_with,
};
use toml::{Table, Value};

use crate::upgrade::{convert, old_program};

/// Each released commit, with the version of its records and its latest store format.
const RELEASES: [(&str, u8, u8); 13] = [
    ("a58f207", 1, 2),
    ("9b648b5", 3, 2),
    ("20210d0", 3, 3),
    ("d242f2b", 3, 4),
    ("eb2cc6d9", 3, 4),
    ("ce0721a3", 3, 4),
    ("e88237df", 3, 4),
    ("753c2fcc", 3, 4),
    ("a4e64bba", 3, 4),
    ("de798319", 3, 4),
    ("5142b860", 3, 4),
    ("8390e480", 3, 4),
    ("d6c4e122", 3, 4),
];

/// The first store format that has a roster.
const ROSTER_FORMAT: u8 = 3;
const ROSTER_FILE: &str = "cluster.members.json";
/// The first store format that has a log file. Its releases also write the [`SIDE_FILES`].
const LOG_FORMAT: u8 = 4;
/// The files that a node keeps beside its store.
const SIDE_FILES: [&str; 3] = ["last-cluster.toml", "last-revoked.txt", "relocation.json"];

/// Raft clusters whose node 0 was replaced: the directory, the size, and whether a snapshot has
/// compacted the change. The members of a cluster of size N are the nodes 1 to N.
const REPLACED: [(&str, u16, bool); 3] = [
    ("replaced-in-log", 1, false),
    ("replaced-in-snapshot", 1, true),
    ("replaced-of-three", 3, true),
];

/// A cluster of a fixture.
struct Sample {
    /// The name of its directory.
    name: &'static str,
    /// The first release that has it.
    since: &'static str,
    /// The flags of `quorate cluster`.
    flags: &'static str,
    /// Commands that write it.
    writes: &'static [&'static str],
    /// Commands that read it, each with its output.
    reads: &'static [(&'static str, &'static str)],
}

const fn ledger(name: &'static str, flags: &'static str) -> Sample {
    Sample {
        name,
        since: "a58f207",
        flags,
        writes: &["deposit alice 100", "transfer alice bob 5"],
        // A further transfer of 30 is committed, and in doubt at the shards.
        reads: &[("balance alice", "65\n"), ("balance bob", "35\n")],
    }
}

const fn registers(name: &'static str, flags: &'static str) -> Sample {
    Sample {
        name,
        since: "9b648b5",
        flags,
        writes: &[
            "write a old --node 0",
            "write b 2 --node 0",
            "write a 1 --node 0",
        ],
        reads: &[("read a --node 0", "1\n"), ("read b --node 1", "2\n")],
    }
}

const KEYS: Sample = Sample {
    name: "raft",
    since: "a58f207",
    flags: "--protocol raft",
    // The long value causes a snapshot. The later commands stay in the log behind it.
    writes: &[
        "put a old",
        "put b 2",
        "put gone 0",
        "put long LONG",
        "put c old",
        "delete long",
        "put a 1",
        "cas c --expected old --new 3",
        "delete gone",
    ],
    reads: &[("range", "a\t1\nb\t2\nc\t3\n")],
};

const SAMPLES: &[Sample] = &[
    KEYS,
    Sample {
        name: "multi-paxos",
        since: "eb2cc6d9",
        flags: "--protocol multi-paxos",
        ..KEYS
    },
    ledger("two-phase-commit", "--protocol two-phase-commit"),
    ledger(
        "three-phase-commit",
        "--protocol three-phase-commit --assume-synchronous",
    ),
    Sample {
        name: "paxos",
        since: "a58f207",
        flags: "--protocol paxos",
        writes: &["write a 1", "write b 2"],
        reads: &[("read a", "1\n"), ("read b", "2\n")],
    },
    registers("primary-backup", "--protocol primary-backup"),
    registers("t-connected", "--protocol t-connected"),
    registers("abd", "--protocol abd"),
    registers("quorum", "--protocol quorum --quorums 2,2"),
    registers("causal", "--protocol causal"),
    registers("crdt-registers", "--protocol crdt"),
    Sample {
        name: "crdt-sets",
        since: "9b648b5",
        flags: "--protocol crdt --objects sets",
        writes: &[
            "add s a --node 0",
            "add s b --node 0",
            "remove s a --node 0",
        ],
        reads: &[("read s --node 1", "b\n")],
    },
    Sample {
        name: "crdt-counters",
        since: "9b648b5",
        flags: "--protocol crdt --objects counters",
        writes: &["count c 5 --node 0", "count c -2 --node 1"],
        reads: &[("read c --node 2", "3\n")],
    },
    Sample {
        name: "checkpoint",
        since: "9b648b5",
        flags: "--protocol abd --nodes 1",
        writes: &["write a 1", "CHECKPOINT", "write b 2"],
        reads: &[("read a", "1\n"), ("read b", "2\n")],
    },
];

fn samples(commit: &str) -> impl Iterator<Item = &'static Sample> {
    let number = |commit| RELEASES.iter().position(|it| it.0 == commit).unwrap();
    (SAMPLES.iter()).filter(move |sample| number(sample.since) <= number(commit))
}

fn archive(commit: &str) -> PathBuf {
    let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/fixtures");
    fixtures.join(format!("{commit}.tar.gz"))
}

fn tar(flags: &str, archive: &Path, directory: &Path, files: &[&str]) {
    let mut tar = Command::new("tar");
    tar.args(flags.split(' '))
        .arg(archive)
        .arg("-C")
        .arg(directory);
    assert!(tar.args(files).status().unwrap().success());
}

/// A cluster's directory, and the version of the program that runs it.
struct Site<'a> {
    program: &'a Path,
    directory: PathBuf,
}

impl Site<'_> {
    fn file(&self) -> PathBuf {
        self.directory.join("cluster.toml")
    }

    fn node(&self, node: u16) -> PathBuf {
        self.directory.join(format!("node-{node}"))
    }

    fn roster(&self) -> Roster {
        let file = fs::read(self.directory.join(ROSTER_FILE)).unwrap();
        let mut contents: serde_json::Value = serde_json::from_slice(&file).unwrap();
        serde_json::from_value(contents["roster"].take()).unwrap()
    }

    fn settings(&self) -> Table {
        fs::read_to_string(self.file()).unwrap().parse().unwrap()
    }

    fn command(&self, line: &str) -> Command {
        let long = "x".repeat(4000);
        let words = line.split(' ').map(|word| word.replace("LONG", &long));
        let mut command = command_of(self.program, words);
        command.arg("--config").arg(self.file());
        command
    }

    fn ask(&self, line: &str) -> Output {
        self.command(line).output().unwrap()
    }

    fn succeeds(&self, line: &str) {
        let output = self.ask(line);
        assert!(output.status.success(), "{line}: {output:?}");
    }

    /// Waits until the reads have their outputs. Some protocols replicate in the background.
    fn reads(&self, sample: &Sample) {
        for (line, expected) in sample.reads {
            eventually(|| self.ask(line).stdout == expected.as_bytes());
        }
    }

    fn run(&self, flags: &str) -> Running {
        let mut command = command_of(self.program, ["cluster", "--directory"]);
        command.arg(&self.directory).args(flags.split_whitespace());
        Running::start_until(command, "Ctrl-C stops")
    }

    /// Like `free_ports`, but skips the site's own ports. Fixtures were written with ports of the
    /// same range, and a new address must not equal that of another member.
    fn new_ports(&self, count: u16) -> u16 {
        let mut recorded = fs::read_to_string(self.file()).unwrap();
        recorded += &fs::read_to_string(self.directory.join(ROSTER_FILE)).unwrap_or_default();
        loop {
            let first = free_ports(count);
            if !(first..first + count).any(|port| recorded.contains(&format!(":{port}\""))) {
                return first;
            }
        }
    }

    fn new_address(&self) -> String {
        format!("127.0.0.1:{}", self.new_ports(1))
    }

    /// Gives the first nodes ports that are free now, in every file that names their addresses.
    fn move_ports(&self) {
        let nodes: Vec<String> = self.settings()["nodes"].clone().try_into().unwrap();
        let first = usize::from(self.new_ports(3));
        let moved = |text: &str| match nodes.iter().position(|node| node == text) {
            Some(node) => format!("127.0.0.1:{}", first + node),
            None => text.to_owned(),
        };
        let side_files = (0..4).flat_map(|node| SIDE_FILES.map(|name| self.node(node).join(name)));
        let files = side_files.chain([self.file(), self.directory.join(ROSTER_FILE)]);
        for file in files.filter(|file| file.exists()) {
            let text = fs::read_to_string(&file).unwrap();
            fs::write(file, Vec::from_iter(text.split('"').map(moved)).join("\"")).unwrap();
        }
    }
}

/// Makes a sample with a released program. Its nodes are killed, not stopped.
async fn write_sample(site: &Site<'_>, sample: &Sample) {
    let flags = format!("{} --room-bytes 0 --port {}", sample.flags, free_ports(3));
    site.run(&flags).stop();
    // The running nodes get a file of their own, so that the fixture has the one that was written.
    let mut settings = site.settings();
    settings["raft"]["snapshot-bytes"] = 2500.into();
    let addresses = settings["nodes"].as_array().unwrap().clone();
    let scratch = tempfile::tempdir().unwrap();
    let (mut nodes, mut links) = (Vec::new(), Vec::new());
    for node in (0..addresses.len()).rev() {
        if node == 0 && sample.name.ends_with("commit") {
            for shard in &mut settings["nodes"].as_array_mut().unwrap()[1..] {
                let link = Link::to(shard.as_str().unwrap().parse().unwrap())
                    .await
                    .unwrap();
                *shard = Value::from(link.address.to_string());
                links.push(link);
            }
        }
        let file = scratch.path().join(node.to_string());
        fs::write(&file, settings.to_string()).unwrap();
        let data = site.directory.join(format!("node-{node}"));
        nodes.push(Running::start(serve_with(site.program, &file, node, &data)));
        nodes.last_mut().unwrap().says("serving");
    }
    for line in sample.writes {
        if *line == "CHECKPOINT" {
            let filler = scratch.path().join("filler");
            fs::write(&filler, vec![0; 1 << 20]).unwrap();
            for _ in 0..66 {
                site.succeeds(&format!("write filler --from {}", filler.display()));
            }
            nodes[0].says("a checkpoint replaces the log");
            continue;
        }
        site.succeeds(line);
        if line.contains("LONG") {
            // A node requests its snapshot with the next command.
            site.succeeds("put b 2");
            for node in &mut nodes {
                node.says("snapshot");
            }
        }
    }
    if links.is_empty() {
        return site.reads(sample);
    }
    eventually(|| site.ask("in-doubt").status.success());
    for link in &links {
        link.set(Condition::Slow(Duration::from_millis(500)));
    }
    site.succeeds("transfer alice bob 30");
    // The coordinator has acknowledged the transfer, and its decision is on the slow links.
    for link in &links {
        link.set(Condition::Cut);
    }
    drop(nodes.pop());
    let in_doubt = String::from_utf8(site.ask("in-doubt").stdout).unwrap();
    in_doubt.assert_contains_all(&["alice", "bob"]);
}

/// Runs the current program on the samples of a release, twice, and restores their backup.
fn open_samples(directory: &Path, commit: &str, version: u8, format: u8) {
    let program = current_program();
    // Before any node has run, and so before any migration.
    for sample in samples(commit).filter(|sample| sample.writes == KEYS.writes) {
        let survivor = Survivor::read(&directory.join(sample.name).join("node-0")).unwrap();
        assert_eq!(survivor.backup.summary.keys, 3);
    }
    for sample in samples(commit) {
        println!("{}", sample.name);
        let directory = directory.join(sample.name);
        let site = Site { program, directory };
        site.move_ports();
        let file = fs::read(site.file()).unwrap();
        // Node 1 keeps its format. Node 2 is converted before its records are migrated.
        for converted in [site.node(2), site.node(0)] {
            if converted.exists() {
                assert_eq!(converted.join(LOG_FILE_NAME).exists(), format >= LOG_FORMAT);
                let (flag, result) = match format >= LOG_FORMAT {
                    true => ("--downgrade", " 4 to 2\n"),
                    false => ("--room-bytes=0", " to 4\n"),
                };
                assert!(convert(&converted, flag).ends_with(result));
            }
            let mut running = site.run("");
            site.reads(sample);
            if sample.writes == KEYS.writes {
                site.succeeds("put a 1");
                site.succeeds("check");
            }
            running.stop();
        }
        assert_eq!(fs::read(site.file()).unwrap(), file);
    }
    if version >= 3 {
        let site = Site {
            program,
            directory: directory.join("restored"),
        };
        let mut restore = command_of(program, ["restore", "--room-bytes", "0", "--port", "0"]);
        restore
            .args(["--no-tls", "--from"])
            .arg(directory.join("raft.backup"));
        assert!(
            restore
                .arg("--directory")
                .arg(&site.directory)
                .status()
                .unwrap()
                .success()
        );
        let _running = site.run("");
        site.reads(&KEYS);
    }
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn the_stores_files_and_backups_of_every_release_open_whole() {
    for (commit, version, format) in RELEASES {
        let directory = tempfile::tempdir().unwrap();
        tar("-xzf", &archive(commit), directory.path(), &[]);
        open_samples(directory.path(), commit, version, format);
    }
}

#[test]
fn the_upgrade_of_a_cluster_with_a_lost_node_is_refused_with_the_way_out() {
    let directory = tempfile::tempdir().unwrap();
    tar("-xzf", &archive("a58f207"), directory.path(), &["./raft"]);
    let (program, directory) = (current_program(), directory.path().join("raft"));
    let site = Site { program, directory };
    site.move_ports();
    fs::remove_dir_all(site.directory.join("node-2")).unwrap();
    let mut cluster = command_of(program, ["cluster", "--directory"]);
    cluster.arg(&site.directory);
    let (status, error) = Running::start(cluster).ends();
    assert_eq!(status.code(), Some(1), "{error}");
    assert!(error.contains("with the old program"), "{error}");
}

/// Runs a one-node cluster whose snapshot and log both have membership changes, and kills it.
fn write_changed_cluster(site: &Site<'_>) {
    site.run("--nodes 1 --room-bytes 0 --port 0").stop();
    let mut settings = site.settings();
    settings["raft"]["snapshot-bytes"] = 20_000.into();
    fs::write(site.file(), settings.to_string()).unwrap();
    let data = site.directory.join("node-0");
    let mut node = Running::start(serve_with(site.program, &site.file(), 0, &data));
    let add_and_cancel = |id| {
        site.succeeds(&format!("member add {} --no-wait", free_address()));
        site.succeeds(&format!("member remove {id}"));
    };
    add_and_cancel(1);
    (0..8).for_each(|_| site.succeeds("put a LONG"));
    site.succeeds("put a 1");
    node.says("a snapshot has replaced the log");
    add_and_cancel(2);
}

#[test]
fn a_store_of_format_3_with_membership_changes_opens_whole() {
    open_changed_cluster("format-3", |_| {});
}

#[test]
fn a_store_of_format_4_with_recycled_segments_opens_whole() {
    let archive = archive("format-4");
    if std::env::var_os("UPDATE_GOLDEN").is_some() && !archive.exists() {
        let program = current_program();
        let source = tempfile::tempdir().unwrap();
        let directory = source.path().to_owned();
        write_changed_cluster(&Site { program, directory });
        let files = ["cluster.toml", "node-0"];
        // The tests change the addresses, which the node would compare with this copy.
        fs::remove_file(source.path().join("node-0/last-cluster.toml")).unwrap();
        tar("--owner=0 --group=0 -czf", &archive, source.path(), &files);
    }
    open_changed_cluster("format-4", |_| {});
}

#[test]
fn a_downgraded_store_with_a_roster_has_format_3_and_opens_whole() {
    open_changed_cluster("format-4", |node| {
        assert!(convert(node, "--downgrade").ends_with("from format 4 to 3\n"));
        assert!(convert(node, "--downgrade").ends_with("already has format 3\n"));
    });
}

/// The fixture has each kind of record: promises, votes, marks of chosen slots, and a snapshot.
#[tokio::test(flavor = "multi_thread")]
async fn the_stores_of_multi_paxos_open_whole() {
    let sample = Sample {
        flags: "--protocol multi-paxos",
        ..KEYS
    };
    let (archive, root) = (archive("multi-paxos-1"), tempfile::tempdir().unwrap());
    let (program, directory) = (current_program(), root.path().to_owned());
    let site = Site { program, directory };
    if std::env::var_os("UPDATE_GOLDEN").is_some() && !archive.exists() {
        write_sample(&site, &sample).await;
        let mut running = site.run("");
        (0..130).for_each(|_| site.succeeds("put b 2"));
        running.stop();
        tar("--owner=0 --group=0 -czf", &archive, root.path(), &["."]);
    }
    tar("-xzf", &archive, root.path(), &[]);
    let identity = Identity {
        cluster: site.settings()["name"].as_str().unwrap().to_owned(),
        node: 0,
        protocol: key_value::MULTI_PAXOS.to_owned(),
    };
    let (store, _) = Store::open_read_only(&site.node(0), &identity).unwrap();
    let records = store
        .read::<key_value::MultiPaxosProtocol>(ProcessId(0))
        .unwrap();
    let kinds = HashSet::<_>::from_iter(records.iter().map(std::mem::discriminant));
    assert_eq!(kinds.len(), 4, "{records:?}");
    drop(store);
    site.move_ports();
    let _running = site.run("");
    site.reads(&sample);
    site.succeeds("put d 4");
    site.succeeds("check");
}

/// Extracts a cluster of [`write_changed_cluster`], prepares its node's directory, and runs it.
fn open_changed_cluster(name: &str, prepare: impl Fn(&Path)) {
    let root = tempfile::tempdir().unwrap();
    let (program, directory) = (current_program(), root.path().to_owned());
    let site = Site { program, directory };
    tar("-xzf", &archive(name), root.path(), &[]);
    prepare(&site.node(0));
    // The address in the log may be taken, so the node listens elsewhere and is then moved there.
    // This client has a copy of the file, beside which the node writes no roster.
    site.move_ports();
    let address = site.settings()["nodes"][0].as_str().unwrap().to_owned();
    let copy = site.directory.join("copy.toml");
    fs::copy(site.file(), &copy).unwrap();
    let mut serve = serve_with(program, &site.file(), 0, &site.directory.join("node-0"));
    serve.args(["--listen", &address]);
    let _node = Running::start(serve);
    let mut moved = command_of(
        program,
        ["member", "set-address", "0", &address, "--config"],
    );
    assert!(moved.arg(copy).output().unwrap().status.success());
    eventually(|| {
        let roster = fs::read_to_string(site.directory.join(ROSTER_FILE));
        roster.is_ok_and(|roster| roster.contains(&address))
    });
    assert_eq!(site.ask("range").stdout, b"a\t1\n");
    let added = site.ask(&format!("member add {} --no-wait", site.new_address()));
    assert!(added.stdout.starts_with(b"node 3 at"), "{added:?}");
}

/// Replaces node 0 of a new Raft cluster, writes before and after the change, and kills the nodes.
fn write_replaced(site: &Site<'_>, size: u16, is_compacted: bool) {
    let mut running = site.run(&format!(
        "--nodes {size} --room-bytes 0 --port {}",
        free_ports(3)
    ));
    site.succeeds("put before 1");
    let address = free_address();
    site.succeeds(&format!(
        "member replace 0 --address {address} --timeout 100"
    ));
    running.says("node 0 was removed");
    running.stop();
    if is_compacted {
        let mut settings = site.settings();
        settings["raft"]["snapshot-bytes"] = 3500.into();
        fs::write(site.file(), settings.to_string()).unwrap();
    }
    let serve = |node: u16| serve_with(site.program, &site.file(), node.into(), &site.node(node));
    let start = || Vec::from_iter((1..=size).map(serve).map(Running::start));
    let mut nodes = start();
    site.succeeds("put after LONG");
    site.succeeds("put after old");
    if is_compacted {
        for node in &mut nodes {
            node.says("a snapshot has replaced the log");
        }
    }
    drop(nodes);
    // A kill may leave a follower without the last write, so repeat it until all have it.
    eventually(|| {
        let nodes = start();
        site.succeeds("put after 2");
        drop(nodes);
        (1..=size).all(|node| has_both_writes(&site.node(node)))
    });
}

/// Whether a stopped node has exactly the data of [`write_replaced`].
fn has_both_writes(node: &Path) -> bool {
    let mut expected = Map::default();
    for (key, value) in [("before", "1"), ("after", "2")] {
        let (key, value) = (key.into(), value.into());
        expected.apply(&key_value::Command::Put { key, value });
    }
    // Opening a store modifies it, so this reads a copy.
    let copy = tempfile::tempdir().unwrap();
    for file in fs::read_dir(node).unwrap().map(Result::unwrap) {
        fs::copy(file.path(), copy.path().join(file.file_name())).unwrap();
    }
    let survivor = Survivor::read(copy.path()).unwrap();
    survivor.is_voter && survivor.backup.summary.hash == expected.pairs_hash()
}

/// Checks the data and the roster of every member in the [`REPLACED`] clusters of a release.
fn open_replaced(root: &Path) {
    for (name, size, _) in REPLACED {
        println!("{name}");
        let (program, directory) = (current_program(), root.join(name));
        let site = Site { program, directory };
        let roster = site.roster();
        let voters = Vec::from_iter(roster.membership.voters.iter().map(|node| node.0));
        assert_eq!(voters, Vec::from_iter(1..=size));
        assert_eq!(
            roster.members[&ProcessId(size)].replaces,
            Some(ProcessId(0))
        );
        for node in voters {
            assert!(has_both_writes(&site.node(node)), "node {node}");
            let identity = Identity {
                cluster: site.settings()["name"].as_str().unwrap().to_owned(),
                node: node.into(),
                protocol: PROTOCOL.to_owned(),
            };
            let (store, _) = Store::open(&site.node(node), &identity).unwrap();
            assert_eq!(Roster::stored(&store).unwrap().as_ref(), Some(&roster));
            let disk = store.incarnation().unwrap();
            assert_eq!(roster.members[&ProcessId(node)].disk, Some(disk));
        }
        // Several members would need their recorded ports, which may be taken.
        if size == 1 {
            serve_sole_member(&site);
        }
    }
}

/// Runs node 1 on a free port, and reads and changes its cluster.
fn serve_sole_member(site: &Site<'_>) {
    let (roster, address) = (site.roster(), site.new_address());
    site.move_ports();
    // The cluster file lists only node 0, so clients find node 1 only through the roster file.
    let file = site.directory.join(ROSTER_FILE);
    let recorded = roster.members[&ProcessId(1)].address.to_string();
    let moved = fs::read_to_string(&file)
        .unwrap()
        .replace(&recorded, &address);
    fs::write(file, moved).unwrap();
    let mut serve = serve_with(site.program, &site.file(), 1, &site.node(1));
    serve.args(["--listen", &address]);
    let _node = Running::start_until(serve, "serving");
    site.succeeds(&format!("member set-address 1 {address}"));
    assert_eq!(site.ask("range").stdout, b"after\t2\nbefore\t1\n");
    let added = site.ask(&format!("member add {} --no-wait", site.new_address()));
    assert!(added.stdout.starts_with(b"node 2 at"), "{added:?}");
}

#[test]
fn the_data_and_rosters_that_releases_wrote_after_a_replacement_open_whole() {
    for (commit, _, format) in RELEASES {
        if format >= ROSTER_FORMAT {
            let directory = tempfile::tempdir().unwrap();
            for (name, ..) in REPLACED {
                tar(
                    "-xzf",
                    &archive(commit),
                    directory.path(),
                    &[&format!("./{name}")],
                );
            }
            open_replaced(directory.path());
        }
    }
}

/// Leaves a node with TLS, a revoked client and a pending relocation.
fn write_relocated(site: &Site<'_>) {
    let mut running = site.run("--nodes 1 --tls --room-bytes 12288 --port 0");
    site.succeeds("put a 1");
    site.succeeds(&format!("member add {} --no-wait", free_address()));
    site.succeeds("member remove 1");
    running.stop();
    let tls = site.directory.join("tls");
    let revoked = tls.join("client-revoked.pem");
    site.succeeds("certificate client revoked --role read");
    site.succeeds(&format!("certificate revoke {}", revoked.display()));
    site.run("").stop();
    let mut settings = site.settings();
    settings["nodes"][0] = free_address().into();
    fs::write(site.file(), settings.to_string()).unwrap();
    let node = site.node(0).display().to_string();
    site.succeeds(&format!("member relocate --node 0 --directory {node}"));
    // Certificates expire, so the tests issue new ones. They need only the revoked key.
    for file in fs::read_dir(tls).unwrap().map(|file| file.unwrap().path()) {
        if file.file_stem() != revoked.file_stem() {
            fs::remove_file(file).unwrap();
        }
    }
}

/// Uses each of the [`SIDE_FILES`] of [`write_relocated`] as the only source of its contents.
fn open_relocated(root: &Path) {
    let site = |name: &str| Site {
        program: current_program(),
        directory: root.join(name),
    };
    let (old, recovered) = (site("relocated"), site("recovered"));
    old.move_ports();
    fs::remove_file(old.directory.join(ROSTER_FILE)).unwrap();

    let hidden = root.join("hidden.toml");
    fs::rename(old.file(), &hidden).unwrap();
    // Without the flag, it would dial the fixture's ports, which this test has not reserved.
    let mut recover = command_of(old.program, ["recover", "--accept-lost-writes", "--from"]);
    recover.arg(old.node(0)).arg("--directory");
    let output = recover.arg(&recovered.directory).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert_eq!(recovered.settings()["room-bytes"], 12288.into());
    assert!(recovered.settings().contains_key("tls"));
    fs::rename(hidden, old.file()).unwrap();

    for line in [
        "authority",
        "node",
        "client admin --role admin",
        "client revoked --role read",
    ] {
        old.succeeds(&format!("certificate {line}"));
    }
    let mut node = Running::start(serve_with(old.program, &old.file(), 0, &old.node(0)));
    node.says("the new addresses are committed");
    assert_eq!(old.ask("get a").stdout, b"1\n");
    let denial = String::from_utf8(old.ask("get a --identity revoked").stderr).unwrap();
    assert!(denial.contains("was revoked"), "{denial}");
}

#[test]
fn the_settings_revocations_and_relocations_that_releases_kept_beside_a_store_apply() {
    for (commit, _, format) in RELEASES {
        if format >= LOG_FORMAT {
            let root = tempfile::tempdir().unwrap();
            tar("-xzf", &archive(commit), root.path(), &["./relocated"]);
            open_relocated(root.path());
        }
    }
}

#[test]
fn the_current_version_of_records_has_a_fixture() {
    let mut releases = RELEASES.iter();
    let release = releases.rfind(|(_, version, _)| *version == storage::VERSION);
    assert!(release.is_some_and(|(commit, ..)| archive(commit).exists()));
}

#[test]
#[ignore = "builds the released programs from git history: .ci/nightly runs it"]
fn data_that_the_released_programs_write_now_opens_whole() {
    for (commit, version, format) in RELEASES {
        // A thread keeps its ports until it ends, and there are too few for all releases.
        let release = std::thread::spawn(move || write_and_open(commit, version, format));
        release.join().unwrap();
    }
}

#[tokio::main(flavor = "multi_thread")]
async fn write_and_open(commit: &'static str, version: u8, format: u8) {
    let updates = std::env::var_os("UPDATE_GOLDEN").is_some();
    if updates && archive(commit).exists() {
        return;
    }
    let (program, root) = (old_program(commit), tempfile::tempdir().unwrap());
    let site = |name: &str| Site {
        program: &program,
        directory: root.path().join(name),
    };
    for sample in samples(commit) {
        println!("{commit} writes {}", sample.name);
        write_sample(&site(sample.name), sample).await;
    }
    if version >= 3 {
        let source = site("source");
        write_sample(&source, &KEYS).await;
        let mut running = source.run("");
        source.succeeds(&format!(
            "backup --to {}",
            root.path().join("raft.backup").display()
        ));
        running.stop();
        fs::remove_dir_all(source.directory).unwrap();
        let client = program.with_file_name("source/examples/client.py");
        fs::copy(client, root.path().join("client.py")).unwrap();
    }
    if format >= ROSTER_FORMAT {
        for (name, size, is_compacted) in REPLACED {
            println!("{commit} writes {name}");
            write_replaced(&site(name), size, is_compacted);
        }
    }
    if format >= LOG_FORMAT {
        write_relocated(&site("relocated"));
    }
    if updates {
        tar(
            "--owner=0 --group=0 -czf",
            &archive(commit),
            root.path(),
            &["."],
        );
    }
    open_samples(root.path(), commit, version, format);
    if format >= ROSTER_FORMAT {
        open_replaced(root.path());
    }
    if format >= LOG_FORMAT {
        open_relocated(root.path());
    }
}
