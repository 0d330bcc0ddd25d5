//! Checks 2-atomicity by limited backtracking, given that each read has only one possible source
//! (Golab, Hurwitz, Li: *On the k-Atomicity-Verification Problem*, ICDCS 2013).
//!
//! The search builds the order backwards:
//!
//! 1. Choose a last write W. W must precede no other remaining write in real time.
//! 2. Examine the reads that begin after W ends. Each must read from W or from the write just
//!    before W. A read that does not return W's value therefore determines the previous write.
//! 3. Repeat step 2 for the previous write, until no further write is determined.
//!
//! If no conflict arises, the placed writes and their reads do not constrain the remaining
//! operations. The search then never has to undo the choice of W.

use alloc::collections::BTreeSet;
use alloc::vec;
use alloc::vec::Vec;

use super::history::Moment;
use super::registers::{Registers, Sources};
use super::search::{Budget, Exhausted};
use super::verdict::{Explanation, Finding, WrongPart};

/// Checks the operations of one register. Returns `None` if a read has several possible sources.
pub(super) fn find(
    registers: &Registers,
    budget: &mut Budget,
) -> Result<Option<Finding>, Exhausted> {
    let mut sources: Sources = vec![None; registers.ops.len()];
    for (read, candidates) in registers.candidates(budget)? {
        match candidates[..] {
            [] => {
                let wrong = WrongPart::Operations(registers.thin_air(read));
                return Ok(Some(Finding::Wrong(wrong)));
            }
            [source] => sources[read] = source,
            _ => return Ok(None),
        }
        if let Some(source) = sources[read]
            && registers.ops[read].precedes(&registers.ops[source])
        {
            let wrong = WrongPart::Operations(registers.places([read, source]));
            return Ok(Some(Finding::Wrong(wrong)));
        }
    }
    let mut rest = Rest::new(registers, &sources);
    let mut order = Vec::new();
    while let Some((last_invoked, _)) = rest.by_invocation.last() {
        let last_writes = rest.by_end.range((*last_invoked, 0)..);
        let last_writes: Vec<usize> = last_writes.map(|(_, write)| *write).collect();
        let mut has_last = false;
        for write in last_writes {
            let mut taken = Vec::new();
            has_last = rest.take_last(write, &mut taken, budget)?;
            if has_last {
                order.append(&mut taken);
                break;
            }
            rest.put_back(taken);
        }
        if !has_last {
            let wrong = WrongPart::Operations(registers.places(rest.ops()));
            return Ok(Some(Finding::Wrong(wrong)));
        }
    }
    order.reverse();
    let order = order.into_iter().flat_map(|Taken { write, mut reads }| {
        reads.sort_by_key(|read| registers.ops[*read].invoked);
        rest.writes[write].op.into_iter().chain(reads)
    });
    let order = registers.places(order);
    Ok(Some(Finding::Holds(Explanation::of_order(order))))
}

/// A write. Times are shifted by one, so that the initial value can be written at time 0.
struct Write {
    /// The operation's index, or `None` for the implicit write of the initial value.
    op: Option<usize>,
    invoked: Moment,
    /// The latest time at which the write can take effect: the earliest response among the write
    /// and its reads.
    end: Moment,
    reads: Vec<usize>,
}

/// The operations that are not yet placed.
struct Rest<'a> {
    registers: &'a Registers,
    writes: Vec<Write>,
    /// The index in `writes` of each read's source.
    source: Vec<usize>,
    by_invocation: BTreeSet<(Moment, usize)>,
    by_end: BTreeSet<(Moment, usize)>,
    /// The reads, sorted by invocation time.
    reads: BTreeSet<(Moment, usize)>,
}

/// A placed write, with the reads between it and the next write.
struct Taken {
    write: usize,
    reads: Vec<usize>,
}

