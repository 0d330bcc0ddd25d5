//! A command line for a single model. The model does not have to implement
//! [`Family`](crate::entry::Family).

use std::ffi::OsString;
use std::fmt::{self, Debug};
use std::path::Path;
use std::process::ExitCode;

use clap::{ArgMatches, Args, Command};
use serde::Serialize;

use super::failure;
use super::line::{AddedCommand, CommandLine};
use crate::families::check::AnyModel;
use crate::families::entry::{Entry, Subject};
use crate::families::instances::{
    DEFAULT, Instance, instance, json, named, parameter_flags, with_flags,
};
use crate::reports::listed::About;
use crate::reports::listed::{InstanceSummary, MutantSummary, Named, UsageError};
use crate::reports::opened::Opened;
use crate::reports::presentation::Presentation;
use crate::reports::report::{MutantReport, Report};
use crate::search::{Engine, Search, Settings};

const SUMMARY: &str = "check every reachable state";

/// Makes the model for some parameters, or says why they are invalid.
pub type Build<P> = Box<dyn Fn(&P) -> Result<Box<dyn AnyModel>, String> + Sync>;

/// What Stateright's checker confirms in a test.
#[derive(Clone, Copy, Eq, PartialEq)]
pub(crate) enum Confirmed {
    Safety,
    /// Safety and liveness.
    Liveness,
}

/// A command-line program that checks one model. Each field of the parameters `P` is a flag.
pub struct Program<P> {
    /// The model's name. The default is the program's file name.
    pub name: Option<&'static str>,
    /// The parameters that apply if no flag is given.
    pub parameters: P,
    /// The titles of the properties and the description of the bounds, for reports.
    pub presentation: Presentation,
    /// Makes the model.
    pub build: Build<P>,
}

impl<P: Args + Clone + Serialize + Sync + 'static> Program<P> {
    pub(crate) fn main_with_commands(
        mut self,
        mut arguments: Vec<OsString>,
        commands: &'static [&'static dyn AddedCommand],
    ) -> ExitCode {
        let command = arguments.first().map(|first| first.to_string_lossy());
        let command: &'static str = command.unwrap_or_default().into_owned().leak();
        let file = Path::new(command)
            .file_stem()
            .and_then(|stem| stem.to_str());
        let name = *self.name.get_or_insert(file.unwrap_or("model"));
        insert_model_name(&mut arguments, name);
        let entry: &'static dyn Entry = Box::leak(Box::new(self));
        let line = CommandLine {
            name: command,
            about: format!("Model checker for {name}").leak(),
            version: env!("CARGO_PKG_VERSION"),
            models: vec![entry].leak(),
            commands,
        };
        line.run(arguments)
    }

    /// Checks the model without printing anything.
    ///
    /// # Panics
    ///
    /// If the parameters are invalid.
    #[track_caller]
    pub fn check(&self) -> Report {
        self.checked(None)
    }

    #[track_caller]
    fn checked(&self, confirmed: Option<Confirmed>) -> Report {
        let model = match (self.build)(&self.parameters) {
            Ok(model) => model,
            Err(why) => panic!("{why}"),
        };
        let named = named(self.name(), &self.instance(), &self.parameters);
        let settings = Settings {
            engine: confirmed.map_or(Engine::Quorate, |_| Engine::Stateright),
            search: Search::Automatic,
            confirms_liveness: confirmed == Some(Confirmed::Liveness),
            ..Settings::default()
        };
        model.check_instance(named, &settings)
    }

    /// Like [`check`](Self::check), for a test.
    ///
    /// # Panics
    ///
    /// If the check does not pass. The message has the counterexamples.
    #[track_caller]
    pub fn assert_properties(&self) -> Report {
        passed(self.checked(None))
    }

    /// Like [`assert_properties`](Self::assert_properties), with `--engine stateright`. The caller
    /// has asked only for what Stateright confirms, so other properties may stay unchecked.
    #[track_caller]
    pub(crate) fn assert_with_stateright(&self, confirmed: Confirmed) -> Report {
        let mut report = self.checked(Some(confirmed));
        report.excused.clone_from(&report.unchecked);
        passed(report)
    }

    fn instance(&self) -> Instance<P> {
        Instance::new(DEFAULT, SUMMARY, self.parameters.clone())
    }

    fn model(
        &self,
        name: &str,
        flags: &ArgMatches,
    ) -> Result<(Named, Box<dyn AnyModel>), UsageError> {
        let instance = instance(self.name(), name, vec![self.instance()])?;
        let parameters = with_flags(self.parameters.clone(), flags)?;
        let model = (self.build)(&parameters).map_err(UsageError)?;
        Ok((named(self.name(), &instance, &parameters), model))
    }

    fn no_mutant(&self, name: &str) -> UsageError {
        UsageError(format!(
            "there is no mutant '{name}': {} has none",
            self.name()
        ))
    }
}

