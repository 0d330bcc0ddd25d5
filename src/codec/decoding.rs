//! Decodes a value without overflowing the stack.

use core::cell::Cell;
use core::convert::Infallible;

use postcard::UnexpectedEnd;
use postcard::de_flavors::{Flavor, Slice};
use serde::de::DeserializeOwned;

use super::DecodingError;
use super::stack::Stack;

/// Bytes that cannot be read once the stack is exhausted. A recursive type reads a tag or a length
/// at each level, so this ends the recursion.
struct Guarded<'a> {
    bytes: Slice<'a>,
    stack: Stack,
    has_overflowed: &'a Cell<bool>,
}

impl<'a> Flavor<'a> for Guarded<'a> {
    type Remainder = &'a [u8];
    type PopError = UnexpectedEnd;
    type FinalizeError = Infallible;

    #[inline]
    fn pop(&mut self) -> Result<u8, UnexpectedEnd> {
        if self.stack.is_exhausted() {
            self.has_overflowed.set(true);
            return Err(UnexpectedEnd);
        }
        self.bytes.pop()
    }

    #[inline]
    fn size_hint(&self) -> Option<usize> {
        self.bytes.size_hint()
    }

    #[inline]
    fn try_take_n(&mut self, count: usize) -> Result<&'a [u8], UnexpectedEnd> {
        self.bytes.try_take_n(count)
    }

    fn finalize(self) -> Result<&'a [u8], Infallible> {
        self.bytes.finalize()
    }
}

/// Like [`postcard::take_from_bytes`], but returns `None` if `stack` does not suffice.
pub(super) fn take<T: DeserializeOwned>(
    bytes: &[u8],
    stack: Stack,
) -> Option<Result<(T, &[u8]), DecodingError>> {
    let has_overflowed = Cell::new(false);
    let mut deserializer = postcard::Deserializer::from_flavor(Guarded {
        bytes: Slice::new(bytes),
        stack,
        has_overflowed: &has_overflowed,
    });
    let taken = T::deserialize(&mut deserializer).and_then(|value| {
        let used = bytes.len() - deserializer.finalize()?.len();
        Ok((value, &bytes[used..]))
    });
    if has_overflowed.get() {
        return None;
    }
    Some(taken)
}
