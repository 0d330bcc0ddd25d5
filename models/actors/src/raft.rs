//! Raft's election and log replication (Ongaro and Ousterhout, 2014).
//!
//! Time is divided into *terms*, each with at most one leader. A server that hears from no leader
//! begins the next term, and asks for votes. Each server has one vote in a term, and gives it only
//! to a candidate whose log is at least as up to date as its own. A majority of the votes makes a
//! leader.
//!
//! The leader appends each command to its log, and sends it to the followers. A follower accepts
//! entries only if its log matches at the preceding entry, and deletes any that conflict. The
//! leader commits an entry of its own term once a majority has it, and that also commits all
//! earlier entries. Any two majorities overlap, so every later leader has every committed entry.
//!
//! ```text
//! candidate ── RequestVote(term, last entry) ─────────────────▶ voter
//!           ◀─ Vote(term, granted) ────────────────────────────
//! leader    ── AppendEntries(term, previous, entries, commit) ▶ follower
//!           ◀─ Appended(term, matched) or NotAppended ─────────
//! ```
//!
//! The handlers are in `src/raft/`: [`election.rs`], [`replication.rs`] and [`commitment.rs`]. Each
//! of their decisions is one of the [`Rules`].
//!
//! In this model, any server may start an election, and the client sends each command to every
//! server. The [assumptions](crate#assumptions) are the same for every model in this crate.
//!
//! [`election.rs`]: quorate::raft::election
//! [`replication.rs`]: quorate::raft::replication
//! [`commitment.rs`]: quorate::raft::commitment

use std::collections::BTreeMap;
use std::time::Duration;

use itertools::iproduct;
use quorate::protocol::ProcessId;
use quorate::raft::{
    self, Entry, Index, Limits, Log, Output, Proposal, Register, Request, Role, Rules,
    StateMachine, Term, Timer,
};
use quorate_actors::Check;
use quorate_actors::adapter::{Code, Message, MessageOf, Node, envelopes};
use quorate_actors::alarms::NO_ALARM;
use quorate_actors::assertions::{Assertions, Observations};
use quorate_actors::office::Office;
use quorate_actors::settings::{CLIENT_RETRY, MESSAGE_BYTES_MAX};
use quorate_checker::{Liveness, ModelCheck, PerRound, Running};
use stateright::actor::{ActorModel, Envelope, Id, LossyNetwork, Network};

pub mod assertions;
mod explanations;
mod family;
mod hints;
mod instances;
#[doc(hidden)]
pub mod mutants;
mod parameters;
#[doc(hidden)]
pub mod view;

pub use assertions::assertions;
use explanations::with_explanations;
pub use explanations::{INCOMPLETE_LEADER, MISMATCHED_LOGS, lost_entries};
pub use family::RaftFamily;
pub use hints::is_spent;
use hints::with_hints;
pub use parameters::Size;

/// The protocol that the nodes run. Its state machine, `Register`, records every applied command.
pub type Raft = raft::Raft<Register, &'static dyn Rules>;

type Server<M = Register> = raft::State<M>;
type Unphased = ModelCheck<ActorModel<Node<Raft>, (), History>>;
type Phased = Check<Raft, History>;

const SETTLES: &str = "all running servers commit one leader's log";
const APPLIES: &str = "all running servers apply a new command";
// With broken links, the goals concern only the servers that the leader reaches in both directions.
const KEEPS_OFFICE: &str = "a leader keeps its office";
const REACHED_APPLY: &str = "the servers that a leader reaches apply a new command";

/// Builds the actors, their network and their faults, without properties.
pub fn model(size: Size, code: Code<Raft, dyn Rules>) -> ActorModel<Node<Raft>, (), History> {
    let protocol = Raft::with_rules(size.servers.into(), limits(size), code.rules);
    let protocol = size
        .settings
        .apply_to_raft(protocol.expect("there is a server"));
    let requests = iproduct!(0..size.servers, 1..=size.commands)
        .map(|(server, command)| (ProcessId(server.into()), propose(command)));
    let nodes = code.planted(Node::all(&protocol, admits, size.settings));
    let network = Network::new_unordered_duplicating(envelopes(&nodes, requests));
    ActorModel::new((), History::default())
        .actors(nodes)
        .init_network(network)
        .lossy_network(LossyNetwork::Yes)
        .max_crashes(minority(size).max(1))
        .record_msg_out(record)
}

