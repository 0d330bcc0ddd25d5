//! Runs Raft in Stateright's `ActorModel`.
//!
//! The crate `quorate-actors` supersedes this module, which remains for backward compatibility.

#![expect(deprecated, reason = "this module is deprecated too")]

use std::collections::BTreeMap;
use std::sync::Arc;

use quorate::protocol::ProcessId;
use quorate::raft::{Output, Proposal, Published, Raft, Register, Request};
use quorate_checker::{Claimed, Property};
use stateright::actor::{ActorModel, ActorModelState, Network};

use super::application::{Clients, View};
use super::parameters::Parameters;
use super::properties::{COMMITS, ELECTION_SAFETY, LEADS, STATE_MACHINE_SAFETY};
use super::{clients, protocol};
use crate::actor::{ActorTimer, ProcessActor};
use crate::property;
use crate::system::Application;

/// An `ActorModel` with one actor per Raft server. Its `cfg` field holds the `Clients`.
pub type Actors = ActorModel<ProcessActor<Raft<Register>>, Clients>;
/// A state of the actor model.
pub type ActorsState = ActorModelState<ProcessActor<Raft<Register>>>;

/// Builds the actor model and its properties. In this model, the network may always duplicate
/// messages, timers may fire at any time, and requests arrive in any order.
pub fn actor_model(parameters: &Parameters) -> Claimed<Actors> {
    let clients = clients(parameters);
    let protocol = protocol(parameters, Published);
    let actors = (0..parameters.servers).map(ProcessId).map(|me| {
        let above = clients.clone();
        let request = clients.any_order(me);
        ProcessActor {
            protocol: protocol.clone(),
            me,
            requests: request
                .map(|request| (request, Some(1)))
                .into_iter()
                .collect(),
            keeps: |output| matches!(output, Output::Leads { .. } | Output::Committed { .. }),
            permits: Arc::new(move |server, knows, timer| {
                Application::<Raft<Register>>::permits(&above, server, knows, timer)
            }),
        }
    });
    let model = ActorModel::new(clients.clone(), ())
        .actors(actors)
        .init_network(Network::new_unordered_duplicating([]));
    let mut properties: Vec<Property<Actors>> = vec![
        property::always(ELECTION_SAFETY, |model: &Actors, state| {
            view(&model.cfg, state).has_one_leader_a_term()
        }),
        property::always(STATE_MACHINE_SAFETY, |model: &Actors, state| {
            view(&model.cfg, state).has_one_entry_an_index()
        }),
        property::sometimes(LEADS, |model: &Actors, state| {
            !view(&model.cfg, state).leaders.is_empty()
        }),
    ];
    if parameters.commands > 0 {
        properties.push(property::sometimes(COMMITS, |_, state: &ActorsState| {
            let mut applied = state
                .actor_states
                .iter()
                .map(|actor| &actor.process.applied);
            applied.any(|applied| !applied.machine.0.is_empty())
        }));
    }
    property::claimed(model, properties, Vec::new())
}

/// Collects the leaders and the committed log entries that the actors have output. To get the
/// submitted proposals, call [`proposed`].
pub fn view(clients: &Clients, state: &ActorsState) -> View {
    let mut view = View::default();
    for (server, actor) in (0..).map(ProcessId).zip(&state.actor_states) {
        for output in &actor.outputs {
            view.told(clients, server, output);
        }
    }
    view
}

/// Maps each proposal submitted so far to its number of submissions, like `View::proposed`. The
/// number is always 1 here.
pub fn proposed(clients: &Clients, state: &ActorsState) -> BTreeMap<Proposal<u8>, u8> {
    let timers = state.timers_set.iter().flat_map(|timers| timers.iter());
    let left: Vec<&Request<Register>> = timers
        .filter_map(|timer| match timer {
            ActorTimer::RequestOnce(request, _) => Some(request),
            ActorTimer::Timer(_) | ActorTimer::Request(_) => None,
        })
        .collect();
    let all = (0..clients.servers).filter_map(|server| clients.any_order(ProcessId(server)));
    let made = all.filter(|request| !left.contains(&request));
    let entries = made.flat_map(|request| match request {
        Request::Propose(entries) => entries,
        _ => Vec::new(),
    });
    entries.map(|entry| (entry, 1)).collect()
}
