//! The actors' local states after stabilisation, on ids, and their steps.

use std::rc::Rc;

use foldhash::HashMap;
use smallvec::SmallVec;

use super::code::{Code, Goals, Input};
use super::lists::Lists;
use crate::search::actors::network::{LOCALS, NONE};
use crate::search::actors::span::Span;
use crate::search::actors::table::Id;
use crate::search::synchronous::Mask;

/// More messages in flight suggest that deliveries multiply them without end.
pub const IN_FLIGHT_MAX: usize = 256;
/// The limits are checked once in so many states.
pub const CHECK_EVERY: u32 = 1 << 12;

pub type Words = SmallVec<[Id; 24]>;

/// The number of a *configuration*: the index of a [`Down`], and the local states of the others.
pub type Configuration = u32;

/// A set of actors that stay down.
pub struct Down {
    pub actors: Vec<usize>,
    /// The properties that tolerate it.
    pub properties: Mask,
}

/// The result of an actor's step.
pub struct Stepped {
    local: Id,
    /// Each envelope with its receiver.
    sent: Vec<(Id, usize)>,
    /// As [`Outcome::set`](super::code::Outcome::set).
    pub set: Vec<Id>,
}

pub struct Configurations {
    pub downs: Vec<Down>,
    /// It stands for the other actors when one takes a step.
    initial: Vec<Id>,
    lists: Lists,
    /// By configuration.
    goals: Vec<Goals>,
    has_choices: Vec<bool>,
    inputs: HashMap<Id, Rc<[Input]>>,
    spans: HashMap<Id, Vec<(Id, Span)>>,
    steps: HashMap<(Id, Input), Option<Rc<Stepped>>>,
    /// The *leads to* properties whose trigger a step has made false before the goal was true.
    pub dropped: Mask,
}

impl Configurations {
    /// The first of `downs` is empty.
    pub fn new(downs: Vec<Down>, initial: Vec<Id>) -> Self {
        Self {
            downs,
            initial,
            lists: Lists::default(),
            goals: Vec::new(),
            has_choices: Vec::new(),
            inputs: HashMap::default(),
            spans: HashMap::default(),
            steps: HashMap::default(),
            dropped: 0,
        }
    }

    pub fn len(&self) -> usize {
        self.goals.len()
    }

    /// By actor, with `NONE` for those that are down.
    pub fn locals(&self, configuration: Configuration) -> &[Id] {
        &self.lists.get(configuration)[1..]
    }

    pub fn is_up(&self, configuration: Configuration, actor: usize) -> bool {
        (self.locals(configuration).get(actor)).is_some_and(|it| *it != NONE)
    }

    pub fn goals(&self, configuration: Configuration) -> Goals {
        self.goals[configuration as usize]
    }

    pub fn has_choices(&self, configuration: Configuration) -> bool {
        self.has_choices[configuration as usize]
    }

    /// The timeouts and the random choices of the running actors, each with its actor.
    pub fn inputs(
        &mut self,
        code: &mut dyn Code,
        configuration: Configuration,
    ) -> SmallVec<[(usize, Input); 16]> {
        let mut all = SmallVec::new();
        for (actor, &local) in self.lists.get(configuration)[1..].iter().enumerate() {
            if local != NONE {
                let own = (self.inputs.entry(local)).or_insert_with(|| code.inputs(local).into());
                all.extend(own.iter().map(|input| (actor, *input)));
            }
        }
        all
    }

    /// The timeouts of the running actors, with their ranges.
    pub fn spans(&mut self, code: &mut dyn Code, configuration: Configuration) -> Vec<(Id, Span)> {
        let mut all = Vec::new();
        for &local in (self.lists.get(configuration)[1..].iter()).filter(|it| **it != NONE) {
            all.extend_from_slice((self.spans.entry(local)).or_insert_with(|| code.spans(local)));
        }
        all
    }

    /// The actors that stay down.
    pub fn down(&self, configuration: Configuration) -> &[usize] {
        &self.downs[self.lists.get(configuration)[0] as usize].actors
    }

    fn intern(&mut self, code: &mut dyn Code, words: &[Id]) -> Configuration {
        let number = self.lists.intern(words);
        if number as usize == self.goals.len() {
            let (mut goals, properties) = (
                code.goals(&words[1..]),
                self.downs[words[0] as usize].properties,
            );
            (goals.pending, goals.idle) = (goals.pending & properties, goals.idle & properties);
            self.goals.push(goals);
            let inputs = self.inputs(code, number);
            (self.has_choices).push(inputs.iter().any(|it| matches!(it.1, Input::Choose(_))));
        }
        number
    }

    pub fn of(&mut self, code: &mut dyn Code, down: usize, locals: &[Id]) -> Configuration {
        let mut words = Words::from_slice(&[down as Id]);
        words.extend_from_slice(locals);
        self.downs[down]
            .actors
            .iter()
            .for_each(|actor| words[1 + actor] = NONE);
        self.intern(code, &words)
    }

    /// Notes a step, before or after stabilisation, from one configuration to another.
    pub fn note_step(&mut self, from: Configuration, to: Configuration) {
        self.dropped |= self.goals(from).pending & self.goals(to).idle;
    }

    /// `None` if the model takes no step.
    pub fn step(
        &mut self,
        code: &mut dyn Code,
        from: Configuration,
        (actor, input): (usize, Input),
    ) -> Option<Rc<Stepped>> {
        let local = self.locals(from)[actor];
        let compute = || {
            let mut tuple = self.initial.clone();
            tuple[LOCALS + actor] = local;
            let outcome = code.step(&tuple, actor, input)?;
            let sent = outcome.sent.into_iter().map(|it| (it, code.receiver(it)));
            Some(Rc::new(Stepped {
                local: outcome.local,
                sent: sent.collect(),
                set: outcome.set,
            }))
        };
        self.steps
            .entry((local, input))
            .or_insert_with(compute)
            .clone()
    }

    /// The configuration after an actor's step. The envelopes to running actors are added to `network`.
    pub fn after(
        &mut self,
        code: &mut dyn Code,
        (from, actor): (Configuration, usize),
        stepped: &Stepped,
        network: &mut Words,
    ) -> Configuration {
        let sent = stepped.sent.iter().filter(|it| self.is_up(from, it.1));
        network.extend(sent.map(|it| it.0));
        let mut words = Words::from_slice(self.lists.get(from));
        match std::mem::replace(&mut words[1 + actor], stepped.local) == stepped.local {
            true => from,
            false => self.intern(code, &words),
        }
    }
}
