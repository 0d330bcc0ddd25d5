//! The actors' local states after stabilisation, on ids, and their steps.

use foldhash::HashMap;
use smallvec::SmallVec;

use super::code::{Code, Goals, Input};
use super::group::{Orbits, Part, Permutation, Tuple};
use super::lists::Lists;
use crate::search::actors::network::{HISTORY, LAST_DELIVERED, LOCALS, NONE};
use crate::search::actors::span::Span;
use crate::search::actors::synchrony::Mark;
use crate::search::actors::table::Id;
use crate::search::synchronous::Mask;

/// More messages in flight suggest that deliveries multiply them without end.
pub const IN_FLIGHT_MAX: usize = 256;
/// The limits are checked once in so many states.
pub const CHECK_EVERY: u32 = 1 << 12;

/// In a configuration, this position has the index of a [`Down`].
const DOWN: usize = LAST_DELIVERED;

/// Whether the value with this number is in the sample that is compared with its images.
fn is_compared(number: usize) -> bool {
    number < 4096 || number.is_multiple_of(64)
}

pub type Words = SmallVec<[Id; 24]>;

/// The number of a *configuration*: a tuple, and the actors that stay down. Unless safety is
/// checked, it has the initial history, and `NONE` for those actors.
pub type Configuration = u32;

/// A set of actors that stay down.
#[derive(Clone)]
pub struct Down {
    pub actors: Vec<usize>,
    /// The properties that tolerate it.
    pub properties: Mask,
}

/// The properties of states and of steps that are checked after stabilisation, and have no witness
/// yet.
#[derive(Clone, Copy)]
pub struct Safety {
    pub of_states: Mask,
    pub of_steps: Mask,
    /// Whether any of them can see which actors are down.
    pub sees_crashes: bool,
}

/// The result of an actor's step.
struct Stepped {
    local: Id,
    sent: Box<[Id]>,
    /// As [`Outcome::set`](super::code::Outcome::set).
    set: Box<[Id]>,
    /// The properties of steps that it violates.
    shown: Mask,
}

/// An index into the known steps, and the history after it.
#[derive(Clone, Copy)]
pub struct Step(u32, Id);

/// What the search needs to know about an envelope.
#[derive(Clone, Copy, Default)]
pub struct Route {
    /// From 1 on, in the order in which this search has met them. Ids depend on the timing of
    /// threads.
    pub rank: u32,
    pub sender: u32,
    pub receiver: u32,
}

pub struct Configurations {
    pub downs: Vec<Down>,
    pub safety: Option<Safety>,
    /// It stands for the other actors when one takes a step.
    initial: Vec<Id>,
    lists: Lists,
    /// By configuration.
    goals: Vec<Goals>,
    /// Whether any local state so far has a pending random choice.
    may_choose: bool,
    /// The configurations that violate properties of states.
    shown: HashMap<Configuration, Mask>,
    /// By local state.
    inputs: HashMap<Id, Vec<Input>>,
    spans: HashMap<Id, Vec<(Id, Span)>>,
    /// By history, local state and input.
    steps: HashMap<(Id, Id, Input), Option<Step>>,
    stepped: Vec<Stepped>,
    /// By history, envelope and whether it is received: the next history.
    records: HashMap<(Id, Id, bool), Id>,
    /// By envelope.
    routes: Vec<Route>,
    envelopes: u32,
    orbits: Orbits,
    /// The *leads to* properties whose trigger a step has made false before the goal was true.
    pub dropped: Mask,
}

impl Configurations {
    /// The first of `downs` is empty.
    pub fn new(code: &mut dyn Code, downs: Vec<Down>, safety: Option<Safety>) -> Self {
        Self {
            downs,
            safety,
            initial: code.initial().0,
            lists: Lists::default(),
            goals: Vec::new(),
            may_choose: false,
            shown: HashMap::default(),
            inputs: HashMap::default(),
            spans: HashMap::default(),
            steps: HashMap::default(),
            stepped: Vec::new(),
            records: HashMap::default(),
            routes: Vec::new(),
            envelopes: 0,
            orbits: Orbits::new(code.group()),
            dropped: 0,
        }
    }

    pub fn len(&self) -> usize {
        self.goals.len()
    }

    pub fn actors(&self) -> usize {
        self.initial.len() - LOCALS
    }

    /// By actor, with `NONE` for those that are down.
    pub fn running(&self, configuration: Configuration) -> Tuple {
        let mut locals = Tuple::from_slice(&self.lists.get(configuration)[LOCALS..]);
        (self.down(configuration).iter()).for_each(|actor| locals[*actor] = NONE);
        locals
    }

    pub fn is_up(&self, configuration: Configuration, actor: usize) -> bool {
        actor < self.actors() && !self.down(configuration).contains(&actor)
    }

    pub fn goals(&self, configuration: Configuration) -> Goals {
        match self.safety {
            Some(_) => Goals::default(),
            None => self.goals[configuration as usize],
        }
    }

    /// The open properties of states that a configuration violates.
    #[inline]
    pub fn shown(&self, configuration: Configuration) -> Mask {
        let shown = self.safety.zip(self.shown.get(&configuration));
        shown.map_or(0, |(open, shown)| open.of_states & shown)
    }

