//! Defines `Family`, a set of models that differ only in parameters such as the number of servers.

use clap::{Args, Command};
use itertools::Itertools;
use serde::Serialize;
use serde_json::Value;

use super::built::{Built, Label, Purpose};
use super::check::AnyModel;
use super::entry::{Entry, find_mutant};
use super::instances::{
    DEFAULT, Instance, instance, json, name_with_changes, parameter_flags, with_flags,
};
use super::request::Request;
use super::selection::{Flags, Selection};
use crate::reports::model_view::Exhibit;
use crate::reports::presentation::Presentation;
use crate::reports::report::{AddedTable, Report};
use crate::reports::samples::{SampleReport, Sampling};
use crate::reports::summaries::{InstanceSummary, MutantSummary, UsageError};
use crate::reports::tours::{Tour, read_tours};
use crate::search::{Search, Settings};

/// A family of models that differ in their parameters. Every `Family` implements [`Entry`].
pub trait Family: Sync {
    /// The parameters. Each field must be a flag (`#[arg(long)]`), and a `bool` also needs
    /// `action = ArgAction::Set`.
    type Parameters: Args + Clone + Serialize;

    /// The family's name on the command line.
    const NAME: &'static str;

    /// The family's purpose, in a line.
    const SUMMARY: &'static str;

    /// The named instances. If the user names no instance, command-line flags apply to the instance
    /// called `default`. Without a `default` instance, the flags apply to the first in the list.
    fn instances() -> Vec<Instance<Self::Parameters>>;

    /// Rejects invalid parameters.
    ///
    /// # Errors
    ///
    /// A sentence that names the parameter and says what to do.
    fn validate(_parameters: &Self::Parameters) -> Result<(), String> {
        Ok(())
    }

    /// Builds the model. The parameters have passed [`validate`](Self::validate).
    fn model(parameters: &Self::Parameters) -> Box<dyn AnyModel>;

    /// Some models check liveness only if flags such as `--timers accurate` add an assumption. This
    /// function lists alternative assumptions, each as a string of flags.
    ///
    /// If `_parameters` enable no liveness property, `check --liveness` adds the first alternative
    /// that enables one. The user's flags override the added flags.
    ///
    /// Write each flag with a value, even a Boolean flag: `--recovery true`.
    ///
    /// `_parameters` has not been validated yet.
    fn liveness_assumptions(_parameters: &Self::Parameters) -> Vec<String> {
        Vec::new()
    }

    /// The mutants: variants of the model with a deliberate bug that a check must detect.
    fn mutants() -> Vec<MutantSummary> {
        Vec::new()
    }

    /// Builds the model of `mutant`, which must be listed in [`Family::mutants`].
    ///
    /// # Errors
    ///
    /// If the mutant does not support these parameters.
    fn mutant(
        parameters: &Self::Parameters,
        mutant: &str,
    ) -> Result<Box<dyn AnyModel>, UsageError> {
        let _ = parameters;
        unreachable!("{} lists no mutant {mutant}", Self::NAME)
    }

    /// Guided tours through runs of the model, in the format of [`read_tours`].
    const TOURS: &'static str = "";

    /// Additional tables for the report, such as the cost of a decision or a comparison with other
    /// protocols. `checked` has the reports of the default instances. `settings` apply to any
    /// further search that a table needs.
    fn tables(_checked: &[Report], _settings: &Settings<'_>) -> Vec<AddedTable> {
        Vec::new()
    }

    /// Set this if `tables` already shows which properties hold. `check MODEL` then prints the
    /// tables in place of the default instance's report.
    const TABULATES_REFUTED: bool = false;

    /// The titles, bounds and highlighted properties to show in reports. The default uses the raw
    /// property names and parameters.
    fn presentation() -> Presentation {
        Presentation::default()
    }
}

/// A selection of one family, whose parameters are not validated yet.
struct Chosen<P> {
    instance: Instance<P>,
    parameters: P,
    mutant: Option<MutantSummary>,
}

fn choose<F: Family>(
    family: &F,
    selection: &Selection,
) -> Result<Chosen<F::Parameters>, UsageError> {
    let mutant = selection.mutant.as_ref();
    let mutant = mutant.map(|name| find_mutant(family, name)).transpose()?;
    let own = mutant.as_ref().map_or(DEFAULT, |it| it.instance);
    let name = selection.instance.as_deref().unwrap_or(own);
    let instance = instance(F::NAME, name, F::instances())?;
    Ok(Chosen {
        parameters: with_flags(instance.parameters.clone(), &selection.flags)?,
        instance,
        mutant,
    })
}

