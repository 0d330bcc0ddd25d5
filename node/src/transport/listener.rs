//! Inbound connections from peers and clients.

use std::collections::{BTreeMap, HashMap};
use std::fmt::Display;
use std::future::{pending, poll_fn};
use std::hash::Hash;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};

use quorate::codec;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::task::coop::{consume_budget, unconstrained};
use tokio::task::yield_now;
use tokio_util::sync::CancellationToken;

use super::connection::{Frame, within};
use super::control::{Control, LEVEL};
use super::inboxes::Delivery;
use super::long_frames::LongFrames;
use super::outbox::ClientSlot;
use super::peers::Direction;
use super::room::FREE;
use super::slots::{Slots, host, occupy};
use super::{
    Address, Caller, Checks, Connection, Counters, Error, Hello, Limit, Outbox, Peers, Receiver,
    Recipient, ReplyTo, Room, Sender, Speaker, TransportSettings, application, count, lock,
    receipts,
};
use crate::alert::alert;
use crate::environment::{
    Accept, Listener, Stream, Tunable, bind_tcp, elapsed, look_up, now, rarely, simulator, sleep,
    spawn,
};
use crate::network_error::UNRELATED_STORES;
use crate::tls::Principal;
use quorate::protocol::ProcessId;
use quorate::timing::transmission;

/// The pause after a failed `accept` or `bind`, for example for lack of file descriptors.
const AFTER_REFUSAL: Duration = Duration::from_millis(100);
/// The maximum number of inbound connections from one peer. Above the limit, the oldest is evicted,
/// because a peer uses only its newest connection.
pub(super) const OF_PEER_MAX: Tunable = Tunable::new("connections of a peer", 2, 4);
/// The maximum number of operator connections. Above the limit, the TLS identity with the most
/// connections loses its oldest one.
pub(super) const OPERATORS_MAX: Tunable = Tunable::new("connections of operators", 1, 16);
/// The number of TLS handshakes that the listener starts before it yields to established
/// connections.
const HANDSHAKE_BATCH: Tunable = Tunable::new("handshakes in a batch", 1, 4);
/// One TLS identity may hold at most `1 / SHARES` of the connection slots for clients, rounded up.
const SHARES: usize = 4;
/// A client that is silent for this many stall timeouts may lose its slot to a new connection.
const SILENCES: Tunable = Tunable::new("stall timeouts of a silent client", 3, 3);

/// Whether a message that is still arriving keeps its sender alive. It needs half the slowest
/// supported rate, after one second for TCP's slow start. A slower leader would block a majority
/// that could serve without it.
fn is_fast_enough(bytes: usize, time: Duration) -> bool {
    time <= Duration::from_secs(1) + 2 * transmission(bytes)
}

/// Binds a listener. The address must be [local](Address::is_local), unless `allows_remote` is set.
///
/// # Errors
///
/// If the address is not allowed or cannot be bound, or a remote name resolves only to loopback
/// addresses.
pub async fn bind(address: &Address, allows_remote: bool) -> Result<TcpListener, Error> {
    if !address.is_local() && !allows_remote {
        let address = address.clone();
        return Err(Error::NotLoopback { address });
    }
    let found = look_up(address).await?;
    if !address.is_local() && found.iter().all(|found| found.ip().is_loopback()) {
        let address = address.clone();
        return Err(Error::OnlyHere { address });
    }
    Ok(bind_tcp(&found).await?)
}

/// Like [`bind`], but also works in a simulation.
///
/// # Errors
///
/// As for [`bind`].
pub async fn listen(address: &Address, allows_remote: bool) -> Result<Listener, Error> {
    match simulator() {
        Some(simulator) => Ok(simulator.bind(address)?),
        None => Ok(Box::new(bind(address, allows_remote).await?)),
    }
}

/// Waits until the node's address differs from `bound`, and binds the new address. Retries until
/// that succeeds.
async fn bind_when_moved(checks: &Checks, peers: &Peers, bound: &Address) -> (Listener, Address) {
    let mut reported = None;
    loop {
        let address = peers.until_moved_from(bound).await;
        match listen(&address, peers.allows_remote).await {
            Ok(listener) => return (listener, address),
            Err(error) if reported.as_ref() != Some(&address) => tracing::error!(
                %address,
                %error,
                "cannot listen on this node's new address: start the node there, or correct the \
                 address with {}",
                checks.audience().set_address()
            ),
            Err(_) => {}
        }
        reported = Some(address);
        sleep(AFTER_REFUSAL).await;
    }
}

