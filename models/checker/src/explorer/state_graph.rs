//! The graph of a small instance's states, laid out by dagre.

use dagre::graph::{Graph, GraphOptions};
use dagre::{EdgeLabel, LayoutOptions, NodeLabel, Ranker};
use itertools::Itertools;
use serde::Serialize;
use stateright::Model;

use crate::properties::Condition;
use crate::reports::address::RunNumbers;
use crate::reports::exhibit::Exhibit;
use crate::search::erased::ErasedState;

/// A larger graph is cut off, because it is neither readable nor quick to lay out.
const STATES_MAX: usize = 120;
/// The limit on the edges, for models with many transitions between few states.
const EDGES_MAX: usize = 400;
/// The diameter of a node, in pixels.
const NODE_SIZE: f64 = 28.0;

/// The states that are nearest to the initial ones, in breadth-first order.
#[derive(Default, Serialize)]
pub struct StateGraph {
    /// Whether it has every reachable state and transition.
    is_complete: bool,
    nodes: Vec<Node>,
    edges: Vec<Edge>,
}

#[derive(Serialize)]
struct Node {
    #[serde(skip)]
    state: ErasedState,
    /// A shortest run to the state.
    run: String,
    words: Vec<String>,
    /// The positions of the invariants that the state violates.
    violates: Vec<usize>,
    /// Whether some of its transitions are missing.
    is_cut_off: bool,
    centre: (f64, f64),
}

#[derive(Serialize)]
struct Edge {
    from: usize,
    to: usize,
    actions: Vec<String>,
    points: Vec<(f64, f64)>,
}

impl StateGraph {
    pub fn of(exhibit: &Exhibit) -> Self {
        let (model, mut graph) = (&exhibit.claimed.model, Self::default());
        graph.is_complete = true;
        for (initial, state) in model.init_states().into_iter().enumerate() {
            graph.is_complete &= graph.node(exhibit, state, initial.to_string()).is_some();
        }
        let mut from = 0;
        while let Some(node) = graph.nodes.get(from) {
            let (state, run) = (node.state.clone(), node.run.clone());
            for (number, (action, next)) in exhibit.successors(&state).enumerate() {
                let has_room = graph.edges.len() < EDGES_MAX && model.within_boundary(&next);
                let to = has_room.then(|| graph.node(exhibit, next, format!("{run}/{number}")));
                match to.flatten() {
                    Some(to) => graph.edge(from, to, exhibit.typed.action(&state, &action).words),
                    None => (graph.nodes[from].is_cut_off, graph.is_complete) = (true, false),
                }
            }
            from += 1;
        }
        graph.lay_out();
        graph
    }

    /// The node of a run's last state, if the graph has it.
    pub fn node_of(&self, exhibit: &Exhibit, numbers: &RunNumbers) -> Option<usize> {
        let run = numbers.follow(&exhibit.claimed.model).ok()?;
        self.nodes.iter().position(|node| node.state == *run.last())
    }

    /// Finds or adds a state's node. `None` if the graph is full.
    fn node(&mut self, exhibit: &Exhibit, state: ErasedState, run: String) -> Option<usize> {
        let known = self.nodes.iter().position(|node| node.state == state);
        if known.is_some() || self.nodes.len() == STATES_MAX {
            return known;
        }
        let claimed = &exhibit.claimed;
        let violates = claimed.properties.iter().positions(|property| {
            matches!(&property.condition, Condition::Always(holds) if !holds(&claimed.model, &state))
        });
        let panels = exhibit.typed.panels(&state).into_iter();
        let panels = panels.filter(|panel| !panel.facts.is_empty());
        let words =
            panels.map(|panel| format!("{}: {}", panel.name, panel.facts.iter().join(", ")));
        self.nodes.push(Node {
            violates: violates.collect(),
            words: words.collect(),
            state,
            run,
            is_cut_off: false,
            centre: (0.0, 0.0),
        });
        Some(self.nodes.len() - 1)
    }

    fn edge(&mut self, from: usize, to: usize, action: String) {
        match (self.edges.iter_mut()).find(|edge| (edge.from, edge.to) == (from, to)) {
            Some(edge) => edge.actions.push(action),
            None => self.edges.push(Edge {
                from,
                to,
                actions: vec![action],
                points: Vec::new(),
            }),
        }
    }

    fn lay_out(&mut self) {
        if self.nodes.is_empty() {
            return;
        }
        let mut graph = Graph::with_options(GraphOptions {
            directed: true,
            multigraph: true,
            compound: true,
        });
        for number in 0..self.nodes.len() {
            let label = NodeLabel {
                width: NODE_SIZE,
                height: NODE_SIZE,
                ..NodeLabel::default()
            };
            graph.set_node(number.to_string(), Some(label));
        }
        for Edge { from, to, .. } in &self.edges {
            let label = Some(EdgeLabel::default());
            graph.set_edge(from.to_string(), to.to_string(), label, None);
        }
        let options = LayoutOptions {
            nodesep: 14.0,
            edgesep: 6.0,
            ranksep: 44.0,
            marginx: 8.0,
            marginy: 8.0,
            ranker: Ranker::TightTree,
            ..LayoutOptions::default()
        };
        dagre::layout(&mut graph, Some(options));
        for (number, node) in self.nodes.iter_mut().enumerate() {
            let placed = graph.node(&number.to_string());
            node.centre = placed.and_then(|it| it.x.zip(it.y)).unwrap_or_default();
        }
        for edge in &mut self.edges {
            let placed = graph.edge(&edge.from.to_string(), &edge.to.to_string(), None);
            let points = placed.into_iter().flat_map(|it| &it.points);
            edge.points = points.map(|point| (point.x, point.y)).collect();
        }
    }
}
