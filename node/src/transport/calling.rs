//! A client's connection to one node, on which requests wait for their responses.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use quorate::codec;
use quorate::roster::Disks;
use quorate::timing::transmission;
use serde::Serialize;
use tokio::sync::oneshot;
use tokio::time::Instant;
use tokio_util::sync::{CancellationToken, DropGuard};

use super::meter::Meter;
use super::{
    Connection, Error, NoAnswer, Outbox, Receiver, Request, Response, TransportSettings, Urgency,
    frame, lock,
};
use crate::alert::alert;
use crate::backoff::Wait;
use crate::compatibility::{DENIAL, REJECTED, UNSENDABLE};
use crate::environment::{elapsed, now, spawn_until, timeout_at};
use crate::storage::DiskDelay;

/// Whenever part of a large response arrives, the client waits at least this long for more. It
/// never waits beyond the request's deadline.
const AFTER_PROGRESS: Duration = Duration::from_millis(500);
/// Only requests of at least this many bytes are timed to estimate the link's bandwidth.
const MEASURED_MIN: usize = 1 << 16;

/// Decodes the answer in a response.
pub(super) type Decode<A> = fn(&[u8]) -> Result<A, Error>;

/// A connection to a node.
#[derive(Debug)]
pub(crate) struct Calling<A> {
    /// Whether the node keeps a [`Roster`](super::Roster).
    pub(crate) has_rosters: bool,
    /// The disk ids that the node reported in its hello message. They identify its cluster.
    pub(super) disks: Disks,
    pub(super) disk_delay: Option<DiskDelay>,
    outbox: Arc<Outbox>,
    numbers: AtomicU64,
    /// `None` once the connection has ended.
    waiting: Arc<Mutex<Option<PendingCalls<A>>>>,
    /// The last time at which part of a long response arrived. This extends the timeouts of all
    /// pending requests, because their responses are queued behind that one.
    progress: Arc<Mutex<Option<Instant>>>,
    /// The size in bytes and the round-trip time of the latest large request.
    measured: Mutex<Option<(usize, Duration)>>,
    read: Meter,
    /// When a request timed out or was cancelled, and the count of `read` at that time.
    unanswered: Mutex<Option<(Instant, u64)>>,
    stall_timeout: Duration,
    _running: DropGuard,
}

/// The requests that await their responses, by number.
type PendingCalls<A> = HashMap<u64, oneshot::Sender<Result<A, Error>>>;

/// Fails all pending requests when the connection's task ends. That includes a task which is
/// dropped with its runtime, because the client may outlive the runtime.
struct Ending<A>(Arc<Mutex<Option<PendingCalls<A>>>>);

impl<A> Drop for Ending<A> {
    fn drop(&mut self) {
        *lock(&self.0) = None;
    }
}

impl<A> Calling<A> {
    pub(super) fn is_up(&self) -> bool {
        lock(&self.waiting).is_some()
    }

    /// Whether nothing has arrived for a stall timeout since a request went unanswered. New requests
    /// then use a new connection. Pending ones keep this one, because the node may only be slow.
    pub(super) fn is_stalled(&self) -> bool {
        lock(&self.unanswered).is_some_and(|(since, read)| {
            read == self.read.get() && elapsed(since.into()) >= self.stall_timeout
        })
    }

    fn note_unanswered(&self) {
        let (mut unanswered, read) = (lock(&self.unanswered), self.read.get());
        if unanswered.is_none_or(|it| it.1 != read) {
            *unanswered = Some((now().into(), read));
        }
    }

    /// Stops waiting for a request's response. Returns whether the request was still pending.
    fn forget(&self, number: u64) -> bool {
        let mut waiting = lock(&self.waiting);
        (waiting.as_mut()).is_some_and(|waiting| waiting.remove(&number).is_some())
    }

