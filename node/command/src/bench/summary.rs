//! The tables and explanations that the terminal and the report both show.

use std::collections::BTreeSet;

use quorate_command::load::{Disk, count_cell};

use super::Arguments;
use super::comparison::{Comparison, CountChange, NOT_IN_BASELINE};
use super::results::Results;
use super::rows::Row;
use crate::config::Protocol;

/// The headings of the columns that identify a row.
pub(super) const KEYS: [&str; 3] = ["protocol", "operation", "clients"];

/// A table, and the paragraphs that explain it.
pub(super) struct Section {
    pub(super) title: &'static str,
    pub(super) headings: Vec<&'static str>,
    pub(super) rows: Vec<Vec<String>>,
    pub(super) notes: Vec<String>,
}

impl Section {
    fn new(
        title: &'static str,
        headings: &[&'static str],
        results: &Results,
        cells: impl Fn(&Row) -> Vec<String>,
    ) -> Self {
        let row = |row: &Row| row.key().into_iter().chain(cells(row)).collect();
        Self {
            title,
            headings: [&KEYS, headings].concat(),
            rows: results.rows.iter().map(row).collect(),
            notes: Vec::new(),
        }
    }

    /// Removes the columns in which no row has a value.
    fn without_empty_columns(mut self) -> Self {
        for column in (0..self.headings.len()).rev() {
            if self.rows.iter().all(|row| row[column] == MISSING) {
                self.headings.remove(column);
                self.rows
                    .iter_mut()
                    .for_each(|row| drop(row.remove(column)));
            }
        }
        self
    }
}

const MISSING: &str = "-";

fn cell<T>(value: Option<T>, text: impl Fn(T) -> String) -> String {
    value.map_or(MISSING.to_owned(), text)
}

/// A number with about three digits.
pub(super) fn short(number: f64) -> String {
    match number.abs() {
        100.0.. => format!("{number:.0}"),
        10.0.. => format!("{number:.1}"),
        _ => format!("{number:.2}"),
    }
}

/// The results, followed by the comparisons that the flags request.
pub(super) fn sections(arguments: &Arguments, results: &Results) -> Vec<Section> {
    let mut all = vec![figures(arguments, results), costs(results)];
    if !arguments.delay_ms.is_empty() {
        all.push(delays(arguments, results));
    }
    if let Some(comparison) = &results.comparison {
        all.push(changes(arguments, results, comparison));
        all.extend(count_changes(results, comparison));
    }
    all
}

fn figures(arguments: &Arguments, results: &Results) -> Section {
    let headings = ["ops/s", "spread", "p50", "p99", "p99.9", "max"];
    let cells = |row: &Row| {
        let (median, range) = (
            &row.summary.median,
            row.summary.ranges.operations_per_second_range,
        );
        let range = (row.summary.ranges.rounds > 1).then_some(range);
        vec![
            format!("{:.0}", median.operations_per_second),
            cell(range, |it| {
                format!("{:.0} %", 100.0 * (it.max - it.min) / it.median)
            }),
            short(median.p50_milliseconds),
            short(median.p99_milliseconds),
            cell(range.is_none().then_some(median.p999_milliseconds), short),
            short(row.summary.longest_milliseconds),
        ]
    };
    let mut section = Section::new("Results", &headings, results, cells).without_empty_columns();
    section.notes.push(method(arguments, &results.rows));
    section
        .notes
        .extend(results.setup.disk.as_ref().map(disk_limit));
    section.notes.extend(operations(arguments, &results.rows));
    section
}

fn costs(results: &Results) -> Section {
    let headings = ["node CPU", "client CPU", "messages", "syncs"];
    let time = |it: f64| cell(it.is_finite().then_some(it), |it| short(it) + " µs");
    let cells = |row: &Row| {
        let median = &row.summary.median;
        vec![
            time(median.cpu_microseconds_per_operation),
            time(median.client_cpu_microseconds_per_operation),
            cell(median.messages_per_operation, count_cell),
            cell(median.syncs_per_operation, count_cell),
        ]
    };
    let section = Section::new("Cost of one operation", &headings, results, cells);
    let mut section = section.without_empty_columns();
    let note = "The figures of the nodes are summed over all nodes. On a shared machine, CPU time \
                varies less than throughput.";
    section.notes.push(note.to_owned());
    section
}

fn method(arguments: &Arguments, rows: &[Row]) -> String {
    let time = arguments.seconds();
    let values = values(arguments, rows);
    // A run that has ended early has measured its first row most often, and its last least often.
    let [most, fewest] = [0, rows.len() - 1].map(|index| rows[index].summary.ranges.rounds);
    let rounds = if most == fewest {
        most.to_string()
    } else {
        format!("{fewest} or {most}")
    };
    let mut sentences = vec![match most {
        1 => format!("One round of {time:?}, with {values}."),
        _ => format!(
            "Medians of {rounds} rounds of {time:?}, with {values}. The spread is the \
             range of the rounds' throughput, relative to the median."
        ),
    }];
    sentences.extend(
        arguments.rate.map(|rate| {
            format!("Open loop at {rate} ops/s: latency counts from the intended start.")
        }),
    );
    sentences.extend(
        arguments
            .read_percent
            .map(|it| format!("{it}% of the operations are reads.")),
    );
    sentences.extend(
        arguments
            .skew
            .map(|it| format!("Keys follow Zipf's distribution ({it}).")),
    );
    sentences.push("Latencies are in milliseconds, and max is the longest in any round.".into());
    sentences.join(" ")
}

/// Such as "256-byte values (none in 2PC)".
pub(super) fn values(arguments: &Arguments, rows: &[Row]) -> String {
    let lacks_values = |row: &&Row| row.workload.value_bytes.is_none();
    let without = BTreeSet::from_iter(rows.iter().filter(lacks_values).map(|row| row.title));
    let values = match arguments.value_bytes[..] {
        [size] => format!("{size}-byte values"),
        _ => "values of several sizes".to_owned(),
    };
    if without.is_empty() {
        values
    } else if rows.iter().all(|row| lacks_values(&row)) {
        "operations that have no values".to_owned()
    } else {
        format!("{values} (none in {})", Vec::from_iter(without).join(", "))
    }
}

fn disk_limit(disk: &Disk) -> String {
    format!(
        "Disk limit: a sync takes {} ms on {}, so one client gets at most about {:.0} durable \
         writes per second. Concurrent clients share syncs.",
        short(1e3 / disk.syncs_per_second),
        disk.file_system,
        disk.syncs_per_second
    )
}

/// A sentence for each operation in the rows, without repetitions.
fn operations(arguments: &Arguments, rows: &[Row]) -> Vec<String> {
    let mut sentences = Vec::new();
    for row in rows {
        for work in row.summary.median.work.split('+') {
            let meaning = meaning(row, work, arguments.skew.is_some());
            let mut sentence = format!("{} {work}: {meaning}.", row.title);
            if !row.ignores.is_empty() {
                sentence += &format!(" It ignores {}.", row.ignores.join(" and "));
            }
            if !sentences.contains(&sentence) {
                sentences.push(sentence);
            }
        }
    }
    sentences
}

fn meaning(row: &Row, work: &str, is_skewed: bool) -> &'static str {
    match (row.protocol, work) {
        (_, "put") => "one log entry that overwrites a key, synced by a majority",
        (_, "get") if row.has_leases => {
            "a read from the leader's lease, which is linearizable if clocks are accurate"
        }
        (_, "get") => "a linearizable read, for which a majority confirms the leader",
        (Protocol::Paxos, "write") => "one decree that chooses the value of a new register",
        (Protocol::Paxos, _) => "a read of a chosen value, from one node's memory",
        (_, "transfer") if is_skewed => {
            "one transaction on every shard, with retries after lock conflicts"
        }
        (_, "transfer") => "one transaction that changes an account on every shard",
        (_, "overdraw") => "a transfer that a shard declines before any vote",
        (_, "balance") => "a read of one account, from one shard's memory",
        (_, "add") => "an element is added to one set",
        (_, "count") => "an increment of one counter",
        (_, "write") => "an overwrite of one register",
        _ => "a read of one object",
    }
}

