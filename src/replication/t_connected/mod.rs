//! Registers that are linearizable as long as all messages arrive in time, and stay available when
//! messages are late or lost.
//!
//! *Source.* S. Gilbert, N. Lynch: *Brewer's Conjecture and the Feasibility of Consistent,
//! Available, Partition-Tolerant Web Services*, SIGACT News 33(2), 2002. This protocol provides
//! their *t-connected consistency* (Definition 3), which is weaker than linearizability and can be
//! achieved with timeouts.
//!
//! ```text
//! client       process                               centre                        other processes
//! Write(v)  →  numbers the write, durably
//!              Ask, with the write                →  applies the write, durably
//!              takes the version, durably         ←  Version                    →  take the version, durably
//! Written   ←  Acknowledge                        →                             ←  Acknowledge
//!
//! Read      →  Ask                                →
//! Value     ←                                     ←  Version
//! ```
//!
//! A central process, the *centre*, orders the writes to each register. It resends the latest
//! version to each process until that process acknowledges it.
//!
//! # A centre that does not respond
//!
//! After a timeout, a process responds to its client without the centre. It reports a write as
//! done, and keeps resending the write until a version from the centre includes it. A read returns
//! that unconfirmed write if there is one, and otherwise the latest version received. Every request
//! is therefore answered, however long a partition lasts. The copies converge after the partition.
//!
//! Even if messages are lost, the writes to one register are totally ordered, and each client
//! observes them monotonically. There is no such order across registers. A process resends only its
//! latest write to each register, because that write overwrites the earlier ones.

use alloc::collections::BTreeMap;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::num::NonZeroU16;

use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use super::{
    Behind, Durable, NumberLimit, Operation, Output, Record, Request, Response, Ticket,
    VectorClock, others,
};
use crate::protocol::{Data, Effects, Input, ProcessId, Protocol, Step, with_timers};

mod display;
mod rules;

pub use rules::{Published, Rules};

/// The id of the centre, the process that orders all writes.
pub const CENTRE: ProcessId = ProcessId(0);

/// Registers with t-connected consistency, with keys of type `K` and values of type `V`.
///
/// ```
/// use std::num::NonZeroU16;
///
/// use quorate::cluster::Cluster;
/// use quorate::protocol::ProcessId;
/// use quorate::replication::t_connected::{TConnected, Timer};
/// use quorate::replication::{Operation, Output, Request, Response};
///
/// let three = NonZeroU16::new(3).expect("it is 3");
/// let mut cluster = Cluster::new(TConnected::new(three), 0);
/// let writer = ProcessId(1);
/// cluster.submit(writer, Request { ticket: 1, key: 'x', operation: Operation::Write(7) });
/// // The centre has not responded yet, and the process no longer waits for it.
/// cluster.expire(writer, Timer::Request(1));
/// assert_eq!(cluster.outputs, [(writer, Output { ticket: 1, response: Response::Written })]);
/// ```
#[derive_where(Clone, Debug; R)]
pub struct TConnected<K, V, R = Published> {
    processes: NonZeroU16,
    rules: R,
    registers: core::marker::PhantomData<fn() -> (K, V)>,
}

impl<K: Data, V: Data> TConnected<K, V> {
    /// Creates the protocol for the given number of processes, with the published rules.
    pub fn new(processes: NonZeroU16) -> Self {
        Self::with_rules(processes, Published)
    }
}

impl<K: Data, V: Data, R: Rules> TConnected<K, V, R> {
    /// Like [`Self::new`], but with custom rules.
    pub fn with_rules(processes: NonZeroU16, rules: R) -> Self {
        Self {
            processes,
            rules,
            registers: core::marker::PhantomData,
        }
    }
}

/// A client's write, numbered by the process that received it.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Write<V> {
    /// The sequence number among this process's writes to the register, starting at 1.
    pub number: u64,
    /// The value.
    pub value: V,
}

/// A version of a register, created by the centre.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[derive_where(Default)]
pub struct Version<V> {
    /// The value. `None` before the first write.
    pub value: Option<V>,
    /// For each process, the number of its latest write that this version includes.
    pub includes: VectorClock,
}

