//! One connection, from its first frame on.

use std::io;
use std::time::Duration;

use serde::de::DeserializeOwned;
use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::time::timeout;

use super::hello::{Answer, HELLO_MAX, NAME, first, read};
use super::peers::Greeting;
use super::room::FREE;
use super::{Address, Error, Hello, Outbox, TransportSettings, frame};

/// A connection, by which both sides have said who they are.
#[derive(Debug)]
pub struct Connection {
    /// The identity of the other side.
    pub hello: Hello,
    /// Frames from the other side.
    pub receiver: Receiver,
    /// Frames to the other side.
    pub sender: Sender,
}

/// The end by which frames come.
#[derive(Debug)]
pub struct Receiver {
    stream: BufReader<OwnedReadHalf>,
    /// Bytes of the longest frame that is read.
    frame_max: usize,
    /// The last frame.
    frame: Vec<u8>,
}

/// The end by which frames go.
#[derive(Debug)]
pub struct Sender(OwnedWriteHalf);

/// The first frame that a node sends after its hello.
pub(super) enum Opening<Message> {
    Greeting(Greeting),
    /// The node does not support membership changes.
    Message(Message),
}

impl Connection {
    /// Dials, and says who dials.
    ///
    /// # Errors
    ///
    /// If nobody answers, or not as one of the same cluster.
    pub async fn dial(
        address: &Address,
        hello: &Hello,
        settings: &TransportSettings,
    ) -> Result<Self, Error> {
        let dial = async {
            let stream = TcpStream::connect(&address.look_up().await?[..]).await?;
            let (mut receiver, mut sender) = ends(stream, settings)?;
            sender.0.write_all(&first(hello)?).await?;
            let answer = receiver.frame().await?.ok_or(Error::Closed)?;
            let found = read::<Answer>(answer)?.map_err(|why| Error::Refused { why })?;
            hello.check(&found)?;
            Ok(Self::new(found, (receiver, sender), settings))
        };
        within(settings.hello_timeout, dial).await
    }

    /// Answers whoever has dialled, unless `check` refuses it. `check` returns the answer.
    pub(super) async fn answer(
        stream: TcpStream,
        hello: &Hello,
        settings: &TransportSettings,
        check: impl Fn(&Hello) -> Result<Hello, Error>,
    ) -> Result<Self, Error> {
        let answer = async {
            let (mut receiver, mut sender) = ends(stream, settings)?;
            let frame = receiver.frame().await?.ok_or(Error::Closed)?;
            let found = read::<Hello>(frame).and_then(|found| {
                hello.check(&found)?;
                Ok((check(&found)?, found))
            });
            let answer: Answer = match &found {
                Ok((answer, _)) => Ok(answer.clone()),
                Err(error) => Err(error.to_string()),
            };
            sender.0.write_all(&first(&answer)?).await?;
            Ok(Self::new(found?.1, (receiver, sender), settings))
        };
        within(settings.hello_timeout, answer).await
    }

    fn new(
        hello: Hello,
        (mut receiver, sender): (Receiver, Sender),
        settings: &TransportSettings,
    ) -> Self {
        receiver.frame_max = settings.frame_max;
        Self {
            hello,
            receiver,
            sender,
        }
    }
}

impl Receiver {
    /// The next that comes; nothing once the other side has ended.
    ///
    /// # Errors
    ///
    /// If it is not what was expected, or the connection breaks: there is nothing more to come.
    pub async fn next<T: DeserializeOwned>(&mut self) -> Result<Option<T>, Error> {
        match self.frame().await? {
            Some(frame) => frame::decode(frame).map(Some),
            None => Ok(None),
        }
    }

    /// Like [`Receiver::next`], for the first frame of a peer.
    pub(super) async fn opening<T: DeserializeOwned>(
        &mut self,
    ) -> Result<Option<Opening<T>>, Error> {
        let decode = |frame: &[u8]| match frame.strip_prefix(NAME) {
            Some(greeting) => frame::decode(greeting).map(Opening::Greeting),
            None => frame::decode(frame).map(Opening::Message),
        };
        self.frame().await?.map(decode).transpose()
    }

