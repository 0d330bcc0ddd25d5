//! Adapts properties and fairness assumptions to partial synchrony.
//!
//! Liveness is required only of runs that stabilise, so no fairness is needed before stabilisation.
//!
//! The trigger of a leads-to property may hold before stabilisation and never again. The run must
//! still reach the property's goal. To check this after stabilisation, each state records which
//! properties have been triggered and have not yet reached their goals.

use std::sync::Arc;
use std::time::Duration;

use derive_where::derive_where;
use stateright::Model;
use stateright::actor::{ActorModel, ActorModelAction, Id};

use super::{Durations, Liveness, PartialSynchrony, PhasedAction, State, is_quiescent, running};
use crate::properties::{Claimed, Condition, Fairness, NO_DEADLOCK, OnState, Predicate, Property};
use crate::search::FingerprintBits::Bits64;
use crate::search::actors::model::types::{Action, CheckableActor, History};
use crate::search::distinct::{Distinct, lock};
use crate::search::fingerprint::fingerprint;

/// After stabilisation, timers fire only while no message is in flight, so actors that answer each
/// other forever would block all timers. Every liveness check includes a property with this name to
/// detect that case. Reports list the property only if it is violated.
pub const DELIVERIES_END: &str = "after stabilisation, deliveries end and the next timer can fire";

const ROUNDS: &str =
    "timeouts after stabilisation, in rounds and only while no message is in flight";

/// A requirement that whenever `trigger` holds, `goal` holds then or later.
#[derive_where(Clone)]
pub struct Obligation<A: CheckableActor, C, H: History> {
    /// `None` if the obligation is triggered only once, in the initial state.
    trigger: Option<OnState<PartialSynchrony<A, C, H>>>,
    goal: OnState<PartialSynchrony<A, C, H>>,
}

impl<A: CheckableActor, C, H: History> PartialSynchrony<A, C, H> {
    /// Returns one flag per (trigger, goal) pair: true if the trigger has held and the goal has not
    /// held since. `before` is the predecessor of `state`, or `None` if `state` is initial.
    pub(crate) fn pending(&self, before: Option<&State<A, H>>, state: &State<A, H>) -> Vec<bool> {
        let is_pending = |(index, it): (usize, &Obligation<A, C, H>)| {
            let was_pending = before.map_or(it.trigger.is_none(), |before| before.pending[index]);
            (was_pending || it.trigger.as_ref().is_some_and(|it| it(self, state)))
                && !(it.goal)(self, state)
        };
        self.obligations
            .iter()
            .enumerate()
            .map(is_pending)
            .collect()
    }
}

impl<A: CheckableActor, C: 'static, H: History + 'static> PartialSynchrony<A, C, H> {
    /// Makes the model track the (trigger, goal) pairs in `added`. A pair is pending from when its
    /// trigger holds until its goal holds.
    ///
    /// Returns this liveness condition: if a pair is pending in a state that satisfies `applies`,
    /// then the pair's goal eventually holds.
    fn obliged(
        &mut self,
        added: Vec<Obligation<A, C, H>>,
        applies: OnState<Self>,
    ) -> Condition<Self> {
        let (first, cases) = (self.obligations.len(), added.len());
        self.obligations.extend(added);
        // A crash can end a run's obligation, if the property does not tolerate it.
        let still_applies = applies.clone();
        Condition::leads_to(
            cases,
            move |model: &Self, state, case| applies(model, state) && state.pending[first + case],
            move |model, state, case| {
                !state.pending[first + case] || state.is_stable && !still_applies(model, state)
            },
        )
    }

