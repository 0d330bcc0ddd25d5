//! Builder methods for sampling random runs, and for checking protocols that depend on clocks.

use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

use super::ModelCheck;
use super::collector::collect;
use super::runner::Erased;
use crate::reports::actors::ActorView;
use crate::reports::listed::UsageError;
use crate::reports::samples::{Observation, SampleReport, Sampling};
use crate::search::actors::{CheckableActor, DELIVERIES_END, Host, PartialSynchrony, Sampled};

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
        self.erase().sample(settings)
    }

    /// Makes the system synchronous from the start: timers respect their
    /// [durations](Self::with_durations), no message is lost, and no actor restarts. All invariants
    /// and reachability properties are checked on these runs. Use this if safety depends on clocks,
    /// as with leases.
    ///
    /// The exhaustive search assumes that messages arrive instantly. To test the effect of message
    /// delays, also [sample](Self::sample) the model.
    pub fn timed_from_start(self) -> Self {
        let mut own = self.with_durations();
        let model = Arc::make_mut(&mut own.check.model);
        model.is_timed_from_start = true;
        own.safety_after_stabilisation()
    }

    /// Wraps each actor of a sampled run in a `Host`. The host intercepts the actor's steps, for
    /// example to model a slow disk.
    #[doc(hidden)]
    pub fn hosted(mut self, host: impl Fn(&A) -> Box<dyn Host<A>> + Send + Sync + 'static) -> Self {
        Arc::make_mut(&mut self.check.model).host = Some(Arc::new(host));
        self
    }
}

impl Erased {
    pub fn sample(&self, settings: &Sampling) -> Result<SampleReport, UsageError> {
        let check = (self.make)();
        let actors = check.actors.as_ref().expect("the model has phases");
        let (liveness, properties): (Vec<_>, Vec<_>) = actors
            .properties
            .iter()
            .filter(|it| it.name != DELIVERIES_END)
            .cloned()
            .partition(|it| it.condition.is_liveness());
        let observations = properties.iter().map(|it| Observation {
            property: it.name,
            is_witness: it.condition.witness_is_example(),
            expected: it.expected,
            seed: None,
            counterexample: None,
        });
        let mut report = SampleReport {
            runs: settings.runs,
            seed: settings.seed,
            delay_milliseconds: [settings.delays.start(), settings.delays.end()]
                .map(|it| it.as_nanos() as f64 / 1e6),
            observations: observations.collect(),
            unmeasured: liveness.iter().map(|it| it.name).collect(),
            ..SampleReport::default()
        };
        report.recording.names = ActorView::of(&check, &self.choices.actor_names)
            .map(|it| it.names().to_vec())
            .unwrap_or_default();
        let reads_network = properties
            .iter()
            .any(|it| !check.scopes.typed.contains(&it.name));
        let model = &actors.model.narrowed(false, false);
        collect(
            &Sampled {
                model,
                properties: &properties,
                reads_network,
            },
            settings,
            report,
        )
        .map_err(UsageError)
    }
}
