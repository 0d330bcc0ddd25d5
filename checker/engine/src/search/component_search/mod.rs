//! Liveness under partial synchrony: after stabilisation, timers fire only on an empty network.
//!
//! * **Claim:** the liveness search may start from each reachable state with its network emptied.
//!   This skips the deliveries between stabilisation and the first timeout. Those deliveries are
//!   also asynchronous steps, so the safety search has already found the resulting process states.
//! * **Condition:** no bound disables a delivery, and the network drains. In "P leads to Q", P (the
//!   trigger) stays true until Q (the goal) holds. `docs/evidence/reductions.md` has the full list.
//! * **Check:** `cascades` tests that the network drains. The caller checks bounds and triggers.
//!
//! Timers fire in round-robin order, so every cycle is fair.

pub mod cascades;
mod cycles;
pub(crate) mod tarjan;
#[cfg(test)]
mod tests;

use cycles::Part;
pub use cycles::Trace;
use tarjan::{Component, Digraph, Tarjan};
pub use tarjan::{Edge, Node};

/// One bit for each property.
pub type Mask = u64;

/// The indexes of the bits that are set.
pub fn each(mut mask: Mask) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let index = (mask != 0).then(|| mask.trailing_zeros() as usize)?;
        mask &= mask - 1;
        Some(index)
    })
}

/// Why a search was abandoned.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Stop {
    /// A run has too many steps or too many messages in flight, and may grow forever.
    Grows,
    /// The search hit its time or memory limit, or the user interrupted it.
    Limit,
}

/// The transition system once the network has become synchronous: timers fire only when no message
/// is in flight.
pub trait Synchronous {
    /// Appends the steps from a state.
    fn steps(&mut self, state: Node, steps: &mut Vec<Edge>) -> Result<(), Stop>;

    /// Returns the liveness properties whose goal is false in `state`. A leads-to property counts
    /// only if it has been triggered.
    fn pending(&self, state: Node) -> Mask;

    /// The search gives up if a run visits more than this many states without repeating one.
    fn depth_max(&self) -> usize {
        usize::MAX
    }
}

/// The most timeouts that fire before a liveness goal holds, or `u16::MAX` if there is no bound.
pub type Wait = u16;

/// The result for one property so far.
#[derive(Clone, Debug, Default)]
pub struct Finding {
    /// A run that violates the property.
    pub violation: Option<Trace>,
    /// The longest wait for the goal, or `None` if no run has to wait for it.
    pub wait: Option<Wait>,
}

/// The results for the start states searched so far.
#[derive(Debug)]
pub struct Findings {
    /// Has a bit set for each leads-to property. All other properties are eventually-always.
    leads_to: Mask,
    /// One finding per property.
    pub properties: Vec<Finding>,
    /// A run in which messages keep causing each other, so that the network never drains.
    pub cascade: Option<Trace>,
    /// For each state and each property, the most timeouts that a run from that state needs to
    /// reach the property's goal. The index is `state * properties.len() + property`.
    waits: Vec<Option<Wait>>,
}

/// A liveness search. Call `visit` once for each start state. Each call skips the states that
/// earlier calls have explored.
#[derive(Debug)]
pub struct SynchronousSearch {
    tarjan: Tarjan,
    /// The results so far.
    pub found: Findings,
}

impl SynchronousSearch {
    /// Creates a search. `properties` is the number of liveness properties. Bit `i` of `leads_to`
    /// is set if property `i` is a leads-to property.
    pub fn new(properties: usize, leads_to: Mask) -> Self {
        Self {
            tarjan: Tarjan::default(),
            found: Findings {
                leads_to,
                properties: vec![Finding::default(); properties],
                cascade: None,
                waits: Vec::new(),
            },
        }
    }

    /// Checks every run that begins in `start`.
    ///
    /// # Errors
    ///
    /// If the search stops early, returns the reason and the current run. The search cannot resume.
    pub fn visit(
        &mut self,
        start: Node,
        system: &mut impl Synchronous,
    ) -> Result<(), (Stop, Trace)> {
        let found = &mut self.found;
        let visited = self.tarjan.visit(start, &mut Judge { system, found });
        visited.map_err(|stop| {
            let states = self.tarjan.way();
            (
                stop,
                Trace {
                    states,
                    cycle: None,
                },
            )
        })
    }
}

struct Judge<'a, S> {
    system: &'a mut S,
    found: &'a mut Findings,
}

