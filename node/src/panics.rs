//! Turns a panic of a user's code into an error.

use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};

use crate::alert::alert;

/// Runs `code`, and returns the message of its panic as the error. The code must change no state
/// that is used afterwards.
pub(crate) fn catch<T>(code: impl FnOnce() -> T) -> Result<T, String> {
    catch_unwind(AssertUnwindSafe(code)).map_err(|panic| message(&*panic))
}

/// Warns at the start of a node if [`catch`] cannot work.
pub(crate) fn warn_if_aborting() {
    if cfg!(panic = "abort") {
        alert(
            "this program is built with `panic = \"abort\"`, so a query or a request that panics \
             stops each node that the client tries: build it with `panic = \"unwind\"`",
        );
    }
}

pub(crate) fn message(panic: &(dyn Any + Send)) -> String {
    let formatted = panic.downcast_ref::<String>().map(String::as_str);
    let message = formatted.or(panic.downcast_ref::<&str>().copied());
    message.unwrap_or("there is no message").to_owned()
}
