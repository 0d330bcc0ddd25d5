//! The kinds of objects that nodes replicate.

use std::collections::BTreeSet;
use std::fmt::Debug;

use bytes::Bytes;

use super::VALUE_MAX;
use quorate::protocol::Data;
use quorate::replication::state_based::{ObservedRemoveSet, State};
use quorate::replication::{Operation, Request, SetWrite};

/// A replicated data type.
pub trait Objects: Debug + Send + 'static {
    /// A write to an object.
    type Write: Data;
    /// The value that a read returns.
    type Value: Data;

    /// The size of the client's data in a write, in bytes.
    fn size(write: &Self::Write) -> usize;
}

/// Registers, which have no value before the first write.
#[derive(Clone, Copy, Debug)]
pub struct Registers;

impl Objects for Registers {
    type Write = Bytes;
    type Value = Option<Bytes>;

    fn size(write: &Bytes) -> usize {
        write.len()
    }
}

/// Counters, which start at 0. A write adds a signed number.
#[derive(Clone, Copy, Debug)]
pub struct Counters;

impl Objects for Counters {
    type Write = i64;
    type Value = i128;

    fn size(_: &i64) -> usize {
        size_of::<i64>()
    }
}

/// Sets, which begin empty.
#[derive(Clone, Copy, Debug)]
pub struct Sets;

impl Objects for Sets {
    type Write = SetWrite<Bytes>;
    type Value = BTreeSet<Bytes>;

    fn size(write: &SetWrite<Bytes>) -> usize {
        match write {
            SetWrite::Add(element) | SetWrite::Remove(element) => element.len(),
        }
    }
}

/// An upper bound on the overhead of one added element, in bytes: its tag and length prefixes.
const ADDITION: usize = 32;

/// Whether a state-based CRDT set would stay within [`VALUE_MAX`] after this request. The limit
/// exists because a replica sends its whole set in one message. Reads and removals always pass.
pub fn set_has_room(
    state: &State<String, ObservedRemoveSet<Bytes>>,
    request: &Request<String, SetWrite<Bytes>>,
) -> bool {
    let Operation::Write(SetWrite::Add(added)) = &request.operation else {
        return true;
    };
    let copy = state.copies.get(&request.key);
    let elements = copy.into_iter().flat_map(|copy| copy.state.elements.keys());
    let sizes = elements
        .chain([added])
        .map(|element| element.len() + ADDITION);
    sizes.sum::<usize>() <= VALUE_MAX
}
