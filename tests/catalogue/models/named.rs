//! Checks instances and finds mutants by the names that the command line uses.

use quorate_checker::Settings;
use quorate_checker::entry::{Entry, MutantSummary, UsageError, parsed_flags};
use quorate_checker::report::Report;
use quorate_models::catalogue;

/// Checks an instance of a model. `flags` override the instance's parameters.
pub fn check(
    model: &str,
    instance: &str,
    flags: &str,
    settings: &Settings<'_>,
) -> Result<Report, UsageError> {
    let entry = catalogue::model(model).expect("a listed model");
    let flags = parsed_flags(entry, flags).expect("valid flags");
    entry.check(instance, &flags, settings)
}

pub fn mutant(entry: &dyn Entry, name: &str) -> MutantSummary {
    let found = entry.mutants().into_iter().find(|it| it.mutant == name);
    found.expect(name)
}
