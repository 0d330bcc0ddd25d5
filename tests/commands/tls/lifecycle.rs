//! Migration from plain text, renewal, revocation and expiry, while nodes run.

use std::collections::HashSet;
use std::fs;
use std::time::{Duration, SystemTime};

use quorate::protocol::ProcessId;
use quorate::raft::ClientId;
use quorate_node::key_value::{Answer, Operation};
use quorate_node::transport::Speaker;
use quorate_test_support::{Cluster, PATIENCE, Running, fails, free_address, serve};
use rustix::process::Signal;
use tokio::time::Instant;

use super::{Secured, TestAuthority, until_closed};
use crate::load::Writers;

fn reload(node: &mut Running) {
    node.child.signal(Signal::HUP);
    node.says("reloaded the certificates");
}

#[track_caller]
fn assert_all_written(cluster: &Cluster, keys: &[String]) {
    let range = cluster.does("range --timeout 100");
    let stored = HashSet::<_>::from_iter(range.split_whitespace());
    assert!(!keys.is_empty() && keys.iter().all(|key| stored.contains(key.as_str())));
}

#[test]
fn a_plain_cluster_moves_to_tls_one_node_at_a_time_while_clients_write() {
    let cluster = Cluster::made(&[]);
    let mut nodes = cluster.serve_all();
    for command in ["authority", "node", "client admin --role admin"] {
        cluster.does(&format!("certificate {command}"));
    }
    let plain = fs::read_to_string(cluster.file()).unwrap();
    for mode in ["accept", "prefer", "require"] {
        fs::write(cluster.file(), format!("{plain}\n[tls]\nmode = '{mode}'\n")).unwrap();
        // Clients may change to TLS at any time between the first step and the last.
        let tls = (mode == "require").then(|| cluster.credentials_of("admin"));
        let writers = Writers::of(cluster.client_with(tls.clone()));
        for (id, node) in nodes.iter_mut().enumerate() {
            node.stop();
            *node = cluster.start(id);
            Writers::of(cluster.client_with(tls.clone())).finish();
        }
        assert_all_written(&cluster, &writers.finish());
    }
    cluster.does("check --timeout 100");
    fs::write(cluster.file(), plain).unwrap();
    assert!(cluster.denies("get key").contains("requires TLS"));
}

#[test]
fn the_authority_is_replaced_by_reloads_while_clients_write() {
    let (cluster, mut running) = Cluster::secured("");
    // The cluster serves as soon as a majority does.
    cluster.does("check --timeout 100");
    let admin = cluster.credentials_of("admin");
    cluster.does("certificate client old --role admin");
    let writers = Writers::of(cluster.client_with(Some(admin.clone())));
    let mut reload_all = || {
        admin.reload().unwrap();
        running.child.signal(Signal::HUP);
        (0..3).for_each(|_| drop(running.says("reloaded the certificates")));
    };
    let old = fs::read_to_string(cluster.tls_file("ca.pem")).unwrap();
    fs::remove_file(cluster.tls_file("ca.key")).unwrap();
    cluster.does("certificate authority");
    reload_all();
    cluster.does("certificate node");
    cluster.does("certificate client admin --role admin");
    reload_all();
    cluster.does("put key value --identity old");
    let both = fs::read_to_string(cluster.tls_file("ca.pem")).unwrap();
    fs::write(cluster.tls_file("ca.pem"), both.strip_prefix(&old).unwrap()).unwrap();
    reload_all();
    assert!(
        cluster
            .denies("get key --identity old")
            .contains("unknown authority")
    );
    cluster.does("put key other --timeout 100");
    assert_all_written(&cluster, &writers.finish());
    cluster.does("check --timeout 100");
}

#[tokio::test]
async fn a_reload_closes_the_connections_that_it_invalidates_and_keeps_the_others() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let own = fs::read(cluster.tls_file("ca.pem")).unwrap();
    TestAuthority::trusted_by(&cluster).issue(&cluster, "client-guest", |_| {});
    cluster.does("certificate client alice --role write");
    cluster.does("certificate node 1");
    cluster.lend_certificate(1);
    let mut node = cluster.start(0);
    let mut connections = Vec::new();
    for (name, speaker) in [
        ("guest", Speaker::Client),
        ("alice", Speaker::Client),
        ("node-1", Speaker::Node(ProcessId(1))),
    ] {
        connections.push(
            cluster
                .dial(speaker, Some(&cluster.credentials_of(name)))
                .await
                .unwrap(),
        );
    }
    let admin = cluster.calls_with(Some(cluster.credentials_of("admin")));
    let status = async || {
        admin
            .ask(ProcessId(0), Operation::Status, Instant::now() + PATIENCE)
            .await
    };
    status().await.unwrap().unwrap();
    // A renewal keeps the key, so the revocation also covers the earlier certificate.
    cluster.does("certificate client alice --role write");
    for name in ["client-alice.pem", "node-1.pem"] {
        cluster.prints(
            0,
            [
                "certificate",
                "revoke",
                cluster.tls_file(name).to_str().unwrap(),
            ],
        );
    }
    fs::write(cluster.tls_file("ca.pem"), own).unwrap();
    reload(&mut node);
    for connection in &mut connections {
        until_closed(connection).await;
    }
    status().await.unwrap().unwrap();
    assert!(
        cluster
            .denies("get key --identity alice")
            .contains("was revoked")
    );
    cluster.does("certificate client alice --role write");
    cluster.does("put key value --identity alice");
}

