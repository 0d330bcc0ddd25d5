//! The file system operations that a store needs.

use std::ffi::OsString;
use std::fs::{self, DirBuilder, DirEntry, File, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt, fchown};
use std::path::Path;

use redb::StorageBackend as Disk;
use redb::backends::FileBackend;
use rustix::fs::statvfs;

/// How a file is opened.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum Access {
    /// The file must exist, and is only read.
    Read,
    /// The file must exist, and is opened for reading and writing.
    Write,
    /// The file is created if it is missing.
    Create,
    /// The file is created or truncated.
    Overwrite,
}

/// A real or a simulated file system.
pub trait FileSystem: Sync {
    /// Creates a directory if it is missing, and lists its entries except `lost+found`.
    fn prepare_directory(&self, directory: &Path) -> io::Result<Vec<OsString>>;
    /// Makes a directory and its entries durable.
    fn sync_directory(&self, directory: &Path) -> io::Result<()>;
    /// Opens a file. A newly created file is accessible only to its owner.
    fn open(&self, path: &Path, access: Access) -> io::Result<Box<dyn Disk>>;
    /// Renames a file atomically.
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;
    /// Removes a file.
    fn remove(&self, path: &Path) -> io::Result<()>;
    /// The device and inode numbers of a file.
    fn file_id(&self, path: &Path) -> io::Result<(u64, u64)>;
    /// The length of a file.
    fn file_length(&self, path: &Path) -> io::Result<u64> {
        Ok(self.open(path, Access::Read)?.len()?)
    }
    /// The results of [`FileSystem::file_id`] and [`FileSystem::file_length`].
    fn file_id_and_length(&self, path: &Path) -> io::Result<((u64, u64), u64)> {
        Ok((self.file_id(path)?, self.file_length(path)?))
    }
    /// Copies the owner, group and permissions from the first file to the second, if their owners
    /// differ.
    fn copy_owner(&self, _from: &Path, _to: &Path) -> io::Result<()> {
        Ok(())
    }
    /// The disk space allocated to a file, in bytes.
    fn occupied_bytes(&self, path: &Path) -> io::Result<u64>;
    /// The free space on the file system that contains `directory`, in bytes.
    fn free_bytes(&self, directory: &Path) -> io::Result<u64>;
}

pub(super) struct OsFiles;

impl FileSystem for OsFiles {
    fn prepare_directory(&self, directory: &Path) -> io::Result<Vec<OsString>> {
        create_directory(directory)?;
        let entries = fs::read_dir(directory)?;
        let entries = entries.filter(|entry| !entry.as_ref().is_ok_and(is_lost_and_found));
        entries.map(|entry| Ok(entry?.file_name())).collect()
    }

    fn sync_directory(&self, directory: &Path) -> io::Result<()> {
        let device = directory.metadata()?.dev();
        // The directory's ancestors may be new too, so sync all those on the same device.
        for ancestor in directory.canonicalize()?.ancestors() {
            match File::open(ancestor) {
                Ok(file) if file.metadata()?.dev() == device => file.sync_all()?,
                Err(error) if error.kind() != io::ErrorKind::PermissionDenied => return Err(error),
                _ => break,
            }
        }
        Ok(())
    }

    fn open(&self, path: &Path, access: Access) -> io::Result<Box<dyn Disk>> {
        let creates = matches!(access, Access::Create | Access::Overwrite);
        let mut options = File::options();
        options.read(true).write(access != Access::Read);
        options
            .create(creates)
            .truncate(access == Access::Overwrite);
        let file = options.mode(0o600).open(path)?;
        Ok(Box::new(FileBackend::new(file)))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        fs::rename(from, to)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        fs::remove_file(path)
    }

    fn file_id(&self, path: &Path) -> io::Result<(u64, u64)> {
        Ok(self.file_id_and_length(path)?.0)
    }

    fn file_length(&self, path: &Path) -> io::Result<u64> {
        Ok(self.file_id_and_length(path)?.1)
    }

    fn file_id_and_length(&self, path: &Path) -> io::Result<((u64, u64), u64)> {
        // Request only the inode number and the size. If the timestamps are read, Linux updates the
        // inode on the next write, which would slow every sync.
        #[cfg(target_os = "linux")]
        {
            use rustix::fs::{AtFlags, CWD, StatxFlags, makedev, statx};

            let wanted = StatxFlags::INO | StatxFlags::SIZE;
            if let Ok(file) = statx(CWD, path, AtFlags::empty(), wanted) {
                let device = makedev(file.stx_dev_major, file.stx_dev_minor);
                return Ok(((device, file.stx_ino), file.stx_size));
            }
        }
        fs::metadata(path).map(|file| ((file.dev(), file.ino()), file.len()))
    }

    fn copy_owner(&self, from: &Path, to: &Path) -> io::Result<()> {
        let (model, found) = (fs::metadata(from)?, fs::symlink_metadata(to)?);
        // Skip symbolic and hard links. Otherwise the directory's owner could plant a link to any
        // file, and a process running as root would make that user the file's owner.
        if found.uid() == model.uid() || !found.is_file() || found.nlink() != 1 {
            return Ok(());
        }
        let file = File::open(to)?;
        if file.metadata().map(|it| (it.dev(), it.ino()))? != (found.dev(), found.ino()) {
            return Err(io::Error::other("the file was replaced"));
        }
        file.set_permissions(Permissions::from_mode(model.mode() & 0o666))?;
        // Only root can change a file's owner, so fall back to changing just the group. That
        // suffices, because non-root users share a store through its group.
        fchown(&file, Some(model.uid()), Some(model.gid()))
            .or_else(|_| fchown(&file, None, Some(model.gid())))?;
        file.sync_all()
    }

    fn occupied_bytes(&self, path: &Path) -> io::Result<u64> {
        Ok(path.metadata()?.blocks() * 512)
    }

    fn free_bytes(&self, directory: &Path) -> io::Result<u64> {
        let disk = statvfs(directory)?;
        Ok(disk.f_bavail.saturating_mul(disk.f_frsize))
    }
}

/// Creates a directory and its missing ancestors, accessible only to their owner.
///
/// # Errors
///
/// If a directory cannot be created.
pub fn create_directory(path: &Path) -> io::Result<()> {
    let mut builder = DirBuilder::new();
    builder.recursive(true).mode(0o700).create(path)
}

/// Whether this is the directory `lost+found`, which even a fresh mount point has.
pub fn is_lost_and_found(entry: &DirEntry) -> bool {
    entry.file_name() == "lost+found" && entry.file_type().is_ok_and(|kind| kind.is_dir())
}
