//! Wraps an `ActorModel` to make it partially synchronous.
//!
//! The web UIs run this model directly, and so does the search that uses no state-space reduction.
//! A search that uses a reduction replays its traces on this model.

use std::collections::BTreeSet;
use std::fmt::{self, Debug};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use derive_where::derive_where;
use itertools::Itertools;
use stateright::actor::{
    Actor, ActorModel, ActorModelAction, ActorModelState, Envelope, Id, LossyNetwork, Network,
};
use stateright::{Model, Path};

use crate::properties::{Fairness, NO_DEADLOCK, Property};
use crate::search::distinct::lock;
use crate::search::erased::Key;
use crate::search::short::Short;

mod bounded;
mod clocks;
mod disks;
mod duplicates;
mod links;
mod liveness;
pub mod network;
pub mod per_round;
mod properties;
pub mod renaming;
pub mod renumbering;
mod restrictions;
pub mod scopes;
pub mod span;
pub mod step;
mod stopwatch;
mod timed;
pub mod types;

pub use bounded::TimerBounds;
use clocks::Clocks;
pub use clocks::Durations;
pub use disks::Disks;
pub use links::BrokenLink;
pub use liveness::{Liveness, LivenessOf, OnRunning, Running};
pub use properties::DELIVERIES_END;
use properties::Obligation;
use renaming::Renaming;
use restrictions::Tally;
pub use restrictions::{Mark, Restrictions, kind};
pub use stopwatch::Expiry;
pub use timed::{SetTimers, waits};
use types::{Action, CheckableActor, History, Host, Starter, Wrapper};

/// Stateright carries out all commands of a step at once.
const ATOMIC_DISKS: &str = "disks are atomic, so a crash loses no write";

pub type OnValue<T> = Arc<dyn Fn(&T) -> bool + Send + Sync>;
pub type IsObsolete<A> =
    Arc<dyn Fn(&<A as Actor>::State, &<A as Actor>::Msg) -> bool + Send + Sync>;