/// A process's copy of a register.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[derive_where(Default)]
pub struct Copy<V> {
    /// The latest version that the process has stored. At the centre, it is always up to date.
    pub version: Version<V>,
    /// The process's own latest write, or `None` once a version from the centre includes it.
    pub own: Option<Write<V>>,
}

impl<V> Copy<V> {
    /// The value that the process returns if the centre does not respond.
    pub fn value(&self) -> Option<&V> {
        let own = self.own.as_ref().map(|own| &own.value);
        own.or(self.version.value.as_ref())
    }

    /// Creates a write with this process's next sequence number.
    fn next_write(&self, me: ProcessId, value: V) -> Write<V> {
        let included = self.version.includes.number(me);
        let last = self.own.as_ref().map_or(included, |own| own.number);
        Write {
            number: last + 1,
            value,
        }
    }
}

/// The state of a process.
#[derive(Clone, Eq, Hash, PartialEq)]
#[derive_where(Default)]
pub struct State<K, V> {
    /// The local copies, including changes that are not yet durable.
    pub copies: BTreeMap<K, Copy<V>>,
    /// The pending requests, by ticket. A read maps to its register, and a write maps to `None`.
    pub pending: BTreeMap<Ticket, Option<K>>,
    /// The registers to resend. The centre resends its latest version to each process that has not
    /// acknowledged it. Every other process resends its unconfirmed writes to the centre.
    pub behind: Behind<K>,
    /// The limit on the write numbers accepted from other processes.
    pub number_limit: NumberLimit,
}

impl<K, V> State<K, V> {
    fn resend_timer(&self) -> &'static [Timer] {
        match self.behind.is_empty() {
            true => &[],
            false => &[Timer::Resend],
        }
    }
}

/// A message between the centre and another process.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Message<K, V> {
    /// A process submits its unconfirmed write, if any, and asks the centre for the latest version.
    Ask {
        /// The ticket of the waiting client request, or `None` if the message only resends a write.
        ticket: Option<Ticket>,
        /// The register.
        key: K,
        /// The sender's latest write, unless the centre has already confirmed it.
        own: Option<Write<V>>,
    },
    /// The centre sends its latest version, either in response to `Ask` or to propagate a write.
    Version {
        /// The ticket of the client request that this message responds to, if any.
        ticket: Option<Ticket>,
        /// The register.
        key: K,
        /// The version.
        version: Version<V>,
    },
    /// A process tells the centre that it has stored a version durably.
    Acknowledge {
        /// The register.
        key: K,
        /// The vector clock of the acknowledged version.
        includes: VectorClock,
    },
}

/// A timer.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Timer {
    /// The process stops waiting for the centre, and answers this request locally.
    Request(Ticket),
    /// Resends the unacknowledged versions or writes.
    Resend,
}

impl<K: Data, V: Data, R: Rules> Protocol for TConnected<K, V, R> {
    type State = State<K, V>;
    type Message = Message<K, V>;
    type Timer = Timer;
    type Durable = Durable<K, Copy<V>>;
    type Request = Request<K, V>;
    type Output = Output<Option<V>>;

    fn processes(&self) -> usize {
        self.processes.get().into()
    }

    fn name(&self, process: ProcessId) -> String {
        match process {
            CENTRE => "centre".into(),
            ProcessId(id) => format!("process {id}"),
        }
    }

    fn initial(&self, _: ProcessId) -> State<K, V> {
        State::default()
    }

    fn step(
        &self,
        me: ProcessId,
        state: &mut State<K, V>,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        let step = |state: &mut State<K, V>, input, effects: &mut dyn Effects<Self>| {
            Step::new(self, me, state, effects).on_input(input);
        };
        match input {
            // `with_timers` manages only the resend timer. There can be many request timers, so the
            // handlers set and cancel those directly.
            Input::Timeout(Timer::Request(_)) => step(state, input, effects),
            _ => with_timers(state, State::resend_timer, input, effects, step),
        }
    }

    fn timers(&self, state: &State<K, V>) -> Vec<Timer> {
        let requests = state.pending.keys().copied().map(Timer::Request);
        requests
            .chain(state.resend_timer().iter().copied())
            .collect()
    }

