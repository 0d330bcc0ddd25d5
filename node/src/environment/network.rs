//! Listeners and byte streams.

use std::fmt::Debug;
use std::io;
use std::net::SocketAddr;
use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::stream::{FuturesUnordered, StreamExt};
use quorate::roster::Address;
use socket2::SockRef;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream, lookup_host};

/// The requested length of the queue of connections that wait to be accepted. The system lowers it
/// to its own limit. A connection that does not fit waits a second for TCP's retransmission.
const BACKLOG: i32 = u16::MAX as i32;
/// How long a silent address delays the attempt at the host's next one.
const ATTEMPT_DELAY: Duration = Duration::from_millis(250);

/// The receiving half of a connection.
pub trait Reader: AsyncRead + Debug + Send + Sync + Unpin {}
impl<T: AsyncRead + Debug + Send + Sync + Unpin> Reader for T {}

/// The sending half of a connection.
pub trait Writer: AsyncWrite + Debug + Send + Sync + Unpin {}
impl<T: AsyncWrite + Debug + Send + Sync + Unpin> Writer for T {}

/// The receiving and sending halves of a connection.
pub type Halves = (Box<dyn Reader>, Box<dyn Writer>);

/// A connection that a listener has accepted.
#[derive(Debug)]
#[non_exhaustive]
pub enum Stream {
    /// A socket, which may carry TLS.
    Tcp(TcpStream),
    /// A simulated connection, which is never encrypted.
    Simulated(Halves),
}

/// A source of connections, such as a [`TcpListener`].
pub trait Accept: Debug + Send + Sync + 'static {
    /// Polls for the next incoming connection, and returns it with the peer's address.
    fn poll_accept(&self, context: &mut Context<'_>) -> Poll<io::Result<(Stream, SocketAddr)>>;
}

/// A real or a simulated listener.
pub type Listener = Box<dyn Accept>;

impl Accept for TcpListener {
    fn poll_accept(&self, context: &mut Context<'_>) -> Poll<io::Result<(Stream, SocketAddr)>> {
        Self::poll_accept(self, context).map_ok(|(stream, from)| (Stream::Tcp(stream), from))
    }
}

impl Accept for Listener {
    fn poll_accept(&self, context: &mut Context<'_>) -> Poll<io::Result<(Stream, SocketAddr)>> {
        (**self).poll_accept(context)
    }
}

/// The IP addresses of a host.
pub(crate) async fn look_up(address: &Address) -> io::Result<Vec<SocketAddr>> {
    let found: Vec<_> = lookup_host(address.to_string()).await?.collect();
    match found.is_empty() {
        true => Err(io::ErrorKind::NotFound.into()),
        false => Ok(found),
    }
}

pub(crate) async fn bind_tcp(addresses: &[SocketAddr]) -> io::Result<TcpListener> {
    let listener = TcpListener::bind(addresses).await?;
    SockRef::from(&listener).listen(BACKLOG)?;
    Ok(listener)
}

/// Connects to whichever of a host's addresses responds first, preferring the earlier ones.
///
/// # Errors
///
/// If all attempts fail. The error is that of the last to fail.
pub async fn connect_tcp(addresses: &[SocketAddr]) -> io::Result<TcpStream> {
    let (mut untried, mut attempts) = (addresses.iter().copied(), FuturesUnordered::new());
    let mut error = io::ErrorKind::NotFound.into();
    loop {
        attempts.extend(untried.next().map(TcpStream::connect));
        match tokio::time::timeout(ATTEMPT_DELAY, attempts.next()).await {
            Ok(Some(Ok(stream))) => return Ok(stream),
            Ok(Some(Err(latest))) => error = latest,
            Ok(None) => return Err(error),
            Err(_) => {}
        }
    }
}
