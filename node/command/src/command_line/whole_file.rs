//! Output files that get their name only when they are complete.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use quorate_node::small_file::{self, PRIVATE, PUBLIC};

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
        let file = options
            .write(true)
            .create_new(true)
            .mode(mode)
            .open(&path)?;
        Ok(Self { file, path })
    }
}

impl Drop for Unfinished {
    fn drop(&mut self) {
        // The name is gone if the file was renamed.
        let _ = fs::remove_file(&self.path);
    }
}

/// A file that atomically replaces an earlier one, and takes its owner and permissions.
pub(crate) struct WholeFile {
    target: PathBuf,
    /// `None` for a device or a pipe, which is written directly.
    unfinished: Option<Unfinished>,
}

impl WholeFile {
    /// `mode` sets the permissions if there is no earlier file.
    pub(crate) fn begin(target: &Path, mode: u32) -> io::Result<Self> {
        let mut target = target.to_owned();
        let unfinished = match target.metadata() {
            Ok(earlier) if earlier.is_file() => {
                // A rename would ignore a write protection, and would replace a symbolic link.
                File::options().write(true).open(&target)?;
                target = target.canonicalize()?;
                Some(Unfinished::beside(&target, PRIVATE)?)
            }
            Ok(_) => None,
            Err(_) => Some(Unfinished::beside(&target, mode)?),
        };
        Ok(Self { target, unfinished })
    }

    /// The path to which the contents must be written.
    pub(crate) fn path(&self) -> &Path {
        self.unfinished.as_ref().map_or(&self.target, |it| &it.path)
    }

    /// Makes the contents durable, and gives them the file's name.
    pub(crate) fn finish(&self) -> io::Result<()> {
        let Some(unfinished) = &self.unfinished else {
            return Ok(());
        };
        if let Ok(earlier) = self.target.metadata() {
            small_file::copy_access(&unfinished.file, &earlier, PUBLIC)?;
        }
        unfinished.file.sync_all()?;
        fs::rename(&unfinished.path, &self.target)?;
        small_file::sync_name(&self.target)
    }
}

/// Checks that a file can be written, and returns its path without symbolic links.
pub(crate) fn writable(target: &Path) -> io::Result<PathBuf> {
    // The reader of a pipe would take a trial for the end of its input.
    if (target.metadata()).is_ok_and(|it| !it.is_file() && !it.is_dir()) {
        return Ok(target.to_owned());
    }
    let existed = target.exists();
    File::options().append(true).create(true).open(target)?;
    let path = target.canonicalize()?;
    if !existed {
        fs::remove_file(&path)?;
    }
    // A replacement also needs the right to write the directory.
    Unfinished::beside(&path, PRIVATE)?;
    Ok(path)
}

/// Writes a [`WholeFile`] at once.
pub(crate) fn write(target: &Path, contents: &[u8], mode: u32) -> io::Result<()> {
    let file = WholeFile::begin(target, mode)?;
    fs::write(file.path(), contents)?;
    file.finish()
}
