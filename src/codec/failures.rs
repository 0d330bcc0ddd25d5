//! Explains postcard's errors, whose own texts are only the names of their variants.

use core::convert::Infallible;

use postcard::{DeserializerError, SerializerError, UnexpectedEnd};

/// Postcard's error for a slice of bytes that it cannot decode.
pub type DecodingError = DeserializerError<UnexpectedEnd, Infallible>;

/// Why a value could not be encoded into a buffer that grows, or that has the value's size.
pub fn encoding_cause<Push>(error: SerializerError<Push, Infallible>) -> &'static str {
    match error {
        SerializerError::SeqLengthUnknown => {
            "postcard needs the length of each map and sequence, so it does not support `flatten`"
        }
        SerializerError::PushError(_) => "its `Serialize` gives a different result each time",
        _ => "its `Serialize` fails",
    }
}

/// Why bytes could not be decoded.
pub fn decoding_cause(error: DecodingError) -> &'static str {
    match error {
        DecodingError::UnsupportedDeserAny
        | DecodingError::UnsupportedDeserIdent
        | DecodingError::UnsupportedDeserIgnoredAny => {
            "postcard does not support `untagged`, `tag` or `flatten`"
        }
        DecodingError::Custom(_) => {
            "its `Deserialize` rejects the bytes, as it does for an unknown variant"
        }
        _ => {
            "the bytes do not fit the type, as happens with `skip_serializing_if`, or if the two \
             sides have different types"
        }
    }
}
