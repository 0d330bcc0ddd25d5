//! Migration from plain text, renewal and expiry, while nodes run.

use std::collections::HashSet;
use std::fs;
use std::time::{Duration, SystemTime};

use quorate::protocol::ProcessId;
use quorate::raft::ClientId;
use quorate_node::key_value::{Answer, Operation};
use quorate_node::transport::Speaker;
use quorate_test_support::{Cluster, PATIENCE, Running, free_address};
use rustix::process::Signal;
use tokio::time::Instant;

use super::{Secured, TestAuthority, until_closed};
use crate::load::Writers;

pub(super) fn reload(node: &mut Running) {
    node.child.signal(Signal::HUP);
    node.says("reloaded the certificates");
}

#[track_caller]
pub(super) fn assert_all_written(cluster: &Cluster, keys: &[String]) {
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
    cluster.revoke("client-alice");
    cluster.revoke("node-1");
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
fn a_failed_reload_keeps_the_previous_certificates() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let mut node = cluster.start(0);
    fs::write(cluster.tls_file("node-0.pem"), "").unwrap();
    node.child.signal(Signal::HUP);
    assert!(node.says("the reload is incomplete").contains("node-0.pem"));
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
