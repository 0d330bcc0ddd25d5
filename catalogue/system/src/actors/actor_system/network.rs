//! Bounds Stateright's networks, which are otherwise unbounded.

use quorate::protocol::Data;
use stateright::actor::{Envelope, Id, Network};

use super::member::Sent;
use crate::environment::{Environment, FullLinks, NetworkKind};

pub fn addressed<M: Data>(msg: Sent<M>) -> Envelope<Sent<M>> {
    let [src, dst] = [msg.0.from, msg.0.to].map(|id| Id::from(id.index()));
    Envelope { src, dst, msg }
}

/// All messages in flight, including duplicates, in the order of [`crate::Network::in_flight`].
pub fn in_flight<M: Data>(network: &Network<Sent<M>>) -> Vec<Sent<M>> {
    // Avoid `Network::iter_all`, which does not terminate on an ordered network and miscounts
    // copies.
    let mut copies: Vec<Sent<M>> = match network {
        Network::Ordered(links) => return links.values().flatten().copied().collect(),
        Network::UnorderedDuplicating(set, _) => set.iter().map(|envelope| envelope.msg).collect(),
        Network::UnorderedNonDuplicating(bag) => {
            let copies = bag
                .iter()
                .map(|(envelope, count)| std::iter::repeat_n(envelope.msg, *count));
            copies.flatten().collect()
        }
    };
    copies.sort_unstable();
    copies
}

/// Removes the message `lost`. If several copies are in flight, removes only the newest.
pub fn lose<M: Data>(network: &mut Network<Sent<M>>, lost: Sent<M>) {
    let envelope = addressed(lost);
    match network {
        Network::UnorderedDuplicating(set, _) => drop(set.remove(&envelope)),
        Network::UnorderedNonDuplicating(bag) => bag.retain(|other, count| {
            *count -= usize::from(*other == envelope);
            *count > 0
        }),
        Network::Ordered(links) => links.retain(|_, queue| {
            if let Some(place) = queue.iter().rposition(|other| *other == lost) {
                queue.remove(place);
            }
            !queue.is_empty()
        }),
    }
}

/// Enforces the environment's limits on duplicates and on link capacity, and removes the messages
/// for which `is_forgotten` is true.
///
/// Returns false if a link is over capacity and the environment makes senders wait for space. The
/// caller must then discard the step that produced `network`.
pub fn bound<M: Data>(
    network: &mut Network<Sent<M>>,
    environment: &Environment,
    is_forgotten: &dyn Fn(Sent<M>) -> bool,
) -> bool {
    let copies_max = usize::from(environment.copies_max);
    let mut fits = true;
    match network {
        Network::UnorderedDuplicating(set, last_delivered) => {
            // Stateright stores the last delivered message in the network. No actor can read that
            // field, so clear it to reduce the number of distinct states.
            *last_delivered = None;
            set.retain(|envelope| !is_forgotten(envelope.msg));
        }
        Network::UnorderedNonDuplicating(bag) => bag.retain(|envelope, count| {
            *count = copies_max.min(*count);
            !is_forgotten(envelope.msg)
        }),
        Network::Ordered(links) => links.retain(|_, queue| {
            for place in (1..queue.len()).rev() {
                let older = queue.range(..place).filter(|other| **other == queue[place]);
                if older.count() >= copies_max {
                    queue.remove(place);
                }
            }
            queue.retain(|message| !is_forgotten(*message));
            let surplus = queue.len().saturating_sub(environment.link_max.into());
            match environment.full_links {
                _ if environment.link_max == 0 => {}
                FullLinks::PushOut => drop(queue.drain(..surplus)),
                FullLinks::HoldUp => fits &= surplus == 0,
            }
            !queue.is_empty()
        }),
    }
    fits
}

/// Builds a network from `copies`, which must list each link's messages oldest first.
pub fn holding<M: Data>(kind: NetworkKind, copies: Vec<Sent<M>>) -> Network<Sent<M>> {
    let envelopes = copies.into_iter().map(addressed);
    match kind {
        NetworkKind::Set => Network::new_unordered_duplicating(envelopes),
        NetworkKind::Bag => Network::new_unordered_nonduplicating(envelopes),
        NetworkKind::Fifo => Network::new_ordered(envelopes),
    }
}
