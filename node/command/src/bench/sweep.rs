//! A setting that takes several values in one run.

use std::time::Duration;

/// The flag that has a list of values.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Sweep {
    Nodes,
    Delay,
    ValueSize,
}

impl Sweep {
    /// The place of a value on a plot's axis. Sizes of values grow by factors.
    pub(super) fn position(self, value: f64) -> i64 {
        let place = match self {
            Self::Nodes | Self::Delay => value,
            Self::ValueSize => (value + 1.0).log2(),
        };
        (place * 1e3).round() as i64
    }

    /// A value with its unit, such as "5 nodes".
    pub(super) fn in_words(self, value: f64) -> String {
        match self {
            Self::Nodes if value == 1.0 => "1 node".to_owned(),
            Self::Nodes => format!("{value} nodes"),
            Self::Delay => format!("{value} ms"),
            Self::ValueSize => format!("{value} B"),
        }
    }

    /// The caption of a plot's axis.
    pub(super) fn caption(self) -> &'static str {
        match self {
            Self::Nodes => "nodes",
            Self::Delay => "one-way delay between nodes in ms",
            Self::ValueSize => "size of a value in bytes",
        }
    }
}

/// Rounds to whole microseconds, so that a delay prints as the user has typed it.
pub(super) fn milliseconds(delay: Duration) -> f64 {
    (delay.as_secs_f64() * 1e6).round() / 1e3
}
