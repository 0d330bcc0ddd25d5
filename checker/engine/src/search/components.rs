//! Finds strongly connected components, and decides which of them are fair.
//!
//! A component is *fair* if a run that repeats all its steps forever meets every fairness
//! assumption. Every state has an implicit stuttering step, so even a single state can be fair.
//!
//! Fairness applies to *classes* (sets) of actions. A class is enabled if one of its actions is.
//! Suppose that a component never takes an action of some class. That violates weak fairness if the
//! class is enabled in all of the component's states. It violates strong fairness if the class is
//! enabled in any of them.

use super::graph::{Class, Graph, OUTSIDE, Step, UNFAIR};
use super::segmented::{BitSet, Segmented};
use super::visited::Number;
use crate::properties::Strength;

/// The states that a fair run can visit infinitely often.
pub struct FairStates {
    /// The union of all fair strongly connected components.
    pub all: BitSet,
    /// The states in which a run may stutter forever: no action subject to fairness is enabled.
    pub dead_ends: BitSet,
    /// True if no fair component exists.
    pub is_empty: bool,
    /// The peak memory use of the search.
    pub bytes_peak: usize,
}

/// Finds the strongly connected subsets of `inside` in which a fair run can stay forever. If `must`
/// is given, a subset counts only if it contains a state of `must`.
pub fn fair_states(
    graph: &Graph,
    strengths: &[Strength],
    inside: &BitSet,
    must: Option<&BitSet>,
) -> FairStates {
    let mut found = FairStates {
        all: BitSet::new(graph.states()),
        dead_ends: BitSet::new(graph.states()),
        is_empty: true,
        bytes_peak: 0,
    };
    let mut check = FairnessCheck::new(graph, strengths);
    let mut search = Search::new(graph);
    // A component may enable a strongly fair action but never take it. The states that enable the
    // action are then removed, and the rest of the component is queued here for another search.
    let mut parts: Vec<Vec<Number>> = Vec::new();
    let mut settle = |component: &Component<'_>, parts: &mut Vec<Vec<Number>>| {
        if must.is_some_and(|must| !component.members().any(|state| must.contains(state))) {
            return;
        }
        match check.check(component) {
            Fair::Yes => {
                found.is_empty = false;
                for state in component.members() {
                    found.all.insert(state);
                    if must.is_none_or(|must| must.contains(state)) && check.is_dead_end(state) {
                        found.dead_ends.insert(state);
                    }
                }
            }
            Fair::Without(part) if part.is_empty() => {}
            Fair::Without(part) => parts.push(part),
            Fair::No => {}
        }
    };
    // A component matters only if it contains a state of `must`, so start from those states.
    let roots = must
        .unwrap_or(inside)
        .iter()
        .filter(|state| inside.contains(*state));
    search.run(inside, roots, |component| {
        settle(component, &mut parts);
    });
    if !parts.is_empty() {
        let mut inside = BitSet::new(graph.states());
        while let Some(part) = parts.pop() {
            for &state in &part {
                inside.insert(state);
                search.forget(state);
            }
            search.run(&inside, part.iter().copied(), |component| {
                settle(component, &mut parts);
            });
            part.iter().for_each(|&state| inside.remove(state));
        }
    }
    found.bytes_peak = search.bytes() + inside.bytes() * 3;
    found
}

/// Returns the component that contains `state`, in the subgraph of the states in `inside`.
pub fn component_of(graph: &Graph, inside: &BitSet, state: Number) -> BitSet {
    let mut members = BitSet::new(graph.states());
    Search::new(graph).run(inside, std::iter::once(state), |component| {
        if component.contains(state) {
            component.members().for_each(|member| {
                members.insert(member);
            });
        }
    });
    members
}

/// A strongly connected component that the search has just found. Its members are at the top of the
/// search's stack.
struct Component<'a> {
    search: &'a Search<'a>,
    inside: &'a BitSet,
    /// The component's states are `search.stack[from..]`.
    from: usize,
    number: u32,
}

