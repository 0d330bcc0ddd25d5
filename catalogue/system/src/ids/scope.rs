//! A *scope* declares which parts of a state a predicate reads.
//!
//! A wrapper around a scoped predicate does not inherit the scope, because the wrapper may read
//! more of the state or negate the result.

use std::sync::Arc;

use quorate_checker::Predicate;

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
    pub fn only_for(self, purpose: Purpose) -> Declared {
        Declared {
            scope: Scope::of(self),
            purpose: Some(purpose),
        }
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

/// A predicate's declaration of its scope.
#[derive(Clone)]
pub struct Declared {
    pub scope: Scope,
    /// If set, the declaration is valid only in this kind of property.
    ///
    /// Take "some process leads". As a reachability goal, it can be checked one process at a time.
    /// As an invariant it cannot, because a violation depends on all processes together.
    pub purpose: Option<Purpose>,
}

impl From<Reads> for Declared {
    fn from(reads: Reads) -> Self {
        Self {
            scope: Scope::of(reads),
            purpose: None,
        }
    }
}

/// Builds a predicate with the given declaration, if there is one.
pub fn scoped<F: ?Sized>(declared: impl Into<Option<Declared>>, function: Arc<F>) -> Predicate<F> {
    let mut predicate = Predicate::new(function);
    if let Some(declared) = declared.into() {
        predicate.scope = Some(Arc::new(declared));
    }
    predicate
}

pub fn declared<F: ?Sized>(predicate: &Predicate<F>) -> Option<Declared> {
    predicate.scope.as_deref()?.downcast_ref().cloned()
}

/// The scope of a predicate in a property with the given `purpose`.
pub fn scope_of<F: ?Sized>(predicate: &Predicate<F>, purpose: Option<Purpose>) -> Scope {
    match declared(predicate) {
        Some(it) if it.purpose.is_none() || it.purpose == purpose => it.scope,
        _ => Scope::UNKNOWN,
    }
}

/// Identifies a shared function, such as that of a fairness assumption.
pub fn address<F: ?Sized>(function: &Arc<F>) -> usize {
    Arc::as_ptr(function).addr()
}
