//! The high-water mark, the verification of reads, and the shrinking of a store's file.

use std::fs;
use std::path::Path;

use quorate::paxos::{self, Ballot, Paxos};
use quorate::two_phase_commit::{Durable, Record, TwoPhaseCommit};
use quorate_node::storage::{
    Batch, Blobs, Disk, Error, FILE_NAME, Gap, LOG_FILE_NAME, MARK_FILE_NAME, Store, Survives,
};

use crate::drive::in_both_formats;
use crate::storage::{ONE, batch, identity};

/// The tables, and the log file if there is one.
type Files = (Vec<u8>, Option<Vec<u8>>);

/// The files of a store and its mark, as a kill would leave them now.
fn files(directory: &Path) -> (Files, Vec<u8>) {
    let read = |name| fs::read(directory.join(name)).ok();
    let store = (read(FILE_NAME).unwrap(), read(LOG_FILE_NAME));
    (store, read(MARK_FILE_NAME).unwrap())
}

fn open((tables, log): &Files, mark: Option<&[u8]>) -> Result<(), Error> {
    let directory = tempfile::tempdir().unwrap();
    fs::write(directory.path().join(FILE_NAME), tables).unwrap();
    if let Some(log) = log {
        fs::write(directory.path().join(LOG_FILE_NAME), log).unwrap();
    }
    if let Some(mark) = mark {
        fs::write(directory.path().join(MARK_FILE_NAME), mark).unwrap();
    }
    Store::open(directory.path(), &identity()).map(drop)
}

/// The files after the creation of a store, after each of several writes, after a restart, and
/// after the same in format 2.
fn history() -> Vec<(Files, Vec<u8>)> {
    let directory = tempfile::tempdir().unwrap();
    let mut store = Store::create(directory.path(), &identity(), 0).unwrap();
    let mut history = vec![files(directory.path())];
    for number in 0..2 {
        store.write(batch(ONE, [number])).unwrap();
        history.push(files(directory.path()));
    }
    drop(store);
    let store = Store::open(directory.path(), &identity()).unwrap();
    history.push(files(directory.path()));
    drop(store);
    Store::remove_log_file(directory.path()).unwrap();
    let (mut store, _) = Store::open(directory.path(), &identity()).unwrap();
    history.push(files(directory.path()));
    store.write(batch(ONE, [2])).unwrap();
    history.push(files(directory.path()));
    history
}

#[test]
fn a_store_is_refused_if_and_only_if_it_is_behind_its_mark() {
    let history = history();
    for (written, (store, _)) in history.iter().enumerate() {
        for (marked, (_, mark)) in history.iter().enumerate() {
            match open(store, Some(mark)) {
                Ok(()) => assert!(marked <= written),
                Err(Error::LostCommit) => assert!(marked > written),
                Err(error) => panic!("{error}"),
            }
        }
    }
}

#[test]
fn the_gap_of_an_older_copy_covers_all_commits_that_it_lacks() {
    for (has_log, name) in [(true, LOG_FILE_NAME), (false, FILE_NAME)] {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path();
        drop(Store::create(path, &identity(), 1 << 16).unwrap());
        if !has_log {
            Store::remove_log_file(path).unwrap();
        }
        let first_run = fs::read(path.join(FILE_NAME)).unwrap();
        let (mut store, _) = Store::open(path, &identity()).unwrap();
        let ((tables, log), _) = files(path);
        (0..100).for_each(|number| store.write(batch(ONE, [number])).unwrap());
        let (killed, _) = files(path);
        drop(store);
        assert_eq!(Store::gap(path).unwrap(), None);
        fs::write(path.join(FILE_NAME), killed.0).unwrap();
        fs::write(path.join(name), log.unwrap_or(tables)).unwrap();
        // Each frame has 40 bytes and one record.
        let expected = if has_log {
            Gap::Bytes(4100)
        } else {
            Gap::Records(100)
        };
        assert_eq!(Store::gap(path).unwrap(), Some(expected));
        fs::write(path.join(FILE_NAME), first_run).unwrap();
        assert!(matches!(Store::gap(path), Ok(Some(Gap::Starts(1..)))));
    }
}

