//! Each kind of wrong credential against each kind of request.

use std::fs;

use quorate::protocol::ProcessId;
use quorate::raft::{ClientId, Origin};
use quorate_node::key_value::{Answer, Change, Command, Operation, Query, ViewId};
use quorate_node::tls::ClientRole::{self, Admin, Read, Write};
use quorate_node::transport::{CallError, Outbox, Speaker, TransportSettings};
use quorate_test_support::{Cluster, PATIENCE, Running, eventually, free_address};
use rcgen::{ExtendedKeyUsagePurpose, date_time_ymd};
use tokio::time::{Instant, timeout};

use super::{Secured, TestAuthority, uri};

const FIRST: ProcessId = ProcessId(0);
/// The caller that has no certificate, and uses plain text.
const PLAIN: &str = "plain";

/// A caller, the role that it has, and the cause that the refusal of any further request names.
type Row = (&'static str, Option<ClientRole>, &'static str);

const ROWS: [Row; 12] = [
    (PLAIN, None, "requires TLS, but received plain text"),
    ("expired", None, "has expired"),
    ("premature", None, "is not valid yet"),
    ("foreign", None, "unknown authority"),
    ("other-cluster", None, "wrong name"),
    ("nameless", None, "wrong name"),
    ("ambiguous", None, "wrong name"),
    ("unknown-role", None, "wrong name"),
    ("server-only", None, "wrong extended key usage"),
    ("revoked", None, "was revoked"),
    ("reader", Some(Read), "client reader lacks the role"),
    ("writer", Some(Write), "client writer lacks the role admin"),
];

/// Runs a cluster whose directory has the certificates of all rows.
fn start(flags: &str) -> (Cluster, Running) {
    let (cluster, mut running) = Cluster::secured(flags);
    running.stop();
    let (trusted, name) = (TestAuthority::trusted_by(&cluster), cluster.name());
    trusted.issue(&cluster, "client-valid", |_| {});
    trusted.issue(&cluster, "client-expired", |it| {
        it.not_after = date_time_ymd(2001, 1, 1)
    });
    trusted.issue(&cluster, "client-premature", |it| {
        it.not_before = date_time_ymd(3001, 1, 1)
    });
    TestAuthority::new("foreign").issue(&cluster, "client-foreign", |_| {});
    for (client, names) in [
        (
            "other-cluster",
            vec![uri(&format!("{name}2"), "client/a/admin")],
        ),
        ("nameless", vec![]),
        (
            "ambiguous",
            vec![uri(&name, "client/a/admin"), uri(&name, "node/1")],
        ),
        ("unknown-role", vec![uri(&name, "client/a/root")]),
    ] {
        trusted.issue(&cluster, &format!("client-{client}"), |it| {
            it.subject_alt_names = names
        });
    }
    trusted.issue(&cluster, "client-server-only", |it| {
        it.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    });
    cluster.does("certificate client reader --role read");
    cluster.does("certificate client writer --role write");
    cluster.does("certificate client revoked --role admin");
    let revoked = cluster.tls_file("client-revoked.pem");
    cluster.prints(0, ["certificate", "revoke", revoked.to_str().unwrap()]);
    let mut running = Running::start(cluster.command());
    running.says("nodes serve clients");
    // The rows differ from this certificate only in their defects.
    cluster.does("status --identity valid");
    (cluster, running)
}

/// Asserts that each command is denied to each row that lacks its role.
fn assert_denied(cluster: &Cluster, rows: &[Row], commands: &[(&str, ClientRole)]) {
    let secured = fs::read_to_string(cluster.file()).unwrap();
    for &(caller, role, cause) in rows {
        let identity = format!(" --identity {caller}");
        let (file, flag) = match caller {
            PLAIN => (secured.split_once("[tls]").unwrap().0, ""),
            _ => (&*secured, &*identity),
        };
        fs::write(cluster.file(), file).unwrap();
        for (command, _) in commands.iter().filter(|(_, needs)| role < Some(*needs)) {
            let output = cluster.denies(&format!("{command}{flag}"));
            assert!(output.contains(cause), "{caller}, {command}: {output}");
        }
    }
}

