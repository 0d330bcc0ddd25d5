//! The files that `quorate` issues, and the ones with which a node refuses to start.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use quorate_test_support::{Cluster, Running, fails, quorate};
use rcgen::{BasicConstraints, ExtendedKeyUsagePurpose, IsCa, date_time_ymd};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};

use super::{Secured, TestAuthority, uri};

#[test]
fn keys_are_private_and_appear_in_no_log_trace_store_or_backup() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let [trace, backup] = ["trace", "backup"].map(|name| cluster.data().join(name));
    let mut serve = cluster.serve(0);
    serve.env("RUST_LOG", "trace").arg("--trace").arg(&trace);
    let mut node = Running::start(serve);
    cluster.does("put key value");
    cluster.prints(0, ["backup", "--to", backup.to_str().unwrap()]);
    let mut written = node.stop() + &format!("{:?}", cluster.credentials_of("admin"));
    for file in [
        trace,
        backup,
        cluster.file(),
        cluster.node(0).join("quorate.redb"),
    ] {
        written += &String::from_utf8_lossy(&fs::read(file).unwrap());
    }
    for name in ["ca.key", "node-0.key", "client-admin.key"] {
        let file = cluster.tls_file(name);
        assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o600);
        let key = fs::read_to_string(file).unwrap();
        assert!(
            key.lines().take(3).all(|line| !written.contains(line)),
            "{name}"
        );
    }
}

#[test]
fn a_node_does_not_start_with_files_that_its_peers_would_refuse() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let authority = TestAuthority::trusted_by(&cluster);
    let named = |id: u16| vec![uri(&cluster.name(), &format!("node/{id}"))];
    let refuses = |why| fails(cluster.serve(0), why);
    let key = cluster.tls_file("node-0.key");
    fs::write(cluster.tls_file("revoked.txt"), "# comment\nalice\n").unwrap();
    refuses("revoked.txt: line 2 is not");
    fs::remove_file(cluster.tls_file("revoked.txt")).unwrap();
    fs::set_permissions(&key, Permissions::from_mode(0o644)).unwrap();
    refuses("other users have access to this private key");
    fs::copy(cluster.tls_file("client-admin.key"), &key).unwrap();
    refuses("the key does not match");
    fs::write(&key, "secret").unwrap();
    refuses("expected an unencrypted private key");
    authority.issue(&cluster, "node-0", |it| it.subject_alt_names = named(1));
    refuses("wrong name: node 1, not node 0");
    authority.issue(&cluster, "node-0", |it| {
        it.not_after = date_time_ymd(2001, 2, 3)
    });
    refuses("expired on 2001-02-03 00:00 UTC");
    authority.issue(&cluster, "node-0", |it| {
        it.subject_alt_names = named(0);
        it.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
    });
    refuses("wrong extended key usage");
    TestAuthority::new("foreign").issue(&cluster, "node-0", |it| it.subject_alt_names = named(0));
    refuses("unknown authority");
    fs::remove_file(cluster.tls_file("node-0.pem")).unwrap();
    refuses("quorate certificate node 0");
}

#[test]
fn only_required_tls_allows_remote_addresses() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let local = cluster.addresses()[0].to_string();
    // Issuing reads the cluster file, and opens no socket.
    let issues = || {
        let mut command = quorate(["certificate", "node", "--config"]);
        command.arg(cluster.file());
        command
    };
    cluster.edit(&local, "node-0.example:4100");
    assert!(issues().output().unwrap().status.success());
    cluster.edit("metrics = [\"127.0.0.1", "metrics = [\"node-0.example");
    fails(issues(), "set metrics = true in [tls]");
    cluster.edit("metrics = false", "metrics = true");
    assert!(issues().output().unwrap().status.success());
    cluster.edit("\"require\"", "\"prefer\"");
    fails(issues(), "set mode = \"require\" in [tls]");
}

#[test]
fn commands_explain_a_missing_authority_or_identity() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let refuses = |line: &str, why| {
        let mut command = quorate(line.split(' '));
        command.arg("--config").arg(cluster.file());
        fails(command, why);
    };
    refuses("get key --identity alice", "--identity needs TLS");
    refuses("certificate node", "quorate certificate authority");
    cluster.does("certificate authority");
    refuses("certificate authority", "ca.key already exists");
    cluster.prints(2, ["certificate", "client", "../alice", "--role", "read"]);
    fs::write(
        cluster.tls_file("ca.pem"),
        TestAuthority::new("own").0.pem(),
    )
    .unwrap();
    refuses("certificate node", "use your own authority's tools");
    cluster.edit("[clients]", "[tls]\n[clients]");
    refuses("get key", "cannot act as client admin");
}

#[test]
fn files_may_have_a_byte_order_mark_and_windows_line_endings() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    fs::write(cluster.tls_file("revoked.txt"), "# comment\n").unwrap();
    for entry in fs::read_dir(cluster.tls_file("")).unwrap() {
        let file = entry.unwrap().path();
        let text = fs::read_to_string(&file).unwrap().replace('\n', "\r\n");
        fs::write(file, format!("\u{feff}{text}")).unwrap();
    }
    let _node = cluster.start(0);
    cluster.does("put key value");
    cluster.does("certificate client admin --role admin");
    cluster.does("get key");
}

