//! Searches the runs after stabilisation from each tuple, and checks the conditions of that method.

use super::code::{Code, Input, locals};
use super::configurations::{Configuration, Configurations};
use super::prefix::{Observer, Prefix};
use super::replay::{Origin, Stabilised};
use super::stable::{Stable, Stepping};
use super::timed::{Context, Start, Timed};
use crate::search::actors::table::Id;
use crate::search::monitor::Monitor;
use crate::search::subsumption::Number;
use crate::search::synchronous::cascades::Cascades;
use crate::search::synchronous::{Mask, Stop, SynchronousSearch, Trace};

/// A run that never repeats a state is shown with so many steps after stabilisation.
const SHOWN_STEPS: usize = 40;

pub struct Starts<'a, 'b> {
    pub monitor: &'a Monitor<'b>,
    pub configurations: Configurations,
    /// If the timers have durations, it replaces `turns`.
    pub timed: Option<Timed>,
    pub turns: Turns,
    leads_to: Mask,
    /// The local states of all tuples, one after another.
    tuples: Vec<Id>,
}

/// The search in which timers take turns. An origin has the index of the actors that stay down.
pub struct Turns {
    stable: Stable,
    pub search: SynchronousSearch,
    /// By property: where its violation starts.
    pub origins: Vec<Option<Origin>>,
    pub cascade_origin: Option<Origin>,
    pub stopped: Option<(Stop, Trace, Origin)>,
}

impl<'a, 'b> Starts<'a, 'b> {
    pub fn new(
        monitor: &'a Monitor<'b>,
        configurations: Configurations,
        (count, leads_to): (usize, Mask),
        timed: Option<Timed>,
    ) -> Self {
        Self {
            monitor,
            configurations,
            timed,
            turns: Turns {
                stable: Stable::default(),
                search: SynchronousSearch::new(count, leads_to),
                origins: vec![None; count],
                cascade_origin: None,
                stopped: None,
            },
            leads_to,
            tuples: Vec::new(),
        }
    }

    /// Why a run may stabilise in another way than from a tuple with an empty network.
    pub fn failed_condition(&self, code: &mut dyn Code, prefix: &Prefix) -> Option<String> {
        if let Some((actor, input)) = prefix.disabled.map(|id| prefix.event(id)) {
            let step = code.describe(actor, input);
            return Some(format!(
                "A bound disables {step}. Bounds may disable only timeouts and restarts."
            ));
        }
        let (reactions, inputs) = prefix.moves.reactions(code);
        let mut cascades = Cascades::new(prefix.moves.rows.len(), &reactions);
        let mut tuples = self.tuples.chunks(locals(&prefix.initial.0).len().max(1));
        let (actor, input) = inputs[tuples.find_map(|tuple| cascades.endless(tuple))?];
        let step = code.describe(actor, input);
        Some(format!(
            "Deliveries may never end, because {step} can cause itself."
        ))
    }

    /// The steps of a trace of `turns`.
    pub fn stabilised(&mut self, code: &mut dyn Code, down: usize, trace: &Trace) -> Stabilised {
        let mut stepping = Stepping {
            stable: &mut self.turns.stable,
            configurations: &mut self.configurations,
            code,
            monitor: self.monitor,
        };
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
        Stabilised {
            steps: steps.collect(),
            down: self.configurations.downs[down].actors.clone(),
            client: None,
            cycle: trace.cycle,
        }
    }

    fn take_turns(&mut self, code: &mut dyn Code, configuration: Configuration, origin: Origin) {
        let turns = &mut self.turns;
        let start = turns.stable.start(configuration);
        let mut stepping = Stepping {
            stable: &mut turns.stable,
            configurations: &mut self.configurations,
            code,
            monitor: self.monitor,
        };
        let visited = turns.search.visit(start, &mut stepping);
        turns.stopped = visited.err().map(|(stop, trace)| (stop, trace, origin));
        let found = &turns.search.found;
        for (index, finding) in found.properties.iter().enumerate() {
            if finding.violation.is_some() {
                turns.origins[index].get_or_insert(origin);
            }
        }
        turns.cascade_origin = (turns.cascade_origin).or(found.cascade.as_ref().map(|_| origin));
    }
}

impl Observer for Starts<'_, '_> {
    fn step(&mut self, code: &mut dyn Code, from: &[Id], input: Input, to: &[Id]) {
        let all = &mut self.configurations;
        // It may also follow stabilisation, when some actors no longer count as running.
        let may_be_in_flight = matches!(input, Input::Deliver(_) | Input::Choose(_));
        for down in 0..if may_be_in_flight { all.downs.len() } else { 1 } {
            if all.downs[down].properties & self.leads_to != 0 {
                let [from, to] = [from, to].map(|it| all.of(code, down, locals(it)));
                all.note_step(from, to);
            }
        }
    }

    fn tuple(&mut self, code: &mut dyn Code, tuple: &[Id], number: Number) {
        for down in 0..self.configurations.downs.len() {
            let properties = self.configurations.downs[down].properties;
            if self.turns.stopped.is_some() || properties == 0 {
                continue;
            }
            if down == 0 {
                self.tuples.extend_from_slice(locals(tuple));
            }
            let [all, up] = [0, down].map(|down| self.configurations.of(code, down, locals(tuple)));
            self.configurations.note_step(all, up);
            let Some(timed) = &mut self.timed else {
                self.take_turns(code, up, (number, down));
                continue;
            };
            let start = Start {
                origin: (number, down),
                configuration: up,
                network: Vec::new(),
                properties,
                open: 0,
            };
            let mut context = Context {
                configurations: &mut self.configurations,
                code,
                monitor: self.monitor,
            };
            timed.visit(&mut context, &start);
        }
    }
}