fn limits(size: Size) -> Limits {
    let mut limits = Limits {
        // Allow a leader only as many unacknowledged messages as it needs. If a bug leaks a slot of
        // this flow-control window, the leader then stalls, and the liveness check detects the bug.
        in_flight_messages_max: size.commands.max(1).into(),
        message_bytes_max: MESSAGE_BYTES_MAX,
        // A leader that compacts its log keeps no entry for a lagging follower.
        tail_bytes_max: 0,
        ..Limits::default()
    };
    if size.single_entries {
        limits.message_bytes_max = 1;
    }
    if size.stored_commits {
        limits.unmarked_max = 1;
    }
    limits
}

/// The model with its properties and bounds.
pub fn check(size: Size, code: Code<Raft, dyn Rules>) -> Check<Raft, History> {
    let servers = (0..size.servers.into()).map(ProcessId);
    let mut assertions = Assertions::new();
    // The search by rounds forgets most of the history between two rounds.
    if !size.rounds && !size.any_terms {
        let (voters, extensions) = (servers.clone().collect(), size.settings.raft_extensions());
        assertions = code.select(self::assertions(voters, extensions, limits(size)));
    }
    let mut model = model(size, code);
    assertions.attach(&mut model.actors);
    let new_requests = servers.map(|server| (server, propose(new_command(size))));
    let new_requests = envelopes(&model.actors, new_requests);

    let check = safety(with_explanations(model, size), size);
    let check = assertions.add_to(check, |history| &history.observations);
    let check = check
        .partial_synchrony()
        .resolution(size.settings.resolution());
    let check = liveness(check, size, new_requests);
    with_hints(bounds(check, size), size)
}

/// What no run may violate, and the witnesses that the bounds allow the interesting runs.
fn safety(mut check: Unphased, size: Size) -> Unphased {
    // A log holds its leader's no-op before any command.
    let fitting = size.commands.min(size.entries.map_or(u8::MAX, |it| it - 1));
    let all_apply = match fitting < size.commands {
        true => "all servers apply a full log",
        false => "all servers apply all commands",
    };
    check = check
        .invariant("Election Safety", |it| {
            it.each_round(History::leaders, election_safety)
        })
        .every_change("Leader Append-Only", leader_append_only)
        .invariant("Log Matching", |it| it.each_pair(log, log_matching))
        .invariant("Leader Completeness", |it| {
            it.each_actor(leader, leader_completeness)
        })
        .invariant("State Machine Safety", |it| {
            it.history(commits_agree).each_pair(applied, machines_agree)
        })
        .invariant(NO_ALARM, |it| {
            it.each_actor(|server| server.alarm, |alarm, _| alarm.is_none())
        })
        .witness(all_apply, |it| {
            it.all_actors(move |own| own.commit > 0 && applied(own).0.len() == usize::from(fitting))
        });
    if size.terms == 1 && !size.any_terms {
        check = check.trivial_before_stabilisation("Leader Completeness");
    }
    if size.terms > 1 && size.servers > 2 {
        check = check.witness("a log conflicts with a committed entry", |it| {
            it.some_actor(log, has_conflict)
        });
    }
    check
}

/// What must happen after stabilisation, and by when. A client repeats `new_requests` from then on.
fn liveness(check: Phased, size: Size, new_requests: Vec<Envelope<MessageOf<Raft>>>) -> Phased {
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
    check = check.bound(move |server| size.any_terms || target_term(server) <= size.terms.into());
    if size.servers >= 5 {
        // With this many servers, the search cannot try every order of message delivery, so assume
        // FIFO links after stabilisation.
        check = check.ordered_links();
    }
    if size.early_safety || size.servers >= 5 || size.entries.is_some() {
        check = check.safety_only_before_stabilisation();
    }
    if !size.early_timers {
        // Heartbeats before stabilisation would multiply the number of states.
        check = check.postpone("heartbeats", |timer| {
            matches!(timer, Timer::Heartbeat | Timer::Silence)
        });
    }
    if let Some(most) = size.entries {
        check = check.bound(move |server| server.log.last().index <= most.into());
        if !size.rounds && !size.any_terms {
            // A full log disables deliveries, which liveness depends on.
            check = check.skip(goals(size));
        }
    }
    size.faults.add_to(check)
}

