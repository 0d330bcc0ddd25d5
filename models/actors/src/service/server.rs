//! A server is a [`Node`] whose responses go to the clients, and whose requests are bounded.

use std::borrow::Cow;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use derive_where::derive_where;
use quorate::protocol::{DiskState, EffectList, Input, ProcessId, RecordOf};
use quorate::raft::OrMembership;
use quorate::replicated_log::{self, Entry, Proposal, Refusal, Term};
use quorate_actors::adapter::{self, Code, MessageOf, Node};
use quorate_actors::assertions::Assertions;
use quorate_actors::faults::{Disk, LostWrites, buffered, start_buffered};
use stateright::actor::{Actor, ActorModelAction, Command, Id, Out};

use super::client::{PAUSE, addressee};
use super::logs::Log;
use super::machine::{Output, Request};
use super::prefix::{Prefix, Start};
use super::rollbacks;
use super::scenario::{FIRST_LEADER, FIRST_TERM, Scenario, server_id};
use super::state::{Message, State, Storage, Timer};
use super::view::View;
use super::walks::chores;
use super::walks::events::{self, Event, Note};

pub type Action<L> = ActorModelAction<Message<L>, Timer, ()>;
type NodeAction<L> = ActorModelAction<MessageOf<L>, replicated_log::Timer, ()>;

#[derive_where(Clone, Debug)]
pub struct Server<L: Log> {
    id: ProcessId,
    #[derive_where(skip)]
    node: Node<L>,
    #[derive_where(skip)]
    protocol: L,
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
        match saved {
            Some(Storage::Server(disk)) => self.restart(disk, out, |saved, commands| {
                self.node.on_start(id, saved, commands)
            }),
            _ => self.begin(out),
        }
    }

    fn on_msg(
        &self,
        id: Id,
        state: &mut Cow<State<L>>,
        src: Id,
        msg: Message<L>,
        out: &mut Out<Self>,
    ) {
        if let Message::Restore(records) = &msg {
            return self.roll_back(id, state, records, out);
        }
        let reminder = self.ignored_reminder(state, &msg);
        self.on_atomic(state, Action::Deliver { src, dst: id, msg }, out);
        if let Some(event) = reminder
            && state.protocol().and_then(L::alarm).is_none()
        {
            out.send(self.scenario.operator_id(), Message::Rollback(event));
        }
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<State<L>>, timer: &Timer, out: &mut Out<Self>) {
        if *timer == Timer::Return {
            *state = Cow::Owned(self.on_start(id, &self.save_first_disk(out), out));
            return;
        }
        self.on_atomic(state, Action::Timeout(id, *timer), out);
    }

    fn name(&self) -> String {
        self.node.name()
    }
}

impl<L: Log> Server<L> {
    pub(super) fn all(
        scenario: &Scenario,
        code: &Code<L, L::Rules>,
        assertions: &Assertions<L>,
        prefix: &Prefix<L>,
    ) -> Vec<Self> {
        let mut servers = Vec::new();
        for (id, start) in (0..).map(ProcessId).zip(&prefix.servers) {
            let protocol = L::of_server(id, scenario, code.rules);
            let mut nodes = Node::all(&protocol, |_, _| true, L::timeouts(scenario));
            assertions.attach(&mut nodes);
            servers.push(Self {
                id,
                node: code.planted(nodes).swap_remove(id.index()),
                protocol,
                start: start.clone(),
                scenario: scenario.clone(),
                last_term: scenario.terms(L::next_term).last,
            });
        }
        servers
    }

    /// The server continues from the end of the prefix, unless it is absent.
    fn begin(&self, out: &mut Out<Self>) -> State<L> {
        if self.scenario.absent.map(server_id) == Some(self.id) {
            if !self.scenario.has_absent_learner() {
                out.set_timer(Timer::Return, PAUSE..PAUSE);
            }
            return State::Absent;
        }
        if self.scenario.walk.is_some() && self.id == FIRST_LEADER {
            chores::begin(&self.scenario, out);
        }
        for (timer, range) in &self.start.timers {
            self.set_timer(&self.start.state, *timer, range.clone(), out);
        }
        self.save_first_disk(out);
        State::Server(self.id, self.start.state.clone())
    }

