//! Lays out the state graph with dagre. The graph has all states of a small instance. For a larger
//! instance, it has only the states near the current state.

use dagre::graph::{Graph, GraphOptions};
use dagre::layout::types::LabelPos;
use dagre::{EdgeLabel, LayoutOptions, NodeLabel, RankDir, Ranker};
use itertools::Itertools;
use serde::Serialize;
use stateright::Model;

use crate::properties::validate::steps;
use crate::properties::{Condition, Run};
use crate::reports::address::RunNumbers;
use crate::reports::model_view::ModelView;
use crate::reports::shown::{ActionKind, Panel};
use crate::search::erased::{ErasedModel, ErasedState};

/// The maximum number of states for which the whole graph is drawn. Larger graphs are unreadable
/// and slow to draw.
const WHOLE_MAX: usize = 120;
/// If the whole graph is too large, at most this many states near the current state are drawn.
const NEARBY_MAX: usize = 16;
/// The graph around a run's last state also shows this many of the steps that led to that state.
pub const STEPS_BEFORE: usize = 2;
/// The maximum number of edges. Even a few states can have many transitions.
const EDGES_MAX: usize = 400;

/// The sizes of the labels, in pixels. They match the page's style sheet.
const NODE_WIDTH: f64 = 320.0;
const LINE_HEIGHT: f64 = 15.0;
const EDGE_LABEL: (f64, f64) = (170.0, 3.0 * LINE_HEIGHT);

#[derive(Default, Serialize)]
pub struct StateGraph {
    /// Whether the graph has every reachable state and transition.
    is_complete: bool,
    nodes: Vec<Node>,
    edges: Vec<Edge>,
    #[serde(skip)]
    nodes_max: usize,
}

#[derive(Serialize)]
struct Node {
    #[serde(skip)]
    state: ErasedState,
    /// A run that reaches the state, encoded as in a URL (`0/3/1`).
    run: String,
    words: Vec<String>,
    processes: Vec<Panel>,
    /// The number of messages in flight, if the model has a network.
    messages: Option<usize>,
    /// The violated invariants, as indices into the model's properties.
    violates: Vec<usize>,
    /// Whether the graph omits some of this state's transitions.
    is_cut_off: bool,
    centre: (f64, f64),
    size: (f64, f64),
}

#[derive(Serialize)]
struct Edge {
    from: usize,
    to: usize,
    actions: Vec<String>,
    points: Vec<(f64, f64)>,
    /// The centre and the size of the label.
    centre: (f64, f64),
    size: (f64, f64),
}

impl StateGraph {
    /// The graph of all reachable states. `None` if it is too large.
    pub fn whole(exhibit: &ModelView) -> Option<Self> {
        let mut graph = Self {
            is_complete: true,
            nodes_max: WHOLE_MAX,
            ..Self::default()
        };
        for (initial, state) in exhibit.claimed.model.init_states().into_iter().enumerate() {
            graph.node(exhibit, state, initial.to_string())?;
        }
        let mut from = 0;
        while from < graph.nodes.len() {
            graph.expand(exhibit, from);
            if graph.nodes[from].is_cut_off {
                return None;
            }
            from += 1;
        }
        graph.lay_out();
        Some(graph)
    }

    /// Builds a graph of a run's last few steps and of the states that can follow soon after. `end`
    /// holds those last steps. `numbers` encodes the whole run, so that each node can record a run
    /// that reaches it.
    pub fn around(exhibit: &ModelView, end: &Run<ErasedModel>, numbers: &RunNumbers) -> Self {
        let mut graph = Self {
            nodes_max: NEARBY_MAX,
            ..Self::default()
        };
        let mut add = |(state, length): (&ErasedState, usize)| {
            let run = RunNumbers {
                initial: numbers.initial,
                actions: numbers.actions[..length].to_vec(),
                cycle: None,
            };
            let node = graph.node(exhibit, state.clone(), run.to_string());
            node.expect("the graph has room for the end of the run")
        };
        let lengths = numbers.actions.len() - end.steps.len()..;
        let path = end.states().zip(lengths).map(&mut add).collect_vec();
        for ((from, to), (state, action, _)) in path.iter().tuple_windows().zip(steps(end)) {
            graph.edge(*from, *to, exhibit.typed.action(state, action).words);
        }
        let mut from = graph.nodes.len();
        graph.expand(exhibit, path[end.steps.len()]);
        while from < graph.nodes.len() {
            graph.expand(exhibit, from);
            from += 1;
        }
        graph.lay_out();
        graph
    }

