//! The runs with accurate timeouts, from the table in the rustdoc of `guarded`.

use itertools::Itertools;
use stateright::actor::Envelope;

use super::{Class, Duty, Step};
use crate::generator::{Case, OUTSIDER, Transport};
use crate::world::{Clock, Event, World};

/// The options of a guard. Each field is named after its method.
#[derive(Clone, Debug, Default)]
pub struct Guard {
    /// The other actors are clients.
    pub processes: usize,
    /// The number of crashes in a run.
    pub crashes: usize,
    /// The number of lost messages of running senders.
    pub losses: usize,
    /// Whether crashed processes stay down.
    pub is_without_recovery: bool,
    /// Whether the processes may split into two groups.
    pub has_partition: bool,
    /// This timer may fire while messages are in flight.
    pub early: Option<u8>,
    /// Timer 0 of any other actor does not fire while its owner reaches this process.
    pub monitored: Option<usize>,
    /// Whether the messages of clients that are actors are requests too.
    pub repeats_requests: bool,
    /// Whether equal messages in flight count as one.
    pub merges_equal_messages: bool,
    /// Whether a crash resets an actor to its initial state.
    pub erases_crashed_states: bool,
}

impl Guard {
    pub(super) fn steps(&self, case: &Case, world: &World) -> Vec<Step> {
        let mut steps = self.steps_of_messages(case, world);
        let mut add = |event, duty| steps.push(Step::of_actor(case, world, event, duty));
        for (owner, timer) in world.timers() {
            let may_fire = self.early == Some(timer) || self.is_idle_for(world, owner);
            if may_fire && !self.suspects_wrongly(world, owner, timer) {
                add(
                    Event::Timeout(owner, timer),
                    Duty::Strong(Class::Timer(owner, timer)),
                );
            }
        }
        for (actor, option) in world.choices() {
            add(
                Event::Choose(actor, option),
                Duty::Weak(Class::Choice(actor)),
            );
        }
        let down = world.down();
        if !self.is_without_recovery {
            for &actor in &down {
                add(Event::Recover(actor), Duty::Weak(Class::Recovery(actor)));
            }
        }
        if world.crashes < self.crashes && down.len() < case.crashes {
            for actor in (0..self.processes).filter(|it| !down.contains(it)) {
                let mut step = Step::of_actor(case, world, Event::Crash(actor), Duty::None);
                step.next.crashes += 1;
                if self.erases_crashed_states {
                    step.next.locals[actor].state = World::initial(case).locals[actor].state;
                }
                steps.push(step);
            }
        }
        if duplicates(case, world) {
            let mut next = World {
                duplicates_end: true,
                ..world.clone()
            };
            next.arrived.retain(|it| world.requests.contains(it));
            steps.push(Step::new(
                Event::Stabilise,
                Duty::Weak(Class::AnyStep),
                next,
            ));
        }
        if self.has_partition && world.apart.is_empty() {
            for apart in (1..self.processes).powerset().skip(1) {
                let next = World {
                    apart,
                    ..world.clone()
                };
                steps.push(Step::new(Event::Partition, Duty::None, next));
            }
        }
        steps
    }

    fn steps_of_messages(&self, case: &Case, world: &World) -> Vec<Step> {
        let mut steps = Vec::new();
        let mut deliver = |from: &World, envelope: Envelope<u8>, duty| {
            if !world.is_down(envelope.dst) {
                steps.push(Step::of_actor(case, from, Event::Deliver(envelope), duty));
            }
        };
        for envelope in world.next_messages() {
            let mut rest = world.without(envelope);
            if duplicates(case, world) {
                rest.arrived.insert(envelope);
            }
            deliver(&rest, envelope, Duty::Weak(Class::Message(envelope)));
        }
        for &envelope in &world.arrived {
            deliver(world, envelope, Duty::None);
        }
        for &request in world.requests.difference(&world.arrived) {
            if world.ignores(case, request) {
                continue;
            }
            let mut rest = world.clone();
            rest.arrived.insert(request);
            deliver(&rest, request, Duty::Awaited);
        }
        for envelope in world.next_messages() {
            let mut next = world.without(envelope);
            if !world.is_down(envelope.src) {
                next.losses += 1;
            }
            if next.losses <= self.losses {
                steps.push(Step::new(Event::Drop(envelope), Duty::None, next));
            }
        }
        steps
    }

    /// Whether the timers of `owner` have nothing to wait for. A process does not wait for a client.
    fn is_idle_for(&self, world: &World, owner: usize) -> bool {
        let deliverable = world.owed.iter().filter(|it| !world.is_down(it.dst));
        let senders = deliverable.map(|it| usize::from(it.src));
        let mut busy = senders.chain(world.choices().into_iter().map(|(actor, _)| actor));
        busy.all(|actor| actor >= self.processes && owner < self.processes)
    }

    fn suspects_wrongly(&self, world: &World, owner: usize, timer: u8) -> bool {
        let Some(suspect) = self.monitored.filter(|it| timer == 0 && *it != owner) else {
            return false;
        };
        !world.locals[suspect].is_crashed && !self.separates(world, owner, suspect)
    }

    /// Clients reach both sides of a partition.
    fn separates(&self, world: &World, one: usize, other: usize) -> bool {
        one.max(other) < self.processes
            && world.apart.contains(&one) != world.apart.contains(&other)
    }

    pub(super) fn tidy(&self, case: &Case, world: &mut World) {
        world.clocks().for_each(|clock| *clock = Clock::default());
        let before = world.clone();
        let can_arrive = |envelope: &Envelope<u8>| {
            let is_gone = self.is_without_recovery && before.is_down(envelope.dst);
            !is_gone && !self.separates(&before, envelope.src.into(), envelope.dst.into())
        };
        world.owed.retain(can_arrive);
        let first_requester = if self.repeats_requests {
            self.processes
        } else {
            OUTSIDER
        };
        let is_request = |it: &mut Envelope<u8>| usize::from(it.src) >= first_requester;
        world.requests.extend(world.owed.extract_if(.., is_request));
        world.arrived.retain(can_arrive);
        if self.merges_equal_messages || duplicates(case, world) {
            world.owed.dedup();
        }
    }
}

fn duplicates(case: &Case, world: &World) -> bool {
    case.transport == Transport::Duplicating && !world.duplicates_end
}
