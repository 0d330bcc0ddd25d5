//! Searches the part of each run that follows stabilisation. This is the second phase of a check.
//!
//! * **Claim:** to decide liveness, it suffices to search from each reachable state with its
//!   messages removed, once for each set of actors that may stay crashed.
//! * **Condition:** delivering the messages that are in flight at stabilisation must lead to one of
//!   those starting states. This holds if the network eventually becomes empty, and the model's
//!   bounds never disable a delivery or a random choice. Also, in "P leads to Q", the trigger P
//!   must stay true until Q is true.
//! * **Check:** `before_stabilisation::conditions` checks the deliveries, and `before_stabilisation::obligations`
//!   checks the triggers. `verdicts` replays each counterexample in the model.
//!
//! Up to four searches run on their own threads: one for liveness and one for safety, each with and
//! without crashed actors. The modules `timed` and `turns` decide when timers fire.

use std::cmp::Reverse;
use std::ops::Range;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use itertools::Itertools;

use super::ids::Cache;
use super::ids::table::Id;
use super::plan::{Plan, mask};
use super::verdicts::findings::{Finding, Method, Origin, Stabilised};
use crate::search::actors::before_stabilisation::subsumption::Number;
use crate::search::component_search::{Mask, Stop, each};
use crate::search::distinct::lock;
use crate::search::monitor::Monitor;
use crate::search::parallel::map_chunks;
use crate::search::short::Short;

mod configurations;
mod timed;
mod turns;

use configurations::{CHECK_EVERY, Configurations, Safety};
use timed::{Start, Timed};
use turns::Turns;

/// A check starts extra threads only after this time, because they do not speed up short checks.
/// This affects only speed.
const THREADS_AFTER: Duration = Duration::from_millis(50);

/// The shared inputs of a post-stabilisation search.
pub struct Context<'a> {
    configurations: &'a mut Configurations,
    monitor: &'a Monitor<'a>,
    /// Set once the result is no longer needed.
    is_abandoned: Option<&'a AtomicBool>,
}

impl Context<'_> {
    /// Whether to call [`Self::must_stop`] at the state with this number.
    #[inline]
    fn is_check_due(&self, number: u32) -> bool {
        number.is_multiple_of(CHECK_EVERY) || self.monitor.is_cancelled()
    }

    /// Reports progress, and checks the limits.
    fn must_stop(&self) -> bool {
        self.monitor.count(CHECK_EVERY as usize);
        self.is_abandoned.is_some_and(|it| it.load(Relaxed))
            || self.configurations.cache.model.is_refused()
            || self.monitor.limit(0, 0).is_some()
    }

    /// The longest cycle-free path to follow. A longer path suggests an infinite state space.
    fn depth_max(&self) -> usize {
        self.monitor.settings.scaled_by_memory(20_000)
    }
}

enum Timers {
    Timed(Box<Timed>),
    InTurns(Box<Turns>),
}

struct Search {
    configurations: Configurations,
    /// The sets of crashed actors that this search covers, as indexes into `Configurations::downs`.
    downs: Range<usize>,
    timers: Timers,
}

impl Search {
    fn decides(&self, method: Method) -> bool {
        self.configurations.safety.is_some() == matches!(method, Method::States | Method::Steps)
    }

    fn visit(&mut self, monitor: &Monitor<'_>, is_abandoned: Option<&AtomicBool>, start: &Start) {
        let mut context = Context {
            configurations: &mut self.configurations,
            monitor,
            is_abandoned,
        };
        match &mut self.timers {
            Timers::Timed(timed) => timed.visit(&mut context, start),
            Timers::InTurns(turns) => turns.visit(context, start.configuration, start.origin),
        }
    }

    /// If the search has found a run that violates property `index`, returns where in that run the
    /// network stabilises.
    fn witness(&self, (index, method): (usize, Method)) -> Option<Origin> {
        match &self.timers {
            _ if !self.decides(method) => None,
            Timers::Timed(timed) => timed.witness((index, method)).map(|it| it.2.origin),
            Timers::InTurns(turns) => turns.witness_origin(method),
        }
    }

    fn has_reached_limit(&self) -> bool {
        match &self.timers {
            Timers::Timed(timed) => {
                timed.has_reached_limit() && !self.configurations.cache.model.is_refused()
            }
            Timers::InTurns(turns) => matches!(turns.stopped, Some((Stop::Limit, ..))),
        }
    }