pub type NewHost<A> = Arc<dyn Fn(&A) -> Box<dyn Host<A>> + Send + Sync>;
pub type IsDue<A> = Arc<dyn Fn(&Running<'_, A>, Id, &<A as Actor>::Timer) -> bool + Send + Sync>;

/// An `ActorModel` that is asynchronous until it stabilises. Create one with
/// `ModelCheck::partial_synchrony`, whose documentation lists the assumptions.
#[derive_where(Clone)]
pub struct PartialSynchrony<A: CheckableActor, C, H: History> {
    pub(crate) model: Arc<ActorModel<A, C, H>>,
    /// The properties and the fairness assumptions that were declared on the `ActorModel`.
    pub(crate) own: Vec<Property<ActorModel<A, C, H>>>,
    pub(crate) own_fairness: Vec<Fairness<ActorModel<A, C, H>>>,
    #[doc(hidden)]
    pub bounds: Vec<OnValue<A::State>>,
    /// Named predicates on timers. A matching timer cannot fire before stabilisation.
    #[doc(hidden)]
    pub postponed: Vec<(&'static str, OnValue<A::Timer>)>,
    #[doc(hidden)]
    pub timer_bounds: TimerBounds<A::Timer>,
    /// Whether a state has a zone of ages, so that no time passes in steps before stabilisation.
    has_symbolic_ages: bool,
    #[doc(hidden)]
    pub due: Vec<IsDue<A>>,
    #[doc(hidden)]
    pub obsolete: Vec<IsObsolete<A>>,
    /// Each entry is a set of symmetric actors, with the functions that permute their ids. The sets
    /// are sorted and disjoint.
    #[doc(hidden)]
    pub interchangeable: Vec<(Vec<usize>, Renaming<A, H>)>,
    /// The safety properties that are checked both before and after stabilisation.
    #[doc(hidden)]
    pub throughout: Vec<&'static str>,
    /// Those of `throughout` that may read the messages in flight, and so need every state.
    #[doc(hidden)]
    pub reading_network: Vec<&'static str>,
    /// Whether safety is checked after stabilisation, if the user has chosen.
    #[doc(hidden)]
    pub late_safety: Option<bool>,
    /// Whether the checker lets timers take turns, because it knows of none that has a duration.
    pub takes_turns_by_default: bool,
    /// Whether states record the messages that have arrived, but that Stateright keeps in flight.
    pub(crate) tracks_arrivals: bool,
    /// If set, time passes between timeouts only in steps of this many ticks.
    stride: Option<u64>,
    tally: Arc<Tally<A::Timer>>,
    /// The durations of the timers. If `None`, the timers take turns after stabilisation: every
    /// enabled timer fires once before any timer fires again.
    #[doc(hidden)]
    pub durations: Option<Durations>,
    pub(crate) liveness: Vec<Liveness<A>>,
    /// For each leads-to property, the index of its trigger and goal in `obligations`. `None` for
    /// other liveness properties.
    obligation_of: Vec<Option<usize>>,
    obligations: Vec<Obligation<A, C, H>>,
    /// Whether a liveness property may read the `ActorModel`'s history variable. If so, steps keep
    /// updating that variable after stabilisation.
    extends_history: bool,
    pub(crate) stabilises: bool,
    /// Whether the system can stabilise only at the start. If so, no timer has partly elapsed when
    /// the clock starts, and a tolerated actor may crash at any later moment.
    #[doc(hidden)]
    pub is_timed_from_start: bool,
    /// Whether the user has given up the runs that do not stabilise at their start.
    #[doc(hidden)]
    pub assumes_no_transient_faults: bool,
    #[doc(hidden)]
    pub host: Option<NewHost<A>>,
    #[doc(hidden)]
    pub wrapper: Option<Wrapper<A>>,
    #[doc(hidden)]
    pub starter: Option<Starter<A>>,
    /// Which writes a crash loses, as a clause for reports.
    #[doc(hidden)]
    pub disks: &'static str,
    /// The links that deliver nothing after stabilisation.
    #[doc(hidden)]
    pub broken_links: Vec<BrokenLink>,
    /// Whether those links count among the faults that a liveness property tolerates.
    #[doc(hidden)]
    pub links_replace_crashes: bool,
    /// Whether to omit `Drop` actions. Dropping a message usually has the same effect as never
    /// delivering it. There are two exceptions, in which the `Drop` is kept:
    /// * The system may stabilise later, and would then deliver the message.
    /// * `within_boundary` blocks another action, which dropping the message might unblock.
    omits_drops: bool,
}

/// A state of [`PartialSynchrony`].
#[derive(Clone, Debug, Hash, PartialEq)]
pub struct Phased<S, T> {
    /// The state of the `ActorModel`.
    pub actors: S,
    is_stable: bool,
    /// Whether steps from this state update the `ActorModel`'s history variable. The variable is
    /// frozen at stabilisation, unless a property may read it afterwards.
    #[doc(hidden)]
    pub has_history: bool,
    /// After stabilisation, timers without durations take turns: each enabled timer fires once per
    /// round. This set holds the timers that have fired in the current round.
    fired: BTreeSet<(Id, T)>,
    /// A leads-to property requires that a trigger is eventually followed by a goal. This has one
    /// flag for each such requirement: true if the trigger has occurred and the goal is still
    /// unmet.
    pub(super) pending: Vec<bool>,
    /// A liveness property can add a client that sends requests after stabilisation. If such a
    /// client is running, this is the name of the property that added it.
    client: Option<&'static str>,
    /// On a duplicating network that loses nothing, the envelopes that have arrived since they were
    /// last sent. Stabilisation need not deliver them again.
    arrived: BTreeSet<Key>,
    /// Tracks the time left on each timer. `None` if the model's timers have no durations.
    pub(super) clocks: Option<Box<Clocks<T>>>,
}

impl<S, T> Phased<S, T> {
    /// Whether the system has stabilised.
    pub fn is_stable(&self) -> bool {
        self.is_stable
    }

    /// A state in the same phase with other `actors`, and without clocks or obligations.
    pub(super) fn with_actors<A: CheckableActor, H: History>(
        &self,
        actors: ActorModelState<A, H>,
    ) -> State<A, H> {
        Phased {
            is_stable: self.is_stable,
            ..PartialSynchrony::<A, (), H>::unstable(actors)
        }
    }

    pub(super) fn has_client(&self) -> bool {
        self.client.is_some()
    }
}

/// An action of [`PartialSynchrony`].
#[derive(Clone, Debug, Hash, PartialEq)]
#[non_exhaustive]
pub enum PhasedAction<T> {
    /// An action of the `ActorModel`.
    Actors(T),
    /// The system stabilises, so no further fault occurs.
    #[non_exhaustive]
    Stabilise {
        /// The actors that are down, and stay down.
        down: Vec<Id>,
        /// If true, all messages in flight are lost. If false, each is delivered once.
        loses_messages: bool,
        /// If true, the messages that have already arrived are not delivered again. Only a
        /// duplicating network that loses nothing needs this choice.
        omits_duplicates: bool,
        /// A liveness property can add a [client](Liveness::with_client) that sends requests after
        /// stabilisation. If such a client starts now, this is the name of its property.
        client: Option<&'static str>,
    },
    /// Time passes, and then a timer fires or a client's request arrives. This action occurs only
    /// after stabilisation, and only if the timers have durations.
    #[non_exhaustive]
    Timed {
        /// The time that passes.
        after: Duration,
        /// The timeout, or the delivery of the client's request.
        action: T,
    },
    /// Time passes, and no timer fires. A `Timed` action fires a timer either as early or as late
    /// as possible. To fire the timer at a moment in between, a run takes `Wait` actions first.
    /// Before stabilisation, time passes only if some timers are never early or never late.
    Wait(Duration),
}

impl<T> PhasedAction<T> {
    pub(super) fn map<U>(&self, convert: impl FnOnce(&T) -> U) -> PhasedAction<U> {
        match *self {
            Self::Actors(ref action) => PhasedAction::Actors(convert(action)),
            Self::Stabilise {
                ref down,
                loses_messages,
                omits_duplicates,
                client,
            } => PhasedAction::Stabilise {
                down: down.clone(),
                loses_messages,
                omits_duplicates,
                client,
            },
            Self::Timed { after, ref action } => PhasedAction::Timed {
                after,
                action: convert(action),
            },
            Self::Wait(time) => PhasedAction::Wait(time),
        }
    }
}

pub type State<A, H> = Phased<ActorModelState<A, H>, <A as Actor>::Timer>;

fn crashed<A: Actor, H>(actors: &ActorModelState<A, H>) -> Vec<Id> {
    actors
        .crashed
        .iter()
        .positions(|it| *it)
        .map_into()
        .collect()
}

pub(super) fn running<A: Actor, H>(state: &State<A, H>) -> Vec<(Id, &A::State)> {
    let all = state.actors.actor_states.iter().enumerate();
    let up = all.filter(|(index, _)| !state.is_stable || !state.actors.crashed[*index]);
    up.map(|(index, own)| (index.into(), &**own)).collect()
}

pub(super) fn is_quiescent<A: Actor, H>(actors: &ActorModelState<A, H>) -> bool {
    actors.network.len() == 0 && actors.random_choices.iter().all(|it| it.map.is_empty())
}

impl<A: CheckableActor, C, H: History> PartialSynchrony<A, C, H> {
    pub(crate) fn new(model: Arc<ActorModel<A, C, H>>) -> Self {
        Self {
            model,
            own: Vec::new(),
            own_fairness: Vec::new(),
            bounds: Vec::new(),
            postponed: Vec::new(),
            timer_bounds: TimerBounds::default(),
            has_symbolic_ages: false,
            due: Vec::new(),
            obsolete: Vec::new(),
            interchangeable: Vec::new(),
            throughout: Vec::new(),
            reading_network: Vec::new(),
            late_safety: None,
            takes_turns_by_default: false,
            tracks_arrivals: false,
            stride: None,
            tally: Arc::default(),
            durations: None,
            liveness: Vec::new(),
            obligation_of: Vec::new(),
            obligations: Vec::new(),
            extends_history: false,
            stabilises: false,
            is_timed_from_start: false,
            assumes_no_transient_faults: false,
            host: None,
            wrapper: None,
            starter: None,
            disks: ATOMIC_DISKS,
            broken_links: Vec::new(),
            links_replace_crashes: false,
            omits_drops: false,
        }
    }

    /// The wrapped `ActorModel`.
    pub fn actor_model(&self) -> &ActorModel<A, C, H> {
        &self.model
    }

    /// Whether a message from `src` to `dst` is lost after stabilisation.
    #[doc(hidden)]
    pub fn is_broken(&self, src: Id, dst: Id) -> bool {
        self.broken_links.iter().any(|link| link.loses(src, dst))
    }

    /// Returns a variant of this model with fewer actions, for a search. Its ages are symbolic.
    ///
    /// If `stabilises` is false, the variant has no `Stabilise` action. If `hides_network` is true,
    /// the variant may omit `Drop` actions. Omitting drops is sound only if no property reads the
    /// network.
    #[doc(hidden)]
    pub fn narrowed(&self, stabilises: bool, hides_network: bool) -> Self {
        let is_ordered = matches!(self.model.init_network, Network::Ordered(_));
        Self {
            tally: Arc::default(),
            has_symbolic_ages: true,
            omits_drops: hides_network && !is_ordered,
            ..self.stabilising(stabilises)
        }
    }

    pub(super) fn stabilising(&self, stabilises: bool) -> Self {
        let stabilises = self.stabilises && stabilises;
        let needs_arrivals = stabilises || self.own.iter().any(|it| it.name == NO_DEADLOCK);
        Self {
            stabilises,
            tracks_arrivals: self.tracks_arrivals && needs_arrivals,
            ..self.clone()
        }
    }

    pub(super) fn with_stride(&self, ticks: u64) -> Self {
        Self {
            stride: Some(ticks),
            ..self.clone()
        }
    }

    /// The variant whose runs the sampler takes. Its invariants may read the history.
    pub(super) fn sampled(&self, is_timed_from_start: bool) -> Self {
        Self {
            extends_history: true,
            is_timed_from_start,
            assumes_no_transient_faults: !self.is_timed_with_faults(),
            tracks_arrivals: self.tracks_arrivals,
            ..self.narrowed(false, false)
        }
    }

    /// If the model is timed from its start, lists the crashes that lead towards a tolerated set.
    fn crashes(&self, state: &State<A, H>) -> Vec<PhasedAction<Action<A>>> {
        let down = crashed(&state.actors);
        let sets = self.liveness.iter().flat_map(|it| &it.down);
        let sets =
            sets.filter(|it| self.is_timed_from_start && down.iter().all(|id| it.contains(id)));
        let up = sets
            .flatten()
            .filter(|id| !down.contains(id))
            .sorted_short()
            .dedup();
        up.map(|id| PhasedAction::Actors(ActorModelAction::Crash(*id)))
            .collect()
    }

    pub(super) fn keeping_obsolete(&self) -> Self {
        Self {
            obsolete: Vec::new(),
            ..self.clone()
        }
    }

    fn meets_boundary(&self, actors: &ActorModelState<A, H>, actions: &[Action<A>]) -> bool {
        let mut steps = actions
            .iter()
            .filter_map(|it| self.model.next_state(actors, it.clone()));
        steps.any(|next| !Model::within_boundary(&*self.model, &next))
    }

    /// The faults that the model allows and the user has not given up, although no run that
    /// stabilises at its start has them.
    #[doc(hidden)]
    pub fn omitted_faults(&self) -> Vec<&'static str> {
        let mut faults = Vec::new();
        if !self.is_timed_with_faults() {
            return faults;
        }
        if self.is_lossy() {
            faults.push("lost messages");
        }
        if matches!(self.model.init_network, Network::UnorderedDuplicating(..)) {
            faults.push("duplicated messages");
        }
        if self.model.max_crashes > 0 {
            faults.push("restarts");
        }
        faults
    }

    /// The assumption about disks, unless no actor ever restarts.
    #[doc(hidden)]
    pub fn assumed_disks(&self) -> Option<&'static str> {
        let restarts = self.model.max_crashes > 0 && self.has_early_steps();
        restarts.then_some(self.disks)
    }

    /// Whether actors take steps before stabilisation.
    fn has_early_steps(&self) -> bool {
        !self.is_timed_from_start || self.is_timed_with_faults()
    }

    pub(crate) fn is_lossy(&self) -> bool {
        self.model.lossy_network == LossyNetwork::Yes
    }

    pub(super) fn is_postponed(&self, timer: &A::Timer) -> bool {
        self.postponed.iter().any(|(_, is_it)| is_it(timer))
    }

    pub(super) fn is_due(&self, running: &Running<'_, A>, id: Id, timer: &A::Timer) -> bool {
        let is_due = self.due.iter().all(|is_due| is_due(running, id, timer));
        if !is_due {
            self.tally.note_timer(Mark::HeldBack, timer);
        }
        is_due
    }

    /// Whether a property may read the history variable after stabilisation.
    fn keeps_history(&self) -> bool {
        self.extends_history || !self.throughout.is_empty()
    }

    pub(super) fn is_within_bound(&self, own: &A::State) -> bool {
        self.bounds.iter().all(|bound| bound(own))
    }

    fn is_within(&self, actors: &ActorModelState<A, H>) -> bool {
        (actors.actor_states.iter()).all(|own| self.is_within_bound(own))
            && Model::within_boundary(&*self.model, actors)
    }

    pub(super) fn unstable(actors: ActorModelState<A, H>) -> State<A, H> {
        Phased {
            actors,
            is_stable: false,
            has_history: true,
            fired: BTreeSet::new(),
            pending: Vec::new(),
            client: None,
            arrived: BTreeSet::new(),
            clocks: None,
        }
    }

    fn stabilisations(&self, state: &State<A, H>, actions: &mut Vec<PhasedAction<Action<A>>>) {
        if self.stabilises && self.is_timed_with_faults() && !self.init_states().contains(state) {
            return;
        }
        let down = crashed(&state.actors);
        let tolerant = self.liveness.iter().filter(|it| it.down.contains(&down));
        let clients = tolerant.map(|it| it.client.as_ref().map(|_| it.name));
        // A liveness property can add a client that starts sending requests at stabilisation.
        // `clients` lists the choices: `Some(name)` starts the client of the property `name`, and
        // `None` starts no client.
        //
        // The wrapped `ActorModel`'s own properties add no client, so offer `None` if they may be
        // checked after stabilisation.
        let own = (self.keeps_history() && down.is_empty()).then_some(None);
        let clients = own.into_iter().chain(clients);
        let may_lose =
            self.is_lossy() && !self.is_timed_from_start && state.actors.network.len() > 0;
        for client in clients.unique().filter(|_| self.stabilises) {
            lock(&self.tally.downs).insert(down.clone());
            let stabilise =
                |loses_messages: bool, omits_duplicates: bool| PhasedAction::Stabilise {
                    down: down.clone(),
                    loses_messages,
                    omits_duplicates,
                    client,
                };
            actions.push(stabilise(false, false));
            if may_lose {
                actions.push(stabilise(true, false));
            }
            if state.has_duplicates() {
                actions.push(stabilise(false, true));
            }
        }
    }

    fn due(&self, state: &State<A, H>) -> Vec<(Id, A::Timer)> {
        let running = running(state);
        let timers = running.iter().flat_map(|(id, _)| {
            let own = state.actors.timers_set[usize::from(*id)].iter();
            own.map(|timer| (*id, timer.clone()))
        });
        let is_due = |(id, timer): &(Id, A::Timer)| {
            let timeout = ActorModelAction::Timeout(*id, timer.clone());
            let is_due = self.is_due(&running, *id, timer);
            if is_due {
                self.note(Mark::TakenLater, &timeout);
            }
            is_due
        };
        timers.filter(is_due).sorted_short().collect()
    }

    fn stable_actions(&self, state: &State<A, H>) -> Vec<Action<A>> {
        let mut actions = Vec::new();
        if is_quiescent(&state.actors) {
            let due = self.due(state);
            let begins_round = due.iter().all(|it| state.fired.contains(it));
            let next = (due.into_iter()).filter(|it| begins_round || !state.fired.contains(it));
            actions.extend(next.map(|(id, timer)| ActorModelAction::Timeout(id, timer)));
        } else {
            self.model.actions(&state.actors, &mut actions);
            actions.retain(|action| {
                matches!(
                    action,
                    ActorModelAction::Deliver { .. } | ActorModelAction::SelectRandom { .. }
                )
            });
        }
        actions
    }

    /// Ends the faults, and starts the time.
    pub(super) fn stabilise(&self, state: &mut State<A, H>, loses_messages: bool) {
        (state.is_stable, state.has_history) = (true, self.keeps_history());
        state.arrived.clear();
        (state.clocks.iter_mut())
            .for_each(|it| it.stabilise(self.is_timed_from_start, self.liveness.len()));
        if self.is_timed_with_faults() {
            state.actors.network = self.first_network();
        }
        state.actors.network = match &state.actors.network {
            Network::Ordered(_) if loses_messages => Network::new_ordered([]),
            _ if loses_messages => Network::new_unordered_nonduplicating([]),
            Network::UnorderedDuplicating(set, _) => {
                Network::new_unordered_nonduplicating(set.iter().cloned())
            }
            _ => return,
        };
    }

    fn unstable_step(
        &self,
        state: &State<A, H>,
        action: Action<A>,
    ) -> Option<ActorModelState<A, H>> {
        let Some(mut next) = self.actor_step(&state.actors, action.clone()) else {
            self.note(Mark::Taken, &action);
            return None;
        };
        if let Network::UnorderedDuplicating(_, last_delivered) = &mut next.network {
            *last_delivered = None;
        }
        let mark = match &next.actor_states {
            all if !all.iter().all(|own| self.is_within_bound(own)) => Mark::Disabled,
            _ if !Model::within_boundary(&*self.model, &next) => Mark::Outside,
            all if *all == state.actors.actor_states && next.history == state.actors.history => {
                Mark::Taken
            }
            _ => Mark::Changed,
        };
        self.note(mark, &action);
        matches!(mark, Mark::Taken | Mark::Changed).then_some(next)
    }

    /// Whether only a bound or the boundary disables `action`.
    #[doc(hidden)]
    pub fn exceeds_bounds(&self, state: &State<A, H>, action: &PhasedAction<Action<A>>) -> bool {
        let PhasedAction::Actors(action) = action else {
            return false;
        };
        let next = || self.actor_step(&state.actors, action.clone());
        !state.is_stable && next().is_some_and(|next| !self.is_within(&next))
    }

    /// Drops the messages whose receiver is down or is not an actor.
    fn drop_undeliverable(actors: &mut ActorModelState<A, H>) {
        let is_up = |id: Id| actors.crashed.get(usize::from(id)) == Some(&false);
        match &mut actors.network {
            Network::UnorderedDuplicating(set, _) => set.retain(|it| is_up(it.dst)),
            Network::UnorderedNonDuplicating(bag) => bag.retain(|it, _| is_up(it.dst)),
            Network::Ordered(links) => links.retain(|it, _| is_up(it.1)),
        }
    }
}

