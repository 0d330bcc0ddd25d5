//! Prints the results, and writes the files that the flags request.

use std::io;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use comfy_table::Table;
use quorate_command::user_file;
use quorate_node::small_file::PUBLIC;
use serde::Serialize;

use super::baseline::Baseline;
use super::comparison::{Change, NOT_IN_BASELINE};
use super::results::Results;
use super::rows::Row;
use super::runner::Runner;
use super::summary::{self, KEYS, Section};
use super::{Arguments, WrongFlags, report, warnings};
use crate::atomic_file::{self, replaceable, writable};
use crate::output::table::{WIDTH, wrap};
use crate::output::{Format, note, print_json, print_line, print_table};

/// Fails if a result could not be kept, or would overwrite another file of the run. Changes no file.
pub(super) fn check_files(arguments: &Arguments) -> Result<()> {
    let inputs = [
        ("--baseline", &arguments.baseline),
        ("--config", &arguments.config),
    ];
    let existing =
        |(flag, file): (_, &Option<PathBuf>)| Some((flag, file.as_ref()?.canonicalize().ok()?));
    let mut used: Vec<_> = inputs.into_iter().filter_map(existing).collect();
    let scratch = arguments
        .directory
        .canonicalize()
        .ok()
        .filter(|_| arguments.config.is_none());
    for (flag, file) in [
        ("--save-baseline", &arguments.save_baseline),
        ("--report", &arguments.report),
        ("--plot", &arguments.plot),
        ("--history", &arguments.history),
    ] {
        let Some(file) = file else { continue };
        let path = match flag {
            "--report" | "--plot" => writable(file),
            _ => replaceable(file),
        };
        let path = path.with_context(|| format!("cannot write {}", file.display()))?;
        if scratch
            .as_ref()
            .is_some_and(|scratch| path.starts_with(scratch))
        {
            let why = format!("{flag} names a file in --directory, which is removed afterwards");
            bail!(WrongFlags(why));
        }
        let is_update = |other| (other, flag) == ("--baseline", "--save-baseline");
        if let Some((other, _)) = used
            .iter()
            .find(|(other, its)| *its == path && !is_update(*other))
        {
            bail!(WrongFlags(format!("{other} and {flag} name the same file")));
        }
        used.push((flag, path));
    }
    Ok(())
}

/// Prints the results and their warnings.
pub(super) fn print(arguments: &Arguments, results: &Results) -> Result<()> {
    let printed = match arguments.format {
        Format::Text => print_text(arguments, results),
        Format::Json => print_rows(arguments, results),
    };
    for warning in warnings::all(arguments, results) {
        note(format_args!("quorate: warning: {warning}"));
    }
    printed
}

/// Attempts every output even if an earlier one fails, because the results took long to measure.
pub(super) fn all(arguments: &Arguments, runner: &Runner, results: &Results) -> Result<()> {
    let baseline = || Baseline::text_of(&results.setup, &results.rows);
    let report = || report::page(arguments, results);
    let comparison = results.comparison.as_ref();
    let outcomes = [
        runner.blocking(|| print(arguments, results)),
        save(
            runner,
            &arguments.save_baseline,
            baseline,
            atomic_file::write,
        ),
        save(runner, &arguments.report, report, write_in_place),
        save_plot(arguments, runner, || results.plot(arguments)),
        comparison.map_or(Ok(()), |it| it.check_shares_a_row(&results.rows)),
    ];
    outcomes.into_iter().collect()
}

/// Writes the file of `--plot`, if there is one.
pub(super) fn save_plot(
    arguments: &Arguments,
    runner: &Runner,
    svg: impl Fn() -> Result<String>,
) -> Result<()> {
    save(runner, &arguments.plot, svg, write_in_place)
}

fn write_in_place(file: &Path, contents: &[u8]) -> io::Result<()> {
    user_file::write(file, contents, PUBLIC)
}

fn save(
    runner: &Runner,
    file: &Option<PathBuf>,
    contents: impl Fn() -> Result<String>,
    write: fn(&Path, &[u8]) -> io::Result<()>,
) -> Result<()> {
    let Some(file) = file else { return Ok(()) };
    let cannot = || format!("cannot write {}", file.display());
    let text = contents().with_context(cannot)?;
    let written = runner.writing(file, || write(file, text.as_bytes()));
    written.with_context(cannot)
}

fn print_rows(arguments: &Arguments, results: &Results) -> Result<()> {
    #[derive(Serialize)]
    struct Line<'a> {
        #[serde(flatten)]
        row: &'a Row,
        sync_milliseconds: Option<f64>,
        #[serde(skip_serializing_if = "Option::is_none")]
        baseline: Option<Compared<'a>>,
        warnings: Vec<String>,
    }
    #[derive(Serialize)]
    #[serde(untagged)]
    enum Compared<'a> {
        Change(Change<'a>),
        Missing { verdict: &'static str },
    }
    let line = |row| Line {
        row,
        sync_milliseconds: results.setup.sync_milliseconds,
        baseline: results.comparison.as_ref().map(|it| match it.change(row) {
            Some(change) => Compared::Change(change),
            None => Compared::Missing {
                verdict: NOT_IN_BASELINE,
            },
        }),
        warnings: warnings::of_row(arguments, row),
    };
    print_json(&Vec::from_iter(results.rows.iter().map(line)))
}

fn print_text(arguments: &Arguments, results: &Results) -> Result<()> {
    let sections = summary::sections(arguments, results);
    print_section(&sections[0])?;
    for section in &sections[1..] {
        print_line(format_args!("\n{}:", section.title))?;
        print_section(section)?;
    }
    Ok(())
}

fn print_section(section: &Section) -> Result<()> {
    let mut table = Table::new();
    table.set_header(&section.headings).add_rows(&section.rows);
    print_table(&table, KEYS.len())?;
    print_notes(&section.notes)
}

pub(super) fn print_notes(notes: &[String]) -> Result<()> {
    if !notes.is_empty() {
        print_line("")?;
    }
    let mut lines = notes.iter().flat_map(|note| wrap(note, WIDTH));
    lines.try_for_each(print_line)
}
