//! The flag `--svg`, which draws the counterexample that a check has printed.

use std::path::Path;

use quorate_checker::check::AnyModel;
use quorate_checker::cli::layout::write_file;
use quorate_checker::explorer::RunNumbers;
use quorate_checker::report::Report;
use quorate_checker::sequence::with_title;
use quorate_checker::shown::Colours;
use quorate_checker::tell;

use super::report::counterexample_shown;
use crate::selection::{Model, Simulation, Tally};

/// The width of a diagram, in pixels.
const WIDTH: u16 = 900;

/// A counterexample that can be drawn.
pub struct Drawing {
    check: Box<dyn AnyModel>,
    run: RunNumbers,
    title: String,
    is_expected: bool,
}

impl Drawing {
    /// The run that the report prints first, if it has one.
    pub fn of_search(model: &Model, report: &Report) -> Result<Option<Self>, String> {
        let check = model.check().map_err(|error| error.0)?;
        Ok(Self::new(model, check, report))
    }

    /// The run of the walk that has found a violation, if one has.
    pub fn of_walks(simulation: &Simulation, tally: &Tally) -> Result<Option<Self>, String> {
        let Some(report) = &tally.violation else {
            return Ok(None);
        };
        let instance = simulation.instance(tally.last_seed());
        let check = instance.map_err(|error| error.0)?.check;
        Ok(Self::new(&simulation.model, check, report))
    }

    fn new(model: &Model, check: Box<dyn AnyModel>, report: &Report) -> Option<Self> {
        let property = counterexample_shown(report)?;
        let is_expected = !property.expected;
        let remark = if is_expected { " (expected)" } else { "" };
        let mut protocol = model.names().heading.to_owned();
        if let Ok(Some(bug)) = model.mutant() {
            protocol += &format!(" with the bug {}", bug.mutant);
        }
        Some(Self {
            check,
            run: RunNumbers::of_address(property.address.as_ref()?)?,
            title: format!("{protocol} violates “{}”{remark}", property.name),
            is_expected,
        })
    }
}

/// Writes the first unexpected counterexample to `file`, or else the first expected one.
pub fn write_first(drawings: Vec<Drawing>, file: &Path) -> Result<(), String> {
    let Some(drawing) = drawings.into_iter().min_by_key(|it| it.is_expected) else {
        tell!(
            "note: there is no counterexample to draw, so {} was not written",
            file.display()
        );
        return Ok(());
    };
    let exhibit = drawing.check.exhibit(None);
    let diagram = exhibit.diagram(&drawing.run, WIDTH, Colours::Light);
    let diagram = diagram.map_err(|error| format!("the run cannot be drawn: {error}"))?;
    let diagram = diagram.expect("a model of actors has diagrams");
    write_file(file, &(with_title(&diagram, &drawing.title) + "\n")).map_err(|error| error.0)
}
