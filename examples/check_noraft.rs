//! Checks noraft, a Raft library by Takeru Ohta, without changing it. See `docs/your-own/noraft.md`.
//!
//! `cargo run -p quorate-checker-examples --example check-noraft -- fixed 3 2`
//!
//! With fixed members, every property holds. If the leader of two servers removes itself and one
//! message is lost, the cluster never has a leader again: try `removal 2 1`.

use std::borrow::Cow;
use std::fmt::{self, Debug};
use std::process::ExitCode;
use std::time::Duration;

use noraft::{Action, ClusterConfig, Log, LogEntry, LogPosition, Message, Node, NodeId, Term};
use quorate_checker::stateright::actor::{
    Actor, ActorModel, Envelope, Id, LossyNetwork, Network, Out,
};
use quorate_checker::{Invariant, Keyed, Liveness, ModelCheck, PartialSynchrony, Running};

const USAGE: &str = "Usage: check-noraft fixed|removal SERVERS TERMS [COMMAND] [OPTIONS]";

// noraft leaves all durations to its user.
const HEARTBEAT: Duration = Duration::from_millis(50);
const ELECTION_MIN: Duration = Duration::from_millis(150);
const ELECTION_MAX: Duration = Duration::from_millis(300);
const DEADLINE: Duration = Duration::from_secs(1);

/// The server that creates the cluster. It is also the server that `removal` removes.
const FOUNDER: NodeId = NodeId::new(0);

// Step 1: wrap the library's state and messages.

#[derive(Clone)]
struct Replica(Node);

impl Replica {
    /// Only `Debug` exposes the votes that a candidate has received. The last field has the metrics,
    /// which affect no step and would make the state space infinite.
    fn key(&self) -> String {
        let text = format!("{:?}", self.0);
        let parts = text.rsplit_once(", metrics: ");
        parts.expect("a node has metrics").0.to_owned()
    }
}

#[derive(Clone)]
enum Input {
    Peer(Message),
    /// The client asks for a command.
    Propose,
    /// The client asks the founder to remove itself.
    Leave,
}

impl Input {
    fn keyed(self) -> Keyed<Self, String> {
        Keyed::new(self, |input| match input {
            Self::Peer(message) => format!("{message:?}"),
            request => format!("{request:?}"),
        })
    }
}

type State = Keyed<Replica, String>;

#[derive(Clone, Hash, PartialEq)]
struct Disk {
    term: Term,
    vote: Option<NodeId>,
    log: Log,
}

// Step 2: pass each event to the library, and execute the actions that it returns.

/// noraft has one timer, whose duration depends on the role.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
enum Timer {
    Election,
    Heartbeat,
}

struct Server {
    voters: Vec<NodeId>,
}

impl Actor for Server {
    type Msg = Keyed<Input, String>;
    type Timer = Timer;
    type State = State;
    type Storage = Disk;
    type Random = ();

    fn on_start(&self, id: Id, disk: &Option<Self::Storage>, out: &mut Out<Self>) -> State {
        let id = NodeId::new(usize::from(id) as u64);
        let mut node = match disk.clone() {
            Some(Disk { term, vote, log }) => Node::restart(id, term, vote, log),
            None => Node::start(id),
        };
        if id == FOUNDER && disk.is_none() {
            node.create_cluster(&self.voters);
        }
        execute_actions(&mut node, out);
        Keyed::new(Replica(node), Replica::key)
    }

    fn on_msg(&self, _: Id, state: &mut Cow<State>, _: Id, input: Self::Msg, out: &mut Out<Self>) {
        step(state, out, |node| match input.into_inner() {
            Input::Peer(message) => node.handle_message(&message).expect("no snapshot exists"),
            // The network duplicates requests, so these guards keep the log finite. noraft itself
            // refuses a proposal unless the node is the leader.
            Input::Propose if !has_command(node) => _ = node.propose_command(),
            Input::Leave if node.config().contains(FOUNDER) => {
                node.propose_config(node.config().to_joint_consensus(&[], &[FOUNDER]));
            }
            Input::Propose | Input::Leave => {}
        });
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<State>, _: &Timer, out: &mut Out<Self>) {
        step(state, out, Node::handle_election_timeout);
    }
}

/// Leaves the state borrowed if the event does not change it, as Stateright expects.
fn step(state: &mut Cow<State>, out: &mut Out<Server>, event: impl FnOnce(&mut Node)) {
    let mut next = State::clone(state);
    next.update(|Replica(node)| {
        event(node);
        execute_actions(node, out);
    });
    if next != **state {
        *state = Cow::Owned(next);
    }
}

