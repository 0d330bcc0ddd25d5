//! Searches what can happen between two timeouts, once the network has stabilised.
//!
//! A timeout triggers a series of deliveries and random choices, called an *exchange*. The exchange
//! ends in a *quiescent* state, where no delivery or choice is pending. An exchange takes no time,
//! so its outcomes do not depend on the clocks, and can be cached.
//!
//! If actors may crash after stabilisation, they do so within an exchange or at its end. An actor
//! does nothing between two exchanges, so a later crash adds no run, and only shortens the wait.
//!
//! # Partial-order reduction
//!
//! * **Claim:** from a state, the enabled steps of one actor, A, suffice to reach every final state
//!   of the exchange. Steps of different actors commute, so every run can be reordered to begin
//!   with one of A's steps. These steps are a *persistent set* (Godefroid, 1996).
//! * **Condition:** until A takes one of those steps, no other actor can send A a message that A
//!   could receive first. A new message on a non-empty FIFO link is harmless, because it queues
//!   behind the messages already in flight.
//! * **Check:** the search takes one of A's steps, and explores the runs that follow. Those runs
//!   include everything that the other actors can do without A. `Exchanges::merge` then tests
//!   whether any of those runs sends A a message that breaks the condition.
//!
//! The reduction skips intermediate states, so it never applies to leads-to properties or
//! invariants. For "eventually always P", it matters only whether P is false somewhere in the
//! exchange. Once a run has reached a state where P is false, the reduction therefore applies to
//! the rest of that run.

use foldhash::{HashMap, HashSet};
use itertools::Itertools;

use super::super::Context;
use super::super::configurations::{Configuration, Configurations, IN_FLIGHT_MAX, IdList};
use super::memo::Memo;
use super::watch::{Status, Watch};
use crate::search::FingerprintBits::Bits128;
use crate::search::actors::ids::lists::Lists;
use crate::search::actors::ids::network::{LOCALS, NONE};
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Event, Input};
use crate::search::actors::verdicts::findings::TimedEvent;
use crate::search::component_search::{Mask, each};
use crate::search::fingerprint::{Fingerprint, fingerprint};
use crate::search::short::sort_short;

/// The id of a state in `Exchanges::kept`.
pub type State = u32;

/// A state is encoded as a slice of ids. The first `Configurations::width` ids describe the actors
/// and the history. These constants are offsets into the rest of the slice:
///
/// * `WATCH`: the status of the liveness property being checked.
/// * `SET`: the id of a list of the timers that have been started so far.
/// * `NETWORK` onwards: the messages in flight, sorted so that equal states have equal encodings.
const WATCH: usize = 0;
const SET: usize = 1;
const NETWORK: usize = 2;

/// The search looks for a cycle at this depth, and at each higher power of two. This affects only
/// speed.
const CYCLE_DEPTH_MIN: usize = 128;

/// The timer id of the client's retry timer.
pub const CLIENT: Id = NONE;

/// Why the search could not follow every run until the network was empty.
pub enum Unfinished {
    /// Time or memory ran out, the user interrupted, or a timer has an unsupported duration.
    Limit,
    /// The network never drains on this run. The second field is the index at which the run's cycle
    /// begins, or `None` if the run keeps reaching new states.
    Endless(Vec<TimedEvent>, Option<usize>),
    /// This run violates the safety properties in the mask.
    Unsafe(Vec<TimedEvent>, Mask),
}

impl Unfinished {
    /// Prepends the `earlier` steps to the run.
    pub fn after(self, earlier: impl FnOnce() -> Vec<TimedEvent>) -> Self {
        match self {
            Self::Limit => self,
            Self::Unsafe(later, witnessed) => Self::Unsafe([earlier(), later].concat(), witnessed),
            Self::Endless(later, cycle) => {
                let earlier = earlier();
                let cycle = cycle.map(|it| it + earlier.len());
                Self::Endless([earlier, later].concat(), cycle)
            }
        }
    }
}

/// A bit set of (sender, receiver) pairs. Two pairs may share a bit. That is safe: at worst, the
/// search misses a chance to apply the partial-order reduction.
type Links = u64;

