//! Checks that sorting a run's steps by round (term or ballot) preserves Stateright's `history`.
//!
//! The search explores only runs that are sorted by round. This is sound only if every other run
//! produces the same history as its sorted version.
//!
//! A step updates the history through calls of `record_msg_in` and `record_msg_out`. Each call is a
//! `Record`. The order of a record does not matter if it is a no-op, which means that it changes
//! none of the histories reached so far. If a record leaves the initial history unchanged, the
//! search guesses that the record is a no-op. After a wrong guess, the round is searched again.
//!
//! Suppose that a run is sorted by round, and then takes one more step `e`. Write the run as
//! `A B e`, where `B` holds the steps from later rounds than `e`, and `A` holds the other steps.
//! Sorting gives `A e B`. This preserves the history if `e` commutes with each step `f` of `B`.
//!
//! Write `e(h)` for the result of applying step `e` to the history `h`. The check requires `e(f(h))
//! == f(e(h))`, but only if the search has reached `f(h)`, `e(h)` and `f(e(h))`.
//!
//! That is enough, by induction over the steps `f` of `B`. Let `h` be the history just before `f`
//! in the run `A B`, so `f(h)` occurs in that run. By the induction hypothesis, `e` commutes with
//! the earlier steps of `B`, so `e(h)` and `f(e(h))` occur in the run `A e B`. Both runs are
//! sorted, so the search reaches all three histories.

use foldhash::HashMap;
use itertools::Itertools;
use smallvec::SmallVec;

use super::worker::Worker;
use crate::search::actors::Declined;
use crate::search::actors::before_stabilisation::moves::Space;
use crate::search::actors::ids::group::Permutation;
use crate::search::actors::ids::network::HISTORY;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, IdModel, Input, Part, Record};
use crate::search::actors::model::scopes::Round;
use crate::search::monitor::Monitor;
use crate::search::parallel::map_chunks;

/// The number of (effect, history) pairs that can be checked in a few seconds. If the search ended
/// early and there are more pairs than this, the check is skipped. Such a search proves nothing
/// anyway, so this affects only speed.
const QUICK_PAIRS_MAX: usize = 1 << 24;

/// The updates that one step makes to Stateright's `history`, in order: one for each message that
/// the step receives or sends. Updates that appear to be no-ops (see `Recorder::is_no_op`) are
/// trimmed from both ends of the list.
pub type Effect = SmallVec<Record, 2>;

/// A space whose steps omit the records that change no history.
pub trait Recording: Space {
    fn is_no_op(&mut self, record: Record) -> bool;

    /// A step's records, without the no-ops at either end. One in the middle stays, because it
    /// meets a history that no state has.
    fn trimmed(&mut self, input: Input, sent: &[Id]) -> Effect {
        let records = Record::all(input, sent);
        let mut effect: Effect = records
            .skip_while(|record| self.is_no_op(*record))
            .collect();
        while effect.last().is_some_and(|record| self.is_no_op(*record)) {
            effect.pop();
        }
        effect
    }

    /// The effect of the step in which the local state `from` handles `input` and sends `sent`.
    fn effect(&mut self, from: Id, input: Input, sent: &[Id]) -> Effect {
        let effect = self.trimmed(input, sent);
        if effect.len() > 1 {
            self.permutations_keep_the_order_of_records(from, input, &effect);
        }
        effect
    }

    /// The general test of symmetry ignores the order in which a step sends its messages.
    fn permutations_keep_the_order_of_records(
        &mut self,
        from: Id,
        input: Input,
        effect: &[Record],
    ) {
        let fixed_by = self.cache().fixing_step(from, input) & self.cache().fixing_records(effect);
        for &by in &self.cache().permutations(fixed_by)[1..] {
            let from = self.cache().image(Part::Local, from, by);
            let input = self.cache().input_image(input, by);
            let outcome = self.cache().step(from, input);
            let theirs = outcome.map(|outcome| self.trimmed(input, &outcome.sent));
            if theirs != Some(effect_image(self.cache(), effect, by)) {
                let why = "actors send recorded messages in different orders";
                self.cache().group.refute(|| why.to_owned());
            }
        }
    }
}

/// The lowest and the highest round in which an effect has occurred.
#[derive(Clone, Copy)]
struct Occurrences {
    first: Round,
    last: Round,
}

/// An effect, with the history that it gives from each reached one.
struct Tabulated<'a> {
    effect: &'a [Record],
    /// `None` where the search has not reached the result.
    after: Vec<Option<Id>>,
}

#[derive(Clone, Default)]
pub struct Recorder {
    /// The search's current guess, for each update to Stateright's `history`, of whether the update
    /// leaves every history unchanged. Updates that differ only by a permutation of the actors
    /// share the same guess.
    is_no_op: HashMap<Record, bool>,
    effects: HashMap<Effect, Occurrences>,
}

fn image(cache: &mut Cache, record: Record, by: Permutation) -> Record {
    Record {
        envelope: cache.image(Part::Envelope, record.envelope, by),
        ..record
    }
}

/// Every image of an effect. Some may be repeated.
pub fn effect_images(cache: &mut Cache, effect: &[Record]) -> Vec<Effect> {
    let fixed_by = cache.fixing_records(effect);
    let permutations = cache.permutations(fixed_by);
    let images = permutations
        .iter()
        .map(|by| effect_image(cache, effect, *by));
    images.collect()
}

fn effect_image(cache: &mut Cache, effect: &[Record], by: Permutation) -> Effect {
    effect
        .iter()
        .map(|record| image(cache, *record, by))
        .collect()
}

