//! Builder methods for sampling random runs.

use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

use super::ModelCheck;
use crate::reports::samples::{SampleReport, Sampling};
use crate::reports::summaries::UsageError;
use crate::search::actors::{CheckableActor, Host, PartialSynchrony};

impl<A, C, H> ModelCheck<PartialSynchrony<A, C, H>>
where
    A: CheckableActor,
    C: Send + Sync + 'static,
    H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
{
    /// Samples runs with message delays, as the command `sample` does. Delays, timer durations and
    /// the actors' choices are random. Invariants are checked at every step.
    ///
    /// The state space may be arbitrarily large. A run may begin with a [random
    /// walk](crate::Beginning::Faults) that injects faults. That walk stays within the model's
    /// bounds, but the rest of the run ignores them.
    ///
    /// # Errors
    ///
    /// If the timers have no usable [durations](Self::with_durations), or a setting is invalid.
    pub fn sample(&self, settings: &Sampling) -> Result<SampleReport, UsageError> {
        super::sample_plan::sample(self.check.erase(), &self.choices, settings)
    }

    /// Wraps each actor of a sampled run in a `Host`. The host intercepts the actor's steps, for
    /// example to model a slow disk.
    #[doc(hidden)]
    pub fn hosted(mut self, host: impl Fn(&A) -> Box<dyn Host<A>> + Send + Sync + 'static) -> Self {
        Arc::make_mut(&mut self.check.model).host = Some(Arc::new(host));
        self
    }
}
