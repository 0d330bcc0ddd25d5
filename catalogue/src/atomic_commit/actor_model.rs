//! Runs atomic commit protocols in Stateright's `ActorModel`.
//!
//! The crate `quorate-actors` supersedes this module, which remains for backward compatibility.

#![expect(deprecated, reason = "this module is deprecated too")]

use std::sync::Arc;

use quorate::atomic_commit::Output;
use quorate::protocol::{ProcessId, Protocol};
use quorate_checker::{Claimed, Property};
use stateright::actor::{ActorModel, ActorModelState, Network};

use super::application::{Clients, View};
use super::{
    ABORTS, AGREEMENT, AnyAtomicCommit, COMMITS, STABILITY, VALIDITY, aborts, agreement, commits,
    stability, validity,
};
use crate::actor::{ActorTimer, ProcessActor};
use crate::property;

/// A protocol's processes as actors. The `u16` is the number of participants.
pub type Actors<P> = ActorModel<ProcessActor<P>, u16>;
/// A state of the actor model.
pub type ActorsState<P> = ActorModelState<ProcessActor<P>>;

/// Builds the actor model and its properties. The environment is fixed: messages may be duplicated,
/// timers fire at any time, and requests arrive in any order. `is_atomic` says whether the protocol
/// is expected to be atomic in that environment.
pub fn actor_model<P>(protocol: &P, clients: &Clients, is_atomic: bool) -> Claimed<Actors<P>>
where
    P: AnyAtomicCommit + Clone + 'static,
{
    let processes = (0..).map(ProcessId).take(protocol.processes());
    let actors = processes.map(|me| ProcessActor {
        protocol: protocol.clone(),
        me,
        requests: clients.any_order(me),
        keeps: |output| !matches!(output, Output::Refused(..)),
        permits: Arc::new(|_, _, _| true),
    });
    let model = ActorModel::new(clients.participants, ())
        .actors(actors)
        .init_network(Network::new_unordered_duplicating([]));
    let properties: Vec<Property<Actors<P>>> = vec![
        Property {
            expected: is_atomic,
            ..property::always(AGREEMENT, |_, s| agreement(&view(s)))
        },
        property::always(STABILITY, |_, s| stability(&view(s))),
        property::always(VALIDITY, |model: &Actors<P>, s| {
            validity(&view(s), model.cfg)
        }),
        property::sometimes(COMMITS, |_, s| commits(&view(s))),
        property::sometimes(ABORTS, |_, s| aborts(&view(s))),
    ];
    property::claimed(model, properties, Vec::new())
}

/// Summarises the actors' outputs as a `View`. Requests are not counted, so `View::begins` is 0.
pub fn view<P>(state: &ActorsState<P>) -> View
where
    P: AnyAtomicCommit,
{
    let mut view = View::default();
    for (id, actor) in (0..).map(ProcessId).zip(&state.actor_states) {
        for output in &actor.outputs {
            view.told(id, output);
        }
    }
    view
}

/// The number of one-time requests that have not been made yet.
pub fn requests_left<P: Protocol>(state: &ActorsState<P>) -> usize {
    let timers = state.timers_set.iter().flat_map(|timers| timers.iter());
    timers
        .filter(|timer| matches!(timer, ActorTimer::RequestOnce(..)))
        .count()
}
