//! Transport: messages between the nodes of a cluster, and requests of their clients, over TCP.
//!
//! A [`Transport`] is a node's end. It listens for other nodes and for clients, and dials each other node; a message
//! goes by the connection that its sender has dialled. Messages may be lost, as the protocols allow: while a peer cannot be
//! reached, or does not keep up, what does not fit into its [`Outbox`] is dropped and counted, and nothing grows.
//!
//! The peers are either fixed, or follow a [`Roster`]: see [`Peers`].
//! With [`Tls`], the frames travel inside TLS.
//!
//! # On the wire
//!
//! A *frame* is its length, four bytes, least significant first, and then so many bytes. The first frame of whoever dials is
//! its [`Hello`]; whoever listens answers with its own, or says why not and closes. Every further frame is the
//! [postcard] encoding of one message, request or response. A frame that is too long or malformed closes the
//! connection that it came by, with the reason in the log, and nothing else. Nodes whose [`Wire`] needs
//! it also negotiate control frames, which older programs do not know.
//!
//! [postcard]: https://docs.rs/postcard

use std::collections::BTreeMap;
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

use crate::environment::{Levels, spawn_until};
use crate::locks::lock;
use crate::storage::Stall;
use crate::tls::Tls;

mod agreement;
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
mod neighbours;
mod outbox;
mod peers;
mod repeats;
mod room;
mod slots;
mod stream;
mod wire;

pub use crate::compatibility::VERSION;
#[doc(inline)]
pub use crate::environment::{Accept, Listener};
pub use crate::network_error::Error;
pub use agreement::Agreement;
pub use calls::{CallError, Caller, Calls, NoAnswer, Request, Response};
pub use connection::{Connection, Receiver, Sender};
pub(crate) use control::Report;
pub use hello::{Hello, Speaker};
pub(crate) use inboxes::Decoder;
pub use inboxes::Inboxes;
pub(crate) use introduction::introduce_with;
pub use introduction::{Introduction, introduce};
pub use listener::{bind, listen};
pub(crate) use neighbours::{Neighbours, Reports};
pub use outbox::Outbox;
pub(crate) use outbox::Urgency;
pub use peers::Peers;
pub(crate) use peers::Program;
pub use quorate::roster::{Address, Member, NotAnAddress, Roster};
pub(crate) use wire::Features;
pub use wire::Wire;

use inboxes::Recipient;
use limit::Limit;
use room::Room;
use slots::Slots;