fn link(actors: usize, sender: usize, receiver: usize) -> Links {
    1 << ((sender * actors + receiver) % Links::BITS as usize)
}

/// Summarises all the runs that start in one state and continue until the network is empty.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
struct Summary {
    /// The links on which at least one run sends a message. Only the partial-order reduction needs
    /// them. A safety check does not use that reduction, and leaves this set empty.
    links: Links,
    /// The final states of the runs. This is an index into `Exchanges::ends`, which stores sets of
    /// states. It is `NONE` until the search finds the first final state.
    ends: u32,
}

/// A state on the stack of the depth-first search.
struct Frame {
    state: Fingerprint,
    result: Summary,
    /// The summary of the successor that was searched last, as an index into
    /// `Exchanges::summaries`.
    last: u32,
    /// The index in `Exchanges::encoded` at which this frame's state begins.
    encoded: usize,
    /// The index in `Exchanges::events` at which this frame's enabled events begin.
    events: usize,
    /// The index in `Exchanges::events` of the event being explored.
    taken: usize,
}

#[derive(Default)]
pub struct Exchanges {
    /// The states in which a search began or ended. To save memory, the actors' states and the
    /// history are replaced by a single `Configuration` id.
    kept: Lists,
    /// Sets of states in which runs end. Each set is a sorted list of ids from `kept`.
    pub ends: Lists,
    /// Maps the fingerprint of a state to an index into `summaries`.
    memo: Memo,
    summaries: Vec<Summary>,
    numbers: HashMap<Summary, u32>,
    visits: u32,
    frames: Vec<Frame>,
    encoded: Vec<Id>,
    /// The enabled events of all the states in `frames`, concatenated. Within one state's events,
    /// those of the same actor are adjacent.
    events: Vec<Event>,
    /// True while the steps of a run that the search has already found are being rebuilt. The time
    /// and memory limits must not interrupt that work.
    pub is_replaying: bool,
    /// The liveness properties that were waiting for their goal in some visited state.
    pub due: Mask,
}

fn may_reduce(all: &Configurations, encoded: &[Id]) -> bool {
    all.safety.is_none()
        && all.crashes_later.is_none()
        && Watch::unpack(encoded[all.width + WATCH]).status == Status::Left
}

/// Whether an exchange may end in a state with these enabled events. Crashes come last.
fn is_quiescent(events: &[Event]) -> bool {
    events.first().is_none_or(|it| it.1 == Input::Crash)
}

/// Appends the enabled events, in an order that helps the partial-order reduction.
#[inline]
fn list_events(all: &Configurations, encoded: &[Id], events: &mut Vec<Event>) {
    let (first, network) = (events.len(), &encoded[all.width + NETWORK..]);
    if all.may_choose {
        events.extend(
            all.inputs(encoded)
                .filter(|it| matches!(it.1, Input::Choose(_))),
        );
    }
    let link_of = |it: &Id| {
        (
            all.route(*it).sender as usize,
            all.route(*it).receiver as usize,
        )
    };
    let is_ordered = Watch::unpack(encoded[all.width + WATCH]).is_ordered;
    let mut previous = None;
    for envelope in network {
        let (from, to) = link_of(envelope);
        let queue = if is_ordered {
            (from, to)
        } else {
            (*envelope as usize, 0)
        };
        if previous.replace(queue) != Some(queue) {
            events.push((to, Input::Deliver(*envelope)));
        }
    }
    events.extend(all.crashes(encoded).map(|it| (it.0, Input::Crash)));
    if events.len() > first + 1 && may_reduce(all, encoded) {
        // Count the events per sender and per receiver, in 4-bit counters. An overflow is harmless,
        // because the counts only guide the order of the search.
        let shift = |actor: usize| actor % 16 * 4;
        let sender = |it: &Event| {
            if let Input::Deliver(id) = it.1 {
                link_of(&id).0
            } else {
                it.0
            }
        };
        let (mut sent, mut received) = (0_u64, 0_u64);
        for event in &events[first..] {
            sent = sent.wrapping_add(1 << shift(sender(event)));
            received = received.wrapping_add(1 << shift(event.0));
        }
        // The partial-order reduction needs an actor to which no other actor is about to send. The
        // receivers of a broadcast usually qualify, so try them first. An actor is probably such a
        // receiver if it has exactly one enabled delivery, and the sender has many messages in
        // flight.
        let is_exact = events.len() < first + 16;
        sort_short(&mut events[first..], |it| {
            match received >> shift(it.0) & 15 {
                1 if is_exact => (!sent >> shift(sender(it)) & 15, it.0),
                own => (16 + own, it.0),
            }
        });
    }
}

