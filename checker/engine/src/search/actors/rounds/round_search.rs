//! Explores one round (a term, ballot or view) from a single state. The search skips a state if
//! another state differs from it only by having more messages in flight.

use super::keys::map_tuple;
use crate::properties::{End, Progress};
use crate::search::actors::Declined;
use crate::search::actors::before_stabilisation::bits;
use crate::search::actors::before_stabilisation::moves::{Moves, Space, StepId};
use crate::search::actors::before_stabilisation::subsumption::{Parent, Subsumption, TupleId};
use crate::search::actors::ids::lists::Lists;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, at, locals};
use crate::search::component_search::Mask;
use crate::search::monitor::Monitor;

/// A search checks its limits on memory and states each time it has expanded this many states. This
/// affects only speed.
const CHECK_EVERY: usize = 1024;

/// A round is searched once per start state. At most this many searches form one parallel batch.
/// This affects only speed.
pub const BATCH: usize = 256;

/// The result of searching a round from one start state.
pub struct Visit {
    pub suspected: Mask,
    /// The states reached, as far as later rounds can tell them apart. `None` if the search stopped
    /// early.
    pub ends: Option<Lists>,
    pub limit: Option<End>,
    pub progress: Progress,
    pub tuples: usize,
}

pub struct RoundSearch {
    pub search: Subsumption,
    /// The properties for which this search found an example or a counterexample. The search also
    /// visits unreachable states, so a real run must still confirm each finding.
    pub suspected: Mask,
    /// The most recently expanded state. `edges` holds its outgoing transitions.
    pub parent: Parent,
    pub edges: Vec<(StepId, TupleId)>,
    /// `is_taken[step]` is true once `step` has led to a new state. `expand` tests only a sample of
    /// states against the model's state-space boundary. It uses this field to include each step's
    /// first new state in the sample.
    is_taken: Vec<bool>,
}

impl RoundSearch {
    pub fn new(steps: &mut dyn Space, start: &[Id], merges: bool) -> Result<Self, Declined> {
        let mut search =
            Subsumption::new(steps.cache(), Moves::new(locals(start).len()), (start, &[]));
        search.merges = merges;
        search.keep(steps)?;
        let suspected = steps.cache().witnessed_by_members(start);
        Ok(Self {
            search,
            suspected,
            parent: Parent::default(),
            edges: Vec::new(),
            is_taken: Vec::new(),
        })
    }

    /// Expands states until none is left, a property in `urgent` is suspected, or `may_continue` is
    /// false. Returns the limit that has stopped the search, if any.
    pub fn run(
        &mut self,
        steps: &mut dyn Space,
        pooled: &[Vec<Id>],
        urgent: Mask,
        monitor: &Monitor<'_>,
        may_continue: &dyn Fn() -> bool,
    ) -> Result<Option<End>, Declined> {
        while self.suspected & urgent == 0 && may_continue() {
            if let Some(end) = monitor.cancellation() {
                return Ok(Some(end));
            }
            if !self.expand(steps, pooled)? {
                break;
            }
            if self.search.expanded.is_multiple_of(CHECK_EVERY) {
                monitor.count(CHECK_EVERY);
                if let Some(limit) = monitor.limit(self.search.progress.unique, 0) {
                    return Ok(Some(limit));
                }
                if self.search.is_full() {
                    return Ok(Some(End::Memory));
                }
            }
        }
        Ok(None)
    }

    /// Sums up the search. If it is complete, `ends` computes its ends from all of its tuples.
    pub fn visit(&self, limit: Option<End>, ends: impl FnOnce(&Lists) -> Lists) -> Visit {
        let is_complete = self.search.progress.frontier == 0;
        Visit {
            suspected: self.suspected,
            ends: is_complete.then(|| ends(&self.search.tuples)),
            limit,
            progress: self.search.progress,
            tuples: self.search.tuples.len(),
        }
    }

    /// Expands the next state. Returns `false` if no state is left. `pooled` has the messages of
    /// other rounds.
    pub fn expand(&mut self, steps: &mut dyn Space, pooled: &[Vec<Id>]) -> Result<bool, Declined> {
        if !self.search.next(steps, &mut self.parent) {
            return Ok(false);
        }
        self.edges.clear();
        for step in &self.parent.moves {
            let (id, is_new) = self.search.propose(steps.cache(), &self.parent, *step);
            self.suspected |= steps.step(step.step).outcome.violated;
            if is_new {
                self.suspected |= steps.cache().witnessed_by_members(&self.search.tuple);
                if !std::mem::replace(at(&mut self.is_taken, step.step), true)
                    || id.is_power_of_two()
                {
                    self.boundary_excludes_nothing(steps.cache(), pooled, id.is_power_of_two())?;
                }
            }
            self.edges.push((step.step, id));
            self.search.keep(steps)?;
        }
        Ok(true)
    }

    /// Fails if the most recently generated successor is outside the model's state-space boundary.
    ///
    /// An ordinary search skips states outside the boundary. That would be unsound here, because
    /// this search reorders the steps of a run by round. The reordered run may cross the boundary
    /// even though the real run stays inside.
    ///
    /// Ignoring the boundary is sound, but the search might then never end. The caller therefore
    /// tests a sample of the successors, and abandons the search if one is outside the boundary.
    fn boundary_excludes_nothing(
        &self,
        cache: &mut Cache,
        pooled: &[Vec<Id>],
        has_network: bool,
    ) -> Result<(), Declined> {
        let search = &self.search;
        let tuple = map_tuple(&search.tuple, |_, id| cache.first_member(id));
        let mut envelopes = Vec::new();
        if has_network {
            let slots = bits::members(&search.network);
            envelopes.extend(slots.map(|slot| search.moves.envelopes[slot as usize]));
            envelopes.extend(pooled.iter().flatten());
        }
        let (is_within, _) = cache.model.evaluate((&tuple, &envelopes), &[], 0);
        if !is_within {
            return Err(Declined::new(
                "the boundary excludes a state: use `ModelCheck::bound` instead",
            ));
        }
        Ok(())
    }
}
