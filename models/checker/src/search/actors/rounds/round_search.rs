//! Explores one round (a term, ballot or view) from a single state, skipping subsumed states.

use itertools::Itertools;

use super::keys::map_tuple;
use super::steps::RoundSteps;
use crate::search::actors::Declined;
use crate::search::actors::asynchronous::bits;
use crate::search::actors::asynchronous::moves::{Moves, Space, StepId};
use crate::search::actors::asynchronous::subsumption::{Parent, Subsumption, TupleId};
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{at, locals};
use crate::search::synchronous::Mask;

pub struct RoundSearch {
    pub search: Subsumption,
    /// The properties for which this search found a possibly spurious example or counterexample.
    pub suspected: Mask,
    /// The most recently expanded state. `edges` holds its outgoing transitions.
    pub parent: Parent,
    pub edges: Vec<(StepId, TupleId)>,
    /// For each step, whether one of its target states has been tested against the model's
    /// boundary.
    is_taken: Vec<bool>,
}

impl RoundSearch {
    pub fn new(steps: &mut RoundSteps<'_>, start: &[Id], merges: bool) -> Result<Self, Declined> {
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

    /// Expands the next state. Returns `false` if no state is left.
    pub fn expand(&mut self, steps: &mut RoundSteps<'_>) -> Result<bool, Declined> {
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
                    self.check_boundary(steps, id.is_power_of_two())?;
                }
            }
            self.edges.push((step.step, id));
            self.search.keep(steps)?;
        }
        Ok(true)
    }

    /// Fails if the most recently generated successor is outside the model's state-space boundary.
    ///
    /// Skipping such states would be unsound: this search reorders steps by round, and a reordered
    /// run may leave the boundary although the real run stays inside. Exploring them is sound, but
    /// may not terminate. So the caller tests some successors, and gives up if a test fails.
    fn check_boundary(
        &self,
        steps: &mut RoundSteps<'_>,
        has_network: bool,
    ) -> Result<(), Declined> {
        let (search, cache) = (&self.search, &mut steps.worker.cache);
        let tuple = map_tuple(&search.tuple, |_, id| cache.first_member(id));
        let slots = bits::members(&search.network);
        let envelopes = slots
            .map(|it| search.moves.envelopes[it as usize])
            .chain(steps.cross_round_messages.iter().flatten().copied())
            .take_while(|_| has_network)
            .collect_vec();
        match cache.model.evaluate((&tuple, &envelopes), &[], 0) {
            (true, _) => Ok(()),
            (false, _) => Err(Declined::new(
                "the boundary excludes a state: use `ModelCheck::bound` instead",
            )),
        }
    }
}
