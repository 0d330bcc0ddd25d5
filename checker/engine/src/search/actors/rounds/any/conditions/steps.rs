//! The conditions on initial values and on an actor's steps.

use crate::search::actors::Declined;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Input, Outcome, Record};
use crate::search::actors::model::scopes::Round;
use crate::search::actors::rounds::any::numberings::Numbering;
use crate::search::actors::rounds::any::orders::{Move, Rounds, grid, highest};
use crate::search::actors::rounds::any::ranks::{Ranks, Value};

/// A local state and an input, whose rounds are ranked together.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
pub struct RankedStep {
    pub from: Id,
    pub input: Input,
    /// The number of distinct rounds.
    pub count: usize,
}

/// The induction begins in round 0, where no value needs ranks.
pub fn begins_in_round_0(ranks: &mut Ranks, initial: Value) -> Result<(), Declined> {
    if !ranks.rounds(initial).is_empty() {
        return Err(ranks.blame(initial, "is initial, but mentions a round other than 0"));
    }
    Ok(())
}

/// Checks a step, even if it does nothing, is disabled, or leaves the round under search.
pub fn check_step(ranks: &mut Ranks, step: RankedStep) -> Result<(), Declined> {
    let outcome = ranks.cache().step(step.from, step.input);
    if let Some(outcome) = &outcome {
        state_mentions_no_future_round(ranks, outcome.local)?;
        step_lowers_no_round(ranks, step, outcome)?;
        step_creates_only_the_round_it_enters(ranks, step, outcome)?;
    }
    step_only_compares_rounds(ranks, step, outcome.as_deref())
}

fn highest_round(ranks: &mut Ranks, local: Id) -> Round {
    highest(&ranks.rounds(Value::local(local)))
}

fn results(outcome: &Outcome) -> impl Iterator<Item = Value> {
    let sent = outcome.sent.iter().map(|id| Value::envelope(*id));
    sent.chain([Value::local(outcome.local)])
}

/// A start ranks all of its rounds below the round under search.
fn state_mentions_no_future_round(ranks: &mut Ranks, local: Id) -> Result<(), Declined> {
    let round = ranks.worker.round(local);
    if round != highest_round(ranks, local) {
        let what = format!("is in round {round}, which is not its highest renumbered round");
        return Err(ranks.blame(Value::local(local), &what));
    }
    Ok(())
}

/// Sorting a run by rounds must keep the order of each actor's steps.
fn step_lowers_no_round(
    ranks: &mut Ranks,
    step: RankedStep,
    outcome: &Outcome,
) -> Result<(), Declined> {
    let round = ranks.worker.round(outcome.local);
    if round < highest_round(ranks, step.from) {
        let what = format!("can go back to round {round}");
        return Err(ranks.blame(Value::local(step.from), &what));
    }
    Ok(())
}

/// Any other new round would have no known place among the rounds of the start.
fn step_creates_only_the_round_it_enters(
    ranks: &mut Ranks,
    step: RankedStep,
    outcome: &Outcome,
) -> Result<(), Declined> {
    let mut allowed = grid(step.count);
    let entered = highest_round(ranks, outcome.local);
    if entered > highest(&allowed) {
        allowed.push(entered);
    }
    for value in results(outcome) {
        if ranks
            .rounds(value)
            .iter()
            .any(|round| !allowed.contains(round))
        {
            let what = "has a new round that its actor does not enter above all others";
            return Err(ranks.blame(value, what));
        }
    }
    Ok(())
}

/// A round that is not `pinned` has no known place among the rounds of the start either, so it must
/// end up in no state, message or record.
pub fn step_keeps_only_pinned_rounds(
    ranks: &mut Ranks,
    outcome: &Outcome,
    effect: &[Record],
    pinned: &[Round],
) -> Result<(), Declined> {
    let recorded = effect.iter().map(|record| Value::envelope(record.envelope));
    for value in results(outcome).chain(recorded) {
        if ranks
            .rounds(value)
            .iter()
            .any(|round| !pinned.contains(round))
        {
            return Err(ranks.blame(
                value,
                "keeps an earlier round that no key has, such as that of a stale message",
            ));
        }
    }
    Ok(())
}

