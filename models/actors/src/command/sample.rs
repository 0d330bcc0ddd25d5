//! The command `sample`, which measures recovery times in random runs.

use std::time::Duration;

use clap::ArgMatches;
use clap::parser::ValueSource;
use quorate_checker::cli::sample::SampleFlags;
use quorate_checker::cli::{Format, paragraph};
use quorate_checker::report::Outcome;

use super::disks;
use crate::selection::Model;

/// The mutant of a sampled line brings that line's demand and environment, unless a flag in
/// `matches` says otherwise.
pub fn run(
    mut model: Model,
    (flags, mut sync_ms): (SampleFlags, u32),
    all_matches: &ArgMatches,
    format: Format,
) -> Result<Outcome, String> {
    let matches = all_matches.subcommand().map_or(all_matches, |it| it.1);
    let (mut flags, mutant) = (flags.given_in(matches), model.mutant().map_err(|it| it.0)?);
    let (settings, name) = (&mut flags.sampling, mutant.as_ref().map(|it| it.mutant));
    let is_default = |id| matches.value_source(id) != Some(ValueSource::CommandLine);
    let mut lines = model.sampled_lines().into_iter();
    if let Some(line) = lines.find(|it| Some(it.mutant.mutant) == name) {
        if settings.within.is_none() && settings.property.is_empty() {
            let given = (!is_default("percent")).then_some(settings.percent);
            line.apply_to(settings);
            settings.percent = given.unwrap_or(settings.percent);
        }
        if is_default("delays") {
            settings.delays = line.delays;
        }
        if is_default("sync_ms") {
            sync_ms = line.sync.as_millis() as u32;
        }
    }
    // Slow syncs need a disk of their own, which loses nothing.
    if sync_ms == 0 {
        model = disks::by_default(model, all_matches);
    }
    if format == Format::Table {
        paragraph(&format!(
            "{}: {}, syncs of {sync_ms} ms",
            model.names().heading,
            model.processes()
        ));
        mutant
            .iter()
            .for_each(|it| paragraph(&format!("  planted bug: {}", it.summary)));
    }
    flags
        .run(format, &|settings| {
            model.sample(settings, Duration::from_millis(sync_ms.into()))
        })
        .map_err(|error| error.0)
}
