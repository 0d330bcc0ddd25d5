//! Connects the models of replicated objects to the command line.

use itertools::Itertools;
use quorate_checker::Settings;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Entry, Family, MutantSummary, UsageError, parsed_flags};
use quorate_checker::features::Features;
use quorate_checker::instances::{DEFAULT, Instance, instance, with_flags};
use quorate_checker::presentation::Presentation;
use quorate_checker::report::{AddedTable, Report};
use quorate_system::adversary::Attack;
use quorate_system::entry::in_system;

use super::cut::ToAttack;
use super::delays::{Delays, ToCount};
pub use super::interface::{ModelParameters, Replication, Visitor};
use super::object::Object;
use super::promise::Promise;
use super::scenario::Scenario;
use super::{Replicated, atlas_table, claims};
use crate::entry::ACCURATE;

/// Makes the replication protocol `R` available as a model on the command line.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ReplicationEntry<R>(pub R);

struct ToCheck(Scenario);

impl Visitor for ToCheck {
    type Output = Box<dyn AnyModel>;

    fn visit<O, P>(
        self,
        objects: O,
        protocol: impl Fn() -> P + Send + Sync + 'static,
    ) -> Box<dyn AnyModel>
    where
        O: Object,
        P: Replicated<O>,
    {
        in_system(move || claims::model(&self.0, objects, protocol()))
    }
}

/// A type-erased `ReplicationEntry`.
pub trait AnyReplication: Entry {
    /// Tries each combination of writer, reader and network partition, looking for a loss of
    /// availability or linearizability. Uses the parameters of `instance`, and injects the bug
    /// `mutant` if one is given.
    ///
    /// # Errors
    ///
    /// If there is no such instance.
    fn attack(&self, instance: &str, mutant: Option<&str>) -> Result<Vec<Attack>, UsageError>;

    /// The read and write latency of the protocol of `instance`, in message delays.
    ///
    /// # Errors
    ///
    /// If there is no such instance.
    fn delays(&self, instance: &str) -> Result<Delays, UsageError>;
}

impl<R: Replication> AnyReplication for ReplicationEntry<R> {
    fn attack(&self, name: &str, mutant: Option<&str>) -> Result<Vec<Attack>, UsageError> {
        let written = |name| instance(R::NAME, name, R::instances().all());
        let parameters = match written(name) {
            Ok(instance) => instance.parameters,
            // `name` is not a hand-written instance, but it may be a generated one. A generated
            // instance is a list of flags, which are applied to the default instance's parameters.
            Err(unknown) => {
                let mut listed = Entry::instances(self).into_iter();
                let generated = listed.find(|it| it.instance == name).ok_or(unknown)?;
                let flags = parsed_flags(self, &generated.flags)?;
                with_flags(written(DEFAULT)?.parameters, &flags)?
            }
        };
        R::show(&parameters, mutant, ToAttack)
    }

    fn delays(&self, name: &str) -> Result<Delays, UsageError> {
        delays_of::<R>(name)
    }
}

fn delays_of<R: Replication>(name: &str) -> Result<Delays, UsageError> {
    let instance = instance(R::NAME, name, R::instances().all())?;
    R::show(&instance.parameters, None, ToCount)
}

impl<R: Replication> Family for ReplicationEntry<R> {
    type Parameters = R::Parameters;
    const NAME: &'static str = R::NAME;
    const SUMMARY: &'static str = R::SUMMARY;
    const TOURS: &'static str = R::TOURS;
    const FEATURES: Option<&'static dyn Features> = Some(&R::FEATURES);

    fn presentation() -> Presentation {
        R::presentation()
    }

    fn instances() -> Vec<Instance<R::Parameters>> {
        R::instances().all()
    }

    fn validate(parameters: &R::Parameters) -> Result<(), String> {
        parameters.scenario().validate_terms(R::CAMPAIGNS)?;
        parameters.validate()
    }

    fn model(parameters: &R::Parameters) -> Box<dyn AnyModel> {
        let scenario = parameters.scenario().clone();
        let shown = R::show(parameters, None, ToCheck(scenario));
        shown.expect("the right protocol can be had with all parameters")
    }

    fn liveness_assumptions(parameters: &R::Parameters) -> Vec<String> {
        let Scenario {
            keeps, environment, ..
        } = parameters.scenario();
        let is_cut = environment.partitions > 0 && !environment.heals;
        let added = [Promise::Available, Promise::Convergent];
        let keeps = keeps.iter().chain(added.iter().filter(|_| !is_cut));
        vec![format!(
            "{ACCURATE} --keeps {}",
            keeps.unique_by(|it| it.name()).join(",")
        )]
    }

    const TABULATES_REFUTED: bool = true;

    fn tables(checked: &[Report], _: &Settings<'_>) -> Vec<AddedTable> {
        atlas_table::of_model(R::NAME, checked, &delays_of::<R>)
    }

    fn mutants() -> Vec<MutantSummary> {
        R::mutants()
    }

    fn mutant(parameters: &R::Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        let scenario = parameters.scenario().clone();
        R::show(parameters, Some(name), ToCheck(scenario))
    }
}
