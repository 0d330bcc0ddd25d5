//! Checks liveness, taking the durations of timers into account. The search covers the runs of a
//! `PartialSynchrony` model after the network has stabilised. Its states
//! omit Stateright's `history` variable. `docs/evidence/reductions.md` describes its limits.
//!
//! A liveness property has a *goal*, such as "a leader exists". Call a state *bad* if the property
//! is waiting for its goal in that state. There are three cases:
//!
//! * A bad state lies on a cycle. The property is violated.
//! * No bad state lies on a cycle, but a run can repeat a cycle and then reach a bad state. The
//!   worst-case time to the goal is unbounded.
//! * Otherwise, the longest path to a bad state gives the worst-case time to the goal.
//!
//! Symmetry reduction preserves cycles and worst-case times, because the search assumes no
//! fairness.
//!
//! | module | job |
//! | --- | --- |
//! | `exchanges`, `watch`, `memo` | explore the deliveries between two timeouts |
//! | `zones` | computes which timer can fire next, and how late |
//! | `graph` | combines deliveries and timeouts for one property |
//! | `reachability` | finds the graph nodes after which the goal stays true |
//! | `liveness` | finds violations and the worst-case time to the goal |
//! | `endings`, `schedule` | rebuild a run, and assign times to its steps |
//!
//! With the option `safety_after_stabilisation`, a separate search checks invariants. Its states do
//! include the `history` variable and each crashed actor's state. It evaluates the invariants in
//! every state, including those between timeouts.

use super::Context;
use super::configurations::{Configuration, Configurations};
use crate::search::actors::ids::table::Id;
use crate::search::actors::plan::{Goal, Kind};
use crate::search::actors::verdicts::findings::{
    Finding, GROWS, GROWS_IN_TIME, GROWS_SAFELY, GROWS_WITHOUT_DEADLINE, Method, Origin,
    Stabilised, Within,
};
use crate::search::component_search::{Mask, Node};

mod endings;
mod exchanges;
mod graph;
mod liveness;
mod memo;
mod reachability;
mod schedule;
mod watch;
mod zones;

use endings::{Ending, Steps};
use graph::{Graph, Shared, Walker};
use liveness::{NEVER, Results, UNBOUNDED};

const CASCADE: &str = "Time stands still in a run whose deliveries never end.";
const NO_WORST_RUN: &str =
    "The search of its worst run contradicts the search without free timers.";
const TOO_LONG: &str =
    "A path misses the deadline, but has too many timeouts to be confirmed. Raise --memory.";
const NO_TIMES: &str = "A path violates it, but no run with times was found for that path.";

/// A state in which the network becomes synchronous. The search starts from such states.
#[derive(Clone)]
pub struct Start {
    pub origin: Origin,
    pub configuration: Configuration,
    /// The envelopes in flight.
    pub network: Vec<Id>,
    /// The properties to check from this state.
    pub properties: Mask,
    /// The "P leads to Q" properties for which P has already occurred, but Q has not yet followed.
    pub open: Mask,
}

/// The search state for one property.
///
/// To stay small, `graph` normally omits some timers and merges symmetric states, so its paths are
/// not real runs. To report a run, the checker searches again from the same `Start` without these
/// reductions.
struct Property {
    graph: Graph,
    results: Results,
    /// The slowest run found so far: its time to reach the goal, in ticks, and its first state.
    worst: Option<(i64, Start)>,
    ending: Option<(Ending, Start)>,
}

pub struct Timed {
    shared: Shared,
    properties: Vec<Property>,
    /// The runs that violate safety properties. Each `Mask` holds the violated properties.
    violations: Vec<(Mask, Goal, Steps, Start)>,
    /// Whether a violation has ended the whole search.
    is_over: bool,
}

fn script(
    all: &Configurations,
    goal: &Goal,
    (steps, cycle): Steps,
    start: &Start,
) -> (Origin, Stabilised) {
    let stabilised = Stabilised {
        down: all.down(all.encoded(start.configuration)).to_vec(),
        client: goal.client.as_ref().map(|_| goal.property),
        steps,
        cycle,
    };
    (start.origin, stabilised)
}

