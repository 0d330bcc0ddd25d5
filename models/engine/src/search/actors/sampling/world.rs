//! Simulates one run, taking events in the order of their sampled times. The state is updated in
//! place, which is several times as fast as `ActorModel::next_state`. Steps that appear in a report
//! are checked against `next_state`.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use fastrand::Rng;
use itertools::Itertools;
use stateright::Model;
use stateright::actor::Actor;
use stateright::actor::{ActorModelAction, Command, Envelope, Id, Network, Out, is_no_op};

use super::trial::{Beginning, Course, Moment, Sampler, Target, Trial, World};
use crate::properties::Property;
use crate::search::actors::erased::{Action, ErasedActor, State, Synchrony};
use crate::search::actors::model::PhasedAction;
use crate::search::actors::model::span::Span;
use crate::search::actors::model::types::Host;
use crate::search::erased::{ErasedState, Key};
use crate::search::short::Short;
use crate::search::simulate::{choose, variant};

/// The maximum length of the random walk that injects faults before the simulated clock starts.
const WALK_MAX: usize = 60;
/// A run counts as stuck if it takes more than this many steps without time passing, or if more
/// than this many events are queued.
const FLOOD: usize = 10_000;

/// Simultaneous events run in the order of these variants, as they do in the exhaustive search.
/// Events of the same kind run in random order.
#[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
enum Priority {
    Message,
    Request,
    Timer,
}

type Slot = (Duration, Priority, u64);

enum Event {
    Step(Action),
    /// A liveness property may assume a client that sends requests at intervals. This event sends
    /// those requests. It holds the property's index.
    Client(usize),
    Wake(Id),
}

pub struct Sampled<'a> {
    pub model: &'a Synchrony,
    /// The properties that are evaluated on a single state or a single step.
    pub properties: &'a [Property<Synchrony>],
    /// Whether some property might read the network. False only if all properties are known to read
    /// just the actors' states and the history.
    pub reads_network: bool,
}

struct Actors<'a> {
    of: &'a Sampled<'a>,
    trial: &'a Trial,
    random: Rng,
    /// The current state. Its `is_stable` flag is never set, because by default that would turn off
    /// the safety properties.
    ///
    /// The messages in flight are kept in `queue`. The network in this state is stale until
    /// `fill_network` copies them over.
    state: State,
    hosts: Vec<Box<dyn Host<ErasedActor>>>,
    queue: BTreeMap<Slot, Event>,
    timers: BTreeMap<(Id, Key), (Slot, Span)>,
    /// The queue position of the last message sent on each link, used to keep ordered links FIFO.
    links: BTreeMap<(Id, Id), Slot>,
    /// For each liveness property, whether the run still has to reach the property's goal.
    is_waiting: Vec<bool>,
    /// The number of steps since the simulated clock last advanced.
    instant: usize,
    course: Course,
}

impl Sampler for Sampled<'_> {
    fn targets(&self) -> Vec<Target> {
        let targets = self.model.liveness.iter().map(|it| Target {
            name: it.name,
            expected: it.expected,
            has_trigger: it.trigger.is_some(),
            has_client: it.client.is_some(),
            downs: it.down.clone(),
            quantile: it.quantile,
        });
        targets.collect()
    }

    fn is_timed_from_start(&self) -> bool {
        self.model.is_timed_from_start
    }

    fn refusal(&self) -> Option<String> {
        match &self.model.durations {
            None => Some("sampling needs durations: call `ModelCheck::with_durations`".to_owned()),
            Some(_) if self.model.init_states().is_empty() => {
                Some("the initial state is outside the bounds".to_owned())
            }
            Some(it) => it.refusal().cloned(),
        }
    }

    fn begin<'a>(&'a self, trial: &'a Trial, random: Rng) -> Box<dyn World + 'a> {
        let (model, (queue, timers, links, is_waiting, instant, course)) =
            (self.model, Default::default());
        let state = model.init_states().pop().expect("`refusal` has found one");
        let hosts = model
            .host
            .iter()
            .flat_map(|host| model.model.actors.iter().map(|it| host(it)))
            .collect();
        let mut world = Actors {
            of: self,
            trial,
            random,
            state,
            hosts,
            queue,
            timers,
            links,
            is_waiting,
            instant,
            course,
        };
        world.evaluate(None);
        if trial.from == Beginning::Faults {
            world.walk();
        }
        world.start_clocks();
        Box::new(world)
    }
}

