//! Holds the generator's result: the covering array, and its findings about the other cells.

use std::fmt::Write;

use super::{Combination, Declaration};
use crate::reports::listed::UsageError;

const HEADER: &str = "\
# Written by `coverage MODEL --generate FILE`. The names of instances never change.
# An instance is a line with a name. The other lines are about cells of the matrix.";

const LARGER: &str = "needs a larger size";
const APART: &str = "cannot occur together";
const NOT_FOUND: &str = "the search gave up";
/// Older generators wrote this label for both `apart` and `not_found`, so it proves nothing.
const APART_OR_NOT_FOUND: &str = "never together";
const TOO_LARGE: &str = "left to --deep";

/// An instance of the default run.
#[derive(Clone)]
pub struct Row {
    pub name: &'static str,
    pub summary: &'static str,
    pub combination: Combination,
}

/// The parsed form of [`Family::COMBINATIONS`](crate::entry::Family::COMBINATIONS).
#[derive(Clone, Default)]
pub struct Array {
    pub rows: Vec<Row>,
    /// The cells whose features first occur together at a size beyond the base, with that size.
    pub larger: Vec<Combination>,
    /// The cells whose features never occur together, as an exhaustive search at each size showed.
    pub apart: Vec<Combination>,
    /// The cells whose search reached its limit before finding a run with all their features.
    pub not_found: Vec<Combination>,
    /// The required cells that no instance within the limit covers.
    pub too_large: Vec<Combination>,
}

impl Array {
    pub fn parse(declaration: &Declaration, text: &'static str) -> Result<Self, UsageError> {
        let mut array = Self::default();
        let lines = text.trim_start_matches('\u{feff}').lines().map(str::trim);
        for line in lines.filter(|line| !line.is_empty() && !line.starts_with('#')) {
            let Some((name, summary)) = line.split_once(": ") else {
                let why = format!("'{line}': expected a name, a colon and a combination");
                return Err(UsageError(why));
            };
            let combination = Combination::parse(declaration, summary)?;
            match name {
                LARGER => array.larger.push(combination),
                APART => array.apart.push(combination),
                NOT_FOUND | APART_OR_NOT_FOUND => array.not_found.push(combination),
                TOO_LARGE => array.too_large.push(combination),
                _ => array.rows.push(Row {
                    name,
                    summary,
                    combination,
                }),
            }
        }
        Ok(array)
    }

    pub fn text(&self, declaration: &Declaration) -> String {
        let rows = self.rows.iter().map(|row| (row.name, row.combination));
        let cells = [
            (LARGER, &self.larger),
            (APART, &self.apart),
            (NOT_FOUND, &self.not_found),
            (TOO_LARGE, &self.too_large),
        ];
        let cells = cells.map(|(name, cells)| cells.iter().map(move |cell| (name, *cell)));
        let mut text = format!("{HEADER}\n");
        for (name, combination) in rows.chain(cells.into_iter().flatten()) {
            let _ = writeln!(
                text,
                "{name}: {}",
                combination.names(declaration).join(", ")
            );
        }
        text
    }

    /// Whether the combination contains a cell whose features cannot occur together.
    pub fn is_apart(&self, combination: Combination) -> bool {
        self.apart.iter().any(|cell| combination.extends(*cell))
    }

    /// The combination at the largest size that any of its cells needs. `None` if the features of
    /// one of its cells were never found together.
    pub fn sized(&self, mut combination: Combination) -> Option<Combination> {
        if (self.apart.iter().chain(&self.not_found)).any(|cell| combination.extends(*cell)) {
            return None;
        }
        let parts = self
            .larger
            .iter()
            .filter(|cell| combination.extends(**cell));
        combination.size = parts.map(|cell| cell.size).max().unwrap_or(0);
        Some(combination)
    }
}
