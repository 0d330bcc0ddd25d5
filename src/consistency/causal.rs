//! Causal consistency and PRAM for registers, given the reads-from relation.
//!
//! A history satisfies each of these models if it contains no *bad pattern*, such as a cycle in the
//! causal order (Bouajjani, Enea, Guerraoui, Hamza: *On Verifying Causal Consistency*, POPL 2017,
//! section 5). Pattern names such as CyclicCO come from that paper. A read's *source* is the write
//! that it reads from.

use alloc::vec;
use alloc::vec::Vec;

use super::registers::{Orders, Registers, Sources, topological};
use super::search::{Budget, Exhausted};

/// The causal past of each operation, including the operation itself, as a vector clock.
///
/// The causal order is the transitive closure of session order and reads-from. A causal past
/// therefore contains a prefix of each session, and the clock stores the lengths of the prefixes.
struct Pasts {
    order: Vec<usize>,
    of: Vec<Vec<usize>>,
    /// Each operation's index within its session.
    number: Vec<usize>,
}

/// Storing this many integers costs one step of the search budget.
const NUMBERS_EACH_STEP: usize = 4;

/// The edges of session order and of the reads-from relation.
fn causes(registers: &Registers, sources: &Sources) -> Vec<(usize, usize)> {
    let ops = registers.ops.iter().enumerate();
    let mut edges: Vec<(usize, usize)> = ops
        .filter_map(|(op, access)| Some((access.follows?, op)))
        .collect();
    edges.extend(
        registers
            .reads()
            .filter_map(|read| Some((sources[read]?, read))),
    );
    edges
}

impl Pasts {
    /// Computes the causal pasts. Returns `None` if the causal order has a cycle (CyclicCO).
    fn new(
        registers: &Registers,
        sources: &Sources,
        budget: &mut Budget,
    ) -> Result<Option<Self>, Exhausted> {
        let count = registers.ops.len();
        let Some(order) = topological(count, &causes(registers, sources)) else {
            return Ok(None);
        };
        budget.spend_all(count * registers.sessions.len() / NUMBERS_EACH_STEP)?;
        let mut number = vec![0; count];
        for ops in &registers.sessions {
            for (index, op) in ops.iter().enumerate() {
                number[*op] = index;
            }
        }
        let mut of: Vec<Vec<usize>> = vec![Vec::new(); count];
        for op in &order {
            let session = registers.ops[*op].session;
            let mut past = match registers.ops[*op].follows {
                Some(before) => of[before].clone(),
                None => vec![0; registers.sessions.len()],
            };
            if let Some(source) = sources[*op] {
                for (mine, its) in past.iter_mut().zip(&of[source]) {
                    *mine = (*mine).max(*its);
                }
            }
            past[session] = number[*op] + 1;
            of[*op] = past;
        }
        Ok(Some(Self { order, of, number }))
    }

    /// Whether operation `op` causally precedes or equals operation `past_of`.
    fn has(&self, registers: &Registers, past_of: usize, op: usize) -> bool {
        self.number[op] < self.of[past_of][registers.ops[op].session]
    }
}

/// An index for finding the last write to a register in a prefix of a session.
struct LastWrites {
    /// Indexed by register, then by session. Each pair is (index within the session, write).
    writes: Vec<Vec<Vec<(usize, usize)>>>,
}

impl LastWrites {
    fn new(registers: &Registers) -> Self {
        let mut writes = vec![vec![Vec::new(); registers.sessions.len()]; registers.objects];
        for (session, ops) in registers.sessions.iter().enumerate() {
            for (number, op) in ops.iter().enumerate() {
                let access = &registers.ops[*op];
                if access.is_write {
                    writes[access.object][session].push((number, *op));
                }
            }
        }
        Self { writes }
    }

    /// Yields at most one write per session `s`: the last write to `object` in the session's first
    /// `numbers[s]` operations.
    fn before<'a>(&'a self, object: usize, numbers: &'a [usize]) -> impl Iterator<Item = usize> {
        let sessions = self.writes[object].iter().zip(numbers);
        sessions.filter_map(|(writes, end)| {
            let count = writes.partition_point(|(number, _)| number < end);
            Some(writes[count.checked_sub(1)?].1)
        })
    }
}