/// Lists every message copy in flight, in an order that does not depend on hashes.
fn in_flight<M: Clone + Eq + Ord + std::hash::Hash>(network: &Network<M>) -> Vec<Envelope<M>> {
    match network {
        Network::UnorderedDuplicating(set, _) => set.iter().cloned().sorted_short().collect(),
        Network::UnorderedNonDuplicating(bag) => bag
            .iter()
            .flat_map(|(it, copies)| vec![it.clone(); *copies])
            .sorted_short()
            .collect(),
        Network::Ordered(links) => (links.iter())
            .flat_map(|(&(src, dst), all)| {
                all.iter()
                    .cloned()
                    .map(move |msg| Envelope { src, dst, msg })
            })
            .collect(),
    }
}

impl Actors<'_> {
    /// Takes random steps within the model's bounds. A crashed actor restarts at once.
    fn walk(&mut self) {
        let (model, weights, mut actions) = (self.of.model, self.random.u64(..), Vec::new());
        self.record(None, None);
        for _ in 0..self.random.usize(..=WALK_MAX) {
            actions.clear();
            model.model.actions(&self.state.actors, &mut actions);
            actions.retain(|it| !matches!(it, ActorModelAction::Timeout(_, timer) if model.is_postponed(timer)));
            if actions.is_empty() {
                break;
            }
            let step = |state: &State, action: Action| {
                Some((
                    model.next_state(state, PhasedAction::Actors(action.clone()))?,
                    action,
                ))
            };
            let first = step(
                &self.state,
                actions.swap_remove(choose(&actions, variant, weights, &mut self.random)),
            );
            let steps = match &first {
                Some((down, ActorModelAction::Crash(id))) => {
                    match step(down, ActorModelAction::Recover(*id)) {
                        None => continue,
                        second => [first, second],
                    }
                }
                _ => [first, None],
            };
            for (next, action) in steps.into_iter().flatten() {
                let before = std::mem::replace(&mut self.state, next);
                self.evaluate(Some((&before, action.clone())));
                self.record(None, Some(&|| Box::new(action.clone())));
            }
        }
    }

    /// Schedules each pending timer, message and random choice.
    fn start_clocks(&mut self) {
        let (model, has_walked) = (self.of.model, self.trial.from == Beginning::Faults);
        self.is_waiting = (0..model.liveness.len())
            .map(|it| model.is_waiting(&self.state, it))
            .collect();
        for (timer, clock) in self
            .state
            .clocks
            .take()
            .into_iter()
            .flat_map(|it| it.timers)
        {
            self.set_timer(
                timer,
                clock.span,
                if has_walked {
                    clock.span.begun()
                } else {
                    clock.span
                },
            );
        }
        let network = std::mem::replace(&mut self.state.actors.network, Network::new_ordered([]));
        if !(has_walked && model.is_lossy() && self.random.bool()) {
            in_flight(&network).into_iter().for_each(|it| self.send(it));
        }
        for (actor, choices) in self
            .state
            .actors
            .random_choices
            .clone()
            .into_iter()
            .enumerate()
        {
            choices
                .map
                .keys()
                .sorted_short()
                .for_each(|key| self.choose(actor.into(), key.clone(), choices.map[key].clone()));
        }
        self.fill_network();
        self.record(Some(Duration::ZERO), None);
    }

    fn slot(&mut self, [least, most]: [Duration; 2], priority: Priority) -> Slot {
        let extra = Duration::from_micros(self.random.u64(..=(most - least).as_micros() as u64));
        (
            self.course.now + least + extra,
            priority,
            self.random.u64(..u64::MAX / 2),
        )
    }

    fn schedule(&mut self, delay: [Duration; 2], priority: Priority, event: Event) -> Slot {
        let slot = self.slot(delay, priority);
        self.queue.insert(slot, event);
        slot
    }

    fn range(&mut self, span: Span) -> [Duration; 2] {
        let range = [span.least, span.most].map(|it| self.of.model.durations().duration(it.into()));
        self.course.longest_timer = self.course.longest_timer.max(range[1]);
        range
    }

    fn set_timer(&mut self, key: (Id, Key), span: Span, left: Span) {
        self.state.actors.timers_set[usize::from(key.0)].set(key.1.clone());
        let delay = self.range(left);
        let slot = self.schedule(
            delay,
            Priority::Timer,
            Event::Step(ActorModelAction::Timeout(key.0, key.1.clone())),
        );
        self.timers
            .insert(key, (slot, span))
            .and_then(|old| self.queue.remove(&old.0));
    }

    fn cancel_timer(&mut self, key: &(Id, Key)) {
        self.state.actors.timers_set[usize::from(key.0)].cancel(&key.1);
        self.timers
            .remove(key)
            .and_then(|old| self.queue.remove(&old.0));
    }

    fn send(&mut self, Envelope { src, dst, msg }: Envelope<Key>) {
        let model = self.of.model;
        let mut slot = self.slot(self.trial.delays, Priority::Message);
        if model.durations().orders_links || matches!(model.model.init_network, Network::Ordered(_))
        {
            slot = *self
                .links
                .entry((src, dst))
                .and_modify(|last| *last = slot.max((last.0, last.1, last.2 + 1)))
                .or_insert(slot);
        }
        self.queue.insert(
            slot,
            Event::Step(ActorModelAction::Deliver { src, dst, msg }),
        );
    }

    fn choose(&mut self, actor: Id, key: String, options: Vec<Key>) {
        self.queue.retain(|_, it| !matches!(it, Event::Step(ActorModelAction::SelectRandom { actor: owner, key: old, .. }) if (*owner, &*old) == (actor, &key)));
        let pending = &mut self.state.actors.random_choices[usize::from(actor)];
        pending.remove(&key);
        if let Some(random) = self.random.choice(&options).cloned() {
            pending.insert(key.clone(), options);
            self.schedule(
                [Duration::ZERO; 2],
                Priority::Message,
                Event::Step(ActorModelAction::SelectRandom { actor, key, random }),
            );
        }
    }

    fn running(&self, without: &[Id]) -> Vec<(Id, &ErasedState)> {
        let (actors, up) = (
            &self.state.actors,
            self.state.actors.crashed.iter().positions(|it| !it),
        );
        up.map(|it| (it.into(), &*actors.actor_states[it]))
            .filter(|it| !without.contains(&it.0))
            .collect()
    }

    fn would_wait(&self, target: usize, without: &[Id]) -> bool {
        let (liveness, running) = (&self.of.model.liveness[target], self.running(without));
        !(liveness.goal)(&running)
            && (self.is_waiting[target] || liveness.trigger.as_ref().is_none_or(|it| it(&running)))
    }

    /// Runs actor `id`'s handler for `action`, and executes the resulting commands.
    ///
    /// An actor may be wrapped in a `Host`, which simulates, for example, a slow disk. `action` is
    /// `None` when the host's own timer fires.
    fn handle(&mut self, id: Id, action: Option<Action>) {
        let (model, index, mut out) = (&self.of.model.model, usize::from(id), Out::new());
        let old = Arc::clone(&self.state.actors.actor_states[index]);
        let (actor, mut own, mut alarm) = (&model.actors[index], Cow::Borrowed(&*old), None);
        match (self.hosts.get_mut(index), action.clone()) {
            (_, Some(ActorModelAction::Crash(_))) => {}
            (Some(host), action) => alarm = host.step(&mut own, action, &mut out),
            (None, Some(ActorModelAction::Deliver { src, msg, .. })) => {
                actor.on_msg(id, &mut own, src, msg, &mut out)
            }
            (None, Some(ActorModelAction::Timeout(_, timer))) => {
                actor.on_timeout(id, &mut own, &timer, &mut out)
            }
            (None, Some(ActorModelAction::SelectRandom { random, .. })) => {
                actor.on_random(id, &mut own, &random, &mut out)
            }
            (None, _) => unreachable!("a sampled run has no other step"),
        }
        let is_taken = !is_no_op(&own, &out) || matches!(model.init_network, Network::Ordered(_));
        let history = self.history_after(id, action.as_ref().filter(|_| is_taken), &out);
        let has_changed = history.is_some()
            || matches!(&own, Cow::Owned(new) if *new != *old)
            || matches!(action, Some(ActorModelAction::Crash(_)));
        let before = (has_changed || self.is_observed()).then(|| self.state.clone());
        if let Cow::Owned(own) = own {
            self.state.actors.actor_states[index] = Arc::new(own);
        }
        history
            .into_iter()
            .for_each(|it| self.state.actors.history = it);
        action.iter().for_each(|it| self.consume(it));
        out.into_iter().for_each(|it| self.carry_out(id, it));
        alarm
            .into_iter()
            .for_each(|it| _ = self.schedule([it; 2], Priority::Message, Event::Wake(id)));
        if let Some(before) = before {
            self.fill_network();
            // A `Host` wraps an actor, for example to simulate a slow disk, and has its own timer.
            // If that timer caused this step, `action` is `None`. The properties need some action,
            // so pass `Recover` as a stand-in.
            self.evaluate(Some((
                &before,
                action.clone().unwrap_or(ActorModelAction::Recover(id)),
            )));
            self.is_waiting = (0..self.is_waiting.len())
                .map(|it| self.would_wait(it, &[]))
                .collect();
            action.iter().for_each(|it| self.confirm(&before, it));
        }
        let alarm = self.hosts.get(index).map(|it| it.timer());
        self.record(
            Some(self.course.now),
            Some(&|| match (&action, alarm) {
                (None, Some(timer)) => Box::new(ActorModelAction::<(), _, ()>::Timeout(id, timer)),
                _ => Box::new(action.clone().expect("only a host is woken")),
            }),
        );
    }

    /// Returns the history after a step, or `None` if the step records nothing.
    fn history_after(
        &self,
        id: Id,
        action: Option<&Action>,
        out: &Out<ErasedActor>,
    ) -> Option<ErasedState> {
        let (model, first) = (&self.of.model.model, &self.state.actors.history);
        let received = match action {
            Some(&ActorModelAction::Deliver { src, dst, ref msg }) => {
                (model.record_msg_in)(&model.cfg, first, Envelope { src, dst, msg })
            }
            _ => None,
        };
        out.iter().fold(received, |last, command| match *command {
            Command::Send(dst, ref msg) => (model.record_msg_out)(
                &model.cfg,
                last.as_ref().unwrap_or(first),
                Envelope { src: id, dst, msg },
            )
            .or(last),
            _ => last,
        })
    }

    fn consume(&mut self, action: &Action) {
        match action {
            ActorModelAction::Timeout(id, timer) => self.cancel_timer(&(*id, timer.clone())),
            ActorModelAction::SelectRandom { actor, key, .. } => {
                self.choose(*actor, key.clone(), Vec::new())
            }
            ActorModelAction::Crash(id) => {
                let own = self
                    .timers
                    .keys()
                    .filter(|it| it.0 == *id)
                    .cloned()
                    .collect_vec();
                own.iter().for_each(|it| self.cancel_timer(it));
                self.state.actors.random_choices[usize::from(*id)]
                    .map
                    .clear();
                self.state.actors.crashed[usize::from(*id)] = true;
            }
            _ => {}
        }
    }

    fn carry_out(&mut self, id: Id, command: Command<Key, Key, Key, ErasedState>) {
        match command {
            Command::Send(dst, msg) => self.send(Envelope { src: id, dst, msg }),
            Command::SetTimer(timer, range) => {
                let span = self
                    .of
                    .model
                    .durations()
                    .span(&range, || format!("The timer {timer:?}"));
                self.set_timer((id, timer), span, span);
            }
            Command::CancelTimer(timer) => self.cancel_timer(&(id, timer)),
            Command::ChooseRandom(key, options) => self.choose(id, key, options),
            Command::Save(storage) => {
                self.state.actors.actor_storages[usize::from(id)] = Some(storage)
            }
        }
    }

    fn is_observed(&self) -> bool {
        self.of.reads_network || self.course.states < self.trial.recorded.end
    }

    fn fill_network(&mut self) {
        let envelopes = self.queue.values().filter_map(|event| match *event {
            Event::Step(ActorModelAction::Deliver { src, dst, ref msg }) => Some(Envelope {
                src,
                dst,
                msg: msg.clone(),
            }),
            _ => None,
        });
        if self.is_observed() {
            self.state.actors.network = match self.of.model.model.init_network {
                Network::Ordered(_) => Network::new_ordered(envelopes),
                _ => Network::new_unordered_nonduplicating(envelopes),
            };
        }
    }

    /// Asserts that `ActorModel::next_state` leads from `before` to the same state as the simulator
    /// did. The check runs only while a run is being recorded for a report. It is skipped if the
    /// actors run inside `Host` wrappers, because `ActorModel` does not model those.
    fn confirm(&self, before: &State, action: &Action) {
        if self.hosts.is_empty() && self.course.states < self.trial.recorded.end {
            let mut before = before.actors.clone();
            before.network = Network::new_unordered_duplicating([]);
            let mut next = self
                .of
                .model
                .model
                .next_state(&before, action.clone())
                .unwrap_or(before);
            next.network = self.state.actors.network.clone();
            assert!(
                next == self.state.actors,
                "{action:?} has different results in equal states"
            );
        }
    }

    fn evaluate(&mut self, step: Option<(&State, Action)>) {
        let (model, step) = (
            self.of.model,
            step.map(|(before, it)| (before, PhasedAction::Actors(it))),
        );
        for (index, Property { condition, .. }) in self.of.properties.iter().enumerate() {
            let is_open =
                self.trial.is_open[index] && self.course.witnessed.iter().all(|it| it.0 != index);
            if is_open
                && (condition.is_shown_by(model, &self.state)
                    || step.as_ref().is_some_and(|it| {
                        condition.is_shown_by_step(model, it.0, &it.1, &self.state)
                    }))
            {
                self.course.witnessed.push((index, self.course.states + 1));
            }
        }
    }

    fn record(&mut self, time: Option<Duration>, action: Option<&dyn Fn() -> Box<dyn Debug>>) {
        if self.trial.recorded.contains(&self.course.states) {
            let timers = self
                .timers
                .iter()
                .map(|((id, timer), (slot, _))| (*id, Box::new(timer.clone()) as _, slot.0));
            self.course.moments.push(Moment {
                time,
                action: action.map(|it| it()),
                state: Box::new(self.state.actors.clone()),
                timers: timers.collect(),
            });
        }
        self.course.states += 1;
    }

    fn schedule_client(&mut self, target: usize, has_begun: bool) {
        let Some((interval, envelopes)) = self.of.model.client_of(target) else {
            return;
        };
        for Envelope { src, dst, msg } in envelopes.into_iter().filter(|_| has_begun) {
            self.schedule(
                [Duration::ZERO; 2],
                Priority::Request,
                Event::Step(ActorModelAction::Deliver { src, dst, msg }),
            );
        }
        let delay = self.range(if has_begun {
            interval
        } else {
            interval.begun()
        });
        self.schedule(delay, Priority::Timer, Event::Client(target));
    }
}

