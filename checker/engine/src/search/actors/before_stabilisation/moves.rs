//! Caches an actor's enabled steps, keyed by its local state, its inbox and the history variable.

use std::ops::Range;
use std::sync::Arc;

use foldhash::HashMap;
use smallvec::SmallVec;

use super::bits::{self, Slot};
use crate::search::actors::ids::group::Permutation;
use crate::search::actors::ids::lists::Lists;
use crate::search::actors::ids::network::{HISTORY, LOCALS};
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, Event, Input, Outcome, Part, at, locals};

/// Some steps send messages and change nothing else. The search gives up if such steps add more
/// than this many messages to the network of one state. A note then says why the full search runs
/// instead.
const ANSWERS_MAX: u32 = 4096;

/// The index of a [`Step`] in its [`Space`].
pub type StepId = u32;

#[derive(Clone)]
pub struct Step {
    pub from: Id,
    pub event: Event,
    pub outcome: Arc<Outcome>,
}

/// The transition relation that a search explores.
pub trait Space {
    fn cache(&mut self) -> &mut Cache;
    /// The steps that an actor in state `local` can take when it receives `envelope`. If `envelope`
    /// is `None`, returns the steps that need no message, such as timeouts.
    fn steps(&mut self, local: Id, envelope: Option<Id>) -> Range<StepId>;
    fn step(&self, id: StepId) -> &Step;
    /// The values that the history variable can have after step `id`, if its value was `history`
    /// before. There can be several, because `history` may be an abstract value that stands for
    /// many concrete ones.
    fn histories(&mut self, history: Id, id: StepId) -> SmallVec<Id, 2>;
    /// Whether an actor in state `local` ignores `envelope` forever, so the search may discard it.
    fn forgets(&mut self, local: Id, envelope: Id) -> bool;
    /// Whether step `id` sets a bounded timer, or depends on the age of one.
    fn depends_on_ages(&self, _id: StepId) -> bool {
        false
    }
}

/// A step that changes an actor's state or the model's history variable, or that
/// [depends on ages](Space::depends_on_ages).
#[derive(Clone, Copy)]
pub struct Move {
    pub step: StepId,
    pub actor: u32,
    pub local: Id,
    pub history: Id,
    /// The messages that the step sends, as an index into [`Moves::sets`].
    pub sent: u32,
}

/// An actor's enabled steps, for one local state, one inbox and one value of the history variable.
#[derive(Clone)]
struct EnabledMoves {
    /// Some steps send messages and change nothing else. This is the set of all messages that those
    /// steps send, as an index into `Moves::sets`.
    answers: u32,
    moves: Range<u32>,
}

#[derive(Default)]
pub struct Moves {
    /// True to keep even the messages that are addressed to nonexistent actors.
    pub keeps_all: bool,
    /// A set of messages is stored as a bit set. Bit `i` stands for `envelopes[i]`, and `i` is
    /// called the slot of that message.
    pub envelopes: Vec<Id>,
    slots: HashMap<Id, Slot>,
    /// A cache for symmetry reduction. Permuting the actor ids turns the message in `slot` into the
    /// message in `images[permutation][slot]`.
    images: Vec<Vec<Option<Slot>>>,
    /// The set of messages addressed to each actor.
    inboxes: Vec<Vec<u32>>,
    /// For each local state, the messages that the actor will ignore forever.
    obsolete: Vec<Vec<u32>>,
    pub sets: Lists,
    /// The messages that each step sends, as an index into `sets`.
    sent: HashMap<StepId, u32>,
    /// The cache key of each entry in `enabled`. A key consists of the actor's local state, the
    /// value of the history variable, and the actor's inbox.
    keys: Lists,
    enabled: Vec<EnabledMoves>,
    all: Vec<Move>,
    key: Vec<u32>,
    before: Vec<u32>,
}

impl Moves {
    pub fn new(actors: usize) -> Self {
        Self {
            inboxes: vec![Vec::new(); actors],
            ..Self::default()
        }
    }

    /// A set of messages is a bit set. Returns the position of the bit for `envelope`, or `None` if
    /// the search discards the envelope because its receiver does not exist.
    fn slot(&mut self, cache: &Cache, envelope: Id) -> Option<Slot> {
        let inbox = self.inboxes.get_mut(cache.model.link(envelope).1);
        let is_kept = self.keeps_all || inbox.is_some();
        let add = || {
            let slot = self.envelopes.len() as Slot;
            self.envelopes.push(envelope);
            inbox.into_iter().for_each(|it| bits::insert(it, slot));
            slot
        };
        is_kept.then(|| *self.slots.entry(envelope).or_insert_with(add))
    }

    pub fn set_of(&mut self, cache: &Cache, envelopes: &[Id]) -> Vec<u32> {
        let mut set = Vec::new();
        let slots = envelopes.iter().filter_map(|it| self.slot(cache, *it));
        slots.for_each(|slot| bits::insert(&mut set, slot));
        set
    }

