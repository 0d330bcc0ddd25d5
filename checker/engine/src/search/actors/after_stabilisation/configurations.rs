//! Stores states and caches steps for the searches that start at stabilisation, the moment when the
//! system becomes synchronous.
//!
//! A *configuration* is a state without its network. It consists of each actor's local state, the
//! model's history variable, and the set of crashed actors. A parameter named `encoded` holds a
//! configuration as `width` ids, which may be followed by the ids of the messages in flight.

use foldhash::HashMap;
use itertools::Itertools;
use smallvec::SmallVec;

use crate::search::actors::ids::lists::Lists;
use crate::search::actors::ids::network::{HISTORY, LAST_DELIVERED, LOCALS, NONE};
use crate::search::actors::ids::obsolete::ObsoleteMessages;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, Canonical, Event, Goals, Input, Tuple, at, locals};
use crate::search::actors::model::Mark;
use crate::search::actors::model::span::Span;
use crate::search::actors::plan::Down;
use crate::search::component_search::Mask;

/// If more than this many messages are in flight, the search assumes that the number of messages
/// grows without bound. The verdict is then undecided, and names this limit.
pub const IN_FLIGHT_MAX: usize = 256;
/// A run that keeps reaching new states has no end and no cycle, so a report must cut it short. The
/// report shows this many steps of the endless part. This affects only how a run is shown.
pub const SHOWN_STEPS: usize = 40;
/// The search checks its memory once per this many states. This affects only speed.
pub const CHECK_EVERY: u32 = 1 << 12;

/// In an encoded state, `encoded[DOWN]` says which actors have crashed. The value is an index into
/// `Configurations::downs`.
///
/// Before stabilisation, the same position holds the last delivered message. That message is not
/// needed afterwards, so the position is reused.
const DOWN: usize = LAST_DELIVERED;

pub type IdList = SmallVec<Id, 24>;

/// Identifies a state without its network: the actors' local states, the model's history variable
/// and the set of crashed actors.
///
/// Liveness properties read neither the history nor the local states of crashed actors. A liveness
/// search therefore replaces both with constants.
pub type Configuration = u32;

#[derive(Clone, Copy)]
pub struct Safety {
    /// The properties that have no example or counterexample yet.
    pub open: Mask,
    /// The properties whose example or counterexample ends the search.
    pub ending: Mask,
    /// Whether any property can read which actors are down, and the messages in flight.
    pub sees_crashes: bool,
}

#[derive(Clone, Copy)]
pub struct Step {
    local: Id,
    history: Id,
    /// The list of sent envelopes, as an index into `Configurations::lists`. The list omits
    /// envelopes that are addressed to a nonexistent actor.
    sent: u32,
    /// The list of timers that the step sets, as an index into `Configurations::lists`.
    pub set: u32,
    pub violated: Mask,
}

#[derive(Clone, Copy, Default)]
pub struct Route {
    /// The search numbers envelopes from 1 as it discovers them, and sorts them by this number. It
    /// cannot sort by their interned ids, because those depend on thread timing.
    pub sort_key: u32,
    pub sender: u32,
    pub receiver: u32,
}