/// How much a node says and hears, and how long it waits.
#[derive(Clone, Debug)]
pub struct TransportSettings {
    /// Bytes of the longest frame. A longer one is not sent, and not read.
    pub frame_max: usize,
    /// Bytes that wait to be sent by one connection. What is more is dropped.
    pub outbox_max: usize,
    /// Connections of clients. While there are so many, further ones are refused. Peers and operators have places of their own.
    /// With TLS, one identity may hold a quarter of them.
    pub connections_max: usize,
    /// Connections that have not finished their handshake. Another one closes the oldest of the
    /// host that has the most, so that silent strangers do not keep others out.
    pub greetings_max: usize,
    /// Bytes of clients' long requests, and of answers that they have not read, over all connections. A quarter is for requests that wait for the node.
    /// When the rest is full, the slowest connection is closed.
    pub clients_bytes_max: usize,
    /// The time without requests after which a client's connection is closed.
    pub idle_max: Duration,
    /// How long it may take to connect, and each side to say its [`Hello`].
    pub hello_timeout: Duration,
    /// How long what was sent may be on its way until the connection is given up.
    pub stall_timeout: Duration,
    /// How long to wait before a peer is dialled again: at first. Then twice as long each time, up to the maximum, with some
    /// chance.
    pub redial_min: Duration,
    /// How long at most.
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
    /// The same, with no more connections of clients and strangers than fit a program that may open so many files, and has so many peers.
    #[must_use]
    pub fn within_files(self, files: usize, peers: usize) -> Self {
        /// The files of the store, the runtime, the log and the metrics, with some to spare.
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

    /// Bytes of long requests in the inbox.
    fn inbox_bytes_max(&self) -> u32 {
        u32::try_from(self.clients_bytes_max / 4)
            .unwrap_or(u32::MAX)
            .max(1)
    }
}

/// The outbox for the answer to a request. Until this is dropped, the request counts as in the inbox.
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
#[derive(Debug, Default)]
pub struct Counters {
    /// Messages put into an outbox.
    pub sent: AtomicU64,
    /// Messages dropped: their peer could not be reached or did not keep up, or they were too long.
    pub dropped: AtomicU64,
    /// Messages that came in.
    pub received: AtomicU64,
    /// Connections by which something came that was none of a node's or client's, or that were too many.
    pub refused: AtomicU64,
    /// How often a peer was dialled with success.
    pub dialled: AtomicU64,
}

/// What a node checks about the other side of a connection, beyond its hello.
#[derive(Clone, Debug, Default)]
pub(crate) struct Checks {
    /// `None` if the members are fixed.
    pub(crate) members: Option<Peers>,
    pub(crate) tls: Option<Tls>,
    /// Applies only if the members are fixed.
    pub(crate) agreement: Option<Agreement>,
    pub(crate) features: Features,
    /// A node with a hung disk refuses operators, and thereby tells them.
    pub(crate) stall: Stall,
}

fn count(counter: &AtomicU64) {
    counter.fetch_add(1, Ordering::Relaxed);
}

/// A node's end of all its connections. They are closed when it is dropped.
#[derive(Debug)]
pub struct Transport {
    outboxes: BTreeMap<ProcessId, Arc<Outbox>>,
    counters: Arc<Counters>,
    reception: Weak<listener::Reception>,
    _running: DropGuard,
}

impl Transport {
    /// Listens here, and dials these peers. To be called within a runtime of tokio, whose tasks do all else.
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

    /// Like [`Transport::start`]. If `checks` has members, their roster replaces the `fixed` peers.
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
            let outbox = Arc::new(Outbox::of_peer(settings, checks.features.drops_repeats));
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
            stop: stop.clone(),
        });
        let receive = Arc::clone(&reception).receive_all(listener);
        spawn_until(stop.clone(), Box::pin(receive));
        Self {
            outboxes,
            counters,
            reception: Arc::downgrade(&reception),
            _running: stop.drop_guard(),
        }
    }

    /// Sends a peer a message, or drops it.
    pub fn send(&self, to: ProcessId, message: &impl Serialize) {
        self.send_with(to, message, Urgency::Now, None);
    }

    /// Whether the connection to a peer may carry messages that were added after the first release.
    pub(crate) fn has_additions(&self, to: ProcessId) -> bool {
        self.outboxes.get(&to).is_some_and(|it| it.has_additions())
    }

    /// `position` is that of [`Wire`].
    pub(crate) fn send_with(
        &self,
        to: ProcessId,
        message: &impl Serialize,
        urgency: Urgency,
        position: Option<u64>,
    ) {
        let outbox = self.outboxes.get(&to);
        let put = outbox.map_or(Err(Error::Closed), |it| {
            it.put_with(message, urgency, position).map(drop)
        });
        self.count_message(to, put);
    }

    fn count_message(&self, to: ProcessId, put: Result<(), Error>) {
        match put {
            Ok(()) => return count(&self.counters.sent),
            // The link reports this.
            Err(Error::Closed) => {}
            Err(error) => tracing::debug!(peer = to.0, %error, "message dropped"),
        }
        count(&self.counters.dropped);
    }

    /// Sends the messages that wait for the next one to this peer.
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
        // A peer that has forwarded a request stays connected as a client.
        let peers = self.outboxes.values().filter(|it| it.is_open()).count();
        levels.at_most("connections of clients", clients, peers as u64);
        let slots = settings.connections_max.min(Semaphore::MAX_PERMITS);
        let taken = slots.abs_diff(reception.clients.available_permits());
        levels.at_most("slots of clients", taken as u64, clients);
        let free = reception.inbox_bytes.available_permits();
        let taken = free.abs_diff(settings.inbox_bytes_max() as usize);
        levels.empty("bytes in the inbox", taken);
    }

    /// The counters so far.
    pub fn counters(&self) -> &Counters {
        &self.counters
    }
}
