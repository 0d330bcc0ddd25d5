//! Makes each actor remember the ranges with which it has set its timers.
//!
//! Stateright discards a timer's duration. A timer that was set before stabilisation needs it
//! afterwards, so a wrapper keeps it in the hidden part of the actor's state.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use stateright::actor::{Actor, ActorModelAction, Command, Out};

use crate::search::actors::erased::{ErasedActor, Synchrony, wrapped};
use crate::search::actors::model::types::{Starter, Wrapper};
use crate::search::erased::{ErasedState, Key};

/// The range of each timer that is running.
pub type Ranges = BTreeMap<Key, Range<Duration>>;

/// Splits the state of an actor of [`remembering_ranges`].
pub fn split(state: &ErasedState) -> (ErasedState, Ranges) {
    let (own, hidden) = state.split();
    (own, hidden.map(|it| it.cloned()).unwrap_or_default())
}

fn remember(mut ranges: Ranges, out: &Out<ErasedActor>) -> Option<ErasedState> {
    for command in out.iter() {
        match command {
            Command::SetTimer(timer, range) => {
                ranges.insert(timer.clone(), range.clone());
            }
            Command::CancelTimer(timer) => {
                ranges.remove(timer);
            }
            _ => {}
        }
    }
    Some(ErasedState::new(ranges))
}

/// A model with the same runs, in which the actors' states include their [`Ranges`].
pub fn remembering_ranges(declared: &Synchrony) -> Synchrony {
    let plain = Arc::clone(&declared.model);
    let starter: Starter<ErasedActor> = Arc::new(move |_, id, hidden, storage, out| {
        let state = plain.actors[usize::from(id)].on_start(id, storage, out);
        *hidden = remember(Ranges::new(), out);
        state
    });
    let plain = Arc::clone(&declared.model);
    let wrapper: Wrapper<ErasedActor> = Arc::new(move |_, hidden, state, action, out| {
        let mut ranges: Ranges = hidden.as_ref().map(ErasedState::cloned).unwrap_or_default();
        match action {
            ActorModelAction::Deliver { src, dst, msg } => {
                plain.actors[usize::from(dst)].on_msg(dst, state, src, msg, out);
            }
            ActorModelAction::Timeout(id, timer) => {
                ranges.remove(&timer);
                plain.actors[usize::from(id)].on_timeout(id, state, &timer, out);
            }
            ActorModelAction::SelectRandom { actor, random, .. } => {
                plain.actors[usize::from(actor)].on_random(actor, state, &random, out);
            }
            _ => unreachable!("no handler takes a fault"),
        }
        *hidden = remember(ranges, out);
    });
    let mut model = declared.clone();
    model.model = Arc::new(wrapped(&declared.model, &wrapper, &starter));
    model
}