    fn run_to_panic(&self) -> Option<(Origin, Stabilised)> {
        match &self.timers {
            Timers::Timed(timed) => timed.run_to_panic(&self.configurations),
            Timers::InTurns(_) => None,
        }
    }

    fn witnessed(&self, plan: &Plan) -> Mask {
        let properties = plan.methods.iter().copied().enumerate();
        let witnessed = mask(properties.positions(|it| self.witness(it).is_some()));
        match self.run_to_panic() {
            Some(_) => witnessed | plan.properties.panic,
            None => witnessed,
        }
    }

    fn worst(&self, method: Method) -> Option<i64> {
        match (&self.timers, method) {
            (Timers::Timed(timed), Method::Liveness(own)) => timed.worst(own),
            (Timers::InTurns(turns), Method::Liveness(own)) => {
                (turns.search.found.properties[own].wait).map(|it| it.into())
            }
            _ => None,
        }
    }
}

/// The searches that explore runs after the network has stabilised. Liveness and safety have
/// separate searches, and the liveness searches come first.
pub struct Searches(Vec<Search>);

impl Searches {
    pub fn new(cache: &Cache, plan: &Plan) -> Self {
        let safety = Safety {
            open: plan.throughout,
            ending: plan.ending,
            sees_crashes: plan.has_ignore_network,
        };
        let mut searches = Vec::new();
        for (all, safety) in [(&plan.downs, None), (&plan.safety_downs, Some(safety))] {
            for downs in [0..1, 1..all.len()]
                .into_iter()
                .filter(|it| all[0].properties != 0 && !it.is_empty())
            {
                let goals = each(all[0].properties).map(|at| match safety {
                    None => plan.goals[at].clone(),
                    Some(_) => plan.goals[at].never_due(),
                });
                let mut configurations = Configurations::new(cache, all.clone(), safety);
                configurations.crashes_later = plan.crashes_later.then_some(plan.leads_to);
                configurations.ending_panic = plan.ending & plan.properties.panic;
                configurations.obsolete = plan.forgets_in_exchanges.then(Default::default);
                searches.push(Search {
                    configurations,
                    downs,
                    timers: match plan.goals.is_empty() {
                        false => Timers::Timed(Box::new(Timed::new(goals.collect()))),
                        true => Timers::InTurns(Box::new(Turns::new(
                            plan.properties.liveness.len(),
                            plan.leads_to,
                        ))),
                    },
                });
            }
        }
        Self(searches)
    }

