//! The maximal states of each tuple, and the tree of all states that were ever kept.

use hashbrown::HashTable;
use smallvec::SmallVec;

use super::messages::{Bits, Catalogue, Summary, may_be_within};
use crate::ids::Id;
use crate::ids::cache::Key;
use crate::ids::state::State;

/// The number of a state, in the order of insertion.
pub type Number = u32;

/// The parent of an initial state.
pub const NO_PARENT: Number = Number::MAX;

/// A state that no kept state subsumed when its batch began.
pub struct Candidate {
    pub parent: Number,
    /// The canonical tuple, and its 128-bit hash.
    pub tuple: State,
    pub key: Key,
    pub progress: u32,
    /// The distinct forms of its messages under the permutations that make the tuple canonical.
    pub images: SmallVec<[(Summary, Vec<Id>); 1]>,
}

/// A state that was kept at some time.
#[derive(Clone, Copy)]
pub struct Node {
    parent: Number,
    depth: u32,
    is_maximal: bool,
    /// The hashes of its tuple and of its messages.
    pub key: Key,
    pub hash: u64,
}

struct Maximal {
    bits: Bits,
    number: Number,
    /// The tuple, and then the messages.
    words: Box<[Id]>,
}

struct Antichain {
    key: Key,
    states: SmallVec<[Maximal; 1]>,
}

#[derive(Default)]
pub struct Antichains {
    table: HashTable<Antichain>,
    nodes: Vec<Node>,
    /// The number of words in a tuple.
    width: usize,
    states: usize,
}

impl Antichains {
    pub fn tuples(&self) -> usize {
        self.table.len()
    }

    /// The number of maximal states.
    pub fn states(&self) -> usize {
        self.states
    }

    pub fn is_maximal(&self, number: Number) -> bool {
        self.nodes[number as usize].is_maximal
    }

    /// The states from an initial one to this one.
    pub fn way_to(&self, number: Number) -> Vec<Node> {
        let node = |number: Number| self.nodes.get(number as usize).copied();
        let mut way: Vec<Node> =
            std::iter::successors(node(number), |it| node(it.parent)).collect();
        way.reverse();
        way
    }

    /// The number of states on the way to one; 0 for [`NO_PARENT`].
    pub fn depth(&self, number: Number) -> u32 {
        self.nodes.get(number as usize).map_or(0, |node| node.depth)
    }

    #[inline]
    fn of(&self, key: Key) -> &[Maximal] {
        let antichain = self.table.find(key[0], |it| it.key == key);
        antichain.map_or(&[], |antichain| &antichain.states)
    }

    /// The tuple and the messages of a maximal state.
    pub fn state(&self, number: Number) -> (&[Id], &[Id]) {
        let mut states = self.of(self.nodes[number as usize].key).iter();
        let state = states.find(|state| state.number == number);
        (state.expect("the state is maximal").words).split_at(self.width)
    }

    /// Whether a maximal state of a tuple has all of these messages.
    #[inline]
    pub fn subsumes(
        &self,
        key: Key,
        (summary, messages): (Summary, &[Id]),
        catalogue: &mut Catalogue<'_>,
    ) -> bool {
        let mut is_marked = false;
        self.of(key).iter().any(|state| {
            may_be_within(summary.bits, state.bits) && {
                if !std::mem::replace(&mut is_marked, true) {
                    catalogue.mark(messages);
                }
                catalogue.marked(&state.words[self.width..]) == messages.len()
            }
        })
    }

    /// Keeps a candidate in place of the states that it subsumes, unless it is subsumed itself.
    /// Returns its number.
    pub fn insert(
        &mut self,
        mut candidate: Candidate,
        merges: bool,
        catalogue: &mut Catalogue<'_>,
    ) -> Option<Number> {
        let (key, width) = (candidate.key, candidate.tuple.len());
        self.width = width;
        for (summary, messages) in &candidate.images {
            if self.subsumes(key, (*summary, messages), catalogue) {
                return None;
            }
        }
        if merges && let Some(union) = self.union(&candidate, catalogue) {
            candidate.images = SmallVec::from([(catalogue.summary(&union), union)]);
        }
        let entry = self.table.entry(key[0], |it| it.key == key, |it| it.key[0]);
        let states = SmallVec::new();
        let states = &mut entry.or_insert(Antichain { key, states }).into_mut().states;
        self.states -= states.len();
        for (summary, messages) in &candidate.images {
            catalogue.mark(messages);
            states.retain(|state| {
                let own = &state.words[width..];
                let is_subsumed =
                    may_be_within(state.bits, summary.bits) && catalogue.marked(own) == own.len();
                if is_subsumed {
                    self.nodes[state.number as usize].is_maximal = false;
                }
                !is_subsumed
            });
        }
        let (summary, messages) = &candidate.images[0];
        let number = Number::try_from(self.nodes.len()).expect("the memory limit comes first");
        states.push(Maximal {
            bits: summary.bits,
            number,
            words: [&candidate.tuple[..], messages].concat().into(),
        });
        self.states += states.len();
        self.nodes.push(Node {
            parent: candidate.parent,
            depth: self.depth(candidate.parent) + 1,
            is_maximal: true,
            key,
            hash: summary.hash,
        });
        Some(number)
    }

    /// The messages of a candidate, with those of a maximal state that has the same keys.
    fn union(&self, candidate: &Candidate, catalogue: &mut Catalogue<'_>) -> Option<Vec<Id>> {
        candidate.images.iter().find_map(|(_, messages)| {
            let keys = catalogue.keys(messages);
            let mut others = self.of(candidate.key).iter();
            let other = others.find(|other| catalogue.keys(&other.words[self.width..]) == keys)?;
            catalogue.mark(messages);
            let other = other.words[self.width..].iter();
            let added = other.filter(|id| !catalogue.is_marked(**id));
            Some(messages.iter().chain(added).copied().collect())
        })
    }
}
