//! Replicated objects in an environment: the consistency models that the histories of their clients satisfy, whether they stay
//! available, and whether their copies become equal.
//!
//! * [`object`] is the kinds of objects, [`workload`] what clients do with them, [`clients`] the application that does it, and the history that it observes.
//! * [`promise`] is what can be promised of a replicated object, and [`claims`] claims all of it: some are kept, and the others
//!   have a shortest run against them.
//! * [`atlas`] is the table of all that; [`cap`] what a cut costs whom, and [`delays`] what a connected network costs.
//! * [`quorum`], [`primary_backup`], [`log_based`], [`operation_based`], [`state_based`], [`t_connected`] and [`write_once`] are the
//!   models.

use std::collections::BTreeMap;

use quorate::protocol::{DiskState, ProcessId, Protocol};
use quorate::replication::{Output, Request, Ticket};
use quorate_checker::shown::Fact;

use self::object::Object;
use crate::system::{Application, Envelope, Knowledge, System, SystemState};

pub mod atlas;
mod atlas_table;
pub mod cap;
pub mod claims;
pub mod clients;
pub mod cut;
pub mod delays;
pub mod entry;
mod interface;
pub mod log_based;
pub mod object;
pub mod operation_based;
mod presented;
pub mod primary_backup;
pub mod promise;
mod protocols;
pub mod quorum;
pub mod scenario;
pub mod state_based;
pub mod t_connected;
pub mod workload;
pub mod write_once;

/// The name of an object.
pub type Key = char;
/// A value that is written. No two writes have the same.
pub type Value = u8;

/// The rule by which messages are spent whose request is past.
pub const BY_REQUEST: usize = 0;
/// The rule by which messages are spent that tell of copies what is known. It is used without crashes only: after one, it may be
/// unknown again.
pub const BY_COPIES: usize = 1;

/// A protocol of replicated objects, and what its model needs to know of it.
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
    /// The objects as a process that is up holds them, without those that are as they were at first; `None` if it holds no copy.
    fn copy(&self, process: ProcessId, state: &Self::State) -> Option<BTreeMap<Key, O::Value>>;

    /// Whether a process that is up knows of a request of its client, and has not responded.
    fn is_pending(state: &Self::State, ticket: Ticket) -> bool;

    /// The request that a message is about: the process that took it, and its ticket. `None` if it is about none.
    fn request_of(envelope: &Envelope<Self::Message>) -> Option<(ProcessId, Ticket)>;

    /// The condition on its sender for a message to be spent, by one of the rules [`BY_REQUEST`] and [`BY_COPIES`]: see
    /// [`Application::is_past_for_sender`].
    fn is_past_for_sender(
        rule: usize,
        envelope: &Envelope<Self::Message>,
        sender: Knowledge<'_, Self>,
    ) -> bool;

    /// The condition on its receiver for a message to be spent: see
    /// [`Application::is_past_for_receiver`].
    fn is_past_for_receiver(
        rule: usize,
        envelope: &Envelope<Self::Message>,
        receiver: Knowledge<'_, Self>,
    ) -> bool;

    /// The facts of a process that is up: see [`Application::facts`].
    fn facts(&self, me: ProcessId, state: &Self::State, durable: &Self::Durable) -> Vec<Fact>;

    /// The term in which its process would campaign when this timer fires; `None` if it does not campaign then.
    fn campaign(_me: ProcessId, _state: &Self::State, _timer: &Self::Timer) -> Option<u64> {
        None
    }

    /// Whether a message brings a write to a replica: the predicate `update` of `features.txt`.
    fn is_update(_message: &Self::Message) -> bool {
        false
    }

    /// Whether a timer begins a hinted handoff: the predicate `handoff`.
    fn is_handoff(_timer: &Self::Timer) -> bool {
        false
    }

    /// Whether processes have come so far that they would answer.
    fn are_ready(_states: &[&Self::State]) -> bool {
        true
    }

    /// The same state in other words, where a cut stays and processes count without end meanwhile: see
    /// [`Quotient`](quorate_checker::quotient::Quotient).
    fn canonical<A: Application<Self>>(
        _system: &System<Self, A>,
        state: &SystemState<Self, A>,
    ) -> SystemState<Self, A> {
        state.clone()
    }
}
