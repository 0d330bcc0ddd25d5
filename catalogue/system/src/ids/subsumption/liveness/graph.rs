//! Builds the state graph on which liveness is checked after the system stabilises.
//!
//! The nodes are the *quiescent* states, in which no delivery or disk flush is pending. An edge
//! stands for one timeout or request, followed by all the resulting deliveries and disk flushes.
//! The code calls such a sequence an *exchange*.

use std::collections::BTreeMap;
use std::ops::Range;

use foldhash::HashMap;
use quorate_checker::End;
use quorate_checker::stepper::Monitor;
use quorate_checker::synchronous::{Edge, Mask, Node, Stop, Synchronous};

use super::deliveries::DeliveryError;
use super::goals::Goals;
use super::runner::{QuiescentState, Runner};
use crate::ids::Id;
use crate::ids::subsumption::admission::Declined;
use crate::ids::subsumption::parallel::map_chunks;

/// If a run has this many timeouts without repeating a state, the graph is presumed infinite. The
/// search raises this threshold if the user allows more memory.
pub const TIMEOUTS_MAX: usize = 1000;
/// The depth at which the search becomes nearly depth-first, by expanding only a few of the newest
/// nodes at a time. If the graph is infinite, the search then soon hits the depth limit
/// `TIMEOUTS_MAX`.
const USUAL_DEPTH: u16 = 24;
const CHUNK: usize = 16;

struct Vertex {
    /// The state, or `None` for a dummy vertex. A liveness goal can be unmet partway along an edge,
    /// but only vertices record unmet goals. A dummy vertex is inserted into such an edge to record
    /// the goal.
    quiescent: Option<QuiescentState>,
    due: Mask,
    /// The vertex from which the search first reached this one.
    parent: Option<Node>,
    depth: u16,
    edges: Range<usize>,
}

/// Why a graph is incomplete.
pub enum Unfinished {
    Limit(End),
    Grows(Node),
    At(Node, DeliveryError),
}

#[derive(Default)]
pub struct Graph {
    vertices: Vec<Vertex>,
    edges: Vec<Edge>,
    quiescent_states: HashMap<QuiescentState, Node>,
    middles: HashMap<(Node, Mask), Node>,
    unexpanded: Vec<Node>,
    /// Maps the index of each violated invariant to the first node where the search found a
    /// violation. The violation is in the node's own state, or partway along an outgoing edge.
    pub violations: BTreeMap<usize, Node>,
}

impl Graph {
    pub fn states(&self) -> usize {
        self.quiescent_states.len()
    }

    pub fn state(&self, node: Node) -> Option<Id> {
        self.vertices[node as usize].quiescent.map(|it| it.state)
    }

    fn edges(&self, node: Node) -> &[Edge] {
        &self.edges[self.vertices[node as usize].edges.clone()]
    }

    /// The path by which the search first reached `node`, starting at a root of the graph.
    pub fn way_to(&self, node: Node) -> Vec<Node> {
        let back = std::iter::successors(Some(node), |it| self.vertices[*it as usize].parent);
        let mut path: Vec<Node> = back.collect();
        path.reverse();
        path
    }

    pub fn node(&mut self, quiescent: QuiescentState, parent: Option<Node>) -> Node {
        *self.quiescent_states.entry(quiescent).or_insert_with(|| {
            let node = self.vertices.len() as Node;
            self.vertices.push(Vertex {
                quiescent: Some(quiescent),
                due: quiescent.due,
                parent,
                depth: parent.map_or(0, |it| self.vertices[it as usize].depth + 1),
                edges: 0..0,
            });
            self.unexpanded.push(node);
            node
        })
    }

    fn middle(&mut self, to: Node, due: Mask) -> Node {
        *self.middles.entry((to, due)).or_insert_with(|| {
            self.edges.push(Edge::plain(to, false));
            self.vertices.push(Vertex {
                quiescent: None,
                due,
                parent: None,
                depth: 0,
                edges: self.edges.len() - 1..self.edges.len(),
            });
            self.vertices.len() as Node - 1
        })
    }

    /// Expands nodes until the graph is complete.
    ///
    /// The search regularly calls `limit(stored, visited)`, and stops early if the result is
    /// `Some`. `stored` counts the states in the graph. `visited` counts intermediate states, which
    /// the search passes through while it computes an edge, but does not add to the graph.
    /// `visited` restarts from 0 after each call.
    pub fn complete(
        &mut self,
        goals: &Goals<'_>,
        runners: &mut [Runner<'_>],
        timeouts_max: u16,
        monitor: &Monitor<'_>,
        limit: &(dyn Fn(usize, usize) -> Option<End> + Sync),
    ) -> Result<Option<Unfinished>, Declined> {
        while let Some(&newest) = self.unexpanded.last() {
            let size = match self.vertices[newest as usize].depth {
                ..USUAL_DEPTH => 4096,
                depth if depth > timeouts_max => return Ok(Some(Unfinished::Grows(newest))),
                _ => 4,
            };
            if let Some(end) = limit(self.states(), 0) {
                return Ok(Some(Unfinished::Limit(end)));
            }
            let batch = (self.unexpanded).split_off(self.unexpanded.len().saturating_sub(size));
            let poll = |visits: Option<usize>| match visits {
                Some(visits) => limit(self.states(), visits),
                None => monitor.cancellation(),
            };
            let exchanges = map_chunks(runners, (&batch, CHUNK), |runner, nodes| {
                let quiescent_states = nodes
                    .iter()
                    .filter_map(|it| self.vertices[*it as usize].quiescent);
                quiescent_states
                    .map(|quiescent| {
                        if let Some(end) = monitor.cancellation() {
                            return (Err(DeliveryError::Limit(end)), runner.take_violated());
                        }
                        (runner.exchanges(quiescent, &poll), runner.take_violated())
                    })
                    .collect::<Vec<_>>()
            })?;
            for (&from, (exchanges, violated)) in batch.iter().zip(exchanges.into_iter().flatten())
            {
                for index in violated {
                    self.violations.entry(index).or_insert(from);
                }
                let exchanges = match exchanges {
                    Ok(exchanges) => exchanges,
                    Err(DeliveryError::Limit(end)) => return Ok(Some(Unfinished::Limit(end))),
                    Err(trouble) => return Ok(Some(Unfinished::At(from, trouble))),
                };
                let mut edges = Vec::with_capacity(exchanges.len());
                for exchange in exchanges {
                    let mut to = self.node(exchange.to, Some(from));
                    if exchange.due != goals.joined(self.pending(from), exchange.to.due) {
                        to = self.middle(to, exchange.due);
                    }
                    edges.push(Edge {
                        to,
                        is_timeout: exchange.is_timeout,
                        is_campaign: exchange.is_campaign,
                        class: Some(exchange.class),
                    });
                }
                let first = self.edges.len();
                self.edges.extend(edges);
                self.vertices[from as usize].edges = first..self.edges.len();
            }
        }
        Ok(None)
    }
}

impl Synchronous for Graph {
    fn steps(&mut self, state: Node, steps: &mut Vec<Edge>) -> Result<(), Stop> {
        steps.extend(self.edges(state));
        Ok(())
    }

    fn pending(&self, state: Node) -> Mask {
        self.vertices[state as usize].due
    }
}
