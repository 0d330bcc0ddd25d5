//! The search by subsumption.
//!
//! A delivery removes nothing from a duplicating network, so a state can take every step of one with
//! the same tuple and fewer messages. Keeping only the maximal states therefore reaches every tuple.
//! A drop leads to a subsumed state. A crash can be postponed until just before its recovery, so
//! both are one step.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use foldhash::HashMap;
use smallvec::SmallVec;

use super::bits::{self, Summary};
use super::moves::{Move, Moves, Space, StepId};
use crate::properties::Progress;
use crate::search::actors::Declined;
use crate::search::actors::ids::group::IDENTITY;
use crate::search::actors::ids::lists::Lists;
use crate::search::actors::ids::network::{HISTORY, LOCALS};
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, Part, Permutations, Tuple, locals};
use crate::search::subsumption::{NO_PARENT, Number};

/// One in so many expansions takes the oldest state. A buggy protocol can have infinitely many
/// states of a low rank, and they must not keep the search from a violation.
const OLDEST_EVERY: usize = 32;
/// Once a state is deeper than this, the space is probably infinite, and the oldest always comes first.
const DEPTH_MAX: usize = 256;

/// The number of a canonical tuple, in the order of discovery.
pub type TupleId = u32;

/// A state that was maximal at some time.
struct Node {
    tuple: TupleId,
    depth: u32,
    /// The position of its messages in [`Subsumption::words`], and their number of words.
    start: u32,
    length: u32,
    /// Whether it is maximal and not yet expanded.
    is_open: bool,
}

/// The maximal states of a tuple.
struct Antichain {
    /// A measure that mostly grows along a run. Expanding the lowest first avoids most states that
    /// would be subsumed later.
    rank: u32,
    states: SmallVec<[(Summary, Number); 1]>,
}

/// A state that is being expanded.
#[derive(Default)]
pub struct Parent {
    pub number: Number,
    pub id: TupleId,
    pub tuple: Tuple,
    pub network: Vec<u32>,
    pub moves: Vec<Move>,
}

impl Parent {
    #[inline]
    pub fn after(&self, step: Move) -> Tuple {
        let mut next = Tuple::from_slice(&self.tuple);
        (next[HISTORY], next[LOCALS + step.actor as usize]) = (step.history, step.local);
        next
    }
}

#[derive(Default)]
pub struct Subsumption {
    pub moves: Moves,
    /// Whether each tuple has one state, with the union of its messages. This may add tuples.
    pub merges: bool,
    /// They form a group, and keep the first state.
    permutations: Permutations,
    pub tuples: Lists,
    antichains: Vec<Antichain>,
    nodes: Vec<Node>,
    /// By state: its parent, and the step from there.
    pub causes: Vec<(Number, StepId)>,
    words: Vec<u32>,
    /// By orbit of a local state or a history: its changes on the first way to it.
    ranks: HashMap<u32, u32>,
    /// The lowest rank comes first, and then the state with the most messages.
    queue: BinaryHeap<(Reverse<u32>, u32, Reverse<Number>)>,
    oldest: Number,
    pub expanded: usize,
    pub progress: Progress,
    /// The *candidate* is the canonical state that [`Self::keep`] considers.
    pub tuple: Tuple,
    pub network: Vec<u32>,
    id: TupleId,
    cause: (Number, StepId),
    /// The permutations that make the candidate's tuple canonical. The first has been applied.
    least: Permutations,
    image: Vec<u32>,
}

impl Subsumption {
    /// The first state becomes the candidate.
    pub fn new(cache: &mut Cache, mut moves: Moves, (tuple, envelopes): (&[Id], &[Id])) -> Self {
        let mut search = Self {
            network: moves.set_of(cache, envelopes),
            moves,
            permutations: cache
                .group
                .all()
                .filter(|by| cache.tuple_image(tuple, *by)[..] == *tuple)
                .collect(),
            cause: (NO_PARENT, 0),
            ..Self::default()
        };
        search.set_tuple(cache, tuple, tuple);
        search
    }

    /// Makes a successor the candidate. Returns its tuple, and whether that is new.
    #[inline]
    pub fn propose(&mut self, cache: &mut Cache, parent: &Parent, step: Move) -> (TupleId, bool) {
        self.cause = (parent.number, step.step);
        self.network.clone_from(&parent.network);
        bits::insert_all(&mut self.network, self.moves.sets.get(step.sent));
        let is_new = self.set_tuple(cache, &parent.tuple, &parent.after(step));
        (self.id, is_new)
    }

    #[inline]
    fn set_tuple(&mut self, cache: &mut Cache, before: &[Id], tuple: &[Id]) -> bool {
        self.progress.generated += 1;
        self.least.clear();
        self.least.extend_from_slice(&self.permutations);
        cache.keep_least(tuple, &[], &mut self.least);
        self.tuple = cache.tuple_image(tuple, self.least[0]);
        if self.least[0] != IDENTITY {
            self.moves
                .permute(cache, &self.network, self.least[0], &mut self.image);
            std::mem::swap(&mut self.network, &mut self.image);
        }
        self.moves.forget_spent(&self.tuple, &mut self.network);
        self.id = self.tuples.intern(&self.tuple);
        let is_new = self.id as usize == self.antichains.len();
        if is_new {
            let mut rank = |part, old: Id, new: Id| {
                let old = *self.ranks.entry(cache.orbit(part, old).0).or_insert(0);
                *self
                    .ranks
                    .entry(cache.orbit(part, new).0)
                    .or_insert(old + 1)
            };
            let of_history = rank(Part::History, before[HISTORY], tuple[HISTORY]);
            let pairs = locals(before).iter().zip(locals(tuple));
            let rank = pairs.fold(of_history, |sum, (old, new)| {
                sum + rank(Part::Local, *old, *new)
            });
            self.antichains.push(Antichain {
                rank,
                states: SmallVec::new(),
            });
        }
        is_new
    }

