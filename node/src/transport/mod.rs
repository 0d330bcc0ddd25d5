//! The TCP transport, which carries messages between nodes and requests from clients.
//!
//! A [`Transport`] listens for peers and clients, and dials each peer. A message travels on the
//! connection that its sender dialled. The protocols tolerate message loss, so each [`Outbox`] is
//! bounded. Messages for an unreachable or slow peer are dropped and counted.
//!
//! The peers are either fixed, or follow a [`Roster`]: see [`Peers`].
//! With [`Tls`], the frames travel inside TLS.
//!
//! **Without TLS, messages are not authenticated.** A forged message can change a value or hide
//! later writes. Three checks limit other damage:
//!
//! - The transport validates the lengths of frames.
//! - The protocols reject numbers above 2^62.
//! - A message can raise a term or ballot by at most 2^32, so one forgery cannot use up all terms
//!   or ballots.
//!
//! # On the wire
//!
//! A *frame* is a little-endian `u32` length, followed by that many bytes. A connection proceeds as
//! follows:
//!
//! 1. The dialling side sends its [`Hello`].
//! 2. The listener responds with its own hello. To refuse, it sends a reason and closes the
//!    connection instead.
//! 3. Peers compare their applications' versions, and their rosters or settings, if they have any.
//!    They then exchange the levels of their releases.
//! 4. Each message, request or response travels as one frame, encoded with [postcard].
//!
//! An oversized or malformed frame is logged, and closes only its own connection.
//!
//! # Slow links
//!
//! A late response does not imply loss, because a live TCP connection loses nothing. Nodes avoid
//! needless elections and retransmissions as follows:
//!
//! - A partly received message shows that its sender is active. While a long Raft or Multi-Paxos
//!   message is arriving, the transport delivers a short *keep-alive* message every 20 ms. The
//!   keep-alive is derived from the long message's first bytes. It is delivered only while the
//!   outbound connection to the sender is open, and the message arrives at 100 KB/s or more.
//! - Raft and Multi-Paxos resend the chunks of a snapshot only after a probe shows that they were
//!   lost.
//! - The other built-in services rely on the transport to [drop
//!   retransmissions](Wire::without_repeats) while the first copy is in flight.
//!
//! # Connections that die silently
//!
//! - A node dials a peer again if the peer's receipts stop while bytes are outstanding. It probes
//!   an idle connection, so that it learns of this before it has a message.
//! - A listener without a free slot closes the client connection that has been silent longest.
//! - A client dials again if an unanswered request is followed by silence.
//!
//! [`TransportSettings::stall_timeout`] sets the times.
//!
//! [postcard]: https://docs.rs/postcard

use std::collections::BTreeMap;
use std::fmt::Display;
use std::ops::Deref;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::net::TcpListener;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio_util::sync::{CancellationToken, DropGuard};

use quorate::protocol::{ProcessId, ProcessSet};

use crate::advice::Audience;
use crate::alert::alert;
use crate::environment::{Levels, spawn_until};
use crate::locks::lock;
use crate::storage::Stall;
use crate::tls::Tls;

mod agreement;
mod application;
mod call_error;
mod caller;
mod calling;
mod calls;
mod connection;
mod control;
mod frame;
mod hello;
mod inboxes;
mod introduction;
mod limit;
mod link;
mod listener;
mod long_frames;
mod meter;
mod neighbours;
mod outbox;
mod peers;
mod receipts;
mod repeats;
mod room;
mod slots;
mod stream;
mod unusable;
mod wire;

pub use crate::cause::Cause;
pub use crate::compatibility::VERSION;
#[doc(inline)]
pub use crate::environment::{Accept, Listener};
pub use crate::network_error::Error;
pub use agreement::Agreement;
pub use call_error::{CallError, NoAnswer};
pub use caller::{Caller, Request, Response};
pub(crate) use caller::{NoRoom, Presence};
pub(crate) use calling::Sent;
pub(crate) use control::Report;
pub use hello::{Hello, Speaker};
pub(crate) use inboxes::Decoder;
pub(crate) use introduction::introduce;
pub use listener::{bind, listen};
pub(crate) use neighbours::{Neighbours, Reports};
pub use outbox::Outbox;
pub(crate) use outbox::Urgency;
pub use peers::Peers;
pub use quorate::roster::{Address, Member, NotAnAddress, Roster};
pub(crate) use unusable::Unusable;
pub(crate) use wire::Features;
pub use wire::Wire;

