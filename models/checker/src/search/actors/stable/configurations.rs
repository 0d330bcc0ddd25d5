//! Stores post-stabilisation *configurations*, and caches the actors' steps. A configuration
//! consists of the local states, the history and the set of actors that stay down.

use foldhash::HashMap;
use smallvec::SmallVec;

use crate::search::actors::ids::group::Permutation;
use crate::search::actors::ids::lists::Lists;
use crate::search::actors::ids::network::{HISTORY, LAST_DELIVERED, LOCALS, NONE};
use crate::search::actors::ids::obsolete::ObsoleteMessages;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, Event, Goals, Input, Tuple, at, locals};
use crate::search::actors::model::Mark;
use crate::search::actors::model::span::Span;
use crate::search::actors::plan::Down;
use crate::search::synchronous::Mask;

/// With more messages than this in flight, the search assumes that their number grows forever.
pub const IN_FLIGHT_MAX: usize = 256;
/// A report shows this many steps of an endless sequence that has no cycle.
pub const SHOWN_STEPS: usize = 40;
/// The search checks its resource limits once per this many states.
pub const CHECK_EVERY: u32 = 1 << 12;

/// The position at which a configuration stores the index of its set of crashed actors. It takes
/// the place of the last delivered message, which this search does not need.
const DOWN: usize = LAST_DELIVERED;

pub type IdList = SmallVec<[Id; 24]>;

/// The id of an interned configuration: the local states, the history and the crashed actors. A
/// liveness search resets the history, and erases the states of crashed actors.
pub type Configuration = u32;

/// The safety properties that are checked after stabilisation.
#[derive(Clone, Copy)]
pub struct Safety {
    /// The properties that have no example or counterexample yet.
    pub open: Mask,
    /// Whether any property can read which actors are down.
    pub sees_crashes: bool,
}

/// The result of one actor's step. `sent` and `set` are indexes into [`Configurations::lists`].
/// They identify the envelopes that the step sends and the timers that it sets.
#[derive(Clone, Copy)]
pub struct Step {
    local: Id,
    history: Id,
    /// The sent envelopes, except those addressed to a nonexistent actor.
    sent: u32,
    pub set: u32,
    pub violated: Mask,
}

/// An envelope's sender, receiver and sort key.
#[derive(Clone, Copy, Default)]
pub struct Route {
    /// The sort key, which numbers envelopes from 1 in order of discovery. Envelope ids are
    /// unsuitable for sorting, because they depend on thread timing.
    pub sort_key: u32,
    pub sender: u32,
    pub receiver: u32,
}

pub struct Configurations {
    pub cache: Cache,
    pub downs: Vec<Down>,
    pub safety: Option<Safety>,
    /// The number of ids that encode one configuration.
    pub width: usize,
    pub all: Lists,
    /// The status of the liveness properties in each configuration. Empty in a safety search.
    goals: Vec<Goals>,
    /// Each configuration's violated properties. Covers only properties that read the whole state.
    witnessed: HashMap<Configuration, Mask>,
    /// True once the search has seen a local state with a pending random choice.
    pub may_choose: bool,
    /// The timeouts and random choices of each local state.
    inputs: HashMap<Id, Vec<Input>>,
    spans: HashMap<Id, Vec<(Id, Span)>>,
    /// One representative state of a crashed actor for each equivalence class. Two states are
    /// equivalent if no property can tell them apart.
    representatives: HashMap<(usize, u32), Id>,
    /// The cached step for each history, local state and input.
    steps: HashMap<(Id, Id, Input), Option<Step>>,
    /// The interned lists of envelopes and of timeouts. Lists of timeouts are sorted.
    pub lists: Lists,
    /// Detects messages that their receivers will ignore forever. If `None`, they stay in flight.
    pub obsolete: Option<ObsoleteMessages>,
    routes: Vec<Route>,
    envelopes: u32,
    /// The "P leads to Q" properties in which P became false again before Q held.
    pub dropped: Mask,
}

impl Configurations {
    /// Creates an empty store. `downs[0]` must contain no actors.
    pub fn new(cache: &Cache, downs: Vec<Down>, safety: Option<Safety>) -> Self {
        Self {
            cache: cache.fork(safety.map_or(0, |it| it.open)),
            downs,
            safety,
            width: cache.model.initial().0.len(),
            all: Lists::default(),
            goals: Vec::new(),
            witnessed: HashMap::default(),
            may_choose: false,
            inputs: HashMap::default(),
            spans: HashMap::default(),
            representatives: HashMap::default(),
            steps: HashMap::default(),
            lists: Lists::default(),
            obsolete: None,
            routes: Vec::new(),
            envelopes: 0,
            dropped: 0,
        }
    }

