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
    /// A search with durations has met only timers that have none. This is no assumption of the user's.
    pub has_met_only_zeros: bool,
}

impl Synchrony {
    /// Makes the strictest choices that `assumed` and the user's other declarations allow.
    pub(crate) fn apply_defaults(&mut self, scopes: &Scopes, assumed: Assumed) {
        assert!(
            self.durations.is_none() || !assumed.timers_take_turns,
            "`timers_take_turns` contradicts `with_durations`, and each method that implies it"
        );
        // A timer may have any time left at stabilisation, so later runs ignore its earlier bounds.
        let checks_only_early = self.has_ages() && !self.is_timed_from_start;
        assert!(
            !checks_only_early || self.late_safety != Some(true),
            "`safety_after_stabilisation` contradicts `never_early` and `never_late`"
        );
        if checks_only_early {
            self.late_safety = Some(false);
        }
        // A lossy network can drop the message instead, and an ordered one consumes it.
        self.tracks_arrivals = !assumed.redelivery
            && !self.is_lossy()
            && !matches!(self.model.init_network, Network::Ordered(_));
        let mut own = self.own.iter();
        let has_liveness = !self.liveness.is_empty() || own.any(|it| it.condition.is_liveness());
        if has_liveness && self.late_safety.is_none() && !self.is_timed_from_start {
            self.check_throughout(scopes);
        }
        let stabilises = has_liveness || self.late_safety == Some(true);
        if !stabilises || self.durations.is_some() || assumed.timers_take_turns {
            return;
        }
        let seen = self.first_durations();
        if assumed.has_met_only_zeros || seen.has_only_zeros() {
            self.takes_turns_by_default = true;
        } else {
            // If only some timers have durations, the search is undecided and names another one.
            self.durations = Some(Durations::inferred_from(&seen));
        }
    }

    /// Says why the timers must not take turns, if the checker has chosen that although a search has
    /// since met a timer with a duration.
    pub(crate) fn ignored_duration(&self) -> Option<String> {
        if !self.takes_turns_by_default || !self.stabilises {
            return None;
        }
        let timer = self.model.cfg.first_timer_with_duration.get()?;
        Some(format!(
            "The timer {timer} has a duration, but other timers have none. \
             `ModelCheck::timers_take_turns` ignores all durations."
        ))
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
