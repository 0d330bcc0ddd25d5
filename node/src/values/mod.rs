//! The codec for requests and replies, which limits how deeply a value is nested.
//!
//! Serde recurses for each level, and a stack overflow cannot be caught. Each function here first
//! tries the calling thread with a small allowance. If that runs out, it starts again on a thread
//! with a large stack. Stores and peers' messages do not use this module, because a value that has
//! been committed must always decode.

mod decoding;
mod levels;
mod stack;
mod verified;

use quorate::codec;
use quorate::protocol::Data;
use serde::de::DeserializeOwned;
use thiserror::Error;

use crate::environment::{STACK_BYTES, on_large_stack};
use levels::{Shape, Stop};
use stack::Stack;

/// The maximum number of structs and enums that may enclose each other in a value.
const LEVELS_MAX: usize = 3072;

#[derive(Debug, Error)]
pub(crate) enum Error {
    #[error("a value is nested more than {LEVELS_MAX} levels deep")]
    TooDeep,
    #[error(
        "postcard does not preserve a value of `{name}`: look for a skipped variant, which must \
         come last"
    )]
    Unstable { name: &'static str },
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

/// How far one attempt may recurse.
#[derive(Clone, Copy)]
struct Allowance {
    levels: usize,
    stack_bytes: usize,
}

const ON_ANY_THREAD: Allowance = Allowance {
    levels: 64,
    stack_bytes: 128 << 10,
};

/// The rest of the stack is for encoding, comparing and dropping, which are not measured.
const ON_LARGE_STACK: Allowance = Allowance {
    levels: LEVELS_MAX,
    stack_bytes: STACK_BYTES / 4,
};

fn with_enough_stack<T: Send>(
    attempt: impl Fn(Allowance) -> Result<T, Error> + Sync,
) -> Result<T, Error> {
    match attempt(ON_ANY_THREAD) {
        Err(Error::TooDeep) => on_large_stack(|| attempt(ON_LARGE_STACK)),
        result => result,
    }
}

impl Allowance {
    fn check<T: Data>(self, value: &T) -> Result<Shape, Error> {
        match levels::measure(value, self.levels, Stack::of(self.stack_bytes)) {
            Ok(shape) => Ok(shape),
            Err(Stop::TooDeep) => Err(Error::TooDeep),
            Err(Stop::NotEncoded(why)) => {
                let name = std::any::type_name::<T>();
                Err(codec::Error::NotEncoded { name, why }.into())
            }
        }
    }

    fn check_complete<T: Data>(self, value: &T) -> Result<(), Error> {
        let shape = self.check(value)?;
        if shape.omitted.is_none() && verified::has_all::<T>(&shape.tuples) {
            return Ok(());
        }
        let bytes = codec::encode(value, usize::MAX)?;
        let decoded = self.decode::<T>(&bytes);
        if let Some(field) = shape.omitted {
            // A field with `skip_deserializing` is not expected, so it may be omitted.
            return match decoded {
                Ok(decoded) if decoded == *value => Ok(()),
                Err(Error::TooDeep) => Err(Error::TooDeep),
                Ok(_) | Err(_) => Err(Error::Omits { field }),
            };
        }
        let decoded = decoded?;
        let other = self.check(&decoded)?;
        let has_same_size = codec::size(&decoded) == bytes.len();
        // A set may shrink, if its elements differ only in skipped fields.
        let has_shrunk = other.tuple_count < shape.tuple_count;
        let has_same_tuples = shape.tuples.iter().all(|it| other.tuples.contains(it));
        if !has_same_tuples || !has_same_size && !has_shrunk {
            return Err(Error::Reshaped);
        }
        if has_same_size {
            verified::add::<T>(&shape.tuples);
        }
        Ok(())
    }

    fn decode<T: Data>(self, bytes: &[u8]) -> Result<T, Error> {
        let value = self.decode_unchecked(bytes)?;
        self.check(&value)?;
        Ok(value)
    }

    /// Guards the stack, but does not count levels.
    fn decode_unchecked<T: Data>(self, bytes: &[u8]) -> Result<T, Error> {
        match decoding::take(bytes, Stack::of(self.stack_bytes)) {
            None => Err(Error::TooDeep),
            Some(Ok((value, []))) => Ok(value),
            // The stack has sufficed, so the codec can safely repeat the attempt and word the error.
            Some(_) => Ok(codec::decode(bytes)?),
        }
    }

    fn decode_stable<T: Data>(self, bytes: &[u8]) -> Result<T, Error> {
        let value = self.decode_unchecked(bytes)?;
        self.check_stable(&value)?;
        Ok(value)
    }

    fn check_stable<T: Data>(self, decoded: &T) -> Result<(), Error> {
        let variants = self.check(decoded)?.variants;
        if !verified::has_all::<T>(&variants) {
            self.repeat_round_trip(decoded)?;
            verified::add::<T>(&variants);
        }
        Ok(())
    }

    fn repeat_round_trip<T: Data>(self, decoded: &T) -> Result<(), Error> {
        let unstable = || Error::Unstable {
            name: std::any::type_name::<T>(),
        };
        let bytes = codec::encode(decoded, usize::MAX).map_err(|_| unstable())?;
        match self.decode::<T>(&bytes) {
            Ok(again) if again == *decoded => Ok(()),
            // A value that contains NaN may differ even from itself.
            Ok(again) if codec::encode(&again, usize::MAX) == Ok(bytes) => Ok(()),
            Err(Error::TooDeep) => Err(Error::TooDeep),
            Ok(_) | Err(_) => Err(unstable()),
        }
    }
}

pub(crate) fn check_depth(value: &impl Data) -> Result<(), Error> {
    with_enough_stack(|allowance| allowance.check(value).map(drop))
}

/// Checks that the encoding of a value omits no field that its receiver expects. The receiver cannot
/// notice that, because the bytes may decode as another value. Any other flaw passes, and is
/// reported by the side that meets it.
pub(crate) fn check_complete(value: &impl Data) -> Result<(), Error> {
    match with_enough_stack(|allowance| allowance.check_complete(value)) {
        Err(error @ (Error::Omits { .. } | Error::Reshaped)) => Err(error),
        _ => Ok(()),
    }
}

pub(crate) fn decode<T: Data>(bytes: &[u8]) -> Result<T, Error> {
    with_enough_stack(|allowance| allowance.decode(bytes))
}

/// Decodes a value, and checks that it is [stable](check_stable).
pub(crate) fn decode_stable<T: Data>(bytes: &[u8]) -> Result<T, Error> {
    with_enough_stack(|allowance| allowance.decode_stable(bytes))
}

/// Decodes the beginning of `bytes`, and also returns the rest. Levels are not counted, so the
/// outer error means only that the value would overflow a stack.
pub(crate) fn take<T: DeserializeOwned + Send>(
    bytes: &[u8],
) -> Result<postcard::Result<(T, &[u8])>, Error> {
    with_enough_stack(|allowance| {
        decoding::take(bytes, Stack::of(allowance.stack_bytes)).ok_or(Error::TooDeep)
    })
}

/// Encodes a value into at most `max` bytes, and checks that they decode to an equal value.
pub(crate) fn encode_exactly<T: Data>(value: &T, max: usize) -> Result<Vec<u8>, Error> {
    with_enough_stack(|allowance| {
        allowance.check(value)?;
        let bytes = codec::encode(value, max)?;
        if allowance.decode::<T>(&bytes)? != *value {
            let name = std::any::type_name::<T>();
            return Err(codec::Error::Changed { name }
                .unless_irreflexive(value)
                .into());
        }
        Ok(bytes)
    })
}

/// Encodes a value into at most `max` bytes, and checks that its receiver gets a
/// [complete](check_complete) and [stable](check_stable) value.
pub(crate) fn encode_sendable<T: Data>(value: &T, max: usize) -> Result<Vec<u8>, Error> {
    with_enough_stack(|allowance| {
        allowance.check(value)?;
        let bytes = codec::encode(value, max)?;
        allowance.decode_stable::<T>(&bytes)?;
        allowance.check_complete(value)?;
        Ok(bytes)
    })
}

/// Checks that a received value survives another round trip through the codec.
///
/// A skipped field passes, because it has already lost its value. A skipped variant fails: serde
/// counts it only when it encodes, so each round trip turns a later variant into the next one.
pub(crate) fn check_stable(decoded: &impl Data) -> Result<(), Error> {
    with_enough_stack(|allowance| allowance.check_stable(decoded))
}
