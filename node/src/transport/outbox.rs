//! The bounded send queue of a connection.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use quorate::codec;
use serde::Serialize;
use tokio::sync::{Notify, OwnedSemaphorePermit};
use twox_hash::XxHash3_64;

use super::control::{Control, LONG_FRAME_MAX};
use super::repeats::{Identity, Repeats};
use super::room::{FREE, Room, Share};
use super::{Error, Features, TransportSettings, frame, lock};
use crate::environment::{Tunable, elapsed, now};
use crate::tls::Principal;

/// The buffer capacity that an idle outbox keeps, in bytes. An outbox for a client keeps only
/// [`FREE`].
const CAPACITY_MAX: Tunable = Tunable::new("bytes in an idle outbox", 0, 1 << 20);

/// A full outbox still accepts a response of this many bytes, such as a refusal.
const SHORT_BYTES: usize = 256;
/// The most bytes of such responses. A client that needs more is not reading.
const OVERFLOW_BYTES_MAX: usize = 1 << 20;

/// A client connection's permits: one for the overall limit and, with TLS, one for the limit per
/// identity.
pub(super) type ClientSlot = (OwnedSemaphorePermit, Option<OwnedSemaphorePermit>);

/// Appends a frame of at most the given size to the buffer. On an error, the buffer is unchanged.
type Encode<'a> = dyn Fn(&mut Vec<u8>, usize) -> Result<(), Error> + 'a;

/// A connection's queue of outgoing frames. Adding a frame never waits for the network.
#[derive(Debug)]
pub struct Outbox {
    waiting: Mutex<Queue>,
    changed: Notify,
    frame_max: usize,
    bytes_max: usize,
    /// The connection's share of the memory budget, if the other side is a client.
    share: Option<Share>,
    evicted: Notify,
    /// The client's authenticated identity, if it has connected with TLS.
    pub(super) principal: Option<Principal>,
}

#[derive(Debug)]
struct Queue {
    frames: Vec<u8>,
    /// The bytes of `frames` that were accepted while the queue was full.
    overflow: usize,
    is_open: bool,
    /// Whether any of the frames must be sent now.
    is_due: bool,
    /// The filter for retransmissions, or `None` if they are not filtered.
    repeats: Option<Box<Repeats>>,
    /// Whether the queued frames already include a [`Control::Mark`].
    is_marked: bool,
    /// A client's slot, and when the client last sent a request or accepted bytes.
    slot: Option<(ClientSlot, Instant)>,
    eviction: Option<Error>,
}

impl Queue {
    /// Drops the last frame, which starts at offset `begin`, if an earlier copy may still be in
    /// flight. Queues a `Control::Mark` instead, to find out when that copy has arrived.
    fn drop_repeat(&mut self, begin: usize, position: Option<u64>) {
        let Some(repeats) = &mut self.repeats else {
            return;
        };
        let frame = &self.frames[begin..];
        let hash = || Identity::Hash(XxHash3_64::oneshot(frame));
        if !repeats.admit(position.map_or_else(hash, Identity::Position), frame.len()) {
            self.frames.truncate(begin);
            // One mark per socket write is enough, because a mark covers all earlier frames. The
            // next write may carry a new mark, because an echo can be lost.
            if !std::mem::replace(&mut self.is_marked, true) {
                Control::Mark(repeats.next_mark()).put(&mut self.frames);
            }
        }
    }
}

/// Whether a frame is sent immediately or deferred.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Urgency {
    Now,
    /// The frame is sent with the next urgent frame, or at the next [`Outbox::flush`].
    Later,
}

impl Outbox {
    /// Creates an open outbox, for an established connection.
    pub fn new(settings: &TransportSettings) -> Self {
        let outbox = Self::closed(settings);
        outbox.open();
        outbox
    }

    /// The outbox for a client. Unread responses count against the memory budget `room`.
    pub(super) fn of_client(
        settings: &TransportSettings,
        room: &Room,
        principal: Option<Principal>,
        slot: Option<ClientSlot>,
    ) -> Arc<Self> {
        let open = Self::new(settings);
        open.lock().slot = slot.map(|it| (it, now()));
        Arc::new_cyclic(|outbox| Self {
            bytes_max: settings
                .outbox_max
                .min(FREE.get().max(settings.clients_bytes_max / 8)),
            share: Some(room.share(outbox.clone())),
            principal,
            ..open
        })
    }