    #[inline]
    pub fn permute(
        &mut self,
        cache: &mut Cache,
        network: &[u32],
        by: Permutation,
        image: &mut Vec<u32>,
    ) {
        image.clear();
        let mut images = std::mem::take(at(&mut self.images, by.into()));
        bits::members(network).for_each(|slot| {
            let known = at(&mut images, slot).get_or_insert_with(|| {
                let envelope = cache.image(Part::Envelope, self.envelopes[slot as usize], by);
                self.slot(cache, envelope)
                    .expect("actors are mapped to actors")
            });
            bits::insert(image, *known);
        });
        self.images[usize::from(by)] = images;
    }

    #[inline]
    fn enabled_moves(
        &mut self,
        space: &mut dyn Space,
        tuple: &[Id],
        actor: usize,
        network: &[u32],
    ) -> EnabledMoves {
        self.key.clear();
        self.key.extend([tuple[LOCALS + actor], tuple[HISTORY]]);
        self.key.extend(
            network
                .iter()
                .zip(&self.inboxes[actor])
                .map(|(all, own)| all & own),
        );
        while self.key.len() > 2 && self.key.pop_if(|last| *last == 0).is_some() {}
        let number = self.keys.intern(&self.key) as usize;
        if number == self.enabled.len() {
            self.learn(space, actor as u32);
        }
        self.enabled[number].clone()
    }

    fn learn(&mut self, space: &mut dyn Space, actor: u32) {
        let (key, first) = (std::mem::take(&mut self.key), self.all.len());
        let (from, before, mut answers) = (key[0], key[1], Vec::new());
        for slot in bits::members(&key[2..]).map(Some).chain([None]) {
            let envelope = slot.map(|it| self.envelopes[it as usize]);
            if let Some((slot, _)) = slot.zip(envelope).filter(|it| space.forgets(from, it.1)) {
                bits::insert(at(&mut self.obsolete, from), slot);
                continue;
            }
            for step in space.steps(from, envelope) {
                let sent = self.sent.get(&step).copied().unwrap_or_else(|| {
                    let envelopes = space.step(step).outcome.sent.clone();
                    let set = self.set_of(space.cache(), &envelopes);
                    *self.sent.entry(step).or_insert(self.sets.intern(&set))
                });
                let Step { outcome, event, .. } = space.step(step);
                // A delivery is redundant if it violates no property and has the same result as an
                // earlier step. Other kinds of step are never skipped as duplicates, because the
                // report must know, for example, which timers have fired.
                let is_plain = matches!(event.1, Input::Deliver(_)) && outcome.violated == 0;
                let (local, violated) = (outcome.local, outcome.violated);
                let is_timed = space.depends_on_ages(step);
                for history in space.histories(before, step) {
                    let has_same_times = |other: StepId| {
                        !is_timed && !space.depends_on_ages(other)
                            || space.step(other).outcome.set == space.step(step).outcome.set
                    };
                    let is_same = |it: &Move| {
                        (it.local, it.history, it.sent) == (local, history, sent)
                            && has_same_times(it.step)
                    };
                    if (local, history, violated) == (from, before, 0) && !is_timed {
                        bits::insert_all(&mut answers, self.sets.get(sent));
                    } else if !(is_plain && self.all[first..].iter().any(is_same)) {
                        self.all.push(Move {
                            step,
                            actor,
                            local,
                            history,
                            sent,
                        });
                    }
                }
            }
        }
        self.key = key;
        self.enabled.push(EnabledMoves {
            answers: self.sets.intern(&answers),
            moves: first as u32..self.all.len() as u32,
        });
    }

    #[inline]
    pub fn forget_obsolete(&self, tuple: &[Id], network: &mut Vec<u32>) {
        let obsolete = locals(tuple)
            .iter()
            .filter_map(|it| self.obsolete.get(*it as usize));
        obsolete.for_each(|it| bits::remove_all(network, it));
    }

    /// Some steps send messages and change nothing else. Applies those steps until `network` stops
    /// growing. `tuple` holds the actors' states and the history variable.
    ///
    /// Gives up and returns `false` if `network` gains more than `ANSWERS_MAX` messages.
    pub fn close(&mut self, space: &mut dyn Space, tuple: &[Id], network: &mut Vec<u32>) -> bool {
        let messages_max = bits::count(network) + ANSWERS_MAX;
        while bits::count(network) <= messages_max {
            self.before.clone_from(network);
            for actor in 0..self.inboxes.len() {
                let answers = self.enabled_moves(space, tuple, actor, network).answers;
                if !bits::is_subset(self.sets.get(answers), network) {
                    bits::insert_all(network, self.sets.get(answers));
                    self.forget_obsolete(tuple, network);
                }
            }
            self.forget_obsolete(tuple, network);
            if bits::is_subset(network, &self.before) {
                return true;
            }
        }
        false
    }

    /// Fills `moves` with the enabled steps that change an actor's state or the history variable.
    /// Steps that only send messages are not listed, so the caller must first apply them to
    /// `network` with `Self::close`.
    pub fn list(
        &mut self,
        space: &mut dyn Space,
        tuple: &[Id],
        network: &[u32],
        moves: &mut Vec<Move>,
    ) {
        moves.clear();
        for actor in 0..self.inboxes.len() {
            let own = self.enabled_moves(space, tuple, actor, network).moves;
            moves.extend_from_slice(&self.all[own.start as usize..own.end as usize]);
        }
    }
}
