//! Requests and their responses: a client's end of its connections to nodes.

use std::collections::HashMap;
use std::fmt::{self, Debug, Display};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Shared, WeakShared};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;
use tokio::time::Instant;
use tokio_util::sync::{CancellationToken, DropGuard};

use super::meter::Meter;
use super::{
    Address, Connection, Error, Hello, Outbox, Receiver, Speaker, TransportSettings, Urgency,
    application, frame, lock,
};
use crate::alert::alert;
use crate::backoff::{Clue, Wait};
use crate::compatibility::{DENIAL, DENIED, REJECTED, WRONG_STORE};
use crate::environment::{elapsed, now, roster_rules, spawn_until, timeout_at};
use crate::storage::DiskDelay;
use crate::tls::{ClientRole, Principal, Tls};
use crate::version::Version;
use quorate::protocol::ProcessId;
use quorate::roster::Disks;
use quorate::timing::transmission;
use thiserror::Error;

/// A request, with a number that matches it to its response.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Request<Q> {
    /// The request's number, which is unique within the connection.
    pub number: u64,
    /// The operation that the client requests.
    pub query: Q,
}

/// The response to a [`Request`].
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Response<A> {
    /// The number of the request.
    pub number: u64,
    /// The answer.
    pub answer: A,
}

/// A handle with which a node responds to one request.
#[derive(Clone, Debug)]
pub struct Caller {
    client: Arc<Outbox>,
    number: u64,
}

impl Caller {
    /// Creates the handle for request `number` on a client's connection.
    pub fn new(client: &Arc<Outbox>, number: u64) -> Self {
        let client = Arc::clone(client);
        Self { client, number }
    }

    /// The holder of the client's certificate, or `None` if the client uses plain text.
    pub fn principal(&self) -> Option<&Principal> {
        self.client.principal.as_ref()
    }

    /// Returns `self` if the client has at least the `required` role. Otherwise sends a denial and
    /// returns `None`. A plain-text client always passes. A caller with a node's certificate is
    /// always denied.
    #[must_use]
    pub fn require(self, required: ClientRole) -> Option<Self> {
        match self.principal() {
            None => Some(self),
            Some(Principal::Client { role, .. }) if *role >= required => Some(self),
            Some(principal) => {
                self.deny(format_args!("{principal} lacks the role {required}"));
                None
            }
        }
    }

    pub(crate) fn deny(&self, why: impl Display) {
        let why = why.to_string();
        tracing::debug!(why, "request denied");
        metrics::counter!("quorate_requests_denied_total").increment(1);
        Self::new(&self.client, DENIAL).answer((self.number, why));
    }

    /// Refuses the request because of its contents.
    pub(crate) fn reject(&self, why: impl Display) {
        Self::new(&self.client, DENIAL).answer((self.number, format!("{REJECTED}{why}")));
    }

    /// Sends the response. It is dropped if the client has disconnected or its outbox is full.
    pub fn answer(&self, answer: impl Serialize) {
        let number = self.number;
        if let Err(error) = self.client.put(&Response { number, answer }) {
            note_unsent(&error);
        }
    }
}

fn note_unsent(error: &Error) {
    match error {
        Error::TooLong { .. } | Error::NotEncoded(_) => {
            alert(format_args!("cannot send a response to a client: {error}"))
        }
        _ => tracing::debug!(%error, "cannot send a response to a client"),
    }
}

/// The reason why one attempt got no response.
#[derive(Debug)]
pub enum NoAnswer {
    /// The request was not sent, or the node has [denied](Error::Denied) it.
    NotConnected(Arc<Error>),
    /// The connection broke after the request was sent.
    Broken,
    /// The request was sent, but timed out.
    Silent,
}

impl NoAnswer {
    /// Whether the failure suggests overload: the node refused or closed the connection, or the
    /// send queue is full.
    pub(crate) fn is_overload(&self) -> bool {
        match self {
            Self::NotConnected(error) => matches!(**error, Error::Refused { .. } | Error::Full),
            Self::Broken => true,
            Self::Silent => false,
        }
    }

    pub(crate) fn clue(&self) -> Clue {
        match self {
            Self::NotConnected(error) => match **error {
                Error::Network(_) | Error::Silent | Error::Closed => Clue::Unreachable,
                Error::Denied { .. } | Error::Rejected { .. } | Error::OtherApplication { .. } => {
                    Clue::Denied
                }
                _ => Clue::Reason,
            },
            Self::Broken | Self::Silent => Clue::Unanswered,
        }
    }

