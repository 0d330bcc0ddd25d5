//! The disk of each machine: one directory, whose files and names are volatile until they are synced.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io::ErrorKind;
use std::rc::Rc;
use std::time::Duration;

use fastrand::Rng;
use quorate_node::storage::{Disk, ForgetfulDisk, MARK_FILE_NAME, Survives};

use super::machine::{Machine, Undo};
use super::{clock, defects, scheduler};
use crate::settings::Settings;

pub(crate) mod copies;
mod files;
pub(crate) mod space;

pub(super) use files::System;

/// Longer than the time between two looks of a node at its free space.
pub(crate) const LOOK: Duration = Duration::from_millis(600);
pub(crate) const DIRECTORY: &str = "/data";
/// The name of the node's thread that writes the log.
pub(crate) const WRITER: &str = "writer";
/// The name of the node's thread that writes snapshots and checkpoints, and deletes old data.
pub(crate) const BLOBS: &str = "blobs";

#[derive(Default)]
struct Contents {
    /// By inode.
    files: Vec<ForgetfulDisk>,
    allocated: Vec<space::Blocks>,
    names: BTreeMap<OsString, usize>,
    synced_names: BTreeMap<OsString, usize>,
    /// The inode, offset and length of each write.
    writes: Vec<(usize, u64, u64)>,
    /// Whether the latest write of the high-water mark has succeeded, and no power cut or damage followed.
    is_mark_current: bool,
    /// Whether a bit has been flipped in a file other than the mark.
    has_flipped_data: bool,
    /// Whether a sync has failed since the last power cut.
    has_lost_sectors: bool,
    expected: Option<Rc<dyn copies::Expected>>,
}

/// [`cut_power`] or [`scheduler::kill`].
pub(crate) type Crash = fn(Machine);

/// A fault of a disk.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Condition {
    Slow(Duration),
    /// Each sync of the log takes an additional 85% to 100% of this time.
    SteadilySlow(Duration),
    /// The disk reports this percentage of the reserve as free, but writes still succeed.
    NearlyFull(u8),
    /// The files can occupy only this many bytes.
    Capacity(u64),
    /// One in four writes and syncs fails, and some reads. A write fails after any of its bytes.
    Fails(ErrorKind),
    /// One in eight writes and syncs of snapshots, checkpoints and deletions fails.
    FailsJobs,
    /// One in two syncs fails.
    FailsSyncs,
    /// The thread with this name takes this long for each group of jobs.
    Lags(&'static str, Duration),
}

#[derive(Default)]
struct Drive {
    contents: Contents,
    latency: Duration,
    cache_bytes: Option<usize>,
    conditions: Vec<Condition>,
    /// The free bytes below which the node considers its disk nearly full.
    reserve: u64,
    /// The share of replacements and deletions after which a copy of the disk is recovered.
    percent_copied: u8,
    fuse: Option<Fuse>,
    has_failed: bool,
}

struct Fuse {
    crash: Crash,
    /// The number of changes that precede the crash.
    left: u32,
    counts_only_syncs: bool,
}

thread_local! {
    static DRIVES: RefCell<BTreeMap<Machine, Drive>> = RefCell::default();
}

pub(super) fn reset() {
    DRIVES.take();
}

fn drive<T>(machine: Machine, access: impl FnOnce(&mut Drive) -> T) -> T {
    DRIVES.with_borrow_mut(|drives| access(drives.entry(machine).or_default()))
}

pub(crate) fn configure(machine: Machine, settings: &Settings) {
    drive(machine, |drive| {
        (drive.latency, drive.cache_bytes) = (settings.disk_latency, settings.cache_bytes);
        drive
            .conditions
            .push(Condition::Lags(BLOBS, settings.blob_latency));
        (drive.reserve, drive.percent_copied) = (settings.reserve, settings.percent_copied);
    });
}

pub(super) fn cache_bytes(machine: Machine) -> Option<usize> {
    drive(machine, |drive| drive.cache_bytes)
}

