//! A copy-on-write view of a disk.
//!
//! redb writes to every file that it opens, and must repair a file after a crash. [`Overlay`] keeps
//! these writes in memory, so the file stays unchanged and may be read-only.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::io;
use std::ops::{Bound, Range};
use std::sync::Mutex;

use redb::BackendError;

use super::Disk;
use crate::locks::lock;

/// The unit of copying, in bytes.
const PAGE: u64 = 4096;

/// Wraps a disk and keeps all writes in memory. Takes only shared locks on the underlying disk.
#[derive(Debug)]
pub(super) struct Overlay {
    disk: Box<dyn Disk>,
    /// The changes in memory, or `None` before the first change. Initialisation is lazy because it
    /// reads the disk's length, which may change until redb locks the disk.
    changes: Mutex<Option<Changes>>,
}

#[derive(Debug)]
struct Changes {
    len: u64,
    /// The length of the underlying disk's visible prefix. Truncating the overlay can shorten the
    /// prefix. Bytes beyond the prefix read as zero, unless they are in `pages`.
    visible: u64,
    /// The written pages, by their offsets.
    pages: BTreeMap<u64, Vec<u8>>,
}

impl Overlay {
    pub(super) fn new(disk: Box<dyn Disk>) -> Self {
        Self {
            disk,
            changes: Mutex::default(),
        }
    }

    fn change(
        &self,
        change: impl FnOnce(&mut Changes) -> Result<(), BackendError>,
    ) -> Result<(), BackendError> {
        match &mut *lock(&self.changes) {
            Some(changes) => change(changes),
            none => {
                let len = self.disk.len()?;
                change(none.insert(Changes {
                    len,
                    visible: len,
                    pages: BTreeMap::new(),
                }))
            }
        }
    }

    /// Reads the underlying disk, ignoring in-memory writes. Bytes at or after offset `visible`
    /// read as zero.
    fn read_beneath(&self, visible: u64, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let stored = visible.saturating_sub(offset).min(out.len() as u64);
        let (stored, zeros) = out.split_at_mut(stored as usize);
        zeros.fill(0);
        match stored {
            [] => Ok(()),
            stored => self.disk.read(offset, stored),
        }
    }
}

/// Splits an access at page boundaries. Yields each page's offset, the range within that page, and
/// the range within the caller's buffer.
fn split(offset: u64, len: usize) -> impl Iterator<Item = (u64, Range<usize>, Range<usize>)> {
    let end = offset + len as u64;
    let pages = (offset - offset % PAGE..end).step_by(PAGE as usize);
    pages.map(move |page| {
        let (first, last) = (page.max(offset), (page + PAGE).min(end));
        let from = |base: u64| (first - base) as usize..(last - base) as usize;
        (page, from(page), from(offset))
    })
}

/// Implements each file-locking `$method` by calling `$target` on the underlying disk.
macro_rules! forward_locks {
    ($($method:ident => $target:ident -> $result:ty),*) => {$(
        fn $method(&self, start: Bound<u64>, end: Bound<u64>) -> Result<$result, BackendError> {
            self.disk.$target(start, end)
        }
    )*};
}

impl Disk for Overlay {
    fn len(&self) -> Result<u64, BackendError> {
        let changed = lock(&self.changes).as_ref().map(|changes| changes.len);
        changed.map_or_else(|| self.disk.len(), Ok)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let Some(changes) = &*lock(&self.changes) else {
            return self.disk.read(offset, out);
        };
        if offset.saturating_add(out.len() as u64) > changes.len {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
        }
        self.read_beneath(changes.visible, offset, out)?;
        for (page, in_page, in_buffer) in split(offset, out.len()) {
            if let Some(bytes) = changes.pages.get(&page) {
                out[in_buffer].copy_from_slice(&bytes[in_page]);
            }
        }
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        self.change(|changes| {
            for (page, in_page, in_buffer) in split(offset, data.len()) {
                let bytes = match changes.pages.entry(page) {
                    Entry::Occupied(entry) => entry.into_mut(),
                    Entry::Vacant(entry) => {
                        let mut bytes = vec![0; PAGE as usize];
                        self.read_beneath(changes.visible, page, &mut bytes)?;
                        entry.insert(bytes)
                    }
                };
                bytes[in_page].copy_from_slice(&data[in_buffer]);
            }
            changes.len = changes.len.max(offset + data.len() as u64);
            Ok(())
        })
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        self.change(|changes| {
            changes.len = len;
            changes.visible = changes.visible.min(len);
            changes.pages.retain(|page, _| *page < len);
            if let Some(last) = changes.pages.get_mut(&(len - len % PAGE)) {
                last[(len % PAGE) as usize..].fill(0);
            }
            Ok(())
        })
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        Ok(())
    }

    fn close(&self) -> Result<(), BackendError> {
        self.disk.close()
    }

    // Take shared locks instead of exclusive ones. They still exclude a running node, but need no
    // write permission.
    forward_locks! {
        try_lock_range => try_lock_shared_range -> bool,
        try_lock_shared_range => try_lock_shared_range -> bool,
        lock_range => lock_shared_range -> (),
        lock_shared_range => lock_shared_range -> (),
        query_lock_range => query_lock_range -> bool,
        unlock_range => unlock_range -> ()
    }
}

/// Hides a disk's support for locks, so that redb takes none.
#[derive(Debug)]
pub(super) struct Unlocked(pub(super) Box<dyn Disk>);

impl Disk for Unlocked {
    fn len(&self) -> Result<u64, BackendError> {
        self.0.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        self.0.read(offset, out)
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        self.0.write(offset, data)
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        self.0.set_len(len)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        self.0.sync_data()
    }
}
