//! The asynchronous runtime of a command.

use std::io;
use std::pin::{Pin, pin};

use tokio::runtime::Builder;

/// A runtime that does not wait for its blocking tasks when it is dropped. A DNS look-up is such a
/// task and cannot be cancelled, so waiting for it would defeat `--timeout`.
#[derive(Debug)]
pub(crate) struct Runtime(Option<tokio::runtime::Runtime>);

impl Runtime {
    pub(crate) fn block_on<F: Future>(&self, future: F) -> F::Output {
        let mut output = None;
        self.run(pin!(async { output = Some(future.await) }));
        output.expect("the future has completed")
    }

    /// Tokio's loop is compiled once for each type of future, so all futures have one type.
    fn run(&self, future: Pin<&mut dyn Future<Output = ()>>) {
        let runtime = self.0.as_ref().expect("only `drop` takes the runtime");
        runtime.block_on(future);
    }
}

impl Drop for Runtime {
    fn drop(&mut self) {
        if let Some(runtime) = self.0.take() {
            runtime.shutdown_background();
        }
    }
}

/// A runtime that runs its tasks on this thread.
pub(crate) fn single_threaded() -> io::Result<Runtime> {
    let runtime = Builder::new_current_thread().enable_all().build()?;
    Ok(Runtime(Some(runtime)))
}
