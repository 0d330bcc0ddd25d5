//! Reserved values that add features to released formats.
//!
//! Released programs reject a hello, a frame or a command with anything that they do not know, and
//! released public types cannot get new variants or fields. Each later feature therefore occupies
//! a value that the released format allows, but that no released program produces. All of these
//! values are on the wire or on disks, and must never change.

use quorate::protocol::ProcessId;

/// The version of the hello and of the frames that follow it. Other versions are refused, so
/// additions are negotiated after the hello.
pub const VERSION: u16 = 7;

/// The first bytes of a hello, in every version.
///
/// They also mark the optional frame that a node sends after its hello: a greeting with a roster,
/// or its settings. No message of a protocol that has such a frame begins with them. A program that
/// does not know the frame therefore fails to decode it and closes the connection, and is dialled
/// again without it.
pub(crate) const NAME: &[u8] = b"quorate";

/// The key under which the key-value store keeps its members. It is longer than any key or range
/// bound that a node accepts from a client.
///
/// An update of the members is a put of this key, because `Command` cannot get a variant. The
/// snapshot of a cluster that has changed ends with a chunk that has only this key.
pub(crate) static RESERVED_KEY: [u8; 1026] = [u8::MAX; 1026];

/// The id, 65535, that a node adds to the disks in its hello to a client if it keeps a roster. No
/// cluster has such a node. Older clients ignore the disks, but would reject any other addition.
pub(crate) const HAS_ROSTERS: ProcessId = ProcessId(u16::MAX);

/// The number of a response that denies a request. The request's own number and the reason follow.
/// Clients count their requests from 0. No service's type of answers has a variant for a denial.
pub(crate) const DENIAL: u64 = u64::MAX;

/// The prefix that marks a denial in a refused hello or a `CallError`. Neither has a field for an
/// error code.
pub(crate) const DENIED: &str = "access denied: ";

/// The prefix of a `CallError`'s text when the node runs on another cluster's store.
pub(crate) const WRONG_STORE: &str = "wrong store: ";

/// The length that announces a control frame between nodes. It exceeds the limit of every released
/// program, which therefore closes the connection, and is dialled again without such frames.
pub(crate) const CONTROL: u32 = u32::MAX;
