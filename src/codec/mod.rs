//! The encoding of everything that nodes store or send, which is [postcard].
//!
//! Postcard writes fields and variants by position, without their names. It therefore cannot decode
//! a type that uses serde's `skip_serializing_if`, `flatten`, `untagged` or `tag`. A reordered field
//! or an inserted variant would change the meaning of stored values, so nodes refuse such an edit.
//!
//! [postcard]: https://postcard.rs/wire/1.1/

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::any::type_name;

use serde::Serialize;
use serde::de::DeserializeOwned;
use thiserror::Error;

#[doc(hidden)]
pub mod checks;
mod decoding;
mod failures;
mod shape;
mod stack;

#[doc(hidden)]
pub use failures::{DecodingError, decoding_cause, encoding_cause};

/// The maximum encoded size of a command, a query or a reply, in bytes. Any message with one such
/// value fits into a frame of 8 MiB.
pub const VALUE_BYTES_MAX: usize = (8 << 20) - 256;

/// The maximum encoded size of a snapshot's chunk, in bytes. All sessions share one chunk.
pub const CHUNK_BYTES_MAX: usize = 3 << 30;

/// Why a value cannot be stored or sent. `name` is the name of its type.
#[derive(Clone, Debug, Eq, Error, PartialEq)]
#[non_exhaustive]
#[expect(missing_docs, reason = "the text of each error explains it")]
pub enum Error {
    #[error("postcard cannot encode a value of `{name}`: {why}")]
    NotEncoded { name: &'static str, why: String },
    #[error("postcard cannot decode a value of `{name}`: {why}")]
    NotDecoded { name: &'static str, why: String },
    #[error(
        "a value of `{name}` is different after postcard has encoded and decoded it: its \
         encoding loses something, such as a skipped field"
    )]
    Changed { name: &'static str },
    #[error("a value of `{name}` has {bytes} bytes, but the limit is {max}")]
    TooLong {
        name: &'static str,
        bytes: usize,
        max: usize,
    },
    #[error("`restore` of `{name}` rejects the result of `snapshot`")]
    NotRestored { name: &'static str },
    #[error(
        "`restore` of `{name}` builds another state than the one that `snapshot` was called on: \
         look for an omitted field"
    )]
    RestoredDifferently { name: &'static str },
    #[error(
        "`records` of `{name}` does not rebuild the disk that it was called on: look for an \
         omitted field"
    )]
    RebuiltDifferently { name: &'static str },
    #[error(
        "a value of `{name}` is not equal to itself, so no copy of it can be verified. That happens \
         if it contains a NaN: compare floats by their bits"
    )]
    Irreflexive { name: &'static str },
}

impl Error {
    /// Corrects an error which says that a copy of `value` differs from it, if `value` differs even
    /// from itself. This may change in any release.
    #[doc(hidden)]
    #[must_use]
    pub fn unless_irreflexive<T: PartialEq>(self, value: &T) -> Self {
        if value.eq(value) {
            return self;
        }
        let name = type_name::<T>();
        Self::Irreflexive { name }
    }
}

/// The encoded size of a value in bytes, or 0 if it cannot be encoded. This does not allocate.
#[inline]
pub fn size(value: &impl Serialize) -> usize {
    postcard::serialized_size(value).unwrap_or(0)
}

/// Encodes a value.
///
/// # Errors
///
/// If the value has no encoding, or needs more than `max` bytes.
pub fn encode<T: Serialize>(value: &T, max: usize) -> Result<Vec<u8>, Error> {
    let name = type_name::<T>();
    let not_encoded = |why: &str| Error::NotEncoded {
        name,
        why: why.to_string(),
    };
    let bytes = postcard::serialized_size(value)
        .map_err(encoding_cause)
        .map_err(not_encoded)?;
    if bytes > max {
        return Err(Error::TooLong { name, bytes, max });
    }
    let mut encoded = alloc::vec![0; bytes];
    postcard::to_slice(value, &mut encoded)
        .map_err(encoding_cause)
        .map_err(not_encoded)?;
    Ok(encoded)
}

/// Decodes a value.
///
/// # Errors
///
/// If the bytes are not exactly one value.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Error> {
    postcard::from_bytes_exact(bytes).map_err(|error| Error::NotDecoded {
        name: type_name::<T>(),
        why: decoding_cause(error).to_string(),
    })
}

/// Encodes a value, and checks that the result decodes to an equal one.
///
/// # Errors
///
/// If it does not, or as for [`encode`].
pub fn encode_checked<T: Serialize + DeserializeOwned + PartialEq>(
    value: &T,
    max: usize,
) -> Result<Vec<u8>, Error> {
    let bytes = encode(value, max)?;
    if decode::<T>(&bytes)? != *value {
        let name = type_name::<T>();
        return Err(Error::Changed { name }.unless_irreflexive(value));
    }
    Ok(bytes)
}
