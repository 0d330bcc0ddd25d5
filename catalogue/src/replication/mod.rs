//! Models of replicated objects. The models check consistency, availability and convergence.
//!
//! * [`object`] defines the kinds of objects, and [`workload`] the operations of clients.
//! * [`clients`] runs a workload and records its history.
//! * [`promise`] defines the guarantees, and [`claims`] turns each into a property.
//! * [`atlas`] tabulates which guarantees each object provides in each environment.
//! * [`cap`] covers partitions, and [`delays`] covers latency.
//! * [`quorum`], [`primary_backup`], [`log_based`], [`operation_based`], [`state_based`],
//!   [`t_connected`] and `write_once` are the models.

use std::collections::BTreeMap;

use quorate::protocol::{DiskState, ProcessId, Protocol};
use quorate::replication::{Output, Request, Ticket};
use quorate_checker::shown::Fact;
use quorate_system::{Application, Envelope, Knowledge, System, SystemState};

use self::object::Object;

pub mod atlas;
mod atlas_table;
pub mod cap;
pub mod claims;
pub mod clients;
pub(crate) mod cut;
pub mod delays;
pub mod entry;
mod interface;
pub mod log_based;
pub mod object;
pub mod operation_based;
mod presented;
pub mod primary_backup;
pub mod promise;
pub mod protocols;
pub mod quorum;
pub mod scenario;
pub mod state_based;
pub mod t_connected;
pub mod workload;
pub(crate) mod write_once;

/// The name of an object.
pub type Key = char;
/// A written value. Each write has a distinct value.
pub type Value = u8;

/// Identifies a rule for discarding obsolete messages. Under this rule, a message is obsolete once
/// the client request that caused it has finished.
pub(crate) const BY_REQUEST: usize = 0;
/// Identifies the rule that discards a message once its data has been replicated. Only models
/// without crashes use this rule, because a crash can make the message useful again.
pub(crate) const BY_COPIES: usize = 1;

/// A replication protocol, with the hooks that its model needs.
pub trait Replicated<O: Object>:
    Protocol<
        Request = Request<Key, O::Write>,
        Output = Output<O::Value>,
        State: Send + Sync,
        Message: Send + Sync,
        Timer: Send + Sync,
        Durable: DiskState<Record: Send + Sync> + Send + Sync,
    > + Sized
    + Send
    + Sync
    + 'static
{
    /// The object values that a running replica stores. Objects with their initial value are
    /// omitted. Returns `None` if `process` is not a replica.
    fn copy(&self, process: ProcessId, state: &Self::State) -> Option<BTreeMap<Key, O::Value>>;

    /// Whether a running process has received this request and has not yet responded.
    fn is_pending(state: &Self::State, ticket: Ticket) -> bool;

    /// Identifies the client request that a message belongs to, if any. Returns the process that
    /// received the request from the client, and the request's id.
    fn request_of(envelope: &Envelope<Self::Message>) -> Option<(ProcessId, Ticket)>;

    /// Whether the sender's state allows the message to be discarded as obsolete. `rule` selects
    /// the reason for discarding: the client request has finished (`BY_REQUEST`), or the data has
    /// been replicated (`BY_COPIES`). See [`Application::is_past_for_sender`].
    fn is_past_for_sender(
        rule: usize,
        envelope: &Envelope<Self::Message>,
        sender: Knowledge<'_, Self>,
    ) -> bool;

    /// Whether the receiver's state allows the message to be discarded as obsolete. `rule` selects
    /// the reason for discarding: `BY_REQUEST` or `BY_COPIES`. See
    /// [`Application::is_past_for_receiver`].
    fn is_past_for_receiver(
        rule: usize,
        envelope: &Envelope<Self::Message>,
        receiver: Knowledge<'_, Self>,
    ) -> bool;

    /// Describes a running process as labelled values, which the Explorer displays. See
    /// [`Application::facts`].
    fn facts(&self, me: ProcessId, state: &Self::State, durable: &Self::Durable) -> Vec<Fact>;

    /// The term of the election that this timer would start, if any.
    fn campaign(_me: ProcessId, _state: &Self::State, _timer: &Self::Timer) -> Option<u64> {
        None
    }

    /// Whether the message carries a write to a replica.
    fn is_update(_message: &Self::Message) -> bool {
        false
    }

    /// Whether the timer starts a hinted handoff.
    fn is_handoff(_timer: &Self::Timer) -> bool {
        false
    }

    /// Whether the processes are ready to serve requests.
    fn are_ready(_states: &[&Self::State]) -> bool {
        true
    }

    /// Maps a state to its canonical form in the [`Quotient`](quorate_checker::quotient::Quotient).
    /// Override this if the protocol's counters grow without bound during a permanent partition.
    fn canonical<A: Application<Self>>(
        _system: &System<Self, A>,
        state: &SystemState<Self, A>,
    ) -> SystemState<Self, A> {
        state.clone()
    }
}
