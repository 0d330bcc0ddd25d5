//! Clusters with `reads = "lease"`.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Instant;

use futures_util::future::join;
use quorate_node::key_value::{Answer, Operation, PROTOCOL, Query, Refusal, Reply};
use quorate_node::links::Condition;
use quorate_node::transport::Calls;
use quorate_test_support::{
    Cluster, PATIENCE, Running, Text, command_of, eventually, fails, free_address, quorate, serve,
    serve_with, succeeds, words,
};
use rustix::process::Signal;

use crate::applications::unpack;
use crate::data_loss::write_file;
use crate::linked::Linked;
use crate::upgrade::old_program;

const LEASE: &str = "reads = \"lease\"";

#[test]
fn a_leader_that_resumes_after_its_successors_write_does_not_read_from_its_old_lease() {
    let mut linked = Linked::new("raft --reads lease");
    linked.start(0..3);
    linked.cluster.does("put key old");
    let leader = linked.leader().node;
    let calls = Calls::new(&linked.cluster.name(), PROTOCOL, linked.addresses.clone());
    let read = async || {
        let get = Operation::Read(Query::Get { key: "key".into() });
        let answer: Result<Answer, Refusal> = calls
            .ask(leader, get, (Instant::now() + PATIENCE).into())
            .await
            .unwrap();
        answer
    };
    let first = linked.runtime.block_on(read());
    assert_eq!(first, Ok(Answer::Replied(Reply::Value(Some("old".into())))));

    let process = &linked.nodes[leader.index()].as_ref().unwrap().child;
    process.signal(Signal::STOP);
    // The successor's messages would depose the leader, whatever its lease does.
    for ((from, to), link) in &linked.links {
        if [*from, *to].contains(&leader.index()) {
            link.set(Condition::Cut);
        }
    }
    linked.cluster.rows("put key new");
    let resume = async {
        tokio::task::yield_now().await;
        process.signal(Signal::CONT);
    };
    let (second, ()) = linked.runtime.block_on(join(read(), resume));
    assert!(second.is_err(), "{second:?}");
}

#[test]
fn a_leader_with_a_lease_reads_without_messages() {
    let mut linked = Linked::new("raft --reads lease");
    linked.start(0..3);
    linked.cluster.does("put key value");
    let client = linked.client();
    // A round would send more than ten bytes to each follower for each read.
    eventually(|| {
        let before = linked.total();
        for _ in 0..500 {
            linked.runtime.block_on(client.get("key".into())).unwrap();
        }
        linked.total() - before < 5000
    });
}

#[test]
fn a_store_refuses_the_other_kind_of_reads_and_a_downgrade() {
    let leased = Cluster::made(&words("--nodes 1 --reads lease"));
    let mut convert = quorate(["convert", "--downgrade", "--directory"]);
    convert.arg(leased.node(0));
    fails(convert, "a node with leases needs a store with a log file");
    leased.edit(LEASE, "");
    fails(leased.serve(0), "reads = lease, not round");

    let usual = Cluster::made(&words("--nodes 1"));
    assert!(
        !fs::read_to_string(usual.file())
            .unwrap()
            .contains("reads = \"round\"")
    );
    usual.edit("[raft]", &format!("[raft]\n{LEASE}"));
    fails(usual.serve(0), "reads = round, not lease");
}

/// A copy of the cluster's file without leases.
fn file_without_leases(cluster: &Cluster) -> PathBuf {
    let file = cluster.data().join("round.toml");
    let text = fs::read_to_string(cluster.file()).unwrap();
    fs::write(&file, text.replace(LEASE, "")).unwrap();
    file
}

#[test]
fn a_new_node_with_the_other_kind_of_reads_is_refused_until_that_is_corrected() {
    let cluster = Cluster::new();
    write_file(&cluster, &cluster.addresses(), &format!("[raft]\n{LEASE}"));
    let files = [
        cluster.file(),
        cluster.file(),
        file_without_leases(&cluster),
    ];
    let mut nodes = [0, 1, 2].map(|node| {
        let mut command = serve(&files[node], node, &cluster.node(node));
        command.arg("--new");
        Running::start(command)
    });
    nodes[2].says("it has reads = lease, but node 2 has reads = round");
    cluster.rows("put key value");
    nodes[2].stop();
    let _corrected = cluster.start(2);
    cluster.converges();
}

