//! A server is a [`Node`] whose responses go to the clients, and whose requests are bounded.

use std::borrow::Cow;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use derive_where::derive_where;
use quorate::protocol::ProcessId;
use quorate::raft::OrMembership;
use quorate::replicated_log::{self, Proposal, Term};
use quorate_actors::adapter::{self, Code, Node};
use stateright::actor::{Actor, Command, Id, Out};

use super::actor::{Message, Participant, State, Storage, Timer};
use super::client::{PAUSE, addressee};
use super::logs::Log;
use super::machine::{Output, Request};
use super::prefix::{FIRST_TERM, Prefix, Start};
use super::scenario::{Scenario, server_id};

#[derive_where(Clone, Debug)]
pub struct Server<L: Log> {
    id: ProcessId,
    #[derive_where(skip)]
    node: Node<L>,
    start: Start<L>,
    scenario: Scenario,
    last_term: Term,
}

impl<L: Log> Server<L> {
    pub(super) fn all(
        scenario: &Scenario,
        code: &Code<L, L::Rules>,
        prefix: &Prefix<L>,
    ) -> Vec<Self> {
        let mut servers = Vec::new();
        for (id, start) in (0..).map(ProcessId).zip(&prefix.servers) {
            let protocol = L::of_server(id, scenario, code.rules);
            let nodes = Node::all(&protocol, |_, _| true, L::timeouts(scenario));
            servers.push(Self {
                id,
                node: code.planted(nodes).swap_remove(id.index()),
                start: start.clone(),
                scenario: scenario.clone(),
                last_term: scenario.terms::<L>().last,
            });
        }
        servers
    }

    pub(super) fn name(&self) -> String {
        self.node.name()
    }

    /// Continues from the end of the prefix.
    pub(super) fn start(&self, out: &mut Out<Participant<L>>) -> State<L> {
        if self.scenario.absent.map(server_id) == Some(self.id) {
            out.set_timer(Timer::Return, PAUSE..PAUSE);
            return State::Absent;
        }
        for (timer, range) in &self.start.timers {
            self.set_timer(&self.start.state, *timer, range.clone(), out);
        }
        out.save(Storage::Server(self.start.disk.clone()));
        State::Server(self.id, self.start.state.clone())
    }

    pub(super) fn on_return(&self, out: &mut Out<Participant<L>>) -> State<L> {
        out.save(Storage::Server(self.start.disk.clone()));
        self.restart(&self.start.disk, out)
    }

    pub(super) fn restart(&self, disk: &L::Durable, out: &mut Out<Participant<L>>) -> State<L> {
        let disk = Some(disk.clone());
        let restarted = self.step(&self.start.state, out, |state, commands| {
            *state = Cow::Owned(self.node.on_start(self.actor_id(), &disk, commands));
        });
        restarted.expect("the handler replaces the state")
    }

    pub(super) fn on_message(
        &self,
        state: &L::State,
        src: Id,
        message: Message<L>,
        out: &mut Out<Participant<L>>,
    ) -> Option<State<L>> {
        let message = match message {
            Message::Peer(message) => adapter::Message::Peer(message),
            Message::Request(request) if !self.admits(state, &request) => return None,
            Message::Request(request) | Message::Retry(request) => {
                adapter::Message::Request(request)
            }
            Message::Response(_) | Message::Report(_) => return None,
        };
        self.step(state, out, |state, commands| {
            self.node
                .on_msg(self.actor_id(), state, src, message, commands);
        })
    }

    pub(super) fn on_timeout(
        &self,
        state: &L::State,
        timer: Timer,
        out: &mut Out<Participant<L>>,
    ) -> Option<State<L>> {
        let timer = match timer {
            Timer::Election => replicated_log::Timer::Election,
            _ => replicated_log::Timer::Heartbeat,
        };
        self.step(state, out, |state, commands| {
            self.node
                .on_timeout(self.actor_id(), state, &timer, commands);
        })
    }

