//! Divides a walk into episodes, so that shrinking can remove a whole election or a whole request.
//!
//! An episode begins with a timeout, a crash or an initial message. It includes each delivery of a
//! message that one of its steps has sent, and the recovery from its crash.

use foldhash::HashMap;
use stateright::actor::ActorModelAction;

use super::position::{Position, delivered};
use crate::search::actors::erased::Action;
use crate::search::actors::model::step::actor_of;

/// The episode of each action, numbered in the order of their beginnings. A random choice has none,
/// because one sync of a disk may serve several episodes.
///
/// `actions` lead on from `position`. The last is not taken, because it may panic.
pub fn episodes(mut position: Position<'_>, actions: &[Action]) -> Vec<Option<usize>> {
    let mut of_message = HashMap::default();
    let mut of_actor = HashMap::default();
    let mut count = 0;
    let mut all = Vec::new();
    for (number, action) in (1..).zip(actions) {
        let continued = match action {
            ActorModelAction::Deliver { .. } => {
                delivered(action).and_then(|it| of_message.get(&it))
            }
            ActorModelAction::Drop(message) => of_message.get(message),
            ActorModelAction::Recover(id) | ActorModelAction::SelectRandom { actor: id, .. } => {
                of_actor.get(id)
            }
            ActorModelAction::Timeout(..) | ActorModelAction::Crash(_) => None,
        };
        let episode = continued.copied().unwrap_or(count);
        let is_choice = matches!(action, ActorModelAction::SelectRandom { .. });
        if is_choice {
            all.push(None);
        } else {
            count = count.max(episode + 1);
            all.push(Some(episode));
        }
        if let Some(actor) = actor_of(action) {
            of_actor.insert(actor, episode);
        }
        if number < actions.len() {
            for message in position.take(action).into_iter().flatten() {
                of_message.insert(message, episode);
            }
        }
    }
    all
}
