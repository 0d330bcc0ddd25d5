//! The predicates from which a condition is built.

use std::ops::Deref;
use std::sync::Arc;

use derive_where::derive_where;
use stateright::Model;

/// A predicate over states.
pub type OnState<M> = Predicate<dyn Fn(&M, &<M as Model>::State) -> bool + Send + Sync>;
/// A predicate over steps: state, action, next state.
pub type OnStep<M> = Predicate<
    dyn Fn(&M, &<M as Model>::State, &<M as Model>::Action, &<M as Model>::State) -> bool
        + Send
        + Sync,
>;
/// A state predicate with an extra index argument, such as a process number.
pub type OnCase<M> = Predicate<dyn Fn(&M, &<M as Model>::State, usize) -> bool + Send + Sync>;

/// A shared function, which can be called directly.
#[derive_where(Clone, Debug)]
pub struct Predicate<F: ?Sized> {
    #[derive_where(skip(Debug))]
    function: Arc<F>,
}

impl<F: ?Sized> Predicate<F> {
    /// Wraps a function.
    pub fn new(function: Arc<F>) -> Self {
        Self { function }
    }
}

impl<F: ?Sized> Deref for Predicate<F> {
    type Target = F;

    fn deref(&self) -> &F {
        &self.function
    }
}
