//! Chooses what the user has left open about a partially synchronous model.

use std::time::Duration;

use stateright::Model;
use stateright::actor::Network;

use super::{Scopes, Synchrony};
use crate::search::actors::model::Durations;
use crate::search::panics::probed;

/// The assumptions with which a user weakens a check.
#[derive(Clone, Copy, Default)]
pub struct Assumed {
    /// A message in flight arrives again, even if it has arrived before.
    pub redelivery: bool,
    /// Timers take turns after stabilisation, whatever their durations.
    pub timers_take_turns: bool,
}

impl Synchrony {
    /// Makes the strictest choices that `assumed` and the user's other declarations allow.
    pub(crate) fn apply_defaults(&mut self, scopes: &Scopes, assumed: Assumed) {
        assert!(
            self.durations.is_none() || !assumed.timers_take_turns,
            "`timers_take_turns` contradicts `with_durations`, and each method that implies it"
        );
        // A lossy network can drop the message instead, and an ordered one consumes it.
        self.tracks_arrivals = !assumed.redelivery
            && !self.is_lossy()
            && !matches!(self.model.init_network, Network::Ordered(_));
        let mut own = self.own.iter();
        if self.liveness.is_empty() && !own.any(|it| it.condition.is_liveness()) {
            return;
        }
        if self.late_safety.is_none() && !self.is_timed_from_start {
            self.check_throughout(scopes);
        }
        if self.durations.is_none() && !assumed.timers_take_turns {
            let seen = self.first_durations();
            // If only some timers have durations, the search is undecided and names another one.
            if !seen.has_only_zeros() {
                self.durations = Some(Durations::inferred_from(&seen));
            }
        }
    }

    /// The durations that timers get in the first few states, at a resolution of 1 ns.
    ///
    /// The limit hides nothing: a search starts again if no timer that it meets has a duration, and
    /// is undecided if only some have one, or if it needs a finer resolution.
    pub(crate) fn first_durations(&self) -> Durations {
        const STATES_MAX: usize = 200;
        let seen = Durations::new(Duration::from_nanos(1), false);
        let mut probe = self.narrowed(false, false);
        probe.durations = Some(seen.clone());
        probe.postponed.clear();
        probed(|| {
            let (mut states, mut expanded) = (probe.init_states(), 0);
            while expanded < states.len() {
                for next in probe.next_states(&states[expanded]) {
                    if states.len() < STATES_MAX && !states.contains(&next) {
                        states.push(next);
                    }
                }
                expanded += 1;
            }
            true
        });
        seen
    }
}
