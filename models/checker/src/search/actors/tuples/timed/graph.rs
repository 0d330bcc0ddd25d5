//! The graph of one property's runs: its nodes are quiescent configurations with zones, and its edges
//! are timeouts with their exchanges.
//!
//! # Free timers
//!
//! A timer is *idle* in a configuration if its exchange changes nothing and only sets it again. At
//! stabilisation it may have any time left. That stays true at each later moment for as long as it is
//! idle, whatever the other timers do. It is then *free*, and need not be in the zone. Five participants
//! that poll a coordinator would otherwise have a zone for each of their 120 orders.
//!
//! # Symmetry
//!
//! A node is replaced by its canonical image, with its zone and the actors that are down. No fairness is
//! assumed, so the quotient has the same cycles and the same longest paths.

use std::sync::Arc;

use foldhash::HashMap;
use smallvec::SmallVec;

use super::super::code::Input;
use super::super::configurations::{Configuration, Words};
use super::super::group::{IDENTITY, Part, Permutation};
use super::super::lists::Lists;
use super::super::replay::{Event, Move};
use super::exchanges::{CLIENT, Context, Exchanges, State, Status, Unfinished, Watch};
use super::schedule::Leg;
use super::zones::{Firing, Shape, Zones};
use crate::search::actors::network::NONE;
use crate::search::actors::span::Span;
use crate::search::actors::table::Id;
use crate::search::synchronous::Node;
use crate::search::synchronous::tarjan::Target;

#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Kind {
    EventuallyAlways,
    LeadsTo,
    /// No goal is ever due. The search looks only for deliveries that never end, and for
    /// violations of safety if the configurations check it.
    DeliveriesEnd,
}

/// A liveness property without the model's types.
#[derive(Clone)]
pub struct Goal {
    /// Its index among the model's liveness properties.
    pub property: usize,
    pub kind: Kind,
    /// Whether it is expected to hold, and whether its violation ends the whole search.
    pub expected: bool,
    pub ends_search: bool,
    /// In ticks.
    pub deadline: Option<i64>,
    /// The interval and the envelopes of its client.
    pub client: Option<(Span, Vec<Id>)>,
    /// Whether links keep their order from stabilisation on, and from the first timeout on.
    pub is_ordered: [bool; 2],
}

#[derive(Clone, Copy, Debug)]
pub struct Edge {
    pub to: Node,
    /// The index of the timer that fires, or `NONE` for the exchange at stabilisation.
    timer: u32,
    end: State,
    /// Whether the goal is due at the time of this edge, before or during its exchange.
    pub is_due: bool,
    /// Whether the same wait for the goal can go on after it. That of an *eventually always* always
    /// can.
    pub continues: bool,
}

impl Target for Edge {
    fn to(&self) -> Node {
        self.to
    }
}

/// The parts of a search that all properties share.
#[derive(Default)]
pub struct Shared {
    pub exchanges: Exchanges,
    zones: Zones,
    canonical: HashMap<Configuration, (Configuration, Box<[Permutation]>)>,
    /// By zone, permutation and the shape of the permuted configuration.
    images: HashMap<(u32, Permutation, u32), u32>,
}

/// A node is a configuration, a zone, and whether an obligation is open. The node of a
/// stabilisation has the first state of its exchange instead.
pub struct Graph {
    pub goal: Goal,
    /// Whether free timers are left out, and nodes are canonical. Its paths are then no runs.
    pub omits_timers: bool,
    nodes: Lists,
    /// By node: the one from which it was first reached, or `NONE`.
    parents: Vec<Node>,
    /// By configuration: the number of its shape, or `NONE` if it is in no node yet.
    shapes: Vec<u32>,
    /// By configuration, timeout and obligation: the ends of the exchange.
    ends: HashMap<(Configuration, Id, bool), SmallVec<[State; 4]>>,
    /// The number of configurations in the nodes.
    pub configurations: usize,
}

/// [`Graph`] during a search.
pub struct Walker<'a, 'b, 'c> {
    pub graph: &'a mut Graph,
    pub shared: &'a mut Shared,
    pub context: &'a mut Context<'b, 'c>,
}

