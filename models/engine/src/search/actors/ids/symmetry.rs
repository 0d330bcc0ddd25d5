//! Symmetry reduction (Ip and Dill, *Better verification through symmetry*, 1996).
//!
//! * **Claim:** states that differ only by a permutation of the actors behave alike, so the search
//!   needs only one of them.
//! * **Condition:** permuting actors is a group action that commutes with every model function.
//! * **Check:** [`Cache`] calls each function on every *image* (permuted copy) of its argument,
//!   and checks that the result is permuted in the same way.
//!   Functions that read a whole state may be checked only on a [sample](COMPARISONS_MAX) of
//!   states. `ObsoleteMessages::check` covers the predicate that declares messages obsolete.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};

use foldhash::{HashMap, HashSet};
use smallvec::SmallVec;

use super::group::{IDENTITY, Permutation};
use super::network::{HISTORY, LOCALS, NONE};
use super::sets::SET;
use super::table::Id;
use super::terms::{Input, Outcome, Part, Tuple, locals};
use super::{Cache, at};
use crate::search::actors::model::Mark;
use crate::search::distinct::lock;
use crate::search::short::{Short, sort_short};

/// To check that a model is symmetric, the search compares states with their permuted copies. After
/// this many comparisons, it checks only one state in [`SAMPLE_EVERY`]. If there are at most
/// [`ALWAYS_COMPARED_MAX`] permutations, it keeps checking every state. The verdict says when only
/// a sample was checked.
const COMPARISONS_MAX: usize = 1 << 22;
const ALWAYS_COMPARED_MAX: usize = 6;
const SAMPLE_EVERY: usize = 256;

pub type Permutations = SmallVec<Permutation, 24>;

/// Maps an interned value and a permutation of actor ids to the permuted value. Only the
/// permutations that generate the symmetry group have entries.
type Renamed = HashMap<(Part, Id, Permutation), Id>;

/// An actor's step, as `((local state, input), outcome)`.
pub type KnownStep = ((Id, Input), Option<Arc<Outcome>>);

/// One thread's cache of orbits. The orbit of a value, such as a message or an actor's state, lists
/// the results of applying each permutation of actor ids to that value.
#[derive(Default)]
pub struct Orbits {
    /// The cached results of `Cache::orbit`, with a separate vector for each kind of value.
    places: [Vec<Option<(u32, Permutation)>>; 8],
    /// All orbits, concatenated. Each element is the id of a value and the hash of that value.
    images: Vec<(Id, u64)>,
    renamed: Arc<Mutex<Renamed>>,
    /// Counts states, so that a large search can test only every `SAMPLE_EVERY`th one for symmetry.
    tuples: usize,
    /// The timeouts that `Cache::note` has already recorded, each with what happened to it, such as
    /// taken or postponed.
    pub noted: HashSet<(Mark, Input)>,
}

#[inline]
fn table(part: Part, id: Id) -> usize {
    2 * part as usize + usize::from(id >= SET)
}

impl Orbits {
    pub fn fork(&self) -> Self {
        Self {
            renamed: Arc::clone(&self.renamed),
            ..Self::default()
        }
    }
}

impl Cache {
    /// Computes a value's orbit. Also checks that permuting actor ids is a group action: two
    /// sequences of generators that form the same permutation must give the same value.
    #[cold]
    fn learn_orbit(&mut self, part: Part, id: Id) -> (u32, Permutation) {
        let group = Arc::clone(&self.group);
        let (mut images, mut own) = (vec![None; group.order()], HashMap::default());
        for inner in group.all() {
            let value = *images[usize::from(inner)].get_or_insert(id);
            for outer in &group.generators {
                let image = *own
                    .entry((part, value, outer.number))
                    .or_insert_with_key(|key| {
                        let known = lock(&self.orbits.renamed).get(key).copied();
                        (known.inspect(|_| self.update()))
                            .unwrap_or_else(|| self.renamed(part, value, outer))
                    });
                if *images[usize::from(group.product(outer.number, inner))].get_or_insert(image)
                    != image
                {
                    group.refute(|| "the renaming changes more than ids".to_owned());
                }
            }
        }
        let first = self.orbits.images.len() as u32;
        for (by, value) in group.all().zip(images.into_iter().flatten()) {
            at(&mut self.orbits.places[table(part, id)], value & !SET).get_or_insert((first, by));
            self.orbits.images.push((value, self.hash(part, value)));
        }
        lock(&self.orbits.renamed).extend(own);
        (first, IDENTITY)
    }

    /// Returns the index in `images` at which a value's orbit begins, and the permutation that maps
    /// the orbit's first member to that value.
    #[inline]
    pub fn orbit(&mut self, part: Part, id: Id) -> (u32, Permutation) {
        let known = self.orbits.places[table(part, id)]
            .get((id & !SET) as usize)
            .copied()
            .flatten();
        known.unwrap_or_else(|| self.learn_orbit(part, id))
    }

    #[inline]
    fn hashed_image(&mut self, part: Part, id: Id, by: Permutation) -> (Id, u64) {
        if id == NONE {
            return (NONE, 0);
        }
        let (first, own) = self.orbit(part, id);
        self.orbits.images[first as usize + usize::from(self.group.product(by, own))]
    }

    #[inline]
    pub fn image(&mut self, part: Part, id: Id, by: Permutation) -> Id {
        match by {
            IDENTITY => id,
            _ => self.hashed_image(part, id, by).0,
        }
    }

    pub fn input_image(&mut self, input: Input, by: Permutation) -> Input {
        match input {
            Input::Deliver(id) => Input::Deliver(self.image(Part::Envelope, id, by)),
            Input::Timeout(id) => Input::Timeout(self.image(Part::Action, id, by)),
            Input::Choose(id) => Input::Choose(self.image(Part::Action, id, by)),
            Input::Restart | Input::Crash => input,
        }
    }

