//! Checks that one value survives the codec. No check depends on an earlier value.
//!
//! A command, a record or a message must decode to an *equal* value. A reply need only arrive as
//! its author *intended*, because it may skip a field. That takes two checks: its sender calls
//! [`Allowance::check_complete`], and its receiver calls [`Allowance::decode_unaltered`].

use alloc::vec::Vec;
use core::any::type_name;

use serde::de::DeserializeOwned;
use thiserror::Error;

use super::decoding;
use super::shape::{self, Shape, Stop};
use super::stack::Stack;
use crate::codec::{self, DecodingError};
use crate::protocol::Data;

/// Why a value fails a check.
#[derive(Debug, Error)]
#[expect(missing_docs, reason = "the text of each error explains it")]
pub enum Error {
    #[error("a value is nested more than {levels} levels deep")]
    TooDeep { levels: usize },
    #[error(
        "encoding or decoding a value needs more than {} MiB of stack: nest it less deeply, or \
         put its large parts into boxes",
        .bytes >> 20
    )]
    StackExhausted { bytes: usize },
    #[error(
        "postcard does not preserve a value of `{name}`. The usual causes are a skipped variant \
         that does not come last, and an attribute that affects only one direction, such as \
         `skip_serializing` or `serialize_with`"
    )]
    Altered { name: &'static str },
    // Sessions replicate these two texts, so they must not depend on the build, as a type's name does.
    #[error("its field `{field}` is omitted, but postcard does not support `skip_serializing_if`")]
    Omits { field: &'static str },
    #[error(
        "postcard decodes it as another value, as happens with `skip_serializing_if`, or with a \
         skipped variant that does not come last"
    )]
    Reshaped,
    #[error(transparent)]
    Codec(#[from] codec::Error),
}

impl Error {
    /// Whether the check might pass with a larger [`Allowance`].
    pub fn exceeds_allowance(&self) -> bool {
        matches!(self, Self::TooDeep { .. } | Self::StackExhausted { .. })
    }
}

/// How far a check may recurse. Serde recurses for each level, and a stack overflow cannot be caught.
#[derive(Clone, Copy, Debug)]
pub struct Allowance {
    /// The number of structs and enums that may enclose each other.
    pub levels: usize,
    /// The part of the calling thread's stack that measuring or decoding a value may use.
    pub stack_bytes: usize,
}

impl Allowance {
    /// For a value that a process already has, and that its peers must therefore decode.
    const UNLIMITED: Self = Self {
        levels: usize::MAX,
        stack_bytes: usize::MAX,
    };

    fn stack_exhausted(self) -> Error {
        Error::StackExhausted {
            bytes: self.stack_bytes,
        }
    }

    fn measure<T: Data>(self, value: &T, empty: Shape) -> Result<Shape, Error> {
        let measured = shape::measure(value, empty, self.levels, Stack::of(self.stack_bytes));
        measured.map_err(|stop| match stop {
            Stop::TooDeep => Error::TooDeep {
                levels: self.levels,
            },
            Stop::StackExhausted => self.stack_exhausted(),
            Stop::NotEncoded(why) => {
                let name = type_name::<T>();
                codec::Error::NotEncoded { name, why }.into()
            }
        })
    }

    /// Checks that a value is within the allowance.
    pub fn check_depth(self, value: &impl Data) -> Result<(), Error> {
        self.measure(value, Shape::default()).map(drop)
    }

    /// Decodes the beginning of `bytes`, and also returns the rest. Levels are not counted, so the
    /// outer error means only that the value would overflow the stack.
    pub fn take<T: DeserializeOwned>(
        self,
        bytes: &[u8],
    ) -> Result<Result<(T, &[u8]), DecodingError>, Error> {
        decoding::take(bytes, Stack::of(self.stack_bytes)).ok_or_else(|| self.stack_exhausted())
    }

    /// Decodes a value that is within the allowance.
    pub fn decode<T: Data>(self, bytes: &[u8]) -> Result<T, Error> {
        let value = match self.take(bytes)? {
            Ok((value, [])) => value,
            // The stack has sufficed, so the codec can safely repeat the attempt and word the error.
            _ => codec::decode(bytes)?,
        };
        self.check_depth(&value)?;
        Ok(value)
    }

