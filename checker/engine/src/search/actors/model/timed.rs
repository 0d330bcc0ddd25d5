//! Defines the steps of [`PartialSynchrony`] when its timers have durations.
//!
//! Time is discrete: it passes in whole ticks. Every time constraint has the form `t <= n` or
//! `t >= n` for an integer `n`. With such constraints, discrete time gives the same verdicts and
//! worst-case times as continuous time (Henzinger, Manna and Pnueli, *What good are digital
//! clocks?*, 1992).

use std::collections::BTreeMap;
use std::time::Duration;

use itertools::Itertools;
use stateright::Model;
use stateright::actor::{ActorModelAction, ActorModelState, Command, Envelope, Id, Network, Out};

use super::clocks::{Client, Clock, Clocks, Durations, Stopwatch};
use super::step::{Effects, React, actor_of};
use super::{Mark, PartialSynchrony, PhasedAction, State, is_quiescent, network, running};
use crate::search::actors::model::span::{Span, Ticks};
use crate::search::actors::model::types::{Action, CheckableActor, History};
use crate::search::short::Short;

/// The timers that a step starts, each with its minimum and maximum duration. If the step sets or
/// cancels the same timer several times, only the last command counts.
pub type SetTimers<T> = BTreeMap<T, Span>;

/// The durations of the model's `Wait` actions, in ticks: 1, 2, 5, 10, 20 and so on, up to `most`.
pub fn waits(most: Ticks) -> impl Iterator<Item = Ticks> {
    let powers = std::iter::successors(Some(1), |it: &Ticks| it.checked_mul(10));
    let lengths = powers.flat_map(|power| [1, 2, 5].map(|digit| power.checked_mul(digit)));
    lengths.flatten().take_while(move |it| *it <= most)
}

impl<A: CheckableActor, C, H: History> PartialSynchrony<A, C, H> {
    pub(in crate::search::actors) fn durations(&self) -> &Durations {
        self.durations.as_ref().expect("the model has durations")
    }

    /// Takes a step of the `ActorModel`. Stateright ignores a timeout that only restarts its timer.
    /// If timers have durations, such a timeout counts as a step here, so that time can advance.
    pub(super) fn actor_step(
        &self,
        actors: &ActorModelState<A, H>,
        action: Action<A>,
    ) -> Option<ActorModelState<A, H>> {
        let is_step = self.durations.is_some() && matches!(action, ActorModelAction::Timeout(..));
        let next = self.model.next_state(actors, action);
        next.or_else(|| is_step.then(|| actors.clone()))
    }

    pub(in crate::search::actors) fn timers_in(&self, out: &Out<A>) -> SetTimers<A::Timer> {
        let mut ranges = BTreeMap::new();
        for command in out.iter() {
            match command {
                Command::SetTimer(timer, range) => drop(ranges.insert(timer, range)),
                Command::CancelTimer(timer) => drop(ranges.remove(timer)),
                _ => {}
            }
        }
        let with_span =
            |(timer, range): (&A::Timer, _)| (timer.clone(), self.span_of(timer, range));
        ranges.into_iter().map(with_span).collect()
    }

    /// The timers that a step of the actor `id` starts. Stateright discards their durations, so
    /// this function runs the handler again.
    pub(in crate::search::actors) fn timers_set_by(
        &self,
        before: &ActorModelState<A, H>,
        id: Id,
        action: &Action<A>,
    ) -> SetTimers<A::Timer> {
        let at = usize::from(id);
        let own = (&*before.actor_states[at], &before.actor_storages[at]);
        self.timers_in(&self.react(id, own, action).out)
    }

    /// Returns the timers of `actor` that are running in the state `after`, each with its clock.
    ///
    /// `set` holds the timers that the last step started. These get new clocks. Every other timer
    /// keeps its old clock, which `kept` looks up.
    ///
    /// The actor's event handler has run twice: once to compute `after`, and once to compute `set`.
    /// If the two results disagree, this function records an error about nondeterminism.
    fn pending_timers(
        &self,
        (after, actor): (&ActorModelState<A, H>, usize),
        set: &SetTimers<A::Timer>,
        kept: impl Fn(&A::Timer) -> Option<Clock>,
    ) -> Vec<(A::Timer, Clock)> {
        let differs = |timer: &A::Timer| {
            self.durations().refuse(|| {
                format!("A handler sets the timer {timer:?} in only some calls with equal inputs.")
            });
            self.durations().clock(Span { least: 1, most: 1 })
        };
        let pending = after.timers_set[actor].iter().sorted_short().collect_vec();
        if let Some(timer) = set.keys().find(|it| !pending.contains(it)) {
            differs(timer);
        }
        let valued = pending.into_iter().map(|timer| {
            let value = set.get(timer).map(|it| self.durations().clock(*it));
            let value = value.or_else(|| kept(timer));
            (timer.clone(), value.unwrap_or_else(|| differs(timer)))
        });
        valued.collect()
    }

