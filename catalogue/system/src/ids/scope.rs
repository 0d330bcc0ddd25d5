//! A *scope* declares which parts of a state a predicate reads.
//!
//! A `Condition` holds its predicates as plain functions, so the predicate itself stores its
//! [`Scope`]. To get the scope, [`ask`] sets a thread-local flag and calls the predicate. The
//! predicate sees the flag, reports its scope and returns early.
//!
//! A wrapper around a scoped predicate does not inherit the scope, because the wrapper may read
//! more of the state or negate the result.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::{Arc, Weak};

/// The parts of a state that a predicate reads. The search may skip the predicate in a state if it
/// has already checked another state in which those parts were the same.
///
/// With the `Each` variants, the search tracks each process, pair or message separately. That is
/// sound only if a single process, pair or message is enough to make a state an example or a
/// counterexample. For instance, one pair of processes can refute "there is at most one leader".
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Reads {
    /// The whole state. The predicate's results are not cached.
    Everything,
    /// The whole state except the messages in flight.
    AllButNetwork,
    /// The running processes. If `Settling::serving` has added a client, the predicate may also
    /// read how far that client has got through its requests. Valid only in a
    /// `Condition::EventuallyAlways`.
    Running,
    View,
    EachProcess,
    EachProcessWithView,
    EachPair,
    /// Each message in flight, with its sender and its receiver.
    EachMessage,
    /// The client's history of requests and outputs, and the messages for which
    /// `Application::is_recorded` is true.
    Recorded,
    /// The process that a step changes, before and after the step.
    ProcessStep,
    /// Only the result of one [assertion on protocol steps](crate::promises).
    Promise,
    /// Marks the built-in check that renumbering ballots or terms preserves transitions.
    ///
    /// The search can replace this check with a faster one, but only if the check and the search
    /// use the same fairness assumptions. The vector lists the check's assumptions, as function
    /// addresses.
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
    /// Whether the predicate reads the canonical form of a state instead of the state itself. In
    /// the canonical form, terms may be renumbered, for example.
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

/// What [`ask`] found out about the parts of a state that a predicate reads.
#[derive(Clone, Default)]
pub enum Reply {
    #[default]
    Opaque,
    /// The predicate does not declare what it reads, but calls a predicate that does.
    Wrapper,
    /// The predicate declares what it reads. If a `Purpose` is given, the declaration is valid only
    /// in that kind of property.
    Scoped(Scope, Option<Purpose>),
}

impl Reply {
    /// A predicate's declaration of what it reads may be valid for only one kind of property. If
    /// `purpose` is another kind, this function discards the declaration.
    ///
    /// Take "some process leads". As a reachability goal, it can be checked one process at a time.
    /// As an invariant it cannot, because a violation depends on all processes together.
    pub fn used_for(self, purpose: Option<Purpose>) -> Self {
        match self {
            Self::Scoped(_, built @ Some(_)) if built != purpose => Self::Opaque,
            other => other,
        }
    }
}

thread_local! {
    /// During a call of `ask`, the address of the predicate that should reply.
    static ASKED: Cell<Option<usize>> = const { Cell::new(None) };
    static REPLY: Cell<Reply> = const { Cell::new(Reply::Opaque) };
}

pub fn address<F: ?Sized>(function: &Arc<F>) -> usize {
    Arc::as_ptr(function).addr()
}

/// Asks the predicate at this [`address`] which parts of a state it reads.
///
/// `call` is a closure that calls the predicate. It must pass valid arguments, because an ordinary
/// predicate ignores the question and runs normally.
pub fn ask(predicate: usize, call: &dyn Fn() -> bool) -> Reply {
    let outer = (ASKED.replace(Some(predicate)), REPLY.take());
    let called = catch_unwind(AssertUnwindSafe(call));
    ASKED.set(outer.0);
    let reply = REPLY.replace(outer.1);
    called.map_or_else(|panic| resume_unwind(panic), |_| reply)
}

/// Lets a predicate tell [`ask`] which parts of a state it reads.
///
/// A predicate calls `replies` before its own body, and passes its own address. If the predicate is
/// the one that `ask` is querying, `replies` stores `reply()` for `ask` and returns true. The
/// predicate then skips its body.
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

/// Builds a closure that knows its own [`address`]. `function` receives the address at which the
/// closure will be stored, and returns the closure.
pub fn with_address<F>(function: impl FnOnce(usize) -> F) -> Arc<F> {
    Arc::new_cyclic(|this: &Weak<F>| function(this.as_ptr().addr()))
}

/// Builds a predicate with the body `$holds`. `$reply` declares which parts of a state the body
/// reads. The search retrieves that declaration with [`ask`].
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
