//! The actors: one *site* for each process, and one that chooses the clients' workload.
//!
//! A site is a process together with its clients. Each operation of a workload is a message in
//! flight to its site, which ignores that message until the client's earlier operations have
//! returned. An operation thus begins at any moment, and lasts no longer than the protocol needs.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt::{self, Debug};

use derive_where::derive_where;
use quorate::mutant::Mutated;
use quorate::protocol::{ProcessId, Protocol};
use quorate::replication::Ticket;
use quorate::timing::FALLBACK_TIMEOUT;
use quorate_actors::adapter::{self, DefaultTimeouts, Node};
use quorate_actors::faults::{Disk, Disks, buffered, start_buffered};
use stateright::actor::{Actor, ActorModelAction, Command, Envelope, Id, Out};

use super::objects::{ClientOutput, ClientRequest, Reply};
use super::workload::{Action, Workload};
use super::{Key, Replicated};

/// The number of a client in its workload.
pub type Client = u16;

/// A client's request.
#[derive(Clone, Copy, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Invocation {
    pub client: Client,
    /// How many operations of this client precede it.
    pub index: usize,
    pub key: Key,
    pub action: Action,
}

/// The response to a client.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Completion {
    pub client: Client,
    pub reply: Reply,
}

/// A message of the clients.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Request {
    /// The clients send themselves one of these for each workload. The first to arrive counts.
    Choose(Workload),
    Invoke(Invocation),
}

pub type Message<P> = adapter::Message<<P as Protocol>::Message, Request, Completion>;

/// The requests of a workload. `clients` is the id that sends them.
pub fn requests<P: Protocol>(workload: &Workload, clients: Id) -> Vec<Envelope<Message<P>>> {
    let mut envelopes = Vec::new();
    for (client, own) in (0..).zip(&workload.0) {
        for (index, &(key, action)) in own.operations.iter().enumerate() {
            let invocation = Invocation {
                client,
                index,
                key,
                action,
            };
            envelopes.push(Envelope {
                src: clients,
                dst: Id::from(own.process.index()),
                msg: adapter::Message::Request(Request::Invoke(invocation)),
            });
        }
    }
    envelopes
}

/// An actor of the model.
#[expect(
    clippy::large_enum_variant,
    reason = "actors are few, and not part of a state"
)]
pub enum Member<P: Replicated> {
    Site(Site<P>),
    /// Chooses a workload, and sends its requests.
    Clients,
}

/// A process with its clients.
pub struct Site<P: Replicated> {
    protocol: Mutated<P>,
    node: Node<Mutated<P>>,
    pub disks: Disks,
    /// Whether the site can crash. Otherwise it need not save anything.
    pub restarts: bool,
    /// A client waits with a request that would begin a higher term or ballot.
    pub round_max: u64,
    /// The messages that the network always loses.
    pub is_lost: fn(&P::Message) -> bool,
    /// The state in which the process begins, unless it begins with an empty disk.
    pub begins_in: Option<P::State>,
    /// The id that gets the responses in place of the clients. Only the history reads them.
    pub observer: Option<Id>,
}

/// The progress of a client. It survives a crash of the client's process.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, PartialEq)]
struct Session {
    invoked: usize,
    returned: usize,
}

#[derive_where(Clone, Debug, Hash, PartialEq)]
pub struct SiteState<P: Replicated> {
    pub process: P::State,
    pub disk: Disk<Mutated<P>>,
    sessions: BTreeMap<Client, Session>,
    /// The operations that the process has to answer. A crash erases them, and their clients then
    /// wait forever.
    pub waiting: BTreeMap<Ticket, Invocation>,
}

#[derive_where(Clone, Hash, PartialEq)]
pub enum State<P: Replicated> {
    Site(SiteState<P>),
    Clients { has_chosen: bool },
}

#[derive_where(Clone, Hash, PartialEq)]
pub enum Storage<P: Replicated> {
    Site {
        disk: P::Durable,
        sessions: Sessions,
    },
    HasChosen,
}

