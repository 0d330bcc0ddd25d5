//! Frames: a little-endian `u32` length, followed by that many bytes of postcard data.

use quorate::codec::{self, DecodingError};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::Error;
use crate::values;

/// The size of the length prefix, in bytes.
const HEAD: usize = size_of::<u32>();

/// Encodes `value` as a frame, and appends it to `bytes`. On an error, `bytes` is unchanged.
pub(super) fn put(
    bytes: &mut Vec<u8>,
    value: &impl Serialize,
    frame_max: usize,
) -> Result<(), Error> {
    put_with_tail(bytes, value, &[], frame_max)
}

/// Like [`put`], but the frame continues with the encoded bytes `tail`.
pub(super) fn put_with_tail(
    bytes: &mut Vec<u8>,
    value: &impl Serialize,
    tail: &[u8],
    frame_max: usize,
) -> Result<(), Error> {
    let begin = bytes.len();
    bytes.extend([0; HEAD]);
    let framed = encode_behind(bytes, begin + HEAD, value, tail, frame_max);
    match &framed {
        Ok(head) => bytes[begin..begin + HEAD].copy_from_slice(head),
        Err(_) => bytes.truncate(begin),
    }
    framed.map(|_| ())
}

fn encode_behind(
    bytes: &mut Vec<u8>,
    begin: usize,
    value: &impl Serialize,
    tail: &[u8],
    frame_max: usize,
) -> Result<[u8; HEAD], Error> {
    postcard::serialize_with_flavor(value, &mut *bytes)
        .map_err(codec::encoding_cause)
        .map_err(Error::NotEncoded)?;
    bytes.extend_from_slice(tail);
    let length = bytes.len() - begin;
    match u32::try_from(length) {
        Ok(head) if length <= frame_max => Ok(head.to_le_bytes()),
        Ok(_) | Err(_) => Err(Error::TooLong { max: frame_max }),
    }
}

/// Decodes the payload of a frame. Trailing bytes are an error.
pub(super) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Error> {
    whole(postcard::take_from_bytes(bytes))
}

/// Like [`decode`], for a request or a response, whose nesting could overflow the stack.
pub(super) fn decode_guarded<T: DeserializeOwned + Send>(bytes: &[u8]) -> Result<T, Error> {
    whole(values::take(bytes).map_err(|_| Error::TooDeep)?)
}

fn whole<T>(taken: Result<(T, &[u8]), DecodingError>) -> Result<T, Error> {
    match taken {
        Ok((value, [])) => Ok(value),
        Ok((_, rest)) => Err(Error::Trailing { bytes: rest.len() }),
        Err(error) => Err(Error::Malformed(codec::decoding_cause(error))),
    }
}