    /// Saves and returns the disk at the end of the prefix.
    fn save_first_disk(&self, out: &mut Out<Self>) -> Option<Storage<L>> {
        self.save(&self.start.state, self.start.disk.clone(), out);
        Some(Storage::Server(self.start.disk.clone()))
    }

    fn is_rolled_back(&self) -> bool {
        self.scenario.rolled_back.map(server_id) == Some(self.id)
    }

    /// Only the disks of the scenario's own terms are copied, so that the rollbacks end.
    fn save(&self, state: &L::State, disk: L::Durable, out: &mut Out<Self>) {
        if self.is_rolled_back() && L::view(self.id, state).term <= self.last_term {
            out.send(self.id.index().into(), Message::Restore(disk.records()));
        }
        out.save(Storage::Server(disk));
    }

    /// Restarts the server from an earlier copy of its disk, unless an alarm has stopped it.
    fn roll_back(
        &self,
        id: Id,
        state: &mut Cow<State<L>>,
        records: &[RecordOf<L>],
        out: &mut Out<Self>,
    ) {
        let Some(before) = state.protocol().filter(|it| L::alarm(it).is_none()) else {
            return;
        };
        let mut disk = L::Durable::default();
        for record in records {
            disk.apply(record);
        }
        for timer in self.protocol.timers(before) {
            cancel(Timer::new(timer), out);
        }
        out.save(Storage::Server(disk.clone()));
        let next = self.on_start(id, &Some(Storage::Server(disk)), out);
        if let Some(after) = next.server() {
            for event in rollbacks::lost_entries(&L::view(self.id, before), &after) {
                out.send(self.scenario.operator_id(), Message::Rollback(event));
            }
        }
        *state = Cow::Owned(next);
    }

    /// What the history must learn if the server does not stop at `message`.
    fn ignored_reminder(&self, state: &State<L>, message: &Message<L>) -> Option<rollbacks::Event> {
        match message {
            Message::Peer(message) if self.is_rolled_back() => {
                rollbacks::ignored_reminder::<L>(&state.server()?, message)
            }
            _ => None,
        }
    }

    fn restart(
        &self,
        disk: &L::Durable,
        out: &mut Out<Self>,
        start: impl FnOnce(&Option<L::Durable>, &mut Out<Node<L>>) -> L::State,
    ) -> State<L> {
        let restarted = self.run(&self.start.state, out, |own, commands| {
            *own = Cow::Owned(start(&Some(disk.clone()), commands));
        });
        restarted.expect("the handler replaces the state")
    }

    /// Takes a start whose writes stay in `disk` until a random choice syncs them.
    pub(super) fn start_buffered(
        &self,
        lost: LostWrites,
        disk: &mut Disk<L>,
        saved: &Option<Storage<L>>,
        out: &mut Out<Self>,
    ) -> State<L> {
        let Some(Storage::Server(recovered) | Storage::Behind(recovered)) = saved else {
            return self.begin(out);
        };
        if let Some(Storage::Behind(_)) = saved {
            self.note(Note::Event(Event::LostWrite), out);
            out.save(Storage::Server(recovered.clone()));
        }
        let state = self.restart(recovered, out, |saved, commands| {
            start_buffered((&self.node, lost), disk, saved, commands)
        });
        if let Some(synced) = disk.synced() {
            out.save(Storage::Behind(synced.clone()));
        }
        state
    }

    fn on_atomic(&self, state: &mut Cow<State<L>>, action: Action<L>, out: &mut Out<Self>) {
        self.step(state, action, out, |own, action, commands| match action {
            ActorModelAction::Deliver { src, dst, msg } => {
                self.node.on_msg(dst, own, src, msg, commands)
            }
            ActorModelAction::Timeout(id, timer) => self.node.on_timeout(id, own, &timer, commands),
            _ => {}
        });
    }

