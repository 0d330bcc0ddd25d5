//! Runs Paxos in Stateright's `ActorModel`.
//!
//! The crate `quorate-actors` supersedes this module, which remains for backward compatibility.

#![expect(deprecated, reason = "this module is deprecated too")]

use std::sync::Arc;

use quorate::paxos::{Output, Paxos, Published};
use quorate::protocol::ProcessId;
use quorate_checker::{Claimed, Property};
use stateright::actor::{ActorModel, ActorModelState, Network};

use super::application::{Clients, Value, View};
use super::parameters::Parameters;
use super::properties::{AGREEMENT, LEARNED, VALIDITY};
use super::{clients, protocol};
use crate::actor::ProcessActor;
use crate::property;
use crate::system::Application;

/// An `ActorModel` with one actor per Paxos process. Its `cfg` field holds the `Clients`.
pub type Actors = ActorModel<ProcessActor<Paxos<Value>>, Clients>;
/// A state of the actor model.
pub type ActorsState = ActorModelState<ProcessActor<Paxos<Value>>>;

/// Builds the actor model and its properties. The network reorders and duplicates messages, timers
/// fire at any time, and requests arrive in any order. There are no other faults.
pub fn actor_model(parameters: &Parameters) -> Claimed<Actors> {
    let clients = clients(parameters);
    let protocol = protocol(parameters, Published);
    let processes = parameters.proposers + parameters.acceptors + parameters.learners;
    let actors = (0..processes).map(ProcessId).map(|me| {
        let above = clients.clone();
        ProcessActor {
            protocol: protocol.clone(),
            me,
            requests: match me.0 < clients.proposers {
                true => clients.any_order(me),
                false => Vec::new(),
            },
            keeps: |output| !matches!(output, Output::Refused(_)),
            permits: Arc::new(move |process, knows, timer| {
                Application::<Paxos<Value>>::permits(&above, process, knows, timer)
            }),
        }
    });
    let model = ActorModel::new(clients.clone(), ())
        .actors(actors)
        .init_network(Network::new_unordered_duplicating([]));
    let properties: Vec<Property<Actors>> = vec![
        property::always(AGREEMENT, |_, state| view(state).values().len() <= 1),
        property::always(VALIDITY, |model: &Actors, state| {
            let proposed = |value: &Value| (1..=model.cfg.proposers).contains(&u16::from(*value));
            view(state).values().iter().all(proposed)
        }),
        property::sometimes(LEARNED, |_, state| !view(state).chosen.is_empty()),
    ];
    property::claimed(model, properties, Vec::new())
}

/// Returns what the clients have observed in `state`, by replaying every actor's outputs.
pub fn view(state: &ActorsState) -> View {
    let mut view = View::default();
    for (process, actor) in (0..).map(ProcessId).zip(&state.actor_states) {
        for output in &actor.outputs {
            view.told(process, output);
        }
    }
    view
}
