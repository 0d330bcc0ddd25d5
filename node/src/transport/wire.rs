//! Protocol-specific options that help the transport cope with slow links.

use std::sync::Arc;

use derive_where::derive_where;

use super::{Neighbours, Unusable};
use crate::schema::Schema;

/// Decodes the first bytes of a partly received message into a short keep-alive message, which
/// tells the protocol that the sender is still active.
pub(crate) type KeepAlive<M> = fn(&[u8]) -> Option<M>;

/// How a node's transport treats messages of type `M`. By default, they get no special handling.
#[derive_where(Clone, Debug, Default)]
pub struct Wire<M> {
    pub(crate) features: Features,
    pub(crate) keep_alive: Option<KeepAlive<M>>,
    /// Returns a message's sequence number, which identifies retransmissions even if their bytes
    /// differ from the original.
    pub(crate) position: Option<fn(&M) -> Option<u64>>,
}

/// The part of a [`Wire`] that does not depend on the messages' type.
#[derive(Clone, Debug, Default)]
pub(crate) struct Features {
    pub(crate) drops_repeats: bool,
    /// Whether the service keeps views for its readers. The node's hello then tells its clients.
    pub(crate) has_views: bool,
    /// Set if the messages carry a user's values. Both sides then compare their schemas. Messages
    /// between peers may exceed `frame_max`, because no protocol can split such a value.
    pub(crate) application: Option<Schema>,
    /// Set if the node may be unable to use a message, because it has a user's values.
    pub(crate) unusable: Option<Arc<Unusable>>,
    pub(crate) neighbours: Option<Arc<Neighbours>>,
}

impl<M> Wire<M> {
    /// Creates a `Wire` that drops retransmissions while the original message is in flight. The
    /// original is in flight until the peer confirms reading it, or the connection ends.
    ///
    /// Use it for a protocol that resends after a timeout, so that copies do not fill a slow link.
    /// The protocol must tolerate the loss of retransmissions.
    pub fn without_repeats() -> Self {
        let mut wire = Self::default();
        wire.features.drops_repeats = true;
        wire
    }
}
