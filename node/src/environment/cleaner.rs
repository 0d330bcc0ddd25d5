//! Frees large values on a background thread, because freeing many allocations would stall the
//! event loop.

use std::sync::LazyLock;
use std::sync::mpsc::{Sender, channel};
use std::thread;

use super::simulator::simulator;

/// The queue of the one thread that all nodes of a program share.
static GARBAGE: LazyLock<Sender<Box<dyn Send>>> = LazyLock::new(|| {
    let (garbage, queue) = channel();
    let thread = thread::Builder::new().name("cleaner".to_owned());
    // If no thread starts, the queue is closed.
    let _ = thread.spawn(move || queue.into_iter().for_each(drop));
    garbage
});

/// Drops a value soon. It may never be dropped if the program ends, so it must own nothing but
/// memory.
pub(crate) fn drop_in_background(value: impl Send + 'static) {
    if simulator().is_some() {
        return;
    }
    // A closed queue returns the value, and it is dropped here.
    let _ = GARBAGE.send(Box::new(value));
}
