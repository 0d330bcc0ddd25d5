//! Looks for a real run that confirms a result of the round-by-round search.
//!
//! That search over-approximates, so an example or counterexample that it finds may be spurious.
//! This module searches the rounds again, and computes each state's distance from the suspected
//! example or counterexample. Those distances then guide the ordinary, exact search.

use std::collections::VecDeque;

use foldhash::HashMap;
use itertools::Itertools;

use super::keys::{Keys, map_tuple};
use super::round_search::RoundSearch;
use super::steps::RoundSteps;
use super::worker::Worker;
use crate::search::actors::Declined;
use crate::search::actors::asynchronous::moves::{Space, Step};
use crate::search::actors::asynchronous::prefix::Prefix;
use crate::search::actors::ids::network::HISTORY;
use crate::search::actors::ids::sets::SET;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, Part, Tuple, at, locals};
use crate::search::actors::model::scopes::Round;
use crate::search::actors::plan::Plan;
use crate::search::actors::verdicts::findings::Script;
use crate::search::monitor::Monitor;
use crate::search::synchronous::Mask;

/// `Guide::follow` gives up after expanding `CHUNKS_MAX * CHUNK` states.
const CHUNKS_MAX: usize = 1 << 10;
const CHUNK: usize = 16;

pub enum Target<'a> {
    /// The target is to end the current round (term or ballot) so that the next round can start
    /// from this state.
    Start(&'a [Id]),
    Property(usize),
}

/// `(distance, Some((step, is_cross_round)))`: a state's distance from the target, the next step
/// towards the target, and whether that step delivers a message from another round.
type NextHop = (u16, Option<(Step, bool)>);

/// The round-by-round search over-approximates, so an example or counterexample that it finds may
/// be spurious. A `Guide` steers an exact search towards that finding, the *target*, to confirm it.
///
/// `rounds` has one table per round, last round first. A table gives each state's distance from the
/// target.
#[derive(Default)]
pub struct Guide {
    rounds: Vec<(Round, HashMap<Tuple, NextHop>)>,
    farthest: u16,
}

/// Returns the hash-map key for the state `tuple` in `Guide`'s table for `round`.
///
/// The table is filled with approximate states, but is queried with exact ones. An exact state must
/// therefore get the same key as its approximation, even if the actors are permuted.
///
/// The key contains the full state of each actor that has reached `round`. For the other actors and
/// for the model's history variable, the key contains only the data that can affect later rounds.
fn signature(cache: &mut Cache, keys: &mut Keys, round: Round, tuple: &[Id]) -> Tuple {
    let tuple = map_tuple(tuple, |_, id| cache.first_member(id));
    let images = cache.group.all().map(|by| {
        map_tuple(&cache.tuple_image(&tuple, by), |part, id| match part {
            Part::Local if keys.round(cache, id) >= round => id,
            _ => SET | keys.key(cache, part, id),
        })
    });
    images.min().expect("the identity is a permutation")
}

