//! Builder methods for sampling random runs, and for checking protocols that depend on clocks.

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

    /// Makes the system synchronous from the start: timers respect their
    /// [durations](Self::with_durations), each message arrives exactly once, and no actor restarts.
    /// All invariants and reachability properties are checked on these runs. Use this if safety
    /// depends on clocks, as with leases.
    ///
    /// If the model's network loses or duplicates messages, or if `max_crashes` is positive, only an
    /// example or a counterexample decides a property, unless you
    /// [give those faults up](Self::assume_no_transient_faults).
    ///
    /// Each actor that a [`Liveness`](crate::Liveness) property tolerates may crash at any moment,
    /// and then stays down. Worst-case times and deadlines count from the last crash. The other liveness
    /// properties, such as [`leads_to`](ModelCheck::leads_to), cover only the runs without a crash.
    ///
    /// The exhaustive search assumes that messages arrive instantly. To test the effect of message
    /// delays, also [sample](Self::sample) the model.
    pub fn timed_from_start(self) -> Self {
        let mut own = self.with_durations();
        let model = Arc::make_mut(&mut own.check.model);
        model.is_timed_from_start = true;
        own
    }

    /// Lets a model that is [timed from its start](Self::timed_from_start) pass, although its runs
    /// lack the lost messages, the duplicates and the restarts that the `ActorModel` allows. **A
    /// property then passes even if one such fault violates it.** Tolerated actors still crash.
    pub fn assume_no_transient_faults(mut self) -> Self {
        Arc::make_mut(&mut self.check.model).assumes_no_transient_faults = true;
        self
    }

    /// Wraps each actor of a sampled run in a `Host`. The host intercepts the actor's steps, for
    /// example to model a slow disk.
    #[doc(hidden)]
    pub fn hosted(mut self, host: impl Fn(&A) -> Box<dyn Host<A>> + Send + Sync + 'static) -> Self {
        Arc::make_mut(&mut self.check.model).host = Some(Arc::new(host));
        self
    }
}