    pub(crate) fn is_denied(&self) -> bool {
        self.clue() == Clue::Denied
    }

    /// Whether the request may have taken effect.
    pub fn is_unknown(&self) -> bool {
        matches!(self, Self::Broken | Self::Silent)
    }
}

impl Display for NoAnswer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotConnected(error)
                if matches!(
                    **error,
                    Error::Denied { .. } | Error::WrongStore { .. } | Error::Rejected { .. }
                ) =>
            {
                write!(f, "{error}")
            }
            Self::NotConnected(error) => write!(f, "cannot connect: {error}"),
            Self::Broken => write!(f, "the connection was lost before a response arrived"),
            Self::Silent => write!(f, "timed out waiting for a response"),
        }
    }
}

/// The final error of a request, after any retries.
#[derive(Clone, Debug, Eq, PartialEq, Error)]
pub enum CallError {
    /// The request was sent, but its outcome is unknown. It may have taken effect, or may still do
    /// so.
    #[error(
        "the outcome is unknown: the request was sent and may take effect ({why}); read the data \
         to find out"
    )]
    Unknown {
        /// Why the last attempt failed.
        why: String,
    },
    /// The request has no effect on the data, for example because it was rejected, was never sent,
    /// or was a read.
    #[error("the request failed and has no effect: {why}")]
    NotDone {
        /// Why the last attempt failed.
        why: String,
    },
}

impl CallError {
    pub(crate) fn new(is_unknown: bool, why: impl Display) -> Self {
        let why = why.to_string();
        match is_unknown {
            true => Self::Unknown { why },
            false => Self::NotDone { why },
        }
    }

    pub(crate) fn not_done(why: impl Display) -> Self {
        Self::new(false, why)
    }

    /// The error for a response that does not match the request. The outcome is unknown.
    pub(crate) fn senseless(answer: &impl Debug) -> Self {
        Self::new(true, format!("unexpected response: {answer:?}"))
    }

    /// Whether the request was denied because of a rejected certificate, a missing role, or a
    /// mismatch between TLS and plain text. It had no effect, and retrying does not help.
    pub fn is_denied(&self) -> bool {
        matches!(self, Self::NotDone { why } if why.starts_with(DENIED))
    }

    /// Whether the request was withheld because the node's store belongs to a different cluster
    /// with the same name.
    pub fn is_wrong_store(&self) -> bool {
        matches!(self, Self::NotDone { why } if why.starts_with(WRONG_STORE))
    }

    /// Why the last attempt failed.
    pub fn why(&self) -> &str {
        match self {
            Self::Unknown { why } | Self::NotDone { why } => why,
        }
    }
}

/// Converts the failure of a request's only attempt into its final error.
impl From<NoAnswer> for CallError {
    fn from(why: NoAnswer) -> Self {
        Self::new(why.is_unknown(), why)
    }
}

/// Whenever part of a large response arrives, the client waits at least this long for more. It
/// never waits beyond the request's deadline.
const AFTER_PROGRESS: Duration = Duration::from_millis(500);
/// Only requests of at least this many bytes are timed to estimate the link's bandwidth.
const MEASURED_MIN: usize = 1 << 16;

/// A client's connections, one for each node. They are opened on demand, and shared by concurrent
/// requests.
#[derive(Debug)]
pub struct Calls<A> {
    hello: Hello,
    nodes: Vec<Address>,
    /// The addresses given to `set_address`. They override those in `nodes`.
    learned: Mutex<HashMap<ProcessId, Address>>,
    /// The known ids (incarnations) of the founding nodes' disks. A node that reports different ids
    /// belongs to another cluster.
    disks: Mutex<Disks>,
    disk_delays: Mutex<HashMap<ProcessId, Option<DiskDelay>>>,
    settings: TransportSettings,
    tls: Option<Tls>,
    version: Version,
    connections: Mutex<HashMap<ProcessId, Arc<Calling<A>>>>,
    /// The pending attempt to connect to each node. Concurrent requests share it, so that they use
    /// only one of the node's connection slots.
    dialling: Mutex<HashMap<ProcessId, WeakShared<Dial<A>>>>,
}

type Dial<A> = BoxFuture<'static, Result<Arc<Calling<A>>, Arc<Error>>>;

