//! Collects the ranked values that the search has reached in any round, with their images.

use foldhash::HashSet;

use super::effects::RankedEffect;
use super::ranks::{Ranks, Value};
use super::starts::Members;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Part, Record};
use crate::search::actors::model::scopes::Round;
use crate::search::actors::rounds::recording::effect_images;

/// A ranked message that some round has sent.
#[derive(Clone, Copy)]
pub struct Pooled {
    pub envelope: Id,
    /// The rank of the round that sent the message, if the message mentions that round.
    pub sent_in: Option<usize>,
}

/// The sizes of everything that can give a round a new step.
#[derive(Clone, Copy, Default, PartialEq)]
pub struct Version {
    members: usize,
    pooled: usize,
    pub late_records: usize,
}

#[derive(Default)]
pub struct Reached {
    pub members: Members,
    /// The messages to each actor.
    pub pool: Vec<Vec<Pooled>>,
    /// All messages, including those to ids without an actor, which only the history sees.
    pub envelopes: Vec<Id>,
    /// Each history, both with and without its facts.
    pub histories: Vec<Id>,
    pub effects: Vec<RankedEffect>,
    /// The records that change some history, but not the initial one.
    pub late_records: HashSet<Record>,
    /// The value that was added last.
    pub newest: Option<Value>,
    /// Each value, with its [`Pooled::sent_in`] if it is a message.
    seen: HashSet<(Value, Option<usize>)>,
}

impl Reached {
    pub fn new(actors: usize) -> Self {
        Self {
            pool: vec![Vec::new(); actors],
            ..Self::default()
        }
    }

    pub fn version(&self) -> Version {
        Version {
            members: self.members.all.len(),
            pooled: self.pool.iter().map(Vec::len).sum(),
            late_records: self.late_records.len(),
        }
    }

    /// Adds a value with its images. If it is a message, `now` is the round that sent it.
    pub fn add(&mut self, ranks: &mut Ranks, value: Value, now: Round) {
        let ranked = Value::new(value.part, ranks.ranked(value));
        let mut sent_in = None;
        if value.part == Part::Envelope {
            sent_in = ranks.rounds(value).iter().position(|round| *round == now);
        }
        if ranks.has_failed() || self.seen.contains(&(ranked, sent_in)) {
            return;
        }
        for image in ranks.cache().images(value.part, ranked.id) {
            let image = Value::new(value.part, image);
            if self.seen.insert((image, sent_in)) {
                self.add_ranked(ranks, image, sent_in);
            }
        }
    }

    fn add_ranked(&mut self, ranks: &mut Ranks, value: Value, sent_in: Option<usize>) {
        self.newest = Some(value);
        match value.part {
            Part::Local => self.members.add(ranks, value.id),
            Part::History => {
                self.histories.push(value.id);
                let carried = ranks.without_facts(value.id);
                self.add(ranks, Value::history(carried), 0);
            }
            Part::Envelope => {
                let envelope = value.id;
                self.envelopes.push(envelope);
                let (_, receiver) = ranks.cache().model.link(envelope);
                if let Some(inbox) = self.pool.get_mut(receiver) {
                    inbox.push(Pooled { envelope, sent_in });
                }
            }
            Part::Action => unreachable!("timers and choices are parts of local states"),
        }
    }

    /// Adds the records of a step in the round `now`, with their images.
    pub fn add_effect(&mut self, ranks: &mut Ranks, records: &[Record], now: Round) {
        for image in effect_images(ranks.cache(), records) {
            let effect = RankedEffect::new(ranks, &image, now);
            if !self.effects.contains(&effect) {
                self.effects.push(effect);
            }
        }
    }
}