/// Tests the assumption: renumbering a step's state and input only renumbers its outcome. The
/// outcome includes the verdicts of `bound` and of the step properties.
fn step_only_compares_rounds(
    ranks: &mut Ranks,
    step: RankedStep,
    outcome: Option<&Outcome>,
) -> Result<(), Declined> {
    let ranked = grid(step.count);
    for numbering in ranks.numberings(step.count).iter() {
        let numbers = within_jump_limit(ranks, step, numbering);
        let from = ranks.moved(Value::local(step.from), Move::new(&ranked, numbers));
        let input = ranks.moved_input(step.input, Move::new(&ranked, numbers));
        ranks.check()?;
        // No search takes this step again, so it bypasses the cache.
        let cache = ranks.cache();
        let repeated = cache.model.step(from, input);
        let repeated = repeated.map(|outcome| cache.evaluate_step(from, outcome));
        let is_postponed_alike = cache.is_postponed(step.input) == cache.is_postponed(input);
        if let (Some(own), Some(theirs)) = (outcome, &repeated) {
            created_round_keeps_its_residue(ranks, own, theirs, numbers)?;
        }
        let what = match (outcome, &repeated) {
            _ if !is_postponed_alike => "reacts",
            (None, None) => continue,
            (Some(own), Some(theirs)) if own.is_within_bound != theirs.is_within_bound => {
                "meets the bound"
            }
            (Some(own), Some(theirs)) if is_renumbered(ranks, own, theirs, numbers) => continue,
            _ => "reacts",
        };
        let model = &ranks.cache().model;
        let event = model.describe((model.actor(from), input));
        let what =
            format!("{what} differently to {event} if its rounds {numbers:?} become {ranked:?}");
        return Err(ranks.blame(Value::local(from), &what));
    }
    Ok(())
}

/// A rank has no residue, so that of a created round must not depend on the numbers before it.
fn created_round_keeps_its_residue(
    ranks: &mut Ranks,
    ranked: &Outcome,
    repeated: &Outcome,
    numbers: &[Round],
) -> Result<(), Declined> {
    let period = ranks.settings().period;
    let own = highest_round(ranks, ranked.local);
    let theirs = highest_round(ranks, repeated.local);
    let are_created = own > highest(&grid(numbers.len())) && theirs > highest(numbers);
    if are_created && own % period != theirs % period {
        let what = format!(
            "enters a round whose residue modulo the period {period} depends on the round before"
        );
        return Err(ranks.blame(Value::local(repeated.local), &what));
    }
    Ok(())
}

/// The verdict assumes that no message is more than `jump_max` rounds ahead of its receiver.
fn within_jump_limit<'a>(
    ranks: &mut Ranks,
    step: RankedStep,
    numbering: &'a Numbering,
) -> &'a [Round] {
    let own = highest_round(ranks, step.from);
    let own = Move::new(&grid(step.count), &numbering.rounds).of(own);
    if highest(&numbering.rounds) - own > ranks.settings().jump_max {
        &numbering.low_rounds
    } else {
        &numbering.rounds
    }
}

/// Whether `repeated` is the outcome `ranked` with the step's rounds at `numbers`. If the step
/// creates a round, both must create one.
fn is_renumbered(
    ranks: &mut Ranks,
    ranked: &Outcome,
    repeated: &Outcome,
    numbers: &[Round],
) -> bool {
    let mut old = grid(numbers.len());
    let mut new = Rounds::from(numbers);
    let entered = highest_round(ranks, ranked.local);
    if entered > highest(&old) {
        let theirs = highest_round(ranks, repeated.local);
        if theirs <= highest(&new) {
            return false;
        }
        old.push(entered);
        new.push(theirs);
    }
    ranks.moved_outcome(ranked, Move::new(&old, &new)) == *repeated
}
