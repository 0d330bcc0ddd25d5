//! Checks the workloads `set`, `set-full`, `g-set` and `broadcast`.

use hashbrown::HashMap;
use quorate::consistency::{Call, Moment, Set, SetRequest, SetResponse};

use super::{NO_FINAL_READ, Summary, Workload, Workloads, final_reads, listed, marked_reads};
use crate::context::Origin;
use crate::datum::{Data, DatumId};

#[derive(Default)]
struct Element {
    is_attempted: bool,
    /// The earliest moment at which an add of the element returned.
    acknowledged: Option<Moment>,
    /// The earliest moment at which an add of the element was acknowledged or a read returned it.
    known: Option<Moment>,
    /// The last streak of consecutive reads that returned the element, as a range `start..end`. The
    /// successful reads are numbered from 0, in the order of their invocations.
    run: (usize, usize),
    in_final_reads: usize,
}

fn earliest(moment: &mut Option<Moment>, other: Option<Moment>) {
    *moment = [*moment, other].into_iter().flatten().min();
}

impl Workloads for Set<DatumId> {
    fn check(
        &self,
        workload: Workload,
        operations: &[Call<Self>],
        origins: &[Origin],
        data: &Data,
    ) -> Result<Summary, String> {
        let finals = match workload {
            // A final read is one that should see the converged set. The clients of `set-full` read
            // continuously, so even their last reads may be stale. For this workload, a read is
            // therefore final only if the file marks it with `:final? true`.
            Workload::SetFull => marked_reads(operations, origins, &SetRequest::Read),
            _ => final_reads(operations, origins, &SetRequest::Read),
        };
        let mut is_final = vec![false; operations.len()];
        for at in &finals {
            is_final[*at] = true;
        }
        let mut elements: HashMap<DatumId, Element> = HashMap::new();
        // The invocation time of each successful read.
        let mut reads: Vec<Moment> = Vec::new();
        // An element normally counts as lost if the last successful read omits it. But that read is
        // inconclusive if the same client later tried a read that failed, because the failed read
        // might have returned the element. The workload `set-full` ignores failed reads.
        let mut is_last_read_conclusive = false;
        for (at, call) in operations.iter().enumerate() {
            match (&call.request, &call.response) {
                (SetRequest::Remove(_), _) => {
                    return Err(format!(
                        "the workload {} is for grow-only sets, but line {} removes an element",
                        workload.name(),
                        origins[at].line
                    ));
                }
                (SetRequest::Add(id), _) => {
                    let element = elements.entry(*id).or_default();
                    element.is_attempted = true;
                    earliest(&mut element.acknowledged, call.returned);
                    earliest(&mut element.known, call.returned);
                }
                (SetRequest::Read, Some(SetResponse::Elements(ids))) => {
                    for id in ids {
                        let element = elements.entry(*id).or_default();
                        earliest(&mut element.known, call.returned);
                        if element.run.1 != reads.len() {
                            element.run.0 = reads.len();
                        }
                        element.run.1 = reads.len() + 1;
                        element.in_final_reads += usize::from(is_final[at]);
                    }
                    reads.push(call.invoked);
                    is_last_read_conclusive =
                        workload == Workload::SetFull || !origins[at].precedes_failed_read;
                }
                (SetRequest::Read, _) => {}
            }
        }

        let repetitions = elements.extract_if(|id, _| data.is_repetition(*id));
        let duplicated = listed(repetitions.map(|(id, _)| id).collect(), data);

        let select = |condition: &dyn Fn(&Element) -> bool| -> Vec<DatumId> {
            let selected = elements.iter().filter(|(_, element)| condition(element));
            selected.map(|(id, _)| *id).collect()
        };
        let precedes = |moment: Option<Moment>, read: Option<Moment>| {
            moment.is_some_and(|moment| Some(moment) < read)
        };
        let last_read = reads.last().copied();
        let last_final_read = finals.last().map(|at| operations[*at].invoked);
        let is_stable = |element: &Element| element.run.1 == reads.len() && !reads.is_empty();
        let is_divergent = |element: &Element| (1..finals.len()).contains(&element.in_final_reads);
        let is_lost = |element: &Element| {
            let known = match workload {
                Workload::Set => element.acknowledged,
                _ => element.known,
            };
            let misses_finals = element.in_final_reads == 0 && precedes(known, last_final_read);
            let misses_last =
                is_last_read_conclusive && !is_stable(element) && precedes(known, last_read);
            element.is_attempted && !is_divergent(element) && (misses_finals || misses_last)
        };
        let is_stale = |element: &Element| {
            let last_without = element.run.0.checked_sub(1).map(|read| reads[read]);
            element.is_attempted && is_stable(element) && precedes(element.known, last_without)
        };
        let unread = select(&|element| {
            let is_explained = is_stable(element) || is_lost(element) || element.in_final_reads > 0;
            element.acknowledged.is_some() && !is_explained
        });

        let mut summary = Summary {
            counts: vec![
                ("element", select(&|element| element.is_attempted).len()),
                ("read", reads.len()),
                ("final read", finals.len()),
            ],
            has_guessed_final_reads: finals.iter().any(|at| !origins[*at].is_final),
            undecided: match workload {
                _ if reads.is_empty() => Some("the set was never read"),
                Workload::SetFull => {
                    let is_empty = !elements.values().any(is_stable);
                    is_empty.then_some("the last read is empty")
                }
                Workload::Set if unread.is_empty() => None,
                _ => finals.is_empty().then_some(NO_FINAL_READ),
            },
            ..Summary::default()
        };
        if workload == Workload::Set && !unread.is_empty() && !finals.is_empty() {
            summary.undecided = Some("elements were acknowledged after the last read began");
        }
        let list = |condition: &dyn Fn(&Element) -> bool| listed(select(condition), data);
        let meaning = "known to be in the set, but missing at the end";
        summary.violation("lost", meaning, list(&is_lost));
        let unexpected = list(&|element| !element.is_attempted);
        summary.violation("unexpected", "read, but never added", unexpected);
        let meaning = "in some final reads, but not in all";
        summary.violation("divergent", meaning, list(&is_divergent));
        let meaning = "more than once in a single read";
        match workload {
            // Duplicates are allowed here, because Jepsen's `set` checker removes them.
            Workload::Set => summary.allowed("duplicated", meaning, duplicated),
            _ => summary.violation("duplicated", meaning, duplicated),
        }
        let stale =
            list(&|element| is_stale(element) && !is_divergent(element) && !is_lost(element));
        summary.allowed("stale", "missing from a read, but present later", stale);
        let meaning = "acknowledged after the last conclusive read began";
        summary.allowed("unread", meaning, listed(unread, data));
        Ok(summary)
    }
}
