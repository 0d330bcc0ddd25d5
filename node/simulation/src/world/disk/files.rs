//! The system calls on files, and the moments at which the faults of a disk strike.

use std::ffi::OsString;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::time::Duration;

use quorate_node::environment::{Access, FileSystem};
use quorate_node::storage::{BackendError, Disk, FILE_NAME, MARK_FILE_NAME};

use super::{Condition, Contents, Drive, copies, drive, space};
use crate::events::Event;
use crate::outcome::{count, trace};
use crate::world::{clock, defects, machine, scheduler};

/// The system calls of the running process.
pub(in crate::world) struct System;

#[derive(Clone, Copy, Eq, PartialEq)]
enum Call {
    Read,
    Change,
    Sync,
}

impl Drive {
    /// Draws whether a call fails, and how.
    fn draw_failure(&mut self, call: Call) -> Option<ErrorKind> {
        let failure = self.conditions.iter().find_map(|condition| {
            let (kind, one_in) = match (*condition, call) {
                (Condition::Fails(ErrorKind::StorageFull), Call::Read) => return None,
                (Condition::Fails(kind), Call::Read) => (kind, 32),
                (Condition::Fails(kind), _) => (kind, 4),
                (Condition::FailsSyncs, Call::Sync) => (ErrorKind::Other, 2),
                (Condition::FailsJobs, Call::Change | Call::Sync) if space::is_job() => {
                    (ErrorKind::Other, 8)
                }
                _ => return None,
            };
            (fastrand::u8(..one_in) == 0).then_some(kind)
        });
        self.has_failed |= failure.is_some();
        failure
    }
}

fn running<T>(access: impl FnOnce(&mut Drive) -> io::Result<T>) -> io::Result<T> {
    match machine::current() {
        machine if scheduler::is_killed(machine) => Err(io::Error::other("the process has ended")),
        machine => drive(machine, access),
    }
}

fn inspect<T>(access: impl FnOnce(&mut Contents) -> io::Result<T>) -> io::Result<T> {
    running(|drive| access(&mut drive.contents))
}

/// Crashes the machine if its fuse has burnt down. Otherwise returns the failure of the call, if any.
fn begin(call: Call) -> io::Result<Option<ErrorKind>> {
    let crash = running(|drive| {
        let counts = |only_syncs: bool| call == Call::Sync || !only_syncs;
        let Some(fuse) = drive
            .fuse
            .as_mut()
            .filter(|it| counts(it.counts_only_syncs))
        else {
            return Ok(None);
        };
        fuse.left = fuse.left.wrapping_sub(1);
        Ok(drive
            .fuse
            .take_if(|it| it.left == u32::MAX)
            .map(|it| it.crash))
    })?;
    if let Some(crash) = crash {
        count(Event::CrashInWrite);
        crash(machine::current());
    }
    running(|drive| Ok(drive.draw_failure(call)))
}

/// Changes the disk of the running process, unless a fault intervenes.
fn change<T>(edit: impl FnOnce(&mut Contents) -> io::Result<T>) -> io::Result<T> {
    match begin(Call::Change)? {
        Some(kind) => Err(kind.into()),
        None => inspect(edit),
    }
}

fn name(path: &Path) -> OsString {
    path.file_name().unwrap_or_default().to_owned()
}

impl Contents {
    pub(super) fn inode(&self, path: &Path) -> io::Result<usize> {
        let inode = self.names.get(path.file_name().unwrap_or_default());
        Ok(*inode.ok_or(ErrorKind::NotFound)?)
    }

    fn unlink(&mut self, path: &Path) -> io::Result<usize> {
        Ok(self.names.remove(&name(path)).ok_or(ErrorKind::NotFound)?)
    }

    fn create(&mut self, path: &Path) -> usize {
        let inode = self.files.len();
        self.files.push(Default::default());
        self.allocated.push(Default::default());
        self.names.insert(name(path), inode);
        inode
    }
}

impl FileSystem for System {
    fn prepare_directory(&self, _: &Path) -> io::Result<Vec<OsString>> {
        inspect(|contents| Ok(contents.names.keys().cloned().collect()))
    }

