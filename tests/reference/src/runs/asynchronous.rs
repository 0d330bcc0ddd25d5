//! The runs of an `ActorModel`, from "Default fairness" in `docs/your-own/own-models.md`.

use itertools::Itertools;

use super::{Class, Duty, Step};
use crate::generator::{Case, Transport};
use crate::world::{Clock, Event, World};

pub(super) fn steps(case: &Case, world: &World) -> Vec<Step> {
    let mut steps = Vec::new();
    let owed = world.next_messages();
    for &envelope in owed.union(&world.arrived) {
        let mut rest = world.without(envelope);
        if case.is_lossy {
            let mut next = rest.clone();
            next.arrived.remove(&envelope);
            steps.push(Step::new(Event::Drop(envelope), Duty::None, next));
        }
        if world.is_down(envelope.dst) {
            continue;
        }
        if case.transport == Transport::Duplicating {
            rest.arrived.insert(envelope);
        }
        let class = match case.transport {
            Transport::Ordered => Class::Link(envelope.src.into(), envelope.dst.into()),
            _ => Class::Message(envelope),
        };
        let duty = if !owed.contains(&envelope) {
            Duty::None
        } else if case.is_lossy {
            Duty::Strong(class)
        } else {
            Duty::Weak(class)
        };
        steps.push(Step::of_actor(case, &rest, Event::Deliver(envelope), duty));
    }
    let mut add = |event, duty| steps.push(Step::of_actor(case, world, event, duty));
    for (owner, timer) in world.timers() {
        add(
            Event::Timeout(owner, timer),
            Duty::Weak(Class::Timer(owner, timer)),
        );
    }
    for (actor, option) in world.choices() {
        add(
            Event::Choose(actor, option),
            Duty::Weak(Class::Choice(actor)),
        );
    }
    for writer in world.unsynced.iter().map(|it| it.writer.into()).dedup() {
        add(Event::Sync(writer), Duty::Weak(Class::Choice(writer)));
    }
    let down = world.down();
    for actor in 0..case.actors.len() {
        if down.contains(&actor) {
            add(Event::Recover(actor), Duty::Weak(Class::Recovery(actor)));
        } else if down.len() < case.crashes {
            add(Event::Crash(actor), Duty::None);
        }
    }
    steps
}

/// Whether steps that must happen can change more than which messages have arrived.
pub(super) fn can_progress(case: &Case, world: &World) -> bool {
    let visible = |world: &World| {
        let mut visible = world.clone();
        visible.owed.extend(std::mem::take(&mut visible.arrived));
        visible.sort_messages();
        visible
    };
    let mut first = world.clone();
    tidy(case, &mut first);
    let mut reached = vec![first];
    let mut at = 0;
    while let Some(current) = reached.get(at).cloned() {
        for mut step in steps(case, &current) {
            step.next.sort_messages();
            tidy(case, &mut step.next);
            if step.duty == Duty::None || reached.contains(&step.next) {
                continue;
            }
            if visible(&step.next) != visible(&current) {
                return true;
            }
            reached.push(step.next);
        }
        at += 1;
    }
    false
}

pub(super) fn tidy(case: &Case, world: &mut World) {
    world.clocks().for_each(|clock| *clock = Clock::default());
    merge_copies(case, world);
}

/// On a duplicating network, equal messages in flight count as one.
pub(super) fn merge_copies(case: &Case, world: &mut World) {
    if case.transport == Transport::Duplicating {
        world.owed.dedup();
        world.arrived.retain(|it| !world.owed.contains(it));
    }
}
