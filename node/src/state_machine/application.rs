//! Tells the user's program who leads, and warns it of slow steps.

use std::time::Duration;

use derive_where::derive_where;
use quorate::protocol::ProcessId;
use quorate::raft::{StateMachine, Term};

use crate::log_service::{Extras, View};
use crate::runtime::SlowSteps;
use crate::schema::Schema;

/// A node's view of who leads. It may be outdated, so two nodes can both believe that they lead, but
/// never in the same term.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
#[non_exhaustive]
pub struct Leadership {
    /// The leader, if the node knows one.
    pub leader: Option<ProcessId>,
    /// The node's term, or its ballot with Multi-Paxos.
    pub term: Term,
}

/// Passes on a change of the leadership. It runs on the event loop, so it must not block.
pub(super) type Publish = Box<dyn Fn(Leadership) + Send>;

/// Connects a node's service to the user's program.
#[derive_where(Debug)]
pub(super) struct Application {
    schema: Schema,
    election: Duration,
    slow_steps: SlowSteps,
    /// Its first call also tells the program that the node has recovered its state.
    #[derive_where(skip)]
    publish: Publish,
    published: Option<Leadership>,
}

impl Application {
    pub(super) fn new(schema: Schema, election: Duration, publish: Publish) -> Self {
        Self {
            schema,
            election,
            slow_steps: SlowSteps::default(),
            publish,
            published: None,
        }
    }
}

impl<M: StateMachine> Extras<M> for Application {
    fn turned(&mut self, state: &View<'_, M>) {
        let current = Leadership {
            leader: state.leader,
            term: state.epoch,
        };
        if self.published != Some(current) {
            self.published = Some(current);
            (self.publish)(current);
        }
    }

    fn was_busy(&mut self, time: Duration) {
        self.slow_steps
            .note(time, self.election, "Cluster::election_timeout");
    }

    fn schema(&self) -> Option<Schema> {
        Some(self.schema.clone())
    }
}

/// A node that has stopped leads nothing.
impl Drop for Application {
    fn drop(&mut self) {
        if let Some(last) = self.published
            && last.leader.is_some()
        {
            (self.publish)(Leadership {
                leader: None,
                ..last
            });
        }
    }
}
