//! The ways to check an instance, and the flags that select each.

use std::time::Duration;

use super::built::Purpose;
use crate::reports::samples::Sampling;
use crate::search::actors::Beginning;

/// A sampled run outlasts its deadline by this time, so that a relapse shows.
const AFTERMATH: Duration = Duration::from_secs(1);

/// A way to check an instance.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub enum Method {
    /// Quorate's search checks every property.
    Search,
    /// Quorate's search checks only safety.
    Safety,
    /// Stateright's search checks the invariants, and is compared with Quorate's.
    Stateright,
    /// Stateright's search confirms the worst case of the liveness property whose name has this word.
    StaterightLiveness(&'static str),
    /// Random runs with delays must meet a deadline.
    Sample(Deadline),
    /// Long random walks check every property.
    Walks {
        /// The number of walks.
        seeds: u64,
        /// Each witness must show in this many walks, so that none depends on a lucky seed.
        witnesses: u64,
    },
}

/// What [`Method::Sample`] demands.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Deadline {
    /// A word in the name of the liveness property.
    pub property: &'static str,
    /// The time within which a run must reach the goal.
    pub within: Duration,
    /// The percentage of the runs that must do so.
    pub percent: f64,
    /// The number of runs for each beginning.
    pub runs: u32,
    /// The least and the longest one-way delay of a message.
    pub delays: [Duration; 2],
    /// Whether the runs begin only in the initial state, and never after faults.
    pub is_from_start: bool,
}

impl Method {
    /// The command that checks in this way.
    pub(crate) fn purpose(self) -> Purpose {
        match self {
            Self::Sample(_) => Purpose::Sample,
            Self::Walks { .. } => Purpose::Simulate,
            Self::Search | Self::Safety | Self::Stateright | Self::StaterightLiveness(_) => {
                Purpose::Check
            }
        }
    }

    /// The flags of that command.
    pub(crate) fn flags(self) -> Vec<String> {
        match self {
            Self::Search => Vec::new(),
            Self::Safety => vec!["--safety".to_owned()],
            Self::Stateright => vec!["--engine=stateright".to_owned()],
            Self::StaterightLiveness(word) => vec![
                "--engine=stateright".to_owned(),
                "--confirm-liveness".to_owned(),
                format!("--property={word}"),
            ],
            Self::Sample(deadline) => deadline.flags(),
            Self::Walks { seeds, witnesses } => vec![
                format!("--seeds={seeds}"),
                format!("--witnesses={witnesses}"),
            ],
        }
    }
}

impl Deadline {
    fn flags(self) -> Vec<String> {
        let [least, most] = self.delays.map(|delay| delay.as_millis());
        let mut flags = vec![
            format!("--property={}", self.property),
            format!("--delay-ms={least}..{most}"),
            format!("--runs={}", self.runs),
            format!("--percent={}", self.percent),
            format!("--within-ms={}", self.within.as_millis()),
            format!("--horizon-ms={}", (self.within + AFTERMATH).as_millis()),
        ];
        if self.is_from_start {
            flags.push("--from=start".to_owned());
        }
        flags
    }

    /// Makes this deadline the default of `settings`. `is_given` says whether the user has given the
    /// flag with an id.
    pub(crate) fn apply_to(self, settings: &mut Sampling, is_given: impl Fn(&str) -> bool) {
        if !is_given("delays") {
            settings.delays = self.delays[0]..=self.delays[1];
        }
        if settings.within.is_some() || !settings.property.is_empty() {
            return;
        }
        settings.within = Some(self.within);
        settings.property = vec![self.property.to_owned()];
        if !is_given("percent") {
            settings.percent = self.percent;
        }
        if settings.from.is_empty() && self.is_from_start {
            settings.from = vec![Beginning::Start];
        }
    }
}
