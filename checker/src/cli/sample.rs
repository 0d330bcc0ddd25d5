//! The command `sample`, which simulates random runs in which messages have delays.

use std::num::NonZeroU16;
use std::time::Duration;

use clap::FromArgMatches;
use clap::parser::ValueSource;
use itertools::Itertools;

use super::conclusion::{MISSED, keeping_violation};
use super::counterexample::{self, Form};
use super::interrupt;
use super::invocation::Invocation;
use super::layout::{Table, json, paragraph, print};
use super::layout::{count, counted, require_writable, write_file};
use super::options;
use super::program::Format;
use super::report::{print_heading, print_stray_messages};
use super::sample_flags::SampleFlags;
use crate::explorer::{About, Opened, Site};
use crate::families::built::{Built, Label, Purpose};
use crate::families::entry::{Entry, find_mutant};
use crate::families::instances::Method;
use crate::families::selection::Selection;
use crate::reports::report::Outcome;
use crate::reports::samples::{Distribution, SampleReport};
use crate::reports::summaries::UsageError;
use crate::reports::times::milliseconds;
use crate::search::Settings;
use crate::search::panics::with_place;

/// Formats the time that a run took to reach a liveness goal, in whole milliseconds. A time below
/// a millisecond keeps three significant digits. `None` means that the run did not reach the goal,
/// and is formatted as "stuck".
fn rounded(time: Option<Duration>) -> String {
    let Some(time) = time else {
        return "stuck".to_owned();
    };
    if time.is_zero() || time >= Duration::from_millis(1) {
        return count((time.as_secs_f64() * 1e3).round() as usize);
    }
    let nanoseconds = time.subsec_nanos();
    let unit = 10_u32.pow(nanoseconds.ilog10().saturating_sub(2));
    let nearest = (nanoseconds + unit / 2) / unit * unit;
    (f64::from(nearest) / 1e6).to_string()
}

fn print_distributions(all: &[Distribution]) {
    let deadline = all[0]
        .deadline
        .map(|it| format!("all within {}", milliseconds(it)));
    let demands = all
        .iter()
        .filter_map(Distribution::demand)
        .unique()
        .chain(deadline);
    paragraph(&format!(
        "\n≈ {}{}",
        all[0].property,
        demands.map(|it| format!("; demanded: {it}")).join("")
    ));
    let mut table = Table::new(
        ["from", "runs", "stuck", "mean ms", "median", "99%", "max"]
            .into_iter()
            .chain(
                all.iter()
                    .any(|it| {
                        it.within.or(it.deadline).is_some() || it.runs == 0 || it.dead_ends > 0
                    })
                    .then_some("result"),
            ),
    );
    for it in all {
        let verdict = match (it.is_met, it.within) {
            _ if it.runs == 0 => "the goal was never false",
            _ if it.dead_ends + it.late > 0 => "VIOLATED",
            _ if it.deadline.is_some() && it.stuck > 0 => "stuck",
            (Some(true), _) => "met",
            (Some(false), _) => "MISSED",
            (None, Some(_)) => "too few runs",
            (None, None) => it.deadline.map_or("", |_| "met"),
        };
        let times = [it.mean, it.median, it.p99, it.max].map(|time| {
            if it.runs > 0 {
                rounded(time)
            } else {
                String::new()
            }
        });
        table.row(
            [it.beginning(), count(it.runs), count(it.stuck)]
                .into_iter()
                .chain(times)
                .chain([verdict.to_owned()]),
        );
    }
    print(&table.to_string());
    for it in all {
        let (count, what) = match it.dead_ends {
            0 => (it.late, "missed the deadline"),
            count => (count, "ended with nothing pending and a false goal"),
        };
        if let Some(seed) = it.slowest_seed.filter(|_| count > 0) {
            paragraph(&format!(
                "✗ {}: {} {what} (seed {seed})",
                it.beginning(),
                counted(count, "run")
            ));
        }
        (it.reason.iter()).for_each(|line| paragraph(&format!("  {line}")));
    }
}

/// Prints `report`, except for the final pass/fail line. Includes the slowest runs if `has_runs`.
pub fn print_sample(report: &SampleReport, has_runs: bool) {
    paragraph(&format!("Sampled, not exhaustive: {}.", report.method()));
    for all in report
        .distributions
        .chunk_by(|one, next| one.property == next.property)
    {
        print_distributions(all);
        for it in all.iter().filter(|_| has_runs) {
            if let Some((run, seed)) = it.slowest.as_ref().zip(it.slowest_seed) {
                paragraph(&format!(
                    "The slowest run ({}, seed {seed}) begins:",
                    it.beginning()
                ));
                run.actions().iter().for_each(|line| paragraph(line));
            }
        }
    }
    print("");
    let labels = [
        (false, false, "≈ no run violates"),
        (true, true, "✓ a run reaches"),
        (true, false, "? no run reaches"),
        (false, true, "✗ a run violates"),
    ];
    for (is_witness, is_shown, label) in labels {
        let alike = report
            .observations
            .iter()
            .filter(|it| (it.is_witness, it.seed.is_some()) == (is_witness, is_shown));
        Some(alike.map(|it| it.property).join("; "))
            .filter(|it| !it.is_empty())
            .inspect(|names| paragraph(&format!("{label}: {names}")));
    }
    for (label, list) in [
        ("Not measured", report.unmeasured.join("; ")),
        ("Not checked", report.unchecked.join("; ")),
        ("Broken links", report.broken_links.join("; ")),
        ("Timers that never fired", report.never_fired.join("; ")),
        (
            "Assumed for restarts",
            report.disks.unwrap_or_default().to_owned(),
        ),
    ] {
        if !list.is_empty() {
            paragraph(&format!("{label}: {list}"));
        }
    }
    print_stray_messages(&report.stray_messages);
    for it in &report.observations {
        if let Some((run, seed)) = it.counterexample.as_ref().zip(it.seed) {
            paragraph(&format!(
                "\nThe counterexample to “{}” (seed {seed}):",
                it.property
            ));
            let lines = counterexample::narration(run, &it.reason, Form::Effects);
            lines.iter().for_each(|line| paragraph(line));
        }
    }
    report
        .panic
        .iter()
        .for_each(|it| paragraph(&format!("The model panicked: {}", with_place(it))));
    (report.panic_run.iter().flat_map(|it| it.narrated())).for_each(|line| paragraph(&line));
    report
        .stopped
        .iter()
        .for_each(|it| paragraph(&format!("The sampling stopped {it}.")));
}

