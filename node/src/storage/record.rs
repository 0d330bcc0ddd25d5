//! The encoding of a record: a version byte, followed by postcard data.

use postcard::ser_flavors::Flavor;
use quorate::codec;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{BlobId, Error};
use quorate::protocol::ProcessId;

/// The record version that this release writes and reads. Version 1 is
/// [migrated](super::Store::migrate), and any other version is refused. A new version needs a
/// migration and fixtures in `tests/fixtures`.
pub const VERSION: u8 = 3;

/// The first byte of a reference to a record blob, in place of a version. The blob's id follows.
const BLOB: u8 = 0;

/// The placeholder for a [reserved](super::Batch::reserve) position: just a special version byte.
pub(super) const RESERVED: &[u8] = &[u8::MAX];

/// The first byte of a reference to a checkpoint, in place of a version. The blob's id follows.
const CHECKPOINT: u8 = u8::MAX - 1;

/// A reference to a blob, stored in the log instead of the blob's contents.
#[derive(Clone, Copy, Debug)]
pub(super) enum Reference {
    /// The blob is one record.
    Record(BlobId),
    /// The blob is a list of records.
    Checkpoint(BlobId),
}

impl Reference {
    pub(super) fn blob(self) -> BlobId {
        let (Self::Record(blob) | Self::Checkpoint(blob)) = self;
        blob
    }

    pub(super) fn encode(self) -> Vec<u8> {
        let version = match self {
            Self::Record(_) => BLOB,
            Self::Checkpoint(_) => CHECKPOINT,
        };
        [&[version][..], &self.blob().to_bytes()].concat()
    }

    /// Returns `None` if the bytes are not a reference.
    pub(super) fn decode(bytes: &[u8]) -> Option<Self> {
        match bytes.split_first()? {
            (&BLOB, blob) => BlobId::from_bytes(blob).map(Self::Record),
            (&CHECKPOINT, blob) => BlobId::from_bytes(blob).map(Self::Checkpoint),
            _ => None,
        }
    }
}

pub(super) fn write<R: Serialize>(record: &R, output: &mut impl Flavor) -> Result<(), Error> {
    let written = postcard::serialize_with_flavor(&(VERSION, record), output);
    written
        .map_err(codec::encoding_cause)
        .map_err(Error::NotEncoded)
}

pub(super) fn encode<R: Serialize>(record: &R) -> Result<Vec<u8>, Error> {
    let mut bytes = Vec::with_capacity(size(record)?);
    write(record, &mut bytes)?;
    Ok(bytes)
}

/// The size of an encoded record in bytes, including its version byte.
pub(super) fn size<R: Serialize>(record: &R) -> Result<usize, Error> {
    let size = postcard::serialized_size(record);
    Ok(1 + size
        .map_err(codec::encoding_cause)
        .map_err(Error::NotEncoded)?)
}

/// Decodes a record of the current version. Trailing bytes are an error.
pub(super) fn decode<R: DeserializeOwned>(
    process: ProcessId,
    number: u64,
    bytes: &[u8],
) -> Result<R, Error> {
    decode_version(VERSION, process, number, bytes)
}

/// Decodes a list of records of the current version, and calls `visit` with each. Only one decoded
/// record is in memory at a time.
pub(super) fn decode_each<R: DeserializeOwned>(
    process: ProcessId,
    number: u64,
    bytes: &[u8],
    mut visit: impl FnMut(R) -> Result<(), Error>,
) -> Result<(), Error> {
    let unreadable = |_| Error::Unreadable { process, number };
    let encoded = payload(VERSION, process, number, bytes)?;
    let (length, mut rest) = postcard::take_from_bytes::<usize>(encoded).map_err(unreadable)?;
    for _ in 0..length {
        let record;
        (record, rest) = postcard::take_from_bytes(rest).map_err(unreadable)?;
        visit(record)?;
    }
    match rest {
        [] => Ok(()),
        _ => Err(Error::Unreadable { process, number }),
    }
}

/// Decodes a record, and fails if its version byte is not `version`.
pub(super) fn decode_version<R: DeserializeOwned>(
    version: u8,
    process: ProcessId,
    number: u64,
    bytes: &[u8],
) -> Result<R, Error> {
    match postcard::take_from_bytes(payload(version, process, number, bytes)?) {
        Ok((record, [])) => Ok(record),
        Ok(_) | Err(_) => Err(Error::Unreadable { process, number }),
    }
}

/// The bytes after the version byte, which must be `version`.
fn payload(version: u8, process: ProcessId, number: u64, bytes: &[u8]) -> Result<&[u8], Error> {
    match bytes.split_first() {
        Some((&found, encoded)) if found == version => Ok(encoded),
        Some((&found, _)) => Err(Error::Version {
            process,
            number,
            found,
        }),
        None => Err(Error::Unreadable { process, number }),
    }
}