    /// The open properties of steps that a step violates.
    #[inline]
    pub fn shown_by(&self, step: Step) -> Mask {
        (self.safety).map_or(0, |open| {
            open.of_steps & self.stepped[step.0 as usize].shown
        })
    }

    #[inline]
    pub fn has_choices(&self, configuration: Configuration) -> bool {
        self.may_choose
            && (self.inputs(configuration).iter()).any(|it| matches!(it.1, Input::Choose(_)))
    }

    /// The timeouts and the random choices of the running actors, each with its actor.
    pub fn inputs(&self, configuration: Configuration) -> SmallVec<[(usize, Input); 16]> {
        let running = self.running(configuration).into_iter().enumerate();
        let own = |(actor, local)| self.inputs[&local].iter().map(move |input| (actor, *input));
        running.filter(|it| it.1 != NONE).flat_map(own).collect()
    }

    fn learn_inputs(&mut self, code: &mut dyn Code, actor: usize, local: Id) {
        self.inputs.entry(local).or_insert_with(|| {
            let inputs = code.inputs(local);
            (inputs.iter()).for_each(|input| code.note(Mark::Pending, actor, *input));
            self.may_choose |= inputs.iter().any(|it| matches!(it, Input::Choose(_)));
            inputs
        });
    }

    /// The timeouts of the running actors, with their ranges.
    pub fn spans(&mut self, code: &mut dyn Code, configuration: Configuration) -> Vec<(Id, Span)> {
        let mut all = Vec::new();
        for local in self
            .running(configuration)
            .into_iter()
            .filter(|it| *it != NONE)
        {
            all.extend_from_slice((self.spans.entry(local)).or_insert_with(|| code.spans(local)));
        }
        all
    }

    /// The actors that stay down.
    pub fn down(&self, configuration: Configuration) -> &[usize] {
        &self.downs[self.lists.get(configuration)[DOWN] as usize].actors
    }

    /// The envelope must have been [added](Self::add_route), or sent by a step.
    #[inline]
    pub fn route(&self, envelope: Id) -> Route {
        self.routes[envelope as usize]
    }

    pub fn add_route(&mut self, code: &dyn Code, envelope: Id) {
        (self.routes).resize(
            self.routes.len().max(envelope as usize + 1),
            Route::default(),
        );
        if self.route(envelope).rank == 0 {
            let [sender, receiver] =
                <[usize; 2]>::from(code.link(envelope)).map(|it| it.min(NONE as usize) as u32);
            self.envelopes += 1;
            self.routes[envelope as usize] = Route {
                rank: self.envelopes,
                sender,
                receiver,
            };
        }
    }

    fn intern(&mut self, code: &mut dyn Code, words: &[Id]) -> Configuration {
        let number = self.lists.intern(words);
        if (number as usize) < self.goals.len() {
            return number;
        }
        let Some(Safety {
            of_states,
            sees_crashes,
            ..
        }) = self.safety
        else {
            if !code.group().is_sampled() || is_compared(number as usize) {
                code.compare_goals(&words[LOCALS..]);
            }
            let properties = self.downs[words[DOWN] as usize].properties;
            self.goals.push(code.goals(&words[LOCALS..]).of(properties));
            return number;
        };
        let mut tuple = Tuple::from_slice(words);
        tuple[DOWN] = NONE;
        if is_compared(number as usize) {
            code.compare_images(&tuple, of_states);
        }
        let down = &self.downs[if sees_crashes {
            words[DOWN] as usize
        } else {
            0
        }]
        .actors;
        self.shown
            .extend(Some((number, code.shown(&tuple, down, of_states))).filter(|it| it.1 != 0));
        self.goals.push(Goals::default());
        number
    }

    pub fn of(&mut self, code: &mut dyn Code, down: usize, tuple: &[Id]) -> Configuration {
        let mut words = Tuple::from_slice(tuple);
        words[DOWN] = down as Id;
        if self.safety.is_none() {
            words[HISTORY] = self.initial[HISTORY];
            (self.downs[down].actors.iter()).for_each(|actor| words[LOCALS + actor] = NONE);
        }
        for (actor, &local) in words[LOCALS..].iter().enumerate() {
            if !self.downs[down].actors.contains(&actor) {
                self.learn_inputs(code, actor, local);
            }
        }
        self.intern(code, &words)
    }

    /// The canonical image of a configuration, and the permutations that lead to it.
    pub fn canonical(
        &mut self,
        code: &mut dyn Code,
        of: Configuration,
    ) -> (Configuration, Box<[Permutation]>) {
        let words = Tuple::from_slice(self.lists.get(of));
        self.orbits.learn(code, Part::History, words[HISTORY]);
        for &local in &words[LOCALS..] {
            self.orbits.learn(code, Part::Local, local);
        }
        let (group, own) = (&self.orbits.group, self.down(of));
        let smallest = self.orbits.smallest(&words, own);
        let is_image = |it: &Down| {
            it.actors.len() == own.len()
                && own
                    .iter()
                    .all(|actor| it.actors.contains(&group.actor(*actor, smallest[0])))
        };
        let down = self
            .downs
            .iter()
            .position(is_image)
            .expect("the sets are closed under the group");
        (
            self.of(code, down, &self.orbits.permuted(&words, smallest[0])),
            smallest[..].into(),
        )
    }

