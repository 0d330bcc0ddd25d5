//! An in-memory disk with fault injection, for tests.

use std::fmt::{self, Debug};
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use redb::{BackendError, StorageBackend};

/// The unit of atomic disk writes, in bytes.
const SECTOR: usize = 512;
/// The unit of page cache eviction, in bytes.
const PAGE: usize = 4096;

/// An in-memory disk. Unsynced writes are readable, but [`ForgetfulDisk::crash`] may lose or tear
/// any of them.
///
/// Clones share the same contents.
#[derive(Clone)]
pub struct ForgetfulDisk(Arc<Mutex<Contents>>);

/// The fate of a write that was not synced before a crash.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Survives {
    /// The whole write survives.
    Whole,
    /// The write is torn: only a prefix of at most this many bytes survives.
    Prefix(usize),
    /// The write is lost.
    Not,
}

#[derive(Clone, Debug)]
enum Operation {
    Write(u64, Vec<u8>),
    SetLength(u64),
}

struct Contents {
    /// The contents that a reader sees.
    now: Vec<u8>,
    /// The contents that survive every crash.
    synced: Vec<u8>,
    /// The operations since the last sync, in order.
    unsynced: Vec<Operation>,
    /// The number of operations that may still succeed. `None` means no limit.
    operations_left: Option<usize>,
    /// The number of syncs that may still succeed. `None` means no limit.
    syncs_left: Option<usize>,
    /// The disk's capacity in bytes. `None` means no limit.
    room: Option<u64>,
    operations: usize,
    syncs: usize,
}

impl Operation {
    fn apply(&self, bytes: &mut Vec<u8>) {
        match self {
            Self::Write(offset, data) => {
                let begin = *offset as usize;
                let end = begin + data.len();
                if bytes.len() < end {
                    bytes.resize(end, 0);
                }
                bytes[begin..end].copy_from_slice(data);
            }
            Self::SetLength(length) => bytes.resize(*length as usize, 0),
        }
    }
}

impl Default for ForgetfulDisk {
    fn default() -> Self {
        Self::of(Vec::new())
    }
}

impl Debug for ForgetfulDisk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let contents = self.contents();
        write!(
            f,
            "ForgetfulDisk({} bytes, {} operations not synced)",
            contents.now.len(),
            contents.unsynced.len()
        )
    }
}

impl ForgetfulDisk {
    /// An empty disk.
    pub fn new() -> Self {
        Self::default()
    }

    /// Creates a disk with these durable contents.
    pub fn of(bytes: Vec<u8>) -> Self {
        Self(Arc::new(Mutex::new(Contents {
            now: bytes.clone(),
            synced: bytes,
            unsynced: Vec::new(),
            operations_left: None,
            syncs_left: None,
            room: None,
            operations: 0,
            syncs: 0,
        })))
    }

    fn contents(&self) -> MutexGuard<'_, Contents> {
        // Poisoning can be ignored, because a panic never leaves an operation half applied.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Simulates a power cut: allows this many more operations (writes, resizes or syncs), and
    /// fails all later ones.
    pub fn fail_after(&self, operations: usize) {
        self.contents().operations_left = Some(operations);
    }

    /// Lets this many further syncs succeed, and fails all later ones.
    pub fn fail_syncs_after(&self, syncs: usize) {
        self.contents().syncs_left = Some(syncs);
    }

    /// Limits the disk's capacity to this many bytes.
    pub fn fill_up_at(&self, bytes: u64) {
        self.contents().room = Some(bytes);
    }

    /// The number of writes, resizes and syncs attempted so far.
    pub fn operations(&self) -> usize {
        self.contents().operations
    }

    /// The number of successful syncs so far.
    pub fn syncs(&self) -> usize {
        self.contents().syncs
    }

    /// The number of writes and resizes that have not been synced yet.
    pub fn unsynced(&self) -> usize {
        self.contents().unsynced.len()
    }

    /// The disk's current contents, including unsynced writes.
    pub fn bytes(&self) -> Vec<u8> {
        self.contents().now.clone()
    }

