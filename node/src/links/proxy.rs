//! The network between processes on this machine: each link a proxy that can be cut, or slowed down.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::num::NonZeroU64;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, watch};
use tokio::task::AbortHandle;

use super::precise_sleep;

/// The most bytes that are forwarded at once.
const PART_MAX: usize = 1 << 16;
/// The longest delay of a timer for which a link with a limited rate makes up.
const OVERSLEPT_MAX: Duration = Duration::from_millis(10);

/// The condition of a link.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Condition {
    /// Bytes are forwarded without delay.
    Good,
    /// Nothing arrives, in either direction, and connections are closed.
    Cut,
    /// Bytes are forwarded after this delay.
    Slow(Duration),
}

/// A link to an address. It ends when it is dropped.
#[derive(Debug)]
pub struct Link {
    /// The address to dial in place of the other.
    pub address: SocketAddr,
    condition: watch::Sender<Condition>,
    /// Towards the target, and back.
    directions: [Arc<Direction>; 2],
    task: AbortHandle,
}

/// One direction of a link. All connections share its rate.
#[derive(Debug, Default)]
struct Direction {
    /// In bytes per second. 0 means no limit.
    rate: AtomicU64,
    /// The bytes that have been forwarded.
    bytes: AtomicU64,
    /// The number of calls of [`Link::stall`].
    stalls: AtomicU64,
    busy_until: Mutex<Option<Instant>>,
}

impl Direction {
    /// The most bytes to read at once: what the link sends in 5 ms.
    fn part_max(&self) -> usize {
        match self.rate.load(Ordering::Relaxed) {
            0 => PART_MAX,
            rate => (rate / 200).clamp(1, PART_MAX as u64) as usize,
        }
    }

    /// Occupies the link with these bytes. Returns the time at which it has sent them.
    fn transmit(&self, bytes: usize) -> Instant {
        let (now, rate) = (Instant::now(), self.rate.load(Ordering::Relaxed));
        if rate == 0 {
            return now;
        }
        let mut busy_until = (self.busy_until.lock()).unwrap_or_else(PoisonError::into_inner);
        let begin = busy_until.filter(|it| now < *it + OVERSLEPT_MAX);
        *busy_until
            .insert(begin.unwrap_or(now) + Duration::from_secs_f64(bytes as f64 / rate as f64))
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Link {
    /// A good link to this address, at a free port. To be called within a runtime of tokio.
    ///
    /// # Errors
    ///
    /// If no port is free.
    pub async fn to(target: SocketAddr) -> io::Result<Self> {
        Self::at(Ipv4Addr::LOCALHOST, target).await
    }

    /// Like [`Link::to`], at a free port of this address.
    ///
    /// # Errors
    ///
    /// If no port is free, or the address is not one of this machine.
    pub async fn at(host: Ipv4Addr, target: SocketAddr) -> io::Result<Self> {
        let listener = TcpListener::bind((host, 0)).await?;
        let address = listener.local_addr()?;
        let (condition, watched) = watch::channel(Condition::Good);
        let directions = <[Arc<Direction>; 2]>::default();
        let forwarding = forward_all(listener, target, watched, directions.clone());
        let task = tokio::spawn(forwarding).abort_handle();
        Ok(Self {
            address,
            condition,
            directions,
            task,
        })
    }

    /// Changes the link.
    pub fn set(&self, condition: Condition) {
        self.condition.send_replace(condition);
    }

    /// Limits each direction to this many bytes per second, or lifts the limit.
    pub fn limit(&self, rate: Option<NonZeroU64>) {
        for direction in &self.directions {
            (direction.rate).store(rate.map_or(0, NonZeroU64::get), Ordering::Relaxed);
        }
    }

    /// Stops forwarding on the open connections permanently, but keeps them open and acknowledges
    /// their bytes. New connections work.
    pub fn stall(&self) {
        for direction in &self.directions {
            direction.stalls.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// The number of bytes that the link has forwarded to its target.
    pub fn bytes(&self) -> u64 {
        self.directions[0].bytes.load(Ordering::Relaxed)
    }
}

async fn forward_all(
    listener: TcpListener,
    target: SocketAddr,
    condition: watch::Receiver<Condition>,
    directions: [Arc<Direction>; 2],
) {
    while let Ok((from, _)) = listener.accept().await {
        if *condition.borrow() != Condition::Cut {
            tokio::spawn(forward(from, target, condition.clone(), directions.clone()));
        }
    }
}

/// Forwards a connection until it ends, or the link is cut.
async fn forward(
    from: TcpStream,
    target: SocketAddr,
    mut condition: watch::Receiver<Condition>,
    [forth, back]: [Arc<Direction>; 2],
) {
    let Ok(to) = TcpStream::connect(target).await else {
        return;
    };
    // Else small messages would wait for others.
    if from.set_nodelay(true).and(to.set_nodelay(true)).is_err() {
        return;
    }
    let (from_read, from_write) = from.into_split();
    let (to_read, to_write) = to.into_split();
    let slowness = condition.clone();
    tokio::select! {
        () = copy(from_read, to_write, slowness.clone(), &forth) => {}
        () = copy(to_read, from_write, slowness, &back) => {}
        _ = condition.wait_for(|condition| *condition == Condition::Cut) => {}
    }
}

/// Each part of what comes goes on when it is due, while later ones are on their way already.
async fn copy(
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    condition: watch::Receiver<Condition>,
    direction: &Direction,
) {
    let (sender, mut on_its_way) = mpsc::channel::<(Instant, Vec<u8>)>(1 << 10);
    let slowness = condition.clone();
    let read = async move {
        let mut bytes = vec![0; PART_MAX];
        while let Ok(count @ 1..) = from.read(&mut bytes[..direction.part_max()]).await {
            let sent = direction.transmit(count);
            if sent > Instant::now() {
                tokio::time::sleep_until(sent.into()).await;
            }
            let delay = match *slowness.borrow() {
                Condition::Slow(time) => time,
                Condition::Good | Condition::Cut => Duration::ZERO,
            };
            let part = (Instant::now() + delay, bytes[..count].to_vec());
            if sender.send(part).await.is_err() {
                return;
            }
        }
    };
    let stalls = direction.stalls.load(Ordering::Relaxed);
    let write = async move {
        while let Some((due, bytes)) = on_its_way.recv().await {
            precise_sleep::until(due).await;
            if direction.stalls.load(Ordering::Relaxed) != stalls {
                continue;
            }
            // From the moment of the cut on nothing goes on.
            if *condition.borrow() == Condition::Cut || to.write_all(&bytes).await.is_err() {
                return;
            }
            (direction.bytes).fetch_add(bytes.len() as u64, Ordering::Relaxed);
        }
    };
    tokio::join!(read, write);
}
