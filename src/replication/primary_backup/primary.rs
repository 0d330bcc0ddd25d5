//! The primary, which orders all writes and sends them to the backups.

use alloc::collections::BTreeMap;

use derive_where::derive_where;

use super::{
    Copies, Durable, Message, PRIMARY, PrimaryBackup, RESENT_MAX, Record, Replicated, Replication,
    Rules, Timer, Written,
};
use crate::protocol::{Data, Input, ProcessId, Step};
use crate::replication::{Operation, Origin, Output, Repeatable, Request, Response, Ticket};

/// The primary's state.
#[derive(Clone, Eq, Hash, PartialEq)]
#[derive_where(Default)]
pub struct Primary<K, V> {
    /// The registers.
    pub copies: Copies<K, V>,
    /// The tickets of applied writes that each process may still resend. Used to detect duplicates.
    pub applied: BTreeMap<ProcessId, Repeatable<u64>>,
    /// The highest write number that each backup has acknowledged. A backup has no entry if it has
    /// not responded since the primary last started.
    pub backups: BTreeMap<ProcessId, u64>,
    /// The writes that the backups have yet to acknowledge, by write number. Each value holds the
    /// process and the ticket to respond to.
    pub waiting: BTreeMap<u64, (ProcessId, Ticket)>,
}

impl<K: Data, V: Data, R: Rules> PrimaryBackup<K, V, R> {
    /// Returns the primary's active timers: the resend timer if a backup may be behind, else none.
    pub(super) fn primary_timers(&self, primary: &Primary<K, V>) -> &'static [Timer] {
        let number = primary.copies.number;
        let mut backups = self.backups();
        let lags =
            number > 0 && backups.any(|backup| primary.backups.get(&backup) != Some(&number));
        if lags { &[Timer::Replicate] } else { &[] }
    }

    /// The highest write number that all backups have acknowledged.
    fn everywhere(&self, primary: &Primary<K, V>) -> u64 {
        let numbers = self
            .backups()
            .map(|backup| primary.backups.get(&backup).copied().unwrap_or(0));
        numbers.min().unwrap_or(primary.copies.number)
    }
}

type PrimaryStep<'a, K, V, R> = Step<'a, PrimaryBackup<K, V, R>, &'a mut Primary<K, V>>;

