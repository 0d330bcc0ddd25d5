//! The parts of the builder that only an `ActorModel` has.

use std::any::Any;
use std::fmt::Debug;
use std::hash::Hash;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use itertools::Itertools;
use quorate_engine::check::Declaration;
use stateright::Rewrite;
use stateright::actor::{ActorModel, ActorModelState, Id};

use super::ModelCheck;
use crate::properties::{Claimed, Condition, Property};
use crate::search::actors::{
    BrokenLink, CheckableActor, Clause, Disks, Durations, Invariant, Liveness, LivenessOf,
    PartialSynchrony, Renaming, Running, TimerBounds, Witness, reader,
};
use crate::search::as_stateright::AsStateright;

/// The properties that these methods add have no access to the network. If the network duplicates
/// messages, such properties allow a reduction called *subsumption*: the search skips a state if it
/// has found the same state with additional messages in flight. Subsumption often makes the search
/// a thousand times smaller, but a counterexample may not be the shortest one.
///
/// If some property or the model's `within_boundary` may read the network, the checker visits every
/// state instead (the *full search*). The report then says why.
///
/// # Panics
///
/// Each method that adds a property panics if another property has the same name.
impl<A, C, H> ModelCheck<ActorModel<A, C, H>>
where
    A: CheckableActor,
    C: Send + Sync + 'static,
    H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
{
    /// Like [`new`](Self::new), but compiles several times as fast, because no search is compiled
    /// for the model's types. Use it with [`partial_synchrony`](Self::partial_synchrony), which
    /// needs no such search. Otherwise it makes the full search slower. As with
    /// [`actors`](crate::actors()), [`deadlock_free`](Self::deadlock_free) counts no fault as
    /// progress.
    pub fn erased(model: ActorModel<A, C, H>) -> Self {
        let mut typed = Self::of(Declaration::erasing(model));
        typed.progresses = Some(super::deadlock::of_actors());
        typed
    }

    /// Adds an invariant of the actors' states and the history. A crashed actor has the state that
    /// it had before the crash.
    #[track_caller]
    pub fn always(
        self,
        name: &'static str,
        holds: impl Fn(&[Arc<A::State>], &H) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.typed(
            name,
            Condition::always(move |_: &ActorModel<A, C, H>, it| {
                holds(&it.actor_states, &it.history)
            }),
        )
    }

    /// Adds a reachability property of the actors' states and the history.
    #[track_caller]
    pub fn sometimes(
        self,
        name: &'static str,
        holds: impl Fn(&[Arc<A::State>], &H) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.typed(
            name,
            Condition::sometimes(move |_: &ActorModel<A, C, H>, it| {
                holds(&it.actor_states, &it.history)
            }),
        )
    }

    /// Like [`always`](Self::always), but built from *scoped* conditions. Each condition reads only
    /// the history, one actor or a pair of actors. The search caches each condition's results.
    ///
    /// ```
    /// # use quorate_checker::stateright::actor::{Actor, ActorModel, Id, Out};
    /// # #[derive(Clone, Debug, Hash, PartialEq)]
    /// # struct State { has_lock: bool }
    /// # struct Client;
    /// # impl Actor for Client {
    /// #     type Msg = (); type Timer = (); type State = State; type Storage = (); type Random = ();
    /// #     fn on_start(&self, id: Id, _: &Option<()>, _: &mut Out<Self>) -> State { State { has_lock: id == 0.into() } }
    /// # }
    /// quorate_checker::actors(ActorModel::new((), ()).actors([Client, Client]))
    ///     .invariant("mutual exclusion", |it| it.each_pair(|own| own.has_lock, |a, b| !(a & b)))
    ///     .witness("a client has the lock", |it| it.some_actor(|own| own.has_lock, |has, ()| *has))
    ///     .assert_properties();
    /// ```
    ///
    /// # Panics
    ///
    /// If the invariant has no condition.
    #[track_caller]
    pub fn invariant(
        self,
        name: &'static str,
        make: impl FnOnce(Invariant<A::State, H>) -> Invariant<A::State, H>,
    ) -> Self {
        self.scoped(name, make(Invariant(Vec::new(), PhantomData)).0, false)
    }

    /// Adds a reachability property, like [`sometimes`](Self::sometimes). The closure `make`
    /// receives an empty builder and adds conditions to it. The property holds if some reachable
    /// state meets one of those conditions. See [`invariant`](Self::invariant) for an example.
    ///
    /// # Panics
    ///
    /// If `make` adds no condition.
    #[track_caller]
    pub fn witness(
        self,
        name: &'static str,
        make: impl FnOnce(Witness<A::State, H>) -> Witness<A::State, H>,
    ) -> Self {
        self.scoped(
            name,
            make(Witness(Invariant(Vec::new(), PhantomData))).0.0,
            true,
        )
    }

    /// Ends each counterexample with the lines that `describe` returns for its last history, for
    /// example to list the clients' operations. A run that has stabilised has a history only if
    /// [safety is checked](ModelCheck::safety_after_stabilisation) there.
    pub fn describe_history(
        mut self,
        describe: impl Fn(&H) -> Vec<String> + Send + Sync + 'static,
    ) -> Self {
        self.reveal_parts();
        self.check.scopes.describe_history = Some(reader(describe));
        self
    }

    /// Adds the lines that `describe` returns to a counterexample of the property `name`, for
    /// example to say which part of a goal is false.
    ///
    /// `describe` receives the actors that the property sees at the end of the run. If the run ends
    /// in a cycle, it receives the cycle's states, the last one first, until it returns a line.
    ///
    /// If `describe` panics, the report has that panic in place of the lines. If no property has
    /// this name, the check prints a note.
    pub fn describe_violation(
        mut self,
        name: &'static str,
        describe: impl Fn(&Running<'_, A>) -> Vec<String> + Send + Sync + 'static,
    ) -> Self {
        self.reveal_parts();
        let erased = move |states: &[(usize, &dyn Any)]| {
            let mut running = Vec::new();
            for (actor, state) in states {
                // A wrapper around the actors has states of its own.
                let Some(state) = state.downcast_ref::<A::State>() else {
                    return Vec::new();
                };
                running.push((Id::from(*actor), state));
            }
            describe(&running)
        };
        let descriptions = &mut self.check.scopes.descriptions;
        descriptions.push((name, Arc::new(erased)));
        self
    }

    /// Makes random walks sum up a number in the history, which each reads when its faults end.
    ///
    /// This method is public for `quorate-actors`, and may change in any release.
    #[doc(hidden)]
    pub fn counting(
        mut self,
        name: &'static str,
        count: impl Fn(&H) -> u64 + Send + Sync + 'static,
    ) -> Self {
        self.check.scopes.counters.push((name, reader(count)));
        self
    }

    /// Declares that the model is too small for any bug to violate the invariant `name` before
    /// stabilisation. A search that ends there still checks it, but prints no tick for it.
    ///
    /// This method is public for `quorate-actors`, and may change in any release.
    #[doc(hidden)]
    pub fn trivial_before_stabilisation(mut self, name: &'static str) -> Self {
        self.choices.trivial.push(name);
        self
    }

    /// Lets reports read the actors' states and the history.
    fn reveal_parts(&mut self) {
        self.check.scopes.split = Some(|state| {
            let state: &ActorModelState<A, H> = state.revealed();
            (
                state.actor_states.iter().map(|it| &**it as _).collect(),
                &state.history,
            )
        });
    }

    #[track_caller]
    fn scoped(mut self, name: &'static str, clauses: Vec<Clause>, is_witness: bool) -> Self {
        assert!(!clauses.is_empty(), "{name:?} has no condition");
        self.reveal_parts();
        (self.check.scopes.clauses).extend(clauses.iter().map(|it| (name, it.clone())));
        let holds = move |states: &[Arc<A::State>], history: &H| {
            let states = Vec::from_iter(states.iter().map(|it| &**it as &dyn Any));
            clauses.iter().any(|it| it.is_shown_by(&states, history)) == is_witness
        };
        match is_witness {
            true => self.sometimes(name, holds),
            false => self.always(name, holds),
        }
    }

    /// Adds a step property: `holds(old, new)` must be true whenever an actor's state changes.
    #[track_caller]
    pub fn every_change(
        mut self,
        name: &'static str,
        holds: impl Fn(&A::State, &A::State) -> bool + Send + Sync + 'static,
    ) -> Self {
        let holds = Arc::new(holds);
        let own = Arc::clone(&holds);
        (self.check.scopes.clauses)
            .push((name, Clause::step(move |before, after| !own(before, after))));
        let condition = Condition::every_step(move |_: &ActorModel<A, C, H>, from, _, to| {
            let mut pairs = from.actor_states.iter().zip(&to.actor_states);
            pairs.all(|(before, after)| before == after || holds(before, after))
        });
        self.typed(name, condition)
    }

    /// Declares that the predicates defined on the `ActorModel` itself never read the network.
    /// These are `within_boundary` and the `always` and `sometimes` properties.
    ///
    /// To catch a wrong declaration, the search evaluates those predicates with and without the
    /// messages in flight, and compares the results. Equal results do not prove the declaration, so
    /// the report lists it as an assumption.
    pub fn ignore_network(mut self) -> Self {
        self.check.scopes.has_ignore_network = true;
        self.check.allow_subsumption();
        self
    }

    /// Replaces the actors' disks. The builder must come from [`erased`](Self::erased).
    #[doc(hidden)]
    pub fn with_disks(mut self, disks: Disks<A>) -> Self {
        self.check.set_disks(disks);
        self
    }

    /// Takes over the actors' own declaration of their timers, for `partial_synchrony`. The builder
    /// must come from [`erased`](Self::erased).
    #[doc(hidden)]
    pub fn with_timer_bounds(mut self, bounds: TimerBounds<A::Timer>) -> Self {
        self.check.set_timer_bounds(bounds);
        self
    }

    /// Says which writes a crash loses, if the actors model their disks themselves.
    #[doc(hidden)]
    pub fn with_own_disks(mut self, assumption: &'static str) -> Self {
        self.check.own_disks = Some(assumption);
        self
    }

    #[track_caller]
    fn typed(mut self, name: &'static str, condition: Condition<ActorModel<A, C, H>>) -> Self {
        self.check.scopes.typed.push(name);
        self.check.allow_subsumption();
        self.property(Property::holds(name, condition))
    }

    /// Checks liveness only in runs that *stabilise*: faults eventually stop, as the table shows.
    /// Add [`Liveness`] properties after this call, and all others before it. If there is a
    /// liveness property, safety is also checked
    /// [after stabilisation](ModelCheck::safety_after_stabilisation).
    ///
    /// | | before stabilisation | after it |
    /// | --- | --- | --- |
    /// | messages | as the model's network allows | each is delivered once; a duplicate may be omitted |
    /// | crashes | as `max_crashes` allows | none; see [`Liveness::tolerating`] |
    /// | timers | fire at any time, unless [declared otherwise](ModelCheck::never_early) | fire only while no message or random choice is pending |
    /// | `bound`, `within_boundary` | apply | are ignored |
    ///
    /// After stabilisation, timers obey their [durations](ModelCheck::with_durations). If no timer
    /// has one, as with `model_timeout()`, they [take turns](ModelCheck::timers_take_turns). An
    /// endless chain of deliveries is a violation.
    ///
    /// The model's `eventually` properties and [`leads_to`](Self::leads_to) need a search of every
    /// state. A [`Liveness`] property is cheaper on a duplicating network: the search can skip a
    /// state if it has found the same state with more messages (subsumption).
    ///
    /// For symmetry, use [`interchangeable`](ModelCheck::interchangeable), not `symmetry_fn`.
    ///
    /// To compile faster, create the check with [`ModelCheck::erased`].
    ///
    /// ```
    /// # use std::borrow::Cow;
    /// # use quorate_checker::stateright::actor::{Actor, ActorModel, Id, Out, model_timeout};
    /// use quorate_checker::Liveness;
    ///
    /// /// Needs two timeouts in a row, and starts again after a crash.
    /// struct Job;
    /// # impl Actor for Job {
    /// #     type Msg = (); type Timer = (); type State = u8; type Storage = (); type Random = ();
    /// #     fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> u8 { out.set_timer((), model_timeout()); 0 }
    /// #     fn on_timeout(&self, _: Id, done: &mut Cow<u8>, _: &(), out: &mut Out<Self>) {
    /// #         *done.to_mut() += 1;
    /// #         if **done < 2 { out.set_timer((), model_timeout()) }
    /// #     }
    /// # }
    ///
    /// quorate_checker::actors(ActorModel::new((), ()).actor(Job).max_crashes(1))
    ///     .always("it does no extra work", |jobs, _| *jobs[0] <= 2)
    ///     .partial_synchrony()
    ///     .liveness(Liveness::eventually_always("it is done", |jobs| *jobs[0].1 == 2))
    ///     .assert_properties();
    /// ```
    pub fn partial_synchrony(mut self) -> ModelCheck<PartialSynchrony<A, C, H>> {
        self.choices.had_representative = self.check.representative.is_some();
        ModelCheck {
            choices: self.choices,
            is_phased: true,
            ..ModelCheck::of(self.check.partial_synchrony())
        }
    }
}

impl<A, C, H> ModelCheck<PartialSynchrony<A, C, H>>
where
    A: CheckableActor,
    C: Send + Sync + 'static,
    H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
{
    pub(super) fn model_mut(&mut self) -> &mut PartialSynchrony<A, C, H> {
        Arc::make_mut(&mut self.check.model)
    }

    /// The model with its bounds and hints.
    ///
    /// This method is public for the catalogue, and may change in any release.
    #[doc(hidden)]
    pub fn model(&self) -> &PartialSynchrony<A, C, H> {
        &self.check.model
    }

    /// Bounds each actor's state until stabilisation: a step is disabled if the new state fails
    /// `is_within`. Each call adds a bound.
    ///
    /// A bound should disable only timeouts and recoveries. If it disables another step, such as a
    /// delivery, liveness cannot be checked. No actor restarts after stabilisation, so no phase has
    /// a restart that a bound disables.
    pub fn bound(mut self, is_within: impl Fn(&A::State) -> bool + Send + Sync + 'static) -> Self {
        self.model_mut().bounds.push(Arc::new(is_within));
        self
    }

    /// Prevents a timer from firing before stabilisation if `is_postponed` returns true for it. A
    /// safety check that stops at stabilisation never sees such a timer fire.
    ///
    /// `name` labels these timers in reports, for example "heartbeats". Calls are cumulative.
    pub fn postpone(
        mut self,
        name: &'static str,
        is_postponed: impl Fn(&A::Timer) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.model_mut()
            .postponed
            .push((name, Arc::new(is_postponed)));
        self
    }

    /// Adds a guard on timeouts after stabilisation. A timer is *due*, and may fire, only if every
    /// guard returns true. For example, to model an accurate failure detector, return false while
    /// the monitored peer is running.
    ///
    /// [With durations](Self::with_durations), a timer restarts if it expires but is not due.
    pub fn due(
        mut self,
        is_due: impl Fn(&Running<'_, A>, Id, &A::Timer) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.model_mut().due.push(Arc::new(is_due));
        self
    }

    /// Demands that each timer obeys the range of durations passed to `set_timer`. If a liveness
    /// property holds, the report then gives the exact worst-case time to reach its goal. Every check
    /// of the runs after stabilisation does this by default, but
    /// [lets timers take turns](Self::timers_take_turns) if none of them has a duration.
    ///
    /// After stabilisation, a timer that is set with `a..b` expires at any time from `a` to `b`,
    /// both included. A timer that was set before stabilisation has between 0 and `b` left.
    /// Messages take no time, so all deliveries finish before the next timeout. This rules out slow
    /// links. It also rules out split votes, where a second candidate times out while the first
    /// one's requests are in flight. Use [`sample`](Self::sample) to cover both.
    ///
    /// With this call, liveness is undecided if a timer's range starts at zero, as
    /// `model_timeout()` does, or if a duration is not a multiple of the
    /// [resolution](Self::resolution).
    ///
    /// The report gives a worst-case time only for `Liveness` properties. The `ActorModel`'s own
    /// `eventually` properties use a different search, which advances the clock by the greatest
    /// common divisor of the durations.
    ///
    /// ```
    /// # use std::borrow::Cow;
    /// # use quorate_checker::stateright::actor::{Actor, ActorModel, Id, Out};
    /// use std::time::Duration;
    /// use quorate_checker::Liveness;
    ///
    /// const MS: Duration = Duration::from_millis(1);
    ///
    /// /// Needs two timeouts of 100 to 150 ms.
    /// struct Job;
    /// # impl Actor for Job {
    /// #     type Msg = (); type Timer = (); type State = u8; type Storage = (); type Random = ();
    /// #     fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> u8 { out.set_timer((), 100 * MS..150 * MS); 0 }
    /// #     fn on_timeout(&self, _: Id, done: &mut Cow<u8>, _: &(), out: &mut Out<Self>) {
    /// #         *done.to_mut() += 1;
    /// #         if **done < 2 { out.set_timer((), 100 * MS..150 * MS) }
    /// #     }
    /// # }
    ///
    /// let report = quorate_checker::actors(ActorModel::new((), ()).actor(Job))
    ///     .partial_synchrony()
    ///     .liveness(Liveness::eventually_always("it is done", |jobs| *jobs[0].1 == 2).within(400 * MS))
    ///     .assert_properties();
    /// assert_eq!(report.properties[0].reason, ["within 300 ms of stabilisation; deadline 400 ms"]);
    /// ```
    pub fn with_durations(mut self) -> Self {
        self.model_mut().demand_durations();
        self
    }

    /// Ignores the timers' durations. After stabilisation, each [enabled](Self::due) timer then
    /// fires once before any fires again. **This can hide a bug of timing**, such as a timeout that
    /// is shorter than the interval between heartbeats.
    ///
    /// # Panics
    ///
    /// The check panics if another call demands [durations](Self::with_durations).
    pub fn timers_take_turns(mut self) -> Self {
        self.check.assumed.timers_take_turns = true;
        self
    }

    /// Sets the clock's resolution, which is 1 ms by default. Every duration must be a multiple of
    /// `tick`. A smaller `tick` does not slow down the check of a [`Liveness`] property. Implies
    /// [`with_durations`](Self::with_durations).
    ///
    /// # Panics
    ///
    /// If the tick is zero.
    #[track_caller]
    pub fn resolution(mut self, tick: Duration) -> Self {
        assert!(!tick.is_zero(), "the resolution must be positive");
        self = self.with_durations();
        let durations = &mut self.model_mut().durations;
        *durations = (durations.as_ref()).map(|it| Durations::new(tick, it.orders_links));
        self
    }

    /// Assumes that each link is FIFO, like a TCP connection, from the first timeout after
    /// stabilisation onwards, or always if the model is [timed from its start](Self::timed_from_start).
    /// The search for an *eventually always* property then explores far
    /// fewer delivery orders. Models with five nodes usually need this assumption. Implies
    /// [`with_durations`](Self::with_durations).
    pub fn ordered_links(mut self) -> Self {
        self = self.with_durations();
        (self.model_mut().durations.iter_mut()).for_each(|it| it.orders_links = true);
        self
    }

    /// Breaks the link between two actors: after stabilisation, it delivers nothing in either
    /// direction. Both actors keep running, and liveness goals see both.
    ///
    /// A property must hold with the broken links and with all the crashes that it
    /// [tolerates](Liveness::tolerating), unless [`links_replace_crashes`](Self::links_replace_crashes).
    ///
    /// # Panics
    ///
    /// If the model lacks one of the actors.
    #[track_caller]
    pub fn broken_link(self, one: impl Into<Id>, other: impl Into<Id>) -> Self {
        self.breaking(BrokenLink::Between(one.into(), other.into()))
    }

    /// Like [`broken_link`](Self::broken_link), but only the messages of `from` to `to` are lost.
    ///
    /// # Panics
    ///
    /// If the model lacks one of the actors.
    #[track_caller]
    pub fn broken_one_way(self, from: impl Into<Id>, to: impl Into<Id>) -> Self {
        let (from, to) = (from.into(), to.into());
        self.breaking(BrokenLink::OneWay { from, to })
    }

    /// [Breaks](Self::broken_link) every link to `actor`, which keeps running and sending. It
    /// still receives its own messages. Liveness goals do not see the actor.
    ///
    /// # Panics
    ///
    /// If the model has no such actor.
    #[track_caller]
    pub fn deaf(self, actor: impl Into<Id>) -> Self {
        self.breaking(BrokenLink::AllTo(actor.into()))
    }

    /// Lets each [broken link](Self::broken_link) take the place of a crash of one of its ends, so
    /// that **fewer crashes are checked**.
    ///
    /// The link is one of the faults of each call of [`Liveness::tolerating`] or
    /// [`Liveness::tolerating_together`] that names one of its ends. Broken links that all end at
    /// the same actor count as one fault. If they exceed a call's faults, the links stay broken,
    /// and that call adds no crash.
    pub fn links_replace_crashes(mut self) -> Self {
        self.model_mut().links_replace_crashes = true;
        self
    }

    #[track_caller]
    fn breaking(mut self, link: BrokenLink) -> Self {
        let count = self.check.model.actor_model().actors.len();
        for id in link.ends() {
            assert!(
                usize::from(id) < count,
                "a broken link ends at {id:?}, but the model has only {count} actors"
            );
        }
        self.model_mut().broken_links.push(link);
        self
    }

    /// Replaces the actors' disks.
    #[doc(hidden)]
    pub fn with_disks(mut self, disks: Disks<A>) -> Self {
        self.model_mut().set_disks(disks);
        self
    }

    /// Lets the search discard obsolete messages. `is_spent(state, message)` should return true if
    /// the receiver ignores `message` in `state` and all later states. If you add several such
    /// predicates, a message is obsolete when any of them returns true.
    ///
    /// A handler ignores a message if it neither calls `Cow::to_mut` on its state nor writes to
    /// `Out`. If the search finds that `is_spent` is wrong, it restarts and keeps the messages.
    pub fn spent(
        mut self,
        is_spent: impl Fn(&A::State, &A::Msg) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.model_mut().obsolete.push(Arc::new(is_spent));
        self
    }

    /// Lets subsumption merge the states that differ only in their messages, which often makes it
    /// several times as fast. Unlike [`by_rounds`](Self::by_rounds), it keeps the order of steps,
    /// so it suits a history of clients' operations.
    ///
    /// This hint changes no verdict. A merged state may be unreachable, so a real run must confirm
    /// each example and counterexample. Otherwise the search starts again without merging. A search
    /// that continues after stabilisation does not merge.
    pub fn merging(mut self) -> Self {
        self.check.scopes.merges = true;
        self
    }

    /// Keeps checking invariants and [`every_change`](ModelCheck::every_change) properties once the
    /// system has stabilised. That is the default if the check has a liveness property.
    ///
    /// The system can reach new states after stabilisation, for two reasons. First, `bound` and
    /// `postpone` no longer apply. Second, the check of a [`Liveness`] property may send client
    /// requests or keep actors down.
    ///
    /// This check can cost several times as much as the liveness check, because it tracks the
    /// history variable and the crashed actors, and explores every delivery order. It needs the
    /// full search if timers take turns, or if a property may read the network.
    ///
    /// # Panics
    ///
    /// The check panics if some timers are [never early](Self::never_early) or never late.
    pub fn safety_after_stabilisation(mut self) -> Self {
        self.model_mut().late_safety = Some(true);
        self
    }

    /// Stops checking safety at stabilisation. **An invariant then passes although a later state
    /// violates it**, for example in a ballot beyond the [`bound`](Self::bound).
    ///
    /// Use this if [that check](Self::safety_after_stabilisation) is too slow, or if a counter grows
    /// forever after stabilisation. It has no effect on a model that is
    /// [timed from its start](Self::timed_from_start).
    pub fn safety_only_before_stabilisation(mut self) -> Self {
        self.model_mut().late_safety = Some(false);
        self
    }

    /// Enables symmetry reduction for `actors`, like
    /// [`interchangeable_by`](Self::interchangeable_by). Uses Stateright's [`Rewrite`] trait to
    /// permute the actor ids.
    #[track_caller]
    pub fn interchangeable(self, actors: impl IntoIterator<Item = impl Into<Id>>) -> Self
    where
        A::State: Rewrite<Id>,
        A::Msg: Rewrite<Id>,
        A::Timer: Rewrite<Id>,
        A::Storage: Rewrite<Id>,
        A::Random: Rewrite<Id>,
        H: Rewrite<Id>,
    {
        self.interchangeable_by(actors, |_| Renaming::by_rewrite())
    }

    /// Declares that `actors` differ only in their ids. The subsumption search then treats states
    /// as equal if they differ only by a permutation of `actors`. Verdicts and worst-case times
    /// stay the same. Each call adds a set of actors. For example:
    /// `.interchangeable_by(0..3, |it| it.state(|state, to| state.renamed(to)))`.
    ///
    /// The search uses at most 40,320 permutations, which eight actors have, and checks that steps and properties are symmetric
    /// under them. If it finds an asymmetry, it reports the asymmetry and restarts without
    /// symmetry.
    ///
    /// Some predicates read all actors at once, such as liveness goals and `always` properties. They
    /// are evaluated on every permutation of each state, so scoped [invariants](ModelCheck::invariant)
    /// are much faster with many actors.
    ///
    /// # Panics
    ///
    /// If an id does not belong to an actor, or is already in another set.
    #[track_caller]
    pub fn interchangeable_by(
        mut self,
        actors: impl IntoIterator<Item = impl Into<Id>>,
        renaming: impl FnOnce(Renaming<A, H>) -> Renaming<A, H>,
    ) -> Self {
        let set = Vec::from_iter(
            actors
                .into_iter()
                .map(|it| usize::from(it.into()))
                .sorted()
                .dedup(),
        );
        let (count, model) = (
            self.check.model.actor_model().actors.len(),
            self.model_mut(),
        );
        for id in &set {
            assert!(
                *id < count,
                "actor {id} is interchangeable, but the model has only {count} actors"
            );
            let is_new = model.interchangeable.iter().all(|it| !it.0.contains(id));
            assert!(
                is_new,
                "actor {id} is in two sets of interchangeable actors"
            );
        }
        model
            .interchangeable
            .push((set, renaming(Renaming::default())));
        self
    }

    /// Disables [symmetry reduction](Self::interchangeable_by), as `--symmetry false` does.
    pub fn without_symmetry(mut self) -> Self {
        self.model_mut().interchangeable.clear();
        self
    }

    /// Like [`liveness`](Self::liveness), but the closures need no type annotations:
    /// `.with_liveness(|it| it.eventually_always("done", |up| up[0].1.done).within(limit))`.
    #[track_caller]
    pub fn with_liveness(self, make: impl FnOnce(LivenessOf<A>) -> Liveness<A>) -> Self {
        self.liveness(make(LivenessOf(PhantomData)))
    }

    /// Adds a liveness property.
    ///
    /// # Panics
    ///
    /// If the property has a duplicate name, names an unknown actor, or tolerates more crashed
    /// actors than `max_crashes`.
    #[track_caller]
    pub fn liveness(mut self, liveness: Liveness<A>) -> Self {
        let name = self.model_mut().add(liveness);
        self.check.scopes.typed.push(name);
        self
    }

    /// Returns a model for Stateright's own checkers. It covers only the phase before
    /// stabilisation, and has only the `always` and `sometimes` properties.
    pub fn for_stateright(&self) -> AsStateright<PartialSynchrony<A, C, H>> {
        assert!(
            self.check.model.wrapper.is_none(),
            "disks that lose writes need --engine instead, or `ProtocolModel::atomic_disks`"
        );
        let Claimed {
            model, properties, ..
        } = PartialSynchrony::clone(&self.check.model).claimed();
        let hides_network = self.check.scopes.hide_network(&properties, false);
        AsStateright::new(model.narrowed(false, hides_network), &properties)
    }
}
