//! Tests the assumption that the model only compares rounds, and the conditions on its history.

use foldhash::HashSet;
use itertools::{Itertools, iproduct};

use super::ranks::{GAP, Order, Ranks, Rounds, grid};
use crate::search::actors::ids::network::{HISTORY, NONE};
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, Input, Part, Record, Tuple};
use crate::search::actors::model::scopes::Round;
use crate::search::actors::rounds::recording::Effect;
use crate::search::actors::rounds::worker::Worker;
use crate::search::synchronous::each;

/// Checks a ranked step, and repeats it with other numbers, even if it does nothing or is disabled.
pub fn test_step(
    Worker { cache, keys, .. }: &mut Worker,
    ranks: &mut Ranks,
    (from, input): (Id, Input),
    order: &Order,
) {
    let (base, ranked) = (cache.step(from, input), grid(order.count));
    let highest = |rounds: &[Round]| rounds.last().map_or(0, |it| *it);
    let mut created = None;
    if let Some(outcome) = &base {
        let (own, round) = (
            (Part::Local, outcome.local),
            keys.round(cache, outcome.local),
        );
        if round != highest(&ranks.rounds(cache, own)) {
            ranks.blame(
                cache,
                own,
                &format!("is in round {round}, which is not its highest renumbered round"),
            );
        } else if round < highest(&order.one) {
            ranks.blame(
                cache,
                (Part::Local, from),
                &format!("can go back to round {round}"),
            );
        }
        created = Some(round).filter(|it| *it > highest(&ranked));
        for value in outcome
            .sent
            .iter()
            .map(|it| (Part::Envelope, *it))
            .chain([own])
        {
            if ranks
                .rounds(cache, value)
                .iter()
                .any(|it| !ranked.contains(it) && Some(*it) != created)
            {
                ranks.blame(
                    cache,
                    value,
                    "has a new round that its actor does not enter above all others",
                );
            }
        }
    }
    let settings = ranks.hint.settings;
    for (high, low) in ranks
        .numberings(order.count, true)
        .into_iter()
        .zip(ranks.numberings(order.count, false))
    {
        let own = order
            .one
            .last()
            .map_or(0, |it| high[(it / GAP - 1) as usize]);
        let (mut old, mut new) = (
            ranked.clone(),
            if highest(&high) - own > settings.jump_max {
                low
            } else {
                high
            },
        );
        if ranks.failure.is_some() {
            return;
        }
        let moved = (
            ranks.moved(cache, (Part::Local, from), (&old, &new)),
            ranks.moved_input(cache, input, (&old, &new)),
        );
        let theirs = cache
            .model
            .step(moved.0, moved.1)
            .map(|it| cache.evaluate_step(moved.0, it));
        let entered = theirs
            .as_ref()
            .map(|it| highest(&ranks.rounds(cache, (Part::Local, it.local))));
        let is_alike = |(own, theirs): &(Round, Round)| {
            *theirs > highest(&new) && own % settings.period == theirs % settings.period
        };
        let pair = created.zip(entered).filter(is_alike);
        old.extend(pair.map(|it| it.0));
        new.extend(pair.map(|it| it.1));
        let expected = (created.is_some() == pair.is_some()).then(|| {
            base.as_ref()
                .map(|it| ranks.moved_outcome(cache, it, (&old, &new)))
        });
        if expected.as_ref() != Some(&theirs)
            || cache.is_postponed(input) != cache.is_postponed(moved.1)
        {
            let is_bound = base
                .as_ref()
                .zip(theirs)
                .is_some_and(|it| it.0.is_within_bound != it.1.is_within_bound);
            let (what, step) = (
                if is_bound {
                    "meets the bound"
                } else {
                    "reacts"
                },
                cache.model.describe((cache.model.actor(from), moved.1)),
            );
            ranks.blame(
                cache,
                (Part::Local, moved.0),
                &format!(
                    "{what} differently to {step} if its rounds {:?} become {ranked:?}",
                    &new[..ranked.len()]
                ),
            );
        }
    }
}

/// Calls `visit` with two values in every order of their rounds.
fn in_every_order(
    (cache, ranks): (&mut Cache, &mut Ranks),
    [one, other]: [(Part, Id); 2],
    mut visit: impl FnMut(&mut Cache, &mut Ranks, [Id; 2], &Rounds),
) {
    let counts = [one, other].map(|it| ranks.rounds(cache, it).len());
    for order in &*ranks.orders(counts[0], counts[1]) {
        let ids = [
            ranks.placed(cache, one, &order.one),
            ranks.placed(cache, other, &order.other),
        ];
        visit(cache, ranks, ids, &grid(order.count));
    }
}

