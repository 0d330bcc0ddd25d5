//! Counts the message delays of a write and of a read when nothing fails.
//!
//! Under sequential consistency, a write and a read together take at least one delay (R. Lipton, J.
//! Sandberg: *PRAM: A Scalable Shared Memory*, Princeton CS-TR-180-88, 1988). Otherwise, two
//! processes that each write one register and read the other would both read the initial value.

use quorate::mutant::Mutated;
use quorate::protocol::{Input, ProcessId, Protocol};

use super::Replicated;
use super::objects::{ClientOutput, ClientRequest};
use super::workload::Action;
use crate::lockstep::Lockstep;

/// An election takes four rounds. The messages of a mutant may never end.
const ROUNDS_MAX: usize = 16;

/// The latency of operations, in message delays, at the slowest process that serves clients.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Delays {
    /// The latency of a write.
    pub write: usize,
    /// The latency of a read.
    pub read: usize,
}

/// The processes once they can serve requests. If they need a leader, process 0 leads.
pub(super) fn ready<P: Replicated>(protocol: &Mutated<P>) -> Lockstep<'_, Mutated<P>> {
    let mut run = Lockstep::new(protocol);
    for timer in P::election() {
        if protocol.timers(&run.states[0]).contains(&timer) {
            run.step(ProcessId(0), Input::Timeout(timer));
        }
        for _ in 0..ROUNDS_MAX {
            run.round(|_, _| ());
        }
    }
    run.outputs.clear();
    run
}

pub(super) fn delays<P: Replicated>(protocol: &Mutated<P>) -> Delays {
    let at = |process, action| {
        let (mut run, mut delays) = (ready(protocol), 0);
        run.step(process, Input::Submit(P::Request::new(1, 'x', action)));
        while !run
            .outputs
            .iter()
            .any(|(_, output)| output.reply().is_some())
        {
            assert!(!run.is_idle(), "a request gets no response");
            run.round(|_, _| ());
            delays += 1;
        }
        delays
    };
    let slowest = |action| {
        let processes = (0..).map(ProcessId).take(protocol.processes());
        processes
            .map(|process| at(process, action))
            .max()
            .unwrap_or(0)
    };
    Delays {
        write: slowest(P::OBJECTS.update()),
        read: slowest(Action::Read),
    }
}
