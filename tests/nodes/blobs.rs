//! Large records are written beside the log: other records do not wait for them, and a crash at any moment leaves the old log or the new one.

use std::collections::BTreeSet;
use std::sync::mpsc::{Receiver, TryRecvError, channel};
use std::sync::{Arc, Mutex};

use quorate::paxos::{Ballot, Durable, Paxos, Record};
use quorate::protocol::{Data, ProcessId};
use quorate_node::storage::{
    Batch, BlobId, Blobs, Error, ForgetfulDisk, Identity, Store, Survives,
};
use redb::{Builder, Database, ReadableDatabase, ReadableTable, TableDefinition};
use serde::ser::SerializeTuple;
use serde::{Deserialize, Serialize, Serializer};

use crate::drive::{Drive, in_both_formats};
use crate::storage::identity_of;
use crate::storage_format::RECORDS;

const ME: ProcessId = ProcessId(0);
const BALLOT: Ballot = Ballot {
    round: 1,
    proposer: ME,
};
const BLOBS: TableDefinition<(u64, u32), &[u8]> = TableDefinition::new("blobs");
/// The size of a large value, in bytes: several pieces, and more than is written at once.
const LARGE: usize = 600_000;

fn identity() -> Identity {
    identity_of("test", 0, "paxos")
}

fn accepted<V>(value: V) -> Record<V> {
    let ballot = BALLOT;
    Record::Accepted { ballot, value }
}

type Done = Receiver<(BlobId, Result<usize, Arc<Error>>)>;

fn blobs<R: Data>(store: &Store) -> (Blobs<R>, Done) {
    let (done, is_done) = channel();
    let blobs = Blobs::new(store, Vec::new(), move |id, result| {
        // A test may end before.
        let _ = done.send((id, result));
    });
    (blobs, is_done)
}

/// Replaces the log by one that refers to a blob.
fn refer<V: Data>(store: &mut Store, value: V, blob: BlobId) -> Result<(), Error> {
    let durable = Durable {
        accepted: Some((BALLOT, value)),
        ..Durable::default()
    };
    let mut batch = Batch::new();
    batch.replace_by::<Paxos<V>>(ME, &durable, |_| Some(blob))?;
    store.write(batch)
}

/// A value whose encoding waits, half way, until [`GATE`] is open.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Deserialize)]
struct Waits(String, String);

static GATE: Mutex<()> = Mutex::new(());

impl Serialize for Waits {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut halves = serializer.serialize_tuple(2)?;
        halves.serialize_element(&self.0)?;
        drop(GATE.lock());
        halves.serialize_element(&self.1)?;
        halves.end()
    }
}

#[test]
fn records_become_durable_while_a_blob_is_being_written() {
    in_both_formats(|empty| {
        let disk = empty();
        let mut store = disk.create(&identity(), 0).expect("an empty disk");
        let (mut blobs, done) = blobs(&store);
        let half = "x".repeat(LARGE);
        let large = Waits(half.clone(), half);
        let closed = GATE.lock().expect("nobody panics");
        let blob = blobs.write(&accepted(large.clone()), true);
        assert_eq!(
            blobs.write(&accepted(large.clone()), true),
            blob,
            "it is written once"
        );

        let small = accepted(1_u8);
        let mut batch = Batch::new();
        batch
            .append::<Paxos<u8>>(ME, &small)
            .expect("it can be encoded");
        store.write(batch).expect("there is room");
        assert!(matches!(done.try_recv(), Err(TryRecvError::Empty)));
        assert!(!blobs.are_durable(&[blob]));
        let (left, _) = disk
            .crash(|_| Survives::Not)
            .open(&identity())
            .expect("its own");
        assert_eq!(left.read::<Paxos<u8>>(ME).expect("it is whole"), [small]);

        drop(closed);
        let (id, written) = done.recv().expect("it is written");
        written.expect("there is room");
        assert!(id == blob && blobs.on_durable(blob) && blobs.are_durable(&[blob]));
        refer(&mut store, large.clone(), blob).expect("there is room");
        let (left, _) = disk
            .crash(|_| Survives::Not)
            .open(&identity())
            .expect("its own");
        let log = left.read::<Paxos<Waits>>(ME).expect("it is whole");
        assert_eq!(log, [accepted(large.clone())]);
        let replayed = left
            .replay::<quorate::paxos::Durable<Waits>>(ME)
            .expect("it is whole");
        assert_eq!(replayed.blobs, [(blob, accepted(large))]);
    });
}

/// The value of the blob with this number.
fn large(number: usize) -> String {
    number.to_string().repeat(LARGE)
}

