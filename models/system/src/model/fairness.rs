//! Which of a system's actions cannot be put off for ever: the assumptions that claims of liveness choose from.
//!
//! Each is as fine as it has to be: a coarser class would be kept by actions that do not help. All are weak;
//! `Fairness { strength: Strength::Strong, ..System::deliveries() }` is the strong one. Crashes, drops, partitions
//! and stabilisation belong to no class: none of them has to happen.

use std::hash::Hash;
use std::sync::Arc;

use quorate::protocol::Protocol;
use quorate_checker::quotient::Quotient;
use quorate_checker::{Fairness, Strength};

use super::{Application, System};
use crate::environment::{Disk, Environment, NetworkKind};
use crate::ids::interned::content_hash;
use crate::processes::Action;

impl<P: Protocol + 'static, A: Application<P> + 'static> System<P, A> {
    /// Delivery: a message that can be delivered for long enough is delivered. On a set or bag each message is a class of its
    /// own. On FIFO each link is one: it delivers its first message.
    pub fn deliveries() -> Fairness<Self> {
        Fairness::weak(
            "delivery of each message, on FIFO on each link",
            |system: &Self, action| {
                let Action::Deliver(envelope) = action else {
                    return None;
                };
                Some(match system.environment().network {
                    NetworkKind::Set | NetworkKind::Bag => number(envelope),
                    NetworkKind::Fifo => number(&envelope.link()),
                })
            },
        )
    }

    /// A timer that is set for long enough fires, each at each process by itself.
    pub fn timers() -> Fairness<Self> {
        Fairness::weak("each timer of each process", |_, action| match action {
            Action::Timeout(id, timer) => Some(number(&(id, timer))),
            _ => None,
        })
    }

    /// Records become durable, at each process.
    pub fn flushes() -> Fairness<Self> {
        Fairness::weak("the disk of each process", |_, action| match action {
            Action::Flush(id) => Some(u64::from(id.0)),
            _ => None,
        })
    }

    /// Recovery: a process that is down comes up again.
    pub fn recoveries() -> Fairness<Self> {
        Fairness::weak("recovery of each process", |_, action| match action {
            Action::Recover(id) => Some(u64::from(id.0)),
            _ => None,
        })
    }

    /// Requests: the application makes each request that stays possible for long enough. The protocols' own claims do without,
    /// since they are about requests that were made.
    pub fn requests() -> Fairness<Self> {
        Fairness::weak("each request", |_, action| match action {
            Action::Submit(id, request) => Some(number(&(id, request))),
            _ => None,
        })
    }

    /// A cut does not stay for ever.
    pub fn heals() -> Fairness<Self> {
        Fairness::weak("healing of the network", |_, action| match action {
            Action::Heal => Some(0),
            _ => None,
        })
    }

    /// The fairness assumptions of claims about classes of states, in this environment: messages arrive, timers fire, records
    /// become durable, and, if `recoveries`, processes recover.
    ///
    /// The fairness of timers is strong. Accurate timers fire only where all else has come to rest, so that a process that sends
    /// again and again disables the timers of the others again and again.
    pub fn fairness_of_classes(
        environment: &Environment,
        recoveries: bool,
    ) -> Vec<Fairness<Quotient<Self>>> {
        let deliveries = of_classes(Self::deliveries());
        let timers = of_classes(Fairness {
            strength: Strength::Strong,
            ..Self::timers()
        });
        let mut fairness = vec![deliveries, timers];
        if environment.disk == Disk::Buffered {
            fairness.push(of_classes(Self::flushes()));
        }
        if recoveries {
            fairness.push(of_classes(Self::recoveries()));
        }
        fairness
    }
}

/// The same of a model's classes of states.
pub(crate) fn of_classes<P: Protocol, A: Application<P>>(
    fairness: Fairness<System<P, A>>,
) -> Fairness<Quotient<System<P, A>>> {
    let class = fairness.class;
    Fairness {
        name: fairness.name,
        strength: fairness.strength,
        class: Arc::new(move |classes: &Quotient<System<P, A>>, action| {
            class(&classes.model, action)
        }),
    }
}

/// A class's number: of what it is, and not of when it was met.
fn number<T: Hash>(of: &T) -> u64 {
    content_hash(of) as u64
}
