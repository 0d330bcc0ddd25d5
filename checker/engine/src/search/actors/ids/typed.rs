//! The search stores a state as a list of interned ids. This module decodes the list into an
//! `ActorModelState`, which is needed to evaluate a property or to compute a new step.

use std::sync::Arc;

use itertools::{EitherOrBoth, Itertools};
use stateright::actor::{Actor, ActorModelState, Network};

use super::network::{HISTORY, Kind, LAST_DELIVERED, LOCALS, NONE};
use super::parts::Mirrors;
use super::table::Id;
use crate::search::actors::model::types::History;

/// A buffer into which the search decodes one state after another. Consecutive states differ
/// little, so only the parts that differ are overwritten.
pub struct Typed<A: Actor, H> {
    state: ActorModelState<A, H>,
    /// `state`, encoded as the ids of its interned parts.
    ids: Vec<Id>,
    /// A spare value that `lend` swaps into `state`, so that it can pass the real state by value.
    stand_in: Option<ActorModelState<A, H>>,
}

impl<A: Actor, H: History> Typed<A, H> {
    /// Decodes a state from the ids of its interned parts, but leaves the network empty.
    pub fn new(parts: &Mirrors<A, H>, ids: &[Id], network: Kind) -> Self {
        let mut ids = ids[..parts.in_flight].to_vec();
        ids[LAST_DELIVERED] = NONE;
        let locals = || ids[LOCALS..].iter().map(|id| parts.locals.get(*id));
        let state = ActorModelState {
            actor_states: locals().map(|it| Arc::clone(&it.state)).collect(),
            timers_set: locals().map(|it| it.timers.clone()).collect(),
            random_choices: locals().map(|it| it.choices.clone()).collect(),
            crashed: locals().map(|it| it.is_crashed).collect(),
            actor_storages: locals().map(|it| it.storage.clone()).collect(),
            history: parts.histories.get(ids[HISTORY]).clone(),
            network: match network {
                Kind::Duplicating => Network::new_unordered_duplicating([]),
                Kind::NonDuplicating => Network::new_unordered_nonduplicating([]),
                Kind::Ordered => Network::new_ordered([]),
            },
        };
        Self {
            state,
            ids,
            stand_in: None,
        }
    }

    pub fn of(&mut self, parts: &Mirrors<A, H>, ids: &[Id]) -> &ActorModelState<A, H> {
        if self.ids != ids {
            if self.ids[HISTORY] != ids[HISTORY] {
                (self.state.history).clone_from(parts.histories.get(ids[HISTORY]));
            }
            self.edit_actors(parts, ids);
            self.edit_network(parts, ids);
            ids.clone_into(&mut self.ids);
        }
        &self.state
    }

    /// Decodes `ids` and moves the state into `read`, which must give the state back unchanged.
    pub fn lend<T>(
        &mut self,
        parts: &Mirrors<A, H>,
        ids: &[Id],
        read: impl FnOnce(ActorModelState<A, H>) -> (ActorModelState<A, H>, T),
    ) -> T {
        self.of(parts, ids);
        let stand_in = self.stand_in.take().unwrap_or_else(|| self.state.clone());
        let (state, result) = read(std::mem::replace(&mut self.state, stand_in));
        self.stand_in = Some(std::mem::replace(&mut self.state, state));
        result
    }

    fn edit_actors(&mut self, parts: &Mirrors<A, H>, ids: &[Id]) {
        let state = &mut self.state;
        for at in (LOCALS..parts.in_flight).filter(|at| self.ids[*at] != ids[*at]) {
            let (actor, local) = (at - LOCALS, parts.locals.get(ids[at]));
            state.actor_states[actor] = Arc::clone(&local.state);
            state.timers_set[actor].clone_from(&local.timers);
            state.random_choices[actor].clone_from(&local.choices);
            state.crashed[actor] = local.is_crashed;
            state.actor_storages[actor].clone_from(&local.storage);
        }
    }

    fn edit_network(&mut self, parts: &Mirrors<A, H>, ids: &[Id]) {
        let (old, new) = (&self.ids[parts.in_flight..], &ids[parts.in_flight..]);
        let envelope = |id: Id| parts.envelopes.get(id);
        let same_key = |a: &Id, b: &Id| {
            a == b || parts.network == Kind::Ordered && parts.sort_key(*a) == parts.sort_key(*b)
        };
        let groups = (old.chunk_by(same_key)).merge_join_by(new.chunk_by(same_key), |a, b| {
            parts.sort_key(a[0]).cmp(&parts.sort_key(b[0]))
        });
        for group in groups {
            let (first, copies): (_, &[Id]) = match group {
                EitherOrBoth::Both(old, new) if old.iter().eq(new) => continue,
                EitherOrBoth::Both(_, new) | EitherOrBoth::Right(new) => (envelope(new[0]), new),
                EitherOrBoth::Left(old) => (envelope(old[0]), &[]),
            };
            match (&mut self.state.network, copies) {
                (Network::UnorderedDuplicating(set, _), []) => _ = set.remove(first),
                (Network::UnorderedDuplicating(set, _), _) => _ = set.insert(first.clone()),
                (Network::UnorderedNonDuplicating(bag), []) => _ = bag.remove(first),
                (Network::UnorderedNonDuplicating(bag), _) => {
                    _ = bag.insert(first.clone(), copies.len())
                }
                (Network::Ordered(links), []) => _ = links.remove(&(first.src, first.dst)),
                (Network::Ordered(links), _) => {
                    let queue = links.entry((first.src, first.dst)).or_default();
                    queue.clear();
                    queue.extend(copies.iter().map(|id| envelope(*id).msg.clone()));
                }
            }
        }
        if let Network::UnorderedDuplicating(_, last) = &mut self.state.network {
            let id = ids[LAST_DELIVERED];
            *last = (id != NONE).then(|| envelope(id).clone());
        }
    }
}
