//! Reserved values that add features to released formats.
//!
//! Earlier releases reject any handshake message (*hello*), frame or command that they do not fully
//! recognise, and released public types cannot gain variants or fields. Each new feature is
//! therefore encoded as a value that the existing format allows, but that no earlier release
//! produces. These values are sent over the network or stored on disk, so they must never change.

use quorate::protocol::ProcessId;

/// The version of the hello and of the frames that follow it. Other versions are refused, so
/// additions are negotiated after the hello.
pub const VERSION: u16 = 7;

/// The first bytes of a hello, in every version.
///
/// After its hello, a node may send an extra frame with its roster or settings. That frame also
/// begins with these bytes, unlike any message of the protocols that use it. An older peer
/// therefore fails to decode the frame and disconnects, and the node reconnects without sending it.
pub(crate) const NAME: &[u8] = b"quorate";

/// The key under which the key-value store keeps the cluster membership. Clients cannot access it,
/// because it is longer than any key or range bound that a node accepts.
///
/// A membership update is encoded as a put of this key, because `Command` cannot get a new variant.
/// Once the members have changed, each snapshot ends with a chunk that contains only this key.
pub(crate) static RESERVED_KEY: [u8; 1026] = [u8::MAX; 1026];

/// A reserved node id, 65535. A node announces that it keeps a roster by adding this id to the
/// `disks` field of its hello to a client. Older clients ignore that field, but would reject any
/// other addition to the hello.
pub(crate) const HAS_ROSTERS: ProcessId = ProcessId(u16::MAX);

/// A reserved request number that marks a response as "access denied", which the services' response
/// types cannot express. It is followed by the real request number and the reason. Clients number
/// their requests from 0, so they never reach this value.
pub(crate) const DENIAL: u64 = u64::MAX;

/// The prefix of the error text when a handshake or a call fails because access is denied. Neither
/// a handshake refusal nor a `CallError` has a field for an error code.
pub(crate) const DENIED: &str = "access denied: ";

/// The prefix of a `CallError`'s text when the node runs on another cluster's store.
pub(crate) const WRONG_STORE: &str = "wrong store: ";

/// A reserved frame length that announces a control frame between nodes. It exceeds every frame
/// size limit, so an older program closes the connection, and the node then reconnects without
/// control frames.
pub(crate) const CONTROL: u32 = u32::MAX;
