//! Shows a process's vector clock, objects and buffered updates in the Explorer.

use quorate::protocol::{ProcessId, Protocol};
use quorate::replication::VectorClock;
use quorate::replication::operation_based::{DataType, State};
use quorate_checker::shown::{Fact, Value};
use quorate_checker::words::words;

use crate::replication::Key;

/// The variables that the Explorer shows for a running process.
pub fn facts<T: DataType>(protocol: &impl Protocol, state: &State<Key, T>) -> Vec<Fact> {
    let numbers = |clock: &VectorClock| {
        let processes = (0..).map(ProcessId).take(protocol.processes());
        let numbers = processes.map(|id| format!("{}: {}", protocol.name(id), clock.number(id)));
        numbers.collect::<Vec<_>>()
    };
    let clock = Fact::new("clock", numbers(&state.stored.clock)).meaning(
        "The vector clock: the number of updates from each process that have been applied here.",
    );
    let objects = state.stored.objects.iter().map(|(key, object)| {
        Fact::new(key.to_string(), Value::of(object))
            .meaning("The state of the object after the applied updates.")
    });
    let mut facts: Vec<_> = std::iter::once(clock).chain(objects).collect();
    if !state.stored.unconfirmed.is_empty() {
        facts.push(Fact::new("delivered", numbers(&state.delivered)).meaning(
            "The number of this process's updates that each process has acknowledged. Later \
             updates are resent.",
        ));
    }
    if !state.early.is_empty() {
        let early = state.early.iter().map(|((writer, number), update)| {
            format!(
                "update {number} of {}: {}",
                protocol.name(*writer),
                words(update)
            )
        });
        facts.push(Fact::new("buffered", Vec::from_iter(early)).meaning(
            "Causal delivery buffers these updates until the updates that they depend on have \
             been applied.",
        ));
    }
    facts
}
