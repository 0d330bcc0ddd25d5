//! Finds the id (incarnation) of every node's store at startup. Nodes use these ids to detect a
//! replaced disk.

use std::collections::BTreeMap;

use crate::environment::Accept;
use crate::storage::{Disks, Error, Store};
use crate::transport::{Address, Checks, Hello, Speaker, TransportSettings, introduce};
use quorate::protocol::ProcessId;

/// Returns the id (incarnation) of every node's store, as recorded in `store`. A new node first
/// learns the ids from its peers, which must all be up.
pub(super) async fn disks(
    store: &Store,
    me: ProcessId,
    hello: &Hello,
    listener: &dyn Accept,
    peers: &BTreeMap<ProcessId, Address>,
    settings: &TransportSettings,
    checks: &Checks,
) -> Result<Disks, Error> {
    if let Some(known) = store.disks()? {
        let nodes = peers.len() + 1;
        if known.len() != nodes {
            return Err(Error::OtherSetting {
                setting: "nodes".to_owned(),
                kept: known.len().to_string(),
                given: nodes.to_string(),
            });
        }
        return Ok(known);
    }
    tracing::info!(
        node = me.0,
        "new node: waiting until all peers are up and have accepted its store"
    );
    let hello = Hello {
        speaker: Speaker::NewNode(me),
        disks: Disks::from([(me, store.incarnation()?)]),
        ..hello.clone()
    };
    let keep = |disks: &Disks| store.keep_disks(me, disks);
    introduce(hello, listener, peers, settings, checks, keep).await
}
