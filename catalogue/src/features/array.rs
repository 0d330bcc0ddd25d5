//! Reads and writes the file that lists a model's generated instances.
//!
//! A model has optional features, such as pre-vote, and faults, such as crashes. Each instance
//! enables some of them. Together, the instances form a covering array: they aim to exercise every
//! pair of features under every fault. The file also lists the combinations that no instance
//! covers.

use std::fmt::Write;

use super::{Combination, Declaration};
use quorate_checker::entry::UsageError;

const HEADER: &str = "\
# Written by `coverage MODEL --generate FILE`. The names of instances never change.
# An instance is a line with a name. The other lines are about cells of the matrix.";

const LARGER: &str = "needs a larger size";
const APART: &str = "cannot occur together";
const NOT_FOUND: &str = "the search gave up";
const TOO_LARGE: &str = "left to --deep";

/// A model instance that is checked by default, and enables one combination of features and faults.
#[derive(Clone)]
pub struct Row {
    pub name: &'static str,
    pub summary: &'static str,
    pub combination: Combination,
}

/// The parsed form of [`FeatureFiles::combinations`](super::FeatureFiles::combinations).
#[derive(Clone, Default)]
pub struct Array {
    pub rows: Vec<Row>,
    /// Some features can occur in the same run only if the model's bounds are raised. This field
    /// lists those combinations of features, each with the smallest bounds that suffice.
    pub larger: Vec<Combination>,
    /// The combinations whose features never occur together in one run. An exhaustive search found
    /// no such run at any of the model sizes that were tried.
    pub apart: Vec<Combination>,
    /// The undecided combinations: the search gave up before it found a run with all the features.
    pub not_found: Vec<Combination>,
    /// The feature combinations that have too many states to be checked by default.
    pub too_large: Vec<Combination>,
}

impl Array {
    pub fn parse(declaration: &Declaration, text: &'static str) -> Result<Self, UsageError> {
        let mut array = Self::default();
        let lines = text.lines().map(str::trim);
        for line in lines.filter(|line| !line.is_empty() && !line.starts_with('#')) {
            let Some((name, summary)) = line.split_once(": ") else {
                let why = format!("'{line}': expected a name, a colon and a combination");
                return Err(UsageError(why));
            };
            let combination = Combination::parse(declaration, summary)?;
            match name {
                LARGER => array.larger.push(combination),
                APART => array.apart.push(combination),
                NOT_FOUND => array.not_found.push(combination),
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

    /// Whether `combination` includes features that are known never to occur in the same run.
    pub fn is_apart(&self, combination: Combination) -> bool {
        self.apart.iter().any(|cell| combination.extends(*cell))
    }

    /// Chooses the model size for `combination`. Some features occur together only in a larger
    /// model, so this picks the largest size that any subset of the features needs.
    ///
    /// Returns `None` if an earlier search failed to find a run that uses one of those subsets.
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