    pub fn encoded(&self, configuration: Configuration) -> &[Id] {
        self.all.get(configuration)
    }

    /// The actors that stay down.
    #[inline]
    pub fn down(&self, encoded: &[Id]) -> &[usize] {
        &self.downs[encoded[DOWN] as usize].actors
    }

    /// Copies the configuration, replacing the local state of each crashed actor with `NONE`.
    pub fn running(&self, encoded: &[Id]) -> Tuple {
        let mut running = Tuple::from_slice(&encoded[..self.width]);
        (self.down(encoded).iter()).for_each(|actor| running[LOCALS + actor] = NONE);
        running
    }

    pub fn is_due(&mut self, configuration: Configuration, timeout: Id) -> bool {
        let running = self.running(self.encoded(configuration));
        self.cache.is_due(&running, timeout)
    }

    pub fn goals(&self, configuration: Configuration) -> Goals {
        self.goals
            .get(configuration as usize)
            .copied()
            .unwrap_or_default()
    }

    /// The safety properties that have no example or counterexample yet.
    #[inline]
    pub fn open(&self) -> Mask {
        self.safety.map_or(0, |it| it.open)
    }

    fn needs_whole_states(&self) -> bool {
        self.open() & self.cache.properties.unscoped != 0
    }

    /// Returns the undecided state properties for which a configuration is an example or a
    /// counterexample. Only the changes since `before` are evaluated, so that configuration must
    /// have decided nothing. Pass an empty `before` to evaluate everything.
    #[inline]
    pub fn witnessed(&mut self, before: &[Id], encoded: &[Id]) -> Mask {
        if self.open() == 0 {
            return 0;
        }
        let mut witnessed = self
            .cache
            .witnessed_in_scopes(before, &encoded[..self.width]);
        if self.needs_whole_states() {
            let configuration = self.intern(encoded);
            witnessed |= self.witnessed.get(&configuration).unwrap_or(&0);
        }
        witnessed & self.open()
    }

    /// The timeouts and the random choices of the running actors.
    pub fn inputs(&self, encoded: &[Id]) -> impl Iterator<Item = Event> {
        let running = self.running(encoded).into_iter().skip(LOCALS).enumerate();
        let own = |(actor, local)| self.inputs[&local].iter().map(move |input| (actor, *input));
        running.filter(|it| it.1 != NONE).flat_map(own)
    }

    fn learn_inputs(&mut self, actor: usize, local: Id) {
        self.inputs.entry(local).or_insert_with(|| {
            let inputs = self.cache.model.inputs(local);
            (inputs.iter()).for_each(|input| self.cache.note(Mark::Pending, (actor, *input)));
            self.may_choose |= inputs.iter().any(|it| matches!(it, Input::Choose(_)));
            inputs
        });
    }

    /// The timeouts of the running actors, each with its minimum and maximum duration.
    pub fn spans(&mut self, configuration: Configuration) -> Vec<(Id, Span)> {
        let (running, mut all) = (self.running(self.encoded(configuration)), Vec::new());
        for &local in locals(&running).iter().filter(|it| **it != NONE) {
            all.extend_from_slice(
                (self.spans.entry(local)).or_insert_with(|| self.cache.model.spans(local)),
            );
        }
        all
    }

    /// Returns the route of `envelope`, which must be registered by `step` or `add_route` first.
    #[inline]
    pub fn route(&self, envelope: Id) -> Route {
        self.routes[envelope as usize]
    }

    pub fn add_route(&mut self, envelope: Id) -> Route {
        let route = at(&mut self.routes, envelope);
        if route.sort_key == 0 {
            let link = <[usize; 2]>::from(self.cache.model.link(envelope));
            [route.sender, route.receiver] = link.map(|it| it.min(NONE as usize) as u32);
            self.envelopes += 1;
            route.sort_key = self.envelopes;
        }
        *route
    }

    /// Interns the first `width` ids of `encoded` as a configuration.
    pub fn intern(&mut self, encoded: &[Id]) -> Configuration {
        let (encoded, known) = (&encoded[..self.width], self.all.len());
        let (number, down) = (
            self.all.intern(encoded),
            &self.downs[encoded[DOWN] as usize],
        );
        match self.safety {
            _ if (number as usize) < known => {}
            None => self
                .goals
                .push(self.cache.goals(encoded).of(down.properties)),
            Some(Safety { open, sees_crashes }) if self.needs_whole_states() => {
                let down = if sees_crashes { &down.actors[..] } else { &[] };
                let (_, witnessed) = self.cache.evaluate((encoded, &[]), down, open);
                self.witnessed
                    .extend((witnessed != 0).then_some((number, witnessed)));
            }
            Some(_) => {}
        }
        number
    }

