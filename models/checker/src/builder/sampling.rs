//! Samples the runs of a model whose messages take time, and lets a model be timed from its start.

use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

use super::ModelCheck;
use super::collector::collect;
use super::runner::Check;
use crate::reports::listed::UsageError;
use crate::reports::samples::{Observation, SampleReport};
use crate::search::actors::{CheckableActor, History, Host, PartialSynchrony, Sampled, Sampling};

impl<A, C, H> ModelCheck<PartialSynchrony<A, C, H>>
where
    A: CheckableActor,
    C: Send + Sync + 'static,
    H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
{
    /// Samples runs in which messages take time, as the command `sample` does. Each run draws every
    /// delay, duration and random choice, and evaluates the invariants at every step. Bounds apply
    /// only to the [walk with faults](crate::Beginning::Faults), so any size works.
    ///
    /// # Errors
    ///
    /// If the timers have no usable [durations](Self::with_durations), or a setting is invalid.
    pub fn sample(&self, settings: &Sampling) -> Result<SampleReport, UsageError> {
        sample(&self.check, settings)
    }

    /// Removes the asynchronous phase, for a design such as a lease whose safety depends on clocks.
    /// Timers then have their [durations](Self::with_durations) from the initial state on, and all
    /// invariants and witnesses cover those runs. No message is lost, and no actor restarts.
    ///
    /// The exhaustive search still lets messages take no time, so also [sample](Self::sample) the
    /// model.
    pub fn timed_from_start(self) -> Self {
        let mut own = self.with_durations();
        let model = Arc::make_mut(&mut own.check.model);
        model.is_timed_from_start = true;
        own.safety_after_stabilisation()
    }

    /// Lets a host take the steps of each actor in sampled runs, for example to model a slow disk.
    #[doc(hidden)]
    pub fn hosted(mut self, host: impl Fn(&A) -> Box<dyn Host<A>> + Send + Sync + 'static) -> Self {
        Arc::make_mut(&mut self.check.model).host = Some(Arc::new(host));
        self
    }
}

pub(super) fn sample<A: CheckableActor, C: Send + Sync + 'static, H: History + 'static>(
    check: &Check<PartialSynchrony<A, C, H>>,
    settings: &Sampling,
) -> Result<SampleReport, UsageError> {
    let (liveness, properties): (Vec<_>, Vec<_>) = check
        .properties
        .iter()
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
    report.recording.names = check
        .actor_view()
        .map(|it| it.names().to_vec())
        .unwrap_or_default();
    let reads_network = properties
        .iter()
        .any(|it| !check.scopes.typed.contains(&it.name));
    let model = &check.model.narrowed(false, false);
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