impl Exchanges {
    pub fn standing(&self, state: State) -> (Configuration, Status) {
        let encoded = self.kept.get(state);
        (encoded[0], Watch::unpack(encoded[1 + WATCH]).status)
    }

    /// The timers that the actors started on their way to `state`. The result is the id of a list
    /// in `Configurations::lists`.
    pub fn set(&self, state: State) -> u32 {
        self.kept.get(state)[1 + SET]
    }

    pub fn encoded(&self, all: &Configurations, state: State) -> Vec<Id> {
        let encoded = self.kept.get(state);
        [all.encoded(encoded[0]), &encoded[1..]].concat()
    }

    pub fn keep(&mut self, all: &mut Configurations, encoded: &[Id]) -> State {
        let mut short = IdList::from(&encoded[all.width - 1..]);
        short[0] = all.intern(encoded);
        self.kept.intern(&short)
    }

    /// Returns the status of a liveness property after a step. `before` is the status before the
    /// step, and `configuration` identifies the actors' states after the step.
    pub fn watched(
        &mut self,
        all: &Configurations,
        configuration: Configuration,
        before: Watch,
    ) -> Watch {
        let watch = before.after(all.goals(configuration));
        if before.status != Status::Left && !matches!(watch.status, Status::Inside | Status::Idle) {
            self.due |= 1 << watch.property;
        }
        watch
    }

    /// Encodes the state in which a search starts. The argument `set` lists the timers that have
    /// just been started.
    pub fn begin(
        &mut self,
        all: &mut Configurations,
        (configuration, watch): (Configuration, Watch),
        set: &[Id],
        network: &[Id],
    ) -> Vec<Id> {
        let own = [
            self.watched(all, configuration, watch).pack(),
            all.lists.intern(set),
        ];
        let mut encoded = [all.encoded(configuration), &own, network].concat();
        Self::sort(all, &mut encoded);
        encoded
    }

    #[inline]
    fn sort(all: &Configurations, encoded: &mut [Id]) {
        let (own, network) = encoded[all.width..].split_at_mut(NETWORK);
        match Watch::unpack(own[WATCH]).is_ordered {
            true => sort_short(network, |it| {
                (all.route(*it).sender, all.route(*it).receiver)
            }),
            false => sort_short(network, |it| all.route(*it).sort_key),
        }
    }

    /// Applies `event` to the state `encoded`. Returns the links on which the step sends messages,
    /// and the properties that the step violates. The result omits properties that already have a
    /// verdict.
    ///
    /// `event` may deliver a message that is not in flight. That is how client requests arrive.
    #[inline]
    fn step(
        &mut self,
        all: &mut Configurations,
        encoded: &mut Vec<Id>,
        event: Event,
    ) -> (Links, Mask) {
        let (width, mut links) = (all.width, 0);
        if event.1 == Input::Crash {
            let (watch, next) = (
                Watch::unpack(encoded[width + WATCH]),
                all.crash(encoded, width + NETWORK, event.0),
            );
            encoded[width + WATCH] = self.watched(all, next, watch).pack();
            return (0, 0);
        }
        if let Some(at) = encoded[width + NETWORK..]
            .iter()
            .position(|it| event.1 == Input::Deliver(*it))
        {
            encoded.remove(width + NETWORK + at);
        }
        let (Some(step), before) = (all.step(encoded, event), encoded.len()) else {
            return (0, 0);
        };
        all.apply(encoded, event.0, step);
        for sent in encoded[before..].iter().filter(|_| all.safety.is_none()) {
            links |= link(width - LOCALS, event.0, all.route(*sent).receiver as usize);
        }
        let has_sent = encoded.len() > before;
        all.forget_obsolete(encoded, width + NETWORK..before, event.0);
        if has_sent {
            Self::sort(all, encoded);
        }
        let (known, set) = (all.lists.get(encoded[width + SET]), all.lists.get(step.set));
        if !set.iter().all(|it| known.contains(it)) {
            let set: IdList = known.iter().merge(set).dedup().copied().collect();
            encoded[width + SET] = all.lists.intern(&set);
        }
        let watch = Watch::unpack(encoded[width + WATCH]);
        if watch.status != Status::Left {
            let configuration = all.intern(encoded);
            encoded[width + WATCH] = self.watched(all, configuration, watch).pack();
        }
        (links, step.violated & (all.open() | all.ending_panic))
    }

