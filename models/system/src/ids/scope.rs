//! Which parts of a state a predicate reads.
//!
//! `Property` and `Condition` are released types that cannot get a field for this. The scope of a
//! predicate is therefore kept in a registry, by the address of its function. A function that
//! wraps a scoped one has another address, so it has no scope and is evaluated on every state.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

/// The arguments of a predicate in a state. The predicate has a witness in a state if it has one
/// among these arguments, so the search evaluates it only if an argument is new.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Reads {
    /// The whole state: there is no cache.
    Everything,
    /// The processes, the view and the counters, together.
    AllButNetwork,
    View,
    EachProcess,
    EachProcessWithView,
    EachPair,
    /// Each message in flight, with its sender and its receiver.
    EachMessage,
    /// The view and the recorded messages, together.
    Recorded,
    /// Of a step: the process that changes, before and after.
    ProcessStep,
    /// Of a step: whether the process has broken a promise on its input.
    Promise,
    /// The property that a renumbering preserves steps, under the fairness assumptions with these
    /// addresses. The search compares the steps on ids first.
    SameSteps(Vec<usize>),
}

/// What a predicate reads, and of which form of a state.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Scope {
    pub reads: Reads,
    /// Whether it reads the canonical form, and not the state that the search found.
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

/// A weak reference to a function. It keeps the address from being reused.
trait Registered: Send {
    fn is_alive(&self) -> bool;
}

impl<F: ?Sized + Send + Sync> Registered for Weak<F> {
    fn is_alive(&self) -> bool {
        self.strong_count() > 0
    }
}

type Registry = BTreeMap<usize, (Box<dyn Registered>, Scope)>;

fn registry() -> MutexGuard<'static, Registry> {
    static REGISTRY: Mutex<Registry> = Mutex::new(BTreeMap::new());
    REGISTRY.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The address of a function.
pub fn address<F: ?Sized>(function: &Arc<F>) -> usize {
    Arc::as_ptr(function).addr()
}

/// Declares the scope of a function.
pub fn declare<F: ?Sized + Send + Sync + 'static>(function: Arc<F>, scope: Scope) -> Arc<F> {
    insert(
        address(&function),
        Box::new(Arc::downgrade(&function)),
        scope,
    );
    function
}

fn insert(address: usize, function: Box<dyn Registered>, scope: Scope) {
    let mut registry = registry();
    if registry.len().is_power_of_two() {
        registry.retain(|_, (function, _)| function.is_alive());
    }
    registry.insert(address, (function, scope));
}

/// The scope of the function with this address.
pub fn scope_of(address: usize) -> Scope {
    let registry = registry();
    (registry.get(&address)).map_or(Scope::UNKNOWN, |(_, scope)| scope.clone())
}
