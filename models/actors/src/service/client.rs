//! A client performs the steps of its script, one at a time. It sends each request to every server,
//! and accepts the first response.

use std::fmt::{self, Debug};
use std::time::Duration;

use derive_where::derive_where;
use quorate::raft::OrMembership;
use quorate::replicated_log::{ClientId, Index, Origin, Proposal, Ticket};
use quorate_actors::settings::CLIENT_RETRY;
use stateright::actor::{Id, Out};

use super::actor::{Message, Participant, State, Storage, Timer};
use super::logs::Log;
use super::machine::{Machine, Output, Request, Tagged};
use super::scenario::{Scenario, ScenarioError};

/// The time before each request. A pause lets an operation begin after another client's has ended.
pub const PAUSE: Duration = Duration::from_millis(50);

/// Client 2 has the tickets 201, 202 and so on.
const TICKETS_PER_CLIENT: Ticket = 100;

/// The commands and queries that fill a scenario's scripts.
#[derive_where(Clone, Debug)]
pub struct Workload<M: Machine> {
    commands: Vec<M::Command>,
    queries: Vec<M::Query>,
}

impl<M: Machine> Workload<M> {
    /// Each `w` of the scripts takes the next command, and each `r` the next query. A list that is
    /// too short is repeated. Choose commands whose effects the queries can tell apart.
    pub fn new(commands: Vec<M::Command>, queries: Vec<M::Query>) -> Self {
        Self { commands, queries }
    }
}

#[derive_where(Clone, Debug)]
enum Step<M: Machine> {
    Write(M::Command),
    Read(M::Query),
    Open,
}

#[derive_where(Clone, Debug)]
pub struct Client<L: Log> {
    /// Clients count from 1.
    number: u8,
    script: Vec<Step<L::Machine>>,
    servers: Vec<Id>,
    first_session: Index,
    /// A lone client needs no pause while the network can delay its requests.
    pauses: bool,
}

/// A client's state.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
pub struct Progress {
    /// The number of steps that are not complete.
    left: usize,
    /// The ticket of the current or next request.
    ticket: Ticket,
    is_waiting: bool,
    /// The session and the sequence number of the next command. `None` after an eviction.
    origin: Option<Origin>,
}

impl Progress {
    pub(super) fn is_finished(&self) -> bool {
        self.left == 0
    }
}

/// The ticket with which a client has opened its first session.
pub fn first_ticket(client: u8) -> Ticket {
    Ticket::from(client) * TICKETS_PER_CLIENT
}

/// The number of the client that owns a ticket.
pub fn owner(ticket: Ticket) -> u8 {
    (ticket / TICKETS_PER_CLIENT) as u8
}

/// Each session has a new identity, which is derived from the ticket that opens it.
pub fn identity(ticket: Ticket) -> ClientId {
    let mut bytes = [0; 16];
    bytes[0] = owner(ticket);
    bytes[1] = (ticket % TICKETS_PER_CLIENT) as u8;
    ClientId(bytes)
}

/// The number of the client that an output responds to. A refusal is no response, because the
/// client has sent its request to every server anyway.
pub fn addressee<M: Machine>(output: &Output<M>) -> Option<u8> {
    match output {
        Output::Opened { ticket, .. } | Output::Answered { ticket, .. } => Some(owner(*ticket)),
        Output::Replied { origin, .. } | Output::Ended { origin } => Some(origin.client.0[0]),
        _ => None,
    }
}

fn first_origin(ticket: Ticket, session: Index) -> Origin {
    Origin {
        client: identity(ticket),
        session,
        sequence: 1,
    }
}

impl<L: Log> Client<L> {
    pub(super) fn all(
        scenario: &Scenario,
        workload: &Workload<L::Machine>,
        sessions: &[Index],
    ) -> Result<Vec<Self>, ScenarioError> {
        let mut writes = workload.commands.iter().cloned().map(Step::Write).cycle();
        let mut reads = workload.queries.iter().cloned().map(Step::Read).cycle();
        let mut clients = Vec::new();
        for (number, (letters, session)) in (1..).zip(scenario.scripts.iter().zip(sessions)) {
            let mut script = Vec::new();
            for letter in letters.chars() {
                script.push(match letter {
                    'w' => writes.next().ok_or(ScenarioError::NoCommand)?,
                    'r' => reads.next().ok_or(ScenarioError::NoQuery)?,
                    _ => Step::Open,
                });
            }
            clients.push(Self {
                number,
                script,
                servers: (0..scenario.all_servers()).map(Id::from).collect(),
                first_session: *session,
                pauses: scenario.scripts.len() > 1 || scenario.live,
            });
        }
        Ok(clients)
    }

