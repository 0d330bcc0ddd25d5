//! The actors after stabilisation, on ids. It has the steps of
//! [`PartialSynchrony`](crate::PartialSynchrony), without the history.

use std::rc::Rc;

use foldhash::HashMap;
use smallvec::SmallVec;

use super::code::{Code, Goals, Input};
use super::lists::Lists;
use crate::search::actors::network::{LOCALS, NONE};
use crate::search::actors::table::Id;
use crate::search::monitor::Monitor;
use crate::search::synchronous::{Edge, Mask, Node, Stop, Synchronous};

/// More messages in flight suggest that deliveries multiply them without end.
const IN_FLIGHT_MAX: usize = 256;
/// The limits are checked once in so many states.
const CHECK_EVERY: Node = 1 << 12;

type Words = SmallVec<[Id; 24]>;

/// A set of actors that stay down.
pub struct Down {
    pub actors: Vec<usize>,
    /// The properties that tolerate it.
    pub properties: Mask,
}

/// The next local state, and each sent envelope with its receiver.
type Stepped = Rc<(Id, Vec<(Id, usize)>)>;

/// A state is its *configuration*, the timers that have fired in this round, and the sorted envelopes
/// in flight. A configuration is the index of its [`Down`], and the local states.
pub struct Stable {
    pub downs: Vec<Down>,
    /// It stands for the other actors when one takes a step.
    initial: Vec<Id>,
    states: Lists,
    configurations: Lists,
    rounds: Lists,
    /// By configuration.
    goals: Vec<Goals>,
    has_choices: Vec<bool>,
    inputs: HashMap<Id, Rc<[Input]>>,
    steps: HashMap<(Id, Input), Option<Stepped>>,
    /// The *leads to* properties whose trigger a step has made false before the goal was true.
    pub dropped: Mask,
}

impl Stable {
    /// The first of `downs` is empty.
    pub fn new(downs: Vec<Down>, initial: Vec<Id>) -> Self {
        Self {
            downs,
            initial,
            states: Lists::default(),
            configurations: Lists::default(),
            rounds: Lists::default(),
            goals: Vec::new(),
            has_choices: Vec::new(),
            inputs: HashMap::default(),
            steps: HashMap::default(),
            dropped: 0,
        }
    }

    fn inputs(&mut self, code: &mut dyn Code, local: Id) -> Rc<[Input]> {
        Rc::clone((self.inputs.entry(local)).or_insert_with(|| code.inputs(local).into()))
    }

    fn intern_configuration(&mut self, code: &mut dyn Code, words: &[Id]) -> u32 {
        let number = self.configurations.intern(words);
        if number as usize == self.goals.len() {
            let (mut goals, properties) = (
                code.goals(&words[1..]),
                self.downs[words[0] as usize].properties,
            );
            (goals.pending, goals.idle) = (goals.pending & properties, goals.idle & properties);
            self.goals.push(goals);
            let has_choices = words[1..]
                .iter()
                .filter(|local| **local != NONE)
                .any(|local| {
                    (self.inputs(code, *local).iter())
                        .any(|input| matches!(input, Input::Choose(_)))
                });
            self.has_choices.push(has_choices);
        }
        number
    }

    pub fn configuration(&mut self, code: &mut dyn Code, down: usize, locals: &[Id]) -> u32 {
        let mut words = Words::from_slice(&[down as Id]);
        words.extend_from_slice(locals);
        self.downs[down]
            .actors
            .iter()
            .for_each(|actor| words[1 + actor] = NONE);
        self.intern_configuration(code, &words)
    }

    /// Notes a step, before or after stabilisation, from one configuration to another.
    pub fn note_step(&mut self, from: u32, to: u32) {
        self.dropped |= self.goals[from as usize].pending & self.goals[to as usize].idle;
    }

    /// The state in which a configuration stabilises with an empty network.
    pub fn start(&mut self, configuration: u32) -> Node {
        let fired = self.rounds.intern(&[]);
        self.states.intern(&[configuration, fired])
    }

