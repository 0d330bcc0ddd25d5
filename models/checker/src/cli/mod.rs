//! The command line: parses, dispatches, and turns outcomes into exit codes.
//!
//! 0 as expected, 1 not as expected, 2 wrong usage, 3 not exhausted.

use std::ffi::OsString;
use std::fmt::{self, Debug};
use std::io::{IsTerminal, stderr};
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use clap::{ArgMatches, Command};

use crate::entry::{Entry, InstanceSummary, Subject, UsageError, find, no_flags};
use crate::explorer::{ServeError, Site};
use crate::instances::DEFAULT;
use crate::report::{AddedTable, CheckReport, Engine, MutantReport, Outcome};
use crate::{FingerprintBits, Options, Progress, Settings};

mod arguments;
mod output;
mod progress;
mod summary;
#[cfg(test)]
mod tests;

pub use arguments::Format;
pub use output::{json, print, tables};
use progress::Watch;

const WRONG_USAGE: u8 = 2;

/// The command line of a program that checks models.
#[derive(Clone, Copy)]
pub struct CommandLine {
    /// The command that starts the program, as a user types it.
    pub name: &'static str,
    /// The program's purpose in a line, without a full stop.
    pub about: &'static str,
    /// Its version.
    pub version: &'static str,
    /// The models, in the order in which they are checked.
    pub models: &'static [&'static dyn Entry],
    /// Commands that the program has beside the checker's.
    pub commands: &'static [&'static dyn AddedCommand],
}

/// A command of a program, beside those of the checker.
pub trait AddedCommand: Sync {
    /// Its name and its arguments. Those of the checker that are global are understood, too.
    fn command(&self) -> Command;

    /// Runs it.
    ///
    /// # Errors
    ///
    /// If the usage is wrong: exit code 2.
    fn run(&self, matches: &ArgMatches, format: Format) -> Result<Outcome, UsageError>;
}

impl Debug for CommandLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let models: Vec<&str> = self.models.iter().map(|model| model.name()).collect();
        f.debug_struct("CommandLine")
            .field("name", &self.name)
            .field("models", &models)
            .finish_non_exhaustive()
    }
}

impl CommandLine {
    /// Runs it with these arguments, the program's name first.
    pub fn run(&self, arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
        // Wrong usage that the parser finds itself ends with exit code 2 here.
        let matches = arguments::command(self).get_matches_from(arguments);
        match dispatch(self, &matches) {
            Ok(outcome) => ExitCode::from(outcome.exit_code()),
            Err(error) => {
                eprintln!("error: {error}");
                ExitCode::from(WRONG_USAGE)
            }
        }
    }
}

