//! Checks a history against the specification of one data type, such as a register.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;
use quorate::consistency::{
    Access, Budget, Call, Consistency, Explanation, Inapplicable, Least, Moment, Object, Verdict,
    judge, least_delta, least_k, satisfies,
};

use super::guess::Records;
use super::initial::{self, Initial, OwnValues};
use super::pairing::{Paired, pair};
use super::{
    Assumptions, DEPENDS_ON_TIES, FileHistory, Finding, Hints, Judgement, Reading, Reason,
    ToldOperation, WithoutNilReads, uses_real_time,
};
use crate::context::Origin;
use crate::datum::{AsEdn, Data, Datum, DatumId};
use crate::files::{FileError, edn};
use crate::text::abridged;
use crate::workloads::{Summary, Workload, Workloads};

struct Typed<S: Initial> {
    specification: S,
    paired: Paired<S>,
    data: Data,
    /// The key that names each object in the history file, indexed by object id.
    keys: Vec<DatumId>,
    own_values: OwnValues,
    nil: DatumId,
    assumptions: Assumptions,
}

const ISOLATION: &str = "Each txn is checked as one atomic operation, so linearizable means strict \
    serializable. A system may claim only weaker isolation, such as read committed in Maelstrom's \
    txn-rw-register, and a violation here does not refute that. Elle checks isolation levels: \
    elle-cli --model rw-register --consistency-models read-committed FILE";

/// The most operations that [`quorate::consistency`] accepts in its search for a causal order.
/// Reads and writes of registers need no such search.
const CAUSAL_SEARCH_MAX: usize = 64;

pub(super) fn build<S: Initial + Workloads + 'static>(
    records: &mut Records<'_>,
    reading: &Reading,
) -> Result<Box<dyn FileHistory>, FileError> {
    let mut data = Data::default();
    let new = |initial, data: &mut Data| S::new(initial, data).map_err(FileError::of_file);
    let given = match reading.initial.clone() {
        Some(given) if records.is_json()? => Some(initial::as_in_json(given)),
        given => given,
    };
    let entries = given.as_ref().and_then(edn::entries);
    let common = given.clone();
    let common = common.filter(|_| entries.is_none() || !S::HAS_REGISTERS);
    let mut specification = new(common, &mut data)?;
    let mut paired = pair(records, &specification, &mut data, reading)?;
    let nil = data.id(Datum::Nil);
    if reading.ignores_nil_reads {
        if !S::IGNORES_NIL_READS {
            return Err(FileError::of_file(format_args!(
                "--ignore-nil-reads applies only to registers, not to a {}",
                S::NAME
            )));
        }
        for call in &mut paired.operations {
            S::ignore_nil_reads(call, nil);
        }
    }

    let objects = &paired.names.objects;
    let has_keys = S::HAS_INNER_KEYS || objects.iter().any(|key| *key != Datum::Nil);
    let is_a_value = entries.is_some() && given.as_ref().is_some_and(|map| data.contains(map));
    let keys: Vec<DatumId> = objects.iter().map(|key| data.id(key.clone())).collect();
    let (mut own_values, mut notes) = (OwnValues::new(), Vec::new());
    if S::HAS_INNER_KEYS {
        notes.push(ISOLATION.to_owned());
    }
    match entries {
        None if reading.initial.is_none() => {
            specification = specification.inferred(&paired.operations);
        }
        None => {}
        // `--initial` is a map, which normally gives one value per key. This history has no keys,
        // so the map itself is the initial value of the history's only object.
        Some(_) if !has_keys => specification = new(given, &mut data)?,
        Some(_) if is_a_value => {
            specification = new(given, &mut data)?;
            let note = "The map of --initial is taken as the value of every register, because it \
                        is a value in the history.";
            notes.push(note.to_owned());
        }
        Some(entries) if S::HAS_REGISTERS => {
            let calls = paired.operations.iter();
            let registers = calls.flat_map(|call| S::registers(call, keys[call.object as usize]));
            let unused;
            (own_values, unused) = initial::own_values(entries, &registers.collect(), &mut data);
            if !unused.is_empty() {
                let unused = abridged(&unused.iter().map(AsEdn).join(", "), 200);
                notes.push(format!(
                    "These keys of --initial match no register: {unused}."
                ));
            }
            for call in &mut paired.operations {
                specification.exchange(call, keys[call.object as usize], &own_values);
            }
        }
        Some(_) => {
            return Err(FileError::of_file(format_args!(
                "--initial with a map applies only to registers, not to a {}",
                S::NAME
            )));
        }
    }

    let initial = specification.initial_value(&data);
    let initial = initial.filter(|_| reading.initial.is_none());
    let assumptions = Assumptions {
        object: reading.object.is_none().then_some(S::NAME),
        initial: initial.map(|initial| AsEdn(&initial).to_string()),
        reordered: paired.order.is_reordered,
        notes,
        overlaps_ties: paired.order.is_sorted,
        ..Assumptions::default()
    };
    Ok(Box::new(Typed {
        specification,
        paired,
        data,
        keys,
        own_values,
        nil,
        assumptions,
    }))
}

