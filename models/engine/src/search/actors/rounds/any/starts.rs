//! Ranks the end of a round, which makes it a start, and keeps the members of each key.

use foldhash::HashMap;
use itertools::Itertools;

use super::ranks::{Ranks, Rounds, grid};
use crate::search::actors::ids::network::{HISTORY, NONE};
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Part, Tuple, at, locals};
use crate::search::actors::rounds::worker::Worker;

/// A ranked key, and the number of rounds that a start keeps for it.
pub type Class = (Id, usize);

/// A start keeps those rounds of a local state that its key or an invariant reads. Any choice would be
/// sound, because each step tries the other rounds in every order.
#[derive(Default)]
pub struct Classes {
    known: HashMap<Id, (Class, Rounds)>,
    numbers: Vec<Option<Id>>,
    distinct: HashMap<(Class, Rounds), Id>,
}

impl Classes {
    /// A number that local states share if [`Self::of`] gives the same result for them.
    pub fn number(&mut self, worker: &mut Worker, ranks: &mut Ranks, local: Id) -> Id {
        at(&mut self.numbers, local).unwrap_or_else(|| {
            let (own, next) = (self.of(worker, ranks, local), self.distinct.len() as Id);
            *at(&mut self.numbers, local).insert(*self.distinct.entry(own).or_insert(next))
        })
    }

    /// The class of a local state, and the rounds that a start keeps.
    pub fn of(&mut self, worker: &mut Worker, ranks: &mut Ranks, local: Id) -> (Class, Rounds) {
        if let Some(known) = self.known.get(&local) {
            return known.clone();
        }
        let (value, Worker { cache, keys, .. }) = ((Part::Local, local), &mut *worker);
        let (rounds, ranked) = (ranks.rounds(cache, value), ranks.ranked(cache, value));
        let own = if ranked == local {
            let mut read = |to: &[_]| {
                let moved = ranks.placed(cache, value, to);
                (keys.key(cache, Part::Local, moved), cache.class(moved))
            };
            let before = read(&rounds);
            let nudged =
                |own| Rounds::from_iter(rounds.iter().map(|it| it + u64::from(*it == own)));
            let kept = Rounds::from_iter(
                rounds
                    .iter()
                    .copied()
                    .filter(|it| read(&nudged(*it)) != before),
            );
            let key = read(&spread(&rounds, &kept, &grid(kept.len()))).0;
            ((key, kept.len()), kept)
        } else {
            let (class, kept) = self.of(worker, ranks, ranked);
            let pairs = rounds.iter().zip(grid(rounds.len()));
            (
                class,
                pairs
                    .filter(|it| kept.contains(&it.1))
                    .map(|it| *it.0)
                    .collect(),
            )
        };
        self.known.entry(local).or_insert(own).clone()
    }
}

/// Moves the `kept` rounds to `to`, and each other round just above its predecessor.
fn spread(rounds: &Rounds, kept: &Rounds, to: &Rounds) -> Rounds {
    let mut last = 0;
    let all = rounds.iter().map(|round| {
        last = kept
            .iter()
            .position(|it| it == round)
            .map_or(last + 1, |at| to[at]);
        last
    });
    all.collect()
}

/// The history and each actor's key, with their rounds ranked together.
#[derive(Clone, Eq, Hash, PartialEq)]
pub struct Start {
    history: Id,
    keys: Vec<(Class, Rounds)>,
}

impl Start {
    /// `tuple` has one member for each actor, and a history without facts about single rounds.
    pub fn of(
        worker: &mut Worker,
        (ranks, classes): (&mut Ranks, &mut Classes),
        tuple: &[Id],
    ) -> Self {
        let mut keys = locals(tuple)
            .iter()
            .map(|it| classes.of(worker, ranks, *it))
            .collect_vec();
        let history = (Part::History, tuple[HISTORY]);
        let kept = keys.iter().flat_map(|it| it.1.clone());
        let all: Rounds = kept
            .chain(ranks.rounds(&mut worker.cache, history))
            .sorted_unstable()
            .dedup()
            .collect();
        let ranked = grid(all.len());
        for round in keys.iter_mut().flat_map(|it| &mut it.1) {
            *round = ranked[all.partition_point(|it| it < round)];
        }
        Self {
            history: ranks.moved(&mut worker.cache, history, (&all, &ranked)),
            keys,
        }
    }
}

/// The ranked local states that the search has found, by class.
#[derive(Default)]
pub struct Members {
    pub all: Vec<Id>,
    by_class: HashMap<Class, Vec<Id>>,
    /// The class that each permutation of the actors maps each class to.
    images: HashMap<(Class, usize), Class>,
    sets: HashMap<(Class, Rounds), Id>,
}

impl Members {
    /// Adds a new ranked state. The caller also adds its images.
    pub fn add(
        &mut self,
        worker: &mut Worker,
        (ranks, classes): (&mut Ranks, &mut Classes),
        local: Id,
    ) {
        let (class, kept) = classes.of(worker, ranks, local);
        for (at, by) in worker
            .cache
            .group
            .generators
            .iter()
            .map(|it| it.number)
            .collect_vec()
            .into_iter()
            .enumerate()
        {
            let image = worker.cache.image(Part::Local, local, by);
            let (theirs, rounds) = classes.of(worker, ranks, image);
            if *self.images.entry((class, at)).or_insert(theirs) != theirs || rounds != kept {
                (worker.cache.group)
                    .refute(|| "states with equal keys have images with different keys".to_owned());
            }
        }
        self.all.push(local);
        self.by_class.entry(class).or_default().push(local);
        self.sets.retain(|key, _| key.0 != class);
    }

    /// The tuple in which each actor stands for all members of its key.
    pub fn tuple(
        &mut self,
        worker: &mut Worker,
        (ranks, classes): (&mut Ranks, &mut Classes),
        start: &Start,
    ) -> Tuple {
        let sets = start.keys.iter().map(|key @ (class, to)| {
            *self.sets.entry(key.clone()).or_insert_with(|| {
                let placed = self.by_class[class].iter().map(|&it| {
                    let (kept, value) = (classes.of(worker, ranks, it).1, (Part::Local, it));
                    let rounds = ranks.rounds(&mut worker.cache, value);
                    ranks.placed(&mut worker.cache, value, &spread(&rounds, &kept, to))
                });
                let placed = placed.collect_vec();
                worker.cache.set(Part::Local, placed)
            })
        });
        [start.history, NONE].into_iter().chain(sets).collect()
    }
}
