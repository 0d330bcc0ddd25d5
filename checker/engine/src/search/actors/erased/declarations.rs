//! Erases what a user declares about an actor model: properties, fairness, restrictions and hints.

use std::borrow::Cow;
use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use itertools::Itertools;
use stateright::actor::{ActorModel, ActorModelState, Id, Out};

use super::renaming::erased_renaming;
use super::scopes::Scopes;
use super::values::{
    Revealed, erased_commands, erased_state, map_envelope, revealed_action, stepped, with_revealed,
};
use super::{Action, ActorsState, ErasedActor, ErasedActors, State, Synchrony, erased_model};
use crate::properties::{Condition, Fairness, Predicate, Property};
use crate::search::actors::model::scopes::Clause;
use crate::search::actors::model::types::{CheckableActor, History, Host, Starter, Wrapper};
use crate::search::actors::model::{
    self, BrokenLink, Liveness, OnRunning, OnValue, PartialSynchrony, Running, TimerBounds,
};
use crate::search::erased::{ErasedState, Key};
use crate::search::model_stepper::Representative;

fn revealed<'a, S: 'static>(running: &Running<'a, ErasedActor>) -> Vec<(Id, &'a S)> {
    running.iter().map(|it| (it.0, it.1.revealed())).collect()
}

fn erased_liveness<A: CheckableActor>(it: Liveness<A>) -> Liveness<ErasedActor> {
    let erased = |holds: OnRunning<A>| -> OnRunning<ErasedActor> {
        Arc::new(move |running| holds(&revealed(running)))
    };
    let client = it.client.map(|(interval, all)| {
        let envelope = |it: &_| map_envelope(it, |it: &A::Msg| Key::of(it.clone()));
        let all = all().iter().map(envelope).collect_vec();
        (interval, Arc::new(move || all.clone()) as _)
    });
    Liveness {
        name: it.name,
        trigger: it.trigger.map(erased),
        goal: erased(it.goal),
        down: it.down,
        tolerances: it.tolerances,
        tolerates_nobody: it.tolerates_nobody,
        expected: it.expected,
        deadline: it.deadline,
        sampled_deadline: it.sampled_deadline,
        quantiles: it.quantiles,
        client,
    }
}

struct ErasedHost<A>(Box<dyn Host<A>>);

impl<A: CheckableActor> Host<ErasedActor> for ErasedHost<A> {
    fn step(
        &mut self,
        state: &mut Cow<'_, ErasedState>,
        action: Option<Action>,
        out: &mut Out<ErasedActor>,
    ) -> Option<Duration> {
        let action = action.as_ref().map(revealed_action::<A>);
        stepped(state, out, |state, out| self.0.step(state, action, out))
    }

    fn timer(&self) -> &'static dyn Debug {
        self.0.timer()
    }
}

impl Synchrony {
    /// Lets `links` deliver nothing after stabilisation.
    fn break_links(&mut self, links: &[BrokenLink]) {
        self.broken_links = links.to_vec();
        if self.links_replace_crashes {
            for liveness in &mut self.liveness {
                liveness.count_as_faults(links);
            }
        }
        for link in links {
            for (actors, _) in &mut self.interchangeable {
                actors.retain(|actor| !link.ends().contains(&Id::from(*actor)));
            }
            if let BrokenLink::AllTo(deaf) = *link {
                self.hide_from_goals(deaf);
            }
        }
    }

    fn hide_from_goals(&mut self, deaf: Id) {
        let hearing = |holds: OnRunning<ErasedActor>| -> OnRunning<ErasedActor> {
            Arc::new(move |all| holds(&all.iter().copied().filter(|it| it.0 != deaf).collect_vec()))
        };
        for it in &mut self.liveness {
            (it.goal, it.trigger) = (hearing(it.goal.clone()), it.trigger.take().map(hearing));
        }
    }
}

