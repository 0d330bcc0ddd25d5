//! The phase after stabilisation as a Stateright `Model`, in which liveness is an invariant.
//!
//! Time passes in ticks that divide every duration. Whole ticks suffice, because every range
//! includes its ends. A clock in the state counts the wait for the goal. It stops one tick after the
//! claimed time, so the model stays finite, and the search still sees a goal that is lost later.
//!
//! This file shares only the actors, the goals and the declarations with our engine. It uses none
//! of its timed steps, zones or exchanges, because its purpose is a second opinion.

use std::borrow::Cow;
use std::ops::Range;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use stateright::Model;
use stateright::actor::{Actor, Command, Envelope, Id, Out};

use super::ranges;
use crate::search::actors::confirmation::numbering::{Numbered, Numbering};
use crate::search::actors::confirmation::tuple::Tuple;
use crate::search::actors::erased::{ErasedActor, Synchrony};
use crate::search::actors::model::{Liveness, Running};
use crate::search::erased::{ErasedState, Key};

/// Calls one of an actor's handlers.
type Handler<'a> = dyn Fn(&ErasedActor, &mut Cow<ErasedState>, &mut Out<ErasedActor>) + 'a;

/// The runs after stabilisation to which one liveness property applies.
pub struct StableModel {
    declared: Synchrony,
    liveness: Liveness<ErasedActor>,
    pub tick: Duration,
    /// The longest wait that the clock must tell from longer ones.
    claim: Duration,
    /// The client's requests. Empty if the property has no client.
    pub requests: Vec<Envelope<Key>>,
    pub initial: Vec<Stable>,
    states: Numbering<ErasedState>,
    timers: Numbering<Key>,
    choices: Numbering<Choice>,
    envelopes: Numbering<Envelope<Key>>,
    /// A duration that the tick does not divide. The search must start again with a smaller tick.
    pub odd_duration: OnceLock<Duration>,
    /// Once this is set, the search admits no further state.
    pub is_stopped: AtomicBool,
}

#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct Stable {
    /// `None` is an actor that stays down.
    actors: Vec<Option<Numbered<ErasedState>>>,
    /// Sorted by owner and name.
    timers: Vec<Timer>,
    /// The pending random choices, sorted.
    choices: Vec<Numbered<Choice>>,
    /// Sorted by link. An ordered link keeps the order of its sends, and any other is sorted too.
    in_flight: Vec<Numbered<Envelope<Key>>>,
    client: Option<Client>,
    /// Whether the goal is false. For `leads_to`, it must also have been triggered.
    is_waiting: bool,
    /// The ticks since stabilisation. For `leads_to`, the ticks since the wait began.
    clock: u32,
}

/// The least and the most ticks until something happens.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
struct Left {
    least: u32,
    most: u32,
}

#[derive(Clone, Debug, Eq, Hash, PartialEq)]
struct Timer {
    owner: Id,
    name: Numbered<Key>,
    /// The range with which the timer was set.
    range: Left,
    left: Left,
}

#[derive(Debug, Hash, PartialEq)]
pub struct Choice {
    pub actor: Id,
    pub key: String,
    options: Vec<Key>,
}

#[derive(Clone, Debug, Eq, Hash, PartialEq)]
struct Client {
    interval: Left,
    left: Left,
    /// The positions of the requests that the client has yet to send at this moment.
    unsent: Vec<usize>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Move {
    Deliver(Numbered<Envelope<Key>>),
    Choose(Numbered<Choice>, Key),
    Fire(Id, Numbered<Key>),
    /// The client's request at this position arrives.
    Request(usize),
    Tick,
}

impl Left {
    /// The time left for what was set at an unknown moment before stabilisation.
    fn partly_elapsed(self) -> Self {
        Self { least: 0, ..self }
    }