/// Returns the causal order, or `None` if the history is not causally consistent given `sources`.
///
/// Besides a cycle, two bad patterns violate causal consistency:
///
/// * WriteCOInitRead: a read returns the initial value, but its causal past has a write to the same
///   register.
/// * WriteCORead: a write to the same register lies between a read and the read's source.
fn causal_order(
    registers: &Registers,
    sources: &Sources,
    budget: &mut Budget,
) -> Result<Option<(Pasts, LastWrites)>, Exhausted> {
    let Some(pasts) = Pasts::new(registers, sources, budget)? else {
        return Ok(None);
    };
    let last = LastWrites::new(registers);
    for read in registers.reads() {
        for write in last.before(registers.ops[read].object, &pasts.of[read]) {
            // If any write of a session follows the read's source, so do the session's later
            // writes. It is therefore enough to check the last one in the read's past.
            let is_between = match sources[read] {
                None => true,
                Some(source) => write != source && pasts.has(registers, write, source),
            };
            if is_between {
                return Ok(None);
            }
        }
    }
    Ok(Some((pasts, last)))
}

/// Checks causal consistency. The witness is a total order that extends the causal order.
pub(super) fn causal(
    registers: &Registers,
    sources: &Sources,
    budget: &mut Budget,
) -> Result<Orders, Exhausted> {
    let order = causal_order(registers, sources, budget)?;
    Ok(order.map(|(pasts, _)| vec![pasts.order]))
}

/// Checks causal convergence. The witness is a total order in which each read returns the last
/// write in its causal past.
///
/// The witness extends the causal order. It also places a read's source last among the writes to
/// that register in the read's past. A cycle in these constraints is the bad pattern CyclicCF.
pub(super) fn convergence(
    registers: &Registers,
    sources: &Sources,
    budget: &mut Budget,
) -> Result<Orders, Exhausted> {
    let Some((pasts, last)) = causal_order(registers, sources, budget)? else {
        return Ok(None);
    };
    let mut edges = causes(registers, sources);
    for read in registers.reads() {
        if let Some(source) = sources[read] {
            let writes = last.before(registers.ops[read].object, &pasts.of[read]);
            edges.extend(
                writes
                    .filter(|write| *write != source)
                    .map(|write| (write, source)),
            );
        }
    }
    Ok(topological(registers.ops.len(), &edges).map(|order| vec![order]))
}

/// Checks causal memory. The witness for each session is an order of its causal past in which each
/// of its reads returns the latest write.
pub(super) fn memory(
    registers: &Registers,
    sources: &Sources,
    budget: &mut Budget,
) -> Result<Orders, Exhausted> {
    let Some((pasts, _)) = causal_order(registers, sources, budget)? else {
        return Ok(None);
    };
    let edges = causes(registers, sources);
    let sessions = registers.sessions.iter().filter_map(|ops| ops.last());
    let orders = sessions.map(|last| {
        let session = registers.ops[*last].session;
        let order = as_seen(registers, sources, session, edges.clone(), budget)?;
        Ok(order.map(|mut order| {
            order.retain(|op| pasts.has(registers, *last, *op));
            order
        }))
    });
    orders.collect()
}

/// Checks PRAM. Each session has its own witness: an order of the session's operations and all
/// writes. In that order, each of the session's reads returns the latest write.
pub(super) fn pram(
    registers: &Registers,
    sources: &Sources,
    budget: &mut Budget,
) -> Result<Orders, Exhausted> {
    let mut orders = Vec::new();
    for (session, ops) in registers.sessions.iter().enumerate() {
        if ops.is_empty() {
            continue;
        }
        let is_there = |op: usize| {
            let access = &registers.ops[op];
            access.is_write || access.session == session
        };
        let there = (0..registers.ops.len()).filter(|op| is_there(*op));
        let mut edges: Vec<(usize, usize)> = there
            .filter_map(|op| Some((registers.earlier(op).find(|op| is_there(*op))?, op)))
            .collect();
        let reads = ops.iter().filter_map(|read| Some((sources[*read]?, *read)));
        edges.extend(reads);
        match as_seen(registers, sources, session, edges, budget)? {
            Some(mut order) => {
                order.retain(|op| is_there(*op));
                orders.push(order);
            }
            None => return Ok(None),
        }
    }
    Ok(Some(orders))
}