#[test]
fn only_raft_has_leases_and_primary_backup_keeps_its_flag() {
    for (flags, cause) in [
        (
            "--protocol multi-paxos --reads lease",
            "--reads lease applies to raft",
        ),
        ("--protocol primary-backup --reads lease", "applies to raft"),
        ("--reads any", "--reads any applies to primary-backup"),
    ] {
        let mut command = Cluster::new().command();
        command.args(words(flags));
        fails(command, cause);
    }
    let cluster = Cluster::new();
    let settings = format!("protocol = 'multi-paxos'\n[raft]\n{LEASE}");
    write_file(&cluster, &cluster.addresses(), &settings);
    fails(cluster.serve(0), "multi-paxos has no leases");
}

#[test]
fn a_restore_keeps_or_changes_the_kind_of_reads() {
    let (cluster, _running) = Cluster::running(&words("--nodes 1 --reads lease"));
    cluster.does("put key value");
    let backup = cluster.path("backup");
    cluster.does(&format!("backup --to {}", backup.display()));
    for (flags, has_leases) in [
        ("--nodes 1", true),
        ("--nodes 1 --reads round", false),
        ("--nodes 1 --protocol multi-paxos", false),
    ] {
        let restored = Cluster::new();
        let mut restore = quorate(words(&format!("restore --port 0 {flags}")));
        restore
            .arg("--from")
            .arg(&backup)
            .arg("--config")
            .arg(cluster.file());
        succeeds(restore.arg("--directory").arg(restored.data()));
        let file = fs::read_to_string(restored.file()).unwrap();
        assert_eq!(file.contains(LEASE), has_leases, "{flags}");
        let _node = restored.start(0);
        assert_eq!(restored.does("get key"), "value\n");
    }
}

#[test]
fn a_store_of_format_5_opens_whole_and_keeps_its_leases() {
    let fixture = unpack("format-5");
    let (file, node) = (
        fixture.path().join("cluster.toml"),
        fixture.path().join("node-0"),
    );
    let mut settings: toml::Table = fs::read_to_string(&file).unwrap().parse().unwrap();
    settings["nodes"][0] = free_address().into();
    fs::write(&file, settings.to_string().replace(LEASE, "")).unwrap();
    fails(serve(&file, 0, &node), "reads = lease, not round");
    fs::write(&file, settings.to_string()).unwrap();
    let _node = Running::start_until(serve(&file, 0, &node), "serving");
    let range = succeeds(quorate(["range", "--config"]).arg(file));
    assert_eq!(range, "a\t1\nb\t2\n");
}

#[test]
#[ignore = "builds the released program from git history: .ci/nightly runs it"]
fn d6c4e122_refuses_the_stores_of_a_cluster_with_leases_and_cannot_join_it() {
    let old = old_program("d6c4e122");
    let serve_old =
        |file: &Path, cluster: &Cluster, node| serve_with(&old, file, node, &cluster.node(node));
    let cluster = Cluster::made(&words("--nodes 1 --reads lease"));
    let file = file_without_leases(&cluster);
    fails(serve_old(&cluster.file(), &cluster, 0), "reads");
    fails(serve_old(&file, &cluster, 0), "the store has format 5");

    let _leader = cluster.start(0);
    cluster.rows(&format!("member add {} --no-wait", free_address()));
    let mut join = serve_old(&file, &cluster, 1);
    join.arg("--join");
    Running::start(join).says("reads = round");
    cluster.rows("put key value");
    cluster.does("member list").assert_contains("learner");
    // Its clients still work.
    let mut get = command_of(&old, ["get", "key", "--config"]);
    assert_eq!(succeeds(get.arg(file)), "value\n");
}
