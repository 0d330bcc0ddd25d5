//! Decides whether the goal can become due again after a node. If it cannot, the node is *settled*.
//!
//! This is a question of reachability, so a zone that another includes can be skipped. Timers that
//! drift apart slowly would otherwise cause a zone for each distance. The search for safety has no
//! goal, and needs nothing else.

use std::collections::VecDeque;

use smallvec::SmallVec;

use super::endings::Ending;
use super::graph::Walker;
use crate::search::actors::ids::at;
use crate::search::synchronous::Node;

/// Each field has zones by configuration.
#[derive(Default)]
pub struct Reachability {
    settled: Vec<SmallVec<[u32; 4]>>,
    unsettled: foldhash::HashMap<u32, Vec<u32>>,
}

impl Reachability {
    /// `novelty` is that of the run to `root`.
    pub fn is_settled(
        &mut self,
        walker: &mut Walker<'_, '_>,
        root: Node,
        novelty: usize,
    ) -> Result<bool, Ending> {
        // Each expanded node has its configuration, its zone and the index of its parent.
        let (mut expanded, mut edges) = (Vec::<(u32, u32, Option<usize>)>::new(), Vec::new());
        let (mut queue, mut first) = (VecDeque::new(), Some((root, None, novelty)));
        let mut last = loop {
            let Some((node, parent, mut novelty)) = first.take().or_else(|| queue.pop_front())
            else {
                return Ok(true);
            };
            let (Ok((configuration, zone, _)), false) =
                (walker.graph.parts(node), walker.is_due(node))
            else {
                break parent;
            };
            let (zones, settled) = (&walker.shared.zones, at(&mut self.settled, configuration));
            if settled.iter().rev().any(|it| zones.includes(*it, zone)) {
                continue;
            }
            if self
                .unsettled
                .get(&configuration)
                .is_some_and(|all| all.iter().any(|it| zones.includes(zone, *it)))
            {
                break parent;
            }
            if settled.is_empty() {
                novelty = walker.grown(novelty, node)?;
            }
            settled.push(zone);
            let own = Some(expanded.len());
            expanded.push((configuration, zone, parent));
            walker.expand(node, &mut edges)?;
            if edges.iter().any(|it| it.is_due) {
                break own;
            }
            // New configurations come first, so that an endless run is noticed soon. Among the known
            // ones, breadth-first order finds the larger zones first.
            for edge in edges.drain(..) {
                match walker
                    .graph
                    .parts(edge.to)
                    .is_ok_and(|it| at(&mut self.settled, it.0).is_empty())
                {
                    true => queue.push_front((edge.to, own, novelty)),
                    false => queue.push_back((edge.to, own, novelty)),
                }
            }
        };
        (expanded.iter()).for_each(|it| _ = self.settled[it.0 as usize].pop());
        while let Some((configuration, zone, parent)) = last.map(|it| expanded[it]) {
            self.unsettled.entry(configuration).or_default().push(zone);
            last = parent;
        }
        Ok(false)
    }
}
