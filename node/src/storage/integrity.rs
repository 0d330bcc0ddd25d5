//! Detects that a file of an open store was removed or truncated, and remembers any damage or failure.
//!
//! Writes to a removed or truncated file still succeed. Before acknowledging a write, the store
//! therefore looks up each file by its path, and checks that the inode and length are as expected.

use std::io;
use std::ops::Bound;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock, PoisonError, RwLock};
use std::time::Duration;

use redb::BackendError;

use super::{Disk, Error, FILE_NAME, LOG_FILE_NAME};
use crate::environment::{file_system, sleep};

/// The interval between periodic checks, which detect damage even while the store is idle.
const INTERVAL: Duration = Duration::from_millis(200);

/// The expected length of a file. The write lock is held while the file is resized.
type Length = Arc<RwLock<u64>>;

/// Reports whether an open store is intact.
#[derive(Clone, Debug, Default)]
pub(crate) struct Integrity {
    /// A description of the first damage that was detected.
    damage: Arc<OnceLock<String>>,
    /// The kind and the text of the first I/O error in either file.
    failure: Arc<OnceLock<(io::ErrorKind, String)>>,
    tables: Length,
    log: Length,
    files: Vec<NamedFile>,
}

#[derive(Clone, Debug)]
struct NamedFile {
    name: &'static str,
    path: PathBuf,
    /// The device and the inode.
    id: (u64, u64),
    length: Length,
}

impl Integrity {
    pub(super) fn watch_tables(&self, disk: Box<dyn Disk>) -> Box<dyn Disk> {
        self.watch(disk, FILE_NAME, &self.tables)
    }

    pub(super) fn watch_log(&self, disk: Box<dyn Disk>) -> Box<dyn Disk> {
        self.watch(disk, LOG_FILE_NAME, &self.log)
    }

    fn watch(&self, disk: Box<dyn Disk>, name: &'static str, length: &Length) -> Box<dyn Disk> {
        Box::new(WatchedDisk {
            disk,
            name,
            length: Arc::clone(length),
            integrity: self.clone(),
        })
    }

    /// Starts checking that the store's files stay in this directory and are not truncated.
    pub(super) fn watch_files(&mut self, directory: &Path, has_log: bool) -> io::Result<()> {
        let log = has_log.then_some((LOG_FILE_NAME, &self.log));
        for (name, length) in [(FILE_NAME, &self.tables)].into_iter().chain(log) {
            let path = std::path::absolute(directory.join(name))?;
            let found = file_system().file_length(&path)?;
            let mut known = length.write().unwrap_or_else(PoisonError::into_inner);
            *known = found.max(*known);
            self.files.push(NamedFile {
                name,
                id: file_system().file_id(&path)?,
                path,
                length: Arc::clone(length),
            });
        }
        Ok(())
    }

    /// The directory of the store, if it has one.
    pub(super) fn directory(&self) -> Option<&Path> {
        self.files.first()?.path.parent()
    }

    /// Records damage, which stops further writes. The returned error converts to
    /// [`Error::Damaged`].
    pub(super) fn report(&self, damage: String) -> io::Error {
        let first = self.damage.get_or_init(|| damage);
        io::Error::new(io::ErrorKind::InvalidData, first.clone())
    }

    fn report_truncation(&self, name: &str) -> io::Error {
        self.report(format!("{name} is truncated"))
    }

    /// Fails if damage was found, or if an open file was removed, replaced or truncated.
    pub(crate) fn check(&self) -> Result<(), Error> {
        if let Some(damage) = self.damage.get() {
            return Err(Error::Damaged(damage.clone()));
        }
        let mut files = self.files.iter();
        files.try_for_each(|file| match self.is_in_place(file) {
            Ok(true) => Ok(()),
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error.into()),
            Ok(false) | Err(_) => Err(Error::Removed),
        })
    }

    fn is_in_place(&self, file: &NamedFile) -> io::Result<bool> {
        // Skip the length check if a resize holds the lock. A resize can be slow, and checks the
        // length itself.
        let expected = file.length.try_read();
        let (id, length) = file_system().file_id_and_length(&file.path)?;
        match expected {
            Ok(expected) if id == file.id && length < *expected => {
                Err(self.report_truncation(file.name))
            }
            Ok(_) | Err(_) => Ok(id == file.id),
        }
    }

    /// The first I/O error, if `error` says only that an earlier operation has failed.
    pub(crate) fn cause_of(&self, error: &Error) -> Option<Error> {
        match (error, self.failure.get()) {
            (Error::Stopped, Some((kind, text))) => {
                Some(io::Error::new(*kind, text.clone()).into())
            }
            _ => None,
        }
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

/// Implements redb's file locking methods by forwarding them to `self.disk`.
macro_rules! forward_locks {
    () => {
        forward_locks! {
            try_lock_range -> bool, try_lock_shared_range -> bool, query_lock_range -> bool,
            lock_range -> (), lock_shared_range -> (), unlock_range -> ()
        }
    };
    ($($method:ident -> $result:ty),+) => {$(
        fn $method(&self, start: Bound<u64>, end: Bound<u64>) -> Result<$result, BackendError> {
            self.disk.$method(start, end)
        }
    )+};
}

pub(super) use forward_locks;

/// A file that keeps its [`Length`] up to date.
#[derive(Debug)]
struct WatchedDisk {
    disk: Box<dyn Disk>,
    name: &'static str,
    length: Length,
    integrity: Integrity,
}

impl WatchedDisk {
    /// Remembers an I/O error, unless there was an earlier one.
    fn note(&self, error: &BackendError) {
        if let BackendError::Io(error) = error {
            let failure = &self.integrity.failure;
            failure.get_or_init(|| (error.kind(), error.to_string()));
        }
    }

    /// Runs an operation that resizes the file. First checks whether another program has truncated
    /// the file, because resizing would erase the evidence.
    fn resize(
        &self,
        to: u64,
        change: impl FnOnce() -> Result<(), BackendError>,
    ) -> Result<(), BackendError> {
        let mut length = self.length.write().unwrap_or_else(PoisonError::into_inner);
        if self.disk.len()? < *length {
            return Err(self.integrity.report_truncation(self.name).into());
        }
        *length = to.min(*length);
        change().map(|()| *length = to)
    }
}

impl Disk for WatchedDisk {
    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let read = self.disk.read(offset, out);
        read.inspect_err(|it| self.note(it))
            .map_err(|error| match error {
                BackendError::Io(cause) if cause.kind() == io::ErrorKind::UnexpectedEof => {
                    self.integrity.report_truncation(self.name).into()
                }
                other => other,
            })
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        let length = *self.length.read().unwrap_or_else(PoisonError::into_inner);
        let written = match offset + data.len() as u64 {
            end if end < length => self.disk.write(offset, data),
            end => self.resize(end, || self.disk.write(offset, data)),
        };
        written.inspect_err(|it| self.note(it))
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        let resized = self.resize(len, || self.disk.set_len(len));
        resized.inspect_err(|it| self.note(it))
    }

    fn len(&self) -> Result<u64, BackendError> {
        self.disk.len().inspect_err(|it| self.note(it))
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        self.disk.sync_data().inspect_err(|it| self.note(it))
    }

    fn close(&self) -> Result<(), BackendError> {
        self.disk.close()
    }

    forward_locks!();
}
