//! The file of a store, and the directory that it is in.

use std::fs::{self, DirBuilder, DirEntry, File, OpenOptions, TryLockError};
use std::io;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::Path;

use redb::backends::FileBackend;

use super::Error;
use super::overlay::Overlay;

/// The name of a store's file in its directory.
pub const FILE_NAME: &str = "quorate.redb";
/// The name of the file with the store's high-water mark. See [`Error::LostCommit`].
pub const MARK_FILE_NAME: &str = "quorate.mark";
/// The name of the file until the store is complete.
const UNFINISHED: &str = "quorate.redb.unfinished";
/// The copies of its configuration that a node keeps beside its store. They contain no data.
const COPIES: [&str; 2] = ["last-cluster.toml", "last-revoked.txt"];

/// Makes a directory that only its owner can use, with those above it that are missing.
///
/// # Errors
///
/// If the system does not allow it.
pub fn create_directory(path: &Path) -> io::Result<()> {
    let mut builder = DirBuilder::new();
    builder.recursive(true).mode(0o700).create(path)
}

/// Whether this is the directory `lost+found`, which even a fresh mount point has.
pub fn is_lost_and_found(entry: &DirEntry) -> bool {
    entry.file_name() == "lost+found" && entry.file_type().is_ok_and(|kind| kind.is_dir())
}

/// The file of a store that is being made. What was left of an attempt that came to no end is overwritten: nothing was ever
/// promised on it.
pub(super) fn create(directory: &Path) -> Result<FileBackend, Error> {
    create_directory(directory)?;
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        if !entry.file_name().to_str().is_some_and(is_leftover) && !is_lost_and_found(&entry) {
            return Err(Error::NotEmpty);
        }
    }
    let mut options = OpenOptions::new();
    options.read(true).write(true).create(true).truncate(false);
    options.mode(0o600);
    let file = options.open(directory.join(UNFINISHED))?;
    match file.try_lock() {
        Ok(()) => file.set_len(0)?,
        Err(TryLockError::WouldBlock) => return Err(Error::InUse),
        Err(TryLockError::Error(error)) => return Err(error.into()),
    }
    // The engine has locks of its own.
    file.unlock()?;
    backend(file)
}

/// Whether a file with this name may be in the directory of a new store.
fn is_leftover(name: &str) -> bool {
    let finished = name.strip_suffix(".unfinished").unwrap_or(name);
    [UNFINISHED, MARK_FILE_NAME].contains(&name) || COPIES.contains(&finished)
}

/// Removes the file of a store that cannot be made.
pub(super) fn abandon(directory: &Path) -> Result<(), Error> {
    Ok(fs::remove_file(directory.join(UNFINISHED))?)
}

/// Gives the file of a store its name, durably.
pub(super) fn finish(directory: &Path) -> Result<(), Error> {
    fs::rename(directory.join(UNFINISHED), directory.join(FILE_NAME))?;
    File::open(directory)?.sync_all()?;
    if let Some(parent) = directory.canonicalize()?.parent() {
        File::open(parent)?.sync_all()?;
    }
    Ok(())
}

/// The file of a store that there is.
pub(super) fn open(directory: &Path) -> Result<FileBackend, Error> {
    open_with(directory, OpenOptions::new().read(true).write(true))
}

/// A view of a store's file that keeps all writes in memory.
pub(super) fn open_read_only(directory: &Path) -> Result<Overlay<FileBackend>, Error> {
    open_with(directory, OpenOptions::new().read(true)).map(Overlay::new)
}

fn open_with(directory: &Path, options: &OpenOptions) -> Result<FileBackend, Error> {
    match options.open(directory.join(FILE_NAME)) {
        Ok(file) => backend(file),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            match directory.join(UNFINISHED).try_exists()? {
                true => Err(Error::Unfinished),
                false => Err(Error::Empty),
            }
        }
        Err(error) => Err(error.into()),
    }
}

fn backend(file: File) -> Result<FileBackend, Error> {
    Ok(FileBackend::new(file)?)
}