    pub fn configurations(&self) -> usize {
        self.0.iter().map(|it| it.configurations.all.len()).sum()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Searches the runs after stabilisation. Each element of `tuples` is a state in which such
    /// runs start. The runs start with no message in flight.
    pub fn visit_tuples(&mut self, monitor: &Monitor<'_>, plan: &Plan, tuples: &[(Number, &[Id])]) {
        // A liveness search sets `has_livelock` when it finds a violation that ends the whole
        // check. The flag stops the safety searches, which might otherwise follow the same
        // non-terminating run forever.
        let has_livelock = AtomicBool::new(false);
        let visit = |search: &mut Search| {
            let is_abandoned = search.configurations.safety.and(Some(&has_livelock));
            search.configurations.cache.model.update();
            let starts = tuples.iter().cartesian_product(search.downs.clone());
            for ((number, tuple), down) in
                starts.take_while(|_| is_abandoned.is_none_or(|it| !it.load(Relaxed)))
            {
                let start = Start {
                    origin: (*number, down),
                    configuration: search.configurations.of(down, tuple),
                    network: Vec::new(),
                    properties: search.configurations.downs[down].properties,
                    open: 0,
                };
                search.visit(monitor, is_abandoned, &start);
                if monitor.is_cancelled() && search.has_reached_limit() {
                    break;
                }
            }
            has_livelock.fetch_or(
                is_abandoned.is_none() && search.witnessed(plan) & plan.ending != 0,
                Relaxed,
            );
        };
        let threads = if monitor.elapsed() < THREADS_AFTER {
            1
        } else {
            monitor.settings.threads
        };
        let searches = Vec::from_iter(self.0.iter_mut().map(Mutex::new));
        map_chunks(&mut vec![(); threads.max(1)], (&searches, 1), |(), own| {
            visit(&mut lock(&own[0]))
        });
        // If a livelock interrupted the safety searches, their progress depends on thread timing.
        // Discard what they found in this call, so that the report is deterministic.
        for search in self
            .0
            .iter_mut()
            .filter(|it| has_livelock.load(Relaxed) && it.decides(Method::States))
        {
            if let Timers::Timed(timed) = &mut search.timers {
                timed.forget(|origin| tuples.iter().any(|it| it.0 == origin.0));
            }
        }
    }

    /// Checks `properties` on the runs that stabilise in one given state. `tuple` holds the actors'
    /// states and the history, and `network` holds the messages in flight.
    ///
    /// `open` marks each property "P leads to Q" for which P has occurred and Q has not yet
    /// followed.
    pub fn visit_state(
        &mut self,
        monitor: &Monitor<'_>,
        (origin, down): (Origin, &[usize]),
        (tuple, network): (Vec<Id>, Vec<Id>),
        [properties, open]: [Mask; 2],
    ) {
        for search in &mut self.0 {
            let all = &mut search.configurations;
            if let Some(down) = search
                .downs
                .clone()
                .find(|it| all.downs[*it].actors == down)
            {
                all.cache.model.update();
                let (configuration, network) = (all.of(down, &tuple), network.clone());
                search.visit(
                    monitor,
                    None,
                    &Start {
                        origin,
                        configuration,
                        network,
                        properties,
                        open,
                    },
                );
            }
        }
    }

    /// The properties for which a violating run has been found.
    pub fn witnessed(&self, plan: &Plan) -> Mask {
        self.0.iter().fold(0, |all, it| all | it.witnessed(plan))
    }

    pub fn has_panicked(&self) -> bool {
        self.0.iter().any(|it| it.configurations.has_panicked)
    }

    /// The run that ends in a panic and that stabilises first, if there is one.
    pub fn run_to_panic(&self) -> Option<(Origin, Stabilised)> {
        let runs = self.0.iter().filter_map(Search::run_to_panic);
        runs.min_by_key(|(origin, _)| *origin)
    }

    pub fn check_obsolete(&mut self) -> Result<(), super::Declined> {
        for Configurations {
            obsolete, cache, ..
        } in self.0.iter_mut().map(|it| &mut it.configurations)
        {
            obsolete.iter_mut().try_for_each(|it| it.check(cache))?;
        }
        Ok(())
    }

    /// The properties "P leads to Q" for which P became false again before Q became true.
    pub fn dropped(&self) -> Mask {
        self.0
            .iter()
            .fold(0, |all, it| all | it.configurations.dropped)
    }

    pub fn has_reached_limit(&self) -> bool {
        self.0.iter().any(Search::has_reached_limit)
    }

    /// Combines the results of all searches for one property. `is_complete` is true if the searches
    /// have covered every state in which the system can stabilise.
    pub fn finding(
        &mut self,
        monitor: &Monitor<'_>,
        property @ (_, method): (usize, Method),
        is_complete: bool,
    ) -> Finding<(Origin, Stabilised)> {
        let own = self
            .0
            .iter_mut()
            .filter(|it| it.decides(method))
            .sorted_short_by(|it| {
                let origin = it.witness(property);
                (
                    origin.is_none(),
                    origin,
                    Reverse(it.worst(method).filter(|_| is_complete)),
                )
            });
        let mut first = None;
        for Search {
            configurations,
            timers,
            ..
        } in own
        {
            let mut context = Context {
                configurations,
                monitor,
                is_abandoned: None,
            };
            let found = match timers {
                // If a liveness property holds, the report shows the run that takes longest to
                // satisfy it. The sort above puts the search with that run first, so the other
                // searches need not build a run.
                Timers::Timed(timed) => {
                    timed.finding(&mut context, property, is_complete && first.is_none())
                }
                Timers::InTurns(turns) => turns.finding(context, method),
            };
            if !matches!(found, Finding::Absent(_)) {
                return found;
            }
            first.get_or_insert(found);
        }
        match is_complete {
            true => first.unwrap_or(Finding::Absent(None)),
            false => Finding::Unknown,
        }
    }
}
