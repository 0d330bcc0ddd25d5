//! Checks safety one *round* (term or ballot) at a time (Elrad and Francez, 1982).
//! The user defines the *key* of a local state or a history: the part that later rounds can
//! observe. A step belongs to the round in which it leaves its actor. A *tuple* is a state without
//! its messages in flight.
//!
//! * A *start* has one key for each actor, and one for the history. Subsumption searches each start
//!   with the steps of one round. The keys that it reaches are the next round's starts.
//! * An actor that has not entered the round stands for **all** earlier local states with its key.
//!   The same holds for the history. Invariants are evaluated for all of them.
//! * A *pool* offers every message that any run has sent in another round. If the pool gives a
//!   finished round a new step, the search returns to that round.
//!
//! **Claim:** the search covers every reachable tuple. Take a run, and sort its steps stably by
//! round. Each actor keeps its order of steps, and hence its last state. By induction on the run's
//! length, the search can take each step of the sorted run. A message of the same round was sent
//! earlier in the sorted run too. Any other message was sent in a shorter run, so it is in the
//! pool. An actor enters a round from a state that is among the members of its key.
//!
//! | condition | check | function |
//! | --- | --- | --- |
//! | No step or restart lowers an actor's round. | Every local state found is tried with every input found. | `step_keeps_or_raises_the_round` |
//! | Sorting keeps the history. | Steps of different actors and rounds must commute, at every history from which the search has met each step and the sorted pair. | `sorting_keeps_the_history`, `corrects_guesses` |
//! | Permutations preserve rounds, keys and the order of records. | Every local state and every key is checked. A failure disables only symmetry. | `permutations_keep_rounds`, `permutations_keep_keys`, `permutations_keep_the_order_of_records` |
//! | The rounds are finite. | The search ignores the boundary, which only adds states. It gives up if a sample of states meets the boundary, or after 64 returns to one round. | `boundary_excludes_nothing`, `returns_are_finite` |
//!
//! Keys and the pool add states that no run reaches. An example or a counterexample may therefore
//! be spurious, so the search reports only those that a real run confirms.
//!
//! The module `round_search` explores one round from a start. The module `pass` loops over the
//! rounds, and `confirm` finds real runs. If the model has no bound on its rounds, `any` replaces
//! that loop.

mod any;
mod confirm;
mod context;
mod keys;
mod pass;
mod pool;
mod recording;
mod results;
mod round_search;
mod steps;
#[cfg(test)]
mod tests;
mod worker;

use stateright::Model;

use super::Declined;
use super::erased::RoundHints;
use super::ids::Cache;
use super::model::scopes::Clause;
use super::phases::{Publish, Searched};
use super::plan::Plan;
use super::verdicts::conclusions::{Facts, Reduced};
use super::verdicts::findings::Finding;
use crate::properties::{End, Exploration, Property};
use crate::search::Settings;
use crate::search::component_search::Mask;
use crate::search::monitor::Monitor;
use context::Context;
use keys::Keys;
use pass::Pass;
use results::Results;
use worker::{Worker, Workers};

const NO_SCOPE: &str = "Rounds check only conditions on the history, on single actors and on pairs: \
                        see `ModelCheck::invariant`.";

/// Searches one round (term or ballot) at a time.
pub fn search(
    cache: &Cache,
    plan: &Plan,
    hints: &RoundHints,
    settings: &Settings<'_>,
    publish: Publish<'_>,
) -> Result<Searched, Declined> {
    let monitor = &Monitor::start(settings);
    let context = Context {
        plan,
        monitor,
        publish,
    };
    let own = Worker {
        cache: cache.fork(Mask::MAX),
        keys: Keys::new(hints.clone()),
        restarts: plan.crashes_max > 0,
    };
    let mut workers = Workers::new(own, settings.threads.max(1));
    let mut results = Results::new(plan.methods.len());
    results.decide(
        reading_all_actors(plan),
        &Finding::Open(NO_SCOPE.to_owned(), None),
    );
    let searched = match &hints.renumbering {
        Some(renumbering) => any::search(context, &mut workers, results, renumbering)?,
        None => bounded(context, &mut workers, results)?,
    };
    cache.group.check()?;
    if let Some(report) = settings.progress {
        report(&searched.progress);
    }
    Ok(searched)
}

/// The properties that the search cannot evaluate on sets of local states.
fn reading_all_actors(plan: &Plan) -> Mask {
    let mut all = plan.properties.unscoped;
    for (property, clause) in &plan.properties.clauses {
        if let Clause::Joint(..) = clause {
            all |= property;
        }
    }
    all
}

/// The first pass over all rounds merges states that differ only in their messages. If a property
/// remains undecided, a second pass runs without merging.
fn bounded(
    context: Context<'_>,
    workers: &mut Workers,
    mut results: Results,
) -> Result<Searched, Declined> {
    let Workers { own, threads } = workers;
    let mut end = End::Exhausted;
    for merges in [true, false] {
        if end == End::Exhausted && results.open != 0 {
            end = Pass::new(context, own, &mut results, merges).run(threads)?;
        }
    }
    Ok(results.searched(end, context.monitor))
}

/// The result of a check for all rounds whose search does not apply, for the reason `why`.
pub fn without_search<M: Model>(properties: Vec<Property<M>>, why: &str) -> Reduced<M> {
    let mut facts = Facts {
        rounds: Some(format!("not searched, because {why}")),
        has_given_up: true,
        ..Facts::default()
    };
    for property in &properties {
        facts.refuse(property.name, any::undecided_for_all_rounds(why), false);
    }
    let exploration = Exploration::refused(&properties);
    Reduced { exploration, facts }
}
