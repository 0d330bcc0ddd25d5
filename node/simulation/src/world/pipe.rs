//! Listeners and connections with the guarantees of TCP: bytes arrive in order, until a connection
//! ends.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, TryLockError};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use bytes::Bytes;
use quorate::roster::Address;
use quorate_node::environment::{Accept, Halves, Listener, Stream, sleep};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

use super::clock::{self, Alarm};
use super::machine::{self, Machine, Undo};
use super::network::Condition::{Broken, Dropped, Stalled, Vanished};
use super::network::{
    Link, Watch, account, affected_since, draw_latency, draw_reset, has, partitioned_since,
    time_of_byte,
};
use super::scheduler::is_killed;
use crate::events::Event;
use crate::outcome::{count, trace};

/// The unread bytes at which a sender has to wait.
const WINDOW: usize = 256 << 10;
/// The most bytes that arrive together on a throttled link.
const SEGMENT_MAX: usize = 4 << 10;
/// The time after which a lost request to connect is repeated.
pub(crate) const RETRANSMISSION: Duration = Duration::from_secs(1);
/// How long Linux retransmits unacknowledged bytes on an accepted socket. Keepalive does not run
/// meanwhile.
const RETRIES: Duration = Duration::from_secs(924);

type Accepted = (Stream, SocketAddr);

thread_local! {
    /// The latest listener on each address, which may be closed.
    static LISTENERS: RefCell<BTreeMap<Address, (Machine, UnboundedSender<Accepted>)>> = RefCell::default();
    static WITHDRAWN: RefCell<Vec<Address>> = RefCell::default();
}

pub(super) fn reset() {
    LISTENERS.take();
    WITHDRAWN.take();
}

/// A run has one thread, so waiting for a lock would never end.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.try_lock().unwrap_or_else(|error| match error {
        TryLockError::Poisoned(error) => error.into_inner(),
        TryLockError::WouldBlock => panic!("the harness holds this lock already"),
    })
}

/// Keeps all machines from binding an address.
pub(crate) fn withdraw(address: Address) -> Undo {
    WITHDRAWN.with_borrow_mut(|all| all.push(address.clone()));
    Undo::new(move || {
        WITHDRAWN.with_borrow_mut(|all| all.extract_if(.., |it| *it == address).next());
    })
}

#[derive(Debug)]
struct Backlog(Mutex<UnboundedReceiver<Accepted>>);

impl Accept for Backlog {
    fn poll_accept(&self, context: &mut Context<'_>) -> Poll<io::Result<Accepted>> {
        (lock(&self.0).poll_recv(context)).map(|next| Ok(next.expect("the listener is registered")))
    }
}

pub(super) fn bind(address: &Address) -> io::Result<Listener> {
    if !exists(address) || WITHDRAWN.with_borrow(|all| all.contains(address)) {
        return Err(ErrorKind::AddrNotAvailable.into());
    }
    LISTENERS.with_borrow_mut(|listeners| {
        if listeners
            .get(address)
            .is_some_and(|(_, it)| !it.is_closed())
        {
            return Err(ErrorKind::AddrInUse.into());
        }
        let (sender, receiver) = unbounded_channel();
        listeners.insert(address.clone(), (machine::current(), sender));
        Ok(Box::new(Backlog(Mutex::new(receiver))) as Listener)
    })
}

/// An address that any machine can bind if it exists, and otherwise none.
pub(crate) fn address(number: u16, exists: bool) -> Address {
    SocketAddr::from(([127, 0, 0, if exists { 1 } else { 2 }], 4100 + number)).into()
}

pub(crate) fn exists(address: &Address) -> bool {
    address.host() == "127.0.0.1"
}