    /// Encodes a value into at most `max` bytes, and checks that they decode to an equal value.
    pub fn encode_equal<T: Data>(self, value: &T, max: usize) -> Result<Vec<u8>, Error> {
        self.check_depth(value)?;
        let bytes = codec::encode(value, max)?;
        if self.decode::<T>(&bytes)? != *value {
            let name = type_name::<T>();
            let changed = codec::Error::Changed { name };
            return Err(changed.unless_irreflexive(value).into());
        }
        Ok(bytes)
    }

    /// Encodes a value into at most `max` bytes, and checks that it arrives as intended.
    pub fn encode_intended<T: Data>(self, value: &T, max: usize) -> Result<Vec<u8>, Error> {
        self.check_depth(value)?;
        let bytes = codec::encode(value, max)?;
        self.decode_unaltered::<T>(&bytes)?;
        self.check_complete(value)?;
        Ok(bytes)
    }

    /// Checks that the encoding of a value omits no field that its receiver expects. The receiver
    /// cannot notice that, because another value may have the same encoding.
    ///
    /// Sessions store the result for a reply, so it must be the same in every release.
    pub fn check_complete<T: Data>(self, value: &T) -> Result<(), Error> {
        let shape = self.measure(value, Shape::default())?;
        if shape.omitted.is_none() && shape.tuple_count == 0 {
            return Ok(());
        }
        let bytes = codec::encode(value, usize::MAX)?;
        let decoded = self.decode::<T>(&bytes);
        if let Some(field) = shape.omitted {
            // A field with `skip_deserializing` is not expected, so it may be omitted.
            return match decoded {
                Ok(decoded) if decoded == *value => Ok(()),
                Err(error) if error.exceeds_allowance() => Err(error),
                Ok(_) | Err(_) => Err(Error::Omits { field }),
            };
        }
        let decoded = decoded?;
        if decoded == *value {
            return Ok(());
        }
        let shape = self.measure(value, Shape::with_tuples())?;
        let other = self.measure(&decoded, Shape::with_tuples())?;
        let has_same_size = codec::size(&decoded) == bytes.len();
        // A set may shrink, if its elements differ only in skipped fields.
        let has_shrunk = other.tuple_count < shape.tuple_count;
        if !shape.has_only_tuples_of(&other) || !has_same_size && !has_shrunk {
            return Err(Error::Reshaped);
        }
        Ok(())
    }

    /// Decodes a value, and checks that it has these bytes as its own encoding.
    ///
    /// A skipped field passes, because it has no bytes. A skipped variant fails: serde counts it
    /// only when it encodes, so each round trip turns a later variant into the next one.
    pub fn decode_unaltered<T: Data>(self, bytes: &[u8]) -> Result<T, Error> {
        let altered = || Error::Altered {
            name: type_name::<T>(),
        };
        let value = self.decode::<T>(bytes)?;
        let own = codec::encode(&value, usize::MAX).map_err(|_| altered())?;
        if own == bytes {
            return Ok(value);
        }
        // A set or a map may order its elements differently. It may also merge those that differ
        // only in skipped fields. Unlike a misreading, neither changes the value a second time.
        let is_reordered = byte_counts(&own) == byte_counts(bytes);
        if !is_reordered && own.len() >= bytes.len() {
            return Err(altered());
        }
        match self.decode::<T>(&own) {
            Ok(again) if again == value => Ok(value),
            // A value that contains NaN differs even from itself.
            Ok(_) if is_reordered && !value.eq(&value) => Ok(value),
            Err(error) if error.exceeds_allowance() => Err(error),
            Ok(_) | Err(_) => Err(altered()),
        }
    }
}

fn byte_counts(bytes: &[u8]) -> [usize; 256] {
    let mut counts = [0; 256];
    for byte in bytes {
        counts[usize::from(*byte)] += 1;
    }
    counts
}

/// Checks that a value of at most `max` bytes decodes to an equal one. A value with the sessions of a
/// replicated log need only arrive as intended, because their replies may have skipped fields.
pub(crate) fn read_back<T: Data>(value: &T, max: usize) -> Result<(), codec::Error> {
    let Err(error) = codec::encode_checked(value, max) else {
        return Ok(());
    };
    let unlimited = Allowance::UNLIMITED;
    let has_sessions = unlimited
        .measure(value, Shape::default())
        .is_ok_and(|it| it.has_sessions);
    if has_sessions && unlimited.encode_intended(value, max).is_ok() {
        return Ok(());
    }
    Err(error)
}
