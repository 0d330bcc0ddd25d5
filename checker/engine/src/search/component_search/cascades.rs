//! Tests a sufficient condition for the network to drain once faults have stopped.
//!
//! Each process has a graph whose nodes are its local states and whose edges are deliveries. If
//! deliveries go on forever, each process eventually stays in one strongly connected component
//! (SCC) of its graph. Some messages must then cause each other in a cycle within those SCCs.
//!
//! The test looks for such a message cycle separately in each reachable combination of SCCs (one
//! SCC per process). A single test of all SCCs would find spurious cycles, through local states
//! that never occur together.
//!
//! A message can keep arriving only if it is on a message cycle, or if a message on a cycle causes
//! it, directly or indirectly. The test therefore removes the edges that deliver any other message,
//! and looks for cycles again. If the removal splits an SCC, the test tries each part separately,
//! because a process eventually stays in one part.

use foldhash::{HashMap, HashSet};
use itertools::Itertools;

use super::tarjan::components;

/// A process's step on receiving a message. States and messages are given by unique ids.
#[derive(Clone, Debug)]
pub struct Reaction {
    /// The states of the process before and after the step.
    pub states: [usize; 2],
    /// The message that causes the step.
    pub received: usize,
    /// The messages that the step sends.
    pub sent: Vec<usize>,
}

/// Detects messages that may keep causing each other forever. It works on the strongly connected
/// components (SCCs) of each process's local state graph.
#[derive(Debug)]
pub struct Cascades {
    /// The SCC of each local state.
    component: Vec<usize>,
    /// For each SCC, the message deliveries that keep the process within that SCC.
    inner: Vec<Vec<Reaction>>,
    /// Caches the lists of SCCs (at most one per process) for which `endless` returned `None`.
    passed: HashSet<Vec<usize>>,
}

/// Maps each node of the graph given by `edges` to the id of its strongly connected component.
fn component_of(edges: impl Iterator<Item = [usize; 2]>) -> HashMap<usize, usize> {
    let (mut indexes, mut nodes) = (HashMap::default(), Vec::new());
    let mut successors: Vec<Vec<usize>> = Vec::new();
    for edge in edges {
        let [from, to] = edge.map(|node| {
            *indexes.entry(node).or_insert_with(|| {
                nodes.push(node);
                nodes.len() - 1
            })
        });
        successors.resize(nodes.len(), Vec::new());
        successors[from].push(to);
    }
    let numbered = components(&successors).into_iter().enumerate();
    let nodes = &nodes;
    let members =
        numbered.flat_map(|(number, all)| all.into_iter().map(move |it| (nodes[it], number)));
    members.collect()
}

/// Looks for a message that may cause itself to be resent forever.
fn endless(mut processes: Vec<Vec<&Reaction>>) -> Option<usize> {
    loop {
        let causes = (processes.iter().flatten())
            .flat_map(|it| it.sent.iter().map(|sent| [it.received, *sent]));
        let component = component_of(causes.clone());
        let cyclic = causes
            .clone()
            .filter(|[one, next]| component[one] == component[next]);
        let mut open = cyclic.map(|[one, _]| one).collect_vec();
        let (first, caused) = (*open.first()?, causes.map(<(_, _)>::from).into_group_map());
        let mut recurring = HashSet::default();
        while let Some(message) = open.pop() {
            if recurring.insert(message) {
                open.extend(caused.get(&message).into_iter().flatten());
            }
        }
        let mut has_shrunk = false;
        for reactions in &mut processes {
            let count = reactions.len();
            reactions.retain(|it| recurring.contains(&it.received));
            let component = component_of(reactions.iter().map(|it| it.states));
            reactions.retain(|it| component[&it.states[0]] == component[&it.states[1]]);
            has_shrunk |= reactions.len() < count;
        }
        if !has_shrunk {
            let mut split = processes.iter().map(|it| by_component(it)).enumerate();
            let Some((process, cases)) = split.find(|(_, cases)| cases.len() > 1) else {
                return Some(first);
            };
            return cases.into_iter().find_map(|case| {
                processes[process] = case;
                endless(processes.clone())
            });
        }
    }
}

fn by_component<'a>(reactions: &[&'a Reaction]) -> Vec<Vec<&'a Reaction>> {
    let component = component_of(reactions.iter().map(|it| it.states));
    let mut groups = vec![Vec::new(); component.len()];
    for &reaction in reactions {
        groups[component[&reaction.states[0]]].push(reaction);
    }
    groups.retain(|group| !group.is_empty());
    groups
}

