//! Decides one liveness property on the zone graph. Also finds the worst-case time to reach the
//! property's goal, such as electing a leader.
//!
//! An edge is *due* if the goal is required but unmet somewhere along the edge. A cycle with a due
//! edge violates the property, because a run can repeat the cycle forever.
//!
//! If there is no violation, every run eventually stops taking due edges. The worst-case time is
//! the latest time at which any run takes one. That time can still be unbounded: a run may loop for
//! arbitrarily long while the goal holds, and take a due edge afterwards.
//!
//! For "P leads to Q", only the time from P to Q counts. The search therefore follows an edge only
//! if the run waits for Q along the whole edge. Otherwise, the edge's target becomes the root of a
//! new depth-first search, which counts time from 0.

use std::collections::VecDeque;
use std::collections::hash_map::Entry;

use foldhash::HashMap;

use super::endings::{Ending, Steps};
use super::graph::{Edge, Walker};
use super::reachability::Reachability;
use super::schedule::{self, Segment};
use crate::search::actors::ids::at;
use crate::search::component_search::Node;
use crate::search::component_search::tarjan::{Component, Digraph, Tarjan};

/// The maximum number of timeouts in a counterexample that shows a missed deadline. If the memory
/// limit is above its default, the search raises this maximum in proportion. If the run would be
/// longer, the verdict is undecided, and says why.
const LATE_RUN_MAX: usize = 250_000;

/// Stands in for the worst-case waiting time if no run ever has to wait for the liveness goal.
pub const NEVER: i64 = i64::MIN;
pub const UNBOUNDED: i64 = i64::MAX;

/// Results that successive calls of `visit` share, so that they do not search a node again.
#[derive(Default)]
pub struct Results {
    tarjan: Tarjan<Edge>,
    labels: Labels,
}

#[derive(Default)]
struct Labels {
    reachability: Reachability,
    /// Records which combinations of actor states the search has visited, regardless of the clocks.
    /// The index is the id of the combination (a `Configuration`).
    is_entered: Vec<bool>,
    /// For each node, the worst-case number of ticks until the liveness goal is reached. If runs
    /// can enter the node at different times, say from tick 3 to tick 5, the count starts at the
    /// latest one, tick 5.
    ///
    /// The value is [`UNBOUNDED`] until the search has finished the node's strongly connected
    /// component.
    longest: Vec<i64>,
}

struct LivenessSearch<'a, 'b> {
    walker: Walker<'a, 'b>,
    labels: &'a mut Labels,
    /// The nodes from which a depth-first search must still start. Each comes with the estimated
    /// total size of the states on the path to it. A huge total suggests an infinite state space.
    roots: VecDeque<(Node, usize)>,
    /// Two running totals for each node on the depth-first path:
    ///
    /// - the worst-case number of ticks from the root to the node;
    /// - the estimated size of all states before the node, to detect an infinite state space.
    path_totals: Vec<(i64, usize)>,
    /// A liveness counterexample, as a node and a cycle through it. The cycle is empty if the node
    /// is a dead end.
    lasso: Option<(Node, Vec<Edge>)>,
}

enum Stop {
    /// The current path misses the deadline.
    Late,
    Ended(Ending),
}

