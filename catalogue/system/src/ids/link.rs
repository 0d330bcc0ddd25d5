//! Applies the network's rules to the messages that one process has in flight.
//!
//! The messages are sorted by receiver. Messages to the same receiver stay in sending order on a
//! FIFO network, and are sorted by content otherwise.

use std::cmp::Ordering;

use itertools::Itertools;
use quorate::protocol::ProcessId;

use super::Message;
use crate::environment::{Environment, NetworkKind};

impl Message {
    /// The sender and the receiver.
    #[inline]
    pub(super) fn link(self) -> (ProcessId, ProcessId) {
        (self.from, self.to)
    }
}

fn order(
    kind: NetworkKind,
    one: Message,
    other: Message,
    by_value: impl Fn(Message, Message) -> Ordering,
) -> Ordering {
    one.link().cmp(&other.link()).then_with(|| match kind {
        NetworkKind::Fifo => Ordering::Equal,
        NetworkKind::Set | NetworkKind::Bag => by_value(one, other),
    })
}

/// Returns `false` if the message is dropped because too many copies of it are already in flight.
pub fn send(
    in_flight: &mut Vec<Message>,
    environment: &Environment,
    message: Message,
    by_value: impl Fn(Message, Message) -> Ordering,
) -> bool {
    let copies = in_flight.iter().filter(|other| **other == message).count();
    if copies >= usize::from(environment.copies_max) {
        return false;
    }
    insert(in_flight, environment.network, message, by_value);
    true
}

/// Like `send`, but does not limit the number of copies in flight.
pub fn insert(
    in_flight: &mut Vec<Message>,
    kind: NetworkKind,
    message: Message,
    by_value: impl Fn(Message, Message) -> Ordering,
) {
    let is_before = |other: &Message| order(kind, *other, message, &by_value).is_le();
    in_flight.insert(in_flight.partition_point(is_before), message);
}

/// Sorts `in_flight` into canonical order. `by_value` compares messages on the same link.
pub fn sort(
    in_flight: &mut Vec<Message>,
    kind: NetworkKind,
    by_value: impl Fn(Message, Message) -> Ordering,
) {
    in_flight.sort_by(|one, other| order(kind, *one, *other, &by_value));
    if kind == NetworkKind::Set {
        in_flight.dedup();
    }
}

/// Groups the messages by link.
pub fn links(in_flight: &[Message]) -> impl Iterator<Item = &[Message]> {
    in_flight.chunk_by(|one, other| one.link() == other.link())
}

/// The distinct messages that may be delivered or dropped next.
#[inline]
pub fn deliverable(in_flight: &[Message], kind: NetworkKind) -> impl Iterator<Item = Message> {
    let mut before: Option<Message> = None;
    in_flight.iter().copied().filter(move |message| {
        before.replace(*message).is_none_or(|before| match kind {
            NetworkKind::Set | NetworkKind::Bag => before != *message,
            NetworkKind::Fifo => before.link() != message.link(),
        })
    })
}

/// Removes the oldest copy of a message.
pub fn remove(in_flight: &mut Vec<Message>, message: Message) {
    let at = in_flight.iter().position(|other| *other == message);
    in_flight.remove(at.expect("what is removed is in flight"));
}

/// Removes the newest copy of each of `messages`.
pub fn remove_last(in_flight: &mut Vec<Message>, messages: &[Message]) {
    for message in messages.iter().rev() {
        let at = in_flight.iter().rposition(|other| other == message);
        in_flight.remove(at.expect("what is removed is in flight"));
    }
}

/// `in_flight` holds the messages from one process. Lists every set of them that may be lost when
/// that process crashes.
///
/// A `Bag` network loses any subset. A `Fifo` network loses a suffix of each link, as a broken
/// connection does. A `Set` network loses nothing, because it may already leave any message
/// undelivered.
pub fn crash_losses(in_flight: &[Message], kind: NetworkKind) -> Vec<Vec<Message>> {
    let groups: Vec<&[Message]> = match kind {
        NetworkKind::Set => Vec::new(),
        NetworkKind::Bag => in_flight.chunk_by(|one, other| one == other).collect(),
        NetworkKind::Fifo => links(in_flight).collect(),
    };
    if groups.is_empty() {
        return vec![Vec::new()];
    }
    let tails = (groups.iter()).map(|group| (0..=group.len()).map(move |kept| &group[kept..]));
    let losses = tails.multi_cartesian_product();
    losses.map(|tails| tails.concat()).collect()
}

/// Drops the oldest messages of each overfull link, and returns `(kept, lost)`. A link may hold
/// `link_max` useful messages plus `link_max` obsolete ones (`is_spent`), so an obsolete message
/// never displaces a useful one.
pub fn push_out(
    in_flight: &[Message],
    link_max: u8,
    mut is_spent: impl FnMut(Message) -> bool,
) -> (Vec<Message>, Vec<Message>) {
    let (mut kept, mut lost) = (Vec::new(), Vec::new());
    for link in links(in_flight) {
        let begin = kept.len();
        let mut capacity = [link_max; 2];
        for &message in link.iter().rev() {
            let capacity = &mut capacity[usize::from(is_spent(message))];
            match capacity.checked_sub(1) {
                Some(left) => {
                    *capacity = left;
                    kept.push(message);
                }
                None => lost.push(message),
            }
        }
        kept[begin..].reverse();
    }
    lost.reverse();
    (kept, lost)
}
