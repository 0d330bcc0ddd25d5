//! The search by subsumption. A state *subsumes* another state if it has the same *tuple* (local
//! states and history) and a superset of the messages. If some timers are never early or never
//! late, it must also have a superset of their possible ages.
//!
//! * **Claim:** a search that skips subsumed states still reaches every tuple, because a state can
//!   take every step of the states that it subsumes. The search need not drop messages, because a
//!   loss leads to a subsumed state. The search also treats a crash and its recovery as one step,
//!   because any crash can be postponed until just before the recovery.
//! * **Condition:** the network may duplicate messages, so a delivery removes none. The properties
//!   and `within_boundary` read neither the network nor which actors are down. If timers are
//!   never late, an actor can pause, or else none crashes.
//! * **Check:** `reduced.rs` checks the kind of network and the pauses. `plan.rs` accepts a property only if the
//!   property has no access to the network, or if the user declares `ignore_network`. `prefix.rs`
//!   tests that declaration by removing messages and crashing actors. That test is incomplete.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use foldhash::HashMap;
use smallvec::SmallVec;

use super::bits::{self, Summary};
use super::moves::{Move, Moves, Space, StepId};
use crate::properties::Progress;
use crate::search::actors::Declined;
use crate::search::actors::ids::ages::{AgesId, FIRST_AGES};
use crate::search::actors::ids::group::{IDENTITY, Permutation, Swaps};
use crate::search::actors::ids::lists::Lists;
use crate::search::actors::ids::network::{HISTORY, LOCALS};
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, Canonical, Part, Tuple, locals};

/// One in every `OLDEST_EVERY` expansions takes the oldest unexpanded state. Without this rule,
/// infinitely many high-priority states could starve the rest, and hide a violation. The number
/// affects only speed.
const OLDEST_EVERY: usize = 32;
/// Once the search is deeper than this, the state space is probably infinite. The search then
/// ignores priorities, and expands states in the order in which it found them. This affects only
/// speed.
const DEPTH_MAX: usize = 256;

/// The id of a state. Ids are assigned in insertion order.
pub type Number = u32;

/// The parent of an initial state.
pub const NO_PARENT: Number = Number::MAX;

/// Identifies a combination of the actors' local states and the history variable. Symmetric
/// combinations share an id. Ids are assigned in order of discovery.
pub type TupleId = u32;

/// A stored state. It stays stored even if a later state subsumes it.
struct Node {
    tuple: TupleId,
    ages: AgesId,
    depth: u32,
    /// The offset and the length of the state's message set in [`Subsumption::message_sets`].
    start: u32,
    length: u32,
    /// True until the state is expanded or subsumed.
    is_open: bool,
}

/// A set of states that differ only in their messages. No member subsumes another.
struct Antichain {
    /// An estimate of how late in a run these states occur. The search expands early states first,
    /// because their successors may subsume later states, which then need no expansion.
    cost: u32,
    states: SmallVec<(Summary, Number), 1>,
}

/// A state that is being expanded.
#[derive(Default)]
pub struct Parent {
    pub number: Number,
    pub id: TupleId,
    pub tuple: Tuple,
    pub ages: AgesId,
    pub network: Vec<u32>,
    pub moves: Vec<Move>,
}

impl Parent {
    #[inline]
    pub fn after(&self, step: Move) -> Tuple {
        let mut next = Tuple::from(self.tuple.as_slice());
        (next[HISTORY], next[LOCALS + step.actor as usize]) = (step.history, step.local);
        next
    }
}

/// The permutations that leave the initial tuple unchanged. Only these map runs to runs.
#[derive(Default)]
struct Subgroup {
    initial: Tuple,
    swaps: Swaps,
    /// The members among the results of `Cache::permutations`.
    candidates: HashMap<Swaps, Vec<Permutation>>,
}

impl Subgroup {
    #[inline]
    fn canonicalise(&mut self, cache: &mut Cache, tuple: &[Id], canonical: &mut Canonical) {
        let fixed_by = match self.swaps {
            0 => 0,
            swaps => swaps & cache.fixing_tuple(tuple, &[]),
        };
        let candidates = self.candidates.entry(fixed_by).or_insert_with(|| {
            let mut members = cache.permutations(fixed_by).to_vec();
            if self.swaps != cache.group.all_swaps() {
                members.retain(|by| cache.tuple_image(&self.initial, *by) == self.initial);
            }
            members
        });
        canonical.choose(cache, tuple, &[], fixed_by, candidates);
    }
}

