//! Collects a model with its properties and hints, and erases their types.

use std::any::Any;
use std::marker::PhantomData;
use std::sync::Arc;

use derive_where::derive_where;
use stateright::actor::{ActorModel, LossyNetwork};
use stateright::{Expectation, Model};

use super::fairness::{Actors, has_actor_actions, is_actor_model};
use super::symmetry::is_symmetric;
use super::{ErasedCheck, GuardedParts, Kind, selected};
use crate::properties::{
    Checkable, Claimed, Condition, Exploration, Fairness, NO_DEADLOCK, Parts, Property, Strength,
    refuse_shared_names,
};
use crate::search::Settings;
use crate::search::actors::erased::{self, ActorsState, Assumed, State, Synchrony};
use crate::search::actors::{
    CheckableActor, Disks, History, PartialSynchrony, Scopes, TimerBounds, explore_actors,
};
use crate::search::arrivals::ByValue;
use crate::search::erased::{ErasedModel, erased_exploration, erased_fairness, erased_property};
use crate::search::model_stepper::{Representative, explore_with_visitor};
use crate::search::strays::{Strays, Visitor};

/// A typed model, with all that the user has declared about it.
#[derive_where(Clone)]
pub struct Declaration<M: Model> {
    pub model: Arc<M>,
    pub properties: Vec<Property<M>>,
    /// The fairness assumptions that the user added.
    pub fairness: Vec<Fairness<M>>,
    /// Controls the fairness assumptions that the checker adds by default. `None` disables them,
    /// `Weak` leaves them as they are, and `Strong` upgrades them all to strong fairness.
    pub default_strength: Option<Strength>,
    pub actors: Option<Actors<M>>,
    pub representative: Option<Representative<M::State>>,
    pub scopes: Scopes,
    pub assumed: Assumed,
    /// For an `ActorModel`, the `Disks` that replace Stateright's atomic ones.
    disks: Option<Arc<dyn Any + Send + Sync>>,
    /// For an `ActorModel`, the `TimerBounds` that its actors have declared.
    timer_bounds: Option<Arc<dyn Any + Send + Sync>>,
    /// Which writes a crash loses, if the actors model their disks themselves.
    pub own_disks: Option<&'static str>,
    pub(super) guarded_parts: Option<GuardedParts>,
    /// Set if the model is known to be an `ActorModel`.
    as_actors: Option<fn(&Self) -> Synchrony>,
    allows_subsumption: bool,
    /// Each constructor has its own, so that a program compiles only the searches that it can
    /// reach.
    erase: fn(&Self) -> ErasedCheck,
}

type Explore<M> =
    fn(Parts<'_, M>, Option<&Visitor<<M as Model>::State>>, &Settings<'_>) -> Exploration<M>;

fn imported<M: Checkable>(property: stateright::Property<M>) -> Property<M> {
    let condition = match property.expectation {
        Expectation::Always => Condition::always(property.condition),
        Expectation::Sometimes => Condition::sometimes(property.condition),
        Expectation::Eventually => Condition::eventually(property.condition),
    };
    Property::holds(property.name, condition)
}

impl<M: Checkable> Declaration<M> {
    /// Compiles the full search for the types of `model`.
    pub fn new(model: M) -> Self {
        Self {
            actors: is_actor_model::<M>().then(Actors::untyped),
            ..Self::erased_by(Arc::new(model), Self::plain)
        }
    }

    pub(super) fn erased_by(model: Arc<M>, erase: fn(&Self) -> ErasedCheck) -> Self {
        let properties = Vec::from_iter(model.properties().into_iter().map(imported));
        refuse_shared_names(&properties);
        Self {
            properties,
            model,
            fairness: Vec::new(),
            default_strength: Some(Strength::Weak),
            actors: None,
            representative: None,
            scopes: Scopes::default(),
            assumed: Assumed::default(),
            disks: None,
            timer_bounds: None,
            own_disks: None,
            guarded_parts: None,
            as_actors: None,
            allows_subsumption: false,
            erase,
        }
    }

    /// Adds a property, or panics if another has the same name.
    #[track_caller]
    pub fn add(&mut self, property: Property<M>) {
        self.properties.push(property);
        refuse_shared_names(&self.properties);
    }

    pub fn is_guarded(&self) -> bool {
        self.guarded_parts.is_some()
    }

    pub fn erase(&self) -> ErasedCheck {
        let mut check = (self.erase)(self);
        (check.scopes, check.default_strength) = (self.scopes.clone(), self.default_strength);
        if let Some(erased) = self.as_actors {
            check.set_actors(erased(self));
            check.allows_subsumption = self.allows_subsumption;
        }
        check
    }

    pub(super) fn plain(&self) -> ErasedCheck {
        self.with_full_search(|parts, visitor, settings| {
            explore_with_visitor(parts, None, visitor, settings)
        })
    }