/// The state of a single Raft node. It includes the last index, which any new entry would change.
fn state(cluster: &Cluster) -> [String; 3] {
    ["status", "range", "member list"].map(|command| cluster.does(command))
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn every_raft_command_is_denied_to_every_wrong_credential_and_changes_nothing() {
    let (cluster, _running) = start("--nodes 1");
    cluster.does("put key old --identity writer");
    let (before, backup) = (state(&cluster), cluster.data().join("backup"));
    let address = free_address();
    let commands = [
        ("get key", Read),
        ("range", Read),
        ("status", Read),
        ("check", Read),
        ("member list", Read),
        ("put key new", Write),
        ("delete key", Write),
        ("cas key --expected old --new new", Write),
        ("transfer-leadership --to 0", Admin),
        (&format!("backup --to {}", backup.display()), Admin),
        (&format!("member add {address}"), Admin),
        (&format!("member replace 0 --address {address}"), Admin),
        (&format!("member set-address 0 {address}"), Admin),
        ("member remove 0", Admin),
    ];
    assert_denied(&cluster, &ROWS, &commands);
    assert_eq!(state(&cluster), before);
    assert!(!backup.exists());
    for (command, _) in commands.iter().filter(|(_, needs)| *needs == Read) {
        cluster.does(&format!("{command} --identity reader"));
    }
    cluster.does(commands[9].0);
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn every_other_protocol_denies_every_wrong_credential_and_changes_nothing() {
    for (protocol, write, read, result) in [
        ("two-phase-commit", "deposit a 1", "balance a", "1\n"),
        ("paxos", "write a 1", "read a", "1\n"),
        (
            "crdt --objects counters",
            "count a --node 0",
            "read a --node 0",
            "1\n",
        ),
        ("abd", "write a 1", "read a", "1\n"),
    ] {
        let (cluster, _running) = start(&format!("--nodes 2 --protocol {protocol}"));
        cluster.lend_certificate(1);
        let rows = [&ROWS[..], &[("node-1", None, "node 1 lacks the role")]].concat();
        let look = || cluster.ask(format!("{read} --identity reader").split(' '));
        let before = look();
        let mut commands = vec![(write, Write), (read, Read), ("status", Read)];
        commands.extend((protocol == "two-phase-commit").then_some(("in-doubt", Read)));
        assert_denied(&cluster, &rows, &commands);
        assert_eq!(look(), before, "{protocol}");
        cluster.does(&format!("{write} --identity writer"));
        assert_eq!(look().stdout, result.as_bytes(), "{protocol}");
    }
}

/// Commands stop at their first refusal, so this test sends the later requests directly.
#[tokio::test]
async fn every_raft_request_on_the_wire_is_denied_to_every_wrong_credential() {
    let (cluster, _running) = start("--nodes 1");
    cluster.does("certificate node 1 9");
    cluster.does(&format!("member add {} --no-wait", free_address()));
    cluster.does("member remove 1");
    [1, 9]
        .into_iter()
        .for_each(|node| cluster.lend_certificate(node));
    let nodes = [
        ("node-1", None, "node 1 was removed"),
        ("node-9", None, "node 9 "),
    ];
    let admin = cluster.calls_with(Some(cluster.credentials_of("admin")));
    let (client, deadline) = (ClientId([1; 16]), Instant::now() + PATIENCE);
    let opened = admin.ask(FIRST, Operation::Open { client }, deadline).await;
    let Ok(Ok(Answer::Opened(session))) = opened else {
        panic!("{opened:?}");
    };
    let begun = admin.ask(FIRST, Operation::BeginBackup { backup: 1 }, deadline);
    begun.await.unwrap().unwrap();
    let origin = Origin {
        client,
        session,
        sequence: 1,
    };
    let command = Command::Put {
        key: "key".into(),
        value: "value".into(),
    };
    let operations = [
        (Operation::Read(Query::Get { key: "key".into() }), Read),
        (Operation::Status, Read),
        (Operation::Hashes, Read),
        (Operation::ReleaseView(ViewId::Range(1)), Read),
        (Operation::ReleaseView(ViewId::Backup(1)), Admin),
        (Operation::Open { client }, Write),
        (Operation::Execute { origin, command }, Write),
        (Operation::TransferLeadership { to: None }, Admin),
        (Operation::BeginBackup { backup: 2 }, Admin),
        (Operation::CopyPart { backup: 1, part: 0 }, Admin),
    ];
    let overview = cluster
        .client_with(Some(cluster.credentials_of("admin")))
        .overview()
        .await;
    let disk = overview.unwrap().roster.members[&FIRST]
        .disk
        .clone()
        .unwrap();
    let before = state(&cluster);
    for (caller, role, cause) in ROWS.into_iter().chain(nodes) {
        let tls = (caller != PLAIN).then(|| cluster.credentials_of(caller));
        let calls = cluster.calls_with(tls.clone());
        let mut errors = Vec::new();
        for (operation, _) in operations.iter().filter(|(_, needs)| role < Some(*needs)) {
            let response = calls.ask(FIRST, operation, deadline).await;
            errors.push(CallError::from(response.expect_err(caller)));
        }
        let join = Change::Join {
            node: FIRST,
            disk: disk.clone(),
        };
        errors.push(
            cluster
                .client_with(tls.clone())
                .change(join)
                .await
                .expect_err(caller),
        );
        for error in errors {
            assert!(
                error.is_denied() && error.why().contains(cause),
                "{caller}: {error}"
            );
        }
        for speaker in [Speaker::Node(ProcessId(2)), Speaker::NewNode(ProcessId(2))] {
            let error = cluster.dial(speaker, tls.as_ref()).await.expect_err(caller);
            let is_verified = role.is_some() || caller.starts_with("node-");
            let cause = if is_verified {
                "cannot speak for node 2"
            } else {
                cause
            };
            assert!(error.to_string().contains(cause), "{caller}: {error}");
        }
    }
    assert_eq!(state(&cluster), before);
}

#[tokio::test]
async fn a_removed_member_cannot_readmit_itself_with_a_newer_roster() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let mut node = cluster.start(0);
    let admin = cluster.client_with(Some(cluster.credentials_of("admin")));
    cluster.does(&format!("member add {} --no-wait", free_address()));
    let mut forged = admin.overview().await.unwrap().roster;
    cluster.does("member remove 1");
    let before = admin.overview().await.unwrap().roster;
    let (removed, disk) = (ProcessId(1), before.members[&FIRST].disk.clone().unwrap());
    forged.version = before.version + 100;
    forged.members.get_mut(&removed).unwrap().disk = Some(disk.clone());
    cluster.does("certificate node 1");
    cluster.lend_certificate(1);
    let tls = cluster.credentials_of("node-1");
    let mut connection = cluster
        .dial(Speaker::Node(removed), Some(&tls))
        .await
        .unwrap();
    let greeting = Outbox::new(&TransportSettings::default());
    greeting.put(&(*b"quorate", disk, forged)).unwrap();
    tokio::select! {
        error = connection.sender.send_all(&greeting) => panic!("{error}"),
        // The node responds with its own greeting.
        response = timeout(PATIENCE, connection.receiver.next::<()>()) => drop(response.unwrap()),
    }
    assert_eq!(admin.overview().await.unwrap().roster, before);
    node.says("node 1 was removed");
}

#[test]
fn a_client_refuses_a_node_in_plain_text_or_with_a_wrong_certificate() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let mut node = cluster.start(0);
    let secured = fs::read_to_string(cluster.file()).unwrap();
    let trusted = fs::read(cluster.tls_file("ca.pem")).unwrap();
    let assert_denied = |cause| {
        let output = cluster.denies("put key value");
        assert!(output.contains(cause), "{output}");
    };
    fs::write(
        cluster.tls_file("ca.pem"),
        TestAuthority::new("other").0.pem(),
    )
    .unwrap();
    assert_denied("the node's certificate is from an unknown authority");
    fs::write(cluster.tls_file("ca.pem"), trusted).unwrap();
    cluster.edit("name = \"", "name = \"other-");
    assert_denied("the node's certificate has the wrong name");
    fs::write(cluster.file(), &secured).unwrap();
    let certificate = cluster.tls_file("node-0.pem");
    cluster.prints(0, ["certificate", "revoke", certificate.to_str().unwrap()]);
    assert_denied("the node's certificate was revoked");
    node.stop();
    fs::write(cluster.file(), secured.split_once("[tls]").unwrap().0).unwrap();
    let mut node = cluster.start(0);
    cluster.prints(5, ["get", "key"]);
    fs::write(cluster.file(), secured).unwrap();
    assert_denied("the node does not use TLS");
    node.says("the caller uses TLS");
}

#[test]
fn a_client_is_served_although_one_follower_denies_it() {
    let cluster = Cluster::made(&["--tls"]);
    let _majority = [cluster.start(0), cluster.start(1)];
    cluster.does("put key value");
    // Only node 2 has the key in its copy of the list.
    let copy = cluster.node(2).join("last-revoked.txt");
    quorate_node::tls::revoke(&cluster.tls_file("client-admin.pem"), &copy).unwrap();
    let _follower = cluster.start(2);
    eventually(|| String::from_utf8_lossy(&cluster.ask(["status"]).stdout).contains("revoked"));
    // Each client begins at a random node.
    for _ in 0..20 {
        assert_eq!(cluster.does("get key"), "value\n");
    }
}