    pub(super) fn initial_clocks(&self, actors: &ActorModelState<A, H>) -> Clocks<A::Timer> {
        let mut clocks = Clocks {
            timers: BTreeMap::new(),
            ages: None,
            client: None,
            stopwatch: Stopwatch::default(),
        };
        for (index, actor) in self.model.actors.iter().enumerate() {
            let mut out = Out::new();
            actor.on_start(index.into(), &None, &mut out);
            self.restart(&mut clocks, actors, index.into(), &self.timers_in(&out));
        }
        clocks.ages = self.first_ages(&clocks);
        clocks
    }

    fn restart(
        &self,
        clocks: &mut Clocks<A::Timer>,
        after: &ActorModelState<A, H>,
        id: Id,
        set: &SetTimers<A::Timer>,
    ) {
        let kept = |timer: &A::Timer| clocks.timers.get(&(id, timer.clone())).copied();
        let own = self.pending_timers((after, id.into()), set, kept);
        clocks.timers.retain(|(owner, _), _| *owner != id);
        (clocks.timers).extend(own.into_iter().map(|(timer, it)| ((id, timer), it)));
    }

    /// Updates the clocks for a step before stabilisation.
    pub(super) fn note_timers(
        &self,
        clocks: &mut Clocks<A::Timer>,
        (before, action, after): (&ActorModelState<A, H>, &Action<A>, &ActorModelState<A, H>),
    ) {
        if let ActorModelAction::Timeout(id, timer) = action {
            clocks.timers.remove(&(*id, timer.clone()));
        }
        if let Some(id) = actor_of(action) {
            let set = self.timers_set_by(before, id, action);
            self.restart(clocks, after, id, &set);
            self.note_ages(clocks, (id, action), &set);
        }
    }

    /// A liveness property may come with a client that resends its requests at a fixed interval.
    /// Returns that interval and those requests for `self.liveness[property]`.
    pub(in crate::search::actors) fn client_of(
        &self,
        property: usize,
    ) -> Option<(Span, Vec<Envelope<A::Msg>>)> {
        let liveness = &self.liveness[property];
        let (interval, envelopes) = liveness.client.as_ref()?;
        let name = || format!("The interval of the client of {:?}", liveness.name);
        let span = self.durations().span(&(*interval..*interval), name);
        Some((span, envelopes()))
    }

    /// Starts the client of the liveness property `name`, at any point of its interval.
    pub(crate) fn start_client(&self, state: &mut State<A, H>, name: Option<&'static str>) {
        let property = self.liveness.iter().position(|it| Some(it.name) == name);
        if let Some((property, clocks)) = property.zip(state.clocks.as_mut())
            && let Some((interval, _)) = self.client_of(property)
        {
            let mut clock = self.durations().clock(interval);
            clock.left[0] = Duration::ZERO;
            (state.client, clocks.client) = (
                name,
                Some(Client {
                    property,
                    sent: 0,
                    clock,
                }),
            );
            self.skip_absent_receivers(state);
        }
    }

    /// Ends the client's batch if its remaining requests go to crashed actors, and stops the client
    /// if all of them do.
    pub(super) fn skip_absent_receivers(&self, state: &mut State<A, H>) {
        while self.requests(state).is_empty()
            && let Some(clocks) = &mut state.clocks
            && let Some(client) = clocks.client
        {
            clocks.client = (client.sent != 0).then_some(Client { sent: 0, ..client });
        }
    }

    /// The initial messages of a model that is timed from its start.
    pub(super) fn first_network(&self) -> Network<A::Msg> {
        let all = network::first_messages(&self.model);
        match self.orders_links() {
            true => Network::new_ordered(all),
            false => Network::new_unordered_nonduplicating(all),
        }
    }

    pub(crate) fn orders_links(&self) -> bool {
        self.durations().orders_links || matches!(self.model.init_network, Network::Ordered(_))
    }

