//! Declares the timers on which a log's safety depends, as it does with leases.

use super::Check;
use super::history::Record;
use super::logs::Log;
use super::scenario::{FIRST_LEADER, Scenario};
use super::state::Timer;

/// Takes over the log's own assumptions, which its nodes keep too.
pub fn add_assumptions<L: Log, H: Record<L>>(
    check: Check<L, H>,
    scenario: &Scenario,
    rules: &'static L::Rules,
) -> Check<L, H> {
    let Some(own) = L::of_server(FIRST_LEADER, scenario, rules).clock_assumptions() else {
        return check;
    };
    let drift = match scenario.drift_percent {
        Some(percent) => f64::from(percent) / 100.0,
        None => own.drift(),
    };
    let early = own.wrapped(|timer: &Timer| match timer {
        // No later leader exists, so these may fire at any moment. That saves tracking their ages.
        Timer::LateLease | Timer::LatePromise => None,
        _ => timer.of_log(),
    });
    let late = early.clone();
    check
        .never_early(move |timer| early.is_never_early(timer))
        .never_late(move |timer| late.is_never_late(timer))
        .clock_drift(drift)
        .postpone("expiries of the last promises", |timer| {
            *timer == Timer::LatePromise
        })
}
