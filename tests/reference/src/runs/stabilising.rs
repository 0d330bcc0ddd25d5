//! The runs that stabilise, from the rustdoc of `partial_synchrony` and of the methods after it.

use itertools::Itertools;
use stateright::actor::{Envelope, Id};

use super::{Class, Duty, Step, TimerBounds, asynchronous};
use crate::generator::{Case, Transport};
use crate::properties::View;
use crate::world::{Clock, Event, World};

const MOVES_ON: Duty = Duty::Weak(Class::AnyStep);

/// When timers fire after stabilisation.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum Timers {
    /// The runs end before stabilisation.
    #[default]
    Never,
    /// Each fires once before any fires again.
    TakeTurns,
    /// Each fires within its range of durations.
    HaveDurations,
    /// As with durations, but from the first step on.
    FromStart,
}

/// The options of `partial_synchrony`. Each field is named after its method.
#[derive(Clone, Debug, Default)]
pub struct Stabilisation {
    /// When timers fire after stabilisation.
    pub timers: Timers,
    /// No step before stabilisation takes an actor above this level.
    pub bound: Option<u8>,
    /// These timers do not fire before stabilisation.
    pub postponed: Vec<u8>,
    /// The timers that obey their durations before stabilisation.
    pub timer_bounds: Option<TimerBounds>,
    /// Whether safety is checked only before stabilisation.
    pub has_only_early_safety: bool,
    /// One of these actors may stay down.
    pub tolerated: Vec<usize>,
    /// The interval of a client in milliseconds, and its requests.
    pub client: Option<(u8, Vec<Envelope<u8>>)>,
    /// Whether links are queues from the first timeout on, or from the start if timers are too.
    pub has_ordered_links: bool,
    /// Timer 0 is not due while another running actor has this level.
    pub held_back_by: Option<u8>,
    /// The links that deliver nothing, each with its sender and its receiver.
    pub broken: Vec<(usize, usize)>,
    /// This actor receives nothing from others, and goals do not see it.
    pub deaf: Option<usize>,
}

impl Stabilisation {
    pub(super) fn begin(&self, case: &Case, world: &mut World) {
        if self.timers == Timers::FromStart {
            self.stabilise(case, world);
            world.is_fifo |= self.has_ordered_links;
        }
    }

    fn stabilise(&self, case: &Case, world: &mut World) {
        world.is_stable = true;
        world.is_fifo = case.transport == Transport::Ordered;
        world.arrived.clear();
        world.clocks().for_each(|clock| clock.age = 0);
        world.client = (self.client.as_ref()).map(|&(most, _)| Clock::new((0, most)));
    }

    pub(super) fn steps(&self, case: &Case, world: &World) -> Vec<Step> {
        if !world.is_stable {
            return self.unstable_steps(case, world);
        }
        let mut steps = Vec::new();
        for envelope in world.next_messages() {
            let rest = world.without(envelope);
            steps.push(Step::of_actor(
                case,
                &rest,
                Event::Deliver(envelope),
                MOVES_ON,
            ));
        }
        for (actor, option) in world.choices() {
            steps.push(Step::of_actor(
                case,
                world,
                Event::Choose(actor, option),
                MOVES_ON,
            ));
        }
        if steps.is_empty() && self.timers == Timers::TakeTurns {
            steps = self.turns(case, world);
        } else if steps.is_empty() {
            steps = self.timed_steps(case, world);
        }
        if self.timers == Timers::FromStart && world.down().is_empty() {
            for &actor in &self.tolerated {
                steps.push(Step::of_actor(case, world, Event::Crash(actor), Duty::None));
            }
        }
        steps
    }

    fn unstable_steps(&self, case: &Case, world: &World) -> Vec<Step> {
        let mut steps = asynchronous::steps(case, world);
        steps.retain(|step| {
            let is_postponed =
                matches!(step.event, Event::Timeout(_, timer) if self.postponed.contains(&timer));
            let mut levels = step.next.locals.iter().map(|it| it.state.level);
            !is_postponed && self.bound.is_none_or(|bound| levels.all(|it| it <= bound))
        });
        if let Some(bounds) = &self.timer_bounds {
            steps.retain(|step| bounds.allows(world, step.event));
            steps.extend(bounds.tick(world));
        }
        let is_on_time = (self.timer_bounds.as_ref()).is_none_or(|it| it.is_on_time(world));
        let is_tolerated = match world.down()[..] {
            [] => true,
            [actor] => self.tolerated.contains(&actor),
            _ => false,
        };
        if self.timers == Timers::Never || !is_tolerated {
            return steps;
        }
        // Each duplicate may arrive once more, or be omitted.
        for duplicates in world.arrived.iter().copied().powerset() {
            let mut next = world.clone();
            next.owed.extend(duplicates);
            // The messages in flight arrive at once, which an overdue timer would have to precede.
            if !is_on_time && !next.owed.is_empty() {
                continue;
            }
            self.stabilise(case, &mut next);
            // Safety is also checked without the client.
            if world.down().is_empty() {
                let without_client = World {
                    client: None,
                    ..next.clone()
                };
                steps.push(Step::new(Event::Stabilise, Duty::None, without_client));
            }
            steps.push(Step::new(Event::Stabilise, Duty::None, next));
        }
        steps
    }

    /// Whether a stable state has a message, a choice, or a due timer with an effect. A client does not count.
    pub(super) fn can_progress(&self, case: &Case, world: &World) -> bool {
        let without_clocks = |mut world: World| {
            world.clocks().for_each(|clock| *clock = Clock::default());
            world
        };
        let has_effect = |&(owner, timer): &(usize, u8)| {
            let next = world.after(case, Event::Timeout(owner, timer));
            self.is_due_in(world, owner, timer)
                && without_clocks(next) != without_clocks(world.clone())
        };
        !world.owed.is_empty()
            || !world.choices().is_empty()
            || world.timers().iter().any(has_effect)
    }

