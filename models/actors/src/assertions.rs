//! Assertions on each step of a process, such as "a vote is sent only after it is durable".
//!
//! An invariant fails only once a bug has done its harm, which can take more steps or servers than
//! a model has. An assertion says what each message and output implies, so it fails at the step
//! that has the bug.
//!
//! The adapter evaluates the assertions whenever it calls [`Protocol::step`]. It reports a false
//! one as a message to the client, which the history records. Each assertion is thus an invariant of
//! the history, and every kind of search checks it.

use std::collections::BTreeSet;
use std::fmt::{self, Debug};
use std::hash::Hash;
use std::ops::{Deref, DerefMut};
use std::panic::RefUnwindSafe;
use std::sync::Arc;

use derive_where::derive_where;
use quorate::protocol::{Effect, HoldBack, Input, ProcessId, Protocol};
use quorate_checker::{CheckableActor, ModelCheck};
use stateright::actor::ActorModel;

pub mod leaders;
mod violation;

pub use violation::Violation;

/// The adapter's own assertions, which it evaluates between steps. Without them, it panics instead,
/// and the search must find the panic's run without its reductions.
pub(crate) const HAS_RECORDS: &str = "each change of the durable state has its record";
pub(crate) const REBUILDS: &str = "a checkpoint rebuilds the disk";

/// The name of the witness that `--together` adds.
const TOGETHER: &str = "the features take effect in one run";

/// One call of [`Protocol::step`].
#[derive_where(Debug)]
#[non_exhaustive]
pub struct Step<'a, P: Protocol> {
    /// The process that takes the step.
    pub process: ProcessId,
    /// Its state before the step. Before [`Input::Start`], that is [`Protocol::initial`].
    pub before: &'a P::State,
    /// The cause of the step.
    pub input: &'a Input<P>,
    /// The effects in their order, including those that will wait for the disk.
    pub effects: &'a [Effect<P>],
    /// Its state after the step.
    pub after: &'a P::State,
}

impl<'a, P: Protocol> Step<'a, P> {
    /// Describes a call, for example to test an assertion.
    pub fn new(
        process: ProcessId,
        before: &'a P::State,
        input: &'a Input<P>,
        effects: &'a [Effect<P>],
        after: &'a P::State,
    ) -> Self {
        Self {
            process,
            before,
            input,
            effects,
            after,
        }
    }

    /// The sender and the message, if the input is a message.
    pub fn received(&self) -> Option<(ProcessId, &'a P::Message)> {
        match self.input {
            Input::Receive { from, message } => Some((*from, message)),
            _ => None,
        }
    }

