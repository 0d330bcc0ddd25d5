//! Detects whether a predicate, such as a property or an action's precondition, reads the messages
//! in flight. The search calls the predicate on a state from which the network has been removed.
//! Any attempt to read the network then unwinds the stack, and this module catches the unwinding.
//!
//! If the predicate never reads the network, its result holds for any set of messages in flight.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use quorate_checker::panics::{self, describe_panic};

use super::admission::Declined;

thread_local! {
    /// Whether the closure passed to `unless_read` has tried to read the network. `None` if no such
    /// closure is running.
    static WAS_READ: Cell<Option<bool>> = const { Cell::new(None) };
}

/// The search evaluates some predicates on states from which the network has been removed. If a
/// predicate reads the network anyway, this function aborts it by unwinding to `unless_read`.
pub fn on_read() -> ! {
    assert!(
        WAS_READ.get().is_some(),
        "a property reads the network, but is declared `without_network`"
    );
    WAS_READ.set(Some(true));
    // Unlike `panic!`, `resume_unwind` prints nothing.
    resume_unwind(Box::new(()))
}

/// Runs `code`. Returns `None` if `code` tries to read the messages of a state from which the
/// network has been removed.
pub(super) fn unless_read<T>(code: impl FnOnce() -> T) -> Option<T> {
    let outer = WAS_READ.replace(Some(false));
    let result = catch_unwind(AssertUnwindSafe(code));
    let was_read = WAS_READ.replace(outer) == Some(true);
    (!was_read).then(|| result.unwrap_or_else(|panic| resume_unwind(panic)))
}

/// Runs `code`, which calls into the model, and catches its panics.
///
/// # Errors
///
/// If `code` panics, or tries to read the messages of a state from which the network has been
/// removed. The checker then falls back to a search without subsumption, which reports any panic of
/// the model.
pub fn guarded<T>(code: impl FnOnce() -> T) -> Result<T, Declined> {
    panics::watch();
    match catch_unwind(AssertUnwindSafe(|| unless_read(code))) {
        Ok(Some(result)) => Ok(result),
        Ok(None) => Err(Declined(
            "an invariant or a guard without a scope reads the network".to_owned(),
        )),
        Err(panic) => Err(Declined(describe_panic(&*panic))),
    }
}
