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
use itertools::{Itertools, iproduct};
use smallvec::SmallVec;

use super::worker::Worker;
use crate::search::actors::Declined;
use crate::search::actors::asynchronous::moves::Step;
use crate::search::actors::ids::group::Permutation;
use crate::search::actors::ids::network::HISTORY;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, Input, Part, Record};
use crate::search::actors::model::scopes::Round;
use crate::search::monitor::Monitor;
use crate::search::subsumption::map_chunks;

/// The number of (effect, history) pairs that `check_commutation` can process in a few seconds. If
/// the search ended early and there are more pairs than this, the check is skipped.
const QUICK_PAIRS_MAX: usize = 1 << 24;

/// The updates that one step makes to Stateright's `history`, in order: one for each message that
/// the step receives or sends. Updates that appear to be no-ops (see `Recorder::is_no_op`) are
/// trimmed from both ends of the list.
pub type Effect = SmallVec<[Record; 2]>;

#[derive(Clone, Default)]
pub struct Recorder {
    /// The search's current guess, for each update to Stateright's `history`, of whether the update
    /// leaves every history unchanged. Updates that differ only by a permutation of the actors
    /// share the same guess.
    is_no_op: HashMap<Record, bool>,
    /// The lowest and the highest round in which each sequence of updates occurred.
    effects: HashMap<Effect, (Round, Round)>,
}

fn image(cache: &mut Cache, record: Record, by: Permutation) -> Record {
    Record {
        envelope: cache.image(Part::Envelope, record.envelope, by),
        ..record
    }
}

impl Recorder {
    fn set_no_op(&mut self, cache: &mut Cache, record: Record, is_no_op: bool) -> bool {
        self.is_no_op.extend(
            cache
                .group
                .all()
                .map(|by| (image(cache, record, by), is_no_op)),
        );
        is_no_op
    }

    fn trimmed(&mut self, cache: &mut Cache, input: Input, sent: &[Id]) -> Effect {
        let mut is_no_op = |record: &Record| {
            self.is_no_op.get(record).copied().unwrap_or_else(|| {
                let initial = cache.model.initial().0[HISTORY];
                let is_no_op = cache.recorded(initial, *record) == initial;
                self.set_no_op(cache, *record, is_no_op)
            })
        };
        let mut effect = Effect::from_iter(Record::all(input, sent).skip_while(&mut is_no_op));
        while effect.last().is_some_and(&mut is_no_op) {
            effect.pop();
        }
        effect
    }

    pub fn effect(&mut self, cache: &mut Cache, step: &Step) -> Effect {
        let own = self.trimmed(cache, step.event.1, &step.outcome.sent);
        for by in cache.group.others().take_while(|_| own.len() > 1) {
            let (from, input) = (
                cache.image(Part::Local, step.from, by),
                cache.input_image(step.event.1, by),
            );
            let theirs = cache
                .step(from, input)
                .map(|it| self.trimmed(cache, input, &it.sent));
            if theirs != Some(own.iter().map(|it| image(cache, *it, by)).collect()) {
                cache
                    .group
                    .refute(|| "actors send recorded messages in different orders".to_owned());
            }
        }
        own
    }

    pub fn absorb(&mut self, cache: &mut Cache, other: Self, round: Round, effects: &[Effect]) {
        self.is_no_op.extend(other.is_no_op);
        for (effect, by) in iproduct!(effects, cache.group.all()) {
            let effect = effect.iter().map(|it| image(cache, *it, by)).collect();
            let (first, last) = self.effects.entry(effect).or_insert((round, round));
            (*first, *last) = (round.min(*first), round.max(*last));
        }
    }

    /// The search guesses that an update is a no-op if it leaves the initial history unchanged.
    /// This function tests those guesses on all histories reached so far, and corrects the wrong
    /// ones. Returns true if any guess was wrong.
    pub fn corrects_guesses(&mut self, cache: &mut Cache) -> bool {
        let wrong = self
            .is_no_op
            .iter()
            .filter(|it| *it.1 && cache.model.changes_some_history(*it.0));
        let wrong = wrong.map(|it| *it.0).collect_vec();
        wrong
            .iter()
            .for_each(|it| _ = self.set_no_op(cache, *it, false));
        !wrong.is_empty()
    }

    /// True if `check_commutation` is cheap enough to run. Its tables must fit in memory. If the
    /// search ended early (`has_stopped`), the check must also finish within a few seconds.
    pub fn is_affordable(
        &self,
        histories: usize,
        monitor: &Monitor<'_>,
        has_stopped: bool,
    ) -> bool {
        let pairs = histories * self.effects.len();
        pairs * size_of::<Option<Id>>() <= monitor.settings.options.memory_max
            && (!has_stopped || pairs <= QUICK_PAIRS_MAX)
    }

    /// Checks that two history updates from different rounds give the same result in either order.
    /// Skips two updates by the same actor, because they are never reordered.
    ///
    /// Tries pairs on each history whose id is in `0..histories`. Returns `Ok(false)` if the check
    /// stopped early because `may_continue` returned false.
    pub fn check_commutation(
        &self,
        workers: &mut [Worker],
        histories: usize,
        may_continue: &(dyn Fn() -> bool + Sync),
    ) -> Result<bool, Declined> {
        workers.iter_mut().for_each(|it| it.cache.update());
        let model = &workers[0].cache.model;
        let hashes = |effect: &Effect| {
            Vec::from_iter(
                effect
                    .iter()
                    .map(|it| (model.hash(Part::Envelope, it.envelope), it.is_received)),
            )
        };
        let effects = self
            .effects
            .keys()
            .sorted_by_cached_key(|it| hashes(it))
            .map(|it| &it[..])
            .collect_vec();
        let size = effects.len().div_ceil(workers.len()).max(1);
        let tables = map_chunks(workers, (&effects, size), |worker, own| {
            let mut own = own.iter().copied().take_while(|_| may_continue());
            worker
                .cache
                .model
                .known_histories_after(&mut own, histories)
        });
        if tables.iter().flatten().count() < effects.len() {
            return Ok(false);
        }
        let model = &workers[0].cache.model;
        let actor = |effect: &[Record]| {
            <[usize; 2]>::from(model.link(effect[0].envelope))[usize::from(effect[0].is_received)]
        };
        let all = effects.iter().zip(tables.iter().flatten());
        for ((early, after_early), (late, after_late)) in iproduct!(all.clone(), all) {
            // Poll `may_continue` once for each value of `early`, rather than for every pair.
            if early == late && !may_continue() {
                return Ok(false);
            }
            let differs = |(one, other): (&Option<Id>, &Option<Id>)| {
                one.zip(*other).is_some_and(|(one, other)| {
                    after_late[one as usize]
                        .is_some_and(|sorted| after_early[other as usize] != Some(sorted))
                })
            };
            if self.effects[*early].0 < self.effects[*late].1
                && actor(early) != actor(late)
                && after_early.iter().zip(after_late).any(differs)
            {
                let [early, late] = [early, late]
                    .map(|it| model.describe((actor(it), Input::Deliver(it[0].envelope))));
                return Err(Declined(format!(
                    "the history depends on the order of {early} and {late}, which are in different rounds"
                )));
            }
        }
        Ok(true)
    }
}