    pub(super) fn name(&self) -> String {
        format!("client {}", self.number)
    }

    pub(super) fn start(&self, out: &mut Out<Participant<L>>) -> State<L> {
        let opening = first_ticket(self.number);
        let progress = Progress {
            left: self.script.len(),
            ticket: opening + 1,
            is_waiting: false,
            origin: Some(first_origin(opening, self.first_session)),
        };
        self.enter(progress, out)
    }

    /// Sets the timers of a state. Stateright may crash any actor, so the client also saves its
    /// state, and a crash only delays it.
    pub(super) fn enter(&self, progress: Progress, out: &mut Out<Participant<L>>) -> State<L> {
        if progress.is_waiting {
            out.set_timer(Timer::Retry, CLIENT_RETRY..CLIENT_RETRY);
            out.set_timer(Timer::LastRetry, CLIENT_RETRY..CLIENT_RETRY);
        } else if !progress.is_finished() {
            if !self.pauses {
                return self.begin(progress, out);
            }
            out.set_timer(Timer::Begin, PAUSE..PAUSE);
        }
        out.save(Storage::Client(progress));
        State::Client(progress)
    }

    fn begin(&self, mut progress: Progress, out: &mut Out<Participant<L>>) -> State<L> {
        out.broadcast(&self.servers, &Message::Request(self.request(progress)));
        progress.is_waiting = true;
        self.enter(progress, out)
    }

    pub(super) fn on_timeout(
        &self,
        progress: Progress,
        timer: Timer,
        out: &mut Out<Participant<L>>,
    ) -> Option<State<L>> {
        if timer == Timer::Begin {
            return Some(self.begin(progress, out));
        }
        out.broadcast(&self.servers, &Message::Retry(self.request(progress)));
        if timer == Timer::LastRetry {
            out.cancel_timer(Timer::Retry);
        } else {
            out.set_timer(Timer::Retry, CLIENT_RETRY..CLIENT_RETRY);
        }
        None
    }

    /// Returns `None` unless the client is waiting for this response.
    pub(super) fn on_response(
        &self,
        mut progress: Progress,
        response: &Output<L::Machine>,
        out: &mut Out<Participant<L>>,
    ) -> Option<State<L>> {
        if !progress.is_waiting {
            return None;
        }
        match *response {
            Output::Answered { ticket, .. } if ticket == progress.ticket => progress.left -= 1,
            Output::Replied { mut origin, .. } if Some(origin) == progress.origin => {
                origin.sequence += 1;
                progress.origin = Some(origin);
                progress.left -= 1;
            }
            // An earlier copy of the command may have been applied, so the client must not repeat
            // it in another session.
            Output::Ended { origin } if Some(origin) == progress.origin => {
                progress.origin = None;
                progress.left -= 1;
            }
            Output::Opened { ticket, session } if ticket == progress.ticket => {
                progress.origin = Some(first_origin(ticket, session));
                if let Step::Open = self.step(progress) {
                    progress.left -= 1;
                }
            }
            _ => return None,
        }
        progress.ticket += 1;
        progress.is_waiting = false;
        out.cancel_timer(Timer::Retry);
        out.cancel_timer(Timer::LastRetry);
        Some(self.enter(progress, out))
    }

    fn step(&self, progress: Progress) -> &Step<L::Machine> {
        &self.script[self.script.len() - progress.left]
    }

    fn request(&self, progress: Progress) -> Request<L::Machine> {
        let Progress { ticket, origin, .. } = progress;
        match self.step(progress).clone() {
            Step::Read(query) => Request::Read(vec![(ticket, query)]),
            Step::Write(command) if origin.is_some() => {
                let command = OrMembership::Machine(Tagged { ticket, command });
                Request::Propose(vec![Proposal::Command { origin, command }])
            }
            Step::Write(_) | Step::Open => {
                let client = identity(ticket);
                Request::Propose(vec![Proposal::OpenSession { client, ticket }])
            }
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
