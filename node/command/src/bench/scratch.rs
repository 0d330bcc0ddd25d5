//! The directory for the data of a benchmark's clusters.

use std::fs::{self, File, TryLockError};
use std::io::ErrorKind;
use std::path::Path;
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, bail};

use crate::output::note;

/// The file that marks the directory as a benchmark's. It is locked while that benchmark runs.
const MARK: &str = "quorate-bench.lock";
/// The names of all entries that a benchmark creates in the directory.
const ENTRIES: [&str; 4] = [MARK, "cluster", "nodes.log", "sync"];

/// A directory that this benchmark owns.
pub(super) struct Scratch<'a> {
    path: &'a Path,
    _lock: File,
}

impl<'a> Scratch<'a> {
    /// Creates the directory. It may exist only as the leftover of a benchmark that was killed.
    pub(super) fn create(path: &'a Path) -> Result<Self> {
        let name = path.display();
        if path.exists() {
            Self::take_over(path)?.remove()?;
            note(format_args!(
                "removed {name}, which an earlier benchmark left behind"
            ));
        }
        let create = || {
            fs::create_dir_all(path)?;
            let lock = File::create_new(path.join(MARK))?;
            lock.lock().map(|()| lock)
        };
        let lock = create().with_context(|| format!("cannot create {name}"))?;
        Ok(Self { path, _lock: lock })
    }

    fn take_over(path: &'a Path) -> Result<Self> {
        let name = path.display();
        let is_own = |entry: fs::DirEntry| ENTRIES.iter().any(|own| entry.file_name() == *own);
        let has_only_own =
            fs::read_dir(path).is_ok_and(|mut all| all.all(|it| it.is_ok_and(is_own)));
        let lock = File::open(path.join(MARK)).ok();
        match lock.map(|lock| (lock.try_lock(), lock)) {
            Some((Ok(()), lock)) if has_only_own => Ok(Self { path, _lock: lock }),
            Some((Err(TryLockError::WouldBlock), _)) => {
                bail!("another benchmark is running in {name}: use another --directory")
            }
            _ => bail!("{name} already exists: use another --directory"),
        }
    }

    /// Removes the directory.
    pub(super) fn remove(self) -> Result<()> {
        let mut removed = fs::remove_dir_all(self.path);
        if (removed.as_ref()).is_err_and(|error| error.kind() == ErrorKind::DirectoryNotEmpty) {
            // A node that was just killed has created another file.
            thread::sleep(Duration::from_millis(200));
            removed = fs::remove_dir_all(self.path);
        }
        removed.with_context(|| format!("cannot remove {}", self.path.display()))
    }
}