/// Checks the liveness property on all runs from `start`. Returns the worst-case number of ticks
/// until the property's goal is reached, and the graph node from which those ticks are counted.
pub fn visit(
    walker: Walker<'_, '_>,
    results: &mut Results,
    start: Node,
) -> Result<(i64, Node), Ending> {
    let deadline = walker.graph.goal.deadline.unwrap_or(UNBOUNDED);
    let (mut search, mut worst) = (
        LivenessSearch::new(walker, &mut results.labels),
        (NEVER, start),
    );
    search.roots.push_back((start, 0));
    while let Some((root, novelty)) = search.roots.pop_front() {
        search.path_totals = vec![(0, novelty)];
        let visited = results.tarjan.visit(root, &mut search);
        if let Some((node, cycle)) = search.lasso.take() {
            let stem = search.walker.run_to(node, usize::MAX)?;
            let cycle = search.walker.segments(node, &cycle);
            let steps = match cycle.is_empty() {
                true => Some((
                    schedule::finite(&stem),
                    stem.iter().map(|it| it.moves.len()).sum(),
                )),
                false => schedule::lasso(&stem, &cycle),
            };
            return Err(Ending::Violated(
                steps.map(|(moves, before)| (moves, Some(before))),
            ));
        }
        match visited {
            Err(Stop::Ended(ending)) => return Err(ending),
            Ok(()) if search.longest(root) <= deadline => {}
            Ok(()) | Err(Stop::Late) => {
                let most = search
                    .walker
                    .context
                    .monitor
                    .settings
                    .scaled_by_memory(LATE_RUN_MAX);
                return Err(Ending::Violated(Some(
                    search.run_beyond(root, deadline, most)?,
                )));
            }
        }
        if search.longest(root) > worst.0 {
            worst = (search.longest(root), root);
        }
    }
    Ok(worst)
}

/// Returns the run from `start` that waits longest for the goal.
pub fn worst_run(mut walker: Walker<'_, '_>, start: Node) -> Result<Steps, Ending> {
    let (mut results, most) = (Results::default(), walker.context.depth_max());
    let (time, root) = visit(walker.borrowed(), &mut results, start)?;
    match time {
        NEVER | UNBOUNDED => Err(Ending::NotReplayable),
        _ => LivenessSearch::new(walker, &mut results.labels).run_beyond(root, time - 1, most),
    }
}

fn path_to<K: Copy + Eq + std::hash::Hash>(
    parents: &HashMap<K, Option<(K, Edge)>>,
    last: K,
) -> Vec<Edge> {
    let back = std::iter::successors(parents[&last], |(key, _)| parents[key]);
    let mut path: Vec<Edge> = back.map(|(_, edge)| edge).collect();
    path.reverse();
    path
}

/// The edges of a shortest path between two nodes of a component.
fn path_within(component: &Component<'_, Edge>, from: Node, to: Node) -> Vec<Edge> {
    let (mut parents, mut queue) = (HashMap::from_iter([(from, None)]), VecDeque::from([from]));
    while let Some(node) = queue.pop_front() {
        for edge in component
            .member(node)
            .into_iter()
            .flat_map(|it| component.edges(it))
        {
            parents.entry(edge.to).or_insert_with(|| {
                queue.push_back(edge.to);
                Some((node, *edge))
            });
        }
    }
    path_to(&parents, to)
}

impl<'a, 'b> LivenessSearch<'a, 'b> {
    fn new(walker: Walker<'a, 'b>, labels: &'a mut Labels) -> Self {
        Self {
            walker,
            labels,
            roots: VecDeque::new(),
            path_totals: Vec::new(),
            lasso: None,
        }
    }

    fn longest(&self, node: Node) -> i64 {
        *self.labels.longest.get(node as usize).unwrap_or(&UNBOUNDED)
    }

