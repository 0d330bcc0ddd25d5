//! Regular and safe registers (Lamport: *On Interprocess Communication*, Distributed Computing 1,
//! 1986, part II; for many writers Shao, Welch, Pierce, Lee: *Multiwriter Consistency Conditions
//! for Shared Memory Registers*, SIAM J. Comput. 40(1), 2011).

use alloc::vec;
use alloc::vec::Vec;

use hashbrown::HashMap;

use super::history::Moment;
use super::registers::{INITIAL, Op, Orders, Registers, Sources, Value};
use super::search::Budget;
use super::verdict::{Explanation, Finding, Stop, WrongPart};

/// Whether all reads must agree on the order of writes. This matters only with multiple writers.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Agreement {
    /// Weak regularity (MWRegWeak). Each read may order the writes differently, provided that the
    /// order respects real time. The read returns the last write before it in that order.
    None,
    /// Strong regularity (MWRegWO, where WO means write order). All reads use the same order of
    /// writes.
    ///
    /// Shao et al. give an equivalent definition: any two reads must agree on the order of the
    /// writes that began before both reads returned. Under that definition, the last read to return
    /// agrees with every other read, so its order works for all reads.
    OnWrites,
}

/// The reads that the model constrains.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Asked {
    /// All reads, for a regular register.
    All,
    /// The reads that overlap no write, for a safe register.
    WithoutOverlap,
}

/// Checks the operations of one register.
pub(super) fn find(
    registers: &Registers,
    asked: Asked,
    agreement: Agreement,
    budget: &mut Budget,
) -> Result<Finding, Stop> {
    let moments = |moment: fn(&Op) -> Moment| {
        let writes = registers.ops.iter().filter(|op| op.is_write);
        let mut moments: Vec<Moment> = writes.map(moment).collect();
        moments.sort_unstable();
        moments
    };
    let (invoked, returned) = (moments(|write| write.invoked), moments(end));
    // Count the writes that had begun when the read returned, and those that had ended before it
    // was invoked. The difference is the number of writes that overlap the read.
    let overlaps_write = |read: &Op| {
        invoked.partition_point(|moment| *moment <= end(read))
            > returned.partition_point(|moment| *moment < read.invoked)
    };
    let asked_reads = registers.reads().filter(|read| match asked {
        Asked::All => true,
        Asked::WithoutOverlap => !overlaps_write(&registers.ops[*read]),
    });
    let registers = registers.with_reads(asked_reads.collect());
    match agreement {
        Agreement::None => Ok(weak(&registers)),
        Agreement::OnWrites => {
            let explain = |registers: &_, sources: &_, _: &mut _| Ok(strong(registers, sources));
            Ok(registers.find(budget, explain)?)
        }
    }
}

/// The response time, or `Moment::MAX` if the outcome is unknown.
fn end(op: &Op) -> Moment {
    op.returned.unwrap_or(Moment::MAX)
}

/// Writes sorted by one of their two timestamps (invocation or response), with a running maximum of
/// the other timestamp.
struct ByMoment(Vec<At>);

/// An entry of [`ByMoment`]. `moment` is the sort key, `latest` is the running maximum, and `write`
/// is the write that attains the maximum.
struct At {
    moment: Moment,
    latest: Moment,
    write: usize,
}

impl ByMoment {
    fn new(mut writes: Vec<At>) -> Self {
        writes.sort_unstable_by_key(|at| at.moment);
        for place in 1..writes.len() {
            let before = &writes[place - 1];
            if before.latest > writes[place].latest {
                (writes[place].latest, writes[place].write) = (before.latest, before.write);
            }
        }
        Self(writes)
    }

    fn before(&self, moment: Moment) -> &[At] {
        &self.0[..self.0.partition_point(|at| at.moment < moment)]
    }

    fn until(&self, moment: Moment) -> &[At] {
        &self.0[..self.0.partition_point(|at| at.moment <= moment)]
    }
}

