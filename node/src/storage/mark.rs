//! The high-water mark: a small file that says how far the store has been synced.
//!
//! Damage in the last commit looks like a commit that a crash has torn, and recovery discards
//! both. The mark is written after each sync, before the batch is acknowledged. A store
//! that is behind its mark has therefore lost a commit that was complete.
//!
//! The mark is never synced. After a power cut it may be stale, torn or missing, and then it
//! refuses nothing. It is never ahead of an intact store.
//!
//! The file holds three little-endian `u64`: the two fields of [`Progress`], and their XXH3 hash,
//! which is seeded with the hash of the store's incarnation.

use std::io;
use std::panic::AssertUnwindSafe;
use std::path::Path;

use twox_hash::XxHash3_64;

use super::{Disk, Incarnation, MARK_FILE_NAME};
use crate::environment::{Access, file_system};

const BYTES: usize = 3 * size_of::<u64>();

/// The position of a store in its history. Later positions compare greater.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) struct Progress {
    /// How often the store has been opened. Programs that write no mark also count this.
    pub(super) opened: u64,
    /// The number of records ever written, including those that have been replaced. Format 4 adds
    /// the position of the log's end.
    pub(super) written: u64,
}

/// Writes the mark of one store.
#[derive(Debug)]
pub(super) struct Mark {
    /// `None` after a failure. The store then works without a mark, for example on a full disk.
    /// The wrapper keeps [`Store`](super::Store) unwind-safe.
    file: Option<AssertUnwindSafe<Box<dyn Disk>>>,
    seed: u64,
}

impl Mark {
    pub(super) fn new(directory: &Path, incarnation: &Incarnation) -> Self {
        let file = file_system().open(&directory.join(MARK_FILE_NAME), Access::Create);
        Self {
            file: file.inspect_err(warn).ok().map(AssertUnwindSafe),
            seed: seed(incarnation),
        }
    }

    /// Advances the mark to a position that is durable.
    pub(super) fn write(&mut self, progress: Progress) {
        if let Some(file) = &self.file
            && let Err(error) = file.write(0, &encode(progress, self.seed))
        {
            warn(&error);
            self.file = None;
        }
    }
}

fn warn(error: &io::Error) {
    tracing::warn!(%error, "cannot write {MARK_FILE_NAME}: damage to the last commit would go undetected");
}

/// Reads the mark. Returns `None` if it is missing, torn, or belongs to another store.
pub(super) fn read(directory: &Path, incarnation: &Incarnation) -> Option<Progress> {
    let mut bytes = [0; BYTES];
    let file = file_system().open(&directory.join(MARK_FILE_NAME), Access::Read);
    file.ok()?.read(0, &mut bytes).ok()?;
    let (words, _) = bytes.as_chunks();
    let progress = Progress {
        opened: u64::from_le_bytes(words[0]),
        written: u64::from_le_bytes(words[1]),
    };
    (encode(progress, seed(incarnation)) == bytes).then_some(progress)
}

fn seed(incarnation: &Incarnation) -> u64 {
    XxHash3_64::oneshot(incarnation.name().as_bytes())
}

fn encode(progress: Progress, seed: u64) -> [u8; BYTES] {
    let mut bytes = [0; BYTES];
    bytes[..8].copy_from_slice(&progress.opened.to_le_bytes());
    bytes[8..16].copy_from_slice(&progress.written.to_le_bytes());
    let hash = XxHash3_64::oneshot_with_seed(seed, &bytes[..16]);
    bytes[16..].copy_from_slice(&hash.to_le_bytes());
    bytes
}