    /// Estimates the time to transmit a request, because the client cannot observe its progress.
    /// The estimate assumes the slowest supported bandwidth. For a large request, it assumes a
    /// quarter of the measured bandwidth if that is higher.
    fn transmission(&self, bytes: usize) -> Duration {
        let measured = (bytes >= MEASURED_MIN)
            .then(|| *lock(&self.measured))
            .flatten();
        let scaled = measured.map(|(size, time)| time.mul_f64(4.0 * bytes as f64 / size as f64));
        transmission(bytes).min(scaled.unwrap_or(Duration::MAX))
    }

    pub(crate) async fn ask(
        self: &Arc<Self>,
        query: impl Serialize,
        wait: Wait,
    ) -> Result<A, NoAnswer> {
        let mut sent = self.send(query)?;
        sent.response(wait).await
    }

    pub(crate) fn send(self: &Arc<Self>, query: impl Serialize) -> Result<Sent<A>, NoAnswer> {
        self.send_with(&|number| {
            let query = &query;
            (self.outbox).put_with(&Request { number, query }, Urgency::Now, None)
        })
    }

    pub(super) fn send_encoded(self: &Arc<Self>, query: &[u8]) -> Result<Sent<A>, NoAnswer> {
        self.send_with(&|number| self.outbox.put_encoded(number, query))
    }

    /// `put` queues the request with the given number, and returns its size.
    fn send_with(
        self: &Arc<Self>,
        put: &dyn Fn(u64) -> Result<usize, Error>,
    ) -> Result<Sent<A>, NoAnswer> {
        let number = self.numbers.fetch_add(1, Ordering::Relaxed);
        let (sender, receiver) = oneshot::channel();
        match lock(&self.waiting).as_mut() {
            Some(waiting) => drop(waiting.insert(number, sender)),
            None => return Err(NoAnswer::NotConnected(Error::Closed.into())),
        }
        match put(number) {
            Ok(bytes) => Ok(Sent {
                connection: Arc::clone(self),
                number,
                bytes,
                since: now().into(),
                receiver,
            }),
            Err(error) => {
                self.forget(number);
                Err(NoAnswer::NotConnected(error.into()))
            }
        }
    }
}

/// A request that has been sent. Dropping this discards its response.
#[derive(Debug)]
pub(crate) struct Sent<A> {
    connection: Arc<Calling<A>>,
    number: u64,
    bytes: usize,
    since: Instant,
    receiver: oneshot::Receiver<Result<A, Error>>,
}

impl<A> Sent<A> {
    pub(crate) fn connection(&self) -> &Arc<Calling<A>> {
        &self.connection
    }

    /// Waits for the response. This may be called again only after [`NoAnswer::Silent`].
    pub(crate) async fn response(&mut self, wait: Wait) -> Result<A, NoAnswer> {
        let connection = &self.connection;
        // Extend the timeout by the transmission time. Use at most half of the time between the
        // timeout and the deadline, so that the client can still try other nodes.
        let spare = wait.deadline.saturating_duration_since(wait.until) / 2;
        let mut until = wait.until + connection.transmission(self.bytes).min(spare);
        loop {
            match timeout_at(until, &mut self.receiver).await {
                Ok(Ok(answer)) => {
                    if self.bytes >= MEASURED_MIN {
                        let time = elapsed(self.since.into());
                        *lock(&connection.measured) = Some((self.bytes, time));
                    }
                    return answer.map_err(|it| NoAnswer::NotConnected(it.into()));
                }
                Ok(Err(_)) => return Err(NoAnswer::Broken),
                Err(_) => {}
            }
            let progress = *lock(&connection.progress);
            let later = progress.map(|it| wait.deadline.min(it + AFTER_PROGRESS));
            let Some(later) = later.filter(|later| *later > until) else {
                connection.note_unanswered();
                return Err(NoAnswer::Silent);
            };
            until = later;
        }
    }