    /// Loses some unsynced sectors: reads still return their data, but the data never reaches the
    /// disk. `is_lost` decides for each sector of each unsynced write.
    ///
    /// This method can simulate two faults:
    ///
    /// * A failed sync on Linux. The kernel marks the pages as clean, so later syncs skip them.
    /// * A torn write in which any subset of the sectors survives. Call [`crash`](Self::crash)
    ///   next.
    pub fn lose_sectors(&self, mut is_lost: impl FnMut() -> bool) {
        let unsynced = &mut self.contents().unsynced;
        for operation in std::mem::take(unsynced) {
            let Operation::Write(mut offset, data) = operation else {
                unsynced.push(operation);
                continue;
            };
            let (first, rest) = data.split_at(data.len().min(SECTOR - offset as usize % SECTOR));
            for sector in std::iter::once(first).chain(rest.chunks(SECTOR)) {
                if !is_lost() {
                    unsynced.push(Operation::Write(offset, sector.to_vec()));
                }
                offset += sector.len() as u64;
            }
            // The file's length is metadata, so it grows even if the sectors are lost.
            unsynced.push(Operation::Write(offset, Vec::new()));
        }
    }

    /// Simulates eviction from the page cache. `is_evicted` is called once for each page with
    /// [lost sectors](Self::lose_sectors). If it returns `true`, reads of that page no longer
    /// return the lost data.
    pub fn evict(&self, mut is_evicted: impl FnMut() -> bool) {
        let contents = &mut *self.contents();
        let mut stored = contents.synced.clone();
        (contents.unsynced.iter()).for_each(|operation| operation.apply(&mut stored));
        for (cached, stored) in contents.now.chunks_mut(PAGE).zip(stored.chunks(PAGE)) {
            if cached != stored && is_evicted() {
                cached.copy_from_slice(stored);
            }
        }
    }

    /// Returns the disk as it would be after a crash. Synced data always survives.
    ///
    /// The closure `survives` receives the index of each unsynced write or resize, and decides how
    /// much of that operation survives. A resize cannot be torn: it survives whole unless the
    /// closure returns [`Survives::Not`].
    pub fn crash(&self, mut survives: impl FnMut(usize) -> Survives) -> Self {
        let contents = self.contents();
        let mut bytes = contents.synced.clone();
        for (number, operation) in contents.unsynced.iter().enumerate() {
            match (survives(number), operation) {
                (Survives::Not, _) => {}
                (Survives::Prefix(length), Operation::Write(offset, data)) => {
                    let data = data[..length.min(data.len())].to_vec();
                    Operation::Write(*offset, data).apply(&mut bytes);
                }
                (Survives::Whole | Survives::Prefix(_), operation) => operation.apply(&mut bytes),
            }
        }
        Self::of(bytes)
    }
}

impl Contents {
    fn operate(&mut self) -> io::Result<()> {
        self.operations += 1;
        take(&mut self.operations_left, "the power is off")
    }

    fn change(&mut self, operation: Operation) -> io::Result<()> {
        self.operate()?;
        let end = match &operation {
            Operation::Write(offset, data) => offset + data.len() as u64,
            Operation::SetLength(length) => *length,
        };
        if self.room.is_some_and(|room| end > room) {
            return Err(io::ErrorKind::StorageFull.into());
        }
        operation.apply(&mut self.now);
        self.unsynced.push(operation);
        Ok(())
    }
}

/// Counts down the operations that may still succeed. `None` means no limit.
fn take(left: &mut Option<usize>, otherwise: &str) -> io::Result<()> {
    match left {
        None => Ok(()),
        Some(0) => Err(io::Error::other(otherwise)),
        Some(left) => {
            *left -= 1;
            Ok(())
        }
    }
}

impl StorageBackend for ForgetfulDisk {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(self.contents().now.len() as u64)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let contents = self.contents();
        let end = offset.checked_add(out.len() as u64);
        match end.and_then(|end| contents.now.get(offset as usize..end as usize)) {
            Some(bytes) => {
                out.copy_from_slice(bytes);
                Ok(())
            }
            None => Err(io::Error::from(io::ErrorKind::UnexpectedEof).into()),
        }
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        Ok(self.contents().change(Operation::SetLength(len))?)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        let mut contents = self.contents();
        contents.operate()?;
        take(&mut contents.syncs_left, "the sync has failed")?;
        contents.syncs += 1;
        for operation in std::mem::take(&mut contents.unsynced) {
            operation.apply(&mut contents.synced);
        }
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        let write = Operation::Write(offset, data.to_vec());
        Ok(self.contents().change(write)?)
    }
}