pub struct Configurations {
    pub cache: Cache,
    pub downs: Vec<Down>,
    pub safety: Option<Safety>,
    /// Set if actors may crash at any moment. The mask has the leads-to properties, whose
    /// obligations outlast a set of crashed actors that they do not tolerate.
    pub crashes_later: Option<Mask>,
    /// The length of each list in `all`.
    pub width: usize,
    pub all: Lists,
    /// The status of the liveness properties, indexed by `Configuration`. Empty in a safety search.
    goals: Vec<Goals>,
    /// The properties for which a `Configuration` is an example or a counterexample. This map is
    /// filled only while some property needs to read the whole state.
    witnessed: HashMap<Configuration, Mask>,
    /// True once the search has seen a local state with a pending random choice.
    pub may_choose: bool,
    /// The timeouts and random choices that are pending in each local state.
    inputs: HashMap<Id, Vec<Input>>,
    spans: HashMap<Id, Vec<(Id, Span)>>,
    /// A crashed actor takes no more steps, so its local state matters only to the properties.
    /// Local states that no property can tell apart form a class. This maps `(actor, class)` to the
    /// one local state that stands for the whole class.
    representatives: HashMap<(usize, u32), Id>,
    /// Caches `step`. The key is `(history variable, actor's local state, input)`.
    steps: HashMap<(Id, Id, Input), Option<Step>>,
    /// The interned lists of envelopes and of timeouts. Lists of timeouts are sorted.
    pub lists: Lists,
    /// Detects messages that the receiver will ignore forever, so that the search can drop them.
    /// `None` disables this reduction.
    pub obsolete: Option<ObsoleteMessages>,
    routes: Vec<Route>,
    envelopes: u32,
    /// The "P leads to Q" properties in which P became false again before Q held.
    pub dropped: Mask,
    /// `Properties::panic`, if a step that panics ends the search.
    pub ending_panic: Mask,
    pub has_panicked: bool,
}