impl<S: Synchronous> Digraph for Judge<'_, S> {
    type Stop = Stop;

    fn edges(&mut self, state: Node, depth: usize, edges: &mut Vec<Edge>) -> Result<(), Stop> {
        let size = (state as usize + 1) * self.found.properties.len();
        if self.found.waits.len() < size {
            self.found.waits.resize(size, None);
        }
        match depth < self.system.depth_max() {
            true => self.system.steps(state, edges),
            false => Err(Stop::Grows),
        }
    }

    fn component(&mut self, component: &Component<'_>) {
        let has_cycle = component.has_cycle();
        if has_cycle && self.found.cascade.is_none() {
            let deliveries = |members| Part::new(component, members, |edge| !edge.is_timeout);
            let parts = deliveries((0..component.size()).collect()).split();
            let cyclic = (parts.into_iter().map(deliveries)).find(|it| it.edges().next().is_some());
            self.found.cascade = cyclic.map(|part| part.lasso(component, part.members[0]));
        }
        for property in 0..self.found.properties.len() {
            if self.found.properties[property].violation.is_none() {
                self.found.properties[property].violation = match has_cycle {
                    false => self.judge_state(component, property),
                    true => self.judge_cycles(component, property),
                };
            }
        }
    }
}

impl<S: Synchronous> Judge<'_, S> {
    fn is_leads_to(&self, property: usize) -> bool {
        self.found.leads_to >> property & 1 == 1
    }

    fn is_pending(&self, state: Node, property: usize) -> bool {
        self.system.pending(state) >> property & 1 == 1
    }

    fn wait(&mut self, state: Node, property: usize) -> &mut Option<Wait> {
        &mut self.found.waits[state as usize * self.found.properties.len() + property]
    }

    /// Records how many timeouts a run from the states in `members` may need to reach the goal of
    /// `property`.
    ///
    /// `members` must be sorted, and its states must be strongly connected. The result builds on
    /// the results for successor states outside `members`, so call `count` on those states first.
    fn count(&mut self, component: &Component<'_>, members: &[usize], property: usize) {
        let is_pending = (members.iter()).any(|it| self.is_pending(component.node(*it), property));
        if !is_pending && self.is_leads_to(property) {
            return;
        }
        let least = is_pending.then_some(0);
        let (mut wait, mut is_endless) = (least, false);
        for edge in members.iter().flat_map(|it| component.edges(*it)) {
            match component.member(edge.to) {
                Some(to) if members.binary_search(&to).is_ok() => {
                    is_endless |= edge.is_timeout;
                }
                _ => {
                    let later = self.wait(edge.to, property).or(least);
                    let timeouts = Wait::from(edge.is_timeout);
                    wait = wait.max(later.map(|later| later.saturating_add(timeouts)));
                }
            }
        }
        // `is_endless` means that a cycle contains a timeout. A run can fire that timeout any
        // number of times before reaching the goal.
        if let Some(wait) = wait.as_mut().filter(|_| is_endless) {
            *wait = Wait::MAX;
        }
        for &member in members {
            *self.wait(component.node(member), property) = wait;
        }
        let most = &mut self.found.properties[property].wait;
        *most = wait.max(*most);
    }

    /// Checks a strongly connected component that is a single state without a self-loop. If the
    /// state has no successor, a run stays there forever. That run violates `property` if the state
    /// is still waiting for the property's goal.
    fn judge_state(&mut self, component: &Component<'_>, property: usize) -> Option<Trace> {
        self.count(component, &[0], property);
        (component.edges(0).is_empty() && self.is_pending(component.node(0), property)).then(|| {
            let states = [component.way(), vec![component.node(0)]].concat();
            Trace {
                cycle: Some(states.len() - 1),
                states,
            }
        })
    }

    /// Looks for a cycle that violates `property`.
    ///
    /// A cycle violates "P leads to Q" if P is true and Q is false in all of its states. A cycle
    /// violates "eventually always Q" if Q is false in at least one of its states.
    fn judge_cycles(&mut self, component: &Component<'_>, property: usize) -> Option<Trace> {
        let is_pending = |member| self.is_pending(component.node(member), property);
        let members =
            (0..component.size()).filter(|it| !self.is_leads_to(property) || is_pending(*it));
        let part = Part::of(component, members);
        for members in part.split().into_iter().rev() {
            let cyclic = Part::of(component, members.into_iter());
            if cyclic.edges().next().is_some()
                && let Some(member) = cyclic.members.iter().find(|it| is_pending(**it))
            {
                return Some(cyclic.lasso(component, *member));
            }
        }
        for mut members in part.split() {
            members.sort_unstable();
            self.count(component, &members, property);
        }
        None
    }
}
