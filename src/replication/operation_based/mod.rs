//! Operation-based replication: every replica applies each write exactly once, in causal order.
//!
//! *Sources.* M. Ahamad, G. Neiger, J. Burns, P. Kohli, P. Hutto: *Causal Memory: Definitions,
//! Implementation, and Programming*, Distributed Computing 9, 1995; M. Shapiro, N. Preguiça, C.
//! Baquero, M. Zawirski: *Conflict-free Replicated Data Types*, SSS 2011, for convergent objects.
//!
//! ```text
//! client       any process                            each other process
//! Write(w)  →  prepares an effect
//!              applies it, durably
//! Written   ←
//!              Update                             →   applies it durably, after its dependencies
//!                                                 ←   Delivered
//! Read      →
//! Value     ←
//! ```
//!
//! Every process has a replica of every object. It responds without waiting for other processes, so
//! it stays available during failures and partitions.
//!
//! # Causal delivery
//!
//! Each update carries its dependencies: a [`VectorClock`] of the updates that its writer had
//! already applied. A receiver buffers the update until it has applied those dependencies, and
//! discards duplicates. Processes may apply concurrent updates in different orders, so convergence
//! depends on the [data type](DataType).
//!
//! Messages may be lost, so a writer resends its updates until all processes acknowledge them. If
//! the writer fails permanently, some processes may never apply one of its updates, or any update
//! that depends on it. [State-based](super::state_based) replicas avoid this by relaying each
//! other's writes.

use alloc::collections::BTreeMap;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::num::NonZeroU16;

use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use super::{Operation, Output, Request, Response, Tag, VectorClock, others};
use crate::protocol::{Data, Effects, Input, NUMBER_MAX, ProcessId, Protocol, Step, with_timers};

mod data_type;
mod display;
mod records;
mod rules;

pub use data_type::{DataType, LastWriterWins, ObservedRemoveSet, Register, SetEffect};
pub use records::{Durable, Record};
pub use rules::{Published, Rules};

/// The maximum number of updates that a process buffers while it waits for their dependencies.
/// Further updates are dropped, and their writers resend them.
pub const EARLY_MAX: usize = 1024;

/// The maximum number of updates resent to one process per timeout.
pub const RESENT_MAX: usize = 1024;

/// Replicated objects of data type `T`, identified by keys of type `K`.
///
/// ```
/// use std::num::NonZeroU16;
///
/// use quorate::cluster::Cluster;
/// use quorate::protocol::ProcessId;
/// use quorate::replication::operation_based::{ObservedRemoveSet, OperationBased};
/// use quorate::replication::{Operation, Request, Response, SetWrite};
///
/// let three = NonZeroU16::new(3).expect("it is 3");
/// let mut cluster = Cluster::new(OperationBased::<char, ObservedRemoveSet<u8>>::new(three), 0);
/// let mut request = |process, ticket, operation| {
///     cluster.submit(ProcessId(process), Request { ticket, key: 'x', operation });
///     cluster.settle();
///     cluster.outputs.pop().expect("it is answered").1.response
/// };
/// request(0, 1, Operation::Write(SetWrite::Add(7)));
/// request(1, 1, Operation::Write(SetWrite::Add(8)));
/// request(2, 1, Operation::Write(SetWrite::Remove(7)));
/// assert_eq!(request(0, 2, Operation::Read), Response::Value([8].into()));
/// ```
#[derive_where(Clone, Debug; R)]
pub struct OperationBased<K, T, R = Published> {
    processes: NonZeroU16,
    rules: R,
    objects: core::marker::PhantomData<fn() -> (K, T)>,
}

impl<K: Data, T: DataType> OperationBased<K, T> {
    /// Creates the protocol for the given number of processes, with the default (published) rules.
    pub fn new(processes: NonZeroU16) -> Self {
        Self::with_rules(processes, Published)
    }
}

impl<K: Data, T: DataType, R: Rules> OperationBased<K, T, R> {
    /// Like [`Self::new`], but with custom rules.
    pub fn with_rules(processes: NonZeroU16, rules: R) -> Self {
        Self {
            processes,
            rules,
            objects: core::marker::PhantomData,
        }
    }

