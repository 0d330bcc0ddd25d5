//! Builds a node of the key-value store.

use super::machine::MapExtras;
use super::{KeyValue, MemberService, MultiPaxosProtocol, Protocol};
use crate::log_service::{self, MemberSettings};
use crate::runtime::{Assembly, Error, Site};

/// Builds a key-value node that runs Raft and supports membership changes.
///
/// If [`Site::disks`] is empty, an initial node with an empty store cannot tell whether it is new
/// or has lost its data. The node therefore delays its first campaign, so that the members of any
/// existing cluster have time to connect. If a member reports that the node used to have another
/// store, the node stops with a [`Contradiction`](crate::storage::Contradiction).
///
/// # Errors
///
/// As for [`Site::assemble`], or if a limit is zero.
pub async fn assemble(
    site: Site,
    settings: MemberSettings,
) -> Result<Assembly<Protocol, MemberService>, Error> {
    log_service::assemble_raft(site, settings, MapExtras::default()).await
}

/// Builds a key-value node that runs Multi-Paxos. `site.handshake` must be
/// [`MULTI_PAXOS`](super::MULTI_PAXOS). The membership is fixed, so only the `service`, `limits`
/// and `disk` settings apply.
///
/// # Errors
///
/// As for [`Site::assemble`], or if a limit is zero.
pub async fn assemble_multi_paxos(
    site: Site,
    settings: MemberSettings,
) -> Result<Assembly<MultiPaxosProtocol, KeyValue>, Error> {
    log_service::assemble_multi_paxos(site, settings, MapExtras::default()).await
}
