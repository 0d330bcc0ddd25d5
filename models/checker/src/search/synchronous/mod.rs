//! Liveness under partial synchrony: the search of the runs after stabilisation.
//!
//! After stabilisation, a timer fires only when no message is in flight. The deliveries before the
//! first timeout are also steps of the asynchronous system, so they end in a tuple that the search
//! for safety finds. It therefore suffices to search from each tuple with an empty network.
//! `docs/reductions.md` has the conditions.
//!
//! The system lets its timers take turns, so every cycle with a timeout is fair.

use std::collections::VecDeque;

pub mod cascades;
mod tarjan;

use tarjan::{Component, Digraph, Tarjan, sorted};
pub use tarjan::{Edge, Node};

/// A longer run without a repeated state suggests that the graph is infinite.
const DEPTH_MAX: usize = 20_000;

/// One bit for each property.
pub type Mask = u64;

/// The indexes of the bits that are set.
pub fn each(mut mask: Mask) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let index = (mask != 0).then(|| mask.trailing_zeros() as usize)?;
        mask &= mask - 1;
        Some(index)
    })
}

/// Why a search was abandoned.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Stop {
    /// A run keeps reaching new states.
    Grows,
    /// The time or the memory is used up, or the user has interrupted.
    Limit,
}

/// A system after stabilisation.
pub trait Synchronous {
    /// Appends the steps from a state.
    fn steps(&mut self, state: Node, steps: &mut Vec<Edge>) -> Result<(), Stop>;

    /// The properties whose goal is due, but false in a state.
    fn pending(&self, state: Node) -> Mask;
}

/// A run from a start. It goes on forever if it has a cycle.
#[derive(Clone, Debug)]
pub struct Trace {
    pub states: Vec<Node>,
    /// The number of steps before the cycle.
    pub cycle: Option<usize>,
}

/// The result for one property so far.
#[derive(Clone, Debug, Default)]
pub struct Finding {
    pub violation: Option<Trace>,
    /// The most timeouts while the goal is due: `None` if it never is, `MAX` if there is no limit.
    pub timeouts: Option<u16>,
}

/// What the searched starts have shown.
pub struct Findings {
    /// The properties that are *leads to*. The others are *eventually always*.
    leads_to: Mask,
    pub properties: Vec<Finding>,
    /// A run whose deliveries never end.
    pub cascade: Option<Trace>,
    /// By state and property: as [`Finding::timeouts`], for the runs from that state.
    timeouts: Vec<Option<u16>>,
}

pub struct SynchronousSearch {
    tarjan: Tarjan,
    pub found: Findings,
}

impl SynchronousSearch {
    pub fn new(properties: usize, leads_to: Mask) -> Self {
        Self {
            tarjan: Tarjan::default(),
            found: Findings {
                leads_to,
                properties: vec![Finding::default(); properties],
                cascade: None,
                timeouts: Vec::new(),
            },
        }
    }

    /// Judges all runs from a start.
    ///
    /// # Errors
    ///
    /// With the run at which the search was abandoned. It cannot be resumed.
    pub fn visit(
        &mut self,
        start: Node,
        system: &mut impl Synchronous,
    ) -> Result<(), (Stop, Trace)> {
        let found = &mut self.found;
        let visited = self.tarjan.visit(start, &mut Judge { system, found });
        visited.map_err(|stop| {
            let states = self.tarjan.way();
            (
                stop,
                Trace {
                    states,
                    cycle: None,
                },
            )
        })
    }
}

struct Judge<'a, S> {
    system: &'a mut S,
    found: &'a mut Findings,
}

impl<S: Synchronous> Digraph for Judge<'_, S> {
    type Stop = Stop;

    fn edges(&mut self, state: Node, depth: usize, edges: &mut Vec<Edge>) -> Result<(), Stop> {
        let size = (state as usize + 1) * self.found.properties.len();
        if self.found.timeouts.len() < size {
            self.found.timeouts.resize(size, None);
        }
        match depth {
            ..DEPTH_MAX => self.system.steps(state, edges),
            _ => Err(Stop::Grows),
        }
    }

    fn component(&mut self, component: &Component<'_>) {
        let has_cycle = component.has_cycle();
        if has_cycle && self.found.cascade.is_none() {
            let deliveries = inner_edges(component, |_, edge| !edge.is_timeout);
            let cyclic = sorted(&deliveries).err();
            self.found.cascade = cyclic.map(|member| lasso(component, member, &deliveries));
        }
        for property in 0..self.found.properties.len() {
            if self.found.properties[property].violation.is_some() {
                continue;
            }
            self.found.properties[property].violation = match has_cycle {
                false => self.judge_state(component, property),
                true if self.is_leads_to(property) => self.judge_leads_to(component, property),
                true => self.judge_eventually_always(component, property),
            };
        }
    }
}

