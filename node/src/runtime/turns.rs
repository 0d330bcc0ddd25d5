//! A node's event loop. One iteration of it is a *turn*.

use std::collections::VecDeque;
use std::task::Context;
use std::time::Instant;

use tokio::sync::mpsc::{self, Receiver, Sender, UnboundedSender};
use tokio_util::sync::CancellationToken;

use super::log::{Checkpoint, DiskLog, Prepared};
use super::metrics::Metrics;
use super::surroundings::{Network, Surroundings};
use super::wakeups::{Finished, Wakeups, Written};
use super::{Error, Given, Inspection, Node, NodeSettings, Process, Readiness, Service};
use crate::alert::alert;
use crate::environment::{Levels, Listener, Milestone, Tunable, deadline_in, elapsed, now, reach};
use crate::storage::{
    self, Batch, Blob, BlobId, Blobs, Contradiction, DiskSpace, Integrity, Refused, Replayed,
    Stall, Writer,
};
use crate::transport::{Checks, Decoder, Inboxes, Peers, ReplyTo, Transport};
use quorate::codec;
use quorate::protocol::{DiskState, Input, ProcessId, Protocol, RecordOf};
use quorate::replicated_log::Alarm;

/// The capacity of the writer's queue. Each iteration of the event loop adds at most one batch.
const BATCHES_MAX: Tunable = Tunable::new("batches that wait for the disk", 1, 1 << 8);

/// Recovers a node's process from its store, and runs the event loop until the node is stopped.
pub(super) async fn run<P: Protocol, S: Service<P>>(
    mut node: Node<P, S, Listener>,
    stop: CancellationToken,
    readiness: &Readiness,
    mut checks: Checks,
) -> Result<(), Error> {
    node.settings.check()?;
    node.service.starts(&node.protocol);
    let service = &node.service;
    if (node.store).migrate::<P>(node.me, |log| service.migrate(log))? {
        tracing::info!(version = storage::VERSION, "migrated the records");
    }
    let Replayed { durable, blobs } = node.store.replay::<P::Durable>(node.me)?;
    node.service.inspect(Inspection::Recovered(&durable));
    // Records written before this restart also count towards the checkpoint threshold. Otherwise a
    // node that restarts often would never take a checkpoint.
    let fewest = storage::size(&durable, |record| {
        blobs.iter().any(|(_, blob)| blob == record)
    })?;
    let log_bytes = node.store.bytes(node.me)?.saturating_sub(fewest);
    let (to_messages, messages) = mpsc::channel(node.settings.inbox_max);
    let (to_requests, requests) = mpsc::channel(node.settings.inbox_max);
    let inboxes = Inboxes {
        messages: to_messages.clone(),
        requests: to_requests,
    };
    let wire = node.service.wire();
    checks.features = wire.features.clone();
    checks.stall = node.store.stall();
    let keep_alive = wire.keep_alive;
    let transport = Transport::start_with(
        &node.hello,
        node.listener,
        &node.peers,
        &checks,
        &node.settings.transport,
        Box::new(Decoder {
            inboxes,
            keep_alive,
        }),
    );
    let mut surroundings = Surroundings {
        me: node.me,
        network: Network::new(transport),
        wire,
        checks: node.service.value_checks(),
        unsendable: None,
        alarm: None,
        service: node.service,
        trace: node.trace,
        own_messages: VecDeque::new(),
    };
    let now = now();
    let mut process = Process::start(node.protocol, node.me, durable, now, &mut surroundings);
    // Only now is it certain that this version of the application can read the store.
    if let Some(schema) = &checks.features.application {
        node.store.keep_schema(schema)?;
    }
    process.delay_timers(elapsed(now));
    let space = surroundings.service.disk_space().or_of(&node.store);
    let (wakeups, to_written) = Wakeups::new(stop, space.clone());
    let to_blobs = to_written.clone();
    let blobs = Blobs::within(space.clone(), &node.store, blobs, move |blob, result| {
        // Sending fails only if the node has stopped.
        let _ = to_blobs.send(Finished::of_blob(blob, result));
    });
    let turns = Turns {
        log: DiskLog {
            blobs,
            batch: Batch::new(),
            referred: Vec::new(),
            prepared: None,
            checkpoint: None,
        },
        obsolete: Vec::new(),
        replaced_by: None,
        shrinks: false,
        has_refused_checkpoint: false,
        space,
        stall: checks.stall,
        peers: checks.members,
        process,
        surroundings,
        integrity: node.store.integrity(),
        writer: Writer::new(node.store, BATCHES_MAX.get()),
        to_written,
        to_messages,
        batch_records: 0,
        batches: 0,
        writer_bytes: 0,
        lazy_since: None,
        log_bytes,
        log_bytes_max: node.settings.log_bytes_max.max(2 * fewest),
        settings: node.settings,
        metrics: Metrics::new(),
    };
    turns.run(messages, requests, wakeups, readiness).await
}