// The client and the history

/// What the servers have reported to the client. A crash does not erase it.
#[derive(Clone, Default, Hash, PartialEq)]
pub struct History {
    leaders: PerRound<Id>,
    /// Maps each committed entry's (index, term) to the lowest term in which a server committed it.
    committed: BTreeMap<(Index, Term), Term>,
    observations: Observations,
}

fn record(_: &(), history: &History, envelope: Envelope<&MessageOf<Raft>>) -> Option<History> {
    match envelope.msg {
        Message::Output(output) => history.after(envelope.src, output),
        Message::Observation(observation) => {
            let mut next = history.clone();
            next.observations.insert(*observation);
            Some(next)
        }
        _ => None,
    }
}

impl History {
    /// The leaders of each term.
    pub fn leaders(&self) -> &PerRound<Id> {
        &self.leaders
    }

    /// For the index and term of each committed entry, the lowest term that committed it.
    pub fn committed(&self) -> &BTreeMap<(Index, Term), Term> {
        &self.committed
    }

    /// Forgets all elections.
    pub fn forget_leaders(&mut self) {
        self.leaders = PerRound::default();
    }

    /// Forgets all but the last `count` committed entries.
    pub fn keep_commits(&mut self, count: usize) {
        while self.committed.len() > count {
            self.committed.pop_first();
        }
    }

    /// The history after a server's output, or `None` if that is neither an election nor a commit.
    pub fn after<M: StateMachine>(&self, server: Id, output: &Output<M>) -> Option<Self> {
        let mut next = self.clone();
        match *output {
            Output::Leads { term } => next.leaders.insert(term, server),
            Output::Committed {
                by,
                term,
                first,
                last,
            } => {
                // A server in term `by` has committed the log entries `first..=last`, which were
                // created in `term`.
                for index in first..=last {
                    let earliest = next.committed.entry((index, term)).or_insert(by);
                    *earliest = by.min(*earliest);
                }
            }
            _ => return None,
        }
        Some(next)
    }
}

/// Accepts a command only if `server` leads and has not logged it yet. This keeps the logs finite.
fn admits(server: &Server, request: &Request<Register>) -> bool {
    let mut entries = server.log.entries().map(|(_, entry)| entry);
    let is_logged = entries
        .any(|it| matches!(it, Entry::Command { command, .. } if *request == propose(*command)));
    !matches!(request, Request::Propose(_)) || leads(server) && !is_logged
}

fn propose(command: u8) -> Request<Register> {
    let origin = None;
    Request::Propose(vec![Proposal::Command { origin, command }])
}

fn minority(size: Size) -> usize {
    usize::from(size.servers - 1) / 2
}

fn leads<M: StateMachine>(server: &Server<M>) -> bool {
    matches!(server.role, Role::Leader(_))
}

/// The term that `--terms` limits. The model disables any step that would exceed the limit.
///
/// A pre-candidate counts as being in its next term already. The limit thus disables the timeout
/// that starts a pre-vote. Otherwise it would disable the delivery of the deciding pre-vote, and
/// liveness cannot be checked if a message is undeliverable.
fn target_term(server: &Server) -> Term {
    match server.role {
        Role::PreCandidate { .. } => server.term + 1,
        _ => server.term,
    }
}

// Safety (Figure 3). The service shares these predicates, so they allow for compacted logs.

/// At most one leader is elected in each term.
pub fn election_safety(leaders: &[&Id]) -> bool {
    leaders.len() <= 1
}

/// A leader never overwrites or deletes entries in its log.
pub fn leader_append_only<M: StateMachine>(before: &Server<M>, after: &Server<M>) -> bool {
    let stays_leader = leads(before) && leads(after) && before.term == after.term;
    let is_as_long = before.log.last().index <= after.log.last().index;
    let [old, new] = aligned(&before.log, &after.log);
    !stays_leader || is_as_long && old.zip(new).all(|(old, new)| old == new)
}

