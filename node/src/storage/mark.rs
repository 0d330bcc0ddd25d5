//! The high-water mark: a small file that says how far the store has been synced.
//!
//! The mark reveals the loss of a complete commit. Recovery discards a corrupted last commit,
//! because corruption looks like a write that a crash has torn. The store writes the mark after
//! each sync, before acknowledging the batch. A store that is behind its mark has therefore lost a
//! complete commit, not a torn one.
//!
//! The mark is never synced. After a power cut it may be stale, torn or missing, so a lost commit
//! may go undetected. There are no false alarms, because the mark is never ahead of an intact
//! store.
//!
//! The file holds three little-endian `u64`: the two fields of [`Progress`], and their XXH3 hash,
//! which is seeded with the hash of the store's incarnation.

use std::fmt::{self, Display};
use std::io::{self, ErrorKind};
use std::panic::AssertUnwindSafe;
use std::path::Path;

use twox_hash::XxHash3_64;

use super::log::FRAME_MIN;
use super::{Disk, Incarnation, MARK_FILE_NAME};
use crate::environment::{Access, file_system};

const BYTES: usize = 3 * size_of::<u64>();

/// The position of a store in its history. Later positions compare greater.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) struct Progress {
    /// The number of times the store has been opened. Older releases increment this count too,
    /// although they write no mark.
    pub(super) opened: u64,
    /// The number of records ever written, including replaced ones. In format 4, the log file's end
    /// position is added to this count.
    pub(super) written: u64,
}

/// How far a store is behind its high-water mark. Its text completes the sentence "The store …".
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum Gap {
    /// `Starts(n)`: the store lacks everything that the node wrote in its last `n` runs.
    Starts(u64),
    /// The store is missing this many records. Used for formats 2 and 3, which have no log file.
    Records(u64),
    /// The log file lacks about this many bytes. The figure overstates the loss by one byte for
    /// each missing record.
    Bytes(u64),
}

impl Gap {
    pub(super) fn between(store: Progress, mark: Progress, has_log: bool) -> Option<Self> {
        (store < mark).then(|| match mark.opened - store.opened {
            0 if has_log => Self::Bytes(mark.written - store.written),
            0 => Self::Records(mark.written - store.written),
            starts => Self::Starts(starts),
        })
    }
}

impl Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let plural = |count: u64| if count == 1 { "" } else { "s" };
        match *self {
            Self::Starts(starts) => write!(
                f,
                "is {starts} start{} of the node behind, and may lack any number of acknowledged writes",
                plural(starts)
            ),
            Self::Records(records) => write!(
                f,
                "lacks {records} record{}, and a record can hold many acknowledged writes",
                plural(records)
            ),
            Self::Bytes(bytes) => {
                let commits = (bytes / FRAME_MIN).max(1);
                write!(
                    f,
                    "lacks about {bytes} bytes of its log: up to {commits} commit{}, and a commit \
                     can hold many acknowledged writes",
                    plural(commits)
                )
            }
        }
    }
}

/// Writes the mark of one store.
#[derive(Debug)]
pub(super) struct Mark {
    /// `AssertUnwindSafe` keeps [`Store`](super::Store) unwind-safe.
    file: AssertUnwindSafe<Box<dyn Disk>>,
    seed: u64,
}

impl Mark {
    pub(super) fn new(directory: &Path, incarnation: &Incarnation) -> io::Result<Self> {
        let opened = file_system().open(&directory.join(MARK_FILE_NAME), Access::Create);
        Ok(Self {
            file: AssertUnwindSafe(opened.map_err(|error| named(&error))?),
            seed: seed(incarnation),
        })
    }

    /// Advances the mark to `progress`. The store must already be synced up to that point. After an
    /// error, it must not acknowledge the commit, because damage to that would go undetected.
    pub(super) fn write(&self, progress: Progress) -> io::Result<()> {
        let written = self.file.write(0, &encode(progress, self.seed));
        written.map_err(|error| named(&error.into()))
    }
}

/// Adds the file's name to an error.
fn named(error: &io::Error) -> io::Error {
    let advice = match error.kind() {
        ErrorKind::PermissionDenied => "; give the file to this user with `chown` or `chmod`",
        _ => "",
    };
    io::Error::new(error.kind(), format!("{MARK_FILE_NAME}: {error}{advice}"))
}

/// Reads the mark. Returns `None` if it is missing, torn, or belongs to another store.
pub(super) fn read(directory: &Path, incarnation: &Incarnation) -> io::Result<Option<Progress>> {
    let mut bytes = [0; BYTES];
    let file = file_system().open(&directory.join(MARK_FILE_NAME), Access::Read);
    if let Err(error) = file.and_then(|file| Ok(file.read(0, &mut bytes)?)) {
        return match error.kind() {
            ErrorKind::NotFound | ErrorKind::UnexpectedEof => Ok(None),
            // Report any other error. If it were ignored, the node would overwrite a mark that may
            // prove a lost commit.
            _ => Err(named(&error)),
        };
    }
    let (words, _) = bytes.as_chunks();
    let progress = Progress {
        opened: u64::from_le_bytes(words[0]),
        written: u64::from_le_bytes(words[1]),
    };
    Ok((encode(progress, seed(incarnation)) == bytes).then_some(progress))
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