    #[inline]
    pub fn tuple_image(&mut self, tuple: &[Id], by: Permutation) -> Tuple {
        let mut image = Tuple::from(tuple);
        if by != IDENTITY {
            image[HISTORY] = self.image(Part::History, tuple[HISTORY], by);
            for (actor, local) in locals(tuple).iter().enumerate() {
                image[LOCALS + self.group.actor(actor, by)] = self.image(Part::Local, *local, by);
            }
        }
        image
    }

    /// Whether this multiset of envelopes is invariant under every permutation.
    pub fn is_closed(&mut self, envelopes: &[Id]) -> bool {
        self.group.others().all(|by| {
            let images = envelopes
                .iter()
                .map(|it| self.image(Part::Envelope, *it, by));
            images
                .sorted_short()
                .eq(envelopes.iter().copied().sorted_short())
        })
    }

    /// `among` holds candidate permutations. Keeps only the candidates that map the state `tuple`
    /// to the smallest permuted state.
    ///
    /// States are compared actor by actor, on the key `(is down, hash of local state)`. The hash of
    /// the history variable breaks ties.
    #[inline]
    pub fn keep_least(&mut self, tuple: &[Id], down: &[usize], among: &mut Permutations) {
        let actors = locals(tuple).len();
        for place in 0..=actors {
            if among.len() == 1 {
                return;
            }
            let (mut least, mut count, all) = ((true, u64::MAX), 0, &mut among[..]);
            for at in 0..all.len() {
                let actor = self.group.actor(place, self.group.inverse(all[at]));
                let (_, hash) = match locals(tuple).get(actor) {
                    Some(local) => self.hashed_image(Part::Local, *local, all[at]),
                    None => self.hashed_image(Part::History, tuple[HISTORY], all[at]),
                };
                let own = (down.contains(&actor), hash);
                if own < least {
                    (least, count) = (own, 0);
                }
                if own == least {
                    (all[count], count) = (all[at], count + 1);
                }
            }
            among.truncate(count);
        }
    }

    /// To verify that the model is symmetric, the caller compares a state with permuted copies of
    /// that state. This method returns the permutations to use. A large search compares only a
    /// sample of its states, and gets an empty range for the others.
    pub(super) fn compared(&mut self) -> std::ops::Range<Permutation> {
        let (order, tuples) = (self.group.order(), self.orbits.tuples);
        self.orbits.tuples += 1;
        if order <= ALWAYS_COMPARED_MAX
            || tuples * order < COMPARISONS_MAX
            || tuples.is_multiple_of(SAMPLE_EVERY)
        {
            return self.group.others();
        }
        self.group.is_sampled.store(true, Relaxed);
        0..0
    }

    /// Permutes a step's outcome. Sorts the sent messages by link, so that comparisons ignore the
    /// order of messages on different links.
    fn outcome_image(&mut self, outcome: &Outcome, by: Permutation) -> Outcome {
        let mut image = outcome.clone();
        image.local = self.image(Part::Local, outcome.local, by);
        (image.sent.iter_mut()).for_each(|it| *it = self.image(Part::Envelope, *it, by));
        (image.set.iter_mut()).for_each(|it| *it = self.image(Part::Action, *it, by));
        sort_short(&mut image.sent, |it| self.model.link(*it));
        image.set.sort_unstable();
        image
    }

    /// Computes a step under every permutation of the actors. Checks that permuting `local` and
    /// `input` permutes the step's outcome in the same way.
    pub(super) fn compared_steps(&mut self, local: Id, input: Input) -> SmallVec<KnownStep, 6> {
        let mut all = SmallVec::<KnownStep, 6>::new();
        for by in self.group.all() {
            let key = (
                self.image(Part::Local, local, by),
                self.input_image(input, by),
            );
            let at = all.iter().position(|it| it.0 == key).unwrap_or_else(|| {
                let outcome = self.model.step(key.0, key.1);
                all.push((
                    key,
                    outcome.map(|it| Arc::new(self.evaluate_step(key.0, it))),
                ));
                all.len() - 1
            });
            let mut image = |at: usize, by| all[at].1.as_ref().map(|it| self.outcome_image(it, by));
            if by != IDENTITY && image(0, by) != image(at, IDENTITY) {
                let [own, image] = [(local, input), key]
                    .map(|(local, input)| self.model.describe((self.model.actor(local), input)));
                (self.group).refute(|| format!("the step {own} differs from its image {image}"));
            }
        }
        all
    }

    pub fn is_postponed(&mut self, input: Input) -> bool {
        let Input::Timeout(timeout) = input else {
            return false;
        };
        let own = self.model.is_postponed(timeout);
        for by in self.group.others() {
            let image = self.image(Part::Action, timeout, by);
            if self.model.is_postponed(image) != own {
                self.group
                    .refute(|| "`postpone` prefers an actor".to_owned());
            }
        }
        own
    }

    /// Whether `timeout` may fire in the global state `running`. In `running`, the local state of
    /// each crashed actor must be `NONE`.
    pub fn is_due(&mut self, running: &[Id], timeout: Id) -> bool {
        let Some(own) = self.model.is_due(locals(running), timeout) else {
            return true;
        };
        for by in self.group.others() {
            let image = (
                self.tuple_image(running, by),
                self.image(Part::Action, timeout, by),
            );
            if self.model.is_due(locals(&image.0), image.1) != Some(own) {
                self.group.refute(|| "`due` prefers an actor".to_owned());
            }
        }
        own
    }
}
