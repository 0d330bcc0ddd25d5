//! Renumbers interned values, and lists the orders and the numberings of their rounds.

use std::sync::Arc;

use foldhash::HashMap;
use itertools::Itertools;
use smallvec::SmallVec;

use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, Input, Outcome, Part};
use crate::search::actors::model::renumbering::{Renumbering, RoundMap};
use crate::search::actors::model::scopes::Round;

/// Ascending rounds, without round 0.
pub type Rounds = SmallVec<[Round; 8]>;
/// A renumbering, as the old rounds and the new ones.
pub type Move<'a> = (&'a [Round], &'a [Round]);

/// A *ranked* value has the rounds `GAP`, `2 * GAP` and so on.
pub const GAP: Round = 100;
/// The number of the round under search. It is above every rank of a start.
pub const NOW: Round = 1_000_000;
/// The orders of two values' rounds multiply, so one value may mention only this many.
const ROUNDS_MAX: usize = 8;

/// The widest gap that a test uses.
const WIDE: Round = 1 << 20;

pub fn grid(count: usize) -> Rounds {
    (1..=count as Round).map(|it| it * GAP).collect()
}

pub fn rank(round: Round) -> usize {
    (round / GAP - 1) as usize
}

/// The ranked rounds of two values that are ranked together.
#[derive(Clone, Default)]
pub struct Order {
    pub one: Rounds,
    pub other: Rounds,
    /// The number of distinct rounds.
    pub count: usize,
}

fn orders(one: usize, other: usize) -> Vec<Order> {
    let mut all = Vec::from_iter((one + other == 0).then(Order::default));
    for (left, right) in [(1, 0), (0, 1), (1, 1)] {
        if left <= one && right <= other {
            all.extend(orders(one - left, other - right).into_iter().map(|mut it| {
                it.count += 1;
                it.one
                    .extend((left == 1).then_some(it.count as Round * GAP));
                it.other
                    .extend((right == 1).then_some(it.count as Round * GAP));
                it
            }));
        }
    }
    all
}

/// One thread's cache of renumbered values.
pub struct Ranks {
    pub hint: Renumbering,
    rounds: HashMap<(Part, Id), Rounds>,
    moved: HashMap<(Part, Id, Rounds), Id>,
    carried: HashMap<Id, Id>,
    orders: HashMap<(usize, usize), Arc<[Order]>>,
    /// The first condition of the search that has failed.
    pub failure: Option<String>,
}

impl Ranks {
    pub fn new(hint: &Renumbering) -> Self {
        let (hint, (rounds, moved, carried, orders, failure)) = (hint.clone(), Default::default());
        Self {
            hint,
            rounds,
            moved,
            carried,
            orders,
            failure,
        }
    }

    /// Notes that a value breaks a condition. `what` continues a sentence about it.
    pub fn blame(&mut self, cache: &Cache, (part, id): (Part, Id), what: &str) {
        let noun = ["state", "history", "message", "action"][part as usize];
        (self.failure)
            .get_or_insert_with(|| format!("the {noun} “{}” {what}", cache.model.show(part, id)));
    }

    pub fn apply(&self, cache: &mut Cache, value: (Part, Id), map: &RoundMap) -> Id {
        cache
            .model
            .converted(value, (&self.hint.functions, map), &|it| it)
    }

    pub fn rounds(&mut self, cache: &mut Cache, value: (Part, Id)) -> Rounds {
        if let Some(known) = self.rounds.get(&value) {
            return known.clone();
        }
        let map = RoundMap::default();
        if self.apply(cache, value, &map) != value.1 {
            self.blame(
                cache,
                value,
                "changes although its rounds keep their numbers",
            );
        }
        let seen = map.seen.into_inner().into_iter().filter(|it| *it != 0);
        let own: Rounds = seen.sorted_unstable().dedup().collect();
        if own.len() > ROUNDS_MAX {
            self.blame(cache, value, "keeps collecting rounds");
        }
        self.rounds.entry(value).or_insert(own).clone()
    }