// Only Quorate's own programs and tests use these.
#[doc(hidden)]
pub use {
    calls::Calls,
    connection::{Connection, Receiver, Sender},
    inboxes::Inboxes,
    introduction::Introduction,
};

use inboxes::Recipient;
use limit::Limit;
use long_frames::LongFrames;
use room::Room;
use slots::Slots;

/// The transport's limits and timeouts.
#[derive(Clone, Debug)]
pub struct TransportSettings {
    /// The maximum size of a frame, in bytes. Longer frames are neither sent nor read, except
    /// between the nodes of a `Deployment` or of a `state_machine::Cluster`.
    pub frame_max: usize,
    /// The size of a connection's send queue, in bytes, at which further frames are dropped.
    pub outbox_max: usize,
    /// The maximum number of client connections. Further ones are refused. Peers and operators do
    /// not count. With TLS, one identity may use at most a quarter of this limit.
    pub connections_max: usize,
    /// The maximum number of unfinished handshakes. Above the limit, the node picks the host with
    /// the most handshakes, and closes that host's oldest one. Idle callers therefore cannot lock
    /// others out.
    pub greetings_max: usize,
    /// The memory budget for all clients' long requests and unread responses, in bytes. Requests in
    /// the inbox get a quarter, and the connections' buffers share three quarters. If the buffers
    /// need more, the node disconnects the client that has gone longest without releasing memory.
    pub clients_bytes_max: usize,
    /// How long a client may go without sending a request before its connection is closed.
    pub idle_max: Duration,
    /// The timeout for connecting and exchanging [`Hello`]s.
    pub hello_timeout: Duration,
    /// How long sent data may stay unacknowledged or unread before the dialling side gives up the
    /// connection. A client that is silent for three times as long may lose its slot to a new one.
    pub stall_timeout: Duration,
    /// The initial delay before redialling a peer. It doubles after each failure, and has jitter.
    pub redial_min: Duration,
    /// The maximum delay before redialling a peer.
    pub redial_max: Duration,
}

impl Default for TransportSettings {
    fn default() -> Self {
        Self {
            frame_max: 8 << 20,
            outbox_max: 64 << 20,
            connections_max: 1 << 10,
            greetings_max: 1 << 8,
            clients_bytes_max: 256 << 20,
            idle_max: Duration::from_secs(600),
            hello_timeout: Duration::from_secs(5),
            stall_timeout: Duration::from_secs(5),
            redial_min: Duration::from_millis(20),
            redial_max: Duration::from_secs(1),
        }
    }
}

impl TransportSettings {
    /// Lowers the limits on client connections and handshakes, so that the node needs at most
    /// `files` file descriptors. `peers` is the number of other nodes.
    #[must_use]
    pub fn within_files(self, files: usize, peers: usize) -> Self {
        /// File descriptors for the store, the runtime, logging and metrics, with some to spare.
        const OTHERS: usize = 48;
        let reserved =
            OTHERS + listener::OPERATORS_MAX.get() + peers * (listener::OF_PEER_MAX.get() + 1);
        let left = files.saturating_sub(reserved).max(4);
        let greetings_max = self.greetings_max.min(left / 4);
        Self {
            greetings_max,
            connections_max: self.connections_max.min(left - greetings_max),
            ..self
        }
    }

    /// The maximum total size of long requests in the inbox.
    fn inbox_bytes_max(&self) -> u32 {
        u32::try_from(self.clients_bytes_max / 4)
            .unwrap_or(u32::MAX)
            .max(1)
    }
}

/// The outbox for the response to a request. The request counts against the inbox's byte limit
/// until its `ReplyTo` is dropped.
#[doc(hidden)]
#[derive(Debug)]
pub struct ReplyTo {
    outbox: Arc<Outbox>,
    _bytes: Option<OwnedSemaphorePermit>,
}

impl Deref for ReplyTo {
    type Target = Arc<Outbox>;

    fn deref(&self) -> &Arc<Outbox> {
        &self.outbox
    }
}

