//! Counts what happened in the random walks of an actor model.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;

use crate::properties::in_milliseconds;

/// The counts of all walks together. The keys are the names of properties or counters.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Walked {
    /// The number of walks that were an example or a counterexample.
    pub shown: BTreeMap<&'static str, u64>,
    pub goals: BTreeMap<&'static str, WalkedGoal>,
    /// The sum of each counter's values when the faults ended.
    #[serde(skip)]
    pub counts: BTreeMap<&'static str, u64>,
    /// The number of walks that gave up on a goal, which leaves the simulation undecided.
    pub given_up: u64,
    /// The seed of the first of those walks.
    #[serde(skip)]
    pub first_given_up: Option<u64>,
    /// The number of steps after which a walk gives up.
    #[serde(skip)]
    pub patience: usize,
    /// The number of stabilised walks without goals that ran out of steps before their longest timer
    /// could fire twice.
    #[serde(skip)]
    pub cut_short: u64,
}

/// The walks that stabilised with the crashes and the client of one liveness property.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
#[non_exhaustive]
pub struct WalkedGoal {
    pub reached: u64,
    /// These walks ended without the goal. Only a dead end, a cycle or a missed deadline is a
    /// violation.
    pub unreached: u64,
    /// `None` if timers have no durations, or no walk had to wait.
    #[serde(
        rename = "longest_wait_milliseconds",
        serialize_with = "in_milliseconds"
    )]
    pub longest_wait: Option<Duration>,
    /// The least time for which a walk saw the goal stay true before it ended. `None` for a
    /// `leads_to` property, and if every walk ran out of steps.
    #[serde(skip)]
    pub shortest_hold: Option<Held>,
    /// Whether a walk that reached the goal had to wait for it.
    #[serde(skip)]
    pub was_false: bool,
}

/// For how long a goal has stayed true.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
#[non_exhaustive]
pub enum Held {
    Time(Duration),
    /// The timers have no durations.
    Timeouts(u64),
}
