//! Detects corrupted pages in the redb file, and rewrites pages that a failed sync may have missed.
//!
//! redb verifies its checksums only when it opens a file. [`VerifiedDisk`] therefore keeps its own
//! checksum of each page in memory, and verifies every read. These checksums cover records, blobs
//! and redb's index, without changing the stored format.
//!
//! A page's checksum is computed on each write and on the first read. The first read can be
//! trusted, because it happens while redb verifies the whole file.
//!
//! Each page is also written back when it is first read. After a failed sync, Linux keeps the
//! unwritten pages in its cache and marks them as clean, so only a new write gets them to the disk
//! (Rebello et al.: *Can Applications Recover from fsync Failures?*, ATC 2020). A restarted node
//! cannot tell which pages are affected, so it rewrites all that it reads.

use std::hash::BuildHasher;
use std::io;
use std::ops::Bound;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use foldhash::quality::FixedState;
use redb::BackendError;

use super::integrity::{Integrity, forward_locks};
use super::{Disk, FILE_NAME, UNSYNCED_MAX};
use crate::environment::Access;

/// The size of redb's smallest page, in bytes. Only the file header is accessed in smaller units.
const PAGE: usize = 4096;
/// Marks a page whose checksum is not known, for example before its first read or write.
const UNKNOWN: u64 = 0;

/// A disk wrapper that fails a read if a page has changed since it was last written or read.
#[derive(Debug)]
pub(super) struct VerifiedDisk {
    disk: Box<dyn Disk>,
    /// The checksums, indexed by page number. They take 2 MiB of memory for each GiB of the file.
    checksums: Mutex<Vec<u64>>,
    integrity: Integrity,
    access: Access,
    /// The number of bytes written back to the disk after their first read, and not yet synced.
    written_back: AtomicUsize,
}

impl VerifiedDisk {
    pub(super) fn new(disk: Box<dyn Disk>, access: Access) -> (Self, Integrity) {
        let integrity = Integrity::default();
        let verified = Self {
            disk: integrity.watch_tables(disk),
            checksums: Mutex::default(),
            integrity: integrity.clone(),
            access,
            written_back: AtomicUsize::new(0),
        };
        (verified, integrity)
    }

    /// Verifies the pages of a read against their checksums. Returns whether any page had no
    /// checksum yet, which means that this is its first read.
    fn verify(&self, offset: u64, bytes: &[u8]) -> io::Result<bool> {
        let mut checksums = self.checksums(offset + bytes.len() as u64);
        let mut is_first_read = false;
        for (page, found) in pages(offset, bytes).filter(|(_, found)| *found != UNKNOWN) {
            if ![UNKNOWN, found].contains(&checksums[page]) {
                let byte = page as u64 * PAGE as u64;
                return Err(self.integrity.report(format!(
                    "the page at byte {byte} of {FILE_NAME} has changed on the disk"
                )));
            }
            is_first_read |= std::mem::replace(&mut checksums[page], found) == UNKNOWN;
        }
        Ok(is_first_read)
    }

    fn write_back(&self, offset: u64, bytes: &[u8]) -> Result<(), BackendError> {
        self.disk.write(offset, bytes)?;
        match self.written_back.fetch_add(bytes.len(), Ordering::Relaxed) {
            unsynced if unsynced >= UNSYNCED_MAX.get() => self.sync_data(),
            _ => Ok(()),
        }
    }

    /// Locks the list of checksums, and extends it to cover the first `bytes` bytes of the file.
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

/// Yields the page number and checksum of each page that a read or write touches. All checksums are
/// [`UNKNOWN`] unless the range starts and ends on page boundaries.
fn pages(offset: u64, bytes: &[u8]) -> impl Iterator<Item = (usize, u64)> {
    let first = (offset / PAGE as u64) as usize;
    let skipped = (offset % PAGE as u64) as usize;
    let are_whole = skipped == 0 && bytes.len().is_multiple_of(PAGE);
    (0..(skipped + bytes.len()).div_ceil(PAGE)).map(move |page| {
        let checksum = || FixedState::default().hash_one(&bytes[page * PAGE..][..PAGE]) | 1;
        (first + page, if are_whole { checksum() } else { UNKNOWN })
    })
}

impl Disk for VerifiedDisk {
    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        self.disk.read(offset, out)?;
        match self.verify(offset, out)? && self.access != Access::Read {
            true => self.write_back(offset, out),
            false => Ok(()),
        }
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        // Sync the rewritten pages first, so that no new commit reaches the disk before the pages
        // on which it depends.
        if self.written_back.load(Ordering::Relaxed) > 0 {
            self.sync_data()?;
        }
        self.disk.write(offset, data)?;
        let mut checksums = self.checksums(offset + data.len() as u64);
        for (page, checksum) in pages(offset, data) {
            checksums[page] = checksum;
        }
        Ok(())
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        self.disk.set_len(len)?;
        self.checksums(0).truncate((len / PAGE as u64) as usize);
        Ok(())
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        self.written_back.store(0, Ordering::Relaxed);
        self.disk.sync_data()
    }

    forward_locks!();

    fn len(&self) -> Result<u64, BackendError> {
        self.disk.len()
    }

    fn close(&self) -> Result<(), BackendError> {
        self.disk.close()
    }
}
