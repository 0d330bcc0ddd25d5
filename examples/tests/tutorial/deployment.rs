//! The refusals and limits of `quorate_node::deployment`.

use std::fmt::Debug;
use std::fs;
use std::net::TcpListener;
use std::num::NonZeroUsize;
use std::os::unix::fs::PermissionsExt;
use std::sync::mpsc;
use std::time::Duration;

use high_water::HighWater;
use quorate::protocol::ProcessId;
use quorate_node::deployment::{Deployment, Error};
use quorate_test_support::free_addresses;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair, SanType};
use tempfile::TempDir;

const FIRST: ProcessId = ProcessId(0);
const SECOND: ProcessId = ProcessId(1);
/// A timeout that a test waits for.
const SHORT: Duration = Duration::from_millis(200);
/// A timeout that must not expire.
const LONG: Duration = Duration::from_secs(60);

fn at(name: &str, addresses: &[impl AsRef<str>]) -> Result<Deployment<HighWater>, Error> {
    let deployment = Deployment::new(name, HighWater, addresses, |request, output| {
        output >= request
    })?;
    Ok(deployment.timeout(LONG))
}

fn stores(deployment: &Deployment<HighWater>) -> TempDir {
    let directory = tempfile::tempdir().unwrap();
    deployment.create(&directory).unwrap();
    directory
}

fn created() -> (Deployment<HighWater>, Vec<String>, TempDir) {
    let addresses = free_addresses(3);
    let deployment = at("test", &addresses).unwrap();
    let directory = stores(&deployment);
    (deployment, addresses, directory)
}

#[track_caller]
fn assert_fails(result: Result<impl Debug, Error>, part: &str) {
    let message = result.unwrap_err().to_string();
    assert!(message.contains(part), "{message}");
}

#[test]
fn each_process_needs_one_valid_address_of_its_own() {
    assert_fails(at("test", &["a:1", "b:1"]), "3 processes, but the number");
    assert_fails(at("test", &["a:1", "b:1", "c"]), "\"c\" is not an address");
    assert_fails(at("test", &["a:1", "b:1", "a:1"]), "have the address a:1");
}

#[test]
fn an_unknown_node_is_refused_by_servers_and_clients() {
    let (deployment, _, directory) = created();
    assert_fails(deployment.start(ProcessId(3), &directory), "no node 3");
    let client = deployment.client().unwrap();
    assert_fails(client.submit(ProcessId(3), &1), "no node 3");
}

#[test]
fn a_node_that_lost_its_store_neither_starts_nor_gets_a_new_one() {
    let (deployment, _, directory) = created();
    let store = directory.path().join("node-0");
    fs::remove_dir_all(&store).unwrap();
    assert_fails(deployment.start(FIRST, &directory), "no complete store");
    assert_fails(deployment.create(&directory), "is not empty");
    assert!(!store.exists());
}

#[test]
fn the_store_of_another_node_or_cluster_is_refused() {
    let (deployment, addresses, directory) = created();
    let other = at("other", &addresses).unwrap();
    assert_fails(other.start(FIRST, &directory), "of cluster \"test\"");
    let store = |name| directory.path().join(name);
    fs::remove_dir_all(store("node-0")).unwrap();
    fs::rename(store("node-1"), store("node-0")).unwrap();
    assert_fails(deployment.start(FIRST, &directory), "belongs to node 1");
}

#[test]
fn a_store_is_in_use_until_its_server_is_dropped() {
    let (deployment, _, directory) = created();
    let server = deployment.start(FIRST, &directory).unwrap();
    assert_fails(deployment.start(FIRST, &directory), "the store is in use");
    drop(server);
    drop(deployment.start(FIRST, &directory).unwrap());
}

#[test]
fn a_port_in_use_is_named() {
    let mut addresses = free_addresses(3);
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    addresses[0] = taken.local_addr().unwrap().to_string();
    let deployment = at("test", &addresses).unwrap();
    let expected = format!("cannot listen on {}: Address already in use", addresses[0]);
    assert_fails(deployment.start(FIRST, stores(&deployment)), &expected);
}

#[test]
fn a_request_to_a_node_that_is_down_has_no_effect() {
    let (deployment, addresses, _directory) = created();
    let client = deployment.timeout(SHORT).client().unwrap();
    let expected = format!(
        "node 0 at {}: the request failed and has no effect: cannot connect",
        addresses[0]
    );
    assert_fails(client.submit(FIRST, &1), &expected);
}

