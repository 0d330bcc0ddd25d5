//! Chooses the flags that `--liveness` adds to a check.

use super::entry::Entry;
use super::selection::{Flags, Selection};
use crate::reports::report::is_liveness;
use crate::reports::summaries::UsageError;

/// Some models have liveness properties only when certain flags are set. This function chooses
/// which of those flags `--liveness` adds. The added flags never override the user's.
///
/// # Errors
///
/// If the model has no liveness property, or has none that is compatible with the user's flags.
pub fn for_liveness(entry: &dyn Entry, selection: &Selection) -> Result<Flags, UsageError> {
    let has_liveness = |added: &Flags| -> Result<bool, UsageError> {
        let mut changed = selection.clone();
        changed.flags = added.with(&selection.flags);
        let claims = entry.open(&changed)?.exhibit.claims();
        Ok(claims.iter().any(|it| is_liveness(it.kind)))
    };
    let choices = entry.liveness_assumptions(selection);
    let mut last = Ok(false);
    for choice in std::iter::once("").chain(choices.iter().map(String::as_str)) {
        let added = Flags::of_text(choice).without(selection.flags.names());
        last = has_liveness(&added);
        if last == Ok(true) {
            return Ok(added);
        }
    }
    let lack = format!(
        "{} has no liveness property with these parameters",
        entry.name()
    );
    let Some(needed) = choices.last() else {
        return Err(last.err().unwrap_or(UsageError(lack)));
    };
    let why = last.err().map_or(String::new(), |why| format!(": {why}"));
    Err(UsageError(format!(
        "{lack}{why}\n--liveness adds these flags, unless you give them: {needed}"
    )))
}