    fn tick(&mut self) {
        self.least = self.least.saturating_sub(1);
        self.most -= 1;
    }
}

impl Stable {
    fn running(&self) -> Vec<(Id, &ErasedState)> {
        let all = self.actors.iter().enumerate();
        let up = all.filter_map(|(index, own)| Some((Id::from(index), &**own.as_ref()?)));
        up.collect()
    }

    fn is_up(&self, id: Id) -> bool {
        let own = self.actors.get(usize::from(id));
        own.is_some_and(Option::is_some)
    }

    fn take_timer(&mut self, owner: Id, name: &Numbered<Key>) -> Option<Timer> {
        let mut timers = self.timers.iter();
        let at = timers.position(|it| it.owner == owner && it.name == *name)?;
        Some(self.timers.remove(at))
    }

    fn set_timer(&mut self, timer: Timer) {
        self.take_timer(timer.owner, &timer.name);
        let is_earlier = |it: &Timer| (it.owner, &it.name) < (timer.owner, &timer.name);
        let at = self.timers.partition_point(is_earlier);
        self.timers.insert(at, timer);
    }
}

impl StableModel {
    /// A model without initial states.
    pub fn new(
        declared: &Synchrony,
        liveness: &Liveness<ErasedActor>,
        tick: Duration,
        claim: Duration,
    ) -> Self {
        Self {
            declared: declared.clone(),
            liveness: liveness.clone(),
            tick,
            claim,
            requests: liveness.client.iter().flat_map(|it| it.1()).collect(),
            initial: Vec::new(),
            states: Numbering::default(),
            timers: Numbering::default(),
            choices: Numbering::default(),
            envelopes: Numbering::default(),
            odd_duration: OnceLock::new(),
            is_stopped: AtomicBool::new(false),
        }
    }

    /// The state in which the system stabilises. No message is in flight, because an old message
    /// that arrives now could as well have arrived just before.
    pub fn start(&self, tuple: &Tuple, down: &[Id]) -> Stable {
        let mut state = Stable {
            actors: Vec::new(),
            timers: Vec::new(),
            choices: Vec::new(),
            in_flight: Vec::new(),
            client: None,
            is_waiting: false,
            clock: 0,
        };
        for (owner, actor) in (0..).map(Id::from).zip(&tuple.actors) {
            if down.contains(&owner) {
                state.actors.push(None);
                continue;
            }
            let (own, ranges) = ranges::split(&actor.state);
            state.actors.push(Some(self.states.number(own)));
            for (name, range) in ranges {
                let mut timer = self.timer(owner, name, &range);
                timer.left = timer.left.partly_elapsed();
                state.set_timer(timer);
            }
            for (key, options) in &actor.choices {
                self.set_choice(&mut state, owner, key, options.clone());
            }
        }
        let has_receiver = self.requests.iter().any(|it| state.is_up(it.dst));
        if let Some((interval, _)) = self.liveness.client
            && has_receiver
        {
            let interval = self.ticks(&(interval..interval));
            state.client = Some(Client {
                interval,
                left: interval.partly_elapsed(),
                unsent: Vec::new(),
            });
        }
        // Until stabilisation, a trigger also sees the actors that are down.
        let all = tuple.actors.iter().map(|it| &it.state);
        let all = Vec::from_iter((0..).map(Id::from).zip(all));
        let was_waiting = is_waiting(&self.liveness, false, &all);
        state.is_waiting = is_waiting(&self.liveness, was_waiting, &state.running());
        state
    }

    /// The time for which `state` has waited, or `None` if it does not wait for the goal.
    pub fn waited(&self, state: &Stable) -> Option<Duration> {
        state.is_waiting.then(|| self.tick * state.clock)
    }

