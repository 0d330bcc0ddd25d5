//! The files of a store in memory, with one power supply, so that a test runs on either format.

use std::io;
use std::sync::{Arc, Mutex};

use quorate_node::storage::{
    BackendError, Disk, Error, ForgetfulDisk, Identity, Recovery, Store, Survives,
};

#[derive(Clone, Debug)]
pub struct Drive {
    pub tables: ForgetfulDisk,
    /// Only store format 4 has one.
    pub log: Option<ForgetfulDisk>,
    faults: Arc<Mutex<Faults>>,
}

#[derive(Debug, Default)]
struct Faults {
    operations_left: Option<usize>,
    /// The syncs before the one that fails, and the percentage of sectors that it loses.
    failing_sync: Option<(usize, u8)>,
}

/// Runs a test on store formats 2 and 4. Its argument makes an empty drive.
pub fn in_both_formats(test: impl Fn(fn() -> Drive)) {
    println!("format 2");
    test(|| Drive::of(ForgetfulDisk::new(), None));
    println!("format 4");
    test(Drive::with_log);
}

impl Drive {
    pub fn of(tables: ForgetfulDisk, log: Option<ForgetfulDisk>) -> Self {
        Self {
            tables,
            log,
            faults: Arc::default(),
        }
    }

    pub fn with_log() -> Self {
        Self::of(ForgetfulDisk::new(), Some(ForgetfulDisk::new()))
    }

    pub fn create(&self, identity: &Identity, room: u64) -> Result<Store, Error> {
        let tables = self.powered(&self.tables);
        match &self.log {
            Some(log) => Store::create_on_disks(tables, self.powered(log), identity, room),
            None => Store::create_on(tables, identity, room),
        }
    }

    pub fn open(&self, identity: &Identity) -> Result<(Store, Recovery), Error> {
        let tables = self.powered(&self.tables);
        match &self.log {
            Some(log) => Store::open_on_disks(tables, self.powered(log), identity),
            None => Store::open_on(tables, identity),
        }
    }

    fn powered(&self, file: &ForgetfulDisk) -> Powered {
        Powered(file.clone(), Arc::clone(&self.faults))
    }

    pub fn files(&self) -> impl Iterator<Item = &ForgetfulDisk> {
        [&self.tables].into_iter().chain(&self.log)
    }

    /// The file to which batches are written.
    pub fn records(&self) -> &ForgetfulDisk {
        self.log.as_ref().unwrap_or(&self.tables)
    }

    pub fn fail_after(&self, operations: usize) {
        self.faults.lock().unwrap().operations_left = Some(operations);
    }

    /// Fails one sync as Linux does: the lost sectors stay readable, but never become durable.
    pub fn fail_one_sync(&self, after_syncs: usize, percent_lost: u8) {
        self.faults.lock().unwrap().failing_sync = Some((after_syncs, percent_lost));
    }

    pub fn has_sync_failed(&self) -> bool {
        self.faults.lock().unwrap().failing_sync.is_none()
    }

    /// The same files and page cache, for the next process.
    pub fn restarted(&self) -> Self {
        Self::of(self.tables.clone(), self.log.clone())
    }

    pub fn operations(&self) -> usize {
        self.files().map(ForgetfulDisk::operations).sum()
    }

    pub fn unsynced(&self) -> usize {
        self.files().map(ForgetfulDisk::unsynced).sum()
    }

    pub fn length(&self) -> u64 {
        self.files().map(|file| file.len().unwrap()).sum()
    }

    /// The unsynced operations of the tables are numbered before those of the log.
    pub fn crash(&self, mut survives: impl FnMut(usize) -> Survives) -> Self {
        let (tables, first) = (self.tables.crash(&mut survives), self.tables.unsynced());
        let log = self.log.as_ref();
        Self::of(tables, log.map(|log| log.crash(|it| survives(first + it))))
    }

    /// A copy in which the file with this index has other bytes.
    pub fn with_file(&self, index: usize, bytes: Vec<u8>) -> Self {
        let mut copy = self.crash(|_| Survives::Whole);
        match index {
            0 => copy.tables = ForgetfulDisk::of(bytes),
            _ => copy.log = Some(ForgetfulDisk::of(bytes)),
        }
        copy
    }
}

#[derive(Debug)]
struct Powered(ForgetfulDisk, Arc<Mutex<Faults>>);

impl Powered {
    fn file(&self) -> io::Result<&ForgetfulDisk> {
        match &mut self.1.lock().unwrap().operations_left {
            Some(0) => return Err(io::Error::other("the power is off")),
            Some(left) => *left -= 1,
            None => {}
        }
        Ok(&self.0)
    }
}

impl Disk for Powered {
    fn len(&self) -> Result<u64, BackendError> {
        self.0.len()
    }
    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        self.0.read(offset, out)
    }
    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        self.file()?.set_len(len)
    }
    fn sync_data(&self) -> Result<(), BackendError> {
        let file = self.file()?;
        let failing_sync = &mut self.1.lock().unwrap().failing_sync;
        if let Some((0, percent_lost)) = *failing_sync {
            *failing_sync = None;
            let mut rng = fastrand::Rng::with_seed(file.operations() as u64);
            file.lose_sectors(|| rng.u8(..100) < percent_lost);
            return Err(io::Error::other("the sync has failed").into());
        }
        failing_sync.iter_mut().for_each(|(left, _)| *left -= 1);
        file.sync_data()
    }
    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        self.file()?.write(offset, data)
    }
}
