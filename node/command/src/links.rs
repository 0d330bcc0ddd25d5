//! The network between processes on this machine: each link a proxy that can be cut, or slowed down.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::{Duration, Instant};

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, watch};
use tokio::task::AbortHandle;

use crate::precise_sleep;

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
    task: AbortHandle,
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
        let task = tokio::spawn(forward_all(listener, target, watched)).abort_handle();
        Ok(Self {
            address,
            condition,
            task,
        })
    }

    /// Changes the link.
    pub fn set(&self, condition: Condition) {
        self.condition.send_replace(condition);
    }
}

async fn forward_all(
    listener: TcpListener,
    target: SocketAddr,
    condition: watch::Receiver<Condition>,
) {
    while let Ok((from, _)) = listener.accept().await {
        if *condition.borrow() != Condition::Cut {
            tokio::spawn(forward(from, target, condition.clone()));
        }
    }
}

/// Forwards a connection until it ends, or the link is cut.
async fn forward(from: TcpStream, target: SocketAddr, mut condition: watch::Receiver<Condition>) {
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
        () = copy(from_read, to_write, slowness.clone()) => {}
        () = copy(to_read, from_write, slowness) => {}
        _ = condition.wait_for(|condition| *condition == Condition::Cut) => {}
    }
}

/// Each part of what comes goes on when it is due, while later ones are on their way already.
async fn copy(
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    condition: watch::Receiver<Condition>,
) {
    let (sender, mut on_its_way) = mpsc::channel::<(Instant, Vec<u8>)>(1 << 10);
    let slowness = condition.clone();
    let read = async move {
        let mut bytes = vec![0; 1 << 16];
        while let Ok(count @ 1..) = from.read(&mut bytes).await {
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
    let write = async move {
        while let Some((due, bytes)) = on_its_way.recv().await {
            precise_sleep::until(due).await;
            // From the moment of the cut on nothing goes on.
            if *condition.borrow() == Condition::Cut || to.write_all(&bytes).await.is_err() {
                return;
            }
        }
    };
    tokio::join!(read, write);
}