#[test]
fn a_missing_torn_or_foreign_mark_refuses_nothing() {
    let (history, foreign) = (history(), history());
    let ((store, _), (_, mark)) = (&history[0], &history[3]);
    open(store, None).unwrap();
    open(store, Some(&foreign[3].1)).unwrap();
    for byte in 0..mark.len() {
        open(store, Some(&mark[..byte])).unwrap();
        let mut damaged = mark.clone();
        damaged[byte] ^= 1;
        open(store, Some(&damaged)).unwrap();
    }
}

#[test]
fn a_log_that_is_replaced_by_no_records_is_not_behind_its_mark() {
    let directory = tempfile::tempdir().unwrap();
    let mut store = Store::create(directory.path(), &identity(), 0).unwrap();
    store.write(batch(ONE, [1, 2])).unwrap();
    let mut empty = Batch::new();
    empty
        .replace::<TwoPhaseCommit>(ONE, &Durable::default())
        .unwrap();
    store.write(empty).unwrap();
    drop(store);
    let (_, recovery) = Store::open(directory.path(), &identity()).unwrap();
    assert_eq!(recovery.records, 0);
}

#[test]
fn a_blob_that_is_damaged_while_the_store_is_open_is_not_read_and_stops_writes() {
    in_both_formats(|empty| {
        let disk = empty();
        let mut store = disk.create(&identity(), 0).unwrap();
        // Larger than the cache.
        let record = paxos::Record::Accepted {
            ballot: Ballot {
                round: 1,
                proposer: ONE,
            },
            value: "x".repeat(20 << 20),
        };
        let (done, is_done) = std::sync::mpsc::channel();
        let mut blobs = Blobs::new(&store, Vec::new(), move |_, written| {
            done.send(written).unwrap()
        });
        let blob = blobs.write(&record, false);
        is_done.recv().unwrap().unwrap();
        let mut reference = Batch::new();
        reference.reserve(ONE, 1);
        reference
            .fill::<Paxos<String>>(ONE, std::slice::from_ref(&record), |_| Some(blob))
            .unwrap();
        store.write(reference).unwrap();
        assert!(store.read::<Paxos<String>>(ONE).unwrap() == [record]);
        let bytes = disk.tables.bytes();
        for place in (2000..bytes.len())
            .step_by(1 << 16)
            .filter(|place| bytes[*place] == b'x')
        {
            disk.tables.write(place as u64, b"y").unwrap();
        }
        let read = store.read::<Paxos<String>>(ONE).map(drop);
        assert!(matches!(read, Err(Error::Damaged(_))), "{read:?}");
        let written = store.write(batch(ONE, [1]));
        assert!(matches!(written, Err(Error::Damaged(_))), "{written:?}");
    });
}

#[test]
fn a_power_cut_at_any_point_of_shrinking_loses_no_record() {
    in_both_formats(|empty| {
        let before = empty();
        let mut store = before.create(&identity(), 1 << 20).unwrap();
        store.write(batch(ONE, 0..300)).unwrap();
        let records = store.read::<TwoPhaseCommit>(ONE).unwrap();
        let before = before.crash(|_| Survives::Not);
        for operations in 0.. {
            let disk = before.crash(|_| Survives::Not);
            let (store, _) = disk.open(&identity()).unwrap();
            let (begin, length) = (disk.operations(), disk.length());
            disk.fail_after(operations);
            Blobs::<Record>::new(&store, Vec::new(), |_, _| {}).shrink();
            for kept in [0, 1] {
                let survives = |write| {
                    if write % 2 == kept {
                        Survives::Whole
                    } else {
                        Survives::Not
                    }
                };
                let (store, _) = disk.crash(survives).open(&identity()).unwrap();
                assert_eq!(store.read::<TwoPhaseCommit>(ONE).unwrap(), records);
            }
            if disk.operations() - begin < operations {
                assert!(disk.length() < length / 4);
                break;
            }
        }
    });
}