/// Logs an error, because a user's program may never ask why its node has stopped.
fn alerted(error: Error) -> Error {
    alert(format_args!("the node stops, because {error}"));
    error
}

struct Turns<P: Protocol, S> {
    process: Process<P>,
    surroundings: Surroundings<P, S>,
    /// Shares the store with `writer`. Declared before `writer` so that it is dropped first.
    log: DiskLog<P>,
    /// The blobs that only the old log refers to. They are deleted once the new log is durable.
    obsolete: Vec<Blob<RecordOf<P>>>,
    /// The sequence number of the batch that replaces the log. Cleared once that batch is durable.
    replaced_by: Option<u64>,
    /// Whether to shrink the store's files once any pending log replacement is durable.
    shrinks: bool,
    has_refused_checkpoint: bool,
    space: DiskSpace,
    stall: Stall,
    /// The cluster's current members, or `None` if the membership cannot change.
    peers: Option<Peers>,
    integrity: Integrity,
    writer: Writer,
    to_written: UnboundedSender<Written>,
    to_messages: Sender<(ProcessId, P::Message)>,
    /// The number of records in the next batch.
    batch_records: usize,
    /// The number of batches passed to the writer so far.
    batches: u64,
    /// The number of bytes that have been passed to the writer but are not durable yet.
    writer_bytes: usize,
    /// The time at which the oldest unwritten lazy record was buffered.
    lazy_since: Option<Instant>,
    /// Bytes written since the log was last replaced.
    log_bytes: usize,
    log_bytes_max: usize,
    settings: NodeSettings,
    metrics: Metrics,
}

