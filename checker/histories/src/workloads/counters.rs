//! Checks the workloads `counter`, `g-counter` and `pn-counter`.

use itertools::Itertools;
use quorate::consistency::{Call, Counter, CounterRequest, CounterResponse, Moment};

use super::{NO_FINAL_READ, Summary, Workload, Workloads, final_reads};
use crate::context::Origin;
use crate::datum::Data;

/// An inclusive range of counter values. `i128` keeps sums of 64-bit amounts from overflowing.
type Range = (i128, i128);

/// The most ranges that `possible_sums` keeps. If there are more, it merges them all into one. The
/// merged range includes impossible sums, so the check can then refute a read, but not confirm it.
const RANGES_MAX: usize = 256;
const TOO_MANY_SUMS: &str = "the adds with unknown outcomes have too many possible sums";

/// Running totals of a counter's `add` operations, in time order. Each `Range` is
/// `(sum of the negative amounts so far, sum of the positive amounts so far)`.
struct Totals(Vec<(Moment, Range)>);

impl Totals {
    fn new(mut adds: Vec<(Moment, i64)>) -> Self {
        adds.sort_unstable();
        let mut total = (0, 0);
        let totals = adds.into_iter().map(|(moment, amount)| {
            total.0 += i128::from(amount.min(0));
            total.1 += i128::from(amount.max(0));
            (moment, total)
        });
        Self(totals.collect())
    }

    fn before(&self, moment: Moment) -> Range {
        let count = self.0.partition_point(|(other, _)| *other < moment);
        self.0[..count].last().map_or((0, 0), |(_, total)| *total)
    }
}

fn amount(call: &Call<Counter>) -> Option<i64> {
    match call.request {
        CounterRequest::Add(amount) => Some(amount),
        CounterRequest::Read => None,
    }
}

fn result(call: &Call<Counter>) -> Option<i128> {
    match call.response {
        Some(CounterResponse::Value(value)) => Some(value.into()),
        _ => None,
    }
}

/// The counter's possible values. Each value includes every `add` acknowledged before `moment`,
/// plus some subset of the other `add` operations. Also returns whether the ranges are exact.
fn possible_sums(
    initial: i128,
    operations: &[Call<Counter>],
    moment: Moment,
) -> (Vec<Range>, bool) {
    let mut is_exact = true;
    let mut certain = initial;
    let mut ranges = vec![(0, 0)];
    for call in operations {
        let Some(amount) = amount(call).map(i128::from) else {
            continue;
        };
        if call.returned.is_some_and(|returned| returned < moment) {
            certain += amount;
            continue;
        }
        let shifted = ranges
            .iter()
            .map(|(low, high)| (low + amount, high + amount));
        let all = ranges.iter().copied().merge(shifted);
        let joined = all.coalesce(|one, next| match next.0 <= one.1 + 1 {
            true => Ok((one.0, one.1.max(next.1))),
            false => Err((one, next)),
        });
        ranges = joined.collect();
        if ranges.len() > RANGES_MAX {
            ranges = vec![(ranges[0].0, ranges[ranges.len() - 1].1)];
            is_exact = false;
        }
    }
    let ranges = ranges.into_iter();
    let sums = ranges.map(|(low, high)| (low + certain, high + certain));
    (sums.collect(), is_exact)
}

impl Workloads for Counter {
    fn check(
        &self,
        workload: Workload,
        operations: &[Call<Self>],
        origins: &[Origin],
        _: &Data,
    ) -> Result<Summary, String> {
        let initial = i128::from(self.initial);
        let totals = |moment: fn(&Call<Self>) -> Option<Moment>| {
            let adds = operations.iter();
            let adds = adds.filter_map(|call| Some((moment(call)?, amount(call)?)));
            Totals::new(adds.collect())
        };
        let attempted = totals(|call| Some(call.invoked));
        let acknowledged = totals(|call| call.returned);
        let is_eventual = workload != Workload::Counter;

        let (mut reads, mut outside) = (0, Vec::new());
        for (call, origin) in operations.iter().zip(origins) {
            let (Some(value), Some(returned)) = (result(call), call.returned) else {
                continue;
            };
            reads += 1;
            let may_see = attempted.before(returned);
            let must_see = match is_eventual {
                true => (0, 0),
                false => acknowledged.before(call.invoked),
            };
            let low = initial + must_see.1 + may_see.0;
            let high = initial + must_see.0 + may_see.1;
            if !(low..=high).contains(&value) {
                let line = origin.line;
                outside.push(format!("{value} on line {line} (expected {low} to {high})"));
            }
        }
        let mut summary = Summary {
            counts: vec![("add", attempted.0.len()), ("read", reads)],
            undecided: (reads == 0 && !is_eventual).then_some("no read succeeded"),
            ..Summary::default()
        };
        let meaning = "reads that the adds cannot explain";
        summary.violation("out-of-bounds", meaning, outside);
        if is_eventual {
            check_final_reads(initial, operations, origins, &mut summary);
        }
        Ok(summary)
    }
}

fn check_final_reads(
    initial: i128,
    operations: &[Call<Counter>],
    origins: &[Origin],
    summary: &mut Summary,
) {
    let finals = final_reads(operations, origins, &CounterRequest::Read);
    summary.counts.push(("final read", finals.len()));
    summary.has_guessed_final_reads = finals.iter().any(|at| !origins[*at].is_final);
    let first = finals.iter().map(|at| operations[*at].invoked).min();
    let (sums, is_exact) = possible_sums(initial, operations, first.unwrap_or(0));
    if finals.is_empty() {
        summary.undecided = Some(NO_FINAL_READ);
    } else if !is_exact {
        summary.undecided = Some(TOO_MANY_SUMS);
    }
    let expected = sums.iter().map(|(low, high)| match low == high {
        true => low.to_string(),
        false => format!("{low} to {high}"),
    });
    let more = if sums.len() > 4 { " or …" } else { "" };
    let expected = expected.take(4).join(" or ") + more;

    let reads = finals.iter();
    let reads = reads.filter_map(|at| Some((result(&operations[*at])?, origins[*at].line)));
    let is_possible = |value| {
        sums.iter()
            .any(|(low, high)| (*low..=*high).contains(&value))
    };
    let wrong = reads.clone().filter(|(value, _)| !is_possible(*value));
    let wrong = wrong.map(|(value, line)| format!("{value} on line {line} (expected {expected})"));
    let meaning = "final reads that are not a sum of the adds";
    summary.violation("wrong-sum", meaning, wrong.collect());
    let divergent = match reads.clone().map(|(value, _)| value).all_equal() {
        true => Vec::new(),
        false => (reads.map(|(value, line)| format!("{value} on line {line}"))).collect(),
    };
    summary.violation("divergent", "final reads that disagree", divergent);
}