pub(crate) async fn connect(address: Address, stall_timeout: Duration) -> io::Result<Halves> {
    let from = machine::current();
    let (to, listener) = loop {
        let listener = LISTENERS.with_borrow(|all| all.get(&address).cloned());
        let to = listener.as_ref().map_or(from, |(machine, _)| *machine);
        if exists(&address)
            && partitioned_since((from, to))
                .or(partitioned_since((to, from)))
                .is_none()
        {
            account((from, to), |it| it.dials += 1);
            sleep(draw_latency((from, to)) + draw_latency((to, from))).await;
            break listener.ok_or(ErrorKind::ConnectionRefused)?;
        }
        sleep(RETRANSMISSION).await;
    };
    let (forth, back) = (pipe((from, to), false), pipe((to, from), true));
    let (reader, writer) = halves(&back, &forth, stall_timeout);
    let theirs = halves(&forth, &back, stall_timeout);
    let source = SocketAddr::from(([127, 1, 0, from as u8], 1));
    let accepted = listener.send((Stream::Simulated(theirs), source));
    accepted.map_err(|_| ErrorKind::ConnectionRefused)?;
    Ok((reader, writer))
}

/// One direction of a connection.
#[derive(Debug, Default)]
struct Pipe {
    link: Link,
    opened: Duration,
    /// Each with its earliest time of arrival. An empty one ends the stream.
    segments: VecDeque<(Duration, Bytes)>,
    unread: usize,
    reader: Option<Waker>,
    writer: Option<Waker>,
    arrival: Alarm,
    is_abandoned: bool,
    /// Whether the writer has accepted the connection. All but its first write are then responses.
    is_from_listener: bool,
    has_written: bool,
    is_reset: bool,
    /// The time at which a throttled link has sent all segments.
    busy_until: Duration,
}

type Shared = Arc<Mutex<Pipe>>;

fn pipe(link: Link, is_from_listener: bool) -> Shared {
    account(link, |it| {
        it.dialled += usize::from(!is_from_listener);
        it.writers += 1;
        it.readers += 1;
    });
    Arc::new(Mutex::new(Pipe {
        link,
        opened: clock::time(),
        is_from_listener,
        ..Pipe::default()
    }))
}

fn halves(inbound: &Shared, outbound: &Shared, stall_timeout: Duration) -> Halves {
    let reader = Reader {
        pipe: Arc::clone(inbound),
        outbound: Arc::clone(outbound),
        stall_timeout,
        stall: Alarm::default(),
        watch: Watch::default(),
    };
    (Box::new(reader), Box::new(Writer(Arc::clone(outbound))))
}

impl Pipe {
    fn push(&mut self, bytes: &[u8]) {
        self.busy_until = match time_of_byte(self.link) {
            Some(time) => self.busy_until.max(clock::time()) + time * bytes.len() as u32,
            None => clock::time(),
        };
        let at = self.busy_until + draw_latency(self.link);
        clock::delay_until(at);
        account(self.link, |it| it.bytes += bytes.len() as u64);
        self.segments.push_back((at, Bytes::copy_from_slice(bytes)));
        self.unread += bytes.len();
        if let Some(reader) = self.reader.take() {
            self.arrival.set(at, &reader);
        }
    }

    fn wake_writer(&mut self) {
        self.writer.take().into_iter().for_each(Waker::wake);
    }
}

#[derive(Debug)]
struct Reader {
    pipe: Shared,
    outbound: Shared,
    stall_timeout: Duration,
    stall: Alarm,
    watch: Watch,
}

