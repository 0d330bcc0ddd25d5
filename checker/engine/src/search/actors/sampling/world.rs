//! Schedules one run of the model: it draws a time for each message and timer, and takes the steps
//! in that order. The model defines what each step does, and refuses a step that is not enabled.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::rc::Rc;
use std::time::Duration;

use fastrand::Rng;
use foldhash::HashMap;
use stateright::Model;
use stateright::actor::{ActorModelAction, Envelope, Id, Network};

use super::course::{Beginning, Course, Moment, Trial};
use crate::properties::Property;
use crate::search::FingerprintBits::Bits64;
use crate::search::actors::erased::{Action, ErasedActor, ErasedActors, Scopes, State, Synchrony};
use crate::search::actors::model::network::in_flight;
use crate::search::actors::model::running;
use crate::search::actors::model::step::{Effects, Reaction, actor_of};
use crate::search::actors::model::types::Host;
use crate::search::actors::walks::faults::{Faults, Turn};
use crate::search::actors::walks::judge::Judge;
use crate::search::actors::walks::position::Position;
use crate::search::erased::{ErasedState, Key};
use crate::search::fingerprint::{Fingerprint, fingerprint};
use crate::search::monitor::Monitor;
use crate::search::short::Short;
use crate::search::simulate::pick;

/// The maximum length of the random walk that injects faults before the simulated clock starts. The
/// report names it if one of the longest walks was still finding new states at its end.
const WALK_MAX: usize = 4000;
const LONGER_FAULTS: &str = "more than 4,000 steps with faults";
/// A run counts as stuck if it takes more than this many steps without time passing, or if more
/// than this many events are queued. The report then names this limit, and is undecided.
const FLOOD: usize = 10_000;
const FLOODS: &str = "the rest of a run after 10,000 steps at one instant, or 10,000 messages in \
                      flight, which counts as stuck";
/// The number of reactions that a run remembers. A settled system repeats a few of them. This
/// affects only speed.
const REACTIONS_MAX: usize = 256;
/// The number of steps between two checks of the memory limit. This affects only speed.
const CHECK_EVERY: usize = 1024;
const ENABLED: &str = "the scheduler takes only enabled steps";

/// Simultaneous events run in the order of these variants, as they do in the exhaustive search.
/// Events of the same kind run in random order.
#[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
enum Priority {
    Message,
    Request,
    Timer,
}

type Slot = (Duration, Priority, u64);

/// A pending event other than a delivery.
#[derive(PartialEq)]
enum Event {
    Timer(Id, Key),
    Choice(Id, String),
    /// The client of a liveness property sends its next request.
    Client,
    /// The timer of an actor's `Host` fires.
    Wake(Id),
}

pub struct Sampled {
    pub(super) model: Synchrony,
    /// The properties that are evaluated on a single state or a single step.
    pub properties: Vec<Property<ErasedActors>>,
    pub(super) scopes: Scopes,
    /// Whether some property might read more than the actors' states and the history.
    pub(super) reads_network: bool,
}

pub struct World<'a> {
    of: &'a Sampled,
    model: &'a Synchrony,
    trial: &'a Trial,
    pub course: &'a mut Course,
    random: Rng,
    state: State,
    judge: Judge<'a>,
    hosts: Vec<Box<dyn Host<ErasedActor>>>,
    reactions: HashMap<Fingerprint, (ErasedState, Action, Rc<Reaction<ErasedActor>>)>,
    messages: BTreeMap<Slot, Envelope<Key>>,
    events: Vec<(Slot, Event)>,
    /// The slot of the last message sent on each link, used to keep ordered links FIFO.
    links: BTreeMap<(Id, Id), Slot>,
    /// For each liveness property, whether the run still has to reach the property's goal.
    pub is_waiting: Vec<bool>,
    /// The number of steps since the simulated clock last advanced.
    instant: usize,
    /// Set at a limit. Later steps, such as a crash, are not those of the run's seed.
    is_cut_short: bool,
}

fn slot(random: &mut Rng, now: Duration, [least, most]: [Duration; 2], priority: Priority) -> Slot {
    let extra = Duration::from_micros(random.u64(..=(most - least).as_micros() as u64));
    (now + least + extra, priority, random.u64(..u64::MAX / 2))
}

