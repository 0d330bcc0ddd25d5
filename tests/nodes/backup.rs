//! Backups of the map: a file is whole, or refused; a store that is made of it holds the same.

use bytes::Bytes;
use quorate::protocol::{DiskState, ProcessId};
use quorate::raft::{Durable, StateMachine};
use quorate_node::key_value::{
    Backup, BackupError, BackupReader, BackupWriter, Command, Map, Protocol, Summary,
};
use quorate_node::storage::{ForgetfulDisk, Store, Survives};

use crate::storage::identity_of;

fn backup(keys: u32) -> (Map, Backup) {
    let mut map = Map::default();
    for key in 0..keys {
        let key = Bytes::from(key.to_string());
        let value = key.repeat(3).into();
        map.apply(&Command::Put { key, value });
    }
    let summary = Summary {
        index: 7,
        keys: map.len() as u64,
        hash: map.pairs_hash(),
    };
    let chunks = map.snapshot();
    let backup = Backup {
        cluster: "test".to_owned(),
        summary,
        chunks,
    };
    (map, backup)
}

fn written(backup: &Backup) -> Vec<u8> {
    let mut file = Vec::new();
    backup.write(&mut file).unwrap();
    file
}

#[test]
fn a_backup_is_read_as_it_was_written_and_refused_if_any_byte_differs_or_lacks() {
    for keys in [0, 3] {
        let (_, backup) = backup(keys);
        let file = written(&backup);
        assert_eq!(Backup::read(&mut &file[..]).unwrap(), backup);
        for place in 0..file.len() {
            let read = Backup::read(&mut &file[..place]);
            assert!(read.is_err(), "the first {place} bytes: {read:?}");
            let mut damaged = file.clone();
            damaged[place] ^= 0x10;
            let read = Backup::read(&mut &damaged[..]);
            assert!(read.is_err(), "byte {place} differs: {read:?}");
        }
        let longer = [&file[..], &[0]].concat();
        let read = Backup::read(&mut &longer[..]);
        assert!(matches!(read, Err(BackupError::Damaged)), "{read:?}");
    }
}

#[test]
fn a_backup_whose_parts_are_not_those_of_its_summary_fails_to_be_written() {
    let (_, mut backup) = backup(3);
    backup.summary.keys += 1;
    let written = backup.write(&mut Vec::new());
    assert!(matches!(written, Err(BackupError::Damaged)), "{written:?}");
}

#[test]
fn a_new_store_that_is_made_of_a_backup_holds_the_same_map() {
    let (map, backup) = backup(10_000);
    let identity = identity_of("other", 1, "any");
    let (disk, me) = (ForgetfulDisk::new(), ProcessId(1));
    let mut store = Store::create_on(disk.clone(), &identity, 0).unwrap();
    backup.restore(&mut store, me).unwrap();
    drop(store);
    let disk = disk.crash(|_| Survives::Not);
    let (store, _) = Store::open_on(disk, &identity).unwrap();
    let mut durable = Durable::<Map>::default();
    for record in store.read::<Protocol>(me).unwrap() {
        durable.apply(&record);
    }
    let snapshot = durable.snapshot.unwrap();
    assert_eq!(snapshot.last.index, 7);
    let chunks = snapshot.chunks.iter().filter_map(|chunk| match chunk {
        quorate::raft::Chunk::Machine(chunk) => Some(chunk.clone()),
        quorate::raft::Chunk::Sessions(_) => None,
    });
    assert_eq!(Map::restore(&Vec::from_iter(chunks)), Some(map));
}

#[test]
fn a_backup_whose_parts_are_out_of_order_fails_to_be_written() {
    let (_, mut backup) = large_backup(3);
    backup.chunks.swap(0, 1);
    let written = backup.write(&mut Vec::new());
    assert!(matches!(written, Err(BackupError::Damaged)), "{written:?}");
}

/// A backup with values of 16 KiB.
fn large_backup(mebibytes: u32) -> (Map, Backup) {
    let mut map = Map::default();
    let value = bytes::Bytes::from(vec![7; 16 << 10]);
    for key in 0..mebibytes * 64 {
        let (key, value) = (key.to_be_bytes().to_vec().into(), value.clone());
        map.apply(&Command::Put { key, value });
    }
    let backup = Backup {
        cluster: "test".to_owned(),
        summary: Summary {
            index: 7,
            keys: map.len() as u64,
            hash: map.pairs_hash(),
        },
        chunks: map.snapshot(),
    };
    (map, backup)
}

#[test]
fn a_backup_is_written_and_verified_with_one_part_in_memory() {
    let (_, backup) = large_backup(12);
    let encode = |chunk| postcard::to_vec(chunk).unwrap();
    let (parts, file) = (
        Vec::from_iter(backup.chunks.iter().map(encode)),
        written(&backup),
    );
    let writing = allocation_counter::measure(|| {
        let mut writer = BackupWriter::new(std::io::sink(), backup.header()).unwrap();
        for part in &parts {
            writer.write(postcard::from_bytes(part).unwrap()).unwrap();
        }
        writer.finish().unwrap();
    });
    assert!(writing.bytes_max < 5 << 20, "{writing:?}");
    let verifying = allocation_counter::measure(|| {
        let header = BackupReader::new(&file[..]).unwrap().verify().unwrap();
        assert_eq!(header, backup.header());
    });
    assert!(verifying.bytes_max < 5 << 20, "{verifying:?}");
}

#[test]
fn restoring_a_backup_makes_no_copy_of_it() {
    let (_, backup) = large_backup(32);
    let directory = tempfile::tempdir().unwrap();
    let mut store = Store::create(directory.path(), &identity_of("other", 1, "any"), 0).unwrap();
    let restoring =
        allocation_counter::measure(|| backup.restore(&mut store, ProcessId(1)).unwrap());
    // The store's cache has 16 MiB.
    assert!(restoring.bytes_max < 24 << 20, "{restoring:?}");
}
