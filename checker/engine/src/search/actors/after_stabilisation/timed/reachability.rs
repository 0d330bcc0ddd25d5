//! Finds the *settled* nodes of the zone graph. As in timed automata, a node is a discrete state
//! with a clock zone. A node is settled if no run from that node ever waits for the liveness goal.
//! For "eventually always Q", a run waits while Q is false. For "P leads to Q", a run waits from
//! when P holds until Q holds.
//!
//! This is a reachability question, so the search can skip a zone that is included in another.
//! Without that shortcut, two timers that drift apart slowly would need a zone for each difference
//! between their clocks. The search also tries the convex hull of many zones.
//!
//! The search also checks safety in the states that it visits. If there is no liveness goal, every
//! node is settled, and no search for cycles has to follow.

use std::collections::VecDeque;

use foldhash::{HashMap, HashSet};
use smallvec::SmallVec;

use super::endings::Ending;
use super::graph::{Graph, Walker};
use crate::search::actors::ids::at;
use crate::search::component_search::Node;

/// Once a discrete state has this many clock zones, the search tries to finish early by
/// over-approximating zones with their convex hulls. If that attempt is inconclusive, the exact
/// search continues, and tries again when it has expanded twice as many nodes. This affects only
/// speed.
const HULLS_FROM: usize = 64;
/// `settles_by_hulls` gives up after this many convex hulls per node expanded by the exact search.
/// This affects only speed.
const HULLS_PER_NODE: usize = 16;

/// An element of the list of expanded nodes: `(discrete state id, clock zone id, parent)`. `parent`
/// is an index into the same list.
type Expanded = (u32, u32, Option<usize>);

/// Caches the results of `is_settled`. Both fields map a discrete state's id to clock zone ids.
#[derive(Default)]
pub struct Reachability {
    settled: Vec<SmallVec<u32, 4>>,
    unsettled: HashMap<u32, Vec<u32>>,
}

impl Reachability {
    /// True if no run from `root` ever waits for the liveness goal. For example, if the property is
    /// "eventually always Q", then Q must hold in every state reachable from `root`.
    ///
    /// `novelty` estimates the total size of the states discovered on the path to `root`. If that
    /// size grows too large, the search assumes an infinite state space and returns an error.
    pub fn is_settled(
        &mut self,
        walker: &mut Walker<'_, '_>,
        root: Node,
        novelty: usize,
    ) -> Result<bool, Ending> {
        let (mut expanded, mut edges) = (Vec::<Expanded>::new(), Vec::new());
        let (mut queue, mut first) = (VecDeque::new(), Some((root, None, novelty)));
        let mut next_hulls = HULLS_FROM;
        let mut last = loop {
            let Some((node, parent, mut novelty)) = first.take().or_else(|| queue.pop_front())
            else {
                return Ok(true);
            };
            let (Ok((configuration, zone, false)), false) =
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
            // A node is a state plus a zone (a set of clock values). If the successor's state is
            // new, go depth-first, to detect an infinite state space early. Otherwise go
            // breadth-first. That order tends to find large zones first, and the search can then
            // skip the zones that they contain.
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
            if expanded.len() >= next_hulls
                && self.settled[configuration as usize].len() >= HULLS_FROM
            {
                next_hulls = 2 * expanded.len();
                let open = queue
                    .iter()
                    .filter_map(|it| walker.graph.parts(it.0).ok())
                    .collect();
                if self.settles_by_hulls(walker, &expanded, open)? {
                    return Ok(true);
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

    /// Tries to prove that no run from the search frontier `open` ever has to wait for the liveness
    /// goal. The proof over-approximates: if nodes have the same discrete state and timers, it
    /// replaces their clock zones with the convex hull of those zones.
    ///
    /// `expanded` lists the nodes that the exact search has explored. The proof fails if a hull
    /// enables a timeout that none of those nodes enables, because that unexplored timeout might
    /// make the goal false.
    fn settles_by_hulls(
        &mut self,
        walker: &mut Walker<'_, '_>,
        expanded: &[Expanded],
        mut open: VecDeque<(u32, u32, bool)>,
    ) -> Result<bool, Ending> {
        // Keep the convex hulls out of the real graph, because they may contain unreachable clock
        // values.
        let graph = &mut Graph::new(walker.graph.goal.clone(), walker.graph.omits_timers);
        let mut walker = Walker {
            graph,
            ..walker.borrowed()
        };
        let timeouts = |walker: &Walker<'_, '_>, configuration: u32, zone: u32| {
            let zone = walker.shared.zones.get(zone);
            let timer_list = zone.timer_list.clone();
            (0..timer_list.len())
                .filter(move |it| zone.can_fire(*it))
                .map(move |it| (configuration, timer_list.clone(), it))
        };
        let known =
            HashSet::from_iter(expanded.iter().flat_map(|it| timeouts(&walker, it.0, it.1)));
        let (mut hulls, mut edges) = (HashMap::default(), Vec::new());
        let mut budget = 0..HULLS_PER_NODE * expanded.len();
        while let Some((configuration, zone, is_open)) = open.pop_front() {
            let zones = &mut walker.shared.zones;
            let key = (configuration, zones.get(zone).timer_list.clone());
            let mut covering = hulls
                .get(&key)
                .into_iter()
                .chain(&*at(&mut self.settled, configuration));
            if !is_open && covering.any(|it| zones.includes(*it, zone)) {
                continue;
            }
            let hull = *hulls
                .entry(key)
                .and_modify(|it| *it = zones.hull(*it, zone))
                .or_insert(zone);
            let node = walker.graph.root(configuration, hull);
            let is_known = timeouts(&walker, configuration, hull).all(|it| known.contains(&it));
            if is_open || walker.is_due(node) || !is_known || budget.next().is_none() {
                return Ok(false);
            }
            walker.expand(node, &mut edges)?;
            open.extend(
                edges
                    .drain(..)
                    .filter_map(|it| walker.graph.parts(it.to).ok()),
            );
        }
        (hulls.into_iter()).for_each(|(key, hull)| self.settled[key.0 as usize].push(hull));
        Ok(true)
    }
}