    pub fn node_of(&self, state: &ErasedState) -> Option<usize> {
        self.nodes.iter().position(|node| node.state == *state)
    }

    /// Adds the outgoing transitions of node `from` until the graph is full. Faults are added last.
    fn expand(&mut self, exhibit: &ModelView, from: usize) {
        let (state, run) = (self.nodes[from].state.clone(), self.nodes[from].run.clone());
        let successors = exhibit.successors(&state).enumerate();
        let successors = successors
            .map(|(number, (action, next))| (number, exhibit.typed.action(&state, &action), next))
            .sorted_by_key(|(_, action, _)| action.kind == ActionKind::Fault);
        self.nodes[from].is_cut_off = false;
        for (number, action, next) in successors {
            let fits = self.edges.len() < EDGES_MAX && exhibit.claimed.model.within_boundary(&next);
            let to = fits.then(|| self.node(exhibit, next, format!("{run}/{number}")));
            match to.flatten() {
                Some(to) => self.edge(from, to, action.words),
                None => self.nodes[from].is_cut_off = true,
            }
        }
    }

    /// Finds or adds a state's node. `None` if the graph is full.
    fn node(&mut self, exhibit: &ModelView, state: ErasedState, run: String) -> Option<usize> {
        let known = self.node_of(&state);
        if known.is_some() || self.nodes.len() == self.nodes_max {
            return known;
        }
        let claimed = &exhibit.claimed;
        let violates = claimed.properties.iter().positions(|property| {
            matches!(&property.condition, Condition::Always(holds) if !holds(&claimed.model, &state))
        });
        let mut panels = exhibit.typed.panels(&state);
        let words = panels.iter().filter(|panel| !panel.facts.is_empty());
        let words = words.map(|panel| format!("{}: {}", panel.name, panel.facts.iter().join(", ")));
        let words = words.collect();
        panels.retain(|panel| !panel.around);
        // The node's height: one line per process (but at least three), one line for the messages,
        // and one line of padding.
        let lines = panels.len().max(3) + 2;
        self.nodes.push(Node {
            violates: violates.collect(),
            words,
            processes: panels,
            messages: exhibit.typed.scene(&state).map(|it| it.messages.len()),
            state,
            run,
            is_cut_off: true,
            centre: (0.0, 0.0),
            size: (NODE_WIDTH, lines as f64 * LINE_HEIGHT),
        });
        Some(self.nodes.len() - 1)
    }

    fn edge(&mut self, from: usize, to: usize, action: String) {
        match (self.edges.iter_mut()).find(|edge| (edge.from, edge.to) == (from, to)) {
            Some(edge) if edge.actions.contains(&action) => {}
            Some(edge) => edge.actions.push(action),
            None => self.edges.push(Edge {
                from,
                to,
                actions: vec![action],
                points: Vec::new(),
                centre: (0.0, 0.0),
                size: EDGE_LABEL,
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
        for (number, node) in self.nodes.iter().enumerate() {
            let label = NodeLabel {
                width: node.size.0,
                height: node.size.1,
                ..NodeLabel::default()
            };
            graph.set_node(number.to_string(), Some(label));
        }
        for Edge { from, to, size, .. } in &self.edges {
            let label = EdgeLabel {
                width: size.0,
                height: size.1,
                labelpos: LabelPos::Center,
                ..EdgeLabel::default()
            };
            graph.set_edge(from.to_string(), to.to_string(), Some(label), None);
        }
        let options = LayoutOptions {
            rankdir: RankDir::LR,
            nodesep: 10.0,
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
            edge.centre = placed.and_then(|it| it.x.zip(it.y)).unwrap_or_default();
        }
    }
}
