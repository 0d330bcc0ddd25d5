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

/// The parts of a state that a predicate reads. The search may skip the predicate if it has already
/// met the same value of those parts. With the `Each` variants, one process, pair or message must
/// suffice for an example or a counterexample.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Reads {
    /// The whole state. The predicate's results are not cached.
    Everything,
    /// The whole state except the messages in flight.
    AllButNetwork,
    /// The running processes, and the progress of the post-stabilisation client. Only for
    /// eventually-always goals.
    Running,
    View,
    EachProcess,
    EachProcessWithView,
    EachPair,
    /// Each message in flight, with its sender and its receiver.
    EachMessage,
    /// The application's state, and the messages that the application records.
    Recorded,
    /// The process that a step changes, before and after the step.
    ProcessStep,
    /// Only the result of one [assertion on protocol steps](crate::promises).
    Promise,
    /// Marks the built-in check that renumbering ballots or terms preserves transitions. The search
    /// has a faster version of this check, which it uses if the fairness assumptions match. The
    /// vector holds the addresses of the assumptions' functions.
    SameSteps(Vec<usize>),
}

impl Reads {
    pub fn only_for(self, purpose: Purpose) -> Reply {
        Reply::Scoped(Scope::of(self), Some(purpose))
    }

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

/// The kinds of property for which a predicate can be built.
#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Purpose {
    Invariant,
    Reachability,
    EventuallyAlways,
}

/// The reply of a predicate to [`ask`].
#[derive(Clone, Default)]
pub enum Reply {
    #[default]
    Opaque,
    /// The predicate does not declare what it reads, but calls a predicate that does.
    Wrapper,
    /// The scope, and the kind of property for which it is valid. `None` means every kind.
    Scoped(Scope, Option<Purpose>),
}

impl Reply {
    /// Drops the scope if the predicate was built for another kind of property. For example, a
    /// single process can show that "some process leads" is reachable, but cannot refute it as an
    /// invariant.
    pub fn used_for(self, purpose: Option<Purpose>) -> Self {
        match self {
            Self::Scoped(_, built @ Some(_)) if built != purpose => Self::Opaque,
            other => other,
        }
    }
}

thread_local! {
    /// The address of the predicate that this thread is asking what it reads, if any.
    static ASKED: Cell<Option<usize>> = const { Cell::new(None) };
    static REPLY: Cell<Reply> = const { Cell::new(Reply::Opaque) };
}

/// The identity of a function.
pub fn address<F: ?Sized>(function: &Arc<F>) -> usize {
    Arc::as_ptr(function).addr()
}

/// Asks the predicate at this [`address`] which parts of a state it reads. `call` must pass valid
/// arguments, because an ordinary predicate ignores the question and runs normally.
pub fn ask(predicate: usize, call: &dyn Fn() -> bool) -> Reply {
    let outer = (ASKED.replace(Some(predicate)), REPLY.take());
    let called = catch_unwind(AssertUnwindSafe(call));
    ASKED.set(outer.0);
    let reply = REPLY.replace(outer.1);
    called.map_or_else(|panic| resume_unwind(panic), |_| reply)
}

/// Answers [`ask`] if it is querying this predicate, and returns whether it was. A predicate that
/// declares what it reads calls this first, and skips its own body if the result is `true`.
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
        Self::Scoped(Scope::of(reads), None)
    }
}
