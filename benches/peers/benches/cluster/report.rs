//! The results: the median rounds, and Quorate's ratios to the other systems within each round.

use std::collections::BTreeSet;

use quorate_command::load::{Measured, Sample, Summary, disagree, is_stall};

use crate::quorate;
use crate::statistics::{Spread, median_by};

/// The results of all systems under one workload.
#[derive(Default)]
pub struct Case {
    series: Vec<Series>,
    warnings: BTreeSet<String>,
}

/// All rounds of one operation on one system.
struct Series {
    rounds: Vec<Measured>,
    /// NaN if the system does not report it.
    longest_milliseconds: f64,
}

/// The same rounds of one operation, on the Quorate under test and on another system.
struct Pair<'a> {
    ours: &'a Series,
    theirs: &'a Series,
}

impl Case {
    /// Adds one round of one system.
    pub fn add(&mut self, rows: Vec<Sample>) {
        for row in rows {
            let (longest, row) = (row.longest_milliseconds, row.measured);
            match self
                .series
                .iter_mut()
                .find(|it| it.is(&row.system, &row.work))
            {
                Some(series) => {
                    series.rounds.push(row);
                    series.longest_milliseconds = series.longest_milliseconds.max(longest);
                }
                None => self.series.push(Series {
                    rounds: vec![row],
                    longest_milliseconds: longest,
                }),
            }
        }
    }

    pub fn warn(&mut self, warning: Option<String>) {
        self.warnings.extend(warning);
    }

    /// Empty if Quorate was not measured.
    fn pairs(&self, has_tls: bool) -> impl Iterator<Item = Pair<'_>> {
        let name = quorate::name(quorate::UNDER_TEST, has_tls);
        self.series.iter().filter_map(move |theirs| {
            let Measured { system, work, .. } = theirs.median();
            let ours = self.series.iter().find(|series| series.is(&name, work))?;
            (*system != name).then_some(Pair { ours, theirs })
        })
    }
}

impl Series {
    fn is(&self, system: &str, work: &str) -> bool {
        self.rounds[0].system == system && self.rounds[0].work == work
    }

    /// The round with the median throughput.
    fn median(&self) -> &Measured {
        median_by(&self.rounds, |row| row.operations_per_second)
    }

    fn warnings(&self) -> impl Iterator<Item = String> {
        let (row, longest) = (self.median(), self.longest_milliseconds);
        let rates = Spread::of(
            self.rounds
                .iter()
                .map(|it| it.operations_per_second)
                .collect(),
        );
        let stall = is_stall(longest, row.p50_milliseconds)
            .then(|| format!("it stalled, and an operation waited {longest:.0} ms"));
        let spread = disagree(rates.minimum, rates.maximum).then(|| {
            format!(
                "its rounds disagree, with {:.0} to {:.0} ops/s",
                rates.minimum, rates.maximum
            )
        });
        let sentence = |it| format!("{} {}, {} clients: {it}", row.system, row.work, row.clients);
        stall.into_iter().chain(spread).map(sentence)
    }
}

