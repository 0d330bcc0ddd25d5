//! The migration of records from version 1.

use std::process::Command as Program;

use bytes::Bytes;
use quorate::ledger::Ledger;
use quorate::protocol::{DiskState, ProcessId, Protocol, RecordOf};
use quorate::raft::{Durable, Entry};
use quorate::three_phase_commit::ThreePhaseCommit;
use quorate::two_phase_commit::TwoPhaseCommit;
use quorate_node::key_value::{self, Command, KeyValue, KeyValueSettings, Map};
use quorate_node::ledger::{Accounts, LedgerSettings, Timed};
use quorate_node::registers::{self, RegisterSettings};
use quorate_node::runtime::Service;
use quorate_node::storage::{Error, ForgetfulDisk, Identity, Store, Survives};
use serde::Serialize;

use crate::storage::identity_of;
use crate::storage_format::RECORDS;

const NODE: ProcessId = ProcessId(1);

/// Node 1's store in the fixture of a58f207, with its identity.
fn fixture(sample: &str, protocol: &str) -> (Vec<u8>, Identity) {
    let extract = |file: &str| {
        let archive = concat!(env!("CARGO_MANIFEST_DIR"), "/../fixtures/a58f207.tar.gz");
        let mut tar = Program::new("tar");
        let output = tar
            .args(["-xzOf", archive, &format!("./{sample}/{file}")])
            .output();
        output.unwrap().stdout
    };
    let file = String::from_utf8(extract("cluster.toml")).unwrap();
    let identity = identity_of(file.split('"').nth(1).unwrap(), 1, protocol);
    (extract("node-1/quorate.redb"), identity)
}

fn migrate<P: Protocol>(
    disk: ForgetfulDisk,
    identity: &Identity,
    service: &impl Service<P>,
) -> Result<Vec<RecordOf<P>>, Error> {
    let (mut store, _) = Store::open_on(disk, identity)?;
    store.migrate::<P>(NODE, |log| service.migrate(log))?;
    store.read::<P>(NODE)
}

/// Cuts the power after each operation of a migration, and migrates what is left.
fn survives_power_cuts<P: Protocol>(sample: &str, protocol: &str, service: &impl Service<P>) {
    let (bytes, identity) = fixture(sample, protocol);
    let whole = ForgetfulDisk::of(bytes.clone());
    let expected = migrate(whole.clone(), &identity, service).unwrap();
    assert!(expected.len() >= 3, "{expected:?}");
    let fates: [fn(usize) -> Survives; 4] = [
        |_| Survives::Not,
        |_| Survives::Whole,
        |write| [Survives::Whole, Survives::Not][write % 2],
        |write| [Survives::Prefix(512), Survives::Whole][write % 2],
    ];
    for operations in 0..whole.operations() {
        let disk = ForgetfulDisk::of(bytes.clone());
        disk.fail_after(operations);
        // It may fail only when the store is closed.
        let _ = migrate(disk.clone(), &identity, service);
        for fate in fates {
            let found = migrate(disk.crash(fate), &identity, service);
            assert!(found.unwrap() == expected, "after {operations} operations");
        }
    }
}

fn keys() -> KeyValue {
    KeyValue::new(NODE, KeyValueSettings::default())
}

#[test]
fn the_migration_of_every_service_survives_a_power_cut_at_any_point() {
    survives_power_cuts::<key_value::Protocol>("raft", key_value::PROTOCOL, &keys());
    let accounts = Accounts::new(LedgerSettings::default());
    survives_power_cuts::<Ledger<TwoPhaseCommit>>(
        "two-phase-commit",
        <TwoPhaseCommit>::NAME,
        &accounts,
    );
    survives_power_cuts::<Ledger<ThreePhaseCommit>>(
        "three-phase-commit",
        <ThreePhaseCommit>::NAME,
        &accounts,
    );
    survives_power_cuts::<quorate::registers::Registers<String, Bytes>>(
        "paxos",
        registers::PROTOCOL,
        &registers::Service::new(RegisterSettings::default()),
    );
}