    fn path(&self) -> Vec<TimedEvent> {
        self.frames
            .iter()
            .map(|it| (None, self.events[it.taken]))
            .collect()
    }

    /// If the result for the state `encoded` is cached, returns its index in `self.summaries`.
    /// Otherwise pushes the state onto the search stack, and returns `None`.
    #[inline]
    fn enter(
        &mut self,
        context: &mut Context<'_>,
        encoded: &[Id],
    ) -> Result<Option<u32>, Unfinished> {
        let (state, depth) = (fingerprint(&encoded, Bits128), self.frames.len());
        if let known @ Some(_) = self.memo.get(state) {
            return Ok(known);
        }
        if depth >= CYCLE_DEPTH_MIN && depth.is_power_of_two() {
            let (mut depths, mut frames) = (HashMap::default(), self.frames.iter().enumerate());
            if let Some((begins, ends)) =
                frames.find_map(|(at, it)| Some((depths.insert(it.state, at)?, at)))
            {
                return Err(Unfinished::Endless(
                    self.path()[..ends].to_vec(),
                    Some(begins),
                ));
            }
        }
        let before = &self.encoded[self.frames.last().map_or(0, |it| it.encoded)..];
        let network = &encoded[context.configurations.width + NETWORK..];
        if let witnessed @ 1.. = context.configurations.witnessed(before, encoded, network) {
            return Err(Unfinished::Unsafe(self.path(), witnessed));
        }
        if encoded.len() > context.configurations.width + IN_FLIGHT_MAX
            || depth > IN_FLIGHT_MAX && depth > context.depth_max()
        {
            return Err(Unfinished::Endless(self.path(), None));
        }
        self.visits = self.visits.wrapping_add(1);
        if context.is_check_due(self.visits)
            && !self.is_replaying
            && (self.kept.is_full() || self.ends.is_full() || context.must_stop())
        {
            return Err(Unfinished::Limit);
        }
        let (result, events) = (
            Summary {
                links: 0,
                ends: NONE,
            },
            self.events.len(),
        );
        self.frames.push(Frame {
            state,
            result,
            last: NONE,
            encoded: self.encoded.len(),
            events,
            taken: events,
        });
        self.encoded.extend_from_slice(encoded);
        list_events(context.configurations, encoded, &mut self.events);
        Ok(None)
    }

    #[inline]
    fn leave(&mut self, all: &mut Configurations) -> u32 {
        let mut frame = self.frames.pop().expect("a state is active");
        if is_quiescent(&self.events[frame.events..]) {
            let end = self.keep(all, &IdList::from(&self.encoded[frame.encoded..]));
            let crashed = match frame.result.ends {
                NONE => &[],
                known => self.ends.get(known),
            };
            frame.result.ends =
                (self.ends).intern(&IdList::from_iter(crashed.iter().copied().merge([end])));
        }
        if self.summaries.get(frame.last as usize) != Some(&frame.result) {
            frame.last = *self.numbers.entry(frame.result).or_insert_with(|| {
                self.summaries.push(frame.result);
                self.summaries.len() as u32 - 1
            });
        }
        self.encoded.truncate(frame.encoded);
        self.events.truncate(frame.events);
        self.memo.insert(frame.state, frame.last);
        frame.last
    }

