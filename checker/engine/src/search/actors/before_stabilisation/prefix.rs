//! Searches the states that are reachable before the network stabilises, and records the first
//! example or counterexample of each property.
//!
//! In this module, a *tuple* is a state without its messages: the actors' states and the history.

use itertools::Itertools;

use super::bits;
use super::moves::{Move, Moves, Space, StepId};
use super::obligations::Obligations;
use super::steps::Steps;
use super::subsumption::{Parent, Subsumption, TupleId};
use crate::search::actors::Declined;
use crate::search::actors::before_stabilisation::subsumption::Number;
use crate::search::actors::erased::ActorsState;
use crate::search::actors::ids::network::HISTORY;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, at, locals};
use crate::search::actors::model::Mark;
use crate::search::actors::plan::Plan;
use crate::search::component_search::{Mask, each};
use crate::search::monitor::Monitor;

/// A search that merges evaluates the boundary for this many tuples, and then for one in
/// `BOUNDARY_EVERY`.
const BOUNDARY_EXACT: TupleId = 1024;
const BOUNDARY_EVERY: TupleId = 64;
/// The limits are also checked after this many new steps.
const STEPS_PER_CHECK: usize = 4096;

/// The end of an example or a counterexample. The first field is the id of a state. If a step from
/// that state violates the property, the second field is that step.
#[derive(Clone, Copy)]
pub struct Witness(pub Number, pub Option<StepId>);

/// An optional heuristic that estimates how far a state is from an example or counterexample. The
/// search expands the nearest states first.
type Distance<'a> = Option<&'a mut dyn FnMut(&mut Cache, &[Id]) -> u16>;

pub struct Prefix<'a> {
    distance: Distance<'a>,
    plan: &'a Plan,
    pub steps: Steps,
    pub search: Subsumption,
    pub obligations: Obligations,
    /// States that differ only in their messages share a `TupleId`. This maps each `TupleId` to the
    /// first such state found, or to `None` if `within_boundary` rejects that state.
    pub first_states: Vec<Option<Number>>,
    /// Marks the steps that the search has taken. The same step may change Stateright's `history`
    /// variable in one state but not in another, so each step has two marks:
    /// `[taken without changing the history, taken and changed the history]`.
    is_noted: Vec<[bool; 2]>,
    /// The number of distinct steps at which the limits are checked next.
    next_check: usize,
    /// Whether a limit has left some steps of a state untaken.
    is_cut_short: bool,
    /// The first witness found for each property.
    pub witnesses: [Option<Witness>; Mask::BITS as usize],
    pub witnessed: Mask,
    /// The largest number of messages in any expanded state.
    messages_max: u32,
}

impl<'a> Prefix<'a> {
    pub fn new(mut cache: Cache, plan: &'a Plan, distance: Distance<'a>) -> Result<Self, Declined> {
        let [tuple, envelopes] = <[&[Id]; 2]>::from(cache.model.initial()).map(<[Id]>::to_vec);
        let mut moves = Moves::new(locals(&tuple).len());
        moves.keeps_all = plan.has_ignore_network;
        let mut prefix = Self {
            plan,
            distance,
            search: Subsumption::new(&mut cache, moves, (&tuple, &envelopes)),
            steps: Steps::new(cache, plan.crashes_max > 0),
            obligations: Obligations::new(&plan.downs, plan.leads_to),
            first_states: Vec::new(),
            is_noted: Vec::new(),
            next_check: STEPS_PER_CHECK,
            is_cut_short: false,
            witnesses: [None; Mask::BITS as usize],
            witnessed: 0,
            messages_max: 0,
        };
        // Only a complete search can verify that it was sound to discard obsolete messages. A
        // search with a `distance` heuristic stops early, so it must keep those messages.
        prefix.steps.forgets_obsolete = prefix.distance.is_none();
        prefix.evaluate_tuple(0)?;
        prefix.search.keep(&mut prefix.steps)?;
        Ok(prefix)
    }

    pub fn is_complete(&self) -> bool {
        self.search.progress.frontier == 0 && !self.is_cut_short
    }

    /// Decodes every tuple that the search has reached, and its images under the symmetry.
    pub fn all_tuples(&mut self) -> Vec<ActorsState> {
        let (cache, mut all) = (&mut self.steps.cache, Vec::new());
        for id in 0..self.first_states.len() {
            let images = cache.tuple_images(self.search.tuples.get(id as TupleId));
            all.extend(images.iter().unique().map(|it| cache.model.decoded(it)));
        }
        all
    }

    /// Expands at most `count` states, and none once the search is cancelled.
    pub fn expand(&mut self, count: usize, monitor: &Monitor<'_>) -> Result<(), Declined> {
        let (mut parent, end) = (Parent::default(), self.search.expanded + count);
        while self.search.expanded < end
            && !monitor.is_cancelled()
            && self.search.next(&mut self.steps, &mut parent)
        {
            self.check_network(&parent.tuple, &parent.network)?;
            for step in &parent.moves {
                if self.meets_limit(monitor) {
                    self.is_cut_short = true;
                    return Ok(());
                }
                self.take(&parent, *step)?;
            }
        }
        Ok(())
    }

    /// A single state can have thousands of new steps, and a step can have thousands of images, so
    /// the limits also apply within a state.
    #[inline]
    fn meets_limit(&mut self, monitor: &Monitor<'_>) -> bool {
        if self.steps.all.len() < self.next_check {
            return monitor.is_cancelled();
        }
        self.next_check = self.steps.all.len() + STEPS_PER_CHECK;
        monitor.limit(0, 0).is_some()
    }