#[derive(Default)]
pub struct Subsumption {
    pub moves: Moves,
    /// If true, the search merges states that differ only in their messages. The merged state has
    /// the union of the messages, so it may be unreachable.
    pub merges: bool,
    symmetry: Subgroup,
    pub tuples: Lists,
    antichains: Vec<Antichain>,
    nodes: Vec<Node>,
    /// The parent of each state, and the step from that parent.
    pub causes: Vec<(Number, StepId)>,
    message_sets: Vec<u32>,
    /// For each actor state and each value of the history variable, an estimate of how late in a
    /// run it occurs. An initial value has depth 0, and a newly found value is one deeper than its
    /// predecessor. `Antichain::cost` is based on these depths.
    depths: HashMap<u32, u32>,
    /// The states to expand, lowest cost first. Ties go to the state with the most messages.
    queue: BinaryHeap<(Reverse<u32>, u32, Reverse<Number>)>,
    oldest: Number,
    pub expanded: usize,
    pub progress: Progress,
    /// The most recently computed successor, in canonical form and without its messages. It is not
    /// stored until [`Self::keep`] accepts it.
    pub tuple: Tuple,
    pub network: Vec<u32>,
    /// The caller sets this, if the model has bounded timers.
    pub ages: AgesId,
    id: TupleId,
    cause: (Number, StepId),
    /// How that successor has become canonical.
    canonical: Canonical,
    /// The images of `network` under the permutations that leave `tuple` unchanged.
    images: Lists,
    image: Vec<u32>,
}

impl Subsumption {
    /// Creates a search. The caller must then call `keep` to store the initial state.
    pub fn new(cache: &mut Cache, mut moves: Moves, (tuple, envelopes): (&[Id], &[Id])) -> Self {
        let mut search = Self {
            network: moves.set_of(cache, envelopes),
            moves,
            symmetry: Subgroup {
                initial: tuple.into(),
                swaps: cache.fixing_tuple(tuple, &[]),
                candidates: HashMap::default(),
            },
            ages: FIRST_AGES,
            cause: (NO_PARENT, 0),
            ..Self::default()
        };
        search.set_tuple(cache, tuple, tuple);
        search
    }