/// Checks each read independently. The read must not precede its source, and no other write may lie
/// entirely between the two.
fn weak(registers: &Registers) -> Finding {
    let ops = &registers.ops;
    let mut ended = Vec::new();
    let mut of_value: HashMap<Value, Vec<At>> = HashMap::new();
    for (write, op) in ops.iter().enumerate().filter(|(_, op)| op.is_write) {
        ended.push(At {
            moment: end(op),
            latest: op.invoked,
            write,
        });
        of_value.entry(op.value).or_default().push(At {
            moment: op.invoked,
            latest: end(op),
            write,
        });
    }
    let ended = ByMoment::new(ended);
    let of_value = of_value.into_iter();
    let of_value: HashMap<Value, ByMoment> = of_value
        .map(|(value, writes)| (value, ByMoment::new(writes)))
        .collect();
    let mut reads_from = Vec::new();
    for read in registers.reads() {
        let op = &ops[read];
        // The read is stale if `source` ended before `last` began:
        //
        // * Of the writes that precede the read, `last` began last.
        // * Of the writes that the read may have observed, `source` ended last.
        let last = ended.before(op.invoked).last();
        let writes = of_value.get(&op.value).map(|writes| writes.until(end(op)));
        let source = writes.and_then(<[At]>::last);
        let source = source.filter(|source| last.is_none_or(|last| source.latest >= last.latest));
        match source {
            Some(source) => reads_from.push((read, Some(source.write))),
            None if op.value == INITIAL && last.is_none() => reads_from.push((read, None)),
            None => {
                let is_its = |write: &usize| ops[*write].is_write && ops[*write].value == op.value;
                let mut wrong: Vec<usize> = (0..ops.len()).filter(is_its).collect();
                wrong.extend(last.map(|last| last.write));
                wrong.push(read);
                wrong.sort_unstable();
                wrong.dedup();
                return Finding::Wrong(WrongPart::Operations(registers.places(wrong)));
            }
        }
    }
    let place = |op| registers.places([op])[0];
    let reads_from = reads_from.into_iter();
    Finding::Holds(Explanation {
        orders: Vec::new(),
        reads_from: reads_from
            .map(|(read, write)| (place(read), write.map(place)))
            .collect(),
    })
}

/// Finds a single write order that explains all reads. In this order, a read's source must follow
/// every other write that returned before the read began.
fn strong(registers: &Registers, sources: &Sources) -> Orders {
    let ops = &registers.ops;
    let mut writes: Vec<usize> = (0..ops.len()).filter(|op| ops[*op].is_write).collect();
    writes.sort_by_key(|write| end(&ops[*write]));
    let mut number = vec![0; ops.len()];
    for (place, write) in writes.iter().enumerate() {
        number[*write] = place;
    }
    let preceding = |op: &Op| writes.partition_point(|write| ops[*write].precedes(op));
    let mut after: Vec<usize> = writes.iter().map(|write| preceding(&ops[*write])).collect();
    for read in registers.reads() {
        let preceding = preceding(&ops[read]);
        match sources[read] {
            None if preceding > 0 => return None,
            Some(source) if ops[read].precedes(&ops[source]) => return None,
            None => {}
            Some(source) => after[number[source]] = after[number[source]].max(preceding),
        }
    }
    let order = each_after(&after)?;
    Some(vec![order.into_iter().map(|place| writes[place]).collect()])
}

/// Orders the indices so that each `i` follows every other index in `0..after[i]`. Returns `None`
/// if no such order exists.
fn each_after(after: &[usize]) -> Option<Vec<usize>> {
    let mut by_after: Vec<usize> = (0..after.len()).collect();
    by_after.sort_by_key(|thing| after[*thing]);
    let mut by_after = by_after.into_iter().peekable();
    let mut is_done = vec![false; after.len()];
    let mut order = Vec::with_capacity(after.len());
    for first in 0..after.len() {
        // Invariant: all indices below `first` are placed.
        while let Some(thing) = by_after.next_if(|thing| after[*thing] <= first) {
            if !is_done[thing] {
                is_done[thing] = true;
                order.push(thing);
            }
        }
        if !is_done[first] {
            // Every other unplaced index must follow `first`, so `first` must come next.
            let is_next = is_done[first + 1..]
                .iter()
                .take(after[first] - first - 1)
                .all(|done| *done);
            if !is_next {
                return None;
            }
            is_done[first] = true;
            order.push(first);
        }
    }
    Some(order)
}