    /// The requests of the client's current batch that have yet to arrive, each with its position.
    pub(crate) fn requests(&self, state: &State<A, H>) -> Vec<(usize, Action<A>)> {
        let Some(client) = state.clocks.as_ref().and_then(|it| it.client) else {
            return Vec::new();
        };
        let all = self.liveness[client.property]
            .client
            .iter()
            .flat_map(|it| it.1());
        (all.enumerate().filter(|(at, it)| {
            client.sent >> at & 1 == 0 && !state.actors.crashed[usize::from(it.dst)]
        }))
        .map(|(at, Envelope { src, dst, msg })| (at, ActorModelAction::Deliver { src, dst, msg }))
        .collect()
    }

    /// Lists the actions that are enabled once the system has stabilised and the network is empty.
    ///
    /// A timer may fire at any time in a range, but the list offers only the earliest and the
    /// latest time. To fire the timer in between, a run first lets time pass with `Wait` actions.
    pub(super) fn timed_actions(
        &self,
        state: &State<A, H>,
        clocks: &Clocks<A::Timer>,
    ) -> Vec<PhasedAction<Action<A>>> {
        let duration = |ticks: Ticks| self.durations().duration(ticks.into());
        let timed = |after, action| PhasedAction::Timed { after, action };
        let requests = clocks
            .client
            .into_iter()
            .cartesian_product(self.requests(state));
        let requests = requests.map(|(client, (_, request))| (client.clock, request));
        if clocks.client.is_some_and(|it| it.sent != 0) {
            return requests
                .map(|(_, request)| timed(Duration::ZERO, request))
                .collect();
        }
        let Some(most) = clocks.soonest() else {
            return Vec::new();
        };
        let timeouts = (clocks.timers.iter())
            .map(|((id, timer), clock)| (*clock, ActorModelAction::Timeout(*id, timer.clone())));
        let enabled = (timeouts.chain(requests)).filter(move |(clock, _)| clock.left[0] <= most);
        let fired = enabled.flat_map(move |(clock, action)| {
            let times = [most, clock.left[0]].into_iter().dedup();
            times.map(move |after| timed(after, action.clone()))
        });
        let most = self.durations().ticks(most) as Ticks;
        let lengths = match self.stride {
            None => Vec::from_iter(waits(most)),
            Some(stride) if (1..=most.into()).contains(&stride) => vec![stride as Ticks],
            Some(_) => Vec::new(),
        };
        let waits = lengths
            .into_iter()
            .map(|it| PhasedAction::Wait(duration(it)));
        fired.chain(waits).collect()
    }

    /// Fires a timer or delivers a client's request. Returns `None` if the timer's minimum
    /// duration, or the client's interval between retries, has not yet elapsed.
    pub(crate) fn fire(
        &self,
        state: &mut State<A, H>,
        action: &Action<A>,
        react: React<'_, A>,
    ) -> Option<Effects<A>> {
        if let ActorModelAction::Timeout(id, timer) = action {
            let clock = state.clocks.as_mut()?.timers.get_mut(&(*id, timer.clone()));
            let clock = clock.filter(|it| it.left[0].is_zero())?;
            *clock = self.durations().clock(clock.span);
            if !self.due.is_empty() && !self.is_due(&running(state), *id, timer) {
                return Some(Effects::default());
            }
            self.note(Mark::TakenLater, action);
        } else {
            let (at, _) = self
                .requests(state)
                .into_iter()
                .find(|it| it.1 == *action)?;
            let client = state.clocks.as_mut()?.client.as_mut();
            let client = client.filter(|it| it.sent > 0 || it.clock.left[0].is_zero())?;
            client.sent |= 1 << at;
            client.clock = self.durations().clock(client.clock.span);
            self.skip_absent_receivers(state);
        }
        if self.orders_links() && state.actors.network.iter_deliverable().next().is_none() {
            state.actors.network = Network::new_ordered([]);
        }
        self.handle(state, action, react)
    }

    /// Whether `action` is a timeout that `due` holds back, so that it only restarts its timer.
    #[doc(hidden)]
    pub fn is_held_back(&self, state: &State<A, H>, action: &PhasedAction<Action<A>>) -> bool {
        let PhasedAction::Timed {
            action: ActorModelAction::Timeout(id, timer),
            ..
        } = action
        else {
            return false;
        };
        let running = running(state);
        !self.due.iter().all(|is_due| is_due(&running, *id, timer))
    }

    /// Returns the clocks if time may pass: the system must have stabilised and be quiescent.
    pub(super) fn idle_clocks(state: &State<A, H>) -> Option<&Clocks<A::Timer>> {
        let clocks = state.clocks.as_deref();
        clocks.filter(|_| state.is_stable && is_quiescent(&state.actors))
    }
}