    /// Interns the configuration in which the actors `downs[down]` have crashed. Keeps only the
    /// data that properties may read.
    pub fn of(&mut self, down: usize, tuple: &[Id]) -> Configuration {
        let mut encoded = Tuple::from_slice(tuple);
        encoded[DOWN] = down as Id;
        if self.safety.is_none() {
            encoded[HISTORY] = self.cache.model.initial().0[HISTORY];
        }
        for (actor, local) in encoded[LOCALS..].iter_mut().enumerate() {
            if !self.downs[down].actors.contains(&actor) {
                self.learn_inputs(actor, *local);
            } else if self.safety.is_none() {
                *local = NONE;
            } else if !self.needs_whole_states() {
                *local = *self
                    .representatives
                    .entry((actor, self.cache.class(*local)))
                    .or_insert(*local);
            }
        }
        self.intern(&encoded)
    }

    /// Returns the canonical form of a configuration, and the permutations that produce that form.
    pub fn canonical(&mut self, of: Configuration) -> (Configuration, SmallVec<[Permutation; 8]>) {
        let (encoded, mut least) = (self.all.get(of), self.cache.group.all().collect());
        let own = &self.downs[encoded[DOWN] as usize].actors;
        self.cache.keep_least(encoded, own, &mut least);
        let (image, group) = (self.cache.tuple_image(encoded, least[0]), &self.cache.group);
        let is_image = |it: &Down| {
            it.actors.len() == own.len()
                && own
                    .iter()
                    .all(|actor| it.actors.contains(&group.actor(*actor, least[0])))
        };
        let down = self.downs.iter().position(is_image);
        (
            self.of(down.expect("the sets are closed under the group"), &image),
            least[..].into(),
        )
    }

    /// Returns the step that `actor` takes on `input`, or `None` if the model takes no step.
    #[inline]
    pub fn step(&mut self, encoded: &[Id], (actor, input): Event) -> Option<Step> {
        let key = (encoded[HISTORY], encoded[LOCALS + actor], input);
        self.steps.get(&key).copied().unwrap_or_else(|| {
            let step = self.learn_step(actor, key);
            *self.steps.entry(key).or_insert(step)
        })
    }

    #[cold]
    fn learn_step(
        &mut self,
        actor: usize,
        (history, local, input): (Id, Id, Input),
    ) -> Option<Step> {
        if matches!(input, Input::Timeout(_)) {
            self.cache.note(Mark::TakenLater, (actor, input));
        }
        let (outcome, actors) = (self.cache.step(local, input)?, (self.width - LOCALS) as u32);
        // Record the step, so that `ObsoleteMessages::check` can verify that obsolete messages stay
        // obsolete. Skip timeouts, because they fire only when no message is in flight.
        if let Some(obsolete) = self
            .obsolete
            .as_mut()
            .filter(|_| !matches!(input, Input::Timeout(_)))
        {
            obsolete.note_step(local, (actor, input), outcome.local);
        }
        let mut sent = outcome.sent.clone();
        sent.retain(|it| self.add_route(*it).receiver < actors);
        self.learn_inputs(actor, outcome.local);
        Some(Step {
            local: outcome.local,
            history: match self.safety {
                Some(_) => self
                    .cache
                    .history_after(history, (local, input), &outcome.sent),
                None => history,
            },
            sent: self.lists.intern(&sent),
            set: self.lists.intern(&outcome.set),
            violated: outcome.violated,
        })
    }

    /// After a step of `actor`, removes the messages that their receivers will ignore forever.
    /// `encoded[old]` holds the messages that were already in flight before the step.
    #[inline]
    pub fn forget_obsolete(
        &mut self,
        encoded: &mut Vec<Id>,
        old: std::ops::Range<usize>,
        actor: usize,
    ) {
        let Some(obsolete) = &mut self.obsolete else {
            return;
        };
        for at in (old.start..encoded.len()).rev() {
            let receiver = self.routes[encoded[at] as usize].receiver as usize;
            if (receiver == actor || at >= old.end)
                && obsolete.contains(&self.cache, encoded[LOCALS + receiver], encoded[at])
            {
                encoded.remove(at);
            }
        }
    }

    /// Applies `step` to the configuration in `encoded`. Appends each sent envelope to `encoded`,
    /// unless its receiver is down.
    #[inline]
    pub fn apply(&self, encoded: &mut Vec<Id>, actor: usize, step: Step) {
        (encoded[HISTORY], encoded[LOCALS + actor]) = (step.history, step.local);
        let (down, sent) = (self.down(encoded), self.lists.get(step.sent).iter());
        encoded.extend(sent.filter(|it| {
            down.iter()
                .all(|actor| *actor as u32 != self.route(**it).receiver)
        }));
    }
}
