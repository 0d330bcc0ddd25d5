//! Multi-Paxos: one ballot for all slots of a log (Lamport, *Paxos Made Simple*, §3).
//!
//! Each slot of the log is one instance of [Paxos](crate::paxos), and every server is a proposer,
//! an acceptor and a learner. Ballots are assigned to the servers round-robin. If a server hears
//! from no leader, it starts its next ballot. A single phase 1 covers all its uncommitted slots.
//! The server becomes leader once a majority has promised. In each slot, it adopts the reported
//! vote with the highest ballot.
//!
//! Each new command then needs only phase 2. A slot is chosen once a majority has voted for it in
//! one ballot. Unlike in Raft, any server can lead, because phase 1 brings it the entries that it
//! lacks.
//!
//! ```text
//! candidate ── Prepare(ballot, first slot) ────────────▶ acceptor
//!           ◀─ Promise(ballot, votes) or Rejected ──────
//! leader    ── Accept(ballot, slots, entries, commit) ─▶ acceptor
//!           ◀─ Accepted, Missing or Rejected ───────────
//! ```
//!
//! The handlers are in `src/multi_paxos/`: [`candidate.rs`], `leader.rs`, [`acceptor.rs`] and
//! [`learner.rs`]. The conditions that they test are methods of [`Rules`].
//!
//! In this model, the client sends its commands to different servers, so the commands compete for
//! the first slot. All models in this crate share the same [assumptions](crate#assumptions).
//!
//! [`candidate.rs`]: quorate::multi_paxos::candidate
//! [`acceptor.rs`]: quorate::multi_paxos::acceptor
//! [`learner.rs`]: quorate::multi_paxos::learner

use std::collections::BTreeSet;
use std::time::Duration;

use itertools::Itertools;
use quorate::multi_paxos::{self as paxos, Ballot, Output, Published, Role, Rules, Slot};
use quorate::protocol::ProcessId;
use quorate::replicated_log::{Entry, Limits, Proposal, Register, Request, StateMachine, Timer};
use quorate_actors::Check;
use quorate_actors::adapter::{Code, Message, MessageOf, Node, envelopes};
use quorate_actors::alarms::NO_ALARM;
use quorate_actors::assertions::{Assertions, WithObservations};
use quorate_actors::office::Office;
use quorate_actors::settings::{CLIENT_RETRY, MESSAGE_BYTES_MAX};
use quorate_checker::{Liveness, ModelCheck, Running};
use stateright::actor::{ActorModel, Envelope, LossyNetwork, Network};

#[doc(hidden)]
pub mod assertions;
mod batch;
mod explanations;
mod family;
mod hints;
mod instances;
#[doc(hidden)]
pub mod mutants;
mod parameters;
mod split;
#[doc(hidden)]
pub mod view;

pub use assertions::assertions;
use explanations::with_explanations;
pub use explanations::{disagreements, in_words};
pub use family::MultiPaxosFamily;
pub use hints::is_spent;
use hints::with_hints;
pub use parameters::Size;
pub use split::SecondBatch;

/// The protocol that the nodes run. Its state machine, `Register`, keeps every applied command.
pub type MultiPaxos = paxos::MultiPaxos<Register, &'static dyn Rules>;

type Server = paxos::State<Register>;
type Unphased = ModelCheck<ActorModel<Node<MultiPaxos>, (), History>>;
type Phased = Check<MultiPaxos, History>;

const SETTLES: &str = "all running servers commit one leader's log";
const APPLIES: &str = "all running servers apply a new command";
// With broken links, the goals concern only the servers that the leader reaches in both directions.
const KEEPS_OFFICE: &str = "a leader keeps its office";
const REACHED_APPLY: &str = "the servers that a leader reaches apply a new command";

