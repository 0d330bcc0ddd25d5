//! The client of replicated objects.

use std::time::Duration;

use derive_where::derive_where;

use super::{Answer, NAME_MAX, Objects, Operation, Status, VALUE_MAX};
use crate::backoff::{Backoff, has_time};
use crate::environment::deadline_in;
use crate::pending::{DISK_NEARLY_FULL, FULL};
use crate::storage::DiskDelay;
use crate::tls::Tls;
use crate::transport::{Address, CallError, Calls, NoAnswer};
use quorate::protocol::ProcessId;
use quorate::replication::{self, Response};

/// A sticky client of replicated objects: it sends all reads and writes to one node.
#[derive_where(Debug)]
pub struct Client<O: Objects> {
    calls: Calls<Answer<O::Value>>,
    node: ProcessId,
    patience: Duration,
}

impl<O: Objects> Client<O> {
    /// Creates a client that sends all its reads and writes to `node`. `nodes` lists the cluster's
    /// addresses in order of node id. `patience` is the total timeout of each request.
    ///
    /// # Panics
    ///
    /// If `nodes` has no address for `node`.
    pub fn new(
        cluster: &str,
        protocol: &str,
        nodes: impl IntoIterator<Item: Into<Address>>,
        node: ProcessId,
        patience: Duration,
    ) -> Self {
        let calls = Calls::new(cluster, protocol, nodes);
        assert!(node.0 < calls.count(), "the node is one of the cluster");
        Self {
            calls,
            node,
            patience,
        }
    }

    /// Sets the TLS credentials. With `None`, the client connects in plain text.
    #[must_use]
    pub fn with_tls(mut self, tls: Option<Tls>) -> Self {
        self.calls = self.calls.with_tls(tls);
        self
    }

    /// The id and address of each node.
    pub fn nodes(&self) -> impl Iterator<Item = (ProcessId, &Address)> {
        self.calls.nodes()
    }

    /// Writes to an object.
    ///
    /// # Errors
    ///
    /// If the request is refused, or the node does not respond in time. An unanswered write is not
    /// retried, because it might take effect twice.
    pub async fn write(&self, name: String, write: O::Write) -> Result<(), CallError> {
        let operation = replication::Operation::Write(write);
        match self.request(name, operation).await? {
            Response::Written => Ok(()),
            other @ Response::Value(_) => Err(CallError::senseless(&other)),
        }
    }

    /// Reads an object.
    ///
    /// # Errors
    ///
    /// If the request is refused, or the node does not respond in time.
    pub async fn read(&self, name: String) -> Result<O::Value, CallError> {
        match self.request(name, replication::Operation::Read).await {
            Ok(Response::Value(value)) => Ok(value),
            Ok(Response::Written) => Err(CallError::not_done(
                "the node responded to a read as if it were a write",
            )),
            // A read has no effect, so every failure can be reported as not done.
            Err(error) => Err(CallError::not_done(error.into_cause())),
        }
    }

    /// Requests the status of a node.
    ///
    /// # Errors
    ///
    /// If the node does not respond in time.
    pub async fn status(&self, node: ProcessId) -> Result<Status, CallError> {
        let deadline = deadline_in(self.patience);
        match self
            .calls
            .inspect(node, &Operation::<O::Write>::Status, deadline)
            .await
        {
            Ok(Answer::Status(status)) => Ok(status),
            Ok(other) => Err(CallError::senseless(&other)),
            Err(why) => Err(CallError::not_done(why)),
        }
    }

    /// The delay of a node's disk, if the node reported one with its latest [status](Self::status).
    pub fn disk_delay(&self, node: ProcessId) -> Option<DiskDelay> {
        self.calls.disk_delay(node)
    }

    /// Connects to the client's node, and waits until it answers a status request.
    ///
    /// # Errors
    ///
    /// If the node does not respond in time.
    pub async fn connect(&self) -> Result<(), CallError> {
        let (status, deadline) = (Operation::<O::Write>::Status, deadline_in(self.patience));
        let answer = self.calls.ask(self.node, &status, deadline).await;
        answer.map(drop).map_err(CallError::not_done)
    }

    async fn request(
        &self,
        name: String,
        operation: replication::Operation<O::Write>,
    ) -> Result<Response<O::Value>, CallError> {
        let deadline = deadline_in(self.patience);
        let operation = Operation::Request { name, operation };
        let mut backoff = Backoff::until(deadline);
        loop {
            let (why, is_overload) = match self.calls.ask(self.node, &operation, deadline).await {
                Ok(Answer::Done(response)) => return Ok(response),
                Ok(Answer::TooLong) => {
                    return Err(CallError::not_done(format!(
                        "a name is limited to {NAME_MAX} bytes, and a value or a whole set to \
                         {VALUE_MAX} bytes"
                    )));
                }
                Ok(Answer::DiskNearlyFull) => {
                    let node = self.node.0;
                    return Err(CallError::not_done(format!(
                        "node {node} refused the request: {DISK_NEARLY_FULL}"
                    )));
                }
                Ok(Answer::Full) => (FULL.to_owned(), true),
                Ok(other @ Answer::Status(_)) => return Err(CallError::senseless(&other)),
                Err(ref why @ NoAnswer::NotConnected(ref error)) if !why.is_denied() => (
                    format!("node {} cannot be reached: {error}", self.node.0),
                    why.is_overload(),
                ),
                Err(why) => return Err(why.into()),
            };
            if !has_time(deadline) {
                return Err(CallError::not_done(why));
            }
            backoff.pause(is_overload).await;
        }
    }
}
