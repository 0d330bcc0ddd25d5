//! The disk of each machine: one directory, whose files and names are volatile until they are synced.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::time::Duration;

use fastrand::Rng;
use quorate_node::environment::{Access, FileSystem};
use quorate_node::storage::{Disk, ForgetfulDisk, MARK_FILE_NAME, Survives};

use super::machine::{self, Machine, Undo};
use super::{clock, scheduler};
use crate::events::Event;
use crate::outcome::{count, trace};

/// The free bytes below which a node considers its disk nearly full.
pub(crate) const RESERVE: u64 = 16 << 20;

/// The system calls of the running process.
pub(super) struct System;

#[derive(Default)]
struct Contents {
    /// By inode.
    files: Vec<ForgetfulDisk>,
    names: BTreeMap<OsString, usize>,
    synced_names: BTreeMap<OsString, usize>,
    /// The inode, offset and length of each write.
    writes: Vec<(usize, u64, u64)>,
    /// Whether the latest write of the high-water mark has succeeded, and no power cut followed.
    is_mark_current: bool,
}

/// [`cut_power`] or [`scheduler::kill`].
pub(crate) type Crash = fn(Machine);

/// A fault of a disk.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Condition {
    Slow(Duration),
    /// The disk has less than the reserve, but writes still succeed.
    NearlyFull,
    /// One in four writes and syncs fails.
    Fails(ErrorKind),
}

#[derive(Default)]
struct Drive {
    contents: Contents,
    latency: Duration,
    cache_bytes: Option<usize>,
    conditions: Vec<Condition>,
    /// A crash, and the number of changes that precede it.
    fuse: Option<(u32, Crash)>,
    has_failed: bool,
}

thread_local! {
    static DRIVES: RefCell<BTreeMap<Machine, Drive>> = RefCell::default();
    static IGNORES_SYNCS: Cell<bool> = const { Cell::new(false) };
}

pub(super) fn reset(ignores_syncs: bool) {
    DRIVES.take();
    IGNORES_SYNCS.set(ignores_syncs);
}

fn drive<T>(machine: Machine, access: impl FnOnce(&mut Drive) -> T) -> T {
    DRIVES.with_borrow_mut(|drives| access(drives.entry(machine).or_default()))
}

pub(crate) fn configure(machine: Machine, latency: Duration, cache_bytes: Option<usize>) {
    drive(machine, |drive| {
        (drive.latency, drive.cache_bytes) = (latency, cache_bytes);
    });
}

pub(super) fn cache_bytes(machine: Machine) -> Option<usize> {
    drive(machine, |drive| drive.cache_bytes)
}

pub(super) fn draw_latency(machine: Machine) -> Duration {
    let mean = drive(machine, |drive| {
        drive
            .conditions
            .iter()
            .fold(drive.latency, |mean, condition| match condition {
                Condition::Slow(latency) => mean.max(*latency),
                _ => mean,
            })
    });
    mean * fastrand::u32(20..180) / 100
}

pub(crate) fn impose(machine: Machine, condition: Condition) -> Undo {
    drive(machine, |drive| drive.conditions.push(condition));
    Undo::new(move || {
        drive(machine, |drive| {
            drive
                .conditions
                .extract_if(.., |it| *it == condition)
                .next()
        });
    })
}

/// Whether an operation has failed since the last call.
pub(crate) fn take_failure(machine: Machine) -> bool {
    drive(machine, |drive| std::mem::take(&mut drive.has_failed))
}

pub(crate) fn is_mark_current(machine: Machine) -> bool {
    drive(machine, |drive| drive.contents.is_mark_current)
}

pub(crate) fn has_file(machine: Machine, name: &str) -> bool {
    drive(machine, |drive| drive.contents.inode(name.as_ref()).is_ok())
}

/// Crashes the machine after this many further changes of the disk, unless the result is dropped.
pub fn crash_after(machine: Machine, changes: u32, crash: Crash) -> impl Sized {
    drive(machine, |drive| drive.fuse = Some((changes, crash)));
    Undo::new(move || drive(machine, |drive| drive.fuse = None))
}

/// Kills the process. Each write that was not synced is then kept, torn or lost.
pub fn cut_power(machine: Machine) {
    scheduler::kill(machine);
    let percent_kept = match IGNORES_SYNCS.get() {
        // With parts of many commits, the store would be refused before a client could miss a write.
        true => [0, 0, 100][fastrand::usize(..3)],
        false => [0, 50, 90][fastrand::usize(..3)],
    };
    let survives = |_| match fastrand::u8(..100) < percent_kept {
        true if percent_kept < 100 && fastrand::u8(..4) == 0 => {
            Survives::Prefix(fastrand::usize(..1 << fastrand::u8(4..14)))
        }
        true => Survives::Whole,
        false => Survives::Not,
    };
    drive(machine, |Drive { contents, .. }| {
        contents.is_mark_current = false;
        for file in contents.files.iter_mut().filter(|file| file.unsynced() > 0) {
            *file = file.crash(survives);
        }
        match fastrand::bool() {
            true => contents.names = contents.synced_names.clone(),
            false => contents.synced_names = contents.names.clone(),
        }
    });
}

