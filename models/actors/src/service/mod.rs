//! A replicated service as its clients see it, on Raft or Multi-Paxos (Ongaro's thesis, chapter 6).
//!
//! The servers replicate a state machine. The service is correct if the clients cannot tell it from
//! a single copy of that machine, so the machine is also the specification.
//!
//! ```text
//! client ── Propose(session, sequence, command) ─▶ leader: commits it, and applies it unless
//!        ◀─ Replied, or Ended after an eviction ──         the session has that sequence number
//!        ── Read(query) ─────────────────────────▶ leader: waits until a quorum confirms that it
//!        ◀─ Answered ─────────────────────────────         leads, and earlier entries are applied
//! ```
//!
//! Servers and clients are Stateright actors. The servers run the nodes' code with the nodes'
//! options. Stateright's `LinearizabilityTester` judges the clients' operations. A [`Scenario`]
//! bounds the runs, and lets an operator request snapshots, a transfer or a membership change.
//! `for_walks` combines all features without those bounds, for random walks.
//!
//! ```
//! use quorate::replicated_log::Register;
//! use quorate_actors::service::{self, Name, Scenario, Workload};
//!
//! // Any `StateMachine` can take the place of `Register`.
//! let workload = Workload::<Register>::new(vec![1, 2], vec![()]);
//! let mut scenario = Scenario::named(Name::Retries);
//! scenario.owners = vec![1];
//! service::on_raft(&scenario, &workload)?.assert_properties();
//! # Ok::<(), service::ScenarioError>(())
//! ```
//!
//! Read `check` first, and then `client.rs`, `server.rs`, `history.rs`, `safety.rs` and
//! `liveness.rs`. This directory uses only public items, so you can copy it into your own package.

use quorate::replicated_log::Index;
use quorate_actors::adapter::Code;
use quorate_checker::{Disks, ModelCheck, PartialSynchrony};
use stateright::actor::{Actor, ActorModel, LossyNetwork, Network};

mod audit;
mod batcher;
mod client;
mod clocks;
mod elections;
mod history;
mod liveness;
mod log_invariants;
mod logs;
mod machine;
#[doc(hidden)]
pub mod membership;
mod operator;
mod participant;
mod prefix;
mod quorums;
mod reads;
#[doc(hidden)]
pub mod rollbacks;
mod safety;
mod scenario;
mod server;
mod situations;
mod state;
mod stranger;
mod tickets;
mod versioned;
mod view;
mod walks;

pub use client::Workload;
pub use history::History;
pub use logs::{MultiPaxos, Raft};
pub use machine::Machine;
pub use participant::Participant;
pub use scenario::{Name, Scenario, ScenarioError};

// These are public for copies of the models, and may change in any release.
#[doc(hidden)]
pub use {
    log_invariants::LogInvariants,
    logs::Log,
    machine::{Replicated, Tagged},
    versioned::Versioned,
    view::View,
};

pub(crate) use state::{Message, State, Timer};
pub(crate) use walks::{OPERATIONS, draw, for_walks};

use batcher::Batcher;
use client::Client;
use history::Record;
use prefix::Prefix;
use server::Server;

/// The actors of a service on the log `L`, with their network and their history.
pub type Model<L, H = History<L>> = ActorModel<Participant<L>, (), H>;

/// A [`Model`] with its properties and bounds.
pub type Check<L, H = History<L>> = ModelCheck<PartialSynchrony<Participant<L>, (), H>>;

/// Builds the model of a scenario, with its properties. `code` may have a planted bug.
///
/// # Errors
///
/// If the scenario is invalid, or the workload lacks a kind of operation that a script needs.
pub(crate) fn check<L: LogInvariants>(
    scenario: &Scenario,
    workload: &Workload<L::Machine>,
    code: &Code<L, L::Rules>,
) -> Result<Check<L>, ScenarioError> {
    let (check, prefix) = with_invariants(scenario, workload, code)?;
    let check = match scenario.rolled_back {
        Some(_) => rollbacks::add_properties(check, scenario),
        None => situations::add_witnesses(check, scenario, prefix),
    };
    let check = add_bounds(add_disks(check.partial_synchrony(), scenario), scenario);
    let check = clocks::add_assumptions(check, scenario, code.rules);
    Ok(liveness::add_goals(check, scenario))
}

