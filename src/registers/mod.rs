//! Write-once registers, each decided by one instance (*decree*) of single-decree Paxos.
//!
//! [`Registers`] runs any number of [`Paxos`] decrees side by side. It is itself a [`Protocol`], so
//! the service is model-checked too. Each node is a proposer, an acceptor and a learner in every
//! decree, and its three roles share one disk.
//!
//! # Roles that share a node
//!
//! A message between two roles of the same node is delivered immediately, before the sender's
//! records are durable. This is safe because the three roles crash together, and every later
//! message or response that leaves the node is held back until those records are durable.
//!
//! The roles on a node share what they learn. So, unlike in [`Paxos`], a learner does not inform
//! the proposers on other nodes. Each node's own learner finds out the decision by counting votes
//! or by asking other learners. With three nodes, a decree takes 12 messages instead of 18.
//!
//! # Writing and reading
//!
//! ```text
//! client            node                                  other nodes
//! Write(v)      →   proposer: Propose(v)              ←→  a decree of Paxos
//!                   learns the chosen value
//! Value(chosen) ←                                         log Chosen, and drop the decree
//!
//! Read          →   Poll                              →   the latest vote of the node's acceptor
//!                   a quorum has not voted            ←   Vote
//! Value(none)   ←
//! ```
//!
//! A node that knows the chosen value answers a read at once. Otherwise the node polls the
//! acceptors. If a phase 1 quorum has accepted nothing, the read returns `None`. This is safe
//! because that quorum intersects every phase 2 quorum, so no value was chosen before the read.
//!
//! The poll may instead find an accepted value. If no node reports a decision in time, the proposer
//! may have failed, so the polling node proposes that value again.
//!
//! # The chosen value
//!
//! A node that learns the chosen value discards the decree's promises and votes. It then stops
//! taking part in the decree, as if its acceptor had failed, and responds to every request with the
//! decision.
//!
//! # The modules
//!
//! `messages` and `records` define the interface. The request type is shared with all other
//! [replicated objects](crate::replication). `decree` runs a node's roles in one decree, and `node`
//! dispatches inputs to the decrees.

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::marker::PhantomData;

use derive_where::derive_where;

use crate::paxos::{ConfigurationError, Paxos, Published, Quorums, Rules};
use crate::protocol::{Data, DiskState, Effects, Input, ProcessId, Protocol, Step, TimerKind};
use crate::replication::{Output, Request};
use crate::timing::{Durations, PaxosTimeouts, Timeouts};

mod decree;
mod messages;
mod node;
mod records;
mod timeouts;

pub use decree::{Decree, Register, Role, State};
pub use messages::{Message, Timer};
pub use records::{Durable, Kept, Record};

/// Write-once registers with keys `K` and values `V`. Both writes and reads return the chosen
/// value, which never changes. A read returns `None` only if no value was chosen before the read
/// began.
///
/// Tickets (request ids) need not increase, but must be unique at each node, even across crashes.
#[derive_where(Clone, Debug; V, R)]
pub struct Registers<K, V, R = Published> {
    paxos: Paxos<V, R>,
    nodes: u16,
    keys: PhantomData<fn() -> K>,
}

impl<K: Data, V: Data> Registers<K, V> {
    /// Creates the protocol for the given number of nodes, with majority quorums and the standard
    /// Paxos rules.
    ///
    /// # Errors
    ///
    /// If there are no nodes, or more than [`Quorums::ACCEPTORS_MAX`].
    pub fn new(nodes: usize) -> Result<Self, ConfigurationError> {
        Self::with_rules(nodes, Published)
    }
}

impl<K: Data, V: Data, R: Rules> Registers<K, V, R> {
    /// Like [`Self::new`], but with custom rules.
    ///
    /// # Errors
    ///
    /// See [`Registers::new`].
    pub fn with_rules(nodes: usize, rules: R) -> Result<Self, ConfigurationError> {
        let quorums = Quorums::majorities(nodes)?;
        let paxos = Paxos::with_rules(nodes, nodes, quorums, rules)?;
        // The cast is lossless, because `Quorums::majorities` has checked the range.
        let nodes = nodes as u16;
        Ok(Self {
            paxos,
            nodes,
            keys: PhantomData,
        })
    }

    /// Maps a node and a role to the corresponding [`Paxos`] process id.
    fn process(&self, node: ProcessId, role: Role) -> ProcessId {
        ProcessId(role as u16 * self.nodes + node.0)
    }

    /// Maps a [`Paxos`] process id back to its node and role.
    fn place(&self, process: ProcessId) -> (ProcessId, Role) {
        let role = Role::ALL[usize::from(process.0 / self.nodes)];
        (ProcessId(process.0 % self.nodes), role)
    }

    /// All nodes but this one.
    fn others(&self, me: ProcessId) -> impl Iterator<Item = ProcessId> + use<K, V, R> {
        let all = (0..self.nodes).map(ProcessId);
        all.filter(move |node| *node != me)
    }
}

impl<K: Data, V: Data, R: Rules> Protocol for Registers<K, V, R> {
    type State = State<K, V>;
    type Message = Message<K, V>;
    type Timer = Timer<K>;
    type Durable = Durable<K, V>;
    type Request = Request<K, V>;
    type Output = Output<Option<V>>;

    fn processes(&self) -> usize {
        self.nodes.into()
    }

    fn name(&self, process: ProcessId) -> String {
        format!("node {}", process.0)
    }

    fn initial(&self, _: ProcessId) -> State<K, V> {
        State::new()
    }

    fn step(
        &self,
        me: ProcessId,
        state: &mut State<K, V>,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        Step::new(self, me, state, effects).on_input(input);
    }

    fn timers(&self, state: &State<K, V>) -> Vec<Timer<K>> {
        let registers = state.iter();
        let open = registers.filter_map(|(key, register)| match register {
            Register::Open(decree) => Some((key, decree)),
            Register::Chosen(_) => None,
        });
        open.flat_map(|(key, decree)| {
            let read = decree.is_read().then(|| Timer::Read(key.clone()));
            decree.timers(&self.paxos, key).chain(read)
        })
        .collect()
    }

    fn default_timeout(&self, state: &State<K, V>, timer: &Timer<K>) -> Option<Durations> {
        Some(PaxosTimeouts::default().range(state, timer))
    }

    fn timer_kind(&self, state: &State<K, V>, timer: &Timer<K>) -> TimerKind {
        match timer {
            Timer::Decree { key, role, timer } => match state.get(key) {
                Some(Register::Open(decree)) => self.paxos.timer_kind(decree.role(*role), timer),
                // The decree is not open, so none of its timers is running. Any kind will do.
                Some(Register::Chosen(_)) | None => TimerKind::Plain,
            },
            Timer::Read(_) => TimerKind::Plain,
        }
    }

    fn durable(&self, state: &State<K, V>) -> Durable<K, V> {
        let mut durable = Durable::default();
        for (key, register) in state {
            match register {
                Register::Open(decree) => {
                    for record in decree.records(&self.paxos) {
                        let key = key.clone();
                        durable.apply(&Record::Decree { key, record });
                    }
                }
                Register::Chosen(value) => {
                    let kept = Kept::Chosen(value.clone());
                    durable.0.insert(key.clone(), kept);
                }
            }
        }
        durable
    }
}
