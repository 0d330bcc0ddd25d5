//! State-based CRDTs, whose replicas converge despite lost, duplicated and reordered messages.
//!
//! *Source.* M. Shapiro, N. Preguiça, C. Baquero, M. Zawirski: *Conflict-free Replicated Data
//! Types*, SSS 2011.
//!
//! ```text
//! client       any process                            each other process
//! Write(w)  →  changes its copy, durably
//! Written   ←
//!              Copy                               →   merges it with its own, durably
//!                                                 ←   Merged
//! Read      →
//! Value     ←
//! ```
//!
//! Every process has a replica of every object. It responds without waiting for other processes, so
//! it stays available during failures and partitions.
//!
//! Merging is commutative, associative and idempotent. Messages therefore need no ordering, and any
//! process can relay a write. A process resends its state until each peer acknowledges it, so a
//! write spreads even if its writer has failed.
//!
//! A message carries the whole state of one object. For large objects with small writes,
//! [operation-based](super::operation_based) replication sends less data.

use alloc::collections::BTreeMap;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::num::NonZeroU16;

use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use super::{Behind, Durable, NumberLimit, Operation, Output, Record, Request, Response, others};
use crate::protocol::{Data, Effects, Input, ProcessId, Protocol, Step, with_timers};

mod data_type;
mod display;
mod rules;

pub use data_type::{Additions, Counter, DataType, LastWriterWins, ObservedRemoveSet, Sums};
pub use rules::{Published, Rules};

/// Replicated objects of the state-based CRDT `T`, identified by keys of type `K`.
///
/// ```
/// use std::num::NonZeroU16;
///
/// use quorate::cluster::Cluster;
/// use quorate::protocol::ProcessId;
/// use quorate::replication::state_based::{Counter, StateBased};
/// use quorate::replication::{Operation, Request, Response};
///
/// let three = NonZeroU16::new(3).expect("it is 3");
/// let mut cluster = Cluster::new(StateBased::<char, Counter>::new(three), 0);
/// for (process, addend) in [(0, 5), (1, 3), (2, -2)] {
///     let operation = Operation::Write(addend);
///     cluster.submit(ProcessId(process), Request { ticket: 1, key: 'x', operation });
/// }
/// cluster.settle();
/// cluster.outputs.clear();
/// cluster.submit(ProcessId(0), Request { ticket: 2, key: 'x', operation: Operation::Read });
/// assert_eq!(cluster.outputs[0].1.response, Response::Value(6));
/// ```
#[derive_where(Clone, Debug; R)]
pub struct StateBased<K, T, R = Published> {
    processes: NonZeroU16,
    rules: R,
    objects: core::marker::PhantomData<fn() -> (K, T)>,
}

impl<K: Data, T: DataType> StateBased<K, T> {
    /// Creates the protocol for the given number of processes, with the published rules.
    pub fn new(processes: NonZeroU16) -> Self {
        Self::with_rules(processes, Published)
    }
}

impl<K: Data, T: DataType, R: Rules> StateBased<K, T, R> {
    /// Like [`Self::new`], but with custom rules.
    pub fn with_rules(processes: NonZeroU16, rules: R) -> Self {
        Self {
            processes,
            rules,
            objects: core::marker::PhantomData,
        }
    }

    /// The rules that the protocol follows.
    pub fn rules(&self) -> &R {
        &self.rules
    }
}

/// One process's copy of a replicated object.
#[derive(Clone, Default, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Copy<S> {
    /// Counts the changes to this copy. Versions are comparable only within one process.
    pub version: u64,
    /// The state of the data type.
    pub state: S,
}

/// The state of a process.
#[derive_where(Clone, Default, Eq, Hash, PartialEq)]
pub struct State<K: Data, T: DataType> {
    /// The local copies, including changes that are not yet durable.
    pub copies: BTreeMap<K, Copy<T::State>>,
    /// For each peer, the objects whose latest state it may lack.
    pub behind: Behind<K>,
    /// The limit on the write numbers accepted from other processes.
    pub number_limit: NumberLimit,
}

/// A message between two replicas.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Message<K, S> {
    /// A process sends its copy of an object.
    Copy {
        /// The object.
        key: K,
        /// The copy.
        copy: Copy<S>,
    },
    /// Acknowledges that the sender has durably merged this version.
    Merged {
        /// The object.
        key: K,
        /// The version of the copy that was sent.
        version: u64,
    },
}