impl Configurations {
    /// `downs` lists the sets of actors that may be down after stabilisation. The first set must be
    /// empty.
    pub fn new(cache: &Cache, downs: Vec<Down>, safety: Option<Safety>) -> Self {
        Self {
            cache: cache.fork(safety.map_or(0, |it| it.open)),
            downs,
            safety,
            crashes_later: None,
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
            ending_panic: 0,
            has_panicked: false,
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

    /// Whether the liveness property `index` must hold with the configuration's crashed actors.
    pub fn applies(&self, configuration: Configuration, index: usize) -> bool {
        self.downs[self.encoded(configuration)[DOWN] as usize].properties >> index & 1 == 1
    }

    /// Each actor that may crash now, with the index in `downs` of the resulting set.
    pub fn crashes(&self, encoded: &[Id]) -> impl Iterator<Item = (usize, usize)> {
        let (own, all) = (
            self.down(encoded),
            self.crashes_later.map_or(&[][..], |_| &self.downs),
        );
        all.iter().enumerate().filter_map(move |(at, next)| {
            let added = next.actors.iter().filter(|it| !own.contains(it));
            let added = *added.exactly_one().ok()?;
            (next.actors.len() > own.len()).then_some((added, at))
        })
    }

    /// Stops `actor`, and drops the messages to it from `encoded[network..]`.
    pub fn crash(&mut self, encoded: &mut Vec<Id>, network: usize, actor: usize) -> Configuration {
        let (_, down) = self
            .crashes(encoded)
            .find(|it| it.0 == actor)
            .expect("the crash is tolerated");
        let next = self.of(down, &encoded[..self.width]);
        encoded[..self.width].copy_from_slice(self.encoded(next));
        (encoded.extract_if(network.., |it| self.route(*it).receiver as usize == actor))
            .for_each(drop);
        next
    }

    pub fn running(&self, encoded: &[Id]) -> Tuple {
        let mut running = Tuple::from(&encoded[..self.width]);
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

    /// Returns the safety properties for which the state `encoded` is an example or a
    /// counterexample. Omits the properties that already have a verdict.
    ///
    /// `before` is an earlier state. To save time, the parts of `encoded` that are the same in
    /// `before` are not checked again. This is sound only if `before` is neither an example nor a
    /// counterexample. Pass an empty `before` to check all parts.
    #[inline]
    pub fn witnessed(&mut self, before: &[Id], encoded: &[Id], network: &[Id]) -> Mask {
        if self.open() == 0 {
            return 0;
        }
        let mut witnessed = self
            .cache
            .witnessed_in_scopes(before, &encoded[..self.width]);
        if self.needs_whole_states()
            && self.safety.is_some_and(|it| it.sees_crashes)
            && !network.is_empty()
        {
            // `ignore_network` is only a declaration, so show the properties the real messages.
            let (down, open) = (&self.downs[encoded[DOWN] as usize].actors, self.open());
            witnessed |= (self
                .cache
                .evaluate((&encoded[..self.width], network), down, open))
            .1;
        } else if self.needs_whole_states() {
            let configuration = self.intern(encoded);
            witnessed |= self.witnessed.get(&configuration).unwrap_or(&0);
        }
        witnessed & self.open()
    }

    /// Lists the pending timeouts and random choices of all actors that have not crashed.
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

    /// The timers that the running actors have set, each with its minimum and maximum duration.
    pub fn spans(&mut self, configuration: Configuration) -> Vec<(Id, Span)> {
        let (running, mut all) = (self.running(self.encoded(configuration)), Vec::new());
        for &local in locals(&running).iter().filter(|it| **it != NONE) {
            all.extend_from_slice(
                (self.spans.entry(local)).or_insert_with(|| self.cache.model.spans(local)),
            );
        }
        all
    }

    /// `add_route` must have been called for `envelope`. `step` calls it for every sent envelope.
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

    pub fn intern(&mut self, encoded: &[Id]) -> Configuration {
        let (encoded, known) = (&encoded[..self.width], self.all.len());
        let (number, down) = (
            self.all.intern(encoded),
            &self.downs[encoded[DOWN] as usize],
        );
        match self.safety {
            _ if (number as usize) < known => {}
            None => self.goals.push(
                self.cache
                    .goals(encoded)
                    .of(down.properties | self.crashes_later.unwrap_or(0)),
            ),
            Some(Safety {
                open, sees_crashes, ..
            }) if self.needs_whole_states() => {
                let down = if sees_crashes { &down.actors[..] } else { &[] };
                let (_, witnessed) = self.cache.evaluate((encoded, &[]), down, open);
                self.witnessed
                    .extend((witnessed != 0).then_some((number, witnessed)));
            }
            Some(_) => {}
        }
        number
    }

    /// Takes the encoded state `tuple`, marks the actors in `downs[down]` as crashed, and interns
    /// the result. Erases data that neither a step nor a property will read, so that equivalent
    /// states get the same id.
    pub fn of(&mut self, down: usize, tuple: &[Id]) -> Configuration {
        let mut encoded = Tuple::from(tuple);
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

    /// Returns the state's canonical form under symmetry, and how it results.
    pub fn canonical(&mut self, of: Configuration) -> (Configuration, Canonical) {
        let encoded = self.all.get(of);
        let own = &self.downs[encoded[DOWN] as usize].actors;
        let canonical = Canonical::of(&mut self.cache, encoded, own);
        let (image, group) = (
            self.cache.tuple_image(encoded, canonical.by),
            &self.cache.group,
        );
        let is_image = |it: &Down| {
            it.actors.len() == own.len()
                && own
                    .iter()
                    .all(|actor| it.actors.contains(&group.actor(*actor, canonical.by)))
        };
        let down = self.downs.iter().position(is_image);
        (
            self.of(down.expect("the sets are closed under the group"), &image),
            canonical,
        )
    }

    #[inline]
    pub fn step(&mut self, encoded: &[Id], (actor, input): Event) -> Option<Step> {
        // An actor can crash in the middle of a client's requests.
        if self.crashes_later.is_some() && self.down(encoded).contains(&actor) {
            return None;
        }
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
        if let Input::Deliver(envelope) = input {
            let (src, dst) = self.cache.model.link(envelope);
            if self.cache.model.model.is_broken(src.into(), dst.into()) {
                return None;
            }
        }
        let (outcome, actors) = (self.cache.step(local, input)?, (self.width - LOCALS) as u32);
        self.has_panicked |= self.cache.is_panic(&outcome);
        // The search drops a message in flight if it expects the receiver to ignore that message
        // forever. Record this step, so that `ObsoleteMessages::check` can verify that the actor
        // still ignores such messages afterwards. Timeouts need no check, because they fire only
        // when no message is in flight.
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
                Some(_) => self.cache.history_after(history, (local, input), &outcome),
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

    /// Applies `step` to the state `encoded`, which ends with the envelopes in flight. Drops the
    /// envelopes that the step sends to crashed actors.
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