    /// An empty range means exactly its start, as in `stateright::actor::spawn`.
    fn ticks(&self, range: &Range<Duration>) -> Left {
        let [least, most] = [range.start, range.end.max(range.start)].map(|duration| {
            let (nanoseconds, tick) = (duration.as_nanos(), self.tick.as_nanos());
            if nanoseconds % tick != 0 {
                self.odd_duration.get_or_init(|| duration);
                self.is_stopped.store(true, Ordering::Relaxed);
            }
            u32::try_from(nanoseconds / tick).unwrap_or(u32::MAX)
        });
        Left { least, most }
    }

    fn timer(&self, owner: Id, name: Key, range: &Range<Duration>) -> Timer {
        let range = self.ticks(range);
        Timer {
            owner,
            name: self.timers.number(name),
            range,
            left: range,
        }
    }

    /// Replaces the actor's choice with this key. A choice without options is no choice.
    fn set_choice(&self, state: &mut Stable, actor: Id, key: &str, options: Vec<Key>) {
        state
            .choices
            .retain(|it| it.actor != actor || it.key != key);
        if options.is_empty() {
            return;
        }
        let choice = self.choices.number(Choice {
            actor,
            key: key.to_owned(),
            options,
        });
        let at = state.choices.partition_point(|it| *it < choice);
        state.choices.insert(at, choice);
    }

    fn send(&self, state: &mut Stable, envelope: Envelope<Key>) {
        if !state.is_up(envelope.dst) {
            return;
        }
        let is_ordered = self.declared.durations().orders_links;
        let place = |it: &Numbered<Envelope<Key>>| {
            let within_link = if is_ordered { 0 } else { it.number };
            (it.src, it.dst, within_link)
        };
        let envelope = self.envelopes.number(envelope);
        let at = (state.in_flight).partition_point(|it| place(it) <= place(&envelope));
        state.in_flight.insert(at, envelope);
    }

    /// Runs a handler of the actor `id`, and carries out its commands.
    fn handle(&self, state: &mut Stable, id: Id, handler: &Handler<'_>) {
        let at = usize::from(id);
        let old = state.actors[at].clone().expect("the actor is up");
        let (mut own, mut out) = (Cow::Borrowed(&*old), Out::new());
        handler(&self.declared.model.actors[at], &mut own, &mut out);
        if let Cow::Owned(new) = own {
            state.actors[at] = Some(self.states.number(new));
            state.is_waiting = is_waiting(&self.liveness, state.is_waiting, &state.running());
            if self.liveness.trigger.is_some() && !state.is_waiting {
                state.clock = 0;
            }
        }
        for command in out {
            match command {
                Command::Send(dst, msg) => self.send(state, Envelope { src: id, dst, msg }),
                Command::SetTimer(name, range) => state.set_timer(self.timer(id, name, &range)),
                Command::CancelTimer(name) => {
                    state.take_timer(id, &self.timers.number(name));
                }
                Command::ChooseRandom(key, options) => self.set_choice(state, id, &key, options),
                // Nobody restarts, so nobody reads a disk.
                Command::Save(_) => {}
            }
        }
    }

    fn deliver(&self, state: &mut Stable, &Envelope { src, dst, ref msg }: &Envelope<Key>) {
        if !self.declared.is_broken(src, dst) {
            self.handle(state, dst, &|actor, own, out| {
                actor.on_msg(dst, own, src, msg.clone(), out);
            });
        }
    }

    /// A timer that the model does not consider due starts again.
    fn fire(&self, state: &mut Stable, owner: Id, name: &Numbered<Key>) {
        let mut timer = state.take_timer(owner, name).expect("the timer is set");
        let mut conditions = self.declared.due.iter();
        if conditions.all(|is_due| is_due(&state.running(), owner, name)) {
            self.handle(state, owner, &|actor, own, out| {
                actor.on_timeout(owner, own, name, out);
            });
        } else {
            timer.left = timer.range;
            state.set_timer(timer);
        }
    }

