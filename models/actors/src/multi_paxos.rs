//! Multi-Paxos: one ballot for all slots of a log (Lamport, *Paxos Made Simple*, §3).
//!
//! Every server is a proposer, an acceptor and a learner, and the servers own the ballots in turn. The
//! client gives its commands to the ballots' owners in turn, so that they compete for the first slot.
//! There are no snapshots, reads or sessions: `cargo models` checks those.
//!
//! **Until the system stabilises**, the network loses, duplicates and reorders messages, any server
//! may restart any number of times, and election timers fire at any moment. Heartbeats wait, unless
//! `--early-timers` is given. Safety is checked in these runs, up to a bound on ballots.
//!
//! **From then on**, nothing fails, ballots have no bound, and each message is delivered once. A timer
//! fires only while no message is in flight, and an election timer only if no leader would restart
//! it. Liveness is checked in these runs, also if a minority of the servers stays down.

use std::collections::BTreeSet;
use std::sync::Arc;

use clap::Args;
use itertools::Itertools;
use quorate::multi_paxos::{self as paxos, Output, Role, Rules, Slot};
use quorate::protocol::ProcessId;
use quorate::replicated_log::{Entry, Limits, Proposal, Register, Request, Timer};
use quorate_checker::{Liveness, Running};
use serde::Serialize;
use stateright::actor::{ActorModel, Envelope, Id, LossyNetwork};

use crate::Check;
use crate::adapter::{Code, Message, MessageOf, Node, names, network};

/// The protocol that the nodes run. `Register` keeps every command that it has applied.
pub type MultiPaxos = paxos::MultiPaxos<Register, &'static dyn Rules>;

type Server = paxos::State<Register>;

/// The size of the model.
#[derive(Args, Clone, Copy, Debug, Serialize)]
#[non_exhaustive]
pub struct Size {
    /// Servers
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=9))]
    pub servers: u8,
    /// Ballots before stabilisation, which the servers own in turn
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u8).range(1..))]
    pub ballots: u8,
    /// Different commands of the client
    #[arg(long, default_value_t = 2)]
    pub commands: u8,
    /// Let leaders also send heartbeats before stabilisation
    #[arg(long)]
    pub early_timers: bool,
}

/// The entries that servers have reported as chosen, with their slots. A crash does not erase them.
pub type History = BTreeSet<(Slot, Entry<u8>)>;

fn record(_: &(), history: &History, sent: Envelope<&MessageOf<MultiPaxos>>) -> Option<History> {
    let Message::Output(Output::Chosen { first, entries }) = sent.msg else {
        return None;
    };
    let chosen = (*first..).zip(entries.batches().flat_map(|batch| batch.to_vec()));
    Some(history.iter().cloned().chain(chosen).collect())
}

/// The model passes a command only to a leader whose log lacks it. This keeps the logs finite.
fn admits(server: &Server, request: &Request<Register>) -> bool {
    let is_logged = (server.log.votes()).any(
        |(_, _, it)| matches!(it, Entry::Command { command, .. } if *request == propose(*command)),
    );
    leads(server) && matches!(request, Request::Propose(_)) && !is_logged
}

fn propose(command: u8) -> Request<Register> {
    let origin = None;
    Request::Propose(vec![Proposal::Command { origin, command }])
}

/// The actors in their environment.
pub fn model(
    size: Size,
    code: Code<MultiPaxos, dyn Rules>,
) -> ActorModel<Node<MultiPaxos>, (), History> {
    let protocol = paxos::MultiPaxos::new(size.servers.into(), Limits::default());
    let protocol = protocol.expect("there is a server").by_rules(code.rules);
    let owners = (0..size.servers.min(size.ballots).into()).map(ProcessId);
    let requests = owners.cycle().zip((1..=size.commands).map(propose));
    ActorModel::new((), History::default())
        .actors(Node::all(&protocol, admits, code.tamper))
        .init_network(network(&protocol, requests))
        .lossy_network(LossyNetwork::Yes)
        // For safety, a process that is down equals a slow one, so this limit excludes nothing.
        .max_crashes(minority(size).max(1))
        .record_msg_out(record)
}

