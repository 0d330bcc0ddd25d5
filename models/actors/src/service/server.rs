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

use super::client::{PAUSE, addressee};
use super::logs::Log;
use super::machine::{Output, Request};
use super::prefix::{Prefix, Start};
use super::scenario::{FIRST_TERM, Scenario, server_id};
use super::state::{Message, State, Storage, Timer};

#[derive_where(Clone, Debug)]
pub struct Server<L: Log> {
    id: ProcessId,
    #[derive_where(skip)]
    node: Node<L>,
    start: Start<L>,
    scenario: Scenario,
    last_term: Term,
}

impl<L: Log> Actor for Server<L> {
    type Msg = Message<L>;
    type State = State<L>;
    type Storage = Storage<L>;
    type Timer = Timer;
    type Random = ();

    fn on_start(&self, id: Id, saved: &Option<Storage<L>>, out: &mut Out<Self>) -> State<L> {
        if let Some(Storage::Server(disk)) = saved {
            return self.restart(id, disk, out);
        }
        if self.scenario.absent.map(server_id) == Some(self.id) {
            out.set_timer(Timer::Return, PAUSE..PAUSE);
            return State::Absent;
        }
        // The server continues from the end of the prefix.
        for (timer, range) in &self.start.timers {
            self.set_timer(&self.start.state, *timer, range.clone(), out);
        }
        out.save(Storage::Server(self.start.disk.clone()));
        State::Server(self.id, self.start.state.clone())
    }

    fn on_msg(
        &self,
        id: Id,
        state: &mut Cow<State<L>>,
        src: Id,
        msg: Message<L>,
        out: &mut Out<Self>,
    ) {
        self.step(state, out, |own, commands| {
            let message = match msg {
                Message::Peer(message) => adapter::Message::Peer(message),
                Message::Request(request) if !self.admits(own, &request) => return,
                Message::Request(request) | Message::Retry(request) => {
                    adapter::Message::Request(request)
                }
                Message::Response(_) | Message::Report(_) => return,
            };
            self.node.on_msg(id, own, src, message, commands);
        });
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<State<L>>, timer: &Timer, out: &mut Out<Self>) {
        if *timer == Timer::Return {
            out.save(Storage::Server(self.start.disk.clone()));
            *state = Cow::Owned(self.restart(id, &self.start.disk, out));
            return;
        }
        let timer = match timer {
            Timer::Election => replicated_log::Timer::Election,
            _ => replicated_log::Timer::Heartbeat,
        };
        self.step(state, out, |own, commands| {
            self.node.on_timeout(id, own, &timer, commands);
        });
    }

    fn name(&self) -> String {
        self.node.name()
    }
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
                last_term: scenario.terms(L::next_term).last,
            });
        }
        servers
    }

    fn restart(&self, id: Id, disk: &L::Durable, out: &mut Out<Self>) -> State<L> {
        let disk = Some(disk.clone());
        let mut state = Cow::Owned(State::Server(self.id, self.start.state.clone()));
        self.step(&mut state, out, |own, commands| {
            *own = Cow::Owned(self.node.on_start(id, &disk, commands));
        });
        state.into_owned()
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

    /// Runs one of the node's handlers, unless the server is absent or has panicked.
    fn step(
        &self,
        state: &mut Cow<State<L>>,
        out: &mut Out<Self>,
        handler: impl FnOnce(&mut Cow<L::State>, &mut Out<Node<L>>),
    ) {
        let Some(mut own) = state.protocol().map(Cow::Borrowed) else {
            return;
        };
        let mut commands = Out::new();
        // The checker would look for a panic's run without reductions, which these runs are too
        // long for. As a state, the panic violates an invariant instead.
        if let Err(panic) = catch_unwind(AssertUnwindSafe(|| handler(&mut own, &mut commands))) {
            let formatted = panic.downcast_ref::<String>().map(String::as_str);
            let message = formatted.or(panic.downcast_ref::<&str>().copied());
            *state = Cow::Owned(State::Panicked(message.unwrap_or_default().to_owned()));
            return;
        }
        self.forward(&own, commands, out);
        if let Cow::Owned(own) = own {
            *state = Cow::Owned(State::Server(self.id, own));
        }
    }

    /// Translates the node's commands. `state` is the state after its step.
    fn forward(&self, state: &L::State, commands: Out<Node<L>>, out: &mut Out<Self>) {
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

    fn route(&self, output: L::Output, out: &mut Out<Self>) {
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
        out: &mut Out<Self>,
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

fn cancel_heartbeat<L: Log>(out: &mut Out<Server<L>>) {
    for timer in [Timer::Heartbeat, Timer::Silence, Timer::LateSilence] {
        out.cancel_timer(timer);
    }
}
