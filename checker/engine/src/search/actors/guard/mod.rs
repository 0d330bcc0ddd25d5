//! The *guard*: a model that wraps an `ActorModel`, and makes its timeouts accurate.
//!
//! Some protocols are safe only if a timeout proves a failure. The guard removes the other
//! timeouts, and counts the faults. It has no reduction unless the user asks for one.

use std::sync::Arc;

use derive_where::derive_where;
use itertools::Itertools;
use stateright::actor::{Actor, Id};

use super::model::{IsDue, OnValue, Running};

mod assumptions;
mod model;
mod state;

pub use model::{Guarded, GuardedAction};
pub use state::GuardedState;

/// The default of [`Guard::copies`].
const COPIES_MAX: usize = 4;

/// The assumptions of `ModelCheck::guarded`, whose documentation describes them.
#[derive_where(Clone, Debug)]
#[must_use = "pass it to `ModelCheck::guarded`"]
pub struct Guard<A: Actor> {
    #[derive_where(skip(Debug))]
    due: Vec<IsDue<A>>,
    #[derive_where(skip(Debug))]
    early: Vec<(&'static str, OnValue<A::Timer>)>,
    faults: Faults,
}

/// The part of a [`Guard`] that does not depend on the actors' types.
#[derive(Clone, Debug, Default)]
struct Faults {
    processes: usize,
    crashes: Option<usize>,
    losses: Option<usize>,
    stays_down: bool,
    partition: Partition,
    repeats_requests: bool,
    copies_max: usize,
    merges_equal_messages: bool,
    erases_crashed_states: bool,
}

#[derive(Clone, Debug, Default, PartialEq)]
enum Partition {
    #[default]
    Never,
    AtAnyTime,
    FromStart(Vec<Id>),
}

impl<A: Actor> Guard<A> {
    /// The actors with an id below `processes` are the protocol's processes. Every other id belongs
    /// to a client, which need not be an actor.
    pub fn new(processes: usize) -> Self {
        let faults = Faults {
            processes,
            copies_max: COPIES_MAX,
            ..Faults::default()
        };
        Self {
            due: Vec::new(),
            early: Vec::new(),
            faults,
        }
    }

    /// Lets a timer fire only if `is_due(reachable, owner, timer)` is true. `reachable` has the
    /// running processes on the owner's side of a partition, the owner included. For a perfect
    /// failure detector, return false if the suspect is among them. Calls are cumulative.
    pub fn due(
        mut self,
        is_due: impl Fn(&Running<'_, A>, Id, &A::Timer) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.due.push(Arc::new(is_due));
        self
    }

    /// Lets these timers fire while messages are in flight. `name` labels them in reports.
    pub fn early(
        mut self,
        name: &'static str,
        is_early: impl Fn(&A::Timer) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.early.push((name, Arc::new(is_early)));
        self
    }

    /// Sets the number of crashes in a run. The default is the model's `max_crashes`, which also
    /// limits how many processes are down at once.
    pub fn crashes(mut self, count: usize) -> Self {
        self.faults.crashes = Some(count);
        self
    }

    /// Keeps each crashed process down forever. By default, it eventually recovers.
    pub fn without_recovery(mut self) -> Self {
        self.faults.stays_down = true;
        self
    }

    /// Sets the number of messages that the network may lose, besides those of a crashed sender.
    /// The default is 1 if the model's network is lossy, and otherwise 0.
    pub fn losses(mut self, count: usize) -> Self {
        self.faults.losses = Some(count);
        self
    }

    /// Lets the processes split into any two groups, at any moment and permanently. Panics if the
    /// guard already has a partition.
    #[track_caller]
    pub fn partition(self) -> Self {
        self.with_partition(Partition::AtAnyTime)
    }

    /// Separates these processes from the others, from the start and permanently. Panics if one of
    /// them is a client, or if the guard already has a partition.
    #[track_caller]
    pub fn partitioned(self, group: impl IntoIterator<Item = impl Into<Id>>) -> Self {
        let group = group.into_iter().map(Into::into).collect_vec();
        let are_processes = group.iter().all(|id| *id < self.faults.processes.into());
        assert!(are_processes, "{group:?} are not all processes");
        self.with_partition(Partition::FromStart(group))
    }

    #[track_caller]
    fn with_partition(mut self, partition: Partition) -> Self {
        assert!(
            self.faults.partition == Partition::Never,
            "a guard has only one partition, so call `partition` or `partitioned` only once"
        );
        self.faults.partition = partition;
        self
    }

    /// Lets each message of a client arrive any number of times, or never, even if the client is an
    /// actor. Use it if a process ignores a request in order to postpone it.
    pub fn repeat_requests(mut self) -> Self {
        self.faults.repeats_requests = true;
        self
    }

    /// Sets how many equal messages may be in flight at once. The default is 4. If a run exceeds
    /// this cap, only an example or a counterexample decides a property.
    pub fn copies(mut self, count: usize) -> Self {
        self.faults.copies_max = count;
        self
    }

    /// Counts equal messages in flight as one. **This hides a bug that needs both**, such as a vote
    /// that is counted twice. Use it if retransmissions to a crashed process exceed every
    /// [cap](Self::copies).
    pub fn merge_equal_messages(mut self) -> Self {
        self.faults.merges_equal_messages = true;
        self
    }

    /// Resets a crashed process to its initial state, which saves states. **A property then cannot
    /// see what the process had decided before its crash**, unless the history has that.
    pub fn erase_crashed_states(mut self) -> Self {
        self.faults.erases_crashed_states = true;
        self
    }
}
