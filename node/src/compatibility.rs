//! The constants and the reserved values of the wire format and of stores.
//!
//! A node or a client rejects a handshake message (*hello*), frame or command that it does not fully
//! recognise. An optional feature therefore uses a reserved value of an existing field. These values
//! must never change, because nodes send or store them.

use quorate::protocol::ProcessId;

/// The version of the hello and of the frames that follow it. Other versions are refused, so
/// additions are negotiated after the hello.
pub const VERSION: u16 = 7;

/// The first bytes of a hello, in every version.
///
/// These bytes also begin the frame in which a node sends its roster or settings after its hello.
pub(crate) const NAME: &[u8] = b"quorate";

/// The key under which the key-value store keeps the cluster membership. Clients cannot access it,
/// because it is longer than any key or range bound that a node accepts.
///
/// A membership update is encoded as a put of this key, because `Command` cannot get a new variant.
/// Once the members have changed, each snapshot ends with a chunk that contains only this key.
pub(crate) static RESERVED_KEY: [u8; 1026] = [u8::MAX; 1026];

/// A reserved node id that means "this node keeps a roster". A node adds the id to the `disks`
/// field of its hello to a client. A client ignores unknown ids in that field.
pub(crate) const HAS_ROSTERS: ProcessId = ProcessId(u16::MAX);

/// Reserved node ids that report a delayed disk, in the same way as [`HAS_ROSTERS`]. The value is
/// the duration of a sync, or of the shrink so far, as a decimal number of milliseconds.
pub(crate) const SLOW_DISK: ProcessId = ProcessId(u16::MAX - 1);
pub(crate) const SHRINKING: ProcessId = ProcessId(u16::MAX - 2);

/// Reserved node ids that mean "this node sends its layouts on request" and "it also has version 2
/// of their encoding", in the same way as [`HAS_ROSTERS`].
pub(crate) const HAS_LAYOUTS: ProcessId = ProcessId(u16::MAX - 3);
pub(crate) const HAS_LAYOUTS_2: ProcessId = ProcessId(u16::MAX - 5);

/// A reserved node id that means "this node keeps views for ranges", in the same way as
/// [`HAS_ROSTERS`]. Clients of 0.3.0 need it.
pub(crate) const HAS_VIEWS: ProcessId = ProcessId(u16::MAX - 4);

/// A reserved request number that marks a response as "access denied". The real request number and
/// the reason follow the marker.
///
/// The marker is needed because the services' response types cannot express a denial. Clients
/// number their requests from 0, so they never reach this value.
pub(crate) const DENIAL: u64 = u64::MAX;

/// The prefix that marks the refusal of a handshake as "access denied". On the wire it serves as an
/// error code, because a refusal has no field for one.
pub(crate) const DENIED: &str = "access denied: ";

/// A reserved frame length that announces a control frame between nodes.
pub(crate) const CONTROL: u32 = u32::MAX;

/// A reserved frame length that announces the version of the sender's application.
pub(crate) const APPLICATION: u32 = u32::MAX - 1;

/// Reserved frame lengths with which a client requests a node's layouts, in version 1 or 2 of their
/// encoding. No frame follows them.
pub(crate) const LAYOUTS_1_REQUEST: u32 = u32::MAX - 2;
pub(crate) const LAYOUTS_2_REQUEST: u32 = u32::MAX - 3;

/// The prefix of a [`DENIAL`]'s reason if the node refuses the request itself, and not its sender.
/// A client that ignores the prefix reports denied access, which also means that the request has no effect.
pub(crate) const REJECTED: &str = "rejected: ";

/// A bit in the request number of a [`DENIAL`]. It means that the node has served the request, but
/// cannot send the response. A client that ignores the bit has no request with such a number, so it
/// times out. It must not report a denial, because the request may have taken effect.
pub(crate) const UNSENDABLE: u64 = 1 << 63;

/// The name of the key-value store on Raft, in handshakes and stores.
pub(crate) const RAFT_KEY_VALUE: &str = "raft key-value";

/// The name of a user's state machine on Raft, in handshakes and stores.
pub(crate) const RAFT_STATE_MACHINE: &str = "raft state machine";

/// A node with leases appends this to the name of its protocol in a hello to a peer. A release
/// without leases therefore refuses it.
pub(crate) const WITH_LEASES: &str = " with leases";

/// The value of the setting `reads`.
pub(crate) fn name_of_reads(has_leases: bool) -> &'static str {
    if has_leases { "lease" } else { "round" }
}
