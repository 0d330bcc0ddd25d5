//! After a failed sync, Linux returns data from its cache that is not on the disk. A restart must
//! not rely on that data before it has made it durable.

use std::sync::Arc;
use std::sync::atomic::AtomicIsize;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::mpsc::channel;

use quorate::two_phase_commit::{Record, TwoPhaseCommit};
use quorate_node::key_value::{KeyValue, Protocol};
use quorate_node::storage::{BackendError, Batch, Blobs, Disk, ForgetfulDisk, Store, Survives};

use crate::alone::{ME, node_on};
use crate::drive::{Drive, in_both_formats};
use crate::storage::{ONE, TWO, batch, identity, read, record};

#[test]
fn lost_sectors_stay_readable_until_they_are_evicted_and_no_sync_writes_them() {
    let disk = ForgetfulDisk::new();
    disk.write(500, &[1; 1000]).unwrap();
    let mut is_lost = [true, false, true].into_iter();
    disk.lose_sectors(|| is_lost.next().unwrap());
    disk.sync_data().unwrap();
    let stored = [&[0; 512][..], &[1; 512], &[0; 476]].concat();
    assert_eq!(disk.bytes()[500..], [1; 1000]);
    assert_eq!(disk.crash(|_| Survives::Whole).bytes(), stored);
    disk.evict(|| true);
    assert_eq!(disk.bytes(), stored);
}

/// Performs every kind of write until one fails. Returns the number of acknowledged records of `TWO`.
fn work(drive: &Drive) -> usize {
    let mut acknowledged = 0;
    let mut write = |store: &mut Store, mut first: Batch, records: u64| {
        first.extend(batch(TWO, 0..records));
        store.write(first).ok()?;
        acknowledged += records as usize;
        Some(())
    };
    let mut run = || {
        let (mut store, _) = drive.open(&identity()).ok()?;
        write(&mut store, batch(ONE, 0..2000), 1)?;
        let mut reservation = Batch::new();
        reservation.reserve(ONE, 1);
        write(&mut store, reservation, 1)?;
        let (done, finished) = channel();
        let done = move |_, result| done.send(result).unwrap();
        let mut blobs = Blobs::<Record>::new(&store, Vec::new(), done);
        let blob = blobs.checkpoint::<quorate::two_phase_commit::Durable>(ONE);
        finished.recv().unwrap().ok()?;
        let mut filling = Batch::new();
        filling.fill_with_checkpoint(ONE, blob);
        write(&mut store, filling, 300)?;
        blobs.delete(Vec::new());
        blobs.shrink();
        drop(blobs);
        write(&mut store, Batch::new(), 1)?;
        store.close().ok()
    };
    run();
    acknowledged
}

/// Calls `check` after the failure of each sync in turn, with the number of acknowledged records.
fn after_each_failed_sync(percent_lost: u8, check: impl Fn(Drive, usize)) {
    in_both_formats(|empty| {
        for syncs in 0.. {
            let drive = empty();
            drop(drive.create(&identity(), 0).unwrap());
            drive.fail_one_sync(syncs, percent_lost);
            let acknowledged = work(&drive);
            if !drive.has_sync_failed() {
                return assert!(syncs > 20 && acknowledged == 303, "{syncs} syncs");
            }
            println!("sync {syncs} has failed");
            check(drive.restarted(), acknowledged);
        }
    });
}

fn restart_write_and_reboot(drive: Drive, acknowledged: usize) {
    let (mut store, _) = drive.open(&identity()).unwrap();
    let mut expected = read(&store);
    assert!(expected[1].len() >= acknowledged);
    store.write(batch(TWO, [7])).unwrap();
    expected[1].push(record(7));
    let (store, _) = drive.crash(|_| Survives::Not).open(&identity()).unwrap();
    assert!(read(&store) == expected);
}

#[test]
fn all_that_a_restart_reads_after_a_failed_sync_survives_a_reboot() {
    after_each_failed_sync(100, restart_write_and_reboot);
    after_each_failed_sync(30, restart_write_and_reboot);
}

#[test]
fn a_restart_tolerates_the_eviction_of_some_pages_that_a_failed_sync_has_lost() {
    after_each_failed_sync(100, |drive, acknowledged| {
        let mut rng = fastrand::Rng::with_seed(drive.operations() as u64);
        drive.files().for_each(|file| file.evict(|| rng.bool()));
        restart_write_and_reboot(drive, acknowledged);
    });
}

#[test]
fn a_power_cut_during_the_restart_after_a_failed_sync_loses_no_acknowledged_record() {
    in_both_formats(|empty| {
        for operations in 0.. {
            let drive = empty();
            let mut store = drive.create(&identity(), 0).unwrap();
            store.write(batch(TWO, [1])).unwrap();
            drive.fail_one_sync(0, 100);
            // In format 4, this sync belongs to the tables.
            store.close().unwrap_err();
            let drive = drive.restarted();
            drive.fail_after(operations);
            let is_open = drive.open(&identity()).is_ok();
            let last = drive.tables.unsynced().saturating_sub(1);
            for kept in [0, last] {
                let survives = |it| {
                    if it == kept {
                        Survives::Whole
                    } else {
                        Survives::Not
                    }
                };
                let (store, _) = drive.crash(survives).open(&identity()).unwrap();
                assert_eq!(store.read::<TwoPhaseCommit>(TWO).unwrap(), [record(1)]);
            }
            if is_open {
                break;
            }
        }
    });
}

#[tokio::test]
async fn a_node_names_the_first_disk_error_although_another_writer_has_met_it() {
    for drive in [Drive::of(ForgetfulDisk::new(), None), Drive::with_log()] {
        let store = drive.create(&identity(), 0).unwrap();
        let disks = [(ME, store.incarnation().unwrap())].into();
        // Like the deletion of an old snapshot, this write fails without stopping the node.
        drive.fail_one_sync(0, 0);
        store.keep_disks(ME, &disks).unwrap_err();
        let protocol = Protocol::new(1, Default::default()).unwrap();
        let node = node_on(store, protocol, KeyValue::new(ME, Default::default())).await;
        let error = node.run(Default::default()).await.unwrap_err().to_string();
        assert!(error.contains("the sync has failed"), "{error}");
    }
}

/// A disk on which one read fails.
#[derive(Debug)]
struct BadRead {
    disk: ForgetfulDisk,
    reads_before: Arc<AtomicIsize>,
}

impl Disk for BadRead {
    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        if self.reads_before.fetch_sub(1, Relaxed) == 0 {
            return Err(std::io::Error::other("the read has failed").into());
        }
        self.disk.read(offset, out)
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        self.disk.write(offset, data)
    }

    fn len(&self) -> Result<u64, BackendError> {
        self.disk.len()
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        self.disk.set_len(len)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        self.disk.sync_data()
    }
}

#[test]
fn opening_a_store_names_the_disk_error_whichever_read_fails() {
    let created = ForgetfulDisk::new();
    let store = Store::create_on(created.clone(), &identity(), 0).unwrap();
    store.close().unwrap();
    for read in 0.. {
        let reads_before = Arc::new(AtomicIsize::new(read));
        let disk = BadRead {
            disk: ForgetfulDisk::of(created.bytes()),
            reads_before: reads_before.clone(),
        };
        let opened = Store::open_on(disk, &identity());
        if reads_before.load(Relaxed) >= 0 {
            assert!(opened.is_ok() && read > 3);
            break;
        }
        let error = opened.unwrap_err().to_string();
        assert!(error.contains("the read has failed"), "{read}: {error}");
    }
}