fn from_start<T>(
    (graph, shared, context): (&mut Graph, &mut Shared, &mut Context<'_>),
    start: &Start,
    search: impl FnOnce(Walker<'_, '_>, Node) -> T,
) -> T {
    let is_open = start.open >> graph.goal.property & 1 == 1;
    let mut walker = Walker {
        graph,
        shared,
        context,
    };
    let node = walker.start(start.configuration, &start.network, is_open);
    search(walker, node)
}

impl Property {
    fn new(goal: Goal, omits_timers: bool) -> Self {
        Self {
            graph: Graph::new(goal, omits_timers),
            results: Results::default(),
            worst: None,
            ending: None,
        }
    }

    fn visit(&mut self, shared: &mut Shared, context: &mut Context<'_>, start: &Start) {
        let search =
            |walker: Walker<'_, '_>, node| liveness::visit(walker, &mut self.results, node);
        match from_start((&mut self.graph, shared, context), start, search) {
            // If two start states have the same worst-case time, keep the one that was discovered
            // first. The run that leads to it is often shorter.
            Ok((time, _))
                if time > NEVER
                    && self
                        .worst
                        .as_ref()
                        .is_none_or(|it| (time, it.1.origin) > (it.0, start.origin)) =>
            {
                self.worst = Some((time, start.clone()));
            }
            Ok(_) => {}
            Err(Ending::NotReplayable) => {
                *self = Self::new(self.graph.goal.clone(), false);
                self.visit(shared, context, start);
                self.ending
                    .get_or_insert((Ending::NotReplayable, start.clone()));
            }
            Err(ending) => self.ending = Some((ending, start.clone())),
        }
    }

    fn is_violated(&self) -> bool {
        matches!(self.ending, Some((Ending::Violated(Some(_)), _)))
    }
}

impl Timed {
    pub fn new(goals: Vec<Goal>) -> Self {
        Self {
            shared: Shared::default(),
            properties: goals
                .into_iter()
                .map(|it| Property::new(it, true))
                .collect(),
            violations: Vec::new(),
            is_over: false,
        }
    }

    /// Checks all runs from `start`, for each property whose search has not ended.
    pub fn visit(&mut self, context: &mut Context<'_>, start: &Start) {
        let mut places = 0..;
        while let Some(it) = places.next().and_then(|at| self.properties.get_mut(at)) {
            let is_covered = start.properties >> it.graph.goal.property & 1 == 1;
            if it.ending.is_some()
                || !is_covered
                || self.is_over
                || context.configurations.cache.model.is_refused()
            {
                continue;
            }
            it.visit(&mut self.shared, context, start);
            // Record each safety violation, and search again for the remaining safety properties.
            while let Some((Ending::Unsafe(steps, witnessed), _)) =
                it.ending.take_if(|it| matches!(it.0, Ending::Unsafe(..)))
            {
                self.violations
                    .push((witnessed, it.graph.goal.clone(), steps, start.clone()));
                (context.configurations.safety.iter_mut()).for_each(|it| it.open &= !witnessed);
                let ending = context.configurations.safety.map_or(0, |it| it.ending);
                if context.configurations.open() == 0 || witnessed & ending != 0 {
                    self.is_over = true;
                    return;
                }
                *it = Property::new(it.graph.goal.clone(), true);
                it.visit(&mut self.shared, context, start);
            }
            self.is_over = it.is_violated() && it.graph.goal.ends_search;
            // This property's search was also looking for livelock, in which actors exchange
            // messages forever without time passing. If the search stopped at an expected
            // violation, the check could pass with a livelock undiscovered. So search again without
            // the liveness condition (`never_due`).
            if it.is_violated() && !it.graph.goal.expected {
                let goal = it.graph.goal.never_due();
                self.properties.push(Property::new(goal, true));
            }
        }
    }

    fn endings(&self) -> impl Iterator<Item = (&Property, &(Ending, Start))> {
        (self.properties.iter()).filter_map(|it| Some((it, it.ending.as_ref()?)))
    }

    /// True if some search hit a resource limit or met an unsupported timer duration.
    pub fn has_reached_limit(&self) -> bool {
        self.endings().any(|(_, it)| matches!(it.0, Ending::Limit))
    }

    /// The run that violates the property with this index, if one was found.
    pub fn witness(&self, (index, method): (usize, Method)) -> Option<(&Goal, &Steps, &Start)> {
        if let Some((_, goal, steps, start)) =
            self.violations.iter().find(|it| it.0 >> index & 1 == 1)
        {
            return Some((goal, steps, start));
        }
        self.endings()
            .find_map(|(Property { graph, .. }, (ending, start))| {
                let (violated, steps) = match ending {
                    Ending::Violated(steps) => {
                        (Method::Liveness(graph.goal.property), steps.as_ref()?)
                    }
                    Ending::Cascade(steps) => (Method::DeliveriesEnd, steps),
                    _ => return None,
                };
                (violated == method).then_some((&graph.goal, steps, start))
            })
    }

    /// Returns the run that ends in a panic, if the search has found one.
    pub fn run_to_panic(&self, all: &Configurations) -> Option<(Origin, Stabilised)> {
        let mut violations = self.violations.iter();
        let (_, goal, steps, start) = violations.find(|it| it.0 & all.ending_panic != 0)?;
        Some(script(all, goal, steps.clone(), start))
    }

    /// Discards the violations and errors that were found from a start state that satisfies
    /// `is_it`. The search must not be resumed afterwards.
    pub fn forget(&mut self, is_it: impl Fn(Origin) -> bool) {
        self.violations.retain(|it| !is_it(it.3.origin));
        (self.properties.iter_mut()).for_each(|it| _ = it.ending.take_if(|it| is_it(it.1.origin)));
    }

    /// The longest time, in ticks, that any run took to reach the condition that the liveness
    /// property requires. Returns `None` if no run ever had to wait for that condition.
    ///
    /// Use the result only for comparisons, because it may be `NEVER` (`i64::MIN`) in place of 0.
    pub fn worst(&self, property: usize) -> Option<i64> {
        let own = self
            .properties
            .iter()
            .find(|it| it.graph.goal.property == property)?;
        let was_due = self.shared.exchanges.due >> property & 1 == 1;
        (own.worst.as_ref().map(|it| it.0)).or(was_due.then_some(NEVER))
    }

    /// Returns a property's result. `is_complete` says whether the search has covered every state
    /// in which the network can stabilise. If not, the result omits the worst-case time.
    pub fn finding(
        &mut self,
        context: &mut Context<'_>,
        property @ (_, method): (usize, Method),
        is_complete: bool,
    ) -> Finding<(Origin, Stabilised)> {
        if context.configurations.cache.model.is_refused() {
            return Finding::Absent(None);
        }
        if let Some((goal, steps, start)) = self.witness(property) {
            return Finding::Witness(script(context.configurations, goal, steps.clone(), start));
        }
        let is_own = |it: &&mut Property| match it.graph.goal.kind {
            Kind::DeliveriesEnd => !matches!(method, Method::Liveness(_)) && it.ending.is_some(),
            _ => method == Method::Liveness(it.graph.goal.property),
        };
        let Some(it) = self.properties.iter_mut().find(is_own) else {
            return Finding::Absent(None);
        };
        let within = match (&it.ending, &it.worst) {
            (Some((ending @ (Ending::Grows(steps) | Ending::Floods(steps)), start)), _) => {
                let goal = &it.graph.goal;
                let why = match (ending, method) {
                    (Ending::Floods(_), _) | (_, Method::DeliveriesEnd) => GROWS,
                    (_, Method::Liveness(_)) if goal.deadline.is_some() => GROWS_IN_TIME,
                    (_, Method::Liveness(_)) => GROWS_WITHOUT_DEADLINE,
                    _ => GROWS_SAFELY,
                };
                let run = script(context.configurations, goal, steps.clone(), start);
                return Finding::Open(why.to_owned(), Some(run));
            }
            (Some((Ending::Violated(_) | Ending::NotReplayable, _)), _) => {
                return Finding::Open(NO_TIMES.to_owned(), None);
            }
            (Some((Ending::Cascade(_), _)), _) => return Finding::Open(CASCADE.to_owned(), None),
            (Some((Ending::TooLong, _)), _) => return Finding::Open(TOO_LONG.to_owned(), None),
            _ if !is_complete => None,
            // No worst-case time was recorded. If the property ever had to wait for its condition
            // to become true (`was_due`), the wait took zero ticks. Otherwise there is no time to
            // report.
            (_, None) => {
                let was_due = self.shared.exchanges.due >> it.graph.goal.property & 1 == 1;
                was_due.then_some(Within::Ticks(Some(0), None))
            }
            (_, Some((UNBOUNDED, _))) => Some(Within::Ticks(None, None)),
            (_, Some((time, start))) => {
                let graph = &mut Graph::new(it.graph.goal.clone(), false);
                match from_start(
                    (graph, &mut self.shared, context),
                    start,
                    liveness::worst_run,
                ) {
                    Ok(steps) => {
                        let run = script(context.configurations, &graph.goal, steps, start);
                        Some(Within::Ticks(Some(*time as u64), Some(run)))
                    }
                    Err(Ending::Limit | Ending::TooLong) => {
                        Some(Within::Ticks(Some(*time as u64), None))
                    }
                    Err(_) => return Finding::Open(NO_WORST_RUN.to_owned(), None),
                }
            }
        };
        Finding::Absent(within)
    }
}