/// The model with its properties and bounds.
pub fn check(size: Size, code: Code<MultiPaxos, dyn Rules>) -> Check<MultiPaxos, History> {
    let model = model(size, code);
    let (names, servers) = (names(&model.actors), model.actors.len());

    let mut check = quorate_checker::actors(model)
        .actor_names(names)
        .always("one value in each slot", |_, chosen| {
            chosen.iter().map(|(slot, _)| slot).all_unique()
        })
        .always("only proposed values", move |_, chosen| {
            let is_proposed = |command| (1..=size.commands).contains(command);
            (chosen.iter())
                .all(|(_, it)| matches!(it, Entry::Command { command, .. } if is_proposed(command)))
        })
        // Witnesses show that the bounds leave room for the interesting runs.
        .sometimes("all servers apply all commands", move |servers, _| {
            (servers.iter()).all(|it| it.applied.machine.0.len() == usize::from(size.commands))
        });
    if size.ballots > 1 && servers > 1 && size.commands > 0 {
        check = check.sometimes("a new leader adopts a value", has_adopted);
    }

    let check = check
        .partial_synchrony()
        .bound(move |server| server.promised <= size.ballots.into())
        .spent(is_spent)
        .due(is_due)
        .liveness(
            Liveness::eventually_always("all running servers commit one leader's log", is_settled)
                .tolerating(minority(size), 0..servers),
        );
    match size.early_timers {
        true => check,
        // Early heartbeats multiply the states.
        false => check.postpone("heartbeats", |timer| *timer == Timer::Heartbeat),
    }
}

fn minority(size: Size) -> usize {
    usize::from(size.servers - 1) / 2
}

fn leads(server: &Server) -> bool {
    matches!(server.role, Role::Leader(_))
}

fn has_adopted(servers: &[Arc<Server>], _: &History) -> bool {
    (servers.iter()).any(|it| matches!(&it.role, Role::Leader(own) if own.recovered > it.commit))
}

/// The responses that a server ignores from now on, so that the search can forget them. The checker
/// verifies this by delivering them to every later state of the server.
fn is_spent(server: &Server, message: &MessageOf<MultiPaxos>) -> bool {
    use paxos::Message::{Accepted, Missing, Promise, Rejected};
    let is_over = |ballot, waits: bool| (ballot, waits) < (server.promised, true);
    match *message {
        Message::Peer(Promise { ballot, .. }) => {
            is_over(ballot, matches!(server.role, Role::Candidate(_)))
        }
        Message::Peer(Accepted { ballot, .. } | Missing { ballot, .. }) => {
            is_over(ballot, leads(server))
        }
        Message::Peer(Rejected { ballot }) => is_over(ballot, false),
        _ => false,
    }
}

// Liveness

/// After stabilisation, a leader's heartbeats arrive before any election timeout.
fn is_due(running: &Running<'_, Node<MultiPaxos>>, id: Id, timer: &Timer) -> bool {
    let own = running.iter().find(|it| it.0 == id).map(|it| it.1.promised);
    let leaders = running.iter().filter(|(_, it)| leads(it));
    *timer == Timer::Heartbeat || leaders.map(|(_, it)| it.promised).max() < own
}

/// There is a leader. Every running server has promised its ballot, and has committed its whole log.
/// That log need not have a command, because the network may lose every request.
fn is_settled(running: &Running<'_, Node<MultiPaxos>>) -> bool {
    let Some((_, leader)) = running.iter().find(|(_, it)| leads(it)) else {
        return false;
    };
    (running.iter()).all(|(_, it)| (it.promised, it.commit) == (leader.promised, leader.log.last()))
}