#[derive(Clone, Debug, Hash, PartialEq)]
pub struct Sessions(BTreeMap<Client, Session>);

impl<P: Replicated> State<P> {
    pub fn site(&self) -> Option<&SiteState<P>> {
        match self {
            Self::Site(site) => Some(site),
            Self::Clients { .. } => None,
        }
    }

    /// Whether a request is unanswered although the process's disk has nothing left to sync. The
    /// process then needs a message or a timeout.
    pub fn waits_for_others(&self) -> bool {
        self.site()
            .is_some_and(|site| !site.waiting.is_empty() && site.disk.unsynced() == 0)
    }

    /// Whether this actor will ignore `message` from now on.
    pub fn is_spent(&self, message: &Message<P>) -> bool {
        match (self, message) {
            (Self::Site(site), adapter::Message::Peer(message)) => {
                let ticket = P::request_answered_by(message);
                ticket.is_some_and(|it| !site.waiting.contains_key(&it))
                    || P::is_spent(&site.process, message)
            }
            (Self::Site(site), adapter::Message::Request(Request::Invoke(it))) => {
                it.index < site.session(it.client).invoked
            }
            (Self::Clients { has_chosen }, adapter::Message::Request(_)) => *has_chosen,
            _ => true,
        }
    }
}

impl<P: Replicated> SiteState<P> {
    fn session(&self, client: Client) -> Session {
        self.sessions.get(&client).copied().unwrap_or_default()
    }

    /// Whether the client's earlier operations have returned, and this one has not begun.
    fn is_next(&self, invocation: Invocation) -> bool {
        let session = self.session(invocation.client);
        session.invoked == invocation.index && session.returned == invocation.index
    }

    /// Begins an operation, and returns its ticket.
    fn invoke(&mut self, invocation: Invocation) -> Ticket {
        self.sessions.entry(invocation.client).or_default().invoked += 1;
        let ticket = self.sessions.values().map(|it| it.invoked as Ticket).sum();
        self.waiting.insert(ticket, invocation);
        ticket
    }

    /// Ends the operation that `output` answers, if a client waits for it.
    fn complete(&mut self, output: &P::Output) -> Option<Completion> {
        let (ticket, reply) = output.reply()?;
        if reply == Reply::Done && self.waiting.get(&ticket)?.action == Action::Read {
            return None;
        }
        let client = self.waiting.remove(&ticket)?.client;
        if reply == Reply::Refused {
            return None;
        }
        self.sessions.entry(client).or_default().returned += 1;
        Some(Completion { client, reply })
    }
}

type NodeAction<P> = ActorModelAction<adapter::MessageOf<Mutated<P>>, <P as Protocol>::Timer, ()>;

impl<P: Replicated> Site<P> {
    /// One site for each process. They have atomic disks, and never restart.
    pub fn all(protocol: &Mutated<P>) -> Vec<Self> {
        let timeouts = DefaultTimeouts::of(protocol);
        let nodes = Node::all(protocol, |_, _| true, timeouts);
        let site = |node| Self {
            protocol: protocol.clone(),
            node,
            disks: None,
            restarts: false,
            round_max: u64::MAX,
            is_lost: |_| false,
            begins_in: None,
            observer: None,
        };
        nodes.into_iter().map(site).collect()
    }

