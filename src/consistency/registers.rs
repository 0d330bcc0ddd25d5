//! Histories of read/write registers, with values interned as integers.
//!
//! A read's *source* is the write that it reads from. Once the sources are known, checking a
//! consistency model amounts to checking a graph for cycles.
//!
//! If a value is written more than once, a read can have several possible sources. The history then
//! satisfies the model if at least one choice of sources does. This rule is valid because registers
//! treat all values alike (*data independence*: Bouajjani et al. 2017, section 4).

use alloc::collections::BTreeMap;
use alloc::vec;
use alloc::vec::Vec;

use hashbrown::HashMap;

use super::history::{Moment, Object, Session};
use super::search::{Budget, Exhausted};
use super::specification::{Access, Call, Specification, access};
use super::verdict::{Explanation, Finding, WrongPart};

/// An interned value. [`INITIAL`] stands for the registers' initial value.
pub(super) type Value = u32;

pub(super) const INITIAL: Value = 0;

/// A read or a write of a register.
#[derive(Clone, Debug)]
pub(super) struct Op {
    /// The session, numbered from 0. A write with an unknown outcome gets its own session, because
    /// it may take effect after its client's later operations.
    pub session: usize,
    /// The session in the original history.
    client: Session,
    /// The immediate predecessor in session order.
    pub follows: Option<usize>,
    /// The register that is accessed, numbered from 0.
    pub object: usize,
    pub is_write: bool,
    pub value: Value,
    pub invoked: Moment,
    /// `None` for a write with an unknown outcome.
    pub returned: Option<Moment>,
}

impl Op {
    /// Whether this operation returned before `other` was invoked.
    pub fn precedes(&self, other: &Self) -> bool {
        self.returned
            .is_some_and(|returned| returned < other.invoked)
    }
}

/// A history of register operations, which are identified by their indices in `ops`.
#[derive(Clone, Debug)]
pub(super) struct Registers {
    pub ops: Vec<Op>,
    /// Each operation's index in the original history.
    places: Vec<usize>,
    /// The operations of each session, in session order.
    pub sessions: Vec<Vec<usize>>,
    /// The number of registers.
    pub objects: usize,
}

/// The reads-from relation, indexed by operation. The entry is `None` for a write, and for a read
/// of the initial value.
pub(super) type Sources = Vec<Option<usize>>;

/// The orders of operations that prove a history correct. `None` means that no such orders exist.
pub(super) type Orders = Option<Vec<Vec<usize>>>;

impl Registers {
    /// Returns `None` unless every operation is a read or a write of a register. Reads with an
    /// unknown outcome constrain nothing, and are omitted.
    pub fn new<S: Specification>(specification: &S, operations: &[&Call<S>]) -> Option<Self> {
        let initial = specification.as_register()?.initial_value();
        let mut values: HashMap<&S::Value, Value> = HashMap::from_iter([(initial, INITIAL)]);
        let mut clients: BTreeMap<Session, usize> = BTreeMap::new();
        let mut objects: BTreeMap<Object, usize> = BTreeMap::new();
        let mut registers = Self {
            ops: Vec::with_capacity(operations.len()),
            places: Vec::with_capacity(operations.len()),
            sessions: Vec::new(),
            objects: 0,
        };
        for (place, operation) in operations.iter().enumerate() {
            let (is_write, value) = match access(specification, operation)? {
                Access::Write(value) => (true, value),
                Access::Read(value) => (false, value),
                Access::Unread => continue,
                Access::Swap { .. } | Access::FailedSwap { .. } => return None,
            };
            let fresh = Value::try_from(values.len()).ok()?;
            let value = *values.entry(value).or_insert(fresh);
            let fresh = objects.len();
            let object = *objects.entry(operation.object).or_insert(fresh);
            registers.places.push(place);
            registers.ops.push(Op {
                session: 0,
                client: operation.session,
                follows: None,
                object,
                is_write,
                value,
                invoked: operation.invoked,
                returned: operation.returned,
            });
        }
        registers.objects = objects.len();
        let mut in_order: Vec<usize> = (0..registers.ops.len()).collect();
        in_order.sort_by_key(|op| registers.ops[*op].invoked);
        for op in in_order {
            let access = &mut registers.ops[op];
            let fresh = registers.sessions.len();
            let session = *clients.entry(access.client).or_insert(fresh);
            if session == fresh {
                registers.sessions.push(Vec::new());
            }
            access.follows = registers.sessions[session].last().copied();
            access.session = match access.returned {
                Some(_) => session,
                None => {
                    registers.sessions.push(Vec::new());
                    registers.sessions.len() - 1
                }
            };
            registers.sessions[access.session].push(op);
        }
        Some(registers)
    }

