//! Runs the measurements of a benchmark, and cancels them at SIGINT or SIGTERM.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Error, Result};
use quorate_command::user_file::is_stream;
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::flag::register_conditional_default;
use signal_hook::low_level::emulate_default_handler;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::Mutex;

use crate::runtime::{Runtime, single_threaded};

/// The user has ended the benchmark.
#[derive(Clone, Copy, Debug, Eq, PartialEq, thiserror::Error)]
pub(super) enum Interruption {
    #[error("interrupted")]
    Interrupted,
    #[error("terminated")]
    Terminated,
}

impl Interruption {
    /// Ends the process by its signal, so that a shell also ends the loop around it.
    pub(super) fn raise(self) -> io::Result<()> {
        emulate_default_handler(match self {
            Self::Interrupted => SIGINT,
            Self::Terminated => SIGTERM,
        })
    }
}

/// A runtime that catches the signals from its creation on, so that none is lost between two
/// measurements.
pub(super) struct Runner {
    signals: Mutex<[Signal; 2]>,
    is_blocked: Arc<AtomicBool>,
    runtime: Runtime,
}

impl Runner {
    pub(super) fn new() -> io::Result<Self> {
        let (runtime, is_blocked) = (single_threaded()?, Arc::new(AtomicBool::new(false)));
        let catch = |number| {
            register_conditional_default(number, Arc::clone(&is_blocked))?;
            runtime.block_on(async { signal(SignalKind::from_raw(number)) })
        };
        Ok(Self {
            signals: Mutex::new([catch(SIGINT)?, catch(SIGTERM)?]),
            is_blocked,
            runtime,
        })
    }

    /// Runs a future. A signal takes effect in its next call of [`Runner::until_signal`].
    pub(super) fn block_on<F: Future>(&self, future: F) -> F::Output {
        self.runtime.block_on(future)
    }

    /// Runs I/O that may block forever, for example on a pipe. A signal then ends the process at once.
    pub(super) fn blocking<T>(&self, io: impl FnOnce() -> T) -> T {
        self.is_blocked.store(true, Ordering::SeqCst);
        let output = io();
        self.is_blocked.store(false, Ordering::SeqCst);
        output
    }

    /// Runs I/O on an output file. A signal ends it only if the file is a stream, which may block
    /// forever. Any other file would be left unfinished.
    pub(super) fn writing<T>(&self, file: &Path, io: impl FnOnce() -> T) -> T {
        match is_stream(file) {
            true => self.blocking(io),
            false => io(),
        }
    }

    async fn next_signal(&self) -> Error {
        let [interrupts, terminations] = &mut *self.signals.lock().await;
        tokio::select! {
            _ = interrupts.recv() => Interruption::Interrupted.into(),
            _ = terminations.recv() => Interruption::Terminated.into(),
        }
    }

    /// Awaits a future, or drops it at the next signal. That kills the nodes which it has started.
    pub(super) async fn until_signal<T>(&self, work: impl Future<Output = Result<T>>) -> Result<T> {
        tokio::select! {
            // A terminal's Ctrl-C also ends the nodes, which is then no failure of theirs.
            biased;
            error = self.next_signal() => Err(error),
            result = work => result,
        }
    }

    /// Runs [`Runner::until_signal`].
    pub(super) fn run<T>(&self, work: impl Future<Output = Result<T>>) -> Result<T> {
        self.block_on(self.until_signal(work))
    }
}

/// Prints the outcomes of an experiment, even if it has ended early. Its error comes first.
pub(super) fn show_finished<T>(
    measured: Result<()>,
    outcomes: &[T],
    print: impl FnOnce(&[T]) -> Result<()>,
) -> Result<()> {
    if outcomes.is_empty() {
        return measured;
    }
    measured.and(print(outcomes))
}