    /// Computes a successor of `parent`, without storing it.
    ///
    /// Returns the successor's id, and whether that id is new to the search. States that differ
    /// only in their messages share an id.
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
        self.symmetry
            .canonicalise(cache, tuple, &mut self.canonical);
        let by = self.canonical.by;
        self.tuple = cache.tuple_image(tuple, by);
        if by != IDENTITY {
            self.moves
                .permute(cache, &self.network, by, &mut self.image);
            std::mem::swap(&mut self.network, &mut self.image);
        }
        self.moves.forget_obsolete(&self.tuple, &mut self.network);
        self.id = self.tuples.intern(&self.tuple);
        let is_new = self.id as usize == self.antichains.len();
        if is_new {
            let mut depth = |part, old: Id, new: Id| {
                let old = *self.depths.entry(cache.orbit(part, old).start).or_insert(0);
                *self
                    .depths
                    .entry(cache.orbit(part, new).start)
                    .or_insert(old + 1)
            };
            let of_history = depth(Part::History, before[HISTORY], tuple[HISTORY]);
            let pairs = locals(before).iter().zip(locals(tuple));
            let cost = pairs.fold(of_history, |sum, (old, new)| {
                sum + depth(Part::Local, *old, *new)
            });
            self.antichains.push(Antichain {
                cost,
                states: SmallVec::new(),
            });
        }
        is_new
    }

    /// Sets the priority of the state that `propose` last computed. `distance` estimates how far
    /// that state is from an example or a counterexample. Nearer states are expanded first.
    pub fn set_distance(&mut self, distance: u16) {
        let cost = &mut self.antichains[self.id as usize].cost;
        *cost = cost.saturating_add(u32::from(distance) << u16::BITS);
    }

    #[inline]
    fn messages<'a>(message_sets: &'a [u32], node: &Node) -> &'a [u32] {
        &message_sets[node.start as usize..][..node.length as usize]
    }

    /// Fills `images`. It stays empty in the usual case, in which `network` is the only image.
    #[inline]
    fn list_images(&mut self, cache: &mut Cache) {
        if self.images.len() > 0 {
            self.images.clear();
        }
        if self.canonical.stabiliser.is_empty() {
            return;
        }
        self.images.intern(&self.network);
        let mut next = 0;
        while next < self.images.len() {
            for &by in &self.canonical.stabiliser {
                let network = self.images.get(next as u32);
                self.moves.permute(cache, network, by, &mut self.image);
                self.images.intern(&self.image);
            }
            next += 1;
        }
    }

    /// Whether a stored state with the same tuple has every message of `network`, and all the ages.
    #[inline]
    fn is_contained(&self, cache: &Cache, network: &[u32]) -> bool {
        let summary = bits::summary(network);
        let mut states = self.antichains[self.id as usize].states.iter().rev();
        states.any(|(other, number)| {
            bits::is_subset(&summary, other) && {
                let node = &self.nodes[*number as usize];
                bits::is_subset(network, Self::messages(&self.message_sets, node))
                    && cache.ages.includes(node.ages, self.ages)
            }
        })
    }

    fn is_subsumed(&mut self, cache: &mut Cache) -> bool {
        if self.is_contained(cache, &self.network) {
            return true;
        }
        self.list_images(cache);
        (1..self.images.len()).any(|at| self.is_contained(cache, self.images.get(at as u32)))
    }

    fn remove_subsumed(&mut self, cache: &mut Cache) {
        self.list_images(cache);
        let others = (1..self.images.len()).map(|at| self.images.get(at as u32));
        for network in [&self.network[..]].into_iter().chain(others) {
            let summary = bits::summary(network);
            let states = &mut self.antichains[self.id as usize].states;
            states.retain(|(other, number)| {
                let node = &mut self.nodes[*number as usize];
                let is_subsumed = bits::is_subset(other, &summary)
                    && bits::is_subset(Self::messages(&self.message_sets, node), network)
                    && cache.ages.includes(self.ages, node.ages);
                if is_subsumed {
                    self.progress.unique -= 1;
                    self.progress.frontier -= usize::from(std::mem::take(&mut node.is_open));
                }
                !is_subsumed
            });
        }
    }

    /// Stores the state that `propose` last computed, unless a stored state subsumes it. Any older
    /// states that the new state subsumes are dropped from the frontier.
    pub fn keep(&mut self, space: &mut dyn Space) -> Result<(), Declined> {
        if self.is_subsumed(space.cache()) {
            return Ok(());
        }
        if self.merges {
            let states = &self.antichains[self.id as usize].states;
            let mut nodes = states.iter().map(|(_, it)| &self.nodes[*it as usize]);
            if let Some(old) = nodes.find(|it| it.ages == self.ages) {
                bits::insert_all(&mut self.network, Self::messages(&self.message_sets, old));
            }
        }
        self.image.clone_from(&self.network);
        if !self.moves.close(space, &self.tuple, &mut self.network) {
            return Err(Declined::new(
                "actors keep sending new messages without changing their states",
            ));
        }
        // `self.image` holds the messages from before the call to `close`. If `close` discarded
        // some of them as obsolete, a stored state may now subsume this state.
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
            Reverse(own.cost),
            bits::count(&self.network),
            Reverse(number),
        ));
        let depth = self
            .nodes
            .get(self.cause.0 as usize)
            .map_or(1, |it| it.depth + 1);
        self.nodes.push(Node {
            tuple: self.id,
            ages: self.ages,
            depth,
            start: self.message_sets.len() as u32,
            length: self.network.len() as u32,
            is_open: true,
        });
        self.message_sets.extend_from_slice(&self.network);
        self.causes.push(self.cause);
        self.progress.unique += 1;
        self.progress.frontier += 1;
        self.progress.depth = self.progress.depth.max(depth as usize);
        Ok(())
    }

    /// Loads the next state to expand into `parent`. Returns `false` if no state is left.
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
                (parent.id, parent.tuple) = (node.tuple, Tuple::from(self.tuples.get(node.tuple)));
                parent.ages = node.ages;
                Self::messages(&self.message_sets, node).clone_into(&mut parent.network);
                self.moves
                    .list(space, &parent.tuple, &parent.network, &mut parent.moves);
                return true;
            }
        }
        false
    }

    /// The tuples of a state and of its ancestors, up to the initial state.
    pub fn path_back_from(&self, mut number: Number) -> Vec<&[Id]> {
        let mut path = Vec::new();
        while number != NO_PARENT {
            path.push(self.tuples.get(self.nodes[number as usize].tuple));
            number = self.causes[number as usize].0;
        }
        path
    }

    /// Whether the storage for states or message sets is about to outgrow its `u32` offsets.
    pub fn is_full(&self) -> bool {
        self.tuples.is_full() || self.message_sets.len() > (u32::MAX / 2) as usize
    }

    /// Frees the memory that is needed only to expand further states.
    pub fn finish(&mut self) {
        (
            self.moves,
            self.antichains,
            self.nodes,
            self.message_sets,
            self.queue,
        ) = Default::default();
    }
}
