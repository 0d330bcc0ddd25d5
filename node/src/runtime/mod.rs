//! The runtime: a process of any [`Protocol`] on a disk and a network.
//!
//! A *node* is one process, its [`Store`](crate::storage::Store), its [`Transport`](crate::transport::Transport), and a
//! [`Service`]: what its clients may ask, and what the process is asked for that. [`Node::run`] is its one thread of control.
//! Each of its turns takes in what has come meanwhile, be it messages, requests, timers that have fired, records that are
//! durable; steps the process with each; and has all records that this made written, in one batch. What waits for a record is
//! held back by the same [`Driver`](quorate::protocol::Driver) that the models step, so that nothing is told that is not
//! durable.
//!
//! While records are being synced the next turns go on; what they write is synced together afterwards
//! ([`Writer`](crate::storage::Writer)). A node whose disk has failed comes to an end: what was not reported durable was told
//! to nobody.

use std::sync::Arc;
use std::time::Duration;

use serde::de::DeserializeOwned;

use crate::environment::Levels;
use crate::storage::{self, DiskSpace, Version1Log};
use crate::transport::{Outbox, Wire};
use quorate::protocol::{ProcessId, Protocol, RecordOf};

mod assembly;
mod disks;
mod error;
mod log;
mod metrics;
mod node;
mod process;
mod readiness;
mod surroundings;
mod timers;
mod trace;
mod turns;
mod wakeups;

pub use assembly::{Assembly, Site};
pub use disks::{disks, disks_with_tls};
pub use error::Error;
pub use node::{Node, NodeSettings};
pub use process::{Given, Host, Log, Process};
pub use readiness::Readiness;
pub use timers::Timers;
pub(crate) use timers::draw;
pub use trace::Trace;

/// A part of a node that only a simulator looks at. It may change in any release.
#[doc(hidden)]
#[non_exhaustive]
#[expect(missing_debug_implementations, reason = "protocols have none")]
pub enum Inspection<'a, P: Protocol> {
    /// The process starts with these contents of its disk.
    Recovered(&'a P::Durable),
    /// This record is the next one on its way to the disk.
    Written(&'a RecordOf<P>),
    /// The process has learned that this many further records are durable.
    Durable(usize),
    /// The service adds its levels, and those of the process in this state.
    Levels(&'a P::State, &'a mut Levels),
}

/// A service that a node offers to clients, on top of its process.
pub trait Service<P: Protocol>: Send + 'static {
    /// A client's request.
    type Request: DeserializeOwned + Send + 'static;

    /// The process is about to start with this protocol.
    fn starts(&mut self, _protocol: &P) {}

    /// A client asks something, and is to be answered there. What the process is asked for it is collected.
    ///
    /// With TLS, the client may have any role. The service must
    /// [require](crate::transport::Caller::require) the role that the request needs.
    fn ask(&mut self, state: &P::State, client: &Arc<Outbox>, request: Self::Request);

    /// How the transport treats the protocol's messages. Asked once, after [`Service::starts`].
    fn wire(&self) -> Wire<P::Message> {
        Wire::default()
    }

    /// The message with which the process is stepped in place of one that has arrived. `None` loses it.
    fn screen(&mut self, message: P::Message) -> Option<P::Message> {
        Some(message)
    }

    /// A message has arrived for the process, which is stepped with it next.
    fn arrived(&mut self, _state: &P::State, _from: ProcessId, _message: &P::Message) {}

    /// Whether a message may wait a few milliseconds, to share a packet with the next one to the same
    /// peer. The order of messages stays the same. This suits messages for which no client waits.
    fn may_wait(&self, _message: &P::Message) -> bool {
        false
    }

    /// Takes the collected requests for the process, which then receives them one after the other. Called again until there are
    /// none.
    fn submit(&mut self, state: &P::State) -> Vec<P::Request>;

    /// The process tells something.
    fn tell(&mut self, output: P::Output);

    /// A turn is over.
    fn turned(&mut self, state: &P::State);

    /// A large record that sums up the log, and that the process is to write soon, with the contents of the disk behind it; or nothing. The node writes it
    /// in advance, while it goes on with other records, and then calls [`Service::prepared`]. It must not matter whether the records that the process
    /// writes meanwhile come before this one or behind it. Asked after each turn,
    /// unless an earlier one is replacing the log. A further record cancels one that the process has
    /// not written yet.
    fn prepare(&mut self, _state: &P::State) -> Option<(RecordOf<P>, P::Durable)> {
        None
    }

    /// The record that [`Service::prepare`] has returned is on the disk.
    fn prepared(&mut self) {}

    /// Whether the node should [shrink](storage::Blobs::shrink) its file once the records so far are
    /// durable. Asked after each iteration of the event loop.
    fn requests_shrink(&mut self, _state: &P::State) -> bool {
        false
    }

    /// The node's disk. The node postpones snapshots and checkpoints for which it lacks the space.
    /// The default has a reserve of 16 MiB. Asked once, at the start.
    fn disk_space(&self) -> DiskSpace {
        DiskSpace::default()
    }

    /// Whether the node can expect to serve a client now. See [`Readiness`].
    fn is_ready(&self, _state: &P::State) -> bool {
        true
    }

    /// Converts a log of record version 1 before the process starts.
    ///
    /// # Errors
    ///
    /// If the log cannot be decoded. The default refuses every such log.
    fn migrate(&self, log: Version1Log) -> Result<Vec<RecordOf<P>>, storage::Error> {
        Err(log.refusal())
    }

    /// The node was told to stop. Returns whether the service is ready to. The node asks in each turn, and stops after a second at the latest.
    fn leave(&mut self, state: &P::State) -> bool;

    /// How long a timer runs that is set now. With chance, where the protocol wants it.
    fn duration(&mut self, timer: &P::Timer) -> Duration;

    /// Like [`Service::duration`], for timers whose length depends on the state after the step.
    fn duration_in(&mut self, _state: &P::State, timer: &P::Timer) -> Duration {
        self.duration(timer)
    }

    #[doc(hidden)]
    #[inline]
    fn inspect(&mut self, _inspection: Inspection<'_, P>) {}
}
