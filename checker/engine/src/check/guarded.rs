//! Declares the check of an `ActorModel` under a guard.

use std::sync::Arc;

use stateright::actor::{ActorModel, ActorModelState};

use super::{Declaration, ErasedCheck};
use crate::properties::{Condition, NO_DEADLOCK, Predicate, Property, SAME_STEPS};
use crate::search::actors::erased::{
    ActorsState, Canonical, ErasedActors, Synchrony, erased_canonical,
};
use crate::search::actors::{CheckableActor, Guard, Guarded, GuardedState, History, Scopes};
use crate::search::erased::ErasedState;
use crate::search::quotient::{Quotient, Representative};

/// What the reports need to know about a guarded check.
#[derive(Clone)]
pub struct GuardedParts {
    pub model: Arc<Guarded>,
    pub disks: Option<&'static str>,
}

impl<A: CheckableActor, C: Send + Sync + 'static, H: History + 'static>
    Declaration<ActorModel<A, C, H>>
{
    /// Moves the properties into a guarded model.
    pub fn guarded(self, guard: Guard<A>) -> Declaration<Guarded> {
        assert!(
            self.fairness.is_empty() && self.representative.is_none(),
            "a guard has its own fairness, and no symmetry"
        );
        let declared = self.erased_actors();
        let mut model = Guarded::new(Arc::clone(&declared.model), guard);
        model.tracks_requests = declared.own.iter().any(|it| it.name == NO_DEADLOCK);
        model.ends_duplicates =
            model.duplicates() && declared.own.iter().any(|it| it.condition.is_liveness());
        of_guarded(model, &declared, self.scopes)
    }

    /// Like [`guarded`](Self::guarded), but states with the same `canonical` form are equal.
    pub fn guarded_quotient(
        self,
        guard: Guard<A>,
        canonical: Canonical<ActorModelState<A, H>>,
    ) -> Declaration<Quotient<Guarded>> {
        assert!(!self.has_disks(), "a quotient needs atomic disks");
        quotient(self.guarded(guard), erased_canonical(canonical))
    }
}

fn of_guarded(model: Guarded, declared: &Synchrony, scopes: Scopes) -> Declaration<Guarded> {
    let mut new = Declaration::erased_by(Arc::new(model), |it| ErasedCheck {
        guarded: it.guarded_parts.clone(),
        ..it.plain()
    });
    new.properties = declared.own.iter().map(lifted).collect();
    new.fairness = new.model.fairness(new.model.each_delivery());
    new.guarded_parts = Some(GuardedParts {
        model: Arc::clone(&new.model),
        disks: declared.assumed_disks(),
    });
    new.scopes = scopes;
    new
}

fn quotient(
    guarded: Declaration<Guarded>,
    canonical: Canonical<ActorsState>,
) -> Declaration<Quotient<Guarded>> {
    let mut model = Guarded::clone(&guarded.model);
    // `canonical` sees neither the messages that have arrived, nor the copies of the others.
    assert!(
        model.merges_equal_messages() && !model.duplicates() && !model.tracks_requests,
        "a quotient merges equal messages, and has neither duplicates nor a check for deadlocks"
    );
    model.canonical = Some(canonical);
    let model = Quotient::new(model, |model, state| {
        let canonical = model.canonical.as_ref().expect("it was just set");
        state.with_actors(canonical(&state.actors, &state.apart))
    });
    let mut new = Declaration::erased_by(Arc::new(model), |it| ErasedCheck {
        guarded: it.guarded_parts.clone(),
        ..it.plain()
    });
    new.properties = guarded
        .properties
        .into_iter()
        .map(Quotient::claim)
        .collect();
    new.fairness = guarded.model.fairness(guarded.model.each_link());
    let (fairness, properties) = (new.fairness.clone(), new.properties.clone());
    let has_same_steps = move |classes: &Quotient<Guarded>, state: &Representative<_>| {
        classes.agree([state, state.canonical()], &properties)
            && classes.has_same_steps(state, &fairness, &properties, |_, it| it.clone())
    };
    new.add(Property::holds(
        SAME_STEPS,
        Condition::always(has_same_steps),
    ));
    (new.guarded_parts, new.scopes) = (guarded.guarded_parts, guarded.scopes);
    new
}

/// The same property for the guarded model.
fn lifted(property: &Property<ErasedActors>) -> Property<Guarded> {
    // The guard's own steps are none of the actors.
    let of_own_step = matches!(property.condition, Condition::EveryStep(_));
    let mut lifted = property.map::<Guarded>(
        &|holds| {
            let holds = holds.clone();
            Predicate::new(Arc::new(move |guarded, state| {
                holds(&guarded.model, &state.actors)
            }))
        },
        &|holds| {
            let holds = holds.clone();
            Predicate::new(Arc::new(move |guarded, from, action, to| {
                match action.of_actors() {
                    Some(it) => holds(&guarded.model, &from.actors, it, &to.actors),
                    None => of_own_step,
                }
            }))
        },
        &|holds| {
            let holds = holds.clone();
            Predicate::new(Arc::new(move |guarded, state, case| {
                holds(&guarded.model, &state.actors, case)
            }))
        },
    );
    // The guard removes steps, so a deadlock is a state without a step of the guarded model.
    if let Some(is_final) = lifted.bound.clone().filter(|_| lifted.name == NO_DEADLOCK) {
        lifted.condition = Condition::always(move |guarded: &Guarded, state| {
            is_final(guarded, state) || guarded.can_progress(state)
        });
    }
    lifted
}

/// The state of a guarded model, or of its quotient. `None` for any other model.
pub fn guarded_state(state: &ErasedState) -> Option<&GuardedState> {
    let class: Option<&Representative<GuardedState>> = state.as_any().downcast_ref();
    state.as_any().downcast_ref().or(class.map(|it| &**it))
}