/// Applies a record to a history in every order and numbering. Returns whether it ever changes it.
pub fn test_record(cache: &mut Cache, ranks: &mut Ranks, history: Id, record: Record) -> bool {
    let (values, mut changes) = (
        [(Part::History, history), (Part::Envelope, record.envelope)],
        false,
    );
    in_every_order(
        (cache, ranks),
        values,
        |cache, ranks, [before, envelope], ranked| {
            let after = cache.model.recorded(before, Record { envelope, ..record });
            changes |= after != before;
            let carried = ranks.carried(cache, before);
            if carried != before {
                let theirs = cache.model.recorded(carried, Record { envelope, ..record });
                if ranks.carried(cache, theirs) != ranks.carried(cache, after) {
                    ranks.blame(
                        cache,
                        (Part::History, before),
                        "has facts about a round that a record reads",
                    );
                }
                return;
            }
            if ranks
                .rounds(cache, (Part::History, after))
                .iter()
                .any(|it| !ranked.contains(it))
            {
                return ranks.blame(cache, (Part::History, after), "has a new round");
            }
            for new in ranks.numberings(ranked.len(), true) {
                let [before, after] = [before, after]
                    .map(|it| ranks.moved(cache, (Part::History, it), (ranked, &new)));
                let envelope = ranks.moved(cache, (Part::Envelope, envelope), (ranked, &new));
                if cache.model.recorded(before, Record { envelope, ..record }) != after {
                    ranks.blame(
                        cache,
                        (Part::Envelope, envelope),
                        "is recorded differently if its rounds have other numbers",
                    );
                }
            }
        },
    );
    changes
}

/// Evaluates the invariants and witnesses on each pair of ranked states, and on each state with each
/// history, in every order and numbering.
pub fn test_properties(
    cache: &mut Cache,
    ranks: &mut Ranks,
    (members, histories): (&[Id], &[Id]),
    may_continue: &dyn Fn() -> bool,
) {
    let views = |local: &Id| {
        let rounds = ranks.rounds(cache, (Part::Local, *local));
        let numberings = ranks
            .numberings(rounds.len(), true)
            .into_iter()
            .chain([rounds]);
        let moved = numberings
            .map(|it| ranks.placed(cache, (Part::Local, *local), &it))
            .collect_vec();
        moved.into_iter().map(|it| cache.class(it)).collect_vec()
    };
    let views = members.iter().map(views).collect_vec();
    let distinct = members.iter().zip(views).unique_by(|it| it.1.clone());
    let locals = distinct.map(|it| (Part::Local, *it.0)).collect_vec();
    let others = histories
        .iter()
        .map(|it| (Part::History, *it))
        .chain(locals.clone());
    for (one, other) in iproduct!(others, locals).take_while(|_| may_continue()) {
        in_every_order((cache, ranks), [one, other], |cache, ranks, ids, ranked| {
            let numberings = ranks.numberings(ranked.len(), true);
            let mut evaluate = |new: &[Round]| {
                let [first, second] = [(one.0, ids[0]), (other.0, ids[1])]
                    .map(|it| ranks.moved(cache, it, (ranked, new)));
                let tuple = match one.0 {
                    Part::History => Tuple::from_slice(&[first, NONE, second]),
                    _ => {
                        Tuple::from_slice(&[cache.model.initial().0[HISTORY], NONE, first, second])
                    }
                };
                // The initial history may fail another clause of a property, and hide one about pairs.
                let pair =
                    (one.0 == Part::Local).then(|| [first, second].map(|it| cache.class(it)));
                let of_pair = pair.map_or(0, |[one, other]| cache.witnessed_by_pair(one, other));
                [cache.witnessed_by_members(&tuple), of_pair]
            };
            let own = evaluate(ranked);
            let all = numberings
                .iter()
                .flat_map(|it| evaluate(it).into_iter().zip(own));
            let differing = all.fold(0, |all, (theirs, own)| all | theirs ^ own);
            if let Some(name) = each(differing).next().map(|it| cache.properties.names[it]) {
                ranks.blame(
                    cache,
                    other,
                    &format!("is judged differently by “{name}” if its rounds have other numbers"),
                );
            }
        });
    }
}

