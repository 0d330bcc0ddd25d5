//! Connects the models of replicated objects to the command line, the atlas and `cap`.

use clap::Args;
use quorate::mutant::Mutated;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Entry, Family, UsageError};
use quorate_checker::instances::instance;
use serde::Serialize;

use super::cap::attack::{Attack, attack};
use super::delays::{Delays, delays};
use super::scenario::Scenario;
use super::{Replicated, model};

/// The parameters of a model of replicated objects.
pub trait ModelParameters: Args + Clone + Default + Serialize + Send + Sync + 'static {
    /// True if the protocol holds elections. The model then bounds the number of terms.
    const HAS_ELECTIONS: bool = false;

    /// Validates the parameters.
    ///
    /// # Errors
    ///
    /// Returns a message that names the invalid parameter and says how to fix it.
    fn validate(&self) -> Result<(), String>;

    /// The bounds in words, for reports.
    fn bounds(&self) -> String;

    /// The clients, the faults and the expected guarantees.
    fn scenario(&self) -> &Scenario;
}

/// A configured protocol, without its types.
pub trait Object: Sync {
    /// The model of a valid scenario.
    fn check(&self, scenario: &Scenario) -> Box<dyn AnyModel>;

    /// Tries each choice of partition, writer and reader.
    fn attack(&self, states_max: usize) -> Vec<Attack>;

    /// The latency of a write and of a read.
    fn delays(&self) -> Delays;

    /// The number of processes.
    fn processes(&self) -> usize;
}

impl<P: Replicated> Object for Mutated<P> {
    fn check(&self, scenario: &Scenario) -> Box<dyn AnyModel> {
        model::check(self, scenario)
    }

    fn attack(&self, states_max: usize) -> Vec<Attack> {
        attack(self, states_max)
    }

    fn delays(&self) -> Delays {
        delays(self)
    }

    fn processes(&self) -> usize {
        self.protocol.processes()
    }
}

/// A way to replicate objects.
pub trait Replication: Family<Parameters: ModelParameters> + 'static {
    /// Builds the protocol from valid parameters, with the bug `mutant` if one is given.
    ///
    /// # Errors
    ///
    /// If the mutant is incompatible with these parameters.
    fn object(
        parameters: &Self::Parameters,
        mutant: Option<&str>,
    ) -> Result<Box<dyn Object>, UsageError>;
}

/// A type-erased [`Replication`].
pub trait AnyReplication: Entry {
    /// The protocol of `instance`, with the bug `mutant` if one is given.
    ///
    /// # Errors
    ///
    /// If there is no such instance.
    fn object(&self, instance: &str, mutant: Option<&str>) -> Result<Box<dyn Object>, UsageError>;
}

impl<R: Replication> AnyReplication for R {
    fn object(&self, name: &str, mutant: Option<&str>) -> Result<Box<dyn Object>, UsageError> {
        <R as Replication>::object(&instance(R::NAME, name, R::instances())?.parameters, mutant)
    }
}

pub(super) fn delays_of<R: Replication>(name: &str) -> Result<Delays, UsageError> {
    let parameters = instance(R::NAME, name, R::instances())?.parameters;
    Ok(<R as Replication>::object(&parameters, None)?.delays())
}
