//! Detects deadlocks, by testing whether any enabled action changes the state.

use derive_where::derive_where;
use quorate_engine::check::{has_actor_actions, is_fault, is_variant, without_last_delivery};
use stateright::Model;
use stateright::actor::{ActorModel, ActorModelAction, ActorModelState, Network};

use crate::properties::Checkable;
use crate::search::actors::{CheckableActor, History};

/// Says which steps count as progress. It does not take the steps itself, so that a program compiles
/// `Model::next_state` for its own types only if it calls `deadlock_free`.
#[derive_where(Clone, Copy)]
pub struct ProgressTest<M: Model> {
    counts: fn(&M::Action) -> bool,
    differs: fn(&M, M::State, &M::State) -> bool,
}

impl<M: Checkable> ProgressTest<M> {
    /// Any step to a different state counts, even if that state fails `within_boundary`. The drops
    /// and crashes of an `ActorModel` do not.
    pub fn of_model() -> Self {
        if has_actor_actions::<M>() {
            Self {
                counts: |action| !is_fault(action),
                differs: |model, next, state| next != *state && !are_alike(model, state, &next),
            }
        } else {
            Self {
                counts: |_| true,
                differs: |_, next, state| next != *state,
            }
        }
    }

    pub fn is_possible(self, model: &M, state: &M::State) -> bool {
        let mut actions = Vec::new();
        model.actions(state, &mut actions);
        let actions = actions.into_iter().filter(self.counts);
        actions
            .filter_map(|action| model.next_state(state, action))
            .any(|next| (self.differs)(model, next, state))
    }
}

/// Whether two states of unknown types differ only in the message that a duplicating network has
/// delivered last. A delivery overwrites that message, so each must then lead both to one state. Their
/// texts must agree too, because a handler may overwrite a real difference.
fn are_alike<M: Checkable>(model: &M, one: &M::State, other: &M::State) -> bool {
    let deliveries = |state: &M::State| {
        let mut actions = Vec::new();
        model.actions(state, &mut actions);
        actions.retain(|action| is_variant(action, "Deliver"));
        actions
    };
    let of_other = deliveries(other);
    for action in deliveries(one) {
        if !of_other.contains(&action)
            || model.next_state(one, action.clone()) != model.next_state(other, action)
        {
            return false;
        }
    }
    without_last_delivery(one).is_some_and(|text| Some(text) == without_last_delivery(other))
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
        differs: |_, mut next: ActorModelState<A, H>, state| {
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
