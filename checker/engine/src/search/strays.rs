//! Collects the messages that actors send to an id that no actor has.
//!
//! Stateright never delivers such a message, so a model that lacks an actor can pass. Erased actors
//! report their sends here. A search of a typed `ActorModel` shows its states to a [`Visitor`].

use std::fmt::{self, Debug, Display, Write};
use std::sync::Arc;

use serde::Serialize;
use stateright::actor::Id;

use super::panics::probed;

/// Receives the states of a search. It may receive a state several times.
pub type Visitor<S> = Arc<dyn Fn(&S) + Send + Sync>;

/// A message that an actor sends to an id that no actor has. Nothing ever receives it.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[non_exhaustive]
pub struct StrayMessage {
    /// The sender's id.
    pub from: usize,
    /// The id that no actor has.
    pub to: usize,
    /// The `Debug` text of the first such message that the search has met.
    pub message: String,
}

impl Display for StrayMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { from, to, message } = self;
        write!(
            f,
            "actor {from} sends {message} to Id({to}), which is no actor"
        )
    }
}

/// The traffic between the actors and other ids. Threads read these lists without a lock.
#[derive(Default)]
pub struct Strays {
    messages: boxcar::Vec<StrayMessage>,
    /// The ids that send messages although they are no actors.
    clients: boxcar::Vec<usize>,
}

impl Strays {
    /// Takes note of a message in a model with this many actors.
    #[inline]
    pub(crate) fn note(&self, actors: usize, from: Id, to: Id, message: &dyn Debug) {
        let from = usize::from(from);
        let to = usize::from(to);
        if from >= actors {
            self.add_client(from);
        } else if to >= actors {
            self.add_message(from, to, message);
        }
    }

    fn is_client(&self, id: usize) -> bool {
        self.clients.iter().any(|(_, client)| *client == id)
    }

    fn add_client(&self, id: usize) {
        if !self.is_client(id) {
            self.clients.push(id);
        }
    }

    fn add_message(&self, from: usize, to: usize, value: &dyn Debug) {
        let mut known = self.messages.iter();
        if self.is_client(to) || known.any(|(_, it)| it.from == from && it.to == to) {
            return;
        }
        let mut message = String::new();
        probed(|| write!(message, "{value:?}").is_ok());
        self.messages.push(StrayMessage { from, to, message });
    }

    /// One message for each sender and each receiver that is no client, ordered by receiver.
    pub(crate) fn found<'a>(all: impl IntoIterator<Item = &'a Self>) -> Vec<StrayMessage> {
        let mut found = Vec::new();
        for strays in all {
            let messages = strays.messages.iter().map(|(_, message)| message);
            found.extend(messages.filter(|it| !strays.is_client(it.to)).cloned());
        }
        found.sort_by_key(|it| (it.to, it.from));
        found.dedup_by_key(|it| (it.to, it.from));
        found
    }
}
