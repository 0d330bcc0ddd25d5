//! A model checker for any [`stateright::Model`], with safety properties and liveness under fairness.
//!
//! [`main`] gives an existing model a command line and the Explorer, and [`assert_properties`] checks
//! it in a test. [`ModelCheck`] adds properties and fairness assumptions to both.
//!
//! [`explore`] visits every reachable state breadth first and decides all properties in one pass.
//! Its results, apart from time and memory, do not depend on the number of threads. The crate is
//! independent of any protocol.
//!
//! # Example
//!
//! A traffic light has a button. The light is green infinitely often if its changes are weakly fair.
//! Without that assumption, it may stay red forever.
//!
//! ```
//! use quorate_checker::{Answer, Condition, Fairness, Options, Property, explore};
//! use stateright::Model;
//!
//! #[derive(Clone, Debug, PartialEq)]
//! enum Action {
//!     Change,
//!     Press,
//! }
//! struct Light;
//! impl Model for Light {
//!     type State = (bool, bool); // green, pressed
//!     type Action = Action;
//!     fn init_states(&self) -> Vec<Self::State> {
//!         vec![(false, false)]
//!     }
//!     fn actions(&self, _: &Self::State, actions: &mut Vec<Action>) {
//!         actions.extend([Action::Change, Action::Press]);
//!     }
//!     fn next_state(&self, &(green, pressed): &Self::State, action: Action) -> Option<Self::State> {
//!         match action {
//!             Action::Change => Some((!green, pressed && green)),
//!             Action::Press => Some((green, true)),
//!         }
//!     }
//! }
//!
//! let green = Property::holds("the light is green infinitely often", Condition::infinitely_often(|_: &Light, light| light.0));
//! let change = Fairness::weak("change", |_: &Light, action| (*action == Action::Change).then_some(0));
//! let fair = explore(&Light, &[green.clone()], &[change], &Options::default());
//! assert!(fair.exhausted());
//! assert_eq!(fair.verdicts[0].answer, Answer::Holds);
//! let unfair = explore(&Light, &[green], &[], &Options::default());
//! let dead_end = unfair.verdicts[0].counterexample().expect("it may stay red forever");
//! assert_eq!((dead_end.steps.len(), dead_end.cycle), (0, Some(0)));
//! ```
//!
//! # Verdicts
//!
//! A search is *exhaustive* if it visited every reachable state: no limit stopped it, and the model's
//! boundary excluded nothing. The search stores a fingerprint of each state, so a collision could
//! hide states. [`Exploration::collision_chance`] bounds that risk, and
//! [`Options::fingerprint_bits`] lowers it.
//!
//! | kind | conditions | holds if |
//! | --- | --- | --- |
//! | safety | *always*, *every step* | no reachable state or step violates it |
//! | reachability | *sometimes*, *some step* | some run reaches it; the witness is a shortest one |
//! | liveness | *eventually*, *leads to*, *infinitely often*, *eventually always* | every fair run satisfies it |
//!
//! * **Fairness** has TLA+'s meaning (see [`Fairness`]). A class of actions is enabled if one of them
//!   leads to a *different* state. A run may stutter wherever fairness allows it.
//! * A **violated** property has a counterexample, which counts even if the search did not finish.
//!   For safety it is a shortest run. For liveness it ends in a cycle, or in a state where no fair
//!   action is enabled ([`Run::cycle`]). [`validate()`] shares no code with the search, and replays
//!   every run before it is reported.
//! * A property is **undecided** if the search did not finish, or if only a bound of the model could
//!   cause a violation ([`Property::bound`]). This is never a pass.
//! * A property is **vacuous** ([`Verdict::is_vacuous`]) if it demands nothing: its trigger never
//!   occurs without its goal, or the model has no state or no step. This is not a pass either.
//! * If the model **panics**, the search ends and [`Exploration::panic`] has the run. Earlier findings
//!   count, and all other properties are undecided.
//!
//! # Parameters, instances and mutants
//!
//! For a model with flags, named instances or mutants, implement [`entry::Family`] and pass it to
//! [`cli::CommandLine`]. `examples/lock_server.rs` is a complete program.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`check`](mod@check), [`instances`] | the models and instances of a family |
//! | [`presentation`] | titles, bounds and headline properties |
//! | [`report`] | the results of a check, as data |
//! | [`explorer`], [`shown`], [`tours`] | the browser page, its view of states, and guided tours |
//! | [`quotient`] | merges states that are equal up to renaming |
//! | [`words`], [`svg`] | human-readable text and diagrams |
//! | [`stateright`] | the version of Stateright that this crate uses |