fn dispatch(line: &CommandLine, matches: &ArgMatches) -> Result<Outcome, UsageError> {
    let session = Session {
        line,
        format: *matches.get_one("format").expect("has a default"),
        threads: arguments::threads(matches),
        memory_max: arguments::memory_max(matches),
        time_max: arguments::time_max(matches),
        fingerprint_bits: arguments::fingerprint_bits(matches),
        caches_properties: !matches.get_flag("no-property-cache"),
        is_verbose: matches.get_flag("verbose"),
    };
    match matches.subcommand() {
        None | Some(("check" | "mutants" | "simulate", _)) => stop_when_interrupted(),
        Some((command, _)) => arguments::refuse_search_flags(matches, command)?,
    }
    match matches.subcommand() {
        None => session.check_all(line.models, None, Engine::default()),
        Some(("list", list)) => {
            match (list.get_one::<String>("model"), session.format) {
                (Some(name), format) => output::list(&[find(line.models, name)?], format),
                (None, Format::Json) => output::list(line.models, Format::Json),
                (None, Format::Table) => output::list_models(line),
            }
            Ok(Outcome::AsExpected)
        }
        Some(("check", check)) => {
            let engine = check.get_one::<Engine>("engine").copied();
            let instance = check.get_one::<String>("instance").map(String::as_str);
            match check.subcommand() {
                None => {
                    let except = arguments::except(check);
                    let models = line.models.iter().copied();
                    let models = models.filter(|model| !except.contains(&model.name()));
                    let models: Vec<_> = models.collect();
                    session.check_all(&models, instance, engine.unwrap_or_default())
                }
                // Flags may stand before the model's name or after it.
                Some((name, flags)) => {
                    let entry = find(line.models, name)?;
                    let after = flags.try_get_one::<String>("instance").ok().flatten();
                    let instance = after.map(String::as_str).or(instance);
                    let after = flags.try_get_one::<Engine>("engine").ok().flatten();
                    let engine = after.copied().or(engine).unwrap_or_default();
                    session.check_model(entry, instance, flags, engine)
                }
            }
        }
        Some(("mutants", mutants)) => {
            let model = mutants.get_one::<String>("model").map(String::as_str);
            let mutant = mutants.get_one::<String>("mutant").map(String::as_str);
            session.mutants(model, mutant)
        }
        Some(("simulate", simulate)) => session.simulate(simulate),
        Some(("explore", explore)) => {
            let alone;
            let (entry, subject, flags) = match (explore.subcommand(), line.models) {
                // The page has all models.
                (None, [first, ..]) => {
                    alone = no_flags(*first);
                    (*first, Subject::Instance(DEFAULT), &alone)
                }
                _ => opened(line, explore)?,
            };
            let address = explore.get_one::<String>("address");
            let address = address.expect("it has a default");
            let opened = entry.open(subject, flags)?;
            let cannot_serve = |error: ServeError| UsageError(error.to_string());
            let site = Site::claim(address).map_err(cannot_serve)?;
            let name = entry.name();
            eprintln!("{name}, {subject}; Ctrl-C ends the Explorer");
            site.announce().map_err(cannot_serve)?;
            site.serve(opened, line.models)
        }
        Some(("draw", draw)) => {
            let (entry, subject, flags) = opened(line, draw)?;
            output::diagram(&entry.open(subject, flags)?, flags)?;
            Ok(Outcome::AsExpected)
        }
        Some((name, matches)) => {
            let mut added = line.commands.iter();
            let command = added.find(|command| command.command().get_name() == name);
            let command = command.expect("the parser knows the command");
            command.run(matches, session.format)
        }
    }
}

/// The model that a command opens, its instance or mutant, and its flags.
fn opened<'a>(
    line: &CommandLine,
    command: &'a ArgMatches,
) -> Result<(&'static dyn Entry, Subject<'a>, &'a ArgMatches), UsageError> {
    let (name, flags) = command.subcommand().expect("the parser demands a model");
    let entry = find(line.models, name)?;
    let named = |argument| flags.get_one::<String>(argument).map(String::as_str);
    let subject = Subject::named(named("instance"), named("mutant"));
    Ok((entry, subject, flags))
}

/// How this run of the program checks and reports.
struct Session<'a> {
    line: &'a CommandLine,
    format: Format,
    threads: usize,
    memory_max: usize,
    time_max: Option<Duration>,
    fingerprint_bits: FingerprintBits,
    caches_properties: bool,
    /// Whether every instance, claim and run is told.
    is_verbose: bool,
}

/// Whether Ctrl-C was pressed.
static INTERRUPT: AtomicBool = AtomicBool::new(false);

/// Lets Ctrl-C stop a search, so that what it found is still reported; a second one ends the program.
fn stop_when_interrupted() {
    let stop = || {
        if INTERRUPT.swap(true, Ordering::Relaxed) {
            std::process::exit(i32::from(Outcome::NotExhausted.exit_code()));
        }
    };
    if let Err(error) = ctrlc::set_handler(stop) {
        eprintln!("warning: Ctrl-C will end the program without a report: {error}");
    }
}