    /// Creates the outbox for a peer. The outbox stays closed until a connection is established.
    pub(super) fn of_peer(settings: &TransportSettings, features: &Features) -> Self {
        let mut outbox = Self::closed(settings);
        if features.application.is_some() {
            outbox.frame_max = LONG_FRAME_MAX;
        }
        outbox.lock().repeats = features.drops_repeats.then(|| Box::new(Repeats::new()));
        outbox
    }

    fn closed(settings: &TransportSettings) -> Self {
        let waiting = Queue {
            frames: Vec::new(),
            overflow: 0,
            is_open: false,
            is_due: false,
            repeats: None,
            is_marked: false,
            slot: None,
            eviction: None,
        };
        Self {
            waiting: Mutex::new(waiting),
            changed: Notify::new(),
            frame_max: settings.frame_max,
            bytes_max: settings.outbox_max,
            share: None,
            evicted: Notify::new(),
            principal: None,
        }
    }

    /// Starts accepting frames, once a connection is established.
    pub(super) fn open(&self) {
        self.lock().is_open = true;
    }

    pub(super) fn is_open(&self) -> bool {
        self.lock().is_open
    }

    /// The size of the queued frames, in bytes.
    pub(super) fn unsent(&self) -> usize {
        self.lock().frames.len()
    }

    /// Stops accepting frames, drops the queued ones, and frees the slot.
    pub(super) fn close(&self) {
        let mut waiting = self.lock();
        waiting.is_open = false;
        waiting.frames = Vec::new();
        waiting.is_marked = false;
        waiting.slot = None;
        waiting.repeats.iter_mut().for_each(|it| it.clear());
        self.share.iter().for_each(Share::release);
    }

    /// Closes the outbox, because other clients need its memory or its slot.
    pub(super) fn evict(&self, why: Error) {
        self.close();
        self.lock().eviction = Some(why);
        self.evicted.notify_one();
    }

    /// Waits until [`Outbox::evict`] is called, and returns the reason.
    pub(super) async fn evicted(&self) -> Error {
        self.evicted.notified().await;
        self.lock().eviction.take().unwrap_or(Error::Evicted)
    }

    pub(super) fn note_activity(&self) {
        if let Some((_, active)) = &mut self.lock().slot {
            *active = now();
        }
    }

    /// The time since the last activity, if the connection holds a client's slot.
    pub(super) fn silence(&self) -> Option<Duration> {
        self.lock().slot.as_ref().map(|it| elapsed(it.1))
    }

    /// Charges a change in a buffer's capacity to the memory budget. Growth may evict connections.
    pub(super) fn resize(&self, from: usize, to: usize) {
        if let Some(share) = &self.share {
            share.resize(from, to);
            if to > from {
                share.make_room();
            }
        }
    }

    /// Appends a message to the queue.
    ///
    /// # Errors
    ///
    /// If the message is too long, the queue is full, or the connection is closed. The message is
    /// then dropped.
    pub fn put(&self, message: &impl Serialize) -> Result<(), Error> {
        self.put_with(message, Urgency::Now, None).map(drop)
    }

    /// Queues a message like [`Outbox::put`], and returns the size of its frame in bytes. `urgency`
    /// can defer the message. If `position` is given, retransmissions are recognised by it instead
    /// of by the frame's hash.
    pub(super) fn put_with(
        &self,
        message: &impl Serialize,
        urgency: Urgency,
        position: Option<u64>,
    ) -> Result<usize, Error> {
        let encode = |frames: &mut Vec<u8>, max: usize| frame::put(frames, message, max);
        self.append(&encode, urgency, position, None)
    }

    /// Queues the request `number`, whose query is encoded already. Returns the size of its frame.
    pub(super) fn put_encoded(&self, number: u64, query: &[u8]) -> Result<usize, Error> {
        let encode = |frames: &mut Vec<u8>, max| frame::put_with_tail(frames, &number, query, max);
        self.append(&encode, Urgency::Now, None, None)
    }

