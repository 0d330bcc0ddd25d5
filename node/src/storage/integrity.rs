//! Detects damage to an open store, and the removal of its files.
//!
//! redb verifies its checksums only when it opens a file. [`VerifiedDisk`] therefore keeps a
//! checksum of each page in memory, and verifies it on every read. A page gets its checksum when it
//! is written, or when it is first read, which happens while redb verifies the whole file. This
//! covers records, blobs and redb's own index, and leaves the stored format unchanged.

use std::hash::BuildHasher;
use std::io;
use std::ops::Bound;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use foldhash::quality::FixedState;
use redb::BackendError;

use super::{Disk, Error, FILE_NAME, LOG_FILE_NAME};
use crate::environment::{file_system, sleep};

/// The size of redb's smallest page, in bytes. Only its header is read or written in smaller units.
const PAGE: usize = 4096;
/// The checksum of a page that has been neither written nor read.
const UNKNOWN: u64 = 0;
/// The time between two checks of a store that is not being written.
const INTERVAL: Duration = Duration::from_millis(200);

/// Reports whether an open store is intact.
#[derive(Clone, Debug, Default)]
pub(crate) struct Integrity {
    /// The first damage that a read has found.
    damage: Arc<OnceLock<String>>,
    /// The path of each of the store's files, with its device and inode.
    files: Vec<(PathBuf, (u64, u64))>,
}

impl Integrity {
    /// Requires from now on that the store's files stay in this directory.
    pub(super) fn watch_files(&mut self, directory: &Path, has_log: bool) -> io::Result<()> {
        for name in [Some(FILE_NAME), has_log.then_some(LOG_FILE_NAME)]
            .iter()
            .flatten()
        {
            let path = std::path::absolute(directory.join(name))?;
            let id = file_system().file_id(&path)?;
            self.files.push((path, id));
        }
        Ok(())
    }

    /// Records damage that a read has found, so that the store stops writing.
    pub(super) fn report(&self, damage: String) -> Error {
        Error::Damaged(self.damage.get_or_init(|| damage).clone())
    }

    /// Fails if a read has found damage, or if a restart would not find the open files.
    pub(crate) fn check(&self) -> Result<(), Error> {
        if let Some(damage) = self.damage.get() {
            return Err(Error::Damaged(damage.clone()));
        }
        let mut files = self.files.iter();
        files.try_for_each(|(path, id)| match file_system().file_id(path) {
            Ok(found) if found == *id => Ok(()),
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(Error::Disk(error)),
            Ok(_) | Err(_) => Err(Error::Removed),
        })
    }

    /// Waits until [`Integrity::check`] fails.
    pub(crate) async fn failure(&self) -> Error {
        loop {
            sleep(INTERVAL).await;
            if let Err(error) = self.check() {
                return error;
            }
        }
    }
}

/// A disk whose reads fail unless they return what was last written or read.
#[derive(Debug)]
pub(super) struct VerifiedDisk {
    disk: Box<dyn Disk>,
    /// Indexed by page number: 2 MiB of memory for each GiB of the file.
    checksums: Mutex<Vec<u64>>,
    damage: Arc<OnceLock<String>>,
}

impl VerifiedDisk {
    pub(super) fn new(disk: Box<dyn Disk>) -> (Self, Integrity) {
        let integrity = Integrity::default();
        let verified = Self {
            disk,
            checksums: Mutex::default(),
            damage: Arc::clone(&integrity.damage),
        };
        (verified, integrity)
    }

    /// Locks the table, and extends it to cover this many bytes.
    fn checksums(&self, bytes: u64) -> MutexGuard<'_, Vec<u64>> {
        let checksums = self.checksums.lock();
        let mut checksums = checksums.unwrap_or_else(PoisonError::into_inner);
        let pages = bytes.div_ceil(PAGE as u64) as usize;
        if checksums.len() < pages {
            checksums.resize(pages, UNKNOWN);
        }
        checksums
    }
}

/// The number and the checksum of each page that an access touches. The checksums are [`UNKNOWN`]
/// unless the access consists of whole pages.
fn pages(offset: u64, bytes: &[u8]) -> impl Iterator<Item = (usize, u64)> {
    let first = (offset / PAGE as u64) as usize;
    let skipped = (offset % PAGE as u64) as usize;
    let are_whole = skipped == 0 && bytes.len().is_multiple_of(PAGE);
    (0..(skipped + bytes.len()).div_ceil(PAGE)).map(move |page| {
        let checksum = || FixedState::default().hash_one(&bytes[page * PAGE..][..PAGE]) | 1;
        (first + page, if are_whole { checksum() } else { UNKNOWN })
    })
}

/// Forwards redb's methods for file locks.
macro_rules! forward_locks {
    ($($method:ident -> $result:ty),*) => {$(
        fn $method(&self, start: Bound<u64>, end: Bound<u64>) -> Result<$result, BackendError> {
            self.disk.$method(start, end)
        }
    )*};
}

impl Disk for VerifiedDisk {
    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        let damaged = |damage: String| {
            let damage = self.damage.get_or_init(|| damage);
            io::Error::new(io::ErrorKind::InvalidData, damage.clone())
        };
        match self.disk.read(offset, out) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                return Err(damaged(format!("{FILE_NAME} is truncated")));
            }
            read => read?,
        }
        let mut checksums = self.checksums(offset + out.len() as u64);
        for (page, found) in pages(offset, out).filter(|(_, found)| *found != UNKNOWN) {
            if ![UNKNOWN, found].contains(&checksums[page]) {
                let byte = page as u64 * PAGE as u64;
                return Err(damaged(format!(
                    "the page at byte {byte} of {FILE_NAME} has changed on the disk"
                )));
            }
            checksums[page] = found;
        }
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        self.disk.write(offset, data)?;
        let mut checksums = self.checksums(offset + data.len() as u64);
        for (page, checksum) in pages(offset, data) {
            checksums[page] = checksum;
        }
        Ok(())
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.disk.set_len(len)?;
        self.checksums(0).truncate((len / PAGE as u64) as usize);
        Ok(())
    }

    fn len(&self) -> io::Result<u64> {
        self.disk.len()
    }

    fn sync_data(&self) -> io::Result<()> {
        self.disk.sync_data()
    }

    fn close(&self) -> io::Result<()> {
        self.disk.close()
    }

    forward_locks! {
        try_lock_range -> bool, try_lock_shared_range -> bool, query_lock_range -> bool,
        lock_range -> (), lock_shared_range -> (), unlock_range -> ()
    }
}
