//! Decides liveness properties on the state graph that a search has recorded.

use std::collections::HashMap;
use std::panic::resume_unwind;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use itertools::Itertools;

use super::{Explored, LivenessKind, Search};
use crate::properties::{End, Memory};
use crate::search::liveness::{Finding, Kind, Lasso, LivenessProperty, Space};
use crate::search::segmented::BitSet;
use crate::search::short::Short;
use crate::search::stepper::Plane;
use crate::search::visited::Number;

/// After Ctrl-C, liveness is skipped if there are more states than this, so that the exit is quick.
/// The verdict is then undecided, and names the interrupt.
const INTERRUPTED_STATES_MAX: usize = 50_000;

/// The raw results of a search. They refer to states by index, and contain no model types.
pub(super) struct Searched {
    pub explored: Explored,
    pub end: End,
    /// The result for each property, by index. Only liveness properties have `Some`.
    pub decisions: Vec<Option<Decision>>,
    pub memory: Memory,
}

/// The result for a liveness property. A property may consist of several "P leads to Q" conditions,
/// such as one per process, and this result covers all of them.
pub(super) struct Decision {
    /// The shortest counterexample.
    pub lasso: Option<Lasso>,
    /// Whether unexplored states could violate the property.
    pub is_open: bool,
    /// The shortest path that hits a model bound (such as a maximum term) with the goal unmet.
    pub to_bound: Option<Vec<Number>>,
    /// Whether the property holds vacuously.
    pub is_vacuous: bool,
}

/// `(property index, case index)`. A leads-to property may consist of several separately checked
/// cases, such as one per process.
type Case = (usize, usize);

impl Decision {
    /// A property may be checked in several parts, such as one per process. This function combines
    /// the parts' results. A `None` in `findings` is a part that was not checked.
    fn of(findings: impl Iterator<Item = Option<Finding>>) -> Self {
        let mut decision = Self {
            lasso: None,
            is_open: false,
            to_bound: None,
            is_vacuous: true,
        };
        for finding in findings {
            decision.take(finding.unwrap_or(Finding::Bound(None)));
        }
        decision
    }

    fn take(&mut self, finding: Finding) {
        self.is_vacuous &= matches!(finding, Finding::Vacuous);
        match finding {
            Finding::Holds | Finding::Vacuous => {}
            Finding::Bound(way) => {
                self.is_open = true;
                self.to_bound = self
                    .to_bound
                    .take()
                    .into_iter()
                    .chain(way)
                    .min_by_key(Vec::len);
            }
            Finding::Fails(lasso) => {
                let length = |lasso: &Lasso| lasso.stem.len() + lasso.cycle.len();
                let shortest = self.lasso.as_ref().map(length);
                if shortest.is_none_or(|shortest| length(&lasso) < shortest) {
                    self.lasso = Some(lasso);
                }
            }
        }
    }
}

impl Search<'_> {
    /// Decides the liveness properties and collects the results. Do not insert states into
    /// `self.visited` afterwards, because this function may compact it.
    pub(super) fn decide(&self, explored: Explored, end: End) -> Searched {
        let table = self.visited.bytes_peak();
        let (places, steps) = explored.graph.bytes();
        let planes: usize = explored.planes.iter().map(BitSet::bytes).sum();
        let kept = explored.parents.bytes() + places + planes;
        // If liveness will be checked, first compact the visited table to free memory.
        let is_skipped = end == End::Interrupted && explored.parents.len() > INTERRUPTED_STATES_MAX;
        let packed = match self.planes.is_empty() || is_skipped {
            true => table,
            false => self.visited.pack(),
        };
        let (mut findings, analysis_peak) = match is_skipped {
            true => Default::default(),
            false => self.decide_all(&explored, end),
        };
        let decisions = self.properties.iter().enumerate().map(|(index, property)| {
            let cases = (0..property.cases).map(|case| findings.remove(&(index, case)));
            property.liveness.map(|_| Decision::of(cases))
        });
        Searched {
            explored,
            end,
            decisions: decisions.collect(),
            memory: Memory {
                states: kept + table.max(packed + analysis_peak),
                steps,
            },
        }
    }

    /// Decides all liveness properties in parallel. Also returns the peak memory use in bytes.
    fn decide_all(&self, explored: &Explored, end: End) -> (HashMap<Case, Finding>, usize) {
        let classes = self.classes.settled(&self.strengths);
        let space = Space {
            graph: &explored.graph,
            levels: &explored.levels,
            parents: &explored.parents,
            classes: &classes,
            has_boundary: matches!(end, End::Boundary(_)) || self.cut.load(Ordering::Relaxed) > 0,
            ends_at_boundary: self.settings.ends_at_boundary,
        };
        let properties = self.properties.iter().enumerate();
        let properties = properties.filter(|(_, property)| property.liveness.is_some());
        let cases =
            properties.flat_map(|(index, property)| (0..property.cases).map(move |at| (index, at)));
        let cases: Vec<Case> = cases.collect();
        let next = AtomicUsize::new(0);
        let work = || {
            let mut found = Vec::new();
            while let Some(&case) = cases.get(next.fetch_add(1, Ordering::Relaxed)) {
                let decided = self
                    .property(case, explored)
                    .map(|property| space.decide(&property));
                found.extend(decided.map(|decided| (case, decided)));
            }
            found
        };
        let threads = self.settings.threads.max(1).min(cases.len());
        let found: Vec<(Case, (Finding, usize))> = thread::scope(|scope| {
            let workers = (0..threads).map(|_| scope.spawn(work)).collect_vec();
            let workers = workers.into_iter();
            let found = workers
                .flat_map(|worker| worker.join().unwrap_or_else(|panic| resume_unwind(panic)));
            found.collect()
        });
        let bytes = found.iter().map(|(_, (_, bytes))| *bytes);
        let bytes = bytes.sorted_short().rev().take(threads).sum();
        let found = found.into_iter();
        (
            found.map(|(case, (finding, _))| (case, finding)).collect(),
            bytes,
        )
    }

    /// Collects the sets of states that satisfy a liveness property's predicates. Returns `None` if
    /// the search did not record those sets, because it was asked to decide a different property
    /// (see the option `stop_at`).
    fn property<'b>(
        &self,
        (index, case): Case,
        explored: &'b Explored,
    ) -> Option<LivenessProperty<'b>> {
        let plane = |wanted: Plane| {
            let at = self.planes.iter().position(|&plane| plane == wanted);
            at.map(|at| &explored.planes[at])
        };
        let goal = plane(Plane::Goal(index, case))?;
        let kind = match self.properties[index].liveness? {
            LivenessKind::Eventually => Kind::Eventually,
            LivenessKind::LeadsTo => Kind::LeadsTo(plane(Plane::Trigger(index, case))?),
            LivenessKind::InfinitelyOften => Kind::InfinitelyOften,
            LivenessKind::EventuallyAlways => Kind::EventuallyAlways,
            LivenessKind::StaysReachable => Kind::StaysReachable,
        };
        let bound = plane(Plane::Bound(index));
        Some(LivenessProperty { kind, goal, bound })
    }
}
