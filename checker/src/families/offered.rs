//! Erases the types of a [`Family`], so that the command line and the Explorer can use it.

use clap::{Arg, Command};
use itertools::Itertools;
use serde_json::Value;

use super::built::{Built, Label, Purpose};
use super::check::AnyModel;
use super::checks::{Checks, InstanceSummary};
use super::entry::{
    Entry, Example, SEARCH_HEADING, Searches, default_checks, default_searches, find_mutant,
};
use super::family::Family;
use super::instances::{DEFAULT, Instance, Method, instance, json, name_with_changes};
use super::parameters::parameter_flags;
use super::request::Request;
use super::selection::{Flags, Selection};
use super::variant::VariantOf;
use crate::reports::model_view::ModelView;
use crate::reports::presentation::Presentation;
use crate::reports::report::{AddedTable, Report};
use crate::reports::samples::{SampleReport, Sampling};
use crate::reports::summaries::{MutantSummary, UsageError};
use crate::reports::tours::{Tour, read_tours};
use crate::search::{Search, Settings};

/// A [`Family`] as a program offers it: unchanged, or as a [`VariantOf`] it.
pub trait Offered: Sync {
    /// The family.
    type Family: Family;

    /// The changes, if there are any.
    fn variant(&self) -> Option<&VariantOf<Self::Family>>;

    /// The valid parameters that `selection` denotes.
    ///
    /// # Errors
    ///
    /// If there is no such instance or mutant, or the flags are invalid.
    fn parameters(
        &self,
        selection: &Selection,
        purpose: Purpose,
    ) -> Result<ParametersOf<Self>, UsageError>
    where
        Self: Sized,
    {
        Ok(choose_valid(self, selection, purpose)?.parameters)
    }
}

type ParametersOf<O> = <<O as Offered>::Family as Family>::Parameters;

impl<F: Family> Offered for F {
    type Family = F;

    fn variant(&self) -> Option<&VariantOf<F>> {
        None
    }
}

impl<F: Family> Offered for VariantOf<F> {
    type Family = F;

    fn variant(&self) -> Option<&Self> {
        Some(self)
    }
}

/// What a selection denotes.
struct Chosen<P> {
    instance: Instance<P>,
    parameters: P,
    mutant: Option<MutantSummary>,
}

/// The parameters are not validated yet.
fn choose<O: Offered>(
    offered: &O,
    selection: &Selection,
    purpose: Purpose,
) -> Result<Chosen<ParametersOf<O>>, UsageError> {
    let mutant = match &selection.mutant {
        Some(_) if offered.variant().is_some() => {
            let why = "a variant has no planted bugs: omit --mutant";
            return Err(UsageError(why.to_owned()));
        }
        Some(name) => Some(find_mutant(offered, name)?),
        None => None,
    };
    let name = match (&selection.instance, &mutant) {
        (Some(name), _) => name,
        // The instance of a bug that only random runs find is too large for another command.
        (None, Some(mutant))
            if [Purpose::Check, purpose].contains(&offered.purpose_of_mutant(mutant)) =>
        {
            mutant.instance
        }
        (None, _) => DEFAULT,
    };
    let instance = instance(O::Family::NAME, name, <O::Family as Family>::instances())?;
    let mut parameters = O::Family::select(instance.parameters.clone(), selection, purpose)?;
    if let Some(variant) = offered.variant() {
        (variant.change)(&mut parameters);
    }
    Ok(Chosen {
        instance,
        parameters,
        mutant,
    })
}

