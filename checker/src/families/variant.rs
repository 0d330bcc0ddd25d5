//! A family whose models a program changes, such as a protocol with a user's own rules.

use super::built::Purpose;
use super::checks::{Checks, Row};
use super::entry::{Entry, default_checks};
use super::family::Family;
use super::selection::Flags;
use crate::reports::summaries::UsageError;

const OTHER_SIZES: &str = "If the variant is not meant for this size or this property, list its \
    own checks with `Variant::checks`.";

/// The family `F` with a change in all its models. It has the instances of `F`, but no mutants.
#[expect(missing_debug_implementations, reason = "a closure lacks it")]
pub struct VariantOf<F: Family> {
    /// Replaces the family's heading.
    pub heading: &'static str,
    /// The name of the program. See [`Selection::variant`](super::selection::Selection::variant).
    pub program: String,
    /// Changes the selected parameters.
    pub change: Change<F::Parameters>,
    /// The flags of each search of `check`, if these replace the family's default checks.
    pub listed: Option<Vec<Vec<String>>>,
}

type Change<P> = Box<dyn Fn(&mut P) + Sync>;

impl<F: Family> VariantOf<F> {
    pub(super) fn checks(&self) -> Result<Checks, UsageError> {
        match &self.listed {
            Some(listed) => listed_checks(self, listed),
            None => Ok(Checks {
                advice: Some(OTHER_SIZES),
                ..default_checks(self)?
            }),
        }
    }
}

fn listed_checks(entry: &dyn Entry, listed: &[Vec<String>]) -> Result<Checks, UsageError> {
    // These flags apply to the whole run, or would print something that a list has no place for.
    const OF_PROGRAM: [&str; 9] = [
        "--threads",
        "--time",
        "--memory",
        "--format",
        "--verbose",
        "--list",
        "--svg",
        "--deep",
        "--worst-run",
    ];
    if listed.is_empty() {
        return Err(UsageError("`Variant::checks` lists no check".to_owned()));
    }
    let model = entry.presentation().alias.unwrap_or(entry.name());
    let mut checks = Checks {
        source: Some("`Variant::checks`"),
        ..Checks::default()
    };
    for words in listed {
        let check = words.join(" ");
        let flags = Flags::of_text(&check);
        if let Some(flag) = OF_PROGRAM.iter().find(|it| flags.has(it)) {
            return Err(UsageError(format!(
                "the check \"{check}\" of `Variant::checks` is invalid: {flag} belongs on the \
                 command line"
            )));
        }
        let row = Row::new(Purpose::Check, model, words.clone());
        if !checks.rows.contains(&row) {
            checks.rows.push(row);
        }
    }
    Ok(checks)
}