/// A connection to a node.
#[derive(Debug)]
pub(crate) struct Calling<A> {
    /// Whether the node keeps a [`Roster`](super::Roster).
    pub(crate) has_rosters: bool,
    /// The disk ids that the node reported in its hello message. They identify its cluster.
    disks: Disks,
    disk_delay: Option<DiskDelay>,
    outbox: Arc<Outbox>,
    numbers: AtomicU64,
    /// The pending requests by number; `None` once the connection has ended.
    waiting: Arc<Mutex<Option<PendingCalls<A>>>>,
    /// The last time at which part of a long response arrived. This extends the timeouts of all
    /// pending requests, because their responses are queued behind that one.
    progress: Arc<Mutex<Option<Instant>>>,
    /// The size in bytes and the round-trip time of the latest large request.
    measured: Mutex<Option<(usize, Duration)>>,
    read: Meter,
    /// When a request was given up, and the count of `read` at that time.
    unanswered: Mutex<Option<(Instant, u64)>>,
    _running: DropGuard,
}

type PendingCalls<A> = HashMap<u64, oneshot::Sender<Result<A, Error>>>;

impl<A: DeserializeOwned + Send + 'static> Calls<A> {
    /// Creates a connection pool, without dialling yet. `nodes` lists the addresses in id order.
    pub fn new(
        cluster: &str,
        protocol: &str,
        nodes: impl IntoIterator<Item: Into<Address>>,
    ) -> Self {
        Self {
            hello: Hello {
                cluster: cluster.to_owned(),
                protocol: protocol.to_owned(),
                speaker: Speaker::Client,
                disks: Disks::new(),
            },
            nodes: nodes.into_iter().map(Into::into).collect(),
            learned: Mutex::default(),
            disks: Mutex::default(),
            disk_delays: Mutex::default(),
            dialling: Mutex::default(),
            settings: TransportSettings::default(),
            tls: None,
            version: Version::default(),
            connections: Mutex::default(),
        }
    }

    /// Sets the TLS credentials for new connections. `None` means plain text.
    #[must_use]
    pub fn with_tls(self, tls: Option<Tls>) -> Self {
        Self { tls, ..self }
    }

    pub(crate) fn with_version(self, version: Version) -> Self {
        Self { version, ..self }
    }

    /// The id and address of each node.
    pub fn nodes(&self) -> impl Iterator<Item = (ProcessId, &Address)> {
        (0..).map(ProcessId).zip(&self.nodes)
    }

    /// The number of nodes.
    pub fn count(&self) -> u16 {
        u16::try_from(self.nodes.len()).unwrap_or(u16::MAX)
    }

    pub(crate) fn address(&self, node: ProcessId) -> Option<Address> {
        let learned = lock(&self.learned).get(&node).cloned();
        learned.or_else(|| self.nodes.get(node.index()).cloned())
    }

    /// Sets the address of a node for its next connection.
    pub(crate) fn set_address(&self, node: ProcessId, address: Address) {
        lock(&self.learned).insert(node, address);
    }

    /// Records the cluster's disk ids. From now on, a node that reports different ones is refused.
    pub(crate) fn expect_disks(&self, disks: Disks) {
        lock(&self.disks).extend(disks);
    }

    /// Returns a connection to `node`. Client requests share one connection, but each operator
    /// request opens its own.
    ///
    /// A new connection takes up to three round trips, so it gets half as long again as a response.
    /// The time that it has taken is added to `wait`.
    pub(crate) async fn connection(
        &self,
        speaker: Speaker,
        node: ProcessId,
        wait: &mut Wait,
    ) -> Result<Arc<Calling<A>>, NoAnswer> {
        if let Some(connection) = self.known(node).filter(|_| speaker == Speaker::Client) {
            return self.trusted(node, connection);
        }
        let began = now();
        let until = wait.extended(wait.until.saturating_duration_since(began.into()) / 2);
        let connection = match speaker {
            Speaker::Client => connected(until, self.connect(node)).await,
            _ => connected(until, self.dial(node, speaker)).await,
        };
        wait.until = wait.extended(elapsed(began));
        let connection = connection?;
        lock(&self.disk_delays).insert(node, connection.disk_delay);
        self.trusted(node, connection)
    }

    /// The delay of a node's disk, as the node reported it on the latest new connection.
    pub(crate) fn disk_delay(&self, node: ProcessId) -> Option<DiskDelay> {
        *lock(&self.disk_delays).get(&node)?
    }

    /// Opens an operator connection to a node at an explicit address.
    pub(crate) async fn connection_at(
        &self,
        node: ProcessId,
        address: Address,
        deadline: Instant,
    ) -> Result<Arc<Calling<A>>, NoAnswer> {
        let dial = self.dial_at(node, Some(address), Speaker::Operator);
        self.trusted(node, connected(deadline, dial).await?)
    }

    fn trusted(
        &self,
        node: ProcessId,
        connection: Arc<Calling<A>>,
    ) -> Result<Arc<Calling<A>>, NoAnswer> {
        match roster_rules().trusts(&lock(&self.disks), &connection.disks) {
            true => Ok(connection),
            false => Err(NoAnswer::NotConnected(Error::WrongStore { node }.into())),
        }
    }

    /// Sends a request to a node once, and waits for the response.
    ///
    /// # Errors
    ///
    /// If the node is unknown or unreachable, denies the request, or does not respond by the
    /// deadline.
    pub async fn ask(
        &self,
        node: ProcessId,
        query: impl Serialize,
        deadline: Instant,
    ) -> Result<A, NoAnswer> {
        self.attempt(node, query, deadline.into()).await
    }

    pub(crate) async fn attempt(
        &self,
        node: ProcessId,
        query: impl Serialize,
        mut wait: Wait,
    ) -> Result<A, NoAnswer> {
        let connection = self.connection(Speaker::Client, node, &mut wait).await?;
        connection.ask(query, wait).await
    }

    /// Like [`Calls::ask`], but opens a separate operator connection, which does not count towards
    /// the node's limit on client connections. Use it for status requests.
    ///
    /// # Errors
    ///
    /// If the node is unknown or unreachable, denies the request, or does not respond by the
    /// deadline.
    pub async fn inspect(
        &self,
        node: ProcessId,
        query: impl Serialize,
        deadline: Instant,
    ) -> Result<A, NoAnswer> {
        let connection = self
            .connection(Speaker::Operator, node, &mut deadline.into())
            .await?;
        connection.ask(query, deadline.into()).await
    }

    /// The connection to a node, if there is one.
    fn known(&self, node: ProcessId) -> Option<Arc<Calling<A>>> {
        let mut connections = lock(&self.connections);
        let known = connections.get(&node)?;
        // A stalled connection must close, because it may hold the node's last slot.
        if known.is_stalled(self.settings.stall_timeout) {
            connections.remove(&node);
            return None;
        }
        known.is_up().then(|| Arc::clone(known))
    }

    async fn connect(&self, node: ProcessId) -> Result<Arc<Calling<A>>, Arc<Error>> {
        let calling = self.shared_dial(node).await?;
        lock(&self.connections).insert(node, Arc::clone(&calling));
        Ok(calling)
    }

    /// Joins the pending attempt to connect to a node, or starts a new one.
    fn shared_dial(&self, node: ProcessId) -> Shared<Dial<A>> {
        let mut dialling = lock(&self.dialling);
        let latest = dialling.get(&node).and_then(WeakShared::upgrade);
        latest
            .filter(|dial| dial.peek().is_none())
            .unwrap_or_else(|| {
                let dial = self.dial(node, Speaker::Client).shared();
                dialling.extend(dial.downgrade().map(|dial| (node, dial)));
                dial
            })
    }

    fn dial(&self, node: ProcessId, speaker: Speaker) -> Dial<A> {
        self.dial_at(node, self.address(node), speaker)
    }

    fn dial_at(&self, node: ProcessId, address: Option<Address>, speaker: Speaker) -> Dial<A> {
        let settings = self.settings.clone();
        let hello = Hello {
            speaker,
            ..self.hello.clone()
        };
        let tls = self.tls.clone();
        let version = self.version.clone();
        Box::pin(async move {
            let address = address.ok_or(Error::Stranger { node })?;
            let connection =
                application::dial(&address, &hello, &settings, tls.as_ref(), &version).await?;
            match connection.hello.speaker {
                Speaker::Node(found) if found == node => {
                    Ok(Arc::new(Calling::new(connection, &settings)))
                }
                other => Err(Arc::new(Error::OtherNode {
                    found: other.node(),
                    expected: node,
                })),
            }
        })
    }
}