    fn start(
        &self,
        id: Id,
        storage: &Option<Storage<P>>,
        out: &mut Out<Member<P>>,
    ) -> SiteState<P> {
        let (mut saved, mut sessions) = (None, BTreeMap::new());
        if let Some(Storage::Site {
            disk,
            sessions: Sessions(own),
        }) = storage
        {
            let disk = saved.insert(disk.clone());
            if let Some(lose_records) = self.protocol.recovered {
                lose_records(ProcessId(usize::from(id) as u16), disk);
            }
            sessions.clone_from(own);
        }
        let (mut disk, mut commands) = (Disk::default(), Out::new());
        let process = match (&self.begins_in, self.disks) {
            (Some(state), _) => {
                for timer in self.protocol.timers(state) {
                    commands.set_timer(timer, FALLBACK_TIMEOUT..FALLBACK_TIMEOUT);
                }
                state.clone()
            }
            (None, Some(lost)) => {
                start_buffered((&self.node, lost), &mut disk, &saved, &mut commands)
            }
            (None, None) => self.node.on_start(id, &saved, &mut commands),
        };
        let mut site = SiteState {
            process,
            disk,
            sessions,
            waiting: BTreeMap::new(),
        };
        self.carry_out(commands, &mut site, out);
        self.save(&site, out);
        site
    }

    fn receive(
        &self,
        id: Id,
        state: &mut Cow<'_, State<P>>,
        src: Id,
        message: Message<P>,
        out: &mut Out<Member<P>>,
    ) {
        let Some(before) = state.site() else {
            return;
        };
        let (mut site, msg) = match message {
            adapter::Message::Peer(message) => (before.clone(), adapter::Message::Peer(message)),
            adapter::Message::Request(Request::Invoke(it)) if before.is_next(it) => {
                let mut site = before.clone();
                let request = P::Request::new(site.invoke(it), it.key, it.action);
                (site, adapter::Message::Request(request))
            }
            _ => return,
        };
        let is_request = matches!(msg, adapter::Message::Request(_));
        let commands = self.step(&mut site, ActorModelAction::Deliver { src, dst: id, msg });
        if is_request && P::round(&site.process) > self.round_max.max(P::round(&before.process)) {
            return;
        }
        self.finish(site, commands, state, out);
    }

    /// Passes an action to the adapter.
    fn step(&self, site: &mut SiteState<P>, action: NodeAction<P>) -> Out<Node<Mutated<P>>> {
        let (mut process, mut commands) = (Cow::Borrowed(&site.process), Out::new());
        match (self.disks, action) {
            (Some(lost), action) => {
                buffered(
                    (&self.node, lost),
                    &mut site.disk,
                    &mut process,
                    action,
                    &mut commands,
                );
            }
            (None, ActorModelAction::Deliver { src, dst, msg }) => {
                self.node.on_msg(dst, &mut process, src, msg, &mut commands);
            }
            (None, ActorModelAction::Timeout(id, timer)) => {
                self.node
                    .on_timeout(id, &mut process, &timer, &mut commands);
            }
            (None, _) => {}
        }
        if let Cow::Owned(process) = process {
            site.process = process;
        }
        commands
    }

    fn finish(
        &self,
        mut site: SiteState<P>,
        commands: Out<Node<Mutated<P>>>,
        state: &mut Cow<'_, State<P>>,
        out: &mut Out<Member<P>>,
    ) {
        let is_ignored = commands
            .iter()
            .all(|it| matches!(it, Command::ChooseRandom(..)));
        if is_ignored && state.site() == Some(&site) {
            // The adapter has only offered the same sync again.
            return;
        }
        self.carry_out(commands, &mut site, out);
        if state.site() != Some(&site) {
            self.save(&site, out);
            *state = Cow::Owned(State::Site(site));
        }
    }

    /// Forwards the adapter's commands, and turns its outputs into responses.
    fn carry_out(
        &self,
        commands: Out<Node<Mutated<P>>>,
        site: &mut SiteState<P>,
        out: &mut Out<Member<P>>,
    ) {
        for command in commands {
            match command {
                Command::Send(to, adapter::Message::Peer(it)) if !(self.is_lost)(&it) => {
                    out.send(to, adapter::Message::Peer(it))
                }
                Command::Send(to, adapter::Message::Output(output)) => {
                    if let Some(completion) = site.complete(&output) {
                        out.send(
                            self.observer.unwrap_or(to),
                            adapter::Message::Output(completion),
                        );
                    }
                }
                Command::SetTimer(timer, durations) => out.set_timer(timer, durations),
                Command::CancelTimer(timer) => out.cancel_timer(timer),
                Command::ChooseRandom(key, options) => out.choose_random(key, options),
                // `save` stores the disk together with the sessions.
                Command::Save(_) | Command::Send(..) => {}
            }
        }
    }

