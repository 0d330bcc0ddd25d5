//! The files of a store, and their directory.
//!
//! A new store has a temporary name until it is complete, so an interrupted creation can safely be
//! repeated.

use std::io;
use std::ops::Bound;
use std::path::Path;

use redb::BackendError;

use super::overlay::Overlay;
use super::{Disk, Error};
use crate::environment::{Access, file_system};

/// The name of the database file, which holds a store's tables.
pub const FILE_NAME: &str = "quorate.redb";
/// The name of the log file, in store format 4.
pub const LOG_FILE_NAME: &str = "quorate.wal";
/// The name of the file with the store's high-water mark. See [`Error::LostCommit`].
pub const MARK_FILE_NAME: &str = "quorate.mark";
/// The temporary name of the database file while the store is being created.
const UNFINISHED: &str = "quorate.redb.unfinished";
/// The names of the configuration copies that a node keeps beside its store. They hold no
/// replicated data, so they do not prevent the creation of a store.
const COPIES: [&str; 2] = ["last-cluster.toml", "last-revoked.txt"];

/// Creates and locks the file for a new store's tables. A file left by an interrupted creation is
/// overwritten, because it holds no acknowledged data.
pub(super) fn create(directory: &Path) -> Result<Box<dyn Disk>, Error> {
    check_empty(directory)?;
    let path = directory.join(UNFINISHED);
    let file = file_system().open(&path, Access::Create)?;
    // redb's writer locks this byte too, and releases it when it closes the file.
    match file.try_lock_range(Bound::Included(0), Bound::Included(0)) {
        Ok(true) | Err(BackendError::Unsupported) => {}
        Ok(false) => return Err(Error::InUse),
        Err(error) => return Err(error.into()),
    }
    // Another creation may have finished meanwhile. The open file is then either its store, which
    // has lost this name, or a new and empty one.
    if let Err(error) = check_empty(directory) {
        let _ = file_system().remove(&path);
        return Err(error);
    }
    file.set_len(0)?;
    Ok(file)
}

/// Fails unless a directory has only what an interrupted creation leaves. Creates a missing one.
fn check_empty(directory: &Path) -> Result<(), Error> {
    let names = file_system().prepare_directory(directory)?;
    // An existing log file may hold real data. Overwrite it only if an unfinished database file
    // shows that the store's creation was interrupted.
    let is_unfinished = names.iter().any(|name| name == UNFINISHED);
    let is_leftover = |name: &str| is_leftover(name) || (is_unfinished && name == LOG_FILE_NAME);
    if !(names.iter()).all(|name| name.to_str().is_some_and(is_leftover)) {
        return Err(Error::NotEmpty);
    }
    Ok(())
}

/// Whether a store may be created in a directory that already contains a file with this name.
fn is_leftover(name: &str) -> bool {
    let finished = name.strip_suffix(".unfinished").unwrap_or(name);
    [UNFINISHED, MARK_FILE_NAME].contains(&name) || COPIES.contains(&finished)
}

/// Creates an empty log file. The caller must hold the lock on the database file.
pub(super) fn create_log(directory: &Path) -> Result<Box<dyn Disk>, Error> {
    // Make the database file's directory entry durable first. Otherwise a crash could leave only
    // the log file, which would look like a damaged store.
    file_system().sync_directory(directory)?;
    Ok(file_system().open(&directory.join(LOG_FILE_NAME), Access::Overwrite)?)
}

/// Gives a file the same owner as the database file, in case another user, such as root, has
/// created it.
pub(super) fn share(directory: &Path, name: &str) -> io::Result<()> {
    file_system().copy_owner(&directory.join(FILE_NAME), &directory.join(name))
}

/// Removes the log file durably, if there is one.
pub(super) fn remove_log(directory: &Path) -> Result<(), Error> {
    match file_system().remove(&directory.join(LOG_FILE_NAME)) {
        Err(error) if is_missing(&error) => Ok(()),
        Err(error) => Err(error.into()),
        Ok(()) => Ok(file_system().sync_directory(directory)?),
    }
}

/// Removes a store's files after its creation has failed.
pub(super) fn abandon(directory: &Path) -> Result<(), Error> {
    remove_log(directory)?;
    Ok(file_system().remove(&directory.join(UNFINISHED))?)
}

/// Makes the log file's directory entry durable, and then gives the database file its final name.
pub(super) fn finish(directory: &Path) -> Result<(), Error> {
    file_system().sync_directory(directory)?;
    Ok(file_system().rename(&directory.join(UNFINISHED), &directory.join(FILE_NAME))?)
}

/// Opens the database file of an existing store.
pub(super) fn open(directory: &Path, access: Access) -> Result<Box<dyn Disk>, Error> {
    let exists = |name: &str| match file_system().file_id(&directory.join(name)) {
        Err(error) if is_missing(&error) => Ok(false),
        found => found.map(|_| true),
    };
    match open_file(&directory.join(FILE_NAME), access) {
        Err(error) if !is_missing(&error) => Err(error.into()),
        Err(_) if exists(UNFINISHED)? => Err(Error::Unfinished),
        Err(_) if exists(LOG_FILE_NAME)? => Err(missing(FILE_NAME)),
        Err(_) => Err(Error::Empty),
        Ok(file) => Ok(file),
    }
}

/// Opens the log file of an existing store.
pub(super) fn open_log(directory: &Path, access: Access) -> Result<Box<dyn Disk>, Error> {
    match open_file(&directory.join(LOG_FILE_NAME), access) {
        Err(error) if is_missing(&error) => Err(missing(LOG_FILE_NAME)),
        opened => Ok(opened?),
    }
}

/// Opens a file of the store. With [`Access::Read`], an overlay keeps all writes in memory.
fn open_file(path: &Path, access: Access) -> io::Result<Box<dyn Disk>> {
    let file = file_system().open(path, access)?;
    Ok(match access {
        Access::Read => Box::new(Overlay::new(file)),
        _ => file,
    })
}

fn is_missing(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::NotFound
}

fn missing(name: &str) -> Error {
    Error::Damaged(format!("{name} is missing"))
}
