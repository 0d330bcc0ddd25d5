//! Revocations, which running nodes notice by themselves and never forget.

use std::fs::{self, File};
use std::path::PathBuf;
use std::process::Command;

use quorate::protocol::ProcessId;
use quorate_node::tls::{Files, Tls, revoke};
use quorate_node::transport::Speaker;
use quorate_test_support::{Cluster, PATIENCE, Running, eventually, fails, serve, status_and_text};
use rustix::process::Signal;

use super::lifecycle::{assert_all_written, reload};
use super::{DENIED, Secured, until_closed};
use crate::load::Writers;

/// What a node logs when a changed list has made it load its certificate.
const LOADED: &str = "the revocation list has changed";

/// A stopped cluster of one node, with these clients.
fn with_clients(names: &[&str]) -> Cluster {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    for name in names {
        cluster.does(&format!("certificate client {name} --role write"));
    }
    cluster
}

fn list(cluster: &Cluster) -> PathBuf {
    cluster.tls_file("revoked.txt")
}

fn copy(cluster: &Cluster) -> PathBuf {
    cluster.node(0).join("last-revoked.txt")
}

fn await_copied(cluster: &Cluster, keys: usize) {
    eventually(|| fs::read_to_string(copy(cluster)).is_ok_and(|it| it.lines().count() == keys));
}

/// Waits until the node refuses a client's key.
#[track_caller]
fn await_revoked(cluster: &Cluster, name: &str) {
    let status = || cluster.ask(["get", "key", "--identity", name]).status;
    eventually(|| status().code() == Some(DENIED));
    assert_revoked(cluster, name);
}

#[track_caller]
fn assert_revoked(cluster: &Cluster, name: &str) {
    let denial = cluster.denies(&format!("put key value --identity {name}"));
    assert!(denial.contains("was revoked"), "{denial}");
}

/// Issues a new key for a node. Its previous certificate becomes `old-ID.pem`.
fn issue_new_key(cluster: &Cluster, node: usize) {
    let [current, old] = ["node", "old"].map(|it| cluster.tls_file(&format!("{it}-{node}.pem")));
    fs::rename(current, old).unwrap();
    cluster.does(&format!("certificate node {node}"));
}

#[tokio::test]
async fn a_revocation_closes_open_connections_without_a_signal() {
    let cluster = with_clients(&["alice"]);
    cluster.does("certificate node 1");
    cluster.lend_certificate(1);
    let _node = cluster.start(0);
    for (name, speaker) in [
        ("alice", Speaker::Client),
        ("node-1", Speaker::Node(ProcessId(1))),
    ] {
        let tls = cluster.credentials_of(name);
        let mut connection = cluster.dial(speaker, Some(&tls)).await.unwrap();
        cluster.revoke(&format!("client-{name}"));
        until_closed(&mut connection).await;
        assert_revoked(&cluster, name);
    }
    cluster.does("put key value");
}

#[test]
fn an_emptied_older_missing_or_replaced_list_readmits_no_key() {
    let cluster = with_clients(&["alice", "bob"]);
    cluster.revoke("client-alice");
    let older = fs::read_to_string(list(&cluster)).unwrap();
    cluster.revoke("client-bob");
    let complete = fs::read_to_string(list(&cluster)).unwrap();
    let replaced = format!("# list {:032}\n{:064}\n", 1, 2);
    let mut node = cluster.start(0);
    for text in [Some(""), Some(&older), None, Some(&replaced)] {
        fs::write(list(&cluster), &complete).unwrap();
        reload(&mut node);
        match text {
            Some(text) => fs::write(list(&cluster), text).unwrap(),
            None => fs::remove_file(list(&cluster)).unwrap(),
        }
        reload(&mut node);
        assert_revoked(&cluster, "alice");
        assert_revoked(&cluster, "bob");
        // The first start must leave the copy intact for the second.
        for _ in 0..2 {
            node.kill();
            node = cluster.start(0);
        }
        assert_revoked(&cluster, "alice");
        assert_revoked(&cluster, "bob");
    }

    // The advice of the manual: complete the list, and issue a new key.
    let kept = fs::read_to_string(copy(&cluster)).unwrap();
    fs::write(list(&cluster), replaced + &kept).unwrap();
    cluster.does("certificate client bob --role write");
    cluster.does("put key value --identity bob");
}

