//! Optional faults, beyond crashes and an unreliable network.

use std::fmt::Debug;
use std::hash::Hash;

use clap::Args;
use quorate::protocol::Protocol;
use quorate_checker::CheckableActor;
use serde::Serialize;

use crate::Check;
pub use crate::adapter::disk::LostWrites;
// These are public for copies of the service, and may change in any release.
#[doc(hidden)]
pub use crate::adapter::disk::{Disk, buffered};
use crate::adapter::{MessageOf, Node, disk};

/// The flags that add faults.
#[derive(Args, Clone, Copy, Debug, Serialize)]
#[non_exhaustive]
pub struct Faults {
    /// Let a crash lose the writes that are not synced yet
    #[arg(long, value_name = "WHICH", num_args = 0..=1, default_missing_value = "all")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lost_writes: Option<LostWrites>,
    /// After stabilisation, this server keeps sending, but receives nothing; servers count from 1
    #[arg(long, value_name = "SERVER", value_parser = clap::value_parser!(u8).range(1..))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deaf: Option<u8>,
}

impl Faults {
    /// Adds the faults to `check`.
    ///
    /// # Panics
    ///
    /// If the model lacks the deaf server.
    pub fn add_to<P, H>(self, mut check: Check<P, H>) -> Check<P, H>
    where
        P: Protocol + Clone,
        Node<P>:
            CheckableActor<State = P::State, Msg = MessageOf<P>, Timer = P::Timer, Random = ()>,
        disk::Disk<P>: Send + Sync + 'static,
        H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
    {
        if let Some(lost) = self.lost_writes {
            check = lost.add_to(check);
        }
        match self.deaf {
            Some(server) => check.deaf(usize::from(server) - 1),
            None => check,
        }
    }
}

impl LostWrites {
    /// Lets a crash in `check` lose these writes, if they are not synced yet. A property still sees
    /// a process's earlier state until the process restarts.
    pub fn add_to<P, H>(self, check: Check<P, H>) -> Check<P, H>
    where
        P: Protocol + Clone,
        Node<P>:
            CheckableActor<State = P::State, Msg = MessageOf<P>, Timer = P::Timer, Random = ()>,
        disk::Disk<P>: Send + Sync + 'static,
        H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
    {
        check.wrapped(move |node, own, state, action, out| {
            disk::buffered((node, self), own, state, action, out);
        })
    }
}