fn execute_actions(node: &mut Node, out: &mut Out<Server>) {
    while let Some(action) = node.actions_mut().next() {
        match action {
            Action::SetElectionTimeout if node.role().is_leader() => {
                out.cancel_timer(Timer::Election);
                out.set_timer(Timer::Heartbeat, HEARTBEAT..HEARTBEAT);
            }
            Action::SetElectionTimeout => {
                out.cancel_timer(Timer::Heartbeat);
                out.set_timer(Timer::Election, ELECTION_MIN..ELECTION_MAX);
            }
            Action::SaveCurrentTerm | Action::SaveVotedFor | Action::AppendLogEntries(_) => {
                out.save(Disk {
                    term: node.current_term(),
                    vote: node.voted_for(),
                    log: node.log().clone(),
                });
            }
            Action::SendMessage(peer, message) => {
                out.send(address(peer), Input::Peer(message).keyed());
            }
            Action::BroadcastMessage(message) => {
                let peers = Vec::from_iter(node.peers().map(address));
                out.broadcast(&peers, &Input::Peer(message).keyed());
            }
            Action::InstallSnapshot(_) => unreachable!("no server compacts its log"),
        }
    }
}

fn address(id: NodeId) -> Id {
    Id::from(id.get() as usize)
}

fn has_command(node: &Node) -> bool {
    let mut entries = node.log().entries().iter();
    entries.any(|entry| entry == LogEntry::Command)
}

// Step 3: state the properties.

fn all_pairs(
    holds: fn(&Node, &Node) -> bool,
) -> impl Fn(Invariant<State, ()>) -> Invariant<State, ()> {
    move |it| it.each_pair(State::clone, move |a, b| holds(&a.0, &b.0))
}

fn has_committed_request(state: &State) -> bool {
    committed(&state.0).any(|(_, entry)| entry == LogEntry::Command || removes_founder(&entry))
}

/// The entries that the node knows to be committed.
fn committed(node: &Node) -> impl Iterator<Item = (LogPosition, LogEntry)> {
    let entries = node.log().entries().iter_with_positions();
    entries.take(node.commit_index().get() as usize)
}

fn removes_founder(entry: &LogEntry) -> bool {
    matches!(entry, LogEntry::ClusterConfig(config) if !config.contains(FOUNDER))
}

fn election_safety(a: &Node, b: &Node) -> bool {
    let both_lead = a.role().is_leader() && b.role().is_leader();
    !both_lead || a.id() == b.id() || a.current_term() != b.current_term()
}

/// A node's commit index covers only entries that were committed in its term or earlier.
fn leader_completeness(leader: &Node, other: &Node) -> bool {
    let applies = leader.role().is_leader() && leader.current_term() >= other.current_term();
    !applies || committed(other).all(|(position, _)| leader.log().entries().contains(position))
}

fn state_machine_safety(a: &Node, b: &Node) -> bool {
    committed(a).zip(committed(b)).all(|(a, b)| a == b)
}

fn voters_commit_a_leaders_log(running: &Running<Server>) -> bool {
    let nodes = || running.iter().map(|(_, state)| &state.0);
    let is_followed = |leader: &Node| {
        let mut voters = nodes().filter(|node| leader.config().contains(node.id()));
        voters.all(|voter| {
            voter.current_term() == leader.current_term()
                && voter.commit_index() == leader.log().last_position().index
        })
    };
    // No cluster exists if the founder stops before another server has received the configuration.
    nodes().all(|node| node.config().voters.is_empty())
        || nodes().any(|node| node.role().is_leader() && is_followed(node))
}

// Step 4: choose the faults and the bounds.

fn check(
    request: Input,
    servers: usize,
    terms: u64,
) -> ModelCheck<PartialSynchrony<Server, (), ()>> {
    let is_removal = matches!(request, Input::Leave);
    let recipients = if is_removal { 1 } else { servers };
    // A majority of every configuration must keep running.
    let down_max = usize::from(servers - usize::from(is_removal) >= 3);
    let requests = (0..recipients).map(|server| Envelope {
        src: Id::from(servers),
        dst: Id::from(server),
        msg: request.clone().keyed(),
    });
    let voters = Vec::from_iter((0..servers as u64).map(NodeId::new));
    let model = ActorModel::new((), ())
        .actors((0..servers).map(|_| Server {
            voters: voters.clone(),
        }))
        .init_network(Network::new_unordered_duplicating(requests))
        .lossy_network(LossyNetwork::Yes)
        .max_crashes(1);
    let progress = Liveness::eventually_always(
        "all running voters commit one leader's log",
        voters_commit_a_leaders_log,
    );
    let names = (0..servers).map(|server| format!("server {server}"));
    ModelCheck::erased(model)
        .stop_early(true)
        .name("noraft")
        .actor_names(names.chain(["client".to_owned()]))
        .invariant("Election Safety", all_pairs(election_safety))
        .invariant("Leader Completeness", all_pairs(leader_completeness))
        .invariant("State Machine Safety", all_pairs(state_machine_safety))
        .witness("the request is committed", |it| {
            it.some_actor(has_committed_request, |has, ()| *has)
        })
        .partial_synchrony()
        .bound(move |state| state.0.current_term().get() <= terms)
        // For `--rounds`. Later terms observe the log, and the properties also read the rest of this key.
        .rounds(
            |state| state.0.current_term().get(),
            |state| {
                (
                    state.0.log().clone(),
                    state.0.commit_index(),
                    state.0.role().is_leader(),
                )
            },
        )
        .postpone("heartbeats", |timer| *timer == Timer::Heartbeat)
        // A removed server may never learn of its removal, and would then depose every leader. We
        // assume that the operator stops it once the removal is committed.
        .due(|running, id, _| {
            let mut entries = running.iter().flat_map(|(_, state)| committed(&state.0));
            id != address(FOUNDER) || !entries.any(|(_, entry)| removes_founder(&entry))
        })
        .with_durations()
        .liveness(progress.tolerating(down_max, 0..servers).within(DEADLINE))
}

