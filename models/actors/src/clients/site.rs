//! A *site* is a process with its disk, and with the operations that it has yet to answer.

use std::borrow::Cow;
use std::collections::BTreeMap;

use derive_where::derive_where;
use quorate::protocol::{ProcessId, Protocol};
use quorate::replication::Ticket;
use quorate::timing::FALLBACK_TIMEOUT;
use stateright::actor::{Actor, ActorModelAction, Command, Id, Out};

use super::member::{Completion, Invocation, Member, Message, Request, State, Storage};
use super::{Answer, Clients};
use crate::adapter::{self, Node};
use crate::faults::{Disk, Disks, buffered, start_buffered};

type ProcessState<C> = <<C as Clients>::Protocol as Protocol>::State;
type NodeOut<C> = Out<Node<<C as Clients>::Protocol>>;
type NodeAction<P> = ActorModelAction<adapter::MessageOf<P>, <P as Protocol>::Timer, ()>;

#[doc(hidden)]
#[expect(missing_debug_implementations, reason = "the clients have functions")]
pub struct Site<C: Clients> {
    pub clients: C,
    node: Node<C::Protocol>,
    pub disks: Disks,
    /// Whether the site can crash. Otherwise it need not save anything.
    pub restarts: bool,
    /// The state in which the process begins, unless it begins with an empty disk.
    pub begins_in: Option<ProcessState<C>>,
    /// The id that gets the responses in place of the clients. Only the history reads them.
    pub observer: Option<Id>,
}

/// The progress of a local client. It survives a crash of the client's process.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, PartialEq)]
struct Session {
    invoked: usize,
    returned: usize,
}

#[derive(Clone, Debug, Default, Hash, PartialEq)]
pub struct Sessions(BTreeMap<u16, Session>);

#[doc(hidden)]
#[derive_where(Clone, Debug, Hash, PartialEq)]
pub struct SiteState<C: Clients> {
    pub process: ProcessState<C>,
    pub disk: Disk<C::Protocol>,
    sessions: Sessions,
    /// The operations that the process has to answer. A crash erases them.
    pub waiting: BTreeMap<Ticket, Invocation<C::Operation>>,
}

impl<C: Clients> SiteState<C> {
    /// Whether a local client has begun this operation.
    pub fn has_begun(&self, invocation: &Invocation<C::Operation>) -> bool {
        invocation.index < self.session(invocation.client).invoked
    }

    fn session(&self, client: u16) -> Session {
        self.sessions.0.get(&client).copied().unwrap_or_default()
    }

    /// Whether the process takes this operation now. It takes each copy of a remote client's.
    fn takes(&self, invocation: &Invocation<C::Operation>) -> bool {
        let session = self.session(invocation.client);
        !C::ARE_LOCAL || session.invoked == invocation.index && session.returned == invocation.index
    }

    /// Begins an operation, and returns its ticket.
    fn invoke(&mut self, invocation: Invocation<C::Operation>) -> Ticket {
        let ticket = if C::ARE_LOCAL {
            self.sessions
                .0
                .entry(invocation.client)
                .or_default()
                .invoked += 1;
            self.sessions
                .0
                .values()
                .map(|it| it.invoked as Ticket)
                .sum()
        } else {
            // The copies of one request share their ticket.
            Ticket::from(invocation.client) << u32::BITS | invocation.index as Ticket
        };
        self.waiting.insert(ticket, invocation);
        ticket
    }

    /// Ends the operations that `output` answers.
    fn complete(
        &mut self,
        clients: &C,
        output: &<C::Protocol as Protocol>::Output,
    ) -> Vec<Completion<C::Reply>> {
        let mut completions = Vec::new();
        self.waiting.retain(|ticket, invocation| {
            match clients.answer(*ticket, invocation, output) {
                Answer::Unrelated => true,
                Answer::Refused => false,
                Answer::Reply(reply) => {
                    let client = invocation.client;
                    completions.push(Completion { client, reply });
                    false
                }
            }
        });
        if C::ARE_LOCAL {
            for completion in &completions {
                self.sessions
                    .0
                    .entry(completion.client)
                    .or_default()
                    .returned += 1;
            }
        }
        completions
    }
}