impl<'a> World<'a> {
    pub fn begin(
        (of, model): (&'a Sampled, &'a Synchrony),
        trial: &'a Trial,
        course: &'a mut Course,
        random: Rng,
        monitor: &Monitor<'_>,
    ) -> Self {
        let open = of
            .properties
            .iter()
            .enumerate()
            .filter(|(index, _)| trial.is_open[*index]);
        let state = model.init_states().pop().expect("`refusal` has found one");
        let hosts =
            (model.host.iter()).flat_map(|host| model.model.actors.iter().map(|it| host(it)));
        let mut world = Self {
            of,
            model,
            trial,
            course,
            random,
            judge: Judge::new(&model.model, &of.scopes, open),
            state,
            hosts: hosts.collect(),
            reactions: HashMap::default(),
            messages: BTreeMap::new(),
            events: Vec::new(),
            links: BTreeMap::new(),
            is_waiting: Vec::new(),
            instant: 0,
            is_cut_short: false,
        };
        if trial.from == Beginning::Faults {
            world.walk(monitor);
        }
        world.stabilise();
        world
    }

    /// Returns `false` at a limit, and once a repeated run has recorded all that it should.
    pub fn may_go_on(&mut self, monitor: &Monitor<'_>) -> bool {
        let (states, recorded) = (self.course.states, &self.trial.recorded);
        self.is_cut_short |= monitor.is_cancelled()
            || states.is_multiple_of(CHECK_EVERY) && monitor.limit(0, 0).is_some()
            || !recorded.is_empty() && states >= recorded.end;
        !self.is_cut_short
    }

    /// Takes random steps within the model's bounds. A crashed actor restarts at once.
    fn walk(&mut self, monitor: &Monitor<'_>) {
        let mut position =
            Position::initial(self.model, &self.of.scopes).expect("`refusal` has found one");
        let length = Faults::any_length(&mut self.random, WALK_MAX);
        let mut faults = Faults::new(&position, self.random.fork(), length, self.of.reads_network);
        faults.restarts_at_once = true;
        self.record(None);
        self.judge(None);
        while self.may_go_on(monitor) {
            match faults.turn(&mut position) {
                Turn::Stepped => {}
                Turn::Idle => continue,
                Turn::Over => break,
            }
            let action = position.actions.last().expect("the walk has stepped");
            std::mem::swap(&mut self.state, &mut position.state);
            self.record(Some(&|| Box::new(action.clone())));
            self.judge(Some(action));
            std::mem::swap(&mut self.state, &mut position.state);
        }
        if faults.steps > WALK_MAX / 2 && faults.steps >= length {
            self.course.unchecked.insert(LONGER_FAULTS);
        }
        self.state = position.state;
    }

    fn stabilise(&mut self) {
        let loses_messages =
            self.trial.from == Beginning::Faults && self.model.is_lossy() && self.random.bool();
        if self.state.has_duplicates() && self.random.bool() {
            Synchrony::omit_duplicates(&mut self.state);
        }
        self.model.stabilise(&mut self.state, loses_messages);
        let network = &self.state.actors.network;
        let mut sent = in_flight(network);
        if !matches!(network, Network::Ordered(_)) {
            // Even with ordered links, the messages that a walk has left arrive in any order.
            (1..sent.len()).for_each(|at| sent.swap(at, self.random.u64(..=at as u64) as usize));
        }
        self.schedule(sent);
        self.record(None);
        self.evaluate(None);
    }

    /// Draws a time for the `sent` messages, and for each pending event that has none.
    fn schedule(&mut self, sent: Vec<Envelope<Key>>) {
        let (now, random) = (self.course.now, &mut self.random);
        for it in sent {
            let mut slot = slot(random, now, self.trial.delays, Priority::Message);
            if self.model.orders_links() {
                let last = self.links.entry((it.src, it.dst));
                slot = *last
                    .and_modify(|it| *it = slot.max((it.0, it.1, it.2 + 1)))
                    .or_insert(slot);
            }
            self.messages.insert(slot, it);
        }
        let clocks = self.state.clocks.as_ref().expect("the model has durations");
        let mut add = |event, delay: [Duration; 2], priority| {
            let is_new = self.events.iter().all(|it| it.1 != event);
            self.events
                .extend(is_new.then(|| (slot(random, now, delay, priority), event)));
            self.course.longest_timer = self.course.longest_timer.max(delay[1]);
            is_new
        };
        for ((id, timer), clock) in &clocks.timers {
            if add(
                Event::Timer(*id, timer.clone()),
                clock.left,
                Priority::Timer,
            ) {
                let is_long = clock.left[1] > self.trial.horizon;
                self.course
                    .timers
                    .entry((*id, timer.clone(), is_long))
                    .or_default();
            }
        }
        match clocks.client {
            Some(it) if it.sent == 0 => add(Event::Client, it.clock.left, Priority::Timer),
            Some(_) => add(Event::Client, [Duration::ZERO; 2], Priority::Request),
            None => false,
        };
        for (id, choices) in self.state.actors.random_choices.iter().enumerate() {
            for key in choices.map.keys().sorted_short() {
                add(
                    Event::Choice(id.into(), key.clone()),
                    [Duration::ZERO; 2],
                    Priority::Message,
                );
            }
        }
    }

