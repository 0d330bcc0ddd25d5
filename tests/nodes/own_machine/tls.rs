//! A `state_machine::Cluster` with mutual TLS.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::time::Duration;

use quorate_node::state_machine::ProcessId;
use quorate_node::tls::revoke;
use quorate_test_support::{eventually, free_addresses};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair, SanType};
use tempfile::TempDir;

use super::jobs::{add, assert_fails};
use super::served::{Log, Served, on_both_logs};

on_both_logs! {
    each_client_may_do_only_what_its_certificate_allows,
    a_running_node_notices_a_revocation_and_keeps_it_after_the_list_is_emptied,
}

/// The files of four nodes, and of a client for each role.
fn certificates() -> TempDir {
    let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let write = |name: &str, text: String| {
        let file = directory.path().join(name);
        fs::write(&file, text).unwrap();
        fs::set_permissions(file, fs::Permissions::from_mode(0o600)).unwrap();
    };
    let mut parameters = CertificateParams::default();
    parameters
        .distinguished_name
        .push(DnType::CommonName, "authority");
    parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let authority = CertifiedIssuer::self_signed(parameters, KeyPair::generate().unwrap()).unwrap();
    write("ca.pem", authority.pem());
    let nodes = (0..4).map(|id| (format!("node-{id}"), format!("node/{id}")));
    let clients = ["read", "write", "admin"]
        .map(|role| (format!("client-{role}"), format!("client/{role}/{role}")));
    for (stem, path) in nodes.chain(clients) {
        let mut parameters = CertificateParams::default();
        let uri = format!("quorate://jobs/{path}");
        parameters.subject_alt_names = vec![SanType::URI(uri.try_into().unwrap())];
        let key = KeyPair::generate().unwrap();
        write(
            &format!("{stem}.pem"),
            parameters.signed_by(&key, &authority).unwrap().pem(),
        );
        write(&format!("{stem}.key"), key.serialize_pem());
    }
    directory
}

fn each_client_may_do_only_what_its_certificate_allows(log: Log) {
    let (files, plain) = (certificates(), log.at(&free_addresses(3)).version(1, []));
    let served = Served::new(plain.clone().tls(&files, "write"), 3);
    served.execute(add(1));
    for node in served.nodes.values() {
        served.run(node.client().execute(&add(1))).unwrap();
    }
    let reader = plain.clone().tls(&files, "read").client().unwrap();
    assert_fails(served.run(reader.execute(&add(1))), "role");
    let stranger = plain.timeout(Duration::from_millis(300)).client().unwrap();
    assert_fails(served.run(stranger.execute(&add(1))), "no effect");
    assert_eq!(served.run(reader.query(&0)).unwrap().count, 4);
}

fn a_running_node_notices_a_revocation_and_keeps_it_after_the_list_is_emptied(log: Log) {
    let (files, plain) = (certificates(), log.of(1));
    let mut served = Served::new(plain.clone().tls(&files, "write"), 1);
    let reader = plain.tls(&files, "read").client().unwrap();
    served.run(reader.query(&0)).unwrap();
    let list = files.path().join("revoked.txt");
    revoke(&files.path().join("client-read.pem"), &list).unwrap();
    eventually(|| served.run(reader.query(&0)).is_err());
    assert_fails(served.run(reader.query(&0)), "was revoked");

    let copy = served.directory.path().join("node-0/last-revoked.txt");
    eventually(|| copy.exists());
    fs::write(list, "").unwrap();
    served.start(0).unwrap();
    served.execute(add(1));
    assert_fails(served.run(reader.query(&0)), "was revoked");
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn only_an_admin_replaces_a_member() {
    let files = certificates();
    let mut served = Served::new(Log::Raft.of(3).tls(&files, "admin"), 2);
    served.execute(add(1));
    assert_fails(
        served.run(served.nodes[&0].client().replace(ProcessId(2), None)),
        "admin",
    );
    let new = served
        .run(served.client.replace(ProcessId(2), None))
        .unwrap();
    served.start(new.0).unwrap();
    served.elect(new.0);
    assert_eq!(
        served
            .run(served.nodes[&new.0].client().execute(&add(1)))
            .unwrap()
            .count,
        2
    );
}
