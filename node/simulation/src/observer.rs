//! Lets the checks see a node's state, without changing its behaviour.

use std::sync::Arc;
use std::time::Duration;

use quorate::protocol::{DiskState, ProcessId, Protocol, RecordOf, ValueChecks};
use quorate_node::runtime::{Inspection, Service};
use quorate_node::storage::{self, DiskSpace, Version1Log};
use quorate_node::transport::{Outbox, Wire};

use crate::durability::Records;

pub(crate) trait Observer<P: Protocol>: Send + 'static {
    /// Called after each iteration of the event loop. The state may not be durable yet.
    fn on_state(&mut self, _state: &P::State) {}
    fn on_message(&mut self, _from: ProcessId, _message: &P::Message) {}
    fn on_output(&mut self, _output: &P::Output) {}
    /// Called when the harness reads the node's levels.
    fn on_inspection(&mut self, _state: &P::State) {}
}

impl<P: Protocol> Observer<P> for () {}

/// A service, its observer, and the records of its process.
pub(crate) struct Observed<S, O, D: DiskState>(pub(crate) S, pub(crate) O, pub(crate) Records<D>);

#[deny(clippy::missing_trait_methods)]
impl<P: Protocol, S: Service<P>, O: Observer<P>> Service<P> for Observed<S, O, P::Durable> {
    type Request = S::Request;

    fn was_busy(&mut self, time: Duration) {
        self.0.was_busy(time);
    }

    fn has_work(&self) -> bool {
        self.0.has_work()
    }

    fn turned(&mut self, state: &P::State) {
        self.1.on_state(state);
        self.0.turned(state);
    }

    fn arrived(&mut self, state: &P::State, from: ProcessId, message: &P::Message) {
        self.1.on_message(from, message);
        self.0.arrived(state, from, message);
    }

    fn tell(&mut self, output: P::Output) {
        self.1.on_output(&output);
        self.0.tell(output);
    }

    fn inspect(&mut self, inspection: Inspection<'_, P>) {
        match inspection {
            Inspection::Recovered(durable) => self.2.on_recovered(durable),
            Inspection::Written(record) => self.2.on_written(record),
            Inspection::Durable(count) => self.2.on_durable(count),
            Inspection::Levels(state, _) => self.1.on_inspection(state),
            _ => {}
        }
        self.0.inspect(inspection);
    }

    fn starts(&mut self, protocol: &P) {
        self.0.starts(protocol);
    }

    fn ask(&mut self, state: &P::State, client: &Arc<Outbox>, request: S::Request) {
        self.0.ask(state, client, request);
    }

    fn value_checks(&self) -> Option<ValueChecks<P>> {
        self.0.value_checks()
    }

    fn wire(&self) -> Wire<P::Message> {
        self.0.wire()
    }

    fn screen(&mut self, message: P::Message) -> Option<P::Message> {
        self.0.screen(message)
    }

    fn may_wait(&self, message: &P::Message) -> bool {
        self.0.may_wait(message)
    }

    fn submit(&mut self, state: &P::State) -> Vec<P::Request> {
        self.0.submit(state)
    }

    fn prepare(&mut self, state: &P::State) -> Option<(RecordOf<P>, P::Durable)> {
        self.0.prepare(state)
    }

    fn prepared(&mut self) {
        self.0.prepared();
    }

    fn requests_shrink(&mut self, state: &P::State) -> bool {
        self.0.requests_shrink(state)
    }

    fn disk_space(&self) -> DiskSpace {
        self.0.disk_space()
    }

    fn is_ready(&self, state: &P::State) -> bool {
        self.0.is_ready(state)
    }

    fn migrate(&self, log: Version1Log) -> Result<Vec<RecordOf<P>>, storage::Error> {
        self.0.migrate(log)
    }

    fn leaves_within(&self) -> Duration {
        self.0.leaves_within()
    }

    fn leave(&mut self, state: &P::State) -> bool {
        self.0.leave(state)
    }

    fn duration(&mut self, state: &P::State, timer: &P::Timer) -> Duration {
        self.0.duration(state, timer)
    }
}
