//! Actor models of replicated objects, which check consistency, availability and convergence.
//!
//! Begin with `model`, which states what all of them assume and claim. Each of the modules
//! [`primary_backup`], [`t_connected`], [`quorum`], [`log_based`], `write_once`,
//! [`operation_based`] and [`state_based`] adds one protocol. Its `instances.rs` says which
//! guarantees that protocol keeps.
//!
//! * [`workload`] defines the clients' operations, and [`promise`] the guarantees.
//! * `site` has the clients, and `history` what they observe.
//! * [`atlas`] tabulates the guarantees, and [`cap`] shows what a partition costs.

use std::collections::BTreeMap;

use quorate::protocol::{DiskState, ProcessId, Protocol};
use quorate::replicated_log::Term;
use quorate::replication::Ticket;
use quorate_checker::shown::Fact;

use self::objects::{ClientOutput, ClientRequest, Objects, Reply};

mod accurate;
pub mod atlas;
mod atlas_table;
pub mod cap;
pub mod delays;
mod explanations;
pub mod family;
pub(crate) mod history;
pub mod log_based;
pub(crate) mod model;
pub mod objects;
pub mod operation_based;
pub mod primary_backup;
pub mod promise;
pub mod protocols;
pub mod quorum;
pub mod scenario;
pub(crate) mod site;
pub mod state_based;
pub mod t_connected;
mod types;
pub(crate) mod view;
pub mod workload;
pub(crate) mod write_once;

// The comparison with TLC reads the model's states.
#[doc(hidden)]
pub use {
    history::History,
    site::{Invocation, Message, State, Storage},
};

/// The name of an object.
pub type Key = char;
/// A written value. Each write has a distinct value.
pub type Value = u8;

/// The values that a replica holds. Objects with their initial value are omitted.
pub type Copies = BTreeMap<Key, Reply>;

/// A protocol that replicates objects, with what its model needs to know about it.
pub trait Replicated:
    Protocol<
        State: Send + Sync,
        Durable: DiskState<Record: Send + Sync> + Send + Sync,
        Request: ClientRequest,
        Output: ClientOutput,
    > + Clone
    + Send
    + Sync
    + 'static
{
    /// The data type of the objects.
    const OBJECTS: Objects;

    /// What `process` holds, or `None` if it is not a replica.
    fn copies(&self, process: ProcessId, state: &Self::State) -> Option<Copies>;

    /// Describes a running process for the Explorer.
    fn facts(&self, process: ProcessId, state: &Self::State) -> Vec<Fact>;

    /// Says why these replicas hold different values, if their states show the cause.
    fn why_different(_replicas: &[&Self::State]) -> Option<&'static str> {
        None
    }

    /// The highest term or ballot that a process has begun, or 0 if the protocol has no elections.
    fn round(_state: &Self::State) -> u64 {
        0
    }

    /// The length of a process's log, or 0 if the protocol has no log.
    fn entries(_state: &Self::State) -> u64 {
        0
    }

    /// The ticket of the receiver's request, if this message only responds to that request. The
    /// search discards such a message once the request has ended. It also verifies this hint.
    fn request_answered_by(_message: &Self::Message) -> Option<Ticket> {
        None
    }

    /// Whether a process will ignore this message from now on, even after a restart. The search
    /// then discards the message. It also verifies this hint.
    fn is_spent(_state: &Self::State, _message: &Self::Message) -> bool {
        false
    }

    /// Whether a protocol with elections starts this timer only at stabilisation. Heartbeats and
    /// retransmissions would multiply its states.
    fn is_postponed(_timer: &Self::Timer) -> bool {
        false
    }

    /// The timeouts with which process 0 becomes the leader, if the protocol needs one.
    fn election() -> Vec<Self::Timer> {
        Vec::new()
    }

    /// How to replace each term, if the terms of a minority grow forever during a partition.
    const TERMS: Option<Renumbering<Self>> = None;
}

/// Gives a term its new number.
pub type NewTerm<'a> = &'a mut dyn FnMut(Term) -> Term;

/// Functions that replace each term in a protocol's values.
#[derive(Debug)]
pub struct Renumbering<P: Protocol> {
    /// Visits the current term first.
    pub state: fn(&mut P::State, NewTerm<'_>),
    /// Visits the terms of the sender and of the entries.
    pub message: fn(&mut P::Message, NewTerm<'_>),
}
