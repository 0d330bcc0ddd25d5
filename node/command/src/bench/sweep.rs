//! A setting that takes several values in one run.

use std::time::Duration;

/// The flag that has a list of values.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Sweep {
    Nodes,
    Delay,
}

impl Sweep {
    /// The value of the setting in a cluster of this size and with this delay.
    pub(super) fn value(self, nodes: usize, delay: Option<Duration>) -> f64 {
        match self {
            Self::Nodes => nodes as f64,
            Self::Delay => milliseconds(delay.unwrap_or_default()),
        }
    }

    /// A value with its unit, such as "5 nodes".
    pub(super) fn in_words(self, value: f64) -> String {
        match self {
            Self::Nodes if value == 1.0 => "1 node".to_owned(),
            Self::Nodes => format!("{value} nodes"),
            Self::Delay => format!("{value} ms"),
        }
    }

    /// The caption of a plot's axis.
    pub(super) fn caption(self) -> &'static str {
        match self {
            Self::Nodes => "nodes",
            Self::Delay => "one-way delay between nodes in ms",
        }
    }
}

/// Rounds to whole microseconds, so that a delay prints as the user has typed it.
pub(super) fn milliseconds(delay: Duration) -> f64 {
    (delay.as_secs_f64() * 1e6).round() / 1e3
}