    /// Forgets the events that a step of `actor` has cancelled or restarted, and schedules new
    /// ones.
    fn reschedule(&mut self, actor: Id, effects: Effects<ErasedActor>) {
        let (actors, at) = (&self.state.actors, usize::from(actor));
        self.events.retain(|(_, event)| match event {
            Event::Timer(id, it) if *id == actor => {
                !effects.set.contains_key(it) && actors.timers_set[at].iter().any(|own| own == it)
            }
            Event::Choice(id, key) if *id == actor => {
                actors.random_choices[at].map.contains_key(key)
            }
            Event::Wake(id) if *id == actor => !actors.crashed[at],
            _ => true,
        });
        self.schedule(effects.sent);
    }

    /// Takes a step of the model. `is_timed` says that a clock causes it.
    fn take(&mut self, action: &Action, is_timed: bool) {
        let (model, actor, mut alarm) = (self.model, actor_of(action).expect(ENABLED), None);
        let react = &mut |id: Id, old: &ErasedState, action: &Action| {
            let host = self.hosts.get_mut(usize::from(id));
            if let Some(host) = host.filter(|_| !matches!(action, ActorModelAction::Crash(_))) {
                return Rc::new(Reaction::of(old, |own, out| {
                    alarm = host.step(own, Some(action.clone()), out)
                }));
            }
            let key = fingerprint(&(old, action), Bits64);
            let known = self.reactions.get(&key);
            if let Some(known) =
                known.filter(|it| (it.0.is(old) || it.0 == *old) && it.1 == *action)
            {
                return Rc::clone(&known.2);
            }
            if self.reactions.len() == REACTIONS_MAX {
                self.reactions.clear();
            }
            let new = Rc::new(model.react(id, (old, &None), action));
            (self.reactions).insert(key, (old.clone(), action.clone(), Rc::clone(&new)));
            new
        };
        let mut is_handled = false;
        let react = &mut |id, old: &_, action: &_| {
            is_handled = true;
            react(id, old, action)
        };
        let effects = match is_timed {
            true => model.fire(&mut self.state, action, react),
            false => model.stable_step(&mut self.state, action, react),
        };
        let effects = effects.expect(ENABLED);
        // A timer that is not due only restarts, and a message to an absent actor only vanishes.
        if !is_handled {
            match action.clone() {
                _ if is_timed => self.schedule(Vec::new()),
                ActorModelAction::Deliver { src, dst, msg } if self.of.reads_network => {
                    let loss = Action::Drop(Envelope { src, dst, msg });
                    self.record(Some(&|| Box::new(loss.clone())));
                    self.evaluate(None);
                }
                _ => {}
            }
            return;
        }
        self.course.woken = matches!(action, ActorModelAction::Timeout(..)).then_some(actor);
        self.finish((actor, action), effects, alarm, &|| {
            Box::new(action.clone())
        });
    }

    fn wake(&mut self, id: Id) {
        let (at, mut alarm) = (usize::from(id), None);
        let reaction = Reaction::of(&*self.state.actors.actor_states[at], |own, out| {
            alarm = self.hosts[at].step(own, None, out)
        });
        let effects = self.model.apply(&mut self.state, (id, None), &reaction);
        let shown = ActorModelAction::<(), _, ()>::Timeout(id, self.hosts[at].timer());
        // The properties need one of the model's actions, so `Recover` stands in.
        self.finish(
            (id, &ActorModelAction::Recover(id)),
            effects,
            alarm,
            &|| Box::new(shown.clone()),
        );
    }

    fn finish(
        &mut self,
        (actor, action): (Id, &Action),
        effects: Effects<ErasedActor>,
        alarm: Option<Duration>,
        shown: &dyn Fn() -> Box<dyn Debug>,
    ) {
        let is_seen = effects.has_changed || self.of.reads_network;
        self.reschedule(actor, effects);
        let alarm = alarm.map(|it| {
            slot(
                &mut self.random,
                self.course.now,
                [it; 2],
                Priority::Message,
            )
        });
        self.events.extend(alarm.map(|it| (it, Event::Wake(actor))));
        self.record(Some(shown));
        if is_seen {
            self.evaluate(Some(action));
        }
    }

