//! Threads whose stacks suffice for a user's most deeply nested values.

use std::panic::resume_unwind;
use std::thread::{self, Builder};

/// The stack of each thread that decodes, compares, clones or drops a user's values. Release 0.1.5
/// had no limit on nesting, and could commit about 30,000 levels. An unoptimised build needs about
/// 15 MiB for those. The operating system provides only the pages that are used.
pub(crate) const STACK_BYTES: usize = 64 << 20;

pub(crate) fn thread_builder(name: impl Into<String>) -> Builder {
    Builder::new().name(name.into()).stack_size(STACK_BYTES)
}

/// Runs `work` on a new thread, and waits for the result. A panic continues on the calling thread.
pub(crate) fn on_large_stack<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    thread::scope(|scope| {
        let thread = thread_builder("nested value").spawn_scoped(scope, work);
        let thread = thread.expect("the operating system has room for a thread");
        thread.join().unwrap_or_else(|panic| resume_unwind(panic))
    })
}