    /// Adds the result of one successor, `self.summaries[number]`, to the result of the state on
    /// top of the stack. If the partial-order reduction applies to the actor that took the step,
    /// discards the remaining events of all other actors.
    #[inline]
    fn merge(&mut self, all: &Configurations, number: u32) {
        let frame = self.frames.last_mut().expect("a state is active");
        let next = self.summaries[number as usize];
        frame.last = number;
        let (own, encoded) = (&mut frame.result, &self.encoded[frame.encoded..]);
        own.links |= next.links;
        own.ends = match own.ends {
            known if known == NONE || known == next.ends => next.ends,
            known => {
                let both = self.ends.get(known).iter().merge(self.ends.get(next.ends));
                self.ends.intern(&IdList::from_iter(both.dedup().copied()))
            }
        };
        let (actor, actors) = (self.events[frame.taken].0, all.width - LOCALS);
        let is_first = frame.taken == frame.events || self.events[frame.taken - 1].0 != actor;
        frame.taken += 1;
        let is_queued = |sender: usize| {
            let mut routes = encoded[all.width + NETWORK..]
                .iter()
                .map(|it| all.route(*it));
            Watch::unpack(encoded[all.width + WATCH]).is_ordered
                && routes.any(|it| (it.sender as usize, it.receiver as usize) == (sender, actor))
        };
        let could_overtake =
            |it: usize| it != actor && next.links & link(actors, it, actor) != 0 && !is_queued(it);
        if is_first && may_reduce(all, encoded) && !(0..actors).any(could_overtake) {
            let own = self.events[frame.taken..]
                .iter()
                .take_while(|it| it.0 == actor);
            self.events.truncate(frame.taken + own.count());
        }
    }

    fn search(
        &mut self,
        context: &mut Context<'_>,
        mut encoded: Vec<Id>,
    ) -> Result<u32, Unfinished> {
        let mut result = self.enter(context, &encoded)?;
        while let Some(last) = self.frames.len().checked_sub(1) {
            result.inspect(|it| self.merge(context.configurations, *it));
            let Some(&event) = self.events.get(self.frames[last].taken) else {
                result = Some(self.leave(context.configurations));
                continue;
            };
            self.encoded[self.frames[last].encoded..].clone_into(&mut encoded);
            match self.step(context.configurations, &mut encoded, event) {
                (links, 0) => self.frames[last].result.links |= links,
                (_, violated) => return Err(Unfinished::Unsafe(self.path(), violated)),
            }
            result = self.enter(context, &encoded)?;
        }
        Ok(self.summaries[result.expect("the root is finished") as usize].ends)
    }

    /// Starts in the state `encoded`, and delivers messages until the network is empty. Returns the
    /// set of possible final states, as an index into `self.ends`.
    fn ends_of(&mut self, context: &mut Context<'_>, encoded: Vec<Id>) -> Result<u32, Unfinished> {
        self.memo.recent = 0;
        self.search(context, encoded).inspect_err(|_| {
            self.frames.clear();
            self.encoded.clear();
            self.events.clear();
        })
    }

    /// Applies the events `causes` to the state `from`, and delivers messages until the network is
    /// empty. Returns the possible final states, as an index into `self.ends`.
    ///
    /// `causes` may be empty, or hold one timeout, or hold a client's requests. The search tries
    /// the requests in every order, and empties the network after each request.
    pub fn ends_after(
        &mut self,
        context: &mut Context<'_>,
        mut from: Vec<Id>,
        causes: &[Event],
    ) -> Result<u32, Unfinished> {
        match *causes {
            [] => self.ends_of(context, from),
            [cause] => match self.step(context.configurations, &mut from, cause) {
                (_, 0) => {
                    (self.ends_of(context, from)).map_err(|it| it.after(|| vec![(Some(0), cause)]))
                }
                (_, witnessed) => Err(Unfinished::Unsafe(vec![(Some(0), cause)], witnessed)),
            },
            _ => {
                let all = Mask::MAX >> (Mask::BITS as usize - causes.len());
                let (first, mut seen) =
                    (self.keep(context.configurations, &from), HashSet::default());
                self.orders(context, causes, (first, all, all), &mut seen)?;
                let ends = seen.iter().filter(|it| it.2 == 0).map(|it| it.0);
                Ok(self
                    .ends
                    .intern(&IdList::from_iter(ends.sorted_unstable().dedup())))
            }
        }
    }

