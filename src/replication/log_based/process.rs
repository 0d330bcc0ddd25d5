//! A process, which forwards requests to the leader and answers them from its own replica.

use alloc::vec;
use alloc::vec::Vec;

use super::{LogBased, Message, Pending, Reads, Replica, Rules, State, Timer, Write};
use crate::protocol::{Data, Effect, EffectList, Input, NUMBER_MAX, ProcessId, Protocol, Step};
use crate::raft::{self, Proposal, Raft, Role};
use crate::replication::{Operation, Origin, Output, Request, Response, Ticket};

impl<K, V> Pending<K, V> {
    /// Whether the request must be resent to the leader on a timeout. A write is resent until it
    /// completes. A read is resent until the leader responds.
    pub(super) fn waits_for_leader(&self) -> bool {
        self.version.is_none()
    }
}

type ProcessStep<'a, K, V, R> = Step<'a, LogBased<K, V, R>, &'a mut State<K, V>>;

impl<K: Data, V: Data, R: Rules> ProcessStep<'_, K, V, R> {
    pub(super) fn on_input(&mut self, input: Input<LogBased<K, V, R>>) {
        match input {
            Input::Start(durable) => {
                // A restarted replica may lack writes that its clients have seen. If the disk is
                // empty, the clients have seen no writes, so the replica is current.
                self.state.is_current = durable == raft::Durable::default();
                self.step_server(Input::Start(durable));
            }
            Input::Submit(request) => self.on_request(request),
            // Ignore senders outside the cluster.
            Input::Receive { from, .. } if from.index() >= self.protocol.processes() => {}
            Input::Receive { from, message } => match message {
                Message::Raft(message) => self.step_server(Input::Receive { from, message }),
                Message::Forward { request, oldest } => self.on_forwarded(from, request, oldest),
                Message::Version { ticket, version } => self.on_version(ticket, version),
            },
            Input::Timeout(Timer::Raft(timer)) => self.step_server(Input::Timeout(timer)),
            Input::Timeout(Timer::Forward(ticket)) => self.forward(ticket),
            Input::Durable(position) => self.step_server(Input::Durable(position)),
        }
    }

    fn on_request(&mut self, request: Request<K, V>) {
        let ticket = request.ticket;
        let pending = Pending {
            request,
            version: None,
        };
        self.state.pending.insert(ticket, pending);
        let reads_locally = self.protocol.configuration.reads == Reads::Local;
        if reads_locally && (self.protocol.rules).may_answer_at_once(self.state.is_current) {
            // A local read may be stale, so version 0 suffices. If the request is a write,
            // `on_version` does nothing.
            self.on_version(ticket, 0);
        }
        self.forward(ticket);
    }

    /// Sends or resends a pending request to the leader, unless the leader has already responded.
    fn forward(&mut self, ticket: Ticket) {
        let Some(pending) = self.state.pending.get(&ticket) else {
            return;
        };
        if !pending.waits_for_leader() {
            return;
        }
        let request = pending.request.clone();
        let oldest = self.state.pending.keys().next().copied().unwrap_or(ticket);
        self.set_timer(Timer::Forward(ticket));
        match self.leader() {
            Some(leader) if leader == self.me => self.on_forwarded(leader, request, oldest),
            Some(leader) => self.send(leader, Message::Forward { request, oldest }),
            None => {}
        }
    }

    /// The leader of the current term, if this process has heard from it.
    fn leader(&self) -> Option<ProcessId> {
        self.state.server.leader(self.me)
    }

    /// Handles a forwarded request. A server that is not the leader ignores it, and the sender
    /// retries after a timeout.
    fn on_forwarded(&mut self, process: ProcessId, request: Request<K, V>, oldest: Ticket) {
        if !matches!(self.state.server.role, Role::Leader(_)) {
            return;
        }
        let Request {
            ticket,
            key,
            operation,
        } = request;
        let origin = Origin {
            process,
            ticket,
            oldest,
        };
        match operation {
            Operation::Write(value) => {
                let is_in_log = self.is_in_log(process, ticket);
                let is_past = self.replica().is_past(process, ticket);
                if !self.protocol.rules.is_repeated(is_in_log, is_past) {
                    let command = Write { origin, key, value };
                    let propose = raft::Request::Propose(vec![Proposal::Command {
                        origin: None,
                        command,
                    }]);
                    self.step_server(Input::Submit(propose));
                }
            }
            Operation::Read => self.on_read(origin),
        }
    }

    /// Starts a ReadIndex round for a new read. A resent read starts no new round, and is answered
    /// with the version that the first round produced.
    fn on_read(&mut self, origin: Origin) {
        let Origin {
            process,
            ticket,
            oldest,
        } = origin;
        let reads = self.state.reads.entry(process).or_default();
        match reads.outcomes.get(&ticket) {
            Some(Some(version)) => {
                let version = *version;
                self.tell_version(process, ticket, version);
            }
            Some(None) => {}
            None if ticket < reads.oldest => {}
            None => {
                let _ = reads.note(ticket, oldest, None);
                let read = raft::Request::Read(vec![(ticket, (process, ticket))]);
                self.step_server(Input::Submit(read));
            }
        }
    }

    fn tell_version(&mut self, process: ProcessId, ticket: Ticket, version: u64) {
        match process == self.me {
            true => self.on_version(ticket, version),
            false => self.send(process, Message::Version { ticket, version }),
        }
    }

    /// Records the version that the replica must reach before it answers a pending read. Answers
    /// the read at once if the replica is already that far.
    fn on_version(&mut self, ticket: Ticket, version: u64) {
        let Some(pending) = self.state.pending.get_mut(&ticket) else {
            return;
        };
        let is_read = pending.request.operation == Operation::Read;
        if is_read && pending.version.is_none() && version <= NUMBER_MAX {
            pending.version = Some(version);
            self.effects.cancel_timer(Timer::Forward(ticket));
            self.answer_all();
        }
    }

    fn replica(&self) -> &Replica<K, V> {
        &self.state.server.applied.machine
    }

    /// Whether the log contains the write that `process` forwarded with `ticket`, committed or not.
    fn is_in_log(&self, process: ProcessId, ticket: Ticket) -> bool {
        let server = &self.state.server;
        let open = server.log.range(server.commit + 1, server.log.last().index);
        let mut entries = open.flat_map(|(_, _, entries)| entries);
        self.replica().has_applied(process, ticket)
            || entries.any(|entry| Write::is_in(entry, process, ticket))
    }

    /// Answers all requests that the replica can answer now.
    fn answer_all(&mut self) {
        let replica = self.replica();
        let may_answer = |(ticket, pending): &(&Ticket, &Pending<K, V>)| match pending.version {
            Some(version) => self.protocol.rules.may_answer(replica.version, version),
            None => replica.has_applied(self.me, **ticket),
        };
        let pending = self.state.pending.iter();
        let answered: Vec<Ticket> = pending
            .filter(may_answer)
            .map(|(ticket, _)| *ticket)
            .collect();
        for ticket in answered {
            let Some(pending) = self.state.pending.remove(&ticket) else {
                continue;
            };
            if pending.waits_for_leader() {
                self.effects.cancel_timer(Timer::Forward(ticket));
            }
            let response = match pending.request.operation {
                Operation::Write(_) => Response::Written,
                Operation::Read => {
                    let value = self.replica().registers.get(&pending.request.key);
                    Response::Value(value.cloned())
                }
            };
            self.state.is_current = true;
            self.emit(Output { ticket, response });
        }
    }

    /// Passes an input to the Raft server, and reacts to the result:
    ///
    /// - If entries were applied, answers the requests that were waiting for them.
    /// - If the leader has changed, resends the pending requests.
    /// - If the log is too long, compacts it.
    fn step_server(&mut self, input: Input<Raft<Replica<K, V>>>) {
        let (committed, led_by) = (self.state.server.commit, self.leader());
        let mut own = EffectList::new();
        let raft = &self.protocol.raft;
        raft.step(self.me, &mut self.state.server, input, &mut own);
        for effect in own.drain() {
            match effect {
                Effect::Persist(record) => self.persist(record),
                Effect::Append(record) => self.append(record),
                Effect::ReportDurable(position) => self.effects.report_durable(position),
                Effect::Send { to, message } => self.send(to, Message::Raft(message)),
                Effect::Emit(output) => self.on_output(output),
                Effect::SetTimer(timer) => self.set_timer(Timer::Raft(timer)),
                Effect::CancelTimer(timer) => self.effects.cancel_timer(Timer::Raft(timer)),
            }
        }
        let server = &self.state.server;
        if !matches!(server.role, Role::Leader(_)) {
            self.state.reads.clear();
        }
        if self.state.server.commit != committed {
            self.answer_all();
        }
        if self.leader() != led_by {
            let waiting: Vec<Ticket> = self.state.pending.keys().copied().collect();
            waiting.into_iter().for_each(|ticket| self.forward(ticket));
        }
        let server = &self.state.server;
        if server.commit - server.log.before().index > self.protocol.configuration.entries_max {
            self.step_server(Input::Submit(raft::Request::Compact));
        }
    }

    fn on_output(&mut self, output: raft::Output<Replica<K, V>>) {
        match output {
            raft::Output::Answered { reply, .. } => {
                if let Some(reads) = self.state.reads.get_mut(&reply.process)
                    && let Some(version) = reads.outcomes.get_mut(&reply.ticket)
                {
                    *version = Some(reply.version);
                }
                self.tell_version(reply.process, reply.ticket, reply.version);
            }
            // Forget the refused reads, so that they are treated as new when they are resent.
            raft::Output::Refused {
                request: raft::Request::Read(refused),
                ..
            } => {
                for (_, (process, ticket)) in refused {
                    if let Some(reads) = self.state.reads.get_mut(&process) {
                        reads.outcomes.remove(&ticket);
                    }
                }
            }
            // `step_server` answers each write once the replica has applied it.
            _ => {}
        }
    }
}