/// Builds the actors, their network and their faults, without properties.
pub fn model(
    size: Size,
    code: Code<MultiPaxos, dyn Rules>,
) -> ActorModel<Node<MultiPaxos>, (), History> {
    let protocol = |limits| {
        let protocol = paxos::MultiPaxos::new(size.servers.into(), limits);
        let protocol = protocol.expect("there is a server").by_rules(code.rules);
        size.settings.apply_to_multi_paxos(protocol)
    };
    let requests = requests(size).into_iter();
    let admits = if size.one_batch {
        batch::admits
    } else {
        admits
    };
    let (nodes, history) = match size.split_batch {
        Some(second) => second.prefix(size, protocol),
        None => (
            Node::all(&protocol(limits(size)), admits, size.settings),
            History::default(),
        ),
    };
    let nodes = code.planted(nodes);
    let network = Network::new_unordered_duplicating(envelopes(&nodes, requests));
    ActorModel::new((), history)
        .actors(nodes)
        .init_network(network)
        .lossy_network(LossyNetwork::Yes)
        .max_crashes(minority(size).max(1))
        .record_msg_out(record)
}

fn limits(size: Size) -> Limits {
    // Make the flow-control window just large enough for the commands. If a bug leaks space in the
    // window, a later command then gets stuck, which the liveness check detects.
    Limits {
        in_flight_messages_max: size.commands.max(1).into(),
        message_bytes_max: MESSAGE_BYTES_MAX,
        // A leader that compacts its log keeps no entry for a lagging follower.
        tail_bytes_max: 0,
        ..Limits::default()
    }
}

/// The model with its properties and bounds.
pub fn check(size: Size, code: Code<MultiPaxos, dyn Rules>) -> Check<MultiPaxos, History> {
    let mut assertions = Assertions::new();
    // The search by rounds forgets most of the history between two rounds.
    if !size.rounds && !size.any_ballots {
        let extensions = size.settings.multi_paxos_extensions();
        assertions = code.select(self::assertions(size.servers, extensions, limits(size)));
    }
    let mut model = model(size, code).record_msg_in(record_request);
    assertions.attach(&mut model.actors);
    let servers = (0..size.servers.into()).map(ProcessId);
    let new_requests = servers.map(|server| (server, propose(new_command(size))));
    let new_requests = envelopes(&model.actors, new_requests);

    let check = safety(with_explanations(model, size), size);
    let check = assertions.add_to(check, History::observations);
    let check = check
        .partial_synchrony()
        .resolution(size.settings.resolution());
    let check = liveness(check, size, new_requests);
    with_hints(bounds(check, size), size)
}

/// What no run may violate, and the witnesses that the bounds allow the interesting runs.
fn safety(mut check: Unphased, size: Size) -> Unphased {
    let mut fitting = size.commands.min(size.slots.unwrap_or(u8::MAX));
    if size.one_batch && size.commands - fitting > 1 {
        // The batch is too long, so a log is full with the first command.
        fitting = 1;
    }
    let all_apply = match fitting < size.commands {
        true => "all servers apply a full log",
        false => "all servers apply all commands",
    };
    check = check
        .invariant("one value in each slot", |it| {
            it.history(|history| agreement(history))
        })
        .invariant("only proposed values", |it| it.history(validity))
        .invariant(NO_ALARM, |it| {
            it.each_actor(|server| server.alarm, |alarm, _| alarm.is_none())
        })
        .witness(all_apply, |it| {
            it.all_actors(move |own| own.applied.machine.0.len() == usize::from(fitting))
        });
    if size.ballots > 1 && size.servers > 1 && size.commands > 0 {
        check = check.witness("a new leader adopts a value", |it| {
            it.some_actor(has_adopted, |has, _| *has)
        });
    }
    split::add_witness(batch::add_witness(check, size), size)
}

/// What must happen after stabilisation, and by when. A client repeats `new_requests` from then on.
fn liveness(
    check: Phased,
    size: Size,
    new_requests: Vec<Envelope<MessageOf<MultiPaxos>>>,
) -> Phased {
    let [settles, applies] = goals(size);
    let servers = usize::from(size.servers);
    check
        .liveness(
            Liveness::eventually_always(settles, move |running| is_settled(size, running))
                .within_without_delays(deadline(size))
                .tolerating(minority(size), 0..servers),
        )
        .liveness(
            Liveness::eventually_always(applies, move |running| has_applied(size, running))
                .with_client(CLIENT_RETRY, new_requests)
                .within_without_delays(
                    deadline(size) + CLIENT_RETRY + size.settings.timeouts().heartbeat,
                )
                .tolerating(minority(size), 0..servers),
        )
}

