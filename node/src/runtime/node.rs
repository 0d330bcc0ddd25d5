//! A node's one thread of control.

use std::collections::BTreeMap;
use std::future::pending;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::net::TcpListener;
use tokio::sync::mpsc::{self, Receiver, UnboundedReceiver, UnboundedSender};
use tokio_util::sync::CancellationToken;

use super::log::{Checkpoint, DiskLog, Prepared};
use super::metrics::Metrics;
use super::{Error, Host, Log, Process, Readiness, Service, Trace};
use crate::environment::{Accept, Milestone, Tunable, elapsed, now, reach, sleep, sleep_until};
use crate::storage::{self, Batch, Blob, BlobId, Blobs, DiskSpace, Refused, Store, Writer};
use crate::tls::Tls;
use crate::transport::{
    Address, Checks, Hello, Inboxes, Peers, ReplyTo, Transport, TransportSettings,
};
use quorate::protocol::{DiskState, Effect, Input, ProcessId, Protocol, RecordOf};
use quorate::raft::ConfigurationError;

/// Batches that wait for the disk, each the work of a turn.
const BATCHES_MAX: Tunable = Tunable::new("batches that wait for the disk", 1, 1 << 8);
/// The delay of a timer from which on the node reads its sockets before the timer fires.
const OVERDUE: Duration = Duration::from_millis(20);

/// The longest time between the signal to stop and the stop.
const LEAVES_WITHIN: Duration = Duration::from_secs(1);

/// How a node is run.
#[derive(Clone, Debug)]
pub struct NodeSettings {
    /// How it speaks.
    pub transport: TransportSettings,
    /// Messages, and requests, that wait for a turn. When there are so many, no more are read.
    pub inbox_max: usize,
    /// Messages, and requests, of one turn.
    pub turn_max: usize,
    /// Bytes of records after which a log is replaced by a [checkpoint](Blobs::checkpoint), if no record has summed it up before;
    /// or, if it has then grown to less than three times the last one, later.
    pub log_bytes_max: usize,
    /// How long records for which nothing waits may wait themselves, to be written together with others: a sync less. A crash
    /// loses them, as it may lose any lazy record.
    pub lazy_max: Duration,
    /// Bytes of records that may wait for the disk. With more, the node ignores its peers, as if their messages were lost: a majority with quicker
    /// disks would otherwise fill its memory. It still answers clients, whose pending requests have limits of their own.
    pub backlog_max: usize,
}

impl Default for NodeSettings {
    fn default() -> Self {
        Self {
            transport: TransportSettings::default(),
            inbox_max: 1 << 12,
            turn_max: 1 << 10,
            log_bytes_max: 64 << 20,
            lazy_max: Duration::from_millis(20),
            backlog_max: 256 << 20,
        }
    }
}

impl NodeSettings {
    /// Refuses a limit under which the node could receive nothing.
    fn check(&self) -> Result<(), ConfigurationError> {
        let limits = [
            ("inbox_max", self.inbox_max),
            ("turn_max", self.turn_max),
            ("frame_max", self.transport.frame_max),
            ("outbox_max", self.transport.outbox_max),
            ("greetings_max", self.transport.greetings_max),
        ];
        match limits.into_iter().find(|(_, value)| *value == 0) {
            Some((limit, _)) => Err(ConfigurationError::NothingFits { limit }),
            None => Ok(()),
        }
    }
}

/// A process, and what it runs on.
#[derive(Debug)]
pub struct Node<P: Protocol, S, L = TcpListener> {
    /// The protocol.
    pub protocol: P,
    /// The process that this node runs.
    pub me: ProcessId,
    /// Where its records are.
    pub store: Store,
    /// The service for clients.
    pub service: S,
    /// The identity of this node in handshakes.
    pub hello: Hello,
    /// Where others find it.
    pub listener: L,
    /// Where it finds others.
    pub peers: BTreeMap<ProcessId, Address>,
    /// How it is run.
    pub settings: NodeSettings,
    /// Where its steps are written to.
    pub trace: Option<Trace>,
}

/// A write that is durable, or the reason why one has failed.
type Written = Result<Finished, Arc<storage::Error>>;

enum Finished {
    Batch {
        /// The batch's number.
        number: u64,
        /// The number of its records.
        records: usize,
        /// Their size.
        bytes: usize,
        /// When the writer took it.
        since: Instant,
    },
    Blob {
        blob: BlobId,
        bytes: usize,
    },
    /// The disk has the space for which a blob has waited.
    Space,
}

