//! The tables that a model adds to its reports.

use itertools::Itertools;

use super::layout::{Table, count, paragraph, print};
use super::options::Options;
use super::program::Format;
use super::progress::Watch;
use crate::families::entry::Entry;
use crate::reports::report::{AddedTable, Cell, Outcome, Report};
use crate::search::Settings;

/// Prints tables as text. Tables with the same heading are printed as one.
pub fn print_tables(added: &[AddedTable]) {
    for first in added.iter().unique_by(|added| &added.heading) {
        let mut table = Table::new(first.columns.iter().copied());
        let alike = added.iter().filter(|added| added.heading == first.heading);
        for row in alike.flat_map(|added| &added.rows) {
            table.row(row.iter().map(|cell| match cell {
                Cell::Number(number) => count(*number),
                Cell::Words(words) => words.clone(),
            }));
        }
        paragraph(&first.heading);
        print(&table.to_string());
        first.footing.into_iter().for_each(paragraph);
        print("");
    }
}

/// Computes and prints the tables of `models`. `reports` are those of all their default checks. The
/// outcome is undecided if a search behind a table did not finish.
pub fn run(models: &[&'static dyn Entry], reports: &[&Report], options: &Options) -> Outcome {
    let mut tables = Vec::new();
    for entry in models {
        let own = reports.iter().filter(|it| it.model == entry.name());
        let own = own.map(|it| (*it).clone()).collect_vec();
        let watch = Watch::start(format!("tables of {}", entry.name()));
        let settings = Settings {
            progress: Some(&|progress| watch.report(progress)),
            ..options.limits.settings().auxiliary()
        };
        tables.extend(entry.tables(&own, &settings));
        watch.finish();
    }
    match options.format {
        Format::Table => print_tables(&tables),
        Format::Json => (tables.iter().flat_map(|it| &it.objects)).for_each(|it| print(it)),
    }
    if tables.iter().all(|table| table.is_complete) {
        Outcome::AsExpected
    } else {
        Outcome::NotExhausted
    }
}
