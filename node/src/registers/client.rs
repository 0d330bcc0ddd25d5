//! The client of write-once registers. Any node can serve a request, and retries are safe.

use std::collections::HashSet;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::Duration;

use bytes::Bytes;

use super::Name;
use super::service::{Answer, NAME_MAX, Operation, PROTOCOL, Status, VALUE_MAX};
use crate::backoff::{Backoff, Clue, Failures, has_time};
use crate::compiled::Compiled;
use crate::environment::deadline_in;
use crate::pending::{DISK_NEARLY_FULL, FULL};
use crate::storage::DiskDelay;
use crate::tls::Tls;
use crate::transport::{Address, CallError, Calls, NoAnswer};
use quorate::protocol::ProcessId;

/// The initial timeout of one attempt, after which the client tries another node.
const TURN: Duration = Duration::from_secs(2);

/// A client for write-once registers.
#[derive(Debug)]
pub struct Client {
    calls: Calls<Answer>,
    patience: Duration,
    /// The node that the next request goes to.
    next: AtomicU16,
}

impl Client {
    /// Creates a client for the named cluster. `nodes` lists the addresses in order of node id.
    /// `patience` is the total timeout of each request, including retries.
    ///
    /// # Panics
    ///
    /// If there are no nodes.
    pub fn new(
        cluster: &str,
        nodes: impl IntoIterator<Item: Into<Address>>,
        patience: Duration,
    ) -> Self {
        let calls = Calls::new(cluster, PROTOCOL, nodes);
        assert!(calls.count() > 0, "a cluster has nodes");
        let next = AtomicU16::new(fastrand::u16(..calls.count()));
        Self {
            calls,
            patience,
            next,
        }
    }

    /// Sets the TLS credentials. With `None`, the client connects in plain text.
    #[must_use]
    pub fn with_tls(mut self, tls: Option<Tls>) -> Self {
        self.calls = self.calls.with_tls(tls);
        self
    }

    /// Sets the node that the client uses until that node fails. The default is a random node.
    #[must_use]
    pub fn starting_at(mut self, node: ProcessId) -> Self {
        self.next = AtomicU16::new(node.0);
        self
    }

    /// The id and address of each node.
    pub fn nodes(&self) -> impl Iterator<Item = (ProcessId, &Address)> {
        self.calls.nodes()
    }

    /// Proposes a value for a register. Returns the chosen value, which may be another client's.
    ///
    /// # Errors
    ///
    /// If the request is refused, or no node responds in time.
    pub async fn write(&self, name: Name, value: Bytes) -> Result<Bytes, CallError> {
        match self.ask(&Operation::Write { name, value }).await? {
            Answer::Holds(Some(value)) => Ok(value),
            other => Err(unexpected(&other)),
        }
    }

    /// Reads a register. Returns `None` if it has no value yet. Once set, the value never changes.
    ///
    /// # Errors
    ///
    /// If the request is refused, or no node responds in time.
    pub async fn read(&self, name: Name) -> Result<Option<Bytes>, CallError> {
        match self.ask(&Operation::Read(name)).await {
            Ok(Answer::Holds(value)) => Ok(value),
            Ok(other) => Err(unexpected(&other)),
            // A read has no effect that clients can observe, so every failure can be reported as
            // not done.
            Err(error) => Err(CallError::not_done(error.into_cause())),
        }
    }

    /// Requests a node's own view of its status.
    ///
    /// # Errors
    ///
    /// If the node does not respond in time.
    pub async fn status(&self, node: ProcessId) -> Result<Status, CallError> {
        let deadline = deadline_in(self.patience);
        match self.calls.inspect(node, Operation::Status, deadline).await {
            Ok(Answer::Status(status)) => Ok(status),
            Ok(other) => Err(unexpected(&other)),
            Err(why) => Err(CallError::not_done(why)),
        }
    }

    /// The delay of a node's disk, if the node reported one with its latest [status](Self::status).
    pub fn disk_delay(&self, node: ProcessId) -> Option<DiskDelay> {
        self.calls.disk_delay(node)
    }

    /// Tries the nodes in turn. Requests are idempotent, because a register is written only once.
    fn ask<'a>(&'a self, operation: &'a Operation) -> Compiled<'a, Result<Answer, CallError>> {
        Box::pin(async move {
            let deadline = deadline_in(self.patience);
            let mut is_unknown = false;
            let mut failures = Failures::default();
            let mut full_disks = HashSet::new();
            let mut backoff = Backoff::until(deadline);
            loop {
                let node = ProcessId(self.next.load(Ordering::Relaxed) % self.calls.count());
                let ask = |wait| self.calls.attempt(node, operation, wait);
                let (why, clue, is_overload) = match backoff.attempt(node, TURN, ask).await {
                    Ok(Answer::Full) => (FULL.into(), Clue::Reason, true),
                    // Keep trying, because another node may have free space.
                    Ok(Answer::DiskNearlyFull) => {
                        full_disks.insert(node);
                        (DISK_NEARLY_FULL.into(), Clue::Reason, false)
                    }
                    Ok(answer) => return Ok(answer),
                    Err(why) => {
                        is_unknown |= NoAnswer::is_unknown(&why);
                        let clue = why.clue();
                        let is_overload = why.is_overload();
                        (why.into(), clue, is_overload)
                    }
                };
                failures.record(node, clue, why);
                let next = (node.0 + 1) % self.calls.count();
                self.next.store(next, Ordering::Relaxed);
                let are_full = full_disks.len() == usize::from(self.calls.count());
                let is_denied = failures.is_denied_by_all(self.calls.count().into());
                if are_full || is_denied || !has_time(deadline) {
                    return Err(CallError::new(is_unknown, failures.cause()));
                }
                backoff.pause(is_overload).await;
            }
        })
    }
}

fn unexpected(answer: &Answer) -> CallError {
    match answer {
        Answer::TooLong => CallError::not_done(format!(
            "a name is limited to {NAME_MAX} bytes, and a value to {VALUE_MAX} bytes"
        )),
        other => CallError::senseless(other),
    }
}
