//! The codec for requests and replies, which limits how deeply a value is nested.
//!
//! Each function here first tries the calling thread with a small [`Allowance`]. If that runs out,
//! it starts again on a thread with a large stack, which also drops a value that is refused. Stores
//! and peers' messages do not use this module, because a value that has been committed must always
//! decode.

use quorate::codec::DecodingError;
use quorate::codec::checks::{Allowance, Error};
use quorate::protocol::Data;
use serde::de::DeserializeOwned;

use crate::environment::{STACK_BYTES, on_large_stack};

const ON_ANY_THREAD: Allowance = Allowance {
    levels: 64,
    stack_bytes: 128 << 10,
};

/// The rest of the stack is for encoding, comparing and dropping, which are not measured.
const ON_LARGE_STACK: Allowance = Allowance {
    levels: 3072,
    stack_bytes: STACK_BYTES / 4,
};

fn with_enough_stack<T: Send>(
    attempt: impl Fn(Allowance) -> Result<T, Error> + Sync,
) -> Result<T, Error> {
    match attempt(ON_ANY_THREAD) {
        Err(error) if error.exceeds_allowance() => on_large_stack(|| attempt(ON_LARGE_STACK)),
        result => result,
    }
}

pub(crate) fn check_depth(value: &impl Data) -> Result<(), Error> {
    with_enough_stack(|allowance| allowance.check_depth(value))
}

/// Like [`Allowance::check_complete`], but any other flaw passes, because the receiver reports it.
pub(crate) fn check_complete(value: &impl Data) -> Result<(), Error> {
    match with_enough_stack(|allowance| allowance.check_complete(value)) {
        Err(error @ (Error::Omits { .. } | Error::Reshaped)) => Err(error),
        _ => Ok(()),
    }
}

pub(crate) fn decode<T: Data>(bytes: &[u8]) -> Result<T, Error> {
    with_enough_stack(|allowance| allowance.decode(bytes))
}

pub(crate) fn decode_unaltered<T: Data>(bytes: &[u8]) -> Result<T, Error> {
    with_enough_stack(|allowance| allowance.decode_unaltered(bytes))
}

pub(crate) fn take<T: DeserializeOwned + Send>(
    bytes: &[u8],
) -> Result<Result<(T, &[u8]), DecodingError>, Error> {
    with_enough_stack(|allowance| allowance.take(bytes))
}

pub(crate) fn encode_equal(value: &impl Data, max: usize) -> Result<Vec<u8>, Error> {
    with_enough_stack(|allowance| allowance.encode_equal(value, max))
}

pub(crate) fn encode_intended(value: &impl Data, max: usize) -> Result<Vec<u8>, Error> {
    with_enough_stack(|allowance| allowance.encode_intended(value, max))
}