    /// The requests that the client may send next. It sends nothing to an actor that is down.
    fn next_requests(&self, state: &Stable) -> Vec<usize> {
        match &state.client {
            Some(client) if !client.unsent.is_empty() => client.unsent.clone(),
            Some(client) if client.left.least == 0 => {
                let all = 0..self.requests.len();
                all.filter(|at| state.is_up(self.requests[*at].dst))
                    .collect()
            }
            _ => Vec::new(),
        }
    }

    fn request(&self, state: &mut Stable, position: usize) {
        let mut unsent = self.next_requests(state);
        unsent.retain(|it| *it != position);
        let client = state.client.as_mut().expect("the client is running");
        (client.left, client.unsent) = (client.interval, unsent);
        self.deliver(state, &self.requests[position]);
    }

    fn pass_tick(&self, state: &mut Stable) {
        let is_counting = self.liveness.trigger.is_none() || state.is_waiting;
        if is_counting && self.tick * state.clock <= self.claim {
            state.clock += 1;
        }
        state.timers.iter_mut().for_each(|it| it.left.tick());
        state.client.iter_mut().for_each(|it| it.left.tick());
    }

    /// The deliveries and the random choices. They take no time, and precede every timeout.
    fn instant_moves(&self, state: &Stable, moves: &mut Vec<Move>) {
        let is_ordered = self.declared.durations().orders_links;
        let is_behind = |first: &Numbered<Envelope<Key>>, next: &Numbered<Envelope<Key>>| {
            first == next || is_ordered && (first.src, first.dst) == (next.src, next.dst)
        };
        for queue in state.in_flight.chunk_by(is_behind) {
            moves.push(Move::Deliver(queue[0].clone()));
        }
        for choice in &state.choices {
            for option in &choice.options {
                moves.push(Move::Choose(choice.clone(), option.clone()));
            }
        }
    }
}

/// Whether a state waits for the goal, given whether its predecessor did.
pub fn is_waiting(
    liveness: &Liveness<ErasedActor>,
    was_waiting: bool,
    running: &Running<'_, ErasedActor>,
) -> bool {
    let is_triggered = was_waiting || liveness.trigger.as_ref().is_none_or(|it| it(running));
    is_triggered && !(liveness.goal)(running)
}

impl Model for StableModel {
    type State = Stable;
    type Action = Move;

    fn init_states(&self) -> Vec<Stable> {
        self.initial.clone()
    }

    fn actions(&self, state: &Stable, moves: &mut Vec<Move>) {
        if !state.in_flight.is_empty() || !state.choices.is_empty() {
            return self.instant_moves(state, moves);
        }
        moves.extend(self.next_requests(state).into_iter().map(Move::Request));
        if state.client.iter().any(|it| !it.unsent.is_empty()) {
            return;
        }
        for timer in state.timers.iter().filter(|it| it.left.least == 0) {
            moves.push(Move::Fire(timer.owner, timer.name.clone()));
        }
        let timers = state.timers.iter().map(|it| it.left);
        let client = state.client.iter().map(|it| it.left);
        if timers.chain(client).all(|it| it.most > 0) {
            moves.push(Move::Tick);
        }
    }

    fn next_state(&self, state: &Stable, step: Move) -> Option<Stable> {
        let mut next = state.clone();
        match step {
            Move::Deliver(envelope) => {
                let at = next.in_flight.iter().position(|it| *it == envelope)?;
                next.in_flight.remove(at);
                self.deliver(&mut next, &envelope);
            }
            Move::Choose(choice, option) => {
                next.choices.retain(|it| *it != choice);
                self.handle(&mut next, choice.actor, &|actor, own, out| {
                    actor.on_random(choice.actor, own, &option, out);
                });
            }
            Move::Fire(owner, name) => self.fire(&mut next, owner, &name),
            Move::Request(position) => self.request(&mut next, position),
            Move::Tick => self.pass_tick(&mut next),
        }
        Some(next)
    }

    fn within_boundary(&self, _: &Stable) -> bool {
        !self.is_stopped.load(Ordering::Relaxed)
    }
}