    /// Delivers the client's requests (`causes`) in every order. Adds the resulting states to
    /// `seen`.
    ///
    /// `unused` and `needed` are bit masks over `causes`. `unused` marks the requests that can
    /// still arrive. `needed` marks the requests that must arrive before the run may end.
    ///
    /// The masks differ when a request has no effect in `state`. That request could arrive now and
    /// be ignored, so this function clears its bit in `needed`. The request could instead arrive
    /// later and have an effect, so its bit in `unused` stays set.
    fn orders(
        &mut self,
        context: &mut Context<'_>,
        causes: &[Event],
        (state, unused, needed): (State, Mask, Mask),
        seen: &mut HashSet<(State, Mask, Mask)>,
    ) -> Result<(), Unfinished> {
        let from = self.encoded(context.configurations, state);
        let has_effect = |it: &usize| context.configurations.step(&from, causes[*it]).is_some();
        let effective: Mask = each(unused).filter(has_effect).map(|it| 1 << it).sum();
        if !seen.insert((state, unused, needed & effective)) {
            return Ok(());
        }
        for at in each(effective) {
            let (cause, others) = (&causes[at..=at], !(1 << at));
            let ends = self.ends_after(context, from.clone(), cause)?;
            for end in IdList::from(self.ends.get(ends)) {
                let later = self.orders(
                    context,
                    causes,
                    (end, unused & others, needed & effective & others),
                    seen,
                );
                later.map_err(|it| it.after(|| self.path_between(context, &from, cause, end)))?;
            }
        }
        Ok(())
    }

    fn leads_to(
        &mut self,
        context: &mut Context<'_>,
        from: &[Id],
        causes: &[Event],
        end: State,
    ) -> bool {
        let ends = self.ends_after(context, from.to_vec(), causes);
        ends.is_ok_and(|it| self.ends.get(it).contains(&end))
    }

    /// Rebuilds the steps of a run from the state `from` to the state `end`. `end` must be among
    /// the states that `ends_after` returns for the same `from` and `causes`.
    ///
    /// In the result, the events from `causes` have the delay `Some(0)`. All others have `None`.
    pub fn path_between(
        &mut self,
        context: &mut Context<'_>,
        from: &[Id],
        causes: &[Event],
        end: State,
    ) -> Vec<TimedEvent> {
        const KNOWN: &str = "the search has reached this end";
        let was_replaying = std::mem::replace(&mut self.is_replaying, true);
        let first = (0..causes.len().max(1)).find_map(|at| {
            let mut rest = causes.to_vec();
            let cause = (at < rest.len()).then(|| rest.remove(at));
            let own = self
                .ends_after(context, from.to_vec(), cause.as_slice())
                .ok()?;
            let between = IdList::from(self.ends.get(own)).into_iter().find(|it| {
                let encoded = self.encoded(context.configurations, *it);
                match rest.is_empty() {
                    true => *it == end,
                    false => self.leads_to(context, &encoded, &rest, end),
                }
            });
            Some((cause, between?, rest))
        });
        let (mut next, between, rest) = first.expect(KNOWN);
        let (mut encoded, mut path) = (from.to_vec(), Vec::from_iter(next.map(|it| (Some(0), it))));
        loop {
            next.map(|event| self.step(context.configurations, &mut encoded, event));
            let mut events = Vec::new();
            list_events(context.configurations, &encoded, &mut events);
            if is_quiescent(&events) && self.keep(context.configurations, &encoded) == between {
                break;
            }
            next = events
                .into_iter()
                .find(|it| self.leads_to(context, &encoded, &[*it], between));
            path.push((None, next.expect(KNOWN)));
        }
        if !rest.is_empty() {
            path.extend(self.path_between(context, &encoded, &rest, end));
        }
        self.is_replaying = was_replaying;
        path
    }
}