/// Two records that are appended with this number.
fn small(number: usize) -> [Record<String>; 2] {
    ["a", "b"].map(|letter| accepted(format!("{letter}{number}")))
}

/// The number of the blob that is a checkpoint.
const CHECKPOINT: usize = 2;

/// The logs that [`write_history`] writes, one after the other.
fn history() -> Vec<Vec<Record<String>>> {
    let mut logs = vec![Vec::new()];
    for number in 1..=3 {
        let before = logs.last().into_iter().flatten().cloned();
        logs.push(before.chain(small(number)).collect());
        let [before, behind] = small(number);
        logs.push(match number {
            CHECKPOINT => vec![before, Record::Promised { ballot: BALLOT }, behind],
            _ => vec![accepted(large(number)), behind],
        });
    }
    logs
}

/// Appends small records, and replaces those before a reserved place by a blob, again and again. Returns how many of these writes were reported
/// durable.
fn write_history(disk: &Drive) -> usize {
    let Ok(mut store) = disk.create(&identity(), 0) else {
        return 0;
    };
    let (mut blobs, done) = blobs(&store);
    for number in 1..=3 {
        let [before, behind] = small(number);
        let mut batch = Batch::new();
        let appended = batch.append::<Paxos<String>>(ME, &before);
        batch.reserve(ME, 1);
        let appended = appended.and(batch.append::<Paxos<String>>(ME, &behind));
        appended.expect("they can be encoded");
        if store.write(batch).is_err() {
            return 2 * number - 2;
        }
        let mut batch = Batch::new();
        let blob = if number == CHECKPOINT {
            let blob = blobs.checkpoint::<Durable<String>>(ME);
            batch.fill_with_checkpoint(ME, blob);
            blob
        } else {
            let large = accepted(large(number));
            let blob = blobs.write(&large, true);
            let filled = batch.fill::<Paxos<String>>(ME, &[large], |_| Some(blob));
            filled.expect("a reference has an encoding");
            blob
        };
        let (_, written) = done.recv().expect("the thread runs");
        if written.is_err() || store.write(batch).is_err() {
            return 2 * number - 1;
        }
        let obsolete = blobs.keep(&[blob]);
        assert_eq!(obsolete.len(), usize::from(number > 1));
        blobs.delete(obsolete);
    }
    6
}

#[test]
fn a_crash_at_any_moment_leaves_the_log_with_the_old_blob_or_with_the_new_one() {
    in_both_formats(|empty| {
        let whole = empty();
        assert_eq!(write_history(&whole), 6);
        let operations = whole.operations();
        assert!(operations > 100, "{operations} are too few to be cut");
        let (history, mut found) = (history(), BTreeSet::new());
        for cut in 0..=operations {
            let disk = empty();
            disk.fail_after(cut);
            let reported = write_history(&disk);
            for survives in [
                |_| Survives::Not,
                |_| Survives::Whole,
                |number| match number % 2 {
                    0 => Survives::Whole,
                    _ => Survives::Not,
                },
            ] {
                let Ok((store, _)) = disk.crash(survives).open(&identity()) else {
                    assert_eq!(reported, 0, "cut after {cut}");
                    continue;
                };
                let log = store.read::<Paxos<String>>(ME).expect("it is whole");
                let state = history[reported..].iter().position(|state| *state == log);
                let state = state.unwrap_or_else(|| panic!("cut after {cut}: other records"));
                found.insert(reported + state);
            }
        }
        assert_eq!(found, (0..=6).collect());
    });
}

fn database(disk: &ForgetfulDisk) -> Database {
    let opened = Builder::new().create_with_backend(disk.clone());
    opened.expect("it was closed")
}

/// The numbers of the pieces on the disk, by blob.
fn pieces(disk: &ForgetfulDisk) -> Vec<(u64, u32)> {
    let transaction = database(&disk.crash(|_| Survives::Whole));
    let transaction = transaction.begin_read().expect("it can be read");
    let table = transaction.open_table(BLOBS).expect("there is one");
    let pieces = table.iter().expect("it can be read");
    let pieces = pieces.map(|piece| piece.expect("it can be read").0.value());
    pieces.collect()
}

#[test]
fn blobs_to_which_no_log_refers_are_deleted() {
    in_both_formats(|empty| {
        let disk = empty();
        assert_eq!(write_history(&disk), 6);
        let left = pieces(&disk.tables);
        assert!(
            left.len() > 10 && left.iter().all(|(blob, _)| *blob == 2),
            "{left:?}"
        );

        let (store, _) = disk.open(&identity()).expect("its own");
        let (mut blobs, done) = blobs(&store);
        blobs.write(&accepted(large(4)), true);
        done.recv()
            .expect("the thread runs")
            .1
            .expect("there is room");
        drop((blobs, store));
        assert!(pieces(&disk.tables).len() > left.len());
        let (store, _) = disk.open(&identity()).expect("its own");
        drop((self::blobs::<Record<String>>(&store), store));
        assert_eq!(pieces(&disk.tables), left);
    });
}