/// If two logs have an entry with the same index and term, they are identical up to that index.
pub fn log_matching<C: PartialEq>(one: &Log<C>, other: &Log<C>) -> bool {
    let compacted = one.before().index.max(other.before().index);
    let begin_alike = one.term(compacted) == other.term(compacted);
    let [own, others] = aligned(one, other);
    let pairs = own.zip(others);
    let mut after_common_prefix = pairs.skip_while(|(its, theirs)| begin_alike && its == theirs);
    after_common_prefix.all(|((term, _), (other_term, _))| term != other_term)
}

/// The entries of two logs, from the first index that neither has compacted.
fn aligned<'a, C>(
    one: &'a Log<C>,
    other: &'a Log<C>,
) -> [impl Iterator<Item = (Term, &'a Entry<C>)>; 2] {
    let compacted = one.before().index.max(other.before().index);
    [one, other].map(|log| {
        log.entries()
            .skip((compacted - log.before().index) as usize)
    })
}

/// An entry that is committed in a term is in the logs of the leaders of all higher terms.
pub fn leader_completeness<C>(leader: &Option<(Term, Log<C>)>, history: &History) -> bool {
    iproduct!(leader, &history.committed).all(|((own, log), ((index, term), by))| {
        let is_compacted = *index < log.before().index;
        own <= by || is_compacted || log.term(*index) == Some(*term)
    })
}

/// No two servers ever commit different entries at one index.
pub fn commits_agree(history: &History) -> bool {
    history
        .committed
        .keys()
        .map(|(index, _)| index)
        .is_sorted_by(|index, next| index < next)
}

/// Two servers apply the same commands in the same order.
fn machines_agree(one: &Register, other: &Register) -> bool {
    one.0.starts_with(&other.0) || other.0.starts_with(&one.0)
}

fn has_conflict(log: &Log<u8>, history: &History) -> bool {
    (history.committed.keys()).any(|(index, term)| log.term(*index).is_some_and(|own| own != *term))
}

// Projections of a server's state for the safety properties

fn log(server: &Server) -> Log<u8> {
    server.log.clone()
}

/// A leader's term and log, for [`leader_completeness`].
pub fn leader<M: StateMachine>(server: &Server<M>) -> Option<(Term, Log<M::Command>)> {
    leads(server).then(|| (server.term, server.log.clone()))
}

fn applied(server: &Server) -> Register {
    server.applied.machine.clone()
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
    size.commands.wrapping_add(1)
}

/// How long the servers may take to elect a leader and commit its log after stabilisation.
///
/// The server with the most up-to-date log may need three election timeouts to win. Its first
/// election may fail because another server has a higher term. It may then vote for a rival, which
/// restarts its timer. With CheckQuorum, an old leader first takes four timeouts to step down. With
/// `--deployed`, each failed election doubles the timeouts. The limit allows one election timeout per
/// server, and at least three.
fn deadline(size: Size) -> Duration {
    let timeouts = size.settings.timeouts();
    let back_off = 1 << timeouts.raft_doublings(size.terms.into());
    let longest = size.settings.election_max() * back_off;
    size.settings.stepping_down() + longest * size.servers.max(3).into()
}

fn office(size: Size) -> Office<Server> {
    Office::new(size.servers, size.faults.broken_links, leads, |it| it.term)
}

/// True if the servers that a leader reaches have its term and log, and have committed the whole
/// log. A new leader needs a vote from one of them, so this stays true only if the leader keeps its
/// office. The goal does not require a client's command, because every request may be lost.
fn is_settled(size: Size, running: &Running<'_, Node<Raft>>) -> bool {
    office(size).holder(running).is_some_and(|holder| {
        let mut reached = holder.reached.iter();
        reached.all(|(_, server)| is_level(holder.leader, server))
    })
}

fn is_level(leader: &Server, server: &Server) -> bool {
    (server.term, server.commit) == (leader.term, leader.log.last().index)
        && server.log == leader.log
}

fn has_applied(size: Size, running: &Running<'_, Node<Raft>>) -> bool {
    let has_it = |server: &Server| server.applied.machine.0.contains(&new_command(size));
    if size.faults.broken_links.is_none() {
        return running.iter().all(|(_, it)| has_it(it));
    }
    let holder = office(size).holder(running);
    holder.is_some_and(|holder| holder.reached.iter().all(|(_, it)| has_it(it)))
}
