//! Files in Quorate's own formats, which get their name only when they are complete.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use quorate_command::user_file::{is_stream, open_stream};
use quorate_node::small_file::{self, PRIVATE, PUBLIC};

/// The paths of all [`Unfinished`] files.
static UNFINISHED: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());

fn unfinished_paths() -> MutexGuard<'static, BTreeSet<PathBuf>> {
    UNFINISHED.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Removes the unfinished files of all threads, because the process is about to exit. While the
/// result lives, a thread that begins or drops such a file waits.
#[must_use]
pub(crate) fn abandon_all() -> impl Sized {
    let paths = unfinished_paths();
    for path in paths.iter() {
        let _ = fs::remove_file(path);
    }
    paths
}

/// A file that is being written under a temporary name. It is removed unless it gets its real name.
pub(crate) struct Unfinished {
    pub(crate) file: File,
    pub(crate) path: PathBuf,
}

impl Unfinished {
    pub(crate) fn beside(target: &Path, mode: u32) -> io::Result<Self> {
        let name = format!("quorate-{:016x}.unfinished", fastrand::u64(..));
        let path = target.with_file_name(name);
        let mut options = File::options();
        options.read(true).write(true).create_new(true).mode(mode);
        let mut paths = unfinished_paths();
        let file = options.open(&path)?;
        paths.insert(path.clone());
        Ok(Self { file, path })
    }
}

impl Drop for Unfinished {
    fn drop(&mut self) {
        // The name is gone if the file was renamed.
        let _ = fs::remove_file(&self.path);
        unfinished_paths().remove(&self.path);
    }
}

/// A file that atomically replaces an earlier one, and takes its owner and permissions.
pub(crate) enum WholeFile {
    Replacement {
        unfinished: Unfinished,
        target: PathBuf,
    },
    /// A pipe, a device or standard output, which is written directly.
    Stream(File),
}

impl WholeFile {
    pub(crate) fn begin(target: &Path) -> io::Result<Self> {
        if let Some(stream) = open_stream(target)? {
            return Ok(Self::Stream(stream));
        }
        // A rename would ignore a write protection, and would replace a symbolic link.
        let target = match target.symlink_metadata() {
            Ok(_) => writable(target)?,
            Err(_) => target.to_owned(),
        };
        let mode = if target.exists() { PRIVATE } else { PUBLIC };
        let unfinished = Unfinished::beside(&target, mode)?;
        Ok(Self::Replacement { unfinished, target })
    }

    /// The file to which the contents must be written.
    pub(crate) fn file(&self) -> &File {
        match self {
            Self::Replacement { unfinished, .. } => &unfinished.file,
            Self::Stream(stream) => stream,
        }
    }

    /// Makes the contents durable, and gives them the file's name.
    pub(crate) fn finish(self) -> io::Result<()> {
        let Self::Replacement { unfinished, target } = self else {
            return Ok(());
        };
        if let Ok(earlier) = target.metadata() {
            small_file::copy_access(&unfinished.file, &earlier, PUBLIC)?;
        }
        unfinished.file.sync_all()?;
        fs::rename(&unfinished.path, &target)?;
        small_file::sync_name(&target)
    }
}

/// Checks that a file can be written in place, and returns its path without symbolic links.
pub(crate) fn writable(target: &Path) -> io::Result<PathBuf> {
    // The reader of a pipe would take a trial for the end of its input.
    if is_stream(target) {
        return Ok(target.to_owned());
    }
    let existed = target.exists();
    File::options().append(true).create(true).open(target)?;
    let path = target.canonicalize()?;
    if !existed {
        fs::remove_file(&path)?;
    }
    Ok(path)
}

/// Like [`writable`], for a [`WholeFile`], which also needs the right to write the directory.
pub(crate) fn replaceable(target: &Path) -> io::Result<PathBuf> {
    let path = writable(target)?;
    if !is_stream(target) {
        Unfinished::beside(&path, PRIVATE)?;
    }
    Ok(path)
}

/// Writes a [`WholeFile`] at once.
pub(crate) fn write(target: &Path, contents: &[u8]) -> io::Result<()> {
    let whole = WholeFile::begin(target)?;
    whole.file().write_all(contents)?;
    whole.finish()
}
