//! A client performs the steps of its script, one at a time. It sends each request to every server,
//! and accepts the first response.

use std::borrow::Cow;
use std::time::Duration;

use derive_where::derive_where;
use quorate::raft::OrMembership;
use quorate::replicated_log::{Index, Origin, Proposal, Ticket};
use quorate_actors::settings::CLIENT_RETRY;
use stateright::actor::{Actor, Id, Out};

use super::logs::Log;
use super::machine::{Machine, Output, Request, Tagged};
use super::scenario::{Scenario, ScenarioError};
use super::state::{Lap, Message, Progress, State, Storage, Timer};
use super::tickets::{first_ticket, identity, next_ticket, owner};

/// The time before each request. A pause lets an operation begin after another client's has ended.
pub const PAUSE: Duration = Duration::from_millis(50);

/// The number of steps that a client of a walk begins after [`Timer::Finish`].
pub const LAST_STEPS: usize = 2;

/// The commands and queries that fill a scenario's scripts.
#[derive_where(Clone, Debug)]
pub struct Workload<M: Machine> {
    pub(super) commands: Vec<M::Command>,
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
    /// The actors that get a request before any retry.
    first_receivers: Vec<Id>,
    first_session: Index,
    /// A lone client needs no pause while the network can delay its requests.
    pauses: bool,
    first_lap: Lap,
}

impl<L: Log> Actor for Client<L> {
    type Msg = Message<L>;
    type State = State<L>;
    type Storage = Storage<L>;
    type Timer = Timer;
    type Random = ();

    fn on_start(&self, _: Id, saved: &Option<Storage<L>>, out: &mut Out<Self>) -> State<L> {
        if self.first_lap == Lap::Endless {
            out.set_timer(Timer::Finish, PAUSE..PAUSE);
        }
        if let Some(Storage::Client(progress)) = saved {
            return self.enter(*progress, out);
        }
        let opening = first_ticket(self.number);
        let progress = Progress {
            left: self.script.len(),
            ticket: opening + 1,
            is_waiting: false,
            origin: Some(first_origin(opening, self.first_session)),
            lap: self.first_lap,
        };
        self.enter(progress, out)
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<State<L>>, timer: &Timer, out: &mut Out<Self>) {
        let State::Client(progress) = **state else {
            return;
        };
        if *timer == Timer::Finish {
            *state = Cow::Owned(self.enter(
                Progress {
                    lap: Lap::Ending,
                    ..progress
                },
                out,
            ));
            return;
        }
        if *timer == Timer::Begin {
            *state = Cow::Owned(self.begin(progress, out));
            return;
        }
        out.broadcast(&self.servers, &Message::Retry(self.request(progress)));
        if *timer == Timer::LastRetry {
            out.cancel_timer(Timer::Retry);
        } else {
            out.set_timer(Timer::Retry, CLIENT_RETRY..CLIENT_RETRY);
        }
    }

    fn on_msg(
        &self,
        _: Id,
        state: &mut Cow<State<L>>,
        _: Id,
        msg: Message<L>,
        out: &mut Out<Self>,
    ) {
        if let (State::Client(progress), Message::Response(response)) = (state.as_ref(), msg)
            && let Some(next) = self.accept(*progress, &response)
        {
            out.cancel_timer(Timer::Retry);
            out.cancel_timer(Timer::LastRetry);
            *state = Cow::Owned(self.enter(next, out));
        }
    }

    fn name(&self) -> String {
        format!("client {}", self.number)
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
                first_receivers: scenario.first_receivers(),
                first_session: *session,
                pauses: scenario.scripts.len() > 1 || scenario.live,
                first_lap: if scenario.walk.is_some() {
                    Lap::Endless
                } else {
                    Lap::Last
                },
            });
        }
        Ok(clients)
    }

    /// Sets the timers of a state. Stateright may crash any actor, so the client also saves its
    /// state, and a crash only delays it.
    fn enter(&self, progress: Progress, out: &mut Out<Self>) -> State<L> {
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

    fn begin(&self, mut progress: Progress, out: &mut Out<Self>) -> State<L> {
        out.broadcast(
            &self.first_receivers,
            &Message::Request(self.request(progress)),
        );
        progress.is_waiting = true;
        self.enter(progress, out)
    }

    /// The state after a response, or `None` unless the client is waiting for that response.
    fn accept(&self, mut progress: Progress, response: &Output<L::Machine>) -> Option<Progress> {
        if !progress.is_waiting {
            return None;
        }
        match *response {
            Output::Answered { ticket, .. } if ticket == progress.ticket => {
                self.advance(&mut progress)
            }
            Output::Replied { mut origin, .. } if Some(origin) == progress.origin => {
                origin.sequence += 1;
                progress.origin = Some(origin);
                self.advance(&mut progress);
            }
            // An earlier copy of the command may have been applied, so the client must not repeat
            // it in another session.
            Output::Ended { origin } if Some(origin) == progress.origin => {
                progress.origin = None;
                self.advance(&mut progress);
            }
            Output::Opened { ticket, session } if ticket == progress.ticket => {
                progress.origin = Some(first_origin(ticket, session));
                if let Step::Open = self.step(progress) {
                    self.advance(&mut progress);
                }
            }
            _ => return None,
        }
        progress.ticket = next_ticket(progress.ticket);
        progress.is_waiting = false;
        Some(progress)
    }

    fn advance(&self, progress: &mut Progress) {
        match progress.lap {
            Lap::Endless if progress.left == 1 => progress.left = self.script.len(),
            Lap::Endless | Lap::Last => progress.left -= 1,
            Lap::Ending => {
                progress.left = LAST_STEPS;
                progress.lap = Lap::Last;
            }
        }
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