    /// Whether the response has arrived or may still arrive. A live connection loses nothing.
    pub(crate) fn is_worth_awaiting(&self) -> bool {
        if !self.receiver.is_empty() {
            return true;
        }
        let is_open = lock(&self.connection.waiting).is_some();
        is_open && !self.connection.is_stalled()
    }
}

impl<A> Drop for Sent<A> {
    fn drop(&mut self) {
        if self.connection.forget(self.number) {
            self.connection.note_unanswered();
        }
    }
}

impl<A: Send + 'static> Calling<A> {
    pub(super) fn new(
        connection: Connection,
        settings: &TransportSettings,
        decode: Decode<A>,
    ) -> Self {
        let Connection {
            hello,
            receiver,
            mut sender,
        } = connection;
        let (outbox, read) = (Arc::new(Outbox::new(settings)), receiver.meter());
        let waiting = Arc::new(Mutex::new(Some(PendingCalls::new())));
        let (stop, progress) = (CancellationToken::new(), Arc::new(Mutex::new(None)));
        let exchange = {
            let progress = Arc::clone(&progress);
            let (outbox, ending) = (Arc::clone(&outbox), Ending(Arc::clone(&waiting)));
            async move {
                let end = tokio::select! {
                    biased;
                    error = receiver.until_invalid() => error,
                    error = sender.send_all(&outbox) => error,
                    error = hand_out(receiver, decode, &ending.0, &progress) => error,
                };
                match end {
                    Error::Malformed(_) | Error::Trailing { .. } | Error::TooDeep => {
                        alert(format_args!("cannot read a node's response: {end}"))
                    }
                    _ => tracing::debug!(error = %end, "connection ended"),
                }
                drop(ending);
            }
        };
        spawn_until(stop.clone(), Box::pin(exchange));
        Self {
            has_rosters: hello.has_rosters(),
            disk_delay: hello.disk_delay(),
            disks: hello.disks,
            outbox,
            numbers: AtomicU64::new(0),
            waiting,
            progress,
            measured: Mutex::default(),
            read,
            unanswered: Mutex::default(),
            stall_timeout: settings.stall_timeout,
            _running: stop.drop_guard(),
        }
    }
}

/// Dispatches each response to its pending request, until the connection ends.
async fn hand_out<A>(
    mut receiver: Receiver,
    decode: Decode<A>,
    waiting: &Mutex<Option<PendingCalls<A>>>,
    progress: &Mutex<Option<Instant>>,
) -> Error {
    let on_progress = |_: &[u8], _| *lock(progress) = Some(now().into());
    let decode = |bytes: &[u8]| decode_response(bytes, decode);
    loop {
        let response = match receiver.next_with(decode, &on_progress).await {
            Ok(Some(response)) => response,
            Ok(None) => return Error::Closed,
            Err(error) => return error,
        };
        let sender = lock(waiting)
            .as_mut()
            .and_then(|waiting| waiting.remove(&response.number));
        if let Some(sender) = sender {
            // Ignore a closed channel, which means that the request has timed out or was cancelled.
            let _ = sender.send(response.answer);
        }
    }
}

fn decode_response<A>(
    bytes: &[u8],
    decode: Decode<A>,
) -> Result<Response<Result<A, Error>>, Error> {
    let (number, rest) = postcard::take_from_bytes(bytes)
        .map_err(codec::decoding_cause)
        .map_err(Error::Malformed)?;
    if number != DENIAL {
        let answer = Ok(decode(rest)?);
        return Ok(Response { number, answer });
    }
    let (number, why): (u64, String) = frame::decode(rest)?;
    let error = if number & UNSENDABLE != 0 {
        Error::Unsendable { why }
    } else if let Some(why) = why.strip_prefix(REJECTED) {
        let why = why.to_owned();
        Error::Rejected { why }
    } else {
        Error::Denied { why }
    };
    Ok(Response {
        number: number & !UNSENDABLE,
        answer: Err(error),
    })
}
