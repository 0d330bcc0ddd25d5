//! The claim on a directory in which a cluster is being created or restored.
//!
//! A locked *mark* shows what is being created, and names the *workspace*: a subdirectory in which
//! the cluster is built. A repeated command deletes that subdirectory and nothing else. The finished
//! cluster moves into its place, and its `cluster.toml` moves last, because a directory is no cluster
//! without it.
//!
//! A restore has a mark of its own, which stays until the restore has succeeded, because `quorate
//! cluster` must not create an empty cluster in its place.

use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{Read, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{self, Path, PathBuf};

use anyhow::{Context, Result, bail};
use quorate_node::small_file::{self, PRIVATE};
use quorate_node::storage::{create_directory, is_lost_and_found};

pub(crate) const FILE_NAME: &str = "cluster.toml";
/// The mark of an empty cluster that is being created.
const CREATING: &str = "cluster.toml.unfinished";
/// The mark of a cluster that is being restored or recovered.
const RESTORING: &str = "restore.unfinished";
/// The name of a workspace has this prefix, and 16 random hexadecimal digits.
const WORKSPACE: &str = "unfinished-";

pub(crate) struct Claim {
    /// The directory of the finished cluster.
    target: PathBuf,
    /// The directory of the mark: the target, or its sibling if the target must not exist yet.
    marked: PathBuf,
    name: &'static str,
    mark: File,
}

impl Claim {
    /// Claims `directory` for an empty cluster.
    pub(crate) fn for_creation(directory: &Path) -> Result<Self> {
        if let Some(marked) = unfinished_restore(directory) {
            bail!(
                "a `restore` or `recover` into {} has not finished: repeat that command. To create \
                 an empty cluster instead, delete {}",
                directory.display(),
                marked.display()
            );
        }
        Self::new(directory, directory, CREATING)
    }

    /// Claims `directory` for the data in `source`. Call this before reading any of that data.
    pub(crate) fn for_restore(directory: &Path, source: &Path) -> Result<Self> {
        // This drops a trailing `/.`, to which nothing can be renamed.
        let directory = &PathBuf::from_iter(directory.components());
        if directory.join(FILE_NAME).exists() {
            bail!(
                "{} already has a cluster: use another --directory",
                directory.display()
            );
        }
        // An existing directory is filled in place, because it may be a mount point.
        let marked = if directory.symlink_metadata().is_ok() {
            directory.to_owned()
        } else {
            beside(directory)
        };
        if let (Ok(source), Ok(resolved)) = (source.canonicalize(), marked.canonicalize())
            && source.starts_with(resolved)
        {
            bail!(
                "--from is inside {}: use another --directory",
                marked.display()
            );
        }
        Self::new(directory, &marked, RESTORING)
    }

    fn new(target: &Path, marked: &Path, name: &'static str) -> Result<Self> {
        let claim = Self {
            target: target.to_owned(),
            marked: marked.to_owned(),
            name,
            mark: lock_mark(marked, name).with_context(|| cannot_create(marked))?,
        };
        let cleared = claim.clear_earlier_attempt();
        cleared.with_context(|| cannot_create(marked))?;
        Ok(claim)
    }

    /// Deletes the workspace of an earlier attempt. Fails if the directory has anything else.
    fn clear_earlier_attempt(&self) -> Result<()> {
        let mut text = Vec::new();
        (&self.mark).take(64).read_to_end(&mut text)?;
        let name = String::from_utf8(text).ok().filter(|it| is_workspace(it));
        let workspace = name.as_ref().map(|name| self.marked.join(name));
        let mut others = entries(&self.marked)?;
        others.retain(|it| it != self.name && it.to_str() != name.as_deref());
        match (others.first(), workspace) {
            (Some(_), Some(workspace))
                if self.marked == self.target && workspace.join(FILE_NAME).exists() =>
            {
                // That attempt has built its whole cluster, and has moved a part of it.
                self.publish(&workspace)?;
                bail!(
                    "the directory now has the cluster of an earlier attempt, which lacked only \
                     its last step: start that cluster, or use another --directory"
                )
            }
            (Some(other), _) => bail!(not_empty(other)),
            (None, Some(workspace)) if workspace.exists() => Ok(fs::remove_dir_all(workspace)?),
            (None, _) => Ok(()),
        }
    }

    /// Lets `fill` build a cluster in a new workspace, and moves the cluster into its place. `fill`
    /// must write `cluster.toml` last, and atomically.
    pub(crate) fn build<T>(self, fill: impl FnOnce(&Path) -> Result<T>) -> Result<T> {
        let cannot = || cannot_create(&self.target);
        let workspace = self.create_workspace().with_context(cannot)?;
        let filled = fill(&workspace).inspect_err(|_| {
            // This frees the space. The next attempt repeats it, and reports its failure.
            let _ = fs::remove_dir_all(&workspace);
        })?;
        self.publish(&workspace).with_context(cannot)?;
        Ok(filled)
    }

    fn create_workspace(&self) -> Result<PathBuf> {
        let name = format!("{WORKSPACE}{:016x}", fastrand::u64(..));
        self.mark.set_len(0)?;
        (&self.mark).write_all(name.as_bytes())?;
        self.mark.sync_all()?;
        let workspace = self.marked.join(name);
        small_file::create_directory(&workspace)?;
        Ok(workspace)
    }

    /// Moves a finished cluster into its place, durably, and removes the mark.
    fn publish(&self, workspace: &Path) -> Result<()> {
        if self.marked == self.target {
            let mut names = entries(workspace)?;
            names.retain(|name| name != FILE_NAME);
            for name in names {
                move_to_vacant(&workspace.join(&name), &self.target.join(&name))?;
            }
            let file = self.target.join(FILE_NAME);
            small_file::sync_name(&file)?;
            move_to_vacant(&workspace.join(FILE_NAME), &file)?;
            small_file::sync_name(&file)?;
            // Beside a cluster's file, leftovers are harmless.
            let _ = fs::remove_dir(workspace);
            let _ = fs::remove_file(self.marked.join(self.name));
        } else {
            fs::rename(workspace, &self.target)?;
            small_file::sync_name(&self.target)?;
            let _ = fs::remove_file(self.marked.join(self.name));
            let _ = fs::remove_dir(&self.marked);
        }
        Ok(())
    }
}

pub(crate) fn cannot_create(directory: &Path) -> String {
    format!("cannot create a cluster in {}", directory.display())
}

fn not_empty(entry: &OsString) -> String {
    format!(
        "the directory is not empty, and has no cluster.toml: use another --directory, or move \
         away its contents, such as {entry:?}"
    )
}

/// Whether a mark's text names a workspace. The marks of earlier releases have other texts.
fn is_workspace(text: &str) -> bool {
    let digits = text.strip_prefix(WORKSPACE).unwrap_or_default();
    digits.len() == 16 && digits.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// The directory of the mark if a restore's target does not exist yet.
fn beside(directory: &Path) -> PathBuf {
    directory.with_added_extension("unfinished")
}

/// The directory in which a restore into `directory` has begun, if there is one.
fn unfinished_restore(directory: &Path) -> Option<PathBuf> {
    if directory.join(RESTORING).exists() {
        return Some(directory.to_owned());
    }
    // Another user may not see the mark in the sibling. `/` and `..` have no name to extend.
    let directory = path::absolute(directory).ok()?;
    let sibling = beside(&directory);
    (sibling != directory && sibling.exists()).then_some(sibling)
}

/// The sorted names in a directory, except `lost+found`.
fn entries(directory: &Path) -> Result<Vec<OsString>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        if !is_lost_and_found(&entry) {
            names.push(entry.file_name());
        }
    }
    names.sort();
    Ok(names)
}

