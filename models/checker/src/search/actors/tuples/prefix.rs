//! The search by subsumption of the runs before stabilisation.
//!
//! A delivery removes nothing from a duplicating network, so a state can take every step of one with
//! the same tuple and fewer messages. Keeping only the maximal states reaches every tuple. A drop
//! leads to a subsumed state. A crash can be postponed until just before its recovery, so both are
//! one step.
//!
//! States are expanded in batches. The threads only read, and their results are inserted in the order of
//! the batch, so nothing depends on the number of threads.

use foldhash::HashSet;
use itertools::Itertools;

use super::Declined;
use super::bits::{self, BitSets};
use super::code::{Code, Input, locals};
use super::group::Tuple;
use super::moves::{MoveId, Moves};
use super::obligations::Obligations;
use super::successors::{Learning, Lookup, Successor, key};
use crate::search::actors::network::HISTORY;
use crate::search::actors::synchrony::Mark;
use crate::search::actors::table::Id;
use crate::search::subsumption::{
    Antichains, Candidate, Key, NO_PARENT, Number, Queue, map_chunks,
};
use crate::search::synchronous::{Mask, each};

/// How many states of a batch a thread takes at a time.
const CHUNK: usize = 32;

/// The parts of a check that do not depend on the model's types.
#[derive(Clone, Copy)]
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

/// A move from a state, with its target unless that needs the model.
type Found = (Number, MoveId, Option<Box<Candidate>>);

pub struct Prefix {
    outline: Outline,
    pub moves: Moves,
    pub obligations: Obligations,
    /// The first state of each new tuple, until the caller takes them.
    pub fresh: Vec<(Number, Tuple)>,
    next: Successor,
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

impl Prefix {
    pub fn new(code: &mut dyn Code, outline: Outline, obligations: Obligations) -> Self {
        let (tuple, envelopes) = code.initial();
        let mut moves = Moves::new(code, &tuple, outline.crashes_max > 0, outline.is_declared);
        let mut network = Vec::new();
        for slot in envelopes.into_iter().filter_map(|it| moves.slot(code, it)) {
            bits::insert(&mut network, slot);
        }
        Self {
            outline,
            moves,
            obligations,
            fresh: Vec::new(),
            next: Successor::default(),
            kept: Antichains::default(),
            queue: Queue::default(),
            initial: (tuple.into(), network),
            causes: Vec::new(),
            outside: HashSet::default(),
            disabled: None,
            witnesses: [None; Mask::BITS as usize],
            witnessed: 0,
            messages_max: 0,
            generated: 1,
            depth: 0,
        }
    }

    pub fn begin(&mut self, code: &mut dyn Code) -> Result<(), Declined> {
        (self.next).set(&self.moves, &self.initial.0, &self.initial.1, None);
        self.reach(code, NO_PARENT, None)
    }

    /// Finds the successors of maximal states.
    pub fn expand(
        &mut self,
        code: &mut dyn Code,
        batch: &[Number],
        threads: usize,
    ) -> Result<(), Declined> {
        for &number in batch {
            self.check_network(code, number)?;
        }
        let chunks = map_chunks(&mut vec![(); threads], (batch, CHUNK), |(), chunk| {
            self.survey(chunk)
        });
        for (found, generated) in chunks {
            self.generated += generated;
            // The state that subsumes a parent will have its successors.
            for (parent, id, candidate) in found {
                match candidate {
                    _ if !self.kept.is_maximal(parent) => {}
                    Some(candidate) => _ = self.keep(*candidate, Some(id)),
                    None => self.step(code, parent, id)?,
                }
            }
        }
        Ok(())
    }

    /// The moves from these states whose targets may be new, and the number of all successors.
    fn survey(&self, numbers: &[Number]) -> (Vec<Found>, usize) {
        let (mut moves, mut found, mut generated) = (&self.moves, Vec::new(), 0);
        let (mut enabled, mut next) = (Vec::new(), Successor::default());
        for &number in numbers {
            let (tuple, network) = self.kept.state(number);
            let pending = self.obligations.of(|| key(tuple)).pending;
            moves.enabled(tuple, network, &mut enabled);
            for &id in &enabled {
                let step = &self.moves.all[id as usize];
                let target = step
                    .is_within_bound
                    .then(|| moves.after(tuple, id))
                    .flatten();
                if target.as_deref() == Some(tuple) || step.is_judged && !step.is_within_bound {
                    continue;
                }
                generated += usize::from(step.is_within_bound);
                let Some(target) = target.filter(|_| step.is_judged) else {
                    found.push((number, id, None));
                    continue;
                };
                next.set(moves, &target, network, Some(id));
                let is_plain = pending == 0 || pending & self.obligations.of(|| next.key).idle == 0;
                if is_plain && next.is_subsumed(moves, &self.kept) {
                    continue;
                }
                if target[HISTORY] == tuple[HISTORY] {
                    next.inherit(moves, id);
                }
                let is_closed = is_plain
                    && self.kept.has(next.key)
                    && moves.close(&mut next, &mut |_| ()).is_some();
                found.push((
                    number,
                    id,
                    is_closed.then(|| Box::new(next.candidate(moves, number))),
                ));
            }
        }
        (found, generated)
    }

