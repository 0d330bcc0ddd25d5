//! *Scoped* properties, which declare the parts of a state that they read (their *scope*).
//!
//! A search evaluates an ordinary property on every state, but a scoped predicate only once per
//! distinct argument. The predicate must therefore depend on its arguments alone. This saves time,
//! because millions of states share a few thousand process states and application states.
//!
//! Subsumption skips a state if another state differs only by having more messages. That could hide
//! a violation that depends on a message being absent. Scoped properties avoid this risk. They can
//! test for absence only through the function `recorded`, and subsumption requires both states to
//! agree on every message that `recorded` can see.
//!
//! This module builds ordinary [`Condition`]s, which every other checker accepts too. Use them
//! unchanged. If you wrap a scoped predicate in a closure, the scope is lost: the search evaluates
//! the closure on every state. The scope is also lost if you move the predicate into another
//! variant of `Condition`.

use std::sync::Arc;

use quorate::protocol::{Effect, EffectList, Input, Protocol};
use quorate_checker::quotient::Quotient;
use quorate_checker::{Condition, OnCase, OnState, OnStep, Property};

use super::{Application, System, SystemState};
use crate::ids::interned::Interned;
use crate::ids::scope::{Declared, Purpose, Reads, Scope, declared, scoped};
use crate::processes::{Envelope, Process};

/// Whether a predicate must hold everywhere (an invariant) or at least once (reachability).
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum Quantifier {
    /// An invariant: [`Condition::Always`], or [`Condition::EveryStep`].
    All,
    /// Reachability: [`Condition::Sometimes`], or [`Condition::SomeStep`].
    Any,
}

pub use Quantifier::{All, Any};

impl Quantifier {
    fn purpose(self) -> Purpose {
        match self {
            All => Purpose::Invariant,
            Any => Purpose::Reachability,
        }
    }
}