impl Graph {
    pub fn new(goal: Goal, omits_timers: bool) -> Self {
        Self {
            goal,
            omits_timers,
            nodes: Lists::default(),
            parents: Vec::new(),
            shapes: Vec::new(),
            ends: HashMap::default(),
            configurations: 0,
        }
    }

    pub fn len(&self) -> usize {
        self.parents.len()
    }

    fn intern(&mut self, words: &[Id], parent: Node) -> Node {
        let node = self.nodes.intern(words);
        if node as usize == self.parents.len() {
            self.parents.push(parent);
        }
        node
    }

    /// The configuration, the zone and the obligation, unless the node is a stabilisation.
    fn parts(&self, node: Node) -> Result<(Configuration, u32, bool), State> {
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

impl<'b, 'c> Walker<'_, 'b, 'c> {
    pub fn borrowed(&mut self) -> Walker<'_, 'b, 'c> {
        Walker {
            graph: self.graph,
            shared: self.shared,
            context: self.context,
        }
    }

    /// The node in which a configuration stabilises with these envelopes in flight.
    pub fn start(&mut self, configuration: Configuration, network: &[Id], is_open: bool) -> Node {
        let watch = self.graph.watch(is_open, self.graph.goal.is_ordered[0]);
        let exchanges = &mut self.shared.exchanges;
        for &envelope in network {
            (self.context.configurations).add_route(self.context.code, envelope);
        }
        let words = exchanges.begin(self.context, (configuration, watch), &[], network);
        self.graph.intern(&[exchanges.intern(&words)], NONE)
    }

    /// By how many ticks the latest time of a node's edges exceeds that of the edge to it.
    pub fn wait(&self, node: Node) -> i64 {
        (self.graph.parts(node)).map_or(0, |(_, zone, _)| self.shared.zones.get(zone).wait())
    }

    /// Whether the goal is due while time passes in a node.
    pub fn is_due(&self, node: Node) -> bool {
        let (all, goal) = (&self.context.configurations, &self.graph.goal);
        (self.graph.parts(node)).is_ok_and(|(configuration, _, is_open)| match goal.kind {
            Kind::LeadsTo => is_open,
            Kind::DeliveriesEnd => false,
            Kind::EventuallyAlways => all.goals(configuration).pending >> goal.property & 1 == 1,
        })
    }

    /// The client's deliveries to running actors.
    fn requests(&self, configuration: Configuration) -> SmallVec<[Event; 4]> {
        let envelopes = self.graph.goal.client.iter().flat_map(|it| &it.1);
        (envelopes.map(|it| (self.context.code.receiver(*it), Input::Deliver(*it))))
            .filter(|it| self.context.configurations.is_up(configuration, it.0))
            .collect()
    }

    fn shape(&mut self, configuration: Configuration) -> u32 {
        let at = configuration as usize;
        if self.graph.shapes.len() <= at {
            (self.graph.shapes).resize(self.context.configurations.len(), NONE);
        }
        if self.graph.shapes[at] == NONE {
            let client = self.graph.goal.client.as_ref().map(|it| (CLIENT, it.0));
            let client = client.filter(|_| !self.requests(configuration).is_empty());
            let timers = (self.context.configurations).spans(self.context.code, configuration);
            self.graph.shapes[at] = self
                .shared
                .zones
                .shape(timers.into_iter().chain(client).collect());
            self.graph.configurations += 1;
        }
        self.graph.shapes[at]
    }

    /// The first state and the causes of the exchange after a timeout. A timer that is not due
    /// only starts again.
    fn causes(
        &mut self,
        (configuration, is_open): (Configuration, bool),
        id: Id,
    ) -> (Words, SmallVec<[Event; 4]>) {
        let (code, all) = (&mut *self.context.code, &*self.context.configurations);
        let (set, causes) = match id {
            CLIENT => (Some(id), self.requests(configuration)),
            _ if !code.is_due(&all.running(configuration), id) => (Some(id), SmallVec::new()),
            _ => (
                None,
                [(code.owner(id), Input::Timeout(id))].into_iter().collect(),
            ),
        };
        let watch = self.graph.watch(is_open, self.graph.goal.is_ordered[1]);
        let words = (self.shared.exchanges).begin(
            self.context,
            (configuration, watch),
            set.as_slice(),
            &[],
        );
        (words, causes)
    }