#[test]
fn an_authority_cannot_be_revoked() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let mut revoke = quorate(["certificate", "revoke", "--config"]);
    revoke.args([cluster.file(), cluster.tls_file("ca.pem")]);
    fails(revoke, "an authority cannot be revoked");
    assert!(!cluster.tls_file("revoked.txt").exists());
}

#[test]
fn a_renewal_needs_the_key_of_the_certificate() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let [certificate, key] = ["node-0.pem", "node-0.key"].map(|name| cluster.tls_file(name));
    let before = fs::read(&certificate).unwrap();
    let refuses = |why| {
        let mut renew = quorate(["certificate", "node", "--config"]);
        renew.arg(cluster.file());
        fails(renew, why);
        assert_eq!(fs::read(&certificate).unwrap(), before);
    };
    fs::copy(cluster.tls_file("client-admin.key"), &key).unwrap();
    refuses("node-0.key does not match it");
    fs::remove_file(&key).unwrap();
    refuses("node-0.key does not exist");
    fs::remove_file(&certificate).unwrap();
    cluster.does("certificate node");
    assert!(key.exists());
}

#[test]
fn a_renewal_accepts_sec1_keys_of_the_node_and_of_the_authority() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let block = |label: &str, der: &[u8]| {
        let text = BASE64_STANDARD.encode(der);
        format!("-----BEGIN {label}-----\n{text}\n-----END {label}-----\n")
    };
    for name in ["node-0.key", "ca.key"] {
        let key = PrivateKeyDer::from_pem_file(cluster.tls_file(name)).unwrap();
        // A P-256 key in PKCS #8 is a header of 29 bytes, followed by the key in SEC1.
        let key = block("EC PRIVATE KEY", &key.secret_der()[29..]);
        // `openssl ecparam -genkey` writes the curve before the key.
        let curve = block("EC PARAMETERS", b"\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07");
        fs::write(cluster.tls_file(name), curve + &key).unwrap();
    }
    drop(cluster.start(0));
    let key = fs::read(cluster.tls_file("node-0.key")).unwrap();
    cluster.does("certificate node");
    assert_eq!(fs::read(cluster.tls_file("node-0.key")).unwrap(), key);
    let _node = cluster.start(0);
    cluster.does("put key value");
}

#[test]
fn both_sides_explain_a_certificate_that_is_marked_as_an_authority() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    TestAuthority::trusted_by(&cluster).issue(&cluster, "client-admin", |it| {
        it.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    });
    let mut node = cluster.start(0);
    assert!(cluster.denies("get key").contains("CA:TRUE"));
    node.says("issue it with basicConstraints=CA:FALSE");
}

#[test]
fn the_benchmark_runs_with_tls() {
    let output = crate::output::bench(&["--tls", "--json"]);
    assert!(output.status.success(), "{output:?}");
    assert_eq!(String::from_utf8_lossy(&output.stdout).lines().count(), 2);
}

#[test]
fn a_renewal_keeps_each_earlier_host_name_once_until_it_is_told_to_forget_them() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let file = cluster.tls_file("node-0.pem");
    // Each name has its tag and its length in front.
    let names: [&[u8]; 4] = [
        b"\x87\x04\x7f\0\0\x01",
        b"\x82\x09a.example",
        b"\x87\x04\xc0\0\x02\x07",
        b"\x87\x10\x20\x01\x0d\xb8",
    ];
    let counts = || {
        let der = CertificateDer::from_pem_file(&file).unwrap();
        names.map(|name| der.windows(name.len()).filter(|it| *it == name).count())
    };
    cluster.does("certificate node 0 --host a.example --host 192.0.2.7 --host 2001:db8::1");
    cluster.does("certificate node 0");
    assert_eq!(counts(), [1; 4]);
    cluster.prints(0, ["certificate", "revoke", file.to_str().unwrap()]);
    cluster.does("certificate node --host 2001:db8:0::1 --host 127.0.0.1");
    assert_eq!(counts(), [1; 4]);
    cluster.does("certificate node 0 --forget-hosts --host 192.0.2.7");
    assert_eq!(counts(), [1, 0, 1, 0]);
}

#[test]
fn a_role_is_lowered_only_after_the_earlier_certificate_is_revoked() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let file = cluster.tls_file("client-alice.pem");
    cluster.does("certificate client alice --role write");
    cluster.does("certificate client alice --role admin");
    let before = fs::read(&file).unwrap();
    for role in ["read", "write"] {
        let mut lower = quorate(["certificate", "client", "alice", "--role", role]);
        lower.arg("--config").arg(cluster.file());
        fails(lower, "quorate certificate revoke");
    }
    assert_eq!(fs::read(&file).unwrap(), before);
    cluster.prints(0, ["certificate", "revoke", file.to_str().unwrap()]);
    cluster.does("certificate client alice --role read");
}

#[test]
fn no_certificate_is_issued_with_a_key_that_other_users_may_read() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let before = fs::read(cluster.tls_file("node-0.pem")).unwrap();
    for name in ["ca.key", "node-0.key"] {
        let set_mode =
            |mode| fs::set_permissions(cluster.tls_file(name), Permissions::from_mode(mode));
        set_mode(0o644).unwrap();
        let mut renew = quorate(["certificate", "node", "--config"]);
        renew.arg(cluster.file());
        fails(renew, &format!("{name}: other users have access"));
        set_mode(0o600).unwrap();
    }
    assert_eq!(fs::read(cluster.tls_file("node-0.pem")).unwrap(), before);
}
