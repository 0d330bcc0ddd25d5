//! Defines the ways in which the search of a property ends early, and builds the run for each.

use super::exchanges::Unfinished;
use super::graph::{Edge, Walker};
use super::schedule::{self, Segment};
use crate::search::actors::verdicts::findings::TimedEvent;
use crate::search::synchronous::{Mask, Node};

/// Limits on how much of an endless, non-repeating run a report prints. `SHOWN_SEGMENTS` counts
/// timeouts with their deliveries. `SHOWN_STEPS` applies if the deliveries themselves never end.
const SHOWN_SEGMENTS: usize = 12;
const SHOWN_STEPS: usize = 40;

/// The search detects an infinite state space by a run's *novelty*, a score for the new
/// configurations on the run. Each one scores 1 until the novelty exceeds this limit, given as
/// `[liveness, safety]`. The safety limit is lower, because the history may keep growing.
const COUNTED_MAX: [usize; 2] = [2_000, 200];
/// Once a run's score exceeds `COUNTED_MAX`, a new configuration scores its size in bytes plus
/// this.
const OVERHEAD: usize = 256;
/// The search gives up on a run whose score exceeds this value, scaled by the memory limit.
const NOVELTY_MAX: usize = 8 << 20;

/// The steps after stabilisation, and the index at which the cycle begins, if there is one.
pub type Steps = (Vec<TimedEvent>, Option<usize>);

/// Why the search of a property has ended.
#[derive(Clone)]
pub enum Ending {
    /// A run misses the goal forever, or misses its deadline. `None` if no valid timing was found.
    Violated(Option<Steps>),
    /// A run keeps reaching new states.
    Grows(Steps),
    /// The deliveries of a run never end.
    Cascade(Steps),
    /// A run violates these properties of states or steps.
    Unsafe(Steps, Mask),
    /// One of the endings above occurred in a reduced graph, from which no run can be rebuilt.
    Unshown,
    /// The run to report has too many timeouts to be rebuilt.
    TooLong,
    Limit,
}

impl Walker<'_, '_> {
    /// Calls [`Self::segments_to`]. Fails if the graph is reduced, because its paths are not runs.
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

    /// Adds the newly discovered configuration of `node` to `novelty`, the run's score for new
    /// configurations. Fails if the score suggests an infinite state space. New zones do not count,
    /// because there are only finitely many.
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
