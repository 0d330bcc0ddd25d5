//! Runs a process of any [`Protocol`] on a disk and a network.
//!
//! A *node* consists of one process, its [`Store`](crate::storage::Store), its
//! [`Transport`](crate::transport::Transport), and a [`Service`], which translates between clients
//! and the process. [`Site`] builds a node, and [`Node::run`] is its event loop.
//!
//! Each iteration of the loop steps the process with the pending messages, requests, timeouts and
//! durability reports. It then passes the new records to the [`Writer`](crate::storage::Writer) as
//! one batch. The [`Driver`](quorate::protocol::Driver), which the models also use, holds back
//! messages and outputs until all earlier forced records are durable.
//!
//! The loop keeps running during a sync, and the batches that it produces meanwhile share the next
//! sync (group commit). Each sync therefore covers more records as the load grows, and nothing
//! waits for a batch to fill. If the disk fails, the node stops without releasing the held messages
//! and outputs. It also stops instead of storing a record, or sending a message, that does not decode
//! to an equal one.
//!
//! # Threads
//!
//! The event loop never syncs the log itself, because it must serve timers during a slow sync.
//! Three other threads do the slow work:
//!
//! * One writes the log.
//! * One writes snapshots and checkpoints, and deletes old records.
//! * One frees large values.

use std::sync::Arc;
use std::time::Duration;

use serde::de::DeserializeOwned;

use crate::environment::Levels;
use crate::storage::{self, DiskSpace, Version1Log};
use crate::transport::{Outbox, Wire};
use quorate::protocol::{ProcessId, Protocol, RecordOf, ValueChecks};

mod assembly;
mod bounded_timers;
mod disks;
mod error;
mod log;
mod metrics;
mod node;
mod process;
mod readiness;
mod slow_steps;
mod surroundings;
mod timers;
mod trace;
mod turns;
mod wakeups;

pub use assembly::{Assembly, Site};
pub use error::Error;
pub use node::{Node, NodeSettings};
pub use readiness::Readiness;
pub(crate) use slow_steps::SlowSteps;
pub(crate) use timers::draw;
pub use trace::Trace;

// Only Quorate's own programs and tests use these.
#[doc(hidden)]
pub use {
    bounded_timers::ClockReading,
    process::{Given, Host, Log, Process},
    timers::Timers,
};

/// Internal events and state that a node exposes to a simulator. This may change in any release.
#[doc(hidden)]
#[non_exhaustive]
#[expect(missing_debug_implementations, reason = "protocols have none")]
pub enum Inspection<'a, P: Protocol> {
    /// The process is starting from this state, which was recovered from its disk.
    Recovered(&'a P::Durable),
    /// The node is passing this record to the log. The record is not durable yet.
    Written(&'a RecordOf<P>),
    /// The process has learned that its oldest pending records are durable. The field counts
    /// those records.
    Durable(usize),
    /// Requests a report of resource usage. The service adds its own usage and the process state's
    /// usage to `Levels`.
    Levels(&'a P::State, &'a mut Levels),
}

/// A service that a node offers to clients, on top of its process.
pub trait Service<P: Protocol>: Send + 'static {
    /// A client's request.
    type Request: DeserializeOwned + Send + 'static;

    /// Called once, before the process starts.
    fn starts(&mut self, _protocol: &P) {}

    /// Handles a client's request. The response goes to `client`. If the process must act on the
    /// request, the service queues it until the node calls [`Service::submit`].
    ///
    /// With TLS, the client's role has not been checked yet. The service must
    /// [require](crate::transport::Caller::require) the role that the request needs.
    fn ask(&mut self, state: &P::State, client: &Arc<Outbox>, request: Self::Request);

    /// Returns the transport options for the protocol's messages. Called once, after
    /// [`Service::starts`].
    fn wire(&self) -> Wire<P::Message> {
        Wire::default()
    }

    /// The checks of the process's records and messages. Only Quorate's own services omit them,
    /// because they have no user's types. This may change in any release.
    #[doc(hidden)]
    fn value_checks(&self) -> Option<ValueChecks<P>> {
        ValueChecks::of_protocol()
    }

    /// Filters an incoming message. Returns the message to deliver to the process, or `None` to
    /// drop it.
    fn screen(&mut self, message: P::Message) -> Option<P::Message> {
        Some(message)
    }

    /// Called just before a message is delivered to the process.
    fn arrived(&mut self, _state: &P::State, _from: ProcessId, _message: &P::Message) {}

    /// Whether a message may be delayed by a few milliseconds, to share a packet with the next
    /// message to the same peer. Message order is preserved. Use this for messages that no client
    /// is waiting on.
    fn may_wait(&self, _message: &P::Message) -> bool {
        false
    }

    /// Takes the queued requests, which the node submits to the process in order. Called repeatedly
    /// until it returns none.
    fn submit(&mut self, state: &P::State) -> Vec<P::Request>;

    /// Handles an output of the process.
    fn tell(&mut self, output: P::Output);

    /// Called after each iteration of the event loop, with its duration. No timer fired meanwhile.
    fn was_busy(&mut self, _time: Duration) {}

    /// Called at the end of each iteration of the event loop.
    fn turned(&mut self, state: &P::State);

    /// Whether the service has left work for the next call of [`Service::turned`]. The event loop
    /// then begins another iteration without waiting for an event.
    fn has_work(&self) -> bool {
        false
    }

    /// Returns a snapshot record that the process will write soon, and the durable state after that
    /// record. The node stores the snapshot in the background, and then calls
    /// [`Service::prepared`].
    ///
    /// The process may write other records before it writes the snapshot record. The snapshot
    /// record must commute with all of those records.
    ///
    /// If this method returns a second snapshot record before the process has written the first,
    /// the node cancels the first.
    ///
    /// Called after each iteration of the event loop, except while the log is being replaced.
    fn prepare(&mut self, _state: &P::State) -> Option<(RecordOf<P>, P::Durable)> {
        None
    }

    /// Called when the record from [`Service::prepare`] is durable.
    fn prepared(&mut self) {}

    /// Whether the node should [shrink](storage::Blobs::shrink) its files once all records written
    /// so far are durable. Called after each iteration of the event loop.
    fn requests_shrink(&mut self, _state: &P::State) -> bool {
        false
    }

    /// Returns the monitor of free disk space. The node postpones snapshots and checkpoints that do
    /// not fit, and by default tries to keep 16 MiB free. Called once, at startup.
    fn disk_space(&self) -> DiskSpace {
        DiskSpace::default()
    }

    /// Whether the node can expect to serve a client now. See [`Readiness`].
    fn is_ready(&self, _state: &P::State) -> bool {
        true
    }

    /// Converts a log from version 1 of the record format. Called before the process starts.
    ///
    /// # Errors
    ///
    /// If the log cannot be decoded. The default implementation always returns an error.
    fn migrate(&self, log: Version1Log) -> Result<Vec<RecordOf<P>>, storage::Error> {
        Err(log.refusal())
    }

    /// Returns whether the service is ready to stop. Called in each iteration of the event loop
    /// during shutdown. After [`Service::leaves_within`], the node stops regardless.
    fn leave(&mut self, state: &P::State) -> bool;

    /// The time that the service is given to finish its work at shutdown.
    fn leaves_within(&self) -> Duration {
        Duration::from_secs(1)
    }

    /// The duration of a timer that is being set. `state` is the state after the step. The service
    /// adds any randomisation that the protocol needs.
    fn duration(&mut self, state: &P::State, timer: &P::Timer) -> Duration;

    #[doc(hidden)]
    #[inline]
    fn inspect(&mut self, _inspection: Inspection<'_, P>) {}
}