impl Guide {
    /// Searches one round (term or ballot). For each state that can reach `target`, records the
    /// next step towards `target` and the remaining distance.
    ///
    /// The distance includes all later rounds, up to the final example or counterexample. The
    /// caller must therefore add the last round first and work backwards.
    pub fn add(
        &mut self,
        steps: &mut RoundSteps<'_>,
        mut own: RoundSearch,
        target: &Target<'_>,
        monitor: &Monitor<'_>,
    ) -> Result<(), Declined> {
        let Worker { cache, keys, .. } = &mut *steps.worker;
        let (wanted, property) = match *target {
            Target::Start(next) => {
                let images = cache
                    .group
                    .all()
                    .map(|by| cache.tuple_image(next, by))
                    .collect_vec();
                (
                    images
                        .iter()
                        .map(|it| keys.of_tuple(cache, it))
                        .unique()
                        .collect(),
                    0,
                )
            }
            Target::Property(index) => (Vec::new(), 1 << index),
        };
        let (mut sources, mut queue, mut evaluated) = (Vec::<Vec<_>>::new(), VecDeque::new(), 0);
        let (mut expansions_max, pooled) = (usize::MAX, steps.cross_round_messages);
        while own.search.expanded < expansions_max && own.expand(steps, pooled)? {
            if own.search.expanded.is_multiple_of(CHUNK) && monitor.limit(0, 0).is_some() {
                return Ok(());
            }
            for &(step, to) in &own.edges {
                at(&mut sources, to).push((own.parent.id, step));
                if steps.step(step).outcome.violated & property != 0 {
                    queue.push_back((own.parent.id, self.farthest, Some(step)));
                }
            }
            let (Worker { cache, keys, .. }, count) =
                (&mut *steps.worker, own.search.tuples.len() as u32);
            for id in std::mem::replace(&mut evaluated, count)..count {
                let tuple = own.search.tuples.get(id);
                if cache.witnessed_by_members(tuple) & property != 0
                    || wanted.contains(&keys.of_tuple(cache, tuple))
                {
                    queue.push_back((id, self.farthest, None));
                }
            }
            // Keep searching for a while after reaching the target, because the first path found
            // may be spurious.
            if !queue.is_empty() {
                expansions_max = expansions_max.min(2 * own.search.expanded + CHUNK);
            }
        }
        let (mut hops, mut is_seen) = (HashMap::default(), Vec::new());
        while let Some((id, distance, step)) = queue.pop_front() {
            if std::mem::replace(at(&mut is_seen, id), true) {
                continue;
            }
            let step = step.map(|it| (steps.step(it).clone(), steps.is_cross_round(it)));
            let Worker { cache, keys, .. } = &mut *steps.worker;
            hops.entry(signature(
                cache,
                keys,
                steps.round,
                own.search.tuples.get(id),
            ))
            .or_insert((distance, step));
            self.farthest = distance.saturating_add(1);
            queue.extend(
                at(&mut sources, id)
                    .iter()
                    .map(|it| (it.0, self.farthest, Some(it.1))),
            );
        }
        self.rounds.push((steps.round, hops));
        Ok(())
    }

    /// Runs an exact search for an example or counterexample of `property`. The search prefers
    /// the states that `add` found closest to that target. If the search finds nothing, the inner
    /// `Err` describes where it got stuck.
    pub fn follow(
        &self,
        worker: &mut Worker,
        (plan, monitor): (&Plan, &Monitor<'_>),
        property: usize,
    ) -> Result<Result<Script, String>, Declined> {
        let (Worker { cache, keys, .. }, mut nearest) = (worker, None::<(&NextHop, Tuple)>);
        let mut distance = |cache: &mut Cache, tuple: &[Id]| {
            let hop = self
                .rounds
                .iter()
                .find_map(|(round, hops)| hops.get(&signature(cache, keys, *round, tuple)));
            if let Some(hop) = hop.filter(|hop| nearest.as_ref().is_none_or(|it| hop.0 < it.0.0)) {
                nearest = Some((hop, tuple.into()));
            }
            hop.map_or(u16::MAX, |it| it.0)
        };
        let mut prefix = Prefix::new(cache.fork(Mask::MAX), plan, Some(&mut distance))?;
        for _ in (0..CHUNKS_MAX).take_while(|_| monitor.limit(0, 0).is_none()) {
            prefix.expand(CHUNK)?;
            if let Some(script) = prefix.witness(property) {
                return Ok(Ok(script));
            }
            if prefix.is_complete() {
                break;
            }
        }
        cache.update();
        Ok(Err(match nearest {
            Some(((_, Some((step, is_cross_round))), _)) => {
                let (event, key) = (
                    cache.model.describe(step.event),
                    keys.describe(cache, Part::Local, step.from),
                );
                match is_cross_round {
                    true => format!("It needs this message from another round: {event}."),
                    false => format!("It needs {event} in another state that has the key {key}."),
                }
            }
            _ => {
                let tuple = nearest.map_or_else(|| cache.model.initial().0.into(), |it| it.1);
                let own = locals(&tuple)
                    .iter()
                    .map(|it| keys.describe(cache, Part::Local, *it))
                    .join(", ");
                format!(
                    "It needs other states that have the keys {own}, or another history with the key {}.",
                    keys.describe(cache, Part::History, tuple[HISTORY])
                )
            }
        }))
    }
}
