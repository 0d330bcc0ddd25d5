//! Looks for a real run that confirms a result of the round-by-round search.
//!
//! That search over-approximates, so an example or counterexample that it finds may be spurious.
//! This module searches the rounds again, and computes each state's distance from the suspected
//! example or counterexample. Those distances then guide the ordinary, exact search.

use std::collections::VecDeque;

use foldhash::{HashMap, HashSet};
use itertools::Itertools;

use super::context::Context;
use super::keys::{Keys, map_tuple};
use super::round_search::RoundSearch;
use super::steps::RoundSteps;
use super::worker::Worker;
use crate::search::actors::Declined;
use crate::search::actors::before_stabilisation::moves::{Space, Step, StepId};
use crate::search::actors::before_stabilisation::prefix::Prefix;
use crate::search::actors::before_stabilisation::subsumption::TupleId;
use crate::search::actors::ids::network::HISTORY;
use crate::search::actors::ids::sets::SET;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, Part, Tuple, at, locals};
use crate::search::actors::model::scopes::Round;
use crate::search::actors::verdicts::findings::Script;
use crate::search::component_search::Mask;
use crate::search::monitor::Monitor;

/// `Guide::follow` gives up after expanding `CHUNKS_MAX * CHUNK` states. An exact search then
/// decides the suspect, so this affects only speed.
const CHUNKS_MAX: usize = 1 << 10;
const CHUNK: usize = 16;

pub enum Target<'a> {
    /// The target is to end the current round (term or ballot) so that the next round can start
    /// from this state.
    Start(&'a [Id]),
    Property(usize),
}

/// A state's distance from the target, and the next step towards it.
struct NextHop {
    distance: u16,
    step: Option<Step>,
    /// Whether the step delivers a message from another round.
    is_cross_round: bool,
}

/// A state of a round's search, and the step that it takes towards the target, if it needs one.
#[derive(Clone, Copy)]
struct Source {
    state: TupleId,
    step: Option<StepId>,
}

/// A part of a round's state graph, with its edges reversed.
#[derive(Default)]
struct Reversed {
    /// The edges that lead to each state.
    sources: Vec<Vec<Source>>,
    at_target: Vec<Source>,
}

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
    let images = cache.tuple_images(&tuple).into_iter().map(|image| {
        map_tuple(&image, |part, id| match part {
            Part::Local if keys.round(cache, id) >= round => id,
            _ => SET | keys.key(cache, part, id),
        })
    });
    images.min().expect("the identity is a permutation")
}

/// Searches a round until a while after it has reached `target`. Returns `None` at a limit.
fn search_for(
    steps: &mut RoundSteps<'_>,
    round: &mut RoundSearch,
    target: &Target<'_>,
    monitor: &Monitor<'_>,
) -> Result<Option<Reversed>, Declined> {
    let Worker { cache, keys, .. } = &mut *steps.worker;
    let mut wanted_keys = HashSet::default();
    let mut property: Mask = 0;
    match *target {
        Target::Start(next) => {
            for image in cache.tuple_images(next) {
                wanted_keys.insert(keys.of_tuple(cache, &image));
            }
        }
        Target::Property(index) => property = 1 << index,
    }
    let pooled = steps.cross_round_messages;
    let mut graph = Reversed::default();
    let mut evaluated = 0;
    let mut expansions_max = usize::MAX;
    while round.search.expanded < expansions_max && round.expand(steps, pooled)? {
        if monitor.is_cancelled()
            || round.search.expanded.is_multiple_of(CHUNK) && monitor.limit(0, 0).is_some()
        {
            return Ok(None);
        }
        for &(step, to) in &round.edges {
            let source = Source {
                state: round.parent.id,
                step: Some(step),
            };
            at(&mut graph.sources, to).push(source);
            if steps.step(step).outcome.violated & property != 0 {
                graph.at_target.push(source);
            }
        }
        let Worker { cache, keys, .. } = &mut *steps.worker;
        let count = round.search.tuples.len() as TupleId;
        for state in evaluated..count {
            let tuple = round.search.tuples.get(state);
            if cache.witnessed_by_members(tuple) & property != 0
                || wanted_keys.contains(&keys.of_tuple(cache, tuple))
            {
                graph.at_target.push(Source { state, step: None });
            }
        }
        evaluated = count;
        // The first path to the target may be spurious, so look for a few more.
        if !graph.at_target.is_empty() {
            expansions_max = expansions_max.min(2 * round.search.expanded + CHUNK);
        }
    }
    Ok(Some(graph))
}

/// Says what the exact search lacked in `nearest`, the closest that it came to the target.
fn explain(cache: &Cache, keys: &mut Keys, nearest: &[Id], hop: Option<&NextHop>) -> String {
    if let Some(hop) = hop
        && let Some(step) = &hop.step
    {
        let event = cache.model.describe(step.event);
        if hop.is_cross_round {
            return format!("It needs this message from another round: {event}.");
        }
        let key = keys.describe(cache, Part::Local, step.from);
        return format!("It needs {event} in another state that has the key {key}.");
    }
    let describe = |local: &Id| keys.describe(cache, Part::Local, *local);
    let own = locals(nearest).iter().map(describe).join(", ");
    let history = keys.describe(cache, Part::History, nearest[HISTORY]);
    format!(
        "It needs other states that have the keys {own}, or another history with the key {history}."
    )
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
        let Some(mut graph) = search_for(steps, &mut own, target, monitor)? else {
            return Ok(());
        };
        let mut queue = VecDeque::from_iter(graph.at_target.iter().map(|it| (*it, self.farthest)));
        let mut hops = HashMap::default();
        let mut seen = HashSet::default();
        while let Some((Source { state, step }, distance)) = queue.pop_front() {
            if !seen.insert(state) {
                continue;
            }
            let hop = NextHop {
                distance,
                step: step.map(|id| steps.step(id).clone()),
                is_cross_round: step.is_some_and(|id| steps.is_cross_round(id)),
            };
            let Worker { cache, keys, .. } = &mut *steps.worker;
            let key = signature(cache, keys, steps.round, own.search.tuples.get(state));
            hops.entry(key).or_insert(hop);
            self.farthest = distance.saturating_add(1);
            for source in at(&mut graph.sources, state) {
                queue.push_back((*source, self.farthest));
            }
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
        Context { plan, monitor, .. }: Context<'_>,
        property: usize,
    ) -> Result<Result<Script, String>, Declined> {
        let Worker { cache, keys, .. } = worker;
        let mut nearest = Tuple::from(cache.model.initial().0);
        let mut best: Option<&NextHop> = None;
        let mut distance = |cache: &mut Cache, tuple: &[Id]| {
            for (round, hops) in &self.rounds {
                let Some(hop) = hops.get(&signature(cache, keys, *round, tuple)) else {
                    continue;
                };
                if best.is_none_or(|best| hop.distance < best.distance) {
                    best = Some(hop);
                    nearest = tuple.into();
                }
                return hop.distance;
            }
            u16::MAX
        };
        let mut prefix = Prefix::new(cache.fork(Mask::MAX), plan, Some(&mut distance))?;
        for _ in (0..CHUNKS_MAX).take_while(|_| monitor.limit(0, 0).is_none()) {
            prefix.expand(CHUNK, monitor)?;
            if let Some(script) = prefix.witness(property, monitor.settings) {
                return Ok(Ok(script));
            }
            if prefix.is_complete() {
                break;
            }
        }
        cache.update();
        Ok(Err(explain(cache, keys, &nearest, best)))
    }
}