type Check<'a, S> = &'a dyn Fn(&S, &[Call<S>]) -> bool;

struct Part<'a, S: Initial> {
    /// The object that the operations access, or `None` if this part covers all objects.
    object: Option<Object>,
    operations: Cow<'a, [Call<S>]>,
    origins: Cow<'a, [Origin]>,
}

/// The earliest moment at which an operation can take effect in a linearization.
struct Point {
    moment: Moment,
    /// The line of the operation's invocation.
    line: u64,
}

impl<S: Initial> Typed<S> {
    /// A consistency model is local if each object can be checked separately, as with
    /// linearizability. Returns one part per object if `is_local`, and otherwise the whole history.
    /// `operations` must have the same indices as the history's operations.
    fn parts<'a>(
        &'a self,
        operations: &'a [Call<S>],
        is_local: bool,
    ) -> Box<dyn Iterator<Item = Part<'a, S>> + 'a> {
        let origins = &self.paired.origins;
        let objects = self.paired.names.objects.len();
        if !is_local || objects == 1 {
            let whole = Part {
                object: is_local.then_some(0),
                operations: operations.into(),
                origins: origins.into(),
            };
            return Box::new((!operations.is_empty()).then_some(whole).into_iter());
        }
        let mut groups = vec![Vec::new(); objects];
        for (index, call) in operations.iter().enumerate() {
            groups[call.object as usize].push(index);
        }
        let groups = (0..).zip(groups).filter(|(_, group)| !group.is_empty());
        Box::new(groups.map(|(object, group)| Part {
            object: Some(object),
            operations: group.iter().map(|at| operations[*at].clone()).collect(),
            origins: group.iter().map(|at| origins[*at]).collect(),
        }))
    }

    fn parts_for(&self, consistency: Consistency) -> impl Iterator<Item = Part<'_, S>> {
        self.parts(
            self.paired.operations_for(consistency),
            consistency.is_local(),
        )
    }

    fn key(&self, object: Option<Object>) -> Option<String> {
        let key = &self.paired.names.objects[object? as usize];
        (*key != Datum::Nil).then(|| key.to_string())
    }

    fn judgement(
        &self,
        part: &Part<'_, S>,
        consistency: Consistency,
        budget: Budget,
    ) -> Result<(Judgement, Vec<Call<S>>), Inapplicable> {
        let mut shown = Vec::new();
        let finding = if let Some(reason) = self.implied(part, consistency, budget) {
            Finding::Holds(reason)
        } else {
            match self.verdict(part, consistency, budget)? {
                Verdict::Holds(explanation) => Finding::Holds(reason(explanation, &part.origins)),
                Verdict::Violated(violation) => {
                    shown = violation.operations;
                    Finding::Violated(self.told(&shown))
                }
                Verdict::Undecided => Finding::Undecided,
            }
        };
        let judgement = Judgement {
            object: self.key(part.object),
            operations: part.operations.len(),
            finding,
        };
        Ok((judgement, shown))
    }

    fn verdict(
        &self,
        part: &Part<'_, S>,
        consistency: Consistency,
        budget: Budget,
    ) -> Result<Verdict<S>, Inapplicable> {
        let mut verdicts = judge(consistency, &self.specification, &part.operations, budget)?;
        let (_, verdict) = verdicts.pop_first().expect("a part has operations");
        Ok(verdict)
    }

    /// Shows that `part` satisfies a weaker model by showing that it is linearizable. Returns
    /// `None` if that fails, or if the model does not apply to these operations.
    fn implied(
        &self,
        part: &Part<'_, S>,
        consistency: Consistency,
        budget: Budget,
    ) -> Option<Reason> {
        let linearizable = Consistency::Linearizable;
        let applies = !consistency.is_of_registers() || self.are_reads_and_writes(&part.operations);
        if consistency == linearizable || !applies {
            return None;
        }
        // The part is a single object if the model is local, and otherwise the whole history.
        let mut points = Vec::new();
        if part.object.is_some() {
            points = self.linearization(part, budget)?;
        } else {
            for object in self.parts_for(linearizable) {
                points.extend(self.linearization(&object, budget)?);
            }
        }
        // The sort is stable, so each object keeps its order.
        points.sort_by_key(|point| point.moment);
        Some(Reason {
            implied_by: Some(linearizable.name()),
            orders: vec![points.iter().map(|point| point.line).collect()],
            reads_from: Vec::new(),
        })
    }

    /// Linearizes one object. Returns `None` if the check finds a violation or is undecided.
    fn linearization(&self, object: &Part<'_, S>, budget: Budget) -> Option<Vec<Point>> {
        let linearizable = Consistency::Linearizable;
        // This check is cheaper than `verdict`, which would also minimise a violation.
        if satisfies(
            linearizable,
            &self.specification,
            &object.operations,
            budget,
        ) != Ok(Some(true))
        {
            return None;
        }
        let Ok(Verdict::Holds(explanation)) = self.verdict(object, linearizable, budget) else {
            return None;
        };
        let mut points = Vec::new();
        let mut moment = 0;
        for index in explanation.orders.into_iter().flatten() {
            moment = object.operations[index].invoked.max(moment);
            let line = object.origins[index].line.into();
            points.push(Point { moment, line });
        }
        Some(points)
    }

    /// Whether every operation is a read or a write of a register.
    fn are_reads_and_writes(&self, operations: &[Call<S>]) -> bool {
        self.specification.as_register().is_some_and(|register| {
            operations.iter().all(|call| {
                let access = register.access(&call.request, call.response.as_ref());
                matches!(
                    access,
                    Some(Access::Read(_) | Access::Unread | Access::Write(_))
                )
            })
        })
    }

    fn told(&self, calls: &[Call<S>]) -> Vec<ToldOperation> {
        let told = calls.iter().cloned().map(|mut call| {
            let key = self.keys[call.object as usize];
            (self.specification).exchange(&mut call, key, &self.own_values);
            let response = call.response.as_ref();
            let text = self.specification.tell(&call.request, response, &self.data);
            ToldOperation {
                process: self.paired.names.processes[call.session as usize].to_string(),
                invoked: call.invoked,
                returned: call.returned,
                text: match self.key(Some(call.object)) {
                    None => text,
                    Some(key) => format!("{key}: {text}"),
                },
            }
        });
        ranked(told.collect())
    }

    /// Tests whether a violation disappears with another initial value, or when events with equal
    /// timestamps count as concurrent. `holds` must return whether such a modified history is
    /// consistent.
    fn hints_by(&self, operations: &[Call<S>], uses_real_time: bool, holds: Check<'_, S>) -> Hints {
        Hints {
            initial: self.satisfying_initial(operations, holds),
            depends_on_ties: uses_real_time
                && !self.paired.order.ties.is_empty()
                && holds(&self.specification, &self.with_overlapping_ties(operations)),
            without_nil_reads: None,
        }
    }

    /// Looks for likely causes of a violation of `consistency`, such as a wrong initial value.
    /// `shown` lists the operations of the reported counterexample, and may be empty.
    fn hints_of(
        &self,
        operations: &[Call<S>],
        shown: &[Call<S>],
        consistency: Consistency,
        budget: Budget,
    ) -> Hints {
        let verdict = |specification: &S, operations: &[Call<S>]| {
            satisfies(consistency, specification, operations, budget).unwrap_or(None)
        };
        let lenient = |operations| {
            Some(verdict(
                &self.specification,
                &self.without_nil_reads(operations)?,
            ))
        };
        let without_nil_reads = lenient(operations).and_then(|holds| match holds {
            Some(true) => Some(WithoutNilReads::Holds),
            _ if lenient(shown) != Some(Some(true)) => None,
            Some(false) => Some(WithoutNilReads::Violated),
            None => Some(WithoutNilReads::Undecided),
        });
        Hints {
            without_nil_reads,
            ..self.hints_by(
                operations,
                uses_real_time(consistency),
                &|specification, operations| verdict(specification, operations) == Some(true),
            )
        }
    }

    /// Applies `--ignore-nil-reads` to the operations. Returns `None` if nothing changes.
    fn without_nil_reads(&self, operations: &[Call<S>]) -> Option<Vec<Call<S>>> {
        if !S::IGNORES_NIL_READS {
            return None;
        }
        let (mut operations, mut is_changed) = (operations.to_vec(), false);
        for call in &mut operations {
            let key = self.keys[call.object as usize];
            self.specification.exchange(call, key, &self.own_values);
            is_changed |= S::ignore_nil_reads(call, self.nil);
            self.specification.exchange(call, key, &self.own_values);
        }
        is_changed.then_some(operations)
    }

    /// Widens the operations' intervals so that events with equal timestamps are concurrent.
    ///
    /// Widening can also make two consecutive operations of one client overlap, which allows orders
    /// that never happened. If the widened history fails a check, the violation is real. If it
    /// passes, the real history may still be inconsistent.
    fn with_overlapping_ties(&self, operations: &[Call<S>]) -> Vec<Call<S>> {
        let span = |moment| self.paired.order.tie(moment).unwrap_or((moment, moment));
        let mut operations = operations.to_vec();
        for call in &mut operations {
            call.invoked = span(call.invoked).0;
            call.returned = call.returned.map(|returned| span(returned).1);
        }
        operations
    }

    fn satisfying_initial(&self, operations: &[Call<S>], holds: Check<'_, S>) -> Option<Datum> {
        self.assumptions.initial.as_ref()?;
        let alternatives = (self.specification).alternatives(operations, &self.keys, &self.data);
        alternatives.into_iter().find_map(|alternative| {
            let (specification, own_values) = (&alternative.specification, &alternative.own_values);
            let mut operations = Cow::from(operations);
            if !own_values.is_empty() {
                for call in operations.to_mut() {
                    specification.exchange(call, self.keys[call.object as usize], own_values);
                }
            }
            holds(specification, &operations).then_some(alternative.value)
        })
    }
}

