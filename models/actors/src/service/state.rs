//! The states, messages and timers that servers and clients share.

use std::fmt::{self, Debug};

use derive_where::derive_where;
use quorate::protocol::{ProcessId, RecordOf};
use quorate::replicated_log::{self, Origin, Ticket};
use quorate_actors::assertions::Observation;
use quorate_checker::shown::{Fact, Value};
use quorate_checker::words::words;
use stateright::actor::Id;

use super::logs::Log;
use super::machine::{Output, Request};
use super::rollbacks;
use super::view::View;
use super::walks::events::Note;

/// An actor's state.
#[derive_where(Clone, Eq, Hash, PartialEq)]
#[non_exhaustive]
pub enum State<L: Log> {
    /// A server's id and its protocol state.
    Server(ProcessId, L::State),
    /// A client's place in its script.
    Client(Progress),
    /// The request that the batcher holds.
    Batcher(Option<Request<L::Machine>>),
    /// The server is down until stabilisation, or is a new server that never starts.
    Absent,
    /// The server's code has panicked, with this message.
    Panicked(String),
}

/// A client's state.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
pub struct Progress {
    /// The number of steps that are not complete.
    pub(super) left: usize,
    /// The ticket of the current or next request.
    pub(super) ticket: Ticket,
    pub(super) is_waiting: bool,
    /// The session and the sequence number of the next command. `None` after an eviction.
    pub(super) origin: Option<Origin>,
    pub(super) lap: Lap,
}

/// How a client continues after its current step.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Lap {
    /// It repeats its script.
    Endless,
    /// It skips to the last steps of its script.
    Ending,
    /// It stops at the end of its script.
    Last,
}

impl Progress {
    pub(super) fn is_finished(&self) -> bool {
        self.left == 0
    }
}

/// What survives an actor's crash.
#[derive_where(Clone, Eq, Hash, PartialEq)]
pub enum Storage<L: Log> {
    Server(L::Durable),
    /// The disk of a server whose later writes are not synced yet.
    Behind(L::Durable),
    Client(Progress),
}

/// A message of the service.
#[derive_where(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
#[non_exhaustive]
pub enum Message<L: Log> {
    /// A message between servers.
    Peer(L::Message),
    /// A request of a client or the operator. The scenario limits how often a leader accepts it.
    Request(Request<L::Machine>),
    /// A client's request that a timeout repeats. Those limits do not apply to it.
    Retry(Request<L::Machine>),
    /// A server's response to a client.
    Response(Output<L::Machine>),
    /// A server's report of an election or a commit. Only the history reads it.
    Report(L::Output),
    /// A server's report for the witnesses of a walk.
    Note(Note),
    /// A server's report about its step, for the assertions.
    Observation(Observation),
    /// An earlier copy of a server's disk, from which that server restarts.
    Restore(Vec<RecordOf<L>>),
    /// A report of the server whose disk is rolled back.
    Rollback(rollbacks::Event),
}

/// An actor's timers.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
#[non_exhaustive]
pub enum Timer {
    /// A server starts an election.
    Election,
    /// A leader sends heartbeats.
    Heartbeat,
    /// A follower has not heard from its leader for the minimum election timeout.
    Silence,
    /// The same in the scenario's last term, where no election can follow before stabilisation.
    LateSilence,
    /// A leader's lease ends.
    Lease,
    /// The same in the scenario's last term, where the time of its end does not matter.
    LateLease,
    /// A follower's promise to grant no vote ends.
    Promise,
    /// The same after the scenario's last election.
    LatePromise,
    /// An absent server restarts.
    Return,
    /// A client begins its next operation.
    Begin,
    /// A client repeats its request while there is no stable leader.
    Retry,
    /// A client repeats its request to a stable leader, and then only waits.
    LastRetry,
    /// A client of a walk turns to its last operations.
    Finish,
    /// A leader of a walk transfers its leadership.
    Transfer,
    /// A leader of a walk begins the membership change.
    Reconfigure,
}

impl Timer {
    /// The name of a log's timer in this model.
    pub(super) fn new(timer: replicated_log::Timer) -> Self {
        match timer {
            replicated_log::Timer::Election => Self::Election,
            replicated_log::Timer::Heartbeat => Self::Heartbeat,
            replicated_log::Timer::Silence => Self::Silence,
            replicated_log::Timer::Lease => Self::Lease,
            replicated_log::Timer::Promise => Self::Promise,
            _ => unreachable!("the model lacks the timer {timer:?}"),
        }
    }

    /// The timer's name once no election can follow before stabilisation, if it has another then.
    pub(super) fn late(self) -> Option<Self> {
        match self {
            Self::Silence => Some(Self::LateSilence),
            Self::Lease => Some(Self::LateLease),
            Self::Promise => Some(Self::LatePromise),
            _ => None,
        }
    }