    /// The subhistory of all writes and the given reads.
    pub fn with_reads(&self, reads: Vec<usize>) -> Self {
        let mut is_kept: Vec<bool> = self.ops.iter().map(|op| op.is_write).collect();
        for read in reads {
            is_kept[read] = true;
        }
        self.restricted(&is_kept).0
    }

    /// Returns the subhistory that `is_kept` selects, and its operations' indices in `self`.
    fn restricted(&self, is_kept: &[bool]) -> (Self, Vec<usize>) {
        let kept: Vec<usize> = (0..self.ops.len()).filter(|op| is_kept[*op]).collect();
        let new = |op: usize| kept.partition_point(|other| *other < op);
        let sessions = self.sessions.iter().map(|ops| {
            let ops = ops.iter().filter(|op| is_kept[**op]);
            ops.map(|op| new(*op)).collect()
        });
        let ops = kept.iter().map(|op| Op {
            follows: self.earlier(*op).find(|other| is_kept[*other]).map(new),
            ..self.ops[*op].clone()
        });
        let restricted = Self {
            ops: ops.collect(),
            places: kept.iter().map(|op| self.places[*op]).collect(),
            sessions: sessions.collect(),
            objects: self.objects,
        };
        (restricted, kept)
    }

    pub fn reads(&self) -> impl Iterator<Item = usize> {
        (0..self.ops.len()).filter(|op| !self.ops[*op].is_write)
    }

    pub(crate) fn writes_of(&self, object: usize) -> impl Iterator<Item = usize> {
        let is_its = move |op: &usize| self.ops[*op].is_write && self.ops[*op].object == object;
        (0..self.ops.len()).filter(is_its)
    }

    /// The predecessors of `op` in session order, latest first.
    pub fn earlier(&self, op: usize) -> impl Iterator<Item = usize> {
        core::iter::successors(self.ops[op].follows, |op| self.ops[*op].follows)
    }

    /// Whether the first operation comes after the second in session order.
    pub fn is_later(&self, op: usize, than: usize) -> bool {
        self.ops[op].client == self.ops[than].client && self.ops[than].precedes(&self.ops[op])
    }

    /// Maps operations to their indices in the original history.
    pub fn places(&self, ops: impl IntoIterator<Item = usize>) -> Vec<usize> {
        ops.into_iter().map(|op| self.places[op]).collect()
    }

    /// Maps each read to its possible sources: the writes of the same value to the same register.
    /// The list also contains `None` if the read returned the initial value.
    pub fn candidates(
        &self,
        budget: &mut Budget,
    ) -> Result<BTreeMap<usize, Vec<Option<usize>>>, Exhausted> {
        let mut writes: HashMap<(usize, Value), Vec<usize>> = HashMap::new();
        for (op, access) in self.ops.iter().enumerate().filter(|(_, op)| op.is_write) {
            writes
                .entry((access.object, access.value))
                .or_default()
                .push(op);
        }
        let candidates = self.reads().map(|read| {
            let access = &self.ops[read];
            let initial = (access.value == INITIAL).then_some(None);
            let writes = writes.get(&(access.object, access.value));
            let writes = writes.into_iter().flatten().copied();
            // No model lets a session read its own future write.
            let writes = writes.filter(|write| !self.is_later(*write, read));
            let candidates: Vec<_> = initial.into_iter().chain(writes.map(Some)).collect();
            budget.spend_all(candidates.len())?;
            Ok((read, candidates))
        });
        candidates.collect()
    }

    /// Whether no read has more than one possible source.
    pub(crate) fn are_sources_known(&self, budget: &mut Budget) -> Result<bool, Exhausted> {
        let candidates = self.candidates(budget)?;
        Ok(candidates.values().all(|sources| sources.len() <= 1))
    }

