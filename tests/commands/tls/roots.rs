//! The validity of the root certificates in `ca.pem`.

use std::fs;
use std::time::{Duration, SystemTime};

use quorate_node::transport::Speaker;
use quorate_test_support::{Cluster, Text, fails, quorate};
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair, KeyUsagePurpose,
};
use rustix::process::Signal;

use super::{Secured, TestAuthority, until_closed, uri};

const DAY: Duration = Duration::from_hours(24);

/// Adds a root that expires at `end` to `ca.pem`.
fn trust(cluster: &Cluster, key: &KeyPair, end: SystemTime) -> TestAuthority {
    trust_edited(cluster, key, |it| it.not_after = end.into())
}

fn trust_edited(
    cluster: &Cluster,
    key: &KeyPair,
    edit: impl FnOnce(&mut CertificateParams),
) -> TestAuthority {
    let mut parameters = CertificateParams::default();
    parameters
        .distinguished_name
        .push(DnType::CommonName, "old");
    parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    edit(&mut parameters);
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
fn a_root_that_is_not_valid_yet_admits_nobody_and_disturbs_no_other_root() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let (key, tomorrow) = (KeyPair::generate().unwrap(), SystemTime::now() + DAY);
    let root = trust_edited(&cluster, &key, |it| it.not_before = tomorrow.into());
    root.issue(&cluster, "client-guest", |_| {});
    let node = cluster.start(0);
    let denial = cluster.denies("put key value --identity guest");
    denial.assert_contains("root in ca.pem that is not valid before");
    cluster.does("put key value");
    drop(node);

    issue_node(&cluster, &root);
    let mut serve = cluster.serve(0);
    serve.arg("--stop-at-end-of-input");
    fails(serve, "root in ca.pem that is not valid before");
    // This root has the same key, and expires before the other one.
    trust(&cluster, &key, tomorrow);
    let _node = cluster.start(0);
    cluster.does("put key value --identity guest");
}

#[test]
fn a_root_must_be_an_authority() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let original = fs::read(cluster.tls_file("ca.pem")).unwrap();
    let edits: [fn(&mut CertificateParams); 3] = [
        |it| it.is_ca = IsCa::ExplicitNoCa,
        |it| it.is_ca = IsCa::NoCa,
        |it| it.key_usages = vec![KeyUsagePurpose::DigitalSignature],
    ];
    for edit in edits {
        fs::write(cluster.tls_file("ca.pem"), &original).unwrap();
        trust_edited(&cluster, &KeyPair::generate().unwrap(), edit);
        let mut serve = cluster.serve(0);
        serve.arg("--stop-at-end-of-input");
        for command in [serve, cluster.client("get key")] {
            fails(command, "ca.pem: certificate 2 is not that of an authority");
        }
    }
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

#[test]
fn no_certificate_is_issued_under_a_root_that_no_node_accepts() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let key = fs::read_to_string(cluster.tls_file("ca.key")).unwrap();
    let key = KeyPair::from_pem(&key).unwrap();
    let id = key.public_key_raw().iter().rev().take(8);
    let id = String::from_iter(id.map(|byte| format!("{byte:02x}")));
    let add_root = |not_before: SystemTime, not_after: SystemTime| {
        trust_edited(&cluster, &key, |it| {
            let name = format!("Quorate authority {id}");
            it.distinguished_name.push(DnType::CommonName, name);
            (it.not_before, it.not_after) = (not_before.into(), not_after.into());
        })
    };
    let (now, earlier) = (SystemTime::now(), fs::read(cluster.tls_file("node-0.pem")));
    for (begin, cause) in [
        (now + DAY, "is not valid before"),
        (now - 2 * DAY, "expired on"),
    ] {
        fs::write(cluster.tls_file("ca.pem"), "").unwrap();
        // Another authority's root does not help.
        trust(&cluster, &KeyPair::generate().unwrap(), now + DAY);
        add_root(begin, begin + DAY);
        for line in ["certificate node 0", "certificate client new --role read"] {
            let mut command = quorate(line.split(' '));
            command.arg("--config").arg(cluster.file());
            fails(command, cause);
        }
    }
    assert_eq!(fs::read(cluster.tls_file("node-0.pem")).ok(), earlier.ok());
    assert!(!cluster.tls_file("client-new.key").exists());
    add_root(now - DAY, now + DAY);
    cluster.does("certificate client new --role read");
}
