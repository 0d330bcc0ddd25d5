//! Defines the reasons why a search ends early, and builds the run to report for each reason.

use super::exchanges::Unfinished;
use super::graph::{Edge, Walker};
use super::schedule::{self, Segment};
use crate::search::actors::after_stabilisation::configurations::SHOWN_STEPS;
use crate::search::actors::verdicts::findings::TimedEvent;
use crate::search::component_search::{Mask, Node};

/// If a run keeps reaching new states, the report shows at most this many of the run's timeouts.
/// This affects only how a run is shown.
const SHOWN_SEGMENTS: usize = 200;

/// The function `grown` detects an infinite state space by adding up the sizes of the states on a
/// path. It starts to measure sizes only once the path has more than this many states.  The first
/// value is for liveness searches, and the second is for safety searches. The second is lower,
/// because a safety search stores the model's history variable, which may keep growing. This only
/// delays the effect of [`NOVELTY_MAX`].
const COUNTED_MAX: [usize; 2] = [2_000, 200];
/// The estimated fixed cost of storing a state, in bytes.
const OVERHEAD: usize = 256;
/// The search assumes that the state space is infinite once the states that it has discovered along
/// a single path occupy more than this many bytes. A higher memory limit raises the threshold. The
/// verdict is then undecided, and says why.
const NOVELTY_MAX: usize = 8 << 20;

/// The steps of a run after stabilisation. If the run ends in a cycle, the second field is the
/// index of the cycle's first step.
pub type Steps = (Vec<TimedEvent>, Option<usize>);

/// Why the check of a property ended early.
#[derive(Clone)]
pub enum Ending {
    /// A run violates the liveness property or misses its deadline. The field is `None` if the
    /// checker could not assign consistent times to the run's steps.
    Violated(Option<Steps>),
    /// A run keeps reaching new states.
    Grows(Steps),
    /// A single exchange keeps reaching new states, so time stands still.
    Floods(Steps),
    /// A run delivers messages in an endless cycle. Timers fire only when the network is empty, so
    /// no timer fires again.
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
    /// Rebuilds the first `count` edges of the run to `node`.
    ///
    /// Fails if `omits_timers` is set. That flag enables state-space reductions, so a path in the
    /// graph may not be a run of the model.
    pub fn run_to(&mut self, node: Node, count: usize) -> Result<Vec<Segment>, Ending> {
        match self.graph.omits_timers {
            true => Err(Ending::NotReplayable),
            false => Ok(self.segments_to(node, count)),
        }
    }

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
            None => Ending::Floods(steps),
        })
    }

    /// Guesses whether the state space is infinite, and fails if so.
    ///
    /// `novelty` estimates the total size of the states that the search has discovered along the
    /// current path. Returns that estimate with `node` added.
    ///
    /// Callers skip a node that differs from a known node only in its clock zone. There are
    /// finitely many zones, so they cannot make the state space infinite.
    pub fn grown(&mut self, novelty: usize, node: Node) -> Result<usize, Ending> {
        let all = &*self.context.configurations;
        if novelty > self.context.monitor.settings.scaled_by_memory(NOVELTY_MAX) {
            return Err(Ending::Grows((
                schedule::finite(&self.run_to(node, SHOWN_SEGMENTS)?),
                None,
            )));
        }
        let is_safety = all.safety.is_some();
        let Ok((own, ..)) = self.graph.parts(node) else {
            return Ok(novelty + 1);
        };
        if novelty <= COUNTED_MAX[usize::from(is_safety)] {
            return Ok(novelty + 1);
        }
        let size_of = |configuration| all.cache.model.size(all.encoded(configuration));
        let size = size_of(own);
        // A history variable that grows makes each step dearer as well. A state that has outgrown
        // the first state several times therefore counts that many times.
        let weight = match is_safety {
            true => (size / (OVERHEAD + size_of(0))).max(1),
            false => 1,
        };
        Ok(novelty + OVERHEAD + size * weight)
    }
}
