//! The log file of store format 4, and the conversions to and from it.

use std::fs;
use std::path::Path;

use quorate::two_phase_commit::{Record, TwoPhaseCommit};
use quorate_node::storage::{
    Batch, Blobs, Disk, Error, FILE_NAME, ForgetfulDisk, LOG_FILE_NAME, MARK_FILE_NAME, Store,
    Survives,
};

use crate::drive::Drive;
use crate::storage::{ONE, TWO, batch, durable, identity, read, record};

fn replacement(numbers: impl IntoIterator<Item = u64>) -> Batch {
    let mut batch = Batch::new();
    (batch.replace::<TwoPhaseCommit>(ONE, &durable(numbers))).unwrap();
    batch
}

fn killed(drive: &Drive) -> Drive {
    drive.crash(|_| Survives::Whole)
}

#[test]
fn a_batch_costs_one_write_and_one_sync() {
    let drive = Drive::with_log();
    let mut store = drive.create(&identity(), 1 << 16).unwrap();
    let before = (drive.operations(), drive.records().syncs());
    for number in 0..100 {
        store.write(batch(ONE, number..number + 10)).unwrap();
    }
    assert_eq!(drive.operations() - before.0, 200);
    assert_eq!(drive.records().syncs() - before.1, 100);
}

#[test]
fn recycled_space_is_used_again_and_its_old_records_never_return() {
    let drive = Drive::with_log();
    let mut store = drive.create(&identity(), 4096).unwrap();
    // This record must not keep the space after it from being recycled.
    store.write(batch(TWO, [1])).unwrap();
    for round in 0..60 {
        // Short frames of several lengths often end where an old one begins.
        let numbers = round..round + 1;
        for _ in 0..10 {
            store.write(batch(ONE, 0..round % 3)).unwrap();
        }
        store.write(replacement(numbers.clone())).unwrap();
        let (reopened, _) = killed(&drive).open(&identity()).unwrap();
        let expected = [numbers.map(record).collect(), vec![record(1)]];
        assert_eq!(read(&reopened), expected);
    }
    assert_eq!(drive.records().len().unwrap(), 4096);
}

#[test]
fn without_a_mark_damage_is_refused_in_every_batch_but_the_last() {
    let drive = Drive::with_log();
    let mut store = drive.create(&identity(), 4096).unwrap();
    for number in 0..3 {
        store.write(batch(ONE, [number])).unwrap();
    }
    // A frame has a header of 24 bytes, 9 bytes of payload, and padding.
    let (bytes, frame) = (drive.records().bytes(), 40);
    for place in (0..3 * frame).filter(|place| place % frame < 24 + 9) {
        let mut damaged = bytes.clone();
        damaged[place] ^= 0x10;
        match drive.with_file(1, damaged).open(&identity()) {
            Ok((_, recovery)) => assert_eq!((place / frame, recovery.records), (2, 2)),
            Err(error) => {
                let named = format!("byte {} of quorate.wal", place / frame * frame);
                assert!(place / frame < 2 && error.is_data_loss(), "{place}");
                assert!(error.to_string().contains(&named), "{error}");
            }
        }
    }
}

#[test]
fn a_batch_that_a_restart_has_read_survives_a_power_cut() {
    let drive = Drive::with_log();
    let mut store = drive.create(&identity(), 4096).unwrap();
    drive.fail_after(1);
    store.write(batch(ONE, [1])).unwrap_err();
    drop(store);
    // The process was killed before its sync, and the page cache has the frame.
    let restarted = drive.restarted();
    let (_store, recovery) = restarted.open(&identity()).unwrap();
    assert_eq!(recovery.records, 1);
    let after_power_cut = restarted.crash(|_| Survives::Not).open(&identity());
    assert_eq!(after_power_cut.unwrap().1.records, 1);
}