    /// Whether a request is within the scenario's bounds. The network can deliver a request any
    /// number of times, and each delivery would append an entry or begin a round of heartbeats.
    fn admits(&self, state: &L::State, request: &Request<L::Machine>) -> bool {
        let server = L::view(self.id, state);
        match request {
            Request::Read(_) => {
                let reads = server.leader.map_or(0, |leader| leader.reads_begun);
                reads < self.scenario.reads.into()
            }
            Request::Propose(proposals) => proposals.iter().all(|proposal| match proposal {
                Proposal::OpenSession { ticket, .. } => server.copies(*ticket) == 0,
                Proposal::Command {
                    command: OrMembership::Machine(tagged),
                    ..
                } => server.copies(tagged.ticket) < self.scenario.copies.into(),
                // The protocol itself refuses a repeated membership change.
                Proposal::Command { .. } => true,
            }),
            Request::TakeSnapshot => {
                let has_changed = server.compacted_machine() != server.applied.machine;
                server.taken.is_none() && has_changed && server.has_committed_in_term()
            }
            Request::Compact => server.taken.is_some(),
            Request::Transfer(_) => server.term == FIRST_TERM,
        }
    }

    fn actor_id(&self) -> Id {
        Id::from(self.id.index())
    }

    /// Runs one of the node's handlers. Returns the new state, if it has changed.
    fn step(
        &self,
        state: &L::State,
        out: &mut Out<Participant<L>>,
        handler: impl FnOnce(&mut Cow<L::State>, &mut Out<Node<L>>),
    ) -> Option<State<L>> {
        let mut state = Cow::Borrowed(state);
        let mut commands = Out::new();
        // The checker would look for a panic's run without reductions, which these runs are too
        // long for. As a state, the panic violates an invariant instead.
        if let Err(panic) = catch_unwind(AssertUnwindSafe(|| handler(&mut state, &mut commands))) {
            let formatted = panic.downcast_ref::<String>().map(String::as_str);
            let message = formatted.or(panic.downcast_ref::<&str>().copied());
            return Some(State::Panicked(message.unwrap_or_default().to_owned()));
        }
        self.forward(&state, commands, out);
        match state {
            Cow::Owned(state) => Some(State::Server(self.id, state)),
            Cow::Borrowed(_) => None,
        }
    }

    /// Translates the node's commands. `state` is the state after its step.
    fn forward(&self, state: &L::State, commands: Out<Node<L>>, out: &mut Out<Participant<L>>) {
        for command in commands {
            match command {
                Command::Send(to, adapter::Message::Peer(message)) => {
                    out.send(to, Message::Peer(message));
                }
                Command::Send(_, adapter::Message::Output(output)) => self.route(output, out),
                Command::SetTimer(timer, range) => self.set_timer(state, timer, range, out),
                Command::CancelTimer(replicated_log::Timer::Election) => {
                    out.cancel_timer(Timer::Election);
                }
                Command::CancelTimer(replicated_log::Timer::Heartbeat) => cancel_heartbeat(out),
                Command::Save(disk) => out.save(Storage::Server(disk)),
                Command::Send(..) | Command::ChooseRandom(..) => {
                    unreachable!("a node sends no requests, and makes no random choices")
                }
            }
        }
    }

    fn route(&self, output: L::Output, out: &mut Out<Participant<L>>) {
        let common: Output<L::Machine> = output.clone().into();
        if let Some(client) = addressee(&common) {
            out.send(self.scenario.client_id(client), Message::Response(common));
        } else if let Output::Leads { .. } | Output::Committed { .. } = common {
            out.send(self.scenario.operator_id(), Message::Report(output));
        }
    }

    /// The protocols use one timer for a leader's heartbeats and a follower's minimum timeout. It
    /// has several names here, because a scenario postpones it unless an election may need it.
    fn set_timer(
        &self,
        state: &L::State,
        timer: replicated_log::Timer,
        range: Range<Duration>,
        out: &mut Out<Participant<L>>,
    ) {
        if timer == replicated_log::Timer::Election {
            return out.set_timer(Timer::Election, range);
        }
        cancel_heartbeat(out);
        let server = L::view(self.id, state);
        if server.leader.is_some() {
            out.set_timer(Timer::Heartbeat, range);
        } else if server.term < self.last_term {
            out.set_timer(Timer::Silence, range);
        } else {
            out.set_timer(Timer::LateSilence, range);
        }
    }
}

fn cancel_heartbeat<L: Log>(out: &mut Out<Participant<L>>) {
    for timer in [Timer::Heartbeat, Timer::Silence, Timer::LateSilence] {
        out.cancel_timer(timer);
    }
}