impl<A: CheckableActor, C, H: History> Model for PartialSynchrony<A, C, H> {
    type State = State<A, H>;
    type Action = PhasedAction<Action<A>>;

    fn init_states(&self) -> Vec<Self::State> {
        let within = self
            .model
            .init_states()
            .into_iter()
            .filter(|it| self.is_within(it));
        let phased = within.map(|mut actors| {
            if !self.has_early_steps() {
                actors.network = self.first_network();
            }
            let mut state = Self::unstable(actors);
            state.pending = self.pending(None, &state);
            let clocks = || Box::new(self.initial_clocks(&state.actors));
            state.clocks = self.durations.is_some().then(clocks);
            state
        });
        phased.collect()
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>) {
        if state.is_stable {
            match Self::idle_clocks(state) {
                Some(clocks) => actions.extend(self.timed_actions(state, clocks)),
                None => actions.extend(
                    self.stable_actions(state)
                        .into_iter()
                        .map(PhasedAction::Actors),
                ),
            }
            return actions.extend(self.crashes(state));
        }
        let mut own = Vec::new();
        if self.has_early_steps() {
            self.model.actions(&state.actors, &mut own);
        }
        own.retain(|action| Self::is_in_time(state, action));
        let is_postponed = |it: &mut Action<A>| matches!(it, ActorModelAction::Timeout(_, timer) if self.is_postponed(timer));
        (own.extract_if(.., is_postponed)).for_each(|it| self.note(Mark::Postponed, &it));
        // Put drops last, because the web UIs keep this order and drops are the least interesting.
        let (mut drops, others): (Vec<_>, Vec<_>) =
            (own.into_iter()).partition(|action| matches!(action, ActorModelAction::Drop(_)));
        if self.omits_drops && !drops.is_empty() && !self.meets_boundary(&state.actors, &others) {
            let may_arrive =
                |it: &Envelope<_>| self.stabilises && usize::from(it.dst) < self.model.actors.len();
            drops.retain(|action| matches!(action, ActorModelAction::Drop(it) if may_arrive(it)));
        }
        actions.extend(others.into_iter().map(PhasedAction::Actors));
        self.stabilisations(state, actions);
        actions.extend(self.early_waits(state));
        actions.extend(drops.into_iter().map(PhasedAction::Actors));
    }

