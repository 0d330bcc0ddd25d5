//! The results of a search: runs, verdicts and counts.

use std::fmt::{self, Debug};
use std::time::Duration;

use serde::{Serialize, Serializer};
use stateright::Model;

use super::Property;

/// The progress of a search.
#[derive(Clone, Copy, Debug, Default)]
pub struct Progress {
    /// Distinct states so far.
    pub unique: usize,
    /// States generated so far, initial states and repetitions included.
    pub generated: usize,
    /// The number of breadth-first levels so far. The initial states have depth 1.
    pub depth: usize,
    /// States waiting to be expanded.
    pub frontier: usize,
    /// The time since the search started.
    pub elapsed: Duration,
}

/// Serialises a time as a number of milliseconds.
pub fn in_milliseconds<S: Serializer>(time: &Option<Duration>, to: S) -> Result<S::Ok, S::Error> {
    time.map(|it| it.as_nanos() as f64 / 1e6).serialize(to)
}

/// Why a search ended.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum End {
    /// Every reachable state has been visited.
    Exhausted,
    /// The search stopped early, because it found the requested example or counterexample.
    Found,
    /// The memory limit was reached.
    Memory,
    /// The time limit was reached.
    Time,
    /// The search was interrupted.
    Interrupted,
    /// Every state within the model's boundary and the depth limit has been visited. The field
    /// counts how often the search skipped a state that lay beyond the boundary or the limit.
    Boundary(usize),
    /// The model's own code panicked: see [`Exploration::panic`].
    Panicked,
    /// The checker took random walks instead of searching. The field is the number of walks.
    Walks(u64),
}

impl End {
    /// Says why the search stopped early, in a phrase such as "at the time limit". Returns `None`
    /// if the search was exhaustive.
    pub fn stopped(self) -> Option<String> {
        Some(match self {
            End::Exhausted => return None,
            End::Found => "at the first counterexample".into(),
            End::Memory => "at the memory limit".into(),
            End::Time => "at the time limit".into(),
            End::Interrupted => "when it was interrupted".into(),
            End::Boundary(cut) => format!("at the model's boundary, {cut} times"),
            End::Panicked => "when the model panicked".into(),
            End::Walks(count) => format!("after {count} random walks"),
        })
    }
}

/// A panic in the model's code or in one of its properties.
pub struct Panic<M: Model> {
    /// The panic message. The panic hook writes the source location to standard error.
    pub message: String,
    /// A shortest run to the state in which the model panicked. `None` if the panic came before the
    /// first state was built, or if the search does not record runs.
    pub run: Option<Run<M>>,
    /// The action that the search was trying from the last state of `run`. The panic occurred while
    /// applying this action, or while checking the resulting state.
    ///
    /// `None` if the panic occurred while checking the last state of `run`, or while listing that
    /// state's actions.
    pub action: Option<M::Action>,
}

impl<M: Model> Debug for Panic<M>
where
    M::State: Debug,
    M::Action: Debug,
{
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Panic")
            .field("message", &self.message)
            .field("run", &self.run)
            .field("action", &self.action)
            .finish()
    }
}

/// A run: an initial state, then actions with the states they lead to.
pub struct Run<M: Model> {
    /// The initial state.
    pub initial: M::State,
    /// Each action with the state that it leads to.
    pub steps: Vec<(M::Action, M::State)>,
    /// For an infinite run, the index at which the cycle starts: `steps[cycle..]` repeats forever.
    /// If that slice is empty, the run stutters in its last state.
    pub cycle: Option<usize>,
}

impl<M: Model> Debug for Run<M>
where
    M::State: Debug,
    M::Action: Debug,
{
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Run")
            .field("initial", &self.initial)
            .field("steps", &self.steps)
            .field("cycle", &self.cycle)
            .finish()
    }
}

impl<M: Model> Run<M> {
    #[doc(hidden)]
    pub fn of(initial: M::State) -> Self {
        Self {
            initial,
            steps: Vec::new(),
            cycle: None,
        }
    }

    /// Whether the run stutters forever in its last state.
    pub fn is_dead_end(&self) -> bool {
        self.cycle == Some(self.steps.len())
    }

    /// The states, from the initial one to the last.
    pub fn states(&self) -> impl Iterator<Item = &M::State> {
        let reached = self.steps.iter().map(|(_, state)| state);
        std::iter::once(&self.initial).chain(reached)
    }

    /// The state at the end.
    pub fn last(&self) -> &M::State {
        self.steps.last().map_or(&self.initial, |(_, state)| state)
    }
}

/// Whether a property holds, as far as a search can tell.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Answer {
    /// The property holds.
    Holds,
    /// The property is violated.
    Fails,
    /// The search stopped, or reached a bound of the model, before it could decide the property.
    Undecided,
}

/// The result of a search on one property.
pub struct Verdict<M: Model> {
    /// The property.
    pub property: Property<M>,
    /// Whether the property holds.
    pub answer: Answer,
    /// Whether the property holds vacuously, which does not count as a pass. A liveness property is
    /// vacuous if no run ever has to wait for the goal. An `Always` property is vacuous if the
    /// model has no initial state, and an `EveryStep` property if the model has no step.
    pub is_vacuous: bool,
    /// An example for a reachability property, or a counterexample for any other property.
    ///
    /// A liveness property can be undecided because a bound of the model cuts a run short. This
    /// field then holds that finite run.
    pub witness: Option<Run<M>>,
}