/// The counters of a transport.
#[doc(hidden)]
#[derive(Debug, Default)]
pub struct Counters {
    /// Messages put into an outbox.
    pub sent: AtomicU64,
    /// Messages dropped: their peer could not be reached or did not keep up, or they were too long.
    pub dropped: AtomicU64,
    /// Messages received.
    pub received: AtomicU64,
    /// Inbound connections that were refused or closed because of invalid input or a limit.
    pub refused: AtomicU64,
    /// Successful outbound connections to peers.
    pub dialled: AtomicU64,
}

/// What a node checks about the other side of a connection, beyond its hello.
#[derive(Clone, Debug, Default)]
pub(crate) struct Checks {
    /// The node's view of the members, or `None` if the membership is fixed.
    pub(crate) members: Option<Peers>,
    pub(crate) tls: Option<Tls>,
    /// The settings to compare with each peer. They are used only if the members are fixed.
    pub(crate) agreement: Option<Agreement>,
    pub(crate) features: Features,
    /// Detects a hung disk. While the disk hangs, the node refuses operator connections with an
    /// error that says so.
    pub(crate) stall: Stall,
}

impl Checks {
    fn audience(&self) -> Audience {
        Audience::of_cluster(self.features.application.is_some())
    }
}

fn count(counter: &AtomicU64) {
    counter.fetch_add(1, Ordering::Relaxed);
}

/// All connections of a node. Dropping the transport closes them.
#[doc(hidden)]
#[derive(Debug)]
pub struct Transport {
    outboxes: BTreeMap<ProcessId, Arc<Outbox>>,
    counters: Arc<Counters>,
    reception: Weak<listener::Reception>,
    /// Limits the log lines about messages that no retry can deliver.
    unsendable: Limit,
    _running: DropGuard,
}

impl Transport {
    /// Spawns the tasks that accept connections and dial the peers. Must be called within a tokio
    /// runtime.
    pub fn start<Message, Request>(
        hello: &Hello,
        listener: TcpListener,
        peers: &BTreeMap<ProcessId, Address>,
        settings: &TransportSettings,
        inboxes: Inboxes<Message, Request>,
    ) -> Self
    where
        Message: DeserializeOwned + Send + 'static,
        Request: DeserializeOwned + Send + 'static,
    {
        Self::start_with(
            hello,
            Box::new(listener),
            peers,
            &Checks::default(),
            settings,
            Box::new(Decoder {
                inboxes,
                keep_alive: None,
            }),
        )
    }

    /// Like [`Transport::start`]. If `checks.members` is set, the peers come from its roster, and
    /// `fixed` is ignored.
    pub(crate) fn start_with(
        hello: &Hello,
        listener: Listener,
        fixed: &BTreeMap<ProcessId, Address>,
        checks: &Checks,
        settings: &TransportSettings,
        inboxes: Box<dyn Recipient>,
    ) -> Self {
        let members = checks.members.as_ref();
        let peers: Vec<ProcessId> = match members {
            Some(members) => {
                let ids = (0..).map(ProcessId).take(ProcessSet::PROCESSES_MAX);
                ids.filter(|id| *id != members.me).collect()
            }
            None => fixed.keys().copied().collect(),
        };
        let counters = Arc::new(Counters::default());
        let stop = CancellationToken::new();
        let mut outboxes = BTreeMap::new();
        for &peer in &peers {
            let outbox = Arc::new(Outbox::of_peer(settings, &checks.features));
            outboxes.insert(peer, Arc::clone(&outbox));
            let link = link::Link {
                hello: hello.clone(),
                peer,
                checks: checks.clone(),
                outbox,
                counters: Arc::clone(&counters),
                settings: settings.clone(),
            };
            let stop = stop.clone();
            match members {
                Some(members) => spawn_until(stop, Box::pin(link.follow(members.clone()))),
                None => {
                    let address = fixed[&peer].clone();
                    let keep_up = async move { link.keep_up(&address, None).await };
                    spawn_until(stop, Box::pin(keep_up));
                }
            }
        }
        let of_peer = || Mutex::new(Slots::new(listener::OF_PEER_MAX.get()));
        let reception = Arc::new(listener::Reception {
            hello: hello.clone(),
            peers: peers.iter().map(|peer| (*peer, of_peer())).collect(),
            outboxes: outboxes.clone(),
            checks: checks.clone(),
            operators: Mutex::new(Slots::new(listener::OPERATORS_MAX.get())),
            identities: Mutex::default(),
            clients: Arc::new(Semaphore::new(
                settings.connections_max.min(Semaphore::MAX_PERMITS),
            )),
            room: Room::new(settings.clients_bytes_max / 4 * 3),
            inbox_bytes: Arc::new(Semaphore::new(settings.inbox_bytes_max() as usize)),
            counters: Arc::clone(&counters),
            settings: settings.clone(),
            inboxes,
            refusals: Limit::default(),
            breaks: Limit::default(),
            alerts: Limit::default(),
            long_frames: LongFrames::new(settings.stall_timeout),
            stop: stop.clone(),
        });
        let receive = Arc::clone(&reception).receive_all(listener);
        spawn_until(stop.clone(), Box::pin(receive));
        Self {
            outboxes,
            counters,
            reception: Arc::downgrade(&reception),
            unsendable: Limit::default(),
            _running: stop.drop_guard(),
        }
    }