    /// `explore` is the full search without symmetry.
    fn with_full_search(&self, explore: Explore<M>) -> ErasedCheck {
        let (own, fairness) = (self.clone(), self.assumptions());
        let strays = Arc::default();
        let visitor = self.visitor(&strays);
        ErasedCheck {
            claimed: Claimed {
                model: self.erased_model().with_visitor(visitor.clone()),
                properties: self.properties.iter().map(erased_property).collect(),
                fairness: fairness.iter().map(erased_fairness).collect(),
            },
            kind: match () {
                () if is_actor_model::<M>() => Kind::Actors,
                () if has_actor_actions::<M>() => Kind::WrappedActors,
                () => Kind::Plain,
            },
            has_fair_actors: self.actors.is_some(),
            needing_actor_state: self.needing_actor_state(),
            default_strength: self.default_strength,
            has_representative: self.representative.is_some(),
            scopes: Scopes::default(),
            actors: None,
            guarded: None,
            allows_subsumption: false,
            outside_rounds: None,
            strays,
            full: Box::new(move |task| {
                let model: &M = task.model.revealed();
                let (mut properties, fairness) =
                    selected((model, &own.properties, &fairness), &task.names);
                let symmetry = own.representative.clone().filter(|_| task.is_symmetric);
                properties.extend(
                    symmetry
                        .clone()
                        .map(|it| is_symmetric(properties.clone(), it)),
                );
                let parts = (model, &properties[..], fairness);
                erased_exploration(match symmetry {
                    Some(_) => {
                        explore_with_visitor(parts, symmetry, visitor.as_ref(), task.settings)
                    }
                    None => explore(parts, visitor.as_ref(), task.settings),
                })
            }),
        }
    }

    /// Without a wrapper's `ActorModelState`, the default fairness would demand faults, and a message
    /// would arrive until it has an effect.
    pub(super) fn needing_actor_state(&self) -> Vec<&'static str> {
        if self.actors.is_some() || !has_actor_actions::<M>() {
            return Vec::new();
        }
        let has_default_fairness = self.default_strength.is_some() && self.fairness.is_empty();
        let needs_it = |it: &&Property<M>| {
            if it.name == NO_DEADLOCK || it.condition.is_stays_reachable() {
                !self.assumed.redelivery
            } else {
                it.condition.is_liveness() && has_default_fairness
            }
        };
        self.properties
            .iter()
            .filter(needs_it)
            .map(|it| it.name)
            .collect()
    }

    /// Looks for stray messages, if the model has actors.
    pub(super) fn visitor(&self, strays: &Arc<Strays>) -> Option<Visitor<M::State>> {
        Some(self.actors.as_ref()?.visitor(strays))
    }

    pub(super) fn erased_model(&self) -> ErasedModel {
        let needs_arrivals =
            |it: &Property<M>| it.condition.is_liveness() || it.name == NO_DEADLOCK;
        let mut network = None;
        if let Some(actors) = &self.actors
            && !self.assumed.redelivery
            && self.properties.iter().any(needs_arrivals)
        {
            network = actors.unordered_network(&self.model);
        }
        ErasedModel::new(Arc::clone(&self.model)).with_unordered_network(network)
    }

    /// Returns the fairness assumptions that the properties need.
    pub(super) fn assumptions(&self) -> Vec<Fairness<M>> {
        if !self.properties.iter().any(|p| p.condition.is_liveness()) {
            return Vec::new();
        }
        let mut defaults = match (self.default_strength, &self.actors) {
            (Some(_), Some(actors)) => {
                actors.fairness(&self.model, &self.fairness, self.assumed.redelivery)
            }
            // If the user declared no fairness, assume weak fairness of all actions together.
            (Some(_), None) if self.fairness.is_empty() => {
                vec![Fairness::weak("the next-state relation", |_, _| Some(0))]
            }
            _ => Vec::new(),
        };
        if self.default_strength == Some(Strength::Strong) {
            defaults
                .iter_mut()
                .for_each(|f| f.strength = Strength::Strong);
        }
        self.fairness.iter().cloned().chain(defaults).collect()
    }
}