fn reason(explanation: Explanation, origins: &[Origin]) -> Reason {
    let line = |index: usize| u64::from(origins[index].line);
    let lines = |order: Vec<usize>| order.into_iter().map(line).collect();
    let reads_from = explanation.reads_from.into_iter();
    let reads_from = reads_from.map(|(read, write)| (line(read), write.map(line)));
    Reason {
        implied_by: None,
        orders: explanation.orders.into_iter().map(lines).collect(),
        reads_from: reads_from.collect(),
    }
}

/// Renumbers the invocation and return times as 1, 2, 3, …, preserving their order.
fn ranked(mut operations: Vec<ToldOperation>) -> Vec<ToldOperation> {
    let moments = operations.iter();
    let moments = moments.flat_map(|operation| [Some(operation.invoked), operation.returned]);
    let moments: BTreeSet<u64> = moments.flatten().collect();
    let ranks: BTreeMap<u64, u64> = moments.into_iter().zip(1..).collect();
    for operation in &mut operations {
        operation.invoked = ranks[&operation.invoked];
        operation.returned = operation.returned.map(|returned| ranks[&returned]);
    }
    operations
}

impl<S: Initial + Workloads> FileHistory for Typed<S> {
    fn object_kind(&self) -> &'static str {
        S::NAME
    }

    fn operations(&self) -> usize {
        self.paired.operations.len()
    }

    fn sessions(&self) -> usize {
        self.paired.sessions
    }

    fn judge(
        &self,
        consistency: Consistency,
        budget: Budget,
    ) -> Result<Vec<Judgement>, Inapplicable> {
        let mut judgements = Vec::new();
        for part in self.parts_for(consistency) {
            judgements.push(self.judgement(&part, consistency, budget)?.0);
        }
        Ok(judgements)
    }

    fn satisfies(
        &self,
        consistency: Consistency,
        budget: Budget,
    ) -> Result<Option<bool>, Inapplicable> {
        let operations = self.paired.operations_for(consistency);
        satisfies(consistency, &self.specification, operations, budget)
    }

    fn limit(&self, consistency: Consistency, budget: Budget) -> String {
        let operations = &self.paired.operations;
        let is_causal = matches!(
            consistency,
            Consistency::Causal | Consistency::CausalConvergence | Consistency::CausalMemory
        );
        if is_causal
            && operations.len() > CAUSAL_SEARCH_MAX
            && !self.are_reads_and_writes(operations)
        {
            format!("the search for a causal order is limited to {CAUSAL_SEARCH_MAX} operations")
        } else {
            format!(
                "the search needs more than {} steps (--steps)",
                budget.steps
            )
        }
    }

    fn has_times(&self) -> bool {
        self.paired.order.has_times
    }

    fn least_delta(&self, budget: Budget) -> Result<Least<u64>, Inapplicable> {
        let operations = self.paired.operations_for(Consistency::DeltaAtomic(0));
        least_delta(&self.specification, operations, budget)
    }

    fn least_k(&self, budget: Budget) -> Result<Least<u64>, Inapplicable> {
        least_k(&self.specification, &self.paired.operations, budget)
    }

    fn assumptions(&self) -> &Assumptions {
        &self.assumptions
    }

    fn assumptions_mut(&mut self) -> &mut Assumptions {
        &mut self.assumptions
    }

    fn judge_each(
        &self,
        consistency: Consistency,
        budget: Budget,
        report: &mut dyn FnMut(Judgement, Hints),
    ) -> Result<(), Inapplicable> {
        for part in self.parts_for(consistency) {
            let (mut judgement, shown) = self.judgement(&part, consistency, budget)?;
            let hints = match judgement.finding {
                Finding::Violated(_) => {
                    self.hints_of(&part.operations, &shown, consistency, budget)
                }
                Finding::Holds(_) | Finding::Undecided => Hints::default(),
            };
            if hints.depends_on_ties && self.paired.order.is_sorted {
                judgement.finding = Finding::Undecided;
            }
            report(judgement, hints);
        }
        Ok(())
    }

    fn hints(&self, consistency: Consistency, budget: Budget) -> Hints {
        self.hints_of(
            self.paired.operations_for(consistency),
            &[],
            consistency,
            budget,
        )
    }

    fn has_results(&self) -> bool {
        (self.paired.operations.iter()).any(|call| call.returned.is_some())
    }

    fn check_workload(&self, workload: Workload) -> Result<Vec<Summary>, String> {
        if self.paired.operations.is_empty() {
            return Ok(vec![self.specification.check(
                workload,
                &[],
                &[],
                &self.data,
            )?]);
        }
        let mut summaries = Vec::new();
        for part in self.parts(&self.paired.operations, true) {
            let check = |specification: &S, operations: &[Call<S>]| {
                specification.check(workload, operations, &part.origins, &self.data)
            };
            let mut summary = check(&self.specification, &part.operations)?;
            if summary.is_violated() {
                summary.hints = self.hints_by(&part.operations, true, &|specification, calls| {
                    check(specification, calls).is_ok_and(|summary| !summary.is_violated())
                });
            }
            if summary.hints.depends_on_ties && self.paired.order.is_sorted {
                summary.anomalies.clear();
                summary.undecided = Some(DEPENDS_ON_TIES);
            }
            summaries.push(Summary {
                object: self.key(part.object),
                operations: part.operations.len(),
                ..summary
            });
        }
        Ok(summaries)
    }
}