/// Evaluates a scoped property by its clauses, which is cheaper than revealing the whole state.
fn by_clauses(mut property: Property<ErasedActors>, scopes: &Scopes) -> Property<ErasedActors> {
    let clauses = scopes.clauses.iter().filter(|it| it.0 == property.name);
    let clauses = clauses.map(|it| it.1.clone()).collect_vec();
    let first = clauses.first().cloned();
    let is_shown = move |it: &ActorsState| {
        let (states, history) = super::split(it);
        clauses.iter().any(|own| own.is_shown_by(&states, history))
    };
    property.condition = match (first, property.condition) {
        (None, condition) => condition,
        (Some(Clause::Step(violates)), _) => {
            Condition::every_step(move |_: &ErasedActors, from, _, to| {
                let pairs = from.actor_states.iter().zip(&to.actor_states);
                let mut changed = pairs.filter(|(old, new)| !old.is(new) && old != new);
                !changed
                    .any(|(old, new)| violates(ErasedState::as_any(old), ErasedState::as_any(new)))
            })
        }
        (_, Condition::Sometimes(_)) => Condition::sometimes(move |_, it| is_shown(it)),
        _ => Condition::always(move |_, it| !is_shown(it)),
    };
    property
}

impl<A: CheckableActor, C: Send + Sync + 'static, H: History + 'static> PartialSynchrony<A, C, H> {
    fn erased_property(&self, property: &Property<ActorModel<A, C, H>>) -> Property<ErasedActors> {
        property.map::<ErasedActors>(
            &|holds| {
                let (model, holds) = (Arc::clone(&self.model), holds.clone());
                Predicate::new(Arc::new(move |_, state| {
                    with_revealed(state, &|it| holds(&model, it))
                }))
            },
            &|holds| {
                let (model, holds) = (Arc::clone(&self.model), holds.clone());
                Predicate::new(Arc::new(move |_, from, action, to| {
                    let action = revealed_action::<A>(action);
                    with_revealed(from, &|from| {
                        with_revealed(to, &|to| holds(&model, from, &action, to))
                    })
                }))
            },
            &|holds| {
                let (model, holds) = (Arc::clone(&self.model), holds.clone());
                Predicate::new(Arc::new(move |_, state, case| {
                    with_revealed(state, &|it| holds(&model, it, case))
                }))
            },
        )
    }

