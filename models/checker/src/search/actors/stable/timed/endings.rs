//! Defines the reasons why a search ends early, and builds the run to report for each reason.

use super::exchanges::Unfinished;
use super::graph::{Edge, Walker};
use super::schedule::{self, Segment};
use crate::search::actors::verdicts::findings::TimedEvent;
use crate::search::synchronous::{Mask, Node};

/// If a run keeps reaching new states, a report shows only `SHOWN_SEGMENTS` timeouts. If it does so
/// by deliveries alone, the report shows only `SHOWN_STEPS` of those deliveries.
const SHOWN_SEGMENTS: usize = 12;
const SHOWN_STEPS: usize = 40;

/// Up to this limit, each new state adds only 1 to a path's size (`novelty`). The limits are for
/// `[liveness, safety]`. The safety limit is lower, because the model's history may keep growing.
const COUNTED_MAX: [usize; 2] = [2_000, 200];
/// Once `novelty` exceeds `COUNTED_MAX`, each new state adds its size plus this many bytes.
const OVERHEAD: usize = 256;
/// A path with a higher `novelty` is assumed to be infinite. Scales with the memory limit.
const NOVELTY_MAX: usize = 8 << 20;

/// The steps after stabilisation, and the index at which the cycle begins, if there is one.
pub type Steps = (Vec<TimedEvent>, Option<usize>);

/// Why the search ended early for a property.
#[derive(Clone)]
pub enum Ending {
    /// A run violates the liveness property or its deadline. Holds `None` if the checker could not
    /// assign consistent times to the run's steps.
    Violated(Option<Steps>),
    /// A run keeps reaching new states.
    Grows(Steps),
    /// A run delivers messages in an endless cycle, so no timer fires again.
    Cascade(Steps),
    /// A run violates the safety properties in the mask.
    Unsafe(Steps, Mask),
    /// The search found a run to report, but state-space reductions prevent rebuilding that run.
    Unshown,
    /// The run to report has too many timeouts to be rebuilt.
    TooLong,
    Limit,
}

impl Walker<'_, '_> {
    /// Rebuilds the first `count` edges of the run to `node`. Fails if the graph omits timers,
    /// because its paths are then not real runs.
    pub fn run_to(&mut self, node: Node, count: usize) -> Result<Vec<Segment>, Ending> {
        match self.graph.omits_timers {
            true => Err(Ending::Unshown),
            false => Ok(self.segments_to(node, count)),
        }
    }

    /// Appends the edges of a node.
    pub fn expand(&mut self, node: Node, edges: &mut Vec<Edge>) -> Result<(), Ending> {
        if self.must_stop() {
            return Err(Ending::Limit);
        }
        let (mut moves, cycle, shown, fired) = match self.edges(node, edges) {
            Ok(()) => return Ok(()),
            Err((Unfinished::Limit, _)) => return Err(Ending::Limit),
            Err((Unfinished::Endless(moves, cycle), fired)) => (moves, cycle, 0, fired),
            Err((Unfinished::Unsafe(moves, shown), fired)) => (moves, None, shown, fired),
        };
        let mut segments = self.run_to(node, usize::MAX)?;
        let before: usize = segments.iter().map(|it| it.moves.len()).sum();
        if cycle.is_none() && shown == 0 {
            moves.truncate(SHOWN_STEPS);
        }
        segments.push(Segment {
            fired,
            set: Vec::new(),
            restarts: false,
            moves,
        });
        let steps = (schedule::finite(&segments), cycle.map(|it| before + it));
        Err(match cycle {
            Some(_) => Ending::Cascade(steps),
            None if shown != 0 => Ending::Unsafe(steps, shown),
            None => Ending::Grows(steps),
        })
    }

    /// Adds the state at `node` to `novelty`, the estimated size of the new states on the current
    /// path. Fails if that size suggests an infinite state space. Callers skip a state if only its
    /// clock zone is new, because there are finitely many zones.
    pub fn grown(&mut self, novelty: usize, node: Node) -> Result<usize, Ending> {
        let all = &*self.context.configurations;
        if novelty > self.context.monitor.settings.scaled_by_memory(NOVELTY_MAX) {
            return Err(Ending::Grows((
                schedule::finite(&self.run_to(node, SHOWN_SEGMENTS)?),
                None,
            )));
        }
        Ok(match self.graph.parts(node) {
            Ok((own, ..)) if novelty > COUNTED_MAX[usize::from(all.safety.is_some())] => {
                novelty + OVERHEAD + all.cache.model.size(all.words(own))
            }
            _ => novelty + 1,
        })
    }
}
