//! A process other than the primary. It forwards its clients' requests, and may be a backup.

use alloc::collections::BTreeMap;

use derive_where::derive_where;

use super::{
    Copies, Durable, Message, PRIMARY, PrimaryBackup, Reads, Record, Replicated, Rules, Timer,
};
use crate::protocol::{Data, Input, NUMBER_MAX, Step};
use crate::replication::{Operation, Output, Request, Response, Ticket};

/// The state of a process other than the primary: a backup, or one that only forwards requests.
#[derive(Clone, Eq, Hash, PartialEq)]
#[derive_where(Default)]
pub struct Member<K, V> {
    /// The backup's registers. Empty if the process is not a backup.
    pub copies: Copies<K, V>,
    /// The requests that were forwarded to the primary and have not been answered yet, by ticket.
    pub pending: BTreeMap<Ticket, Request<K, V>>,
    /// The local reads that are delayed until this backup has caught up, by ticket.
    pub reads: BTreeMap<Ticket, K>,
}

type MemberStep<'a, K, V, R> = Step<'a, PrimaryBackup<K, V, R>, &'a mut Member<K, V>>;

impl<K: Data, V: Data, R: Rules> MemberStep<'_, K, V, R> {
    pub(super) fn on_input(&mut self, input: Input<PrimaryBackup<K, V, R>>) {
        match input {
            Input::Start(Durable { copies, .. }) => self.state.copies = copies,
            Input::Submit(request) => self.on_request(request),
            Input::Receive {
                from: PRIMARY,
                message,
            } => match message {
                Message::Respond(output) => self.on_response(output),
                Message::Replicate { after, write }
                    if self.protocol.is_backup(self.me)
                        && write.written.number <= write.newest
                        && write.newest <= NUMBER_MAX =>
                {
                    self.on_replicate(after, write);
                }
                // The message is malformed, or meant for another role.
                Message::Replicate { .. }
                | Message::Forward { .. }
                | Message::Replicated { .. } => {}
            },
            Input::Timeout(Timer::Forward(ticket)) => self.forward(ticket),
            Input::Receive { .. } | Input::Timeout(Timer::Replicate) | Input::Durable(_) => {}
        }
    }

    fn on_request(&mut self, request: Request<K, V>) {
        let ticket = request.ticket;
        let reads_here =
            self.protocol.configuration.reads == Reads::Any && self.protocol.is_backup(self.me);
        if reads_here && request.operation == Operation::Read {
            self.state.reads.insert(ticket, request.key);
            return self.answer_reads();
        }
        self.state.pending.insert(ticket, request);
        self.forward(ticket);
    }

    /// Answers the queued local reads, unless this backup is still catching up.
    fn answer_reads(&mut self) {
        let Copies { number, newest, .. } = self.state.copies;
        if !self.protocol.rules.may_answer(number, newest) {
            return;
        }
        for (ticket, key) in core::mem::take(&mut self.state.reads) {
            let written = self.state.copies.registers.get(&key);
            let value = written.map(|written| written.value.clone());
            let response = Response::Value(value);
            self.emit(Output { ticket, response });
        }
    }

    /// Sends or resends a request to the primary, if the request is still pending.
    fn forward(&mut self, ticket: Ticket) {
        let Some(request) = self.state.pending.get(&ticket).cloned() else {
            return;
        };
        let oldest = self.state.pending.keys().next().copied().unwrap_or(ticket);
        self.send(PRIMARY, Message::Forward { request, oldest });
        self.set_timer(Timer::Forward(ticket));
    }

    fn on_response(&mut self, output: Output<Option<V>>) {
        let ticket = output.ticket;
        if self.state.pending.remove(&ticket).is_some() {
            self.effects.cancel_timer(Timer::Forward(ticket));
            self.emit(output);
        }
    }

    /// Applies a write from the primary, unless it is a duplicate or earlier writes are missing. If
    /// any are missing, the acknowledgement shows the primary where to resume.
    fn on_replicate(&mut self, after: u64, write: Replicated<K, V>) {
        let (held, number) = (self.state.copies.number, write.written.number);
        if self.protocol.rules.applies(held, after, number) {
            self.state.copies.replicate(write.clone());
            self.persist(Record::Replicated(write));
            self.answer_reads();
        }
        let number = number.min(self.state.copies.number);
        self.send(PRIMARY, Message::Replicated { number });
    }
}
