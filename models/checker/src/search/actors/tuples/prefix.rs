//! The search by subsumption of the runs before stabilisation.
//!
//! A delivery removes nothing from a duplicating network, so a state can take every step of one with
//! the same tuple and fewer messages. Keeping only the maximal states reaches every tuple. A drop
//! leads to a subsumed state. A crash can be postponed until just before its recovery, so both are
//! one step.

use foldhash::HashSet;
use itertools::Itertools;
use smallvec::{SmallVec, smallvec};

use super::Declined;
use super::bits::{self, BitSets};
use super::code::{Code, Input, locals};
use super::moves::{MoveId, Moves};
use crate::search::FingerprintBits::Bits128;
use crate::search::actors::network::{HISTORY, LOCALS};
use crate::search::actors::table::Id;
use crate::search::fingerprint::fingerprint;
use crate::search::subsumption::{Antichains, Candidate, Key, NO_PARENT, Number, Queue};
use crate::search::synchronous::{Mask, each};

/// More new messages in one tuple suggest that there is no end to them.
const ANSWERS_MAX: usize = 4096;

pub type Tuple = SmallVec<[Id; 16]>;

/// The parts of a check that do not depend on the model's types.
pub struct Outline {
    pub crashes_max: usize,
    /// The indexes of the properties of states, and of steps.
    pub of_states: Mask,
    pub of_steps: Mask,
    /// Whether the user has declared that opaque code ignores the network.
    pub is_declared: bool,
}

/// A state, and for a property of steps the move from it.
#[derive(Clone, Copy)]
pub struct Witness(pub Number, pub Option<MoveId>);

/// Receives what the search finds.
pub trait Observer {
    /// A step from one tuple to another, which may be known.
    fn step(&mut self, code: &mut dyn Code, from: &[Id], input: Input, to: &[Id]);
    /// The first state with this tuple.
    fn tuple(&mut self, code: &mut dyn Code, tuple: &[Id], number: Number);
}

pub struct Prefix {
    outline: Outline,
    pub moves: Moves,
    pub kept: Antichains,
    pub queue: Queue,
    pub initial: (Tuple, Vec<u32>),
    /// By state: the move from its parent.
    pub causes: Vec<Option<MoveId>>,
    /// The tuples that the model's own boundary excludes.
    pub outside: HashSet<Key>,
    /// A delivery or a random choice that leaves the bounds.
    pub disabled: Option<MoveId>,
    /// By property.
    pub witnesses: [Option<Witness>; Mask::BITS as usize],
    witnessed: Mask,
    /// The most messages in an expanded state.
    messages_max: u32,
    pub generated: usize,
    pub depth: usize,
}

fn key(tuple: &[Id]) -> Key {
    let hash = fingerprint(&tuple, Bits128);
    [(hash >> 64) as u64, hash as u64]
}

impl Prefix {
    pub fn new(code: &mut dyn Code, outline: Outline) -> Self {
        let (tuple, envelopes) = code.initial();
        let mut moves = Moves::new(&tuple, outline.crashes_max > 0, outline.is_declared);
        let mut network = Vec::new();
        for slot in envelopes.into_iter().filter_map(|it| moves.slot(code, it)) {
            bits::insert(&mut network, slot);
        }
        Self {
            outline,
            moves,
            kept: Antichains::default(),
            queue: Queue::default(),
            initial: (tuple.into(), network),
            causes: Vec::new(),
            outside: HashSet::default(),
            disabled: None,
            witnesses: [None; Mask::BITS as usize],
            witnessed: 0,
            messages_max: 0,
            generated: 0,
            depth: 0,
        }
    }

    pub fn begin(
        &mut self,
        code: &mut dyn Code,
        observer: &mut dyn Observer,
    ) -> Result<(), Declined> {
        let (tuple, mut network) = self.initial.clone();
        self.reach(code, observer, (&tuple, &mut network), NO_PARENT, None)
    }