/// The settings of `sample`, which a mutant may have defaults for.
pub fn flags(invocation: &Invocation, entry: &dyn Entry) -> Result<SampleFlags, UsageError> {
    let matches = &invocation.matches;
    let mut flags = SampleFlags::from_arg_matches(matches)?;
    flags.sampling.has_percent_flag =
        matches.value_source("percent") == Some(ValueSource::CommandLine);
    let threads = u16::try_from(options::threads(flags.sampling.threads));
    flags.sampling.threads = threads.ok().and_then(NonZeroU16::new);
    if let Some(Method::Sample(deadline)) = declared_method(entry, &invocation.selection) {
        let is_given = |id: &str| matches.value_source(id) == Some(ValueSource::CommandLine);
        deadline.apply_to(&mut flags.sampling, is_given);
    }
    Ok(flags)
}

/// The method of the instance that the user has named, or else of the mutant's instance.
fn declared_method(entry: &dyn Entry, selection: &Selection) -> Option<Method> {
    match (&selection.instance, &selection.mutant) {
        (Some(instance), _) => entry.method_of(instance),
        (None, Some(mutant)) => entry.method_of(find_mutant(entry, mutant).ok()?.instance),
        (None, None) => None,
    }
}

/// The line of JSON for `report`.
pub fn json_of(label: &Label, report: &SampleReport) -> serde_json::Value {
    let mut line = serde_json::json!(report);
    line["model"] = label.model.into();
    line["parameters"] = label.parameters.clone();
    if let Some(mutant) = &label.mutant {
        line["mutant"] = mutant.mutant.into();
        line["breaks"] = mutant.breaks.into();
        line["found"] = (report.outcome() == Outcome::NotAsExpected).into();
    }
    line
}

/// Samples the selected model, and then prints, plots or serves the report.
pub fn run(invocation: &Invocation, entry: &dyn Entry) -> Result<Outcome, UsageError> {
    let (flags, format) = (flags(invocation, entry)?, invocation.options.format);
    let Built { check, label } = entry.build(&invocation.selection, Purpose::Sample)?;
    if let Some(file) = &flags.plot {
        require_writable(file)?;
    }
    let site = flags
        .explore
        .then(|| Site::claim(&flags.address))
        .transpose();
    let site = site.map_err(|it| UsageError(it.to_string()))?;
    if site.is_none() {
        interrupt::listen();
    }
    if format == Format::Table {
        print_heading(&label, &label.bounds);
    }
    let report = check.sampled(&flags.sampling)?;
    let is_missed = label.mutant.is_some() && report.outcome() == Outcome::AsExpected;
    match format {
        Format::Json => json(&json_of(&label, &report)),
        Format::Table => {
            print_sample(&report, flags.worst_run);
            paragraph(match report.outcome() {
                Outcome::AsExpected if is_missed => MISSED,
                Outcome::AsExpected => {
                    "Nothing unexpected was sampled. That is evidence, and no proof."
                }
                Outcome::NotAsExpected => "FAILED: --worst-run and --explore show the runs.",
                Outcome::NotExhausted
                    if report.stopped.is_none() && !report.has_checked_property() =>
                {
                    "UNDECIDED: the runs have checked no property."
                }
                Outcome::NotExhausted => {
                    "UNDECIDED: see --worst-run, or raise --runs, --horizon-ms or --time."
                }
            });
        }
    }
    if let Some(file) = &flags.plot {
        keeping_violation(write_file(file, &report.plot()), report.outcome())?;
    }
    let Some(site) = site else {
        return Ok(if is_missed {
            Outcome::NotExhausted
        } else {
            report.outcome()
        });
    };
    site.announce().map_err(|it| UsageError(it.to_string()))?;
    let about = About {
        model: "sampled runs",
        instance: report.method(),
        ..About::default()
    };
    site.serve_stateright(
        Opened {
            about,
            exhibit: report.recording.exhibit(),
        },
        Settings::default(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_below_a_millisecond_keeps_three_digits() {
        let nanoseconds = [0, 7, 12_345, 250_000, 999_999, 150_400_000];
        let printed = nanoseconds.map(|it| rounded(Some(Duration::from_nanos(it))));
        assert_eq!(printed, ["0", "0.000007", "0.0123", "0.25", "1", "150"]);
    }
}