impl<C: Clients> Site<C> {
    /// A site that has an atomic disk, and never restarts.
    pub fn new(clients: C, node: Node<C::Protocol>) -> Self {
        Self {
            clients,
            node,
            disks: None,
            restarts: false,
            begins_in: None,
            observer: None,
        }
    }

    pub(super) fn name(&self) -> String {
        self.node.name()
    }

    pub(super) fn start(
        &self,
        id: Id,
        storage: &Option<Storage<C>>,
        out: &mut Out<Member<C>>,
    ) -> SiteState<C> {
        let mut saved = None;
        let mut sessions = Sessions::default();
        if let Some(Storage::Site {
            disk,
            sessions: own,
        }) = storage
        {
            let process = ProcessId(usize::from(id) as u16);
            self.clients.recover(process, saved.insert(disk.clone()));
            sessions.clone_from(own);
        }
        let mut disk = Disk::default();
        let mut commands = Out::new();
        let process = match (&self.begins_in, self.disks) {
            (Some(state), _) => {
                for timer in self.node.protocol.timers(state) {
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

    pub(super) fn receive(
        &self,
        id: Id,
        state: &mut Cow<'_, State<C>>,
        src: Id,
        message: Message<C>,
        out: &mut Out<Member<C>>,
    ) {
        let Some(before) = state.site() else {
            return;
        };
        let (mut site, msg) = match message {
            adapter::Message::Peer(message) => (before.clone(), adapter::Message::Peer(message)),
            adapter::Message::Request(Request::Submit(request)) => {
                (before.clone(), adapter::Message::Request(request))
            }
            adapter::Message::Request(Request::Invoke(invocation)) if before.takes(&invocation) => {
                let mut site = before.clone();
                let ticket = site.invoke(invocation.clone());
                let request = self.clients.request(ticket, &invocation.operation);
                (site, adapter::Message::Request(request))
            }
            _ => return,
        };
        let is_request = matches!(msg, adapter::Message::Request(_));
        let commands = self.step(&mut site, ActorModelAction::Deliver { src, dst: id, msg });
        if is_request && !self.clients.may_step(&before.process, &site.process) {
            return;
        }
        self.finish(site, commands, state, out);
    }

    /// Takes a timeout, or ends a sync.
    pub(super) fn act(
        &self,
        state: &mut Cow<'_, State<C>>,
        action: NodeAction<C::Protocol>,
        out: &mut Out<Member<C>>,
    ) {
        if let Some(mut site) = state.site().cloned() {
            let commands = self.step(&mut site, action);
            self.finish(site, commands, state, out);
        }
    }

    /// Passes an action to the adapter.
    fn step(&self, site: &mut SiteState<C>, action: NodeAction<C::Protocol>) -> NodeOut<C> {
        let mut process = Cow::Borrowed(&site.process);
        let mut commands = Out::new();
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
        mut site: SiteState<C>,
        commands: NodeOut<C>,
        state: &mut Cow<'_, State<C>>,
        out: &mut Out<Member<C>>,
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
    fn carry_out(&self, commands: NodeOut<C>, site: &mut SiteState<C>, out: &mut Out<Member<C>>) {
        for command in commands {
            match command {
                Command::Send(to, adapter::Message::Peer(it)) if !self.clients.is_lost(&it) => {
                    out.send(to, adapter::Message::Peer(it));
                }
                Command::Send(to, adapter::Message::Output(output)) => {
                    for completion in site.complete(&self.clients, &output) {
                        out.send(
                            self.observer.unwrap_or(to),
                            adapter::Message::Output(completion),
                        );
                    }
                }
                Command::Send(to, adapter::Message::Observation(observation)) => {
                    out.send(to, adapter::Message::Observation(observation));
                }
                Command::SetTimer(timer, durations) => out.set_timer(timer, durations),
                Command::CancelTimer(timer) => out.cancel_timer(timer),
                Command::ChooseRandom(key, options) => out.choose_random(key, options),
                // `save` stores the disk together with the sessions.
                Command::Save(_) | Command::Send(..) => {}
            }
        }
    }

    fn save(&self, site: &SiteState<C>, out: &mut Out<Member<C>>) {
        if self.restarts {
            let synced = site.disk.synced().cloned();
            out.save(Storage::Site {
                disk: synced.unwrap_or_else(|| self.node.protocol.durable(&site.process)),
                sessions: site.sessions.clone(),
            });
        }
    }
}
