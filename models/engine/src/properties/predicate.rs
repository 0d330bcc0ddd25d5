//! The predicates from which a condition is built.

use std::any::Any;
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
    /// The parts of a state that the function reads, in the terms of the model's own search. Only
    /// the catalogue's `System` declares them.
    #[doc(hidden)]
    pub scope: Option<Arc<dyn Any + Send + Sync>>,
}

impl<F: ?Sized> Predicate<F> {
    /// A predicate that may read the whole state.
    pub fn new(function: Arc<F>) -> Self {
        Self {
            function,
            scope: None,
        }
    }
}

impl<F: ?Sized> Deref for Predicate<F> {
    type Target = F;

    fn deref(&self) -> &F {
        &self.function
    }
}