/// Accepts the next connection. After an error, logs it, pauses and retries.
pub(super) async fn accept(listener: &dyn Accept, failures: &Limit) -> (Stream, SocketAddr) {
    loop {
        match poll_fn(|context| listener.poll_accept(context)).await {
            Ok(accepted) => return accepted,
            Err(error) => {
                if let Some(unlogged) = failures.allows() {
                    tracing::warn!(%error, unlogged, "cannot accept a connection");
                }
                sleep(AFTER_REFUSAL).await;
            }
        }
    }
}

/// The state shared by the tasks that accept and serve inbound connections.
pub(super) struct Reception {
    pub(super) hello: Hello,
    /// The connections from each peer. They use no client slots. If the members can change, the map
    /// has an entry for every possible peer id.
    pub(super) peers: BTreeMap<ProcessId, Mutex<Slots<()>>>,
    /// The outbox for each peer.
    pub(super) outboxes: BTreeMap<ProcessId, Arc<Outbox>>,
    pub(super) checks: Checks,
    /// The connections from operators. They use no client slots.
    pub(super) operators: Mutex<Slots<Option<String>>>,
    /// The quota of client slots for each connected TLS identity.
    pub(super) identities: Mutex<HashMap<String, Arc<Semaphore>>>,
    /// The connection slots for clients.
    pub(super) clients: Arc<Semaphore>,
    /// The memory budget for clients' long requests and responses.
    pub(super) room: Room,
    /// The inbox's remaining capacity for long requests, in bytes.
    pub(super) inbox_bytes: Arc<Semaphore>,
    pub(super) counters: Arc<Counters>,
    pub(super) settings: TransportSettings,
    pub(super) inboxes: Box<dyn Recipient>,
    pub(super) refusals: Limit,
    pub(super) breaks: Limit,
    pub(super) alerts: Limit,
    pub(super) long_frames: LongFrames,
    pub(super) stop: CancellationToken,
}

impl Reception {
    /// Accepts connections forever, and moves the listener when the node's address changes.
    pub(super) async fn receive_all(self: Arc<Self>, mut listener: Listener) {
        let members = self.checks.members.as_ref();
        if let Some(tls) = &self.checks.tls {
            let members = members.cloned();
            tls.set_removals(Box::new(move |node| {
                members
                    .as_ref()
                    .is_some_and(|it| it.roster().is_removed(node))
            }));
        }
        let Some((peers, mut address)) = members.and_then(|it| Some((it, it.listens_at.clone()?)))
        else {
            return self.receive_at(&listener).await;
        };
        loop {
            (listener, address) = tokio::select! {
                biased;
                moved = bind_when_moved(&self.checks, peers, &address) => moved,
                () = self.receive_at(&listener) => return,
            };
            tracing::info!(%address, "listening on the new address");
        }
    }

    async fn receive_at(self: &Arc<Self>, listener: &dyn Accept) {
        let (mut greetings, failures) = (Slots::new(self.settings.greetings_max), Limit::default());
        loop {
            for _ in 0..HANDSHAKE_BATCH.get() {
                let (stream, from) = accept(listener, &failures).await;
                let greeting = self.spawn(Arc::clone(self).greet(stream, from));
                self.keep(&mut greetings, host(from), from, greeting);
            }
            if self.checks.tls.is_some() {
                yield_now().await;
            }
        }
    }

