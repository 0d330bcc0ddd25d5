//! Follows the actions of a walk from which some have been removed.
//!
//! Removing an early step changes the terms and indexes in all later messages. If a message is never
//! sent, a similar one on the same link therefore takes its place (C. Scott et al.: Minimizing Faulty
//! Executions of Distributed Systems, NSDI 2016).

use std::rc::Rc;

use foldhash::HashMap;
use stateright::actor::Id;

use super::position::{Message, delivered, delivery};
use super::walk::Walk;
use crate::search::actors::erased::Action;
use crate::search::actors::model::kind;
use crate::search::erased::Key;

/// How many of a link's latest messages may take the place of a missing one. This affects only the
/// length of a counterexample.
const SUBSTITUTES_MAX: usize = 8;

/// A walk that follows given actions as far as it can.
#[derive(Clone)]
pub struct Follower<'a> {
    pub walk: Walk<'a>,
    /// The messages on each link that have not been delivered, oldest first.
    undelivered: HashMap<(Id, Id), Vec<Key>>,
}

/// Caches the name of each message's variant.
#[derive(Default)]
pub struct Kinds(HashMap<Key, Rc<str>>);

impl Kinds {
    /// The variant of a message or a timer.
    pub fn of(&mut self, message: &Key) -> Rc<str> {
        let known = self.0.entry(message.clone());
        Rc::clone(known.or_insert_with(|| kind(message).into()))
    }
}

impl<'a> Follower<'a> {
    pub fn new(walk: Walk<'a>) -> Self {
        Self {
            walk,
            undelivered: HashMap::default(),
        }
    }

    /// Takes `action`, or else delivers a similar message, or else does nothing.
    pub fn follow(&mut self, action: &Action, kinds: &mut Kinds) {
        if self.take(action) {
            return;
        }
        if let Some(missing) = delivered(action)
            && let Some(link) = self.undelivered.get(&(missing.src, missing.dst))
        {
            let wanted = kinds.of(&missing.msg);
            if let Some(msg) = link
                .iter()
                .rfind(|other| kinds.of(other) == wanted)
                .cloned()
            {
                self.take(&delivery(Message { msg, ..missing }));
            }
        }
    }

    pub fn take(&mut self, action: &Action) -> bool {
        let Some(sent) = self.walk.take(action) else {
            return false;
        };
        if let Some(Message { src, dst, msg }) = delivered(action) {
            self.undelivered
                .entry((src, dst))
                .or_default()
                .retain(|other| *other != msg);
        }
        for Message { src, dst, msg } in sent {
            let link = self.undelivered.entry((src, dst)).or_default();
            link.push(msg);
            if link.len() > SUBSTITUTES_MAX {
                link.remove(0);
            }
        }
        true
    }
}
