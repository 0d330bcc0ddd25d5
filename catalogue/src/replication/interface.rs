//! The traits that each replication protocol and its parameters implement.

use clap::Args;
use quorate_checker::entry::{Family, UsageError};
use serde::Serialize;

use super::Replicated;
use super::object::Object;
use super::scenario::Scenario;

/// The parameters of models of replicated objects.
pub trait ModelParameters: Args + Clone + Default + Serialize + Send + Sync + 'static {
    /// True if the protocol holds elections. The model then bounds the number of terms.
    const CAMPAIGNS: bool = false;

    /// Validates the parameters.
    ///
    /// # Errors
    ///
    /// Returns a message that names the invalid parameter and says how to fix it.
    fn validate(&self) -> Result<(), String>;

    /// The parameters that describe the clients and the environment, such as the allowed faults.
    fn scenario(&self) -> &Scenario;
}

/// A way to replicate objects.
pub trait Replication: Family<Parameters: ModelParameters> + 'static {
    /// Builds the protocol from `parameters`, applies `mutant` if given, and calls `visitor`.
    ///
    /// # Errors
    ///
    /// If the mutant is incompatible with these parameters.
    fn show<V: Visitor>(
        parameters: &Self::Parameters,
        mutant: Option<&str>,
        visitor: V,
    ) -> Result<V::Output, UsageError>;
}

/// An operation that is generic over the replication protocol.
pub trait Visitor {
    /// The result of the visit.
    type Output;

    /// Visits the protocol that `protocol()` constructs. The visitor may call `protocol`
    /// repeatedly. `objects` is the data type that the protocol replicates, such as a register.
    fn visit<O, P>(
        self,
        objects: O,
        protocol: impl Fn() -> P + Send + Sync + 'static,
    ) -> Self::Output
    where
        O: Object,
        P: Replicated<O>;
}
