//! Describes one sampled run: its parameters, and what has happened in it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::time::Duration;

use serde::Serialize;
use stateright::actor::Id;

use crate::search::actors::erased::ActorsState;
use crate::search::erased::Key;

/// How a sampled run begins.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq, Serialize)]
#[cfg_attr(feature = "clap", derive(clap::ValueEnum))]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Beginning {
    /// In the initial state, with fresh timers
    Start,
    /// After a random walk with partitions, losses, restarts and early timeouts
    ///
    /// The walk has up to 4,000 steps. Only `simulate` shrinks its run.
    Faults,
    /// When actors crash after the system has reached its goal
    ///
    /// A set that breaks the goal is preferred. A property's client starts at that moment.
    Failover,
    /// When actors crash after a random number of steps from the start
    ///
    /// That number is usually below 1,024.
    Crashes,
}

/// The parameters of one random run, including what to check and record.
#[derive(Clone)]
pub struct Trial {
    /// The least and the longest delay of a message.
    pub delays: [Duration; 2],
    pub horizon: Duration,
    /// Whether a failover crashes its actors just after one of their timers fires.
    pub at_timeout: bool,
    /// The liveness property to measure, as an index into the model's list. `None` if only safety
    /// is checked.
    pub target: Option<usize>,
    pub from: Beginning,
    pub seed: u64,
    /// `is_open[i]` is true if this run must evaluate property `i` (a state or step property).
    pub is_open: Vec<bool>,
    pub recorded: std::ops::Range<usize>,
}

/// An actor's timer, and whether it may last longer than the horizon.
pub type Timer = (Id, Key, bool);

/// A state of a recorded run, and the step that led to it.
pub struct Moment {
    /// The simulated time. A run may begin with a random walk that injects faults. The clock starts
    /// after that walk, so the walk's states have `None`.
    pub time: Option<Duration>,
    /// The step to this state. `None` for the initial state and for the state in which the clock
    /// starts.
    pub action: Option<Box<dyn Debug>>,
    pub state: ActorsState,
    /// Each pending timer with its actor and its expiry.
    pub timers: Vec<(Id, Key, Duration)>,
    /// Whether the network can lose messages.
    pub is_lossy: bool,
}

/// What a run has done so far.
#[derive(Default)]
pub struct Course {
    pub now: Duration,
    /// The number of states, including the initial one.
    pub states: usize,
    pub longest_timer: Duration,
    /// If the last step was a timeout, the actor whose timer fired.
    pub woken: Option<Id>,
    /// True if too many steps ran without time passing, or if too many events were queued.
    pub is_flooded: bool,
    /// What a limit of the sampler has left out of this run.
    pub unchecked: BTreeSet<&'static str>,
    /// The timers that have been set, each with whether it has fired.
    pub timers: BTreeMap<Timer, bool>,
    /// The message of the panic that ended the run.
    pub panic: Option<String>,
    /// The examples and counterexamples found so far, as `(property index, run length in states)`.
    pub witnessed: Vec<(usize, usize)>,
    pub moments: Vec<Moment>,
}
