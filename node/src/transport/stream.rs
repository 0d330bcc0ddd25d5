//! The byte stream beneath a connection's frames: TCP, with or without TLS.
//!
//! A listener distinguishes TLS from plain text by the first three bytes. It can therefore report a
//! clear error if only one side uses TLS, and accept both while a cluster migrates to TLS.

use std::io::Cursor;
use std::time::Duration;

use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncReadExt, AsyncWriteExt, split};
use tokio::net::TcpStream;

use super::hello::{Answer, first};
use super::{Address, Error, TransportSettings};
use crate::environment::{Halves, Reader, Stream, Writer, connect_tcp, look_up, simulator};
use crate::tls::{Authenticated, Mode, Tls, linger};

/// The other side's certificate, or `None` for plain text.
type Credential = Option<Authenticated>;

/// The kernel accepts no write while this many bytes are unsent, which is a quarter of a second on
/// the slowest link. Bytes in flight do not count, so long links keep their throughput.
#[cfg(target_os = "linux")]
const UNSENT_MAX: u32 = 1 << 16;

pub(super) async fn dial(
    address: &Address,
    settings: &TransportSettings,
    tls: Option<&Tls>,
) -> Result<(Halves, Credential), Error> {
    if let Some(simulator) = simulator() {
        return Ok((
            simulator.connect(address, settings.stall_timeout).await?,
            None,
        ));
    }
    let stream = connect_tcp(&look_up(address).await?).await?;
    configure(&stream, settings)?;
    #[cfg(target_os = "linux")]
    close_when_stalled(&stream, settings.stall_timeout)?;
    match tls.filter(|tls| tls.mode() != Mode::Accept) {
        Some(tls) => {
            let (stream, node) = tls.connect(stream).await?;
            Ok((boxed(split(stream)), Some(node)))
        }
        None => Ok((boxed(stream.into_split()), None)),
    }
}

/// Sets up an inbound stream, with TLS if the other side uses it. If the inner `Result` is an
/// error, access is denied, and the caller must send that error in response to the hello.
pub(super) async fn accept(
    stream: Stream,
    settings: &TransportSettings,
    tls: Option<&Tls>,
) -> Result<(Halves, Result<Credential, Error>), Error> {
    let mut stream = match stream {
        Stream::Tcp(stream) => stream,
        Stream::Simulated(halves) => return Ok((halves, Ok(None))),
    };
    configure(&stream, settings)?;
    let mut head = [0; 3];
    match stream.read(&mut head).await? {
        0 => return Err(Error::Closed),
        read => stream.read_exact(&mut head[read..]).await?,
    };
    // Match the type and version of a TLS handshake record. No hello begins with these bytes,
    // because as a length prefix they would exceed `HELLO_MAX`.
    let is_tls = matches!(head, [22, 3, 1..=4]);
    match tls {
        Some(tls) if is_tls => {
            let (stream, other) = tls.accept_after(&head, stream).await?;
            Ok((boxed(split(stream)), other.map(Some)))
        }
        None if is_tls => {
            let error = Error::denied("the caller uses TLS, but the node has no [tls] table");
            // Respond in plain text, from which the other side infers that this node does not use
            // TLS.
            let answer = first(&Answer::Err(error.to_string()))?;
            stream.write_all(&answer).await?;
            linger(stream).await;
            Err(error)
        }
        _ => {
            let (reader, writer) = stream.into_split();
            Ok((boxed((Cursor::new(head).chain(reader), writer)), Ok(None)))
        }
    }
}

fn boxed((reader, writer): (impl Reader + 'static, impl Writer + 'static)) -> Halves {
    (Box::new(reader), Box::new(writer))
}

fn configure(stream: &TcpStream, settings: &TransportSettings) -> Result<(), Error> {
    // The outbox already batches frames, so Nagle's algorithm would only add delay.
    stream.set_nodelay(true)?;
    // The kernel goes on sending after the process has hung, and those bytes look like a live node.
    #[cfg(target_os = "linux")]
    SockRef::from(stream).set_tcp_notsent_lowat(UNSENT_MAX)?;
    // Use at least one second, which is the resolution of TCP keepalive.
    let silence = settings.stall_timeout.max(Duration::from_secs(1));
    let keepalive = TcpKeepalive::new()
        .with_time(silence)
        .with_interval(silence)
        .with_retries(2);
    SockRef::from(stream).set_tcp_keepalive(&keepalive)?;
    Ok(())
}

/// Closes a stalled connection, so that it is dialled again. TCP doubles its timeout with each
/// retransmission, so the old connection would recover slowly from a long partition. Listeners omit
/// this option, because it also disconnects a live client that delays reading.
#[cfg(target_os = "linux")]
fn close_when_stalled(stream: &TcpStream, timeout: Duration) -> Result<(), Error> {
    const PROBES: u32 = 3;
    const SECOND: Duration = Duration::from_secs(1);
    let socket = SockRef::from(stream);
    socket.set_tcp_user_timeout(Some(timeout))?;
    // The option also ends an idle connection after this time, however few keepalive probes have
    // been sent. Probes are whole seconds apart, so all of them fit into 4 seconds or more.
    let interval = Duration::from_secs(timeout.as_secs() / 5).max(SECOND);
    let keepalive = TcpKeepalive::new()
        .with_time(timeout.saturating_sub(PROBES * interval).max(SECOND))
        .with_interval(interval)
        .with_retries(PROBES);
    Ok(socket.set_tcp_keepalive(&keepalive)?)
}