#[test]
fn damage_to_the_last_commit_of_the_tables_loses_no_batch_in_new_space() {
    let drive = Drive::with_log();
    let mut store = drive.create(&identity(), 0).unwrap();
    let before = drive.tables.bytes();
    store.write(batch(ONE, [1])).unwrap();
    let after = drive.tables.bytes();
    let changed = (0..after.len()).filter(|place| before.get(*place) != Some(&after[*place]));
    let mut opened = 0;
    for place in changed.filter(|place| after[*place] != 0).step_by(7) {
        let mut damaged = after.clone();
        damaged[place] ^= 1;
        if let Ok((_, recovery)) = drive.with_file(0, damaged).open(&identity()) {
            assert_eq!(recovery.records, 1, "byte {place}");
            opened += 1;
        }
    }
    assert!(opened > 0, "redb has rolled no commit back");
}

#[test]
fn a_disk_error_while_shrinking_loses_no_later_write() {
    for operations in 0.. {
        let drive = Drive::with_log();
        let mut store = drive.create(&identity(), 4096).unwrap();
        store.write(batch(ONE, [1])).unwrap();
        let before = drive.tables.operations();
        drive.tables.fail_after(operations);
        Blobs::<Record>::new(&store, Vec::new(), |_, _| {}).shrink();
        let has_failed = drive.tables.operations() - before > operations;
        let acknowledged = 1 + u64::from(store.write(batch(ONE, [2])).is_ok());
        let (_, recovery) = killed(&drive).open(&identity()).unwrap();
        assert!(recovery.records >= acknowledged, "after {operations}");
        if !has_failed {
            break;
        }
    }
}

#[test]
fn a_batch_that_is_damaged_while_the_store_is_open_is_not_read_and_stops_writes() {
    let drive = Drive::with_log();
    let mut store = drive.create(&identity(), 0).unwrap();
    store.write(batch(ONE, [1])).unwrap();
    drive.records().write(30, &[0xaa]).unwrap();
    let read = store.read::<TwoPhaseCommit>(ONE);
    assert!(matches!(read, Err(Error::Damaged(_))), "{read:?}");
    let written = store.write(batch(ONE, [2]));
    assert!(matches!(written, Err(Error::Damaged(_))), "{written:?}");
}

#[test]
fn the_log_of_another_store_and_a_single_disk_are_refused() {
    let [drive, other] = [(); 2].map(|()| {
        let drive = Drive::with_log();
        let mut store = drive.create(&identity(), 0).unwrap();
        store.write(batch(ONE, [1])).unwrap();
        store.close().unwrap();
        drive
    });
    let mixed = drive
        .with_file(1, other.records().bytes())
        .open(&identity());
    assert!(matches!(mixed, Err(Error::Damaged(_))), "{mixed:?}");
    let alone = Store::open_on(drive.tables, &identity());
    assert!(matches!(alone, Err(Error::NeedsLog)), "{alone:?}");
    let used = Store::create_on_disks(ForgetfulDisk::new(), other.log.unwrap(), &identity(), 0);
    assert!(matches!(used, Err(Error::NotEmpty)), "{used:?}");
}

#[test]
fn the_loss_of_either_file_stops_writes_and_is_reported_as_data_loss() {
    for (lost, kept) in [(FILE_NAME, LOG_FILE_NAME), (LOG_FILE_NAME, FILE_NAME)] {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path();
        let mut store = Store::create(path, &identity(), 0).unwrap();
        store.write(batch(ONE, [1])).unwrap();
        fs::remove_file(path.join(lost)).unwrap();
        assert!(matches!(store.write(batch(ONE, [2])), Err(Error::Removed)));
        drop(store);
        let error = Store::open(path, &identity()).unwrap_err();
        assert!(error.is_data_loss() && error.to_string().contains(lost));
        let created = Store::create(path, &identity(), 0);
        assert!(matches!(created, Err(Error::NotEmpty)), "{created:?}");
        assert!(path.join(kept).exists());
    }
}

