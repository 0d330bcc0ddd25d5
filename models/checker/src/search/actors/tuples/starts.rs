//! Searches the runs after stabilisation from each tuple, and checks the conditions of that method.

use super::code::{Code, Input, locals};
use super::prefix::{Observer, Prefix};
use super::replay::Script;
use super::stable::{Down, Stable, Stepping};
use crate::search::actors::table::Id;
use crate::search::monitor::Monitor;
use crate::search::subsumption::Number;
use crate::search::synchronous::cascades::Cascades;
use crate::search::synchronous::{Mask, Stop, SynchronousSearch, Trace};

/// A run that never repeats a state is shown with so many steps after stabilisation.
const SHOWN_STEPS: usize = 40;

/// A state before stabilisation, and the index of the actors that stay down.
type Origin = (Number, usize);

pub struct Starts<'a, 'b> {
    monitor: &'a Monitor<'b>,
    pub stable: Stable,
    pub search: SynchronousSearch,
    leads_to: Mask,
    /// By property: where its violation starts.
    pub origins: Vec<Option<Origin>>,
    pub cascade_origin: Option<Origin>,
    pub stopped: Option<(Stop, Trace, Origin)>,
    /// The local states of all tuples, one after another.
    tuples: Vec<Id>,
}

impl<'a, 'b> Starts<'a, 'b> {
    pub fn new(
        monitor: &'a Monitor<'b>,
        initial: &[Id],
        downs: Vec<Down>,
        count: usize,
        leads_to: Mask,
    ) -> Self {
        Self {
            monitor,
            leads_to,
            stable: Stable::new(downs, initial.to_vec()),
            search: SynchronousSearch::new(count, leads_to),
            origins: vec![None; count],
            cascade_origin: None,
            stopped: None,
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

    pub fn script(
        &mut self,
        code: &mut dyn Code,
        prefix: &mut Prefix,
        (number, down): Origin,
        trace: &Trace,
    ) -> Script {
        let down = self.stable.downs[down].actors.clone();
        let has_same_start = |_: &mut dyn Code, tuple: &[Id], target: &[Id]| {
            let mut pairs = locals(tuple).iter().zip(locals(target)).enumerate();
            pairs.all(|(actor, (own, other))| own == other || down.contains(&actor))
        };
        let prefix = prefix.shortened(code, (number, None), &has_same_start);
        let steps = trace
            .states
            .windows(2)
            .take(trace.cycle.map_or(SHOWN_STEPS, |_| usize::MAX));
        let events = steps.map(|step| {
            let mut found = None;
            self.stable.successors(code, step[0], |event, to| {
                found = found.or((to == step[1]).then_some(event))
            });
            found.expect("the search has taken this step")
        });
        Script {
            prefix,
            stable: Some((down, events.collect())),
            cycle: trace.cycle,
        }
    }
}

impl Observer for Starts<'_, '_> {
    fn step(&mut self, code: &mut dyn Code, from: &[Id], input: Input, to: &[Id]) {
        // It may also follow stabilisation, when some actors no longer count as running.
        let may_be_in_flight = matches!(input, Input::Deliver(_) | Input::Choose(_));
        for down in 0..if may_be_in_flight {
            self.stable.downs.len()
        } else {
            1
        } {
            if self.stable.downs[down].properties & self.leads_to != 0 {
                let [from, to] =
                    [from, to].map(|it| self.stable.configuration(code, down, locals(it)));
                self.stable.note_step(from, to);
            }
        }
    }

    fn tuple(&mut self, code: &mut dyn Code, tuple: &[Id], number: Number) {
        for down in 0..self.stable.downs.len() {
            if self.stopped.is_some() || self.stable.downs[down].properties == 0 {
                continue;
            }
            if down == 0 {
                self.tuples.extend_from_slice(locals(tuple));
            }
            let [all, up] =
                [0, down].map(|down| self.stable.configuration(code, down, locals(tuple)));
            self.stable.note_step(all, up);
            let start = self.stable.start(up);
            let (stable, monitor, origin) = (&mut self.stable, self.monitor, (number, down));
            let visited = self.search.visit(
                start,
                &mut Stepping {
                    stable,
                    code,
                    monitor,
                },
            );
            self.stopped = visited.err().map(|(stop, trace)| (stop, trace, origin));
            let found = &self.search.found;
            for (index, finding) in found.properties.iter().enumerate() {
                if finding.violation.is_some() {
                    self.origins[index].get_or_insert(origin);
                }
            }
            self.cascade_origin = self
                .cascade_origin
                .or(found.cascade.as_ref().map(|_| origin));
        }
    }
}