/// A timer.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Timer {
    /// Resends the unacknowledged copies.
    Resend,
}

impl<K: Data, T: DataType, R: Rules> Protocol for StateBased<K, T, R> {
    type State = State<K, T>;
    type Message = Message<K, T::State>;
    type Timer = Timer;
    type Durable = Durable<K, Copy<T::State>>;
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
        let is_everywhere = state.behind.is_empty();
        (!is_everywhere)
            .then_some(Timer::Resend)
            .into_iter()
            .collect()
    }

    fn durable(&self, state: &State<K, T>) -> Durable<K, Copy<T::State>> {
        Durable(state.copies.clone())
    }
}

type ObjectsStep<'a, K, T, R> = Step<'a, StateBased<K, T, R>, &'a mut State<K, T>>;

impl<K: Data, T: DataType, R: Rules> ObjectsStep<'_, K, T, R> {
    fn on_input(&mut self, input: Input<StateBased<K, T, R>>) {
        match input {
            Input::Start(Durable(copies)) => {
                for other in others(self.protocol.processes, self.me) {
                    let keys = copies.keys().cloned();
                    keys.for_each(|key| self.state.behind.insert(other, key));
                }
                self.state.copies = copies;
                self.resend();
            }
            Input::Submit(request) => self.on_request(request),
            Input::Receive { from, message } => {
                if from != self.me && from.index() < self.protocol.processes() {
                    match message {
                        Message::Copy { key, copy } => self.on_copy(from, key, copy),
                        Message::Merged { key, version } => self.on_merged(from, key, version),
                    }
                }
            }
            Input::Timeout(Timer::Resend) => self.resend(),
            Input::Durable(_) => {}
        }
    }

    fn on_request(&mut self, request: Request<K, T::Write>) {
        let Request {
            ticket,
            key,
            operation,
        } = request;
        let mut state = self.held(&key);
        let response = match operation {
            Operation::Read => Response::Value(T::value(&state)),
            Operation::Write(write) => {
                T::write(&mut state, write, self.me);
                let copy = self.store(key.clone(), state);
                let others = others(self.protocol.processes, self.me);
                self.send_all(others, &Message::Copy { key, copy });
                Response::Written
            }
        };
        self.emit(Output { ticket, response });
    }

    fn held(&self, key: &K) -> T::State {
        let held = self.state.copies.get(key);
        held.map_or_else(T::State::default, |held| held.state.clone())
    }

    /// Persists a new state, and marks it as unacknowledged by every peer.
    fn store(&mut self, key: K, state: T::State) -> Copy<T::State> {
        let held = self.state.copies.get(&key);
        let version = held.map_or(0, |held| held.version) + 1;
        let copy = Copy { version, state };
        self.state.copies.insert(key.clone(), copy.clone());
        for other in others(self.protocol.processes, self.me) {
            self.state.behind.insert(other, key.clone());
        }
        let stored = copy.clone();
        self.persist(Record { key, copy });
        stored
    }

    /// Merges and acknowledges a peer's copy. If the merged state equals that copy, the peer lacks
    /// nothing, so this process stops resending the object to it.
    fn on_copy(&mut self, from: ProcessId, key: K, copy: Copy<T::State>) {
        let Copy { version, state } = copy;
        let held = self.held(&key);
        let highest = T::highest(&held).unwrap_or(0);
        let limit = &mut self.state.number_limit;
        if !T::highest(&state).is_some_and(|number| limit.allows(number, highest)) {
            return;
        }
        let mut merged = held.clone();
        T::merge(&mut merged, &state, &self.protocol.rules);
        let has_all = merged == state;
        if merged != held {
            self.store(key.clone(), merged);
        }
        if has_all {
            self.state.behind.remove(from, &key);
        }
        self.send(from, Message::Merged { key, version });
    }

    fn on_merged(&mut self, from: ProcessId, key: K, version: u64) {
        let held = self.state.copies.get(&key);
        let current = held.map_or(0, |held| held.version);
        if self.protocol.rules.is_current(version, current) {
            self.state.behind.remove(from, &key);
        }
    }

    /// Resends the unacknowledged copies.
    fn resend(&mut self) {
        for (other, key) in self.state.behind.to_resend() {
            if let Some(copy) = self.state.copies.get(key) {
                let (key, copy) = (key.clone(), copy.clone());
                self.effects.send(other, Message::Copy { key, copy });
            }
        }
    }
}
