//! Disks whose writes are not atomic with an actor's step.

use std::borrow::Cow;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

use derive_where::derive_where;
use stateright::actor::{Id, Out};

use super::PartialSynchrony;
use super::types::{Action, CheckableActor, History, Starter, Wrapper};
use crate::search::erased::ErasedState;

/// Functions that take the actors' steps in every search. Symmetry and `spent` are then not used.
#[derive_where(Clone, Debug)]
pub struct Disks<A: CheckableActor> {
    assumption: &'static str,
    #[derive_where(skip(Debug))]
    start: Starter<A>,
    #[derive_where(skip(Debug))]
    step: Wrapper<A>,
}

impl<A: CheckableActor> Disks<A> {
    /// `start` takes the place of `on_start`, and `step` that of the other handlers. `T` is state
    /// that properties cannot see, and that a restart resets to its default. `assumption` is the
    /// clause with which reports say which writes a crash loses.
    pub fn new<T: Clone + Debug + Default + Hash + PartialEq + Send + Sync + 'static>(
        assumption: &'static str,
        start: impl Fn(&A, Id, &mut T, &Option<A::Storage>, &mut Out<A>) -> A::State
        + Send
        + Sync
        + 'static,
        step: impl Fn(&A, &mut T, &mut Cow<A::State>, Action<A>, &mut Out<A>) + Send + Sync + 'static,
    ) -> Self {
        Self {
            assumption,
            start: Arc::new(move |actor, id, hidden, storage, out| {
                let mut own = T::default();
                let state = start(actor, id, &mut own, storage, out);
                *hidden = (own != T::default()).then(|| ErasedState::new(own));
                state
            }),
            step: Arc::new(move |actor, hidden, state, action, out| {
                let mut own = hidden.as_ref().map_or_else(T::default, ErasedState::cloned);
                step(actor, &mut own, state, action, out);
                *hidden = (own != T::default()).then(|| ErasedState::new(own));
            }),
        }
    }
}

impl<A: CheckableActor, C, H: History> PartialSynchrony<A, C, H> {
    #[doc(hidden)]
    pub fn set_disks(&mut self, disks: Disks<A>) {
        self.disks = disks.assumption;
        (self.starter, self.wrapper) = (Some(disks.start), Some(disks.step));
    }
}
