//! Records as bytes: a version, and the encoding.

use std::io;

use postcard::ser_flavors::Size;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{BlobId, Error};
use quorate::protocol::ProcessId;

/// The version of the records that are written. Version 1 is [migrated](super::Store::migrate), and
/// other versions are refused. A new version needs a migration and fixtures in `tests/fixtures`.
pub const VERSION: u8 = 3;

/// The version of a record that is a blob: its bytes are the blob's number.
const BLOB: u8 = 0;

/// The bytes in the place of a record that is reserved ([`Batch::reserve`](super::Batch::reserve)): a version of its own.
pub(super) const RESERVED: &[u8] = &[u8::MAX];

/// The version of a checkpoint: its bytes are the number of a blob that is a list of records.
const CHECKPOINT: u8 = u8::MAX - 1;

/// A reference to a blob, in the place of a record.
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

    /// The reference in these bytes, if they are one.
    pub(super) fn decode(bytes: &[u8]) -> Option<Self> {
        match bytes.split_first()? {
            (&BLOB, blob) => BlobId::from_bytes(blob).map(Self::Record),
            (&CHECKPOINT, blob) => BlobId::from_bytes(blob).map(Self::Checkpoint),
            _ => None,
        }
    }
}

/// Writes the bytes of a record.
pub(super) fn write<R: Serialize>(record: &R, mut writer: impl io::Write) -> Result<(), Error> {
    writer.write_all(&[VERSION])?;
    let written = postcard::to_io(record, writer);
    written.map(|_| ()).map_err(Error::NotEncoded)
}

/// The bytes of a record.
pub(super) fn encode<R: Serialize>(record: &R) -> Result<Vec<u8>, Error> {
    postcard::to_extend(record, vec![VERSION]).map_err(Error::NotEncoded)
}

/// The number of those bytes.
pub(super) fn size<R: Serialize>(record: &R) -> Result<usize, Error> {
    let size = postcard::serialize_with_flavor(record, Size::default());
    Ok(1 + size.map_err(Error::NotEncoded)?)
}

/// The record of these bytes: all of them.
pub(super) fn decode<R: DeserializeOwned>(
    process: ProcessId,
    number: u64,
    bytes: &[u8],
) -> Result<R, Error> {
    decode_version(VERSION, process, number, bytes)
}

/// Decodes a record that must have this version.
pub(super) fn decode_version<R: DeserializeOwned>(
    version: u8,
    process: ProcessId,
    number: u64,
    bytes: &[u8],
) -> Result<R, Error> {
    match bytes.split_first() {
        Some((&found, encoded)) if found == version => match postcard::take_from_bytes(encoded) {
            Ok((record, [])) => Ok(record),
            Ok(_) | Err(_) => Err(Error::Unreadable { process, number }),
        },
        Some((&found, _)) => Err(Error::Version {
            process,
            number,
            found,
        }),
        None => Err(Error::Unreadable { process, number }),
    }
}
