//! Reads `counts.md`, which has a row for each instance.

use std::collections::BTreeMap;
use std::fs;

use super::instance::{Instance, specs};
use super::spec::Spec;

/// What the tests expect of an instance.
pub struct Row {
    pub states: usize,
    pub transitions: usize,
    /// Whether its properties of fair runs hold, if it has any.
    pub holds: Option<bool>,
}

/// # Errors
///
/// If the instance has no row, or if a count is missing.
pub fn row<S: Spec>(instance: &Instance) -> Result<Row, String> {
    let missing = |what| format!("counts.md has no {what} for {}", instance.path.display());
    let text = fs::read_to_string(specs().join("../tests/specs/counts.md"));
    let text = text.map_err(|error| format!("counts.md: {error}"))?;
    let cells = cells(&text, S::NAME, &instance.name).ok_or_else(|| missing("row"))?;
    let count = |column| {
        let count = cells.get(column).map(|it| it.replace(',', "").parse());
        count.and_then(Result::ok).ok_or_else(|| missing(column))
    };
    let holds = match (cells.get("holds").copied(), instance.properties.is_empty()) {
        (_, true) => None,
        (Some("yes"), false) => Some(true),
        (Some("no"), false) => Some(false),
        _ => return Err(missing("verdict")),
    };
    Ok(Row {
        states: count("distinct states")?,
        transitions: count("transitions")?,
        holds,
    })
}

/// The cells of an instance's row, by the headings of their columns.
fn cells<'a>(text: &'a str, spec: &str, instance: &str) -> Option<BTreeMap<&'a str, &'a str>> {
    let (table, row) = (format!("`{spec}.….cfg`"), format!("`{instance}`"));
    let mut headings = Vec::new();
    for line in text.lines() {
        let cells: Vec<&str> = line.split('|').map(str::trim).collect();
        match cells.get(1) {
            None => headings.clear(),
            Some(first) if *first == table => headings = cells,
            Some(first) if *first == row && !headings.is_empty() => {
                return Some(headings.into_iter().zip(cells).collect());
            }
            Some(_) => {}
        }
    }
    None
}