    fn ends(
        &mut self,
        (configuration, is_open): (Configuration, bool),
        id: Id,
    ) -> Result<SmallVec<[State; 4]>, Unfinished> {
        if let Some(known) = self.graph.ends.get(&(configuration, id, is_open)) {
            return Ok(known.clone());
        }
        let (words, causes) = self.causes((configuration, is_open), id);
        let ends = (self.shared.exchanges).ends_after(self.context, &words, &causes)?;
        (self.graph.ends).insert((configuration, id, is_open), ends[..].into());
        Ok(ends[..].into())
    }

    /// Whether a timer's exchange only sets it again. An exchange without an end is reported when its
    /// timer fires.
    fn is_idle(&mut self, from @ (configuration, is_open): (Configuration, bool), id: Id) -> bool {
        let goals = self.context.configurations.goals(configuration);
        let same = (
            configuration,
            self.graph.watch(is_open, false).after(goals).status,
        );
        let (ends, exchanges) = (self.ends(from, id), &self.shared.exchanges);
        let is_same =
            |end: &State| exchanges.standing(*end) == same && exchanges.set(*end).0 == [id];
        ends.is_ok_and(|ends| ends.iter().all(is_same))
    }

    /// The value of [`Firing::free`]. Only a timer that may be free is tried, because another might be
    /// unable to fire, and its exchange would then be in no run.
    fn free(
        &mut self,
        zone: Option<u32>,
        end: State,
        to: (Configuration, bool),
        shape: u32,
    ) -> u64 {
        let (zone, mut free) = (zone.map(|it| self.shared.zones.get(it)), 0);
        for (at, &(id, _)) in (0..u64::BITS).zip(&*self.shared.zones.timers(shape)) {
            let is_bound = self.shared.exchanges.set(end).0.contains(&id)
                || (zone.iter().flat_map(|it| it.shape.iter())).any(|it| it.0 == id);
            free |= u64::from(!is_bound && self.is_idle(to, id)) << at;
        }
        free
    }

    fn canonical(&mut self, configuration: Configuration, zone: u32) -> (Configuration, u32) {
        let Context {
            configurations,
            code,
            ..
        } = &mut *self.context;
        if !self.graph.omits_timers || code.group().order() == 1 {
            return (configuration, zone);
        }
        let known = self.shared.canonical.entry(configuration);
        let image = known
            .or_insert_with(|| configurations.canonical(*code, configuration))
            .0;
        let shape = self.shape(image);
        let Shared {
            zones,
            canonical,
            images,
            ..
        } = &mut *self.shared;
        let renamed = canonical[&configuration].1.iter().map(|&by| match by {
            IDENTITY => zone,
            _ => *images.entry((zone, by, shape)).or_insert_with(|| {
                let timers = Arc::clone(&zones.get(zone).shape);
                let timers = timers.iter().map(|&(id, _)| match id {
                    CLIENT => id,
                    _ => self.context.code.image(Part::Action, id, by),
                });
                zones.renamed(zone, &Vec::from_iter(timers), shape)
            }),
        });
        (image, renamed.min().expect("the identity is a permutation"))
    }