impl Component<'_> {
    fn members(&self) -> impl Iterator<Item = Number> {
        (self.from..self.search.stack.len()).map(|at| self.search.stack.get(at))
    }

    fn contains(&self, state: Number) -> bool {
        state != OUTSIDE
            && self.inside.contains(state)
            && self.search.indices.get(state as usize) == self.number
    }
}

const DONE: u32 = u32::MAX;
const IS_NOT_ROOT: u32 = 1 << 31;

/// Pearce's algorithm (*A space-efficient algorithm for finding strongly connected components*,
/// Information Processing Letters 116, 2016), without recursion.
struct Search<'a> {
    graph: &'a Graph,
    /// One entry per state: 0 before the state is visited, then its low-link, and finally the
    /// number of its component. Component numbers count down from `u32::MAX`.
    indices: Segmented<u32>,
    /// The depth-first path. Each entry holds a state, and the index of the next edge to follow
    /// from that state. The bit `IS_NOT_ROOT` is added to the state once its low-link has
    /// decreased, which shows that the state is not the root of its component.
    way: Segmented<[u32; 2]>,
    /// The visited states that are not yet assigned to a component.
    stack: Segmented<Number>,
}

impl<'a> Search<'a> {
    fn new(graph: &'a Graph) -> Self {
        Self {
            graph,
            indices: Segmented::of(0, graph.states()),
            way: Segmented::default(),
            stack: Segmented::default(),
        }
    }

    fn forget(&mut self, state: Number) {
        self.indices.set(state as usize, 0);
    }

    fn bytes(&self) -> usize {
        self.indices.bytes() + self.way.bytes() + self.stack.bytes()
    }

    fn enter(&mut self, state: Number, inside: &BitSet, index: &mut u32) {
        self.indices.set(state as usize, *index);
        *index += 1;
        let step = self.graph.first_step(state).unwrap_or(DONE);
        self.way.push([state, step]);
        for step in self.graph.steps_of(state) {
            if step.target != OUTSIDE && inside.contains(step.target) {
                self.indices.prefetch(step.target as usize);
                self.graph.prefetch_state(step.target);
            }
        }
    }