    /// Finds the successors of a maximal state.
    pub fn expand(
        &mut self,
        code: &mut dyn Code,
        observer: &mut dyn Observer,
        number: Number,
    ) -> Result<(), Declined> {
        let (tuple, network) = self.kept.state(number);
        let (tuple, network) = (Tuple::from_slice(tuple), network.to_vec());
        if self.outline.is_declared {
            self.check_declaration(code, &tuple, &network)?;
        } else if bits::count(&network) > self.messages_max {
            // A boundary on the size of the network may be all that keeps the model finite.
            self.messages_max = bits::count(&network);
            if code
                .judge((&tuple, &self.envelopes(&network)), &[], 0)
                .is_none()
            {
                return Err(Declined::new("`within_boundary` reads the network"));
            }
        }
        let (mut next, mut next_network, mut enabled) = (tuple.clone(), Vec::new(), Vec::new());
        for (actor, &local) in locals(&tuple).iter().enumerate() {
            let row = &self.moves.rows[local as usize];
            enabled.clear();
            for (index, (word, taken)) in network.iter().zip(&row.taken).enumerate() {
                enabled
                    .extend(bits::slots(index, word & taken).map(|it| row.deliveries[it as usize]));
            }
            enabled.extend(row.own.iter().flatten());
            for &id in &enabled {
                let step = &self.moves.all[id as usize];
                if !step.is_within_bound {
                    self.note_disabled(id);
                    continue;
                }
                next[LOCALS + actor] = step.to;
                next[HISTORY] = self.moves.history(code, &tuple, id);
                if (next[LOCALS + actor], next[HISTORY]) == (local, tuple[HISTORY]) {
                    continue;
                }
                next_network.clone_from(&network);
                self.send(&mut next_network, id);
                self.reach(code, observer, (&next, &mut next_network), number, Some(id))?;
                if !self.outside.is_empty() && self.outside.contains(&key(&next)) {
                    self.note_disabled(id);
                } else {
                    observer.step(code, &tuple, self.moves.all[id as usize].input, &next);
                    self.judge_step(code, &tuple, Witness(number, Some(id)));
                }
            }
            next[LOCALS + actor] = local;
        }
        Ok(())
    }

    fn note_disabled(&mut self, id: MoveId) {
        if matches!(
            self.moves.all[id as usize].input,
            Input::Deliver(_) | Input::Choose(_)
        ) {
            self.disabled.get_or_insert(id);
        }
    }

    /// Returns whether the move has added a message.
    #[inline]
    pub fn send(&self, network: &mut Vec<u32>, id: MoveId) -> bool {
        let sent = self.moves.all[id as usize].sent.iter();
        sent.fold(false, |is_new, slot| bits::insert(network, *slot) | is_new)
    }

    /// Keeps a state, unless it is subsumed or outside the boundary.
    fn reach(
        &mut self,
        code: &mut dyn Code,
        observer: &mut dyn Observer,
        (tuple, network): (&[Id], &mut Vec<u32>),
        parent: Number,
        cause: Option<MoveId>,
    ) -> Result<(), Declined> {
        self.generated += 1;
        self.forget_spent(tuple, network);
        let key = key(tuple);
        if self
            .kept
            .subsumes(key, (bits::summary(network), network), &mut BitSets)
        {
            return Ok(());
        }
        let is_new = !self.kept.has(key);
        let shown = match is_new {
            true => self.judge(code, tuple, network, key)?,
            false => Some(0),
        };
        let Some(shown) = shown else {
            return Ok(());
        };
        self.close(code, tuple, network, &mut |_| ())?;
        let (progress, messages) = (self.moves.progress(tuple), bits::count(network));
        let candidate = Candidate {
            parent,
            tuple: tuple.into(),
            key,
            progress,
            images: smallvec![(bits::summary(network), network.clone())],
        };
        if let Some(number) = self.kept.insert(candidate, false, &mut BitSets) {
            self.queue.push(number, progress, messages, &self.kept);
            self.causes.push(cause);
            self.depth = self.depth.max(self.kept.depth(number) as usize);
            self.note_witnesses(shown, Witness(number, None));
            if is_new {
                observer.tuple(code, tuple, number);
            }
        }
        Ok(())
    }

    #[inline]
    fn forget_spent(&self, tuple: &[Id], network: &mut Vec<u32>) {
        for &local in locals(tuple) {
            bits::remove_all(network, &self.moves.rows[local as usize].spent);
        }
    }