impl<K: Data, V: Data, R: Rules> PrimaryStep<'_, K, V, R> {
    pub(super) fn on_input(&mut self, input: Input<PrimaryBackup<K, V, R>>) {
        match input {
            Input::Start(Durable { copies, applied }) => {
                self.state.copies = copies;
                self.state.applied = applied;
                self.replicate_again();
            }
            Input::Submit(request) => self.on_request(PRIMARY, request, None),
            Input::Receive { from, message } => match message {
                Message::Forward { request, oldest } => {
                    self.on_request(from, request, Some(oldest))
                }
                Message::Replicated { number } => self.on_replicated(from, number),
                // Only the primary sends these messages.
                Message::Respond(_) | Message::Replicate { .. } => {}
            },
            Input::Timeout(_) => self.replicate_again(),
            Input::Durable(_) => {}
        }
    }

    /// Handles a local or forwarded request. `oldest` is `None` for a local request.
    fn on_request(&mut self, from: ProcessId, request: Request<K, V>, oldest: Option<Ticket>) {
        let Request {
            ticket,
            key,
            operation,
        } = request;
        match operation {
            Operation::Read => {
                let written = self.state.copies.registers.get(&key);
                let value = written.map(|written| written.value.clone());
                self.respond(from, ticket, Response::Value(value));
            }
            Operation::Write(value) => {
                let origin = oldest.map(|oldest| Origin {
                    process: from,
                    ticket,
                    oldest,
                });
                match origin {
                    Some(origin) if self.is_repeated(origin) => self.on_repeated(origin),
                    _ => self.on_write(key, value, origin, ticket),
                }
            }
        }
    }

    fn is_repeated(&self, origin: Origin) -> bool {
        let applied = self.state.applied.get(&origin.process);
        let oldest = applied.map_or(0, |applied| applied.oldest);
        let is_applied =
            applied.is_some_and(|applied| applied.outcomes.contains_key(&origin.ticket));
        (self.protocol.rules).is_repeated(origin.ticket, oldest, is_applied)
    }

    /// Handles a duplicate of a forwarded write. If the write has completed, responds again,
    /// because the first response may have been lost.
    fn on_repeated(&mut self, origin: Origin) {
        let applied = self.state.applied.get(&origin.process);
        let number = applied.and_then(|applied| applied.outcomes.get(&origin.ticket));
        if let Some(number) = number
            && self.is_acknowledged(*number)
        {
            self.respond(origin.process, origin.ticket, Response::Written);
        }
    }

    fn is_acknowledged(&self, number: u64) -> bool {
        match self.protocol.configuration.replication {
            Replication::Synchronous => {
                let everywhere = self.protocol.everywhere(self.state);
                self.protocol.rules.acknowledges(number, everywhere)
            }
            Replication::Asynchronous => true,
        }
    }

    /// Applies a write, and sends it to all backups. The messages are held back until the write is
    /// durable, so a backup never has a write that the primary could lose in a crash.
    fn on_write(&mut self, key: K, value: V, origin: Option<Origin>, ticket: Ticket) {
        let number = self.state.copies.write(key.clone(), value.clone());
        if let Some(origin) = origin {
            // Forget the sender's writes with tickets below `origin.oldest`. The sender has either
            // received the responses or crashed, so it will not resend those writes.
            let its = self.state.applied.entry(origin.process).or_default();
            for past in its.note(origin.ticket, origin.oldest, number) {
                self.state.waiting.remove(&past);
            }
        }
        self.persist(Record::Write {
            key: key.clone(),
            value: value.clone(),
            origin,
        });
        let write = Replicated {
            key,
            written: Written { number, value },
            newest: number,
        };
        let after = number - 1;
        self.send_all(
            self.protocol.backups(),
            &Message::Replicate { after, write },
        );
        let process = origin.map_or(PRIMARY, |origin| origin.process);
        match self.is_acknowledged(number) {
            true => self.respond(process, ticket, Response::Written),
            false => {
                self.state.waiting.insert(number, (process, ticket));
            }
        }
    }

    /// Records that `backup` has all writes up to sequence number `number`, and responds to the
    /// writes that are now fully replicated.
    fn on_replicated(&mut self, backup: ProcessId, number: u64) {
        if !self.protocol.is_backup(backup) || number > self.state.copies.number {
            return;
        }
        let known = self.state.backups.entry(backup).or_default();
        *known = number.max(*known);
        while let Some((&number, &(process, ticket))) = self.state.waiting.first_key_value()
            && self.is_acknowledged(number)
        {
            self.state.waiting.remove(&number);
            self.respond(process, ticket, Response::Written);
        }
    }

    /// Resends to each backup the writes that it may lack, oldest first. If a backup's position is
    /// unknown, the primary sends only the latest write, and learns the position from the response.
    fn replicate_again(&mut self) {
        let newest = self.state.copies.number;
        for backup in self.protocol.backups() {
            let known = self.state.backups.get(&backup).copied();
            let mut after = known.unwrap_or(newest.saturating_sub(1));
            for (key, written) in self.state.copies.since(after).into_iter().take(RESENT_MAX) {
                let write = Replicated {
                    key: key.clone(),
                    written: written.clone(),
                    newest,
                };
                let replicate = Message::Replicate { after, write };
                self.effects.send(backup, replicate);
                after = written.number;
            }
        }
    }

    fn respond(&mut self, process: ProcessId, ticket: Ticket, response: Response<Option<V>>) {
        let output = Output { ticket, response };
        match process {
            PRIMARY => self.emit(output),
            _ => self.send(process, Message::Respond(output)),
        }
    }
}
