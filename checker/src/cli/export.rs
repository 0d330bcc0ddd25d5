//! The command `export`, which writes a run in the Informal Trace Format.

use std::path::PathBuf;

use super::invocation::Invocation;
use super::layout::{print, require_writable, write_file};
use super::progress::Watch;
use super::properties::matching;
use crate::explorer::itf::CYCLE_DESCRIPTION;
use crate::families::entry::Entry;
use crate::properties::Progress;
use crate::reports::address::RunNumbers;
use crate::reports::open_model::Opened;
use crate::reports::report::Outcome;
use crate::reports::summaries::UsageError;
use crate::search::Settings;
use crate::tell;

pub fn run(invocation: &Invocation, entry: &dyn Entry) -> Result<Outcome, UsageError> {
    let opened = entry.open(&invocation.selection_with_liveness(entry)?)?;
    let file = invocation.value::<PathBuf>("itf");
    if let Some(file) = file {
        require_writable(file)?;
    }
    let property = match &invocation.options.properties[..] {
        [] => None,
        [only] => Some(only),
        _ => return Err(UsageError("`export` takes only one --property".to_owned())),
    };
    let numbers = match (invocation.value::<RunNumbers>("run"), property) {
        (Some(_), Some(_)) => {
            let why = "--run needs no search: omit --property";
            return Err(UsageError(why.to_owned()));
        }
        (Some(numbers), None) => numbers.clone(),
        (None, _) => {
            let wanted = wanted(&opened, property)?;
            let watch = Watch::start(entry.name().to_owned());
            let settings = Settings {
                progress: Some(&|progress: &Progress| watch.report(progress)),
                ..invocation.options.limits.uninterrupted()
            };
            let found = counterexample(&opened, &wanted, &settings);
            watch.finish();
            match found? {
                Ok(numbers) => numbers,
                Err(why) => {
                    tell!("error: the search stopped {why}, without a counterexample");
                    return Ok(Outcome::NotExhausted);
                }
            }
        }
    };
    let trace = opened.itf(&numbers);
    let trace = trace.map_err(|why| UsageError(why.to_string()))?;
    if let (Some(cycle), None) = (
        trace["#meta"][CYCLE_DESCRIPTION].as_str(),
        trace.get("loop"),
    ) {
        tell!("note: {cycle}");
    }
    let trace = format!("{trace:#}");
    match file {
        None => print(&trace),
        Some(file) => write_file(file, &(trace + "\n"))?,
    }
    Ok(Outcome::AsExpected)
}

fn wanted(opened: &Opened, property: Option<&String>) -> Result<Vec<usize>, UsageError> {
    let claims = opened.exhibit.claims();
    let known = claims.iter().map(|it| (it.name, it.title));
    let names = match (property, &opened.about.mutant) {
        (Some(text), _) => matching(text, &known.collect::<Vec<_>>())?,
        (None, Some(mutant)) => vec![mutant.breaks],
        (None, None) => known.map(|(name, _)| name).collect(),
    };
    let mut positions: Vec<usize> = (0..claims.len()).collect();
    positions.retain(|position| names.contains(&claims[*position].name));
    // Prefer properties that are expected to hold, because their violations matter more.
    positions.sort_by_key(|position| !claims[*position].expected);
    Ok(positions)
}

/// Searches the model, and returns the counterexample of the first violated property in `wanted`.
/// If the search stops early without one, the inner `Err` says why it stopped.
fn counterexample(
    opened: &Opened,
    wanted: &[usize],
    settings: &Settings<'_>,
) -> Result<Result<RunNumbers, String>, UsageError> {
    let only = wanted.first().filter(|_| wanted.len() == 1);
    let found = opened.exhibit.search(only.copied(), settings);
    let verdicts = wanted.iter().map(|position| &found.verdicts[*position]);
    let mut violated = verdicts.clone().flatten().filter(|verdict| !verdict.holds);
    let run = violated.find_map(|verdict| verdict.run.as_ref()?.parse().ok());
    let is_undecided = { verdicts }.any(Option::is_none);
    match (run, found.stopped) {
        (Some(numbers), _) => Ok(Ok(numbers)),
        (None, Some(why)) if is_undecided => Ok(Err(why)),
        (None, _) => Err(UsageError(format!(
            "no run of instance {} is a counterexample: choose another instance, or use --run",
            opened.about.instance
        ))),
    }
}