/// Turns `why`, the model's reason for rejecting its parameters, into a usage error.
///
/// `why` may mention flags that the user never passed. Their values come from `instance`, so the
/// error shows those values too.
fn conflict(instance: &str, parameters: &Value, given: &Flags, why: String) -> UsageError {
    let words = why.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
    let mut inherited = Vec::new();
    for flag in words.filter(|word| word.starts_with("--")).unique() {
        match parameters.get(flag[2..].replace('-', "_")) {
            _ if given.has(flag) => {}
            Some(Value::String(text)) => inherited.push(format!("{flag} {text}")),
            Some(Value::Array(_)) => inherited.push(format!("its own {flag}")),
            Some(value) => inherited.push(format!("{flag} {value}")),
            None => {}
        }
    }
    if inherited.is_empty() || given.is_empty() {
        return UsageError(why);
    }
    let inherited = inherited.join(", ");
    UsageError(format!(
        "these flags do not fit the instance '{instance}', which has {inherited}:\n{why}"
    ))
}

/// A model with the search that its instance declares.
struct Searched {
    model: Box<dyn AnyModel>,
    declared: Option<Search>,
    /// Whether a flag has changed the instance's parameters.
    is_changed: bool,
}

impl AnyModel for Searched {
    /// If neither the user nor the instance has chosen a search, an unchanged instance gets
    /// `Search::Full`, which reproduces the state count that is recorded for it.
    fn run(&self, request: &Request<'_>) -> Report {
        let mut request = request.clone();
        request.settings.search = match (request.settings.search, self.declared) {
            (Search::Declared | Search::Automatic, Some(declared)) => declared,
            (Search::Automatic, None) if self.is_changed => Search::Subsumption,
            (Search::Declared | Search::Automatic, None) => Search::Full,
            (wanted, _) => wanted,
        };
        self.model.run(&request)
    }

    fn sampled(&self, settings: &Sampling) -> Result<SampleReport, UsageError> {
        self.model.sampled(settings)
    }

    fn exhibit(&self, mutant: Option<&MutantSummary>) -> Exhibit {
        self.model.exhibit(mutant)
    }
}

impl<F: Family> Entry for F {
    fn name(&self) -> &'static str {
        F::NAME
    }

    fn summary(&self) -> &'static str {
        F::SUMMARY
    }

    fn presentation(&self) -> Presentation {
        F::presentation()
    }

    fn instances(&self) -> Vec<InstanceSummary> {
        let instances = F::instances();
        instances.iter().map(|it| it.summary(F::NAME)).collect()
    }

    fn mutants(&self) -> Vec<MutantSummary> {
        F::mutants()
    }

    fn tours(&self) -> Vec<Tour> {
        read_tours(F::TOURS)
    }

    fn flags(&self, _: Purpose, command: Command) -> Command {
        parameter_flags::<F::Parameters>(command)
    }

    fn build(&self, selection: &Selection, _: Purpose) -> Result<Built, UsageError> {
        let chosen = choose(self, selection)?;
        let (instance, parameters) = (&chosen.instance, json(&chosen.parameters));
        F::validate(&chosen.parameters)
            .map_err(|why| conflict(instance.name, &parameters, &selection.flags, why))?;
        let model = match &chosen.mutant {
            None => F::model(&chosen.parameters),
            Some(mutant) => F::mutant(&chosen.parameters, mutant.mutant)?,
        };
        let is_changed = parameters != json(&instance.parameters);
        let label = Label {
            model: F::NAME,
            selection: selection.clone(),
            instance: name_with_changes(instance, &chosen.parameters),
            summary: if is_changed { "" } else { instance.summary },
            bounds: (F::presentation().bounds)(&parameters),
            parameters,
            presentation: F::presentation(),
            mutant: chosen.mutant,
            ..Label::default()
        };
        let check = Box::new(Searched {
            model,
            declared: instance.search,
            is_changed,
        });
        Ok(Built { check, label })
    }

    fn liveness_assumptions(&self, selection: &Selection) -> Vec<String> {
        let chosen = choose(self, selection);
        chosen.map_or(Vec::new(), |it| F::liveness_assumptions(&it.parameters))
    }

    fn tables(&self, checked: &[Report], settings: &Settings<'_>) -> Vec<AddedTable> {
        F::tables(checked, settings)
    }

    fn tabulates_refuted(&self) -> bool {
        F::TABULATES_REFUTED
    }
}
