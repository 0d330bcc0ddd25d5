//! The command `draw`, and the flag `--svg`, which draws the counterexample that a check has printed.

use std::path::Path;

use super::conclusion::keeping_violation;
use super::counterexample::first_shown;
use super::invocation::Invocation;
use super::layout::{print, write_file};
use crate::families::built::{Label, Purpose};
use crate::families::entry::{Entry, find};
use crate::reports::address::RunNumbers;
use crate::reports::report::{Outcome, PropertyReport, Report};
use crate::reports::sequence::with_title;
use crate::reports::shown::Colours;
use crate::reports::summaries::UsageError;
use crate::tell;

/// The width of the diagram of `--svg`, in pixels.
const WIDTH: u16 = 900;

const NO_DIAGRAM: &str = "this model has no sequence diagram";

/// Writes a sequence diagram of a run to a file or to standard output.
pub fn draw(invocation: &Invocation, entry: &dyn Entry) -> Result<Outcome, UsageError> {
    let Some(run) = invocation.value::<RunNumbers>("run") else {
        let why = "`draw` needs --run, with the numbers from the Explorer's URL";
        return Err(UsageError(why.to_owned()));
    };
    let width = *invocation.value("width").unwrap_or(&WIDTH);
    let colours = match invocation.value("light") {
        Some(true) => Colours::Light,
        _ => Colours::Dark,
    };
    let opened = entry.open(&invocation.selection_with_liveness(entry)?)?;
    let diagram = opened.exhibit.diagram(run, width, colours);
    let diagram = diagram.map_err(|error| UsageError(error.to_string()))?;
    let diagram = diagram.ok_or_else(|| UsageError(NO_DIAGRAM.to_owned()))?;
    match &invocation.options.svg {
        None => print(&diagram),
        Some(file) => write_file(file, &(diagram + "\n"))?,
    }
    Ok(Outcome::AsExpected)
}

/// If the user has given `--svg`, draws the first unexpected counterexample of `checks`, or else the
/// first expected one. Returns `outcome`.
pub fn draw_first<'a>(
    invocation: &Invocation,
    checks: impl IntoIterator<Item = (&'a Label, &'a Report)>,
    outcome: Outcome,
) -> Result<Outcome, UsageError> {
    let Some(file) = &invocation.options.svg else {
        return Ok(outcome);
    };
    let checks = checks.into_iter();
    let shown = checks.filter_map(|(label, report)| Some((label, first_shown(report)?)));
    let Some((label, property)) = shown.min_by_key(|(_, property)| !property.expected) else {
        let file = file.display();
        tell!("note: there is no counterexample to draw, so {file} was not written");
        return Ok(outcome);
    };
    let entry = find(invocation.line.models, label.model)?;
    keeping_violation(write(entry, label, property, file), outcome)?;
    Ok(outcome)
}

fn write(
    entry: &dyn Entry,
    label: &Label,
    property: &PropertyReport,
    file: &Path,
) -> Result<(), UsageError> {
    let undrawable = |why: &str| UsageError(format!("the run cannot be drawn: {why}"));
    let run = property.address.as_deref().and_then(RunNumbers::of_address);
    let run = run.ok_or_else(|| undrawable("this search does not record its steps"))?;
    let exhibit = (entry.build(&label.selection, Purpose::Explore)?.check).exhibit(None);
    let diagram = exhibit.diagram(&run, WIDTH, Colours::Light);
    let diagram = diagram.map_err(|error| undrawable(&error.to_string()))?;
    let diagram = diagram.ok_or_else(|| undrawable(NO_DIAGRAM))?;

    let mut title = label.heading().to_owned();
    if let Some(bug) = &label.mutant {
        title += &format!(" with the bug {}", bug.mutant);
    }
    title += &format!(" violates “{}”", property.title);
    if !property.expected {
        title += " (expected)";
    }
    write_file(file, &(with_title(&diagram, &title) + "\n"))
}