fn main() -> ExitCode {
    let arguments = Vec::from_iter(std::env::args());
    let parsed = || {
        let request = match arguments.get(1)?.as_str() {
            "fixed" => Input::Propose,
            "removal" => Input::Leave,
            _ => return None,
        };
        let servers = arguments.get(2)?.parse().ok().filter(|count| *count >= 2)?;
        let terms = arguments.get(3)?.parse().ok().filter(|count| *count >= 1)?;
        Some(check(request, servers, terms))
    };
    let Some(check) = parsed() else {
        eprintln!("{USAGE}\nIt needs at least 2 servers and 1 term.");
        return ExitCode::from(2);
    };
    // Reports suggest commands that begin with the program's name, so it includes our arguments.
    let program = format!("check-noraft {}", arguments[1..4].join(" "));
    check.main_with_args([&program].into_iter().chain(&arguments[4..]))
}

// Step 5: make runs readable. Reports show states and messages as `Debug` prints them.

impl Debug for Replica {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        let node = &self.0;
        f.debug_struct("Replica")
            .field("role", &node.role())
            .field("term", &node.current_term().get())
            .field("vote", &node.voted_for().map(NodeId::get))
            .field(
                "log",
                &format_args!("{}", entries(node.log().entries().iter())),
            )
            .field("commit", &node.commit_index().get())
            .finish()
    }
}

impl Debug for Disk {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.debug_struct("Disk")
            .field("term", &self.term.get())
            .field("vote", &self.vote.map(NodeId::get))
            .field("last", &format_args!("{}", at(&self.log.last_position())))
            .finish()
    }
}

impl Debug for Input {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        let message = match self {
            Self::Propose => return f.write_str("Propose"),
            Self::Leave => return f.write_str("Leave"),
            Self::Peer(message) => message,
        };
        let (name, fields) = match message {
            Message::RequestVoteCall { last_position, .. } => {
                ("RequestVote", format!("last: {}", at(last_position)))
            }
            Message::RequestVoteReply { vote_granted, .. } => {
                ("Vote", format!("granted: {vote_granted}"))
            }
            Message::AppendEntriesCall {
                commit_index,
                entries: new,
                ..
            } => {
                let (after, new) = (at(&new.prev_position()), entries(new.iter()));
                let commit = commit_index.get();
                (
                    "Append",
                    format!("after: {after}, entries: {new}, commit: {commit}"),
                )
            }
            Message::AppendEntriesReply { last_position, .. } => {
                ("AppendReply", format!("last: {}", at(last_position)))
            }
        };
        write!(f, "{name} {{ term: {}, {fields} }}", message.term().get())
    }
}

/// A position in the log, as `index@term`.
fn at(position: &LogPosition) -> String {
    format!("{}@{}", position.index.get(), position.term.get())
}

fn entries(entries: impl Iterator<Item = LogEntry>) -> String {
    let texts = entries.map(|entry| match entry {
        LogEntry::Term(term) => format!("Term({})", term.get()),
        LogEntry::ClusterConfig(config) => voters(&config),
        LogEntry::Command => "Command".to_owned(),
    });
    format!("[{}]", Vec::from_iter(texts).join(", "))
}

fn voters(config: &ClusterConfig) -> String {
    let [old, new] = [&config.voters, &config.new_voters]
        .map(|ids| Vec::from_iter(ids.iter().map(|id| id.get().to_string())).join(" "));
    if config.is_joint_consensus() {
        format!("Joint({old} to {new})")
    } else {
        format!("Voters({old})")
    }
}