    fn next_state(&self, state: &Self::State, action: Self::Action) -> Option<Self::State> {
        let react = &mut |id, old: &_, action: &_| Rc::new(self.react(id, (old, &None), action));
        let mut next = Phased {
            actors: match &action {
                PhasedAction::Actors(it) if !Self::is_in_time(state, it) => return None,
                PhasedAction::Actors(it) if !state.is_stable => {
                    match self.unstable_step(state, it.clone()) {
                        Some(actors) => actors,
                        None => return self.after_ignoring(state, it),
                    }
                }
                _ => state.actors.clone(),
            },
            fired: state.fired.clone(),
            pending: Vec::new(),
            arrived: state.arrived.clone(),
            clocks: state.clocks.clone(),
            ..*state
        };
        match action {
            PhasedAction::Stabilise {
                client,
                loses_messages,
                omits_duplicates,
                ..
            } => {
                if omits_duplicates {
                    Self::omit_duplicates(&mut next);
                }
                self.stabilise(&mut next, loses_messages);
                self.start_client(&mut next, client);
                Self::drop_undeliverable(&mut next.actors);
                if let (Some(ages), Some(cause)) = (state.ages(), Self::cause_of(&action, &next))
                    && !ages.allows(&cause)
                {
                    return None;
                }
            }
            PhasedAction::Actors(action) if !state.is_stable => {
                (next.clocks.iter_mut())
                    .for_each(|it| self.note_timers(it, (&state.actors, &action, &next.actors)));
                self.note_arrivals_of_step(state, &action, &mut next);
            }
            PhasedAction::Actors(action) => {
                // Timers without durations take turns in rounds, and each timer fires at most once
                // per round. A timer that fires again thus begins a new round.
                if let ActorModelAction::Timeout(id, timer) = &action
                    && !next.fired.insert((*id, timer.clone()))
                {
                    next.fired.retain(|it| it.0 == *id && it.1 == *timer);
                }
                self.stable_step(&mut next, &action, react)?;
            }
            PhasedAction::Timed { after, action } => {
                next.clocks.as_mut()?.pass(after)?;
                self.fire(&mut next, &action, react)?;
            }
            PhasedAction::Wait(time) if !state.is_stable => {
                let ages = next.clocks.as_mut()?.ages.as_mut()?;
                ages.wait(self.durations().ticks(time))?;
            }
            PhasedAction::Wait(time) => next.clocks.as_mut()?.pass(time)?,
        }
        if next.is_stable {
            Self::drop_undeliverable(&mut next.actors);
        }
        next.pending = self.pending(Some(state), &next);
        self.measure(state, &mut next);
        Some(next)
    }

    fn as_svg(&self, path: Path<Self::State, Self::Action>) -> Option<String> {
        let (states, actions): (Vec<_>, Vec<_>) = path.into_vec().into_iter().unzip();
        let own = actions.into_iter().flatten().map(|action| match action {
            PhasedAction::Actors(action) => Some(action),
            _ => None,
        });
        let (initial, own) = (
            states.into_iter().next()?.actors,
            own.collect::<Option<Vec<_>>>()?,
        );
        self.model
            .as_svg(Path::from_actions(&*self.model, initial, &own)?)
    }

    fn format_action(&self, action: &Self::Action) -> String {
        match action {
            PhasedAction::Actors(action) => self.model.format_action(action),
            PhasedAction::Timed { after, action } => {
                format!("{} after {after:?}", self.model.format_action(action))
            }
            other => format!("{other:?}"),
        }
    }
}

impl<A: CheckableActor, C, H: History> Debug for PartialSynchrony<A, C, H> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PartialSynchrony")
            .field("liveness", &self.liveness)
            .finish_non_exhaustive()
    }
}