fn move_to_vacant(from: &Path, to: &Path) -> Result<()> {
    if to.symlink_metadata().is_ok() {
        bail!("{} is in the way: move it away", to.display());
    }
    Ok(fs::rename(from, to)?)
}

/// Returns the locked mark with this name. A directory that has no mark yet must be empty.
fn lock_mark(directory: &Path, name: &str) -> Result<File> {
    create_directory(directory)?;
    let mark = directory.join(name);
    // A restore may take over from an interrupted creation, which has no data to lose. It must not
    // finish one that has begun to move its empty cluster into place.
    let is_unfinished =
        |name: &OsString| name == CREATING || name.to_str().is_some_and(is_workspace);
    if !mark.exists()
        && entries(directory)?.iter().all(is_unfinished)
        && let Ok(other) = File::open(directory.join(CREATING))
        && other.try_lock().is_ok()
    {
        fs::rename(directory.join(CREATING), &mark)?;
    }
    if let Some(entry) = entries(directory)?.first()
        && !mark.exists()
    {
        bail!(not_empty(entry));
    }
    let mut options = File::options();
    options.read(true).append(true).mode(PRIVATE);
    let locked = match options.clone().create_new(true).open(&mark) {
        Ok(new) => small_file::inherit_owner(&new, &mark).map(|()| new)?,
        Err(_) => options.create(true).open(&mark)?,
    };
    if locked.try_lock().is_err() {
        bail!("another command is creating a cluster there: use another --directory");
    }
    // The other command may have finished in the meantime.
    if directory.join(FILE_NAME).exists() {
        let _ = fs::remove_file(mark);
        bail!("another command has created a cluster there: use another --directory");
    }
    locked.sync_all()?;
    small_file::sync_name(&mark)?;
    Ok(locked)
}
