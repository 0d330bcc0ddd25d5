//! Interoperation with the `openssl` command.

use std::fs;
use std::process::Command;

use quorate_test_support::{Cluster, free_address, output_with_input};

use super::Secured;

const RSA: &str = "rsa:2048";
const P256: &str = "ec -pkeyopt ec_paramgen_curve:P-256";
const P384: &str = "ec -pkeyopt ec_paramgen_curve:P-384";

/// Runs a script among the cluster's certificates.
fn shell(cluster: &Cluster, script: &str) {
    let mut shell = Command::new("sh");
    shell
        .args(["-ec", script])
        .current_dir(cluster.tls_file(""));
    let output = shell.output().unwrap();
    assert!(output.status.success(), "{script}: {output:?}");
}

/// The commands of `docs/operating/deployment.md`.
fn issue(cluster: &Cluster, stem: &str, key: &str, issuer: &str, extensions: &str) {
    fs::write(cluster.tls_file("extensions"), extensions).unwrap();
    let script = format!(
        "openssl req -newkey {key} -nodes -subj /CN={stem} -keyout {stem}.key -out request
         openssl x509 -req -in request -CA {issuer}.pem -CAkey {issuer}.key -CAcreateserial \
             -days 90 -extfile extensions -out {stem}.pem"
    );
    shell(cluster, &script);
}

#[test]
#[ignore = "needs openssl: .ci/run runs it"]
fn certificates_from_openssl_work_with_rsa_and_ec_keys_and_an_intermediate_authority() {
    let cluster = Cluster::made(&["--tls"]);
    let root = "-nodes -subj /CN=root -keyout ca.key -out ca.pem";
    shell(
        &cluster,
        &format!("rm ./*; openssl req -x509 -newkey {RSA} {root}"),
    );
    let authority = "basicConstraints=critical,CA:TRUE\nkeyUsage=keyCertSign";
    issue(&cluster, "intermediate", P384, "ca", authority);
    for (stem, key, path) in [
        ("node-0", RSA, "node/0"),
        ("node-1", P256, "node/1"),
        ("node-2", "ed25519", "node/2"),
        ("client-admin", RSA, "client/admin/admin"),
        ("client-alice", P384, "client/alice/read"),
        ("client-unchained", P256, "client/bob/read"),
        ("client-revoked", P256, "client/carol/read"),
    ] {
        let name = format!("subjectAltName=URI:quorate://{}/{path}", cluster.name());
        issue(
            &cluster,
            stem,
            key,
            "intermediate",
            &(name + "\nextendedKeyUsage=serverAuth,clientAuth"),
        );
        if stem != "client-unchained" {
            shell(&cluster, &format!("cat intermediate.pem >> {stem}.pem"));
        }
    }
    shell(
        &cluster,
        "openssl rsa -in node-0.key -traditional -out node-0.key
         openssl ec -in node-1.key -out node-1.key
         openssl x509 -in client-revoked.pem -pubkey -noout | openssl pkey -pubin -outform der |
             openssl sha256 -r | cut -c -64 > revoked.txt",
    );
    let _nodes = cluster.serve_all();
    cluster.does("put key value --timeout 100");
    cluster.does("check --timeout 100");
    assert_eq!(cluster.does("get key --identity alice"), "value\n");
    for (line, cause) in [
        ("put key other --identity alice", "lacks the role write"),
        (
            "get key --identity unchained",
            "append intermediate authorities",
        ),
        ("get key --identity revoked", "was revoked"),
    ] {
        assert!(cluster.denies(line).contains(cause), "{line}");
    }
}

#[test]
#[ignore = "needs openssl: .ci/run runs it"]
fn a_renewal_accepts_each_kind_of_key_that_nodes_accept() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    for generate in [
        "ecparam -genkey -name prime256v1",
        "ecparam -genkey -name secp384r1",
        "genrsa -traditional 2048",
        "genpkey -algorithm ed25519",
    ] {
        let certify = "req -x509 -subj /CN=holder -key node-0.key -out node-0.pem";
        let copy = "cp node-0.key client-admin.key; cp node-0.pem client-admin.pem";
        let script = format!("openssl {generate} > node-0.key; openssl {certify}; {copy}");
        shell(&cluster, &script);
        cluster.does("certificate node");
        cluster.does("certificate client admin --role admin");
        let _node = cluster.start(0);
        cluster.does("put key value");
    }
}

/// Sends an HTTP request with `openssl s_client`, which also checks the node's IP address.
fn request(cluster: &Cluster, port: u16, flags: &str) -> String {
    let mut command = Command::new("openssl");
    command.args([
        "s_client",
        "-quiet",
        "-connect",
        &format!("127.0.0.1:{port}"),
    ]);
    let verify = "-CAfile ca.pem -x509_strict -verify_return_error -verify_ip 127.0.0.1";
    command
        .args(verify.split(' '))
        .args(flags.split_whitespace());
    command.current_dir(cluster.tls_file(""));
    let output = output_with_input(&mut command, "GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n");
    String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
}

#[test]
#[ignore = "needs openssl: .ci/run runs it"]
fn both_ports_require_tls_1_3_and_a_certificate() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    cluster.edit("metrics = false", "metrics = true");
    cluster.does("certificate client reader --role read");
    let revoked = cluster.tls_file("client-admin.pem");
    cluster.prints(0, ["certificate", "revoke", revoked.to_str().unwrap()]);
    let _node = cluster.start(0);
    let (port, reader) = (
        cluster.addresses()[0].port(),
        "-cert client-reader.pem -key client-reader.key",
    );
    let response = request(&cluster, port + 1, reader);
    assert!(
        response.contains("quorate_certificate_expiry") && response.contains("quorate_map_hash"),
        "{response}"
    );
    let response = request(
        &cluster,
        port + 1,
        "-cert client-admin.pem -key client-admin.key",
    );
    assert!(!response.contains("HTTP/1.1"), "{response}");
    assert!(
        cluster
            .prometheus_at(1, "/metrics")
            .starts_with("HTTP/1.1 400")
    );
    for port in [port, port + 1] {
        for (flags, alert) in [
            ("", "certificate required"),
            (&format!("{reader} -tls1_2"), "protocol version"),
        ] {
            let response = request(&cluster, port, flags);
            assert!(response.contains(alert), "{response}");
        }
    }
}

#[test]
#[ignore = "needs openssl: .ci/run runs it"]
fn the_metrics_port_refuses_the_key_of_a_removed_member() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    cluster.edit("metrics = false", "metrics = true");
    let mut node = cluster.start(0);
    cluster.does(&format!("member add {} --no-wait", free_address()));
    cluster.does("certificate node 1");
    let reads_hash = |node: u16| {
        let flags = format!("-cert node-{node}.pem -key node-{node}.key");
        request(&cluster, cluster.address(1).port(), &flags).contains("quorate_map_hash")
    };
    assert!(reads_hash(1));
    cluster.does("member remove 1");
    assert!(!reads_hash(1) && reads_hash(0));
    node.stop();
    let _node = cluster.start(0);
    assert!(!reads_hash(1) && reads_hash(0));
}
