//! The four session guarantees for registers, given the reads-from relation (Terry, Demers,
//! Petersen, Spreitzer, Theimer, Welch: *Session Guarantees for Weakly Consistent Replicated Data*,
//! PDIS 1994, section 3).
//!
//! A read's *source* is the write that it reads from. The check has two steps:
//!
//! 1. For each read, compute the smallest set of visible writes that contains the source and
//!    satisfies the guarantee. A larger set would only add constraints.
//! 2. Find a total order of the writes, the *arbitration order*. Each read's source must come last
//!    among the read's visible writes to the same register.

use alloc::vec;
use alloc::vec::Vec;

use super::registers::{Orders, Registers, Sources, topological};
use super::search::{Budget, Exhausted};

/// A session guarantee.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Guarantee {
    /// A read sees all earlier writes of its session.
    ReadYourWrites,
    /// A read sees every write that an earlier read of its session saw.
    MonotonicReads,
    /// If a session writes A and then B, A is ordered before B, and any read that sees B also sees
    /// A.
    ///
    /// On its own, this guarantee is weak, because it never forces a read to see a newer write. A
    /// read of a single register may return an arbitrarily old value.
    MonotonicWrites,
    /// If a session's read sees write A and the session then writes B, A is ordered before B. Any
    /// read that sees B also sees A.
    ///
    /// On its own, this guarantee is weak. It imposes one rule on a read of a single register: the
    /// returned write must not causally depend on the read itself.
    WritesFollowReads,
}

/// Whether all sessions see writes in one order.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Arbitration {
    /// Each session has an order of its own.
    OfEach,
    /// All sessions have the same order.
    OfAll,
}

/// Returns the arbitration orders if the guarantee holds: one shared order, or one per session.
pub(super) fn arbitrations(
    guarantee: Guarantee,
    arbitration: Arbitration,
    registers: &Registers,
    sources: &Sources,
    budget: &mut Budget,
) -> Result<Orders, Exhausted> {
    let Some(visible) = visible(guarantee, registers, sources, budget)? else {
        return Ok(None);
    };
    let of_all = always_ordered(guarantee, registers, sources, budget)?;
    let of_read = |read: usize| {
        let object = registers.ops[read].object;
        let writes = visible[read].iter();
        let writes = writes.filter(move |write| registers.ops[**write].object == object);
        let source = sources[read];
        let others = writes.filter(move |write| Some(**write) != source);
        others.filter_map(move |write| Some((*write, source?)))
    };
    let sessions: Vec<Vec<usize>> = match arbitration {
        Arbitration::OfAll => vec![registers.reads().collect()],
        Arbitration::OfEach => registers.sessions.clone(),
    };
    let orders = sessions.iter().map(|ops| {
        budget.spend_all(registers.ops.len() + of_all.len())?;
        let mut edges = of_all.clone();
        let reads = ops.iter().filter(|op| !registers.ops[**op].is_write);
        edges.extend(reads.flat_map(|read| of_read(*read)));
        let order = topological(registers.ops.len(), &edges);
        Ok(order.map(|mut order| {
            order.retain(|op| registers.ops[*op].is_write);
            order
        }))
    });
    orders.collect()
}

/// Computes the visible writes of each read. Returns `None` in either of these cases:
///
/// * A read sees a later write of its own session.
/// * A read sees a write to its register, but returns the initial value.
fn visible(
    guarantee: Guarantee,
    registers: &Registers,
    sources: &Sources,
    budget: &mut Budget,
) -> Result<Option<Vec<Vec<usize>>>, Exhausted> {
    let mut visible = vec![Vec::new(); registers.ops.len()];
    // For each operation, the last read that visited it, so that no read visits an operation twice.
    let mut looked_at_for = vec![None; registers.ops.len()];
    let is_write = |op: &usize| registers.ops[*op].is_write;
    for read in registers.reads() {
        let mut set: Vec<usize> = sources[read].into_iter().collect();
        match guarantee {
            Guarantee::ReadYourWrites => set.extend(registers.earlier(read).filter(is_write)),
            Guarantee::MonotonicReads => {
                set.extend(registers.earlier(read).filter_map(|op| sources[op]));
            }
            // The read also sees every write that its source depends on, directly or indirectly.
            Guarantee::MonotonicWrites | Guarantee::WritesFollowReads => {
                let mut place = 0;
                while let Some(write) = set.get(place).copied() {
                    for op in registers.earlier(write) {
                        budget.spend()?;
                        if looked_at_for[op].replace(read) == Some(read) {
                            break;
                        }
                        match guarantee {
                            Guarantee::MonotonicWrites => set.extend(Some(op).filter(is_write)),
                            _ => set.extend(sources[op]),
                        }
                    }
                    place += 1;
                }
            }
        }
        budget.spend_all(set.len())?;
        set.sort_unstable();
        set.dedup();
        visible[read] = set;
    }
    for read in registers.reads() {
        let is_wrong = |write: &usize| {
            let is_its = registers.ops[*write].object == registers.ops[read].object;
            registers.is_later(*write, read) || (is_its && sources[read].is_none())
        };
        if visible[read].iter().any(is_wrong) {
            return Ok(None);
        }
    }
    Ok(Some(visible))
}

/// The pairs of writes (earlier, later) that the guarantee imposes on every arbitration order.
fn always_ordered(
    guarantee: Guarantee,
    registers: &Registers,
    sources: &Sources,
    budget: &mut Budget,
) -> Result<Vec<(usize, usize)>, Exhausted> {
    let is_write = |op: &usize| registers.ops[*op].is_write;
    let writes = (0..registers.ops.len()).filter(is_write);
    let mut edges = Vec::new();
    match guarantee {
        Guarantee::ReadYourWrites | Guarantee::MonotonicReads => {}
        Guarantee::MonotonicWrites => {
            for write in writes {
                let earlier = registers.earlier(write).find(is_write);
                edges.extend(earlier.map(|earlier| (earlier, write)));
            }
        }
        // If a session reads from write A and later writes B, add an edge from A to B. The read
        // also sees the writes that A depends on, but those already precede A, so they need no edge
        // to B.
        Guarantee::WritesFollowReads => {
            for write in writes {
                for read in registers.earlier(write) {
                    budget.spend()?;
                    edges.extend(sources[read].map(|source| (source, write)));
                }
            }
        }
    }
    Ok(edges)
}
