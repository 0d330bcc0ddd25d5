//! Stores the states of a search with subsumption, grouped by *tuple* (a state without its
//! messages). Each group keeps only the states whose message sets are maximal under inclusion.
//! Parent links are kept even for subsumed states, so that runs can be rebuilt.

use hashbrown::HashTable;
use smallvec::SmallVec;

type Id = u32;

/// The hash of a *tuple*: a state without its messages.
pub type Key = [u64; 2];

type Bits = [u64; 2];

/// A summary of a set of messages.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Summary {
    /// A Bloom filter in which each message sets one bit. It speeds up subset tests: if set A has a
    /// bit that set B lacks, A is not a subset of B.
    pub bits: Bits,
    /// A hash of the messages. Replaying a run needs this hash to recognise a subsumed state,
    /// because the search has discarded that state's messages.
    pub hash: u64,
}

/// Whether the set summarised by `one` can be a subset of the set summarised by `other`.
#[inline]
fn may_be_within(one: Bits, other: Bits) -> bool {
    one[0] & !other[0] == 0 && one[1] & !other[1] == 0
}

/// Operations on sets of messages. Each implementation decides how a `[Id]` encodes a set.
pub trait MessageSets {
    /// Prepares `set` for use as the `selected` argument of `is_subset` and `is_superset`.
    fn select(&mut self, set: &[Id]);

    /// Whether `selected` is a subset of `other`.
    fn is_subset(&self, selected: &[Id], other: &[Id]) -> bool;

    /// Whether `selected` is a superset of `other`.
    fn is_superset(&self, selected: &[Id], other: &[Id]) -> bool;

    /// Looks in `_others` for the first set that may be merged with `_set`, and returns the union
    /// of the two. The default implementation never merges.
    fn merged<'a>(
        &mut self,
        _set: &[Id],
        _others: impl Iterator<Item = &'a [Id]>,
    ) -> Option<(Summary, Vec<Id>)> {
        None
    }
}

/// The id of a state. Ids are assigned in insertion order.
pub type Number = u32;

/// The parent of an initial state.
pub const NO_PARENT: Number = Number::MAX;

/// A newly generated state, to be passed to `Antichains::insert`.
#[derive(Debug)]
pub struct Candidate {
    /// The state whose expansion generated this one.
    pub parent: Number,
    /// The state without its messages, in canonical form under symmetry.
    pub tuple: SmallVec<Id, 16>,
    /// The hash of `tuple`.
    pub key: Key,
    /// An estimate of how far the protocol has advanced. Lower values are expanded first.
    pub progress: u32,
    /// The state's messages under symmetry reduction.
    ///
    /// The rest of the state (`tuple`) was made canonical by permuting the process ids, and the
    /// messages must be permuted in the same way. If some processes are in equal states, several
    /// permutations give the same `tuple` but may give different sets of messages. This list holds
    /// each of those sets.
    pub images: SmallVec<(Summary, Vec<Id>), 1>,
}

/// A state's entry in the search tree. The entry remains even after the state is subsumed.
#[derive(Clone, Copy, Debug)]
pub struct Node {
    parent: Number,
    depth: u32,
    is_maximal: bool,
    /// The hash of the state without its messages.
    pub key: Key,
    /// The hash of the state's messages.
    pub hash: u64,
}

#[derive(Debug)]
struct Maximal {
    bits: Bits,
    number: Number,
    /// The state as a list of ids. The messages come last, from index `Antichains::width` onwards.
    words: Box<[Id]>,
}

#[derive(Debug)]
struct Antichain {
    key: Key,
    states: SmallVec<Maximal, 1>,
}

/// The visited set of a search with subsumption. Among states that differ only in their messages,
/// it keeps those with maximal message sets.
#[derive(Debug, Default)]
pub struct Antichains {
    table: HashTable<Antichain>,
    nodes: Vec<Node>,
    /// The offset at which the messages start in the slice that encodes a state.
    width: usize,
    states: usize,
}

impl Antichains {
    /// The number of distinct states when messages are ignored.
    pub fn tuples(&self) -> usize {
        self.table.len()
    }

    /// The number of stored states that no other state subsumes.
    pub fn states(&self) -> usize {
        self.states
    }

    /// The id that the next inserted state will get.
    pub fn next_number(&self) -> Number {
        self.nodes.len() as Number
    }

    /// Whether some stored state, ignoring its messages, hashes to `key`.
    #[cfg(test)]
    pub(crate) fn has(&self, key: Key) -> bool {
        !self.of(key).is_empty()
    }

    /// The state whose expansion found state `number`.
    #[cfg(test)]
    pub(crate) fn parent(&self, number: Number) -> Number {
        self.nodes[number as usize].parent
    }

    /// Whether state `number` is still maximal, which means that no later state has subsumed it.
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

    /// Looks up a state, and returns `(state without its messages, messages)`. Panics if the state
    /// has been subsumed.
    pub fn state(&self, number: Number) -> (&[Id], &[Id]) {
        let mut states = self.of(self.nodes[number as usize].key).iter();
        let state = states.find(|state| state.number == number);
        (state.expect("the state is maximal").words).split_at(self.width)
    }

    /// True if some stored state has this `key` and a superset of `messages`.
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
    /// Returns `None` if a stored state subsumes `candidate`.
    ///
    /// If `merges` is true, the candidate may also absorb the messages of a stored state that is
    /// otherwise equal to it. `MessageSets::merged` chooses that state.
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