impl<A: CheckableActor, C: Send + Sync + 'static, H: History + 'static>
    Declaration<ActorModel<A, C, H>>
{
    /// Compiles a full search that interns the parts of each state.
    pub fn interning(model: ActorModel<A, C, H>) -> Self {
        Self {
            actors: Some(Self::actors_of(&model)),
            as_actors: Some(Self::erased_actors),
            ..Self::erased_by(Arc::new(model), |it| it.with_full_search(explore_actors))
        }
    }

    /// Compiles no search for the types of `model`.
    pub fn erasing(model: ActorModel<A, C, H>) -> Self {
        let erase = |it: &Self| {
            // A representative would drop the state of a disk.
            let representative = it.representative.clone().filter(|_| it.disks.is_none());
            let representative = representative.map(erased::erased_representative);
            of_actors(
                it.erased_actors(),
                it.default_strength,
                it.assumed,
                representative,
            )
        };
        Self {
            as_actors: Some(Self::erased_actors),
            ..Self::erased_by(Arc::new(model), erase)
        }
    }

    pub(super) fn erased_actors(&self) -> Synchrony {
        assert!(
            self.timer_bounds.is_none(),
            "the protocol relies on its clocks, so its check needs `partial_synchrony`"
        );
        self.phased().erased(&self.scopes)
    }

    fn actors_of(model: &ActorModel<A, C, H>) -> Actors<ActorModel<A, C, H>> {
        let mut actors = Actors::<ActorModel<A, C, H>>::typed(|state| state);
        actors.drops = Some(model.lossy_network == LossyNetwork::Yes);
        actors.reader = Some(Arc::new(ByValue::<ActorModel<A, C, H>>(PhantomData)));
        actors.note_in_flight = Some(|state, strays| {
            for it in state.network.iter_deliverable() {
                strays.note(state.actor_states.len(), it.src, it.dst, it.msg);
            }
        });
        actors
    }

    pub fn allow_subsumption(&mut self) {
        self.as_actors = Some(Self::erased_actors);
        self.allows_subsumption = true;
    }

    /// The declaration must come from [`Self::erasing`].
    pub fn set_disks(&mut self, disks: Disks<A>) {
        self.disks = Some(Arc::new(disks));
    }

    /// The declaration must come from [`Self::erasing`].
    pub fn set_timer_bounds(&mut self, bounds: TimerBounds<A::Timer>) {
        self.timer_bounds = Some(Arc::new(bounds));
    }

    pub(super) fn has_disks(&self) -> bool {
        self.disks.is_some()
    }

    fn phased(&self) -> PartialSynchrony<A, C, H> {
        let mut model = PartialSynchrony::new(Arc::clone(&self.model));
        let bounds = self.timer_bounds.as_deref();
        if let Some(bounds) = bounds.and_then(|it| it.downcast_ref::<TimerBounds<A::Timer>>()) {
            model.timer_bounds = bounds.clone();
            model.demand_durations();
        }
        if let Some(assumption) = self.own_disks {
            model.disks = assumption;
        }
        if let Some(disks) = self
            .disks
            .as_deref()
            .and_then(|it| it.downcast_ref::<Disks<A>>())
        {
            model.set_disks(disks.clone());
        }
        (model.own, model.own_fairness) = (self.properties.clone(), self.fairness.clone());
        model
    }

    /// Moves the properties and the fairness assumptions into a partially synchronous model.
    pub fn partial_synchrony(self) -> Declaration<PartialSynchrony<A, C, H>> {
        (self.properties.iter()).for_each(|it| it.refuse_stays_reachable("`partial_synchrony`"));
        let mut new = Declaration::erased_by(Arc::new(self.phased()), |it| {
            let fairness = it
                .fairness
                .iter()
                .map(|own| erased::erased_fairness(&it.model, own));
            // A representative would drop the state of a wrapper, and would not permute the ages.
            let representative = it
                .representative
                .clone()
                .filter(|_| it.model.wrapper.is_none() && !it.model.has_ages());
            let representative = representative.map(erased::phased_representative);
            let mut model = it.model.erased(&it.scopes);
            model.apply_defaults(&it.scopes, it.assumed);
            of_phases(model, fairness.collect(), representative)
        });
        (new.scopes, new.default_strength) = (self.scopes, self.default_strength);
        new.assumed = self.assumed;
        new
    }
}

fn of_actors(
    declared: Synchrony,
    default_strength: Option<Strength>,
    assumed: Assumed,
    representative: Option<Representative<ActorsState>>,
) -> ErasedCheck {
    let declaration = Declaration {
        actors: Some(Declaration::actors_of(&declared.model)),
        properties: declared.own,
        fairness: declared.own_fairness,
        default_strength,
        assumed,
        representative,
        ..Declaration::erased_by(declared.model, Declaration::plain)
    };
    declaration.plain()
}

fn of_phases(
    declared: Synchrony,
    fairness: Vec<Fairness<Synchrony>>,
    representative: Option<Representative<State>>,
) -> ErasedCheck {
    let mut claimed = declared.claimed();
    claimed.properties.push(Synchrony::deliveries_end());
    claimed.fairness.extend(fairness);
    let declaration = Declaration {
        properties: claimed.properties.clone(),
        fairness: claimed.fairness.clone(),
        default_strength: None,
        representative,
        ..Declaration::erased_by(Arc::new(claimed.model.clone()), Declaration::plain)
    };
    let mut check = declaration.plain();
    // The searches know the built-in property, but the user cannot select it.
    check.claimed.properties.pop();
    (check.kind, check.actors) = (Kind::Phased, Some(claimed));
    check.allows_subsumption = true;
    check
}
