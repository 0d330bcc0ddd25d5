//! The results of a search: runs, verdicts and counts.

use std::fmt::{self, Debug};
use std::time::Duration;

use serde::Serialize;
use stateright::Model;

use super::Property;

/// How far a search has come.
#[derive(Clone, Copy, Debug, Default)]
pub struct Progress {
    /// Distinct states so far.
    pub unique: usize,
    /// States generated so far, initial states and repetitions included.
    pub generated: usize,
    /// States on a longest shortest run so far: 1 for the initial states.
    pub depth: usize,
    /// States waiting to be expanded.
    pub frontier: usize,
    /// Since the start.
    pub elapsed: Duration,
}

/// Why a search ended.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum End {
    /// Every reachable state has been visited.
    Exhausted,
    /// The property that it was to stop at has its witness.
    Found,
    /// The memory limit was reached.
    Memory,
    /// The time limit was reached.
    Time,
    /// It was interrupted.
    Interrupted,
    /// Every state within the model's boundary has been visited; so many times a state was out of it.
    Boundary(usize),
    /// The model's own code panicked: see [`Exploration::panic`].
    Panicked,
    /// There was no search, but this number of random walks.
    Walks(u64),
}

impl End {
    /// When the search stopped, in words; none if it visited every state.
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

/// A panic of the model's own code: of its actions and steps, or of what is claimed of it.
pub struct Panic<M: Model> {
    /// The message of the panic. The panic hook writes the place in the code to standard error.
    pub message: String,
    /// A shortest run to the state in which it happened. None if no state was known yet, or if a search does not keep it.
    pub run: Option<Run<M>>,
    /// The action that was tried there: it panicked itself, or a claim about its step, or about the state that it
    /// leads to. None if the state itself was looked at, or its actions were listed.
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
    /// Where it begins.
    pub initial: M::State,
    /// The steps.
    pub steps: Vec<(M::Action, M::State)>,
    /// Of a run that goes on for ever: how many steps come before its cycle. The steps from there on
    /// lead back to where the cycle begins; if there are none, the run stands still.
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
    /// The run that has taken no step yet.
    pub(crate) fn of(initial: M::State) -> Self {
        Self {
            initial,
            steps: Vec::new(),
            cycle: None,
        }
    }

    /// Whether the run goes on for ever by standing still.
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
    /// It holds.
    Holds,
    /// It does not hold.
    Fails,
    /// The search was stopped, or a bound of the model met, before it could be decided.
    Undecided,
}

/// The result of a search on one property.
pub struct Verdict<M: Model> {
    /// The property.
    pub property: Property<M>,
    /// Whether it holds.
    pub answer: Answer,
    /// Of a claim that holds: whether it asks for nothing. One about fair runs does so if its goal is met wherever it
    /// is asked for; *always* if the model has no initial state; *every step* if it has no step. Then it is worth
    /// nothing.
    pub is_vacuous: bool,
    /// A run to an example, of a property that asks for one, or to a counterexample, of a property that
    /// must not have one. Of a liveness property that a bound leaves undecided, a finite run that
    /// uses the bound up.
    pub witness: Option<Run<M>>,
}

impl<M: Model> Verdict<M> {
    /// The verdict on a property with this witness, if any.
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

    /// The run that shows that the property does not hold.
    pub fn counterexample(&self) -> Option<&Run<M>> {
        let fails = self.answer == Answer::Fails;
        self.witness.as_ref().filter(|_| fails)
    }

    /// Whether the property came out as expected, and not vacuously so.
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
    /// How far it went.
    pub progress: Progress,
    /// Why it ended.
    pub end: End,
    /// A verdict for each property, in their order.
    pub verdicts: Vec<Verdict<M>>,
    /// How many steps to other states it kept: none unless there are claims about fair runs.
    pub steps: usize,
    /// How many classes of actions it met, of all fairness assumptions.
    pub classes: usize,
    /// The memory that it took at most, without the frontier.
    pub memory: Memory,
    /// How many bits states were known by.
    pub fingerprint_bits: u32,
    /// The panic that ended the search, if one did.
    pub panic: Option<Panic<M>>,
}

/// How many bytes a search kept at most, besides the frontier: the states that wait to be expanded, or
/// have been generated on the level that is being expanded, with their steps.
#[derive(Clone, Copy, Debug, Default)]
pub struct Memory {
    /// For the states.
    pub states: usize,
    /// For the steps.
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
    /// Whether every reachable state has been visited.
    pub fn exhausted(&self) -> bool {
        self.end == End::Exhausted
    }

    /// The verdict on the property of this name.
    pub fn verdict(&self, name: &str) -> Option<&Verdict<M>> {
        self.verdicts.iter().find(|v| v.property.name == name)
    }

    /// At most how likely it is that two different states had one fingerprint, so that states were missed.
    pub fn collision_chance(&self) -> f64 {
        let states = self.progress.unique as f64;
        let pairs = states * (states - 1.0) / 2.0;
        (pairs / 2_f64.powi(self.fingerprint_bits as i32)).min(1.0)
    }
}
