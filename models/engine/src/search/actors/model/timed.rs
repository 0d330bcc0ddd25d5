//! Defines the steps of [`PartialSynchrony`] when its timers have durations.
//!
//! Time is discrete: it passes in whole ticks. Every time constraint has the form `t <= n` or
//! `t >= n` for an integer `n`. With such constraints, discrete time gives the same verdicts and
//! worst-case times as continuous time (Henzinger, Manna and Pnueli, *What good are digital
//! clocks?*, 1992).

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use itertools::Itertools;
use stateright::Model;
use stateright::actor::{ActorModelAction, ActorModelState, Command, Envelope, Id, Network, Out};

use super::clocks::{Client, Clock, Clocks, Durations, Stopwatch, Wait};
use super::{Mark, PartialSynchrony, PhasedAction, State, is_quiescent, running};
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

fn actor_of<M, T, R>(action: &ActorModelAction<M, T, R>) -> Option<Id> {
    match *action {
        ActorModelAction::Deliver { dst: id, .. }
        | ActorModelAction::Timeout(id, _)
        | ActorModelAction::Crash(id)
        | ActorModelAction::Recover(id)
        | ActorModelAction::SelectRandom { actor: id, .. } => Some(id),
        ActorModelAction::Drop(_) => None,
    }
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

    /// Returns the timers that `action` sets, with their duration ranges.
    ///
    /// Stateright has already run the actor's handler for `action`, but it discards the ranges.
    /// This function runs the handler again to get them.
    fn timers_set_by(
        &self,
        before: &ActorModelState<A, H>,
        action: &Action<A>,
    ) -> SetTimers<A::Timer> {
        let Some(id) = actor_of(action) else {
            return SetTimers::new();
        };
        let (index, mut out) = (usize::from(id), Out::new());
        let actor = &self.model.actors[index];
        let mut state = Cow::Borrowed(&*before.actor_states[index]);
        match action {
            ActorModelAction::Deliver { src, msg, .. } => {
                actor.on_msg(id, &mut state, *src, msg.clone(), &mut out);
            }
            ActorModelAction::Timeout(_, timer) => {
                actor.on_timeout(id, &mut state, timer, &mut out);
            }
            ActorModelAction::SelectRandom { random, .. } => {
                actor.on_random(id, &mut state, random, &mut out);
            }
            ActorModelAction::Recover(_) => {
                actor.on_start(id, &before.actor_storages[index], &mut out);
            }
            ActorModelAction::Crash(_) | ActorModelAction::Drop(_) => {}
        }
        self.timers_in(&out)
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
        let spans = ranges.into_iter().map(|(timer, range)| {
            let span = (self.durations()).span(range, || format!("The timer {timer:?}"));
            (timer.clone(), span)
        });
        spans.collect()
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
            Clock::new(Span { least: 1, most: 1 })
        };
        let pending = after.timers_set[actor].iter().sorted_short().collect_vec();
        if let Some(timer) = set.keys().find(|it| !pending.contains(it)) {
            differs(timer);
        }
        let valued = pending.into_iter().map(|timer| {
            let value = set.get(timer).copied().map(Clock::new);
            let value = value.or_else(|| kept(timer));
            (timer.clone(), value.unwrap_or_else(|| differs(timer)))
        });
        valued.collect()
    }

    pub(super) fn initial_clocks(&self, actors: &ActorModelState<A, H>) -> Clocks<A::Timer> {
        let mut clocks = Clocks {
            timers: BTreeMap::new(),
            client: None,
            stopwatch: Stopwatch::default(),
        };
        for (index, actor) in self.model.actors.iter().enumerate() {
            let mut out = Out::new();
            actor.on_start(index.into(), &None, &mut out);
            self.restart(&mut clocks, actors, index.into(), &self.timers_in(&out));
        }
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

    /// Updates the clocks for a step of the `ActorModel`.
    pub(super) fn note_timers(
        &self,
        clocks: &mut Clocks<A::Timer>,
        (before, action, after): (&ActorModelState<A, H>, &Action<A>, &ActorModelState<A, H>),
    ) {
        if let ActorModelAction::Timeout(id, timer) = action {
            clocks.timers.remove(&(*id, timer.clone()));
        }
        if let Some(id) = actor_of(action) {
            self.restart(clocks, after, id, &self.timers_set_by(before, action));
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

    /// Updates `clocks` at the moment when the system stabilises.
    ///
    /// A liveness property may come with a client that resends its requests at a fixed interval. To
    /// start such a client, pass the name of its property as `client`.
    pub(super) fn stabilise_clocks(
        &self,
        clocks: &mut Clocks<A::Timer>,
        state: &State<A, H>,
        client: Option<&str>,
    ) {
        let property = self.liveness.iter().position(|it| Some(it.name) == client);
        let client = property.and_then(|property| {
            Some(Client {
                property,
                sent: 0,
                clock: Clock::new(self.client_of(property)?.0),
            })
        });
        // Omit the client if all its requests go to crashed actors, because it could never act.
        clocks.client = client.filter(|it| !self.requests(state, *it).is_empty());
        clocks.stopwatch.waits = vec![Wait::default(); self.liveness.len()];
        clocks.stabilise(self.is_timed_from_start);
    }

    fn requests(&self, state: &State<A, H>, client: Client) -> Vec<Action<A>> {
        let envelopes = self.client_of(client.property).into_iter();
        let is_up = |id: Id| state.actors.crashed.get(usize::from(id)) == Some(&false);
        (envelopes.flat_map(|it| it.1).filter(|it| is_up(it.dst)))
            .map(|Envelope { src, dst, msg }| ActorModelAction::Deliver { src, dst, msg })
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
        let timed = |ticks, action| PhasedAction::Timed {
            after: duration(ticks),
            action,
        };
        let requests = clocks.client.into_iter().flat_map(|client| {
            let all = self.requests(state, client).into_iter().enumerate();
            let unsent = all.filter(move |(at, _)| client.sent >> at & 1 == 0);
            unsent.map(move |(_, request)| (client.clock, request))
        });
        if clocks.client.is_some_and(|it| it.sent != 0) {
            return requests.map(|(_, request)| timed(0, request)).collect();
        }
        let Some(most) = clocks.soonest() else {
            return Vec::new();
        };
        let timeouts = (clocks.timers.iter())
            .map(|((id, timer), clock)| (*clock, ActorModelAction::Timeout(*id, timer.clone())));
        let enabled = (timeouts.chain(requests)).filter(|(clock, _)| clock.left.least <= most);
        let fired = enabled.flat_map(|(clock, action)| {
            let times = [most, clock.left.least].into_iter().dedup();
            times.map(move |ticks| timed(ticks, action.clone()))
        });
        let waits = waits(most).map(|ticks| PhasedAction::Wait(duration(ticks)));
        fired.chain(waits).collect()
    }

    /// Advances `clocks` by `time`. Fails if that would skip a timer's deadline, or if no timer is
    /// running.
    pub(super) fn pass(&self, clocks: &mut Clocks<A::Timer>, time: Duration) -> Option<()> {
        let ticks = Ticks::try_from(self.durations().ticks(time)).ok()?;
        (ticks <= clocks.soonest()?).then(|| clocks.pass(ticks))
    }

    /// Fires a timer or delivers a client's request. Returns `None` if the timer's minimum
    /// duration, or the client's interval between retries, has not yet elapsed.
    pub(super) fn fire(
        &self,
        state: &State<A, H>,
        clocks: &mut Clocks<A::Timer>,
        action: Action<A>,
    ) -> Option<ActorModelState<A, H>> {
        let mut actors = state.actors.clone();
        let mut request = None;
        match &action {
            ActorModelAction::Timeout(id, timer) => {
                let clock = clocks.timers.get_mut(&(*id, timer.clone()));
                let clock = clock.filter(|it| it.left.least == 0)?;
                if !self.is_due(&running(state), *id, timer) {
                    *clock = Clock::new(clock.span);
                    return Some(actors);
                }
                self.note(Mark::TakenLater, &action);
            }
            &ActorModelAction::Deliver { src, dst, ref msg } => {
                let client = clocks.client.as_mut();
                let client = client.filter(|it| it.sent > 0 || it.clock.left.least == 0)?;
                let all = self.requests(state, *client);
                let at =
                    (0..all.len()).find(|at| client.sent >> at & 1 == 0 && all[*at] == action)?;
                client.sent |= 1 << at;
                if client.sent.count_ones() as usize == all.len() {
                    client.sent = 0;
                }
                client.clock = Clock::new(client.clock.span);
                let msg = msg.clone();
                request = Some(Envelope { src, dst, msg });
            }
            _ => return None,
        }
        actors.network = match actors.network {
            Network::Ordered(_) => Network::new_ordered(request),
            _ if self.durations().orders_links => Network::new_ordered(request),
            _ => Network::new_unordered_nonduplicating(request),
        };
        let next = self.stable_step(&actors, state.has_history, action.clone())?;
        self.note_timers(clocks, (&actors, &action, &next));
        Some(next)
    }

    /// Guesses whether the model specifies how long its timers run. A Stateright model that ignores
    /// time sets its timers to zero, so this function searches the first few states for a timer
    /// whose minimum duration is positive.
    pub(crate) fn sets_durations(&self) -> bool {
        const STATES_MAX: usize = 200;
        let probe = Self {
            durations: Some(Durations::new(Duration::from_nanos(1), false)),
            stabilises: false,
            postponed: Vec::new(),
            tally: Arc::default(),
            ..self.clone()
        };
        // `Durations::span` rounds a zero duration up to one tick, so a duration counts as positive
        // only if it exceeds one tick.
        let has_one = |state: &State<A, H>| {
            let mut timers = state.clocks.iter().flat_map(|it| it.timers.values());
            timers.any(|it| it.span.least > 1)
        };
        let mut states = probe.init_states();
        for at in 0..STATES_MAX {
            let Some(state) = states.get(at).filter(|it| !has_one(it)) else {
                break;
            };
            for next in probe.next_states(state) {
                if states.len() < STATES_MAX && !states.contains(&next) {
                    states.push(next);
                }
            }
        }
        states.iter().any(has_one)
    }

    /// Returns the clocks if time may pass: the system must have stabilised and be quiescent.
    pub(super) fn idle_clocks(state: &State<A, H>) -> Option<&Clocks<A::Timer>> {
        let clocks = state.clocks.as_deref();
        clocks.filter(|_| state.is_stable && is_quiescent(&state.actors))
    }
}
