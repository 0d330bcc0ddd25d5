//! Finds cycles in a strongly connected component, and builds counterexamples from them.

use std::collections::VecDeque;

use foldhash::HashMap;
use itertools::Itertools;

use super::tarjan::{Component, Edge, Node, components};

/// A run, which is infinite if `cycle` is set.
#[derive(Clone, Debug)]
pub struct Trace {
    /// The first state, followed by the state after each step.
    pub states: Vec<Node>,
    /// The number of steps before the cycle.
    pub cycle: Option<usize>,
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

    pub fn edges(&self) -> impl Iterator<Item = &Edge> {
        self.edges.iter().flatten().map(|(_, edge)| edge)
    }

    /// Splits this subgraph into strongly connected components, in reverse topological order.
    pub fn split(&self) -> Vec<Vec<usize>> {
        let targets = |edges: &Vec<(usize, Edge)>| edges.iter().map(|it| it.0).collect();
        let mut parts = components(&self.edges.iter().map(targets).collect_vec());
        (parts.iter_mut().flatten()).for_each(|at| *at = self.members[*at]);
        parts
    }

    /// Returns a run to `member`, followed by a shortest cycle back to `member`.
    ///
    /// This subgraph must be strongly connected.
    pub fn lasso(&self, component: &Component<'_>, member: usize) -> Trace {
        let mut states = [component.way(), vec![component.node(0)]].concat();
        let whole = Self::of(component, 0..component.size());
        states.extend(whole.way(0, member).iter().map(|edge| edge.to));
        let first = self.members.iter().position(|it| *it == member);
        let first = first.expect("it is a member");
        let ways = self.edges[first].iter();
        let ways = ways.map(|(to, edge)| [vec![*edge], self.way(*to, first)].concat());
        let cycle = ways.min_by_key(Vec::len).expect("the part has a cycle");
        let begins = states.len() - 1;
        states.extend(cycle.iter().map(|edge| edge.to));
        Trace {
            states,
            cycle: Some(begins),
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