#[test]
fn a_reload_without_the_revocation_list_readmits_no_key() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let [admin, list] = ["client-admin.pem", "revoked.txt"].map(|name| cluster.tls_file(name));
    cluster.prints(0, ["certificate", "revoke", admin.to_str().unwrap()]);
    let mut node = cluster.start(0);
    assert!(cluster.denies("get key").contains("was revoked"));
    fs::remove_file(&list).unwrap();
    node.child.signal(Signal::HUP);
    node.says("revoked.txt: the file has disappeared");
    node.says("reloaded the certificates");
    assert!(cluster.denies("get key").contains("was revoked"));
    fs::write(list, "").unwrap();
    reload(&mut node);
    cluster.does("put key value");
}

#[test]
fn a_list_that_was_started_after_the_loss_of_another_readmits_no_key() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let list = cluster.tls_file("revoked.txt");
    let revoke = |name: &str| {
        cluster.does(&format!("certificate client {name} --role write"));
        let file = cluster.tls_file(&format!("client-{name}.pem"));
        cluster.prints(0, ["certificate", "revoke", file.to_str().unwrap()]);
    };
    let both_are_denied = || {
        for name in ["alice", "bob"] {
            let denial = cluster.denies(&format!("put key value --identity {name}"));
            assert!(denial.contains("was revoked"), "{denial}");
        }
    };
    revoke("alice");
    let mut node = cluster.start(0);
    let lost = fs::read_to_string(&list).unwrap();
    fs::remove_file(&list).unwrap();
    revoke("bob");
    for _ in 0..2 {
        reload(&mut node);
        both_are_denied();
    }
    drop(node);
    node = Running::start(cluster.serve(0));
    node.says("the list was started again");
    node.says("serving");
    both_are_denied();

    // The return of the lost list does not readmit the later key either.
    let new = fs::read_to_string(&list).unwrap();
    fs::write(&list, lost).unwrap();
    reload(&mut node);
    both_are_denied();

    // Once the list is complete, deleting a line readmits its key.
    let kept = fs::read_to_string(cluster.node(0).join("last-revoked.txt")).unwrap();
    fs::write(&list, new.clone() + &kept).unwrap();
    reload(&mut node);
    drop(node);
    fs::write(&list, new).unwrap();
    let _node = cluster.start(0);
    cluster.does("put key value --identity alice");
}

#[test]
fn a_restart_without_the_revocation_list_readmits_no_key() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let [admin, list] = ["client-admin.pem", "revoked.txt"].map(|name| cluster.tls_file(name));
    let mut node = cluster.start(0);
    cluster.prints(0, ["certificate", "revoke", admin.to_str().unwrap()]);
    reload(&mut node);
    fs::remove_file(&list).unwrap();
    drop(node);
    node = cluster.start(0);
    assert!(cluster.denies("put key value").contains("was revoked"));
    drop(node);
    node = Running::start(cluster.serve(0));
    assert!(node.says("the file has disappeared").contains("ERROR"));
    node.says("serving");
    reload(&mut node);
    assert!(cluster.denies("put key value").contains("was revoked"));

    fs::write(&list, "").unwrap();
    node.child.signal(Signal::HUP);
    assert!(node.says("readmitted").contains("WARN"));
    node.says("reloaded the certificates");
    fs::remove_file(&list).unwrap();
    drop(node);
    node = cluster.start(0);
    cluster.does("put key value");

    drop(node);
    fs::write(cluster.node(0).join("last-revoked.txt"), "damaged").unwrap();
    fails(cluster.serve(0), "last-revoked.txt: line 1");
    fs::write(&list, "").unwrap();
    cluster.start(0);
}

#[test]
fn a_failed_start_writes_no_copy_of_the_revocation_list() {
    let cluster = Cluster::made(&["--tls", "--nodes", "2"]);
    let admin = cluster.tls_file("client-admin.pem");
    cluster.prints(0, ["certificate", "revoke", admin.to_str().unwrap()]);
    let (missing, foreign) = (cluster.node(7), cluster.node(1));
    fails(serve(&cluster.file(), 0, &missing), "has no store");
    assert!(!missing.exists());
    fails(serve(&cluster.file(), 0, &foreign), "belongs to node 1");
    assert!(!foreign.join("last-revoked.txt").exists());
}

