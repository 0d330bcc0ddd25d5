//! The conditions on the history.
//!
//! A history consists of its *facts*, which are in a `PerRound`, and of the rest. A start keeps only
//! the rest. That loses nothing if a record only adds facts, about its own round, and reads none.

use foldhash::HashSet;
use itertools::iproduct;

use crate::search::actors::Declined;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Part, Record};
use crate::search::actors::model::per_round::observed;
use crate::search::actors::model::scopes::Round;
use crate::search::actors::rounds::any::effects::RankedEffect;
use crate::search::actors::rounds::any::orders::{Move, Order, grid, highest, until_limit};
use crate::search::actors::rounds::any::ranks::{Ranks, Value};
use crate::search::actors::rounds::recording::{actor_of, history_after};
use crate::search::monitor::Monitor;

/// Applies records without the cache, and without its test of symmetry.
fn after(ranks: &mut Ranks, mut history: Id, records: &[Record]) -> Id {
    for record in records {
        history = ranks.cache().model.recorded(history, *record);
    }
    history
}

/// Checks the history that a step in the round `now` has produced.
pub fn check_result(ranks: &mut Ranks, history: Id, now: Round) -> Result<(), Declined> {
    facts_are_about_this_round(ranks, history, now)?;
    history_mentions_no_future_round(ranks, history, now)
}

/// The search has forgotten the facts of other rounds, so it could not judge a further one.
fn facts_are_about_this_round(ranks: &mut Ranks, history: Id, now: Round) -> Result<(), Declined> {
    if ranks
        .rounds_of_facts(history)
        .iter()
        .any(|round| *round != now)
    {
        let what = "gets a fact about another round than that of the step";
        return Err(ranks.blame(Value::history(history), what));
    }
    Ok(())
}

/// A start ranks all of its rounds below the round under search.
fn history_mentions_no_future_round(
    ranks: &mut Ranks,
    history: Id,
    now: Round,
) -> Result<(), Declined> {
    if highest(&ranks.rounds(Value::history(history))) > now {
        return Err(ranks.blame(Value::history(history), "mentions a future round"));
    }
    Ok(())
}

/// Checks an effect on a history, in every order of their rounds. Returns whether it changes the
/// history in any of them. Returns early at a limit.
pub fn check_effect(
    ranks: &mut Ranks,
    history: Id,
    effect: &RankedEffect,
    monitor: &Monitor<'_>,
) -> Result<bool, Declined> {
    let count = ranks.rounds(Value::history(history)).len();
    let has_facts = ranks.without_facts(history) != history;
    let mut changes = false;
    for order in until_limit(&ranks.orders(count, effect.count), monitor) {
        let before = ranks.placed(Value::history(history), &order.one);
        let records = effect.placed(ranks, &order.other);
        let result = after(ranks, before, &records);
        changes |= result != before;
        if has_facts {
            // The caller also passes the same history without its facts.
            records_only_add_facts(ranks, before, &records)?;
            records_inspect_no_facts(ranks, before, &records)?;
        } else {
            records_create_no_round(ranks, result, order.count)?;
            records_only_compare_rounds(ranks, before, &records, order.count)?;
        }
    }
    Ok(changes)
}

/// The search reaches the facts of only one round at a time, so comparing results would not expose
/// a record that counts those of many. A record may use `==` to learn whether it has changed
/// anything. The two sides then differ only in the round to which it adds facts.
fn records_inspect_no_facts(
    ranks: &mut Ranks,
    mut history: Id,
    records: &[Record],
) -> Result<(), Declined> {
    let forgotten = ranks.without_facts(history);
    let added = after(ranks, forgotten, records);
    let own_rounds = ranks.rounds_of_facts(added);
    for &record in records {
        let reads = observed(|| ranks.cache().model.changes_history(history, record));
        let compares_others = reads
            .differing_rounds
            .iter()
            .any(|round| !own_rounds.contains(round));
        if reads.has_inspected || compares_others {
            let what = "has facts about a round that a record compares, hashes, prints or maps";
            return Err(ranks.blame(Value::history(history), what));
        }
        history = after(ranks, history, &[record]);
    }
    Ok(())
}

/// With earlier facts, the result must be the same as without, apart from still having them.
fn records_only_add_facts(
    ranks: &mut Ranks,
    before: Id,
    records: &[Record],
) -> Result<(), Declined> {
    let real = after(ranks, before, records);
    let forgotten = ranks.without_facts(before);
    let searched = after(ranks, forgotten, records);
    if real == before && searched == forgotten {
        return Ok(());
    }
    let is_rest_equal = ranks.without_facts(real) == ranks.without_facts(searched);
    let model = &ranks.cache().model;
    let expected = &model.facts(before) | &model.facts(searched);
    if !is_rest_equal || model.facts(real) != expected {
        let what = "has facts about a round that a record reads, moves or removes";
        return Err(ranks.blame(Value::history(before), what));
    }
    Ok(())
}

