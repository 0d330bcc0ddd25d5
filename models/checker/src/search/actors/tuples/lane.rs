//! One search of the runs after stabilisation. Lanes share no state, so each may have its own thread.

use std::ops::Range;

use super::code::Code;
use super::configurations::{Configuration, Configurations};
use super::findings::{Finding, GROWS, Method, Within};
use super::replay::{Origin, Stabilised};
use super::stable::{Stable, Stepping};
use super::timed::{Context, Start, Timed};
use crate::search::actors::table::Id;
use crate::search::monitor::Monitor;
use crate::search::subsumption::Number;
use crate::search::synchronous::{Mask, Stop, SynchronousSearch, Trace};

/// A run that never repeats a state is shown with so many steps after stabilisation.
const SHOWN_STEPS: usize = 40;

pub type Found = Finding<(Origin, Stabilised)>;

pub struct Lane<'a> {
    pub code: Box<dyn Code + 'a>,
    pub configurations: Configurations,
    /// The indexes of its sets of actors that stay down.
    pub downs: Range<usize>,
    pub timers: Timers,
}

pub enum Timers {
    Timed(Box<Timed>),
    InTurns(Box<Turns>),
}

/// The search in which timers take turns. An origin has the index of the actors that stay down.
pub struct Turns {
    stable: Stable,
    search: SynchronousSearch,
    /// By property: where its violation starts.
    origins: Vec<Option<Origin>>,
    cascade_origin: Option<Origin>,
    stopped: Option<(Stop, Trace, Origin)>,
}

impl Turns {
    /// For so many properties, of which these are *leads to*.
    pub fn new(count: usize, leads_to: Mask) -> Self {
        Self {
            stable: Stable::default(),
            search: SynchronousSearch::new(count, leads_to),
            origins: vec![None; count],
            cascade_origin: None,
            stopped: None,
        }
    }

    fn visit(
        &mut self,
        mut context: Context<'_, '_>,
        configuration: Configuration,
        origin: Origin,
    ) {
        if self.stopped.is_some() {
            return;
        }
        let start = self.stable.start(configuration);
        let visited = self
            .search
            .visit(start, &mut stepping(&mut self.stable, &mut context));
        self.stopped = visited.err().map(|(stop, trace)| (stop, trace, origin));
        let found = &self.search.found;
        for (index, finding) in found.properties.iter().enumerate() {
            if finding.violation.is_some() {
                self.origins[index].get_or_insert(origin);
            }
        }
        self.cascade_origin = (self.cascade_origin).or(found.cascade.as_ref().map(|_| origin));
    }

    fn finding(&mut self, mut context: Context<'_, '_>, method: Method, horizon: Number) -> Found {
        let found = &self.search.found;
        let (violation, wait) = match method {
            Method::Liveness(own) => {
                let finding = &found.properties[own];
                (
                    self.origins[own].zip(finding.violation.clone()),
                    finding.wait,
                )
            }
            _ => (self.cascade_origin.zip(found.cascade.clone()), None),
        };
        let finding = match (violation, self.stopped.clone()) {
            (Some(run), _) if run.0.0 <= horizon => Finding::Witness(run),
            (_, Some((Stop::Grows, trace, origin))) if origin.0 <= horizon => {
                Finding::Open(GROWS.to_owned(), Some((origin, trace)))
            }
            _ => Finding::Absent(wait.map(|it| Within::Timeouts(it.timeouts))),
        };
        let mut stepping = stepping(&mut self.stable, &mut context);
        finding.map(|(origin, trace)| {
            let steps = trace
                .states
                .windows(2)
                .take(trace.cycle.map_or(SHOWN_STEPS, |_| usize::MAX));
            let steps = steps.map(|step| {
                let mut found = None;
                stepping.successors(step[0], |event, to| {
                    found = found.or((to == step[1]).then_some(event))
                });
                (None, found.expect("the search has taken this step"))
            });
            let stabilised = Stabilised {
                steps: steps.collect(),
                down: stepping.configurations.downs[origin.1].actors.clone(),
                client: None,
                cycle: trace.cycle,
            };
            (origin, stabilised)
        })
    }
}

fn stepping<'a, 'b>(stable: &'a mut Stable, context: &'a mut Context<'_, 'b>) -> Stepping<'a, 'b> {
    Stepping {
        stable,
        configurations: context.configurations,
        code: context.code,
        monitor: context.monitor,
    }
}