    /// Finds all components that can be reached from `roots`, without leaving `inside`.
    fn run(
        &mut self,
        inside: &BitSet,
        roots: impl Iterator<Item = Number>,
        mut found: impl FnMut(&Component<'_>),
    ) {
        let mut index = 1;
        let mut number = u32::MAX;
        for root in roots {
            if self.indices.get(root as usize) != 0 {
                continue;
            }
            self.enter(root, inside, &mut index);
            while let Some([tagged, at]) = self.way.last() {
                let state = tagged & !IS_NOT_ROOT;
                let top = self.way.len() - 1;
                if at != DONE {
                    let (step, next) = self.graph.step(at);
                    self.way.set(top, [tagged, next.unwrap_or(DONE)]);
                    let target = step.target;
                    if target == OUTSIDE || !inside.contains(target) {
                        continue;
                    }
                    if self.indices.get(target as usize) == 0 {
                        self.enter(target, inside, &mut index);
                    } else {
                        self.reach(top, target);
                    }
                    continue;
                }
                self.way.pop();
                self.stack.push(state);
                if tagged & IS_NOT_ROOT == 0 {
                    let lowest = self.indices.get(state as usize);
                    let mut from = self.stack.len() - 1;
                    // The component consists of the root and the root's descendants on the stack.
                    while from > 0 {
                        let below = self.stack.get(from - 1) as usize;
                        if self.indices.get(below) < lowest {
                            break;
                        }
                        from -= 1;
                    }
                    for at in from..self.stack.len() {
                        self.indices.set(self.stack.get(at) as usize, number);
                    }
                    index -= (self.stack.len() - from) as u32;
                    found(&Component {
                        search: self,
                        inside,
                        from,
                        number,
                    });
                    number -= 1;
                    while self.stack.len() > from {
                        self.stack.pop();
                    }
                }
                if let Some(top) = self.way.len().checked_sub(1) {
                    self.reach(top, state);
                }
            }
        }
    }

    /// Updates the low-link of the state at position `place` of the depth-first path, given an edge
    /// from that state to `target`.
    fn reach(&mut self, place: usize, target: Number) {
        let [tagged, next] = self.way.get(place);
        let state = (tagged & !IS_NOT_ROOT) as usize;
        let reached = self.indices.get(target as usize);
        if reached < self.indices.get(state) {
            self.indices.set(state, reached);
            self.way.set(place, [tagged | IS_NOT_ROOT, next]);
        }
    }
}

enum Fair {
    Yes,
    No,
    /// The component enables a strongly fair action but never takes it. The field lists the states
    /// that enable no such action. A fair cycle may still exist among those states.
    Without(Vec<Number>),
}

struct FairnessCheck<'a> {
    graph: &'a Graph,
    strengths: &'a [Strength],
    /// A fairness class is a set of actions that one fairness assumption covers. For each class,
    /// this counts the component's states in which one of those actions is enabled.
    enabled: Vec<usize>,
    /// For each fairness class, the last state seen to enable it. Avoids counting a state twice.
    seen_in: Vec<usize>,
    /// For each fairness class, true if one of its steps starts and ends in the component.
    is_taken: Vec<bool>,
    /// The fairness classes seen in the current component. Only their counters need resetting.
    met: Vec<Class>,
}

impl<'a> FairnessCheck<'a> {
    fn new(graph: &'a Graph, strengths: &'a [Strength]) -> Self {
        let classes = strengths.len();
        Self {
            graph,
            strengths,
            enabled: vec![0; classes],
            seen_in: vec![0; classes],
            is_taken: vec![false; classes],
            met: Vec::new(),
        }
    }

    fn is_dead_end(&self, state: Number) -> bool {
        self.graph.steps_of(state).all(|step| step.class == UNFAIR)
    }

    fn check(&mut self, component: &Component<'_>) -> Fair {
        for class in self.met.drain(..) {
            self.enabled[class as usize] = 0;
            self.seen_in[class as usize] = 0;
            self.is_taken[class as usize] = false;
        }
        let mut size = 0;
        for state in component.members() {
            size += 1;
            for step in self.graph.steps_of(state) {
                if step.class == UNFAIR {
                    continue;
                }
                let class = step.class as usize;
                if self.enabled[class] == 0 {
                    self.met.push(step.class);
                }
                if self.seen_in[class] != size {
                    self.seen_in[class] = size;
                    self.enabled[class] += 1;
                }
                if !self.is_taken[class] {
                    self.is_taken[class] = component.contains(step.target);
                }
            }
        }
        let put_off = |class: &Class| !self.is_taken[*class as usize];
        let strength = |class: &Class| self.strengths[*class as usize];
        let mut put_off_classes = self.met.iter().filter(|class| put_off(class));
        if put_off_classes.any(|c| self.enabled[*c as usize] == size) {
            // Some set of actions that is subject to fairness is enabled in every state of the
            // component, but is never taken. The same is then true of every subset of the
            // component, so no subset is fair either.
            return Fair::No;
        }
        let is_forbidden = |step: Step| {
            step.class != UNFAIR
                && put_off(&step.class)
                && strength(&step.class) == Strength::Strong
        };
        let is_fair = self
            .met
            .iter()
            .all(|class| !put_off(class) || strength(class) == Strength::Weak);
        if is_fair {
            return Fair::Yes;
        }
        let allowed = |state: &Number| !self.graph.steps_of(*state).any(is_forbidden);
        Fair::Without(component.members().filter(allowed).collect())
    }
}
