//! Finds fair cycles in a strongly connected component, and builds counterexamples from them.

use std::collections::VecDeque;

use foldhash::{HashMap, HashSet};
use itertools::Itertools;

use super::tarjan::{Class, Component, Edge, Node, components};

/// A run, which is infinite if `cycle` is set.
#[derive(Clone, Debug)]
pub struct Trace {
    /// The first state, followed by the state after each step.
    pub states: Vec<Node>,
    /// The number of steps before the cycle.
    pub cycle: Option<usize>,
    /// For each step of the cycle, the fairness assumption that covers the step, if any.
    pub classes: Vec<Option<Class>>,
}

/// A subgraph of a strongly connected component.
pub struct Part {
    pub members: Vec<usize>,
    /// `edges[i]` lists the edges out of `members[i]`, each with its target's index in `members`.
    edges: Vec<Vec<(usize, Edge)>>,
}

impl Part {
    pub fn new(component: &Component<'_>, members: Vec<usize>, keeps: fn(&Edge) -> bool) -> Self {
        let positions: HashMap<usize, usize> = members.iter().copied().zip(0..).collect();
        let inner = |edge: &Edge| Some((*positions.get(&component.member(edge.to)?)?, *edge));
        let edges = members.iter().map(|member| {
            let edges = component.edges(*member).iter();
            edges.filter(|edge| keeps(edge)).filter_map(inner).collect()
        });
        let edges = edges.collect();
        Self { members, edges }
    }

    /// Builds the subgraph induced by `members`.
    pub fn of(component: &Component<'_>, members: impl Iterator<Item = usize>) -> Self {
        Self::new(component, members.collect(), |_| true)
    }

    pub fn edges(&self) -> impl Iterator<Item = &Edge> + Clone {
        self.edges.iter().flatten().map(|(_, edge)| edge)
    }

    /// Splits this subgraph into strongly connected components, in reverse topological order.
    pub fn split(&self) -> Vec<Vec<usize>> {
        let targets = |edges: &Vec<(usize, Edge)>| edges.iter().map(|it| it.0).collect();
        let mut parts = components(&self.edges.iter().map(targets).collect_vec());
        (parts.iter_mut().flatten()).for_each(|at| *at = self.members[*at]);
        parts
    }

    /// Finds a strongly connected subgraph in which a fair run can stay forever. At least one node
    /// of the subgraph must satisfy `is_wanted`.
    pub fn fair(
        &self,
        component: &Component<'_>,
        is_wanted: &dyn Fn(usize) -> bool,
    ) -> Option<Self> {
        let mut open = self.split();
        while let Some(members) = open.pop() {
            let part = Self::of(component, members.into_iter());
            if part.edges().next().is_none() || !part.members.iter().any(|it| is_wanted(*it)) {
                continue;
            }
            // Symmetry reduction may rename the processes along an edge, which can change
            // `class.action`. If any edge here does so, compare only `class.kind`.
            let classes = part.edges().filter_map(|edge| edge.class);
            let is_renamed = classes.clone().any(|class| class.permutes);
            let name = |class: Class| (class.kind, (!is_renamed).then_some(class.action));
            let taken: HashSet<_> = classes.map(name).collect();
            let is_served = |member: &usize| {
                let mut enabled = component.edges(*member).iter().filter_map(|it| it.class);
                enabled.all(|class| taken.contains(&name(class)))
            };
            if part.members.iter().all(is_served) {
                return Some(part);
            }
            open.extend(Self::of(component, part.members.into_iter().filter(is_served)).split());
        }
        None
    }

    /// Returns a run to `member`, followed by a fair cycle back to `member`. If an action in this
    /// subgraph has a fairness assumption (`Edge::class`), the cycle takes it at least once.
    ///
    /// This subgraph must be strongly connected.
    pub fn lasso(&self, component: &Component<'_>, member: usize) -> Trace {
        let mut states = [component.way(), vec![component.node(0)]].concat();
        let whole = Self::of(component, 0..component.size());
        states.extend(whole.way(0, member).iter().map(|edge| edge.to));
        let first = self.members.iter().position(|it| *it == member);
        let (first, mut cycle) = (first.expect("it is a member"), Vec::<Edge>::new());
        let action = |edge: &Edge| edge.class.map(|class| (class.kind, class.action));
        let mut at = first;
        for (from, edges) in self.edges.iter().enumerate() {
            for (to, edge) in edges.iter().filter(|(_, edge)| edge.class.is_some()) {
                if cycle.iter().all(|taken| action(taken) != action(edge)) {
                    cycle.extend(self.way(at, from).into_iter().chain([*edge]));
                    at = *to;
                }
            }
        }
        cycle.extend(self.way(at, first));
        if cycle.is_empty() {
            let ways = self.edges[first].iter();
            let ways = ways.map(|(to, edge)| [vec![*edge], self.way(*to, first)].concat());
            cycle = ways.min_by_key(Vec::len).expect("the part has a cycle");
        }
        let begins = states.len() - 1;
        states.extend(cycle.iter().map(|edge| edge.to));
        Trace {
            states,
            cycle: Some(begins),
            classes: cycle.iter().map(|edge| edge.class).collect(),
        }
    }

    /// Returns a shortest path from `members[from]` to `members[to]`. A path must exist.
    fn way(&self, from: usize, to: usize) -> Vec<Edge> {
        let (mut parents, mut queue) = (vec![None; self.edges.len()], VecDeque::from([from]));
        while let Some(at) = queue.pop_front() {
            for &(next, edge) in &self.edges[at] {
                if next != from && parents[next].is_none() {
                    parents[next] = Some((at, edge));
                    queue.push_back(next);
                }
            }
        }
        let back = std::iter::successors(parents[to], |(at, _)| parents[*at]);
        let mut way = back.map(|(_, edge)| edge).collect_vec();
        way.reverse();
        way
    }
}