    /// Expands the candidate's tuple after those with a smaller distance.
    pub fn set_distance(&mut self, distance: u16) {
        let rank = &mut self.antichains[self.id as usize].rank;
        *rank = rank.saturating_add(u32::from(distance) << u16::BITS);
    }

    #[inline]
    fn messages<'a>(words: &'a [u32], node: &Node) -> &'a [u32] {
        &words[node.start as usize..][..node.length as usize]
    }

    /// Sets `self.image` to the candidate's network under the permutation `self.least[at]`.
    #[inline]
    fn select_image(&mut self, cache: &mut Cache, at: usize) -> Summary {
        if at == 0 {
            self.image.clone_from(&self.network);
        } else {
            let by = cache
                .group
                .product(self.least[at], cache.group.inverse(self.least[0]));
            self.moves
                .permute(cache, &self.network, by, &mut self.image);
        }
        bits::summary(&self.image)
    }

    fn is_subsumed(&mut self, cache: &mut Cache) -> bool {
        (0..self.least.len()).any(|at| {
            let summary = self.select_image(cache, at);
            self.antichains[self.id as usize]
                .states
                .iter()
                .rev()
                .any(|(other, number)| {
                    bits::is_subset(&summary, other)
                        && bits::is_subset(
                            &self.image,
                            Self::messages(&self.words, &self.nodes[*number as usize]),
                        )
                })
        })
    }

    fn remove_subsumed(&mut self, cache: &mut Cache) {
        for at in 0..self.least.len() {
            let summary = self.select_image(cache, at);
            self.antichains[self.id as usize]
                .states
                .retain(|(other, number)| {
                    let node = &mut self.nodes[*number as usize];
                    let is_subsumed = bits::is_subset(other, &summary)
                        && bits::is_subset(Self::messages(&self.words, node), &self.image);
                    if is_subsumed {
                        self.progress.unique -= 1;
                        self.progress.frontier -= usize::from(std::mem::take(&mut node.is_open));
                    }
                    !is_subsumed
                });
        }
    }

    /// Keeps the candidate in place of the states that it subsumes, unless it is subsumed itself.
    pub fn keep(&mut self, space: &mut dyn Space) -> Result<(), Declined> {
        if self.is_subsumed(space.cache()) {
            return Ok(());
        }
        if let Some((_, old)) = self.antichains[self.id as usize]
            .states
            .first()
            .filter(|_| self.merges)
        {
            bits::insert_all(
                &mut self.network,
                Self::messages(&self.words, &self.nodes[*old as usize]),
            );
        }
        self.image.clone_from(&self.network);
        if !self.moves.close(space, &self.tuple, &mut self.network) {
            return Err(Declined::new(
                "actors keep sending new messages without changing their states",
            ));
        }
        // Closing may have found spent messages.
        if !bits::is_subset(&self.image, &self.network) && self.is_subsumed(space.cache()) {
            return Ok(());
        }
        self.remove_subsumed(space.cache());
        let (number, own) = (
            self.nodes.len() as Number,
            &mut self.antichains[self.id as usize],
        );
        own.states.push((bits::summary(&self.network), number));
        self.queue.push((
            Reverse(own.rank),
            bits::count(&self.network),
            Reverse(number),
        ));
        let depth = self
            .nodes
            .get(self.cause.0 as usize)
            .map_or(1, |it| it.depth + 1);
        self.nodes.push(Node {
            tuple: self.id,
            depth,
            start: self.words.len() as u32,
            length: self.network.len() as u32,
            is_open: true,
        });
        self.words.extend_from_slice(&self.network);
        self.causes.push(self.cause);
        self.progress.unique += 1;
        self.progress.frontier += 1;
        self.progress.depth = self.progress.depth.max(depth as usize);
        Ok(())
    }

    /// Chooses the next state to expand. Returns whether there is one.
    pub fn next(&mut self, space: &mut dyn Space, parent: &mut Parent) -> bool {
        while self.progress.frontier > 0 {
            if self.progress.depth > DEPTH_MAX || self.expanded.is_multiple_of(OLDEST_EVERY) {
                parent.number = self.oldest;
                self.oldest += 1;
            } else {
                parent.number = self.queue.pop().expect("each open state is queued").2.0;
            }
            let node = &mut self.nodes[parent.number as usize];
            if std::mem::take(&mut node.is_open) {
                self.progress.frontier -= 1;
                self.expanded += 1;
                (parent.id, parent.tuple) =
                    (node.tuple, Tuple::from_slice(self.tuples.get(node.tuple)));
                Self::messages(&self.words, node).clone_into(&mut parent.network);
                self.moves
                    .list(space, &parent.tuple, &parent.network, &mut parent.moves);
                return true;
            }
        }
        false
    }

    /// Whether the 32-bit positions are about to run out.
    pub fn is_full(&self) -> bool {
        self.tuples.is_full() || self.words.len() > (u32::MAX / 2) as usize
    }

    /// Frees all that only further expansions would need.
    pub fn finish(&mut self) {
        (
            self.moves,
            self.antichains,
            self.nodes,
            self.words,
            self.queue,
        ) = Default::default();
    }
}