    /// Evaluates the properties on the current state, and on the `action` that has led to it.
    fn judge(&mut self, action: Option<&Action>) {
        if self.is_cut_short {
            return;
        }
        let note = |index| self.course.witnessed.push((index, self.course.states));
        self.judge.observe(&mut self.state.actors, action, note);
    }

    /// Like [`Self::judge`], but also evaluates the goals.
    fn evaluate(&mut self, action: Option<&Action>) {
        self.judge(action);
        self.state.pending = self.model.pending(Some(&self.state), &self.state);
        let waits = (0..self.model.liveness.len()).map(|it| self.model.is_waiting(&self.state, it));
        self.is_waiting = waits.collect();
    }

    fn record(&mut self, action: Option<&dyn Fn() -> Box<dyn Debug>>) {
        if self.trial.recorded.contains(&self.course.states) {
            let timers = self.events.iter().filter_map(|(slot, event)| match event {
                Event::Timer(id, timer) => Some((*id, timer.clone(), slot.0)),
                _ => None,
            });
            self.course.moments.push(Moment {
                time: self.state.is_stable().then_some(self.course.now),
                action: action.map(|it| it()),
                state: self.state.actors.clone(),
                timers: timers.collect(),
                is_lossy: self.model.is_lossy(),
            });
        }
        self.course.states += 1;
    }

    fn time_out(&mut self, id: Id, timer: Key) {
        let clock = self.state.clocks.as_ref().expect(ENABLED).timers[&(id, timer.clone())];
        let is_long = self.model.durations().clock(clock.span).left[1] > self.trial.horizon;
        self.take(&ActorModelAction::Timeout(id, timer.clone()), true);
        *self.course.timers.entry((id, timer, is_long)).or_default() |= self.course.woken.is_some();
    }

    /// Takes the next step if it is due by `until`. Otherwise waits until then and returns `false`.
    pub fn step(&mut self, until: Duration) -> bool {
        self.course.is_flooded |= self.instant.max(self.messages.len()) > FLOOD;
        if self.course.is_flooded {
            self.course.unchecked.insert(FLOODS);
            return false;
        }
        let slots = (self.events.iter().map(|it| &it.0)).chain(self.messages.keys().next());
        let first = slots.min().copied().filter(|it| it.0 <= until);
        let time = first
            .map_or(until, |it| it.0)
            .saturating_sub(self.course.now);
        (self.state.clocks.as_mut().and_then(|it| it.pass(time))).expect(ENABLED);
        self.instant = if time.is_zero() { self.instant + 1 } else { 0 };
        (self.course.now, self.course.woken) = (self.course.now + time, None);
        let Some(first) = first else { return false };
        let at = self.events.iter().position(|it| it.0 == first);
        match at.map(|it| self.events.remove(it).1) {
            None => {
                let (_, Envelope { src, dst, msg }) = self.messages.pop_first().expect(ENABLED);
                self.take(&ActorModelAction::Deliver { src, dst, msg }, false);
            }
            Some(Event::Timer(id, timer)) => self.time_out(id, timer),
            Some(Event::Choice(actor, key)) => {
                let options = &self.state.actors.random_choices[usize::from(actor)].map[&key];
                let random = pick(&mut self.random, options).expect(ENABLED).clone();
                self.take(
                    &ActorModelAction::SelectRandom { actor, key, random },
                    false,
                );
            }
            Some(Event::Client) => {
                let request = pick(&mut self.random, self.model.requests(&self.state));
                self.take(&request.expect(ENABLED).1, true);
            }
            Some(Event::Wake(id)) => self.wake(id),
        }
        true
    }

    /// Whether no step will ever be enabled again.
    pub fn is_over(&self) -> bool {
        self.events.is_empty() && self.messages.is_empty()
    }

    pub fn crash(&mut self, actors: &[Id]) {
        // A walk that is cut short may end between a crash and its restart.
        if self.is_cut_short {
            return;
        }
        for id in actors {
            // The crash may end the client's batch, or stop the client.
            self.events.retain(|it| it.1 != Event::Client);
            self.take(&ActorModelAction::Crash(*id), false);
        }
    }

    pub fn start_client(&mut self, name: &'static str) {
        self.model.start_client(&mut self.state, Some(name));
        self.schedule(Vec::new());
    }

    /// Whether the liveness property `target` would wait for its goal if `without` crashed now.
    pub fn would_wait(&self, target: usize, without: &[Id]) -> bool {
        let (liveness, mut running) = (&self.model.liveness[target], running(&self.state));
        running.retain(|it| !without.contains(&it.0));
        !(liveness.goal)(&running)
            && (self.is_waiting[target] || liveness.trigger.as_ref().is_none_or(|it| it(&running)))
    }
}
