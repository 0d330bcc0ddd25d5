//! The channels from a transport to its node. Decoding into the protocol's types happens here, so
//! the rest of the transport need not be generic, and is compiled only once.

use std::future::{Ready, ready};

use derive_where::derive_where;
use futures_util::future::{BoxFuture, Either};
use quorate::protocol::ProcessId;
use serde::de::DeserializeOwned;
use tokio::sync::mpsc::{self, error::TrySendError};

use super::wire::KeepAlive;
use super::{Error, ReplyTo, frame};

/// The channels for incoming messages and requests. While a channel is full, the connections that
/// feed it are not read.
#[derive(Debug)]
#[derive_where(Clone)]
pub struct Inboxes<Message, Request> {
    /// Messages from peers, each with its sender.
    pub messages: mpsc::Sender<(ProcessId, Message)>,
    /// Requests from clients, each with the outbox for its response.
    pub requests: mpsc::Sender<(ReplyTo, Request)>,
}

/// A future that delivers an item once its inbox has space. It yields `false` if the inbox is
/// closed.
pub(super) type Delivery<'a> = Either<Ready<bool>, BoxFuture<'a, bool>>;

/// Type-erased [`Inboxes`] that accept encoded frames. An error means that the frame is malformed.
pub(crate) trait Recipient: Send + Sync {
    fn deliver_message(&self, from: ProcessId, frame: &[u8]) -> Result<Delivery<'_>, Error>;

    /// Delivers a keep-alive derived from `head`, the first bytes of a message that is still
    /// arriving. Does nothing if the inbox is full.
    fn deliver_keep_alive(&self, from: ProcessId, head: &[u8]);

    fn deliver_request(&self, from: ReplyTo, frame: &[u8]) -> Result<Delivery<'_>, Error>;
}

/// Decodes frames into a node's inboxes.
pub(crate) struct Decoder<Message, Request> {
    pub(crate) inboxes: Inboxes<Message, Request>,
    pub(crate) keep_alive: Option<KeepAlive<Message>>,
}

impl<Message, Request> Recipient for Decoder<Message, Request>
where
    Message: DeserializeOwned + Send,
    Request: DeserializeOwned + Send,
{
    fn deliver_message(&self, from: ProcessId, frame: &[u8]) -> Result<Delivery<'_>, Error> {
        Ok(deliver(
            &self.inboxes.messages,
            (from, frame::decode(frame)?),
        ))
    }

    fn deliver_keep_alive(&self, from: ProcessId, head: &[u8]) {
        if let Some(message) = self.keep_alive.and_then(|keep_alive| keep_alive(head)) {
            // A dropped keep-alive is harmless, because another follows as more bytes arrive.
            let _ = self.inboxes.messages.try_send((from, message));
        }
    }

    fn deliver_request(&self, from: ReplyTo, frame: &[u8]) -> Result<Delivery<'_>, Error> {
        Ok(deliver(
            &self.inboxes.requests,
            (from, frame::decode_guarded(frame)?),
        ))
    }
}

/// Sends an item to an inbox. A future is allocated only if the inbox is full.
fn deliver<T: Send>(inbox: &mpsc::Sender<T>, item: T) -> Delivery<'_> {
    match inbox.try_send(item) {
        Err(TrySendError::Full(item)) => {
            Either::Right(Box::pin(async { inbox.send(item).await.is_ok() }))
        }
        sent => Either::Left(ready(sent.is_ok())),
    }
}