/// A step's updates of the history. Its rounds are ranked together with the step's round, whose rank
/// is `round`. The rank of round 0 is 0.
#[derive(Clone, Eq, Hash, PartialEq)]
pub struct RankedEffect {
    records: Effect,
    count: usize,
    round: usize,
}

impl RankedEffect {
    pub fn new(cache: &mut Cache, ranks: &mut Ranks, mut records: Effect, now: Round) -> Self {
        let all = records
            .iter()
            .flat_map(|it| ranks.rounds(cache, (Part::Envelope, it.envelope)));
        let all: Rounds = all
            .chain([now])
            .filter(|it| *it != 0)
            .sorted_unstable()
            .dedup()
            .collect();
        (records.iter_mut()).for_each(|it| {
            it.envelope = ranks.moved(
                cache,
                (Part::Envelope, it.envelope),
                (&all, &grid(all.len())),
            )
        });
        Self {
            records,
            count: all.len(),
            round: all.partition_point(|it| *it <= now),
        }
    }

    fn round_in(&self, rounds: &[Round]) -> Round {
        self.round.checked_sub(1).map_or(0, |at| rounds[at])
    }

    fn actor(&self, cache: &Cache) -> usize {
        <[usize; 2]>::from(cache.model.link(self.records[0].envelope))
            [usize::from(self.records[0].is_received)]
    }

    /// Gives the effect's rounds the numbers `to`, and applies it.
    fn apply(&self, cache: &mut Cache, ranks: &mut Ranks, history: Id, to: &[Round]) -> Id {
        let after = self.records.iter().fold(history, |before, it| {
            let envelope = ranks.moved(
                cache,
                (Part::Envelope, it.envelope),
                (&grid(self.count), to),
            );
            cache.recorded(before, Record { envelope, ..*it })
        });
        ranks.carried(cache, after)
    }
}

/// Checks that a step of a later round commutes with one of an earlier round, in every order of their
/// rounds and the history's. As in `recording`, only histories that the search has reached count.
/// Facts about single rounds always commute, so `histories` has none.
pub fn test_commutation(
    (cache, ranks): (&mut Cache, &mut Ranks),
    (histories, effects): (&[Id], &[RankedEffect]),
    may_continue: &dyn Fn() -> bool,
) {
    let reached = HashSet::from_iter(histories.iter().copied());
    let is_reached = |cache: &mut Cache, ranks: &mut Ranks, id| {
        reached.contains(&ranks.ranked(cache, (Part::History, id)))
    };
    for (&history, late) in iproduct!(histories, effects).take_while(|_| may_continue()) {
        let count = ranks.rounds(cache, (Part::History, history)).len();
        for outer in &*ranks.orders(count, late.count) {
            let before = ranks.placed(cache, (Part::History, history), &outer.one);
            let after = late.apply(cache, ranks, before, &outer.other);
            if outer.one.last() > Some(&late.round_in(&outer.other))
                || !is_reached(cache, ranks, after)
            {
                continue;
            }
            for early in effects
                .iter()
                .filter(|it| it.actor(cache) != late.actor(cache))
                .collect_vec()
            {
                for inner in &*ranks.orders(outer.count, early.count) {
                    let of_late = Rounds::from_iter(
                        outer
                            .other
                            .iter()
                            .map(|it| inner.one[(it / GAP - 1) as usize]),
                    );
                    if early.round_in(&inner.other) >= late.round_in(&of_late) {
                        continue;
                    }
                    let [before, after] = [before, after].map(|it| {
                        ranks.moved(cache, (Part::History, it), (&grid(outer.count), &inner.one))
                    });
                    let between = early.apply(cache, ranks, before, &inner.other);
                    if !is_reached(cache, ranks, between) {
                        continue;
                    }
                    let sorted = late.apply(cache, ranks, between, &of_late);
                    if is_reached(cache, ranks, sorted)
                        && early.apply(cache, ranks, after, &inner.other) != sorted
                    {
                        let later = cache.model.show(Part::Envelope, late.records[0].envelope);
                        let what = format!(
                            "and “{later}” of a later round give another history in the other order"
                        );
                        return ranks.blame(
                            cache,
                            (Part::Envelope, early.records[0].envelope),
                            &what,
                        );
                    }
                }
            }
        }
    }
}