impl Pair<'_> {
    fn ratio(&self, figure: fn(&Measured) -> f64) -> Spread {
        let rounds = self.ours.rounds.iter().zip(&self.theirs.rounds);
        let ratios = rounds.map(|(ours, theirs)| figure(ours) / figure(theirs));
        Spread::of(ratios.collect())
    }

    fn text(&self) -> String {
        let theirs = self.theirs.median();
        let (work, clients, system) = (&theirs.work, theirs.clients, &theirs.system);
        let throughput = self.ratio(|row| row.operations_per_second);
        if system == quorate::UNDER_TEST {
            return format!(
                "{work}, {clients} clients, with TLS:\n  \
                 throughput {:.0} % of plain text ({:.0} to {:.0})",
                100.0 * throughput.median,
                100.0 * throughput.minimum,
                100.0 * throughput.maximum,
            );
        }
        let text =
            |it: Spread| format!("{:.2}x ({:.2} to {:.2})", it.median, it.minimum, it.maximum);
        format!(
            "{work}, {clients} clients, relative to {system}:\n  \
             throughput {}, p99 latency {}, p50 latency {}",
            text(throughput),
            text(self.ratio(|row| row.p99_milliseconds)),
            text(self.ratio(|row| row.p50_milliseconds)),
        )
    }

    fn markdown(&self) -> String {
        let figures = |series: &Series| {
            let (row, longest) = (series.median(), series.longest_milliseconds);
            let longest = if longest.is_nan() {
                "-".to_owned()
            } else {
                rounded(longest)
            };
            let throughput = with_commas(row.operations_per_second);
            let (p50, p99) = (row.p50_milliseconds, row.p99_milliseconds);
            format!(
                "{throughput} | {}, {}, {longest}",
                rounded(p50),
                rounded(p99)
            )
        };
        let cell = |it: Spread| {
            let [median, minimum, maximum] = [it.median, it.minimum, it.maximum].map(rounded);
            format!("{median} ({minimum}–{maximum})")
        };
        let ours = self.ours.median();
        format!(
            "| {} | {} | {} | {} | {} | {} |",
            ours.work,
            with_commas(ours.clients as f64),
            figures(self.ours),
            figures(self.theirs),
            cell(self.ratio(|row| row.operations_per_second)),
            cell(self.ratio(|row| row.p50_milliseconds)),
        )
    }
}

/// The median round of each operation on each system.
pub fn medians(cases: &[Case]) -> Vec<Measured> {
    let series = cases.iter().flat_map(|case| &case.series);
    series.map(|series| series.median().clone()).collect()
}

/// The medians and ranges of each operation on each system.
pub fn summaries(cases: &[Case]) -> Vec<Summary> {
    let summary = |series: &Series| {
        let sample = |row: &Measured| Sample::new(row.clone(), series.longest_milliseconds);
        Summary::of(&Vec::from_iter(series.rounds.iter().map(sample)))
    };
    let series = cases.iter().flat_map(|case| &case.series);
    series.map(summary).collect()
}

pub fn print_ratios(cases: &[Case], has_tls: bool) {
    for pair in cases.iter().flat_map(|case| case.pairs(has_tls)) {
        println!("{}", pair.text());
    }
}

pub fn print_warnings(cases: &[Case]) {
    for case in cases {
        let of_series = case.series.iter().flat_map(Series::warnings);
        for warning in of_series.chain(case.warnings.iter().cloned()) {
            eprintln!("warning: {warning}");
        }
    }
}

/// Prints one table for each other system.
pub fn print_markdown(cases: &[Case], has_tls: bool) {
    let pairs = cases.iter().flat_map(|case| case.pairs(has_tls)).collect();
    for table in grouped(pairs, |row| &row.system) {
        let [ours, theirs] = [table[0].ours, table[0].theirs].map(|it| &it.median().system);
        println!(
            "\n| operation | clients | {ours}, ops/s | p50, p99, max (ms) | {theirs}, ops/s \
             | p50, p99, max (ms) | throughput ratio | p50 ratio |\n| --- |{}",
            " ---: |".repeat(7)
        );
        for pair in grouped(table, |row| &row.work).iter().flatten() {
            println!("{}", pair.markdown());
        }
    }
}

/// Groups pairs by a field of the other system's rows, in the order of first appearance.
fn grouped(pairs: Vec<Pair<'_>>, field: fn(&Measured) -> &String) -> Vec<Vec<Pair<'_>>> {
    let mut groups: Vec<Vec<Pair>> = Vec::new();
    for pair in pairs {
        let key = field(pair.theirs.median());
        let mut candidates = groups.iter_mut();
        match candidates.find(|group| field(group[0].theirs.median()) == key) {
            Some(group) => group.push(pair),
            None => groups.push(vec![pair]),
        }
    }
    groups
}

/// Two decimals below 10, one below 100, and otherwise none.
fn rounded(value: f64) -> String {
    let decimals = usize::from(value < 10.0) + usize::from(value < 100.0);
    format!("{value:.decimals$}")
}

/// A whole number with thousands separators.
fn with_commas(value: f64) -> String {
    let mut digits = format!("{value:.0}");
    for position in (1..=digits.len()).rev().step_by(3).skip(1) {
        digits.insert(position, ',');
    }
    digits
}