    fn durable(&self, state: &State<K, V>) -> Durable<K, Copy<V>> {
        Durable(state.copies.clone())
    }
}

type RegistersStep<'a, K, V, R> = Step<'a, TConnected<K, V, R>, &'a mut State<K, V>>;

impl<K: Data, V: Data, R: Rules> RegistersStep<'_, K, V, R> {
    fn on_input(&mut self, input: Input<TConnected<K, V, R>>) {
        match input {
            Input::Start(Durable(copies)) => self.on_start(copies),
            Input::Submit(request) => match self.me {
                CENTRE => self.on_request_at_centre(request),
                _ => self.on_request(request),
            },
            Input::Receive { from, message } => match message {
                Message::Ask { ticket, key, own } if self.is_from_other(from) => {
                    self.on_ask(from, ticket, key, own);
                }
                Message::Acknowledge { key, includes } if self.is_from_other(from) => {
                    self.on_acknowledge(from, &key, &includes);
                }
                Message::Version {
                    ticket,
                    key,
                    version,
                } if from == CENTRE && self.me != CENTRE => self.on_version(ticket, key, version),
                // The sender or the receiver has the wrong role for this message.
                _ => {}
            },
            // The centre has not responded in time.
            Input::Timeout(Timer::Request(ticket)) => {
                self.respond(ticket, |step, key| step.copy(key).value().cloned());
            }
            Input::Timeout(Timer::Resend) => self.resend(),
            Input::Durable(_) => {}
        }
    }

    /// Whether this is the centre, and the message is from another process.
    fn is_from_other(&self, from: ProcessId) -> bool {
        self.me == CENTRE && from != CENTRE && from.index() < self.protocol.processes()
    }

    /// After a restart, the centre resends all versions. Other processes resend their unconfirmed
    /// writes.
    fn on_start(&mut self, copies: BTreeMap<K, Copy<V>>) {
        for (key, copy) in &copies {
            match self.me {
                CENTRE => self.all_are_behind(key),
                _ if copy.own.is_some() => self.state.behind.insert(CENTRE, key.clone()),
                _ => {}
            }
        }
        self.state.copies = copies;
        self.resend();
    }

    fn all_are_behind(&mut self, key: &K) {
        for other in others(self.protocol.processes, CENTRE) {
            self.state.behind.insert(other, key.clone());
        }
    }

    fn copy(&self, key: &K) -> Copy<V> {
        self.state.copies.get(key).cloned().unwrap_or_default()
    }

    fn store(&mut self, key: K, copy: Copy<V>) {
        self.state.copies.insert(key.clone(), copy.clone());
        self.persist(Record { key, copy });
    }

    /// Handles a request at a process other than the centre.
    fn on_request(&mut self, request: Request<K, V>) {
        let Request {
            ticket,
            key,
            operation,
        } = request;
        let mut copy = self.copy(&key);
        let read = match operation {
            Operation::Read => Some(key.clone()),
            Operation::Write(value) => {
                copy.own = Some(copy.next_write(self.me, value));
                self.store(key.clone(), copy.clone());
                self.state.behind.insert(CENTRE, key.clone());
                None
            }
        };
        self.state.pending.insert(ticket, read);
        self.set_timer(Timer::Request(ticket));
        let (ticket, own) = (Some(ticket), copy.own);
        self.send(CENTRE, Message::Ask { ticket, key, own });
    }

    /// The centre answers its own clients directly, because it has the latest version.
    fn on_request_at_centre(&mut self, request: Request<K, V>) {
        let copy = self.copy(&request.key);
        let response = match request.operation {
            Operation::Read => Response::Value(copy.version.value),
            Operation::Write(value) => {
                self.apply(CENTRE, &request.key, copy.next_write(CENTRE, value));
                Response::Written
            }
        };
        let ticket = request.ticket;
        self.emit(Output { ticket, response });
    }

    /// The centre applies a write, and sends the new version to all processes but the writer.
    fn apply(&mut self, writer: ProcessId, key: &K, write: Write<V>) {
        let mut version = self.copy(key).version;
        version.value = Some(write.value);
        version.includes.advance(writer, write.number);
        let copy = Copy {
            version: version.clone(),
            own: None,
        };
        self.store(key.clone(), copy);
        self.all_are_behind(key);
        let others = others(self.protocol.processes, CENTRE);
        let version = Message::Version {
            ticket: None,
            key: key.clone(),
            version,
        };
        self.send_all(others.filter(|other| *other != writer), &version);
    }

    /// Handles `Ask` at the centre. Applies the enclosed write if it is new. Responds with the
    /// latest version if the write was new or a client is waiting.
    fn on_ask(&mut self, from: ProcessId, ticket: Option<Ticket>, key: K, own: Option<Write<V>>) {
        let applied = self.copy(&key).version.includes.number(from);
        let limit = &mut self.state.number_limit;
        if own
            .as_ref()
            .is_some_and(|own| !limit.allows(own.number, applied))
        {
            return;
        }
        let new = own.filter(|own| self.protocol.rules.applies(own.number, applied));
        let is_new = new.is_some();
        if let Some(write) = new {
            self.apply(from, &key, write);
        }
        if is_new || ticket.is_some() {
            let version = self.copy(&key).version;
            self.send(
                from,
                Message::Version {
                    ticket,
                    key,
                    version,
                },
            );
        }
    }

    /// Handles a version from the centre.
    ///
    /// A response is ignored if its request is no longer pending. This lets the model checker
    /// discard late responses. The process still catches up, because the centre keeps resending an
    /// unacknowledged version.
    fn on_version(&mut self, ticket: Option<Ticket>, key: K, version: Version<V>) {
        let is_late = ticket.is_some_and(|ticket| !self.state.pending.contains_key(&ticket));
        let mut copy = self.copy(&key);
        let held = copy.version.includes.highest();
        let limit = &mut self.state.number_limit;
        if is_late || !limit.allows(version.includes.highest(), held) {
            return;
        }
        let includes = version.includes.clone();
        let (rules, included) = (&self.protocol.rules, includes.number(self.me));
        let is_newer = rules.is_newer(&copy.version.includes, &includes);
        if is_newer {
            copy.version = version;
            copy.own = copy
                .own
                .filter(|own| !rules.is_included(own.number, included));
            if copy.own.is_none() {
                self.state.behind.remove(CENTRE, &key);
            }
            self.store(key.clone(), copy.clone());
        }
        if is_newer || ticket.is_none() {
            self.send(CENTRE, Message::Acknowledge { key, includes });
        }
        if let Some(ticket) = ticket {
            self.effects.cancel_timer(Timer::Request(ticket));
            self.respond(ticket, |_, _| copy.version.value);
        }
    }

    /// Stops resending a register to the sender if it has acknowledged the latest version.
    fn on_acknowledge(&mut self, from: ProcessId, key: &K, includes: &VectorClock) {
        let newest = self.copy(key).version.includes;
        // Ignore an acknowledgement of writes that the centre never applied. It must be forged.
        let is_possible = newest.includes(includes);
        if is_possible && !self.protocol.rules.is_newer(includes, &newest) {
            self.state.behind.remove(from, key);
        }
    }

    /// Responds to a request if it is still pending. For a read, `value` computes the result.
    fn respond(&mut self, ticket: Ticket, value: impl FnOnce(&Self, &K) -> Option<V>) {
        if let Some(read) = self.state.pending.remove(&ticket) {
            let response = read.map_or(Response::Written, |key| Response::Value(value(self, &key)));
            self.emit(Output { ticket, response });
        }
    }

    /// The centre resends unacknowledged versions. Other processes resend unconfirmed writes.
    fn resend(&mut self) {
        for (other, key) in self.state.behind.to_resend() {
            let (key, copy) = (key.clone(), self.copy(key));
            let message = match self.me {
                CENTRE => Message::Version {
                    ticket: None,
                    key,
                    version: copy.version,
                },
                _ => Message::Ask {
                    ticket: None,
                    key,
                    own: copy.own,
                },
            };
            self.effects.send(other, message);
        }
    }
}
