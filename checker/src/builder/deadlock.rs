//! Detects deadlocks, by testing whether any enabled action changes the state.

use derive_where::derive_where;
use quorate_engine::check::{has_actor_actions, is_fault};
use stateright::Model;
use stateright::actor::{ActorModel, ActorModelAction, ActorModelState, Network};

use crate::properties::Checkable;
use crate::search::actors::{CheckableActor, History};

/// Says which steps count as progress. It does not take the steps itself, so that a program compiles
/// `Model::next_state` for its own types only if it calls `deadlock_free`.
#[derive_where(Clone, Copy)]
pub struct ProgressTest<M: Model> {
    counts: fn(&M::Action) -> bool,
    differs: fn(M::State, &M::State) -> bool,
}

impl<M: Checkable> ProgressTest<M> {
    /// Any step to a different state counts, even if that state fails `within_boundary`. The drops
    /// and crashes of an `ActorModel` do not.
    pub fn of_model() -> Self {
        Self {
            counts: match has_actor_actions::<M>() {
                true => |action| !is_fault(action),
                false => |_| true,
            },
            differs: |next, state| next != *state,
        }
    }

    pub fn is_possible(self, model: &M, state: &M::State) -> bool {
        let mut actions = Vec::new();
        model.actions(state, &mut actions);
        let actions = actions.into_iter().filter(self.counts);
        actions
            .filter_map(|action| model.next_state(state, action))
            .any(|next| (self.differs)(next, state))
    }
}

/// Drops, crashes and deliveries without an effect do not count.
pub fn of_actors<A: CheckableActor, C: Send + Sync + 'static, H: History + 'static>()
-> ProgressTest<ActorModel<A, C, H>> {
    ProgressTest {
        counts: |action| {
            !matches!(
                action,
                ActorModelAction::Drop(_) | ActorModelAction::Crash(_)
            )
        },
        differs: |mut next: ActorModelState<A, H>, state| {
            if let (
                Network::UnorderedDuplicating(_, last),
                Network::UnorderedDuplicating(_, before),
            ) = (&mut next.network, &state.network)
            {
                last.clone_from(before);
            }
            next != *state
        },
    }
}