/// The model with its invariants, and the index at which all logs end initially.
fn with_invariants<L: LogInvariants, H: Record<L>>(
    scenario: &Scenario,
    workload: &Workload<L::Machine>,
    code: &Code<L, L::Rules>,
) -> Result<(ModelCheck<Model<L, H>>, Index), ScenarioError> {
    scenario.validate::<L>()?;
    let prefix = Prefix::run(scenario, workload, code.rules)?;
    let assertions = code.select(match scenario.rolled_back {
        Some(_) => rollbacks::assertions(),
        None => L::assertions(scenario),
    });
    let servers = Server::all(scenario, code, &assertions, &prefix);
    let clients = Client::all(scenario, workload, &prefix.sessions)?;
    let batcher = scenario.batches.then(|| Batcher::new(scenario));
    let mut in_flight = operator::requests(scenario);
    if scenario.stranger {
        in_flight.push(stranger::request(scenario, workload, &prefix.sessions)?);
    }
    if scenario.late_messages {
        in_flight.extend(prefix.late_messages(scenario));
    }
    let model = ActorModel::new((), H::new())
        .actors(servers.into_iter().map(Participant::Server))
        .actors(clients.into_iter().map(Participant::Client))
        .actors(batcher.map(Participant::Batcher))
        .init_network(Network::new_unordered_duplicating(in_flight))
        .lossy_network(LossyNetwork::Yes)
        .max_crashes(scenario.crashes_max())
        .record_msg_out(|(), history, sent| history.after_sending(sent))
        // Stateright calls this only if the receiver reacts, so the client has accepted it.
        .record_msg_in(|(), history, received| match received.msg {
            Message::Response(response) => history.with_response(response),
            _ => None,
        });

    let mut names: Vec<String> = model.actors.iter().map(Actor::name).collect();
    names.push("operator".to_owned());
    let mut check = ModelCheck::erased(model)
        .stop_early(true)
        .actor_names(names)
        .show_actors(state::facts)
        .describe_history(|history: &H| [L::conflicts(history.log()), history.describe()].concat());
    check = liveness::describe_goals(check, scenario);
    if scenario.rolled_back.is_none() {
        check = safety::add_invariants(check, scenario, prefix.last);
        check = reads::add_invariant(check, scenario);
        check = stranger::add_properties(check, scenario);
        check = L::add_invariants(check, scenario, code.rules);
    }
    check = safety::forbid_panics(check);
    Ok((assertions.add_to(check, H::observations), prefix.last))
}

/// Calls `check` with the nodes' Raft.
///
/// # Errors
///
/// See `check`.
pub fn on_raft<M: Machine>(
    scenario: &Scenario,
    workload: &Workload<M>,
) -> Result<Check<Raft<M>>, ScenarioError> {
    check(scenario, workload, &Code::default())
}

/// Calls `check` with the nodes' Multi-Paxos.
///
/// # Errors
///
/// See `check`.
pub fn on_multi_paxos<M: Machine>(
    scenario: &Scenario,
    workload: &Workload<M>,
) -> Result<Check<MultiPaxos<M>>, ScenarioError> {
    check(scenario, workload, &Code::default())
}

/// Gives each server a disk that can lose writes, if the scenario asks for that.
fn add_disks<L: Log, H: Record<L>>(check: Check<L, H>, scenario: &Scenario) -> Check<L, H> {
    let Some(lost) = scenario.lost_writes else {
        return check;
    };
    check.with_disks(Disks::new(
        lost.assumption(),
        move |actor: &Participant<L>, id, disk, saved, out| {
            actor.start_buffered(id, lost, disk, saved, out)
        },
        move |actor, disk, state, action, out| actor.on_buffered(lost, disk, state, action, out),
    ))
}

/// Bounds the timeouts before stabilisation. `Server::admits` bounds the requests.
fn add_bounds<L: Log>(check: Check<L>, scenario: &Scenario) -> Check<L> {
    let terms = scenario.terms(L::next_term);
    let mut check = check
        .bound(move |state| state.server().is_none_or(|it| terms.allow(&it)))
        // Until stabilisation, the network's duplicates stand for retries.
        .postpone("timed retries", |timer| {
            matches!(timer, Timer::Retry | Timer::LastRetry)
        });
    // After a rollback, a server is interested in old messages again.
    let rolled_back = scenario.rolled_back.map(scenario::server_id);
    check = check.spent(move |state, message| match state {
        State::Server(id, _) if Some(*id) == rolled_back => false,
        _ => state.ignores_forever(message),
    });
    if scenario.absent.is_some() && !scenario.has_absent_learner() {
        check = check.postpone("absent servers", |timer| *timer == Timer::Return);
    }
    if !scenario.early_heartbeats {
        check = check.postpone("heartbeats", |timer| {
            matches!(timer, Timer::Heartbeat | Timer::LateSilence)
        });
    }
    check
}