async fn connected<C>(
    deadline: Instant,
    connection: impl Future<Output = Result<C, Arc<Error>>>,
) -> Result<C, NoAnswer> {
    let in_time = timeout_at(deadline, connection).await;
    in_time
        .unwrap_or_else(|_| Err(Error::Silent.into()))
        .map_err(NoAnswer::NotConnected)
}

impl<A> Calling<A> {
    fn is_up(&self) -> bool {
        lock(&self.waiting).is_some()
    }

    /// Whether a request was given up `time` ago, and nothing has arrived since. New requests then
    /// use a new connection. Pending ones keep this one, because the node may only be slow.
    fn is_stalled(&self, time: Duration) -> bool {
        lock(&self.unanswered)
            .is_some_and(|(since, read)| read == self.read.get() && elapsed(since.into()) >= time)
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
}

/// A guard that removes a request from `waiting` on drop, so that a cancelled request does not
/// leak. The flag says whether the request was sent.
struct Awaited<'a, A>(&'a Calling<A>, u64, bool);

impl<A> Drop for Awaited<'_, A> {
    fn drop(&mut self) {
        if let Some(waiting) = lock(&self.0.waiting).as_mut()
            && waiting.remove(&self.1).is_some()
            && self.2
        {
            let (mut unanswered, read) = (lock(&self.0.unanswered), self.0.read.get());
            if unanswered.is_none_or(|it| it.1 != read) {
                *unanswered = Some((now().into(), read));
            }
        }
    }
}

