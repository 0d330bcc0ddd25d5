//! Sentences about results that could mislead.

use quorate_command::load::{disagree, is_stall};

use super::Arguments;
use super::results::Results;
use super::rows::Row;
use super::summary::{minimum_milliseconds, short};

/// An open loop has kept up if it reaches this share of its rate.
const KEPT_UP: f64 = 0.95;

/// The warnings about the baseline, and about each row.
pub(super) fn all(arguments: &Arguments, results: &Results) -> Vec<String> {
    let comparison = results.comparison.iter();
    let differences = comparison.flat_map(|comparison| comparison.differences.clone());
    let rows = results.rows.iter().flat_map(|row| of_row(arguments, row));
    differences.chain(rows).collect()
}

pub(super) fn of_row(arguments: &Arguments, row: &Row) -> Vec<String> {
    let [title, work, clients] = row.key();
    let uncounted = (row.uncounted.as_ref())
        .map(|reason| format!("has no counts of syncs and messages, because {reason}."));
    let refusals = (row.refusals > 0.0).then(|| {
        let count = row.refusals;
        format!("overloaded the nodes: they refused {count} attempts, which the clients repeated.")
    });
    let predicates = [
        missed_rate(arguments, row),
        too_fast(row),
        stall(row),
        disagreement(arguments, row),
        uncounted,
        refusals,
    ];
    let sentence = |predicate| format!("{title} {work} with --clients {clients} {predicate}");
    predicates.into_iter().flatten().map(sentence).collect()
}

fn missed_rate(arguments: &Arguments, row: &Row) -> Option<String> {
    let (rate, reached) = (arguments.rate?, row.summary.median.operations_per_second);
    (reached < KEPT_UP * f64::from(rate.get())).then(|| {
        format!(
            "reached only {reached:.0} of {rate} ops/s, so its latency may grow with --seconds. \
             Lower --rate, or raise --clients."
        )
    })
}

fn too_fast(row: &Row) -> Option<String> {
    let minimum = minimum_milliseconds(row)?;
    (row.summary.median.p50_milliseconds < minimum)
        .then(|| "was faster than its message delays allow.".to_owned())
}

fn stall(row: &Row) -> Option<String> {
    let (longest, p50) = (
        row.summary.longest_milliseconds,
        row.summary.median.p50_milliseconds,
    );
    is_stall(longest, p50).then(|| {
        format!(
            "stalled: an operation waited {longest:.0} ms, and the median is {} ms. Percentiles \
             can hide a stall.",
            short(p50)
        )
    })
}

/// An open loop fixes the throughput, so its rounds are compared by their median latency.
fn disagreement(arguments: &Arguments, row: &Row) -> Option<String> {
    let (range, unit) = match arguments.rate {
        Some(_) => (
            row.summary.ranges.p50_milliseconds_range,
            "ms at the median",
        ),
        None => (row.summary.ranges.operations_per_second_range, "ops/s"),
    };
    disagree(range.min, range.max).then(|| {
        format!(
            "has rounds that disagree: {} to {} {unit}. Raise --seconds or --rounds, or use a \
             quieter machine.",
            short(range.min),
            short(range.max)
        )
    })
}
