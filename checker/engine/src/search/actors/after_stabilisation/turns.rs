//! Searches the states after stabilisation, for models whose timers have no durations.
//!
//! A timer fires only when no message is in flight. Timers fire in rounds: a timer may fire again
//! only after every other enabled timer has fired, with or without an effect. The steps are those
//! of `PartialSynchrony`, except that the model's history variable is not updated.

use super::Context;
use super::configurations::{Configuration, IN_FLIGHT_MAX, IdList, SHOWN_STEPS};
use crate::search::actors::ids::lists::Lists;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Event, Input};
use crate::search::actors::verdicts::findings::{
    Finding, GROWS, Method, Origin, Stabilised, Within,
};
use crate::search::component_search::{
    Edge, Mask, Node, Stop, Synchronous, SynchronousSearch, Trace,
};
use crate::search::short::sort_short;

pub struct Turns {
    /// Each state is a list of ids:
    ///
    /// * `[0]` is the `Configuration`, which holds the actors' local states.
    /// * `[1]` is the set of timers that have fired in this round. A timer fires once per round.
    /// * `[2..]` are the messages in flight, sorted.
    states: Lists,
    pub search: SynchronousSearch,
    /// For each violated property, the state at which the network stabilised in the violating run.
    origins: Vec<Option<Origin>>,
    cascade_origin: Option<Origin>,
    pub stopped: Option<(Stop, Trace, Origin)>,
}

impl Turns {
    /// Creates a search for `count` liveness properties. Bit `i` of `leads_to` is set if property
    /// `i` has the form "P leads to Q". The other properties have the form "eventually always P".
    pub fn new(count: usize, leads_to: Mask) -> Self {
        Self {
            states: Lists::default(),
            search: SynchronousSearch::new(count, leads_to),
            origins: vec![None; count],
            cascade_origin: None,
            stopped: None,
        }
    }

    pub fn visit(&mut self, context: Context<'_>, configuration: Configuration, origin: Origin) {
        if self.stopped.is_some() {
            return;
        }
        let start = self
            .states
            .intern(&[configuration, context.configurations.lists.intern(&[])]);
        let visited = self
            .search
            .visit(start, &mut Stepping(&mut self.states, context));
        self.stopped = visited.err().map(|(stop, trace)| (stop, trace, origin));
        let found = &self.search.found;
        for (index, finding) in found.properties.iter().enumerate() {
            if finding.violation.is_some() {
                self.origins[index].get_or_insert(origin);
            }
        }
        self.cascade_origin = (self.cascade_origin).or(found.cascade.as_ref().map(|_| origin));
    }

    pub fn witness_origin(&self, method: Method) -> Option<Origin> {
        match method {
            Method::Liveness(own) => self.origins[own],
            _ => self.cascade_origin,
        }
    }

    pub fn finding(
        &mut self,
        context: Context<'_>,
        method: Method,
    ) -> Finding<(Origin, Stabilised)> {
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
            (Some(run), _) => Finding::Witness(run),
            (_, Some((Stop::Grows, trace, origin))) => {
                Finding::Open(GROWS.to_owned(), Some((origin, trace)))
            }
            _ => Finding::Absent(wait.map(Within::Timeouts)),
        };
        let mut stepping = Stepping(&mut self.states, context);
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
                down: stepping.1.configurations.downs[origin.1].actors.clone(),
                client: None,
                cycle: trace.cycle,
            };
            (origin, stabilised)
        })
    }
}

struct Stepping<'a, 'b>(&'a mut Lists, Context<'b>);

impl Stepping<'_, '_> {
    /// `encoded` must equal `configurations.encoded(state[0])`.
    fn enabled(&mut self, state: &[Id], encoded: &[Id]) -> Vec<Event> {
        let all = &mut *self.1.configurations;
        let envelopes = state[2..].chunk_by(Id::eq).map(|copies| copies[0]);
        let mut enabled = Vec::from_iter(
            envelopes.map(|it| (all.route(it).receiver as usize, Input::Deliver(it))),
        );
        if all.may_choose {
            enabled.extend(
                all.inputs(encoded)
                    .filter(|it| matches!(it.1, Input::Choose(_))),
            );
        }
        if enabled.is_empty() {
            enabled.extend(all.inputs(encoded));
            enabled.retain(|it| matches!(it.1, Input::Timeout(id) if all.is_due(state[0], id)));
            let has_turn = |it: &Event| !matches!(it.1, Input::Timeout(id) if all.lists.get(state[1]).contains(&id));
            if enabled.iter().any(has_turn) {
                enabled.retain(has_turn);
            }
        }
        enabled
    }

    fn successors(&mut self, state: Node, mut visit: impl FnMut(Event, Node)) {
        let state = IdList::from(self.0.get(state));
        let encoded = IdList::from(self.1.configurations.encoded(state[0]));
        for event in self.enabled(&state, &encoded) {
            let (all, mut next) = (&mut *self.1.configurations, state.clone());
            match event.1 {
                Input::Deliver(envelope) => {
                    _ = next.remove(2 + state[2..].iter().take_while(|it| **it != envelope).count())
                }
                Input::Timeout(id) => {
                    let mut fired = IdList::from(all.lists.get(state[1]));
                    match fired.binary_search(&id) {
                        Ok(_) => fired = IdList::from(&[id]),
                        Err(at) => fired.insert(at, id),
                    }
                    next[1] = all.lists.intern(&fired);
                }
                Input::Choose(_) | Input::Restart | Input::Crash => {}
            }
            if let Some(step) = all.step(&encoded, event) {
                let mut after = encoded.to_vec();
                all.apply(&mut after, event.0, step);
                next[0] = all.intern(&after);
                next.extend_from_slice_copy(&after[encoded.len()..]);
                sort_short(&mut next[2..], |it| all.route(*it).sort_key);
                all.dropped |= all.goals(state[0]).pending & all.goals(next[0]).idle;
            }
            visit(event, self.0.intern(&next));
        }
    }
}

impl Synchronous for Stepping<'_, '_> {
    fn steps(&mut self, state: Node, steps: &mut Vec<Edge>) -> Result<(), Stop> {
        if self.0.get(state).len() > IN_FLIGHT_MAX {
            return Err(Stop::Grows);
        }
        if self.1.is_check_due(state) && (self.0.is_full() || self.1.must_stop()) {
            return Err(Stop::Limit);
        }
        self.successors(state, |(_, input), to| {
            let is_timeout = matches!(input, Input::Timeout(_));
            steps.push(Edge { to, is_timeout });
        });
        Ok(())
    }

    fn pending(&self, state: Node) -> Mask {
        self.1.configurations.goals(self.0.get(state)[0]).pending
    }

    fn depth_max(&self) -> usize {
        self.1.depth_max()
    }
}
