//! The data behind the Explorer's picture of a cluster.
//!
//! The Explorer shows a state as a list of panels, with one [`Panel`](super::Panel) for each
//! process. The types here identify a process by its index in that list.

use serde::Serialize;

/// A directed network link: `(index of the sending process, index of the receiving process)`.
pub type Link = (usize, usize);

/// The network and the timers in one state.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Scene {
    /// The messages in flight. On an ordered link, the oldest comes first.
    pub messages: Vec<InFlight>,
    /// The links that a partition blocks.
    pub blocked: Vec<Link>,
    /// The links that will deliver nothing once the system has stabilised.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub breaking: Vec<Link>,
    /// The names of the senders that are no processes, such as a client. Their indexes follow those
    /// of the processes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub outside: Vec<String>,
    /// The running timers. Each entry has the process's index and the text of the timeout action.
    pub timers: Vec<(usize, String)>,
}

/// A message in flight.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[non_exhaustive]
pub struct InFlight {
    /// The sender.
    pub from: usize,
    /// The receiver.
    pub to: usize,
    /// The message as text. The Explorer uses the first word as the message's label.
    pub words: String,
}

impl InFlight {
    /// Creates a message from process `from` to process `to`. `words` is the message as text.
    pub fn new((from, to): Link, words: impl Into<String>) -> Self {
        let words = words.into();
        Self { from, to, words }
    }
}

/// A delivery, fault or repair that the user can trigger in the Explorer's picture of the cluster.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[serde(tag = "type", rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Intervention {
    /// The network delivers this message.
    Deliver(InFlight),
    /// The network loses this message.
    Drop(InFlight),
    /// A process crashes.
    Crash,
    /// A crashed process restarts.
    Recover,
    /// The network partitions.
    Partition {
        /// The links that the partition blocks.
        blocked: Vec<Link>,
    },
    /// The partition heals.
    Heal,
    /// The faults end.
    Stabilise,
}

/// An operation that a client has invoked.
#[doc(hidden)]
#[derive(Clone, Debug)]
pub struct Operation {
    /// The client's number, from 0.
    pub client: usize,
    /// The request, and the response once there is one.
    pub words: String,
    pub has_returned: bool,
}