    /// Takes a step whose writes stay in `disk` until a random choice syncs them.
    pub(super) fn on_buffered(
        &self,
        lost: LostWrites,
        disk: &mut Disk<L>,
        state: &mut Cow<State<L>>,
        action: Action<L>,
        out: &mut Out<Self>,
    ) {
        if let Action::Timeout(_, Timer::Return) = action {
            *state = Cow::Owned(self.start_buffered(lost, disk, &self.save_first_disk(out), out));
            return;
        }
        let was_synced = disk.synced().is_none();
        self.step(state, action, out, |own, action, commands| {
            buffered((&self.node, lost), disk, own, action, commands);
        });
        if let Some(synced) = disk.synced()
            && (was_synced || out.iter().any(|it| matches!(it, Command::Save(_))))
        {
            out.save(Storage::Behind(synced.clone()));
        }
    }

    /// The node's part of an action, or `None` if the server ignores it.
    fn translate(
        &self,
        state: &L::State,
        action: Action<L>,
        out: &mut Out<Self>,
    ) -> Option<NodeAction<L>> {
        use ActorModelAction::{Deliver, SelectRandom, Timeout};
        Some(match action {
            Deliver { src, dst, msg } => {
                let msg = match msg {
                    Message::Peer(message) => adapter::Message::Peer(message),
                    Message::Request(request) if !self.admits(state, &request) => return None,
                    Message::Request(request) | Message::Retry(request) => {
                        adapter::Message::Request(request)
                    }
                    Message::Response(_)
                    | Message::Report(_)
                    | Message::Note(_)
                    | Message::Observation(_)
                    | Message::Restore(_)
                    | Message::Rollback(_) => return None,
                };
                Deliver { src, dst, msg }
            }
            Timeout(dst, timer @ (Timer::Transfer | Timer::Reconfigure)) => {
                let request = chores::request(&self.scenario, &L::view(self.id, state), timer)?;
                out.set_timer(timer, chores::INTERVAL..chores::INTERVAL);
                Deliver {
                    src: self.scenario.operator_id(),
                    dst,
                    msg: adapter::Message::Request(request),
                }
            }
            Timeout(id, timer) => Timeout(id, timer.of_log()?),
            SelectRandom { actor, key, random } => SelectRandom { actor, key, random },
            _ => return None,
        })
    }