    /// Calls `explain` with each choice of sources, until it finds a valid ordering. The history
    /// passed to `explain` omits writes that have an unknown outcome and were never read.
    pub fn find(
        &self,
        budget: &mut Budget,
        explain: impl Fn(&Self, &Sources, &mut Budget) -> Result<Orders, Exhausted>,
    ) -> Result<Finding, Exhausted> {
        let candidates = self.candidates(budget)?;
        if let Some((read, _)) = candidates.iter().find(|(_, sources)| sources.is_empty()) {
            return Ok(Finding::Wrong(WrongPart::Operations(self.thin_air(*read))));
        }
        let mut choice: BTreeMap<usize, usize> = candidates.keys().map(|read| (*read, 0)).collect();
        loop {
            let mut sources: Sources = vec![None; self.ops.len()];
            for (read, chosen) in &choice {
                sources[*read] = candidates[read][*chosen];
            }
            budget.spend_all(self.ops.len())?;
            let (seen, sources, kept) = self.without_unseen(&sources);
            if let Some(orders) = explain(&seen, &sources, budget)? {
                let whole = |op: usize| kept[op];
                let orders = orders.into_iter();
                let orders = orders.map(|order| self.places(order.into_iter().map(whole)));
                let reads = seen.reads();
                let reads_from = reads.map(|read| {
                    let write = sources[read].map(|write| self.places[kept[write]]);
                    (self.places[kept[read]], write)
                });
                return Ok(Finding::Holds(Explanation {
                    orders: orders.collect(),
                    reads_from: reads_from.collect(),
                }));
            }
            // Advance to the next choice by incrementing a mixed-radix counter.
            let mut is_last = true;
            for (read, chosen) in &mut choice {
                *chosen += 1;
                if *chosen < candidates[read].len() {
                    is_last = false;
                    break;
                }
                *chosen = 0;
            }
            if is_last {
                return Ok(Finding::Wrong(WrongPart::Everything));
            }
        }
    }

    /// Builds the counterexample for a read that has no possible source: the read, plus any writes
    /// of its value. Those writes cannot be sources, because they follow the read in its own
    /// session.
    pub(crate) fn thin_air(&self, read: usize) -> Vec<usize> {
        let writes = self.writes_of(self.ops[read].object);
        let mut ops: Vec<usize> = writes
            .filter(|write| self.ops[*write].value == self.ops[read].value)
            .collect();
        ops.push(read);
        ops.sort_unstable();
        self.places(ops)
    }

    /// Omits writes that have an unknown outcome and were never read, since they may not have taken
    /// effect. Returns the subhistory, its sources, and its operations' indices in `self`.
    fn without_unseen(&self, sources: &Sources) -> (Self, Sources, Vec<usize>) {
        let mut is_seen: Vec<bool> = self.ops.iter().map(|op| op.returned.is_some()).collect();
        for source in sources.iter().flatten() {
            is_seen[*source] = true;
        }
        let (seen, kept) = self.restricted(&is_seen);
        let new = |write: usize| kept.partition_point(|other| *other < write);
        let sources = kept.iter().map(|op| sources[*op].map(new));
        (seen, sources.collect(), kept)
    }
}

/// Sorts the vertices `0..count` topologically, or returns `None` if `edges` has a cycle (Kahn:
/// *Topological Sorting of Large Networks*, CACM 5(11), 1962).
pub(super) fn topological(count: usize, edges: &[(usize, usize)]) -> Option<Vec<usize>> {
    let mut after: Vec<Vec<usize>> = vec![Vec::new(); count];
    let mut missing = vec![0_usize; count];
    for (first, then) in edges {
        after[*first].push(*then);
        missing[*then] += 1;
    }
    let mut order: Vec<usize> = (0..count).filter(|thing| missing[*thing] == 0).collect();
    let mut at = 0;
    while at < order.len() {
        for then in &after[order[at]] {
            missing[*then] -= 1;
            if missing[*then] == 0 {
                order.push(*then);
            }
        }
        at += 1;
    }
    (order.len() == count).then_some(order)
}