/// Raft's types with the encoding of version 1.
#[derive(Serialize)]
enum OldRecord {
    Term(u64, Option<u16>),
    Append(u64, Vec<(u64, Vec<OldEntry>)>),
    /// The last position, chunks of sessions, and whether the suffix stays.
    Snapshot((u64, u64), Vec<OldChunk>, bool),
}

#[derive(Clone, Serialize)]
enum OldEntry {
    NoOp,
    OpenSession(u64),
    Command(Option<(u64, u64)>, Command),
}

#[derive(Serialize)]
enum OldChunk {
    /// Each with its name, last use, sequence number and reply.
    Sessions(Vec<(u64, u64, u64, Option<()>)>),
}

fn delete(session: u64, sequence: u64, key: &'static str) -> OldEntry {
    OldEntry::Command(
        Some((session, sequence)),
        Command::Delete { key: key.into() },
    )
}

/// Migrates these records. Returns their fold, and the index and key of each command in the log.
fn converted(records: &[OldRecord]) -> (Durable<Map>, Vec<(u64, String)>) {
    let (disk, identity) = (ForgetfulDisk::new(), crate::storage::identity());
    Store::create_on(disk.clone(), &identity, 0).unwrap();
    let database = redb::Builder::new()
        .create_with_backend(disk.clone())
        .unwrap();
    let transaction = database.begin_write().unwrap();
    for (number, record) in (0..).zip(records) {
        let bytes = postcard::serialize_with_flavor(record, vec![1]).unwrap();
        let mut table = transaction.open_table(RECORDS).unwrap();
        table.insert((NODE.0, number, 0), &bytes[..]).unwrap();
    }
    transaction.commit().unwrap();
    drop(database);
    let mut durable = Durable::default();
    for record in migrate::<key_value::Protocol>(disk, &identity, &keys()).unwrap() {
        durable.apply(&record);
    }
    let entries = (durable.log.before().index + 1..).zip(durable.log.entries());
    let commands = entries.filter_map(|(index, (_, entry))| match entry {
        Entry::Command {
            origin: None,
            command: Command::Delete { key },
        } => Some((index, String::from_utf8(key.to_vec()).unwrap())),
        Entry::NoOp => None,
        other => panic!("{other:?}"),
    });
    let commands = commands.collect();
    (durable, commands)
}

#[test]
fn a_migrated_log_has_the_same_entries_wherever_its_snapshot_ends() {
    let log = || {
        let first = vec![
            OldEntry::OpenSession(7),
            delete(1, 1, "first"),
            delete(1, 2, "truncated"),
        ];
        let second = vec![
            OldEntry::NoOp,
            delete(1, 1, "repeated"),
            delete(9, 1, "no such session"),
            delete(1, 2, "second"),
        ];
        vec![
            OldRecord::Append(0, vec![(1, first)]),
            OldRecord::Term(2, Some(1)),
            OldRecord::Append(2, vec![(2, second)]),
        ]
    };
    let (durable, commands) = converted(&log());
    assert_eq!(
        commands,
        [(2, "first".to_owned()), (6, "second".to_owned())]
    );
    assert_eq!((durable.term, durable.voted_for), (2, Some(NODE)));
    assert_eq!(
        [2, 3].map(|index| durable.log.term(index)),
        [Some(1), Some(2)]
    );

    let mut compacted = log();
    let sessions = OldChunk::Sessions(vec![(1, 2, 1, None)]);
    compacted.push(OldRecord::Snapshot((1, 2), vec![sessions], true));
    assert_eq!(converted(&compacted).1, commands[1..]);
}

#[test]
fn a_migration_evicts_sessions_by_the_rule_of_version_1() {
    let mut entries = vec![OldEntry::OpenSession(0); 1 << 14];
    // Session 1 is used, so that the next opening evicts session 2 alone.
    entries.extend([delete(1, 1, "used"), OldEntry::OpenSession(0)]);
    entries.extend([
        delete(1, 2, "kept"),
        delete(2, 1, "evicted"),
        delete(3, 1, "kept too"),
    ]);
    let (_, commands) = converted(&[OldRecord::Append(0, vec![(1, entries)])]);
    let keys = Vec::from_iter(commands.into_iter().map(|(_, key)| key));
    assert_eq!(keys, ["used", "kept", "kept too"]);
}
