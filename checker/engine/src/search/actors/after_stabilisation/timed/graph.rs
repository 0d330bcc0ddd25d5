//! Builds the zone graph of one liveness property. The graph starts at *stabilisation*, the moment
//! when the network becomes synchronous.
//!
//! A node holds the actors' states at a time when no message is in flight, and a zone (bounds on
//! the timers). An edge fires one timer, and then delivers messages until none is left.
//!
//! # Free timers
//!
//! Five polling timers would need 120 zones, one for each order in which they can fire. To avoid
//! that, zones omit free timers. A timer is *free* if its remaining time is arbitrary and
//! independent of the other timers.
//!
//! Every timer is free at stabilisation. It stays free as long as it is idle and no other step sets
//! it. A timer is *idle* if its timeout and the resulting messages have no effect except to restart
//! the timer.
//!
//! # Symmetry
//!
//! Nodes that differ only by a permutation of the actors are merged. The same permutation must
//! apply to the actors' states, the set of crashed actors and the zone. Merging preserves cycles
//! and longest paths. It loses track of which actor takes a step, but that is harmless because the
//! search assumes no fairness.

use std::collections::BTreeSet;
use std::sync::Arc;

use foldhash::HashMap;
use smallvec::SmallVec;

use super::super::Context;
use super::super::configurations::{Configuration, IdList};
use super::exchanges::{CLIENT, Exchanges, State, Unfinished};
use super::schedule::Segment;
use super::watch::{Status, Watch};
use super::zones::{Firing, TimerList, Zones};
use crate::search::actors::ids::group::{IDENTITY, Permutation};
use crate::search::actors::ids::lists::Lists;
use crate::search::actors::ids::network::NONE;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Canonical, Event, Input, Part, at};
use crate::search::actors::plan::{Goal, Kind};
use crate::search::actors::verdicts::findings::TimedEvent;
use crate::search::component_search::Node;
use crate::search::component_search::tarjan::Target;

#[derive(Clone, Copy, Debug)]
pub struct Edge {
    pub to: Node,
    /// The timer that fires, as an index into the `timer_list` of the source node's zone. An edge
    /// from a start node fires no timer, and has `NONE` here.
    timer: u32,
    end: State,
    /// True if the liveness goal is required but does not hold, either in the source node or
    /// somewhere along this edge.
    pub is_due: bool,
    /// For a property "P leads to Q": true if the run is waiting for Q along this whole edge,
    /// including both ends. For any property, it is false if an actor crashes.
    pub continues: bool,
}

impl Target for Edge {
    fn to(&self) -> Node {
        self.to
    }
}

/// The tables and caches that the graphs of all properties share.
#[derive(Default)]
pub struct Shared {
    pub exchanges: Exchanges,
    pub zones: Zones,
    /// Caches the states that the system can be in after a timer has fired and all resulting
    /// messages are delivered. The key holds the actors' states, the timer, and the status of the
    /// property being checked (`Watch::pack`). The value is the id of a list in `exchanges.ends`.
    ends: HashMap<(Configuration, Id, Id), u32>,
    expansions: u32,
    canonical: HashMap<Configuration, (Configuration, Canonical)>,
    /// Caches the result of permuting the actors in a zone. The key is (zone id, permutation, id of
    /// the new zone's timer list). The value is the new zone's id.
    images: HashMap<(u32, Permutation, u32), u32>,
}

/// The zone graph of one property. It has two kinds of node:
///
/// * A start node holds the state in which the network becomes synchronous, including the messages
///   in flight.
/// * Any other node holds the actors' states and the bounds on their timers. For a property
///   "P leads to Q", the node also records whether the run is waiting for Q.
pub struct Graph {
    pub goal: Goal,
    /// Enables two reductions: symmetric nodes are merged, and zones may omit timers that do
    /// nothing but restart themselves. A path in the reduced graph is not always a run of the
    /// model.
    pub omits_timers: bool,
    nodes: Lists,
    /// The node from which each node was first reached, or `NONE`.
    parents: Vec<Node>,
    /// Caches the pending timers for each combination of actor states. The index is a
    /// `Configuration`, and the value is the id of an interned list.
    timer_lists: Vec<Option<u32>>,
}

pub struct Walker<'a, 'b> {
    pub graph: &'a mut Graph,
    pub shared: &'a mut Shared,
    pub context: &'a mut Context<'b>,
}

