//! Applies the network's rules to the messages that one process has in flight.
//!
//! The messages are sorted by receiver. Messages to the same receiver stay in sending order on a
//! FIFO network, and are sorted by content otherwise. The functions are generic over `Handle`, so
//! they work on both message ids and the typed messages of an [`Outbox`](crate::Outbox).

use std::cmp::Ordering;

use itertools::Itertools;
use quorate::protocol::ProcessId;

use super::Message;
use crate::environment::{Environment, NetworkKind};

/// A handle to a message.
pub trait Handle: Copy + PartialEq {
    /// The sender and the receiver.
    fn link(self) -> (ProcessId, ProcessId);
}

impl Handle for Message {
    #[inline]
    fn link(self) -> (ProcessId, ProcessId) {
        (self.from, self.to)
    }
}

fn order<H: Handle>(
    kind: NetworkKind,
    one: H,
    other: H,
    by_value: impl Fn(H, H) -> Ordering,
) -> Ordering {
    one.link().cmp(&other.link()).then_with(|| match kind {
        NetworkKind::Fifo => Ordering::Equal,
        NetworkKind::Set | NetworkKind::Bag => by_value(one, other),
    })
}

/// Returns `false` if the message is dropped because too many copies of it are already in flight.
pub fn send<H: Handle>(
    in_flight: &mut Vec<H>,
    environment: &Environment,
    message: H,
    by_value: impl Fn(H, H) -> Ordering,
) -> bool {
    let copies = in_flight.iter().filter(|other| **other == message).count();
    if copies >= usize::from(environment.copies_max) {
        return false;
    }
    insert(in_flight, environment.network, message, by_value);
    true
}

/// Like `send`, but does not limit the number of copies in flight.
pub fn insert<H: Handle>(
    in_flight: &mut Vec<H>,
    kind: NetworkKind,
    message: H,
    by_value: impl Fn(H, H) -> Ordering,
) {
    let is_before = |other: &H| order(kind, *other, message, &by_value).is_le();
    in_flight.insert(in_flight.partition_point(is_before), message);
}

/// Sorts `in_flight` into canonical order. `by_value` compares messages on the same link.
pub fn sort<H: Handle>(
    in_flight: &mut Vec<H>,
    kind: NetworkKind,
    by_value: impl Fn(H, H) -> Ordering,
) {
    in_flight.sort_by(|one, other| order(kind, *one, *other, &by_value));
    if kind == NetworkKind::Set {
        in_flight.dedup();
    }
}

/// Groups the messages by link.
pub fn links<H: Handle>(in_flight: &[H]) -> impl Iterator<Item = &[H]> {
    in_flight.chunk_by(|one, other| one.link() == other.link())
}

/// The distinct messages that may be delivered or dropped next.
#[inline]
pub fn deliverable<H: Handle>(in_flight: &[H], kind: NetworkKind) -> impl Iterator<Item = H> {
    let mut before: Option<H> = None;
    in_flight.iter().copied().filter(move |message| {
        before.replace(*message).is_none_or(|before| match kind {
            NetworkKind::Set | NetworkKind::Bag => before != *message,
            NetworkKind::Fifo => before.link() != message.link(),
        })
    })
}

/// Removes the oldest copy of a message.
pub fn remove<H: Handle>(in_flight: &mut Vec<H>, message: H) {
    let at = in_flight.iter().position(|other| *other == message);
    in_flight.remove(at.expect("what is removed is in flight"));
}

/// Removes the newest copy of each of `messages`.
pub fn remove_last<H: Handle>(in_flight: &mut Vec<H>, messages: &[H]) {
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
pub fn crash_losses<H: Handle>(in_flight: &[H], kind: NetworkKind) -> Vec<Vec<H>> {
    let groups: Vec<&[H]> = match kind {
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
pub fn push_out<H: Handle>(
    in_flight: &[H],
    link_max: u8,
    mut is_spent: impl FnMut(H) -> bool,
) -> (Vec<H>, Vec<H>) {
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