/// The latency below which an operation cannot have waited for all its messages.
pub(super) fn minimum_milliseconds(row: &Row) -> Option<f64> {
    Some(row.message_delays? as f64 * row.delay?.as_secs_f64() * 1e3)
}

fn delays(arguments: &Arguments, results: &Results) -> Section {
    let headings = ["message delays", "minimum ms", "p50 ms", "excess ms"];
    let cells = |row: &Row| {
        let (minimum, p50) = (
            minimum_milliseconds(row),
            row.summary.median.p50_milliseconds,
        );
        vec![
            cell(row.message_delays, |delays| delays.to_string()),
            cell(minimum, short),
            short(p50),
            cell(minimum, |minimum| short(p50 - minimum)),
        ]
    };
    let mut section = Section::new("Latency and message delays", &headings, results, cells);
    let delay = match arguments.delay_ms[..] {
        [only] => format!("{only:?}"),
        _ => "the time that follows the protocol's name".to_owned(),
    };
    section.notes.push(format!(
        "Each message between nodes is delayed by {delay}. Message delays are counted on a run of \
         the protocol without failures, except for mixes and replicated objects. The excess is time \
         spent on syncs, in queues, in the proxies that add the delay, and at the client."
    ));
    section
}

fn changes(arguments: &Arguments, results: &Results, comparison: &Comparison) -> Section {
    let percent = |ratio: f64| format!("{:+.1} %", (ratio - 1.0) * 100.0);
    let cells = |row: &Row| match comparison.change(row) {
        Some(change) => vec![
            change.verdict.to_owned(),
            cell(change.tolerance, short),
            percent(change.operations_per_second_ratio),
            percent(change.p50_ratio),
            percent(change.p99_ratio),
        ],
        None => [NOT_IN_BASELINE, MISSING, MISSING, MISSING, MISSING]
            .map(String::from)
            .into(),
    };
    let headings = ["verdict", "tolerance", "ops/s", "p50", "p99"];
    let section = Section::new("Change from the baseline", &headings, results, cells);
    let mut section = section.without_empty_columns();
    let figure = if arguments.rate.is_some() {
        "p50"
    } else {
        "ops/s"
    };
    section.notes.push(if comparison.differences.is_empty() {
        format!(
            "A row is faster or slower if its {figure} has changed by a larger factor than the \
             tolerance, which is what noise and drift can explain. More --rounds in both runs \
             lower the tolerance. A verdict needs at least three."
        )
    } else {
        "The runs are not comparable, for the reasons in the warnings. Repeat the baseline's \
         command, or measure a new baseline with --save-baseline."
            .to_owned()
    });
    let command = &comparison.baseline.setup.command;
    section.notes.push(format!("Baseline: {command}"));
    section
}

/// Returns `None` unless both runs have counted messages and syncs.
fn count_changes(results: &Results, comparison: &Comparison) -> Option<Section> {
    let in_words = |count: CountChange| {
        let [before, now] = [count.before, count.now].map(count_cell);
        format!("{before} to {now}: {}", count.verdict)
    };
    let cells = |row: &Row| {
        let change = comparison.change(row);
        let counts = change.map_or([None, None], |it| [it.messages, it.syncs]);
        counts.map(|count| cell(count, in_words)).into()
    };
    let title = "Change in messages and syncs per operation";
    let headings = ["messages", "syncs"];
    let section = Section::new(title, &headings, results, cells).without_empty_columns();
    (section.headings.len() > KEYS.len()).then_some(section)
}