/// Which runs the check covers.
fn bounds(mut check: Phased, size: Size) -> Phased {
    check = check.bound(move |server| {
        size.any_ballots || target_ballot(server, size) <= size.ballots.into()
    });
    if size.split_batch.is_some() {
        // Only the last ballot follows the one that splits the batch.
        check = check
            .bound(move |server| !(4..size.ballots.into()).contains(&target_ballot(server, size)));
    }
    if size.servers >= 5 {
        // Assume FIFO links after stabilisation. Otherwise there are too many delivery orders.
        check = check.ordered_links();
    }
    if size.early_safety || size.servers >= 5 || size.slots.is_some() {
        check = check.safety_only_before_stabilisation();
    }
    if !size.early_timers {
        // Heartbeats before stabilisation would multiply the number of states.
        check = check.postpone("heartbeats", |timer| {
            matches!(timer, Timer::Heartbeat | Timer::Silence)
        });
    }
    if let Some(most) = size.slots {
        check = check.bound(move |server| server.log.last() <= most.into());
        if !size.rounds && !size.any_ballots {
            // A full log disables deliveries, which liveness depends on.
            check = check.skip(goals(size));
        }
    }
    size.faults.add_to(check)
}

// The client and the history

/// The entries that servers have reported as chosen, with their slots. A crash does not erase them.
pub type History = WithObservations<Chosen<u8>>;

type Chosen<C> = BTreeSet<(Slot, Entry<C>)>;

fn record(_: &(), history: &History, sent: Envelope<&MessageOf<MultiPaxos>>) -> Option<History> {
    match sent.msg {
        Message::Output(output) => Some(history.with_history(with_chosen(history, output)?)),
        Message::Observation(observation) => Some(history.with_observation(*observation)),
        _ => None,
    }
}

/// Adds the entries that `output` reports as chosen. Returns `None` for any other output.
pub fn with_chosen<M: StateMachine>(
    history: &Chosen<M::Command>,
    output: &Output<M>,
) -> Option<Chosen<M::Command>> {
    let Output::Chosen { first, entries } = output else {
        return None;
    };
    let chosen = (*first..).zip(entries.batches().flat_map(|batch| batch.to_vec()));
    Some(history.iter().cloned().chain(chosen).collect())
}

/// The history records submitted commands under this dummy slot. Real slots start at 1.
const SUBMITTED: Slot = 0;

fn record_request(
    _: &(),
    history: &History,
    taken: Envelope<&MessageOf<MultiPaxos>>,
) -> Option<History> {
    let Message::Request(Request::Propose(proposals)) = taken.msg else {
        return None;
    };
    let mut next = history.clone();
    for proposal in proposals {
        if let Proposal::Command { origin, command } = *proposal {
            next.insert((SUBMITTED, Entry::Command { origin, command }));
        }
    }
    Some(next)
}

/// The client's requests. They go to the servers that own a ballot, in turn.
fn requests(size: Size) -> Vec<(ProcessId, Request<Register>)> {
    let mut requests = Vec::from_iter((1..=size.commands).map(propose));
    if size.one_batch && size.commands > 1 {
        requests = vec![propose(1), batch::request(size)];
    } else if size.split_batch.is_some() {
        requests.clear();
    }
    let owners = (0..size.servers.min(size.ballots).into()).map(ProcessId);
    owners.cycle().zip(requests).collect()
}

/// The model passes a command only to a leader whose log lacks it. This keeps the logs finite.
fn admits(server: &Server, request: &Request<Register>) -> bool {
    let is_logged = (server.log.votes()).any(
        |(_, _, it)| matches!(it, Entry::Command { command, .. } if *request == propose(*command)),
    );
    !matches!(request, Request::Propose(_)) || leads(server) && !is_logged
}

fn propose(command: u8) -> Request<Register> {
    let origin = None;
    Request::Propose(vec![Proposal::Command { origin, command }])
}

fn minority(size: Size) -> usize {
    usize::from(size.servers - 1) / 2
}