impl Lane<'_> {
    pub fn checks_safety(&self) -> bool {
        self.configurations.safety.is_some()
    }

    fn split<'a, 'b>(&'a mut self, monitor: &'a Monitor<'b>) -> (&'a mut Timers, Context<'a, 'b>) {
        let context = Context {
            configurations: &mut self.configurations,
            code: &mut *self.code,
            monitor,
        };
        (&mut self.timers, context)
    }

    /// Judges the runs that stabilise in a tuple with an empty network.
    pub fn visit_tuple(&mut self, monitor: &Monitor<'_>, number: Number, tuple: &[Id]) {
        for down in self.downs.clone() {
            let start = Start {
                origin: (number, down),
                configuration: self.configurations.of(&mut *self.code, down, tuple),
                network: Vec::new(),
                properties: self.configurations.downs[down].properties,
                open: 0,
            };
            self.visit(monitor, &start);
        }
    }

    pub fn visit(&mut self, monitor: &Monitor<'_>, start: &Start) {
        match self.split(monitor) {
            (Timers::Timed(timed), mut context) => timed.visit(&mut context, start),
            (Timers::InTurns(turns), context) => {
                turns.visit(context, start.configuration, start.origin)
            }
        }
    }

    /// The start of the run that violates the property with this index, if one was found.
    pub fn witness(&self, index: usize, method: Method) -> Option<Origin> {
        match (&self.timers, method) {
            (Timers::Timed(timed), Method::States | Method::Steps) => timed
                .violations
                .iter()
                .find(|it| it.0 == index)
                .map(|it| it.1),
            _ if self.checks_safety() => None,
            (Timers::Timed(timed), _) => timed.witness_origin(method),
            (Timers::InTurns(turns), Method::Liveness(own)) => turns.origins[own],
            (Timers::InTurns(turns), Method::Cascades) => turns.cascade_origin,
            (Timers::InTurns(_), _) => None,
        }
    }

    pub fn has_reached_limit(&self) -> bool {
        match &self.timers {
            Timers::Timed(timed) => timed.has_reached_limit() && !self.code.is_refused(),
            Timers::InTurns(turns) => matches!(turns.stopped, Some((Stop::Limit, ..))),
        }
    }

    fn worst(&self, method: Method) -> Option<i64> {
        match (&self.timers, method) {
            (Timers::Timed(timed), Method::Liveness(own)) => timed.worst(own),
            (Timers::InTurns(turns), Method::Liveness(own)) => {
                (turns.search.found.properties[own].wait).map(|it| it.timeouts.into())
            }
            _ => None,
        }
    }
}

/// What the lanes together have found about the property with this index, from the starts up to
/// `horizon`. `is_complete` says that they have visited all starts.
pub fn finding(
    lanes: &mut [Lane<'_>],
    monitor: &Monitor<'_>,
    (index, method): (usize, Method),
    (is_complete, horizon): (bool, Number),
) -> Found {
    let is_safety = matches!(method, Method::States | Method::Steps);
    let mut own = Vec::from_iter(
        lanes
            .iter_mut()
            .filter(|it| it.checks_safety() == is_safety),
    );
    own.sort_by_key(|it| {
        let origin = it.witness(index, method).filter(|it| it.0 <= horizon);
        (
            origin.is_none(),
            origin,
            std::cmp::Reverse(it.worst(method).filter(|_| is_complete)),
        )
    });
    let mut first = None;
    for lane in own {
        let found = match lane.split(monitor) {
            (Timers::Timed(timed), mut context) => {
                match (timed.violations.iter()).find(|it| it.0 == index && it.1.0 <= horizon) {
                    Some((_, origin, run)) => Finding::Witness((*origin, run.clone())),
                    // Only the first lane has the worst case.
                    None => timed.finding(
                        &mut context,
                        method,
                        (is_complete && first.is_none(), horizon),
                    ),
                }
            }
            (Timers::InTurns(turns), context) => turns.finding(context, method, horizon),
        };
        if !matches!(found, Finding::Absent(_)) {
            return found;
        }
        first.get_or_insert(found);
    }
    first.unwrap_or(Finding::Absent(None))
}
