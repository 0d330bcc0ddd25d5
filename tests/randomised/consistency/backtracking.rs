//! Brute force for histories that are too long for `definitions`.
//!
//! The search abandons an order at its first wrong response, and remembers nothing about the orders
//! that it has tried. For causal models it tries every assignment of writes to reads, and takes the
//! smallest causal order, because a larger one only adds constraints.

use itertools::Itertools;
use quorate::consistency::{Access, Arbitration, Call, Consistency, Guarantee, Specification};

pub const WRITES_FOLLOW_READS: Consistency =
    Consistency::Guarantee(Guarantee::WritesFollowReads, Arbitration::OfAll);

/// A set of operations, with one bit for each.
type Set = u128;

fn members(mut set: Set) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let first = (set != 0).then(|| set.trailing_zeros() as usize)?;
        set &= set - 1;
        Some(first)
    })
}

/// Warshall's algorithm. A relation holds the predecessors of each operation.
fn transitive(mut before: Vec<Set>) -> Vec<Set> {
    for via in 0..before.len() {
        for op in 0..before.len() {
            if before[op] >> via & 1 == 1 {
                before[op] |= before[via];
            }
        }
    }
    before
}

fn has_cycle(transitive: &[Set]) -> bool {
    (0..transitive.len()).any(|op| transitive[op] >> op & 1 == 1)
}

/// Whether the model admits the history. Causal models need reads and writes.
pub fn admits<S: Specification>(model: Consistency, specification: &S, calls: &[Call<S>]) -> bool {
    assert!(calls.len() <= Set::BITS as usize);
    let (known, mut unknown): (Vec<_>, Vec<_>) =
        calls.iter().partition(|call| call.returned.is_some());
    unknown.retain(|call| !specification.is_read(&call.request, None));
    unknown.into_iter().powerset().any(|happened| {
        let calls = known.iter().copied().chain(happened).collect();
        Complete {
            specification,
            calls,
        }
        .satisfies(model)
    })
}

/// A history in which every operation took effect.
struct Complete<'a, S: Specification> {
    specification: &'a S,
    calls: Vec<&'a Call<S>>,
}

impl<S: Specification> Complete<'_, S> {
    fn set(&self, has: impl Fn(&Call<S>) -> bool) -> Set {
        let ops = self.calls.iter().positions(|call| has(call));
        ops.map(|op| 1 << op).sum()
    }

    fn relation(&self, is_before: impl Fn(&Call<S>, &Call<S>) -> bool) -> Vec<Set> {
        let calls = self.calls.iter();
        calls.map(|b| self.set(|a| is_before(a, b))).collect()
    }

    fn satisfies(&self, model: Consistency) -> bool {
        let all = self.set(|_| true);
        let reads = self.set(|call| {
            self.specification
                .is_read(&call.request, call.response.as_ref())
        });
        let writes = all & !reads;
        let precedes = |a: &Call<S>, b: &Call<S>| a.returned.is_some_and(|end| end < b.invoked);
        let earlier = self.relation(|a, b| a.session == b.session && precedes(a, b));
        let sessions = self.calls.iter().map(|call| call.session).sorted().dedup();
        let mut sessions = sessions.map(|session| self.set(|call| call.session == session));
        match model {
            Consistency::Linearizable => self.has_order(all, &self.relation(precedes), all),
            Consistency::Sequential => self.has_order(all, &earlier, all),
            Consistency::Pram => sessions.all(|own| self.has_order(own | writes, &earlier, own)),
            _ => {
                let choices = members(reads).map(|read| self.possible_sources(read));
                choices.multi_cartesian_product().any(|choice| {
                    let mut sources = vec![0; self.calls.len()];
                    for (read, source) in members(reads).zip(choice) {
                        sources[read] = source;
                    }
                    self.satisfies_with(model, reads, &earlier, &sources)
                })
            }
        }
    }

    /// Each write of the read's value as a set of one, and the empty set for the initial value.
    fn possible_sources(&self, read: usize) -> Vec<Set> {
        let register = self.specification.as_register().expect("a register");
        let read = self.calls[read];
        let Some(Access::Read(value)) = register.access(&read.request, read.response.as_ref())
        else {
            panic!("{read:?} is not a read");
        };
        let (write, _) = register.write(value);
        let writes = self.set(|call| call.object == read.object && call.request == write);
        let initial = (value == register.initial_value()).then_some(0);
        members(writes)
            .map(|write| 1 << write)
            .chain(initial)
            .collect()
    }

    fn satisfies_with(
        &self,
        model: Consistency,
        reads: Set,
        earlier: &[Set],
        sources: &[Set],
    ) -> bool {
        let writes = self.set(|_| true) & !reads;
        if model == WRITES_FOLLOW_READS {
            // A write follows the sources of its session's earlier reads. A read needs to see only
            // its source and the writes that the source follows, so only a cycle is a violation.
            let follows = |earlier: &Set| members(*earlier).fold(0, |set, op| set | sources[op]);
            return !has_cycle(&transitive(earlier.iter().map(follows).collect()));
        }
        let past = transitive(earlier.iter().zip(sources).map(|(a, b)| a | b).collect());
        if has_cycle(&past) {
            return false;
        }
        let explains = |read: usize, checked: Set| {
            let checked = checked | 1 << read;
            self.has_order(past[read] & writes | checked, &past, checked)
        };
        match model {
            Consistency::Causal => members(reads).all(|read| explains(read, 0)),
            Consistency::CausalMemory => {
                members(reads).all(|read| explains(read, earlier[read] & reads))
            }
            // One order of the writes exists if and only if its constraints have no cycle.
            Consistency::CausalConvergence => {
                let mut before = past.clone();
                for read in members(reads) {
                    let register = self.set(|call| call.object == self.calls[read].object);
                    let overwritten = past[read] & writes & register & !sources[read];
                    match members(sources[read]).next() {
                        Some(source) => before[source] |= overwritten,
                        None if overwritten != 0 => return false,
                        None => {}
                    }
                }
                !has_cycle(&transitive(before))
            }
            other => panic!("no brute force for {other}"),
        }
    }

    /// Whether some order of `ops` extends `before` and explains the responses of `checked`.
    fn has_order(&self, ops: Set, before: &[Set], checked: Set) -> bool {
        let objects = self.calls.iter().map(|call| call.object as usize + 1).max();
        let mut states = vec![self.specification.initial(); objects.unwrap_or(0)];
        self.extends(ops, before, checked, &mut states)
    }

    fn extends(&self, left: Set, before: &[Set], checked: Set, states: &mut [S::State]) -> bool {
        left & checked == 0
            || members(left)
                .filter(|op| before[*op] & left == 0)
                .any(|op| {
                    let call = self.calls[op];
                    let object = call.object as usize;
                    let response = call.response.as_ref().filter(|_| checked >> op & 1 == 1);
                    let Some(after) =
                        self.specification
                            .step(&states[object], &call.request, response)
                    else {
                        return false;
                    };
                    let state = std::mem::replace(&mut states[object], after);
                    let is_found = self.extends(left & !(1 << op), before, checked, states);
                    states[object] = state;
                    is_found
                })
    }
}