/// Finds a total order that extends `edges` and lets each read of `session` return the latest
/// write. Returns `None` if there is no such order (bad patterns WriteHBInitRead and CyclicHB).
fn as_seen(
    registers: &Registers,
    sources: &Sources,
    session: usize,
    edges: Vec<(usize, usize)>,
    budget: &mut Budget,
) -> Result<Option<Vec<usize>>, Exhausted> {
    let mut reads = registers.sessions[session].clone();
    reads.retain(|op| !registers.ops[*op].is_write);
    let Some((mut order, before)) = forced(registers, sources, &reads, edges, budget)? else {
        return Ok(None);
    };
    // Place an operation before a read only if the partial order requires it.
    let first_read = |op: usize| {
        let is_after = |read: &usize| *read == op || before.has(*read, op);
        reads.iter().position(is_after).unwrap_or(usize::MAX)
    };
    order.sort_by_cached_key(|op| first_read(*op));
    Ok(Some(order))
}

/// Extends `edges` with the constraints that must hold if each of `reads` returns the latest write.
/// Returns a topological order and the transitive closure, or `None` if the constraints conflict.
/// `edges` must already order the writes of each session.
///
/// Let R be a read, S its source, and W another write to the same register:
///
/// * If W precedes R, then W also precedes S.
/// * If W follows S, then W also follows R.
///
/// These rules are applied until a fixed point is reached (Gibbons, Korach: *Testing Shared
/// Memories*, SIAM J. Comput. 26(4), 1997).
fn forced(
    registers: &Registers,
    sources: &Sources,
    reads: &[usize],
    mut edges: Vec<(usize, usize)>,
    budget: &mut Budget,
) -> Result<Option<(Vec<usize>, Ancestors)>, Exhausted> {
    let count = registers.ops.len();
    let writes = LastWrites::new(registers).writes;
    loop {
        let Some(order) = topological(count, &edges) else {
            return Ok(None);
        };
        let words = count * count.div_ceil(64) + reads.len() * registers.sessions.len();
        budget.spend_all((words + edges.len()) / NUMBERS_EACH_STEP)?;
        let before = Ancestors::new(count, &order, &edges);
        let known = edges.len();
        for read in reads {
            let source = sources[*read];
            for writes in &writes[registers.ops[*read].object] {
                // In each session, only the last write before the read and the first write after
                // the read's source need an edge.
                let end = writes.partition_point(|(_, write)| before.has(*read, *write));
                let last = writes[..end]
                    .iter()
                    .rev()
                    .find(|(_, write)| Some(*write) != source);
                if let Some((_, write)) = last {
                    match source {
                        None => return Ok(None),
                        Some(source) if before.has(source, *write) => {}
                        Some(source) => edges.push((*write, source)),
                    }
                }
                let is_before = |write| source.is_some_and(|source| !before.has(write, source));
                let begin = writes.partition_point(|(_, write)| is_before(*write));
                if let Some((_, write)) = writes.get(begin)
                    && !before.has(*write, *read)
                {
                    edges.push((*read, *write));
                }
            }
        }
        if edges.len() == known {
            return Ok(Some((order, before)));
        }
    }
}

/// A partial order that every sequentially consistent order must extend, or `None` if its
/// constraints conflict.
pub(super) fn forced_in_one_order(
    registers: &Registers,
    sources: &Sources,
    budget: &mut Budget,
) -> Result<Option<Ancestors>, Exhausted> {
    let reads: Vec<usize> = registers.reads().collect();
    let edges = causes(registers, sources);
    let forced = forced(registers, sources, &reads, edges, budget)?;
    Ok(forced.map(|(_, before)| before))
}

/// A partial order, stored as one bit set of predecessors per operation.
pub(super) struct Ancestors {
    words: usize,
    bits: Vec<u64>,
}

impl Ancestors {
    fn new(count: usize, order: &[usize], edges: &[(usize, usize)]) -> Self {
        let words = count.div_ceil(64);
        let mut ancestors = Self {
            words,
            bits: vec![0; words * count],
        };
        let mut before: Vec<Vec<usize>> = vec![Vec::new(); count];
        for (first, then) in edges {
            before[*then].push(*first);
        }
        for thing in order {
            for first in &before[*thing] {
                ancestors.bits[thing * words + first / 64] |= 1 << (first % 64);
                for word in 0..words {
                    let its = ancestors.bits[first * words + word];
                    ancestors.bits[thing * words + word] |= its;
                }
            }
        }
        ancestors
    }

    /// Whether operation `thing` precedes operation `of` in the partial order.
    pub fn has(&self, of: usize, thing: usize) -> bool {
        self.bits[of * self.words + thing / 64] >> (thing % 64) & 1 == 1
    }
}