    /// Validates and declares a liveness property, and returns its name.
    #[doc(hidden)]
    #[track_caller]
    pub fn add(&mut self, liveness: Liveness<A>) -> &'static str {
        let Liveness {
            name,
            ref down,
            deadline,
            ref client,
            ..
        } = liveness;
        let is_new = self.own.iter().all(|it| it.name != name)
            && self.liveness.iter().all(|it| it.name != name);
        assert!(is_new, "two properties are named {name:?}");
        if deadline.is_some() || client.is_some() {
            self.demand_durations();
        }
        let (actors, crashes_max) = (self.model.actors.len(), self.model.max_crashes);
        if let Some(id) = down.iter().flatten().find(|id| usize::from(**id) >= actors) {
            panic!("{name:?} tolerates {id:?}, but the model has only {actors} actors");
        }
        let mut receivers = client.iter().flat_map(|it| it.1()).map(|it| it.dst);
        if let Some(id) = receivers.find(|id| usize::from(*id) >= actors) {
            panic!(
                "the client of {name:?} sends to {id:?}, but the model has only {actors} actors"
            );
        }
        let most = down.iter().map(Vec::len).max().unwrap_or(0);
        assert!(
            most <= crashes_max,
            "{name:?} needs max_crashes({most}), but the model has {crashes_max}"
        );
        self.liveness.push(liveness);
        name
    }

    #[doc(hidden)]
    pub fn demand_durations(&mut self) {
        let durations = || Durations::new(Duration::from_millis(1), false);
        self.durations.get_or_insert_with(durations);
    }

    /// Turns the declarations into properties, and makes the model track their obligations.
    #[doc(hidden)]
    pub fn claimed(mut self) -> Claimed<Self> {
        let mut properties = Vec::from_iter(self.own.clone().iter().map(|it| self.lift(it)));
        properties.extend((0..self.liveness.len()).map(|it| self.lift_liveness(it)));
        Claimed {
            properties,
            fairness: self.fairness(),
            model: self,
        }
    }

    fn lift_liveness(&mut self, index: usize) -> Property<Self> {
        let Liveness {
            name,
            trigger,
            goal,
            expected,
            ..
        } = self.liveness[index].clone();
        (self.obligation_of).push(trigger.is_some().then_some(self.obligations.len()));
        self.stabilises = true;
        let applies: OnState<Self> =
            Predicate::new(Arc::new(move |model, state| model.applies(state, index)));
        let goal: OnState<Self> = Predicate::new(Arc::new(move |_, state| goal(&running(state))));
        let condition = match trigger {
            None => Condition::eventually_always(move |model: &Self, state| {
                let is_due = applies(model, state) && !goal(model, state);
                if is_due {
                    lock(&model.tally.due).insert(name);
                }
                !is_due
            }),
            Some(trigger) => {
                let trigger: OnState<Self> =
                    Predicate::new(Arc::new(move |_, state| trigger(&running(state))));
                let trigger = Some(trigger);
                self.obliged(vec![Obligation { trigger, goal }], applies)
            }
        };
        Property {
            expected,
            ..Property::holds(name, condition)
        }
    }

    /// Converts a property of the wrapped `ActorModel` into a property of this model.
    ///
    /// A safety property is checked only before stabilisation, unless it is listed in
    /// [`Self::throughout`].
    ///
    /// A liveness property is checked only on runs that stabilise with all actors up, and that have
    /// no client added by `Liveness::with_client`.
    fn lift(&mut self, property: &Property<ActorModel<A, C, H>>) -> Property<Self> {
        let on_state = |holds: OnState<ActorModel<A, C, H>>| -> OnState<Self> {
            Predicate::new(Arc::new(move |model, state| {
                holds(&model.model, &state.actors)
            }))
        };
        let applies: OnState<Self> = Predicate::new(Arc::new(|_, state| {
            state.is_stable && state.client.is_none() && !state.actors.crashed.contains(&true)
        }));
        let if_it_applies = |goal| -> OnState<Self> {
            let (goal, applies) = (on_state(goal), applies.clone());
            Predicate::new(Arc::new(move |model, state| {
                !applies(model, state) || goal(model, state)
            }))
        };
        self.extends_history |= property.condition.is_liveness();
        self.stabilises |= property.condition.is_liveness();
        let name = property.name;
        let condition = match &property.condition {
            Condition::Always(holds) if name == NO_DEADLOCK => {
                Self::without_deadlock(holds.clone(), property.bound.clone())
            }
            Condition::Always(holds) => {
                let holds = holds.clone();
                Condition::always(move |model: &Self, state| {
                    state.is_stable && !model.throughout.contains(&name)
                        || holds(&model.model, &state.actors)
                })
            }
            Condition::Sometimes(holds) => {
                let holds = holds.clone();
                Condition::sometimes(move |model: &Self, state| {
                    (!state.is_stable || model.throughout.contains(&name))
                        && holds(&model.model, &state.actors)
                })
            }
            Condition::EveryStep(holds) => {
                let holds = holds.clone();
                Condition::every_step(move |model: &Self, from, action, to| {
                    let action = match action {
                        PhasedAction::Actors(it) | PhasedAction::Timed { action: it, .. }
                            if model.throughout.contains(&name) =>
                        {
                            Some(it)
                        }
                        _ => unstable_action(from, action),
                    };
                    action.is_none_or(|it| holds(&model.model, &from.actors, it, &to.actors))
                })
            }
            Condition::SomeStep(holds) => {
                let holds = holds.clone();
                Condition::some_step(move |model: &Self, from, action, to| {
                    let action = unstable_action(from, action);
                    action.is_some_and(|it| holds(&model.model, &from.actors, it, &to.actors))
                })
            }
            Condition::InfinitelyOften(goal) => {
                Condition::InfinitelyOften(if_it_applies(goal.clone()))
            }
            Condition::EventuallyAlways(goal) => {
                Condition::EventuallyAlways(if_it_applies(goal.clone()))
            }
            Condition::Eventually(goal) => {
                let (trigger, goal) = (None, on_state(goal.clone()));
                self.obliged(vec![Obligation { trigger, goal }], applies)
            }
            Condition::StaysReachable(goal) => {
                let goal = goal.clone();
                Condition::stays_reachable(move |model: &Self, state| {
                    goal(&model.model, &state.actors)
                })
            }
            Condition::LeadsTo {
                cases,
                trigger,
                goal,
            } => {
                let of_case = |case| {
                    let [trigger, goal] = [trigger, goal].map(Clone::clone).map(|holds| {
                        on_state(Predicate::new(Arc::new(move |model, state| {
                            holds(model, state, case)
                        })))
                    });
                    let trigger = Some(trigger);
                    Obligation { trigger, goal }
                };
                self.obliged((0..*cases).map(of_case).collect(), applies)
            }
        };
        Property {
            name: property.name,
            condition,
            expected: property.expected,
            bound: property.bound.clone().map(on_state),
        }
    }

    /// Lifts the invariant "no deadlock". A message that has arrived need not arrive again, so the
    /// invariant must also hold without it.
    fn without_deadlock(
        holds: OnState<ActorModel<A, C, H>>,
        final_states: Option<OnState<ActorModel<A, C, H>>>,
    ) -> Condition<Self> {
        Condition::always(move |model: &Self, state| {
            if state.is_stable && !model.throughout.contains(&NO_DEADLOCK) {
                return true;
            }
            if (final_states.as_ref()).is_some_and(|it| it(&model.model, &state.actors)) {
                return true;
            }
            if state.is_stable {
                return model.can_progress_when_stable(state);
            }
            if !holds(&model.model, &state.actors) {
                return false;
            }
            if !state.has_duplicates() {
                return true;
            }
            let mut without_duplicates = state.clone();
            Self::omit_duplicates(&mut without_duplicates);
            holds(&model.model, &without_duplicates.actors)
        })
    }

    /// After stabilisation, no actor restarts, and a timer that is not due has no effect.
    fn can_progress_when_stable(&self, state: &State<A, H>) -> bool {
        if !is_quiescent(&state.actors) {
            return true;
        }
        let running = running(state);
        let has_effect = |id: Id, timer: &A::Timer| {
            let timeout = ActorModelAction::Timeout(id, timer.clone());
            let next = self.model.next_state(&state.actors, timeout);
            next.is_some_and(|next| next != state.actors) && self.is_due(&running, id, timer)
        };
        running.iter().any(|&(id, _)| {
            let mut timers = state.actors.timers_set[usize::from(id)].iter();
            timers.any(|timer| has_effect(id, timer))
        })
    }

    pub(crate) fn deliveries_end() -> Property<Self> {
        let is_over =
            |_: &Self, state: &State<A, H>| !state.is_stable || is_quiescent(&state.actors);
        Property::holds(DELIVERIES_END, Condition::infinitely_often(is_over))
    }

    /// Returns the user's fairness assumptions, followed by the default assumptions.
    fn fairness(&self) -> Vec<Fairness<Self>> {
        let deliveries = Distinct::new(Bits64);
        let class = |hash: u128| (hash >> 64) as u64;
        let defaults = [
            Fairness::weak(
                "each delivery after stabilisation, when faults, duplication and bounds have ended",
                move |_, action: &Action<A>| {
                    let identity = || deliveries.identify(action, fingerprint(action, Bits64));
                    matches!(action, ActorModelAction::Deliver { .. })
                        .then(|| class(identity().fingerprint))
                },
            ),
            Fairness::weak(ROUNDS, |_, action: &Action<A>| {
                matches!(action, ActorModelAction::Timeout(..)).then_some(0)
            }),
            Fairness::weak(
                "each pending random choice",
                move |_, action: &Action<A>| match action {
                    ActorModelAction::SelectRandom { actor, key, .. } => {
                        Some(class(fingerprint(&(actor, key), Bits64)))
                    }
                    _ => None,
                },
            ),
        ];
        let lifted = |(
            at,
            Fairness {
                name,
                strength,
                class,
            },
        )| {
            let is_own = at < self.own_fairness.len();
            Fairness {
                name,
                strength,
                class: Arc::new(move |model: &Self, action| match action {
                    PhasedAction::Actors(ActorModelAction::Crash(_))
                        if model.is_timed_from_start =>
                    {
                        None
                    }
                    PhasedAction::Actors(action) => class(&*model.model, action),
                    PhasedAction::Timed { action, .. } if is_own => class(&*model.model, action),
                    _ => None,
                }),
            }
        };
        let all = self.own_fairness.iter().cloned().chain(defaults);
        let mut all = Vec::from_iter(all.enumerate().map(lifted));
        if self.durations.is_some() {
            Self::let_time_pass(&mut all);
        }
        all
    }

    /// Replaces the assumption that timeouts are fair with the assumption that time keeps passing.
    ///
    /// Use this only if timers have durations. Such a timer must fire when its duration has passed,
    /// so it needs no fairness assumption of its own.
    fn let_time_pass(fairness: &mut [Fairness<Self>]) {
        for it in fairness.iter_mut().filter(|it| it.name == ROUNDS) {
            *it = Fairness::weak(
                "the passing of time after stabilisation, while no message is in flight",
                |_, action| matches!(action, PhasedAction::Timed { .. }).then_some(0),
            );
        }
    }
}

fn unstable_action<'a, S, T, U>(
    from: &super::Phased<S, T>,
    action: &'a PhasedAction<U>,
) -> Option<&'a U> {
    match action {
        PhasedAction::Actors(action) if !from.is_stable => Some(action),
        _ => None,
    }
}
