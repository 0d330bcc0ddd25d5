//! Counts the message delays of a write and of a read when nothing fails.
//!
//! Under sequential consistency, a write and a read together take at least one delay (R. Lipton, J.
//! Sandberg: *PRAM: A Scalable Shared Memory*, Princeton CS-TR-180-88, 1988). Otherwise, two
//! processes that each write one register and read the other would both read the initial value.

use quorate::protocol::ProcessId;
use quorate_system::SystemState;
use quorate_system::cost::{Counted, cost_when};

use super::Replicated;
use super::clients::Clients;
use super::interface::Visitor;
use super::object::Object;
use super::workload::{Action, Client, Workload};

/// The latency of operations, in message delays, at the slowest process that serves clients.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Delays {
    /// The latency of a write.
    pub write: usize,
    /// The latency of a read.
    pub read: usize,
}

/// A visitor that counts a protocol's message delays.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ToCount;

impl Visitor for ToCount {
    type Output = Delays;

    fn visit<O, P>(self, objects: O, protocol: impl Fn() -> P + Send + Sync + 'static) -> Delays
    where
        O: Object,
        P: Replicated<O>,
    {
        let delays = |action| {
            let processes = (0..).map(ProcessId).take(protocol().processes());
            let delays = processes.map(|process| {
                let client = Client {
                    process,
                    operations: vec![('x', action)],
                };
                let clients = Clients {
                    objects,
                    workloads: vec![Workload(vec![client])],
                    forgets_spent: false,
                    crashes: false,
                    terms: 1,
                    terms_left: 0,
                };
                let counted = Counted {
                    asks: |_, _| true,
                    begins: |_| true,
                    ends: |state: &SystemState<P, Clients<O>>| state.view.waiting.is_empty(),
                    node: |_, process| process.index(),
                };
                cost_when(P::are_ready, protocol(), clients, &counted).delays
            });
            delays.max().unwrap_or(0)
        };
        Delays {
            write: delays(O::change()),
            read: delays(Action::Read),
        }
    }
}