    /// Runs a task until the node stops, or the returned token is cancelled.
    fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) -> CancellationToken {
        let token = self.stop.child_token();
        spawn(occupy(token.clone(), task));
        token
    }

    /// Adds a connection to `slots`. If that evicts another, counts the evicted one as refused.
    fn keep<S: Eq + Hash>(
        &self,
        slots: &mut Slots<S>,
        source: S,
        from: SocketAddr,
        task: CancellationToken,
    ) {
        if let Some(displaced) = slots.add(source, from, task) {
            self.refuse(displaced, &Error::TooManyConnections { max: slots.max });
        }
    }

    /// Takes a free slot, or else that of the client that has been silent longest. A vanished host
    /// looks like an idle one, because TCP retransmits a response to it for a quarter of an hour.
    /// An identity that has used up its quota can replace only its own connections, and a caller
    /// without TLS only others without TLS.
    fn client_slot(&self, principal: Option<&Principal>) -> Result<ClientSlot, Error> {
        self.free_slot(principal).or_else(|error| {
            let mut clients = self.room.outboxes();
            clients.retain(|it| match (&error, &it.principal) {
                (Error::TooManyOfIdentity { identity, .. }, own) => {
                    own.as_ref().is_some_and(|it| it.to_string() == *identity)
                }
                (_, own) => principal.is_some() || own.is_none(),
            });
            let silences = clients.iter().filter_map(|it| Some((it.silence()?, it)));
            let least = self
                .settings
                .stall_timeout
                .saturating_mul(SILENCES.get() as u32);
            let longest = silences.max_by_key(|it| it.0).filter(|it| it.0 >= least);
            let (silence, client) = longest.ok_or(error)?;
            let seconds = silence.as_secs();
            client.evict(Error::Displaced { seconds });
            self.free_slot(principal)
        })
    }

    fn free_slot(&self, principal: Option<&Principal>) -> Result<ClientSlot, Error> {
        let max = self.settings.connections_max;
        let own = principal.map(|principal| {
            let (identity, max) = (principal.to_string(), max.div_ceil(SHARES));
            let mut identities = lock(&self.identities);
            identities.retain(|_, share| Arc::strong_count(share) > 1);
            let share = (identities.entry(identity.clone()))
                .or_insert_with(|| Arc::new(Semaphore::new(max.min(Semaphore::MAX_PERMITS))));
            let free = Arc::clone(share).try_acquire_owned();
            free.map_err(|_| Error::TooManyOfIdentity { identity, max })
        });
        let own = own.transpose()?;
        let free = Arc::clone(&self.clients).try_acquire_owned();
        Ok((free.map_err(|_| Error::TooManyConnections { max })?, own))
    }

    /// Counts and logs a refused connection. Above the rate limit, it logs at debug level.
    fn refuse(&self, from: SocketAddr, error: &Error) {
        count(&self.counters.refused);
        let error = error.text_for(self.checks.audience());
        match self.refusals.allows() {
            Some(unlogged) => tracing::warn!(%from, %error, unlogged, "connection rejected"),
            None => tracing::debug!(%from, %error, "connection rejected"),
        }
    }

    /// Logs the end of a connection. Any error other than a closed connection or a network error
    /// counts as a refusal.
    fn end(&self, from: SocketAddr, how: Result<(), Error>) {
        match how {
            Ok(()) | Err(Error::Closed) => tracing::debug!(%from, "connection ended"),
            Err(Error::Network(error)) => match self.breaks.allows() {
                Some(unlogged) => tracing::info!(%from, %error, unlogged, "connection lost"),
                None => tracing::debug!(%from, %error, "connection lost"),
            },
            Err(error) => self.refuse(from, &error),
        }
    }

    /// Completes the handshake, and spawns the task that serves the connection.
    async fn greet(self: Arc<Self>, stream: Stream, from: SocketAddr) {
        let place = OnceLock::new();
        let respond_to = |found: &Hello, principal: Option<&Principal>| match found.speaker {
            Speaker::Node(node) | Speaker::NewNode(node) if !self.peers.contains_key(&node) => {
                Err(Error::Stranger { node })
            }
            Speaker::Node(_) | Speaker::NewNode(_) => Ok(self.hello.clone()),
            Speaker::Client | Speaker::Operator => {
                // A removed node may connect only as a peer, to learn of its removal.
                if let Some((tls, principal)) = self.checks.tls.as_ref().zip(principal) {
                    tls.check_not_removed(principal)?;
                }
                if found.speaker == Speaker::Client {
                    let free = self.client_slot(principal)?;
                    place.set(free).map_err(|_| Error::Closed)?;
                } else if let Some(time) = self.checks.stall.hung_for() {
                    // Report the hung disk by refusing the operator's connection, because a
                    // status has no field for it.
                    let seconds = time.as_secs();
                    return Err(Error::HungDisk { seconds });
                }
                let delay =
                    (self.checks.stall.delay()).filter(|_| found.speaker == Speaker::Operator);
                Ok(self.hello_to_client().with_disk_delay(delay))
            }
        };
        let check = |found: &Hello, principal: Option<&Principal>| {
            self.check_hello(found)?;
            respond_to(found, principal)
        };
        let tls = self.checks.tls.as_ref();
        let audience = self.checks.audience();
        let Connection {
            hello,
            mut receiver,
            mut sender,
        } = match Connection::answer(stream, &self.settings, tls, audience, check).await {
            Ok(connection) => connection,
            // Do not count this as a refusal: TCP health checks reset the connection without
            // sending a hello.
            Err(Error::Network(error)) if error.kind() == ErrorKind::ConnectionReset => {
                return self.end(from, Ok(()));
            }
            Err(error) => return self.end(from, Err(error)),
        };
        let reception = Arc::clone(&self);
        match hello.speaker {
            Speaker::Node(peer) => {
                let task = self.spawn(async move {
                    let end = tokio::select! {
                        biased;
                        error = receiver.until_invalid() => Err(error),
                        end = reception.receive_peer(peer, receiver, &mut sender) => end,
                    };
                    if let Err(error @ Error::TooOld) = &end {
                        reception.alert_user(format_args!("refused node {}: {error}", peer.0));
                    }
                    reception.end(from, end);
                    // Dropping the sending half earlier would signal the end of the connection to
                    // the peer.
                    drop(sender);
                });
                self.keep(&mut lock(&self.peers[&peer]), (), from, task);
            }
            // A new node connects only to compare hellos and settings. It sends no messages.
            Speaker::NewNode(peer) => {
                if let Some(agreement) = &self.checks.agreement {
                    let compared = agreement.respond(peer, &mut receiver, &mut sender);
                    self.end(from, compared.await);
                }
            }
            Speaker::Client | Speaker::Operator => {
                let identity = receiver.principal().map(Principal::to_string);
                let task = self.spawn(async move {
                    let end = reception.serve(receiver, sender, place.into_inner()).await;
                    reception.end(from, end);
                });
                if hello.speaker == Speaker::Operator {
                    self.keep(&mut lock(&self.operators), identity, from, task);
                }
            }
        }
    }

    /// Validates a received hello. If a running peer expects this node to have a different store,
    /// also records that conflict, which may stop this node.
    fn check_hello(&self, found: &Hello) -> Result<(), Error> {
        self.hello.check(found).inspect_err(|error| {
            if let (Error::OtherDisk { .. }, Speaker::Node(peer)) = (error, found.speaker) {
                self.alert_user(format_args!(
                    "this node and node {} {UNRELATED_STORES}",
                    peer.0
                ));
            }
            if let Error::OtherSettings { .. } = error {
                self.alert_user(format_args!("refused a peer: {error}"));
            }
            if let (Some(peers), Speaker::Node(peer)) = (&self.checks.members, found.speaker)
                && matches!(error, Error::OtherDisk { node } if *node == peers.me)
            {
                peers.on_contradiction(peer);
            }
        })
    }

    fn hello_to_client(&self) -> Hello {
        let mut hello = self.hello.clone();
        hello.protocol = self.hello.protocol_without_leases().to_owned();
        if self.checks.members.is_some() {
            hello = hello.with_rosters();
        }
        if self.checks.features.has_views {
            hello = hello.with_views();
        }
        if self.checks.features.application.is_some() {
            hello = hello.with_layouts();
        }
        hello
    }

    /// Receives the messages of a peer, for as long as it is a member.
    async fn receive_peer(
        &self,
        peer: ProcessId,
        mut receiver: Receiver,
        sender: &mut Sender,
    ) -> Result<(), Error> {
        if let Some(schema) = &self.checks.features.application {
            application::respond(&mut receiver, sender, &schema.version).await?;
        }
        let Some(peers) = &self.checks.members else {
            if let Some(agreement) = &self.checks.agreement {
                agreement.respond(peer, &mut receiver, sender).await?;
            }
            receiver.check_level().await?;
            return self.receive_messages(peer, receiver, sender).await;
        };
        let admitted = peers.admit(peer, receiver.greeting().await?);
        let route = peers.route(peer);
        sender.greet(&peers.greeting()).await?;
        admitted?;
        let receive = async {
            receiver.check_level().await?;
            let _open = peers.register(route.clone(), Direction::Inbound);
            self.receive_messages(peer, receiver, sender).await
        };
        tokio::select! {
            biased;
            // Just close the connection. The peer learns of the removal or the new address when it
            // reconnects.
            () = rarely(peers.until_ended(&route)) => Ok(()),
            ended = receive => ended,
        }
    }

    /// Receives a client's requests, and sends it the answers.
    async fn serve(
        &self,
        mut receiver: Receiver,
        mut sender: Sender,
        slot: Option<ClientSlot>,
    ) -> Result<(), Error> {
        let principal = receiver.principal().cloned();
        let outbox = Outbox::of_client(&self.settings, &self.room, principal, slot);
        let invalid = receiver.until_invalid();
        let exchange = async {
            let mismatch = self.compare_with_client(&mut receiver, &mut sender).await?;
            tokio::select! {
                biased;
                error = sender.send_all(&outbox) => Err(error),
                ended = self.receive_requests(&outbox, receiver, mismatch) => ended,
            }
        };
        let ended = tokio::select! {
            biased;
            error = invalid => Err(error),
            error = rarely(outbox.evicted()) => Err(error),
            ended = exchange => ended,
        };
        outbox.close();
        ended
    }

    /// Returns the reason to refuse a client's requests, if its application is incompatible. The
    /// connection stays open, because a client without a version can learn that in no other way.
    async fn compare_with_client(
        &self,
        receiver: &mut Receiver,
        sender: &mut Sender,
    ) -> Result<Option<Error>, Error> {
        let Some(schema) = &self.checks.features.application else {
            return Ok(None);
        };
        let compared = application::respond_to_client(receiver, sender, schema);
        match within(self.settings.idle_max, compared).await {
            Ok(()) => Ok(None),
            Err(mismatch @ Error::OtherApplication { .. }) => Ok(Some(mismatch)),
            Err(error) => Err(error),
        }
    }

    /// Responds to the offer of a peer that has been admitted, and receives its messages.
    async fn receive_messages(
        &self,
        from: ProcessId,
        mut receiver: Receiver,
        sender: &mut Sender,
    ) -> Result<(), Error> {
        sender.control(Control::Offer(LEVEL)).await?;
        if let Some(schema) = &self.checks.features.application {
            receiver.long_frames = Some(self.long_frames.clone());
            application::send_layouts(sender, schema).await?;
        }
        let read = receiver.meter();
        let send_receipts = async {
            receipts::send(sender, &read, self.settings.stall_timeout).await;
            // Even if a write has failed, the peer's last messages may still be unread.
            pending().await
        };
        tokio::select! {
            biased;
            ended = rarely(send_receipts) => ended,
            ended = self.deliver_messages(from, receiver) => ended,
        }
    }

    async fn deliver_messages(&self, from: ProcessId, mut receiver: Receiver) -> Result<(), Error> {
        // Deliver keep-alives only while the outbound connection is open too. Arriving bytes do not
        // prove that the peer is alive: a kernel keeps sending a dead process's buffered data.
        let on_progress = |head: &[u8], time: Duration| {
            if self.outboxes[&from].is_open() && is_fast_enough(head.len(), time) {
                self.inboxes.deliver_keep_alive(from, head);
            }
        };
        let opened = now();
        loop {
            let _share;
            let delivery = match receiver.peer_frame(&on_progress).await? {
                Some(Frame::Message(frame)) => self.deliver(from, frame)?,
                Some(Frame::LongMessage(frame)) => {
                    // The decoded message replaces the frame, and keeps its share until the inbox
                    // has taken it.
                    _share = frame.share;
                    self.deliver(from, &frame.bytes)?
                }
                Some(Frame::Control(control)) => {
                    self.on_control(from, opened, control);
                    consume_budget().await;
                    continue;
                }
                None => return Ok(()),
            };
            count(&self.counters.received);
            if !delivery.await {
                return Ok(());
            }
            consume_budget().await;
        }
    }

    fn deliver(&self, from: ProcessId, frame: &[u8]) -> Result<Delivery<'_>, Error> {
        self.inboxes
            .deliver_message(from, frame)
            .inspect_err(|error| self.on_undecodable(from, error))
    }

    fn on_undecodable(&self, from: ProcessId, error: &Error) {
        self.alert_user(format_args!(
            "cannot decode a message from node {} ({error}): if that node runs a later version of \
             the application, upgrade this one",
            from.0
        ));
        if let Some(unusable) = &self.checks.features.unusable {
            unusable.on_undecodable_frame(from);
        }
    }

    /// Reports a mistake in a user's program or its operation, at most once per second.
    fn alert_user(&self, text: impl Display) {
        if self.checks.features.application.is_some() && self.alerts.allows().is_some() {
            alert(text);
        }
    }

    fn on_control(&self, from: ProcessId, opened: Instant, control: Control) {
        match control {
            // The handshake has exchanged the offers, and a dialler's receipt is only a probe.
            Control::Offer(_) | Control::Receipt(_) => {}
            Control::Mark(number) => self.outboxes[&from].put_control(Control::Echo(number)),
            Control::Echo(number) => self.outboxes[&from].on_echo(number),
            Control::Disk(report) => {
                if let Some(neighbours) = &self.checks.features.neighbours {
                    neighbours.on_report(from, opened, report);
                }
            }
        }
    }

    async fn receive_requests(
        &self,
        outbox: &Arc<Outbox>,
        mut receiver: Receiver,
        mismatch: Option<Error>,
    ) -> Result<(), Error> {
        let (idle_max, stall_timeout) = (self.settings.idle_max, self.settings.stall_timeout);
        // Reuse one idle timer instead of resetting it for each request. If it fires too early, it
        // is set again for the remaining time.
        let mut idle = pin!(sleep(idle_max));
        let (read, mut noted) = (receiver.meter(), 0);
        loop {
            let (since, mut request) = (now(), pin!(receiver.request(outbox, stall_timeout)));
            let frame = loop {
                tokio::select! {
                    biased;
                    frame = &mut request => break frame?,
                    () = unconstrained(&mut idle) => match idle_max.checked_sub(elapsed(since)) {
                        Some(left) if !left.is_zero() => idle.set(sleep(left)),
                        _ => break None,
                    },
                }
            };
            let Some(frame) = frame else { return Ok(()) };
            // One read from the socket often holds many requests. Read the clock once for all.
            if read.get() != noted {
                noted = read.get();
                outbox.note_activity();
            }
            let reply_to = self.admit(outbox, frame.len()).await;
            if let Some(mismatch) = &mismatch {
                let (number, _) = postcard::take_from_bytes(&frame)
                    .map_err(codec::decoding_cause)
                    .map_err(Error::Malformed)?;
                Caller::new(&reply_to, number).reject(mismatch);
                consume_budget().await;
                continue;
            }
            let delivery = self.inboxes.deliver_request(reply_to, &frame)?;
            drop(frame);
            if !delivery.await {
                return Ok(());
            }
            consume_budget().await;
        }
    }

    /// Moves a long request's `length` bytes from the clients' memory budget to the inbox's budget.
    /// Waits if the inbox lacks space. Only complete requests take inbox space, so a slow client
    /// cannot hold up the inbox.
    async fn admit(&self, outbox: &Arc<Outbox>, length: usize) -> ReplyTo {
        let mut bytes = None;
        if length > FREE.get() {
            let all = self.settings.inbox_bytes_max();
            let needed = u32::try_from(length).unwrap_or(all).min(all);
            bytes = Arc::clone(&self.inbox_bytes)
                .acquire_many_owned(needed)
                .await
                .ok();
            outbox.resize(length, 0);
        }
        ReplyTo {
            outbox: Arc::clone(outbox),
            _bytes: bytes,
        }
    }
}
