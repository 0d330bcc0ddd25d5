//! A sufficient test that the messages which are in flight at stabilisation are eventually used up.
//!
//! An endless run of deliveries eventually keeps each process in one component of its own graph of
//! deliveries. It then has an endless chain of messages that cause each other within those
//! components. The test looks for such a cycle in each tuple, because the messages of all tuples
//! together have false cycles.

use foldhash::{HashMap, HashSet};
use itertools::Itertools;

use super::tarjan::{components, sorted};

/// A step of a process that needs no timeout. Each message has a number of its own.
#[derive(Debug)]
pub struct Reaction {
    /// The states of the process before and after it.
    pub states: [usize; 2],
    /// The message that causes it.
    pub received: usize,
    /// The messages that it causes.
    pub sent: Vec<usize>,
}

/// The messages that cause each other while a process stays near a state.
#[derive(Debug)]
pub struct Cascades {
    /// By state of a process.
    component: Vec<usize>,
    /// By component: each message, with one that it causes.
    causes: Vec<Vec<(usize, usize)>>,
    /// The tuples of components that have passed.
    passed: HashSet<Vec<usize>>,
}

impl Cascades {
    /// `reactions` must have every delivery that is possible in a reachable state.
    pub fn new(states: usize, reactions: &[Reaction]) -> Self {
        let mut successors = vec![Vec::new(); states];
        for Reaction { states, .. } in reactions {
            successors[states[0]].push(states[1]);
        }
        let mut component = vec![0; states];
        for (number, members) in components(&successors).into_iter().enumerate() {
            members.into_iter().for_each(|it| component[it] = number);
        }
        let mut causes = vec![Vec::new(); states];
        for reaction in reactions {
            let [before, after] = reaction.states.map(|state| component[state]);
            if before == after {
                causes[before].extend(reaction.sent.iter().map(|sent| (reaction.received, *sent)));
            }
        }
        Self {
            component,
            causes,
            passed: HashSet::default(),
        }
    }

    /// A message that may cause itself forever while the processes stay near these states.
    pub fn endless(&mut self, states: &[u32]) -> Option<usize> {
        let components = states.iter().map(|state| self.component[*state as usize]);
        let components = components
            .filter(|it| !self.causes[*it].is_empty())
            .collect_vec();
        if self.passed.contains(&components) {
            return None;
        }
        let causes = components.iter().flat_map(|it| &self.causes[*it]);
        let messages = causes.clone().map(|cause| cause.0).unique().collect_vec();
        let index: HashMap<usize, usize> = messages.iter().copied().zip(0..).collect();
        let mut successors = vec![Vec::new(); messages.len()];
        for (received, sent) in causes {
            successors[index[received]].extend(index.get(sent));
        }
        let cyclic = sorted(&successors).err();
        if cyclic.is_none() {
            self.passed.insert(components);
        }
        cyclic.map(|index| messages[index])
    }
}