    /// The same model with the same declarations, over erased actors.
    pub(crate) fn erased(&self, scopes: &Scopes) -> Synchrony {
        let wrapper = self.wrapper.clone().map(|wrapper| -> Wrapper<ErasedActor> {
            let model = Arc::clone(&self.model);
            Arc::new(move |actor, hidden, state, action, out| {
                let (actor, action) = (&model.actors[actor.index], revealed_action::<A>(&action));
                stepped(state, out, |state, out| {
                    wrapper(actor, hidden, state, action, out)
                });
            })
        });
        let starter = self.starter.clone().map(|starter| -> Starter<ErasedActor> {
            let model = Arc::clone(&self.model);
            Arc::new(move |actor, id, hidden, storage, out| {
                let storage = storage.as_ref().map(ErasedState::cloned);
                let mut commands = Out::new();
                let state = starter(
                    &model.actors[actor.index],
                    id,
                    hidden,
                    &storage,
                    &mut commands,
                );
                erased_commands(commands, out);
                ErasedState::new(state)
            })
        });
        let mut new = Synchrony::new(Arc::new(erased_model(&self.model, wrapper, starter)));
        new.disks = self.disks;
        for it in &self.own {
            new.own.push(by_clauses(self.erased_property(it), scopes));
        }
        for it in self.own_fairness.iter().cloned() {
            let model = Arc::clone(&self.model);
            new.own_fairness.push(Fairness {
                name: it.name,
                strength: it.strength,
                class: Arc::new(move |_, action| (it.class)(&model, &revealed_action::<A>(action))),
            });
        }
        for it in self.bounds.iter().cloned() {
            new.bounds.push(Arc::new(move |own| it(own.revealed())));
        }
        for (name, it) in self.postponed.iter().cloned() {
            (new.postponed).push((name, Arc::new(move |timer| it(timer.revealed()))));
        }
        let erased = |is_it: &OnValue<A::Timer>| -> OnValue<Key> {
            let is_it = Arc::clone(is_it);
            Arc::new(move |timer| is_it(timer.revealed()))
        };
        new.timer_bounds = TimerBounds {
            never_early: self.timer_bounds.never_early.iter().map(erased).collect(),
            never_late: self.timer_bounds.never_late.iter().map(erased).collect(),
            drift: self.timer_bounds.drift,
        };
        for it in self.due.iter().cloned() {
            new.due.push(Arc::new(move |running, id, timer| {
                it(&revealed(running), id, timer.revealed())
            }));
        }
        for it in self.obsolete.iter().cloned() {
            (new.obsolete).push(Arc::new(move |own, msg| it(own.revealed(), msg.revealed())));
        }
        for (set, it) in self.interchangeable.iter().cloned() {
            new.interchangeable.push((set, erased_renaming(it)));
        }
        if let Some(host) = self.host.clone() {
            let model = Arc::clone(&self.model);
            new.host = Some(Arc::new(move |it| {
                Box::new(ErasedHost(host(&model.actors[it.index])))
            }));
        }
        new.liveness = self.liveness.iter().cloned().map(erased_liveness).collect();
        let ErasedActor { count, strays, .. } = &new.model.cfg;
        for (_, requests) in new.liveness.iter().flat_map(|it| &it.client) {
            for it in requests() {
                strays.note(*count, it.src, it.dst, &it.msg);
            }
        }
        new.late_safety = self.late_safety;
        new.links_replace_crashes = self.links_replace_crashes;
        new.assumes_no_transient_faults = self.assumes_no_transient_faults;
        (new.stabilises, new.is_timed_from_start) = (self.stabilises, self.is_timed_from_start);
        new.durations = self.durations.clone();
        if self.late_safety == Some(true) || self.is_timed_from_start {
            new.check_throughout(scopes);
        }
        if self.wrapper.is_some() {
            // These hints know nothing of the wrapper's state.
            (new.obsolete, new.interchangeable) = Default::default();
        }
        if !self.broken_links.is_empty() {
            new.break_links(&self.broken_links);
        }
        new
    }
}

pub(crate) fn erased_fairness<A: CheckableActor, C: Send + Sync + 'static, H: History + 'static>(
    model: &Arc<PartialSynchrony<A, C, H>>,
    it: &Fairness<PartialSynchrony<A, C, H>>,
) -> Fairness<Synchrony> {
    let (model, class) = (Arc::clone(model), Arc::clone(&it.class));
    Fairness {
        name: it.name,
        strength: it.strength,
        class: Arc::new(move |_, action| class(&model, &action.map(revealed_action::<A>))),
    }
}

pub(crate) fn erased_representative<A: CheckableActor, H: History + 'static>(
    typed: Representative<ActorModelState<A, H>>,
) -> Representative<ActorsState> {
    Arc::new(move |state| erased_state(&typed(&Revealed::new(state).typed)))
}

/// Renumbers the rounds in a state. It also receives the processes on one side of the partition.
pub type Canonical<S> = Arc<dyn Fn(&S, &[Id]) -> S + Send + Sync>;

pub(crate) fn erased_canonical<A: CheckableActor, H: History + 'static>(
    typed: Canonical<ActorModelState<A, H>>,
) -> Canonical<ActorsState> {
    Arc::new(move |state, apart| erased_state(&typed(&Revealed::new(state).typed, apart)))
}

/// The user's function can change only `Phased::actors`, because the other fields are private.
pub(crate) fn phased_representative<A: CheckableActor, H: History + 'static>(
    typed: Representative<model::State<A, H>>,
) -> Representative<State> {
    Arc::new(move |state| {
        let (own, mut next) = (Revealed::new(&state.actors).typed, state.clone());
        next.actors = erased_state(&typed(&state.with_actors(own)).actors);
        next
    })
}
