//! The expiry of the root certificates in `ca.pem`.

use std::fs;
use std::time::{Duration, SystemTime};

use quorate_node::transport::Speaker;
use quorate_test_support::{Cluster, Text, fails};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use rustix::process::Signal;

use super::{Secured, TestAuthority, until_closed, uri};

const DAY: Duration = Duration::from_hours(24);

/// Adds a root that expires at `end` to `ca.pem`.
fn trust(cluster: &Cluster, key: &KeyPair, end: SystemTime) -> TestAuthority {
    let mut parameters = CertificateParams::default();
    parameters
        .distinguished_name
        .push(DnType::CommonName, "old");
    parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    parameters.not_after = end.into();
    let key = KeyPair::from_pem(&key.serialize_pem()).unwrap();
    let root = CertifiedIssuer::self_signed(parameters, key).unwrap();
    let file = cluster.tls_file("ca.pem");
    fs::write(&file, fs::read_to_string(&file).unwrap() + &root.pem()).unwrap();
    TestAuthority(root)
}

fn issue_node(cluster: &Cluster, root: &TestAuthority) {
    root.issue(cluster, "node-0", |it| {
        it.subject_alt_names = vec![uri(&cluster.name(), "node/0")];
    });
}

#[test]
fn an_expired_root_admits_nobody_until_it_is_renewed_and_disturbs_no_other_root() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let key = KeyPair::generate().unwrap();
    let root = trust(&cluster, &key, SystemTime::now() - DAY);
    root.issue(&cluster, "client-guest", |_| {});
    let node = cluster.start(0);
    let denial = cluster.denies("put key value --identity guest");
    denial.assert_contains("root in ca.pem that expired on");
    cluster.does("put key value");
    assert_eq!(String::from_utf8_lossy(&cluster.ask(["status"]).stderr), "");
    drop(node);

    issue_node(&cluster, &root);
    let mut serve = cluster.serve(0);
    serve.arg("--stop-at-end-of-input");
    fails(serve, "root in ca.pem that expired on");
    let expired = fs::read(cluster.tls_file("ca.pem")).unwrap();
    trust(&cluster, &key, SystemTime::now() + 100 * DAY);
    let _node = cluster.start(0);
    cluster.does("put key value --identity guest");

    // Now only the client lacks the renewed root.
    fs::write(cluster.tls_file("ca.pem"), expired).unwrap();
    let denial = cluster.denies("get key");
    denial.assert_contains("the node's certificate has a root in ca.pem that expired on");
}

#[test]
fn the_status_and_the_log_warn_before_a_root_expires() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let key = KeyPair::generate().unwrap();
    issue_node(&cluster, &trust(&cluster, &key, SystemTime::now() + DAY));
    let mut node = cluster.start(0);
    cluster.does("put key value");
    let warnings = String::from_utf8(cluster.ask(["status"]).stderr).unwrap();
    warnings.assert_contains("renew the certificate of node 0");
    warnings.assert_lacks("this client");
    node.child.signal(Signal::HUP);
    node.says("certificate expires soon");
}

#[tokio::test]
async fn a_connection_ends_when_its_root_expires() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    // On a busy machine, the root may expire before the handshake.
    for seconds in [1, 10, 60] {
        let end = SystemTime::now() + Duration::from_secs(seconds);
        let root = trust(&cluster, &KeyPair::generate().unwrap(), end);
        root.issue(&cluster, "client-brief", |_| {});
        let _node = cluster.start(0);
        let tls = cluster.credentials_of("brief");
        if let Ok(mut connection) = cluster.dial(Speaker::Client, Some(&tls)).await {
            until_closed(&mut connection).await;
            let denial = cluster.denies("get key --identity brief");
            return denial.assert_contains("root in ca.pem that expired on");
        }
    }
    panic!("no root was accepted");
}
