//! Clients for any protocol, with linearizability and responses.
//!
//! [`ProtocolModel::with_clients`](crate::ProtocolModel::with_clients) begins such a model, and
//! [`ClientModel`] has an example. Each process is one actor, which also keeps the requests that it
//! has not answered, as a node of a `Deployment` does. One further actor stands for all clients.

use std::fmt::Debug;
use std::hash::Hash;

use quorate::protocol::{ProcessId, Protocol};
use quorate::replication::Ticket;

mod calls;
#[doc(hidden)]
pub mod linearizability;
mod member;
mod model;
mod remote;
mod site;

pub use calls::{Call, Calls};
pub use member::{Member, State};
pub use model::{ClientModel, responses};
pub use remote::Remote;
// These are public for the replicated objects of `quorate-models`, and may change in any release.
#[doc(hidden)]
pub use {
    member::{Completion, Invocation, Message, Request, Storage},
    site::{Site, SiteState},
};

/// A value in a message or a state.
#[doc(hidden)]
pub trait Value: Clone + Debug + Hash + Ord + Send + Sync + 'static {}

impl<T: Clone + Debug + Hash + Ord + Send + Sync + 'static> Value for T {}

/// Operations, each with the process that gets it.
#[doc(hidden)]
pub type Sent<C> = Vec<(ProcessId, Invocation<<C as Clients>::Operation>)>;

/// How an output concerns a pending operation.
#[doc(hidden)]
#[derive(Debug)]
pub enum Answer<R> {
    Unrelated,
    /// The operation ends without a response.
    Refused,
    Reply(R),
}

/// The kind of clients that a model has. Only Quorate implements this trait, whose items may change
/// in any release.
pub trait Clients: Clone + Send + Sync + 'static {
    /// The protocol that serves them.
    type Protocol: Protocol<State: Send + Sync, Durable: Send + Sync>
        + Clone
        + Send
        + Sync
        + 'static;
    #[doc(hidden)]
    type Operation: Value;
    #[doc(hidden)]
    type Reply: Value;
    /// The state of the clients' actor. It survives a crash.
    #[doc(hidden)]
    type Progress: Value;
    /// A message to the clients' actor that no process has sent.
    #[doc(hidden)]
    type Signal: Value;

    /// Whether each client runs beside one process. All its operations can then be in flight from
    /// the start, and the process takes each of them once, when the earlier ones have returned.
    #[doc(hidden)]
    const ARE_LOCAL: bool;

    /// A process numbers its pending operations by their tickets.
    #[doc(hidden)]
    fn request(
        &self,
        ticket: Ticket,
        operation: &Self::Operation,
    ) -> <Self::Protocol as Protocol>::Request;

    #[doc(hidden)]
    fn answer(
        &self,
        ticket: Ticket,
        invocation: &Invocation<Self::Operation>,
        output: &<Self::Protocol as Protocol>::Output,
    ) -> Answer<Self::Reply>;

    /// The first state of the clients' actor, and what it sends.
    #[doc(hidden)]
    fn begin(&self) -> (Self::Progress, Sent<Self>);

    #[doc(hidden)]
    fn on_signal(&self, progress: &mut Self::Progress, signal: &Self::Signal) -> Sent<Self>;

    #[doc(hidden)]
    fn on_completion(&self, _: &mut Self::Progress, _: &Completion<Self::Reply>) -> Sent<Self> {
        Vec::new()
    }

    /// Whether a request may take a process from the first state to the second. If not, it waits.
    #[doc(hidden)]
    fn may_step(
        &self,
        _: &<Self::Protocol as Protocol>::State,
        _: &<Self::Protocol as Protocol>::State,
    ) -> bool {
        true
    }

    /// Whether the network always loses this message.
    #[doc(hidden)]
    fn is_lost(&self, _: &<Self::Protocol as Protocol>::Message) -> bool {
        false
    }

    /// Lets a planted bug change the disk that a process restarts from.
    #[doc(hidden)]
    fn recover(&self, _: ProcessId, _: &mut <Self::Protocol as Protocol>::Durable) {}
}