impl<P: Protocol, S: Service<P>> Turns<P, S> {
    async fn run(
        mut self,
        mut messages: Receiver<(ProcessId, P::Message)>,
        mut requests: Receiver<(ReplyTo, S::Request)>,
        mut wakeups: Wakeups,
        readiness: &Readiness,
    ) -> Result<(), Error> {
        let (mut received, mut asked, mut leaves_by) = (Vec::new(), Vec::new(), None);
        let turn_max = self.settings.turn_max;
        self.end_turn()?;
        loop {
            let is_ready = self.surroundings.service.is_ready(self.process.state());
            readiness.set(is_ready && leaves_by.is_none());
            let has_work = self.surroundings.service.has_work();
            let mut poll_inboxes = |context: &mut Context<'_>| {
                messages
                    .poll_recv_many(context, &mut received, turn_max)
                    .is_ready()
                    || requests
                        .poll_recv_many(context, &mut asked, turn_max)
                        .is_ready()
                    || has_work
            };
            // Answer the simulator's requests for resource usage without running an iteration. An
            // extra iteration would hide a lost wake-up, by doing the work that was left waiting.
            while let Some(simulator) = wakeups
                .wait(self.next_alarm(leaves_by), &mut poll_inboxes)
                .await
            {
                simulator.report(self.levels());
            }
            let room = turn_max.saturating_sub(received.len());
            received.extend(std::iter::from_fn(|| messages.try_recv().ok()).take(room));
            let room = turn_max.saturating_sub(asked.len());
            asked.extend(std::iter::from_fn(|| requests.try_recv().ok()).take(room));

            if wakeups.is_stopping() {
                let service = &mut self.surroundings.service;
                let by =
                    *leaves_by.get_or_insert_with(|| deadline_in(service.leaves_within()).into());
                if service.leave(self.process.state()) || by <= now() {
                    break;
                }
            }
            let turned = self.turn(&mut wakeups.done, &mut received, &mut asked);
            if let Some(alarm) = self.surroundings.alarm {
                return Err(self.stop_at(alarm));
            }
            turned?;
        }
        self.close()
    }

    /// Keeps the node from starting again, and closes its store.
    #[cold]
    fn stop_at(self, alarm: Alarm) -> Error {
        let error = Contradiction::from(alarm).record(&self.integrity);
        // A former leader may have committed entries that it has not written yet.
        if let Err(error) = self.close() {
            tracing::error!(%error, "cannot close the store");
        }
        alerted(error.into())
    }

    /// Writes the remaining records, and closes the store.
    fn close(mut self) -> Result<(), Error> {
        if self.process.has_more() {
            self.give()?;
        }
        self.write()?;
        if let Some(trace) = &mut self.surroundings.trace {
            trace.flush().map_err(Error::Trace)?;
        }
        drop(self.log);
        let store = self.writer.finish().ok_or(Error::WriterPanicked)?;
        Ok(store.close()?)
    }

    fn turn(
        &mut self,
        done: &mut Vec<Written>,
        received: &mut Vec<(ProcessId, P::Message)>,
        asked: &mut Vec<(ReplyTo, S::Request)>,
    ) -> Result<(), Error> {
        let now = now();
        self.metrics.turns.increment(1);
        self.metrics
            .messages_received
            .increment(received.len() as u64);
        self.metrics.requests.increment(asked.len() as u64);
        for written in done.drain(..) {
            match written.map_err(Error::Storage)? {
                Finished::Batch {
                    number,
                    records,
                    bytes,
                    since,
                } => {
                    self.writer_bytes -= bytes;
                    self.space.on_written(bytes);
                    if number + 1 == self.batches {
                        self.stall.end();
                    }
                    self.metrics.sync_seconds.record(now - since);
                    self.on_batch(number);
                    if records > 0 {
                        self.process.durable(records, now, &mut self.surroundings);
                    }
                }
                Finished::Blob { blob, bytes } => self.on_blob(blob, bytes),
                Finished::RefusedCheckpoint { blob, error } => {
                    self.on_refused_checkpoint(blob, &error);
                }
                Finished::Space => self.log.blobs.resume(),
            }
        }
        let host = &mut self.surroundings;
        let waits_for_space = self.space.has_postponed_write() && !self.log.is_ready();
        if waits_for_space || self.writer_bytes + self.log.batch.bytes() > self.settings.backlog_max
        {
            self.metrics
                .messages_ignored
                .increment(received.len() as u64);
            received.clear();
            reach(Milestone::BacklogFull);
        }
        for (from, message) in received.drain(..) {
            if host.ignores(self.process.protocol(), from, &message) {
                self.metrics.messages_ignored.increment(1);
                continue;
            }
            let Some(message) = host.service.screen(message) else {
                self.metrics.messages_ignored.increment(1);
                continue;
            };
            let state = self.process.state();
            host.service.arrived(state, from, &message);
            let input = Input::Receive { from, message };
            self.process.step(input, now, host);
        }
        self.process.fire(now, host);
        for (client, request) in asked.drain(..) {
            let state = self.process.state();
            host.service.ask(state, &client, request);
        }
        loop {
            let requests = host.service.submit(self.process.state());
            if requests.is_empty() {
                break;
            }
            for request in requests {
                self.process.step(Input::Submit(request), now, host);
            }
        }
        host.network.flush_due(now);
        self.end_turn()?;
        let time = elapsed(now);
        self.metrics.turn_seconds.record(time);
        self.surroundings.service.was_busy(time);
        Ok(())
    }

    /// Writes the buffered records if they are due, notifies the service that the iteration has
    /// ended, and starts any background work that the service requests.
    fn end_turn(&mut self) -> Result<(), Error> {
        if let Some(error) = self.surroundings.unsendable.take() {
            return Err(alerted(Error::Message(error)));
        }
        self.surroundings.deliver_own_messages(&self.to_messages);
        if self.is_time_to_write() {
            self.give()?;
        }
        self.write()?;
        self.metrics.pending.set(self.process.pending() as f64);
        let counters = self.surroundings.network.transport.counters();
        self.metrics.count_messages(counters);
        let service = &mut self.surroundings.service;
        service.turned(self.process.state());
        self.shrinks |= service.requests_shrink(self.process.state());
        if self.shrinks && self.replaced_by.is_none() && !self.process.has_more() {
            self.shrinks = false;
            self.log.blobs.shrink();
        }
        // Do not start a snapshot while the log is being replaced. The disk would need space for
        // three copies of the state: the old log, the new log and the snapshot.
        let may_be_replacing =
            self.replaced_by.is_some() || self.log.prepared.is_some() && self.process.has_more();
        if !may_be_replacing && let Some((record, durable)) = service.prepare(self.process.state())
        {
            // Append the pending records first. They must precede the log positions that `prepare`
            // reserves for the snapshot.
            self.give()?;
            self.check_replacement(&durable)
                .map_err(|error| alerted(Error::Record(error)))?;
            self.log
                .prepare(&self.process, record, &durable, self.log_bytes);
        }
        Ok(())
    }

    #[cold]
    fn levels(&mut self) -> Levels {
        let mut levels = Levels::default();
        levels.empty("pending records", self.process.pending());
        levels.empty("bytes in the writer's queue", self.writer_bytes);
        levels.empty("timed writes", self.stall.is_waiting().into());
        levels.empty("obsolete blobs", self.obsolete.len());
        levels.empty("replacements of the log", self.replaced_by.iter().len());
        levels.empty("waiting shrinks", self.shrinks.into());
        // An idle Raft or Multi-Paxos server runs up to two timers, and a promise if it has leases.
        // Other idle processes run none.
        let timers_max = 2 + u64::from(self.process.protocol().has_leases());
        levels.at_most("timers", self.process.timer_count() as u64, timers_max);
        let (bytes, max) = (self.log_bytes as u64, self.log_bytes_max as u64);
        // Even an idle node's log may exceed its limit. Only a write can trigger a checkpoint, so
        // records written during the last checkpoint stay in the log until the next write.
        levels.at_most(
            "bytes in the log",
            bytes,
            max.saturating_add(max.max(1 << 13)),
        );
        // `stored` includes the checkpoint, but `bytes` does not. `max` covers the difference,
        // because it is at least twice the checkpoint's size.
        let stored = self.log.blobs.stored_bytes(self.process.me()) as u64;
        levels.at_most("bytes in the stored log", stored, bytes.saturating_add(max));
        self.log.add_levels(&mut levels);
        self.space.add_levels(&mut levels);
        self.surroundings.network.transport.add_levels(&mut levels);
        (self.surroundings.service).inspect(Inspection::Levels(self.process.state(), &mut levels));
        levels
    }

    /// The earliest time at which a timer expires, lazy records must be written, deferred
    /// messages must be sent, or the node must stop.
    fn next_alarm(&self, leaves_by: Option<Instant>) -> Option<Instant> {
        let write = self.lazy_since.map(|since| since + self.settings.lazy_max);
        let send = self.surroundings.network.next_due();
        [self.process.next_timer(), write, send, leaves_by]
            .into_iter()
            .flatten()
            .min()
    }

    /// Whether the buffered records must be written now: one of them is forced, an effect is
    /// waiting for one, or the oldest has been buffered for `lazy_max`.
    fn is_time_to_write(&mut self) -> bool {
        let is_time = self.process.is_log_awaited()
            || self
                .lazy_since
                .is_some_and(|since| elapsed(since) >= self.settings.lazy_max);
        self.lazy_since = match self.process.has_more() && !is_time {
            true => self.lazy_since.or_else(|| Some(now())),
            false => None,
        };
        is_time
    }

    /// Passes a non-empty batch to the writer, once the blobs that it refers to are durable.
    fn write(&mut self) -> Result<(), Error> {
        if let Some(roster) = self.peers.as_ref().and_then(Peers::take_unsaved) {
            self.log.batch.keep_roster(self.process.me(), &roster)?;
        }
        if !self.log.batch.is_empty() && self.log.is_ready() {
            let (batch, records) = (std::mem::take(&mut self.log.batch), self.batch_records);
            let (bytes, to_written) = (batch.bytes(), self.to_written.clone());
            let finished = Finished::Batch {
                number: self.batches,
                records,
                bytes,
                since: now(),
            };
            let done = move |result: Result<(), _>| {
                // Sending fails only if the node has stopped.
                let _ = to_written.send(result.map(|()| finished));
            };
            self.stall.begin();
            match self.writer.write(batch, done) {
                Ok(()) => {
                    self.metrics.records.record(records as f64);
                    self.batch_records = 0;
                    self.batches += 1;
                    self.writer_bytes += bytes;
                }
                // Keep the batch, and retry when the next completed write wakes the event loop.
                Err(Refused::Full(batch)) => self.log.batch = batch,
                Err(Refused::Ended) => return Err(Error::WriterPanicked),
            }
        }
        Ok(())
    }

    /// Adds the process's new records to the batch, and starts a checkpoint if the log is too long.
    fn give(&mut self) -> Result<(), Error> {
        let before = self.log.batch.bytes();
        for record in self.process.unwritten() {
            if let Some(checks) = &self.surroundings.checks {
                (checks.record)(record).map_err(|error| alerted(Error::Record(error)))?;
            }
            (self.surroundings.service).inspect(Inspection::Written(record));
        }
        let given = self.append_or_replace()?;
        self.batch_records += given.records;
        self.log_bytes += self.log.batch.bytes().saturating_sub(before);
        let referred = &self.log.referred;
        let is_written = |prepared: &mut Prepared<_>| referred.contains(&prepared.blob);
        if let Some(prepared) = self.log.prepared.take_if(is_written) {
            self.log_bytes -= prepared.log_bytes;
            self.on_replaced(0);
        } else if given.replaced {
            self.log_bytes = 0;
            self.on_replaced(self.log.batch.bytes());
        } else if self.log_bytes > self.log_bytes_max
            && self.log.prepared.is_none()
            && self.log.checkpoint.is_none()
        {
            reach(Milestone::CheckpointBegun);
            self.log.batch.reserve(self.process.me(), 1);
            self.log.checkpoint = Some(Checkpoint {
                reserved_by: self.batches,
                blob: None,
                log_bytes: self.log_bytes,
            });
        }
        Ok(())
    }

    fn append_or_replace(&mut self) -> Result<Given, storage::Error> {
        if let Some(durable) = self.process.replacement(&self.log) {
            match self.check_replacement(&durable) {
                Ok(()) => return self.process.replace(&mut self.log, &durable),
                Err(error) => self.report_refused_checkpoint(&error),
            }
        }
        self.process.append(&mut self.log)
    }

    fn check_replacement(&self, durable: &P::Durable) -> Result<(), codec::Error> {
        match &self.surroundings.checks {
            Some(checks) => (checks.checkpoint)(durable, &durable.records()),
            None => Ok(()),
        }
    }

    /// Each record may sum up the log, so only the first refusal is logged.
    fn report_refused_checkpoint(&mut self, error: &codec::Error) {
        metrics::counter!("quorate_snapshots_refused_total").increment(1);
        if !std::mem::replace(&mut self.has_refused_checkpoint, true) {
            alert(format_args!(
                "the log keeps growing, because a checkpoint cannot replace it: {error}"
            ));
        }
    }

    /// Keeps the log, and tries again once it has doubled.
    fn on_refused_checkpoint(&mut self, blob: BlobId, error: &codec::Error) {
        self.report_refused_checkpoint(error);
        self.log.blobs.cancel(blob);
        self.log.checkpoint.take_if(|it| it.blob == Some(blob));
        self.log_bytes_max = self.log_bytes_max.max(2 * self.log_bytes);
    }

    /// Called when the batch with this number is durable.
    fn on_batch(&mut self, number: u64) {
        if self.replaced_by.take_if(|by| number >= *by).is_some() {
            let blobs = std::mem::take(&mut self.obsolete);
            self.log.blobs.delete(blobs);
            reach(Milestone::LogReplaced);
        }
        if let Some(checkpoint) = &mut self.log.checkpoint
            && checkpoint.reserved_by == number
        {
            let check = self.surroundings.checks.map(|checks| checks.checkpoint);
            let blobs = &mut self.log.blobs;
            checkpoint.blob = Some(blobs.checked_checkpoint(self.process.me(), check));
        }
    }

    /// Called when a blob is durable.
    fn on_blob(&mut self, blob: BlobId, bytes: usize) {
        if !self.log.blobs.on_durable(blob) {
            return;
        }
        if (self.log.prepared.as_ref()).is_some_and(|prepared| prepared.blob == blob) {
            self.surroundings.service.prepared();
        }
        let is_finished = |checkpoint: &mut Checkpoint| checkpoint.blob == Some(blob);
        if let Some(checkpoint) = self.log.checkpoint.take_if(is_finished) {
            self.log.batch.fill_with_checkpoint(self.process.me(), blob);
            self.log.referred = vec![blob];
            self.log_bytes -= checkpoint.log_bytes;
            self.on_replaced(bytes);
            tracing::info!(bytes, "a checkpoint replaces the log");
        }
    }

    /// Notes that the next batch replaces the log. `bytes` is the new log's size, as
    /// [`Store::bytes`](crate::storage::Store::bytes) counts it.
    fn on_replaced(&mut self, bytes: usize) {
        self.log_bytes_max = self.settings.log_bytes_max.max(2 * bytes);
        let obsolete = self.log.blobs.keep(&self.log.referred);
        self.obsolete.extend(obsolete);
        self.replaced_by = Some(self.batches);
    }
}