    /// Like [`Outbox::put`], but a full queue still accepts a short response. A client would
    /// otherwise wait in vain, even for a refusal.
    pub(super) fn put_response(&self, response: &impl Serialize) -> Result<(), Error> {
        let encode = |frames: &mut Vec<u8>, max: usize| frame::put(frames, response, max);
        let put = match self.append(&encode, Urgency::Now, None, None) {
            Err(Error::Full) => match codec::size(response) {
                bytes @ ..=SHORT_BYTES => self.append(&encode, Urgency::Now, None, Some(bytes)),
                _ => Err(Error::Full),
            },
            put => put,
        };
        put.map(drop)
    }

    /// Queues a control frame. A full outbox still accepts every control frame except an echo. A
    /// dropped echo is harmless, because the peer will request another.
    pub(super) fn put_control(&self, control: Control) {
        let mut waiting = self.lock();
        let is_full = waiting.frames.len() >= self.bytes_max;
        if waiting.is_open && !(is_full && matches!(control, Control::Echo(_))) {
            control.put(&mut waiting.frames);
            drop(waiting);
            self.flush();
        }
    }

    pub(super) fn on_echo(&self, mark: u64) {
        (self.lock().repeats.iter_mut()).for_each(|it| it.on_echo(mark));
    }

    /// `overflow` is the size of a frame that a full queue should accept.
    fn append(
        &self,
        encode: &Encode<'_>,
        urgency: Urgency,
        position: Option<u64>,
        overflow: Option<usize>,
    ) -> Result<usize, Error> {
        let mut waiting = self.lock();
        if !waiting.is_open {
            return Err(Error::Closed);
        }
        if waiting.frames.len() >= self.bytes_max {
            match overflow {
                Some(bytes) if waiting.overflow < OVERFLOW_BYTES_MAX => waiting.overflow += bytes,
                _ => return Err(Error::Full),
            }
        }
        let before = waiting.frames.capacity();
        let begin = waiting.frames.len();
        let put =
            encode(&mut waiting.frames, self.frame_max).map(|()| waiting.frames.len() - begin);
        match put {
            Ok(_) => waiting.drop_repeat(begin, position),
            Err(_) => waiting.frames.shrink_to(before),
        }
        let after = waiting.frames.capacity();
        let share = self.share.as_ref().filter(|_| after != before);
        // Charge the growth under the lock, before the sender can take the buffer and shrink it.
        share.inspect(|share| share.resize(before, after));
        let wakes = urgency == Urgency::Now && !std::mem::replace(&mut waiting.is_due, true);
        drop(waiting);
        share.inspect(|share| share.make_room());
        if wakes {
            self.changed.notify_one();
        }
        put
    }

    /// Sends the [deferred](Urgency::Later) frames now.
    pub(super) fn flush(&self) {
        if !std::mem::replace(&mut self.lock().is_due, true) {
            self.changed.notify_one();
        }
    }

    /// Waits until frames must be sent, and takes all queued frames. `sent` is the buffer that the
    /// previous call returned, and the queue reuses its allocation.
    pub(super) async fn take(&self, mut sent: Vec<u8>) -> Vec<u8> {
        sent.clear();
        let before = sent.capacity();
        sent.shrink_to(self.share.as_ref().map_or(CAPACITY_MAX, |_| FREE).get());
        self.resize(before, sent.capacity());
        while !self.swap(&mut sent) {
            self.changed.notified().await;
        }
        sent
    }

    /// Swaps the queue's buffer with `bytes` if frames are due. Returns whether it did.
    fn swap(&self, bytes: &mut Vec<u8>) -> bool {
        let mut waiting = self.lock();
        let any_waits = std::mem::take(&mut waiting.is_due) && !waiting.frames.is_empty();
        if any_waits {
            std::mem::swap(&mut waiting.frames, bytes);
            waiting.overflow = 0;
            waiting.is_marked = false;
        }
        any_waits
    }

    fn lock(&self) -> MutexGuard<'_, Queue> {
        lock(&self.waiting)
    }
}