impl<M: Model> Verdict<M> {
    /// `witness` is the example or counterexample that the search found. If the search found none,
    /// `is_decided` says whether the search has also shown that none exists.
    pub(crate) fn new(property: Property<M>, witness: Option<Run<M>>, is_decided: bool) -> Self {
        let example = property.condition.witness_is_example();
        let answer = match witness {
            None if !is_decided => Answer::Undecided,
            _ if witness.is_some() == example => Answer::Holds,
            _ => Answer::Fails,
        };
        Self {
            property,
            answer,
            is_vacuous: false,
            witness,
        }
    }

    /// Whether the property holds.
    pub fn holds(&self) -> bool {
        self.answer == Answer::Holds
    }

    /// Returns the violating run, if the property is violated and has one.
    pub fn counterexample(&self) -> Option<&Run<M>> {
        let fails = self.answer == Answer::Fails;
        self.witness.as_ref().filter(|_| fails)
    }

    /// Whether the verdict is the expected one, and is not vacuous.
    pub fn as_expected(&self) -> bool {
        let expected = match self.property.expected {
            true => Answer::Holds,
            false => Answer::Fails,
        };
        self.answer == expected && !self.is_vacuous
    }
}

impl<M: Model> Debug for Verdict<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Verdict")
            .field("property", &self.property)
            .field("answer", &self.answer)
            .field("steps", &self.witness.as_ref().map(|run| run.steps.len()))
            .finish()
    }
}

/// The result of a search.
pub struct Exploration<M: Model> {
    /// The state counts and the elapsed time at the end of the search.
    pub progress: Progress,
    /// Why the search ended.
    pub end: End,
    /// A verdict for each property, in the order of the properties.
    pub verdicts: Vec<Verdict<M>>,
    /// The number of stored transitions between distinct states. It is 0 without liveness
    /// properties.
    pub steps: usize,
    /// The number of fairness classes that the search found. A fairness class is a set of actions
    /// to which weak or strong fairness applies as a whole, such as all steps of one process.
    pub classes: usize,
    /// The peak memory use, excluding the frontier.
    pub memory: Memory,
    /// The width of a state's fingerprint, in bits.
    pub fingerprint_bits: u32,
    /// The panic that ended the search, if one did.
    pub panic: Option<Panic<M>>,
}

/// The peak memory use of a search, excluding the frontier. The frontier consists of the current
/// and the next breadth-first level, with their transitions.
#[derive(Clone, Copy, Debug, Default)]
pub struct Memory {
    /// Bytes for the visited states.
    pub states: usize,
    /// Bytes for the stored transitions.
    pub steps: usize,
}

impl<M: Model> Debug for Exploration<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Exploration")
            .field("progress", &self.progress)
            .field("end", &self.end)
            .field("verdicts", &self.verdicts)
            .field("panic", &self.panic.as_ref().map(|panic| &panic.message))
            .finish_non_exhaustive()
    }
}

impl<M: Model> Exploration<M> {
    /// The result of a search that has refused the model. It decides no property.
    #[doc(hidden)]
    pub fn refused(properties: &[Property<M>]) -> Self {
        let undecided = |it: &Property<M>| Verdict::new(it.clone(), None, false);
        Self {
            progress: Progress::default(),
            end: End::Found,
            verdicts: properties.iter().map(undecided).collect(),
            steps: 0,
            classes: 0,
            memory: Memory::default(),
            fingerprint_bits: 64,
            panic: None,
        }
    }

    /// Whether this is a result of [`Self::refused`].
    #[doc(hidden)]
    pub fn is_refused(&self) -> bool {
        self.end == End::Found && self.progress.unique == 0
    }

    /// The same result for another model. The arguments convert its parts.
    pub(crate) fn map<N: Model>(
        &self,
        property: &dyn Fn(&Property<M>) -> Property<N>,
        run: &dyn Fn(&Run<M>) -> Run<N>,
        action: &dyn Fn(&M::Action) -> Option<N::Action>,
    ) -> Exploration<N> {
        let verdicts = self.verdicts.iter().map(|it| Verdict {
            property: property(&it.property),
            answer: it.answer,
            is_vacuous: it.is_vacuous,
            witness: it.witness.as_ref().map(run),
        });
        Exploration {
            progress: self.progress,
            end: self.end,
            verdicts: verdicts.collect(),
            steps: self.steps,
            classes: self.classes,
            memory: self.memory,
            fingerprint_bits: self.fingerprint_bits,
            panic: self.panic.as_ref().map(|it| Panic {
                message: it.message.clone(),
                run: it.run.as_ref().map(run),
                action: it.action.as_ref().and_then(action),
            }),
        }
    }

    /// Whether every reachable state has been visited.
    pub fn exhausted(&self) -> bool {
        self.end == End::Exhausted
    }

    /// The verdict on the property of this name.
    pub fn verdict(&self, name: &str) -> Option<&Verdict<M>> {
        self.verdicts.iter().find(|v| v.property.name == name)
    }

    /// An upper bound on the probability of a fingerprint collision, which could hide states.
    pub fn collision_chance(&self) -> f64 {
        let states = self.progress.unique as f64;
        let pairs = states * (states - 1.0).max(0.0) / 2.0;
        (pairs / 2_f64.powi(self.fingerprint_bits as i32)).min(1.0)
    }
}