#[test]
fn a_damaged_copy_stops_a_start_although_the_list_is_there() {
    let cluster = with_clients(&["alice"]);
    cluster.revoke("client-alice");
    fs::write(copy(&cluster), "damaged").unwrap();
    fails(cluster.serve(0), "last-revoked.txt: line 1");
    assert_eq!(fs::read(copy(&cluster)).unwrap(), b"damaged");
    fs::copy(list(&cluster), copy(&cluster)).unwrap();
    let _node = cluster.start(0);
    assert_revoked(&cluster, "alice");
}

#[test]
fn a_failed_start_writes_no_copy_of_the_revocation_list() {
    let cluster = Cluster::made(&["--tls", "--nodes", "2"]);
    cluster.revoke("client-admin");
    let (missing, foreign) = (cluster.node(7), cluster.node(1));
    fails(serve(&cluster.file(), 0, &missing), "has no store");
    assert!(!missing.exists());
    fails(serve(&cluster.file(), 0, &foreign), "belongs to node 1");
    assert!(!foreign.join("last-revoked.txt").exists());
}

#[tokio::test]
async fn the_whole_lines_of_a_half_copied_list_from_windows_take_effect() {
    let cluster = with_clients(&["alice", "bob"]);
    cluster.revoke("client-alice");
    cluster.revoke("client-bob");
    let text = fs::read_to_string(list(&cluster)).unwrap();
    let text = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    fs::remove_file(list(&cluster)).unwrap();
    let mut node = cluster.start(0);
    // Clients do not start with a malformed list either.
    let [alice, bob] = ["alice", "bob"].map(|name| cluster.credentials_of(name));
    let within_last_hash = text.rfind(" #").unwrap() - 10;
    fs::write(list(&cluster), &text[..within_last_hash]).unwrap();
    node.says("revoked.txt: line 2 is not");
    let refusal = cluster
        .dial(Speaker::Client, Some(&alice))
        .await
        .unwrap_err();
    assert!(refusal.to_string().contains("was revoked"), "{refusal}");
    cluster.dial(Speaker::Client, Some(&bob)).await.unwrap();
    fs::write(list(&cluster), text).unwrap();
    await_revoked(&cluster, "bob");
}

#[test]
fn a_problem_that_lasts_is_logged_once() {
    let cluster = with_clients(&["alice", "bob", "carol"]);
    cluster.revoke("client-alice");
    drop(cluster.start(0));
    fs::remove_file(list(&cluster)).unwrap();
    let mut node = Running::start(cluster.serve(0));
    assert!(node.says("revoked.txt lacks 1 of").contains("ERROR"));
    // The node has finished one look at the list when it notices the next change.
    for name in ["bob", "carol"] {
        cluster.revoke(&format!("client-{name}"));
        await_revoked(&cluster, name);
    }
    let log = node.stop();
    assert!(!log.contains("lacks"), "{log}");
}

#[test]
fn a_revocation_applies_while_the_copy_cannot_be_written_and_is_copied_later() {
    let cluster = with_clients(&["alice"]);
    let mut node = cluster.start(0);
    let obstacle = copy(&cluster).with_added_extension("unfinished");
    fs::create_dir(&obstacle).unwrap();
    cluster.revoke("client-alice");
    node.says("the copy of the revocation list is out of date");
    assert_revoked(&cluster, "alice");
    fs::remove_file(list(&cluster)).unwrap();
    fs::remove_dir(obstacle).unwrap();
    await_copied(&cluster, 1);
    node.kill();
    let _node = cluster.start(0);
    assert_revoked(&cluster, "alice");
}

#[test]
fn revocations_apply_while_a_write_of_the_copy_hangs() {
    let cluster = with_clients(&["alice", "bob"]);
    let _node = cluster.start(0);
    let directory = File::open(cluster.node(0)).unwrap();
    directory.lock().unwrap();
    for name in ["alice", "bob"] {
        cluster.revoke(&format!("client-{name}"));
        await_revoked(&cluster, name);
    }
    assert!(!copy(&cluster).exists());
    directory.unlock().unwrap();
    await_copied(&cluster, 2);
}

#[test]
fn an_unusable_certificate_blocks_no_revocation() {
    let cluster = with_clients(&["alice", "bob"]);
    let mut node = cluster.start(0);
    fs::write(cluster.tls_file("node-0.pem"), "").unwrap();
    cluster.revoke("client-alice");
    let error = node.says("kept the previous certificates");
    assert!(error.contains("node-0.pem"), "{error}");
    assert_revoked(&cluster, "alice");
    cluster.revoke("client-bob");
    node.child.signal(Signal::HUP);
    node.says("the reload is incomplete");
    assert_revoked(&cluster, "bob");
    await_copied(&cluster, 2);
    cluster.does("put key value");
}