use std::fmt::{self, Debug};
use std::hash::Hash;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use serde::Serialize;
use stateright::Model;

mod actors;
mod address;
mod as_stateright;
pub mod check;
pub mod cli;
mod components;
pub mod entry;
mod erased;
mod explore;
pub mod explorer;
#[doc(hidden)]
pub mod features;
mod fingerprint;
mod graph;
pub mod instances;
mod limits;
mod listed;
mod liveness;
mod memory_limit;
mod model_check;
pub mod presentation;
#[doc(hidden)]
pub mod program;
mod property;
pub mod quotient;
pub mod report;
mod segmented;
mod selection;
#[doc(hidden)]
pub mod sequence;
mod settings;
pub mod shown;
mod simulate;
mod stateright_engine;
#[doc(hidden)]
pub mod stepper;
pub mod svg;
mod swarm;
pub mod tours;
mod validate;
mod visited;
pub mod words;

pub use stateright;

pub use as_stateright::{AsStateright, PROPERTIES_MAX};
pub use explore::{explore, explore_with, panic_message};
pub use model_check::{ModelCheck, assert_properties, main};
pub use property::{
    Claimed, ClassOf, Condition, Fairness, OnCase, OnState, OnStep, Property, Strength,
};
pub use settings::Settings;
pub use simulate::{Walks, simulate, simulate_with};
pub use stateright_engine::{StaterightSearch, check_with_stateright};
pub use validate::validate;

/// Compiles and runs the example of the README.
#[cfg(doctest)]
#[doc = include_str!("../../../README.md")]
struct Readme;

/// A model that the command line and the Explorer accept. The bounds are those of Stateright's own
/// Explorer, and every model that meets them implements this trait.
pub trait Checkable:
    Model<
        State: Clone + Debug + Hash + PartialEq + Send + Sync,
        Action: Clone + Debug + PartialEq + Send + Sync,
    > + Send
    + Sync
    + 'static
{
}

impl<M> Checkable for M
where
    M: Model + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync,
    M::Action: Clone + Debug + PartialEq + Send + Sync,
{
}

/// How to explore.
#[derive(Clone)]
pub struct Options<'a> {
    /// Worker threads, at least 1.
    pub threads: usize,
    /// The search stops when the resident memory of the process has grown by so many bytes.
    pub memory_max: usize,
    /// How long the search may take.
    pub time_max: Option<Duration>,
    /// Stops the search when it becomes true.
    pub interrupt: Option<&'a AtomicBool>,
    /// How many bits states are known by.
    pub fingerprint_bits: FingerprintBits,
    /// Stop at the end of the level on which the property of this name gets its witness. One about fair
    /// runs is decided at the end.
    pub stop_at: Option<&'a str>,
    /// Random walks in place of a search, for a model that is too large. The functions of [`check`](mod@check) take them; [`explore`] always searches.
    pub walks: Option<Walks>,
    /// Called now and then, from another thread.
    pub progress: Option<&'a (dyn Fn(&Progress) + Sync)>,
}

impl Default for Options<'_> {
    /// As many threads as the machine has, 8 GiB, 64-bit fingerprints, to the end, silently.
    fn default() -> Self {
        Self {
            threads: std::thread::available_parallelism().map_or(1, usize::from),
            memory_max: 8 << 30,
            time_max: None,
            interrupt: None,
            fingerprint_bits: FingerprintBits::default(),
            stop_at: None,
            walks: None,
            progress: None,
        }
    }
}

impl Debug for Options<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Options")
            .field("threads", &self.threads)
            .field("memory_max", &self.memory_max)
            .field("time_max", &self.time_max)
            .field("fingerprint_bits", &self.fingerprint_bits)
            .field("stop_at", &self.stop_at)
            .field("walks", &self.walks)
            .finish_non_exhaustive()
    }
}

/// How many bits a state is known by. Two states with equal ones are taken for one.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum FingerprintBits {
    /// 64: right for millions of states.
    #[default]
    Bits64,
    /// 128: for billions, or where a chance of one in a million is too much.
    Bits128,
}

impl FingerprintBits {
    /// The number.
    pub fn number(self) -> u32 {
        match self {
            Self::Bits64 => 64,
            Self::Bits128 => 128,
        }
    }
}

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
    fn of(initial: M::State) -> Self {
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
    /// must not have one.
    pub witness: Option<Run<M>>,
}

impl<M: Model> Verdict<M> {
    /// The verdict on a property with this witness, if any.
    fn new(property: Property<M>, witness: Option<Run<M>>, is_decided: bool) -> Self {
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
