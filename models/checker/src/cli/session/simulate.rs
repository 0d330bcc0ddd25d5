//! The command `simulate`.

use clap::ArgMatches;

use super::{Session, worst};
use crate::cli::line::Format;
use crate::cli::output::{self, Printer};
use crate::cli::progress::Watch;
use crate::cli::shard::Work;
use crate::cli::verdict::NOTHING_CHECKED;
use crate::cli::{arguments, json};
use crate::families::entry::{Entry, Subject};
use crate::families::swarm;
use crate::reports::listed::UsageError;
use crate::reports::report::Outcome;
use crate::search::{Settings, Walks};

impl Session<'_> {
    /// Takes random walks through an instance or a mutant.
    pub fn simulate(
        &self,
        entry: &dyn Entry,
        subject: Subject<'_>,
        flags: &ArgMatches,
    ) -> Result<Outcome, UsageError> {
        let (mut walks, first_seed) = arguments::walks(flags)?;
        let is_named = matches!(flags.try_get_one::<String>("instance"), Ok(Some(_)));
        let is_chosen = is_named
            || matches!(subject, Subject::Mutant { .. })
            || arguments::has_parameters(entry, flags);
        if arguments::wants_swarm(flags) && is_chosen {
            let why =
                "--swarm chooses the parameters: omit --instance, --mutant and all parameters";
            return Err(UsageError(why.to_owned()));
        }
        let work = match subject {
            Subject::Instance(_) => Work::Walks,
            Subject::Mutant { .. } => Work::MutantWalks,
        };
        let part = self.begin(work, walks.count);
        let offsets = (part.shard()).map_or(0..walks.count, |shard| shard.range(walks.count));
        walks.count = offsets.end - offsets.start;
        let outcome = (walks.count > 0)
            .then(|| self.walk(entry, subject, flags, walks, first_seed + offsets.start))
            .transpose()?;
        part.end(outcome);
        Ok(worst(outcome.into_iter()))
    }

    fn walk(
        &self,
        entry: &dyn Entry,
        subject: Subject<'_>,
        flags: &ArgMatches,
        walks: Walks,
        first_seed: u64,
    ) -> Result<Outcome, UsageError> {
        let watch = Watch::start(format!("{}, {subject}", entry.name()));
        let settings = Settings {
            walks: Some(walks),
            first_seed,
            progress: Some(&|progress| watch.report(progress)),
            ..self.settings.clone()
        };
        let printer = Printer::new(self.line, entry);
        match subject {
            Subject::Instance(instance) => {
                let report = match arguments::wants_swarm(flags) {
                    true => swarm::run(entry, walks, &settings),
                    false => entry.check(instance, flags, &settings),
                };
                watch.finish();
                let report = report?;
                match self.format {
                    Format::Json => json(&report),
                    Format::Table => printer.simulated(&report),
                }
                // Random walks never cover every state, so `NotExhausted` normally counts as a
                // success. The exceptions are a simulation that had no property or no state to check,
                // and one in which a walk gave up on a goal.
                let has_given_up = report.walked.as_ref().is_some_and(|it| it.given_up > 0);
                let is_empty = report.properties.is_empty() && report.unchecked.is_empty();
                Ok(match report.outcome() {
                    Outcome::NotExhausted if is_empty && !arguments::wants_swarm(flags) => {
                        eprintln!("{NOTHING_CHECKED}");
                        Outcome::NotExhausted
                    }
                    Outcome::AsExpected | Outcome::NotExhausted if report.states.unique == 0 => {
                        Outcome::NotExhausted
                    }
                    Outcome::NotExhausted if !has_given_up => Outcome::AsExpected,
                    outcome => outcome,
                })
            }
            Subject::Mutant { name, instance } => {
                if instance.is_some() || arguments::has_parameters(entry, flags) {
                    let why = "a mutant is simulated in its own instance: omit --instance and all parameters";
                    return Err(UsageError(why.to_owned()));
                }
                let report = entry.check_mutant(name, &settings);
                watch.finish();
                let report = report?;
                match self.format {
                    Format::Json => json(&report),
                    Format::Table => {
                        printer.mutant(&report, None);
                        output::print_seeds(report.seeds, report.found);
                    }
                }
                Ok(report.outcome())
            }
        }
    }
}