    /// Notes a step from one configuration to another.
    pub fn note_step(&mut self, from: Configuration, to: Configuration) {
        self.dropped |= self.goals(from).pending & self.goals(to).idle;
    }

    /// `None` if the model takes no step.
    #[inline]
    pub fn step(
        &mut self,
        code: &mut dyn Code,
        from: Configuration,
        (actor, input): (usize, Input),
    ) -> Option<Step> {
        let words = self.lists.get(from);
        self.step_of(code, actor, (words[HISTORY], words[LOCALS + actor], input))
    }

    #[inline]
    fn step_of(&mut self, code: &mut dyn Code, actor: usize, key: (Id, Id, Input)) -> Option<Step> {
        self.steps.get(&key).copied().unwrap_or_else(|| {
            let step = match key.0 == self.initial[HISTORY] {
                true => self.learn_step(code, actor, key),
                false => self.learn_history(code, actor, key),
            };
            self.steps.insert(key, step);
            step
        })
    }

    fn recorded(
        &mut self,
        code: &mut dyn Code,
        key @ (history, envelope, is_received): (Id, Id, bool),
    ) -> Id {
        let number = self.records.len();
        *self.records.entry(key).or_insert_with(|| {
            if is_compared(number) {
                code.compare_records(history, envelope, is_received);
            }
            code.recorded(history, envelope, is_received)
        })
    }

    /// A step is the same with every history. The model takes it again only if the order of its
    /// envelopes may matter to the history.
    #[cold]
    fn learn_history(
        &mut self,
        code: &mut dyn Code,
        actor: usize,
        (history, local, input): (Id, Id, Input),
    ) -> Option<Step> {
        let Step(index, _) = self.step_of(code, actor, (self.initial[HISTORY], local, input))?;
        let sent = Words::from_slice(&self.stepped[index as usize].sent);
        let first = match input {
            Input::Deliver(envelope) => self.recorded(code, (history, envelope, true)),
            _ => history,
        };
        let mut changes = |from: Id, except: Option<usize>| {
            let others = sent.iter().enumerate().filter(|it| Some(it.0) != except);
            let results = others.map(|(at, it)| (at, self.recorded(code, (from, *it, false))));
            results
                .filter(|it| it.1 != from)
                .collect::<SmallVec<[_; 2]>>()
        };
        let next = match changes(first, None)[..] {
            [] => first,
            [(at, next)] if changes(next, Some(at)).is_empty() => next,
            _ => {
                code.step(&self.tuple(actor, history, local), actor, input)?
                    .history
            }
        };
        Some(Step(index, next))
    }

    fn tuple(&self, actor: usize, history: Id, local: Id) -> Tuple {
        let mut tuple = Tuple::from_slice(&self.initial);
        (tuple[HISTORY], tuple[LOCALS + actor]) = (history, local);
        tuple
    }

    #[cold]
    fn learn_step(
        &mut self,
        code: &mut dyn Code,
        actor: usize,
        (history, local, input): (Id, Id, Input),
    ) -> Option<Step> {
        let tuple = self.tuple(actor, history, local);
        if matches!(input, Input::Timeout(_)) {
            code.note(Mark::TakenLater, actor, input);
        }
        let outcome = code.step(&tuple, actor, input)?;
        outcome.sent.iter().for_each(|it| self.add_route(code, *it));
        self.learn_inputs(code, actor, outcome.local);
        let of_steps = self.safety.map(|it| it.of_steps);
        let of_steps = of_steps.filter(|it| *it != 0 && outcome.local != local);
        self.stepped.push(Stepped {
            local: outcome.local,
            sent: outcome.sent.into(),
            set: outcome.set.into(),
            shown: of_steps.map_or(0, |open| code.judge_step(&tuple, actor, input, open)),
        });
        let history = self.safety.map_or(history, |_| outcome.history);
        Some(Step(self.stepped.len() as u32 - 1, history))
    }

    /// The timers that a step sets.
    pub fn set_by(&self, step: Step) -> &[Id] {
        &self.stepped[step.0 as usize].set
    }

    /// The configuration after an actor's step. The envelopes to running actors are added to
    /// `network`.
    #[inline]
    pub fn after(
        &mut self,
        code: &mut dyn Code,
        (from, actor): (Configuration, usize),
        step: Step,
        network: &mut Words,
    ) -> Configuration {
        let (stepped, words) = (&self.stepped[step.0 as usize], self.lists.get(from));
        let sent = stepped.sent.iter().copied();
        network.extend(sent.filter(|it| self.is_up(from, self.route(*it).receiver as usize)));
        if (words[HISTORY], words[LOCALS + actor]) == (step.1, stepped.local) {
            return from;
        }
        let mut words = Tuple::from_slice(words);
        (words[HISTORY], words[LOCALS + actor]) = (step.1, stepped.local);
        self.intern(code, &words)
    }
}