#[test]
fn a_changed_list_makes_a_node_load_its_new_key_whichever_arrives_first() {
    let cluster = with_clients(&[]);
    let mut node = cluster.start(0);
    issue_new_key(&cluster, 0);
    cluster.revoke("old-0");
    node.says(LOADED);
    cluster.does("put key value");

    cluster.revoke("node-0");
    node.says("node 0 needs a new key");
    cluster.does("certificate node 0 --days 2");
    node.says("certificate expires soon");
    cluster.does("put key value");
}

#[test]
fn the_keys_of_all_nodes_are_changed_while_clients_write() {
    let cluster = Cluster::made(&["--tls"]);
    let mut nodes = cluster.serve_all();
    cluster.does("check --timeout 100");
    let admin = cluster.credentials_of("admin");
    let writers = Writers::of(cluster.client_with(Some(admin.clone())));
    for id in 0..3 {
        issue_new_key(&cluster, id);
        reload(&mut nodes[id]);
        cluster.revoke(&format!("old-{id}"));
        admin.reload().unwrap();
        for node in &mut nodes {
            node.says(LOADED);
        }
        cluster.does("put key value --timeout 100");
    }
    assert_all_written(&cluster, &writers.finish());
    cluster.does("check --timeout 100");
}

#[test]
fn revoke_says_that_other_machines_need_the_list() {
    let output = with_clients(&[]).revoke("client-admin");
    assert!(output.contains("Other machines need this file"), "{output}");
}

#[tokio::test]
async fn a_running_client_notices_that_its_own_list_revokes_a_node() {
    let cluster = with_clients(&[]);
    let _node = cluster.start(0);
    let own = directory_of_client(&cluster);
    let tls = Tls::for_client(Files::of_client(&own, "admin"), &cluster.name()).unwrap();
    let client = cluster.client_with(Some(tls));
    client.get("key".into()).await.unwrap();
    revoke(&cluster.tls_file("node-0.pem"), &own.join("revoked.txt")).unwrap();
    let is_refused = async || {
        let got = client.get("key".into()).await;
        got.is_err_and(|error| error.why().contains("was revoked"))
    };
    let refused = tokio::time::timeout(PATIENCE / 4, async { while !is_refused().await {} });
    refused.await.expect("the client still uses the node");
}

/// Copies the files of the client `admin` to a directory that no node reads.
fn directory_of_client(cluster: &Cluster) -> PathBuf {
    let own = cluster.path("tls");
    fs::create_dir(&own).unwrap();
    for name in ["ca.pem", "client-admin.pem", "client-admin.key"] {
        fs::copy(cluster.tls_file(name), own.join(name)).unwrap();
    }
    own
}

#[test]
#[ignore = "needs Python: .ci/run runs it"]
fn the_python_client_sends_nothing_to_a_node_that_its_own_list_revokes() {
    let (cluster, _running) = Cluster::secured("");
    cluster.elect(0);
    let list = directory_of_client(&cluster).join("revoked.txt");
    fs::copy(cluster.file(), cluster.path("cluster.toml")).unwrap();
    let put = |value| {
        let mut command = Command::new("python3");
        command.arg(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../../examples/client.py"
        ));
        command.env("QUORATE_CONFIG", cluster.path("cluster.toml"));
        status_and_text(command.args(["put", "key", value]))
    };
    revoke(&cluster.tls_file("client-admin.pem"), &list).unwrap();
    assert_eq!(put("before"), (0, String::new()));
    revoke(&cluster.tls_file("node-0.pem"), &list).unwrap();
    let clean = fs::read_to_string(&list).unwrap();
    let edited = format!("\u{feff}{}", clean.to_uppercase().replace('\n', "\r\n"));
    let utf16 = Vec::from_iter(edited.encode_utf16().flat_map(u16::to_le_bytes));
    for bytes in [clean.as_bytes(), edited.as_bytes(), &utf16] {
        fs::write(&list, bytes).unwrap();
        let (status, text) = put("secret");
        assert!(status == DENIED && text.contains("was revoked"), "{text}");
    }
    fs::write(&list, &clean[1..]).unwrap();
    let (status, text) = put("secret");
    assert!(status == 1 && text.contains("line 1 is not"), "{text}");
    assert_eq!(cluster.does("get key"), "before\n");
}