    /// The next request of the client with this outbox, and its length. A long one must arrive within `time`. It keeps room for its length, which the caller gives back.
    pub(super) async fn request<T: DeserializeOwned>(
        &mut self,
        client: &Outbox,
        time: Duration,
    ) -> Result<Option<(T, usize)>, Error> {
        let Some(length) = self.length().await? else {
            return Ok(None);
        };
        if length <= FREE {
            read_body(&mut self.stream, &mut self.frame, length, |_, _| ()).await?;
            return Ok(Some((frame::decode(&self.frame)?, length)));
        }
        let mut long = Vec::new();
        let grows = |from, to| client.resize(from, to);
        within(time, read_body(&mut self.stream, &mut long, length, grows)).await?;
        Ok(Some((frame::decode(&long)?, length)))
    }

    async fn frame(&mut self) -> Result<Option<&[u8]>, Error> {
        let Some(length) = self.length().await? else {
            return Ok(None);
        };
        read_body(&mut self.stream, &mut self.frame, length, |_, _| ()).await?;
        Ok(Some(&self.frame))
    }

    /// The length of the next frame; nothing once the other side has ended.
    async fn length(&mut self) -> Result<Option<usize>, Error> {
        if self.stream.fill_buf().await?.is_empty() {
            return Ok(None);
        }
        let (length, max) = (self.stream.read_u32_le().await? as usize, self.frame_max);
        match length <= max {
            true => Ok(Some(length)),
            false => Err(Error::TooLong { max }),
        }
    }
}

/// Reads `length` bytes into `frame`. Memory is taken as they arrive, whatever length the other side has announced: `grows` is told the
/// capacity before and after.
async fn read_body(
    stream: &mut BufReader<OwnedReadHalf>,
    frame: &mut Vec<u8>,
    length: usize,
    grows: impl Fn(usize, usize),
) -> Result<(), Error> {
    frame.clear();
    let mut body = stream.take(length as u64);
    while frame.len() < length {
        let arrived = frame.len();
        if arrived == frame.capacity() {
            let more = arrived.max(FREE).min(length - arrived);
            grows(arrived, arrived + more);
            frame.reserve_exact(more);
        }
        if body.read_buf(frame).await? == 0 {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
        }
    }
    Ok(())
}

impl Sender {
    /// Sends a greeting. It begins with bytes with which no message of Raft begins.
    pub(super) async fn greet(&mut self, greeting: &Greeting) -> Result<(), Error> {
        let name = <[u8; NAME.len()]>::try_from(NAME).expect("the lengths are equal");
        let mut bytes = Vec::new();
        frame::put(&mut bytes, &(name, greeting), usize::MAX)?;
        Ok(self.0.write_all(&bytes).await?)
    }

    /// Sends all that is put into the outbox, until the connection breaks.
    ///
    /// # Errors
    ///
    /// When it does.
    pub async fn send_all(&mut self, outbox: &Outbox) -> Error {
        let mut frames = Vec::new();
        loop {
            frames = outbox.take(frames).await;
            if let Err(error) = self.0.write_all(&frames).await {
                return Error::Network(error);
            }
        }
    }
}

/// Both ends of a stream. So long as there was no [`Hello`], little is read.
fn ends(stream: TcpStream, settings: &TransportSettings) -> Result<(Receiver, Sender), Error> {
    // Frames are written many at a time.
    stream.set_nodelay(true)?;
    // The system counts whole seconds.
    let silence = settings.stall_timeout.max(Duration::from_secs(1));
    let keepalive = TcpKeepalive::new()
        .with_time(silence)
        .with_interval(silence);
    let socket = SockRef::from(&stream);
    socket.set_tcp_keepalive(&keepalive)?;
    // Else a connection that was cut for long is repaired late: each time that something is sent again, it waits twice as
    // long for an answer.
    #[cfg(target_os = "linux")]
    socket.set_tcp_user_timeout(Some(settings.stall_timeout))?;
    let (read, write) = stream.into_split();
    let receiver = Receiver {
        stream: BufReader::with_capacity(FREE, read),
        frame_max: HELLO_MAX,
        frame: Vec::new(),
    };
    Ok((receiver, Sender(write)))
}

pub(super) async fn within<T>(
    time: Duration,
    future: impl Future<Output = Result<T, Error>>,
) -> Result<T, Error> {
    timeout(time, future).await.unwrap_or(Err(Error::Silent))
}
