//! Erases the functions that replace the ids or the rounds in a model's values.

use std::sync::Arc;

use super::ErasedActor;
use crate::search::actors::model::renaming::{Rename, Renaming};
use crate::search::actors::model::renumbering::{AnyRounds, RoundMap};
use crate::search::actors::model::types::{CheckableActor, History};
use crate::search::erased::{Erased, ErasedState, Key, Value};

pub fn erased_renaming<A: CheckableActor, H: History + 'static, By: 'static>(
    it: Renaming<A, H, By>,
) -> Renaming<ErasedActor, ErasedState, By> {
    fn erased<T: 'static, V: Value + ?Sized, By: 'static>(
        rename: Rename<T, By>,
        erase: fn(T) -> Erased<V>,
    ) -> Rename<Erased<V>, By> {
        Arc::new(move |value, to| erase(rename(value.revealed(), to)))
    }
    Renaming {
        state: erased(it.state, ErasedState::new),
        message: erased(it.message, Key::of),
        timer: erased(it.timer, Key::of),
        storage: erased(it.storage, ErasedState::new),
        random: erased(it.random, Key::of),
        history: erased(it.history, ErasedState::new),
    }
}

/// The arguments of `ModelCheck::any_rounds`, without their types.
#[derive(Clone)]
pub struct Renumbering {
    pub(crate) settings: AnyRounds,
    pub(crate) functions: Renaming<ErasedActor, ErasedState, RoundMap>,
}

impl Renumbering {
    pub fn new<A: CheckableActor, H: History + 'static>(
        settings: AnyRounds,
        make: impl FnOnce(Renaming<A, H, RoundMap>) -> Renaming<A, H, RoundMap>,
    ) -> Self {
        let functions = erased_renaming(make(Renaming::identity()));
        Self {
            settings,
            functions,
        }
    }
}
