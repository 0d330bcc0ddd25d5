//! The backup file: all key-value pairs as of one log index.
//!
//! ```text
//! "quorate backup\n"   version   header   part   part   …
//! ```
//!
//! The version is one byte. The header and the parts all have the same layout: a little-endian
//! `u32` length, a little-endian `u64` XXH3 hash, and postcard data. The header's data includes the
//! number of parts and the hash of all key-value pairs, so a reader detects a truncated or damaged
//! file.
//!
//! The writer and the reader hold one part at a time.

use std::io::{self, Read, Write};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use thiserror::Error;
use twox_hash::XxHash3_64;

use super::{Chunk, Summary};

/// The first bytes of a backup, in every version.
const NAME: &[u8] = b"quorate backup\n";
/// The format's version. Other versions are refused.
const VERSION: u8 = 1;
/// The maximum size of a part, in bytes.
const PART_MAX: usize = 8 << 20;

/// The description of a backup, which precedes its parts.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct BackupHeader {
    /// The name of the cluster.
    pub cluster: String,
    /// The backup's index, number of keys and hash.
    pub summary: Summary,
    /// The number of parts.
    pub parts: u64,
}

/// The reason why a backup cannot be written or read.
#[derive(Debug, Error)]
pub enum BackupError {
    /// The file cannot be written or read.
    #[error(transparent)]
    File(#[from] io::Error),
    /// The file is not a backup.
    #[error("the file is not a Quorate backup")]
    Foreign,
    /// The file has an unsupported version.
    #[error("the backup has version {found}, but this program supports only version {VERSION}")]
    Version {
        /// The file's version.
        found: u8,
    },
    /// The file is truncated or corrupt.
    #[error("the backup is damaged or incomplete: make another backup")]
    Damaged,
}

/// Sums up the parts so far, for a comparison with the header.
#[derive(Debug, Default)]
struct Tally {
    parts: u64,
    keys: u64,
    hash: u64,
    last_key: Option<Vec<u8>>,
}

impl Tally {
    /// Fails unless the part's keys follow those of all earlier parts.
    fn add(&mut self, part: &Chunk) -> Result<(), BackupError> {
        for page in part.pages() {
            if page.first_key() <= self.last_key.as_deref() {
                return Err(BackupError::Damaged);
            }
            self.last_key = page.last_key().map(<[u8]>::to_vec);
            self.keys += page.len() as u64;
            self.hash = self.hash.wrapping_add(page.hash());
        }
        self.parts += 1;
        Ok(())
    }

    /// Even an empty map has one part.
    fn matches(&self, header: &BackupHeader) -> bool {
        self.parts > 0
            && self.parts == header.parts
            && self.keys == header.summary.keys
            && self.hash == header.summary.hash
    }
}

/// Writes a backup one part at a time.
#[derive(Debug)]
pub struct BackupWriter<W> {
    file: W,
    header: BackupHeader,
    tally: Tally,
}

impl<W: Write> BackupWriter<W> {
    /// Writes the header.
    ///
    /// # Errors
    ///
    /// If the file cannot be written.
    pub fn new(mut file: W, header: BackupHeader) -> Result<Self, BackupError> {
        file.write_all(NAME)?;
        file.write_all(&[VERSION])?;
        write_part(&mut file, &header)?;
        Ok(Self {
            file,
            header,
            tally: Tally::default(),
        })
    }

    /// Writes the next part.
    ///
    /// # Errors
    ///
    /// If the part's keys are out of order, or the file cannot be written.
    pub fn write(&mut self, part: Chunk) -> Result<(), BackupError> {
        self.tally.add(&part)?;
        write_part(&mut self.file, &part)?;
        part.free();
        Ok(())
    }

    /// Flushes the file. The backup is complete only if this succeeds.
    ///
    /// # Errors
    ///
    /// If the parts do not match the header, or the file cannot be written.
    pub fn finish(mut self) -> Result<(), BackupError> {
        if !self.tally.matches(&self.header) {
            return Err(BackupError::Damaged);
        }
        Ok(self.file.flush()?)
    }
}

/// Reads and verifies a backup one part at a time.
#[derive(Debug)]
pub struct BackupReader<R> {
    file: R,
    header: BackupHeader,
    tally: Tally,
}

impl<R: Read> BackupReader<R> {
    /// Reads the header.
    ///
    /// # Errors
    ///
    /// If the file cannot be read, or does not begin like a backup of a supported version.
    pub fn new(mut file: R) -> Result<Self, BackupError> {
        let mut name = [0; NAME.len()];
        match file.read_exact(&mut name) {
            Err(error) if error.kind() != io::ErrorKind::UnexpectedEof => return Err(error.into()),
            Ok(()) if name == NAME => {}
            _ => return Err(BackupError::Foreign),
        }
        let mut version = [0; 1];
        read_exact(&mut file, &mut version)?;
        if version != [VERSION] {
            let [found] = version;
            return Err(BackupError::Version { found });
        }
        Ok(Self {
            header: read_part(&mut file)?,
            file,
            tally: Tally::default(),
        })
    }

    pub(super) fn header(&self) -> &BackupHeader {
        &self.header
    }

    /// Reads all parts without keeping them, and returns the header of the intact backup.
    ///
    /// # Errors
    ///
    /// If the file cannot be read, is damaged, or has trailing bytes.
    pub fn verify(mut self) -> Result<BackupHeader, BackupError> {
        while let Some(part) = self.read()? {
            part.free();
        }
        Ok(self.header)
    }

    /// Reads the next part. The backup is known to be intact only once this returns `None`.
    pub(super) fn read(&mut self) -> Result<Option<Chunk>, BackupError> {
        if self.tally.parts < self.header.parts {
            let part = read_part(&mut self.file)?;
            self.tally.add(&part)?;
            return Ok(Some(part));
        }
        let has_ended = self.file.read(&mut [0])? == 0;
        match has_ended && self.tally.matches(&self.header) {
            true => Ok(None),
            false => Err(BackupError::Damaged),
        }
    }
}

fn write_part(file: &mut impl Write, part: &impl Serialize) -> Result<(), BackupError> {
    let bytes = postcard::to_vec(part).map_err(io::Error::other)?;
    let length = u32::try_from(bytes.len()).map_err(io::Error::other)?;
    file.write_all(&length.to_le_bytes())?;
    file.write_all(&XxHash3_64::oneshot(&bytes).to_le_bytes())?;
    Ok(file.write_all(&bytes)?)
}

fn read_part<T: DeserializeOwned>(file: &mut impl Read) -> Result<T, BackupError> {
    let (mut length, mut hash) = ([0; size_of::<u32>()], [0; size_of::<u64>()]);
    read_exact(file, &mut length)?;
    read_exact(file, &mut hash)?;
    let length = u32::from_le_bytes(length) as usize;
    if length > PART_MAX {
        return Err(BackupError::Damaged);
    }
    let mut bytes = vec![0; length];
    read_exact(file, &mut bytes)?;
    match postcard::take_from_bytes(&bytes) {
        Ok((part, [])) if hash == XxHash3_64::oneshot(&bytes).to_le_bytes() => Ok(part),
        Ok(_) | Err(_) => Err(BackupError::Damaged),
    }
}

/// Fills `bytes` from the file, and reports an early end of file as damage.
fn read_exact(file: &mut impl Read, bytes: &mut [u8]) -> Result<(), BackupError> {
    file.read_exact(bytes).map_err(|error| match error.kind() {
        io::ErrorKind::UnexpectedEof => BackupError::Damaged,
        _ => error.into(),
    })
}
