//! A framed connection and its handshake.

use std::borrow::Cow;
use std::future::pending;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use quorate::timing::transmission;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};

use super::control::{Control, LEVEL, LEVEL_MIN};
use super::hello::{Answer, HELLO_MAX, first, read};
use super::long_frames::{LongFrame, LongFrames};
use super::meter::{Meter, Metered};
use super::room::FREE;
use super::stream;
use super::{Address, Error, Hello, Outbox, TransportSettings, frame};
use crate::advice::Audience;
use crate::compatibility::{APPLICATION, CONTROL, NAME};
use crate::environment::{Halves, Stream, Writer, now, rarely, timeout};
use crate::schema::Version;
use crate::tls::{Authenticated, Principal, Tls, explain};

/// The receiver reports its progress while it reads a frame of more than this many bytes. Only
/// messages that carry log entries or values are that long.
const LONG: usize = 1 << 10;
/// The minimum time between two progress reports. It is well below any election timeout.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(20);

/// A callback that runs periodically while a long frame arrives, with the bytes received so far and
/// the time that they have taken.
pub(super) type OnProgress<'a> = dyn Fn(&[u8], Duration) + Sync + 'a;

/// A frame received from a peer.
pub(super) enum Frame<'a> {
    Message(&'a [u8]),
    /// A message above `frame_max`.
    LongMessage(LongFrame),
    Control(Control),
}

/// Like [`Compiled`](crate::compiled::Compiled), but also `Sync`, so that the public futures that
/// await it stay `Sync`.
type Dial<'a> = Pin<Box<dyn Future<Output = Result<Connection, Error>> + Send + Sync + 'a>>;

/// A connection on which both sides have exchanged their [`Hello`].
#[derive(Debug)]
pub struct Connection {
    /// The identity of the other side.
    pub hello: Hello,
    /// Frames from the other side.
    pub receiver: Receiver,
    /// Frames to the other side.
    pub sender: Sender,
}

/// The receiving half of a connection.
#[derive(Debug)]
pub struct Receiver {
    stream: BufReader<Metered>,
    /// The maximum size of an incoming frame, in bytes.
    frame_max: usize,
    /// The read buffer, which holds the most recently received frame.
    frame: Vec<u8>,
    /// Set if the other side is a member whose messages may exceed `frame_max`.
    pub(super) long_frames: Option<LongFrames>,
    /// The first four bytes of the next frame, if they have been read already.
    peeked: Option<u32>,
    /// The other side's certificate, or `None` for plain text.
    other: Option<Arc<Authenticated>>,
}

/// The sending half of a connection.
#[derive(Debug)]
pub struct Sender {
    stream: Box<dyn Writer>,
    pub(super) written: Meter,
}

impl Connection {
    /// Connects to an address, and exchanges hellos. Over TLS, the listener's certificate must
    /// belong to the node that its hello names.
    ///
    /// # Errors
    ///
    /// If the connection fails or times out, or either side refuses the other's hello or
    /// credentials.
    pub async fn dial(
        address: &Address,
        hello: &Hello,
        settings: &TransportSettings,
        tls: Option<&Tls>,
    ) -> Result<Self, Error> {
        Self::open(address, hello, settings, tls).await
    }