#[test]
fn a_client_of_another_cluster_is_refused() {
    let (deployment, addresses, directory) = created();
    let _server = deployment.start(FIRST, &directory).unwrap();
    let client = at("other", &addresses).unwrap().client().unwrap();
    assert_fails(client.submit(FIRST, &1), "cluster name mismatch");
}

#[test]
fn a_client_reconnects_to_a_restarted_node() {
    let (deployment, _, directory) = created();
    let _peer = deployment.start(SECOND, &directory).unwrap();
    let client = deployment.client().unwrap();
    for number in [1, 2] {
        let _server = deployment.start(FIRST, &directory).unwrap();
        assert_eq!(client.submit(FIRST, &number).unwrap(), number);
    }
}

#[test]
fn a_peer_with_a_store_from_another_creation_forms_no_majority() {
    let (deployment, _, directory) = created();
    let replaced = stores(&deployment);
    let _server = deployment.start(FIRST, &directory).unwrap();
    let _peer = deployment.start(SECOND, &replaced).unwrap();
    let client = deployment.timeout(5 * SHORT).client().unwrap();
    assert_fails(client.submit(FIRST, &1), "timed out");
}

#[test]
fn a_node_refuses_requests_beyond_its_limit() {
    let (deployment, _, directory) = created();
    let deployment = deployment.pending_max(2);
    let _alone = deployment.start(FIRST, &directory).unwrap();
    let (client, clients) = (deployment.client().unwrap(), NonZeroUsize::new(3).unwrap());
    let measured = client.measure(clients, Duration::ZERO, |index| (FIRST, index));
    assert_fails(measured, "has no effect: the node is overloaded");
}

#[test]
fn an_expired_request_does_not_count_towards_the_limit() {
    let (deployment, _, directory) = created();
    let (to_test, timers) = mpsc::channel();
    // Requests expire at once. The protocol sets a timer whenever it receives one.
    let node = deployment.clone().pending_max(1).timeout(Duration::ZERO);
    let node = node.timers(move |()| {
        to_test.send(()).unwrap();
        LONG
    });
    let alone = node.start(FIRST, &directory).unwrap();
    std::thread::scope(|scope| {
        for number in [1, 2] {
            let client = deployment.client().unwrap();
            scope.spawn(move || assert_fails(client.submit(FIRST, &number), "outcome is unknown"));
            timers.recv_timeout(LONG).expect("the request is submitted");
        }
        drop(alone);
    });
}

#[test]
fn with_tls_only_clients_with_the_role_write_are_served() {
    let certificates = tempfile::tempdir().unwrap();
    let write = |name: &str, text: String| {
        let file = certificates.path().join(name);
        fs::write(&file, text).unwrap();
        fs::set_permissions(file, fs::Permissions::from_mode(0o600)).unwrap();
    };
    let mut parameters = CertificateParams::default();
    parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let authority = CertifiedIssuer::self_signed(parameters, KeyPair::generate().unwrap()).unwrap();
    write("ca.pem", authority.pem());
    for path in ["node/0", "node/1", "client/w/write", "client/r/read"] {
        let (mut parameters, key) = (CertificateParams::default(), KeyPair::generate().unwrap());
        let uri = format!("quorate://my%20test/{path}");
        parameters.subject_alt_names = vec![SanType::URI(uri.try_into().unwrap())];
        let stem = Vec::from_iter(path.split('/').take(2)).join("-");
        write(
            &format!("{stem}.pem"),
            parameters.signed_by(&key, &authority).unwrap().pem(),
        );
        write(&format!("{stem}.key"), key.serialize_pem());
    }
    let plain = at("my test", &free_addresses(3)).unwrap();
    let directory = stores(&plain);
    let secured = |client| plain.clone().tls(&certificates, client);
    let start = || [FIRST, SECOND].map(|node| secured("w").start(node, &directory).unwrap());
    let nodes = start();
    assert_fails(secured("w").start(ProcessId(2), &directory), "node-2.pem");
    let submit = |deployment: Deployment<_>, value| deployment.client()?.submit(FIRST, &value);
    assert_fails(submit(secured("r"), 9), "lacks the role write");
    assert_fails(submit(plain.clone(), 9), "requires TLS");
    assert_eq!(submit(secured("w"), 1).unwrap(), 1);

    // A revocation outlasts its list.
    let [client, list] = ["client-w.pem", "revoked.txt"].map(|it| certificates.path().join(it));
    quorate_node::tls::revoke(&client, &list).unwrap();
    drop(nodes);
    drop(start());
    fs::remove_file(list).unwrap();
    let _nodes = start();
    assert_fails(submit(secured("w"), 1), "was revoked");
}