#[test]
fn a_failed_reload_keeps_the_previous_certificates() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let mut node = cluster.start(0);
    fs::write(cluster.tls_file("node-0.pem"), "").unwrap();
    node.child.signal(Signal::HUP);
    assert!(
        node.says("kept the previous certificates")
            .contains("node-0.pem")
    );
    cluster.does("put key value");
}

/// Checks that a connection ends with its certificate. `amend` receives the certificate's expiry.
async fn ends_at_expiry(amend: impl Fn(&Cluster, SystemTime)) {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let authority = TestAuthority::trusted_by(&cluster);
    let _node = cluster.start(0);
    // On a busy machine, the certificate may expire before the handshake.
    for seconds in [1, 10, 60] {
        let end = SystemTime::now() + Duration::from_secs(seconds);
        authority.issue(&cluster, "client-brief", |it| it.not_after = end.into());
        amend(&cluster, end);
        let tls = cluster.credentials_of("brief");
        if let Ok(mut connection) = cluster.dial(Speaker::Client, Some(&tls)).await {
            until_closed(&mut connection).await;
            assert!(
                cluster
                    .denies("get key --identity brief")
                    .contains("has expired")
            );
            return;
        }
    }
    panic!("no certificate was accepted");
}

#[tokio::test]
async fn a_connection_ends_when_its_certificate_expires() {
    ends_at_expiry(|_, _| ()).await;
}

/// Appends a certificate that no path to an authority needs.
fn append_spare(cluster: &Cluster, stem: &str, end: SystemTime) {
    TestAuthority::new("spare").issue(cluster, "spare", |it| it.not_after = end.into());
    let files = [stem, "spare"].map(|stem| cluster.tls_file(&format!("{stem}.pem")));
    let chain = files.each_ref().map(|it| fs::read_to_string(it).unwrap());
    fs::write(&files[0], chain.concat()).unwrap();
}

#[tokio::test]
async fn a_spare_certificate_that_expires_earlier_does_not_keep_a_connection_open() {
    ends_at_expiry(|cluster, end| {
        append_spare(cluster, "client-brief", SystemTime::UNIX_EPOCH);
        append_spare(cluster, "client-brief", end - Duration::from_secs(1));
    })
    .await;
}

#[test]
fn a_spare_expired_certificate_causes_no_warning() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    for stem in ["node-0", "client-admin"] {
        append_spare(&cluster, stem, SystemTime::UNIX_EPOCH);
    }
    let _node = cluster.start(0);
    cluster.does("put key value");
    assert_eq!(String::from_utf8_lossy(&cluster.ask(["status"]).stderr), "");
}

#[test]
fn the_status_the_log_and_a_metric_warn_before_a_certificate_expires() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let mut node = cluster.start(0);
    let warnings = || String::from_utf8(cluster.ask(["status"]).stderr).unwrap();
    let days_left = || {
        let metrics = cluster.prometheus_at(1, "/metrics");
        let name = "quorate_certificate_expiry_timestamp_seconds ";
        let value = metrics.lines().find_map(|line| line.strip_prefix(name));
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs_f64();
        ((value.unwrap().parse::<f64>().unwrap() - now) / 86_400.0).round()
    };
    assert_eq!((warnings(), days_left()), (String::new(), 365.0));
    cluster.does("certificate node --days 29");
    cluster.does("certificate client admin --role admin --days 2");
    reload(&mut node);
    node.says("certificate expires soon");
    assert_eq!(days_left(), 29.0);
    let warnings = warnings();
    for holder in ["node 0", "this client"] {
        let warning = format!("renew the certificate of {holder}, valid until 2");
        assert!(warnings.contains(&warning), "{warnings}");
    }
}

#[tokio::test]
async fn an_added_member_joins_with_tls_and_serves_forwarded_requests() {
    let (cluster, _running) = Cluster::secured("--nodes 1");
    cluster.does(&format!("member add {} --timeout 100", free_address()));
    // This client knows only node 0, which forwards its requests while node 1 is the leader.
    let calls = cluster.calls_with(Some(cluster.credentials_of("admin")));
    let (client, deadline) = (ClientId([1; 16]), Instant::now() + PATIENCE);
    loop {
        cluster.ask(["transfer-leadership", "--to", "1"]);
        let opened = calls
            .ask(ProcessId(0), Operation::Open { client }, deadline)
            .await;
        let is_forwarded = cluster
            .does("member list --format json")
            .lines()
            .any(|row| row.contains(r#""node":1"#) && row.contains("leader"));
        if matches!(opened.unwrap(), Ok(Answer::Opened(_))) && is_forwarded {
            break;
        }
    }
}
