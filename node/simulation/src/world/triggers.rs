//! Lets faults wait for events, and counts the events that meet or that a crash interrupts.

use std::cell::RefCell;
use std::time::Duration;

use tokio::sync::oneshot;

use super::clock;
use super::machine::{self, Machine, Undo};
use crate::events::Event;
use crate::outcome::{count, count_pair};

/// The time after an event within which another forms a pair with it.
const NEAR: Duration = Duration::from_millis(100);

thread_local! {
    static WAITING: RefCell<Vec<(Event, oneshot::Sender<Machine>)>> = RefCell::default();
    static ON_CRASH: RefCell<Vec<(Machine, Event)>> = RefCell::default();
    /// For each rare event, how many lasting ones are under way, and until when the last is near.
    static RECENT: RefCell<[(usize, Duration); Event::RARE.len()]> = RefCell::default();
}

pub(super) fn reset() {
    WAITING.take();
    ON_CRASH.take();
    RECENT.take();
}

/// Counts an event, and wakes the faults that wait for it.
pub(crate) fn announce(machine: Machine, event: Event) {
    count(event);
    if let Some(place) = Event::RARE.iter().position(|it| *it == event) {
        RECENT.with_borrow_mut(|recent| {
            for (first, (lasting, until)) in Event::RARE.iter().zip(&*recent) {
                if *lasting > 0 || clock::time() < *until {
                    count_pair(*first, event);
                }
            }
            recent[place].1 = clock::time() + NEAR;
        });
    }
    WAITING.with_borrow_mut(|waiting| {
        for (_, fault) in waiting.extract_if(.., |(awaited, _)| *awaited == event) {
            // The period of faults may have ended.
            let _ = fault.send(machine);
        }
    });
}

/// Announces a rare event that lasts until the result is dropped.
pub(crate) fn announce_lasting(machine: Machine, event: Event) -> Undo {
    announce(machine, event);
    let place = Event::RARE.iter().position(|it| *it == event);
    let place = place.expect("the event is rare");
    RECENT.with_borrow_mut(|recent| recent[place].0 += 1);
    Undo::new(move || {
        RECENT.with_borrow_mut(|it| it[place] = (it[place].0 - 1, clock::time() + NEAR));
    })
}

/// Waits for an event, and returns its machine.
pub(crate) async fn next(event: Event) -> Machine {
    let (sender, receiver) = oneshot::channel();
    WAITING.with_borrow_mut(|waiting| waiting.push((event, sender)));
    receiver.await.expect("the sender outlives all tasks")
}

/// Sets whether a crash of the running process counts as this event. Returns whether that changed.
pub(crate) fn count_on_crash(event: Event, counts: bool) -> bool {
    let own = (machine::current(), event);
    ON_CRASH.with_borrow_mut(|events| {
        let has_counted = events.contains(&own);
        match (has_counted, counts) {
            (false, true) => events.push(own),
            (true, false) => events.retain(|it| *it != own),
            _ => {}
        }
        has_counted != counts
    })
}

/// Removes the events as which a crash of a machine's process counts.
pub(crate) fn take_crash_events(machine: Machine) -> Vec<Event> {
    ON_CRASH.with_borrow_mut(|events| {
        let own = events.extract_if(.., |(other, _)| *other == machine);
        own.map(|(_, event)| event).collect()
    })
}
