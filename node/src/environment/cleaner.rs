//! Frees large values on a background thread, because freeing many allocations would stall the
//! event loop.

use std::sync::LazyLock;
use std::sync::mpsc::{Sender, channel};

use super::simulator::simulator;
use super::threads::thread_builder;

/// The queue of the cleaner thread, which all nodes in a program share.
static GARBAGE: LazyLock<Sender<Box<dyn Send>>> = LazyLock::new(|| {
    let (garbage, queue) = channel();
    let thread = thread_builder("cleaner");
    // If the thread cannot start, the queue closes, and callers drop their values themselves.
    let _ = thread.spawn(move || queue.into_iter().for_each(drop));
    garbage
});

/// Drops a value on the cleaner thread. The program may exit before that happens, so the value must
/// own no resource other than memory.
pub(crate) fn drop_in_background(value: impl Send + 'static) {
    if simulator().is_some() {
        return;
    }
    // If the queue is closed, `send` returns the value in its error, which is dropped here.
    let _ = GARBAGE.send(Box::new(value));
}
