//! The file of a store, and the directory that it is in.

use std::io;
use std::path::Path;

use super::overlay::Overlay;
use super::{Disk, Error};
use crate::environment::{Access, file_system};

/// The name of a store's file in its directory.
pub const FILE_NAME: &str = "quorate.redb";
/// The name of the file with the store's high-water mark. See [`Error::LostCommit`].
pub const MARK_FILE_NAME: &str = "quorate.mark";
/// The name of the file until the store is complete.
const UNFINISHED: &str = "quorate.redb.unfinished";
/// The copies of its configuration that a node keeps beside its store. They contain no data.
const COPIES: [&str; 2] = ["last-cluster.toml", "last-revoked.txt"];

/// The file of a store that is being made. What was left of an attempt that came to no end is overwritten: nothing was ever
/// promised on it.
pub(super) fn create(directory: &Path) -> Result<Box<dyn Disk>, Error> {
    let names = file_system().prepare_directory(directory)?;
    if !names
        .iter()
        .all(|name| name.to_str().is_some_and(is_leftover))
    {
        return Err(Error::NotEmpty);
    }
    match file_system().open(&directory.join(UNFINISHED), Access::Overwrite) {
        Err(error) if error.kind() == io::ErrorKind::WouldBlock => Err(Error::InUse),
        opened => Ok(opened?),
    }
}

/// Whether a file with this name may be in the directory of a new store.
fn is_leftover(name: &str) -> bool {
    let finished = name.strip_suffix(".unfinished").unwrap_or(name);
    [UNFINISHED, MARK_FILE_NAME].contains(&name) || COPIES.contains(&finished)
}

/// Removes the file of a store that cannot be made.
pub(super) fn abandon(directory: &Path) -> Result<(), Error> {
    Ok(file_system().remove(&directory.join(UNFINISHED))?)
}

/// Gives the file of a store its name.
pub(super) fn finish(directory: &Path) -> Result<(), Error> {
    Ok(file_system().rename(&directory.join(UNFINISHED), &directory.join(FILE_NAME))?)
}

/// The file of a store that there is.
pub(super) fn open(directory: &Path) -> Result<Box<dyn Disk>, Error> {
    open_with(directory, Access::Write)
}

/// A view of a store's file that keeps all writes in memory.
pub(super) fn open_read_only(directory: &Path) -> Result<Box<dyn Disk>, Error> {
    Ok(Box::new(Overlay::new(open_with(directory, Access::Read)?)))
}

fn open_with(directory: &Path, access: Access) -> Result<Box<dyn Disk>, Error> {
    let is_missing = |error: &io::Error| error.kind() == io::ErrorKind::NotFound;
    match file_system().open(&directory.join(FILE_NAME), access) {
        Err(error) if is_missing(&error) => {
            match file_system().file_id(&directory.join(UNFINISHED)) {
                Ok(_) => Err(Error::Unfinished),
                Err(error) if is_missing(&error) => Err(Error::Empty),
                Err(error) => Err(error.into()),
            }
        }
        opened => Ok(opened?),
    }
}
