//! The fairness assumptions that liveness properties can use.
//!
//! An assumption groups actions into *classes*. It guarantees only that some action of each class
//! is taken, so the other actions of that class can starve. Classes are therefore small: for
//! example, each timer has its own. This module assumes no fairness for crashes, drops, partitions
//! or stabilisation, because they need not happen.
//!
//! The assumptions use weak fairness. For strong fairness, write
//! `Fairness { strength: Strength::Strong, ..System::deliveries() }`.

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
    /// A message that stays deliverable is eventually delivered. Fairness applies per message on an
    /// unordered network, and per link on a FIFO network.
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

    /// A timer that stays enabled eventually fires. Fairness applies per timer and process.
    pub fn timers() -> Fairness<Self> {
        Fairness::weak("each timer of each process", |_, action| match action {
            Action::Timeout(id, timer) => Some(number(&(id, timer))),
            _ => None,
        })
    }

    /// The pending records of each process eventually become durable.
    pub fn flushes() -> Fairness<Self> {
        Fairness::weak("the disk of each process", |_, action| match action {
            Action::Flush(id) => Some(u64::from(id.0)),
            _ => None,
        })
    }

    /// A crashed process eventually recovers.
    pub fn recoveries() -> Fairness<Self> {
        Fairness::weak("recovery of each process", |_, action| match action {
            Action::Recover(id) => Some(u64::from(id.0)),
            _ => None,
        })
    }

    /// A request that stays enabled is eventually submitted. The built-in protocols' properties do
    /// not need this assumption, because they concern requests that were already submitted.
    pub fn requests() -> Fairness<Self> {
        Fairness::weak("each request", |_, action| match action {
            Action::Submit(id, request) => Some(number(&(id, request))),
            _ => None,
        })
    }

    /// A partition eventually heals.
    pub fn heals() -> Fairness<Self> {
        Fairness::weak("healing of the network", |_, action| match action {
            Action::Heal => Some(0),
            _ => None,
        })
    }

    /// Fairness of flushes, recoveries and heals, each only if `environment` has such steps.
    pub fn fair_environment(environment: &Environment) -> Vec<Fairness<Self>> {
        let mut fairness = Vec::new();
        if environment.disk == Disk::Buffered {
            fairness.push(Self::flushes());
        }
        if environment.crashes > 0 && environment.recovery {
            fairness.push(Self::recoveries());
        }
        if environment.partitions > 0 && environment.heals {
            fairness.push(Self::heals());
        }
        fairness
    }

    /// The fairness assumptions for a `Quotient`, a model that merges equivalent states. Messages
    /// arrive, timers fire and writes become durable. If `recoveries` is set, crashed processes
    /// also recover.
    ///
    /// Timers get strong fairness because of `Timers::Accurate`, which enables them only while the
    /// system is idle. If one process sends periodically, each of its messages briefly disables the
    /// other processes' timers. Under weak fairness, those timers would never have to fire.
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

/// Lifts a fairness assumption to the quotient model.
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

/// Returns an id for a fairness class. Hashing the content of `of` ensures that the id does not
/// depend on the search order.
fn number<T: Hash>(of: &T) -> u64 {
    content_hash(of) as u64
}
