//! Tarjan's algorithm for strongly connected components, on a graph that is generated on the fly.

use std::convert::Infallible;

use derive_where::derive_where;

/// Nodes are numbered densely from 0.
pub type Node = u32;

/// A transition of the model.
#[derive(Clone, Copy, Debug)]
pub struct Edge {
    /// The next state.
    pub to: Node,
    /// Whether the step is a timeout. Timeouts fire only when the network is empty.
    pub is_timeout: bool,
}

pub trait Target {
    fn to(&self) -> Node;
}

impl Target for Edge {
    fn to(&self) -> Node {
        self.to
    }
}

pub trait Digraph<E = Edge> {
    /// A reason to abandon the search.
    type Stop;

    /// Appends the edges of `node`. `depth` is the length of the path from the root to `node`.
    fn edges(&mut self, node: Node, depth: usize, edges: &mut Vec<E>) -> Result<(), Self::Stop>;

    /// Receives the components in reverse topological order.
    fn component(&mut self, component: &Component<'_, E>);
}

const UNVISITED: u32 = u32::MAX;
const FINISHED: u32 = u32::MAX - 1;

/// A node on the depth-first path.
#[derive(Debug)]
struct Frame {
    /// The node's position on the stack.
    position: usize,
    /// The lowest stack position that the node is known to reach.
    lowest: usize,
    /// The node's unexplored edges, as a range of `Tarjan::edges`.
    edges: std::ops::Range<usize>,
}

#[derive(Debug)]
#[derive_where(Default)]
pub struct Tarjan<E = Edge> {
    /// The stack position of each node that is on the stack.
    positions: Vec<u32>,
    /// The nodes whose component is unfinished, each with the index of its first edge in `edges`.
    stack: Vec<(Node, usize)>,
    edges: Vec<E>,
    way: Vec<Frame>,
}

/// A finished component. Its members are indexed from 0, and the search entered it at member 0.
pub struct Component<'a, E = Edge> {
    search: &'a Tarjan<E>,
    first: usize,
}

impl<E: Target> Component<'_, E> {
    pub fn size(&self) -> usize {
        self.search.stack.len() - self.first
    }

    pub fn node(&self, member: usize) -> Node {
        self.search.stack[self.first + member].0
    }

    pub fn edges(&self, member: usize) -> &[E] {
        let Tarjan { stack, edges, .. } = self.search;
        let end = stack.get(self.first + member + 1);
        &edges[stack[self.first + member].1..end.map_or(edges.len(), |next| next.1)]
    }

    /// Returns the index of `node` in this component, or `None` if it is outside. `node` must be
    /// the target of one of the component's edges.
    pub fn member(&self, node: Node) -> Option<usize> {
        let position = self.search.positions[node as usize];
        (position != FINISHED).then(|| position as usize - self.first)
    }

    pub fn has_cycle(&self) -> bool {
        self.size() > 1 || self.edges(0).iter().any(|edge| edge.to() == self.node(0))
    }

    /// The depth-first path from the root to this component, without the component's own nodes.
    pub fn way(&self) -> Vec<Node> {
        self.search.way()
    }
}

impl<E: Target> Tarjan<E> {
    /// Finds the components reachable from `root`, and skips those that earlier calls found. After
    /// an error, only [`way`](Self::way) may be called.
    pub fn visit<G: Digraph<E>>(&mut self, root: Node, graph: &mut G) -> Result<(), G::Stop> {
        if self.position(root) == UNVISITED {
            self.enter(root, graph)?;
        }
        while let Some(frame) = self.way.last_mut() {
            let reached = match frame.edges.next() {
                None => self.leave(graph),
                Some(edge) => match (self.edges[edge].to(), self.position(self.edges[edge].to())) {
                    (node, UNVISITED) => self.enter(node, graph).map(|()| usize::MAX)?,
                    (_, position) => position as usize,
                },
            };
            if let Some(frame) = self.way.last_mut() {
                frame.lowest = frame.lowest.min(reached);
            }
        }
        Ok(())
    }

    /// The nodes from the root to the current one.
    pub fn way(&self) -> Vec<Node> {
        let positions = self.way.iter().map(|frame| frame.position);
        positions.map(|position| self.stack[position].0).collect()
    }

    fn position(&self, node: Node) -> u32 {
        *self.positions.get(node as usize).unwrap_or(&UNVISITED)
    }

    fn enter<G: Digraph<E>>(&mut self, node: Node, graph: &mut G) -> Result<(), G::Stop> {
        let (position, first) = (self.stack.len(), self.edges.len());
        graph.edges(node, self.way.len(), &mut self.edges)?;
        if self.positions.len() <= node as usize {
            self.positions.resize(node as usize + 1, UNVISITED);
        }
        self.positions[node as usize] = position as u32;
        self.stack.push((node, first));
        self.way.push(Frame {
            position,
            lowest: position,
            edges: first..self.edges.len(),
        });
        Ok(())
    }

    /// Pops the current node from the depth-first path, and returns its low-link. If the node is
    /// the root of a component, the component is passed to `graph`.
    fn leave(&mut self, graph: &mut impl Digraph<E>) -> usize {
        let frame = self.way.pop().expect("there is a current node");
        let first = frame.position;
        if frame.lowest == first {
            graph.component(&Component {
                search: self,
                first,
            });
            self.edges.truncate(self.stack[first].1);
            for (node, _) in self.stack.drain(first..) {
                self.positions[node as usize] = FINISHED;
            }
        }
        frame.lowest
    }
}

/// The components of a graph of adjacency lists, in reverse topological order.
pub fn components(successors: &[Vec<usize>]) -> Vec<Vec<usize>> {
    struct Listed<'a>(&'a [Vec<usize>], Vec<Vec<usize>>);

    impl Digraph for Listed<'_> {
        type Stop = Infallible;

        fn edges(&mut self, node: Node, _: usize, edges: &mut Vec<Edge>) -> Result<(), Infallible> {
            let targets = self.0[node as usize].iter();
            edges.extend(targets.map(|to| Edge {
                to: *to as Node,
                is_timeout: false,
            }));
            Ok(())
        }

        fn component(&mut self, component: &Component<'_>) {
            let members = (0..component.size()).map(|member| component.node(member) as usize);
            self.1.push(members.collect());
        }
    }

    let (mut search, mut graph) = (Tarjan::default(), Listed(successors, Vec::new()));
    for node in 0..successors.len() {
        let Ok(()) = search.visit(node as Node, &mut graph);
    }
    graph.1
}