    /// Whether a request is within the scenario's bounds. The network can deliver a request any
    /// number of times, and each delivery would append an entry or begin a round of heartbeats.
    fn admits(&self, state: &L::State, request: &Request<L::Machine>) -> bool {
        if self.scenario.walk.is_some() {
            return true;
        }
        let server = L::view(self.id, state);
        match request {
            Request::Read(_) => {
                let reads = server.leader.map_or(0, |leader| leader.reads_begun);
                reads < self.scenario.reads.into()
                    || self.scenario.leases && self.changes_nothing(state, request)
            }
            Request::Propose(_) if self.is_full(&server) => false,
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

    fn is_full(&self, server: &View<'_, L::Machine>) -> bool {
        let entries = server.entries.iter();
        let commands = entries.filter(|(_, entry)| matches!(entry, Entry::Command { .. }));
        (self.scenario.log_commands).is_some_and(|most| commands.count() >= most.into())
    }

    /// A read that a lease answers needs no bound, because it leads to no new state.
    fn changes_nothing(&self, state: &L::State, request: &Request<L::Machine>) -> bool {
        let mut next = state.clone();
        let input = Input::Submit(request.clone());
        (self.protocol).step(self.id, &mut next, input, &mut EffectList::new());
        next == *state
    }

    /// Passes an action to the node, unless the server is absent or has panicked.
    fn step(
        &self,
        state: &mut Cow<State<L>>,
        action: Action<L>,
        out: &mut Out<Self>,
        handler: impl FnOnce(&mut Cow<L::State>, NodeAction<L>, &mut Out<Node<L>>),
    ) {
        if let Some(before) = state.protocol()
            && let Some(action) = self.translate(before, action, out)
            && let Some(next) =
                self.run(before, out, |own, commands| handler(own, action, commands))
        {
            self.follow_up(before, &next, out);
            *state = Cow::Owned(next);
        }
    }

    /// Adds a walk's chores and notes to a step.
    fn follow_up(&self, before: &L::State, after: &State<L>, out: &mut Out<Self>) {
        let (Some(conditions), Some(after)) = (&self.scenario.walk, after.protocol()) else {
            return;
        };
        let (before, after) = (L::view(self.id, before), L::view(self.id, after));
        if before.leader.is_none() && after.leader.is_some() {
            chores::begin(&self.scenario, out);
        }
        chores::compact(conditions.snapshot_every, &before, &after, out);
        for note in events::notes(&before, &after) {
            self.note(note, out);
        }
    }

    fn note(&self, note: Note, out: &mut Out<Self>) {
        if self.scenario.walk.is_some() {
            out.send(self.scenario.operator_id(), Message::Note(note));
        }
    }

    /// Runs one of the node's handlers. Returns the next state if it differs.
    fn run(
        &self,
        before: &L::State,
        out: &mut Out<Self>,
        handler: impl FnOnce(&mut Cow<L::State>, &mut Out<Node<L>>),
    ) -> Option<State<L>> {
        let mut own = Cow::Borrowed(before);
        let mut commands = Out::new();
        // The checker would look for a panic's run without reductions, which these runs are too
        // long for. As a state, the panic violates an invariant instead.
        if let Err(panic) = catch_unwind(AssertUnwindSafe(|| handler(&mut own, &mut commands))) {
            let formatted = panic.downcast_ref::<String>().map(String::as_str);
            let message = formatted.or(panic.downcast_ref::<&str>().copied());
            return Some(State::Panicked(message.unwrap_or_default().to_owned()));
        }
        self.forward(&own, commands, out);
        match own {
            Cow::Owned(own) => Some(State::Server(self.id, own)),
            Cow::Borrowed(_) => None,
        }
    }

    /// Translates the node's commands. `state` is the state after its step.
    fn forward(&self, state: &L::State, commands: Out<Node<L>>, out: &mut Out<Self>) {
        for command in commands {
            match command {
                Command::Send(to, adapter::Message::Peer(message)) => {
                    if self
                        .scenario
                        .has_link(self.id, ProcessId(usize::from(to) as u16))
                    {
                        if self.scenario.keep_alives
                            && let Some(keep_alive) = L::keep_alive(&message)
                        {
                            out.send(to, Message::Peer(keep_alive));
                        }
                        out.send(to, Message::Peer(message));
                    }
                }
                Command::Send(_, adapter::Message::Output(output)) => self.route(output, out),
                Command::Send(_, adapter::Message::Observation(observation)) => {
                    out.send(
                        self.scenario.operator_id(),
                        Message::Observation(observation),
                    );
                }
                Command::SetTimer(timer, range) => self.set_timer(state, timer, range, out),
                Command::CancelTimer(timer) => cancel(Timer::new(timer), out),
                Command::Save(disk) => self.save(state, disk, out),
                Command::ChooseRandom(key, options) => out.choose_random(key, options),
                Command::Send(..) => unreachable!("a node sends no requests"),
            }
        }
    }

    fn route(&self, output: L::Output, out: &mut Out<Self>) {
        let common: Output<L::Machine> = output.clone().into();
        if let Some(client) = addressee(&common) {
            out.send(self.scenario.client_id(client), Message::Response(common));
        } else if let Output::Leads { .. } | Output::Committed { .. } = common {
            // No property of a rollback reads these reports.
            if self.scenario.rolled_back.is_none() {
                out.send(self.scenario.operator_id(), Message::Report(output));
            }
        } else if let Output::Refused {
            why: Refusal::Full, ..
        } = common
        {
            self.note(Note::Event(Event::Overloaded), out);
        }
    }

    /// Some timers have two names here, because they matter only if an election may follow.
    fn set_timer(
        &self,
        state: &L::State,
        timer: replicated_log::Timer,
        range: Range<Duration>,
        out: &mut Out<Self>,
    ) {
        let timer = Timer::new(timer);
        let Some(late) = timer.late() else {
            return out.set_timer(timer, range);
        };
        cancel(timer, out);
        let server = L::view(self.id, state);
        // A server in the last term may still have to vote, unless it has an entry of that term.
        let term = match timer {
            Timer::Promise => server.last_entry_term(),
            _ => server.term,
        };
        if term < self.last_term || self.scenario.walk.is_some() {
            out.set_timer(timer, range);
        } else {
            out.set_timer(late, range);
        }
    }
}

fn cancel<L: Log>(timer: Timer, out: &mut Out<Server<L>>) {
    out.cancel_timer(timer);
    if let Some(late) = timer.late() {
        out.cancel_timer(late);
    }
}