/// Flips a bit, most often in a recent write. The system has flushed its cache before.
pub(crate) fn damage(machine: Machine, rng: &mut Rng) {
    drive(machine, |Drive { contents, .. }| {
        let recent = contents.writes.iter().rev().take(1 << rng.u8(2..8));
        if let Some(&(inode, offset, length)) = rng.choice(recent) {
            // The end of a page is often unused.
            let used = length.min(1 << rng.u8(4..16));
            let (file, offset, mut byte) = (&contents.files[inode], offset + rng.u64(..used), [0]);
            if file.read(offset, &mut byte).is_ok() {
                file.write(offset, &[byte[0] ^ 1 << rng.u8(..8)])
                    .expect("memory");
            }
        }
        contents
            .files
            .iter()
            .try_for_each(Disk::sync_data)
            .expect("memory");
        contents.synced_names = contents.names.clone();
    });
}

/// Kills the process, and mounts an empty disk in place of the machine's own.
pub(crate) fn mount_empty(machine: Machine) -> Undo {
    let mount = move |contents: Contents| {
        scheduler::kill(machine);
        drive(machine, |drive| {
            std::mem::replace(&mut drive.contents, contents)
        })
    };
    let own = mount(Contents::default());
    Undo::new(move || drop(mount(own)))
}

fn inspect<T>(access: impl FnOnce(&mut Contents) -> io::Result<T>) -> io::Result<T> {
    match machine::current() {
        machine if scheduler::is_killed(machine) => Err(io::Error::other("the process has ended")),
        machine => drive(machine, |drive| access(&mut drive.contents)),
    }
}

/// Changes the disk of the running process, unless a fault intervenes.
fn change<T>(edit: impl FnOnce(&mut Contents) -> io::Result<T>) -> io::Result<T> {
    inspect(|_| Ok(()))?;
    let machine = machine::current();
    if let Some((_, crash)) = drive(machine, |it| it.fuse.take_if(|(left, _)| *left == 0)) {
        count(Event::CrashInWrite);
        crash(machine);
    }
    drive(machine, |drive| {
        drive.fuse = drive.fuse.map(|(left, crash)| (left - 1, crash));
        for condition in &drive.conditions {
            if let Condition::Fails(kind) = condition
                && fastrand::u8(..4) == 0
            {
                drive.has_failed = true;
                return Err(*kind);
            }
        }
        Ok(())
    })?;
    inspect(edit)
}

fn name(path: &Path) -> OsString {
    path.file_name().unwrap_or_default().to_owned()
}

impl Contents {
    fn inode(&self, path: &Path) -> io::Result<usize> {
        let inode = self.names.get(path.file_name().unwrap_or_default());
        Ok(*inode.ok_or(ErrorKind::NotFound)?)
    }

    fn unlink(&mut self, path: &Path) -> io::Result<usize> {
        Ok(self.names.remove(&name(path)).ok_or(ErrorKind::NotFound)?)
    }

    fn create(&mut self, path: &Path) -> usize {
        let inode = self.files.len();
        self.files.push(ForgetfulDisk::new());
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
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        change(|contents| contents.unlink(path).map(drop))
    }

    fn file_id(&self, path: &Path) -> io::Result<(u64, u64)> {
        inspect(|contents| Ok((0, contents.inode(path)? as u64)))
    }

    fn occupied_bytes(&self, path: &Path) -> io::Result<u64> {
        inspect(|contents| contents.files[contents.inode(path)?].len())
    }

    fn free_bytes(&self, _: &Path) -> io::Result<u64> {
        let is_low = drive(machine::current(), |it| {
            it.conditions.contains(&Condition::NearlyFull)
        });
        Ok(if is_low { RESERVE - 1 } else { 1 << 40 })
    }
}

/// An open file, by its inode.
#[derive(Debug)]
struct File(usize);

impl Disk for File {
    fn len(&self) -> io::Result<u64> {
        inspect(|contents| contents.files[self.0].len())
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        inspect(|contents| contents.files[self.0].read(offset, out))
    }

    fn set_len(&self, length: u64) -> io::Result<()> {
        change(|contents| contents.files[self.0].set_len(length))
    }

    fn sync_data(&self) -> io::Result<()> {
        // The first second lets the nodes create their stores.
        match IGNORES_SYNCS.get() && clock::time() > Duration::from_secs(1) {
            true => Ok(()),
            false => change(|contents| contents.files[self.0].sync_data()),
        }
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        let is_mark = inspect(|contents| {
            let is_mark = contents.inode(MARK_FILE_NAME.as_ref()).ok() == Some(self.0);
            contents.is_mark_current &= !is_mark;
            Ok(is_mark)
        })?;
        change(|contents| {
            trace(data);
            contents.is_mark_current |= is_mark;
            contents.writes.push((self.0, offset, data.len() as u64));
            contents.files[self.0].write(offset, data)
        })
    }
}
