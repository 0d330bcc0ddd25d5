//! Checks safety one *round* (term or ballot) at a time (Elrad and Francez, 1982).
//! `docs/evidence/reductions.md` has the proof. The user defines the *key* of a local state or a
//! history: the part that later rounds can observe.
//!
//! * **Claim:** the search over-approximates the reachable combinations of local states and
//!   histories. An example or a counterexample may therefore be spurious, so the search reports
//!   only those that a real run confirms.
//! * **Conditions:** no step lowers an actor's round (checked in `pool`). History updates from
//!   different rounds commute (checked in `recording`). Symmetry permutations preserve rounds and
//!   keys (checked in `keys`).
//!
//! A round begins in a *start state*: one key for each actor and one for the history. The module
//! `round_search` explores one round from there. Each combination of keys reached is a start state
//! of the next round. The module `pass` loops over the rounds, and `confirm` finds real runs. If
//! the model has no bound on its rounds, `any` replaces that loop.

mod any;
mod confirm;
mod keys;
mod pass;
mod pool;
mod recording;
mod round_search;
mod steps;
mod worker;

use super::Declined;
use super::ids::Cache;
use super::model::scopes::{Clause, RoundHints};
use super::phases::{Publish, Searched};
use super::plan::Plan;
use super::verdicts::findings::Finding;
use crate::properties::End;
use crate::search::Settings;
use crate::search::monitor::Monitor;
use crate::search::synchronous::Mask;
use keys::Keys;
use pass::{Pass, Results};
use worker::Worker;

const NO_SCOPE: &str = "Rounds check only conditions on the history, on single actors and on pairs: \
                        see `ModelCheck::invariant`.";

/// Searches one round (term or ballot) at a time. A first pass over all rounds over-approximates:
/// it merges states that differ only in their messages. If a property remains undecided, a second
/// pass runs without merging.
pub fn search(
    cache: &Cache,
    (plan, hints): (&Plan, &RoundHints),
    settings: &Settings<'_>,
    publish: Publish<'_>,
) -> Result<Searched, Declined> {
    let (keys, monitor) = (Keys::new(hints.clone()), Monitor::start(settings));
    let worker = |_| Worker {
        cache: cache.fork(Mask::MAX),
        keys: keys.clone(),
        restarts: plan.crashes_max > 0,
    };
    let mut workers = Vec::from_iter((0..=settings.options.threads.max(1)).map(worker));
    let (own, workers) = workers.split_first_mut().expect("there are at least two");
    let joint = plan
        .properties
        .clauses
        .iter()
        .filter(|it| matches!(it.1, Clause::Joint(..)));
    let unscoped = joint.fold(plan.properties.unscoped, |all, it| all | it.0);
    let mut results = Results::new(plan.methods.len());
    results.decide(unscoped, &Finding::Open(NO_SCOPE.to_owned(), None));
    let searched = if let Some(renumbering) = &hints.renumbering {
        any::search(
            (plan, &monitor, publish),
            (own, workers),
            results,
            renumbering,
        )?
    } else {
        let mut end = End::Exhausted;
        for merges in [true, false] {
            if end == End::Exhausted && results.open != 0 {
                end =
                    Pass::new((plan, &monitor, publish), own, &mut results, merges).run(workers)?;
            }
        }
        results.searched(end, &monitor)
    };
    cache.group.check()?;
    settings
        .options
        .progress
        .inspect(|report| report(&searched.progress));
    Ok(searched)
}
