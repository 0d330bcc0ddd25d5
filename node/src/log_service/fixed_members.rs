//! The service of a Multi-Paxos cluster, whose members are fixed.

use std::sync::Arc;
use std::time::Duration;

use quorate::multi_paxos::{Durable, Message, MultiPaxos, Output, State};
use quorate::protocol::{ProcessId, Protocol, RecordOf, ValueChecks};
use quorate::replicated_log::{Request, Timer};

use super::{Log, LogService, Machine, OperationOf};
use crate::runtime::{Inspection, Service};
use crate::storage::{self, DiskSpace, Version1Log};
use crate::transport::{self, Caller, Outbox, Wire};

#[derive(Debug)]
pub(crate) struct FixedMembers<M: Machine>(pub(crate) LogService<M>);

#[deny(clippy::missing_trait_methods)]
impl<M: Machine> Service<MultiPaxos<M>> for FixedMembers<M> {
    type Request = transport::Request<OperationOf<M::Values>>;

    fn starts(&mut self, protocol: &MultiPaxos<M>) {
        self.0.on_start(protocol.processes());
    }

    fn value_checks(&self) -> Option<ValueChecks<MultiPaxos<M>>> {
        None
    }

    fn wire(&self) -> Wire<Message<M>> {
        self.0.wire::<State<M>>()
    }

    fn screen(&mut self, message: Message<M>) -> Option<Message<M>> {
        self.0.screen::<State<M>>(message)
    }

    fn ask(&mut self, state: &State<M>, client: &Arc<Outbox>, request: Self::Request) {
        let caller = Caller::new(client, request.number);
        self.0.ask(state, caller, request.query);
    }

    fn arrived(&mut self, state: &State<M>, from: ProcessId, message: &Message<M>) {
        self.0.arrived(state, from, message);
    }

    fn may_wait(&self, message: &Message<M>) -> bool {
        State::is_commit_notice(message)
    }

    fn submit(&mut self, state: &State<M>) -> Vec<Request<M>> {
        self.0.submit(state)
    }

    fn tell(&mut self, output: Output<M>) {
        self.0.on_output(output.into());
    }

    fn was_busy(&mut self, time: Duration) {
        self.0.was_busy(time);
    }

    fn turned(&mut self, state: &State<M>) {
        self.0.turned(state);
    }

    fn prepare(&mut self, state: &State<M>) -> Option<(RecordOf<MultiPaxos<M>>, Durable<M>)> {
        self.0.prepare(state)
    }

    fn prepared(&mut self) {
        self.0.prepared();
    }

    fn requests_shrink(&mut self, state: &State<M>) -> bool {
        self.0.requests_shrink(state)
    }

    fn disk_space(&self) -> DiskSpace {
        self.0.disk_space()
    }

    fn is_ready(&self, state: &State<M>) -> bool {
        self.0.is_ready(state)
    }

    fn migrate(&self, log: Version1Log) -> Result<Vec<RecordOf<MultiPaxos<M>>>, storage::Error> {
        State::migrate(log)
    }

    fn leave(&mut self, state: &State<M>) -> bool {
        self.0.leave(state)
    }

    fn leaves_within(&self) -> Duration {
        self.0.leaves_within()
    }

    fn inspect(&mut self, inspection: Inspection<'_, MultiPaxos<M>>) {
        if let Inspection::Levels(state, levels) = inspection {
            self.0.add_levels(state, levels);
        }
    }

    fn duration(&mut self, timer: &Timer) -> Duration {
        self.0.duration(timer)
    }

    fn duration_in(&mut self, state: &State<M>, timer: &Timer) -> Duration {
        self.0.duration_in(state, timer)
    }
}