    /// Takes every step that only adds messages, and shows each to `taken`. Afterwards, the rows of
    /// the tuple are complete for the network.
    pub fn close(
        &mut self,
        code: &mut dyn Code,
        tuple: &[Id],
        network: &mut Vec<u32>,
        taken: &mut dyn FnMut(MoveId),
    ) -> Result<(), Declined> {
        let messages_max = self.moves.messages.len() + ANSWERS_MAX;
        let (mut tried, mut answers) = (Tuple::new(), SmallVec::<[MoveId; 32]>::new());
        for is_first in std::iter::once(true).chain(std::iter::repeat(false)) {
            for (actor, &local) in locals(tuple).iter().enumerate() {
                self.moves.learn(code, tuple, actor, network);
                let row = &self.moves.rows[local as usize];
                for (index, (word, answered)) in network.iter().zip(&row.answered).enumerate() {
                    let untried = bits::slots(index, word & answered & !bits::word(&tried, index));
                    answers.extend(untried.map(|slot| row.deliveries[slot as usize]));
                }
                let own = row.own.iter().flatten().filter(|_| is_first);
                answers.extend(
                    own.copied()
                        .filter(|id| self.moves.all[*id as usize].to == local),
                );
            }
            tried = Tuple::from_slice(network);
            let mut has_grown = false;
            for id in answers.drain(..) {
                let is_known = self.moves.all[id as usize]
                    .sent
                    .iter()
                    .all(|it| bits::contains(network, *it));
                if !is_known && self.moves.history(code, tuple, id) == tuple[HISTORY] {
                    has_grown |= self.send(network, id);
                    taken(id);
                }
            }
            if !has_grown {
                break;
            }
            if self.moves.messages.len() > messages_max {
                return Err(Declined::new(
                    "actors keep sending new messages without changing their states",
                ));
            }
        }
        self.forget_spent(tuple, network);
        Ok(())
    }

    fn note_witnesses(&mut self, shown: Mask, witness: Witness) {
        each(shown).for_each(|property| self.witnesses[property] = Some(witness));
        self.witnessed |= shown;
    }

    /// The properties of which a new tuple is a witness; `None` outside the boundary.
    fn judge(
        &mut self,
        code: &mut dyn Code,
        tuple: &[Id],
        network: &[u32],
        key: Key,
    ) -> Result<Option<Mask>, Declined> {
        if self.outside.contains(&key) {
            return Ok(None);
        }
        let shown = code.judge((tuple, &[]), &[], self.outline.of_states & !self.witnessed);
        if shown.is_none() {
            // To ignore a boundary only adds states, so one that excludes nothing needs no declaration.
            if !self.outline.is_declared {
                return Err(Declined::new(
                    "`within_boundary` may read the network: see `ModelCheck::ignore_network`",
                ));
            }
            self.check_declaration(code, tuple, network)?;
            self.outside.insert(key);
        }
        Ok(shown)
    }

    /// A property of steps sees only the states of the actor, so one tuple stands for all.
    fn judge_step(&mut self, code: &mut dyn Code, tuple: &[Id], witness: Witness) {
        let open = self.outline.of_steps & !self.witnessed;
        if let Some(step) = witness.1.map(|id| &mut self.moves.all[id as usize])
            && open != 0
            && !std::mem::replace(&mut step.is_judged, true)
        {
            let shown = code.judge_step(tuple, step.actor, step.input, open);
            self.note_witnesses(shown, witness);
        }
    }

    fn envelopes(&self, network: &[u32]) -> Vec<Id> {
        let envelope = |slot| self.moves.messages[slot as usize].0;
        bits::members(network).map(envelope).collect()
    }

    /// Compares opaque code on an empty network with that on a full one, and with actors down.
    fn check_declaration(
        &self,
        code: &mut dyn Code,
        tuple: &[Id],
        network: &[u32],
    ) -> Result<(), Declined> {
        let open = self.outline.of_states & !self.witnessed;
        let envelopes = self.envelopes(network);
        let alone = code.judge((tuple, &[]), &[], open);
        if code.judge((tuple, &envelopes), &[], open) != alone {
            return Err(Declined::new(
                "a property or the boundary reads the network, despite `ignore_network`",
            ));
        }
        let mut downs = (1..=self.outline.crashes_max.min(locals(tuple).len()))
            .flat_map(|size| (0..locals(tuple).len()).combinations(size));
        match downs.all(|down| code.judge((tuple, &[]), &down, open) == alone) {
            true => Ok(()),
            false => Err(Declined::new(
                "a property or the boundary depends on which actors are down",
            )),
        }
    }
}
