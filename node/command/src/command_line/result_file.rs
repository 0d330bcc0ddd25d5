//! The files that a benchmark writes. An old file is replaced only by a complete new one.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use quorate_node::small_file;

/// Whether the path names a pipe or a device, which is written directly and never replaced.
pub(super) fn is_stream(file: &Path) -> bool {
    fs::metadata(file).is_ok_and(|it| !it.is_file() && !it.is_dir())
}

/// Checks that a file can be written, and returns its path without symbolic links.
pub(super) fn writable(file: &Path) -> io::Result<PathBuf> {
    // The reader of a pipe would take a trial for the end of its input.
    if is_stream(file) {
        return Ok(file.to_owned());
    }
    let existed = file.exists();
    File::options().append(true).create(true).open(file)?;
    let path = file.canonicalize()?;
    if !existed {
        fs::remove_file(&path)?;
    }
    // A replacement also needs the right to write the directory.
    let trial = unfinished(&path);
    // A run that was killed may have left this file behind.
    let _ = fs::remove_file(&trial);
    File::create_new(&trial)?;
    fs::remove_file(trial)?;
    Ok(path)
}

/// The name that a file has until it is complete.
pub(super) fn unfinished(file: &Path) -> PathBuf {
    file.with_added_extension("unfinished")
}

pub(super) fn write(file: &Path, contents: &str) -> io::Result<()> {
    if is_stream(file) {
        return fs::write(file, contents);
    }
    small_file::replace(&writable(file)?, contents.as_bytes(), small_file::PUBLIC)
}