#[test]
fn a_blob_of_which_a_piece_is_gone_is_refused_with_its_place() {
    in_both_formats(|empty| {
        let disk = empty();
        assert_eq!(write_history(&disk), 6);
        for piece in pieces(&disk.tables) {
            let damaged = disk.crash(|_| Survives::Whole);
            let database = database(&damaged.tables);
            let transaction = database.begin_write().expect("it can be written");
            let mut table = transaction.open_table(BLOBS).expect("there is one");
            table.remove(piece).expect("it was there");
            drop(table);
            transaction.commit().expect("there is room");
            drop(database);
            let (store, _) = damaged.open(&identity()).expect("its own");
            let error = store
                .read::<Paxos<String>>(ME)
                .expect_err("a piece is gone");
            let is_refused = matches!(
                error,
                Error::Missing {
                    process: ME,
                    number: 7
                } | Error::Unreadable {
                    process: ME,
                    number: 7
                }
            );
            assert!(is_refused, "{piece:?}: {error:?}");
        }
    });
}

#[test]
fn a_checkpoint_of_an_earlier_run_counts_as_log_and_is_deleted_once_it_is_replaced() {
    in_both_formats(|empty| {
        let disk = empty();
        drop(disk.create(&identity(), 0).unwrap());
        for run in 0..3 {
            let (mut store, _) = disk.open(&identity()).unwrap();
            let (mut blobs, done) = blobs(&store);
            let mut batch = Batch::new();
            // The place of a checkpoint that was never finished.
            batch.reserve(ME, 1);
            let record = accepted(large(run));
            batch.append::<Paxos<String>>(ME, &record).unwrap();
            batch.reserve(ME, 1);
            store.write(batch).unwrap();
            let blob = blobs.checkpoint::<Durable<String>>(ME);
            let bytes = done.recv().unwrap().1.unwrap();
            let mut batch = Batch::new();
            batch.fill_with_checkpoint(ME, blob);
            store.write(batch).unwrap();
            assert_eq!(store.bytes(ME).unwrap(), bytes);
            assert!(store.read::<Paxos<String>>(ME).unwrap()[0] == record);
            let obsolete = blobs.keep(&[blob]);
            blobs.delete(obsolete);
            drop((blobs, store));
            assert!(
                pieces(&disk.tables)
                    .iter()
                    .all(|(blob, _)| *blob == run as u64)
            );
        }
    });
}

#[test]
fn a_checkpoint_and_its_reference_have_these_bytes() {
    let disk = ForgetfulDisk::new();
    let mut store = Store::create_on(disk.clone(), &identity(), 0).unwrap();
    let (mut blobs, done) = blobs(&store);
    let mut batch = Batch::new();
    batch.append::<Paxos<u8>>(ME, &accepted(7)).unwrap();
    batch.reserve(ME, 1);
    store.write(batch).unwrap();
    let mut batch = Batch::new();
    batch.fill_with_checkpoint(ME, blobs.checkpoint::<Durable<u8>>(ME));
    done.recv().unwrap().1.unwrap();
    store.write(batch).unwrap();
    drop((blobs, store));
    let database = database(&disk);
    let transaction = database.begin_read().unwrap();
    let reference = transaction
        .open_table(RECORDS)
        .unwrap()
        .get_owned((0, 1, 0));
    assert_eq!(reference.unwrap().unwrap().value(), b"\xfe\0\0\0\0\0\0\0\0");
    // The version, the number of records, and these: accepted, promised.
    let blob = transaction.open_table(BLOBS).unwrap().get_owned((0, 0));
    assert_eq!(blob.unwrap().unwrap().value(), [3, 2, 2, 1, 0, 7, 1, 1, 0]);
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Deserialize)]
struct Panics;

impl Serialize for Panics {
    fn serialize<S: Serializer>(&self, _: S) -> Result<S::Ok, S::Error> {
        panic!("a bug of a protocol");
    }
}

#[test]
fn a_panic_while_a_blob_is_written_is_reported() {
    let store = Store::create_on(ForgetfulDisk::new(), &identity(), 0).unwrap();
    let (mut blobs, done) = blobs(&store);
    blobs.write(&Panics, true);
    let error = done.recv().unwrap().1.unwrap_err();
    assert!(matches!(*error, Error::Panicked), "{error}");
}
