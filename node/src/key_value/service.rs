//! The key-value service of a cluster with fixed members.

use std::sync::Arc;
use std::time::Duration;

use quorate::protocol::{ProcessId, Protocol, RecordOf, ValueChecks};
use quorate::replicated_log::{Output, Request, Timer};

use super::machine::MapExtras;
use super::replica::AsLog;
use super::{Map, Operation, ReplicatedLog};
use crate::log_service::{KeyValueSettings, LogService};
use crate::runtime::{Inspection, Service};
use crate::storage::{self, DiskSpace, Version1Log};
use crate::transport::{self, Caller, Outbox, Wire};

/// A node's key-value service.
#[derive(Debug)]
pub struct KeyValue {
    pub(super) inner: LogService<Map>,
}

impl KeyValue {
    /// Creates a service with no pending requests.
    pub fn new(me: ProcessId, settings: KeyValueSettings) -> Self {
        let inner = LogService::new(me, settings, MapExtras::new());
        Self { inner }
    }

    /// Makes the service stop storing values while `disk` is nearly full:
    ///
    /// * A leader either transfers leadership, or refuses all writes except deletes.
    /// * A follower normally falls behind its leader.
    #[must_use]
    pub fn with_disk(self, disk: DiskSpace) -> Self {
        let inner = self.inner.with_disk(disk);
        Self { inner }
    }
}

/// The key-value service runs on Raft, on Multi-Paxos, and on any protocol that has the same
/// associated types as one of them.
#[deny(clippy::missing_trait_methods)]
impl<P> Service<P> for KeyValue
where
    P: Protocol<Timer = Timer, Request = Request<Map>>,
    P::State: ReplicatedLog<Message = P::Message, Durable = P::Durable, Output = P::Output>,
{
    type Request = transport::Request<Operation>;

    fn starts(&mut self, protocol: &P) {
        self.inner.on_start(protocol.processes());
    }

    fn value_checks(&self) -> Option<ValueChecks<P>> {
        None
    }

    fn wire(&self) -> Wire<P::Message> {
        self.inner.wire::<AsLog<'_, P::State>>()
    }

    fn screen(&mut self, message: P::Message) -> Option<P::Message> {
        self.inner.screen::<AsLog<'_, P::State>>(message)
    }

    fn ask(&mut self, state: &P::State, client: &Arc<Outbox>, request: Self::Request) {
        let caller = Caller::new(client, request.number);
        self.inner.ask(&AsLog(state), caller, request.query.into());
    }

    fn arrived(&mut self, state: &P::State, from: ProcessId, message: &P::Message) {
        self.inner.arrived(&AsLog(state), from, message);
    }

    fn may_wait(&self, message: &P::Message) -> bool {
        P::State::is_commit_notice(message)
    }

    fn submit(&mut self, state: &P::State) -> Vec<Request<Map>> {
        self.inner.submit(&AsLog(state))
    }

    fn tell(&mut self, output: P::Output) {
        self.inner.on_output(common::<P::State>(output));
    }

    fn was_busy(&mut self, time: Duration) {
        self.inner.was_busy(time);
    }

    fn turned(&mut self, state: &P::State) {
        self.inner.turned(&AsLog(state));
    }

    fn prepare(&mut self, state: &P::State) -> Option<(RecordOf<P>, P::Durable)> {
        self.inner.prepare(&AsLog(state))
    }

    fn prepared(&mut self) {
        self.inner.prepared();
    }

    fn requests_shrink(&mut self, state: &P::State) -> bool {
        self.inner.requests_shrink(&AsLog(state))
    }

    fn disk_space(&self) -> DiskSpace {
        self.inner.disk_space()
    }

    fn is_ready(&self, state: &P::State) -> bool {
        self.inner.is_ready(&AsLog(state))
    }

    fn migrate(&self, log: Version1Log) -> Result<Vec<RecordOf<P>>, storage::Error> {
        P::State::migrate(log)
    }

    fn leave(&mut self, state: &P::State) -> bool {
        self.inner.leave(&AsLog(state))
    }

    fn leaves_within(&self) -> Duration {
        self.inner.leaves_within()
    }

    fn inspect(&mut self, inspection: Inspection<'_, P>) {
        if let Inspection::Levels(state, levels) = inspection {
            self.inner.add_levels(&AsLog(state), levels);
        }
    }

    fn duration(&mut self, timer: &Timer) -> Duration {
        self.inner.duration(timer)
    }

    fn duration_in(&mut self, state: &P::State, timer: &Timer) -> Duration {
        self.inner.duration_in(&AsLog(state), timer)
    }
}

fn common<L: ReplicatedLog>(output: L::Output) -> Output<Map> {
    output.into()
}
