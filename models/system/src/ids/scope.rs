//! A *scope* declares which parts of a state a predicate reads.
//!
//! `Condition` holds plain functions, and a new field would break the public API. So the predicate
//! itself stores its [`Scope`]. To get the scope, [`ask`] sets a thread-local flag and calls the
//! predicate. The predicate sees the flag, reports its scope and returns early.
//!
//! A wrapper around a scoped predicate does not inherit the scope, because the wrapper may read
//! more of the state or negate the result.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::{Arc, Weak};

/// The parts of a state that a predicate reads. With `EachProcess`, for example, an invariant is
/// violated if any single process violates it. The search then needs to evaluate the predicate only
/// when it meets a new process state.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Reads {
    /// The whole state. The predicate's results are not cached.
    Everything,
    /// The whole state except the messages in flight.
    AllButNetwork,
    /// The states of all running processes, and the progress of the `NewWork` client. That client
    /// submits requests once faults end. Only liveness goals use this variant.
    Running,
    View,
    EachProcess,
    EachProcessWithView,
    EachPair,
    /// Each message in flight, with its sender and its receiver.
    EachMessage,
    /// The view, and the messages that `Application::is_recorded` selects.
    Recorded,
    /// The process that a step changes, before and after the step.
    ProcessStep,
    /// Only the result of one [promise](crate::promises).
    Promise,
    /// The predicate is the built-in check that renumbering ballots or terms preserves transitions.
    /// The vector identifies the check's fairness assumptions by their `Fairness::class` addresses.
    /// If the search has the same assumptions, it runs the check directly on interned ids.
    SameSteps(Vec<usize>),
}

impl Reads {
    /// True if the predicate reads only one process, or one pair of processes, at a time.
    pub fn is_of_processes(&self) -> bool {
        matches!(self, Self::EachProcess | Self::EachPair)
    }
}

/// The parts of a state that a predicate reads, and whether the state is canonicalised first.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Scope {
    pub reads: Reads,
    /// Whether the predicate reads the canonical form instead of the state that the search found.
    pub of_canonical: bool,
}

impl Scope {
    pub const UNKNOWN: Self = Self::of(Reads::Everything);

    pub const fn of(reads: Reads) -> Self {
        Self {
            reads,
            of_canonical: false,
        }
    }
}

/// The reply of a predicate to [`ask`].
#[derive(Clone, Default)]
pub enum Reply {
    #[default]
    Opaque,
    /// The predicate has no scope, but calls a predicate that has one.
    Wrapper,
    Scoped(Scope),
}

thread_local! {
    /// The address of the predicate whose scope this thread is querying, if any.
    static ASKED: Cell<Option<usize>> = const { Cell::new(None) };
    static REPLY: Cell<Reply> = const { Cell::new(Reply::Opaque) };
}

/// The identity of a function.
pub fn address<F: ?Sized>(function: &Arc<F>) -> usize {
    Arc::as_ptr(function).addr()
}

/// Returns the scope of the predicate at this [`address`]. `call` must invoke the predicate with
/// valid arguments, because a predicate without a scope is evaluated as usual.
pub fn ask(predicate: usize, call: &dyn Fn() -> bool) -> Reply {
    let outer = (ASKED.replace(Some(predicate)), REPLY.take());
    let called = catch_unwind(AssertUnwindSafe(call));
    ASKED.set(outer.0);
    let reply = REPLY.replace(outer.1);
    called.map_or_else(|panic| resume_unwind(panic), |_| reply)
}

/// If `ask` is querying the address `predicate`, stores `reply()` and returns `true`. Every scoped
/// predicate calls this function first, and returns immediately if the result is `true`.
pub fn replies(predicate: usize, reply: &dyn Fn() -> Reply) -> bool {
    let Some(asked) = ASKED.get() else {
        return false;
    };
    REPLY.set(match asked == predicate {
        true => reply(),
        false => Reply::Wrapper,
    });
    asked == predicate
}

/// Builds a closure that knows its own [`address`], by passing that address to `function`.
pub fn with_address<F>(function: impl FnOnce(usize) -> F) -> Arc<F> {
    Arc::new_cyclic(|this: &Weak<F>| function(this.as_ptr().addr()))
}

/// Builds a predicate that normally evaluates `$holds`, but answers [`ask`] with `$reply`.
macro_rules! scoped {
    (|$($argument:ident: $type:ty),*| $holds:expr, $reply:expr) => {
        $crate::ids::scope::with_address(|this| {
            move |$($argument: $type),*| $crate::ids::scope::replies(this, &|| $reply) || $holds
        })
    };
}
pub(crate) use scoped;

impl From<Reads> for Reply {
    fn from(reads: Reads) -> Self {
        Self::Scoped(Scope::of(reads))
    }
}