impl Session<'_> {
    /// Checks the instances of these models that are checked by default, or those of the given name.
    fn check_all(
        &self,
        models: &[&dyn Entry],
        instance: Option<&str>,
        engine: Engine,
    ) -> Result<Outcome, UsageError> {
        let start = Instant::now();
        let is_chosen = |listed: &InstanceSummary| {
            instance.map_or(listed.by_default, |name| name == listed.instance)
        };
        let all = || models.iter().flat_map(|model| model.instances());
        let count = all().filter(is_chosen).count();
        if let (0, Some(name)) = (count, instance) {
            let known = all().map(|listed| listed.instance);
            return Err(UsageError::unknown("instance", name, known));
        }
        // Who names an instance wants to see it.
        let is_told_whole = self.is_verbose || instance.is_some();
        let mut reports = Vec::new();
        for entry in models {
            let flags = no_flags(*entry);
            let first = reports.len();
            for listed in entry.instances().iter().filter(|listed| is_chosen(listed)) {
                let place = format!("{}/{count} ", reports.len() + 1);
                reports.push(self.check(&place, *entry, listed.instance, &flags, engine)?);
            }
            if self.format == Format::Table && !is_told_whole && reports.len() > first {
                summary::model(self.line, entry.name(), &reports[first..]);
            }
        }
        let tables = match instance {
            None => models
                .iter()
                .flat_map(|entry| self.tables(*entry, &reports))
                .collect(),
            Some(_) => Vec::new(),
        };
        if self.format == Format::Table {
            if is_told_whole {
                output::checks(self.line, &reports);
            } else {
                output::exceptions(self.line, &reports);
                summary::refuted(self.line, &reports);
            }
            output::tables(&tables);
            summary::headline(&reports, start.elapsed());
        }
        let is_complete = tables.iter().all(|table| table.is_complete);
        let incomplete = (!is_complete).then_some(Outcome::NotExhausted);
        Ok(worst(
            reports.iter().map(CheckReport::outcome).chain(incomplete),
        ))
    }

    /// Checks one instance of a model: the one named, or `default` if parameters are given; or without
    /// either all that are checked by default.
    fn check_model(
        &self,
        entry: &dyn Entry,
        instance: Option<&str>,
        flags: &ArgMatches,
        engine: Engine,
    ) -> Result<Outcome, UsageError> {
        let has_parameters = arguments::has_parameters(entry, flags);
        let Some(name) = instance.or_else(|| has_parameters.then_some(DEFAULT)) else {
            return self.check_all(&[entry], None, engine);
        };
        let report = self.check("", entry, name, flags, engine)?;
        if self.format == Format::Table {
            output::checks(self.line, std::slice::from_ref(&report));
        }
        Ok(report.outcome())
    }

    /// The tables of a model beside its checks, which are among these.
    fn tables(&self, entry: &dyn Entry, checked: &[CheckReport]) -> Vec<AddedTable> {
        let mut models = checked.chunk_by(|one, next| one.model == next.model);
        let its = models.find(|reports| reports[0].model == entry.name());
        let watch = Watch::start(format!("{} beside its checks", entry.name()));
        let tables = entry.tables(its.unwrap_or_default(), &self.options(&|p| watch.report(p)));
        watch.finish(None);
        if self.format == Format::Json {
            let objects = tables.iter().flat_map(|table| &table.objects);
            objects.for_each(|object| output::print(object));
        }
        tables
    }

    /// Checks one instance, which is at this place of all.
    fn check(
        &self,
        place: &str,
        entry: &dyn Entry,
        instance: &str,
        flags: &ArgMatches,
        engine: Engine,
    ) -> Result<CheckReport, UsageError> {
        let watch = Watch::start(format!("{place}{} {instance}", entry.name()));
        let report = entry.check_with(
            instance,
            flags,
            engine,
            &self.settings(&|p| watch.report(p)),
        );
        let is_told = self.is_verbose || !stderr().is_terminal();
        let told = report.as_ref().ok().filter(|_| is_told);
        watch.finish(told.map(output::check_line));
        let report = report?;
        if self.format == Format::Json {
            output::json(&report);
        }
        Ok(report)
    }

    fn mutants(&self, model: Option<&str>, mutant: Option<&str>) -> Result<Outcome, UsageError> {
        let models = match model {
            Some(name) => vec![find(self.line.models, name)?],
            None => self.line.models.to_vec(),
        };
        let all = models
            .iter()
            .flat_map(|&entry| entry.mutants().into_iter().map(move |m| (entry, m.mutant)));
        let (chosen, others): (Vec<_>, Vec<_>) =
            all.partition(|(_, name)| mutant.is_none_or(|wanted| wanted == *name));
        if let (true, Some(name)) = (chosen.is_empty(), mutant) {
            let known = others.iter().map(|(_, known)| *known);
            return Err(UsageError::unknown("mutant", name, known));
        }
        let mut reports = Vec::new();
        for (entry, name) in chosen {
            let watch = Watch::start(format!("{} mutant {name}", entry.name()));
            let report = entry.check_mutant_with(name, &self.settings(&|p| watch.report(p)));
            watch.finish(None);
            let report = report?;
            self.tell_mutant(&report);
            reports.push(report);
        }
        if self.format == Format::Table {
            output::mutants(&reports);
        }
        Ok(worst(reports.iter().map(MutantReport::outcome)))
    }

    /// Takes random walks through a model, or through a mutant's.
    fn simulate(&self, matches: &ArgMatches) -> Result<Outcome, UsageError> {
        let (entry, subject, flags) = opened(self.line, matches)?;
        let watch = Watch::start(format!("{}, {subject}", entry.name()));
        let progress = |progress: &Progress| watch.report(progress);
        let mut settings = self.settings(&progress);
        settings.options.walks = Some(arguments::walks(flags));
        match subject {
            Subject::Instance(instance) => {
                let report = entry.check_with(instance, flags, Engine::default(), &settings);
                watch.finish(None);
                let report = report?;
                match self.format {
                    Format::Json => output::json(&report),
                    Format::Table => output::simulated(self.line, &report),
                }
                // That no walk refutes a claim is all that can be asked for.
                Ok(match report.outcome() {
                    Outcome::NotExhausted => Outcome::AsExpected,
                    outcome => outcome,
                })
            }
            Subject::Mutant { name, instance } => {
                if instance.is_some() || arguments::has_parameters(entry, flags) {
                    let why = "a mutant is simulated in the instance that shows it: leave --instance and parameters out";
                    return Err(UsageError(why.to_owned()));
                }
                let report = entry.check_mutant_with(name, &settings);
                watch.finish(None);
                let report = report?;
                self.tell_mutant(&report);
                Ok(report.outcome())
            }
        }
    }

    fn tell_mutant(&self, report: &MutantReport) {
        match self.format {
            Format::Json => output::json(report),
            Format::Table => output::mutant(self.line, report),
        }
    }

    fn settings<'a>(&self, progress: &'a (dyn Fn(&Progress) + Sync)) -> Settings<'a> {
        Settings {
            options: self.options(progress),
            caches_properties: self.caches_properties,
        }
    }

    fn options<'a>(&self, progress: &'a (dyn Fn(&Progress) + Sync)) -> Options<'a> {
        Options {
            threads: self.threads,
            memory_max: self.memory_max,
            time_max: self.time_max,
            interrupt: Some(&INTERRUPT),
            fingerprint_bits: self.fingerprint_bits,
            stop_at: None,
            walks: None,
            progress: Some(progress),
        }
    }
}

fn worst(outcomes: impl Iterator<Item = Outcome>) -> Outcome {
    outcomes.max().unwrap_or(Outcome::AsExpected)
}