fn choose_valid<O: Offered>(
    offered: &O,
    selection: &Selection,
    purpose: Purpose,
) -> Result<Chosen<ParametersOf<O>>, UsageError> {
    let chosen = choose(offered, selection, purpose)?;
    O::Family::validate(&chosen.parameters).map_err(|why| {
        let parameters = json(&chosen.parameters);
        conflict(chosen.instance.name, &parameters, &selection.flags, why)
    })?;
    Ok(chosen)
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
struct WithDeclaredSearch {
    model: Box<dyn AnyModel>,
    declared: Option<Search>,
    /// Whether a flag has changed the instance's parameters.
    is_changed: bool,
}

impl AnyModel for WithDeclaredSearch {
    /// If neither the user nor the instance has chosen a search, an unchanged instance gets
    /// `Search::Full`, which reproduces the state count that is recorded for it.
    fn run(&self, request: &Request<'_>) -> Report {
        let mut request = request.clone();
        request.settings.search = match (request.settings.search, self.declared) {
            (wanted, Some(Search::Declared)) => wanted,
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

    fn exhibit(&self, mutant: Option<&MutantSummary>) -> ModelView {
        self.model.exhibit(mutant)
    }
}

impl<F: Family, O: Offered<Family = F>> Entry for O {
    fn name(&self) -> &'static str {
        F::NAME
    }

    fn summary(&self) -> &'static str {
        F::SUMMARY
    }

    fn presentation(&self) -> Presentation {
        let mut presentation = <F as Family>::presentation();
        if let Some(variant) = self.variant() {
            presentation.heading = Some(variant.heading);
        }
        presentation
    }

    fn instances(&self) -> Vec<InstanceSummary> {
        let instances = <F as Family>::instances().into_iter();
        let erased = instances.map(|instance| instance.map(|it| json(&it)));
        InstanceSummary::all(self.name(), erased.collect(), &all_flags::<F>())
    }

    fn mutants(&self) -> Vec<MutantSummary> {
        match self.variant() {
            Some(_) => Vec::new(),
            None => <F as Family>::mutants(),
        }
    }

    fn tours(&self) -> Vec<Tour> {
        read_tours(F::TOURS)
    }

    fn flags(&self, purpose: Purpose, command: Command) -> Command {
        F::offered_flags(purpose, command)
    }

    fn build(&self, selection: &Selection, purpose: Purpose) -> Result<Built, UsageError> {
        let chosen = choose_valid(self, selection, purpose)?;
        let model = match &chosen.mutant {
            None => F::model(&chosen.parameters),
            Some(mutant) => F::mutant(&chosen.parameters, mutant.mutant)?,
        };
        let instance = chosen.instance.map(|it| json(&it));
        let parameters = json(&chosen.parameters);
        let is_changed = parameters != instance.parameters;
        let presentation = self.presentation();
        let mut label = Label {
            model: self.name(),
            selection: selection.clone(),
            instance: name_with_changes(instance.name, &instance.parameters, &parameters),
            summary: if is_changed { "" } else { instance.summary },
            bounds: (presentation.bounds)(&parameters),
            parameters,
            presentation,
            mutant: chosen.mutant,
            ..Label::default()
        };
        F::describe(&chosen.parameters, purpose, &mut label);
        let check = Box::new(WithDeclaredSearch {
            model,
            declared: instance.search,
            is_changed,
        });
        Ok(Built { check, label })
    }

    fn selection(&self) -> Selection {
        Selection {
            model: self.name().to_owned(),
            variant: self.variant().map(|it| it.program.clone()),
            ..Selection::default()
        }
    }

    fn checks(&self) -> Result<Checks, UsageError> {
        match self.variant() {
            Some(variant) => variant.checks(),
            None => default_checks(self),
        }
    }

    fn searches(
        &self,
        selection: &Selection,
        has_own_engine: bool,
    ) -> Result<Searches<Selection>, UsageError> {
        let parser = all_flags::<F>();
        if !selects_size(selection, &parser) {
            return default_searches(self, selection, has_own_engine);
        }
        let parameters = choose_valid(self, selection, Purpose::Check)?.parameters;
        let searches = <F as Family>::searches(&parameters, has_own_engine);
        let selected = json(&parameters);
        Ok(searches.map(|searched| Selection {
            flags: selection
                .flags
                .changed(&parser, &selected, &json(&searched)),
            ..selection.clone()
        }))
    }

    fn method_of(&self, name: &str) -> Option<Method> {
        let mut instances = <F as Family>::instances().into_iter();
        instances.find(|instance| instance.name == name)?.method
    }

    fn examples(&self, purpose: Purpose) -> Vec<Example> {
        let mut examples = <F as Family>::examples(purpose);
        // The later ones may plant a bug, or expect the results of the published rules.
        if self.variant().is_some() {
            examples.truncate(1);
        }
        examples
    }

    fn liveness_assumptions(&self, selection: &Selection) -> Vec<String> {
        match choose(self, selection, Purpose::Check) {
            Ok(chosen) => <F as Family>::liveness_assumptions(&chosen.parameters),
            Err(_) => Vec::new(),
        }
    }

    fn tables(&self, checked: &[Report], settings: &Settings<'_>) -> Vec<AddedTable> {
        <F as Family>::tables(checked, settings)
    }

    fn tabulates_refuted(&self) -> bool {
        F::TABULATES_REFUTED
    }
}

/// Whether the user has chosen more than the model, and flags that only shape its searches.
fn selects_size(selection: &Selection, parser: &Command) -> bool {
    let mut of_size = parser
        .get_arguments()
        .filter(|flag| flag.get_help_heading() != Some(SEARCH_HEADING));
    let is_given = |flag: &Arg| {
        selection
            .flags
            .has(&format!("--{}", flag.get_long().unwrap_or_default()))
    };
    selection.instance.is_some() || selection.mutant.is_some() || of_size.any(is_given)
}

fn all_flags<F: Family>() -> Command {
    parameter_flags::<F::Parameters>(Command::new("model"))
}
