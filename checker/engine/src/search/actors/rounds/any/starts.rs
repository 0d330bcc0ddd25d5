//! Ranks the end of a round, which makes it a start, and keeps the members of each key.

use std::sync::Arc;

use foldhash::HashMap;
use itertools::Itertools;

use super::orders::{Move, Rounds, ascending, grid, highest};
use super::ranks::{Ranks, Value};
use crate::search::actors::ids::group::Permutation;
use crate::search::actors::ids::network::{HISTORY, NONE};
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Part, Tuple, at, locals};
use crate::search::actors::model::scopes::Round;

/// A ranked key. The local states that share it are its *members*.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
struct Class {
    key: Id,
    /// The number of rounds that a start keeps for each member.
    kept: usize,
}

/// What a start keeps of a local state.
#[derive(Clone, Eq, Hash, PartialEq)]
pub struct Summary {
    class: Class,
    /// The rounds that the key or an invariant reads. Steps try the other rounds in every order.
    pub kept: Rounds,
}

/// One thread's cache of summaries.
#[derive(Default)]
pub struct Summaries {
    known: HashMap<Id, Summary>,
    numbers: Vec<Option<Id>>,
    distinct: HashMap<Summary, Id>,
}

impl Summaries {
    /// A number that local states share if their summaries are equal.
    pub fn number(&mut self, ranks: &mut Ranks, local: Id) -> Id {
        if let Some(known) = *at(&mut self.numbers, local) {
            return known;
        }
        let summary = self.of(ranks, local);
        let next = self.distinct.len() as Id;
        let number = *self.distinct.entry(summary).or_insert(next);
        *at(&mut self.numbers, local) = Some(number);
        number
    }

    pub fn of(&mut self, ranks: &mut Ranks, local: Id) -> Summary {
        if let Some(known) = self.known.get(&local) {
            return known.clone();
        }
        let rounds = ranks.rounds(Value::local(local));
        let ranked = ranks.ranked(Value::local(local));
        let known = self.known.entry(ranked);
        let of_ranked = known.or_insert_with(|| summarise_ranked(ranks, ranked));
        let summary = Summary {
            class: of_ranked.class,
            kept: Move::new(&grid(rounds.len()), &rounds).of_each(&of_ranked.kept),
        };
        self.known.insert(local, summary.clone());
        summary
    }
}

fn key(ranks: &mut Ranks, local: Id) -> Id {
    let worker = &mut ranks.worker;
    worker.keys.key(&worker.cache, Part::Local, local)
}

/// Whether the key or a property's view of a ranked state changes if one round grows by 1.
fn is_read(ranks: &mut Ranks, local: Id, round: Round) -> bool {
    let nudged = ranks.moved(Value::local(local), Move::new(&[round], &[round + 1]));
    key(ranks, local) != key(ranks, nudged)
        || ranks.cache().class(local) != ranks.cache().class(nudged)
}

fn summarise_ranked(ranks: &mut Ranks, local: Id) -> Summary {
    let mut kept = ranks.rounds(Value::local(local));
    kept.retain(|round| is_read(ranks, local, *round));
    let canonical = with_kept_rounds_at(ranks, local, &kept, &grid(kept.len()));
    let class = Class {
        key: key(ranks, canonical),
        kept: kept.len(),
    };
    Summary { class, kept }
}

/// Moves a state's `kept` rounds to `to`, and each other round just above its predecessor.
fn with_kept_rounds_at(ranks: &mut Ranks, local: Id, kept: &[Round], to: &[Round]) -> Id {
    let mut numbers = Rounds::new();
    for round in ranks.rounds(Value::local(local)) {
        if kept.contains(&round) {
            numbers.push(Move::new(kept, to).of(round));
        } else {
            numbers.push(highest(&numbers) + 1);
        }
    }
    ranks.placed(Value::local(local), &numbers)
}

/// The history without its facts, and a summary of each actor, with their rounds ranked together.
#[derive(Clone, Eq, Hash, PartialEq)]
pub struct Start {
    history: Id,
    actors: Vec<Summary>,
}

impl Start {
    /// The start that follows a round which ends in `tuple`.
    pub fn after(ranks: &mut Ranks, summaries: &mut Summaries, tuple: &[Id]) -> Self {
        let history = Value::history(ranks.without_facts(tuple[HISTORY]));
        let summary = |local: &Id| summaries.of(ranks, *local);
        let mut actors = locals(tuple).iter().map(summary).collect_vec();
        let kept = actors.iter().flat_map(|actor| actor.kept.iter().copied());
        let rounds = ascending(kept.chain(ranks.rounds(history)));
        let ranked = grid(rounds.len());
        let ranking = Move::new(&rounds, &ranked);
        for actor in &mut actors {
            actor.kept = ranking.of_each(&actor.kept);
        }
        Self {
            history: ranks.moved(history, ranking),
            actors,
        }
    }
}

/// The ranked local states that the search has found, by class.
#[derive(Default)]
pub struct Members {
    pub all: Vec<Id>,
    pub summaries: Summaries,
    by_class: HashMap<Class, Vec<Id>>,
    /// The class that a permutation of the actors maps each class to.
    images: HashMap<(Class, Permutation), Class>,
    /// Caches [`Self::set`].
    sets: HashMap<Summary, Id>,
}

impl Members {
    /// Adds a new ranked state. The caller also adds its images.
    pub fn add(&mut self, ranks: &mut Ranks, local: Id) {
        self.permutations_keep_classes(ranks, local);
        let class = self.summaries.of(ranks, local).class;
        self.all.push(local);
        self.by_class.entry(class).or_default().push(local);
        self.sets.retain(|summary, _| summary.class != class);
    }

    /// Only one start of each orbit is searched, so its members must stand for those of the others.
    fn permutations_keep_classes(&mut self, ranks: &mut Ranks, local: Id) {
        let own = self.summaries.of(ranks, local);
        let group = Arc::clone(&ranks.cache().group);
        for generator in &group.generators {
            let image = ranks.cache().image(Part::Local, local, generator.number);
            let theirs = self.summaries.of(ranks, image);
            let known = self.images.entry((own.class, generator.number));
            if *known.or_insert(theirs.class) != theirs.class || theirs.kept != own.kept {
                group
                    .refute(|| "states with equal keys have images with different keys".to_owned());
            }
        }
    }

    /// The set of the members of a summary's class, with their kept rounds at the summary's.
    fn set(&mut self, ranks: &mut Ranks, summary: &Summary) -> Id {
        if let Some(known) = self.sets.get(summary) {
            return *known;
        }
        let mut placed = Vec::new();
        for &member in &self.by_class[&summary.class] {
            let kept = self.summaries.of(ranks, member).kept;
            placed.push(with_kept_rounds_at(ranks, member, &kept, &summary.kept));
        }
        let set = ranks.cache().set(Part::Local, placed);
        self.sets.insert(summary.clone(), set);
        set
    }

    /// The tuple in which each actor of `start` stands for all members of its class.
    pub fn tuple(&mut self, ranks: &mut Ranks, start: &Start) -> Tuple {
        let mut tuple = Tuple::from(&[start.history, NONE]);
        for actor in &start.actors {
            tuple.push(self.set(ranks, actor));
        }
        tuple
    }
}