    /// The log's timer that this one stands for, if any.
    pub(super) fn of_log(&self) -> Option<replicated_log::Timer> {
        match self {
            Self::Election => Some(replicated_log::Timer::Election),
            Self::Heartbeat => Some(replicated_log::Timer::Heartbeat),
            Self::Silence | Self::LateSilence => Some(replicated_log::Timer::Silence),
            Self::Lease | Self::LateLease => Some(replicated_log::Timer::Lease),
            Self::Promise | Self::LatePromise => Some(replicated_log::Timer::Promise),
            _ => None,
        }
    }
}

impl<L: Log> State<L> {
    pub(super) fn protocol(&self) -> Option<&L::State> {
        match self {
            Self::Server(_, state) => Some(state),
            Self::Client(_) | Self::Batcher(_) | Self::Absent | Self::Panicked(_) => None,
        }
    }

    pub(super) fn server(&self) -> Option<View<'_, L::Machine>> {
        match self {
            Self::Server(id, state) => Some(L::view(*id, state)),
            Self::Client(_) | Self::Batcher(_) | Self::Absent | Self::Panicked(_) => None,
        }
    }

    /// Whether this is a client with operations left.
    pub(super) fn is_unfinished(&self) -> bool {
        matches!(self, Self::Client(progress) if !progress.is_finished())
    }

    /// Lets the search discard obsolete messages. The checker verifies this hint.
    pub(super) fn ignores_forever(&self, message: &Message<L>) -> bool {
        match (self, message) {
            (Self::Server(_, state), Message::Peer(message)) => L::is_spent(state, message),
            (Self::Client(progress), _) => progress.is_finished(),
            _ => false,
        }
    }
}

/// What the Explorer shows of a server. Other actors have no facts, and are shown as text.
pub(super) fn facts<L: Log>(
    id: Id,
    state: Option<&State<L>>,
    saved: Option<&Storage<L>>,
) -> Vec<Fact> {
    let disk = match saved {
        Some(Storage::Server(disk) | Storage::Behind(disk)) => Some(disk),
        Some(Storage::Client(_)) | None => None,
    };
    match state {
        Some(State::Server(process, server)) => {
            let mut facts = L::facts(id, Some(server), disk);
            let view = L::view(*process, server);
            // The model wraps the user's machine, to audit it and to keep the members.
            for fact in facts.iter_mut().filter(|it| it.name == "state machine") {
                fact.value = Value::of(&view.audited().machine);
            }
            if let Some(members) = &view.applied.machine.membership {
                let meaning = "The membership that the server has applied.";
                facts.push(Fact::new("members", words(members)).meaning(meaning));
            }
            facts
        }
        None if disk.is_some() => L::facts(id, None, disk),
        _ => Vec::new(),
    }
}

impl<L: Log> Debug for State<L> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Server(id, state) => {
                let server = L::view(*id, state);
                write!(f, "{state:?}, {:?}, ", server.audited().machine)?;
                if server.applied.sessions.iter().next().is_none() {
                    return f.write_str("no sessions");
                }
                f.write_str("sessions")?;
                for (id, session) in server.applied.sessions.iter() {
                    write!(f, " {id}#{}", session.sequence)?;
                }
                Ok(())
            }
            Self::Client(progress) => progress.fmt(f),
            Self::Batcher(Some(request)) => write!(f, "holding {request:?}"),
            Self::Batcher(None) => f.write_str("empty"),
            Self::Absent => f.write_str("absent"),
            Self::Panicked(message) => write!(f, "panicked: {message}"),
        }
    }
}

impl<L: Log> Debug for Storage<L> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Server(disk) | Self::Behind(disk) => disk.fmt(f),
            Self::Client(_) => f.write_str("its progress"),
        }
    }
}

impl<L: Log> Debug for Message<L> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Peer(message) => message.fmt(f),
            Self::Request(Request::Transfer(Some(to))) => {
                write!(f, "Transfer(to server {})", to.index() + 1)
            }
            Self::Request(request) => request.fmt(f),
            Self::Retry(request) => write!(f, "Retry({request:?})"),
            Self::Response(Output::Replied { origin, reply }) => {
                write!(
                    f,
                    "Replied({reply:?} to {}#{})",
                    origin.session, origin.sequence
                )
            }
            Self::Response(Output::Ended { origin }) => {
                write!(f, "Ended({}#{})", origin.session, origin.sequence)
            }
            Self::Response(response) => response.fmt(f),
            Self::Report(output) => output.fmt(f),
            Self::Restore(records) => write!(f, "Restore(the disk {records:?})"),
            Self::Rollback(event) => event.fmt(f),
            Self::Note(note) => note.fmt(f),
            Self::Observation(observation) => observation.fmt(f),
        }
    }
}

impl Debug for Progress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_finished() {
            write!(f, "finished")?;
        } else if self.is_waiting {
            write!(f, "waiting for request {}", self.ticket)?;
        } else {
            write!(f, "ready for request {}", self.ticket)?;
        }
        match self.origin {
            Some(origin) => write!(f, ", session {}", origin.session),
            None => write!(f, ", no session"),
        }
    }
}