    /// Queues a message for a peer. Drops it if it is too long, the peer is not connected, or the
    /// outbox is full.
    pub fn send(&self, to: ProcessId, message: &impl Serialize) {
        self.send_with(to, message, Urgency::Now, None);
    }

    /// Like [`Transport::send`], but `urgency` can defer the message. `position` is the message's
    /// [`Wire::position`], by which retransmissions are recognised.
    pub(crate) fn send_with(
        &self,
        to: ProcessId,
        message: &impl Serialize,
        urgency: Urgency,
        position: Option<u64>,
    ) {
        match self.outboxes.get(&to) {
            Some(outbox) => {
                let put = outbox.put_with(message, urgency, position);
                self.count_message(to, put.map(drop));
            }
            None => self.report_unsendable(to, &"there is no such peer"),
        }
    }

    /// Counts and reports a message that is dropped because of the protocol's own mistake.
    pub(crate) fn report_unsendable(&self, to: ProcessId, why: &dyn Display) {
        count(&self.counters.dropped);
        if self.unsendable.allows().is_some() {
            alert(format_args!(
                "cannot send a message to node {}: {why}",
                to.0
            ));
        }
    }

    fn count_message(&self, to: ProcessId, put: Result<(), Error>) {
        match put {
            Ok(()) => return count(&self.counters.sent),
            // Do not log this, because the link already logs that the peer is disconnected.
            Err(Error::Closed) => {}
            Err(error @ (Error::TooLong { .. } | Error::NotEncoded(_))) => {
                return self.report_unsendable(to, &error);
            }
            Err(error) => tracing::debug!(peer = to.0, %error, "message dropped"),
        }
        count(&self.counters.dropped);
    }

    /// Sends the deferred messages for this peer.
    pub(crate) fn flush(&self, to: ProcessId) {
        self.outboxes.get(&to).inspect(|outbox| outbox.flush());
    }

    pub(crate) fn add_levels(&self, levels: &mut Levels) {
        let unsent = self.outboxes.values().map(|it| it.unsent());
        levels.empty("unsent bytes for peers", unsent.sum());
        let Some(reception) = self.reception.upgrade() else {
            return;
        };
        let (settings, clients) = (&reception.settings, reception.room.add_levels(levels));
        // One client connection for each peer is not a leak: a peer that has forwarded a request
        // stays connected as a client.
        let peers = self.outboxes.values().filter(|it| it.is_open()).count();
        levels.at_most("connections of clients", clients, peers as u64);
        let slots = settings.connections_max.min(Semaphore::MAX_PERMITS);
        let taken = slots.abs_diff(reception.clients.available_permits());
        levels.at_most("slots of clients", taken as u64, clients);
        let free = reception.inbox_bytes.available_permits();
        let taken = free.abs_diff(settings.inbox_bytes_max() as usize);
        levels.empty("bytes in the inbox", taken);
    }

    /// Returns the message and connection counters.
    pub fn counters(&self) -> &Counters {
        &self.counters
    }
}