impl<A: DeserializeOwned + Send + 'static> Calling<A> {
    pub(crate) async fn ask(&self, query: impl Serialize, wait: Wait) -> Result<A, NoAnswer> {
        let number = self.numbers.fetch_add(1, Ordering::Relaxed);
        let (sender, mut receiver) = oneshot::channel();
        match lock(&self.waiting).as_mut() {
            Some(waiting) => drop(waiting.insert(number, sender)),
            None => return Err(NoAnswer::NotConnected(Error::Closed.into())),
        }
        let mut entry = Awaited(self, number, false);
        let put = (self.outbox).put_with(&Request { number, query }, Urgency::Now, None);
        let bytes = put.map_err(|error| NoAnswer::NotConnected(error.into()))?;
        entry.2 = true;
        // Extend the timeout by the transmission time. Use at most half of the time between the
        // timeout and the deadline, so that the client can still try other nodes.
        let (sent, spare) = (
            now(),
            wait.deadline.saturating_duration_since(wait.until) / 2,
        );
        let mut until = wait.until + self.transmission(bytes).min(spare);
        loop {
            match timeout_at(until, &mut receiver).await {
                Ok(Ok(answer)) => {
                    if bytes >= MEASURED_MIN {
                        *lock(&self.measured) = Some((bytes, elapsed(sent)));
                    }
                    return answer.map_err(|it| NoAnswer::NotConnected(it.into()));
                }
                Ok(Err(_)) => return Err(NoAnswer::Broken),
                Err(_) => {}
            }
            let later = lock(&self.progress).map(|it| wait.deadline.min(it + AFTER_PROGRESS));
            let Some(later) = later.filter(|later| *later > until) else {
                return Err(NoAnswer::Silent);
            };
            until = later;
        }
    }

    fn new(connection: Connection, settings: &TransportSettings) -> Self {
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
            let (outbox, waiting) = (Arc::clone(&outbox), Arc::clone(&waiting));
            async move {
                let end = tokio::select! {
                    biased;
                    error = receiver.until_invalid() => error,
                    error = sender.send_all(&outbox) => error,
                    error = hand_out(receiver, &waiting, &progress) => error,
                };
                match end {
                    Error::Malformed(_) | Error::Trailing { .. } => {
                        alert(format_args!("cannot read a node's response: {end}"))
                    }
                    _ => tracing::debug!(error = %end, "connection ended"),
                }
                // Dropping the senders fails all pending requests.
                *lock(&waiting) = None;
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
            _running: stop.drop_guard(),
        }
    }
}

/// Dispatches each response to its pending request, until the connection ends.
async fn hand_out<A: DeserializeOwned>(
    mut receiver: Receiver,
    waiting: &Mutex<Option<PendingCalls<A>>>,
    progress: &Mutex<Option<Instant>>,
) -> Error {
    let on_progress = |_: &[u8], _| *lock(progress) = Some(now().into());
    loop {
        let response = match receiver.next_with(decode_response, &on_progress).await {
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

fn decode_response<A: DeserializeOwned>(bytes: &[u8]) -> Result<Response<Result<A, Error>>, Error> {
    let (number, rest) = postcard::take_from_bytes(bytes).map_err(Error::Malformed)?;
    let (number, answer) = match number {
        DENIAL => {
            let (number, why): (u64, String) = frame::decode(rest)?;
            let error = match why.strip_prefix(REJECTED) {
                Some(why) => Error::Rejected {
                    why: why.to_owned(),
                },
                None => Error::Denied { why },
            };
            (number, Err(error))
        }
        _ => (number, Ok(frame::decode(rest)?)),
    };
    Ok(Response { number, answer })
}
