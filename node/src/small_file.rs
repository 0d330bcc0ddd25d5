//! Reads and writes the small files beside a store or a cluster file, such as certificates and settings.
//!
//! A file is written under a temporary name, and renamed once its contents are durable. Rewriting
//! it in place would be unsafe, because after a failed sync Linux may keep serving contents that
//! never reach the disk.
//!
//! The service must still be able to read its files after an operator has run a command as root. A
//! replaced file therefore keeps its owner. A file or directory that root creates inherits the
//! owner of its parent directory.

use std::fs::{self, DirBuilder, File, Metadata, Permissions};
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt, fchown};
use std::path::Path;

use encoding_rs_io::DecodeReaderBytes;
use rustix::fs::OFlags;

/// Files of this many bytes or more are rejected.
const BYTES_MAX: u64 = 16 << 20;
/// The mode of a file that only its owner may read.
pub const PRIVATE: u32 = 0o600;
/// The mode of a file that all users may read, unless the umask forbids that.
pub const PUBLIC: u32 = 0o644;

/// Reads a text file that a person may have saved, and returns its contents without a byte order mark.
pub fn read(file: &Path) -> io::Result<Vec<u8>> {
    read_bounded(DecodeReaderBytes::new(File::open(file)?))
}

/// Reads a file's bytes as they are.
pub(crate) fn read_undecoded(file: &Path) -> io::Result<Vec<u8>> {
    read_bounded(File::open(file)?)
}

fn read_bounded(source: impl Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if source.take(BYTES_MAX).read_to_end(&mut bytes)? as u64 == BYTES_MAX {
        return Err(ErrorKind::FileTooLarge.into());
    }
    Ok(bytes)
}

/// Replaces or creates a file atomically and durably. `mode` sets the permissions of a new file.
/// The caller must ensure that nothing else writes the file concurrently.
pub fn replace(file: &Path, contents: &[u8], mode: u32) -> io::Result<()> {
    let unfinished = file.with_added_extension("unfinished");
    // A crash may have left a temporary file behind. Remove it instead of reusing it, because it
    // may belong to another user.
    let _ = fs::remove_file(&unfinished);
    let write = || {
        let mut options = File::options();
        let mut new = (options.write(true).create_new(true).mode(mode)).open(&unfinished)?;
        match file.metadata() {
            Ok(old) => copy_access(&new, &old, mode)?,
            Err(_) => inherit_owner(&new, file)?,
        }
        new.write_all(contents)?;
        new.sync_all()?;
        fs::rename(&unfinished, file)
    };
    write().inspect_err(|_| drop(fs::remove_file(&unfinished)))?;
    sync_name(file)
}

/// Makes a file's directory entry durable. Call this even if the file already has the right
/// contents, because an earlier [`replace`] may have failed between its rename and its sync.
pub fn sync_name(file: &Path) -> io::Result<()> {
    File::open(directory_of(file))?.sync_all()
}

/// Takes an exclusive advisory lock on the directory that contains `file`. Dropping the returned
/// handle releases the lock.
pub fn lock_directory_of(file: &Path) -> io::Result<File> {
    let directory = File::open(directory_of(file))?;
    directory.lock()?;
    Ok(directory)
}

/// Durably creates a directory and any missing ancestors. Only their owner can access them.
pub fn create_directory(directory: &Path) -> io::Result<()> {
    if directory.as_os_str().is_empty() || directory.is_dir() {
        return Ok(());
    }
    directory.parent().map_or(Ok(()), create_directory)?;
    match DirBuilder::new().mode(0o700).create(directory) {
        Err(_) if directory.is_dir() => return Ok(()),
        created => created?,
    }
    // Do not follow symbolic links, because another user may have replaced the new directory with
    // one.
    let mut options = File::options();
    let flags = (OFlags::DIRECTORY | OFlags::NOFOLLOW).bits().cast_signed();
    let new = (options.read(true).custom_flags(flags)).open(directory.components().as_path())?;
    inherit_owner(&new, directory)?;
    sync_name(directory)
}

/// If root owns the file `new`, gives the file the same owner as its directory. `path` is the
/// file's path.
pub fn inherit_owner(new: &File, path: &Path) -> io::Result<()> {
    let directory = directory_of(path).metadata()?;
    match new.metadata()?.uid() == 0 && directory.uid() != 0 {
        true => copy_owner(new, &directory),
        false => Ok(()),
    }
}

/// Gives a new file the owner and permissions of the file that it replaces. A `PRIVATE` file keeps
/// only the owner's permissions. If that owner is root, the group can also keep its read access.
pub fn copy_access(new: &File, old: &Metadata, mode: u32) -> io::Result<()> {
    copy_owner(new, old)?;
    let current = new.metadata()?;
    let allowed = match mode {
        // If root owns a private file, the service can read it only as a member of its group, so
        // keep the group's read permission.
        PRIVATE if (current.uid(), current.gid()) == (0, old.gid()) => 0o640,
        PRIVATE => PRIVATE,
        _ => 0o666,
    };
    unless_forbidden(new.set_permissions(Permissions::from_mode(old.mode() & allowed)))
}

fn copy_owner(new: &File, model: &Metadata) -> io::Result<()> {
    // Use two calls, because a user other than root may be able to change the group, but cannot
    // change the owner.
    unless_forbidden(fchown(new, None, Some(model.gid())))?;
    unless_forbidden(fchown(new, Some(model.uid()), None))
}

/// Treats a change as successful if it failed only because the user, the container or the file
/// system does not permit it.
fn unless_forbidden(result: io::Result<()>) -> io::Result<()> {
    result.or_else(|error| match error.kind() {
        ErrorKind::PermissionDenied | ErrorKind::InvalidInput | ErrorKind::Unsupported => Ok(()),
        _ => Err(error),
    })
}

fn directory_of(file: &Path) -> &Path {
    let parent = file.parent().filter(|it| !it.as_os_str().is_empty());
    parent.unwrap_or(Path::new("."))
}