    /// Returns a run that passes through `root`, and still waits for the liveness goal more than
    /// `limit` ticks later. The caller guarantees that such a run exists. The result has as few
    /// timeouts as possible.
    fn run_beyond(&mut self, root: Node, limit: i64, timeouts_max: usize) -> Result<Steps, Ending> {
        let mut segments = self.walker.run_to(root, usize::MAX)?;
        let (mut parents, mut edges) = (HashMap::from_iter([((root, 0), None)]), Vec::new());
        let mut queue = VecDeque::from([((root, 0_i64), 0)]);
        while let Some((key @ (node, time), timeouts)) = queue.pop_front() {
            if timeouts > timeouts_max {
                return Err(Ending::TooLong);
            }
            edges.clear();
            self.walker.expand(node, &mut edges)?;
            let time = (time + self.walker.wait(node)).min(limit + 1);
            if let Some(last) = edges.iter().find(|it| it.is_due && time > limit) {
                // Restart the clock at `root`, because the time to the goal is measured from there.
                segments
                    .last_mut()
                    .into_iter()
                    .for_each(|it| it.restarts = true);
                let later = self
                    .walker
                    .segments(root, &[path_to(&parents, key), vec![*last]].concat());
                segments.extend(later.into_iter().map(|it| Segment {
                    restarts: false,
                    ..it
                }));
                return Ok((schedule::finite(&segments), None));
            }
            let leads_on =
                |it: &&Edge| it.continues && self.longest(it.to).saturating_add(time) > limit;
            for edge in edges.iter().filter(leads_on) {
                if let Entry::Vacant(unseen) = parents.entry((edge.to, time)) {
                    unseen.insert(Some((key, *edge)));
                    queue.push_back(((edge.to, time), timeouts + 1));
                }
            }
        }
        unreachable!("the search has found a path that takes longer")
    }
}

impl Digraph<Edge> for LivenessSearch<'_, '_> {
    type Stop = Stop;

    fn edges(&mut self, node: Node, depth: usize, edges: &mut Vec<Edge>) -> Result<(), Stop> {
        if self.lasso.is_some() {
            return Err(Stop::Ended(Ending::Violated(None)));
        }
        let (first, (time, mut novelty)) = (edges.len(), self.path_totals[depth]);
        let Labels {
            reachability,
            is_entered,
            ..
        } = self.labels;
        if reachability
            .is_settled(&mut self.walker, node, novelty)
            .map_err(Stop::Ended)?
        {
            return Ok(());
        }
        if self
            .walker
            .graph
            .parts(node)
            .is_ok_and(|it| !std::mem::replace(at(is_entered, it.0), true))
        {
            novelty = self.walker.grown(novelty, node).map_err(Stop::Ended)?;
        }
        self.walker.expand(node, edges).map_err(Stop::Ended)?;
        let time = time + self.walker.wait(node);
        self.path_totals.truncate(depth + 1);
        self.path_totals.push((time, novelty));
        let is_late = (self.walker.graph.goal.deadline).is_some_and(|deadline| time > deadline);
        if is_late && edges[first..].iter().any(|it| it.is_due) {
            return Err(Stop::Late);
        }
        if edges.len() == first && self.walker.is_due(node) {
            self.lasso = Some((node, Vec::new()));
        }
        let others = edges.extract_if(first.., |it| !it.continues);
        (self.roots).extend(others.map(|it| (it.to, novelty)));
        Ok(())
    }

    fn component(&mut self, component: &Component<'_, Edge>) {
        let (mut longest, mut due) = (NEVER, None);
        for member in 0..component.size() {
            let node = component.node(member);
            let mut later = if self.walker.is_due(node) { 0 } else { NEVER };
            for edge in component.edges(member) {
                later = later.max(if edge.is_due { 0 } else { NEVER });
                match component.member(edge.to) {
                    Some(_) => due = due.or(edge.is_due.then_some((node, *edge))),
                    None => later = later.max(self.longest(edge.to)),
                }
            }
            if later != NEVER {
                longest = longest.max(later.saturating_add(self.walker.wait(node)));
            }
        }
        // `longest != NEVER` means that a run can wait for the goal in or after this component. If
        // the component has a cycle, the run can first repeat that cycle arbitrarily often. Each
        // repetition takes at least one tick, so the time to the goal is unbounded.
        if longest != NEVER && component.has_cycle() {
            longest = UNBOUNDED;
        }
        self.labels
            .longest
            .resize(self.walker.graph.len(), UNBOUNDED);
        (0..component.size())
            .for_each(|it| self.labels.longest[component.node(it) as usize] = longest);
        if let Some((node, edge)) = due.filter(|_| self.lasso.is_none()) {
            let cycle = [vec![edge], path_within(component, edge.to, node)].concat();
            self.lasso = Some((node, cycle));
        }
    }
}