impl<'a> Rest<'a> {
    fn new(registers: &'a Registers, sources: &Sources) -> Self {
        let after_start = |moment: Moment| moment.saturating_add(1);
        let mut writes = vec![Write {
            op: None,
            invoked: 0,
            end: 0,
            reads: Vec::new(),
        }];
        let mut number = vec![0; registers.ops.len()];
        for (op, write) in registers.ops.iter().enumerate() {
            if write.is_write {
                number[op] = writes.len();
                writes.push(Write {
                    op: Some(op),
                    invoked: after_start(write.invoked),
                    end: write.returned.map_or(Moment::MAX, after_start),
                    reads: Vec::new(),
                });
            }
        }
        let mut rest = Self {
            registers,
            writes,
            source: vec![0; registers.ops.len()],
            by_invocation: BTreeSet::new(),
            by_end: BTreeSet::new(),
            reads: BTreeSet::new(),
        };
        for read in registers.reads() {
            let source = sources[read].map_or(0, |write| number[write]);
            let end = registers.ops[read]
                .returned
                .map_or(Moment::MAX, after_start);
            let write = &mut rest.writes[source];
            write.end = write.end.min(end);
            write.reads.push(read);
            rest.source[read] = source;
            rest.reads.insert((rest.invoked(read), read));
        }
        for write in 0..rest.writes.len() {
            let Write { op, reads, .. } = &rest.writes[write];
            // Skip a write with an unknown outcome that was never read: it may not have taken
            // effect.
            let has_returned = op.is_none_or(|op| registers.ops[op].returned.is_some());
            if has_returned || !reads.is_empty() {
                rest.insert(write);
            }
        }
        rest
    }

    /// The read's invocation time plus one. Time 0 is reserved for the write of the initial value.
    fn invoked(&self, read: usize) -> Moment {
        self.registers.ops[read].invoked.saturating_add(1)
    }

    fn insert(&mut self, write: usize) {
        let Write { invoked, end, .. } = self.writes[write];
        self.by_invocation.insert((invoked, write));
        self.by_end.insert((end, write));
    }

    /// Tries to make `write` the last of the remaining writes, and also places the writes that are
    /// forced to come directly before it. Returns `false` on a conflict.
    fn take_last(
        &mut self,
        write: usize,
        taken: &mut Vec<Taken>,
        budget: &mut Budget,
    ) -> Result<bool, Exhausted> {
        let mut next = Some(write);
        while let Some(write) = next.take() {
            let Write { invoked, end, .. } = self.writes[write];
            let precedes =
                |other: Option<&(Moment, usize)>| other.is_some_and(|other| end < other.0);
            if precedes(self.by_invocation.last()) {
                return Ok(false);
            }
            self.by_invocation.remove(&(invoked, write));
            self.by_end.remove(&(end, write));
            let mut reads = self.writes[write].reads.clone();
            reads.retain(|read| self.reads.remove(&(self.invoked(*read), *read)));
            let mut is_possible = true;
            while precedes(self.reads.last())
                && let Some((_, read)) = self.reads.pop_last()
            {
                reads.push(read);
                let source = self.source[read];
                is_possible = next.is_none_or(|next| next == source);
                next = Some(source);
                if !is_possible {
                    break;
                }
            }
            budget.spend_all(1 + reads.len())?;
            taken.push(Taken { write, reads });
            if !is_possible {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn put_back(&mut self, taken: Vec<Taken>) {
        for Taken { write, reads } in taken {
            self.insert(write);
            for read in reads {
                self.reads.insert((self.invoked(read), read));
            }
        }
    }

    /// The indices of the operations that are not yet placed, in ascending order.
    fn ops(&self) -> Vec<usize> {
        let writes = self.by_invocation.iter();
        let writes = writes.filter_map(|(_, write)| self.writes[*write].op);
        let mut ops: Vec<usize> = writes
            .chain(self.reads.iter().map(|(_, read)| *read))
            .collect();
        ops.sort_unstable();
        ops
    }
}