#[test]
fn a_file_that_is_truncated_while_the_store_is_open_stops_writes() {
    // Without preallocated space, the write that follows makes the log file long again.
    for (name, room) in [
        (LOG_FILE_NAME, 1 << 20),
        (LOG_FILE_NAME, 0),
        (FILE_NAME, 1 << 20),
    ] {
        for length in [0, 4000] {
            let directory = tempfile::tempdir().unwrap();
            let mut store = Store::create(directory.path(), &identity(), room).unwrap();
            store.write(batch(ONE, [1])).unwrap();
            let file = fs::File::options()
                .write(true)
                .open(directory.path().join(name));
            file.unwrap().set_len(length).unwrap();
            let error = store.write(batch(ONE, 0..1000)).unwrap_err();
            let named = error.to_string().contains(&format!("{name} is truncated"));
            assert!(named && error.is_data_loss(), "{name}, {length}: {error}");
        }
    }
}

#[test]
fn an_older_log_that_is_copied_over_the_open_one_stops_writes() {
    let directory = tempfile::tempdir().unwrap();
    let log = directory.path().join(LOG_FILE_NAME);
    let mut store = Store::create(directory.path(), &identity(), 4096).unwrap();
    store.write(batch(ONE, [1])).unwrap();
    let older = fs::read(&log).unwrap();
    store.write(batch(ONE, [2])).unwrap();
    fs::write(&log, older).unwrap();
    let written = store.write(batch(ONE, [3]));
    assert!(matches!(written, Err(Error::Damaged(_))), "{written:?}");
}

fn formats(conversion: Result<quorate_node::storage::Conversion, Error>) -> (u64, u64) {
    conversion.map(|it| (it.from, it.to)).unwrap()
}

fn append(directory: &Path, number: u64) {
    let (mut store, _) = Store::open(directory, &identity()).unwrap();
    assert_eq!(read(&store)[0], Vec::from_iter((0..number).map(record)));
    store.write(batch(ONE, [number])).unwrap();
}

#[test]
fn conversions_keep_all_records_and_opening_converts_nothing() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    drop(Store::create(path, &identity(), 0).unwrap());
    for number in [0, 2] {
        append(path, number);
        assert_eq!(formats(Store::add_log_file(path, 0)), (4, 4));
        assert_eq!(formats(Store::remove_log_file(path)), (4, 2));
        append(path, number + 1);
        assert!(!path.join(LOG_FILE_NAME).exists() && path.join(MARK_FILE_NAME).exists());
        let too_large = Store::add_log_file(path, u64::MAX);
        assert!(matches!(too_large, Err(Error::NoRoom { .. })));
        assert_eq!(formats(Store::remove_log_file(path)), (2, 2));
        assert_eq!(formats(Store::add_log_file(path, 8192)), (2, 4));
    }
    append(path, 4);
}

#[test]
fn the_records_that_fill_reserved_places_survive_a_downgrade() {
    let directory = tempfile::tempdir().unwrap();
    let mut store = Store::create(directory.path(), &identity(), 0).unwrap();
    let mut filled = batch(ONE, [9]);
    filled.reserve(ONE, 1);
    filled.extend(batch(ONE, [1]));
    (filled.fill::<TwoPhaseCommit>(ONE, &[record(0)], |_| None)).unwrap();
    store.write(filled).unwrap();
    drop(store);
    Store::remove_log_file(directory.path()).unwrap();
    append(directory.path(), 2);
}

#[test]
fn a_frame_has_these_bytes() {
    let drive = Drive::with_log();
    let mut store = drive.create(&identity(), 0).unwrap();
    let mut batch = batch(TWO, [5]);
    batch.reserve(TWO, 1);
    (batch.fill::<TwoPhaseCommit>(TWO, &[record(6)], |_| None)).unwrap();
    store.write(batch).unwrap();
    let bytes = drive.records().bytes();
    let payload = [
        &[3][..],
        &[0, 7, 0, 4, 3, 4, 1, 5],
        &[0, 7, 1, 1, 0xff],
        &[1, 7, 1, 1, 4, 3, 4, 1, 6],
    ]
    .concat();
    assert_eq!(bytes[8..16], (payload.len() as u64).to_le_bytes());
    assert_eq!(bytes[24..][..payload.len()], payload);
}