impl Graph {
    pub fn new(goal: Goal, omits_timers: bool) -> Self {
        Self {
            goal,
            omits_timers,
            nodes: Lists::default(),
            parents: Vec::new(),
            timer_lists: Vec::new(),
        }
    }

    pub fn len(&self) -> usize {
        self.parents.len()
    }

    fn intern(&mut self, encoded: &[Id], parent: Node) -> Node {
        let node = self.nodes.intern(encoded);
        if node as usize == self.parents.len() {
            self.parents.push(parent);
        }
        node
    }

    pub fn root(&mut self, configuration: Configuration, zone: u32) -> Node {
        self.intern(&[configuration, zone, 0], NONE)
    }

    /// Decodes `node` into three parts:
    ///
    /// * the actors' states;
    /// * the id of the zone (the bounds on when the timers expire);
    /// * for a property "P leads to Q", whether the run is waiting for Q.
    ///
    /// A node from which the search starts has no zone yet. For such a node, `Err` holds the whole
    /// state.
    pub fn parts(&self, node: Node) -> Result<(Configuration, u32, bool), State> {
        match *self.nodes.get(node) {
            [configuration, zone, is_open] => Ok((configuration, zone, is_open == 1)),
            ref start => Err(start[0]),
        }
    }

    fn watch(&self, is_open: bool, is_ordered: bool) -> Watch {
        Watch {
            property: self.goal.property,
            status: match (self.goal.kind, is_open) {
                (Kind::EventuallyAlways, _) => Status::Inside,
                (Kind::LeadsTo, false) => Status::Idle,
                (Kind::LeadsTo, true) => Status::Waiting,
                (Kind::DeliveriesEnd, _) => Status::Left,
            },
            is_ordered,
        }
    }
}

