//! The `coverage` command prints which combinations of features and faults are checked. It can also
//! generate instances for the unchecked combinations.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use clap::ArgMatches;
use itertools::Itertools;
use serde::Serialize;

use crate::features::{Array, Combination, Coverage, Declaration, FeatureFiles, Matrix, generate};
use quorate_checker::cli::layout::{Table, count, counted, paragraph, print, write_file};
use quorate_checker::cli::{CommandLine, Format, json};
use quorate_checker::entry::{Entry, UsageError, find};
use quorate_checker::report::Outcome;
use quorate_checker::tell;

pub fn run(line: &CommandLine, flags: &ArgMatches, format: Format) -> Result<Outcome, UsageError> {
    let has_features = |model: &&dyn Entry| !FeatureFiles::of(*model).declaration.is_empty();
    let models = match flags.get_one::<String>("model") {
        None => line.models.iter().copied().filter(has_features).collect(),
        Some(name) => vec![find(line.models, name)?],
    };
    if let Some(model) = models.iter().find(|model| !has_features(model)) {
        let why = format!("{} declares no features, so it has no matrix", model.name());
        return Err(UsageError(why));
    }
    if let Some(file) = flags.get_one::<PathBuf>("generate") {
        return write(
            line,
            models[0],
            file,
            std::thread::available_parallelism().map_or(1, usize::from),
        );
    }
    let mut totals = Table::new([
        "model",
        "features",
        "cells",
        "default run",
        "only --deep",
        "empty",
    ]);
    for &entry in &models {
        let (declaration, array) = FeatureFiles::of(entry).parse();
        let matrix = Matrix {
            entry,
            declaration: &declaration,
            array: &array,
        };
        let cells = cells(&matrix);
        match format {
            Format::Json => cells
                .iter()
                .for_each(|cell| json(&JsonCell::of(&matrix, cell))),
            Format::Table if flags.contains_id("model") => print_matrix(&matrix, &cells),
            Format::Table => {}
        }
        let number = |is: fn(&Coverage) -> bool| count(cells.iter().filter(|c| is(&c.1)).count());
        totals.row([
            entry.name().to_owned(),
            count(declaration.features.len()),
            count(cells.len()),
            number(|coverage| matches!(coverage, Coverage::Default(_))),
            number(|coverage| matches!(coverage, Coverage::Deep)),
            number(|coverage| matches!(coverage, Coverage::Empty(_))),
        ]);
    }
    if format == Format::Table {
        print(&totals.to_string());
    }
    Ok(Outcome::AsExpected)
}

/// Lists the cells of the coverage matrix, row by row. A row is a combination of features. It has
/// two cells per fault: one for safety, then one for liveness.
fn cells(matrix: &Matrix<'_>) -> Vec<(Combination, Coverage)> {
    let mut cells = Vec::new();
    for mut cell in matrix.column(None, false) {
        for (fault, is_live) in matrix.faults().cartesian_product([false, true]) {
            (cell.fault, cell.is_live) = (fault, is_live);
            cells.push((cell, matrix.coverage(cell)));
        }
    }
    cells
}

fn print_matrix(matrix: &Matrix<'_>, cells: &[(Combination, Coverage)]) {
    let faults = &matrix.declaration.faults;
    let letters = || ('A'..).map(String::from).take(faults.len());
    let mut table = Table::new(
        ["features", "none"]
            .map(String::from)
            .into_iter()
            .chain(letters()),
    );
    let mut reasons: Vec<&str> = Vec::new();
    for line in cells.chunks(2 + 2 * faults.len()) {
        let marks = line.iter().map(|(_, coverage)| match coverage {
            Coverage::Default(_) => "✓".to_owned(),
            Coverage::Deep => "+".to_owned(),
            Coverage::Empty(reason) => {
                if !reasons.contains(&reason.as_str()) {
                    reasons.push(reason);
                }
                (1 + reasons.iter().take_while(|known| *known != reason).count()).to_string()
            }
        });
        let marks = marks
            .tuples()
            .map(|(safety, liveness)| format!("{safety}/{liveness}"));
        let features = line[0].0.names(matrix.declaration).join(", ");
        table.row(std::iter::once(features).chain(marks));
    }
    print(&format!("{table}\n"));
    let named = letters()
        .zip(faults)
        .map(|(letter, fault)| format!("{letter}={}", fault.name));
    paragraph(&format!("Faults: {}.", named.format(", ")));
    paragraph(
        "A cell shows safety/liveness. ✓: a generated instance that runs without --deep covers it, and \
         so does --deep. +: only --deep does. A number is the reason for an empty cell:",
    );
    for (at, reason) in reasons.iter().enumerate() {
        paragraph(&format!("  {}: {reason}", at + 1));
    }
    print("");
}

#[derive(Serialize)]
struct JsonCell<'a> {
    model: &'static str,
    features: Vec<&'static str>,
    fault: Option<&'static str>,
    kind: &'static str,
    /// When this combination of `features` and `fault` is checked: `"default"` means by default,
    /// `"deep"` means only with the `--deep` flag, and null means never.
    tier: Option<&'static str>,
    /// If `tier` is `default`, the model instance that checks `features` and `fault` together.
    instance: Option<&'static str>,
    reason: Option<&'a str>,
}

impl<'a> JsonCell<'a> {
    fn of(matrix: &Matrix<'_>, (cell, coverage): &'a (Combination, Coverage)) -> Self {
        let Declaration {
            features, faults, ..
        } = matrix.declaration;
        let (tier, instance, reason) = match coverage {
            Coverage::Default(instance) => (Some("default"), Some(*instance), None),
            Coverage::Deep => (Some("deep"), None, None),
            Coverage::Empty(reason) => (None, None, Some(reason.as_str())),
        };
        Self {
            model: matrix.entry.name(),
            features: cell.features().map(|at| features[at].name).collect(),
            fault: cell.fault.map(|at| faults[at].name),
            kind: if cell.is_live { "liveness" } else { "safety" },
            tier,
            instance,
            reason,
        }
    }
}

/// Generates model instances for the combinations of features and faults that are not yet checked,
/// and adds them to `file`. If a property is violated during generation, `file` is left unchanged.
fn write(
    line: &CommandLine,
    entry: &dyn Entry,
    file: &Path,
    threads: usize,
) -> Result<Outcome, UsageError> {
    let in_file =
        |error: &dyn ToString| UsageError(format!("{}: {}", file.display(), error.to_string()));
    let text = match std::fs::read_to_string(file) {
        Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
        read => read.map_err(|error| in_file(&error))?,
    };
    let (declaration, _) = FeatureFiles::of(entry).parse();
    let array = Array::parse(&declaration, text.leak()).map_err(|error| in_file(&error))?;
    let matrix = Matrix {
        entry,
        declaration: &declaration,
        array: &array,
    };
    match generate(&matrix, threads, &|progress| tell!("{progress}")) {
        Ok(new) => {
            write_file(file, &new.text(&declaration))?;
            let added = counted(new.rows.len() - array.rows.len(), "instance");
            paragraph(&format!("Added {added} to {}.", file.display()));
            Ok(Outcome::AsExpected)
        }
        Err(combination) => {
            print(&format!(
                "A combination violates a property. To see the run:\n  \
                 {} check {} --instance {combination},",
                line.name,
                entry.name()
            ));
            Ok(Outcome::NotAsExpected)
        }
    }
}
