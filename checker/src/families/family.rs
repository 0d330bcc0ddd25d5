//! Defines `Family`, a set of models that differ only in parameters such as the number of servers.

use clap::{Args, Command};
use serde::Serialize;

use super::built::{Label, Purpose};
use super::check::AnyModel;
use super::entry::{Example, Searches};
use super::instances::Instance;
use super::parameters::parameter_flags;
use super::selection::Selection;
use crate::reports::presentation::Presentation;
use crate::reports::report::{AddedTable, Report};
use crate::reports::summaries::{MutantSummary, UsageError};
use crate::search::Settings;

/// A family of models that differ in their parameters. Every `Family` implements
/// [`Entry`](super::entry::Entry).
///
/// Only the parameters, the name, the summary, the instances and the model are required.
pub trait Family: Sync {
    /// The parameters. Each field must be a flag (`#[arg(long)]`), and must be serialised under its
    /// own name. With `action = ArgAction::Set`, a flag can also turn an instance's `bool` off.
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

    /// Guided tours through runs of the model, in the format of [`read_tours`](crate::tours::read_tours).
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

    /// Adds to `label` what a report must say about these valid parameters, such as their bounds in
    /// words.
    fn describe(_parameters: &Self::Parameters, _purpose: Purpose, _label: &mut Label) {}

    /// Adds the flags that a command with this purpose takes. By default, each takes all.
    fn offered_flags(_purpose: Purpose, command: Command) -> Command {
        parameter_flags::<Self::Parameters>(command)
    }

    /// Applies the user's flags to the parameters of the selected instance. Override this if a flag
    /// has a further effect, or if the parameters depend on the mutant or on the command.
    ///
    /// # Errors
    ///
    /// If a flag is invalid, or does not go with another.
    fn select(
        instance: Self::Parameters,
        selection: &Selection,
        _purpose: Purpose,
    ) -> Result<Self::Parameters, UsageError> {
        selection.flags.apply_to(instance)
    }

    /// The searches with which `check` covers these valid parameters. By default, there is one.
    /// `_has_own_engine` is false if Stateright searches, which cannot lose writes.
    fn searches(
        parameters: &Self::Parameters,
        _has_own_engine: bool,
    ) -> Searches<Self::Parameters> {
        Searches::only(parameters.clone())
    }

    /// The examples with which the help of a command ends.
    fn examples(_purpose: Purpose) -> Vec<Example> {
        Vec::new()
    }
}