impl<'b> Walker<'_, 'b> {
    pub fn borrowed(&mut self) -> Walker<'_, 'b> {
        Walker {
            graph: self.graph,
            shared: self.shared,
            context: self.context,
        }
    }

    /// Interns a start node: a state in which the network becomes synchronous. `network` lists the
    /// messages in flight. `is_open` says whether a leads-to property is waiting for its goal.
    pub fn start(&mut self, configuration: Configuration, network: &[Id], is_open: bool) -> Node {
        let watch = self.graph.watch(is_open, self.graph.goal.is_ordered[0]);
        let exchanges = &mut self.shared.exchanges;
        for &envelope in network {
            (self.context.configurations).add_route(envelope);
        }
        let mut fresh = Vec::new();
        if self.graph.goal.has_fresh_timers {
            fresh.extend(
                self.context
                    .configurations
                    .spans(configuration)
                    .iter()
                    .map(|it| it.0),
            );
            fresh.sort_unstable();
        }
        let encoded = exchanges.begin(
            self.context.configurations,
            (configuration, watch),
            &fresh,
            network,
        );
        self.graph.intern(
            &[exchanges.keep(self.context.configurations, &encoded)],
            NONE,
        )
    }

    /// Time passes in a node while the actors wait for the next timeout. Returns the number of
    /// ticks that this wait adds to the worst-case duration of a path through `node`.
    pub fn wait(&self, node: Node) -> i64 {
        (self.graph.parts(node)).map_or(0, |(_, zone, _)| self.shared.zones.get(zone).wait())
    }

    /// True if the liveness goal is pending (required, but not yet reached) in `node`.
    pub fn is_due(&self, node: Node) -> bool {
        let (all, goal) = (&self.context.configurations, &self.graph.goal);
        (self.graph.parts(node)).is_ok_and(|(configuration, _, is_open)| match goal.kind {
            Kind::LeadsTo => is_open && all.applies(configuration, goal.property),
            Kind::DeliveriesEnd => false,
            Kind::EventuallyAlways => all.goals(configuration).pending >> goal.property & 1 == 1,
        })
    }

    /// A liveness property can declare a client that sends requests at intervals. Returns a
    /// delivery event for each of those requests whose receiver is up.
    fn requests(&self, configuration: Configuration) -> SmallVec<Event, 4> {
        let all = &*self.context.configurations;
        let envelopes = self.graph.goal.client.iter().flat_map(|it| &it.1);
        (envelopes.map(|it| (all.cache.model.link(*it).1, Input::Deliver(*it))))
            .filter(|it| !all.down(all.encoded(configuration)).contains(&it.0))
            .collect()
    }

    fn timer_list(&mut self, configuration: Configuration) -> u32 {
        at(&mut self.graph.timer_lists, configuration).unwrap_or_else(|| {
            let client = self.graph.goal.client.as_ref().map(|it| (CLIENT, it.0));
            let mut timers = self.context.configurations.spans(configuration);
            timers.extend(client.filter(|_| !self.requests(configuration).is_empty()));
            *at(&mut self.graph.timer_lists, configuration)
                .insert(self.shared.zones.intern_timers(timers.into()))
        })
    }

    /// Returns the encoded state at the moment when timer `id` expires, and the events to run next.
    ///
    /// * `CLIENT` is the client's retry timer. It restarts, and the client's requests are
    ///   delivered.
    /// * An actor's timer normally causes a timeout event. The model can forbid the timeout through
    ///   its `due` callback. The timer then restarts, and there is no event.
    fn causes(
        &mut self,
        (configuration, is_open): (Configuration, bool),
        id: Id,
    ) -> (Vec<Id>, SmallVec<Event, 4>) {
        let (set, causes) = match id {
            CLIENT => (Some(id), self.requests(configuration)),
            _ if !self.context.configurations.is_due(configuration, id) => {
                (Some(id), SmallVec::new())
            }
            _ => (None, SmallVec::from([self.timeout(id)])),
        };
        let first = (
            configuration,
            self.graph.watch(is_open, self.graph.goal.is_ordered[1]),
        );
        let encoded =
            (self.shared.exchanges).begin(self.context.configurations, first, set.as_slice(), &[]);
        (encoded, causes)
    }

    fn timeout(&self, id: Id) -> Event {
        (
            self.context.configurations.cache.model.owner(id),
            Input::Timeout(id),
        )
    }

    fn ends(
        &mut self,
        from @ (configuration, is_open): (Configuration, bool),
        id: Id,
    ) -> Result<IdList, Unfinished> {
        let watch = self.graph.watch(is_open, self.graph.goal.is_ordered[1]);
        let watch =
            self.shared
                .exchanges
                .watched(self.context.configurations, configuration, watch);
        // All properties share this cache. Each property can declare its own client, but all
        // clients use the timer id `CLIENT`. Subtract the property's index from that id, so that
        // different clients get different keys.
        let key = (
            configuration,
            id - Id::from(id == CLIENT) * watch.property as Id,
            watch.pack(),
        );
        let ends = match self.shared.ends.get(&key) {
            Some(known) => *known,
            None => {
                let (encoded, causes) = self.causes(from, id);
                let ends = self
                    .shared
                    .exchanges
                    .ends_after(self.context, encoded, &causes)?;
                *self.shared.ends.entry(key).or_insert(ends)
            }
        };
        Ok(IdList::from(self.shared.exchanges.ends.get(ends)))
    }

    /// The timers that were set along an edge whose last state is `end`.
    fn set(&self, end: State) -> &[Id] {
        self.context
            .configurations
            .lists
            .get(self.shared.exchanges.set(end))
    }

    /// True if the timeout of timer `id` and the resulting messages have no effect except to
    /// restart the timer.
    ///
    /// An error, such as an endless chain of messages, counts as false here. `Self::edges` reports
    /// such errors.
    fn is_idle(&mut self, from @ (configuration, is_open): (Configuration, bool), id: Id) -> bool {
        let goals = self.context.configurations.goals(configuration);
        let same = (
            configuration,
            self.graph.watch(is_open, false).after(goals).status,
        );
        let (ends, exchanges) = (self.ends(from, id), &self.shared.exchanges);
        let is_same = |end: &State| exchanges.standing(*end) == same && self.set(*end) == [id];
        ends.is_ok_and(|ends| ends.iter().all(is_same))
    }

    /// Returns the timers whose expiry times the search can ignore after following an edge of the
    /// graph. Ignoring them gives fewer clock zones. The result is a bit mask over `timer_list`.
    ///
    /// A timer can be ignored if both conditions hold:
    ///
    /// 1. Its remaining time is still arbitrary: the edge did not set the timer, and the previous
    ///    zone (`zone`) does not track it.
    /// 2. It does nothing but restart itself (`is_idle`).
    ///
    /// Condition 1 must be tested first, because `is_idle` fires the timer. A timer that fails
    /// condition 1 may be unable to expire yet, so firing it could explore unreachable states.
    fn free(
        &mut self,
        zone: Option<u32>,
        end: State,
        to: (Configuration, bool),
        timer_list: u32,
    ) -> u64 {
        let (zone, mut free) = (zone.map(|it| self.shared.zones.get(it)), 0);
        for (at, &(id, _)) in (0..u64::BITS).zip(&*self.shared.zones.timers(timer_list)) {
            let is_bound = self.set(end).contains(&id)
                || (zone.iter().flat_map(|it| it.timer_list.iter())).any(|it| it.0 == id);
            free |= u64::from(!is_bound && self.is_idle(to, id)) << at;
        }
        free
    }

    fn canonical(&mut self, configuration: Configuration, zone: u32) -> (Configuration, u32) {
        let all = &mut *self.context.configurations;
        if !self.graph.omits_timers || all.cache.group.order() == 1 {
            return (configuration, zone);
        }
        let known = self.shared.canonical.entry(configuration);
        let image = known.or_insert_with(|| all.canonical(configuration)).0;
        let timer_list = self.timer_list(image);
        let Shared {
            zones,
            canonical,
            images,
            ..
        } = &mut *self.shared;
        let cache = &mut self.context.configurations.cache;
        let mut renamed = |zone: u32, by: Permutation| match by {
            IDENTITY => zone,
            _ => *images.entry((zone, by, timer_list)).or_insert_with(|| {
                let timers = Arc::clone(&zones.get(zone).timer_list);
                let timers = timers.iter().map(|&(id, _)| match id {
                    CLIENT => id,
                    _ => cache.image(Part::Action, id, by),
                });
                zones.renamed(zone, &Vec::from_iter(timers), timer_list)
            }),
        };
        let Canonical { by, stabiliser, .. } = &canonical[&configuration].1;
        let first = renamed(zone, *by);
        if stabiliser.is_empty() {
            return (image, first);
        }
        let (mut open, mut seen) = (vec![first], BTreeSet::from([first]));
        while let Some(zone) = open.pop() {
            for &by in stabiliser {
                let next = renamed(zone, by);
                if seen.insert(next) {
                    open.push(next);
                }
            }
        }
        (image, seen.first().copied().unwrap_or(first))
    }

    fn edge(&mut self, from: Node, fired: Option<(u32, u32)>, end: State) -> Edge {
        let (configuration, status) = self.shared.exchanges.standing(end);
        let all = &*self.context.configurations;
        let down = |it| all.down(all.encoded(it)).len();
        let first = || {
            (self.graph.parts(from))
                .map_or_else(|it| self.shared.exchanges.standing(it).0, |it| it.0)
        };
        let has_crash = all.crashes_later.is_some() && down(first()) != down(configuration);
        let continues = !has_crash && !matches!(status, Status::Idle | Status::Triggered);
        let timer_list = self.timer_list(configuration);
        let is_open = matches!(status, Status::Waiting | Status::Triggered);
        let free = match self.graph.omits_timers {
            true => self.free(
                fired.map(|it| it.0),
                end,
                (configuration, is_open),
                timer_list,
            ),
            false => 0,
        };
        let set = self.shared.exchanges.set(end);
        let timers = self.context.configurations.lists.get(set);
        let firing = Firing {
            fired,
            timer_list,
            set,
            free,
            // Whether to reset the clock that measures how long the liveness property has been
            // waiting. `DeliveriesEnd` checks only for safety violations and livelock, so it does
            // not need this clock. Always resetting the clock then gives fewer distinct nodes.
            restarts: !continues || self.graph.goal.kind == Kind::DeliveriesEnd,
        };
        let zone = self.shared.zones.after(firing, timers);
        let (configuration, zone) = self.canonical(configuration, zone);
        Edge {
            to: (self.graph).intern(&[configuration, zone, is_open.into()], from),
            timer: fired.map_or(NONE, |it| it.1),
            end,
            // The edges without a crash cover the wait before it.
            is_due: !has_crash
                && (status == Status::Left && self.graph.goal.kind != Kind::DeliveriesEnd
                    || self.is_due(from)),
            continues,
        }
    }

    /// Whether the search has hit a limit.
    pub fn must_stop(&mut self) -> bool {
        self.shared.expansions = self.shared.expansions.wrapping_add(1);
        self.context.is_check_due(self.shared.expansions)
            && (self.graph.nodes.is_full() || self.context.must_stop())
    }

    /// Appends the outgoing edges of `node` to `edges`.
    ///
    /// # Errors
    ///
    /// If the search hits a limit, finds an endless chain of messages, or finds a safety violation.
    /// If that happens after a timeout, the error also holds the zone's list of timers and the
    /// position of the fired timer in that list.
    pub fn edges(
        &mut self,
        node: Node,
        edges: &mut Vec<Edge>,
    ) -> Result<(), (Unfinished, Option<(TimerList, usize)>)> {
        let (configuration, number, is_open) = match self.graph.parts(node) {
            Ok(parts) => parts,
            Err(first) => {
                let encoded = self
                    .shared
                    .exchanges
                    .encoded(self.context.configurations, first);
                let ends = self.shared.exchanges.ends_after(self.context, encoded, &[]);
                let ends = IdList::from(
                    self.shared
                        .exchanges
                        .ends
                        .get(ends.map_err(|it| (it, None))?),
                );
                edges.extend(ends.into_iter().map(|end| self.edge(node, None, end)));
                return Ok(());
            }
        };
        let zone = self.shared.zones.get(number);
        for timer in (0..zone.timer_list.len()).filter(|it| zone.can_fire(*it)) {
            let ends = self.ends((configuration, is_open), zone.timer_list[timer].0);
            let ends = ends.map_err(|it| (it, Some((Arc::clone(&zone.timer_list), timer))))?;
            let fired = Some((number, timer as u32));
            edges.extend(ends.into_iter().map(|end| self.edge(node, fired, end)));
        }
        Ok(())
    }

    /// An edge summarises several steps: usually a timeout and the deliveries that follow it. The
    /// graph does not store those steps, so this function recomputes them.
    pub fn segment(&mut self, from: Node, edge: &Edge) -> Segment {
        let (fired, moves): (_, Vec<TimedEvent>) = match self.graph.parts(from) {
            Ok((configuration, zone, is_open)) => {
                let timer_list = Arc::clone(&self.shared.zones.get(zone).timer_list);
                let (id, _) = timer_list[edge.timer as usize];
                let (encoded, causes) = self.causes((configuration, is_open), id);
                let mut moves =
                    Vec::from_iter(causes.is_empty().then(|| (Some(0), self.timeout(id))));
                moves.extend((self.shared.exchanges).path_between(
                    self.context,
                    &encoded,
                    &causes,
                    edge.end,
                ));
                (Some((timer_list, edge.timer as usize)), moves)
            }
            Err(first) => {
                let encoded = self
                    .shared
                    .exchanges
                    .encoded(self.context.configurations, first);
                (
                    None,
                    (self.shared.exchanges).path_between(self.context, &encoded, &[], edge.end),
                )
            }
        };
        Segment {
            fired,
            set: self.set(edge.end).to_vec(),
            restarts: !edge.continues,
            moves,
        }
    }

    pub fn segments(&mut self, mut from: Node, path: &[Edge]) -> Vec<Segment> {
        let segments =
            (path.iter()).map(|edge| self.segment(std::mem::replace(&mut from, edge.to), edge));
        segments.collect()
    }

    /// Rebuilds the steps of the first `count` edges on the path that discovered `node`.
    pub fn segments_to(&mut self, node: Node, count: usize) -> Vec<Segment> {
        let parent = |it: &Node| Some(self.graph.parents[*it as usize]).filter(|it| *it != NONE);
        let nodes: Vec<Node> = std::iter::successors(Some(node), parent).collect();
        self.shared.exchanges.is_replaying = true;
        let segments = nodes.windows(2).rev().take(count).map(|pair| {
            let mut edges = Vec::new();
            (self.edges(pair[1], &mut edges).ok()).expect("the search has expanded this node");
            let edge = edges.iter().find(|it| it.to == pair[0]);
            self.segment(pair[1], edge.expect("the search has taken this edge"))
        });
        let segments = segments.collect();
        self.shared.exchanges.is_replaying = false;
        segments
    }
}