    fn open<'a>(
        address: &'a Address,
        hello: &'a Hello,
        settings: &'a TransportSettings,
        tls: Option<&'a Tls>,
    ) -> Dial<'a> {
        Box::pin(async move {
            let dial = async {
                let (halves, other) = stream::dial(address, settings, tls).await?;
                let (mut receiver, mut sender) = ends(halves);
                receiver.other = other.map(Arc::new);
                sender.write(&first(hello)?).await?;
                let answer = receiver.frame().await?.ok_or(Error::Closed)?;
                let found = read::<Answer>(answer)?.map_err(Error::refusal)?;
                check_speaker(&found, receiver.principal())?;
                hello.check(&found)?;
                Ok(Self::new(found, (receiver, sender), settings))
            };
            // TLS errors can also occur while reading the response, so translate them here. In TLS
            // 1.3, a client learns only after the handshake that its certificate was refused.
            within(settings.hello_timeout, dial).await.map_err(explain)
        })
    }

    /// Exchanges hellos as the listening side. `check` must [validate](Hello::check) the received
    /// hello, and return the hello to respond with. If `check` fails, the connection is refused,
    /// and the error is sent to the other side, worded for `audience`.
    pub(super) async fn answer(
        stream: Stream,
        settings: &TransportSettings,
        tls: Option<&Tls>,
        audience: Audience,
        check: impl Fn(&Hello, Option<&Principal>) -> Result<Hello, Error>,
    ) -> Result<Self, Error> {
        let answer = async {
            let (halves, other) = stream::accept(stream, settings, tls).await?;
            let (mut receiver, mut sender) = ends(halves);
            let found = read::<Hello>(receiver.frame().await?.ok_or(Error::Closed)?);
            let found = other.and_then(|other| {
                if other.is_none()
                    && let Some(tls) = tls
                {
                    let cluster = found.as_ref().ok().map(|it| it.cluster.as_str());
                    tls.admit_plain_text(cluster, audience)?;
                }
                receiver.other = other.map(Arc::new);
                let found = found?;
                check_speaker(&found, receiver.principal())?;
                Ok((check(&found, receiver.principal())?, found))
            });
            let answer: Answer = match &found {
                Ok((answer, _)) => Ok(answer.clone()),
                Err(error) => Err(error.text_for(audience)),
            };
            sender.write(&first(&answer)?).await?;
            Ok(Self::new(found?.1, (receiver, sender), settings))
        };
        within(settings.hello_timeout, answer).await
    }

    /// Sends a greeting as the dialling side, and returns the response.
    pub(super) async fn exchange<G: Serialize + DeserializeOwned>(
        &mut self,
        greeting: &G,
        settings: &TransportSettings,
    ) -> Result<G, Error> {
        self.sender.greet(greeting).await?;
        within(settings.hello_timeout, self.receiver.greeting()).await
    }

    /// Exchanges levels as the dialling node. A node does this before it sends a message.
    ///
    /// # Errors
    ///
    /// If the connection fails or times out, or the peer is too old.
    pub async fn offer(&mut self, settings: &TransportSettings) -> Result<(), Error> {
        self.sender.control(Control::Offer(LEVEL)).await?;
        within(settings.hello_timeout, self.receiver.check_level()).await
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

/// With TLS, checks that a sender who claims to be a node has presented that node's certificate.
fn check_speaker(hello: &Hello, principal: Option<&Principal>) -> Result<(), Error> {
    match hello.speaker.node().zip(principal) {
        Some((node, found)) if *found != Principal::Node(node) => Err(Error::denied(format_args!(
            "the certificate has the wrong name: {found} cannot speak for node {}",
            node.0
        ))),
        _ => Ok(()),
    }
}

impl Receiver {
    /// The holder of the other side's certificate, or `None` for plain text.
    pub(super) fn principal(&self) -> Option<&Principal> {
        self.other.as_ref().map(|other| &other.principal)
    }

    pub(super) fn meter(&self) -> Meter {
        self.stream.get_ref().1.clone()
    }

    /// Waits until the other side's certificate becomes invalid. Never completes without TLS.
    pub(super) fn until_invalid(&self) -> impl Future<Output = Error> + use<> {
        let other = self.other.clone();
        async move {
            match other {
                Some(other) => rarely(other.until_invalid()).await,
                None => pending().await,
            }
        }
    }

    /// Receives and decodes the next frame. Returns `None` once the other side has closed the
    /// connection.
    ///
    /// # Errors
    ///
    /// If the frame is malformed or too long, or the connection breaks. The receiver must not be
    /// used afterwards.
    pub async fn next<T: DeserializeOwned>(&mut self) -> Result<Option<T>, Error> {
        self.next_with(frame::decode, &|_, _| ()).await
    }

    pub(super) async fn next_with<T>(
        &mut self,
        decode: impl FnOnce(&[u8]) -> Result<T, Error>,
        on_progress: &OnProgress<'_>,
    ) -> Result<Option<T>, Error> {
        let Some(length) = self.length().await? else {
            return Ok(None);
        };
        decode(self.body(length, on_progress).await?).map(Some)
    }

    /// Whether the reserved length `signal` comes next. Any other frame remains to be read.
    pub(super) async fn has_signal(&mut self, signal: u32) -> Result<bool, Error> {
        if self.has_ended().await? {
            return Err(Error::Closed);
        }
        let prefix = self.prefix().await?;
        if prefix != signal {
            self.peeked = Some(prefix);
        }
        Ok(prefix == signal)
    }

    /// Receives the other side's version. Returns `None` if another frame comes first.
    pub(super) async fn announcement(&mut self) -> Result<Option<Version>, Error> {
        if !self.has_signal(APPLICATION).await? {
            return Ok(None);
        }
        let length = self.prefix().await? as usize;
        if length > HELLO_MAX {
            return Err(Error::TooLong { max: HELLO_MAX });
        }
        frame::decode(self.body(length, &|_, _| ()).await?).map(Some)
    }

    /// Receives the roster or the settings that a peer sends after its hello.
    pub(super) async fn greeting<G: DeserializeOwned>(&mut self) -> Result<G, Error> {
        let frame = self.frame().await?.ok_or(Error::Closed)?;
        // Only the first releases send a message in place of the greeting.
        frame::decode(frame.strip_prefix(NAME).ok_or(Error::TooOld)?)
    }

    /// Receives a peer's offer, and checks its level.
    pub(super) async fn check_level(&mut self) -> Result<(), Error> {
        match self.peer_frame(&|_, _| ()).await?.ok_or(Error::Closed)? {
            Frame::Control(Control::Offer(level)) if level >= LEVEL_MIN => Ok(()),
            Frame::Control(Control::Offer(_)) => Err(Error::TooOld),
            Frame::Message(frame) if !frame.starts_with(NAME) => Err(Error::TooOld),
            _ => Err(Error::Foreign),
        }
    }

    /// Reads a client's next request. Two rules apply to a request of more than `FREE` bytes:
    ///
    /// - It must arrive within `time` plus its transmission time on the slowest supported link.
    /// - It is charged to the clients' memory budget. The caller must release that charge.
    pub(super) async fn request(
        &mut self,
        client: &Outbox,
        time: Duration,
    ) -> Result<Option<Cow<'_, [u8]>>, Error> {
        let Some(length) = self.length().await? else {
            return Ok(None);
        };
        if length <= FREE.get() {
            return Ok(Some(Cow::Borrowed(self.body(length, &|_, _| ()).await?)));
        }
        let mut long = Vec::new();
        let grows = |from, to| client.resize(from, to);
        let on_progress = |_: &[u8], _| client.note_activity();
        let body = read_body(&mut self.stream, &mut long, length, grows, &on_progress);
        within(time.saturating_add(transmission(length)), body).await?;
        Ok(Some(Cow::Owned(long)))
    }

    pub(super) async fn frame(&mut self) -> Result<Option<&[u8]>, Error> {
        let Some(length) = self.length().await? else {
            return Ok(None);
        };
        self.body(length, &|_, _| ()).await.map(Some)
    }

    /// The next message or control frame, or `None` at the end of the stream.
    pub(super) async fn peer_frame(
        &mut self,
        on_progress: &OnProgress<'_>,
    ) -> Result<Option<Frame<'_>>, Error> {
        if self.has_ended().await? {
            return Ok(None);
        }
        let prefix = self.prefix().await?;
        if prefix == CONTROL {
            return Ok(self.next().await?.map(Frame::Control));
        }
        let length = prefix as usize;
        if length > self.frame_max
            && let Some(budget) = &self.long_frames
        {
            let (received, stream) = (self.meter(), &mut self.stream);
            let read = async {
                let mut bytes = Vec::new();
                read_body(stream, &mut bytes, length, |_, _| (), on_progress).await?;
                Ok(bytes)
            };
            let frame = Box::pin(budget.receive(length, received, read)).await?;
            return Ok(Some(Frame::LongMessage(frame)));
        }
        let length = self.checked(prefix)?;
        Ok(Some(Frame::Message(self.body(length, on_progress).await?)))
    }

    async fn body(&mut self, length: usize, on_progress: &OnProgress<'_>) -> Result<&[u8], Error> {
        // Most frames arrive whole, and copying them is cheaper than reading them asynchronously.
        if let Some(body) = self.stream.buffer().get(..length) {
            body.clone_into(&mut self.frame);
            self.stream.consume(length);
            return Ok(&self.frame);
        }
        read_body(
            &mut self.stream,
            &mut self.frame,
            length,
            |_, _| (),
            on_progress,
        )
        .await?;
        Ok(&self.frame)
    }

    /// Waits until a frame begins or the stream ends. Returns `true` if the stream has ended.
    pub(super) async fn has_ended(&mut self) -> Result<bool, Error> {
        if self.peeked.is_some() {
            return Ok(false);
        }
        match self.stream.fill_buf().await {
            Ok(bytes) => Ok(bytes.is_empty()),
            // Treat a missing TLS `close_notify` alert as a normal end of the stream. The alert
            // guards against truncation, but the length prefix already reveals a truncated frame.
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(true),
            Err(error) => Err(error.into()),
        }
    }

    /// The length of the next frame, or `None` at the end of the stream.
    async fn length(&mut self) -> Result<Option<usize>, Error> {
        if self.has_ended().await? {
            return Ok(None);
        }
        let length = self.prefix().await?;
        self.checked(length).map(Some)
    }

    /// Reads the first four bytes of a frame: its length, or [`CONTROL`].
    async fn prefix(&mut self) -> io::Result<u32> {
        if let Some(prefix) = self.peeked.take() {
            return Ok(prefix);
        }
        let Some(&bytes) = self.stream.buffer().first_chunk() else {
            return self.stream.read_u32_le().await;
        };
        self.stream.consume(size_of::<u32>());
        Ok(u32::from_le_bytes(bytes))
    }

    fn checked(&self, length: u32) -> Result<usize, Error> {
        let (length, max) = (length as usize, self.frame_max);
        match length <= max {
            true => Ok(length),
            false => Err(Error::TooLong { max }),
        }
    }
}

