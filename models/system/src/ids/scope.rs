//! A *scope* declares which parts of a state a predicate reads.
//!
//! `Condition` is a released type that holds plain functions, so it has no field for a scope. A
//! scoped predicate therefore owns its [`Scope`], and states it when [`ask`] calls it. A function
//! that only wraps a scoped predicate cannot answer, because it may read more or negate the result.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::{Arc, Weak};

/// The parts of a state that a predicate reads, called its arguments. A state is a witness if one
/// of its arguments is, so the search evaluates the predicate only when an argument is new.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Reads {
    /// The whole state: there is no cache.
    Everything,
    /// The processes, the view and the counters, together.
    AllButNetwork,
    /// The processes that are up and the stage of new work, together. Only goals have this scope.
    Running,
    View,
    EachProcess,
    EachProcessWithView,
    EachPair,
    /// Each message in flight, with its sender and its receiver.
    EachMessage,
    /// The view and the recorded messages, together.
    Recorded,
    /// The process that a step changes, before and after the step.
    ProcessStep,
    /// Whether a process breaks a promise in a step.
    Promise,
    /// The property that a renumbering preserves steps, under the fairness assumptions with these
    /// addresses. The search compares the steps on ids first.
    SameSteps(Vec<usize>),
}

impl Reads {
    /// Whether the predicate reads only single processes or pairs, so the rest can be omitted.
    pub fn is_of_processes(&self) -> bool {
        matches!(self, Self::EachProcess | Self::EachPair)
    }
}

/// The parts and the form of a state that a predicate reads.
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
    /// The identity of the predicate that this thread is asking.
    static ASKED: Cell<Option<usize>> = const { Cell::new(None) };
    static REPLY: Cell<Reply> = const { Cell::new(Reply::Opaque) };
}

/// The identity of a function.
pub fn address<F: ?Sized>(function: &Arc<F>) -> usize {
    Arc::as_ptr(function).addr()
}

/// Asks the predicate with this [`address`] for its scope. `call` must call it with valid
/// arguments, because a predicate without a scope is simply evaluated.
pub fn ask(predicate: usize, call: &dyn Fn() -> bool) -> Reply {
    let outer = (ASKED.replace(Some(predicate)), REPLY.take());
    let called = catch_unwind(AssertUnwindSafe(call));
    ASKED.set(outer.0);
    let reply = REPLY.replace(outer.1);
    called.map_or_else(|panic| resume_unwind(panic), |_| reply)
}

/// Whether the current call only queries the scope of `predicate`. If so, stores the reply.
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

/// A function that knows its own [`address`].
pub fn with_address<F>(function: impl FnOnce(usize) -> F) -> Arc<F> {
    Arc::new_cyclic(|this: &Weak<F>| function(this.as_ptr().addr()))
}

/// Wraps the predicate `|arguments| holds` in an `Arc`. The predicate answers [`ask`] with `reply`.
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
