//! The interface between a protocol's scenario and the checks that apply to all protocols.

use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use quorate_node::transport::CallError;

use crate::history::Key;
use crate::injection::{Subject, add_latency, all_peer_links};
use crate::plan::Plan;
use crate::workload::Workload;
use crate::world::machine::{Machine, Undo};
use crate::world::network::{self, Condition::Throttled};

/// The time after which the operator or a check gives up a request.
pub(crate) const PATIENCE: Duration = Duration::from_secs(5);

pub(crate) trait Service: Subject {
    type Client: 'static;

    fn workload(&self) -> &Rc<Workload>;

    fn connect(&self, patience: Duration) -> Self::Client;

    /// Writes a short value to a new key, and records that in the history.
    async fn write(&self, client: &Self::Client) -> Result<(), CallError>;

    /// Reads a key at one node, and records the result in the history. The read may fail.
    async fn read_at(&self, _node: Machine, _key: Key, _patience: Duration) {}

    /// Stores a value outside the history, and receives it again. The ledger has no values.
    async fn write_and_read(
        &self,
        _client: &Self::Client,
        value: Bytes,
    ) -> Result<Option<Bytes>, CallError> {
        Ok(Some(value))
    }

    /// Lets this many writes begin at once, without further requests for their sessions.
    async fn prepare(&self, _client: &Self::Client, _writes: usize) {}

    /// Starts requests that need a node that has just failed, if others need not wait for them.
    fn load_absent(&self) -> Option<Undo> {
        None
    }

    /// Gives work to the nodes that a client's writes may miss, so that they measure its latency.
    async fn visit_all(&self) {}

    /// The nodes that must run and be connected once the faults have ended.
    fn members(&self) -> Vec<Machine> {
        let nodes = self.cluster().nodes().into_iter();
        nodes
            .filter(|it| !it.is_damaged.get())
            .map(|it| it.id)
            .collect()
    }

    /// The nodes of which any one may fail without stopping all writes.
    fn spare(&self) -> Vec<Machine>;
}

/// Imposes the bandwidth and the latencies that last for the whole run.
pub(crate) fn impose_climate(Plan { settings, .. }: &Plan) -> impl Sized + use<> {
    let time_of_byte = Some(settings.time_of_byte).filter(|it| !it.is_zero());
    (
        time_of_byte.map(|time| network::impose(Throttled(time), all_peer_links())),
        (settings.has_high_latency()).then(|| add_latency(settings.round_trip, settings.sync_time)),
    )
}