pub(super) fn draw_latency(machine: Machine, thread: &str) -> Duration {
    let mean = drive(machine, |drive| {
        drive
            .conditions
            .iter()
            .fold(drive.latency, |mean, condition| match condition {
                Condition::Slow(latency) => mean.max(*latency),
                Condition::Lags(lagging, latency) if *lagging == thread => mean.max(*latency),
                _ => mean,
            })
    });
    let added = drive(machine, |drive| {
        drive
            .conditions
            .iter()
            .find_map(|condition| match condition {
                Condition::SteadilySlow(time) if thread == WRITER => {
                    Some(*time * fastrand::u32(850..=1000) / 1000)
                }
                _ => None,
            })
    });
    let latency = mean * fastrand::u32(20..180) / 100 + added.unwrap_or_default();
    clock::delay_until(clock::time() + latency);
    latency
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

/// Whether the disk has returned an error that has not stopped its node.
pub(crate) fn has_failed(machine: Machine) -> bool {
    drive(machine, |drive| drive.has_failed)
}

pub(crate) fn is_mark_current(machine: Machine) -> bool {
    drive(machine, |drive| drive.contents.is_mark_current)
}

/// The number of writes that the disk has ever received.
pub fn count_writes(machine: Machine) -> usize {
    drive(machine, |drive| drive.contents.writes.len())
}

pub(crate) fn has_file(machine: Machine, name: &str) -> bool {
    drive(machine, |drive| drive.contents.inode(name.as_ref()).is_ok())
}

/// Crashes the machine after this many further changes of the disk, unless the result is dropped.
pub fn crash_after(machine: Machine, changes: u32, crash: Crash) -> impl Sized {
    light(machine, changes, crash, false)
}

/// Kills the process between its next writes and their sync.
pub(crate) fn kill_before_sync(machine: Machine) -> Undo {
    light(machine, 0, scheduler::kill, true)
}

fn light(machine: Machine, left: u32, crash: Crash, counts_only_syncs: bool) -> Undo {
    let fuse = Fuse {
        crash,
        left,
        counts_only_syncs,
    };
    drive(machine, |drive| drive.fuse = Some(fuse));
    Undo::new(move || drive(machine, |drive| drive.fuse = None))
}

/// Evicts from the cache none, some or all of the pages that a failed sync has not written.
pub(crate) fn evict_lost_pages(machine: Machine) {
    drive(machine, |Drive { contents, .. }| {
        if contents.has_lost_sectors {
            let percent = [0, 0, 30, 100][fastrand::usize(..4)];
            (contents.files.iter()).for_each(|file| file.evict(|| fastrand::u8(..100) < percent));
        }
    });
}

/// Draws the share of unsynced writes that one power cut keeps.
fn draw_survival() -> impl Fn(usize) -> Survives + Copy {
    let percent_kept = match defects().ignores_syncs {
        // With parts of many commits, the store would be refused before a client could miss a write.
        true => [0, 0, 100][fastrand::usize(..3)],
        false => [0, 50, 90][fastrand::usize(..3)],
    };
    move |_| match fastrand::u8(..100) < percent_kept {
        true if percent_kept < 100 && fastrand::u8(..4) == 0 => {
            Survives::Prefix(fastrand::usize(..1 << fastrand::u8(4..14)))
        }
        true => Survives::Whole,
        false => Survives::Not,
    }
}

/// Kills the process. Each write that was not synced is then kept, torn or lost. A torn write
/// keeps a prefix of its bytes, or any of its sectors.
pub fn cut_power(machine: Machine) {
    scheduler::kill(machine);
    let survives = draw_survival();
    drive(machine, |Drive { contents, .. }| {
        contents.is_mark_current = false;
        let has_lost_sectors = std::mem::take(&mut contents.has_lost_sectors);
        for file in
            (contents.files.iter_mut()).filter(|file| has_lost_sectors || file.unsynced() > 0)
        {
            if !defects().ignores_syncs && fastrand::u8(..3) == 0 {
                file.lose_sectors(|| fastrand::u8(..4) == 0);
                *file = file.crash(|_| Survives::Whole);
            } else {
                *file = file.crash(survives);
            }
        }
        match fastrand::bool() {
            true => contents.names = contents.synced_names.clone(),
            false => contents.synced_names = contents.names.clone(),
        }
    });
}

/// Flips a bit, most often in a recent write. The system has flushed its cache before.
///
/// Damage to both the mark and the last commit is undetectable, so a disk gets at most one of the two.
pub(crate) fn damage(machine: Machine, rng: &mut Rng) {
    drive(machine, |Drive { contents, .. }| {
        let recent = contents.writes.iter().rev().take(1 << rng.u8(2..8));
        let mark = contents.inode(MARK_FILE_NAME.as_ref()).ok();
        let chosen = rng.choice(recent).copied();
        let hits_mark = chosen.is_some_and(|(inode, ..)| Some(inode) == mark);
        if hits_mark && contents.has_flipped_data {
            tracing::info!("spared the mark of a damaged store");
        } else if let Some((inode, offset, length)) = chosen {
            contents.is_mark_current &= !hits_mark;
            contents.has_flipped_data |= !hits_mark;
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