    fn edge(&mut self, from: Node, fired: Option<(u32, u32)>, end: State) -> Edge {
        let (configuration, status) = self.shared.exchanges.standing(end);
        let continues = !matches!(status, Status::Idle | Status::Triggered);
        let shape = self.shape(configuration);
        let is_open = matches!(status, Status::Waiting | Status::Triggered);
        let free = match self.graph.omits_timers {
            true => self.free(fired.map(|it| it.0), end, (configuration, is_open), shape),
            false => 0,
        };
        let (timers, set) = self.shared.exchanges.set(end);
        let firing = Firing {
            fired,
            shape,
            set,
            free,
            restarts: !continues,
        };
        let zone = self.shared.zones.after(firing, timers);
        let (configuration, zone) = self.canonical(configuration, zone);
        Edge {
            to: (self.graph).intern(&[configuration, zone, is_open.into()], from),
            timer: fired.map_or(NONE, |it| it.1),
            end,
            is_due: status == Status::Left && self.graph.goal.kind != Kind::DeliveriesEnd
                || self.is_due(from),
            continues,
        }
    }

    /// Checks the limits, if the expansion with this number is one of those that do.
    pub fn check_limits(&self, number: u32) -> Result<(), Unfinished> {
        self.context.check_limits(number, &self.graph.nodes)
    }

    /// Appends the edges of a node.
    ///
    /// # Errors
    ///
    /// With the last leg of the run, if an exchange has no end.
    pub fn edges(
        &mut self,
        node: Node,
        edges: &mut Vec<Edge>,
    ) -> Result<(), (Unfinished, Option<(Shape, usize)>)> {
        let (configuration, number, is_open) = match self.graph.parts(node) {
            Ok(parts) => parts,
            Err(first) => {
                let ends = self.shared.exchanges.ends(self.context, first);
                let ends = ends.map_err(|it| (it, None))?;
                edges.extend(ends.into_iter().map(|end| self.edge(node, None, end)));
                return Ok(());
            }
        };
        let zone = self.shared.zones.get(number);
        for timer in (0..zone.shape.len()).filter(|it| zone.can_fire(*it)) {
            let ends = self.ends((configuration, is_open), zone.shape[timer].0);
            let ends = ends.map_err(|it| (it, Some((Arc::clone(&zone.shape), timer))))?;
            let fired = Some((number, timer as u32));
            edges.extend(ends.into_iter().map(|end| self.edge(node, fired, end)));
        }
        Ok(())
    }

    /// An edge with its steps.
    pub fn leg(&mut self, from: Node, edge: &Edge) -> Leg {
        let (fired, moves): (_, Vec<Move>) = match self.graph.parts(from) {
            Ok((configuration, zone, is_open)) => {
                let shape = Arc::clone(&self.shared.zones.get(zone).shape);
                let (id, _) = shape[edge.timer as usize];
                let (words, causes) = self.causes((configuration, is_open), id);
                let moves = match causes.is_empty() {
                    true => vec![(Some(0), (self.context.code.owner(id), Input::Timeout(id)))],
                    false => (self.shared.exchanges).way(self.context, &words, &causes, edge.end),
                };
                (Some((shape, edge.timer as usize)), moves)
            }
            Err(first) => {
                let words = self.shared.exchanges.words(first);
                (
                    None,
                    (self.shared.exchanges).way(self.context, &words, &[], edge.end),
                )
            }
        };
        Leg {
            fired,
            set: self.shared.exchanges.set(edge.end).0.to_vec(),
            restarts: !edge.continues,
            moves,
        }
    }

    /// The legs of a path that begins in this node.
    pub fn legs(&mut self, mut from: Node, path: &[Edge]) -> Vec<Leg> {
        let legs = (path.iter()).map(|edge| self.leg(std::mem::replace(&mut from, edge.to), edge));
        legs.collect()
    }

    /// The first legs of the run on which a node was first reached, at most `count`.
    pub fn legs_to(&mut self, node: Node, count: usize) -> Vec<Leg> {
        let parent = |it: &Node| Some(self.graph.parents[*it as usize]).filter(|it| *it != NONE);
        let nodes: Vec<Node> = std::iter::successors(Some(node), parent).collect();
        let legs = nodes.windows(2).rev().take(count).map(|pair| {
            let mut edges = Vec::new();
            (self.edges(pair[1], &mut edges).ok()).expect("the search has expanded this node");
            let edge = edges.iter().find(|it| it.to == pair[0]);
            self.leg(pair[1], edge.expect("the search has taken this edge"))
        });
        legs.collect()
    }
}
