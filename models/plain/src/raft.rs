//! Raft (Ongaro and Ousterhout, 2014). The protocol's code is in `src/raft/`.
//!
//! A server that times out starts a new term, and becomes its leader with the votes of a majority.
//! A server votes once in a term, and only for a candidate whose log is as up to date as its own.
//! The leader appends a no-op and the clients' commands to its log, and sends them to the others.
//! An entry of the leader's term is committed once a majority has stored it.
//!
//! In this model, only some servers time out. Messages arrive in any order, and none is lost. The
//! model leaves out heartbeats, duplicated messages, the nodes' options such as Pre-Vote, snapshots,
//! membership changes, and restarts with several terms. Its logs are too short to diverge after a
//! common prefix. `cargo actors`, Quorate's own checker, adds all of that.
//!
//! A server's fields are those of `State` in `src/raft/state.rs`. Raft prints its servers from 1, so
//! server 1 is Stateright's `Id(0)`. It prints a position in the log as `term.index`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Debug, Display};
use std::sync::Arc;

use quorate::protocol::ProcessId;
use quorate::raft::{
    Entry, Limits, Message, Position, Proposal, Raft, Register, Request, Role, Rules, State, Term,
    Timer,
};
use stateright::Expectation;
use stateright::actor::{ActorModel, ActorModelState, Envelope, Id, Network};

use crate::adapter::{Msg, Process, request};

/// The sizes that `cargo plain` checks. The Explorer shows the first.
pub const SIZES: [Size; 3] = [
    Size {
        terms: 2,
        commands: false,
        restarts: false,
    },
    Size {
        terms: 1,
        commands: true,
        restarts: false,
    },
    Size {
        terms: 1,
        commands: false,
        restarts: true,
    },
];

const SERVERS: usize = 3;

/// The number of servers that may time out. With 3, the search of two terms takes minutes. A split
/// vote can then also leave a term without a leader, which violates the `eventually` property.
const CANDIDATES: u8 = 2;

/// The size of a model.
#[derive(Clone, Copy, Debug)]
pub struct Size {
    /// The last term. A server that has reached it does not time out.
    pub terms: Term,
    /// Whether each candidate has a client with one command. Otherwise logs hold only no-ops.
    pub commands: bool,
    /// Whether servers crash and restart, one at a time and any number of times. With two terms,
    /// such a search is too large.
    pub restarts: bool,
}

impl Display for Size {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Raft, {SERVERS} servers, {CANDIDATES} candidates, ")?;
        match self.terms {
            1 => write!(f, "1 term")?,
            terms => write!(f, "{terms} terms")?,
        }
        if self.commands {
            write!(f, ", with a command")?;
        }
        if self.restarts {
            write!(f, ", with restarts")?;
        }
        Ok(())
    }
}

/// The bug that `--bug` plants: a voter does not compare the candidate's log with its own. A second
/// term is needed to show it.
#[derive(Debug)]
pub struct Bug;

impl Rules for Bug {
    fn is_up_to_date(&self, _candidate: Position, _own: Position) -> bool {
        true
    }
}

/// The history: the servers that have ever led each term. The present state cannot show them,
/// because one leader may step down before the other is elected.
pub type Leaders = BTreeMap<Term, BTreeSet<Leader>>;

/// A server in the history. It prints as in Raft, which counts from 1.
#[derive(Clone, Copy, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Leader(pub Id);

impl Debug for Leader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "server {}", usize::from(self.0) + 1)
    }
}

type Server = State<Register>;
type RaftActor = Process<Raft<Register, &'static dyn Rules>>;
type RaftMsg = Msg<Message<Register>, Request<Register>>;
type RaftModel = ActorModel<RaftActor, Size, Leaders>;
type RaftState = ActorModelState<RaftActor, Leaders>;