    fn sync_directory(&self, _: &Path) -> io::Result<()> {
        change(|contents| {
            contents.synced_names = contents.names.clone();
            Ok(())
        })
    }

    fn open(&self, path: &Path, access: Access) -> io::Result<Box<dyn Disk>> {
        let file = File(match (inspect(|contents| contents.inode(path)), access) {
            (Err(_), Access::Create | Access::Overwrite) => change(|it| Ok(it.create(path)))?,
            (found, _) => found?,
        });
        if access == Access::Overwrite {
            file.set_len(0)?;
        }
        Ok(Box::new(file))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        change(|contents| {
            let inode = contents.unlink(from)?;
            contents.names.insert(name(to), inode);
            Ok(())
        })
        .inspect(|()| copies::check_sometimes())
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        change(|contents| contents.unlink(path).map(drop)).inspect(|()| copies::check_sometimes())
    }

    fn file_id(&self, path: &Path) -> io::Result<(u64, u64)> {
        inspect(|contents| Ok((0, contents.inode(path)? as u64)))
    }

    fn occupied_bytes(&self, path: &Path) -> io::Result<u64> {
        inspect(|contents| Ok(contents.allocated[contents.inode(path)?].bytes()))
    }

    fn free_bytes(&self, _: &Path) -> io::Result<u64> {
        Ok(drive(machine::current(), |it| space::reported(it)))
    }
}

/// An open file, by its inode.
#[derive(Debug)]
struct File(usize);

impl Disk for File {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(inspect(|contents| Ok(contents.files[self.0].len()?))?)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        running(|drive| match drive.draw_failure(Call::Read) {
            Some(kind) => {
                count(Event::FailedRead);
                Err(kind.into())
            }
            None => Ok(drive.contents.files[self.0].read(offset, out)?),
        })?;
        Ok(())
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        change(|contents| {
            contents.allocated[self.0].truncate(length);
            Ok(contents.files[self.0].set_len(length)?)
        })?;
        copies::check_sometimes();
        Ok(())
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        // The first second lets the nodes create their stores.
        if defects().ignores_syncs && clock::time() > Duration::from_secs(1) {
            return Ok(());
        }
        let failure = begin(Call::Sync)?;
        inspect(|contents| {
            let file = &contents.files[self.0];
            let Some(kind) = failure else {
                return Ok(file.sync_data()?);
            };
            count(Event::FailedSync);
            let percent_lost = [0, 30, 100, 100][fastrand::usize(..4)];
            file.lose_sectors(|| fastrand::u8(..100) < percent_lost);
            contents.has_lost_sectors = true;
            Err(kind.into())
        })?;
        // Blobs, the layout of the log and all deletions are committed in the tables.
        if inspect(|contents| contents.inode(FILE_NAME.as_ref())).is_ok_and(|it| it == self.0) {
            copies::check_sometimes();
        }
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        let is_mark = inspect(|contents| {
            let is_mark = contents.inode(MARK_FILE_NAME.as_ref()).ok() == Some(self.0);
            contents.is_mark_current &= !is_mark;
            Ok(is_mark)
        })?;
        let failure = begin(Call::Change)?;
        running(|drive| {
            let wanted = failure.map_or(data.len(), |_| fastrand::usize(..=data.len()));
            let written = &data[..space::allocate(drive, self.0, offset, wanted)];
            let failure = failure.or((written.len() < wanted).then_some(ErrorKind::StorageFull));
            drive.has_failed |= failure.is_some();
            let contents = &mut drive.contents;
            contents.is_mark_current |= is_mark && failure.is_none();
            let file = &contents.files[self.0];
            let is_skipped = defects().skips_rewrites && holds(file, offset, written);
            if !written.is_empty() && !is_skipped {
                trace(written);
                contents.writes.push((self.0, offset, written.len() as u64));
                file.write(offset, written)?;
            }
            failure.map_or(Ok(()), |kind| Err(kind.into()))
        })?;
        Ok(())
    }
}

fn holds(file: &impl Disk, offset: u64, bytes: &[u8]) -> bool {
    let mut found = vec![0; bytes.len()];
    file.read(offset, &mut found).is_ok() && found == bytes
}
