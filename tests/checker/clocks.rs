//! Timers that are never early or never late. The table of the reference compares their verdicts.

use std::collections::BTreeSet;
use std::time::Duration;

use quorate_checker::report::Outcome;
use quorate_checker::{ModelCheck, PartialSynchrony};
use quorate_test_support::Text;

use crate::panic_of;
use crate::scripted::{Do::*, On::*, Scripted, lossy, script};

const LEASE: u8 = 0;
const PROMISE: u8 = 1;

/// The holder asks at its start, and the grantor takes over once its promise has ended. The holder
/// reaches 2 if it learns of that during its lease.
fn lease(lease: u16, promise: u16) -> ModelCheck<PartialSynchrony<Scripted, (), BTreeSet<u8>>> {
    let holder = script(&[
        (0, Start, &[SetFor(LEASE, lease, lease), Send(1, 0)]),
        (0, Timer(LEASE), &[Become(1)]),
        (0, Message(1), &[Become(2)]),
    ]);
    let grantor = script(&[
        (0, Message(0), &[SetFor(PROMISE, promise, promise)]),
        (0, Timer(PROMISE), &[Become(1), Send(0, 1)]),
    ]);
    ModelCheck::new(lossy([holder, grantor]))
        .always("the lease ends first", |all, _| *all[0] != 2)
        .partial_synchrony()
        .never_early(|timer| *timer == PROMISE)
        .never_late(|timer| *timer == LEASE)
}

#[test]
fn a_counterexample_shows_the_times_that_drift_allows() {
    lease(270, 300).clock_drift(0.05).assert_properties();
    let report = lease(270, 300).clock_drift(0.06).check();
    let run = report.properties[0].counterexample.as_ref().unwrap();
    run.actions().join("\n").assert_contains_all(&[
        "at 0 ms, actor 1 receives 0",
        "at 282 ms, actor 1's timer 1 fires",
        "at 282 ms, actor 0 receives 1",
    ]);
}

#[test]
fn a_lease_that_is_as_long_as_its_promise_is_unsafe() {
    assert_eq!(lease(300, 300).check().outcome(), Outcome::NotAsExpected);
    lease(299, 300).assert_properties();
}

#[test]
fn a_coarse_resolution_rounds_durations_outwards() {
    let coarse = |lease_ms, promise_ms| {
        let check = lease(lease_ms, promise_ms).resolution(Duration::from_millis(10));
        check.check().outcome()
    };
    assert_eq!(coarse(289, 301), Outcome::AsExpected);
    assert_eq!(coarse(291, 309), Outcome::NotAsExpected);
}

#[test]
fn a_drift_outside_its_range_is_refused() {
    for drift in [-0.01, 1.0, 5.0, f64::NAN] {
        panic_of(|| lease(1, 2).clock_drift(drift)).assert_contains("at least 0 and less than 1");
    }
}