#[track_caller]
fn passed(report: Report) -> Report {
    if let Some(failure) = failure(&report) {
        panic!("{failure}");
    }
    report
}

/// Lets the user omit the model's name. If the subcommand expects that name and it is missing, this
/// function inserts `name`.
fn insert_model_name(arguments: &mut Vec<OsString>, name: &str) {
    let commands = ["check", "simulate", "explore", "draw", "list", "export"];
    let is_command = |argument: &OsString| commands.iter().any(|command| argument == command);
    let Some(command) = arguments.iter().skip(1).position(is_command) else {
        return;
    };
    let after = command + 2;
    if arguments.get(after).is_none_or(|next| next != name) {
        arguments.insert(after, name.into());
    }
}

impl<P: Args + Clone + Serialize + Sync + 'static> Entry for Program<P> {
    fn name(&self) -> &'static str {
        self.name.unwrap_or("model")
    }

    fn summary(&self) -> &'static str {
        "the model of this program"
    }

    fn presentation(&self) -> Presentation {
        self.presentation.clone()
    }

    fn instances(&self) -> Vec<InstanceSummary> {
        vec![self.instance().summary(self.name())]
    }

    fn flags(&self, command: Command) -> Command {
        parameter_flags::<P>(command)
    }

    fn check(
        &self,
        instance: &str,
        flags: &ArgMatches,
        settings: &Settings<'_>,
    ) -> Result<Report, UsageError> {
        let (named, model) = self.model(instance, flags)?;
        let mut report = model.check_instance(named, settings);
        report.present(&self.presentation);
        Ok(report)
    }

    fn check_mutant_in(
        &self,
        mutant: &MutantSummary,
        _: &str,
        _: &Settings<'_>,
    ) -> Result<MutantReport, UsageError> {
        Err(self.no_mutant(mutant.mutant))
    }

    fn check_mutant(&self, name: &str, _: &Settings<'_>) -> Result<MutantReport, UsageError> {
        Err(self.no_mutant(name))
    }

    fn parameters(&self, _: Subject<'_>, flags: &ArgMatches) -> Option<serde_json::Value> {
        Some(json(&with_flags(self.parameters.clone(), flags).ok()?))
    }

    fn open(&self, subject: Subject<'_>, flags: &ArgMatches) -> Result<Opened, UsageError> {
        let ((model, instance, _), built) = match subject {
            Subject::Instance(name) => self.model(name, flags)?,
            Subject::Mutant { name, .. } => return Err(self.no_mutant(name)),
        };
        let about = About {
            model,
            instance,
            summary: SUMMARY,
            mutant: None,
        };
        let exhibit = built.exhibit(None).presented(self.presentation.clone());
        Ok(Opened { about, exhibit })
    }
}

impl<P> Debug for Program<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Program")
            .field("name", &self.name)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_of_the_only_model_may_be_given_or_omitted() {
        let completed = |line: &str| {
            let mut arguments: Vec<OsString> = line.split(' ').map(OsString::from).collect();
            insert_model_name(&mut arguments, "lock");
            arguments.join(" ".as_ref())
        };
        assert_eq!(completed("check"), "check");
        assert_eq!(completed("p check lock -v"), "p check lock -v");
        assert_eq!(
            completed("p check --property lock"),
            "p check lock --property lock"
        );
        assert_eq!(
            completed("p --threads 1 simulate"),
            "p --threads 1 simulate lock"
        );
    }
}
