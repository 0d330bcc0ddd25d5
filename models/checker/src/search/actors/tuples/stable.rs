//! The actors after stabilisation if their timers take turns, on ids. It has the steps of
//! [`PartialSynchrony`](crate::PartialSynchrony), without the history.

use smallvec::SmallVec;

use super::code::{Code, Input};
use super::configurations::{CHECK_EVERY, Configuration, Configurations, IN_FLIGHT_MAX, Words};
use super::lists::Lists;
use crate::search::actors::table::Id;
use crate::search::monitor::Monitor;
use crate::search::synchronous::{Edge, Mask, Node, Stop, Synchronous};

/// A state is its configuration, the timers that have fired in this round, and the sorted envelopes
/// in flight.
#[derive(Default)]
pub struct Stable {
    states: Lists,
    rounds: Lists,
}

impl Stable {
    /// The state in which a configuration stabilises with an empty network.
    pub fn start(&mut self, configuration: Configuration) -> Node {
        let fired = self.rounds.intern(&[]);
        self.states.intern(&[configuration, fired])
    }
}

/// [`Stable`] during a search.
pub struct Stepping<'a, 'b> {
    pub stable: &'a mut Stable,
    pub configurations: &'a mut Configurations,
    pub code: &'a mut dyn Code,
    pub monitor: &'a Monitor<'b>,
}

impl Stepping<'_, '_> {
    /// The inputs that are enabled in a state, each with its actor.
    fn enabled(&mut self, state: &[Id]) -> SmallVec<[(usize, Input); 16]> {
        let (all, code) = (&mut *self.configurations, &mut *self.code);
        let is_quiescent = state.len() == 2 && !all.has_choices(state[0]);
        let envelopes = state[2..].chunk_by(Id::eq).map(|copies| copies[0]);
        let mut enabled: SmallVec<_> = envelopes
            .map(|it| (all.route(it).receiver as usize, Input::Deliver(it)))
            .collect();
        if !is_quiescent && !all.has_choices(state[0]) {
            return enabled;
        }
        for event in all.inputs(state[0]) {
            let is_enabled = match event.1 {
                Input::Timeout(id) => {
                    is_quiescent
                        && code.is_due(&all.running(state[0]), id)
                        && all.step(code, state[0], event).is_some()
                }
                _ => true,
            };
            enabled.extend(is_enabled.then_some(event));
        }
        let fired = self.stable.rounds.get(state[1]);
        let has_turn = |input: Input| !matches!(input, Input::Timeout(id) if fired.contains(&id));
        if enabled.iter().any(|(_, input)| has_turn(*input)) {
            enabled.retain(|(_, input)| has_turn(*input));
        }
        enabled
    }

    /// Shows each step from a state, with its target.
    pub fn successors(&mut self, state: Node, mut visit: impl FnMut((usize, Input), Node)) {
        let state = Words::from_slice(self.stable.states.get(state));
        for (actor, input) in self.enabled(&state) {
            let mut next = Words::from_slice(&state);
            match input {
                Input::Deliver(envelope) => {
                    _ = next.remove(2 + state[2..].iter().take_while(|it| **it != envelope).count())
                }
                Input::Timeout(id) => {
                    let mut fired = Words::from_slice(self.stable.rounds.get(state[1]));
                    match fired.binary_search(&id) {
                        Ok(_) => fired = Words::from_slice(&[id]),
                        Err(at) => fired.insert(at, id),
                    }
                    next[1] = self.stable.rounds.intern(&fired);
                }
                Input::Choose(_) | Input::Restart => {}
            }
            let all = &mut *self.configurations;
            if let Some(stepped) = all.step(self.code, state[0], (actor, input)) {
                next[0] = all.after(self.code, (state[0], actor), stepped, &mut next);
                next[2..].sort_unstable_by_key(|it| all.route(*it).rank);
                all.note_step(state[0], next[0]);
            }
            visit((actor, input), self.stable.states.intern(&next));
        }
    }
}

impl Synchronous for Stepping<'_, '_> {
    fn steps(&mut self, state: Node, steps: &mut Vec<Edge>) -> Result<(), Stop> {
        if self.stable.states.get(state).len() > IN_FLIGHT_MAX {
            return Err(Stop::Grows);
        }
        if self.stable.states.is_full()
            || state.is_multiple_of(CHECK_EVERY) && self.monitor.limit(0, 0).is_some()
        {
            return Err(Stop::Limit);
        }
        self.successors(state, |(_, input), to| {
            let is_timeout = matches!(input, Input::Timeout(_));
            steps.push(Edge::plain(to, is_timeout));
        });
        Ok(())
    }

    fn pending(&self, state: Node) -> Mask {
        let configuration = self.stable.states.get(state)[0];
        self.configurations.goals(configuration).pending
    }
}