/// Builds the model. The nodes use the rules [`quorate::raft::Published`].
pub fn model(size: Size, rules: &'static dyn Rules) -> RaftModel {
    // The replicated state machine, `Register`, only records the commands that it has applied.
    let raft = Raft::with_rules(SERVERS, Limits::default(), rules).expect("the size is valid");
    let processes = (0..SERVERS).map(|index| Process {
        protocol: raft.clone(),
        first_request: None,
        may_fire: Arc::new(move |server: &Server, timer| {
            let is_candidate = index < usize::from(CANDIDATES);
            is_candidate && *timer == Timer::Election && server.term < size.terms
        }),
    });

    let requests = if size.commands {
        commands()
    } else {
        Vec::new()
    };

    // The properties that always hold are from the paper's Figure 3.
    let mut model = ActorModel::new(size, Leaders::new())
        .actors(processes)
        .init_network(Network::new_unordered_nonduplicating(requests))
        .max_crashes(usize::from(size.restarts))
        .record_msg_out(record_leader)
        .property(Expectation::Always, "Election Safety", |_, state| {
            state.history.values().all(|leaders| leaders.len() <= 1)
        });

    if size.terms > 1 || size.commands {
        // Otherwise all entries are equal.
        model = model
            .property(Expectation::Always, "Log Matching", |_, state| {
                all_pairs(state, logs_match)
            })
            .property(Expectation::Always, "State Machine Safety", |_, state| {
                all_pairs(state, applied_entries_match)
            });
    }
    if size.terms > 1 {
        // Only the leader of a later term can lack a committed entry.
        model = model
            .property(Expectation::Always, "Leader Completeness", |_, state| {
                all_pairs(state, leader_is_complete)
            })
            .property(
                Expectation::Sometimes,
                "all servers commit an entry of each term",
                all_commit_each_term,
            );
    } else {
        // This goal needs a single term. With more, the last candidate's log may be outdated.
        // A restart can depose the only leader.
        let expectation = if size.restarts {
            Expectation::Sometimes
        } else {
            Expectation::Eventually
        };
        model = model.property(expectation, "all servers commit an entry", |_, state| {
            servers(state).all(|server| server.commit > 0)
        });
    }
    if size.commands {
        // This is not `eventually`, because the model has no heartbeat that announces a commit.
        model = model.property(
            Expectation::Sometimes,
            "all servers apply a command",
            |_, state| servers(state).all(|server| server.applied.machine != Register::default()),
        );
    }
    model
}

/// A command for each candidate, which accepts it only as the leader. The commands differ, so that
/// two leaders of one term would disagree.
fn commands() -> Vec<Envelope<RaftMsg>> {
    let mut requests = Vec::new();
    for candidate in 0..CANDIDATES {
        let proposal = Proposal::Command {
            origin: None,
            command: candidate + 1,
        };
        let server = ProcessId(candidate.into());
        requests.push(request(server, Request::Propose(vec![proposal])));
    }
    requests
}

/// A server sends `AppendEntries` in the step in which it becomes the leader.
fn record_leader(_: &Size, leaders: &Leaders, envelope: Envelope<&RaftMsg>) -> Option<Leaders> {
    let Msg::Peer(Message::AppendEntries { term, .. }) = envelope.msg else {
        return None;
    };
    let mut leaders = leaders.clone();
    leaders
        .entry(*term)
        .or_default()
        .insert(Leader(envelope.src));
    Some(leaders)
}

/// If two logs have the same term at an index, they are identical up to that index.
fn logs_match(first: &Server, second: &Server) -> bool {
    let mut have_diverged = false;
    for (ours, theirs) in log(first).zip(log(second)) {
        if ours != theirs {
            have_diverged = true;
        }
        if have_diverged && ours.term == theirs.term {
            return false;
        }
    }
    true
}

/// Two servers never apply different entries at an index. A server applies all that it commits.
fn applied_entries_match(first: &Server, second: &Server) -> bool {
    let mut pairs = committed(first).zip(committed(second));
    pairs.all(|(ours, theirs)| ours == theirs)
}

/// A leader has every entry that another server has committed, unless that server is in a later term.
fn leader_is_complete(leader: &Server, other: &Server) -> bool {
    if !matches!(leader.role, Role::Leader(_)) || leader.term < other.term {
        return true;
    }
    log(leader).take(other.commit as usize).eq(committed(other))
}

fn all_commit_each_term(model: &RaftModel, state: &RaftState) -> bool {
    servers(state).all(|server| {
        let terms: BTreeSet<Term> = committed(server).map(|entry| entry.term).collect();
        (1..=model.cfg.terms).all(|term| terms.contains(&term))
    })
}

#[derive(PartialEq)]
struct LogEntry<'a> {
    term: Term,
    content: &'a Entry<u8>,
}

fn log(server: &Server) -> impl Iterator<Item = LogEntry<'_>> {
    let entries = server.log.entries();
    entries.map(|(term, content)| LogEntry { term, content })
}

fn committed(server: &Server) -> impl Iterator<Item = LogEntry<'_>> {
    log(server).take(server.commit as usize)
}

fn servers(state: &RaftState) -> impl Iterator<Item = &Server> {
    state.actor_states.iter().map(|process| &process.memory)
}

fn all_pairs(state: &RaftState, condition: fn(&Server, &Server) -> bool) -> bool {
    servers(state).all(|first| servers(state).all(|second| condition(first, second)))
}