    /// Gives a value's rounds the numbers `to`.
    pub fn placed(
        &mut self,
        cache: &mut Cache,
        value @ (part, id): (Part, Id),
        to: &[Round],
    ) -> Id {
        let key = (part, id, Rounds::from_slice(to));
        self.moved.get(&key).copied().unwrap_or_else(|| {
            let pairs = self
                .rounds(cache, value)
                .into_iter()
                .zip(to.iter().copied())
                .collect();
            let new = self.apply(
                cache,
                value,
                &RoundMap {
                    pairs,
                    ..RoundMap::default()
                },
            );
            if self.rounds(cache, (part, new))[..] != *to {
                self.blame(cache, value, "does not get the numbers that it is given");
            }
            *self.moved.entry(key).or_insert(new)
        })
    }

    /// Renumbers those rounds of a value that are in `from`.
    pub fn moved(&mut self, cache: &mut Cache, value: (Part, Id), (from, to): Move<'_>) -> Id {
        let mut own = self.rounds(cache, value);
        for round in &mut own {
            *round = from
                .iter()
                .position(|it| it == round)
                .map_or(*round, |at| to[at]);
        }
        self.placed(cache, value, &own)
    }

    pub fn ranked(&mut self, cache: &mut Cache, value: (Part, Id)) -> Id {
        let count = self.rounds(cache, value).len();
        self.placed(cache, value, &grid(count))
    }

    /// A history without its facts about single rounds.
    pub fn carried(&mut self, cache: &mut Cache, history: Id) -> Id {
        self.carried.get(&history).copied().unwrap_or_else(|| {
            let map = RoundMap {
                forgets: true,
                ..RoundMap::default()
            };
            let new = self.apply(cache, (Part::History, history), &map);
            *self.carried.entry(history).or_insert(new)
        })
    }

    pub fn moved_input(&mut self, cache: &mut Cache, input: Input, by: Move<'_>) -> Input {
        match input {
            Input::Deliver(it) => Input::Deliver(self.moved(cache, (Part::Envelope, it), by)),
            Input::Timeout(it) => Input::Timeout(self.moved(cache, (Part::Action, it), by)),
            Input::Choose(it) => Input::Choose(self.moved(cache, (Part::Action, it), by)),
            Input::Restart | Input::Crash => input,
        }
    }

    pub fn moved_outcome(&mut self, cache: &mut Cache, outcome: &Outcome, by: Move<'_>) -> Outcome {
        let mut new = outcome.clone();
        new.local = self.moved(cache, (Part::Local, new.local), by);
        (new.sent.iter_mut()).for_each(|it| *it = self.moved(cache, (Part::Envelope, *it), by));
        new
    }

    /// Every order of one value's rounds among another's, which includes equal rounds.
    pub fn orders(&mut self, one: usize, other: usize) -> Arc<[Order]> {
        match self.failure {
            Some(_) => Arc::new([]),
            None => Arc::clone(
                self.orders
                    .entry((one, other))
                    .or_insert_with(|| orders(one, other).into()),
            ),
        }
    }

    /// Other numbers for `count` ranked rounds. Each gap takes each width from 1 to the period plus 1,
    /// while the other gaps stay wide. If `is_high`, that gap begins just below 2³². Then all gaps are 1,
    /// and then all are very wide.
    pub fn numberings(&self, count: usize, is_high: bool) -> Vec<Rounds> {
        let edge = if is_high {
            u32::MAX.into()
        } else {
            NOW / 2 + 1
        };
        let gaps = (0..=count as Round).filter(|_| count > 0);
        let numbering = |(gap, width): (Round, Round)| {
            let number = |at: Round| match gap {
                0 => width + at * GAP,
                _ if gap == count as Round => edge + width - 1 - (gap - 1 - at) * GAP,
                _ if at < gap => edge - (gap - 1 - at) * GAP,
                _ => edge + width + (at - gap) * GAP,
            };
            (0..count as Round).map(number).collect()
        };
        let widths = 1..=self.hint.settings.period + 1;
        let even = [(1, 1), (edge - 1, 1), (WIDE, WIDE)]
            .into_iter()
            .filter(|_| count > 1);
        let even =
            even.map(|(first, width)| (0..count as Round).map(|at| first + at * width).collect());
        gaps.cartesian_product(widths)
            .map(numbering)
            .chain(even)
            .collect()
    }
}