    /// The number of this process's updates that all processes have acknowledged.
    fn everywhere(&self, state: &State<K, T>) -> u64 {
        let processes = (0..self.processes.get()).map(ProcessId);
        let numbers = processes.map(|process| state.delivered.number(process));
        numbers.min().unwrap_or(0)
    }
}

/// A write, as it is sent to all processes.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Update<K, E> {
    /// The write's causal dependencies: the updates that the writer had already applied.
    pub needs: VectorClock,
    /// The object's name.
    pub key: K,
    /// The change that each replica applies to the object.
    pub effect: E,
}

impl<K, E> Update<K, E> {
    /// Returns the update's sequence number among the updates made by `writer`, starting at 1.
    pub fn number(&self, writer: ProcessId) -> u64 {
        self.needs.number(writer) + 1
    }
}

/// The state of a process.
#[derive_where(Clone, Default, Eq, Hash, PartialEq)]
pub struct State<K: Data, T: DataType> {
    /// The durable state, including records that are still being written.
    pub stored: Durable<K, T>,
    /// The updates that arrived before their dependencies, keyed by writer and sequence number.
    pub early: BTreeMap<(ProcessId, u64), Update<K, T::Effect>>,
    /// For each process, the number of local updates that it has acknowledged.
    pub delivered: VectorClock,
}

/// A message.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Message<K, E> {
    /// An update that the sender has made, for the receiver to apply.
    Update(Update<K, E>),
    /// Acknowledges that an update, and all earlier ones by the same writer, are durably applied.
    Delivered {
        /// The sequence number of the acknowledged update.
        number: u64,
    },
}

/// A timer.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Timer {
    /// Resends the unacknowledged updates.
    Resend,
}

impl<K: Data, T: DataType, R: Rules> Protocol for OperationBased<K, T, R> {
    type State = State<K, T>;
    type Message = Message<K, T::Effect>;
    type Timer = Timer;
    type Durable = Durable<K, T>;
    type Request = Request<K, T::Write>;
    type Output = Output<T::Value>;

    fn processes(&self) -> usize {
        self.processes.get().into()
    }

    fn name(&self, process: ProcessId) -> String {
        format!("replica {}", process.0)
    }

    fn initial(&self, _: ProcessId) -> State<K, T> {
        State::default()
    }

    fn step(
        &self,
        me: ProcessId,
        state: &mut State<K, T>,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        let step = |state: &mut State<K, T>, input, effects: &mut dyn Effects<Self>| {
            Step::new(self, me, state, effects).on_input(input);
        };
        with_timers(state, |state| self.timers(state), input, effects, step);
    }

    fn timers(&self, state: &State<K, T>) -> Vec<Timer> {
        let last = state.stored.unconfirmed.last_key_value();
        let is_behind = last.is_some_and(|(last, _)| *last > self.everywhere(state));
        is_behind.then_some(Timer::Resend).into_iter().collect()
    }

    fn durable(&self, state: &State<K, T>) -> Durable<K, T> {
        state.stored.clone()
    }
}

type ObjectsStep<'a, K, T, R> = Step<'a, OperationBased<K, T, R>, &'a mut State<K, T>>;

