//! *Exchanges*: the deliveries and random choices between two timeouts. They take no time, so each is
//! computed once, without clocks.
//!
//! # The reduction
//!
//! Steps of different actors commute. Suppose that an actor takes a step, and that no run from there
//! sends it a message which it could have taken instead. Then no run without its steps does so either, so
//! every run can begin with one of its current steps: they are a *persistent set* (Godefroid, 1996). On
//! an ordered link, a new message waits behind the current one, so an actor that hears from only one
//! sender takes its messages at once.
//!
//! The skipped orders have no further ends, but they have further states on the way. The reduction
//! therefore waits until the goal has been false in this exchange, and never applies to a *leads to*
//! or to invariants.

use foldhash::HashSet;
use itertools::Itertools;
use smallvec::SmallVec;

use super::super::code::{Code, Goals, Input};
use super::super::configurations::{
    CHECK_EVERY, Configuration, Configurations, IN_FLIGHT_MAX, Words,
};
use super::super::lists::Lists;
use super::super::replay::{Event, Move};
use crate::search::actors::network::NONE;
use crate::search::actors::table::Id;
use crate::search::monitor::Monitor;
use crate::search::synchronous::{DEPTH_MAX, Mask, each};

/// The number of a state within an exchange. An *end* is one that is quiescent.
pub type State = u32;

/// The positions in a state. The envelopes follow, sorted by link if links are ordered, and else by rank.
const CONFIGURATION: usize = 0;
const WATCH: usize = 1;
const SET: usize = 2;
const NETWORK: usize = 3;

const UNSEEN: u32 = u32::MAX;
const ACTIVE: u32 = u32::MAX - 1;

/// The timeout of a client, among the timers that an exchange has set.
pub const CLIENT: Id = NONE;

/// What a property has seen of an exchange so far.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Status {
    /// The goal of an *eventually always* has been true in all states.
    Inside,
    /// It has been false in one.
    Left,
    /// A *leads to* has no open obligation.
    Idle,
    /// Its obligation has been open since before the exchange.
    Waiting,
    /// Its obligation was opened in this exchange.
    Triggered,
}

#[derive(Clone, Copy)]
pub struct Watch {
    pub property: usize,
    pub status: Status,
    pub is_ordered: bool,
}

impl Watch {
    pub fn after(self, goals: Goals) -> Self {
        use Status::{Idle, Inside, Left, Triggered, Waiting};
        let [is_pending, is_idle] =
            [goals.pending, goals.idle].map(|it| it >> self.property & 1 == 1);
        let status = match self.status {
            Inside if is_pending => Left,
            Idle if is_pending => Triggered,
            Waiting | Triggered if !is_pending && !is_idle => Idle,
            same => same,
        };
        Self { status, ..self }
    }

    /// All properties share the states that come after [`Status::Left`].
    fn word(self) -> Id {
        let property = self.property as u8 * u8::from(self.status != Status::Left);
        Id::from_le_bytes([property, self.status as u8, self.is_ordered.into(), 0])
    }

    fn of(word: Id) -> Self {
        use Status::{Idle, Inside, Left, Triggered, Waiting};
        let [property, status, is_ordered, _] = word.to_le_bytes();
        Self {
            property: property.into(),
            status: [Inside, Left, Idle, Waiting, Triggered][usize::from(status)],
            is_ordered: is_ordered == 1,
        }
    }
}

/// Why the ends of an exchange are unknown.
pub enum Unfinished {
    /// The time or the memory is used up, the user has interrupted, or a duration is unusable.
    Limit,
    /// These steps have a cycle after so many of them, or else keep reaching new states.
    Endless(Vec<Move>, Option<usize>),
    /// These steps violate these properties of states or steps.
    Unsafe(Vec<Move>, Mask),
}

impl Unfinished {
    /// The same, with earlier steps.
    pub fn after(self, earlier: impl FnOnce() -> Vec<Move>) -> Self {
        match self {
            Self::Limit => self,
            Self::Unsafe(later, shown) => Self::Unsafe([earlier(), later].concat(), shown),
            Self::Endless(later, cycle) => {
                let earlier = earlier();
                let cycle = cycle.map(|it| it + earlier.len());
                Self::Endless([earlier, later].concat(), cycle)
            }
        }
    }
}

/// The parts of a search that exchanges do not own.
pub struct Context<'a, 'b> {
    pub configurations: &'a mut Configurations,
    pub code: &'a mut dyn Code,
    pub monitor: &'a Monitor<'b>,
}

impl Context<'_, '_> {
    /// Checks the limits, if the state with this number is one of those that do.
    pub fn check_limits(&self, number: u32, states: &Lists) -> Result<(), Unfinished> {
        let is_over = number.is_multiple_of(CHECK_EVERY)
            && (states.is_full() || self.code.is_refused() || self.monitor.limit(0, 0).is_some());
        match is_over {
            true => Err(Unfinished::Limit),
            false => Ok(()),
        }
    }
}

