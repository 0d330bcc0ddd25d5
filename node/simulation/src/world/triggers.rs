//! Lets faults wait for events, and counts what a crash has interrupted.

use std::cell::RefCell;
use std::collections::BTreeSet;

use tokio::sync::oneshot;

use super::machine::{self, Machine};
use crate::events::Event;
use crate::outcome::count;

thread_local! {
    static WAITING: RefCell<Vec<(Event, oneshot::Sender<Machine>)>> = RefCell::default();
    static ON_CRASH: RefCell<BTreeSet<(Machine, Event)>> = RefCell::default();
}

pub(super) fn reset() {
    WAITING.take();
    ON_CRASH.take();
}

/// Counts an event, and wakes the faults that wait for it.
pub(crate) fn announce(machine: Machine, event: Event) {
    count(event);
    WAITING.with_borrow_mut(|waiting| {
        for (_, fault) in waiting.extract_if(.., |(awaited, _)| *awaited == event) {
            // The period of faults may have ended.
            let _ = fault.send(machine);
        }
    });
}

/// Waits for an event, and returns its machine.
pub(crate) async fn next(event: Event) -> Machine {
    let (sender, receiver) = oneshot::channel();
    WAITING.with_borrow_mut(|waiting| waiting.push((event, sender)));
    receiver.await.expect("the sender outlives all tasks")
}

/// Sets whether a crash of the running process counts as this event. Returns whether that changed.
pub(crate) fn count_on_crash(event: Event, counts: bool) -> bool {
    ON_CRASH.with_borrow_mut(|events| match counts {
        true => events.insert((machine::current(), event)),
        false => events.remove(&(machine::current(), event)),
    })
}

/// Removes the events as which a crash of a machine's process counts.
pub(crate) fn take_crash_events(machine: Machine) -> Vec<Event> {
    ON_CRASH.with_borrow_mut(|events| {
        let own = events.extract_if(.., |(other, _)| *other == machine);
        own.map(|(_, event)| event).collect()
    })
}