impl<P, S> Node<P, S>
where
    P: Protocol,
    S: Service<P>,
{
    /// Runs it until it is stopped: then what it has written is synced, and its store is closed.
    ///
    /// # Errors
    ///
    /// If its disk fails: then it stops by itself.
    pub async fn run(self, stop: CancellationToken) -> Result<(), Error> {
        self.run_reporting(stop, &Readiness::default()).await
    }

    /// Like [`Node::run`], and keeps `readiness` up to date.
    ///
    /// # Errors
    ///
    /// If the disk fails, or the store is damaged or removed.
    pub async fn run_reporting(
        self,
        stop: CancellationToken,
        readiness: &Readiness,
    ) -> Result<(), Error> {
        self.run_with_peers(stop, readiness, None, None).await
    }

    /// Like [`Node::run_reporting`]. If there are `peers`, the node connects to the members in
    /// their roster instead of [`Node::peers`], and stores the roster whenever it changes. With
    /// `tls`, the node authenticates its peers and clients.
    ///
    /// # Errors
    ///
    /// If the disk fails, or the store is damaged or removed.
    pub async fn run_with_peers(
        self,
        stop: CancellationToken,
        readiness: &Readiness,
        peers: Option<Peers>,
        tls: Option<Tls>,
    ) -> Result<(), Error> {
        let checks = Checks {
            members: peers,
            tls,
            agreement: None,
        };
        self.run_with(stop, readiness, checks).await
    }
}

impl<P: Protocol, S: Service<P>, L: Accept> Node<P, S, L> {
    pub(super) async fn run_with(
        self,
        stop: CancellationToken,
        readiness: &Readiness,
        checks: Checks,
    ) -> Result<(), Error> {
        let (integrity, node, members) = (self.store.integrity(), self.me, checks.members.clone());
        let contradiction = async {
            match &members {
                Some(members) => members.until_contradicted().await,
                None => pending().await,
            }
        };
        let result = tokio::select! {
            biased;
            peer = contradiction => Err(Error::Contradicted { node, peer }),
            result = self.recover_and_run(stop, readiness, checks) => result,
            error = integrity.failure() => Err(error.into()),
        };
        readiness.set(false);
        // After one thread has found damage, the others see only that the engine has stopped.
        result.map_err(|error| integrity.check().err().map_or(error, Error::from))
    }

    async fn recover_and_run(
        mut self,
        stop: CancellationToken,
        readiness: &Readiness,
        checks: Checks,
    ) -> Result<(), Error> {
        self.settings.check()?;
        self.service.starts(&self.protocol);
        let service = &self.service;
        if (self.store).migrate::<P>(self.me, |log| service.migrate(log))? {
            tracing::info!(version = storage::VERSION, "migrated the records");
        }
        let mut durable = P::Durable::default();
        let mut blobs = Vec::new();
        for (record, blob) in self.store.read_log::<P>(self.me)? {
            durable.apply(&record);
            blobs.extend(blob.map(|blob| (blob, record)));
        }
        // What earlier runs have written counts: otherwise a node that restarts often would never replace its log.
        let fewest = storage::size(&durable, |record| {
            blobs.iter().any(|(_, blob)| blob == record)
        })?;
        let log_bytes = self.store.bytes(self.me)?.saturating_sub(fewest);
        let (to_messages, messages) = mpsc::channel(self.settings.inbox_max);
        let (to_requests, requests) = mpsc::channel(self.settings.inbox_max);
        let inboxes = Inboxes {
            messages: to_messages,
            requests: to_requests,
        };
        let transport = Transport::start_with(
            &self.hello,
            Box::new(self.listener),
            &self.peers,
            &checks,
            &self.settings.transport,
            inboxes,
        );
        let mut surroundings = Surroundings {
            me: self.me,
            transport,
            service: self.service,
            trace: self.trace,
        };
        let now = now();
        let mut process = Process::start(self.protocol, self.me, durable, now, &mut surroundings);
        process.delay_timers(elapsed(now));
        let (to_written, written) = mpsc::unbounded_channel();
        let (to_blobs, to_space) = (to_written.clone(), to_written.clone());
        let space = surroundings.service.disk_space().or_of(&self.store);
        let blobs = Blobs::within(space.clone(), &self.store, blobs, move |blob, result| {
            // If the node has ended, nobody needs to know.
            let _ = to_blobs.send(result.map(|bytes| Finished::Blob { blob, bytes }));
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
            space: space.clone(),
            peers: checks.members,
            process,
            surroundings,
            writer: Writer::new(self.store, BATCHES_MAX.get()),
            to_written,
            batch_records: 0,
            batches: 0,
            writer_bytes: 0,
            lazy_since: None,
            log_bytes,
            log_bytes_max: self.settings.log_bytes_max.max(2 * fewest),
            settings: self.settings,
            metrics: Metrics::new(),
        };
        let report_space = async {
            loop {
                space.until_resumable().await;
                // The receiver outlives this future.
                let _ = to_space.send(Ok(Finished::Space));
            }
        };
        tokio::select! {
            biased;
            result = turns.run(messages, requests, written, stop, readiness) => result,
            never = report_space => never,
        }
    }
}

/// The surroundings of the process: the network, the service for clients, and the trace. The service chooses how long timers run.
struct Surroundings<S> {
    me: ProcessId,
    transport: Transport,
    service: S,
    trace: Option<Trace>,
}

impl<P: Protocol, S: Service<P>> Host<P> for Surroundings<S> {
    fn send(&mut self, to: ProcessId, message: P::Message) {
        self.transport.send(to, &message);
    }

