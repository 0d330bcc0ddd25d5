//! Writes a file that belongs to the user, such as a value or a plot, in place.
//!
//! As with `cp`, the file keeps its owner, group, mode, ACL and links, which a rename would lose.
//! The write is not atomic, but a full disk leaves the old contents.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::fs::{FileExt, MetadataExt, OpenOptionsExt};
use std::path::Path;

use rustix::fs::{FallocateFlags, fallocate};
use rustix::io::Errno;

/// Replaces the contents of a file. `mode` sets the permissions if the file is new.
///
/// # Errors
///
/// If the file cannot be written. A new file is then removed.
pub fn write(path: &Path, contents: &[u8], mode: u32) -> io::Result<()> {
    if let Some(mut stream) = open_stream(path)? {
        return stream.write_all(contents);
    }
    let is_new = !path.try_exists()?;
    let mut options = File::options();
    options.write(true).create(true).truncate(false).mode(mode);
    let written = overwrite(&options.open(path)?, contents);
    if written.is_err() && is_new {
        // The path may be a symbolic link, which stays.
        let _ = path.canonicalize().and_then(fs::remove_file);
    }
    written
}

fn overwrite(file: &File, contents: &[u8]) -> io::Result<()> {
    let old_length = file.metadata()?.len();
    if let Err(error) = reserve(file, old_length, contents) {
        // A partial reservation may have extended the file.
        let _ = file.set_len(old_length);
        return Err(error);
    }
    file.write_all_at(contents, 0)?;
    file.set_len(contents.len() as u64)?;
    file.sync_all()
}

/// Allocates the space for the contents, and changes none of the file's old bytes.
fn reserve(file: &File, old_length: u64, contents: &[u8]) -> io::Result<()> {
    if contents.is_empty() {
        return Ok(());
    }
    match fallocate(file, FallocateFlags::empty(), 0, contents.len() as u64) {
        Err(Errno::OPNOTSUPP) => {
            // Write the part beyond the old end instead. NFS reports a full disk only at the sync.
            let beyond = contents.get(old_length as usize..).unwrap_or_default();
            file.write_all_at(beyond, old_length)?;
            file.sync_all()
        }
        allocated => Ok(allocated?),
    }
}

/// Whether a path leads to a pipe, a device, or this process's standard output or error. Those
/// have no contents to replace.
pub fn is_stream(path: &Path) -> bool {
    let is_special = path
        .metadata()
        .is_ok_and(|it| !it.is_file() && !it.is_dir());
    is_special || leads_to(path, io::stdout()) || leads_to(path, io::stderr())
}

/// Opens a path for writing if it [is a stream](is_stream). For a named pipe, that waits for a
/// reader.
///
/// # Errors
///
/// If the stream cannot be opened.
pub fn open_stream(path: &Path) -> io::Result<Option<File>> {
    // Opening `/dev/stdout` again would write at the start of the log to which it leads.
    for standard in [io::stdout().as_fd(), io::stderr().as_fd()] {
        if leads_to(path, standard) {
            return duplicate(standard).map(Some);
        }
    }
    if !is_stream(path) {
        return Ok(None);
    }
    File::options().write(true).open(path).map(Some)
}

/// Whether a path names the file that is open under this descriptor.
pub fn leads_to(path: &Path, descriptor: impl AsFd) -> bool {
    let open = duplicate(descriptor.as_fd()).and_then(|file| file.metadata());
    match (path.metadata(), open) {
        (Ok(named), Ok(open)) => (named.dev(), named.ino()) == (open.dev(), open.ino()),
        _ => false,
    }
}

fn duplicate(descriptor: BorrowedFd<'_>) -> io::Result<File> {
    descriptor.try_clone_to_owned().map(File::from)
}