    /// Whether `due` lets a timer fire. `others` has the levels of the other running actors.
    pub fn is_due(&self, timer: u8, mut others: impl Iterator<Item = u8>) -> bool {
        timer != 0
            || self
                .held_back_by
                .is_none_or(|level| !others.contains(&level))
    }

    fn is_due_in(&self, world: &World, owner: usize, timer: u8) -> bool {
        let all = world.locals.iter().enumerate();
        let others = all.filter(|(at, local)| *at != owner && !local.is_crashed);
        self.is_due(timer, others.map(|(_, local)| local.state.level))
    }

    fn turns(&self, case: &Case, world: &World) -> Vec<Step> {
        let mut due = world.timers();
        due.retain(|&(owner, timer)| self.is_due_in(world, owner, timer));
        let has_fired = |world: &World, (owner, timer): (usize, u8)| {
            world.locals[owner].has_fired[usize::from(timer)]
        };
        let mut round = world.clone();
        if due.iter().all(|timer| has_fired(world, *timer)) {
            round
                .locals
                .iter_mut()
                .for_each(|it| it.has_fired = [false; 2]);
        }
        let mut steps = Vec::new();
        for (owner, timer) in due {
            if !has_fired(&round, (owner, timer)) {
                let mut step = Step::of_actor(case, &round, Event::Timeout(owner, timer), MOVES_ON);
                step.next.locals[owner].has_fired[usize::from(timer)] = true;
                steps.push(step);
            }
        }
        steps
    }

    fn timed_steps(&self, case: &Case, world: &World) -> Vec<Step> {
        let mut ordered = world.clone();
        ordered.is_fifo |= self.has_ordered_links;
        if !world.batch.is_empty() {
            return Self::requests(case, &ordered);
        }
        let mut steps = Vec::new();
        if let Some((interval, requests)) = &self.client
            && world.client.is_some_and(|it| it.least == 0)
        {
            let mut next = ordered.clone();
            next.batch
                .extend(requests.iter().filter(|it| self.can_arrive(world, it)));
            next.client = Some(Clock::new((*interval, *interval)));
            if next.batch.is_empty() {
                steps.push(Step::new(Event::Stabilise, MOVES_ON, next.clone()));
            }
            steps.extend(Self::requests(case, &next));
        }
        for (owner, timer) in world.timers() {
            let clock = world.locals[owner].timers[usize::from(timer)];
            let Some(clock) = clock.filter(|it| it.least == 0) else {
                continue;
            };
            let event = Event::Timeout(owner, timer);
            if self.is_due_in(world, owner, timer) {
                steps.push(Step::of_actor(case, &ordered, event, MOVES_ON));
            } else {
                let mut next = ordered.clone();
                next.locals[owner].timers[usize::from(timer)] = Some(Clock::new(clock.range));
                steps.push(Step::new(event, MOVES_ON, next));
            }
        }
        let mut later = world.clone();
        if later.clocks().all(|clock| clock.most > 0) {
            for clock in later.clocks() {
                clock.least = clock.least.saturating_sub(1);
                clock.most -= 1;
            }
            steps.push(Step::new(Event::Tick, MOVES_ON, later));
        }
        steps
    }

    /// The client's requests arrive in any order, each after all messages that the last has caused.
    fn requests(case: &Case, world: &World) -> Vec<Step> {
        let mut steps = Vec::new();
        for (at, request) in world.batch.iter().enumerate() {
            let mut rest = world.clone();
            rest.batch.remove(at);
            steps.push(Step::of_actor(
                case,
                &rest,
                Event::Deliver(*request),
                MOVES_ON,
            ));
        }
        steps
    }

    fn can_arrive(&self, world: &World, envelope: &Envelope<u8>) -> bool {
        let link = (usize::from(envelope.src), usize::from(envelope.dst));
        let is_unheard =
            self.deaf.map(Id::from) == Some(envelope.dst) && envelope.src != envelope.dst;
        !world.is_down(envelope.dst) && !self.broken.contains(&link) && !is_unheard
    }

    pub(super) fn tidy(&self, case: &Case, world: &mut World) {
        let bounds = self.timer_bounds.as_ref().filter(|_| !world.is_stable);
        for local in &mut world.locals {
            for (timer, clock) in (0..).zip(&mut local.timers) {
                if let Some(clock) = clock
                    && !bounds.is_some_and(|it| it.covers(timer))
                {
                    self.tidy_clock(clock);
                }
            }
        }
        if let Some(clock) = &mut world.client {
            self.tidy_clock(clock);
        }
        if world.is_stable {
            let before = world.clone();
            world.owed.retain(|it| self.can_arrive(&before, it));
            world.batch.retain(|it| self.can_arrive(&before, it));
        } else {
            // A timer that was set before stabilisation may have no time left.
            world.clocks().for_each(|clock| clock.least = 0);
            asynchronous::merge_copies(case, world);
        }
    }

    fn tidy_clock(&self, clock: &mut Clock) {
        if matches!(self.timers, Timers::Never | Timers::TakeTurns) {
            *clock = Clock::default();
        }
        if self.held_back_by.is_none() {
            clock.range = (0, 0);
        }
    }

    pub(super) fn view_of_goals(&self, world: &World) -> View {
        let mut view = world.view();
        for (at, state) in view.states.iter_mut().enumerate() {
            if self.deaf == Some(at) || world.is_stable && world.locals[at].is_crashed {
                *state = None;
            }
        }
        view
    }
}
