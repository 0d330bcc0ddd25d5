//! Detects deadlocks, by testing whether any enabled action changes the state.

use stateright::Model;
use stateright::actor::{ActorModel, ActorModelAction, ActorModelState, Network};

use crate::properties::Checkable;
use crate::search::actors::{CheckableActor, History};

pub type Progresses<M> = fn(&M, &<M as Model>::State) -> bool;

fn has_step<M: Checkable>(
    model: &M,
    state: &M::State,
    counts: impl Fn(&M::Action) -> bool,
    differs: impl Fn(M::State) -> bool,
) -> bool {
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    let actions = actions.into_iter().filter(counts);
    actions
        .filter_map(|action| model.next_state(state, action))
        .any(differs)
}

/// Whether any step leads to a different state, even one that fails `within_boundary`.
pub fn of_model<M: Checkable>(model: &M, state: &M::State) -> bool {
    has_step(model, state, |_| true, |next| next != *state)
}

/// Whether any step changes the state. Drops, crashes and no-op deliveries do not count.
pub fn of_actors<A: CheckableActor, C: Send + Sync + 'static, H: History + 'static>(
    model: &ActorModel<A, C, H>,
    state: &<ActorModel<A, C, H> as Model>::State,
) -> bool {
    let counts = |action: &_| {
        !matches!(
            action,
            ActorModelAction::Drop(_) | ActorModelAction::Crash(_)
        )
    };
    has_step(model, state, counts, |mut next: ActorModelState<A, H>| {
        if let (Network::UnorderedDuplicating(_, last), Network::UnorderedDuplicating(_, before)) =
            (&mut next.network, &state.network)
        {
            last.clone_from(before);
        }
        next != *state
    })
}
