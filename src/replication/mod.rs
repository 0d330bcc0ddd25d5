//! Replicated objects, with guarantees from linearizability to eventual consistency.
//!
//! - [`quorum`]: registers that are read and written at quorums. The ABD variant (Attiya, Bar-Noy
//!   and Dolev) is linearizable, and the last-writer-wins variant is not.
//! - [`primary_backup`]: registers at a fixed primary, with zero or more backups.
//! - [`log_based`]: registers on a replicated log. Only this protocol needs consensus.
//! - [`operation_based`]: causal memory and operation-based CRDTs. Every replica applies each
//!   operation once, in causal order.
//! - [`state_based`]: state-based CRDTs, whose replicas converge by merging.
//! - [`t_connected`]: registers that are always available, and linearizable while all messages
//!   arrive in time.
//!
//! All protocols accept the same [`Request`]s at any process, and respond with the same
//! [`Output`]s. They therefore share one client model and one history checker.

use core::fmt::{self, Debug};
use core::num::NonZeroU16;

use serde::{Deserialize, Serialize};

use crate::protocol::ProcessId;

mod behind;
mod clock;
mod durable;
pub mod log_based;
mod number_limit;
pub mod operation_based;
pub mod primary_backup;
pub mod quorum;
mod repeatable;
pub mod state_based;
pub mod t_connected;

pub use behind::Behind;
pub use clock::{Tag, Tagged, VectorClock};
pub use durable::{Durable, Record};
pub use number_limit::NumberLimit;
pub use repeatable::{Origin, Repeatable};

/// A request id, which matches a response to its request. At each process, tickets must increase
/// from one request to the next, even across crashes.
pub type Ticket = u64;

/// A request to a replicated object. The response is an [`Output`] with the same ticket, from the
/// same process.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Request<K, W> {
    /// The request's ticket.
    pub ticket: Ticket,
    /// The object's name.
    pub key: K,
    /// A read or a write.
    pub operation: Operation<W>,
}

/// An operation on a replicated object.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Operation<W> {
    /// Changes the object. Most objects respond with [`Response::Written`]. A write-once register
    /// responds with its stored value.
    Write(W),
    /// Returns the object's value. The response is [`Response::Value`].
    Read,
}

/// A write to a set.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum SetWrite<E> {
    /// Adds an element.
    Add(E),
    /// Removes an element.
    Remove(E),
}

/// The response to a request.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Output<T> {
    /// The request's ticket.
    pub ticket: Ticket,
    /// The response.
    pub response: Response<T>,
}

/// The response of a replicated object.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Response<T> {
    /// The write has taken effect.
    Written,
    /// The object's value.
    Value(T),
}

impl<T> Response<T> {
    /// The object's value, if the response has one.
    pub fn value(self) -> Option<T> {
        match self {
            Self::Written => None,
            Self::Value(value) => Some(value),
        }
    }
}

fn others(processes: NonZeroU16, me: ProcessId) -> impl Iterator<Item = ProcessId> {
    let all = (0..processes.get()).map(ProcessId);
    all.filter(move |process| *process != me)
}

impl<K: Debug, W: Debug> Debug for Request<K, W> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { ticket, key, .. } = self;
        match &self.operation {
            Operation::Write(write) => write!(f, "Write({key:?} = {write:?}, request {ticket})"),
            Operation::Read => write!(f, "Read({key:?}, request {ticket})"),
        }
    }
}

impl<T: Debug> Debug for Output<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ticket = self.ticket;
        match &self.response {
            Response::Written => write!(f, "Written(request {ticket})"),
            Response::Value(value) => write!(f, "Value({value:?}, request {ticket})"),
        }
    }
}
