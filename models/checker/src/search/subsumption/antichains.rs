//! Stores the maximal states of each tuple, and the tree of all states that were ever kept.

use hashbrown::HashTable;
use smallvec::SmallVec;

type Id = u32;

/// The hash of a tuple.
pub type Key = [u64; 2];

type Bits = [u64; 2];

/// A summary of a set of messages.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Summary {
    /// Each message sets one of 128 bits, so a subset of the messages sets a subset of the bits.
    pub bits: Bits,
    /// A hash of the set, for a search that replays its runs by hashes.
    pub hash: u64,
}

/// Whether the set summarised by `one` can be a subset of the set summarised by `other`.
#[inline]
fn may_be_within(one: Bits, other: Bits) -> bool {
    one[0] & !other[0] == 0 && one[1] & !other[1] == 0
}

/// Operations on message sets. Each search chooses its own encoding.
pub trait MessageSets {
    /// Prepares to compare `set` with other sets.
    fn select(&mut self, set: &[Id]);

    /// Whether `selected` is a subset of `other`.
    fn is_subset(&self, selected: &[Id], other: &[Id]) -> bool;

    /// Whether `selected` is a superset of `other`.
    fn is_superset(&self, selected: &[Id], other: &[Id]) -> bool;

    /// Unites `_set` with the first mergeable set in `_others`. Only a merging search calls this.
    fn merged<'a>(
        &mut self,
        _set: &[Id],
        _others: impl Iterator<Item = &'a [Id]>,
    ) -> Option<(Summary, Vec<Id>)> {
        None
    }
}

/// The number of a state, in the order of insertion.
pub type Number = u32;

/// The parent of an initial state.
pub const NO_PARENT: Number = Number::MAX;

/// A new state that was not subsumed by any kept state at the start of its batch.
#[derive(Debug)]
pub struct Candidate {
    /// The state that was expanded.
    pub parent: Number,
    /// The canonical tuple.
    pub tuple: SmallVec<[Id; 16]>,
    /// The hash of `tuple`.
    pub key: Key,
    /// A measure that mostly grows along a run.
    pub progress: u32,
    /// The distinct images of the message set under the permutations that make the tuple canonical.
    pub images: SmallVec<[(Summary, Vec<Id>); 1]>,
}

/// A state that was kept at some time.
#[derive(Clone, Copy, Debug)]
pub struct Node {
    parent: Number,
    depth: u32,
    is_maximal: bool,
    /// The hash of the state's tuple.
    pub key: Key,
    /// The hash of the state's messages.
    pub hash: u64,
}

#[derive(Debug)]
struct Maximal {
    bits: Bits,
    number: Number,
    /// The tuple, and then the messages.
    words: Box<[Id]>,
}

#[derive(Debug)]
struct Antichain {
    key: Key,
    states: SmallVec<[Maximal; 1]>,
}

/// The kept states of a search.
#[derive(Debug, Default)]
pub struct Antichains {
    table: HashTable<Antichain>,
    nodes: Vec<Node>,
    /// The number of words in a tuple.
    width: usize,
    states: usize,
}

impl Antichains {
    /// The number of distinct tuples.
    pub fn tuples(&self) -> usize {
        self.table.len()
    }

    /// The number of maximal states.
    pub fn states(&self) -> usize {
        self.states
    }

    /// The number of the next state that is kept.
    pub fn next_number(&self) -> Number {
        self.nodes.len() as Number
    }

    /// Whether some kept state has the tuple whose hash is `key`.
    pub fn has(&self, key: Key) -> bool {
        !self.of(key).is_empty()
    }

    /// The state whose expansion found state `number`.
    pub fn parent(&self, number: Number) -> Number {
        self.nodes[number as usize].parent
    }

    /// Whether no later state subsumes state `number`.
    pub fn is_maximal(&self, number: Number) -> bool {
        self.nodes[number as usize].is_maximal
    }

    /// The path from an initial state to state `number`.
    pub fn way_to(&self, number: Number) -> Vec<Node> {
        let node = |number: Number| self.nodes.get(number as usize).copied();
        let mut way: Vec<Node> =
            std::iter::successors(node(number), |it| node(it.parent)).collect();
        way.reverse();
        way
    }

    /// The number of states on the path to a state, or 0 for [`NO_PARENT`].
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

    /// Whether some maximal state with the tuple hash `key` has all of `messages`.
    #[inline]
    pub fn subsumes(
        &self,
        key: Key,
        (summary, messages): (Summary, &[Id]),
        sets: &mut impl MessageSets,
    ) -> bool {
        let mut is_selected = false;
        self.of(key).iter().any(|state| {
            may_be_within(summary.bits, state.bits) && {
                if !std::mem::replace(&mut is_selected, true) {
                    sets.select(messages);
                }
                sets.is_subset(messages, &state.words[self.width..])
            }
        })
    }

    /// Stores `candidate`, removes the states that it subsumes, and returns the candidate's number.
    /// Returns `None` if a kept state subsumes `candidate`.
    pub fn insert(
        &mut self,
        mut candidate: Candidate,
        merges: bool,
        sets: &mut impl MessageSets,
    ) -> Option<Number> {
        let (key, width) = (candidate.key, candidate.tuple.len());
        self.width = width;
        for (summary, messages) in &candidate.images {
            if self.subsumes(key, (*summary, messages), sets) {
                return None;
            }
        }
        let others = || self.of(key).iter().map(|other| &other.words[width..]);
        let mut images = candidate.images.iter().filter(|_| merges);
        if let Some(union) = images.find_map(|(_, messages)| sets.merged(messages, others())) {
            candidate.images = SmallVec::from([union]);
        }
        let entry = self.table.entry(key[0], |it| it.key == key, |it| it.key[0]);
        let states = SmallVec::new();
        let states = &mut entry.or_insert(Antichain { key, states }).into_mut().states;
        self.states -= states.len();
        for (summary, messages) in &candidate.images {
            sets.select(messages);
            states.retain(|state| {
                let own = &state.words[width..];
                let is_subsumed =
                    may_be_within(state.bits, summary.bits) && sets.is_superset(messages, own);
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
}
