//! The results: the median rounds, and Quorate's ratios to the other systems within each round.

use quorate_command::load::Measured;

use crate::quorate;
use crate::statistics::{Spread, median_by};

/// The results of all systems under one workload.
#[derive(Default)]
pub struct Case(Vec<Series>);

/// All rounds of one operation on one system.
struct Series(Vec<Measured>);

/// The same rounds of one operation, on the Quorate under test and on another system.
struct Pair<'a> {
    ours: &'a Series,
    theirs: &'a Series,
}

impl Case {
    /// Adds one round of one system.
    pub fn add(&mut self, rows: Vec<Measured>) {
        for row in rows {
            match self.0.iter_mut().find(|it| it.is(&row.system, &row.work)) {
                Some(series) => series.0.push(row),
                None => self.0.push(Series(vec![row])),
            }
        }
    }

    /// Empty if Quorate was not measured.
    fn pairs(&self, has_tls: bool) -> impl Iterator<Item = Pair<'_>> {
        let name = quorate::name(quorate::UNDER_TEST, has_tls);
        self.0.iter().filter_map(move |theirs| {
            let Measured { system, work, .. } = theirs.median();
            let ours = self.0.iter().find(|series| series.is(&name, work))?;
            (*system != name).then_some(Pair { ours, theirs })
        })
    }
}

impl Series {
    fn is(&self, system: &str, work: &str) -> bool {
        self.0[0].system == system && self.0[0].work == work
    }

    /// The round with the median throughput.
    fn median(&self) -> &Measured {
        median_by(&self.0, |row| row.operations_per_second)
    }
}

impl Pair<'_> {
    fn ratio(&self, figure: fn(&Measured) -> f64) -> Spread {
        let rounds = self.ours.0.iter().zip(&self.theirs.0);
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
        let figures = |row: &Measured| {
            let throughput = with_commas(row.operations_per_second);
            let (p50, p99) = (row.p50_milliseconds, row.p99_milliseconds);
            format!("{throughput} | {}, {}", rounded(p50), rounded(p99))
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
            figures(ours),
            figures(self.theirs.median()),
            cell(self.ratio(|row| row.operations_per_second)),
            cell(self.ratio(|row| row.p50_milliseconds)),
        )
    }
}

/// The median round of each operation on each system.
pub fn medians(cases: &[Case]) -> Vec<Measured> {
    let series = cases.iter().flat_map(|case| &case.0);
    series.map(|series| series.median().clone()).collect()
}

pub fn print_ratios(cases: &[Case], has_tls: bool) {
    for pair in cases.iter().flat_map(|case| case.pairs(has_tls)) {
        println!("{}", pair.text());
    }
}

/// Prints one table for each other system, in the form of docs/benchmarks.md.
pub fn print_markdown(cases: &[Case], has_tls: bool) {
    let pairs = cases.iter().flat_map(|case| case.pairs(has_tls)).collect();
    for table in grouped(pairs, |row| &row.system) {
        let [ours, theirs] = [table[0].ours, table[0].theirs].map(|it| &it.median().system);
        println!(
            "\n| operation | clients | {ours}, ops/s | p50, p99 (ms) | {theirs}, ops/s \
             | p50, p99 (ms) | throughput ratio | p50 ratio |\n| --- |{}",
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