impl World for Actors<'_> {
    fn course(&mut self) -> &mut Course {
        &mut self.course
    }

    fn step(&mut self, until: Duration) -> bool {
        self.course.is_flooded |= self.instant.max(self.queue.len()) > FLOOD;
        let Some(first) = self
            .queue
            .first_entry()
            .filter(|it| it.key().0 <= until && !self.course.is_flooded)
        else {
            self.course.now = self.course.now.max(until);
            return false;
        };
        let ((now, ..), event) = first.remove_entry();
        self.instant = if now == self.course.now {
            self.instant + 1
        } else {
            0
        };
        (self.course.now, self.course.woken) = (now, None);
        let (id, action) = match event {
            Event::Client(target) => {
                self.schedule_client(target, true);
                return true;
            }
            Event::Step(ActorModelAction::Timeout(id, timer))
                if !self.of.model.is_due(&self.running(&[]), id, &timer) =>
            {
                let (_, span) = self.timers[&(id, timer.clone())];
                self.set_timer((id, timer), span, span);
                return true;
            }
            Event::Step(action @ ActorModelAction::Timeout(id, _)) => {
                (*self.course.woken.insert(id), Some(action))
            }
            Event::Step(
                action @ (ActorModelAction::Deliver { dst: id, .. }
                | ActorModelAction::SelectRandom { actor: id, .. }),
            ) => (id, Some(action)),
            Event::Step(_) => unreachable!("no fault is scheduled"),
            Event::Wake(id) => (id, None),
        };
        if self.state.actors.crashed.get(usize::from(id)) == Some(&false) {
            self.handle(id, action);
        }
        true
    }

    fn crash(&mut self, actors: &[Id]) {
        actors
            .iter()
            .for_each(|id| self.handle(*id, Some(ActorModelAction::Crash(*id))));
    }

    fn start_client(&mut self, target: usize) {
        self.schedule_client(target, false);
    }

    fn waits(&self, target: usize, without: &[Id]) -> bool {
        match without {
            [] => self.is_waiting[target],
            _ => self.would_wait(target, without),
        }
    }
}
