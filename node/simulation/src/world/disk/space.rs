//! The space on a disk, and the check that background writes leave some of the reserve.

use std::collections::BTreeSet;

use super::{Condition, Drive, drive};
use crate::outcome::{Violation, violate};
use crate::world::defects;
use crate::world::machine::{self, JOB, Machine};

/// The unit of allocation, in bytes.
const BLOCK: u64 = 4096;
const PLENTY: u64 = 1 << 40;

/// The blocks of a file that have been written. Its holes take no space.
#[derive(Default)]
pub(super) struct Blocks(BTreeSet<u64>);

impl Blocks {
    pub(super) fn bytes(&self) -> u64 {
        self.0.len() as u64 * BLOCK
    }

    pub(super) fn truncate(&mut self, length: u64) {
        self.0.split_off(&length.div_ceil(BLOCK));
    }
}

fn used(drive: &Drive) -> u64 {
    let inodes = drive.contents.names.values();
    inodes.map(|it| drive.contents.allocated[*it].bytes()).sum()
}

fn free(drive: &Drive) -> u64 {
    let limits = drive.conditions.iter().filter_map(|it| match it {
        Condition::Capacity(bytes) => Some(bytes.saturating_sub(used(drive))),
        _ => None,
    });
    limits.min().unwrap_or(PLENTY)
}

/// The free bytes that the running task is told.
pub(super) fn reported(drive: &Drive) -> u64 {
    let limits = drive.conditions.iter().filter_map(|it| match it {
        Condition::NearlyFull(percent) => Some(drive.reserve * u64::from(*percent) / 100),
        _ => None,
    });
    match defects().hides_full_disks && is_job() {
        true => PLENTY,
        false => limits.fold(free(drive), u64::min),
    }
}

/// Leaves a disk only this many free bytes, until the result is dropped.
pub fn leave_free(machine: Machine, bytes: u64) -> impl Sized {
    let capacity = drive(machine, |drive| used(drive) + bytes);
    super::impose(machine, Condition::Capacity(capacity))
}

/// Allocates the blocks of a write. Returns the number of its bytes that fit.
pub(super) fn allocate(drive: &mut Drive, inode: usize, offset: u64, length: usize) -> usize {
    let (mut free, end) = (free(drive), offset + length as u64);
    let blocks = &mut drive.contents.allocated[inode].0;
    for block in offset / BLOCK..end.div_ceil(BLOCK) {
        if blocks.contains(&block) {
            continue;
        }
        if free < BLOCK {
            return (block * BLOCK).saturating_sub(offset) as usize;
        }
        blocks.insert(block);
        free -= BLOCK;
        if let Some(before) = JOB
            .get()
            .filter(|it| *it >= drive.reserve && free < drive.reserve / 4)
        {
            let (node, reserve) = (machine::current(), drive.reserve);
            violate(
                Violation::ReserveUsedUp,
                format!(
                    "a background write of node {node} has left {free} of {before} free bytes, with a reserve of {reserve}"
                ),
            );
        }
    }
    length
}

/// The rest of this step is a job of the thread that writes snapshots and checkpoints.
pub(in crate::world) fn begin_job() {
    JOB.set(Some(drive(machine::current(), |drive| free(drive))));
}

pub(super) fn is_job() -> bool {
    JOB.get().is_some()
}