fn leads(server: &Server) -> bool {
    matches!(server.role, Role::Leader(_))
}

/// Returns the ballot of `server` that is compared with the `--ballots` bound.
///
/// The checker disables any step that would exceed the bound. Disabling a timeout is harmless, but
/// disabling a delivery makes it impossible to check liveness.
///
/// With Pre-Vote, a timeout only makes the server a pre-candidate. The server enters its next
/// ballot later, when a pre-vote is delivered. To make the bound disable the timeout instead of
/// that delivery, this function treats a new pre-candidate as already being in its next ballot.
fn target_ballot(server: &Server, size: Size) -> Ballot {
    match server.role {
        // A new pre-candidate has only its own pre-vote, so `own` is this server's id.
        Role::PreCandidate(votes) if let Ok(own) = votes.iter().exactly_one() => {
            Published.ballot(server.promised, own, size.servers.into())
        }
        _ => server.promised,
    }
}

// Safety (§2.1)

fn chosen<C>(history: &Chosen<C>) -> impl Iterator<Item = &(Slot, Entry<C>)> {
    history.iter().filter(|(slot, _)| *slot != SUBMITTED)
}

/// No two servers ever report different values for one slot.
pub fn agreement<C>(history: &Chosen<C>) -> bool {
    chosen(history)
        .map(|(slot, _)| slot)
        .is_sorted_by(|slot, next| slot < next)
}

/// Each chosen value is a command that some leader has taken from the client.
fn validity(history: &History) -> bool {
    chosen(history).all(|(_, entry)| history.contains(&(SUBMITTED, entry.clone())))
}

/// Whether `server` is a leader with uncommitted slots that it recovered in phase 1.
fn has_adopted(server: &Server) -> bool {
    matches!(&server.role, Role::Leader(own) if own.recovered > server.commit)
}

// Liveness

/// The names of the two liveness properties.
fn goals(size: Size) -> [&'static str; 2] {
    match size.faults.broken_links {
        None => [SETTLES, APPLIES],
        Some(_) => [KEEPS_OFFICE, REACHED_APPLY],
    }
}

/// The command that the client proposes after stabilisation.
fn new_command(size: Size) -> u8 {
    match size.split_batch {
        Some(_) => u8::MAX,
        None => size.commands.wrapping_add(1),
    }
}

/// The time within which the servers must agree on a log after the network stabilises. It allows
/// for one rejected ballot, one successful ballot, and a heartbeat that spreads the commit index.
///
/// With CheckQuorum, an old leader first takes four election timeouts to step down. With
/// `--deployed`, the election timeout also doubles after each failed ballot.
fn deadline(size: Size) -> Duration {
    let mut ballots = 2 * size.settings.election_max();
    if size.settings.deployed {
        ballots *= 1 << size.ballots.min(4);
    }
    size.settings.stepping_down() + ballots + size.settings.timeouts().heartbeat
}

fn office(size: Size) -> Office<Server> {
    Office::new(size.servers, size.faults.broken_links, leads, |it| {
        it.promised
    })
}

/// True if the servers that a leader reaches have promised its ballot and committed its whole log.
/// A new leader needs a promise from one of them, so this stays true only if the leader keeps its
/// office. An empty log is acceptable, because the network may have lost all the client's requests.
fn is_settled(size: Size, running: &Running<'_, Node<MultiPaxos>>) -> bool {
    office(size).holder(running).is_some_and(|holder| {
        let mut reached = holder.reached.iter();
        reached.all(|(_, server)| is_level(holder.leader, server))
    })
}

fn is_level(leader: &Server, server: &Server) -> bool {
    (server.promised, server.commit) == (leader.promised, leader.log.last())
}

fn has_applied(size: Size, running: &Running<'_, Node<MultiPaxos>>) -> bool {
    let has_it = |server: &Server| server.applied.machine.0.contains(&new_command(size));
    if size.faults.broken_links.is_none() {
        return running.iter().all(|(_, it)| has_it(it));
    }
    let holder = office(size).holder(running);
    holder.is_some_and(|holder| holder.reached.iter().all(|(_, it)| has_it(it)))
}