impl Cascades {
    /// The local states of all processes have ids in `0..states`. For soundness, `reactions` must
    /// include every delivery that is possible in a reachable state.
    pub fn new(states: usize, reactions: &[Reaction]) -> Self {
        let mut successors = vec![Vec::new(); states];
        for Reaction { states, .. } in reactions {
            successors[states[0]].push(states[1]);
        }
        let mut component = vec![0; states];
        for (number, members) in components(&successors).into_iter().enumerate() {
            members.into_iter().for_each(|it| component[it] = number);
        }
        let mut inner = vec![Vec::new(); states];
        for reaction in reactions {
            let [before, after] = reaction.states.map(|state| component[state]);
            if before == after {
                inner[before].push(reaction.clone());
            }
        }
        // Ignore an SCC if the process sends nothing while it stays there. Deliveries in such an
        // SCC only drain the network.
        for reactions in &mut inner {
            if reactions.iter().all(|it| it.sent.is_empty()) {
                reactions.clear();
            }
        }
        Self {
            component,
            inner,
            passed: HashSet::default(),
        }
    }

    /// Returns the id of a message that may be sent and delivered forever, if there is one.
    /// `states` holds each process's local state. Assumes that no process leaves the strongly
    /// connected component that it is in.
    pub fn endless(&mut self, states: &[u32]) -> Option<usize> {
        let components = states.iter().map(|state| self.component[*state as usize]);
        let components = components
            .filter(|it| !self.inner[*it].is_empty())
            .collect_vec();
        if self.passed.contains(&components) {
            return None;
        }
        let processes = components.iter().map(|it| self.inner[*it].iter().collect());
        let found = endless(processes.collect());
        if found.is_none() {
            self.passed.insert(components);
        }
        found
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reaction(states: [usize; 2], received: usize, sent: &[usize]) -> Reaction {
        let sent = sent.to_vec();
        Reaction {
            states,
            received,
            sent,
        }
    }

    #[test]
    fn an_exchange_is_endless_only_if_the_message_that_resets_a_process_recurs_too() {
        let (ping, pong, reset) = (0, 1, 2);
        let with = |answer: &[usize]| {
            let reactions = [
                reaction([0, 1], ping, &[pong]),
                reaction([1, 0], reset, &[]),
                reaction([2, 2], pong, answer),
            ];
            Cascades::new(3, &reactions).endless(&[0, 2])
        };
        assert_eq!(with(&[ping]), None);
        assert_eq!(with(&[ping, reset]), Some(ping));
    }

    #[test]
    fn the_answers_of_two_states_alternate_only_if_the_process_can_return_to_the_first() {
        let (chunk, low, high, reset) = (0, 1, 2, 3);
        let is_endless_with = |more: Reaction| {
            let reactions = [
                reaction([0, 0], chunk, &[low]),
                reaction([0, 1], chunk, &[high]),
                reaction([1, 1], chunk, &[high]),
                reaction([1, 0], reset, &[]),
                reaction([2, 3], high, &[chunk]),
                reaction([3, 2], low, &[chunk]),
                more,
            ];
            Cascades::new(4, &reactions).endless(&[0, 2]).is_some()
        };
        assert!(!is_endless_with(reaction([2, 2], low, &[])));
        assert!(is_endless_with(reaction([2, 2], low, &[chunk])));
        assert!(is_endless_with(reaction([3, 3], high, &[chunk])));
        assert!(is_endless_with(reaction([2, 3], high, &[chunk, reset])));
    }

    /// Whether deliveries can go on forever, with each delivery sending the next message. Assumes
    /// two processes: one has the states 0 to 2, and the other has the states 3 to 5.
    fn circulates(reactions: &[Reaction]) -> bool {
        let node = |states: [usize; 2], message| (states[0] * 6 + states[1]) * 6 + message;
        let mut edges = Vec::new();
        for (it, other) in reactions.iter().cartesian_product(0..3) {
            let [from, to] = (it.states).map(|own| {
                if own < 3 {
                    [own, 3 + other]
                } else {
                    [other, own]
                }
            });
            edges.extend((it.sent.iter()).map(|sent| [node(from, it.received), node(to, *sent)]));
        }
        let component = component_of(edges.iter().copied());
        edges
            .iter()
            .any(|[from, to]| component[from] == component[to])
    }

    #[test]
    fn no_random_system_with_a_circulating_message_passes() {
        let mut random = fastrand::Rng::with_seed(0);
        let verdicts = (0..1000).map(|_| {
            let reactions = [0, 3].repeat(6).into_iter().map(|own| {
                let [from, to, received, sent] = [(); 4].map(|()| usize::from(random.u8(..3)));
                reaction([own + from, own + to], own + received, &[3 - own + sent])
            });
            let reactions = reactions.collect_vec();
            let mut cascades = Cascades::new(6, &reactions);
            let mut tuples = (0..3).cartesian_product(3..6);
            let passes = tuples.all(|(one, other)| cascades.endless(&[one, other]).is_none());
            (circulates(&reactions), passes)
        });
        let counts = verdicts.counts();
        assert_eq!(counts.get(&(true, true)), None);
        assert!(counts[&(true, false)] > 50 && counts[&(false, true)] > 50);
    }
}
