//! A command line for a single model. The model does not have to implement
//! [`Family`](crate::entry::Family).

use std::ffi::OsString;
use std::fmt::{self, Debug};
use std::path::Path;
use std::process::ExitCode;

use clap::{Args, Command};
use quorate_engine::check::note_strays;
use serde::Serialize;

use super::failure::failure;
use super::program::CommandLine;
use crate::families::built::{Built, Label, Purpose};
use crate::families::check::AnyModel;
use crate::families::checks::{Checks, InstanceSummary};
use crate::families::entry::{Entry, Searches, default_checks};
use crate::families::instances::{DEFAULT, Instance, instance, json, name_with_changes};
use crate::families::parameters::parameter_flags;
use crate::families::selection::Selection;
use crate::reports::presentation::Presentation;
use crate::reports::report::Report;
use crate::reports::summaries::UsageError;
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
    /// Makes the model.
    pub build: Build<P>,
}

impl<P: Args + Clone + Serialize + Sync + 'static> Program<P> {
    /// Runs the command line with these arguments. The first one is the program's name.
    pub fn main(mut self, arguments: Vec<OsString>) -> ExitCode {
        let command = arguments.first().map(|first| first.to_string_lossy());
        let command: &'static str = command.unwrap_or_default().into_owned().leak();
        let file = Path::new(command)
            .file_stem()
            .and_then(|stem| stem.to_str());
        let name = *self.name.get_or_insert(file.unwrap_or("model"));
        let entry: &'static dyn Entry = Box::leak(Box::new(self));
        let line = CommandLine {
            name: command,
            about: format!("Model checker for {name}").leak(),
            version: env!("CARGO_PKG_VERSION"),
            models: vec![entry].leak(),
            commands: &[],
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
        let named = (self.name(), DEFAULT.to_owned(), json(&self.parameters));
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
}

#[track_caller]
fn passed(report: Report) -> Report {
    note_strays(&report.stray_messages);
    if let Some(failure) = failure(&report) {
        panic!("{failure}");
    }
    report
}

impl<P: Args + Clone + Serialize + Sync + 'static> Entry for Program<P> {
    fn name(&self) -> &'static str {
        self.name.unwrap_or("model")
    }

    fn summary(&self) -> &'static str {
        "the model of this program"
    }

    fn presentation(&self) -> Presentation {
        Presentation::default()
    }

    fn instances(&self) -> Vec<InstanceSummary> {
        let instance = self.instance().map(|it| json(&it));
        InstanceSummary::all(self.name(), vec![instance], &Command::new(self.name()))
    }

    /// The report of the only instance needs no sentence.
    fn checks(&self) -> Result<Checks, UsageError> {
        let mut checks = default_checks(self)?;
        checks.summary.lines.clear();
        Ok(checks)
    }

    fn searches(&self, selection: &Selection, _: bool) -> Result<Searches<Selection>, UsageError> {
        Ok(Searches::only(selection.clone()))
    }

    /// The parameters shape only a search.
    fn flags(&self, purpose: Purpose, command: Command) -> Command {
        match purpose {
            Purpose::Sample => command,
            _ => parameter_flags::<P>(command),
        }
    }

    fn build(&self, selection: &Selection, _: Purpose) -> Result<Built, UsageError> {
        if let Some(name) = &selection.mutant {
            let why = format!("there is no mutant '{name}': {} has none", self.name());
            return Err(UsageError(why));
        }
        let name = selection.instance.as_deref().unwrap_or(DEFAULT);
        let instance = instance(self.name(), name, vec![self.instance()])?;
        let parameters = selection.flags.apply_to(self.parameters.clone())?;
        let mut label = Label {
            model: self.name(),
            selection: selection.clone(),
            instance: name_with_changes(
                instance.name,
                &json(&instance.parameters),
                &json(&parameters),
            ),
            parameters: json(&parameters),
            ..Label::default()
        };
        label.selection.instance = None;
        if !selection.flags.is_empty() {
            label.bounds = (Presentation::default().bounds)(&label.parameters);
        }
        let check = (self.build)(&parameters).map_err(UsageError)?;
        Ok(Built { check, label })
    }
}

impl<P> Debug for Program<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Program")
            .field("name", &self.name)
            .finish_non_exhaustive()
    }
}