impl<K: Data, T: DataType, R: Rules> ObjectsStep<'_, K, T, R> {
    fn on_input(&mut self, input: Input<OperationBased<K, T, R>>) {
        match input {
            Input::Start(stored) => self.on_start(stored),
            Input::Submit(request) => self.on_request(request),
            Input::Receive { from, message } => {
                if from != self.me && from.index() < self.protocol.processes() {
                    match message {
                        Message::Update(update) => self.on_update(from, update),
                        Message::Delivered { number } => self.on_delivered(from, number),
                    }
                }
            }
            Input::Timeout(Timer::Resend) => self.resend(),
            Input::Durable(_) => {}
        }
    }

    fn on_start(&mut self, stored: Durable<K, T>) {
        let written = stored.clock.number(self.me);
        let first = stored.unconfirmed.first_key_value();
        let everywhere = first.map_or(written, |(first, _)| first - 1);
        for other in others(self.protocol.processes, self.me) {
            self.state.delivered.advance(other, everywhere);
        }
        self.state.delivered.advance(self.me, written);
        self.state.stored = stored;
        self.resend();
    }

    fn on_request(&mut self, request: Request<K, T::Write>) {
        let Request {
            ticket,
            key,
            operation,
        } = request;
        let held = self.state.stored.objects.get(&key);
        let response = match operation {
            Operation::Read => {
                Response::Value(held.map_or_else(|| T::value(&T::State::default()), T::value))
            }
            Operation::Write(write) => {
                let needs = self.state.stored.clock.clone();
                let tag = self.tag(self.me, &needs);
                let effect = match held {
                    Some(held) => T::prepare(held, write, tag),
                    None => T::prepare(&T::State::default(), write, tag),
                };
                let update = Update { needs, key, effect };
                self.state
                    .delivered
                    .advance(self.me, update.number(self.me));
                self.store(Record::Written {
                    writer: self.me,
                    update: update.clone(),
                    everywhere: self.protocol.everywhere(self.state),
                });
                let others = others(self.protocol.processes, self.me);
                self.send_all(others, &Message::Update(update));
                Response::Written
            }
        };
        self.emit(Output { ticket, response });
    }

    /// Returns the tag for a write by `writer`. `applied` is the writer's clock before the write.
    fn tag(&self, writer: ProcessId, applied: &VectorClock) -> Tag {
        let number = self.protocol.rules.number(applied);
        Tag { number, writer }
    }

    /// Applies and persists a record. Later messages and responses may depend on the record, so
    /// they wait until the record is durable.
    fn store(&mut self, record: Record<K, T::Effect, T::State>) {
        self.state.stored.fold(&record);
        self.persist(record);
    }

    /// Applies or buffers an update. A duplicate is only acknowledged again.
    fn on_update(&mut self, writer: ProcessId, update: Update<K, T::Effect>) {
        let tag = self.tag(writer, &update.needs);
        let is_forged = T::tag(&update.effect).is_some_and(|given| given != tag);
        if is_forged || update.needs.highest() >= NUMBER_MAX {
            return;
        }
        let number = update.number(writer);
        let rules = &self.protocol.rules;
        if rules.is_delivered(number, self.state.stored.clock.number(writer)) {
            return self.send(writer, Message::Delivered { number });
        }
        if !rules.is_ready(&update.needs, &self.state.stored.clock) {
            if self.state.early.len() < EARLY_MAX {
                self.state.early.insert((writer, number), update);
            }
            return;
        }
        self.deliver(writer, update);
        while let Some((writer, update)) = self.next_ready() {
            self.deliver(writer, update);
        }
    }

    /// Removes and returns a buffered update whose dependencies have all been applied.
    fn next_ready(&mut self) -> Option<(ProcessId, Update<K, T::Effect>)> {
        let rules = &self.protocol.rules;
        let State { stored, early, .. } = &mut *self.state;
        let mut ready =
            early.extract_if(.., |_, update| rules.is_ready(&update.needs, &stored.clock));
        let ((writer, _), update) = ready.next()?;
        Some((writer, update))
    }

    fn deliver(&mut self, writer: ProcessId, update: Update<K, T::Effect>) {
        let number = update.number(writer);
        self.store(Record::Delivered { writer, update });
        self.send(writer, Message::Delivered { number });
    }

    /// Records that process `from` has applied the first `number` updates made by this process.
    fn on_delivered(&mut self, from: ProcessId, number: u64) {
        if number <= self.state.stored.clock.number(self.me) {
            self.state.delivered.advance(from, number);
        }
    }

    /// Resends to each process the updates that it has not acknowledged, oldest first.
    fn resend(&mut self) {
        for other in others(self.protocol.processes, self.me) {
            let known = self.state.delivered.number(other);
            let updates = self.state.stored.unconfirmed.range(known + 1..);
            let updates = updates.take(RESENT_MAX);
            for (_, update) in updates {
                self.effects.send(other, Message::Update(update.clone()));
            }
        }
    }
}
