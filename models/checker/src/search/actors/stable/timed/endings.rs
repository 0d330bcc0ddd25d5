//! Defines the reasons why a search ends early, and builds the run to report for each reason.

use super::exchanges::Unfinished;
use super::graph::{Edge, Walker};
use super::schedule::{self, Segment};
use crate::search::actors::stable::configurations::SHOWN_STEPS;
use crate::search::actors::verdicts::findings::TimedEvent;
use crate::search::synchronous::{Mask, Node};

/// A report truncates a run that keeps reaching new states after this many timeouts.
const SHOWN_SEGMENTS: usize = 12;

/// The test for an infinite state space starts once a path has this many new states, for liveness
/// and for safety. Safety's limit is lower, because the model's history may keep growing.
const COUNTED_MAX: [usize; 2] = [2_000, 200];
/// The estimated fixed cost of storing a state, in bytes.
const OVERHEAD: usize = 256;
/// A path is assumed to be infinite once its new states exceed this many bytes. A higher memory
/// limit raises the threshold.
const NOVELTY_MAX: usize = 8 << 20;

/// The steps that a run takes once the system is synchronous, and the start of its cycle, if any.
pub type Steps = (Vec<TimedEvent>, Option<usize>);

/// Why the check of a property ended early.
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
    NotReplayable,
    /// The run to report has too many timeouts to be rebuilt.
    TooLong,
    Limit,
}

impl Walker<'_, '_> {
    /// Rebuilds the first `count` edges of the run to `node`. Fails on a reduced graph, whose paths
    /// may not be real runs.
    pub fn run_to(&mut self, node: Node, count: usize) -> Result<Vec<Segment>, Ending> {
        match self.graph.omits_timers {
            true => Err(Ending::NotReplayable),
            false => Ok(self.segments_to(node, count)),
        }
    }

    /// Appends the outgoing edges of `node` to `edges`.
    pub fn expand(&mut self, node: Node, edges: &mut Vec<Edge>) -> Result<(), Ending> {
        if self.must_stop() {
            return Err(Ending::Limit);
        }
        let (mut moves, cycle, witnessed, fired) = match self.edges(node, edges) {
            Ok(()) => return Ok(()),
            Err((Unfinished::Limit, _)) => return Err(Ending::Limit),
            Err((Unfinished::Endless(moves, cycle), fired)) => (moves, cycle, 0, fired),
            Err((Unfinished::Unsafe(moves, witnessed), fired)) => (moves, None, witnessed, fired),
        };
        let mut segments = self.run_to(node, usize::MAX)?;
        let before: usize = segments.iter().map(|it| it.moves.len()).sum();
        if cycle.is_none() && witnessed == 0 {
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
            None if witnessed != 0 => Ending::Unsafe(steps, witnessed),
            None => Ending::Grows(steps),
        })
    }

    /// Detects an infinite state space. Adds the size of `node` to `novelty`, the total size of the
    /// new states on the current path, and fails if that is too large. A new clock zone alone does
    /// not count, because there are finitely many zones.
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
                novelty + OVERHEAD + all.cache.model.size(all.encoded(own))
            }
            _ => novelty + 1,
        })
    }
}
