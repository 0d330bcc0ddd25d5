//! Constructors for the properties and the fairness assumptions that most models have. Each
//! property is expected to hold.

use quorate::protocol::Protocol;
use quorate_checker::{Claimed, Condition, Fairness, Property, Strength};
use quorate_system::scoped::{self, Quantifier};
use quorate_system::{Application, Process, System};
use stateright::Model;

/// An invariant.
pub(crate) fn always<M: Model>(
    name: &'static str,
    holds: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static,
) -> Property<M> {
    Property::holds(name, Condition::always(holds))
}

/// Some reachable state satisfies `holds`.
pub(crate) fn sometimes<M: Model>(
    name: &'static str,
    holds: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static,
) -> Property<M> {
    Property::holds(name, Condition::sometimes(holds))
}

/// See [`Condition::leads_to`].
pub(crate) fn leads_to<M: Model>(
    name: &'static str,
    cases: usize,
    trigger: impl Fn(&M, &M::State, usize) -> bool + Send + Sync + 'static,
    goal: impl Fn(&M, &M::State, usize) -> bool + Send + Sync + 'static,
) -> Property<M> {
    Property::holds(name, Condition::leads_to(cases, trigger, goal))
}

/// The application's view satisfies `holds` in every reachable state.
pub(crate) fn every_view<P: Protocol + 'static, A: Application<P> + 'static>(
    name: &'static str,
    holds: impl Fn(&System<P, A>, &A::View) -> bool + Send + Sync + 'static,
) -> Property<System<P, A>> {
    Property::holds(name, scoped::views(Quantifier::All, holds))
}

/// The application's view satisfies `holds` in some reachable state.
pub(crate) fn some_view<P: Protocol + 'static, A: Application<P> + 'static>(
    name: &'static str,
    holds: impl Fn(&System<P, A>, &A::View) -> bool + Send + Sync + 'static,
) -> Property<System<P, A>> {
    Property::holds(name, scoped::views(Quantifier::Any, holds))
}

/// Some process satisfies `holds` in some reachable state.
pub(crate) fn some_process<P: Protocol + 'static, A: Application<P> + 'static>(
    name: &'static str,
    holds: impl Fn(&Process<P>) -> bool + Send + Sync + 'static,
) -> Property<System<P, A>> {
    Property::holds(name, scoped::processes(Quantifier::Any, holds))
}

/// Every step of a process satisfies `holds`. See [`scoped::process_steps`].
pub(crate) fn every_process_step<P: Protocol + 'static, A: Application<P> + 'static>(
    name: &'static str,
    holds: impl Fn(&Process<P>, &Process<P>) -> bool + Send + Sync + 'static,
) -> Property<System<P, A>> {
    Property::holds(name, scoped::process_steps(Quantifier::All, holds))
}

/// A model with its properties, and the fairness that its liveness properties assume.
pub(crate) fn claimed<M: Model>(
    model: M,
    properties: Vec<Property<M>>,
    fairness: Vec<Fairness<M>>,
) -> Claimed<M> {
    Claimed {
        model,
        properties,
        fairness,
    }
}

/// Fairness of timers, with this strength.
pub(crate) fn timers<P: Protocol + 'static, A: Application<P> + 'static>(
    strength: Strength,
) -> Fairness<System<P, A>> {
    Fairness {
        strength,
        ..System::timers()
    }
}
