//! Converts a `System` to the type-erased `AnyModel` that the command line works with. See
//! [`quorate_checker::entry::Family`].

use std::fmt::Debug;
use std::hash::Hash;
use std::rc::Rc;

use quorate::protocol::{Permute, ProcessSet, Protocol};
use quorate_checker::Claimed;
use quorate_checker::check::AnyModel;
use quorate_checker::quotient::{Comparable, Quotient};
use stateright::Model;

use super::actor_checks::ActorChecks;
use super::system_model::SystemModel;
use crate::model::{Application, System, SystemState};
use crate::processes::Action;
use crate::reductions::symmetry::{Permutable, orbits};

/// Wraps a system for the command line. `build` must return the same model on every call.
pub fn in_system<P: Protocol, A: Application<P>>(
    build: impl Fn() -> Claimed<System<P, A>> + 'static,
) -> Box<dyn AnyModel>
where
    System<P, A>: Model<State = SystemState<P, A>, Action = Action<P>> + Send + Sync + 'static,
    SystemState<P, A>: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
    Action<P>: Clone + Debug + PartialEq + Send + Sync,
{
    Box::new(SystemModel(Box::new(move || Box::new(build()))))
}

/// Like `in_system`, but the search visits only one state of each equivalence class.
pub fn in_quotient<P: Protocol, A: Application<P>>(
    build: impl Fn() -> Claimed<Quotient<System<P, A>>> + 'static,
) -> Box<dyn AnyModel>
where
    System<P, A>: Comparable<State = SystemState<P, A>, Action = Action<P>> + Send + Sync + 'static,
    SystemState<P, A>: Clone + Debug + Eq + Hash + Send + Sync + 'static,
    Action<P>: Clone + Debug + PartialEq + Send + Sync,
{
    Box::new(SystemModel(Box::new(move || Box::new(build()))))
}

/// Like `in_system`, with optional symmetry reduction. The search may swap two processes if they
/// belong to the same set in `interchangeable`.
pub fn in_system_or_orbits<P, A>(
    interchangeable: Option<Vec<ProcessSet>>,
    build: impl Fn() -> Claimed<System<P, A>> + 'static,
) -> Box<dyn AnyModel>
where
    P: Permutable,
    A: Application<P, View: Permute>,
    System<P, A>: Comparable<State = SystemState<P, A>, Action = Action<P>> + Send + Sync + 'static,
    SystemState<P, A>: Clone + Debug + Eq + Hash + Send + Sync + 'static,
    Action<P>: Clone + Debug + PartialEq + Send + Sync,
{
    match interchangeable {
        None => in_system(build),
        Some(interchangeable) => in_quotient(move || orbits(build(), interchangeable.clone())),
    }
}

/// Like [`in_system`], but runs the processes in an [`ActorSystem`](crate::ActorSystem).
pub fn in_actor_system<P, A>(
    build: impl Fn() -> Claimed<System<P, A>> + 'static,
) -> Box<dyn AnyModel>
where
    P: Protocol<State: Send + Sync, Durable: Sync> + Send + Sync + 'static,
    A: Application<P, View: Send + Sync> + Send + Sync + 'static,
{
    Box::new(ActorChecks(Rc::new(build)))
}