    /// Takes a move that may need the model.
    fn step(&mut self, code: &mut dyn Code, parent: Number, id: MoveId) -> Result<(), Declined> {
        let (tuple, network) = self.kept.state(parent);
        let (tuple, input) = (Tuple::from_slice(tuple), self.moves.all[id as usize].input);
        if !self.moves.all[id as usize].is_within_bound {
            self.moves.all[id as usize].is_judged = true;
            self.note_disabled(id);
            return Ok(());
        }
        let target = Learning(&mut self.moves, code).after(&tuple, id);
        let Some(target) = target.filter(|it| *it != tuple) else {
            return Ok(());
        };
        self.next.set(&self.moves, &target, network, Some(id));
        if target[HISTORY] == tuple[HISTORY] {
            self.next.inherit(&self.moves, id);
        }
        self.reach(code, parent, Some(id))?;
        if self.outside.contains(&self.next.key) {
            code.note(Mark::Outside, self.moves.all[id as usize].actor, input);
            self.note_disabled(id);
        } else {
            let actor = self.moves.all[id as usize].actor;
            let has_changed = target[HISTORY] != tuple[HISTORY]
                || code.differ(locals(&tuple)[actor], locals(&target)[actor]);
            if !self.moves.all[id as usize].is_judged {
                code.note(
                    if has_changed {
                        Mark::Changed
                    } else {
                        Mark::Taken
                    },
                    actor,
                    input,
                );
            }
            self.obligations.note_step(code, &tuple, input, &target);
            self.judge_step(code, &tuple, Witness(parent, Some(id)));
        }
        Ok(())
    }

    /// Checks that opaque code ignores the network of a state.
    fn check_network(&mut self, code: &mut dyn Code, number: Number) -> Result<(), Declined> {
        let (tuple, network) = self.kept.state(number);
        if self.outline.is_declared {
            self.check_declaration(code, tuple, network)?;
        } else if bits::count(network) > self.messages_max {
            // A boundary on the size of the network may be all that keeps the model finite.
            self.messages_max = bits::count(network);
            if (code.judge((tuple, &self.envelopes(network)), &[], 0)).is_none() {
                return Err(Declined::new("`within_boundary` reads the network"));
            }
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

    /// Keeps `self.next`, unless it is subsumed or outside the boundary.
    fn reach(
        &mut self,
        code: &mut dyn Code,
        parent: Number,
        cause: Option<MoveId>,
    ) -> Result<(), Declined> {
        if self.next.is_subsumed(&self.moves, &self.kept) {
            return Ok(());
        }
        let is_new = !self.kept.has(self.next.key);
        let shown = match is_new {
            true => self.judge(code)?,
            false => Some(0),
        };
        let Some(shown) = shown else {
            return Ok(());
        };
        let closed = Learning(&mut self.moves, code).close(&mut self.next, &mut |_| ());
        closed.ok_or_else(|| {
            Declined::new("actors keep sending new messages without changing their states")
        })?;
        let candidate = self.next.candidate(&self.moves, parent);
        if let Some(number) = self.keep(candidate, cause).filter(|_| is_new) {
            self.note_witnesses(shown, Witness(number, None));
            self.obligations
                .note_tuple(code, &self.next.tuple, self.next.key);
            self.fresh.push((number, self.next.tuple.clone()));
        }
        Ok(())
    }

    fn keep(&mut self, candidate: Candidate, cause: Option<MoveId>) -> Option<Number> {
        let (progress, messages) = (candidate.progress, bits::count(&candidate.images[0].1));
        let number = self.kept.insert(candidate, false, &mut BitSets)?;
        self.queue.push(number, progress, messages, &self.kept);
        self.causes.push(cause);
        self.depth = self.depth.max(self.kept.depth(number) as usize);
        Some(number)
    }

    fn note_witnesses(&mut self, shown: Mask, witness: Witness) {
        each(shown).for_each(|property| self.witnesses[property] = Some(witness));
        self.witnessed |= shown;
    }

    /// The properties of which the tuple of `self.next` is a witness; `None` outside the boundary.
    fn judge(&mut self, code: &mut dyn Code) -> Result<Option<Mask>, Declined> {
        let (tuple, network, key) = (&self.next.tuple, &self.next.network, self.next.key);
        if self.outside.contains(&key) {
            return Ok(None);
        }
        let open = self.outline.of_states & !self.witnessed;
        code.compare_images(tuple, open);
        let shown = code.judge((tuple, &[]), &[], open);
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
            && !std::mem::replace(&mut step.is_judged, true)
            && open != 0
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