macro_rules! predicate {
    ($($argument:ty),*) => { impl Fn($($argument),*) -> bool + Send + Sync + 'static };
}

/// Builds a condition that applies the user's predicate to parts of a state, for example to each
/// process in turn.
///
/// `has_witness(system, state, wanted)` must say whether the predicate returns `wanted` for some
/// part of `state`. An invariant passes `false` as `wanted`, to find a counterexample. A
/// reachability property passes `true`, to find an example.
pub(crate) fn of_states<P: Protocol + 'static, A: Application<P> + 'static>(
    quantifier: Quantifier,
    reads: Reads,
    has_witness: predicate!(&System<P, A>, &SystemState<P, A>, bool),
) -> Condition<System<P, A>> {
    let wanted = quantifier == Any;
    let holds: OnState<System<P, A>> = scoped(
        reads.only_for(quantifier.purpose()),
        Arc::new(move |system, state| has_witness(system, state, wanted) == wanted),
    );
    match quantifier {
        All => Condition::Always(holds),
        Any => Condition::Sometimes(holds),
    }
}

/// A condition on the client's history of requests and outputs (`Application::View`).
pub fn views<P: Protocol + 'static, A: Application<P> + 'static>(
    quantifier: Quantifier,
    holds: predicate!(&System<P, A>, &A::View),
) -> Condition<System<P, A>> {
    of_states(quantifier, Reads::View, move |system, state, wanted| {
        holds(system, &state.view) == wanted
    })
}

/// A condition on each process by itself.
pub fn processes<P: Protocol + 'static, A: Application<P> + 'static>(
    quantifier: Quantifier,
    holds: predicate!(&Process<P>),
) -> Condition<System<P, A>> {
    of_states(quantifier, Reads::EachProcess, move |_, state, wanted| {
        (state.processes.iter()).any(|process| holds(process) == wanted)
    })
}

/// A condition on each process. `holds` also receives the client's history of requests and outputs
/// (`Application::View`).
pub fn processes_with_view<P: Protocol + 'static, A: Application<P> + 'static>(
    quantifier: Quantifier,
    holds: predicate!(&Process<P>, &A::View),
) -> Condition<System<P, A>> {
    of_states(
        quantifier,
        Reads::EachProcessWithView,
        move |_, state: &SystemState<P, A>, wanted| {
            (state.processes.iter()).any(|process| holds(process, &state.view) == wanted)
        },
    )
}

/// A condition on each pair of processes. The first argument of `holds` is the process with the
/// lower id.
pub fn pairs<P: Protocol + 'static, A: Application<P> + 'static>(
    quantifier: Quantifier,
    holds: predicate!(&Process<P>, &Process<P>),
) -> Condition<System<P, A>> {
    of_states(quantifier, Reads::EachPair, move |_, state, wanted| {
        let all = &state.processes[..];
        (1..all.len()).any(|at| {
            all[..at]
                .iter()
                .any(|first| holds(first, &all[at]) == wanted)
        })
    })
}

/// A condition on each message in flight. `holds` gets the message, its sender and its receiver.
pub fn messages<P: Protocol + 'static, A: Application<P> + 'static>(
    quantifier: Quantifier,
    holds: predicate!(&Envelope<P::Message>, &Process<P>, &Process<P>),
) -> Condition<System<P, A>> {
    of_states(
        quantifier,
        Reads::EachMessage,
        move |_, state: &SystemState<P, A>, wanted| {
            state.network.in_flight().any(|envelope| {
                let (from, to) = (envelope.from.index(), envelope.to.index());
                holds(&envelope, &state.processes[from], &state.processes[to]) == wanted
            })
        },
    )
}

/// A condition on each possible delivery to a running process. `holds` receives the message, the
/// receiver's state, and the effects that the delivery would have. These include effects that leave
/// the model's state unchanged, such as restarting a timer.
pub fn deliveries<P: Protocol + 'static, A: Application<P> + 'static>(
    quantifier: Quantifier,
    holds: predicate!(&Envelope<P::Message>, &P::State, &[Effect<P>]),
) -> Condition<System<P, A>> {
    of_states(
        quantifier,
        Reads::EachMessage,
        move |system: &System<P, A>, state, wanted| {
            state.network.in_flight().any(|envelope| {
                state.processes[envelope.to.index()]
                    .state()
                    .is_some_and(|receiver| {
                        let Envelope { from, to, message } = Envelope::clone(&envelope);
                        let (input, mut effects) =
                            (Input::Receive { from, message }, EffectList::new());
                        (system.protocol()).step(to, &mut receiver.clone(), input, &mut effects);
                        holds(&envelope, receiver, effects.as_slice()) == wanted
                    })
            })
        },
    )
}

/// A condition on the application's state and the in-flight messages that satisfy
/// [`Application::is_recorded`].
///
/// `holds` may safely test that such a message is absent. Subsumption skips a state in favour of
/// one with more messages, but only if both states have the same recorded messages.
pub fn recorded<P: Protocol + 'static, A: Application<P> + 'static>(
    quantifier: Quantifier,
    holds: predicate!(&System<P, A>, &A::View, &[Interned<Envelope<P::Message>>]),
) -> Condition<System<P, A>> {
    of_states(
        quantifier,
        Reads::Recorded,
        move |system: &System<P, A>, state, wanted| {
            let in_flight = state.network.in_flight();
            let recorded = in_flight.filter(|envelope| system.application().is_recorded(envelope));
            holds(system, &state.view, &recorded.collect::<Vec<_>>()) == wanted
        },
    )
}

/// A condition on each step that changes a process. `holds` receives that process before and after
/// the step.
pub fn process_steps<P: Protocol + 'static, A: Application<P> + 'static>(
    quantifier: Quantifier,
    holds: predicate!(&Process<P>, &Process<P>),
) -> Condition<System<P, A>> {
    let wanted = quantifier == Any;
    let holds: OnStep<System<P, A>> = scoped(
        Reads::ProcessStep.only_for(quantifier.purpose()),
        Arc::new(move |_, state, _, next| {
            let mut changed = state.changed(next);
            changed.any(|(before, after)| holds(before, after) == wanted) == wanted
        }),
    );
    match quantifier {
        All => Condition::EveryStep(holds),
        Any => Condition::SomeStep(holds),
    }
}

/// Requires that, from some point on, the running processes always satisfy `holds`.
///
/// `holds` sees neither crashed processes nor the application's state. The search can therefore
/// ignore both after [faults have stopped](crate::settle). This optimisation applies only if all
/// liveness properties are built with this function and no requests are retried.
pub fn running_eventually_always<P: Protocol + 'static, A: Application<P> + 'static>(
    holds: predicate!(&[&Process<P>]),
) -> Condition<System<P, A>> {
    Condition::EventuallyAlways(scoped(
        Reads::Running.only_for(Purpose::EventuallyAlways),
        Arc::new(move |_, state: &SystemState<P, A>| {
            let all = state.processes().map(|(_, process)| process);
            holds(&all.filter(|it| it.is_up()).collect::<Vec<_>>())
        }),
    ))
}

/// The invariant [`System::recovery_reads_back`].
pub fn recovery_reads_back<P: Protocol + 'static, A: Application<P> + 'static>()
-> Condition<System<P, A>> {
    of_states(All, Reads::EachProcess, |system, state, _| {
        !system.recovery_reads_back(state)
    })
}

/// Declares that a property's state predicates do not read the network. A predicate that reads the
/// network anyway will panic.
///
/// The declaration also covers liveness goals, liveness triggers and `Property::bound`. It does not
/// affect step predicates, or predicates that already declare what they read.
pub fn without_network<P: Protocol + 'static, A: Application<P> + 'static>(
    property: Property<System<P, A>>,
) -> Property<System<P, A>> {
    let on_state = |holds: &OnState<System<P, A>>| -> OnState<System<P, A>> {
        let holds = holds.clone();
        if declared(&holds).is_some() {
            return holds;
        }
        scoped(
            Declared::from(Reads::AllButNetwork),
            Arc::new(move |system, state| holds(system, &state.without_network())),
        )
    };
    let on_case = |holds: &OnCase<System<P, A>>| -> OnCase<System<P, A>> {
        let holds = holds.clone();
        scoped(
            Declared::from(Reads::AllButNetwork),
            Arc::new(move |system, state, case| holds(system, &state.without_network(), case)),
        )
    };
    property.map(&on_state, &Clone::clone, &on_case)
}

/// Adapts a property of a `System` to the system's `Quotient`, which treats equivalent states as
/// one. If a predicate declares which parts of a state it reads, that declaration is preserved, so
/// the search can still cache the predicate's results.
pub fn on_classes<P: Protocol + 'static, A: Application<P> + 'static>(
    property: Property<System<P, A>>,
) -> Property<Quotient<System<P, A>>> {
    type Classes<P, A> = Quotient<System<P, A>>;
    let on_state = |holds: &OnState<System<P, A>>| -> OnState<Classes<P, A>> {
        let holds = holds.clone();
        scoped(
            declared(&holds).map(of_canonical),
            Arc::new(move |classes, class| holds(&classes.model, class.canonical())),
        )
    };
    let on_step = |holds: &OnStep<System<P, A>>| -> OnStep<Classes<P, A>> {
        let holds = holds.clone();
        scoped(
            declared(&holds),
            Arc::new(move |classes, from, action, to| holds(&classes.model, from, action, to)),
        )
    };
    let on_case = |holds: &OnCase<System<P, A>>| -> OnCase<Classes<P, A>> {
        let holds = holds.clone();
        scoped(
            declared(&holds).map(of_canonical),
            Arc::new(move |classes, class, case| holds(&classes.model, class.canonical(), case)),
        )
    };
    property.map(&on_state, &on_step, &on_case)
}

fn of_canonical(mut declared: Declared) -> Declared {
    declared.scope.of_canonical = declared.scope != Scope::UNKNOWN;
    declared
}