    fn emit(&mut self, output: P::Output) {
        self.service.tell(output);
    }

    fn duration(&mut self, timer: &P::Timer) -> Duration {
        self.service.duration(timer)
    }

    fn duration_in(&mut self, state: &P::State, timer: &P::Timer) -> Duration {
        self.service.duration_in(state, timer)
    }

    fn step(&mut self, input: &Input<P>, effects: &[Effect<P>]) {
        if let Some(trace) = &mut self.trace {
            trace.step(self.me, input, effects);
        }
    }

    fn durable(&mut self, count: usize) {
        if let Some(trace) = &mut self.trace {
            trace.durable(self.me, count);
        }
    }

    fn watches(&self) -> bool {
        self.trace.is_some()
    }
}

impl<P: Protocol> Log<P> for Batch {
    type Error = storage::Error;

    fn append(&mut self, process: ProcessId, record: &RecordOf<P>) -> Result<(), storage::Error> {
        Batch::append::<P>(self, process, record)
    }

    fn replace(&mut self, process: ProcessId, durable: &P::Durable) -> Result<(), storage::Error> {
        Batch::replace::<P>(self, process, durable)
    }
}

struct Turns<P: Protocol, S> {
    process: Process<P>,
    surroundings: Surroundings<S>,
    /// Before the writer: they share the store.
    log: DiskLog<P>,
    /// The blobs to which the log referred before it was last replaced.
    obsolete: Vec<Blob<RecordOf<P>>>,
    /// The number of the batch that replaces the log, until it is durable.
    replaced_by: Option<u64>,
    /// Whether the file is to shrink once the log has been replaced durably.
    shrinks: bool,
    space: DiskSpace,
    /// `None` if the members are fixed.
    peers: Option<Peers>,
    writer: Writer,
    to_written: UnboundedSender<Written>,
    /// The number of records in the next batch.
    batch_records: usize,
    /// The number of batches that the writer was given.
    batches: u64,
    /// The size of those that are not durable yet.
    writer_bytes: usize,
    /// Since when there are records that the disk was not given, because nothing waits for them.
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
        mut written: UnboundedReceiver<Written>,
        stop: CancellationToken,
        readiness: &Readiness,
    ) -> Result<(), Error> {
        let (mut received, mut asked, mut done) = (Vec::new(), Vec::new(), Vec::new());
        let (alarm, mut alarm_at) = (sleep_until(now()), None);
        tokio::pin!(alarm);
        self.end_turn()?;
        let mut leaves_by = None;
        loop {
            let is_ready = self.surroundings.service.is_ready(self.process.state());
            readiness.set(is_ready && leaves_by.is_none());
            let next_alarm = self.next_alarm();
            match next_alarm {
                // It may go off early: then a turn has nothing to do, and it is set anew.
                Some(at) if alarm_at.is_none_or(|set| set > at) => {
                    alarm.set(sleep_until(at));
                    alarm_at = Some(at);
                }
                _ => {}
            }
            tokio::select! {
                biased;
                () = stop.cancelled(), if leaves_by.is_none() => {}
                _ = written.recv_many(&mut done, usize::MAX) => {}
                _ = messages.recv_many(&mut received, self.settings.turn_max) => {}
                _ = requests.recv_many(&mut asked, self.settings.turn_max) => {}
                () = &mut alarm, if next_alarm.is_some() => alarm_at = None,
            }
            if next_alarm.is_some_and(|at| elapsed(at) > OVERDUE) {
                // The node was paused or had no CPU time. It receives the messages that have arrived meanwhile before its timer fires.
                sleep(OVERDUE / 10).await;
            }
            done.extend(std::iter::from_fn(|| written.try_recv().ok()));
            let room = self.settings.turn_max.saturating_sub(received.len());
            received.extend(std::iter::from_fn(|| messages.try_recv().ok()).take(room));
            let room = self.settings.turn_max.saturating_sub(asked.len());
            asked.extend(std::iter::from_fn(|| requests.try_recv().ok()).take(room));

            if stop.is_cancelled() {
                let by = *leaves_by.get_or_insert_with(|| now() + LEAVES_WITHIN);
                let service = &mut self.surroundings.service;
                if service.leave(self.process.state()) || by <= now() {
                    break;
                }
            }
            self.turn(&mut done, &mut received, &mut asked)?;
            // Whoever reads and writes sockets gets a turn, too.
            tokio::task::yield_now().await;
        }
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
                    self.metrics.sync_seconds.record(now - since);
                    self.on_batch(number);
                    if records > 0 {
                        self.process.durable(records, now, &mut self.surroundings);
                    }
                }
                Finished::Blob { blob, bytes } => self.on_blob(blob, bytes),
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
        self.end_turn()?;
        self.metrics.turn_seconds.record(elapsed(now));
        Ok(())
    }

    /// Has written what there is to write.
    fn end_turn(&mut self) -> Result<(), Error> {
        if self.is_time_to_write() {
            self.give()?;
        }
        self.write()?;
        self.metrics.pending.set(self.process.pending() as f64);
        let counters = self.surroundings.transport.counters();
        self.metrics.count_messages(counters);
        let service = &mut self.surroundings.service;
        service.turned(self.process.state());
        self.shrinks |= service.requests_shrink(self.process.state());
        if self.shrinks && self.replaced_by.is_none() && !self.process.has_more() {
            self.shrinks = false;
            self.log.blobs.shrink();
        }
        // The old data is deleted first, so that the disk never needs space for three copies.
        let may_be_replacing =
            self.replaced_by.is_some() || self.log.prepared.is_some() && self.process.has_more();
        if !may_be_replacing && let Some((record, durable)) = service.prepare(self.process.state())
        {
            // The records so far come before the reserved places.
            self.give()?;
            self.log
                .prepare(&self.process, record, &durable, self.log_bytes);
        }
        Ok(())
    }

    /// When the next timer expires, or lazy records have waited for long enough.
    fn next_alarm(&self) -> Option<Instant> {
        let write = self.lazy_since.map(|since| since + self.settings.lazy_max);
        self.process.next_timer().into_iter().chain(write).min()
    }

    /// Whether there are records to be written that something waits for, or that have waited for long enough themselves.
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

    /// Hands the batch to the writer, if there is anything in it, and if the blobs are durable to which it refers.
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
                // If the node has ended, nobody needs to know.
                let _ = to_written.send(result.map(|()| finished));
            };
            match self.writer.write(batch, done) {
                Ok(()) => {
                    self.metrics.records.record(records as f64);
                    self.batch_records = 0;
                    self.batches += 1;
                    self.writer_bytes += bytes;
                }
                // When something is durable there is room.
                Err(Refused::Full(batch)) => self.log.batch = batch,
                Err(Refused::Ended) => return Err(Error::WriterPanicked),
            }
        }
        Ok(())
    }

    /// Puts into the batch what the disk was not given, and begins a checkpoint if the log is long.
    fn give(&mut self) -> Result<(), Error> {
        let before = self.log.batch.bytes();
        let given = self.process.give(&mut self.log)?;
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

    /// The batch with this number is durable.
    fn on_batch(&mut self, number: u64) {
        if self.replaced_by.take_if(|by| number >= *by).is_some() {
            let blobs = std::mem::take(&mut self.obsolete);
            self.log.blobs.delete(blobs);
            reach(Milestone::LogReplaced);
        }
        if let Some(checkpoint) = &mut self.log.checkpoint
            && checkpoint.reserved_by == number
        {
            checkpoint.blob = Some(self.log.blobs.checkpoint::<P::Durable>(self.process.me()));
        }
    }

    /// A blob of so many bytes is durable.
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

    /// The next batch replaces the log by records of so many bytes, as [`Store::bytes`] counts.
    fn on_replaced(&mut self, bytes: usize) {
        self.log_bytes_max = self.settings.log_bytes_max.max(2 * bytes);
        let obsolete = self.log.blobs.keep(&self.log.referred);
        self.obsolete.extend(obsolete);
        self.replaced_by = Some(self.batches);
    }
}