impl<S: Synchronous> Judge<'_, S> {
    fn is_leads_to(&self, property: usize) -> bool {
        self.found.leads_to >> property & 1 == 1
    }

    fn is_pending(&self, state: Node, property: usize) -> bool {
        self.system.pending(state) >> property & 1 == 1
    }

    fn timeouts(&self, state: Node, property: usize) -> Option<u16> {
        self.found.timeouts[state as usize * self.found.properties.len() + property]
    }

    fn set_timeouts(&mut self, state: Node, property: usize, timeouts: Option<u16>) {
        let found = &mut *self.found;
        found.timeouts[state as usize * found.properties.len() + property] = timeouts;
        let most = &mut found.properties[property].timeouts;
        *most = timeouts.max(*most);
    }

    /// Counts the timeouts from a member, given those from its successors.
    fn count(&mut self, component: &Component<'_>, member: usize, property: usize) {
        let state = component.node(member);
        let is_pending = self.is_pending(state, property);
        if is_pending || !self.is_leads_to(property) {
            let through = component.edges(member).iter().filter_map(|edge| {
                let later = self
                    .timeouts(edge.to, property)
                    .or(is_pending.then_some(0))?;
                Some(later.saturating_add(edge.is_timeout.into()))
            });
            self.set_timeouts(state, property, through.max());
        }
    }

    /// A state that is on no cycle violates the property if it is a dead end.
    fn judge_state(&mut self, component: &Component<'_>, property: usize) -> Option<Trace> {
        self.count(component, 0, property);
        (component.edges(0).is_empty() && self.is_pending(component.node(0), property)).then(|| {
            let states = [component.way(), vec![component.node(0)]].concat();
            let cycle = Some(states.len() - 1);
            Trace { states, cycle }
        })
    }

    /// A cycle violates *leads to* if the goal is due in all of its states.
    fn judge_leads_to(&mut self, component: &Component<'_>, property: usize) -> Option<Trace> {
        let pending = inner_edges(component, |from, _| self.is_pending(from, property));
        match sorted(&pending) {
            Err(member) => return Some(lasso(component, member, &pending)),
            Ok(members) => (members.into_iter()).for_each(|it| self.count(component, it, property)),
        }
        None
    }

    /// A cycle violates *eventually always* if the goal is false in any of its states.
    fn judge_eventually_always(
        &mut self,
        component: &Component<'_>,
        property: usize,
    ) -> Option<Trace> {
        let members = || 0..component.size();
        if let Some(member) = members().find(|it| self.is_pending(component.node(*it), property)) {
            return Some(lasso(
                component,
                member,
                &inner_edges(component, |_, _| true),
            ));
        }
        // A run may go round any number of times before it leaves the goal.
        let mut edges = members().flat_map(|member| component.edges(member));
        if edges.any(|edge| self.timeouts(edge.to, property).is_some()) {
            members()
                .for_each(|it| self.set_timeouts(component.node(it), property, Some(u16::MAX)));
        }
        None
    }
}

/// For each member, the members to which a wanted edge leads.
fn inner_edges(
    component: &Component<'_>,
    is_wanted: impl Fn(Node, &Edge) -> bool,
) -> Vec<Vec<usize>> {
    let targets = |member| {
        let edges = component.edges(member).iter();
        let edges = edges.filter(|edge| is_wanted(component.node(member), edge));
        edges.filter_map(|edge| component.member(edge.to)).collect()
    };
    (0..component.size()).map(targets).collect()
}

/// The run to a member, and then a shortest cycle through it on these edges.
fn lasso(component: &Component<'_>, member: usize, edges: &[Vec<usize>]) -> Trace {
    let mut stem = vec![0];
    if member != 0 {
        stem.extend(shortest_way(
            &inner_edges(component, |_, _| true),
            0,
            member,
        ));
    }
    let mut states = component.way();
    let cycle = Some(states.len() + stem.len() - 1);
    let members = stem.into_iter().chain(shortest_way(edges, member, member));
    states.extend(members.map(|member| component.node(member)));
    Trace { states, cycle }
}

/// The nodes after `from` on a shortest way of at least one edge. There must be one.
fn shortest_way(edges: &[Vec<usize>], from: usize, to: usize) -> Vec<usize> {
    let (mut parents, mut queue) = (vec![None; edges.len()], VecDeque::from([from]));
    while let Some(node) = queue.pop_front() {
        for &next in &edges[node] {
            if parents[next].is_none() {
                parents[next] = Some(node);
                queue.push_back(next);
            }
        }
    }
    let parent = |node: &usize| parents[*node].filter(|parent| *parent != from);
    let mut way: Vec<usize> = std::iter::successors(Some(to), parent).collect();
    way.reverse();
    way
}