/// A set of links. Links may share a bit, which only prevents reductions.
type Links = u64;

fn link(actors: usize, sender: usize, receiver: usize) -> Links {
    1 << ((sender * actors + receiver) % Links::BITS as usize)
}

/// The events of each actor are adjacent. The first has the links that must stay unused after it, if the
/// events of later actors are to be skipped.
type Events = SmallVec<[(Event, Option<Links>); 8]>;

/// A state whose successors are being searched.
struct Frame {
    state: State,
    events: Events,
    taken: usize,
    /// The result of the current event, and the links on which that event sends.
    next: Option<(State, Links)>,
    ends: Option<u32>,
    links: Links,
}

#[derive(Default)]
pub struct Exchanges {
    states: Lists,
    /// Sorted lists of timeouts, and of ends.
    sets: Lists,
    ends: Lists,
    /// By state: the number of its list of ends, once it is known.
    results: Vec<u32>,
    /// By state: the links on which any run from it sends.
    links: Vec<Links>,
    /// The properties whose goal was due in any state.
    pub due: Mask,
}

impl Exchanges {
    /// The configuration of a state, and what its property has seen.
    pub fn standing(&self, state: State) -> (Configuration, Status) {
        let words = self.states.get(state);
        (words[CONFIGURATION], Watch::of(words[WATCH]).status)
    }

    /// The timers that were set on the way to a state, and a number for that list.
    pub fn set(&self, state: State) -> (&[Id], u32) {
        let number = self.states.get(state)[SET];
        (self.sets.get(number), number)
    }

    /// The words of the first state of an exchange.
    pub fn begin(
        &mut self,
        context: &Context<'_, '_>,
        (configuration, watch): (Configuration, Watch),
        set: &[Id],
        network: &[Id],
    ) -> Words {
        let mut words = Words::from_slice(&[configuration, 0, self.sets.intern(set)]);
        words.extend_from_slice(network);
        self.settle(context, &mut words, watch);
        words
    }

    /// Sorts the network, and shows the configuration to the property.
    fn settle(&mut self, context: &Context<'_, '_>, words: &mut Words, before: Watch) {
        let watch = before.after(context.configurations.goals(words[CONFIGURATION]));
        if before.status != Status::Left && !matches!(watch.status, Status::Inside | Status::Idle) {
            self.due |= 1 << watch.property;
        }
        words[WATCH] = watch.word();
        let route = |envelope: &Id| context.configurations.route(*envelope);
        match watch.is_ordered {
            true => words[NETWORK..].sort_by_key(|it| (route(it).sender, route(it).receiver)),
            false => words[NETWORK..].sort_unstable_by_key(|it| route(it).rank),
        }
    }

    pub fn words(&self, state: State) -> Words {
        Words::from_slice(self.states.get(state))
    }

    pub fn intern(&mut self, words: &[Id]) -> State {
        let state = self.states.intern(words);
        if state as usize == self.results.len() {
            self.results.push(UNSEEN);
            self.links.push(0);
        }
        state
    }

    /// The state after an event, the links on which it sends, and the properties of steps that it violates.
    /// A client's envelope is not in flight.
    fn step(
        &mut self,
        context: &mut Context<'_, '_>,
        from: &[Id],
        event: Event,
    ) -> (State, Links, Mask) {
        let (mut words, mut links, mut shown) = (Words::from_slice(from), 0, 0);
        if let Some(at) = (from[NETWORK..].iter()).position(|it| event.1 == Input::Deliver(*it)) {
            words.remove(NETWORK + at);
        }
        let (all, watch) = (&mut *context.configurations, Watch::of(from[WATCH]));
        if let Some(stepped) = all.step(context.code, from[CONFIGURATION], event) {
            let (before, actors) = (words.len(), all.actors());
            shown = all.shown_by(stepped);
            words[CONFIGURATION] = all.after(
                context.code,
                (from[CONFIGURATION], event.0),
                stepped,
                &mut words,
            );
            for sent in &words[before..] {
                links |= link(actors, event.0, all.route(*sent).receiver as usize);
            }
            let (known, set) = (self.sets.get(from[SET]), all.set_by(stepped));
            if !set.iter().all(|it| known.contains(it)) {
                let set: Words = known.iter().merge(set).dedup().copied().collect();
                words[SET] = self.sets.intern(&set);
            }
        }
        self.settle(context, &mut words, watch);
        (self.intern(&words), links, shown)
    }