    /// The messages that the step sends, each with its receiver.
    pub fn sent(&self) -> impl Iterator<Item = (ProcessId, &'a P::Message)> + use<'a, P> {
        self.effects.iter().filter_map(|effect| match effect {
            Effect::Send { to, message } => Some((*to, message)),
            _ => None,
        })
    }

    /// The outputs that the step emits.
    pub fn outputs(&self) -> impl Iterator<Item = &'a P::Output> + use<'a, P> {
        self.effects.iter().filter_map(|effect| match effect {
            Effect::Emit(output) => Some(output),
            _ => None,
        })
    }
}

/// A condition on a step.
pub type Holds<P> = Arc<dyn Fn(&Step<'_, P>) -> bool + RefUnwindSafe + Send + Sync>;

/// A named event, by which a run shows that a feature has taken effect.
#[derive_where(Clone)]
pub(crate) enum Occurrence<P: Protocol> {
    /// A step satisfies this condition.
    Step(&'static str, fn(&Step<'_, P>) -> bool),
    /// A step leaves unsynced records that satisfy this condition.
    Queue(&'static str, fn(&HoldBack<P>) -> bool),
}

/// The named assertions of a model.
#[derive_where(Clone, Default)]
pub struct Assertions<P: Protocol> {
    all: Vec<(&'static str, Holds<P>)>,
    /// A witness demands one run with all of these.
    pub(crate) demanded: Vec<Occurrence<P>>,
}

impl<P: Protocol> Assertions<P> {
    /// An empty list.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds the assertion that `holds` is true for every step, even for one that changes nothing.
    #[must_use]
    pub fn assert(
        mut self,
        name: &'static str,
        holds: impl Fn(&Step<'_, P>) -> bool + RefUnwindSafe + Send + Sync + 'static,
    ) -> Self {
        self.all.push((name, Arc::new(holds)));
        self
    }

    /// Each assertion with its name.
    pub fn iter(&self) -> impl Iterator<Item = (&'static str, &Holds<P>)> {
        self.all.iter().map(|(name, holds)| (*name, holds))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.all.is_empty() && self.demanded.is_empty()
    }

    /// Calls `report` for each assertion that `step` violates, and each demanded event that it has.
    pub(crate) fn observe_step(
        &self,
        protocol: &P,
        step: &Step<'_, P>,
        mut report: impl FnMut(Observation),
    ) {
        for (name, holds) in self.iter() {
            if !holds(step) {
                let violation = Violation::of_step(name, protocol, step, holds);
                report(Observation::Violated(violation));
            }
        }
        for occurrence in &self.demanded {
            if let Occurrence::Step(name, occurs) = occurrence
                && occurs(step)
            {
                report(Observation::Occurred(name));
            }
        }
    }

    /// The same for the records that a step leaves unsynced.
    pub(crate) fn observe_queue(&self, queue: &HoldBack<P>, mut report: impl FnMut(Observation)) {
        for occurrence in &self.demanded {
            if let Occurrence::Queue(name, occurs) = occurrence
                && occurs(queue)
            {
                report(Observation::Occurred(name));
            }
        }
    }

    pub(crate) fn with_disk_checks(self) -> Self {
        self.assert(HAS_RECORDS, |_| true)
            .assert(REBUILDS, |_| true)
    }

    pub(crate) fn contains(&self, wanted: &str) -> bool {
        self.iter().any(|(name, _)| name == wanted)
    }

    pub(crate) fn only(mut self, wanted: &str) -> Self {
        self.all.retain(|(name, _)| *name == wanted);
        self
    }

    /// Adds one invariant for each assertion. The history must record every
    /// [`Message::Observation`](crate::adapter::Message::Observation) in the set that `observations` reads.
    pub fn add_to<A, H>(
        &self,
        mut check: ModelCheck<ActorModel<A, (), H>>,
        observations: fn(&H) -> &Observations,
    ) -> ModelCheck<ActorModel<A, (), H>>
    where
        A: CheckableActor,
        H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
    {
        for (name, _) in self.iter() {
            check = check
                .invariant(name, |it| {
                    it.history(move |history| violation(observations(history), name).is_none())
                })
                .describe_run(name, move |_, histories| {
                    let mut all = histories.iter().enumerate();
                    let first = all.find_map(|(step, history)| {
                        Some(violation(observations(history), name)?.describe(step))
                    });
                    first.unwrap_or_default()
                });
        }
        if self.demanded.is_empty() {
            return check;
        }
        let mut events = Observations::new();
        for Occurrence::Step(name, _) | Occurrence::Queue(name, _) in &self.demanded {
            events.insert(Observation::Occurred(name));
        }
        check.witness(TOGETHER, |it| {
            it.history(move |history| observations(history).is_superset(&events))
        })
    }
}

fn violation(observations: &Observations, name: &str) -> Option<Violation> {
    observations
        .iter()
        .find_map(|observation| match observation {
            Observation::Violated(violation) if violation.assertion() == name => Some(*violation),
            _ => None,
        })
}

impl<P: Protocol> Debug for Assertions<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list()
            .entries(self.iter().map(|(name, _)| name))
            .finish()
    }
}

/// A node's report to the history about its step.
#[derive(Clone, Copy, Eq, Hash, Ord, PartialEq, PartialOrd)]
#[non_exhaustive]
pub enum Observation {
    /// The step has violated an assertion.
    Violated(Violation),
    /// The step has this event, which a witness demands.
    Occurred(&'static str),
}

impl Debug for Observation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Violated(it) => write!(f, "a violation of “{}”", it.assertion()),
            Self::Occurred(name) => write!(f, "the event “{name}”"),
        }
    }
}

/// The assertions that a run has violated, and the demanded events that it has had.
pub type Observations = BTreeSet<Observation>;

/// Lets a history that is a plain collection also record observations. It dereferences to `H`.
#[derive(Clone, Default, Eq, Hash, PartialEq)]
pub struct WithObservations<H> {
    history: H,
    observations: Observations,
}

impl<H: Clone> WithObservations<H> {
    /// The observations of the run so far.
    pub fn observations(&self) -> &Observations {
        &self.observations
    }

    /// The history after a further observation.
    #[must_use]
    pub fn with_observation(&self, observation: Observation) -> Self {
        let mut next = self.clone();
        next.observations.insert(observation);
        next
    }

    /// Replaces the collection, and keeps the observations.
    #[must_use]
    pub fn with_history(&self, history: H) -> Self {
        Self {
            history,
            observations: self.observations.clone(),
        }
    }
}

impl<H> Deref for WithObservations<H> {
    type Target = H;

    fn deref(&self) -> &H {
        &self.history
    }
}

impl<H> DerefMut for WithObservations<H> {
    fn deref_mut(&mut self) -> &mut H {
        &mut self.history
    }
}

impl<'a, T> IntoIterator for &'a WithObservations<BTreeSet<T>> {
    type Item = &'a T;
    type IntoIter = std::collections::btree_set::Iter<'a, T>;

    fn into_iter(self) -> Self::IntoIter {
        self.history.iter()
    }
}

/// Omits the observations, because a report names them as properties.
impl<H: Debug> Debug for WithObservations<H> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.history.fmt(f)
    }
}