    #[inline]
    fn take(&mut self, parent: &Parent, step: Move) -> Result<(), Declined> {
        let Some(ages) = self.steps.ages_after(parent.ages, step.step) else {
            return Ok(());
        };
        self.search.ages = ages;
        let (tuple, is_new) = self.search.propose(&mut self.steps.cache, parent, step);
        if is_new {
            self.evaluate_tuple(tuple)?;
        }
        let taken = self.steps.step(step.step);
        if self.first_states[tuple as usize].is_none() {
            self.steps.note_removed(Mark::Outside, taken.event);
            return Ok(());
        }
        if self.obligations.may_drop(parent.id, tuple) {
            let model = &self.steps.cache.model;
            self.obligations
                .note_step(model, &parent.tuple, taken.event.1, &parent.after(step));
        }
        let records = step.history != parent.tuple[HISTORY];
        if !std::mem::replace(
            &mut at(&mut self.is_noted, step.step)[usize::from(records)],
            true,
        ) {
            let (event, violated) = (taken.event, taken.outcome.violated);
            match records || taken.outcome.changes_state {
                true => self.steps.cache.note(Mark::Changed, event),
                false => self.steps.cache.note(Mark::Taken, event),
            }
            self.note_witnesses(violated, Witness(parent.number, Some(step.step)));
        }
        self.search.keep(&mut self.steps)
    }

    fn note_witnesses(&mut self, witnessed: Mask, witness: Witness) {
        each(witnessed & !self.witnessed)
            .for_each(|property| self.witnesses[property] = Some(witness));
        self.witnessed |= witnessed;
    }

    fn evaluate_tuple(&mut self, id: TupleId) -> Result<(), Declined> {
        let (cache, tuple) = (&mut self.steps.cache, self.search.tuple.clone());
        // Rebuilding a state for the boundary is slow. A search that merges may reach too many
        // tuples anyway, so a sample is enough to notice that it leaves the boundary.
        let skips_boundary = self.search.merges
            && !self.plan.has_ignore_network
            && self.plan.properties.unscoped == 0
            && id >= BOUNDARY_EXACT
            && !id.is_multiple_of(BOUNDARY_EVERY);
        let (is_within, witnessed) = if skips_boundary {
            (true, 0)
        } else {
            cache.evaluate((&tuple, &[]), &[], !self.witnessed)
        };
        if let Some(distance) = &mut self.distance {
            self.search.set_distance(distance(cache, &tuple));
        }
        let number = self.search.causes.len() as Number;
        self.first_states.push(is_within.then_some(number));
        match (is_within, self.plan.has_ignore_network) {
            (true, _) => {
                let scoped = cache.witnessed_in_scopes(&[], &tuple);
                self.obligations.note_tuple(&cache.model, &tuple, id);
                self.note_witnesses(witnessed | scoped, Witness(number, None));
                Ok(())
            }
            (false, true) => self.check_network(&tuple, &self.search.network.clone()),
            // `within_boundary` was evaluated above with an empty network, and rejected the state.
            // It might accept the state with its real messages, so dropping the state would be
            // unsound.
            (false, false) => Err(Declined::new(
                "`within_boundary` may read the network: see `ModelCheck::ignore_network`",
            )),
        }
    }

    /// To save work, the search evaluates `within_boundary` as if no message were in flight. This
    /// function checks that the real messages, `network`, would not change the answer.
    ///
    /// If the user has called `ignore_network`, the search takes the same shortcut for the
    /// `ActorModel`'s properties, so this function checks them too. In that case, it also checks
    /// that crashing actors would not change any answer.
    fn check_network(&mut self, tuple: &[Id], network: &[u32]) -> Result<(), Declined> {
        if !self.plan.has_ignore_network && bits::count(network) <= self.messages_max {
            return Ok(());
        }
        let cache = &mut self.steps.cache;
        let envelopes = bits::members(network).map(|it| self.search.moves.envelopes[it as usize]);
        let envelopes = envelopes.collect_vec();
        if !self.plan.has_ignore_network {
            // `within_boundary` may limit the number of messages, so evaluate it whenever the
            // network is larger than ever before. A search that missed such a limit might never
            // end.
            self.messages_max = bits::count(network);
            let (is_within, _) = cache.model.evaluate((tuple, &envelopes), &[], 0);
            return is_within
                .then_some(())
                .ok_or_else(|| Declined::new("`within_boundary` reads the network"));
        }
        let mut evaluate = |envelopes: &[Id], down: &[usize]| {
            Some(cache.evaluate((tuple, envelopes), down, !self.witnessed)).filter(|it| it.0)
        };
        let (alone, actors) = (evaluate(&[], &[]), locals(tuple).len());
        if evaluate(&envelopes, &[]) != alone {
            return Err(Declined::new(
                "a property or the boundary reads the network, despite `ignore_network`",
            ));
        }
        let mut downs =
            (1..=self.plan.crashes_max.min(actors)).flat_map(|size| (0..actors).combinations(size));
        match downs.all(|down| evaluate(&[], &down) == alone) {
            true => Ok(()),
            false => Err(Declined::new(
                "a property or the boundary depends on which actors are down",
            )),
        }
    }
}
