//! Requests and responses, and the handle with which a node responds.

use std::fmt::Display;
use std::sync::{Arc, Weak};

use serde::{Deserialize, Serialize};

use super::{Error, Outbox};
use crate::alert::alert;
use crate::compatibility::{DENIAL, REJECTED, UNSENDABLE};
use crate::tls::{ClientRole, Principal};

/// A request, with a number that matches it to its response.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Request<Q> {
    /// The request's number, which is unique within the connection.
    pub number: u64,
    /// The operation that the client requests.
    pub query: Q,
}

/// The response to a [`Request`].
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Response<A> {
    /// The number of the request.
    pub number: u64,
    /// The answer.
    pub answer: A,
}

/// A handle with which a node responds to one request.
#[derive(Clone, Debug)]
pub struct Caller {
    client: Arc<Outbox>,
    number: u64,
}

impl Caller {
    /// Creates the handle for request `number` on a client's connection.
    pub fn new(client: &Arc<Outbox>, number: u64) -> Self {
        let client = Arc::clone(client);
        Self { client, number }
    }

    /// The holder of the client's certificate, or `None` if the client uses plain text.
    pub fn principal(&self) -> Option<&Principal> {
        self.client.principal.as_ref()
    }

    pub(crate) fn is_connected(&self) -> bool {
        self.client.is_open()
    }

    pub(crate) fn presence(&self) -> Presence {
        Presence(Arc::downgrade(&self.client))
    }

    /// Returns `self` if the client has at least the `required` role. Otherwise sends a denial and
    /// returns `None`. A plain-text client always passes. A caller with a node's certificate is
    /// always denied.
    #[must_use]
    pub fn require(self, required: ClientRole) -> Option<Self> {
        match self.principal() {
            None => Some(self),
            Some(Principal::Client { role, .. }) if *role >= required => Some(self),
            Some(principal) => {
                self.deny(format_args!("{principal} lacks the role {required}"));
                None
            }
        }
    }

    pub(crate) fn deny(&self, why: impl Display) {
        let why = why.to_string();
        tracing::debug!(why, "request denied");
        metrics::counter!("quorate_requests_denied_total").increment(1);
        Self::new(&self.client, DENIAL).answer((self.number, why));
    }

    /// Refuses the request because of its contents.
    pub(crate) fn reject(&self, why: impl Display) {
        Self::new(&self.client, DENIAL).answer((self.number, format!("{REJECTED}{why}")));
    }

    /// Sends the response. It is dropped if the client has disconnected, or if it is long and the
    /// client's outbox is full.
    pub fn answer(&self, answer: impl Serialize) {
        if self.try_answer(answer).is_err() {
            tracing::debug!("a client's outbox has no room for a response");
        }
    }

    /// Like [`Caller::answer`], but lets the service tell the client that it has dropped the response.
    pub(crate) fn try_answer(&self, answer: impl Serialize) -> Result<(), NoRoom> {
        let number = self.number;
        match self.client.put_response(&Response { number, answer }) {
            Ok(()) => {}
            Err(Error::Full) => return Err(NoRoom),
            Err(error @ (Error::TooLong { .. } | Error::NotEncoded(_))) => {
                self.report_unsendable(&error);
            }
            Err(error) => tracing::debug!(%error, "cannot send a response to a client"),
        }
        Ok(())
    }

    /// Tells the operator and the client about a response that no retry can deliver.
    pub(crate) fn report_unsendable(&self, why: &dyn Display) {
        alert(format_args!("cannot send a response to a client: {why}"));
        self.notify_unsent(why);
    }

    /// Tells the client that its response will not come.
    pub(crate) fn notify_unsent(&self, why: &dyn Display) {
        // If even this notice cannot be sent, the client times out.
        let _ = self.client.put_response(&Response {
            number: DENIAL,
            answer: (self.number | UNSENDABLE, why.to_string()),
        });
    }
}

/// Tells whether a client's connection is still open, and keeps none of its resources.
#[derive(Debug)]
pub(crate) struct Presence(Weak<Outbox>);

impl Presence {
    pub(crate) fn is_connected(&self) -> bool {
        self.0.upgrade().is_some_and(|outbox| outbox.is_open())
    }
}

/// A response was dropped, because the client's outbox is full.
#[derive(Debug)]
pub(crate) struct NoRoom;
