//! Counts what happened in the random walks of an actor model.

use std::collections::BTreeMap;
use std::time::Duration;

/// The counts of all walks together. The keys are the names of properties or counters.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Walked {
    /// The number of walks that were an example or a counterexample.
    pub shown: BTreeMap<&'static str, u64>,
    pub goals: BTreeMap<&'static str, WalkedGoal>,
    /// The sum of each counter's values when the faults ended.
    pub counts: BTreeMap<&'static str, u64>,
}

/// The walks that stabilised with the crashes and the client of one liveness property.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct WalkedGoal {
    pub reached: u64,
    /// These walks ended without the goal. Only a dead end or a missed deadline is a violation.
    pub unreached: u64,
    /// `None` if timers have no durations, or no walk had to wait.
    pub longest_wait: Option<Duration>,
}