    /// The events that a state enables. The actors that are likely to allow the reduction come first.
    fn events(&self, context: &mut Context<'_, '_>, state: State) -> Events {
        let (words, all) = (self.states.get(state), &*context.configurations);
        let (configuration, watch) = (words[CONFIGURATION], Watch::of(words[WATCH]));
        let mut events = Events::new();
        if all.has_choices(configuration) {
            let inputs = all.inputs(configuration).into_iter();
            let choices = inputs.filter(|it| matches!(it.1, Input::Choose(_)));
            events.extend(choices.map(|choice| (choice, None)));
        }
        let link_of = |it: &Id| {
            (
                all.route(*it).sender as usize,
                all.route(*it).receiver as usize,
            )
        };
        let same = |a: &Id, b: &Id| a == b || watch.is_ordered && link_of(a) == link_of(b);
        for queue in words[NETWORK..].chunk_by(same) {
            events.push(((link_of(&queue[0]).1, Input::Deliver(queue[0])), None));
        }
        if watch.status != Status::Left || events.len() < 2 || all.safety.is_some() {
            return events;
        }
        let sender = |event: &Event| match event.1 {
            Input::Deliver(envelope) => link_of(&envelope).0,
            _ => event.0,
        };
        let routes: SmallVec<[(usize, usize); 8]> =
            events.iter().map(|it| (sender(&it.0), it.0.0)).collect();
        let mut ranked: SmallVec<[_; 8]> = (routes.iter().zip(events))
            .map(|(&(from, to), (event, _))| {
                let own = routes.iter().filter(|it| it.1 == to).count();
                // The receivers of a broadcast rarely hear from anybody else.
                let fellows = routes.iter().filter(|it| own == 1 && it.0 == from).count();
                ((own, std::cmp::Reverse(fellows), to), event)
            })
            .collect();
        ranked.sort_by_key(|it| it.0);
        let (actors, mut last) = (all.actors(), None);
        let events = ranked.into_iter().map(|(_, event @ (actor, _))| {
            let could_overtake =
                |it: &usize| *it != actor && !(watch.is_ordered && routes.contains(&(*it, actor)));
            let senders = (0..actors).filter(could_overtake);
            let links = || senders.fold(0, |links, it| links | link(actors, it, actor));
            (event, (last.replace(actor) != Some(actor)).then(links))
        });
        events.collect()
    }

    fn enter(&mut self, context: &mut Context<'_, '_>, state: State) -> Frame {
        self.results[state as usize] = ACTIVE;
        Frame {
            state,
            events: self.events(context, state),
            taken: 0,
            next: None,
            ends: None,
            links: 0,
        }
    }

    fn leave(&mut self, frame: &Frame) {
        let at = frame.state as usize;
        self.results[at] = (frame.ends).unwrap_or_else(|| self.ends.intern(&[frame.state]));
        self.links[at] = frame.links;
    }

    /// Adds the ends of the current successor to a frame.
    fn merge(&mut self, frame: &mut Frame, (next, sent): (State, Links)) {
        let (ends, ((actor, _), unused)) = (self.results[next as usize], frame.events[frame.taken]);
        let later = self.links[next as usize];
        frame.links |= sent | later;
        frame.ends = Some(match frame.ends {
            Some(known) if known != ends => {
                let both = self.ends.get(known).iter().merge(self.ends.get(ends));
                let both: Words = both.dedup().copied().collect();
                self.ends.intern(&both)
            }
            _ => ends,
        });
        frame.next = None;
        frame.taken += 1;
        if unused.is_some_and(|unused| later & unused == 0) {
            let own = frame.events[frame.taken..]
                .iter()
                .take_while(|it| it.0.0 == actor);
            frame.events.truncate(frame.taken + own.count());
        }
    }

    /// The ends of all runs from a state.
    pub fn ends(
        &mut self,
        context: &mut Context<'_, '_>,
        root: State,
    ) -> Result<Words, Unfinished> {
        let mut stack = Vec::new();
        if self.results[root as usize] == UNSEEN {
            if let shown @ 1.. = context.configurations.shown(self.standing(root).0) {
                return Err(Unfinished::Unsafe(Vec::new(), shown));
            }
            stack.push(self.enter(context, root));
        }
        while let Some(frame) = stack.last_mut() {
            let Some(&(event, _)) = frame.events.get(frame.taken) else {
                self.leave(frame);
                stack.pop();
                continue;
            };
            let mut shown = 0;
            let (next, sent) = *frame.next.get_or_insert_with(|| {
                let (next, sent, by_step) = self.step(context, &self.words(frame.state), event);
                shown = by_step;
                (next, sent)
            });
            let result = self.results[next as usize];
            if result < ACTIVE && shown == 0 {
                self.merge(frame, (next, sent));
                continue;
            }
            let grows = stack.len() > DEPTH_MAX || self.states.get(next).len() > IN_FLIGHT_MAX;
            let moves = || Vec::from_iter(stack.iter().map(|it| (None, it.events[it.taken].0)));
            let checked = match shown | context.configurations.shown(self.standing(next).0) {
                shown @ 1.. => Err(Unfinished::Unsafe(moves(), shown)),
                _ if result == ACTIVE || grows => Err(Unfinished::Endless(
                    moves(),
                    stack.iter().position(|it| it.state == next),
                )),
                _ => context.check_limits(next, &self.states),
            };
            if let Err(unfinished) = checked {
                (stack.iter()).for_each(|it| self.results[it.state as usize] = UNSEEN);
                return Err(unfinished);
            }
            stack.push(self.enter(context, next));
        }
        Ok(Words::from_slice(
            self.ends.get(self.results[root as usize]),
        ))
    }

