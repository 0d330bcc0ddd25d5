//! PEM files as people save and join them.

use std::fs;

use quorate_node::tls::{Files, Tls};
use quorate_test_support::{Cluster, fails, quorate};

use super::{Secured, TestAuthority};

const BOM: &[u8] = b"\xef\xbb\xbf";
const LATIN_1: &[u8] = b"# Z\xfcrich\n";

fn utf_16(text: &str) -> Vec<u8> {
    let text = format!("\u{feff}{text}");
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

#[test]
fn every_root_of_two_joined_files_is_trusted() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let file = cluster.tls_file("ca.pem");
    let first = fs::read_to_string(&file).unwrap();
    let authority = TestAuthority::new("second");
    authority.issue(&cluster, "client-guest", |_| {});
    let second = authority.0.pem();
    let indented = String::from_iter(second.lines().map(|line| format!("  {line}\n")));
    for joined in [
        [first.as_bytes(), BOM, second.as_bytes()].concat(),
        [first.trim_end(), &second].concat().into_bytes(),
        [first.as_str(), &indented].concat().into_bytes(),
        [first.as_bytes(), &utf_16(&second)].concat(),
        [&utf_16(&first), LATIN_1, second.as_bytes()].concat(),
    ] {
        fs::write(&file, joined).unwrap();
        let _node = cluster.start(0);
        cluster.does("put key value --identity guest");
    }
}

#[test]
fn a_new_authority_is_added_to_a_file_in_any_encoding() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let file = cluster.tls_file("ca.pem");
    let first = fs::read_to_string(&file).unwrap();
    let commented = [LATIN_1, first.as_bytes()].concat();
    for (saved, kept) in [(&commented, &commented), (&utf_16(&first), &first.into())] {
        fs::write(&file, saved).unwrap();
        fs::remove_file(cluster.tls_file("ca.key")).unwrap();
        cluster.does("certificate authority");
        assert!(fs::read(&file).unwrap().starts_with(kept));
        // The node's certificate is from the first authority.
        cluster.does("certificate client admin --role admin");
        let _node = cluster.start(0);
        cluster.does("put key value");
    }
}

#[test]
fn a_block_that_cannot_be_used_is_an_error() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let root = TestAuthority::new("second").0.pem();
    let key = fs::read_to_string(cluster.tls_file("node-0.key")).unwrap();
    let refuses = |name: &str, block: &str, why: &str| {
        let file = cluster.tls_file(name);
        let original = fs::read_to_string(&file).unwrap();
        fs::write(&file, format!("{original}{block}")).unwrap();
        let mut serve = cluster.serve(0);
        serve.arg("--stop-at-end-of-input");
        fails(serve, &format!("{name}: {why}"));
        fs::write(file, original).unwrap();
    };
    for block in [
        root.replace("CERTIFICATE", "TRUSTED CERTIFICATE"),
        root.replace("CERTIFICATE", "X509 CRL"),
        root.replace("-----BEGIN", "----BEGIN"),
        root.replace("-----", "----"),
        root.to_lowercase(),
        root.replace("-----END", "END") + &root,
        format!("# {root}"),
    ] {
        for name in ["ca.pem", "node-0.pem", "node-0.key"] {
            refuses(name, &block, "PEM block 2 is damaged, or is neither");
        }
    }
    refuses("ca.pem", &key, "it contains a private key");
    refuses("node-0.key", &key, "expected one private key, but found 2");

    let (file, damaged) = (cluster.tls_file("ca.pem"), format!("# {root}"));
    fs::write(&file, &damaged).unwrap();
    fs::remove_file(cluster.tls_file("ca.key")).unwrap();
    let mut create = quorate(["certificate", "authority", "--config"]);
    create.arg(cluster.file());
    fails(create, "ca.pem: PEM block 1 is damaged");
    assert_eq!(fs::read_to_string(file).unwrap(), damaged);
}

#[test]
fn a_certificate_and_its_key_may_share_a_file() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let mut files = Files::of_client(&cluster.tls_file(""), "admin");
    let both = [&files.certificate, &files.key].map(|file| fs::read(file).unwrap());
    fs::write(&files.key, both.concat()).unwrap();
    files.certificate = files.key.clone();
    assert!(Tls::for_client(files, &cluster.name()).is_ok());
}
