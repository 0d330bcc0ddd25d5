//! Decodes short keys and values into shared blocks of memory.
//!
//! A log holds many short byte strings that arrive together and are dropped together, so one
//! allocation can serve many of them.

use std::cell::RefCell;
use std::fmt;

use bytes::{Bytes, BytesMut};
use serde::Deserializer;
use serde::de::{SeqAccess, Visitor};

use crate::environment::Tunable;

/// The size of a block. One live byte string keeps its whole block in memory.
const BLOCK_BYTES: Tunable = Tunable::new("bytes in a packed block", 128, 1 << 16);

thread_local! {
    /// The unused part of this thread's current block.
    static BLOCK: RefCell<BytesMut> = RefCell::default();
}

/// Copies a short byte string into a shared block, or a long one into its own allocation.
fn pack(bytes: &[u8]) -> Bytes {
    // Do not pack a long string, because it could leave much of the current block unused.
    if bytes.len() > BLOCK_BYTES.get() / 16 {
        return Bytes::copy_from_slice(bytes);
    }
    BLOCK.with_borrow_mut(|block| {
        if block.capacity() < bytes.len() {
            *block = BytesMut::with_capacity(BLOCK_BYTES.get());
        }
        block.extend_from_slice(bytes);
        block.split().freeze()
    })
}

pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Bytes, D::Error> {
    deserializer.deserialize_bytes(Piece)
}

struct Piece;

impl<'de> Visitor<'de> for Piece {
    type Value = Bytes;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "bytes")
    }

    fn visit_bytes<E>(self, bytes: &[u8]) -> Result<Bytes, E> {
        Ok(pack(bytes))
    }

    /// Supports formats that represent bytes as a sequence, such as JSON.
    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Bytes, A::Error> {
        let mut bytes = Vec::new();
        while let Some(byte) = list.next_element()? {
            bytes.push(byte);
        }
        Ok(pack(&bytes))
    }
}