/// The actor whose step has this effect.
pub fn actor_of(model: &IdModel, effect: &[Record]) -> usize {
    let (sender, receiver) = model.link(effect[0].envelope);
    if effect[0].is_received {
        receiver
    } else {
        sender
    }
}

pub fn history_after(cache: &mut Cache, mut history: Id, effect: &[Record]) -> Id {
    for record in effect {
        history = cache.recorded(history, *record);
    }
    history
}

/// Whether both orders agree wherever the search has reached each result and the sorted pair's.
fn commute(early: &Tabulated<'_>, late: &Tabulated<'_>) -> bool {
    for results in early.after.iter().zip(&late.after) {
        let (&Some(after_early), &Some(after_late)) = results else {
            continue;
        };
        let sorted = late.after[after_early as usize];
        if sorted.is_some() && early.after[after_late as usize] != sorted {
            return false;
        }
    }
    true
}

impl Recorder {
    fn set_no_op(&mut self, cache: &mut Cache, record: Record, is_no_op: bool) {
        for envelope in cache.images(Part::Envelope, record.envelope) {
            self.is_no_op
                .insert(Record { envelope, ..record }, is_no_op);
        }
    }

    pub fn guesses_no_op(&mut self, cache: &mut Cache, record: Record) -> bool {
        if let Some(guess) = self.is_no_op.get(&record) {
            return *guess;
        }
        let initial = cache.model.initial().0[HISTORY];
        let guess = cache.recorded(initial, record) == initial;
        self.set_no_op(cache, record, guess);
        guess
    }

    pub fn absorb(&mut self, cache: &mut Cache, other: Self, round: Round, effects: &[Effect]) {
        self.is_no_op.extend(other.is_no_op);
        for image in effects.iter().flat_map(|it| effect_images(cache, it)) {
            let known = self.effects.entry(image);
            let known = known.or_insert(Occurrences {
                first: round,
                last: round,
            });
            known.first = known.first.min(round);
            known.last = known.last.max(round);
        }
    }

    /// The search guesses that an update is a no-op if it leaves the initial history unchanged.
    /// This function tests those guesses on all histories reached so far, and corrects the wrong
    /// ones. Returns true if any guess was wrong.
    pub fn corrects_guesses(&mut self, cache: &mut Cache) -> bool {
        let mut wrong = Vec::new();
        for (&record, &is_no_op) in &self.is_no_op {
            if is_no_op && cache.model.changes_some_history(record) {
                wrong.push(record);
            }
        }
        for &record in &wrong {
            self.set_no_op(cache, record, false);
        }
        !wrong.is_empty()
    }

    /// True if the check below is cheap enough to run. Its tables must fit in memory. If the
    /// search ended early (`has_stopped`), the check must also finish within a few seconds.
    pub fn is_affordable(
        &self,
        histories: usize,
        monitor: &Monitor<'_>,
        has_stopped: bool,
    ) -> bool {
        let pairs = histories * self.effects.len();
        pairs * size_of::<Option<Id>>() <= monitor.settings.memory_max
            && (!has_stopped || pairs <= QUICK_PAIRS_MAX)
    }

    /// Checks that two history updates from different rounds give the same result in either order.
    /// Skips two updates by the same actor, because they are never reordered.
    ///
    /// Tries pairs on each history whose id is in `0..histories`. Returns `Ok(false)` if the check
    /// stopped early because `may_continue` returned false.
    pub fn sorting_keeps_the_history(
        &self,
        workers: &mut [Worker],
        histories: usize,
        may_continue: &(dyn Fn() -> bool + Sync),
    ) -> Result<bool, Declined> {
        let Some(all) = self.tabulate(workers, histories, may_continue) else {
            return Ok(false);
        };
        let model = &workers[0].cache.model;
        let describe = |effect: &[Record]| {
            model.describe((actor_of(model, effect), Input::Deliver(effect[0].envelope)))
        };
        for early in &all {
            if !may_continue() {
                return Ok(false);
            }
            for late in &all {
                let may_be_swapped = self.effects[early.effect].first
                    < self.effects[late.effect].last
                    && actor_of(model, early.effect) != actor_of(model, late.effect);
                if may_be_swapped && !commute(early, late) {
                    return Err(Declined(format!(
                        "the history depends on the order of {} and {}, which are in different rounds",
                        describe(early.effect),
                        describe(late.effect),
                    )));
                }
            }
        }
        Ok(true)
    }

    /// Applies each effect to each history, in parallel. Returns `None` if it stopped early.
    fn tabulate(
        &self,
        workers: &mut [Worker],
        histories: usize,
        may_continue: &(dyn Fn() -> bool + Sync),
    ) -> Option<Vec<Tabulated<'_>>> {
        for worker in workers.iter_mut() {
            worker.cache.update();
        }
        // The order decides which pair a failure names, so it must not depend on ids.
        let model = &workers[0].cache.model;
        let hash = |record: &Record| {
            (
                model.hash(Part::Envelope, record.envelope),
                record.is_received,
            )
        };
        let mut effects = self.effects.keys().map(Effect::as_slice).collect_vec();
        effects.sort_by_cached_key(|effect| effect.iter().map(hash).collect_vec());
        let size = effects.len().div_ceil(workers.len()).max(1);
        let chunks = map_chunks(workers, (&effects, size), |worker, own| {
            let mut own = own.iter().copied().take_while(|_| may_continue());
            worker
                .cache
                .model
                .known_histories_after(&mut own, histories)
        });
        let tables = chunks.into_iter().flatten().collect_vec();
        if tables.len() < effects.len() {
            return None;
        }
        let pairs = effects.into_iter().zip(tables);
        Some(
            pairs
                .map(|(effect, after)| Tabulated { effect, after })
                .collect(),
        )
    }
}