/// Reads `length` bytes into `frame`. The length is untrusted, so the buffer grows only as bytes
/// arrive. Before each reallocation, calls `grows` with the old and the new capacity.
async fn read_body(
    stream: &mut BufReader<Metered>,
    frame: &mut Vec<u8>,
    length: usize,
    grows: impl Fn(usize, usize),
    on_progress: &OnProgress<'_>,
) -> Result<(), Error> {
    let mut times = None;
    frame.clear();
    let mut body = stream.take(length as u64);
    while frame.len() < length {
        let arrived = frame.len();
        if arrived == frame.capacity() {
            let more = arrived.max(FREE.get()).min(length - arrived);
            grows(arrived, arrived + more);
            frame.reserve_exact(more);
        }
        if body.read_buf(frame).await? == 0 {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
        }
        if length > LONG && frame.len() < length {
            let now = now();
            let (began, reported) = times.get_or_insert((now, now));
            if now >= *reported + PROGRESS_INTERVAL {
                *reported = now;
                on_progress(frame, now - *began);
            }
        }
    }
    Ok(())
}

impl Sender {
    async fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.write_with(bytes, || ()).await
    }

    /// Calls `on_progress` whenever the stream has accepted some of the bytes.
    async fn write_with(&mut self, mut bytes: &[u8], on_progress: impl Fn()) -> io::Result<()> {
        self.written.add(bytes.len());
        while !bytes.is_empty() {
            // `write_buf` would call `writev`, which is slower than `send` and can raise SIGPIPE.
            match self.stream.write(bytes).await? {
                0 => return Err(io::ErrorKind::WriteZero.into()),
                count => bytes = &bytes[count..],
            }
            on_progress();
        }
        self.stream.flush().await
    }

    /// Sends a greeting, prefixed with [`NAME`] so that the peer can tell it from a message.
    pub(super) async fn greet(&mut self, greeting: &impl Serialize) -> Result<(), Error> {
        let name = <[u8; NAME.len()]>::try_from(NAME).expect("the lengths are equal");
        self.send(&(name, greeting)).await
    }

    pub(super) async fn send(&mut self, value: &impl Serialize) -> Result<(), Error> {
        let mut bytes = Vec::new();
        frame::put(&mut bytes, value, usize::MAX)?;
        Ok(self.write(&bytes).await?)
    }

    /// Sends a reserved length without a frame.
    pub(super) async fn signal(&mut self, signal: u32) -> Result<(), Error> {
        Ok(self.write(&signal.to_le_bytes()).await?)
    }

    pub(super) async fn announce(&mut self, version: &Version) -> Result<(), Error> {
        let mut bytes = APPLICATION.to_le_bytes().to_vec();
        frame::put(&mut bytes, version, HELLO_MAX)?;
        Ok(self.write(&bytes).await?)
    }

    pub(super) async fn control(&mut self, control: Control) -> Result<(), Error> {
        let mut bytes = Vec::new();
        control.put(&mut bytes);
        Ok(self.write(&bytes).await?)
    }

    /// Sends the outbox's frames until the connection breaks, and returns that error.
    pub async fn send_all(&mut self, outbox: &Outbox) -> Error {
        let mut frames = Vec::new();
        loop {
            frames = outbox.take(frames).await;
            if let Err(error) = self.write_with(&frames, || outbox.note_activity()).await {
                return Error::Network(error);
            }
        }
    }
}

/// Wraps the halves of a stream. Frames are limited to [`HELLO_MAX`] until the handshake is
/// complete.
fn ends((reader, stream): Halves) -> (Receiver, Sender) {
    let receiver = Receiver {
        stream: BufReader::with_capacity(FREE.get(), Metered(reader, Meter::default())),
        frame_max: HELLO_MAX,
        frame: Vec::new(),
        long_frames: None,
        peeked: None,
        other: None,
    };
    let written = Meter::default();
    (receiver, Sender { stream, written })
}

pub(super) async fn within<T>(
    time: Duration,
    future: impl Future<Output = Result<T, Error>>,
) -> Result<T, Error> {
    timeout(time, future).await.unwrap_or(Err(Error::Silent))
}