impl AsyncRead for Reader {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let (reader, waker) = (self.get_mut(), context.waker());
        let pipe = &mut *lock(&reader.pipe);
        let (from, to) = pipe.link;
        if pipe.is_from_listener && has((to, from), Dropped) {
            return Poll::Ready(Err(ErrorKind::ConnectionReset.into()));
        }
        let [inbound, outbound] = [(from, to), (to, from)]
            .map(|it| partitioned_since(it).or(affected_since(it, Vanished, pipe.opened)));
        if let Some(since) = inbound.into_iter().chain(outbound).min() {
            let end = since
                + match lock(&reader.outbound).busy_until {
                    _ if pipe.is_from_listener => reader.stall_timeout,
                    written if written >= since => RETRIES,
                    // Keepalive gives up after the idle time and two probes.
                    _ => 3 * reader.stall_timeout,
                };
            if end <= clock::time() || has(pipe.link, Broken) {
                count(Event::ConnectionTimeout);
                return Poll::Ready(Err(ErrorKind::TimedOut.into()));
            }
            reader.stall.set(end, waker);
        }
        match pipe.segments.front_mut() {
            _ if inbound
                .or(affected_since((from, to), Stalled, pipe.opened))
                .is_some() => {}
            None => pipe.reader = Some(waker.clone()),
            Some((at, _)) if *at > clock::time() => pipe.arrival.set(*at, waker),
            Some((_, bytes)) if bytes.is_empty() && pipe.is_reset => {
                return Poll::Ready(Err(ErrorKind::ConnectionReset.into()));
            }
            Some((_, bytes)) => {
                let length = bytes.len().min(buffer.remaining());
                buffer.put_slice(&bytes.split_to(length));
                pipe.segments
                    .pop_front_if(|(_, rest)| length > 0 && rest.is_empty());
                pipe.unread -= length;
                pipe.wake_writer();
                return Poll::Ready(Ok(()));
            }
        }
        reader.watch.set(waker);
        Poll::Pending
    }
}

impl Drop for Reader {
    fn drop(&mut self) {
        let mut pipe = lock(&self.pipe);
        account(pipe.link, |it| it.readers -= 1);
        pipe.is_abandoned = true;
        pipe.wake_writer();
    }
}

#[derive(Debug)]
struct Writer(Shared);

impl AsyncWrite for Writer {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let mut pipe = lock(&self.0);
        // The writer may learn of the end before the reader of the other direction does.
        let is_refused = pipe.is_abandoned
            && (pipe.unread == WINDOW
                || partitioned_since(pipe.link).is_none() && fastrand::bool());
        if is_killed(pipe.link.0) || is_refused {
            return Poll::Ready(Err(ErrorKind::BrokenPipe.into()));
        }
        let is_response = std::mem::replace(&mut pipe.has_written, true) && pipe.is_from_listener;
        if is_response && !pipe.is_reset && draw_reset(pipe.link) {
            count(Event::ConnectionReset);
            pipe.is_reset = true;
            // The other side learns of a reset even if this side keeps its socket open.
            pipe.push(&[]);
        }
        if pipe.is_reset {
            return Poll::Ready(Err(ErrorKind::ConnectionReset.into()));
        }
        if pipe.unread == WINDOW {
            pipe.writer = Some(context.waker().clone());
            return Poll::Pending;
        }
        let mut length = bytes.len().min(WINDOW - pipe.unread);
        if length > SEGMENT_MAX && time_of_byte(pipe.link).is_some() {
            length = SEGMENT_MAX;
        }
        if length > 0 {
            // Segments sometimes end within a frame.
            if fastrand::u8(..16) == 0 {
                length = fastrand::usize(1..=length);
            }
            trace(&bytes[..length]);
            pipe.push(&bytes[..length]);
        }
        Poll::Ready(Ok(length))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        lock(&self.0).push(&[]);
        Poll::Ready(Ok(()))
    }
}

impl Drop for Writer {
    /// A crash or a partition may lose the last segments.
    fn drop(&mut self) {
        let mut pipe = lock(&self.0);
        account(pipe.link, |it| {
            it.dialled -= usize::from(!pipe.is_from_listener);
            it.writers -= 1;
        });
        if is_killed(pipe.link.0) || partitioned_since(pipe.link).is_some() {
            let kept = fastrand::usize(..=pipe.segments.len());
            pipe.segments.truncate(kept);
        }
        let has_end = (pipe.segments.back()).is_some_and(|(_, bytes)| bytes.is_empty());
        if !(pipe.is_reset && has_end) {
            pipe.push(&[]);
        }
    }
}
