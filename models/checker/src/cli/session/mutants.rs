//! The command `mutants`.

use clap::ArgMatches;

use super::Session;
use crate::cli::line::Format;
use crate::cli::output::{self, Printer};
use crate::cli::progress::Watch;
use crate::cli::{interrupt, json};
use crate::families::entry::{ActorMutant, Entry, find};
use crate::reports::listed::{MutantSummary, UsageError};
use crate::reports::report::{MutantReport, Outcome};
use crate::search::Settings;
use crate::tell;

/// The mutants that a command selects.
pub struct Mutants {
    pub runnable: Vec<Mutant>,
    /// Says of each other mutant what it needs.
    skipped: Vec<String>,
    /// Whether the user has named one mutant.
    is_named: bool,
}

pub struct Mutant {
    entry: &'static dyn Entry,
    name: &'static str,
    /// With `--framework actor-model`, the instance and the flags that expose the mutant there.
    moved: Option<(MutantSummary, String)>,
}

impl Session<'_> {
    pub fn check_mutant(&self, entry: &dyn Entry, name: &str) -> Result<MutantReport, UsageError> {
        self.watch_mutant(entry, name, &|settings| entry.check_mutant(name, settings))
    }

    fn watch_mutant(
        &self,
        entry: &dyn Entry,
        name: &str,
        check: &dyn Fn(&Settings<'_>) -> Result<MutantReport, UsageError>,
    ) -> Result<MutantReport, UsageError> {
        let watch = Watch::start(format!("{} mutant {name}", entry.name()));
        let report = check(&Settings {
            progress: Some(&|progress| watch.report(progress)),
            // Each mutant is meant to violate one particular property. The search may find violations
            // of other properties first, so it must not stop at the first violation.
            fails_fast: false,
            ..self.settings.clone()
        });
        watch.finish();
        report
    }

    /// The mutants that the arguments of `mutants` select.
    pub fn select_mutants(&self, matches: &ArgMatches) -> Result<Mutants, UsageError> {
        let mutant = matches.get_one::<String>("mutant").map(String::as_str);
        let models = match matches.get_one::<String>("model") {
            Some(name) => vec![find(self.line.models, name)?],
            None => self.line.models.to_vec(),
        };
        let in_actors = matches
            .get_one::<String>("framework")
            .is_some_and(|f| f == "actor-model");
        let listed = |entry: &dyn Entry| -> Vec<(&'static str, Option<ActorMutant>)> {
            match in_actors {
                true => (entry.actor_mutants().into_iter())
                    .map(|m| (m.name(), Some(m)))
                    .collect(),
                false => entry.mutants().iter().map(|m| (m.mutant, None)).collect(),
            }
        };
        let all =
            (models.iter()).flat_map(|&entry| listed(entry).into_iter().map(move |m| (entry, m)));
        let (chosen, others): (Vec<_>, Vec<_>) =
            all.partition(|(_, (name, _))| mutant.is_none_or(|wanted| wanted == *name));
        if let (true, Some(name)) = (chosen.is_empty(), mutant) {
            let known = others.iter().map(|(_, (known, _))| *known);
            return Err(UsageError::unknown("mutant", name, known));
        }
        if in_actors && chosen.is_empty() {
            let why = "this model has only one framework: omit --framework";
            return Err(UsageError(why.to_owned()));
        }
        let (mut runnable, mut skipped) = (Vec::new(), Vec::new());
        for (entry, (name, in_actors)) in chosen {
            let moved = match in_actors {
                None => None,
                Some(ActorMutant::Exposed(moved, flags)) => Some((moved, flags)),
                Some(ActorMutant::Needs(_, feature)) => {
                    skipped.push(format!("{} {name} needs {feature}", entry.name()));
                    continue;
                }
            };
            runnable.push(Mutant { entry, name, moved });
        }
        if mutant.is_some() && runnable.is_empty() {
            let why = format!("{}, which ActorModel lacks", skipped.join("; "));
            return Err(UsageError(why));
        }
        Ok(Mutants {
            runnable,
            skipped,
            is_named: mutant.is_some(),
        })
    }

    /// Checks the mutants, and prints their reports. Returns the outcome of each, or `None` if
    /// Ctrl-C has interrupted a series of them.
    pub fn check_mutants(&self, mutants: Mutants) -> Result<Option<Vec<Outcome>>, UsageError> {
        let Mutants {
            runnable,
            skipped,
            is_named,
        } = mutants;
        let mut reports = Vec::new();
        interrupt::begin("mutant", runnable.len());
        for Mutant { entry, name, moved } in runnable {
            let report = match &moved {
                None => self.check_mutant(entry, name)?,
                Some((moved, flags)) => self.watch_mutant(entry, name, &|settings| {
                    entry.check_mutant_in(moved, flags, settings)
                })?,
            };
            let flags = moved.as_ref().map(|(_, flags)| flags.as_str());
            match self.format {
                Format::Json => json(&report),
                Format::Table => Printer::new(self.line, entry).mutant(&report, flags),
            }
            let outcome = report.outcome();
            let stops = self.stops_after(outcome, outcome == Outcome::NotAsExpected);
            reports.push(report);
            if stops {
                break;
            }
        }
        if interrupt::is_set() && !is_named {
            return Ok(None);
        }
        if self.format == Format::Table && !is_named {
            output::mutants(&reports);
        }
        if !skipped.is_empty() {
            tell!("Skipped in ActorModel:\n  {}", skipped.join("\n  "));
        }
        Ok(Some(reports.iter().map(MutantReport::outcome).collect()))
    }
}
