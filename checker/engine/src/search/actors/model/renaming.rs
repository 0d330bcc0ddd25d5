//! Describes how to permute the actor ids in a model's values, for symmetry reduction.

use std::fmt::{self, Debug};
use std::sync::Arc;

use derive_where::derive_where;
use stateright::actor::{Actor, Id};
use stateright::{Rewrite, RewritePlan};

/// A permutation of the ids of interchangeable actors.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct IdPermutation(pub(crate) Vec<usize>);

impl IdPermutation {
    /// Applies the permutation to `id`. An id without an actor maps to itself.
    pub fn of(&self, id: Id) -> Id {
        self.0.get(usize::from(id)).map_or(id, |to| Id::from(*to))
    }

    /// The new id of each actor, in the order of the old ids.
    pub fn ids(&self) -> impl ExactSizeIterator<Item = Id> {
        self.0.iter().copied().map(Id::from)
    }
}

pub(crate) type Rename<T, By> = Arc<dyn Fn(&T, &By) -> T + Send + Sync>;

/// The functions that rename actor ids in a model's states, messages and other values, for
/// `ModelCheck::interchangeable_by`. Each defaults to the identity. With a
/// [`RoundMap`](super::renumbering::RoundMap) as `By`, they replace rounds instead of ids.
#[derive_where(Clone)]
#[must_use = "pass it to `ModelCheck::interchangeable_by`"]
pub struct Renaming<A: Actor, H, By = IdPermutation> {
    #[doc(hidden)]
    pub state: Rename<A::State, By>,
    #[doc(hidden)]
    pub message: Rename<A::Msg, By>,
    #[doc(hidden)]
    pub timer: Rename<A::Timer, By>,
    #[doc(hidden)]
    pub storage: Rename<A::Storage, By>,
    pub(crate) random: Rename<A::Random, By>,
    pub(crate) history: Rename<H, By>,
}

impl<A: Actor, H: Clone> Default for Renaming<A, H> {
    fn default() -> Self {
        Self::identity()
    }
}

impl<A: Actor, H: Clone, By> Renaming<A, H, By> {
    pub(crate) fn identity() -> Self {
        Self {
            state: Arc::new(|it, _| it.clone()),
            message: Arc::new(|it, _| it.clone()),
            timer: Arc::new(|it, _| it.clone()),
            storage: Arc::new(|it, _| it.clone()),
            random: Arc::new(|it, _| it.clone()),
            history: Arc::new(|it, _| it.clone()),
        }
    }
}

macro_rules! setters {
    ($($(#[$doc:meta])* $field:ident: $value:ty,)*) => {$(
        $(#[$doc])*
        pub fn $field(
            mut self,
            rename: impl Fn(&$value, &By) -> $value + Send + Sync + 'static,
        ) -> Self {
            self.$field = Arc::new(rename);
            self
        }
    )*};
}

impl<A: Actor, H, By> Renaming<A, H, By> {
    setters! {
        /// Replaces the ids in an actor's state.
        state: A::State,
        /// Replaces the ids in a message. The checker itself renames the sender and the receiver.
        message: A::Msg,
        /// Replaces the ids in a timer.
        timer: A::Timer,
        /// Replaces the ids in an actor's storage.
        storage: A::Storage,
        /// Replaces the ids in a value that an actor passes to Stateright's `choose_random`.
        random: A::Random,
        /// Replaces the ids in the model's history variable.
        history: H,
    }
}

impl<A: Actor, H> Renaming<A, H> {
    #[doc(hidden)]
    pub fn by_rewrite() -> Self
    where
        A: 'static,
        A::State: Rewrite<Id>,
        A::Msg: Rewrite<Id>,
        A::Timer: Rewrite<Id>,
        A::Storage: Rewrite<Id>,
        A::Random: Rewrite<Id>,
        H: Rewrite<Id> + 'static,
    {
        fn rewritten<T: Rewrite<Id>>(value: &T, permutation: &IdPermutation) -> T {
            value.rewrite(&RewritePlan::new(permutation, |id, to| to.of(*id)))
        }
        Self {
            state: Arc::new(rewritten),
            message: Arc::new(rewritten),
            timer: Arc::new(rewritten),
            storage: Arc::new(rewritten),
            random: Arc::new(rewritten),
            history: Arc::new(rewritten),
        }
    }
}

impl<A: Actor, H, By> Debug for Renaming<A, H, By> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Renaming").finish_non_exhaustive()
    }
}
