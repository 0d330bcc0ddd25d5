//! Implements `--deep`, which adds larger instances and the cells of each model's matrix.

use clap::ArgMatches;
use itertools::Itertools;
use quorate_checker::cli::arguments;
use quorate_checker::cli::plan::{Plan, Planned};
use quorate_checker::entry::{Entry, UsageError, no_flags};

use super::syntax::DEEP;
use crate::features::{FeatureFiles, Matrix};

pub fn is_given(matches: &ArgMatches) -> bool {
    matches.get_flag(DEEP)
}

/// Rejects `--deep` unless the command checks all properties with the default engine.
pub fn refuse_misplaced(matches: &ArgMatches) -> Result<(), UsageError> {
    if !is_given(matches) {
        return Ok(());
    }
    arguments::require_own_check(matches, "deep")?;
    let flag = match matches.subcommand_matches("check") {
        Some(check) if !arguments::properties(check).is_empty() => "--property",
        Some(check) if arguments::wants_only_safety(check) => "--safety",
        _ => return Ok(()),
    };
    Err(UsageError(format!(
        "--deep checks all properties: omit {flag}"
    )))
}

/// Adds each model's larger instances to `plan`. Returns the cells, which are the generated
/// instances that test combinations of the models' features and faults.
pub fn extend<'a>(plan: &mut Plan<'a>) -> Result<Vec<Planned<'a>>, UsageError> {
    if !plan.is_whole {
        let why = "--deep chooses the instances: omit --instance, --liveness and all parameters";
        return Err(UsageError(why.to_owned()));
    }
    let by_default = std::mem::take(&mut plan.instances).into_iter();
    let mut cells = Vec::new();
    for (_, own) in &by_default.chunk_by(|planned| planned.entry.name()) {
        plan.instances.extend(own);
        let entry = plan.instances.last().expect("a chunk has an item").entry;
        let larger = entry.instances().into_iter().filter(|it| it.is_deep);
        (plan.instances).extend(planned(entry, larger.map(|it| it.instance.to_owned())));
        let (declaration, array) = &FeatureFiles::of(entry).parse();
        let matrix = Matrix {
            entry,
            declaration,
            array,
        };
        cells.extend(planned(entry, matrix.deep_instances()));
    }
    Ok(cells)
}

fn planned(entry: &dyn Entry, instances: impl IntoIterator<Item = String>) -> Vec<Planned<'_>> {
    let flags = no_flags(entry);
    let planned = instances.into_iter().map(|instance| Planned {
        entry,
        instance,
        flags: flags.clone(),
        properties: None,
    });
    planned.collect()
}
