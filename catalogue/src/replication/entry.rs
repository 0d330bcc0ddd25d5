//! Connects the models of replicated objects to the command line.

use itertools::Itertools;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Entry, UsageError, parsed_flags};
use quorate_checker::instances::{DEFAULT, instance, with_flags};
use quorate_system::adversary::Attack;
use quorate_system::entry::in_system;

use super::cut::ToAttack;
use super::delays::{Delays, ToCount};
pub use super::interface::{ModelParameters, Replication, Visitor};
use super::object::Object;
use super::promise::Promise;
use super::scenario::Scenario;
use super::{Replicated, claims};
use crate::entry::ACCURATE;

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

/// A type-erased [`Replication`].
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

impl<R: Replication> AnyReplication for R {
    fn attack(&self, name: &str, mutant: Option<&str>) -> Result<Vec<Attack>, UsageError> {
        let written = |name| instance(R::NAME, name, R::instances());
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

pub(super) fn delays_of<R: Replication>(name: &str) -> Result<Delays, UsageError> {
    let instance = instance(R::NAME, name, R::instances())?;
    R::show(&instance.parameters, None, ToCount)
}

/// Builds the model from valid parameters, with the bug `mutant` if one is given.
pub(super) fn build<R: Replication>(
    parameters: &R::Parameters,
    mutant: Option<&str>,
) -> Result<Box<dyn AnyModel>, UsageError> {
    R::show(parameters, mutant, ToCheck(parameters.scenario().clone()))
}

/// The flags that `--liveness` adds.
pub(super) fn liveness_flags(scenario: &Scenario) -> String {
    let Scenario {
        keeps, environment, ..
    } = scenario;
    let is_cut = environment.partitions > 0 && !environment.heals;
    let added = [Promise::Available, Promise::Convergent];
    let keeps = keeps.iter().chain(added.iter().filter(|_| !is_cut));
    format!(
        "{ACCURATE} --keeps {}",
        keeps.unique_by(|it| it.name()).join(",")
    )
}
