//! The key-value service of a cluster that can change its members.

use std::sync::Arc;
use std::time::Duration;

use quorate::protocol::{ProcessId, RecordOf, ValueChecks};
use quorate::raft::{ConfigurationError, Durable, Limits, Message, Output, Request, State, Timer};
use serde::Deserialize;

use super::{KeyValue, Map, Protocol};
use crate::log_service::{self, RequestOf};
use crate::runtime::{Inspection, Service};
use crate::storage::{self, DiskSpace, Version1Log};
use crate::tls::Tls;
use crate::transport::{self, Address, Outbox, Peers, Wire};

/// [`KeyValue`] with membership changes. [`assemble`](super::assemble) builds a node with it.
#[derive(Debug)]
pub struct MemberService {
    pub(super) inner: log_service::MemberService<Map>,
}

/// A request that a [`MemberService`] receives.
#[derive(Debug, Deserialize)]
#[serde(transparent)]
pub struct MemberRequest(RequestOf<Map>);

impl MemberService {
    /// Adds membership changes to the service `store`. `file` lists the addresses in the cluster
    /// file. `tls` holds the credentials with which the node forwards requests to the leader.
    pub fn new(
        store: KeyValue,
        cluster: &str,
        file: Vec<Address>,
        peers: Peers,
        tls: Option<Tls>,
    ) -> Self {
        let inner = log_service::MemberService::new(store.inner, cluster, file, peers, tls);
        Self { inner }
    }

    /// Creates the Raft protocol on which this service runs.
    ///
    /// # Errors
    ///
    /// If the roster has no nodes, or a limit is zero.
    pub fn protocol(&self, limits: Limits) -> Result<Protocol, ConfigurationError> {
        self.inner.protocol(limits)
    }
}

#[deny(clippy::missing_trait_methods)]
impl Service<Protocol> for MemberService {
    type Request = transport::Request<MemberRequest>;

    fn starts(&mut self, protocol: &Protocol) {
        self.inner.starts(protocol);
    }

    fn value_checks(&self) -> Option<ValueChecks<Protocol>> {
        None
    }

    fn wire(&self) -> Wire<Message<Map>> {
        self.inner.wire()
    }

    fn screen(&mut self, message: Message<Map>) -> Option<Message<Map>> {
        self.inner.screen(message)
    }

    fn ask(&mut self, state: &State<Map>, client: &Arc<Outbox>, request: Self::Request) {
        let request = transport::Request {
            number: request.number,
            query: request.query.0,
        };
        self.inner.ask(state, client, request);
    }

    fn arrived(&mut self, state: &State<Map>, from: ProcessId, message: &Message<Map>) {
        self.inner.arrived(state, from, message);
    }

    fn may_wait(&self, message: &Message<Map>) -> bool {
        self.inner.may_wait(message)
    }

    fn submit(&mut self, state: &State<Map>) -> Vec<Request<Map>> {
        self.inner.submit(state)
    }

    fn tell(&mut self, output: Output<Map>) {
        self.inner.tell(output);
    }

    fn was_busy(&mut self, time: Duration) {
        self.inner.was_busy(time);
    }

    fn turned(&mut self, state: &State<Map>) {
        self.inner.turned(state);
    }

    fn prepare(&mut self, state: &State<Map>) -> Option<(RecordOf<Protocol>, Durable<Map>)> {
        self.inner.prepare(state)
    }

    fn prepared(&mut self) {
        self.inner.prepared();
    }

    fn requests_shrink(&mut self, state: &State<Map>) -> bool {
        self.inner.requests_shrink(state)
    }

    fn disk_space(&self) -> DiskSpace {
        self.inner.disk_space()
    }

    fn is_ready(&self, state: &State<Map>) -> bool {
        self.inner.is_ready(state)
    }

    fn migrate(&self, log: Version1Log) -> Result<Vec<RecordOf<Protocol>>, storage::Error> {
        self.inner.migrate(log)
    }

    fn leave(&mut self, state: &State<Map>) -> bool {
        self.inner.leave(state)
    }

    fn leaves_within(&self) -> Duration {
        self.inner.leaves_within()
    }

    fn inspect(&mut self, inspection: Inspection<'_, Protocol>) {
        self.inner.inspect(inspection);
    }

    fn duration(&mut self, timer: &Timer) -> Duration {
        self.inner.duration(timer)
    }

    fn duration_in(&mut self, state: &State<Map>, timer: &Timer) -> Duration {
        self.inner.duration_in(state, timer)
    }
}
