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
/// These bytes also begin the optional frame with a roster or settings that a node sends after its
/// hello. In protocols that use this frame, no message begins with them. An older program therefore
/// fails to decode the frame and closes the connection, and the node reconnects without sending it.
pub(crate) const NAME: &[u8] = b"quorate";

/// The key under which the key-value store keeps its members. It is longer than any key or range
/// bound that a node accepts from a client.
///
/// A membership update is encoded as a put of this key, because `Command` cannot get a new variant.
/// Once the members have changed, each snapshot ends with a chunk that contains only this key.
pub(crate) static RESERVED_KEY: [u8; 1026] = [u8::MAX; 1026];

/// A reserved node id, 65535. A node announces that it keeps a roster by adding this id to the
/// `disks` field of its hello to a client. Older clients ignore that field, but would reject any
/// other addition to the hello.
pub(crate) const HAS_ROSTERS: ProcessId = ProcessId(u16::MAX);

/// A reserved request number that marks a response as a denial, because the services' answer types
/// have no variant for one. The real request number and the reason follow it. Clients number their
/// requests from 0, so they never reach this value.
pub(crate) const DENIAL: u64 = u64::MAX;

/// The prefix that marks a denial in a refused hello or a `CallError`. Neither has a field for an
/// error code.
pub(crate) const DENIED: &str = "access denied: ";

/// The prefix of a `CallError`'s text when the node runs on another cluster's store.
pub(crate) const WRONG_STORE: &str = "wrong store: ";

/// A reserved frame length that announces a control frame between nodes. It exceeds every frame
/// size limit, so an older program closes the connection, and the node then reconnects without
/// control frames.
pub(crate) const CONTROL: u32 = u32::MAX;
