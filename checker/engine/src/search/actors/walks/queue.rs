//! The messages that a walk still intends to deliver. A duplicating network does not tell them from
//! those that it has delivered.

use std::collections::VecDeque;

use fastrand::Rng;
use stateright::actor::Id;

use super::position::Message;
use crate::search::simulate::pick;

/// In most walks, a lossy link with more messages gives one up, so that a long cut does not slow
/// the walk down. The other walks keep every message, so this affects only speed.
const LINK_MAX: usize = 24;

pub struct Queued {
    pub message: Message,
    /// How often its delivery was no step, because the receiver ignored it or met a bound.
    pub refusals: u32,
}

struct Link {
    src: Id,
    dst: Id,
    /// Oldest first, and never empty.
    messages: VecDeque<Queued>,
}

#[derive(Default)]
pub struct Queue {
    links: Vec<Link>,
    /// Messages that join their links at a later turn.
    delayed: Vec<(usize, Queued)>,
}

impl Queue {
    fn link(&mut self, &Message { src, dst, .. }: &Message) -> &mut VecDeque<Queued> {
        let known = self
            .links
            .iter()
            .position(|link| link.src == src && link.dst == dst);
        let index = known.unwrap_or(self.links.len());
        if known.is_none() {
            let messages = VecDeque::new();
            self.links.push(Link { src, dst, messages });
        }
        &mut self.links[index].messages
    }

    pub fn push(&mut self, queued: Queued) {
        self.link(&queued.message).push_back(queued);
    }

    pub fn push_front(&mut self, queued: Queued) {
        self.link(&queued.message).push_front(queued);
    }

    pub fn delay(&mut self, queued: Queued, until: usize) {
        let index = self.delayed.partition_point(|(other, _)| *other > until);
        self.delayed.insert(index, (until, queued));
    }

    /// Ends the delays that last until `turn` at most.
    pub fn release(&mut self, turn: usize) {
        while let Some((_, queued)) = self.delayed.pop_if(|(until, _)| *until <= turn) {
            self.push(queued);
        }
    }

    /// The number of messages on the links that are open.
    pub fn count(&self, is_open: impl Fn(Id, Id) -> bool) -> usize {
        let open = self.links.iter().filter(|link| is_open(link.src, link.dst));
        open.map(|link| link.messages.len()).sum()
    }

    /// Removes a random message from a link that is open.
    pub fn take(
        &mut self,
        random: &mut Rng,
        in_order: bool,
        is_open: impl Fn(Id, Id) -> bool,
    ) -> Option<Queued> {
        let mut rest = pick(random, 0..self.count(&is_open))?;
        for (index, link) in self.links.iter().enumerate() {
            if !is_open(link.src, link.dst) {
                continue;
            }
            if rest < link.messages.len() {
                return self.remove(index, if in_order { 0 } else { rest });
            }
            rest -= link.messages.len();
        }
        None
    }

    /// Removes a message from a link that has too many.
    pub fn take_excess(&mut self, random: &mut Rng, in_order: bool) -> Option<Queued> {
        let index = self
            .links
            .iter()
            .position(|link| link.messages.len() > LINK_MAX)?;
        let position = if in_order {
            0
        } else {
            pick(random, 0..LINK_MAX)?
        };
        self.remove(index, position)
    }

    fn remove(&mut self, link: usize, position: usize) -> Option<Queued> {
        let queued = self.links[link].messages.remove(position);
        if self.links[link].messages.is_empty() {
            self.links.swap_remove(link);
        }
        queued
    }
}
