//! Turns a time limit into a flag, which an inner loop can read far more cheaply than the clock.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread;
use std::time::Duration;

const STACK_BYTES: usize = 64 << 10;

#[derive(Debug)]
pub struct Alarm {
    has_rung: Arc<AtomicBool>,
    /// Dropping the sender ends the alarm's thread.
    _owner: Sender<()>,
}

impl Alarm {
    /// Returns `None` if no thread can be started.
    pub fn after(time: Duration) -> Option<Self> {
        let has_rung = Arc::new(AtomicBool::new(time.is_zero()));
        let flag = Arc::clone(&has_rung);
        let (owner, dropped) = channel();
        let wait = move || {
            if dropped.recv_timeout(time) == Err(RecvTimeoutError::Timeout) {
                flag.store(true, Ordering::Relaxed);
            }
        };
        thread::Builder::new()
            .stack_size(STACK_BYTES)
            .spawn(wait)
            .ok()?;
        Some(Self {
            has_rung,
            _owner: owner,
        })
    }

    #[inline]
    pub fn has_rung(&self) -> bool {
        self.has_rung.load(Ordering::Relaxed)
    }
}