    fn step(
        &mut self,
        code: &mut dyn Code,
        local: Id,
        actor: usize,
        input: Input,
    ) -> Option<Stepped> {
        let compute = || {
            let mut tuple = self.initial.clone();
            tuple[LOCALS + actor] = local;
            let outcome = code.step(&tuple, actor, input)?;
            let sent = outcome.sent.into_iter().map(|it| (it, code.receiver(it)));
            Some(Rc::new((outcome.local, sent.collect())))
        };
        self.steps
            .entry((local, input))
            .or_insert_with(compute)
            .clone()
    }

    /// The inputs that are enabled in a state, each with its actor.
    fn enabled(
        &mut self,
        code: &mut dyn Code,
        state: &[Id],
        locals: &[Id],
    ) -> SmallVec<[(usize, Input); 16]> {
        let is_quiescent = state.len() == 2 && !self.has_choices[state[0] as usize];
        let envelopes = state[2..].chunk_by(Id::eq).map(|copies| copies[0]);
        let mut enabled: SmallVec<_> = envelopes
            .map(|it| (code.receiver(it), Input::Deliver(it)))
            .collect();
        if !is_quiescent && !self.has_choices[state[0] as usize] {
            return enabled;
        }
        for (actor, &local) in locals
            .iter()
            .enumerate()
            .filter(|(_, local)| **local != NONE)
        {
            for &input in self.inputs(code, local).iter() {
                let is_enabled = match input {
                    Input::Timeout(id) => {
                        is_quiescent
                            && code.is_due(locals, id)
                            && self.step(code, local, actor, input).is_some()
                    }
                    _ => true,
                };
                enabled.extend(is_enabled.then_some((actor, input)));
            }
        }
        let fired = self.rounds.get(state[1]);
        let has_turn = |input: Input| !matches!(input, Input::Timeout(id) if fired.contains(&id));
        if enabled.iter().any(|(_, input)| has_turn(*input)) {
            enabled.retain(|(_, input)| has_turn(*input));
        }
        enabled
    }

    /// Shows each step from a state, with its target.
    pub fn successors(
        &mut self,
        code: &mut dyn Code,
        state: Node,
        mut visit: impl FnMut((usize, Input), Node),
    ) {
        let state = Words::from_slice(self.states.get(state));
        let mut words = Words::from_slice(self.configurations.get(state[0]));
        for (actor, input) in self.enabled(code, &state, &words[1..]) {
            let (mut next, local) = (Words::from_slice(&state), words[1 + actor]);
            match input {
                Input::Deliver(envelope) => {
                    _ = next.remove(2 + state[2..].partition_point(|it| *it < envelope))
                }
                Input::Timeout(id) => {
                    let mut fired = Words::from_slice(self.rounds.get(state[1]));
                    match fired.binary_search(&id) {
                        Ok(_) => fired = Words::from_slice(&[id]),
                        Err(at) => fired.insert(at, id),
                    }
                    next[1] = self.rounds.intern(&fired);
                }
                Input::Choose(_) | Input::Restart => {}
            }
            if let Some((stepped, sent)) = self.step(code, local, actor, input).as_deref() {
                let is_up =
                    |receiver: usize| words[1..].get(receiver).is_some_and(|it| *it != NONE);
                next.extend(sent.iter().filter(|it| is_up(it.1)).map(|it| it.0));
                next[2..].sort_unstable();
                if *stepped != local {
                    words[1 + actor] = *stepped;
                    next[0] = self.intern_configuration(code, &words);
                    words[1 + actor] = local;
                    self.note_step(state[0], next[0]);
                }
            }
            visit((actor, input), self.states.intern(&next));
        }
    }
}

/// [`Stable`] during a search.
pub struct Stepping<'a, 'b> {
    pub stable: &'a mut Stable,
    pub code: &'a mut dyn Code,
    pub monitor: &'a Monitor<'b>,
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
        self.stable.successors(self.code, state, |(_, input), to| {
            let is_timeout = matches!(input, Input::Timeout(_));
            steps.push(Edge::plain(to, is_timeout));
        });
        Ok(())
    }

    fn pending(&self, state: Node) -> Mask {
        self.stable.goals[self.stable.states.get(state)[0] as usize].pending
    }
}
