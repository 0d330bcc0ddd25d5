//! Detects a state space that is probably infinite: the search keeps getting deeper, while its
//! frontier stays steady or grows only slowly.
//!
//! A finite model can behave like that too, so the result is a diagnostic and not a verdict.

use stateright::Model;

use super::Settings;
use crate::properties::{Condition, Progress, Property, Run, Verdict};

/// The name of a dummy property. Its `Verdict` carries a run in which the state keeps growing. The
/// report shows the run, but does not list the property.
pub const BOUNDED: &str = "no part of a state grows without bound";

/// A search that has generated fewer states than this is not worth interrupting. This affects only
/// speed.
const GENERATED_MIN: usize = 100_000;
/// The frontier is first measured at this depth, and then whenever the depth has doubled. This
/// affects only speed.
const FIRST_DEPTH: usize = 128;
/// The frontier counts as growing slowly if doubling the depth multiplies its size by at most this
/// factor. A factor of 8 = 2³ allows the frontier to grow with the cube of the depth, which is
/// enough for a model with three independent unbounded counters. A suspicion only interrupts the
/// search to look for a growing run, which the verdict then shows.
const FACTOR_MAX: usize = 8;

/// Detects a probably infinite state space, by comparing frontier sizes each time the depth
/// doubles.
#[derive(Debug)]
pub struct Growth {
    next_depth: usize,
    frontier: Option<usize>,
}

impl Growth {
    /// The maximum length of the run that is reported as evidence of an infinite state space. This
    /// affects only how a run is shown.
    pub const STEPS_MAX: usize = 2 * FIRST_DEPTH;

    /// The name of the invariant that limits queue lengths. A queue that exceeds its limit probably
    /// grows forever, which would make the state space infinite.
    pub const WITHIN_LIMITS: &'static str = "queues stay within their limits";

    /// Whether a violation of `property` ends the whole search.
    pub fn ends_search(settings: &Settings<'_>, property: &str) -> bool {
        property == Self::WITHIN_LIMITS && settings.stop_at.is_none()
    }

    /// Creates a detector, which is disabled unless `stops_at_growth` is set.
    pub fn new(settings: &Settings<'_>) -> Self {
        Self {
            next_depth: match settings.stops_at_growth {
                true => FIRST_DEPTH,
                false => usize::MAX,
            },
            frontier: None,
        }
    }

    /// Whether the state space looks infinite. If so, the caller should stop the search and report
    /// a run to the deepest state.
    pub fn is_suspected(&mut self, progress: &Progress) -> bool {
        if progress.depth < self.next_depth {
            return false;
        }
        self.next_depth = progress.depth.saturating_mul(2);
        let before = self.frontier.replace(progress.frontier);
        progress.generated >= GENERATED_MIN
            && before.is_some_and(|it| (it / 2..=it * FACTOR_MAX).contains(&progress.frontier))
    }

    /// Reports that the state space looks infinite. The evidence is `run`, along which the state
    /// keeps growing. A search returns runs inside verdicts, so this function creates a verdict for
    /// a dummy property.
    pub fn verdict<M: Model>(run: Option<Run<M>>) -> Verdict<M> {
        let property = Property::holds(BOUNDED, Condition::always(|_, _| true));
        Verdict {
            witness: run,
            ..Verdict::new(property, None, false)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn first_suspicion(frontier: fn(usize) -> usize) -> Option<usize> {
        let mut growth = Growth::new(&Settings {
            stops_at_growth: true,
            ..Settings::default()
        });
        (1..600).find(|&depth| {
            growth.is_suspected(&Progress {
                depth,
                frontier: frontier(depth),
                generated: (1..=depth).map(frontier).sum(),
                ..Progress::default()
            })
        })
    }

    #[test]
    fn only_a_large_search_with_a_steady_or_polynomial_frontier_is_suspected() {
        assert_eq!(first_suspicion(|_| 1000), Some(256));
        assert_eq!(first_suspicion(|depth| depth * depth), Some(256));
        assert_eq!(first_suspicion(|_| 200), Some(512));
        assert_eq!(first_suspicion(|_| 1), None);
        assert_eq!(first_suspicion(|depth| 1 << (depth / 16)), None);
        assert_eq!(first_suspicion(|depth| 1 << (40 - depth / 16)), None);
    }
}