fn records_create_no_round(ranks: &mut Ranks, result: Id, count: usize) -> Result<(), Declined> {
    let known = grid(count);
    let result = Value::history(result);
    if ranks
        .rounds(result)
        .iter()
        .any(|round| !known.contains(round))
    {
        return Err(ranks.blame(result, "has a new round"));
    }
    Ok(())
}

/// Tests the assumption: renumbering a history and its records only renumbers the result.
fn records_only_compare_rounds(
    ranks: &mut Ranks,
    before: Id,
    records: &[Record],
    count: usize,
) -> Result<(), Declined> {
    let ranked = grid(count);
    let result = after(ranks, before, records);
    for numbering in ranks.numberings(count).iter() {
        let by = Move::new(&ranked, &numbering.rounds);
        let before = ranks.moved(Value::history(before), by);
        let records = ranks.moved_effect(records, by);
        if after(ranks, before, &records) != ranks.moved(Value::history(result), by) {
            let what = "is recorded differently if its rounds have other numbers";
            return Err(ranks.blame(Value::envelope(records[0].envelope), what));
        }
    }
    Ok(())
}

/// Checks that a step of a later round commutes with one of an earlier round, in every order of
/// their rounds and the history's. `recording` explains why only reached histories count.
///
/// Each test begins without facts, which no record reads. It compares the facts that the two steps
/// add, because those may depend on the rest of the history. Returns early at a limit.
pub fn effects_commute(
    ranks: &mut Ranks,
    histories: &[Id],
    effects: &[RankedEffect],
    monitor: &Monitor<'_>,
) -> Result<(), Declined> {
    let mut histories = histories.to_vec();
    histories.retain(|history| ranks.without_facts(*history) == *history);
    let mut swaps = Swaps {
        ranks,
        reached: histories.iter().copied().collect(),
        effects,
        monitor,
    };
    for (history, late) in iproduct!(histories, effects) {
        if monitor.limit(0, 0).is_some() {
            break;
        }
        let count = swaps.ranks.rounds(Value::history(history)).len();
        for order in until_limit(&swaps.ranks.orders(count, late.count), monitor) {
            swaps.with_each_earlier_step(history, late, order)?;
        }
    }
    Ok(())
}

struct Swaps<'a> {
    ranks: &'a mut Ranks,
    /// The ranked histories, without their facts.
    reached: HashSet<Id>,
    effects: &'a [RankedEffect],
    monitor: &'a Monitor<'a>,
}

impl Swaps<'_> {
    fn is_reached(&mut self, history: Id) -> bool {
        let rest = self.ranks.without_facts(history);
        self.reached
            .contains(&self.ranks.ranked(Value::history(rest)))
    }

    fn after(&mut self, history: Id, records: &[Record]) -> Id {
        history_after(self.ranks.cache(), history, records)
    }

    /// `order` ranks the rounds of `history` together with those of `late`.
    fn with_each_earlier_step(
        &mut self,
        history: Id,
        late: &RankedEffect,
        order: &Order,
    ) -> Result<(), Declined> {
        // In a sorted run, the history before a step mentions no later round.
        if highest(&order.one) > late.round(&order.other) {
            return Ok(());
        }
        let history = self.ranks.placed(Value::history(history), &order.one);
        let records = late.placed(self.ranks, &order.other);
        let after_late = self.after(history, &records);
        if !self.is_reached(after_late) {
            return Ok(());
        }
        let ranked = grid(order.count);
        for early in self.effects {
            // Sorting never swaps the steps of one actor.
            let model = &self.ranks.cache().model;
            if actor_of(model, &early.records) == actor_of(model, &late.records) {
                continue;
            }
            for joint in until_limit(&self.ranks.orders(order.count, early.count), self.monitor) {
                let by = Move::new(&ranked, &joint.one);
                if early.round(&joint.other) < by.of(late.round(&order.other)) {
                    let history = self.ranks.moved(Value::history(history), by);
                    let early = early.placed(self.ranks, &joint.other);
                    let late = self.ranks.moved_effect(&records, by);
                    self.swap(history, &early, &late)?;
                }
            }
        }
        Ok(())
    }

    fn swap(&mut self, history: Id, early: &[Record], late: &[Record]) -> Result<(), Declined> {
        let after_early = self.after(history, early);
        if !self.is_reached(after_early) {
            return Ok(());
        }
        let sorted = self.after(after_early, late);
        if !self.is_reached(sorted) {
            return Ok(());
        }
        let after_late = self.after(history, late);
        if self.after(after_late, early) != sorted {
            let later = self
                .ranks
                .cache()
                .model
                .show(Part::Envelope, late[0].envelope);
            let what =
                format!("and “{later}” of a later round give another history in the other order");
            return Err(self.ranks.blame(Value::envelope(early[0].envelope), &what));
        }
        Ok(())
    }
}