    /// The ends after these causes. They come in any order, and each has its own exchange.
    pub fn ends_after(
        &mut self,
        context: &mut Context<'_, '_>,
        from: &[Id],
        causes: &[Event],
    ) -> Result<Words, Unfinished> {
        match *causes {
            [] => {
                let state = self.intern(from);
                self.ends(context, state)
            }
            [cause] => match self.step(context, from, cause) {
                (first, _, 0) => {
                    (self.ends(context, first)).map_err(|it| it.after(|| vec![(Some(0), cause)]))
                }
                (.., shown) => Err(Unfinished::Unsafe(vec![(Some(0), cause)], shown)),
            },
            _ => {
                let (all, mut seen) = (
                    Mask::MAX >> (Mask::BITS as usize - causes.len()),
                    HashSet::default(),
                );
                let first = self.intern(from);
                self.orders(context, causes, (first, all, all), &mut seen)?;
                Ok(seen
                    .iter()
                    .filter(|it| it.2 == 0)
                    .map(|it| it.0)
                    .sorted()
                    .dedup()
                    .collect())
            }
        }
    }

    /// Visits the orders of the `unused` causes from an end. A cause that has no effect now may also
    /// come now, so only those that have had an effect all along are still `needed`.
    fn orders(
        &mut self,
        context: &mut Context<'_, '_>,
        causes: &[Event],
        (state, unused, needed): (State, Mask, Mask),
        seen: &mut HashSet<(State, Mask, Mask)>,
    ) -> Result<(), Unfinished> {
        let from = self.words(state);
        let has_effect = |it: &usize| {
            (context.configurations)
                .step(context.code, from[CONFIGURATION], causes[*it])
                .is_some()
        };
        let effective: Mask = each(unused).filter(has_effect).map(|it| 1 << it).sum();
        if !seen.insert((state, unused, needed & effective)) {
            return Ok(());
        }
        for at in each(effective) {
            let (cause, others) = (&causes[at..=at], !(1 << at));
            for end in self.ends_after(context, &from, cause)? {
                let later = self.orders(
                    context,
                    causes,
                    (end, unused & others, needed & effective & others),
                    seen,
                );
                later.map_err(|it| it.after(|| self.way(context, &from, cause, end)))?;
            }
        }
        Ok(())
    }

    /// The steps to one of the ends of [`Self::ends_after`]. Each cause has a delay of 0.
    pub fn way(
        &mut self,
        context: &mut Context<'_, '_>,
        from: &[Id],
        causes: &[Event],
        end: State,
    ) -> Vec<Move> {
        const KNOWN: &str = "the search has reached this end";
        let firsts = (0..causes.len().max(1)).find_map(|at| {
            let mut rest = causes.to_vec();
            let cause = (at < rest.len()).then(|| rest.remove(at));
            let own = self.ends_after(context, from, cause.as_slice()).ok()?;
            let between = own.into_iter().find(|it| {
                let words = self.words(*it);
                (self.ends_after(context, &words, &rest)).is_ok_and(|ends| ends.contains(&end))
            });
            Some((cause, between?, rest))
        });
        let (cause, between, rest) = firsts.expect(KNOWN);
        let (mut state, mut way) = match cause {
            Some(cause) => (self.step(context, from, cause).0, vec![(Some(0), cause)]),
            None => (self.intern(from), Vec::new()),
        };
        while state != between {
            let words = self.words(state);
            let step = self
                .events(context, state)
                .into_iter()
                .find_map(|(event, _)| {
                    let (next, ..) = self.step(context, &words, event);
                    let ends = Some(self.results[next as usize]).filter(|it| *it < ACTIVE)?;
                    self.ends
                        .get(ends)
                        .contains(&between)
                        .then_some((event, next))
                });
            let (event, next) = step.expect(KNOWN);
            way.push((None, event));
            state = next;
        }
        let words = self.words(between);
        if !rest.is_empty() {
            way.extend(self.way(context, &words, &rest, end));
        }
        way
    }
}