    fn save(&self, site: &SiteState<P>, out: &mut Out<Member<P>>) {
        if self.restarts {
            let synced = site.disk.synced().cloned();
            out.save(Storage::Site {
                disk: synced.unwrap_or_else(|| self.protocol.durable(&site.process)),
                sessions: Sessions(site.sessions.clone()),
            });
        }
    }
}

impl<P: Replicated> Actor for Member<P> {
    type Msg = Message<P>;
    type State = State<P>;
    type Storage = Storage<P>;
    type Timer = P::Timer;
    /// The only random choice is the moment at which a sync ends.
    type Random = ();

    fn on_start(&self, id: Id, storage: &Option<Storage<P>>, out: &mut Out<Self>) -> State<P> {
        match self {
            Self::Site(site) => State::Site(site.start(id, storage, out)),
            Self::Clients => State::Clients {
                has_chosen: storage.is_some(),
            },
        }
    }

    fn on_msg(
        &self,
        id: Id,
        state: &mut Cow<'_, State<P>>,
        src: Id,
        message: Message<P>,
        out: &mut Out<Self>,
    ) {
        if let Self::Site(site) = self {
            site.receive(id, state, src, message, out);
        } else if let adapter::Message::Request(Request::Choose(workload)) = message
            && **state == (State::Clients { has_chosen: false })
        {
            for Envelope { dst, msg, .. } in requests::<P>(&workload, id) {
                out.send(dst, msg);
            }
            out.save(Storage::HasChosen);
            *state = Cow::Owned(State::Clients { has_chosen: true });
        }
    }

    fn on_timeout(
        &self,
        id: Id,
        state: &mut Cow<'_, State<P>>,
        timer: &P::Timer,
        out: &mut Out<Self>,
    ) {
        if let (Self::Site(site), Some(mut own)) = (self, state.site().cloned()) {
            let commands = site.step(&mut own, ActorModelAction::Timeout(id, timer.clone()));
            site.finish(own, commands, state, out);
        }
    }

    fn on_random(&self, id: Id, state: &mut Cow<'_, State<P>>, (): &(), out: &mut Out<Self>) {
        if let (Self::Site(site), Some(mut own)) = (self, state.site().cloned()) {
            let sync = ActorModelAction::SelectRandom {
                actor: id,
                key: String::new(),
                random: (),
            };
            let commands = site.step(&mut own, sync);
            site.finish(own, commands, state, out);
        }
    }

    fn name(&self) -> String {
        match self {
            Self::Site(site) => site.node.name(),
            Self::Clients => "clients".to_owned(),
        }
    }
}

// Reports show these values by their `Debug` output.

impl Debug for Invocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (client, number) = (self.client, self.index + 1);
        write!(
            f,
            "Request {number} of client {client}: {}",
            self.action.words(self.key)
        )
    }
}

impl Debug for Completion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Response to client {}: {:?}", self.client, self.reply)
    }
}

impl<P: Replicated> Debug for State<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Site(site) => site.process.fmt(f),
            Self::Clients { has_chosen: false } => f.write_str("choosing a workload"),
            Self::Clients { has_chosen: true } => f.write_str("running"),
        }
    }
}

impl<P: Replicated> Debug for Storage<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Site { disk, .. } => disk.fmt(f),
            Self::HasChosen => f.write_str("the choice of a workload"),
        }
    }
}

impl Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Choose(workload) => write!(f, "the workload {workload}"),
            Self::Invoke(invocation) => invocation.fmt(f),
        }
    }
}
